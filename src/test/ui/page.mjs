// Looks at the page as a person would, in each state that matters, and keeps pictures of what it saw. Arguments as in browser.mjs.
import assert from 'node:assert/strict';
import {readFile} from 'node:fs/promises';
import {address, browser, finish, look, page, picture, press, reach, readableUnderTheMouse, stage, troubles} from './browser.mjs';

const row = name => page.locator('a.row', {hasText: name});
const button = name => page.getByRole('button', {name, exact: true});
const heading = name => page.getByRole('heading', {name, exact: true});
const dialog = page.locator('dialog[open]');

/** Opens the page and lets it see some traffic, though that takes no time. */
async function open(answers = 12, path = '/ui/') {
  await page.goto('about:blank');
  await page.goto(address + path);
  await page.waitForSelector('main > :not(.loading)');
  for (let i = 0; i < answers; i++) {
    const answer = page.waitForResponse(response => response.url().endsWith('/bridges'));
    await page.clock.runFor(2_000);
    await (await answer).finished();
  }
}

/** It is laid out as that of the healthy state, which is examined. */
async function seeBridge(name) {
  await row(name).click();
  await heading(name).waitFor();
  await page.locator('.settings').last().waitFor();
  await picture('bridge');
}

/** A refusal of the service is no trouble of the page, though browsers note it. */
function forgive(text) {
  const others = troubles.filter(trouble => !trouble.includes(text));
  assert.ok(others.length < troubles.length, text);
  troubles.splice(0, Infinity, ...others);
}

