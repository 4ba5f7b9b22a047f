// Makes the first bridge in Chromium and edits the configuration, as a person would. Arguments as in browser.mjs.
import assert from 'node:assert/strict';
import {address, finish, look, page, picture, press, reach, stage, troubles} from './browser.mjs';

const api = `${address}/api/v5/plugin_api/emqx_bridge_mqtt_dq`;
const field = key => page.locator(`[id="${key}"]`);
const button = name => page.getByRole('button', {name, exact: true});
const dialog = page.locator('dialog[open]');
const item = name => page.locator('.items a', {hasText: name}).first();

async function unfold(title) {
  await page.locator('.group summary', {hasText: title}).click();
}

async function name(text) {
  await dialog.locator('input').fill(text);
  await page.keyboard.press('Enter');
}

async function save() {
  await page.keyboard.press('Control+s');
  await dialog.locator('button').last().click();
  await page.getByText(/^Saved: configuration/).waitFor();
  await page.getByText('No changes').waitFor();
}

async function savesNothing(failingStep) {
  await button('Create bridge and send a test message').click();
  await page.locator('.steps .error strong', {hasText: failingStep}).waitFor();
  await page.getByText('Nothing was saved').waitFor();
  assert.deepEqual((await (await page.request.get(`${api}/config`)).json()).bridges ?? {}, {});
}

async function createsABridgeWithoutAConnection() {
  await page.goto(`${address}/ui/`);
  await field('first-server').fill('127.0.0.1:2');
  await page.getByLabel('Topics').fill('other/#');
  await field('first-bridge').fill('offline');
  await savesNothing('TCP');
  await button('Create it anyway').click();
  await page.waitForURL(/first\/offline$/);
  assert.equal((await (await page.request.get(`${api}/config`)).json()).bridges.offline.proto_ver, undefined);
  await page.goto('about:blank');
  assert.ok((await page.request.put(`${api}/config`, {data: 'bridges {}', headers: {'Content-Type': 'text/plain'}})).ok());
}

/** By keyboard alone: from nothing to a message that arrives. */
async function makesTheFirstBridge() {
  const [remote, local, authority, certificate, key] = (await stage('first')).split('\n');
  await page.goto(`${address}/ui/`);
  await page.locator('#first-server:focus').waitFor();
  await page.keyboard.type(remote);
  await page.getByLabel('User name', {exact: true}).fill('bridge');
  await page.getByLabel('Password', {exact: true}).fill('wrong');
  await page.getByLabel('Use TLS').check();
  await page.getByLabel('Topics').fill('devices/#');
  await savesNothing('TLS');
  await page.getByLabel('CA certificate').fill(authority);
  await page.getByLabel('Client certificate').fill(certificate);
  await page.getByLabel('Client key').fill(key);
  await savesNothing('Authentication');
  await look('refused');
  await page.getByLabel('Password', {exact: true}).fill('remote-secret');
  await page.getByLabel('Topics').fill('');
  await press(button('Test connection'));
  await page.getByText('accepted; up to').waitFor();
  await page.getByLabel('Local address').fill(local);
  await page.getByLabel('Local user name').fill('site');
  await page.getByLabel('Local password').fill('local-secret');
  await press(button('Test local connection'));
  await page.getByText('accepted; up to').nth(1).waitFor();
  await reach(page.getByLabel('Topics'));
  await page.keyboard.type('devices/#');
  await look('remote-and-bridge');
  await reach(button('Create bridge and send a test message'));
  await page.keyboard.press('Enter');
  await page.getByRole('heading', {name: 'The message has arrived'}).waitFor();
  await page.getByText('cloud accepted it as devices/verify').waitFor();
  await look('message');
  const saved = await (await page.request.get(`${api}/config`)).json();
  assert.equal(saved.bridges['to-cloud'].proto_ver, undefined);
  assert.equal(saved.bridges['to-cloud'].clientid_prefix, undefined);
}

async function refusesAtTheField() {
  await item('to-cloud').click();
  await field('bridges.to-cloud.filter_topic').waitFor();
  assert.equal(await page.locator('.field:visible').count(), 7);
  assert.equal(await page.getByText('Other settings').count(), 0);
  await look('bridge');
  await unfold('Throughput and retries');
  await field('bridges.to-cloud.max_inflight').fill('lots');
  await page.locator('.field.bad .problem').waitFor();
  assert.equal(await field('bridges.to-cloud.max_inflight').getAttribute('aria-invalid'), 'true');
  assert.ok(await button('Review …').isDisabled());
  await picture('problem');
  await field('bridges.to-cloud.max_inflight').fill('64');
  await page.locator('.field.bad').waitFor({state: 'detached'});
}

