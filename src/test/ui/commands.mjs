// From an empty instance to a delivered command, by the page's own hints. Arguments as in browser.mjs.
import assert from 'node:assert/strict';
import {spawnSync} from 'node:child_process';
import {address, finish, look, page, stage, troubles} from './browser.mjs';

const button = (/** @type {string} */ name) => page.getByRole('button', {name, exact: true});
const field = (/** @type {string} */ label) => page.getByLabel(label, {exact: true});
const guide = field('Connect a device');
const shell = (/** @type {string} */ command) => spawnSync('sh', ['-c', `${command} -C 1 -W 30`], {encoding: 'utf8'});

async function createsTheQueue() {
  await page.goto(`${address}/ui/`);
  await page.getByRole('link', {name: 'create a message queue'}).click();
  await button('New queue …').click();
  await field('name').fill('commands');
  await field('topic_filter').fill('devices/+/command');
  await field('source').fill('listener');
  await field('consumers').selectOption('devices');
  await button('Create queue').click();
  await page.locator('.head.partial').getByText('No client may consume this queue').waitFor();
  await guide.getByText(/^mosquitto_sub/).waitFor();
  await look('queue');
}

async function addsTheUserAndTheRule() {
  const hint = await guide.locator('pre').first().innerText();
  await guide.getByRole('link').first().click();
  await field('User name').fill('pump-3');
  await field('Password').fill('s3cret');
  await button('Add user').click();
  await button('Remove user pump-3').waitFor();
  await look('form');
  await button('Add the device rule for commands').click();
  assert.ok(hint.includes(`"${await page.getByLabel('Topics, one per line').inputValue()}"`), hint);
  await button('Review …').click();
  await button('Save').click();
  await page.getByText('No changes').waitFor();
}

/** @returns {Promise<string>} the command that the page suggests */
async function opensOnTheQueues() {
  await page.goto(`${address}/ui/`);
  await page.locator('a.row', {hasText: 'commands'}).click();
  const command = await guide.locator('pre').innerText();
  await page.locator('.head.ok').waitFor();
  return command.replaceAll('DEVICE', 'pump-3');
}

/** @param {string} device */
async function open(device) {
  await page.getByLabel('Find a group').fill(device);
  await button('Open').click();
}

/** @param {string} command */
async function deliversDespiteMistakes(command) {
  await open('pmup-3');
  await page.getByText('Nothing is known of pmup-3').waitFor();
  await page.goBack();
  await open('pump-3');
  await page.getByText('no login of pump-3 is on record').waitFor();
  await button('Send a message …').click();
  await page.getByLabel('Payload').fill('open');
  await button('Send').click();
  await page.getByRole('region', {name: 'Backlog'}).getByText('waiting').waitFor();

  assert.notEqual(shell(command.replace('PASSWORD', 'wrong')).status, 0);
  await page.getByText('The last login was refused: bad credentials').waitFor();
  await look('password');

  const authenticated = command.replace('PASSWORD', 's3cret');
  assert.match(shell(authenticated.replace('devices/pump-3', 'devices/pump-4')).stderr, /denied/);
  await page.getByText(/The subscription to devices\/pump-4\/command was refused: denied/).waitFor();
  await look('subscription');

  assert.equal(shell(authenticated).stdout, 'devices/pump-3/command open\n');
  await page.getByText('No messages are queued.').waitFor();
  await page.getByText(/^last connected/).waitFor();
  assert.equal(await page.getByText(/was refused/).count(), 0);
  await look('delivered');
}

async function predictsTheRules() {
  for (const [filter, topic, missing] of [
    ['d/+/cmd/#', '$queue/q', true],
    ['d/+/cmd/#', 'd/${username}/#', true],
    ['d/+/cmd/#', '$queue/q/d/${username}/cmd/valve', true],
    ['d/+/cmd/#', '$queue/q/d/pump-3/cmd/#', false],
    ['d/#', '$queue/+/d/${clientid}/#', false],
  ]) {
    const listener = JSON.stringify({password_file: 'passwords', rules: [{allow: true, topics: [topic]}]});
    const queue = JSON.stringify({name: 'q', topic_filter: filter, group_levels: 2, consumers: 'devices'});
    const found = await page.evaluate(
      `import('/ui/access.js').then(access => [access.isInaccessible(${listener}, ${queue}), access.ownGroupTopic(${queue})])`);
    assert.deepEqual(found, [missing, '$queue/q/d/${username}/#'], listener);
  }
}

try {
  await stage('commands');
  await createsTheQueue();
  await addsTheUserAndTheRule();
  await deliversDespiteMistakes(await opensOnTheQueues());
  await predictsTheRules();
  assert.deepEqual(troubles, []);
} finally {
  await finish();
}