const states = {
  async empty() {
    await look('overview', 2);
    assert.match(await page.getByRole('contentinfo').innerText(), /^mqtt-dq \d+\.\d+\.\d+\S* \(commit \S+\)$/m);
    const [archive] = await Promise.all([page.waitForEvent('download'), page.getByRole('link', {name: 'Download diagnostics'}).click()]);
    assert.equal(archive.suggestedFilename(), 'mqtt-dq-diagnostics.zip');
    await page.getByRole('link', {name: /^Configuration/}).click();
    await page.getByText('Read-only.').waitFor();
    assert.equal(await page.getByRole('button', {name: /Add|Review/}).count(), 0);
  },

  async healthy() {
    await look('overview', 2);
    assert.equal(await page.locator('.troubles').count(), 0);
    await row('to-cloud').click();
    await button('Last 24 hours').click();
    await page.getByText(/disconnected from .* for 3.h/).waitFor();
    await look('bridge');
    await page.getByText('Active settings').click();
    assert.match(await page.locator('.settings').last().innerText(), /\*{6}/);

    await button('Pause').click();
    await readableUnderTheMouse(dialog.locator('.primary'), dialog.locator('.plain'));
    await page.keyboard.press('Escape');
    assert.equal(await dialog.count(), 0);
    await button('Pause').click();
    await dialog.locator('.primary').click();
    await page.getByText('to-cloud is paused.').waitFor();

    await page.keyboard.press('Escape');
    await page.locator('a.row:focus').waitFor();
    await page.keyboard.press('/');
    await page.keyboard.type('metering');
    await row('alarms').waitFor({state: 'detached'});
    assert.equal(await page.locator('a.row').count(), 1);
    await page.locator('input[type=search]').fill('devices/7');
    await page.getByText('fwd/devices/7').first().waitFor();
    await picture('way');
  },

  async outage() {
    await look('overview', 2);
    assert.equal(await page.locator('.troubles li').count(), 4);
    await page.getByRole('button', {name: /^disconnected/}).click();
    for (const one of await page.locator('a.row').all()) {
      assert.match(await one.innerText(), /All connections are down/);
    }
    await seeBridge('plant-south');
    const nextAttempt = new Date(await page.evaluate(() => Date.now()) + 50_000).toISOString();
    await page.route('**/bridges', async route => {
      const json = await (await route.fetch({headers: {...route.request().headers(), 'if-none-match': ''}})).json();
      await route.fulfill({json: {...json, bridges: json.bridges.map(bridge => ({...bridge, next_attempt_at: nextAttempt}))}});
    });
    await page.getByText(/Next attempt at \d\d:\d\d:\d\d/).waitFor();
    await picture('next-attempt');
    await page.unrouteAll({behavior: 'wait'});
    const retried = page.waitForResponse('**/bridges/plant-south/retry');
    await button('Retry now').click();
    assert.equal((await retried).status(), 204);
    assert.deepEqual(troubles, []);
    await page.route('**/bridges', route => route.abort());
    await page.getByText('The service is not responding.').waitFor();
    await picture('no-answer');
    await page.unroute('**/bridges');
    await page.getByText('The service is not responding.').waitFor({state: 'detached'});
    forgive('ERR_FAILED');

    // Who has cancelled the browser's question for a password is not asked again.
    let asked = 0;
    await page.route(/\/(bridges|queues)/, route => route.fulfill({status: 401, json: {message: 'A login is needed'}, ...{asked: asked++}}));
    await page.getByText('You are logged out.').waitFor();
    const before = asked;
    await page.clock.runFor(20_000);
    assert.equal(asked, before);
    await page.unroute(/\/(bridges|queues)/);
    forgive('401');
  },

  async findings() {
    const findings = page.locator('.troubles .finding');
    assert.deepEqual(await findings.locator('b').allInnerTexts(),
      ['Messages are being lost', 'All connections are down', 'The local broker is not connected']);
    const [loss, remote, source] = await findings.allInnerTexts();
    assert.match(loss, /since 09:51 .*too_large.*\n+Raise max_packet_size/);
    assert.match(remote, /since 09:56 .*Connection refused.*\n+Check that the remote is reachable/);
    assert.match(source, /since 09:58 .*localhost:1883.*\n+Check that the local broker is reachable/);
    await look('overview', 2);
    await row('to-cloud').click();
    await heading('to-cloud').waitFor();
    assert.equal(await page.locator('.head .finding').count(), 3);
    await look('bridge');

    await page.keyboard.press('Escape');
    await row('plant-south').click();
    await heading('plant-south').waitFor();
    await page.locator('.settings').last().waitFor();
    assert.match(await page.locator('.figures .bad').innerText(), /Dropped\s+441/i);
  },

  async refused() {
    const text = await page.locator('.troubles').innerText();
    assert.match(text, /plant-south.*135 \(not authorized\)/);
    assert.match(text, /to-cloud.*alarms\/7\/picture was refused/);
    await look('overview', 2);
  },

  async filling() {
    assert.match(await page.locator('.troubles').innerText(), /full at 11:11 \(in 1.h/);
    await row('to-cloud').getByRole('img', {name: 'filling'}).waitFor();
    await look('overview', 2);
    await seeBridge('to-cloud');
  },

  async error() {
    await look('overview');
    await page.getByText('cannot store messages: no space left').first().waitFor();
    await page.getByText('must be a whole number').waitFor();
    await page.getByRole('button', {name: 'Delete …'}).click();
    await dialog.getByText('1,204 messages and 8,000 delivered messages kept for a replay').waitFor();
    await readableUnderTheMouse(dialog.locator('.danger'));
    await picture('purge');
    await button('Delete permanently').click();
    await page.getByText('The queue of old was deleted.').waitFor();
  },

  /** All by keyboard: what became of a message, why, and again. */
  async losing() {
    await look('overview', 2);
    assert.match(await page.locator('.troubles').innerText(), /2,800 lost per minute/);
    assert.match(await row('plant-south').innerText(), /starting/);
    assert.equal(await page.locator('.troubles li').count(), 2);

    await page.keyboard.press('/');
    await page.keyboard.type('alarms/0/picture');
    // The focus must move together with the page, or a key that is pressed in between goes astray.
    const opened = await page.evaluateHandle(() => ({
      focused: new Promise(resolve => new MutationObserver(() => {
        if (document.querySelector('#main h1')?.textContent === 'to-cloud') {
          resolve(document.activeElement.textContent);
        }
      }).observe(document.body, {childList: true, subtree: true})),
    }));
    await press(page.locator('.way a', {hasText: 'to-cloud'}));
    await heading('to-cloud').waitFor();
    assert.equal(await opened.evaluate(({focused}) => focused), 'to-cloud');
    await press(page.locator('.messages li summary').first());
    await page.locator('.messages pre', {hasText: '{"value": 0}'}).waitFor();
    assert.match(await page.locator('.messages li summary').first().innerText(), /\d\d:\d\d:\d\d.*\{"value": 0} <img src=x>/s);
    assert.equal(await page.locator('.messages img').count(), 0);
    await page.getByText('packet too large: 812,000 bytes').first().waitFor();
    await look('letters');
    const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('button', {name: 'Download', exact: true}).click()]);
    assert.equal(download.suggestedFilename(), 'to-cloud-dead.ndjson');
    assert.equal((await readFile(await download.path(), 'utf8')).trim().split('\n').length, 3);
    await press(page.locator('.messages li').first().getByRole('button', {name: 'Resend …'}));
    await page.getByRole('dialog', {name: 'Resend 1 message?'}).waitFor();
    await picture('resend');
    await press(button('Resend'));
    await page.getByText('1 resent.').waitFor();
    await page.locator('.messages li').nth(2).waitFor({state: 'detached'});

    await button('Backlog').click();
    await page.getByText('alarms/0/picture').waitFor();
    await button('Dead letters').click();
    await button('Delete all …').click();
    await page.getByRole('dialog', {name: 'Delete 2 messages?'}).waitFor();
    await button('Delete permanently').click();
    await page.getByText('2 deleted.').waitFor();
  },

  async many() {
    assert.equal(await page.locator('a.row').count(), 200);
    assert.equal(await page.locator('.troubles li').count(), 1);
    await look('overview', 2);
    await reach(page.getByRole('button', {name: 'Backlog', exact: true}));
    await page.keyboard.press('Enter');
    assert.match(await page.locator('a.row').first().innerText(), /connection timed out/);
    await page.keyboard.press('Enter');
    assert.doesNotMatch(await page.locator('a.row').first().innerText(), /connection timed out/);
    await page.keyboard.press('Enter');
    await button('By remote').click();
    assert.equal(await page.locator('summary.row').count(), 3);
    await picture('groups');
  },

  async queues() {
    assert.match(await page.locator('.troubles').innerText(), /queue invoices No consumers, and the queue is nearly full/);
    await picture('overview');
    await page.getByRole('link', {name: /^Queues/}).click();
    assert.match(await row('orders').innerText(), /1,200/);
    assert.match(await row('broken').innerText(), /no space left/);
    await look('list', 2);
    await row('broken').click();
    await button('Delete …').first().click();
    await page.getByText('This deletes 3 messages and 2 dead letters.').waitFor();
    await page.keyboard.press('Escape');
    await page.getByRole('link', {name: /^Queues/}).first().click();
    await row('invoices').click();
    await heading('invoices').waitFor();
    await page.getByText('$queue/invoices', {exact: true}).waitFor();
    await page.locator('.consumers summary').click();
    await page.getByText('1 in flight').waitFor();
    await look('queue');
    await button('Pause').click();
    await page.getByText('invoices is paused.').waitFor();
    await button('Resume').click();
    await button('Pause').waitFor();

    await page.getByRole('link', {name: /^Queues/}).first().click();
    await readableUnderTheMouse(button('New queue …'));
    await button('New queue …').click();
    await page.getByLabel('name', {exact: true}).fill('fresh');
    await page.getByLabel('topic_filter').fill('fresh/#/wrong');
    await button('Create queue').click();
    await page.getByRole('alert').filter({hasText: 'topic_filter'}).waitFor();
    await picture('refused');
    forgive('400');
    await page.getByLabel('topic_filter').fill('fresh/#');
    assert.equal(await page.getByLabel('is_lastvalue').isChecked(), false);
    await button('Create queue').click();
    await heading('fresh').waitFor();

    await button('Edit …').click();
    await page.getByLabel('limits.max_message_count').fill('50');
    await page.getByLabel('group_levels').fill('2');
    await button('Save').click();
    await page.getByRole('definition').filter({hasText: /^50$/}).waitFor();
    const pump = page.getByRole('cell', {name: 'devices/<b>pump</b>'});
    await pump.waitFor();
    await picture('groups');
    await page.getByLabel('Find a group').fill('valve');
    await pump.waitFor({state: 'detached'});
    await page.getByRole('cell', {name: 'devices/valve'}).waitFor();
    await button('Edit …').click();
    await page.getByLabel('group_levels').fill('');
    await button('Save').click();
    await page.getByLabel('Find a group').waitFor({state: 'detached'});

    await button('Rename …').click();
    await dialog.getByRole('textbox').fill('orders');
    await page.keyboard.press('Enter');
    assert.equal(await dialog.count(), 1);
    await dialog.getByRole('textbox').fill('fresh.too');
    await page.keyboard.press('Enter');
    await heading('fresh.too').waitFor();

    await button('Delete …').click();
    await dialog.getByText('0 messages').waitFor();
    await button('Delete permanently').click();
    await row('orders').waitFor();
    await row('fresh.too').waitFor({state: 'detached'});

    await row('declared').click();
    await page.getByText('declared in the configuration').waitFor();
    assert.equal(await button('Delete …').count(), 0);
  },
};

