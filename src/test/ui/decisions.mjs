// Screens on which a user decides. The stage names one scenario, which sets itself up through the API, and a broker.
import assert from 'node:assert/strict';
import {execFileSync} from 'node:child_process';
import {readFile} from 'node:fs/promises';
import {gzipSync} from 'node:zlib';
import mqtt from 'mqtt';
import {address, browser, finish, look, onPhone, page, picture, stage} from './browser.mjs';

const ROOT = `${address}/api/v5`;
const API = `${ROOT}/plugin_api/emqx_bridge_mqtt_dq`;
const dialog = page.locator('dialog[open]').last();
const button = name => page.getByRole('button', {name, exact: true});
const field = id => page.locator(`[id="${id}"]`);
const read = async url => (await page.request.get(url)).json();
const patch = data => send('PATCH', `${API}/config`, data);
const ofQueue = name => `${ROOT}/queue/${name}/messages`;
const ofBridge = name => `${API}/bridges/${name}/messages`;
const backlog = async place => (await read(`${place}/count`)).count;
const rule = name => ({allow: true, topics: [`$queue/${name}/#`]});
const file = (name, text) => ({name, mimeType: 'text/plain', buffer: Buffer.from(text)});

async function send(method, url, data) {
  const response = await page.request.fetch(url, {method, data});
  assert.ok(response.ok(), await response.text());
}

async function open(place) {
  await page.goto('about:blank');
  await page.goto(`${address}/ui/#/${place}`);
}

async function until(condition) {
  const end = Date.now() + 60_000;
  while (!await condition()) {
    assert.ok(Date.now() < end, `${condition} stays false`);
    await page.waitForTimeout(200);
  }
}

const lines = (number, topic, qos = 1, time = new Date()) =>
  `${JSON.stringify({topic, payload: 'x', encoding: 'text', qos, time})}\n`.repeat(number);

async function fill(place, number, topic, qos, time) {
  await until(async () => (await page.request.get(`${place}/count`)).ok());
  for (let left = number; left > 0; left -= 30_000) {
    await send('POST', `${place}/import`, Buffer.from(lines(Math.min(left, 30_000), topic, qos, time)));
  }
}

const createQueue = (name, settings) => send('POST', `${ROOT}/queues`, {name, topic_filter: `${name}/#`, source: 'listener', is_lastvalue: false, ...settings});
const createBridge = (name, settings) => patch({bridges: {[name]: {source: 'listener', remote: 'away', filter_topic: `${name}/#`, ...settings}}});

/** Removes what an earlier scenario has left, also after its failure. */
async function reset() {
  const {bridges} = await read(`${API}/bridges`);
  await patch({
    bridges: Object.fromEntries(bridges.map(({name}) => [name, null])), fleet: null, notify: null, local: null, traffic: null,
    remotes: {twin: null}, listener: {users: null, rules: [rule('before')]},
  });
  for (const {name} of (await read(`${ROOT}/queues`)).data) {
    await send('DELETE', `${ROOT}/queue/${name}`);
  }
  await until(async () => {
    const {orphans = []} = await read(`${API}/bridges`);
    await Promise.all(orphans.map(({bridge}) => page.request.delete(`${API}/orphans/${bridge}`)));
    return orphans.length === 0;
  });
}

/** Leaves one outcome of the group `<name>/pump` in the queue `history`. */
async function createOutcome(name) {
  await createQueue('history', {topic_filter: '#', source: '(none)'});
  await createQueue(name, {consumers: 'devices', group_levels: 2, outcome_queue: 'history'});
  await fill(ofQueue(name), 1, `${name}/pump/open`);
  await send('DELETE', `${ofQueue(name)}?topic=%23`);
  await until(async () => await backlog(ofQueue('history')) === 1);
}

/** Another operator adds a rule while this one has an unsaved rule. */
async function provokeConflict(meanwhile = async () => {}) {
  await editAsText(tree => tree.listener.rules.push(rule('mine')));
  await meanwhile();
  await patch({listener: {rules: [rule('before'), rule('theirs')]}});
  const keep = button('Reload and keep my changes');
  await keep.waitFor();
  return keep;
}

async function scrollDownOnAPhone() {
  await page.setViewportSize({width: 390, height: 400});
  await page.evaluate(() => scrollTo(0, document.querySelector('textarea').offsetTop + 100));
}

async function assertOnScreen(element) {
  const {y} = await element.boundingBox();
  assert.ok(y >= 0 && y < page.viewportSize().height, `it is ${y} pixels from the top of the screen`);
}

async function setAside(name, number) {
  await createBridge(name);
  await fill(ofBridge(name), number, `${name}/a`);
  await patch({bridges: {[name]: {enable: false}}});
  await until(async () => (await read(`${API}/bridges`)).orphans.some(({bridge}) => bridge.startsWith(name)));
}

async function openDenied(qos) {
  await createBridge('denied', {remote: 'cloud', subscriber_wait_s: 0, queue: {keep_delivered: '1h'}});
  await fill(ofBridge('denied'), 1, 'denied/a', qos);
  await openMessages('bridges/denied');
  await button('All').click();
  await page.locator('.messages li', {hasText: 'denied/a'}).waitFor();
}

async function openMessages(place) {
  await open(place);
  await page.locator('.messages').getByRole('heading', {name: 'Messages'}).click();
}

async function editAsText(change) {
  await open('config/text');
  const text = page.getByLabel('The configuration as JSON');
  const tree = JSON.parse(await text.inputValue());
  change(tree);
  await text.evaluate((area, value) => {
    area.value = value;
    area.dispatchEvent(new Event('input'));
  }, JSON.stringify(tree, null, 2));
}

async function renameQueue(name, to) {
  await open(`queues/${name}`);
  await button('Rename …').click();
  await dialog.getByRole('textbox').fill(to);
  await button('Rename').click();
}

async function offerLatestVersion() {
  await open('config/versions');
  await page.locator('.versions li', {hasText: '1 change ago'}).first().getByRole('button', {name: 'Restore …'}).click();
}

