// Screens on which a user decides. The stage names one scenario, which sets itself up through the API, and a broker.
import assert from 'node:assert/strict';
import {execFileSync} from 'node:child_process';
import {readFile} from 'node:fs/promises';
import {address, finish, look, onPhone, page, picture, stage} from './browser.mjs';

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
    listener: {users: null, rules: [rule('before')]},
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