async function showsWhatSavingDoes() {
  await unfold('Connection');
  await field('bridges.to-cloud.proto_ver').selectOption('v5');
  await item('plant-north').click();
  await field('bridges.plant-north.filter_topic').waitFor();
  await unfold('Enabling and renaming');
  await field('bridges.plant-north.enable').uncheck();
  await item('plant-south').click();
  await field('bridges.plant-south.filter_topic').waitFor();
  const template = field('bridges.plant-south.remote_topic');
  const saved = await template.inputValue();
  const filter = field('bridges.plant-south.filter_topic');
  const savedFilter = await filter.inputValue();
  await filter.fill('plant/#');
  await template.fill('devices/${topic.3}/${topic.4..}');
  await page.getByLabel('Sample topic at the source').fill('plant/line2/press7/temp');
  await page.locator('.preview').getByText('Arrives as devices/press7/temp').waitFor();
  await look('topic-preview');
  await page.getByLabel('Sample topic at the source').fill('plant/line2');
  await page.locator('.preview').getByText('no level 3').waitFor();
  await template.fill(saved);
  await unfold('Arrival time');
  await field('bridges.plant-south.arrival_field').fill('time');
  await page.locator('.preview').getByText(/Arrives as {"time":"20[^"]+Z","temperature":21.5}/).waitFor();
  await page.getByLabel('Sample payload at the source').fill('<b>ON</b>');
  await page.locator('.preview').getByText('set arrival_wrap').waitFor();
  await field('bridges.plant-south.arrival_wrap').fill('values');
  await page.locator('.preview').getByText('"values":"<b>ON</b>"}').waitFor();
  await look('payload-preview');
  await field('bridges.plant-south.arrival_wrap').fill('');
  await field('bridges.plant-south.arrival_field').fill('');
  await filter.fill('other/#');
  await button('Review …').click();
  await dialog.getByText(/Reconnect the source of\s+plant-south/).waitFor();
  await page.keyboard.press('Escape');
  await filter.fill(savedFilter);
  await unfold('Throughput and retries');
  await field('bridges.plant-south.max_publish_retries').fill('7');
  await item('lab').click();
  await button('Rename …').click();
  await name('laboratory');
  assert.equal(await field('bridges.laboratory.renamed_from').inputValue(), 'lab');
  await button('Add a remote').click();
  await name('backup');
  await page.locator('.field.bad').waitFor();
  await field('remotes.backup.server').fill('backup.example:1883');
  await page.locator('.field.bad').waitFor({state: 'detached'});
  await button('Review …').click();
  const plan = await dialog.innerText();
  for (const step of [/Reconnect the destination of to-cloud/, /Reconfigure plant-south/, /Rename lab to laboratory/, /Disable plant-north/]) {
    assert.match(plan, step);
  }
  assert.doesNotMatch(plan, /Reconnect the source/);
  await look('review');
  await page.keyboard.press('Escape');
}

async function replacesASecret() {
  await item('cloud').click();
  await item('site').click();
  await button('Replace the secret').click();
  await page.locator('input[type=password]:focus').waitFor();
  await page.keyboard.type('typed-over');
  await picture('secret');
}

async function triesAConnectionThatIsNotSaved() {
  await item('backup').click();
  await field('remotes.backup.server').fill('127.0.0.1:3');
  await button('Test connection').click();
  await page.getByText(/Connection refused/).waitFor();
  await page.getByText(/Check that the broker listens on this port/).waitFor();
  await picture('trial');
  await field('remotes.backup.server').fill('backup.example:1883');
}

/** By keyboard alone. Four versions are older: an empty file before each first run, and its result. */
async function undoesAChange() {
  await press(page.getByRole('link', {name: 'Versions'}));
  const version = number => page.locator(`.versions li[data-version="${number}"]`);
  await press(version(5).getByRole('button', {name: 'Differences'}));
  await page.locator('dt', {hasText: 'bridges.to-cloud.max_inflight'}).waitFor();
  await page.locator('.versions li', {hasText: 'changed the configuration'}).first().waitFor();
  await look('versions');
  for (const number of [5, 6]) {
    await press(version(number).getByRole('button', {name: 'Restore …'}));
    await dialog.getByText('Reconnect the destination of').waitFor();
    await press(dialog.getByRole('button', {name: 'Restore'}));
    await dialog.waitFor({state: 'detached'});
    await page.getByText(/configuration from before .* is active again/).waitFor();
  }
  await page.getByRole('link', {name: 'Forms'}).click();
  await item('to-cloud').click();
  assert.equal(await field('bridges.to-cloud.max_inflight').inputValue(), '48');
}

/** One input event. With `fill`, Chromium sends two for each line, which takes longer than the timeout on a busy machine. */
async function paste(target, text) {
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await page.evaluate(copied => navigator.clipboard.writeText(copied), text);
  await target.press('Control+a');
  await target.press('Control+v');
}

async function editsAsText() {
  await page.getByRole('link', {name: 'Text'}).click();
  const text = page.getByRole('textbox', {name: 'The configuration as JSON'});
  const before = await text.inputValue();
  assert.ok(!before.includes('typed-secret') && before.includes('******'));
  await look('text');
  await paste(text, before.replace('{', '{,'));
  await page.locator('.text.bad').waitFor();
  assert.ok(await button('Review …').isDisabled());
  await paste(text, before.replace('"max_inflight": 64', '"max_inflight": 48'));
  await page.locator('.text.bad').waitFor({state: 'detached'});
  await page.getByRole('link', {name: 'Forms'}).click();
  await item('to-cloud').click();
  assert.equal(await field('bridges.to-cloud.max_inflight').inputValue(), '48');
}

async function editsTheLocalBroker() {
  await item('Local broker').click();
  await page.locator('.secret code').waitFor();
  assert.equal(await field('local.username').inputValue(), 'site');
  await unfold('Subscriptions');
  await field('local.receive_maximum').fill('many');
  await page.locator('.field.bad .problem').waitFor();
  await field('local.receive_maximum').fill('77');
  await page.locator('.field.bad').waitFor({state: 'detached'});
  await button('Test connection').click();
  await page.getByText('accepted; up to').waitFor();
  await look('local');
  await page.getByText(/^Saved: configuration|restored/).waitFor({state: 'detached'});
  await save();
  await item('to-cloud').click();
  await field('bridges.to-cloud.filter_topic').waitFor();
}

async function noticesTheChangesOfOthers() {
  await unfold('Throughput and retries');
  await field('bridges.to-cloud.max_inflight').fill('16');
  const shown = await (await page.request.get(`${api}/config`)).json();
  delete shown.bridges.laboratory;
  assert.ok((await page.request.put(`${api}/config`, {data: shown})).ok());
  await page.getByText('The configuration was changed elsewhere.').waitFor();
  await picture('conflict');
  await field('bridges.to-cloud.max_inflight').fill('17');
  await page.getByText(/generation/).first().waitFor();
  await page.getByRole('button', {name: /discard my changes/}).click();
  await page.getByText('No changes').waitFor();
  assert.equal(await item('laboratory').count(), 0);
  assert.equal(await field('bridges.to-cloud.max_inflight').inputValue(), '48');
}

try {
  await createsABridgeWithoutAConnection();
  await makesTheFirstBridge();
  const file = await stage('editor');
  assert.ok((await page.request.put(`${api}/config`, {data: file, headers: {'Content-Type': 'text/plain'}})).ok());
  const sent = page.request.post(`${api}/bridges/to-cloud/test?topic=devices/7`);
  await page.goto(`${address}/ui/`);
  await page.getByRole('link', {name: /^Configuration/}).click();
  await item('to-cloud').waitFor();
  assert.ok(await page.locator('.items a').count() > 200);
  await look('list');
  const {steps} = await (await sent).json();
  assert.match(steps.at(-1).detail, /^queued on disk in a backlog of 1: All connector slots are disconnected/);
  await refusesAtTheField();
  await showsWhatSavingDoes();
  await replacesASecret();
  await triesAConnectionThatIsNotSaved();
  await editsAsText();
  await save();
  await undoesAChange();
  await editsTheLocalBroker();
  assert.deepEqual(troubles.filter(trouble => !trouble.includes('400')), []);
  await noticesTheChangesOfOthers();
} finally {
  await finish();
}
