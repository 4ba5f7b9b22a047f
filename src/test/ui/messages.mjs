// The message list of a paused bridge. A stage that is a number publishes so many readings.
import assert from 'node:assert/strict';
import {readFile} from 'node:fs/promises';
import {address, finish, look, page, picture, stage, troubles} from './browser.mjs';

const list = page.locator('.messages');
const rows = list.locator('li');
const button = (/** @type {string} */ name) => list.getByRole('button', {name, exact: true});
const file = (/** @type {string} */ name, /** @type {string} */ text) => ({name, mimeType: 'text/plain', buffer: Buffer.from(text)});

async function deletesOnlyWhatItAskedAbout() {
  await stage('2');
  await rows.nth(1).waitFor();
  await button('Delete all …').click();
  await page.getByRole('dialog', {name: 'Delete 2 messages?'}).waitFor();
  await stage('500');
  await button('Delete permanently').click();
  await page.getByText('2 deleted.', {exact: true}).waitFor();
  await list.getByText('500 queued').waitFor();
}

async function listsOldestFirst() {
  await rows.nth(49).waitFor();
  await button('Load more').click();
  await rows.nth(99).waitFor();
  const times = await rows.locator('time').evaluateAll(all => all.map(time => Date.parse(time.getAttribute('datetime'))));
  assert.deepEqual(times, [...times].sort((a, b) => a - b));
}

/** Returns the downloaded text. */
async function removesOnlyWithTheCompleteFile() {
  const [download] = await Promise.all([page.waitForEvent('download'), button('Download and remove …').click()]);
  const text = await readFile(await download.path(), 'utf8');
  await stage('1');
  const chosen = page.getByLabel('Downloaded file');
  const problemOf = async (/** @type {string} */ name, /** @type {string} */ content) => {
    await chosen.setInputFiles(file(name, content));
    await page.waitForFunction(input => !input.validationMessage.includes('being checked'), await chosen.elementHandle());
    return chosen.evaluate((/** @type {HTMLInputElement} */ input) => input.validationMessage);
  };
  assert.match(await problemOf('older.ndjson', text), /whose name contains/);
  assert.match(await problemOf(download.suggestedFilename(), text.slice(0, -1)), /incomplete/);
  assert.equal(await problemOf(download.suggestedFilename(), text), '');
  await picture('remove');
  await button('Remove').click();
  await page.getByText('500 removed.').waitFor();
  await list.getByText('1 queued').waitFor();
  return text;
}

async function importsOnlyAValidFile(/** @type {string} */ text) {
  await button('Import …').click();
  await page.getByLabel('Export file').setInputFiles(file('cut.ndjson', text.slice(0, -20)));
  await page.getByText(/Line 500: .*truncated.*Nothing was imported/).waitFor();
  await picture('import');
  assert.match(troubles.pop(), /status of 400/);
  await page.getByLabel('Export file').setInputFiles(file('whole.ndjson', text));
  await button('Import').click();
  await page.getByText('500 imported.').waitFor();
  await list.getByText('501 queued').waitFor();
}

async function followsAMessageUntilItIsDelivered() {
  await list.getByLabel('Payload contains').fill('"n":47');
  await button('All').click();
  await rows.filter({hasText: /"n":479.*Waiting/s}).waitFor();
  assert.equal(await rows.count(), 11);
  await stage('deliver');
  await rows.filter({hasText: /"n":479.*Delivered/s}).waitFor();
  await look('search');
  await button('Backlog').click();
  await list.getByText('0 queued', {exact: false}).waitFor();
  await list.getByText('No messages.').waitFor();
}

try {
  await page.goto(`${address}/ui/#/bridges/to-cloud`);
  await list.getByRole('heading', {name: 'Messages'}).click();
  await list.getByText('No messages.').waitFor();
  await deletesOnlyWhatItAskedAbout();
  await listsOldestFirst();
  await importsOnlyAValidFile(await removesOnlyWithTheCompleteFile());
  await followsAMessageUntilItIsDelivered();
  assert.deepEqual(troubles, []);
} finally {
  await finish();
}