/** Leaves `jobs/dead` in the queue `failed`, and `jobs/live` in `jobs`. */
async function forwardDeadLetter() {
  await createQueue('failed', {topic_filter: '#', source: '(none)'});
  await createQueue('jobs', {dead_letter_limits: true, dead_letter_queue: 'failed'});
  await fill(ofQueue('jobs'), 1, 'jobs/dead');
  await fill(ofQueue('jobs'), 1, 'jobs/live');
  await send('PATCH', `${ROOT}/queue/jobs`, {limits: {max_message_count: 1}});
  await until(async () => await backlog(ofQueue('failed')) === 1);
  await send('PATCH', `${ROOT}/queue/jobs`, {limits: {max_message_count: 10}});
}

async function pauseBridge(name) {
  await until(async () => (await read(`${API}/bridges`)).bridges.some(bridge => bridge.name === name && bridge.status === 'ok'));
  await send('POST', `${API}/bridges/${name}/pause`);
}

async function chooseImport(place, chosen) {
  await openMessages(place);
  await button('Import …').click();
  await page.getByLabel('Export file').setInputFiles(chosen);
}

/** Changes the address without loading the page again, as a link does. */
async function goTo(place) {
  await page.evaluate(hash => location.hash = hash, `#/${place}`);
  await page.getByRole('heading', {name: place.split('/').at(-1), exact: true}).waitFor();
}

async function withClient(clientId, use) {
  const {port} = await read(`${API}/listener`);
  const client = await mqtt.connectAsync({host: '127.0.0.1', port, clientId, protocolVersion: 5, reconnectPeriod: 0});
  try {
    await use(client);
  } finally {
    await client.endAsync(true);
  }
}

/** A notice that stays has a button to dismiss it. */
const lastingNotice = text => page.locator('.toast', {hasText: text}).getByRole('button', {name: 'Dismiss'}).waitFor();

