// Tests a source broker that keeps no QoS 0 message, from both pages that offer it. Arguments as in browser.mjs.
import assert from 'node:assert/strict';
import {address, finish, look, page, troubles} from './browser.mjs';

async function namesTheSetting() {
  await page.getByRole('button', {name: 'Test broker'}).click();
  await page.getByText(/The test failed.*Set queue_qos0_messages true.*test without QoS 0/).waitFor({timeout: 60_000});
  await page.getByText('0 of 100 messages kept', {exact: true}).waitFor();
}

try {
  await page.goto(`${address}/ui/#/first/up`);
  await namesTheSetting();
  await look('first-hop');

  await page.getByRole('link', {name: 'Go to up'}).click();
  await page.getByRole('heading', {name: 'up', exact: true}).waitFor();
  const warning = page.locator('.head').getByText(/The last test of the source broker failed.*Set queue_qos0_messages true/);
  await page.reload();
  await warning.waitFor();
  await page.locator('.pill.ok').waitFor();
  await look('first-hop-warning');
  await page.getByRole('link', {name: 'Bridges'}).first().click();
  await page.locator('a.row', {hasText: 'the test of the source broker failed'}).click();

  await page.getByRole('heading', {name: 'Test the source broker'}).click();
  await namesTheSetting();
  await page.getByLabel('Test without QoS 0').check();
  await page.getByRole('button', {name: 'Test broker'}).click();
  await page.getByText('The broker kept every message.').waitFor();
  await warning.waitFor({state: 'detached'});
  await look('first-hop-passed');
  assert.deepEqual(troubles, []);
} finally {
  await finish();
}
