// Forms that must show a refusal or a loss where the user looks, and must lose neither a draft nor another operator's change.
import assert from 'node:assert/strict';
import {address, finish, look, page, stage} from './browser.mjs';

const ROOT = `${address}/api/v5`;
const API = `${ROOT}/plugin_api/emqx_bridge_mqtt_dq`;
const dialog = page.locator('dialog[open]').last();
const button = (/** @type {string} */ name) => page.getByRole('button', {name, exact: true});
const field = (/** @type {string} */ id) => page.locator(`[id="${id}"]`);
const read = async (/** @type {string} */ url) => (await page.request.get(url)).json();

async function send(/** @type {string} */ method, /** @type {string} */ url, /** @type {object | undefined} */ data = undefined) {
  const response = await page.request.fetch(url, {method, data});
  assert.ok(response.ok(), await response.text());
}

async function open(/** @type {string} */ place) {
  await page.goto('about:blank');
  await page.goto(`${address}/ui/#/${place}`);
}

async function editJobs(/** @type {string} */ key, /** @type {string} */ value) {
  await open('queues/jobs');
  await button('Edit …').click();
  await field(`queue-${key}`).fill(value);
}

/** @param {import('playwright-core').Locator} element */
async function assertOnScreen(element) {
  const {top, bottom, height} = await element.evaluate(one => ({...one.getBoundingClientRect().toJSON(), height: innerHeight}));
  assert.ok(top >= 0 && bottom <= height, `${element} is from ${top} to ${bottom}`);
}

