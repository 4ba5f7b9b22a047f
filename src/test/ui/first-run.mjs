// Goes through the first run against a remote with a private CA. Arguments as in browser.mjs.
import assert from 'node:assert/strict';
import {address, finish, page, stage, troubles} from './browser.mjs';

try {
  const [remote, local, authority] = (await stage('first-run')).split('\n');
  await page.goto(`${address}/ui/`);
  await page.locator('#first-server').fill(remote);
  await page.getByLabel('User name', {exact: true}).fill('site');
  await page.getByLabel('Password', {exact: true}).fill('remote-secret');
  await page.getByLabel('Use TLS').check();
  await page.getByLabel('CA certificate').fill(authority);
  await page.getByLabel('Local address').fill(local);
  await page.getByLabel('Topics').fill('devices/#');
  await page.getByRole('button', {name: 'Create bridge and send a test message'}).click();
  await page.getByRole('heading', {name: 'The message has arrived'}).waitFor({timeout: 90_000});
  await page.getByRole('link', {name: 'Go to to-cloud'}).click();
  await page.getByText('Active settings').click();
  assert.equal(await page.locator('dt:text-is("max_publish_rate") + dd').textContent(), 'auto');
  assert.deepEqual(troubles, []);
} finally {
  await finish();
}
