// The daily check at a headquarters whose shops had an outage, an overflow and a new box. Arguments as in browser.mjs.
import assert from 'node:assert/strict';
import {address, finish, look, page, stage, troubles} from './browser.mjs';

const row = (/** @type {string} */ name) => page.locator('a.day', {hasText: name});

try {
  const session = await page.context().newCDPSession(page);
  await session.send('Emulation.setTimezoneOverride', {timezoneId: 'Europe/Berlin'});
  await stage('morning');
  await page.goto(`${address}/ui/#/fleet`);
  await page.getByLabel('Check that a day is complete').selectOption('yesterday');
  await page.getByRole('heading', {name: '2027-03-08 (Europe/Berlin): 0 of 3 sites are complete'}).waitFor();
  assert.match(await row('shop-31').innerText(), /until 0[89]:\d\d\s+offline since 09:\d\d$/);
  assert.match(await row('shop-58').innerText(), /except 09:\d\d-09:\d\d\s+messages were dropped$/);
  assert.match(await row('shop-204').innerText(), /except 09:\d\d-11:\d\d\s+new data directory or bridge$/);
  await look('day');

  await stage('reconnected');
  await page.getByRole('heading', {name: /: 1 of 3 sites are complete$/}).waitFor();
  assert.equal(await row('shop-31').count(), 0);
  await row('shop-204').click();
  await page.locator('summary.site').click();
  await page.getByText(/^Complete from (8 Mar 2027, )?11:\d\d until (9 Mar 2027, )?06:\d\d$/).waitFor();
  await look('site');
  assert.deepEqual(troubles, []);
} finally {
  await finish();
}
