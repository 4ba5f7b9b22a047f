// The listener's clients, and a bridge that they publish to. Arguments as in browser.mjs.
import assert from 'node:assert/strict';
import {address, finish, look, page, troubles} from './browser.mjs';

try {
  await page.goto(`${address}/ui/#/bridges/up`);
  await page.locator('.route').getByText('listener').waitFor();
  await page.getByRole('link', {name: 'Clients'}).click();
  const client = page.locator('.client', {hasText: '<img src=x>'});
  assert.match(await client.innerText(), /anonymous.*\$queue\/misspelled.*secret\/1: denied/s);
  await look('clients');
  await page.getByLabel('Find a client').fill('nobody');
  await client.waitFor({state: 'detached'});
  assert.deepEqual(troubles, []);
} finally {
  await finish();
}
