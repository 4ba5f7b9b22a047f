// Finds one device among 100,000, reads its outcomes, and sends, cancels and disconnects. Arguments as in browser.mjs.
import assert from 'node:assert/strict';
import {address, finish, folder, look, page, stage, troubles} from './browser.mjs';

const button = (/** @type {string} */ name) => page.getByRole('button', {name, exact: true});
const rows = (/** @type {string} */ part) => page.getByRole('region', {name: part}).getByRole('listitem');

async function send(/** @type {string} */ topic, /** @type {string} */ payload, expiry = '') {
  await button('Send a message …').click();
  await page.getByLabel('Topic').fill(await page.getByLabel('Topic').inputValue() + topic);
  await page.getByLabel('Payload').fill(payload);
  await page.getByLabel('Expiry in seconds').fill(expiry);
  await button('Send').click();
}

/** The top of the page, for docs/images. */
const forManual = (/** @type {string} */ name, /** @type {number} */ height) =>
  page.screenshot({path: `${folder}/web-ui-${name}.png`, fullPage: true, clip: {x: 0, y: 0, width: 1280, height}});

try {
  await stage('support');
  await page.goto(`${address}/ui/#/queues/commands`);
  const groups = page.getByRole('table', {name: 'Groups with a backlog'}).getByRole('link');
  await groups.first().getByText('devices/fan-0').waitFor();
  await page.getByLabel('Order of the groups').selectOption('backlog');
  await groups.first().getByText('devices/pump-3').waitFor();
  await look('queue');
  await page.getByRole('heading', {name: 'Connect a device'}).click();
  await forManual('queue', 1060);
  await page.getByLabel('Find a group').fill('pump');
  await groups.nth(1).waitFor({state: 'detached'});
  await groups.click();
  await rows('Backlog').nth(2).waitFor();

  await send('#', 'start');
  await page.getByRole('dialog').getByText('topic: must not be empty or contain + or #').waitFor();
  await look('refused');
  await button('Cancel').click();
  assert.match(troubles.pop(), /400/);
  await send('motor', 'start', '1');
  await rows('Outcomes').filter({hasText: /expired.*motor start/}).waitFor();

  await stage('connect');
  await rows('Outcomes').filter({hasText: /acknowledged.*valve open.*client pump-3/}).waitFor();
  const inflight = rows('Backlog').filter({hasText: /in flight.*firmware.*sent to pump-3.*1 attempt/});
  await inflight.waitFor();
  await page.locator('.toast').waitFor({state: 'detached'});
  await look('device');
  await forManual('device', 865);

  await inflight.getByRole('button', {name: 'Cancel …'}).click();
  await page.getByRole('dialog').getByText('the device may already have it').waitFor();
  await look('cancel');
  await button('Delete permanently').click();
  await rows('Outcomes').filter({hasText: /deleted.*firmware/}).waitFor();
  assert.equal(await stage('receive'), 'close');

  await button('Disconnect …').click();
  await button('Disconnect').click();
  assert.equal(await stage('disconnected'), '98');
  await page.getByText('No connected client').waitFor();

  await send('<img src=x>', '<b>text</b>');
  await rows('Backlog').filter({hasText: '<img src=x> <b>text</b>'}).waitFor();
  await button('Cancel all …').click();
  await page.getByRole('dialog', {name: 'Cancel 2 messages of devices/pump-3?'}).waitFor();
  await button('Delete permanently').click();
  await page.getByText('No messages are queued.').waitFor();

  // Without a backlog, the device has no row.
  await page.keyboard.press('Escape');
  await page.getByLabel('Find a group').fill('pump-3');
  await button('Open').click();
  await rows('Outcomes').nth(4).waitFor();
  assert.deepEqual(troubles, []);
} finally {
  await finish();
}
