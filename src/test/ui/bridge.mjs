// What the overview, a bridge's page and the editor say about a real service. Arguments as in browser.mjs.
import assert from 'node:assert/strict';
import {address, finish, look, page, stage, troubles} from './browser.mjs';

const api = `${address}/api/v5/plugin_api/emqx_bridge_mqtt_dq`;
const button = (/** @type {string} */ name) => page.getByRole('button', {name, exact: true});
const field = (/** @type {string} */ key) => page.locator(`[id="${key}"]`);
const figure = (/** @type {string} */ label) => page.locator('.figures > div', {has: page.getByText(label, {exact: true})});
const row = (/** @type {string} */ name) => page.locator(`a.row[href="#/bridges/${name}"]`);
const open = (/** @type {string} */ place) => page.goto(`${address}/ui/#/${place}`);

const scenarios = {
  async deadLetters() {
    await open('bridges/picky');
    await figure('Dead letters').getByText('60 since start').waitFor();
    await page.reload();
    assert.equal(await figure('Dead letters').getAttribute('class'), 'warn');
    assert.equal(await figure('Dropped').innerText(), 'Dropped\n0');
    const [resend, first] = [await button('Resend all …').boundingBox(), await page.locator('.messages li').first().boundingBox()];
    assert.ok(resend.y < first.y, 'the button is above the list');
    await page.locator('.claim').getByText(/confirmed every message stored from .*\(when a message became a dead letter\) until /).waitFor();
    await look('dead-letters');

    const corrected = await page.request.patch(`${api}/config`, {data: {bridges: {picky: {remote_topic: 'cloud/${topic}'}}}});
    assert.ok(corrected.ok(), await corrected.text());
    await button('Resend all …').click();
    await button('Resend').click();
    await figure('Published').getByText('60 without a subscriber').waitFor();
    await page.locator('.figures .warn', {hasText: 'Dead letters'}).waitFor({state: 'detached'});
    assert.equal(await page.locator('.figures .bad').count(), 0);
    await look('resent');
    await open('');
    await row('picky').waitFor();
    assert.equal(await row('picky').locator('.dropped').count(), 0);
  },

  async loss() {
    await open('');
    await row('small').locator('.dropped').waitFor();
    await page.locator('.tile.bad', {hasText: 'Dropped'}).waitFor();
    await look('overview');
    await row('small').click();
    await page.locator('.figures .bad', {hasText: 'Dropped'}).waitFor();
  },

  async retry() {
    await open('bridges/small');
    const colourOf = element => getComputedStyle(element).color;
    assert.notEqual(await button('Retry now').evaluate(colourOf), await page.locator('.retry').evaluate(colourOf));
    await look('retry');
  },

  async connectors() {
    await open('bridges/up');
    await page.getByRole('heading', {name: 'Connectors 4 of 4 ready'}).waitFor();
    await page.getByText('They share one connection. Each opens another only while it has a backlog.').waitFor();
    assert.equal(await stage('connections'), '1');
    await look('shared');
  },

  async review() {
    await open('config/remotes/cloud');
    await button('Replace the secret').click();
    await page.locator('input[type=password]:focus').fill('typed-secret');
    await page.locator('.items a[href$="/bridges/up"]').click();
    await page.locator('.group summary', {hasText: 'Throughput and retries'}).click();
    await field('bridges.up.max_publish_retries').fill('7');
    await field('bridges.up.remote_topic').fill('site/${topic}');
    await button('Review …').click();
    const dialog = page.locator('dialog[open]');
    await dialog.getByText(/^Reconnect the destination of\s+picky, up/).waitFor();
    assert.deepEqual(await dialog.locator('.changes div').allInnerTexts(), [
      'bridges.up.max_publish_retries\n-1 (default) → 7',
      'bridges.up.remote_topic\ncloud/${topic} → site/${topic}',
      'remotes.cloud.password\n****** → ******',
    ]);
    assert.doesNotMatch(await dialog.innerHTML(), /typed-secret|saved-secret|Rebuild/);
    await look('edit');
  },

  async preview() {
    await open('config/bridges/up');
    const preview = page.locator('.preview');
    await preview.getByText('Arrives as cloud/devices/level2').waitFor();
    await page.getByLabel('Sample topic at the source').fill('devices/debug/1');
    await preview.getByText('Not delivered: exclude_topic has devices/debug/#').waitFor();
    await page.getByLabel('Sample topic at the source').fill('other,1/a');
    await preview.getByText('Not delivered: filter_topic does not match this topic').waitFor();
    await look('unmatched');
    await page.locator('.group', {has: field('bridges.up.exclude_topic')}).locator('summary').click();
    await field('bridges.up.exclude_topic').fill('');
    await field('bridges.up.filter_topic').fill('other,1/#');
    await preview.getByText('Arrives as cloud/other,1/a').waitFor();
  },

  async queue() {
    await open('');
    const attention = page.getByRole('region', {name: 'Needs attention'});
    await attention.getByText(/queue orders No client may consume this queue: 3 messages queued/).waitFor();
    assert.equal(await attention.getByText('queue empty').count(), 0);
    await look('overview');
  },
};

try {
  const scenario = await stage('selection');
  await stage(scenario);
  await scenarios[scenario]();
  assert.deepEqual(troubles, []);
} finally {
  await finish();
}
