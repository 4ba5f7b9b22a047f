// Saves a first form on an unconfigured service. Arguments as in browser.mjs.
import assert from 'node:assert/strict';
import {address, finish, page, stage, troubles} from './browser.mjs';

async function createQueue() {
  await page.goto(`${address}/ui/#/queues`);
  await page.getByRole('button', {name: 'New queue …'}).click();
  await page.getByLabel('name', {exact: true}).fill('jobs');
  await page.getByLabel('topic_filter').fill('jobs/#');
  await page.getByRole('button', {name: 'Create queue'}).click();
  await page.getByRole('region', {name: 'Connect a consumer'}).waitFor();
}

async function addRemote() {
  await page.goto(`${address}/ui/#/config`);
  await page.getByRole('button', {name: 'Add a remote'}).click();
  await page.getByRole('dialog').getByRole('textbox').fill('cloud');
  // The editor previews each change, and the service refuses a remote that has no server yet.
  const refusal = page.waitForEvent('console', message => message.text().includes('status of 400'));
  await page.keyboard.press('Enter');
  await refusal;
  assert.equal(troubles.splice(0).length, 1);
  await page.locator('[id="remotes.cloud.server"]').fill('127.0.0.1:1');
  await page.getByRole('button', {name: 'Review …'}).click();
  await page.getByRole('dialog').getByRole('button', {name: 'Save'}).click();
  await page.getByText(/^Saved: configuration/).waitFor();
}

try {
  await (await stage('form') === 'queue' ? createQueue() : addRemote());
  assert.deepEqual(troubles, []);
} finally {
  await finish();
}
