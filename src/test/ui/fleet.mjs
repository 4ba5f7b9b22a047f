// The fleet view with 2,000 sites, some of them hostile. Arguments as in browser.mjs.
import assert from 'node:assert/strict';
import {address, finish, look, onPhone, page, press, stage, troubles} from './browser.mjs';

const rows = page.locator('summary.site');

try {
  await stage('fleet');
  await page.goto(`${address}/ui/`);
  await page.getByText('100 of 2,001 sites').waitFor();
  await page.getByRole('link', {name: /^Fleet ?10$/}).waitFor();
  assert.match(await rows.first().innerText(), /^plant-4\s+offline.*10.h.*18,204.*41.m/s);
  assert.match(await rows.nth(6).innerText(), /<img src=x onerror=alert\(1\)>.*<b>broken<\/b>/s);
  assert.equal(await page.locator('main img').count(), 0);
  await page.getByText('1 message skipped.').waitFor();
  await press(rows.first());
  await page.getByText('18,204 messages queued').waitFor();
  await page.locator('details[open]').getByText('Makes no claim of completeness').waitFor();
  await look('sites');
  await onPhone(async () => {
    assert.match(await rows.first().innerText(), /Last contact/);
    const closed = await rows.nth(15).boundingBox();
    assert.ok(closed && closed.height < 60, `a site takes ${closed?.height} pixels`);
  });

  const tones = await page.locator('.chip .glyph path').evaluateAll(all => all.map(path => getComputedStyle(path).stroke));
  assert.equal(new Set(tones).size, 5);

  await page.getByRole('button', {name: /^degraded/}).click();
  // The page was opened without a route, and must stay when the next overview is rendered.
  await page.waitForResponse(/\/bridges$/);
  await page.waitForResponse(/\/bridges$/);
  await page.getByRole('button', {name: 'Dead letters'}).click();
  await page.waitForURL(/#\/fleet\?status=degraded&sort=-dead_letters$/);
  await page.reload();
  await page.getByText('3 of 3 sites').waitFor();
  assert.match(await rows.first().innerText(), /^plant-8\s+degraded · the new configuration was rejected.*5,000.*3.00 GB.*expired.*9c1d04e7/s);
  await page.getByRole('link', {name: /^Bridges/}).click();
  await page.locator('#first-server').waitFor();
  await page.getByRole('link', {name: /^Fleet/}).click();
  await page.getByText('100 of 2,001 sites').waitFor();

  await page.getByLabel('Check that a day is complete').selectOption('yesterday');
  await page.getByRole('heading', {name: /1 of 2,001 sites are complete, 1 of them with a doubt/}).waitFor();
  const days = page.locator('a.day');
  assert.match(await days.first().innerText(), /^plant-11\s.*no\s+<b>paused<\/b>/s);
  assert.match(await days.nth(1).innerText(), /^<img src=x onerror=alert\(1\)>.*unknown\s+no bridge makes a claim \(version <i>/s);
  assert.equal(await page.locator('main img').count(), 0);
  await look('day');
  await page.getByRole('button', {name: 'Show more'}).click();
  await page.getByText('200 of 2,001 sites').waitFor();
  await page.getByLabel('Check only this bridge').fill('down');
  await page.waitForURL(/#\/fleet\?complete=yesterday&bridge=down$/);
  await page.reload();
  await page.getByRole('heading', {name: /: 0 of 2,001 sites are complete$/}).waitFor();
  await days.filter({hasText: 'plant-10'}).click();
  await rows.filter({has: page.getByText('plant-10', {exact: true})}).click();
  await page.locator('details[open]').getByText(/^Complete from .* until /).waitFor();
  await page.getByLabel('Find a site').fill('');
  await page.getByText('100 of 2,001 sites').waitFor();

  for (const shown of ['200', '400', '800', '1,600', '2,001']) {
    await page.getByRole('button', {name: 'Show more'}).click();
    await page.getByText(`${shown} of 2,001 sites`).waitFor();
  }
  await page.getByRole('button', {name: /^behind/}).click();
  await page.getByText('2 of 2 sites').waitFor();
  await page.getByRole('button', {name: /^behind/}).click();
  await page.getByLabel('Find a site').fill('PLANT-1999');
  await page.getByText('1 of 1 site,').waitFor();

  await rows.first().click();
  await page.getByRole('button', {name: 'Remove site'}).click();
  await page.getByRole('button', {name: 'Remove', exact: true}).click();
  await page.getByText('No matching sites.').waitFor();
  await page.getByLabel('Find a site').fill('plant-1998');
  await page.getByText('1 of 1 site,').waitFor();

  await stage('outage');
  await page.getByText('This list may be outdated').waitFor();
  assert.equal(await rows.count(), 1);
  assert.deepEqual(troubles, []);
} finally {
  await finish();
}
