// Two operators and a viewer, each with a personal account.
import assert from 'node:assert/strict';
import {address, browser, finish, look, page, stage, troubles} from './browser.mjs';

const BRIDGE = `${address}/ui/#/bridges/up`;

/**
 * Opens the bridge in a browser session of its own.
 *
 * @param {string} username
 */
async function logIn(username) {
  const context = await browser.newContext({httpCredentials: {username, password: `${username}-pw`}});
  const opened = await context.newPage();
  await opened.goto(BRIDGE);
  return opened;
}

try {
  await stage('accounts');
  await page.goto(BRIDGE);
  await page.getByRole('banner').getByText('Operator alice').waitFor();
  await look('operator');
  await page.getByRole('button', {name: 'Pause'}).click();
  await page.locator('dialog[open] .primary').click();
  await page.getByRole('button', {name: 'Resume'}).waitFor();

  const carol = await logIn('carol');
  await carol.getByRole('banner').getByText('Viewer carol').waitFor();
  await carol.getByRole('heading', {name: 'up', exact: true}).waitFor();
  await carol.getByRole('button', {name: 'Resume'}).waitFor({state: 'hidden'});

  const bob = await logIn('bob');
  await bob.getByRole('banner').getByText('Operator bob').waitFor();
  await bob.getByRole('button', {name: 'Resume'}).click();
  await bob.locator('dialog[open] .primary').click();
  await bob.getByRole('button', {name: 'Pause'}).waitFor();
  assert.deepEqual(troubles, []);
} finally {
  await finish();
}
