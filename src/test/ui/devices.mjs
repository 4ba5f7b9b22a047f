// From the first run to a device that publishes directly, and the forms for its users and rules. Arguments as in browser.mjs.
import assert from 'node:assert/strict';
import {spawnSync} from 'node:child_process';
import {appendFileSync, readFileSync} from 'node:fs';
import {address, finish, look, onPhone, page, stage, troubles} from './browser.mjs';

const button = (/** @type {string} */ name) => page.getByRole('button', {name, exact: true});
const field = (/** @type {string} */ label) => page.getByLabel(label, {exact: true});
const [port, remote, file] = (await stage('devices')).split('|');

/**
 * @param {string} user
 * @param {string} topic
 * @returns {string} the client's errors
 */
const publish = (user, topic) => spawnSync('mosquitto_pub',
  ['-V', '5', '-h', '127.0.0.1', '-p', port, '-q', '1', '-u', user, '-P', `s3cret-${user}`, '-t', topic, '-m', '1'], {encoding: 'utf8'}).stderr;

/** @param {RegExp} plan */
async function save(plan) {
  await button('Review …').click();
  assert.match(await page.locator('.plan').innerText(), plan);
  await button('Save').click();
  await page.getByText('No changes').waitFor();
}

async function firstRun() {
  await page.goto(`${address}/ui/`);
  await field('Address').fill(remote);
  await page.getByLabel('mqtt-dq directly').check();
  await field('Device user name').fill('pump-7');
  await field('Device password').fill('s3cret-pump-7');
  await field('Topics').fill('devices/#');
  await look('first');
  await button('Create bridge and send a test message').click();
  await page.getByRole('heading', {name: 'The message has arrived'}).waitFor();
  assert.equal(publish('pump-7', 'devices/pump-7/t'), '');
  assert.match(publish('pump-7', 'devices/fan.2/t'), /Not authorized/);
}

async function editsUsersAndRules() {
  await page.goto(`${address}/ui/#/config/listener`);
  await field('User name').fill('fan.2');
  await field('Password').fill('s3cret-fan.2');
  await button('Add user').click();
  await button('Remove user pump-7').click();
  await button('Add rule').click();
  const rule = page.getByRole('group', {name: 'Rule 2'});
  await rule.getByLabel('Effect').selectOption('deny');
  await rule.getByLabel('Topics').fill('devices/+/admin');
  await rule.getByRole('button', {name: 'Move up'}).click();
  assert.equal(await rule.getByLabel('Effect').inputValue(), 'allow');
  await look('form');
  await save(/Grant access to fan\.2.*listener\.users\.pump-7/s);

  assert.match(readFileSync(file, 'utf8'), /# Stays\..*\{bcrypt\}/s);
  assert.doesNotMatch(readFileSync(file, 'utf8') + await page.content(), /s3cret/);
  assert.equal(publish('fan.2', 'devices/fan.2/t'), '');
  assert.match(publish('fan.2', 'devices/fan.2/admin'), /Not authorized/);
  assert.match(publish('pump-7', 'devices/pump-7/t'), /Bad User Name or Password/i);

  await page.getByRole('link', {name: 'Versions'}).click();
  await button('Restore …').first().click();
  await page.getByRole('dialog').getByText(/Grant access to pump-7/).waitFor();
  await page.keyboard.press('Escape');
}

async function listsManyClients() {
  await stage('crowd');
  await page.goto(`${address}/ui/#/clients`);
  await page.getByText('Showing 100 of 2,000').waitFor();
  assert.match(await page.getByRole('table', {name: 'Refused logins'}).innerText(), /pump-7.*bad credentials/s);
  assert.match(await page.getByText('Last refusal').innerText(), /user fan\.2, client .*devices\/fan\.2\/admin/);
  await look('clients');
  await onPhone(async () => assert.ok(await page.locator('.client').first().evaluate(row => row.clientHeight) < 60));
  await button('Show more').click();
  await page.getByText('Showing 200 of 2,000').waitFor();
  await page.getByLabel('Find a client').fill('fan-1999');
  await page.getByText('Showing 1 of 2,000').waitFor();
}

async function marksABridgeThatNoDeviceCanUse() {
  await page.goto(`${address}/ui/#/config/listener`);
  await button('Remove user fan.2').click();
  await save(/nobody can connect/);
  await page.goto(`${address}/ui/#/bridges/to-cloud`);
  await page.locator('.head.partial').getByText(/No device can publish/).waitFor();
  await page.getByLabel('Device access').getByText(`${port}, on 127.0.0.1`).waitFor();
  await look('unusable');
}

async function listsTheEditsOfARejectedFile() {
  appendFileSync(file, '\nlistener.users.valve-1 = "{noop}s3cret"\nlistener.prot = 1\n');
  const banner = page.locator('.banner', {hasText: 'was rejected'});
  assert.match(await banner.innerText(), /It was loaded .*Waiting edits: listener\.users\.valve-1 \(added\)/s);
  assert.doesNotMatch(await banner.innerText(), /s3cret/);
  await look('rejected');
}

try {
  await firstRun();
  await editsUsersAndRules();
  await listsManyClients();
  await marksABridgeThatNoDeviceCanUse();
  await listsTheEditsOfARejectedFile();
  assert.deepEqual(troubles, []);
} finally {
  await finish();
}
