// Tests a source broker that keeps no QoS 0 message, from both pages that offer it. Arguments as in browser.mjs.
import assert from 'node:assert/strict';
import {address, finish, look, page, troubles} from './browser.mjs';

async function namesTheSetting() {
  await page.getByRole('button', {name: 'Test broker'}).click();
  await page.getByText(/The test failed.*Set queue_qos0_messages true/).waitFor({timeout: 60_000});
  await page.getByText('0 of 100 messages kept', {exact: true}).waitFor();
}

try {
  await page.goto(`${address}/ui/#/first/up`);
  await namesTheSetting();
  await look('first-hop');

  await page.getByRole('link', {name: 'Go to up'}).click();
  await page.getByRole('heading', {name: 'up', exact: true}).waitFor();
  await page.getByRole('heading', {name: 'Test the source broker'}).click();
  await namesTheSetting();
  assert.deepEqual(troubles, []);
} finally {
  await finish();
}