const scenarios = {
  async firstBridgeKeepsItsInputAndTheLocalBroker(/** @type {string} */ remote) {
    await open('');
    assert.equal(await field('first-local_server').inputValue(), (await read(`${API}/config/local`)).server);
    await field('first-server').fill(remote);
    await field('first-filter_topic').fill('devices/#/wrong');
    await page.getByRole('link', {name: 'create a message queue'}).click();
    await page.getByRole('link', {name: /^Configuration/}).click();
    await page.getByText('No changes').waitFor();
    await page.getByRole('link', {name: /^Bridges/}).click();
    assert.equal(await field('first-server').inputValue(), remote);
  },

  async firstBridgeShowsARefusalAtItsField() {
    await button('Create bridge and send a test message').click();
    await page.locator('#first-filter_topic[aria-invalid=true]:focus').waitFor();
    await assertOnScreen(field('first-filter_topic'));
    await look('refused');
  },

  async firstBridgeReachesAnMqtt311RemoteAfterAConcurrentEdit() {
    await send('PATCH', `${API}/config`, {traffic: {count_topics: true}});
    await field('first-filter_topic').fill('devices/#');
    await field('first-local_username').fill('site');
    await button('Create bridge and send a test message').click();
    await page.getByRole('heading', {name: 'Acknowledged, not verified'}).waitFor();
    const local = await read(`${API}/config/local`);
    assert.deepEqual([local.username, local.keepalive_s, local.server.endsWith(':1883')], ['site', 47, false]);
  },

  async editorKnowsTheFirstBridge() {
    await page.evaluate(() => location.hash = '#/config/bridges/to-cloud');
    await field('bridges.to-cloud.filter_topic').waitFor();
  },

  async draftSurvivesARestart() {
    await field('bridges.to-cloud.filter_topic').fill('plant/#');
    await send('PATCH', `${API}/config`, {remotes: {cloud: {keepalive_s: 33}}});
    await button('Reload and keep my changes').click();
    await page.getByText('The configuration was changed elsewhere.').waitFor({state: 'detached'});
    await stage('restart');
    await page.getByText(/^generation 1,/).waitFor();
    await button('Review …').click();
    await button('Save').click();
    await page.getByText(/^Saved: configuration/).waitFor();
    const saved = await read(`${API}/config`);
    assert.deepEqual([saved.bridges['to-cloud'].filter_topic, saved.remotes.cloud.keepalive_s], ['plant/#', 33]);
  },

  async unfinishedInputStaysAndBlocksTheSave() {
    await open('config/text');
    await page.getByRole('textbox').fill('{"bridges": ');
    await page.getByRole('link', {name: /^Queues/}).first().click();
    await page.getByRole('link', {name: /^Configuration/}).click();
    assert.equal(await page.getByRole('textbox').inputValue(), '{"bridges": ');
    await button('Discard').click();
    await page.getByRole('link', {name: /^Listener/}).click();
    await button('Add rule').click();
    await page.getByLabel('User name').fill('pump-9');
    await page.getByLabel('Password', {exact: true}).fill('secret');
    await page.getByText("Add the listener's user pump-9").waitFor();
    assert.ok(await button('Review …').isDisabled());
    await button('Discard').click();
  },

  async reviewSaysWhoGainsAndWhoLoses() {
    await page.getByRole('group', {name: 'Rule 1'}).getByLabel('User').fill('');
    await page.getByLabel('Topics, one per line').fill('$queue/other');
    await button('Review …').click();
    await dialog.getByText('Every user may now consume $queue/other').waitFor();
    assert.match(await dialog.innerText(), /worker may no longer consume \$queue\/jobs; its consumers are disconnected/);
    assert.doesNotMatch(await dialog.innerText(), /No bridge is affected|"allow"/);
    await look('review');
    await button('Cancel').click();
    await button('Discard').click();
  },

  async statusFilterEndsWithItsChip() {
    await send('PATCH', `${API}/config`, {bridges: {'to-cloud': {enable: false}}});
    await open('');
    await page.getByRole('button', {name: /^disabled/}).click();
    await send('PATCH', `${API}/config`, {bridges: {'to-cloud': {enable: true}}});
    await page.getByRole('button', {name: /^ok/}).waitFor();
    await page.locator('a.row', {hasText: 'to-cloud'}).waitFor();
  },

  async lossNeedsADialog() {
    await send('POST', `${ROOT}/queues`, {name: 'jobs', topic_filter: 'jobs/+/#', source: 'listener', group_levels: 2});
    for (let job = 0; job < 40; job++) {
      await send('POST', `${ROOT}/queue/jobs/messages`, {topic: `jobs/${job}/run`, payload: 'work'});
    }
    await editJobs('limits.max_message_count', '10');
    await button('Save').click();
    await assertOnScreen(dialog.getByText(/30 of its 40 /));
    await look('loss');
    await dialog.getByRole('button', {name: 'Cancel'}).click();
    assert.equal((await read(`${ROOT}/queue/jobs`)).stats.messages, 40);
  },

  async queueFormShowsARefusalAtItsField() {
    await editJobs('data_retention_period', 'week');
    await button('Save').click();
    await page.locator('#queue-data_retention_period[aria-invalid=true]:focus').waitFor();
    await assertOnScreen(page.locator('.field.bad .problem'));
    await look('refused');
  },

  async queueFormKeepsAnotherChangeAndCreatesAMissingQueue() {
    await editJobs('outcome_queue', 'results');
    await send('PATCH', `${ROOT}/queue/jobs`, {max_deliveries: 7});
    await button('Save').click();
    await dialog.getByText('Create the queue results, which does not exist').waitFor();
    await look('missing');
    await button('Continue').click();
    await page.getByText('jobs saved.').waitFor();
    assert.equal((await read(`${ROOT}/queue/jobs`)).max_deliveries, 7);
    assert.equal((await read(`${ROOT}/queue/results`)).source, '(none)');
  },

  async deviceViewFollowsARenamedOutcomeQueue() {
    await send('POST', `${ROOT}/queue/results/rename?to=outcomes`);
    const view = await read(`${ROOT}/queue/jobs/group?group=jobs/1`);
    assert.deepEqual([view.outcome_queue, view.warnings], ['outcomes', []]);
  },
};

const failures = [];
for (const [name, scenario] of Object.entries(scenarios)) {
  await scenario(await stage(name)).catch(failure => failures.push(`${name}: ${failure.message.slice(0, 300)}`));
}
await finish();
assert.deepEqual(failures, []);