/** A login that may only look sees everything, but no button that would be refused. */
async function onlyLook() {
  await stage('losing');
  const context = await browser.newContext({httpCredentials: {username: 'guest', password: 'only looking'}});
  const guest = await context.newPage();
  const shown = name => guest.getByRole('button', {name});
  await guest.goto(`${address}/ui/#/bridges/to-cloud`);
  await guest.locator('.messages li summary').first().click();
  assert.equal(await shown(/Pause|Delete|Send|Resend/).count(), 0);
  await guest.getByText('This account may not read payloads').first().waitFor();
  await shown('Download without payloads').waitFor();
  await guest.getByRole('link', {name: /^Queues/}).click();
  await guest.getByRole('heading', {name: 'Message queues', exact: true}).waitFor();
  assert.equal(await shown(/New queue/).count(), 0);
  await context.close();
}

/** Looks up an operation of the REST API, and tries it; from both addresses of the page. */
async function readTheDescription() {
  await stage('healthy');
  for (const place of ['/ui/', '/api/v5/plugin_api/emqx_bridge_mqtt_dq/ui/']) {
    await open(1, place);
    await page.getByRole('link', {name: 'API', exact: true}).click();
    await page.locator('summary', {hasText: '/stats/{bridge}'}).click();
    await button('Send request').click();
    await page.locator('pre', {hasText: '"name": "to-cloud"'}).first().waitFor();
    assert.match(await page.locator('pre[aria-label=Response]').innerText(), /^200\n/);
  }
  await page.locator('summary', {hasText: 'Create a message queue'}).first().click();
  await page.getByText(`"name":"screws"`).waitFor();
  await look('reference');
  assert.deepEqual(troubles, []);
}

try {
  await page.clock.install({time: new Date('2026-01-15T10:00:00')});
  for (const name of Object.keys(states)) {
    await stage(name);
    await open(name === 'many' ? 3 : 12);
    await states[name]();
    assert.deepEqual(troubles, [], name);
  }
  await readTheDescription();
  await onlyLook();
} finally {
  await finish();
}