const scenarios = {
  async firstBridgeAsksBeforeItAdoptsABacklog(broker) {
    await createBridge('to-cloud', {filter_topic: 'devices/#'});
    await fill(ofBridge('to-cloud'), 7, 'devices/1');
    await patch({bridges: {'to-cloud': null}});
    await open('');
    await field('first-remote').fill('cloud');
    await field('first-server').fill(broker);
    await field('first-filter_topic').fill('devices/#');
    await button('Create bridge and send a test message').click();
    await dialog.getByText('with 7 messages').waitFor();
    await picture('adoption');
    await button('Back').click();
    assert.equal((await read(`${API}/orphans/to-cloud`)).messages, 7);
  },

  async firstBridgeKeepsItsDraftThroughAReload() {
    await open('');
    await field('first-filter_topic').fill('plant/#');
    await field('first-password').fill('s3cret');
    await page.reload();
    assert.equal(await field('first-filter_topic').inputValue(), 'plant/#');
    assert.doesNotMatch(await page.evaluate(() => JSON.stringify(sessionStorage)), /s3cret/);
  },

  async aFilterThatIsOnlyTypedAllowsNoDeletion() {
    await createQueue('typed');
    await fill(ofQueue('typed'), 3, 'typed/keep');
    await fill(ofQueue('typed'), 2, 'typed/drop');
    await openMessages('queues/typed');
    await button('Delete all …').waitFor();
    await page.getByLabel('Topic filter').fill('typed/drop');
    await button('Delete all …').waitFor({state: 'detached'});
    await button('Search').click();
    await button('Delete all …').click();
    await page.getByRole('dialog', {name: 'Delete 2 messages matching typed/drop?'}).getByRole('button', {name: 'Delete permanently'}).click();
    await page.getByText('2 deleted.').waitFor();
    assert.equal(await backlog(ofQueue('typed')), 3);
  },

  async aDeletionHasItsExactCount() {
    await createQueue('large');
    await fill(ofQueue('large'), 100_123, 'large/a');
    await openMessages('queues/large');
    await button('Delete all …').click();
    await page.getByRole('dialog', {name: 'Delete 100,123 messages?'}).waitFor();
  },

  async aRepeatedTapSavesNothing() {
    await createBridge('tapped');
    await editAsText(tree => tree.bridges.tapped.max_inflight = 7);
    await onPhone(async () => {
      // What a tap on Save would hit in the moment in which the dialog appears.
      const hit = page.evaluate(() => new Promise(resolve => new MutationObserver((changes, observer) => {
        const save = document.querySelector('dialog[open] .actions :last-child');
        if (save) {
          observer.disconnect();
          const {x, y, width, height} = save.getBoundingClientRect();
          resolve(document.elementFromPoint(x + width / 2, y + height / 2).tagName);
        }
      }).observe(document.body, {subtree: true, childList: true, attributes: true})));
      await button('Review …').click();
      assert.equal(await hit, 'DIALOG');
      await button('Save').click();
      await page.getByText(/^Saved/).waitFor();
    });
  },

  async aConflictKeepsBothRules() {
    const keep = await provokeConflict();
    await keep.click();
    await keep.waitFor({state: 'detached'});
    await button('Review …').click();
    await button('Save').click();
    await page.getByText(/^Saved/).waitFor();
    const {rules} = (await read(`${API}/config`)).queues.listener;
    assert.deepEqual(rules.flatMap(one => one.topics).sort(), ['$queue/before/#', '$queue/mine/#', '$queue/theirs/#']);
  },

  async aConflictIsOnScreen() {
    await assertOnScreen(await provokeConflict(scrollDownOnAPhone));
  },

  async aSaveErrorIsOnScreen() {
    await editAsText(tree => tree.listener.rules.push(rule('mine')));
    await scrollDownOnAPhone();
    await page.route('**/config?*', request => request.request().method() === 'GET' ? request.continue() : request.abort());
    await button('Review …').click();
    await assertOnScreen(page.getByText('Request failed.'));
  },

  async aFailedActionStaysOnScreenUntilItIsDismissed() {
    await createQueue('halted');
    await open('queues/halted');
    await page.route('**/pause', request => request.abort());
    await button('Pause').click();
    await page.setViewportSize({width: 390, height: 400});
    await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
    await assertOnScreen(page.getByRole('alert'));
    await picture('failed');
    await button('Dismiss').click();
    await page.getByRole('alert').waitFor({state: 'detached'});
  },

  async aFullQueueRefusesASentMessage() {
    await createQueue('full', {limits: {max_message_count: 1}});
    await fill(ofQueue('full'), 1, 'full/job');
    await open('queues/full');
    await button('Send a message …').click();
    await dialog.getByLabel('Topic').fill('full/another');
    await button('Send').click();
    await dialog.getByRole('alert').getByText('limits.max_message_count').waitFor();
    assert.deepEqual((await read(ofQueue('full'))).messages.map(({topic}) => topic), ['full/job']);
  },

  async aMistypedFormerNameIsRemarked() {
    await createBridge('readings');
    await editAsText(tree => tree.bridges = {values: {...tree.bridges.readings, renamed_from: 'raedings'}});
    await button('Review …').click();
    await dialog.getByText(/names 'raedings'.*removes 'readings'/).waitFor();
  },

  async aRenamedQueueShowsItsEarlierOutcomes() {
    await createOutcome('told');
    await send('POST', `${ROOT}/queue/told/rename?to=retold`);
    await open(`queues/retold/${encodeURIComponent('told/pump')}`);
    await page.getByRole('region', {name: 'Outcomes'}).getByRole('listitem').filter({hasText: /deleted.*open/}).waitFor();
  },

  async aSiteWhoseQueueHasAnOldBacklogIsBehind() {
    await createQueue('stale');
    await fill(ofQueue('stale'), 1, 'stale/a', 1, new Date(Date.now() - 3_600_000));
    await patch({notify: {at: ['cloud'], interval_s: 1}, fleet: {source: 'cloud', topic: 'mqtt-dq/+'}});
    await open('fleet');
    await page.locator('summary.site').getByText('behind · queue stale has an old backlog').waitFor();
  },

  async aQueueOfOutcomesNeedsNoConsumer() {
    await createOutcome('sent');
    await open('queues/history');
    await page.getByText('no source').waitFor();
    assert.doesNotMatch(await page.locator('.head').first().innerText(), /No consumers|No client may consume/);
    assert.deepEqual((await read(`${ROOT}/queue/history`)).stats.findings ?? [], []);
  },

  async aGrownLossIsConfirmedAgain() {
    await createQueue('limited');
    await fill(ofQueue('limited'), 12, 'limited/a');
    await open('queues/limited');
    await button('Edit …').click();
    await field('queue-limits.max_message_count').fill('10');
    await button('Save').click();
    await dialog.getByText('about 2 of its 12').waitFor();
    await fill(ofQueue('limited'), 200, 'limited/a');
    await button('Save and remove them').click();
    await dialog.getByText('about 202 of its 212').waitFor();
    await picture('grown');
    assert.equal(await backlog(ofQueue('limited')), 212);
    await button('Save and remove them').click();
    await until(async () => await backlog(ofQueue('limited')) === 10);
  },

  async aRuleWithAFormerNameStillAllowsConsumers() {
    await createQueue('before');
    await fill(ofQueue('before'), 1, 'before/a');
    await send('POST', `${ROOT}/queue/before/rename?to=after`);
    await open('queues/after');
    await page.locator('pre', {hasText: '$queue/before'}).first().waitFor();
    assert.equal(await page.getByText('No client may consume').count(), 0);
  },

  async takingAFormerNameIsConfirmed() {
    await createQueue('before');
    await send('POST', `${ROOT}/queue/before/rename?to=after`);
    await open('queues');
    await button('New queue …').click();
    await field('queue-name').fill('before');
    await field('queue-topic_filter').fill('other/#');
    await button('Create queue').click();
    await page.getByRole('dialog', {name: 'Take over the subscribers of after?'}).waitFor();
  },

  async aDeniedMessageIsNotShownAsDelivered() {
    await openDenied(0);
    await page.locator('.messages li', {hasText: /denied\/a.*Sent, unconfirmed/s}).waitFor();
  },

  async aRefusedMessageShowsTheReason() {
    await openDenied(1);
    await page.locator('.messages li', {hasText: /denied\/a.*not authorized/is}).waitFor();
    await picture('denied');
  },

  async aRemovalNamesWhatLeftMeanwhile() {
    await createQueue('carried');
    await fill(ofQueue('carried'), 3, 'carried/a');
    await fill(ofQueue('carried'), 2, 'carried/b');
    await openMessages('queues/carried');
    const [download] = await Promise.all([page.waitForEvent('download'), button('Download and remove …').click()]);
    const chosen = page.getByLabel('Downloaded file');
    await chosen.setInputFiles(file(download.suggestedFilename(), await readFile(await download.path(), 'utf8')));
    await page.waitForFunction(input => input.validationMessage === '', await chosen.elementHandle());
    await send('DELETE', `${ofQueue('carried')}?topic=carried/b`);
    await button('Remove').click();
    await page.getByText('3 removed. 2 were delivered or dropped meanwhile.').waitFor();
  },

  async anImportHasAPreview() {
    await createQueue('previewed');
    await openMessages('queues/previewed');
    await button('Import …').click();
    await page.getByLabel('Export file').setInputFiles(file('five.ndjson', lines(5, 'previewed/a')));
    await dialog.getByText(/5 messages, received from/).waitFor();
    assert.equal(await backlog(ofQueue('previewed')), 0);
  },

  async anImportRemembersItsLine() {
    await createQueue('narrow', {limits: {max_message_count: 3}});
    await openMessages('queues/narrow');
    const five = file('five.ndjson', lines(5, 'narrow/a'));
    await button('Import …').click();
    await page.getByLabel('Export file').setInputFiles(five);
    await button('Import').click();
    await dialog.getByText('from line 4').waitFor();
    await look('import');
    await button('Cancel').click();
    await page.getByText('continue from line 4').waitFor();
    await send('DELETE', `${ofQueue('narrow')}?topic=%23`);
    await button('Import …').click();
    await page.getByLabel('Export file').setInputFiles(five);
    await button('Import').click();
    await page.getByText('2 imported.').waitFor();
  },

  async aSetAsideQueueIsNotShownAsDropped() {
    await setAside('kept', 1_250);
    await open('bridges/kept');
    await page.getByRole('heading', {name: 'kept'}).waitFor();
    const text = await page.locator('#main').innerText();
    assert.doesNotMatch(text, /purged|Dropped\s+1,250/);
    assert.match(text, /1,?250 messages set aside/);
  },

  async aSetAsideQueueIsRecoveredFromItsRow() {
    await setAside('aside', 1_250);
    await open('');
    await page.locator('.orphans li', {hasText: /aside-disabled.*1,250 messages/s}).getByRole('button', {name: 'Recover …'}).click();
    assert.doesNotMatch(await page.locator('#main').innerText(), /purged|Dropped\s+1,250/);
    await look('recover');
    await button('Recover').click();
    await until(async () => await backlog(ofBridge('aside')) === 1_250);
  },

  async enablingOffersTheRecovery() {
    await setAside('again', 9);
    await editAsText(tree => delete tree.bridges.again.enable);
    await button('Review …').click();
    await dialog.getByText('9 messages').waitFor();
    assert.doesNotMatch(await dialog.innerText(), /keeps its backlog/);
    await picture('offer');
    await button('Recover them').click();
    await dialog.getByText('again recovers').waitFor();
    await button('Save').click();
    await until(async () => await backlog(ofBridge('again')) === 9);
  },

  async aRestoreNamesItsTimeAndItsDifferences() {
    await createBridge('latest');
    await offerLatestVersion();
    await page.getByRole('dialog', {name: /^Restore the configuration from before /}).locator('dt', {hasText: 'bridges.latest'}).first().waitFor();
    await picture('restore');
  },

  async aDateWithoutATimeAllowsNoDeletion() {
    await createQueue('dated');
    await fill(ofQueue('dated'), 3, 'dated/a');
    await openMessages('queues/dated');
    await button('Delete all …').waitFor();
    await page.getByLabel('Arrived before').pressSequentially('01012020');
    await button('Delete all …').waitFor({state: 'hidden'});
    assert.equal(await page.getByRole('button', {name: /^Download/}).count(), 0);
    await page.getByText('Complete or clear each date and time first.').waitFor();
    await picture('incomplete');
  },

  async aDateWithoutATimeAllowsNoReplay() {
    await createBridge('mqtt-dq', {remote: 'cloud', subscriber_wait_s: 0, queue: {keep_delivered: '1h'}});
    await fill(ofBridge('mqtt-dq'), 1, 'mqtt-dq/a');
    await open('bridges/mqtt-dq');
    await page.getByRole('heading', {name: 'Replay'}).click();
    await page.getByText('1 delivered message kept').waitFor();
    await button('Preview').click();
    await button('Delete copies …').waitFor();
    await page.getByLabel('To', {exact: true}).pressSequentially('01012020');
    await button('Delete copies …').waitFor({state: 'hidden'});
  },

  async aRestoreCoversTheWholeConfiguration() {
    await patch({local: {username: 'site'}, traffic: {count_topics: true}});
    await offerLatestVersion();
    await dialog.locator('dt', {hasText: 'local.username'}).waitFor();
    await dialog.locator('dt', {hasText: 'traffic.count_topics'}).waitFor();
    await button('Restore').click();
    await page.getByText(/is active again/).waitFor();
    assert.equal((await read(`${API}/config/local`)).username ?? '', '');
  },

  async aConflictRestoresNoRevokedAccess() {
    const withTopics = (...names) => ({listener: {rules: [{allow: true, topics: names.map(name => `$queue/${name}/#`)}]}});
    await patch(withTopics('kept', 'revoked'));
    await editAsText(tree => tree.listener.rules[0].topics.push('$queue/added/#'));
    await patch(withTopics('kept'));
    await button('Reload and keep my changes').click();
    await page.getByRole('alert').filter({hasText: /not kept.*listener\.rules.*\$queue\/added/s}).waitFor();
    await look('overruled');
    assert.doesNotMatch(await page.getByLabel('The configuration as JSON').inputValue(), /revoked/);
  },

  async aConflictRestoresNoRemovedUser() {
    await patch({listener: {users: {gone: '{noop}old', other: '{noop}other'}}});
    await editAsText(tree => tree.listener.users.gone = '{noop}new');
    await patch({listener: {users: {gone: null}}});
    await button('Reload and keep my changes').click();
    await page.getByRole('alert').filter({hasText: /not kept.*listener\.users\.gone/s}).waitFor();
    assert.doesNotMatch(await page.getByLabel('The configuration as JSON').inputValue(), /gone/);
  },

  async anEditedRuleIsNotCalledDeleted() {
    await editAsText(tree => tree.listener.rules[0].topics.push('$queue/added/#'));
    await button('Review …').click();
    await dialog.getByText('may now consume $queue/added/#').waitFor();
    assert.doesNotMatch(await dialog.innerText(), /deleted/);
  },

  async aRenameToAFormerNameIsConfirmed() {
    await createQueue('before');
    await createQueue('other');
    await send('POST', `${ROOT}/queue/before/rename?to=after`);
    await renameQueue('other', 'before');
    await page.getByRole('dialog', {name: 'Take over the subscribers of after?'}).waitFor();
    await picture('takeover');
    assert.deepEqual((await read(`${ROOT}/queue/after`)).former_names, ['before']);
    await dialog.getByRole('button', {name: 'Rename'}).click();
    await page.getByRole('heading', {name: 'before', exact: true}).waitFor();
  },

  async deletingARenamedQueueNamesItsUsers() {
    await createOutcome('told');
    await send('POST', `${ROOT}/queue/history/rename?to=past`);
    await open('queues/past');
    await page.locator('.head').getByRole('button', {name: 'Delete …'}).click();
    await dialog.getByText('outcome_queue of told').waitFor();
  },

  async renamingAndDisablingHasOneReview() {
    await createBridge('first');
    await fill(ofBridge('first'), 4, 'first/a');
    await editAsText(tree => tree.bridges = {second: {...tree.bridges.first, renamed_from: 'first', enable: false}});
    await button('Review …').click();
    await dialog.getByText('leaves its 4 queued messages').waitFor();
    assert.doesNotMatch(await dialog.innerText(), /takes over|reconnect/i);
    await picture('disabled');
    await button('Save').click();
    await page.getByText(/^Saved/).waitFor();
    await editAsText(tree => delete tree.bridges.second.enable);
    await button('Review …').click();
    await dialog.getByText('recovers its orphaned queue first with 4 messages').waitFor();
    await button('Save').click();
    await until(async () => await backlog(ofBridge('second')) === 4);
  },

  async undoingADisableNamesTheBacklog() {
    await setAside('undone', 9);
    await offerLatestVersion();
    await dialog.getByText(/holds 9 messages, which will not be sent/).waitFor();
    await picture('undo');
  },

  async anOverriddenAddressIsFixed() {
    const source = page.getByText('Fixed by the start option --mqtt-dq.local.server');
    for (const [place, id] of [['', 'first-local_server'], ['config/local', 'local.server']]) {
      await open(place);
      await source.waitFor();
      assert.ok(await field(id).isDisabled());
    }
    await picture('fixed');
  },

  async aSiteShowsItsMonthlyBytes() {
    await createBridge('metered', {remote: 'cloud'});
    for (const place of ['', 'bridges/metered']) {
      await open(place);
      await page.locator('.tile, .figures div').filter({hasText: /Link this month\s*[1-9].*last month/s}).waitFor();
      await look(`month-${place.length}`);
    }
  },

  async aDeletionOfNothingStaysOnScreen() {
    await createQueue('late');
    await fill(ofQueue('late'), 2, 'late/a');
    await openMessages('queues/late');
    await button('Delete all …').click();
    await dialog.waitFor();
    await fill(ofQueue('late'), 1, 'late/b');
    await send('DELETE', `${ofQueue('late')}?topic=late/a`);
    await dialog.getByRole('button', {name: 'Delete permanently'}).click();
    await lastingNotice('0 deleted.');
  },

  async aQuestionAboutDrainedMessagesLeavesANotice() {
    await createQueue('drained');
    for (const [action, notice] of [['Download and remove …', 'Nothing was removed'], ['Delete all …', 'Nothing was changed']]) {
      await fill(ofQueue('drained'), 2, 'drained/a');
      await openMessages('queues/drained');
      await button(action).click();
      await button('Keep').or(button('Cancel')).click();
      await button(action).click();
      await dialog.waitFor();
      assert.equal(await page.locator('.toast').count(), 0);
      await send('DELETE', `${ofQueue('drained')}?topic=%23`);
      await lastingNotice(notice);
    }
  },

  async anImportWarnsOfMessagesThatDoNotBelong() {
    await createQueue('commands');
    await createBridge('up', {exclude_topic: 'up/private/#'});
    const line = (topic, fields) => `${JSON.stringify({topic, payload: 'x', site: 'ship', ...fields})}\n`;
    const mixed = file('mixed.ndjson', line('commands/open', {queue: 'commands'}).repeat(2) + line('up/private/a', {bridge: 'up'}).repeat(3)
      + line('up/a', {bridge: 'up', delivered_at: new Date()}).repeat(4));
    for (const [place, ...warnings] of [
      ['queues/commands', '7 of them come from bridge up at ship'],
      ['bridges/up', '2 of them come from queue commands at ship', '3 of them match exclude_topic', '4 of them were already delivered'],
    ]) {
      await openMessages(place);
      await button('Import …').click();
      await page.getByLabel('Export file').setInputFiles(mixed);
      await Promise.all(warnings.map(warning => dialog.getByText(warning).waitFor()));
    }
    await look('warnings');
  },

  async anImportContinuesFromWhatIsStored() {
    await createQueue('resumed');
    const large = file('large.ndjson', lines(3_000, `resumed/${'a'.repeat(500)}`));
    const start = async () => {
      await openMessages('queues/resumed');
      await button('Import …').click();
      await page.getByLabel('Export file').setInputFiles(large);
      await button('Import').click();
    };
    // The service stores the first part, and the page is reloaded before the response arrives.
    const storing = url => url.pathname.endsWith('/import') && !url.searchParams.has('dry_run');
    const firstPart = new Promise(resolve => page.route(storing, route => resolve(route.request().url()), {times: 1}));
    await start();
    await send('POST', await firstPart, Buffer.from(lines(1_000, `resumed/${'a'.repeat(500)}`)));
    await start();
    await page.getByText(/,000 imported/).waitFor();
    assert.equal(await backlog(ofQueue('resumed')), 3_000);
  },

  async aSearchSuggestsTheFilterThatMatches() {
    await createQueue('devices', {group_levels: 2});
    await fill(ofQueue('devices'), 1, 'devices/7/temp');
    await openMessages('queues/devices');
    for (const [typed, meant] of [['devices/7', 'devices/7/#'], ['devices/*/temp', 'devices/+/temp'], ['devices/7/temp ', 'devices/7/temp'],
      ['devices/# ', 'devices/#']]) {
      await page.getByLabel('Topic filter').fill(typed);
      await button('Search').click();
      await page.locator('.messages').getByText(`"${meant}"`).waitFor();
    }
  },

  async aDeadLetterQueueShowsReasonsAndResends() {
    await createQueue('jobs', {dead_letter_limits: true});
    await open('queues/jobs');
    await button('Edit …').click();
    await field('queue-dead_letter_queue').fill('failed');
    await button('Save').click();
    await button('Continue').click();
    await page.getByText('jobs saved.').waitFor();
    await fill(ofQueue('jobs'), 4, 'jobs/a');
    await send('PATCH', `${ROOT}/queue/jobs`, {limits: {max_message_count: 1}});
    await until(async () => await backlog(ofQueue('failed')) === 3);
    await send('PATCH', `${ROOT}/queue/jobs`, {limits: {max_message_count: 10}});
    await open('queues/jobs');
    await page.locator('.head.partial', {hasText: 'Its dead-letter queue failed holds undelivered messages'}).waitFor();
    assert.match(await page.locator('.messages').innerText(), /1 queued, 3 messages in its dead-letter queue failed/);
    await look('source');
    await page.locator('.figures').getByRole('link', {name: 'failed'}).click();
    await page.locator('.head.partial', {hasText: 'holds the dead letters of other queues'}).waitFor();
    await page.locator('.messages .why', {hasText: 'limit'}).first().waitFor();
    await look('forwarded');
    await button('Resend all …').click();
    await dialog.getByRole('button', {name: 'Resend'}).click();
    await page.getByText('3 resent.').waitFor();
    assert.deepEqual([await backlog(ofQueue('jobs')), await backlog(ofQueue('failed'))], [4, 0]);
  },

  async sitesSortByTheirNumbers(broker) {
    const [host, port] = broker.split(':');
    const report = JSON.stringify({state: 'online', version: '0.16.0', time: new Date(), bridges: []});
    for (const number of [10, 2, 1]) {
      execFileSync('mosquitto_pub', ['-h', host, '-p', port, '-q', '1', '-r', '-t', `mqtt-dq/ships/ship-${number}`, '-m', report]);
    }
    await patch({fleet: {source: 'cloud', topic: 'mqtt-dq/ships/+'}});
    await open('fleet');
    const names = page.locator('summary.site bdi', {hasText: 'ship-'});
    await names.nth(2).waitFor();
    assert.deepEqual(await names.allInnerTexts(), ['ship-1', 'ship-2', 'ship-10']);
  },

  async aTimeHasItsYear() {
    await createBridge('aged');
    await fill(ofBridge('aged'), 1, 'aged/a', 1, new Date('2021-06-15T12:00:00Z'));
    await openMessages('bridges/aged');
    await page.locator('.messages time', {hasText: 'Jun 2021'}).waitFor();
    await picture('year');
  },

  async aRefusedRenameStaysOnItsQueue() {
    await createQueue('named');
    await renameQueue('named', '-invalid');
    await page.getByRole('alert').waitFor();
    await page.getByRole('heading', {name: 'named'}).waitFor();
  },

  async aBookmarkFollowsARename() {
    await createQueue('marked');
    await send('POST', `${ROOT}/queue/marked/rename?to=moved`);
    await createBridge('newer', {renamed_from: 'older'});
    for (const [place, name] of [['queues/marked', 'moved'], ['bridges/older', 'newer']]) {
      await open(place);
      await page.getByRole('heading', {name, exact: true}).waitFor();
    }
  },

  async aPercentSignInTheAddressKeepsThePage() {
    await open('queues/100%');
    await page.getByText('Queue not found.').waitFor();
  },

  async aLocalBrokerThatIsDownCanBeEdited() {
    await createBridge('cut', {source: 'local', remote: 'cloud'});
    await open('first/cut');
    await page.getByRole('link', {name: 'Edit local broker'}).click();
    await page.getByRole('heading', {name: 'Local broker'}).waitFor();
  },

  async aPauseIsShownAndOutlastsARestart() {
    await patch({listener: {rules: [{allow: true, publish: true, topics: ['resting/#']}]}});
    await createBridge('resting', {remote: 'cloud'});
    await open('bridges/resting');
    await button('Pause').click();
    assert.match(await dialog.innerText(), /also after a restart/);
    await page.keyboard.press('Escape');
    await pauseBridge('resting');
    await page.locator('.head').getByText(/Paused by \S+ since \d\d:\d\d;/).waitFor();
    await look('paused-bridge');
    await open('');
    await page.locator('a.row', {hasText: /resting.*Paused by/s}).getByRole('img', {name: 'paused'}).waitFor();
    await look('paused-overview');
  },

  async aPausedQueueIsNotShownAsOk() {
    await createQueue('before');
    await send('POST', `${ROOT}/queue/before/pause`);
    await open('queues');
    await page.locator('a.row').getByRole('img', {name: 'paused'}).click();
    await page.locator('.head').getByText(/paused by \S+ since \d\d:\d\d:/).waitFor();
  },

  async aNewBridgeNamesThePauseThatItInherits(broker) {
    await createBridge('to-cloud', {remote: 'cloud', filter_topic: 'devices/#'});
    await pauseBridge('to-cloud');
    await fill(ofBridge('to-cloud'), 7, 'devices/1');
    await patch({bridges: {'to-cloud': null}});
    await open('');
    await field('first-remote').fill('cloud');
    await field('first-server').fill(broker);
    await field('first-filter_topic').fill('devices/#');
    await button('Create bridge and send a test message').click();
    await dialog.getByText('to-cloud starts paused').waitFor();
    await picture('inherited');
    await button('Create it paused').click();
    await button('Resume').waitFor();
    assert.equal(await backlog(ofBridge('to-cloud')), 7);
  },

  async aLongYearStopsNothing() {
    await createQueue('yearly');
    await fill(ofQueue('yearly'), 1, 'yearly/a');
    await openMessages('queues/yearly');
    await page.getByLabel('Arrived from').fill('12026-01-15T10:00');
    await fill(ofQueue('yearly'), 1, 'yearly/a');
    await page.locator('.messages').getByText('2 queued').waitFor();
    await page.locator('.messages li').nth(1).waitFor();
    assert.equal(await button('Delete all …').count(), 0);
  },

  async aFailedViewStopsNoOther() {
    await createQueue('odd');
    await fill(ofQueue('odd'), 1, 'odd/a');
    const listing = url => url.pathname.endsWith('/odd/messages');
    await page.route(listing, route => route.fulfill({json: {messages: [{id: '0-0', topic: 'odd/a'}]}}));
    await openMessages('queues/odd');
    await page.getByRole('alert').getByText('This part of the page has failed').waitFor();
    await fill(ofQueue('odd'), 1, 'odd/a');
    await page.locator('.figures div', {hasText: /^Backlog2$/}).waitFor();
    await picture('failed-view');
    await page.unroute(listing);
    await button('Try again').click();
    await page.locator('.messages').getByText('2 queued').waitFor();
  },

  async staleFiguresAreMarked() {
    await createQueue('frozen');
    for (const [place, heading, path] of [['queues/frozen', 'frozen', '/queues'], ['clients', 'Clients', '/listener']]) {
      await open(place);
      await page.getByRole('heading', {name: heading, exact: true}).waitFor();
      const polled = url => url.pathname.endsWith(path);
      await page.route(polled, route => route.fulfill({status: 503, json: {message: 'Not ready'}}));
      await page.getByRole('alert').filter({hasText: /out of date.*Not ready/s}).waitFor();
      await page.unroute(polled);
      await page.getByRole('alert').waitFor({state: 'detached'});
    }
  },

  async goingBackClosesADialog() {
    await Promise.all([createQueue('one'), createQueue('two')]);
    await createBridge('one', {filter_topic: 'up/1'});
    await createBridge('two', {filter_topic: 'up/2'});
    for (const [section, action] of [['queues', 'Rename …'], ['bridges', 'Pause']]) {
      await open(`${section}/one`);
      await goTo(`${section}/two`);
      await button(action).click();
      await dialog.waitFor();
      await page.goBack();
      await page.locator('h1', {hasText: 'one'}).waitFor();
      assert.equal(await dialog.count(), 0);
    }
  },

  async aDialogFollowsARenameAndKeepsItsValues() {
    await createQueue('old');
    for (const [from, to, action, label, value, confirm, done] of [
      ['old', 'new', 'Edit …', 'limits.max_message_count', '77', 'Save', 'new saved.'],
      ['new', 'newer', 'Send a message …', 'Payload', 'typed', 'Send', 'The message is stored in newer.'],
    ]) {
      await open(`queues/${from}`);
      await button(action).click();
      await dialog.getByLabel(label).fill(value);
      await send('POST', `${ROOT}/queue/${from}/rename?to=${to}`);
      await dialog.getByText(`${from} was renamed to ${to} meanwhile`).waitFor();
      await picture(`renamed-${to}`);
      await button(confirm).click();
      await page.getByText(done).waitFor();
    }
    assert.equal((await read(`${ROOT}/queue/newer`)).limits.max_message_count, 77);
    assert.deepEqual((await read(ofQueue('newer'))).messages.map(({payload}) => payload), ['typed']);
  },

  async aRetypedLineDuplicatesNothing() {
    await createQueue('retyped', {limits: {max_message_count: 3}});
    await chooseImport('queues/retyped', file('five.ndjson', lines(5, 'retyped/a')));
    await button('Import').click();
    await dialog.getByText('from line 4').waitFor();
    await send('PATCH', `${ROOT}/queue/retyped`, {limits: {max_message_count: 10}});
    await dialog.getByLabel('From line').fill('1');
    await button('Import').click();
    await page.locator('.toast', {hasText: 'imported.'}).waitFor();
    assert.equal(await backlog(ofQueue('retyped')), 5);
  },

  async aSearchFindsAForwardedDeadLetter() {
    await forwardDeadLetter();
    await openMessages('queues/jobs');
    await page.getByLabel('Topic filter').fill('jobs/dead');
    await button('All').click();
    await page.locator('.messages li', {hasText: /jobs\/dead.*limit/s}).waitFor();
    assert.equal(await page.getByText('No messages.').count(), 0);
    await look('forwarded-search');
    assert.match((await read(`${ofQueue('jobs')}?state=dead`)).hints.join(), /dead-letter queue failed/);
  },

  async aDeadLetterQueueCountsItsLetters() {
    await forwardDeadLetter();
    await open('queues/failed');
    await page.locator('.figures div', {hasText: /^Dead letters1of jobs$/}).waitFor();
    await look('dead-letter-queue');
    assert.doesNotMatch(await page.locator('#main').innerText(), /Connect a consumer|0 dead letters|Dead letters\s+0/);
    await send('POST', `${ofQueue('failed')}/resend?state=waiting&topic=%23`);
    await page.locator('.figures').getByText('1 resent since', {exact: true}).waitFor();
  },

  async deletingAQueueNamesItsForwardedDeadLetters() {
    await forwardDeadLetter();
    await open('queues/jobs');
    await page.locator('.head').getByRole('button', {name: 'Delete …'}).click();
    await dialog.getByText(/dead letters in failed.*no longer be resent/).waitFor();
  },

  async aQueueIsNotItsOwnDeadLetterQueue() {
    await open('queues');
    await button('New queue …').click();
    await field('queue-name').fill('loop');
    await field('queue-topic_filter').fill('loop/#');
    await dialog.getByText('Limits, dispatching and dead letters').click();
    await field('queue-dead_letter_queue').fill('loop');
    await button('Create queue').click();
    await page.locator('#queue-dead_letter_queue[aria-invalid=true]').waitFor();
    assert.deepEqual((await read(`${ROOT}/queues`)).data, []);

    // The queue is saved before the missing one, which can still fail.
    await page.route('**/queues?take_over=*', route => route.request().postDataJSON().name === 'failed' ? route.abort() : route.continue());
    await field('queue-dead_letter_queue').fill('failed');
    await button('Create queue').click();
    await button('Continue').click();
    await page.locator('.banner', {hasText: 'loop was saved, but the queue failed was not created'}).waitFor();
  },

  async aDeadlineOffersNoResend() {
    await createBridge('timely', {source: 'away', remote: 'cloud'});
    await send('POST', `${API}/bridges/timely/pause`);
    await fill(ofBridge('timely'), 1, 'timely/a');
    await patch({bridges: {timely: {deadline: '30s'}}});
    await send('POST', `${API}/bridges/timely/resume`);
    await until(async () => (await read(`${API}/bridges`)).bridges[0].dead_letters === 1);
    await open('bridges/timely');
    await button('Pause').click();
    await dialog.getByText('deadline of 30s').waitFor();
    await page.keyboard.press('Escape');
    await button('Delete all …').waitFor();
    assert.equal(await page.getByRole('button', {name: /^Resend|^Import/}).count(), 0);
  },

  async theRouteNamesTheServerInUse(broker) {
    const stopped = (await read(`${API}/config`)).remotes.away.server;
    await patch({
      remotes: {twin: {server: stopped, fallback_servers: [broker], primary_retry_s: 1}},
      bridges: {out: {source: 'listener', remote: 'twin', filter_topic: 'out/#'}, back: {source: 'twin', remote: 'local', filter_topic: 'back/#'}},
    });
    await open('bridges/out');
    await page.locator('.route', {hasText: `${broker}fallback for ${stopped}`}).waitFor();
    await picture('failover');
    await open('');
    for (const name of ['out', 'back']) {
      await page.locator(`a.row[href="#/bridges/${name}"] .path`, {hasText: `${broker} (fallback)`}).waitFor();
    }
  },

  async aRefusalNamesItsRuleUntilThatIsCorrected() {
    await createQueue('sensors');
    const allowed = {allow: true, publish: true, topics: ['sensors/#']};
    await patch({listener: {rules: [rule('before'), {allow: false, publish: true, topics: ['sensors/secret']}, allowed]}});
    await withClient('sensor', async client => {
      const row = page.locator('.client', {hasText: 'sensor'});
      await open('clients');
      await assert.rejects(client.subscribeAsync('$queue/sensors', {qos: 1}));
      await row.getByText(/subscription to \$queue\/sensors: denied .*no rule allows it/).waitFor();
      await assert.rejects(client.publishAsync('sensors/secret', '1', {qos: 1}));
      await row.getByText(/publish to sensors\/secret: denied .*rule 2/).waitFor();
      await look('refusals');
      await patch({listener: {rules: [rule('sensors'), allowed]}});
      await page.getByText('sensors/secret').first().waitFor({state: 'detached'});
      await client.subscribeAsync('$queue/sensors', {qos: 1});
      await page.getByText(/denied/).first().waitFor({state: 'detached'});
    });
  },

  async renamingAFullBridgeKeepsWhatReviewPromised() {
    await createBridge('full', {buffer_pool_size: 1, queue: {max_total_bytes: '1MB', compress: false}});
    await patch({listener: {rules: [{allow: true, publish: true, topics: ['full/#']}]}});
    await until(async () => (await read(`${API}/bridges`)).bridges[0].local_connected);
    await withClient('filler', client => Promise.all(Array.from({length: 700}, () => client.publishAsync('full/a', 'x'.repeat(2_000), {qos: 1}))));
    await editAsText(tree => tree.bridges = {moved: {...tree.bridges.full, renamed_from: 'full'}});
    await button('Review …').click();
    const promised = Number((await dialog.getByText('takes over the').innerText()).match(/\d+/)[0]);
    assert.ok(promised < 700, 'it is at its limit');
    await button('Save').click();
    await until(async () => (await read(`${API}/bridges`)).bridges.some(({name, local_connected: open}) => name === 'moved' && open));
    assert.equal((await read(`${ofBridge('moved')}?limit=1000`)).messages.length, promised);
  },

  async aRecoveryShowsItsLossAtOnce() {
    await setAside('bounded', 5);
    await patch({bridges: {bounded: {queue: {max_age: '1h'}}}});
    await open('');
    await button('Recover …').click();
    await dialog.getByText('drops any of its messages beyond queue.max_age').waitFor();
    await button('Recover').click();
    await until(async () => await backlog(ofBridge('bounded')) === 5);
  },

  async loadingVersionsAreNotCalledAbsent() {
    const requested = new Promise(resolve => page.route('**/config/versions', resolve));
    await open('config/versions');
    const request = await requested;
    assert.doesNotMatch(await page.locator('#main').innerText(), /No earlier versions|No changes recorded/);
    await request.continue();
    await page.getByText('1 change ago').waitFor();
  },

  async aViewerIsNotToldToRestart() {
    const viewer = await (await browser.newContext({httpCredentials: {username: 'guest', password: 'only looking'}})).newPage();
    await viewer.goto(`${address}/ui/#/`);
    await viewer.getByRole('heading', {name: 'No bridges yet'}).waitFor();
    assert.match(await viewer.locator('#main').innerText(), /An operator can create/);
    assert.doesNotMatch(await viewer.locator('#main').innerText(), /restart/);
  },

  async aDeviceGetsOnlyItsOwnTopics() {
    await createQueue('cmd', {consumers: 'devices', group_levels: 2});
    await open(`queues/cmd/${encodeURIComponent('cmd/pump-3')}`);
    await button('Send a message …').click();
    await dialog.getByLabel('Topic').fill('cmd/pump-30/open');
    await button('Send').click();
    await dialog.getByRole('alert').getByText('does not belong to cmd/pump-3').waitFor();
    assert.equal(await backlog(ofQueue('cmd')), 0);
  },

  async aCancelledDeletionForgetsItsOption() {
    await createQueue('ticked');
    await fill(ofQueue('ticked'), 1, 'ticked/a');
    await openMessages('queues/ticked');
    await button('Delete all …').click();
    await dialog.getByRole('checkbox').check();
    await button('Cancel').click();
    await page.locator('.messages dialog').waitFor({state: 'detached'});
    await button('Delete all …').click();
    assert.equal(await dialog.getByRole('checkbox').isChecked(), false);
  },

  async versionsSpeakInSentences() {
    await createQueue('audited');
    await send('POST', `${ROOT}/queue/audited/rename?to=checked`);
    await createBridge('up');
    await open('config/versions');
    await page.getByText('renamed queue audited to checked').waitFor();
    await page.getByText('changed the configuration (up added)').first().waitFor();
    await button('Differences').first().click();
    await page.locator('.changes div', {hasText: /^bridges\.up\s*would be removed$/}).waitFor();
    await look('sentences');
  },

  async aRetentionHasItsUnit() {
    await createQueue('weekly', {data_retention_period: '7d'});
    await open('queues/weekly');
    await button('Edit …').click();
    assert.equal(await field('queue-data_retention_period').inputValue(), '7d');
  },

  async aSearchErrorNamesTheFields() {
    await createQueue('sought');
    await openMessages('queues/sought');
    await page.getByLabel('Arrived from').fill('2026-01-15T10:00');
    await page.getByLabel('Arrived before').fill('2026-01-14T10:00');
    await button('Search').click();
    await page.getByRole('alert').getByText('"Arrived from" must be earlier than "Arrived before"').waitFor();
  },

  async anImportKnowsAFileByItsContent() {
    await createQueue('packed');
    await chooseImport('queues/packed', file('FIVE.NDJSON.GZ', gzipSync(lines(5, 'packed/a'))));
    await dialog.getByText(/5 messages, received from/).waitFor();
    await page.getByLabel('Export file').setInputFiles(file('photo.png', await page.screenshot()));
    await dialog.getByRole('alert').getByText('the file is no export').waitFor();
  },
};

try {
  const [name, broker] = (await stage('decisions')).split(' ');
  page.setDefaultTimeout(Number(process.env.PAGE_TIMEOUT_MS ?? 90_000));
  await reset();
  await scenarios[name](broker).catch(async failure => {
    throw new Error(`${failure.message}\nThe page shows: ${await page.locator('body').innerText()}`, {cause: failure});
  });
} finally {
  await finish();
}
