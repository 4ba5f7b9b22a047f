// A new user's obstacles: a wrong password, a warning, and a first queue. Arguments as in browser.mjs.
import assert from 'node:assert/strict';
import {execFileSync} from 'node:child_process';
import {appendFileSync} from 'node:fs';
import {address, finish, look, onPhone, page, stage, troubles} from './browser.mjs';

const guide = page.getByRole('region', {name: 'Connect a consumer'});

async function seesTheWarningAndTheRoute() {
  await page.getByRole('region', {name: 'Needs attention'}).getByText(/not an MQTT wildcard/).waitFor();
  await page.locator('a.row').getByText(/^local → cloud · devices\/pump\* · \S+:\d+$/).waitFor();
  await onPhone(async () => {
    assert.ok(await page.getByRole('banner').getByText('plant-7').isVisible());
    assert.ok(await page.getByRole('banner').getByText(/\d warning/).isVisible());
  });
  await look('overview');
}

/** @param {string} file */
async function correctsTheWrongPassword(file) {
  const advice = page.getByText(/Wrong user name or password: correct the credentials in remotes.cloud/);
  for (const bridge of ['up', 'down']) {
    await page.goto(`${address}/ui/#/bridges/${bridge}`);
    await page.getByRole('heading', {name: bridge, exact: true}).waitFor();
    await page.getByText('as user site-7').waitFor();
    await advice.waitFor();
    assert.equal(await page.getByText(/refused with 135/).count(), 1);
  }
  await look('password');
  appendFileSync(file, 'remotes.cloud.password = right\n');
  await page.locator('.pill.ok').waitFor();
  assert.equal(await advice.count(), 0);
}

/** @param {string} name */
async function createQueue(name, source = '') {
  await page.getByRole('link', {name: /^Queues/}).first().click();
  await page.getByRole('button', {name: 'New queue …'}).click();
  await page.getByLabel('name', {exact: true}).fill(name);
  await page.getByLabel('topic_filter').fill(`${name}/#`);
  await page.getByLabel('source', {exact: true}).fill(source);
  await page.getByRole('button', {name: 'Create queue'}).click();
  await page.getByText('No client may consume this queue').waitFor();
  await guide.getByText(/^mosquitto_sub/).waitFor();
}

/** @param {string} file */
async function followsTheGuide(file) {
  await createQueue('orders');
  await look('queue');
  const [, user, rule, command] = await guide.locator('pre').allInnerTexts();
  const hash = await stage('hash');
  appendFileSync(file, `${user.replace('HASH', () => hash)}\n${rule}\n`);
  await guide.locator('li').nth(1).waitFor({state: 'detached'});
  await page.getByText('No client may consume this queue').waitFor({state: 'detached'});
  await stage('publish');
  assert.match(execFileSync('sh', ['-c', `${command} -C 1 -W 30`], {encoding: 'utf8'}), /^orders\/1 /);

  await createQueue('invoices');
  assert.match(await guide.locator('li').first().innerText(), /^Put this rule first.*"worker".*\$queue\/invoices/s);
}

/** @param {string} file */
async function publishesWithoutABroker(file) {
  await createQueue('direct', 'listener');
  const [rules, command] = await guide.locator('pre').allInnerTexts();
  appendFileSync(file, `listener.rules = [${rules}]\n`);
  await guide.locator('li').nth(1).waitFor({state: 'detached'});
  execFileSync('sh', ['-c', command.replace('_sub', '_pub').replace(/ -v .*/, ' -t direct/1 -m job')]);
  assert.equal(execFileSync('sh', ['-c', `${command} -C 1 -W 30`], {encoding: 'utf8'}), 'direct/1 job\n');

  const offline = JSON.stringify({name: 'q', limits: {}, stats: {problem: 'refused', local_connected: false}});
  assert.match(await page.evaluate(`import('/ui/concerns.js').then(concerns => concerns.ofQueue(${offline}).todo)`),
    /local\.server.*source to listener/);
}

async function predictsTheRules() {
  const allow = (/** @type {string} */ topic, more = {}) => ({allow: true, topics: [topic], ...more});
  for (const [rules, expected] of [
    [[allow('#'), allow('+/q'), allow('$queue/other'), allow('$queue/q/a/+')], undefined],
    [[allow('$queue/q', {publish: true}), allow('$queue/q', {username: 'unknown'})], undefined],
    [[allow('$queue/q/a/1', {allow: false}), allow('$queue/q/a/#')], undefined],
    [[allow('$queue/#', {allow: false, username: 'a'}), allow('$queue/+')], 'b,,$queue/q'],
    [[allow('$queue/q/#', {clientid: 'c'})], 'a,c,$queue/q'],
    [[allow('$queue/q/a/#')], 'a,,$queue/q/a/#'],
  ]) {
    const settings = JSON.stringify({users: {a: '', b: ''}, rules});
    const found = await page.evaluate(
      `import('/ui/access.js').then(access => access.allowedConsumer(${settings}, {name: 'q', topic_filter: 'a/#'}))`);
    assert.equal(found && Object.values(found).join(), expected, settings);
  }
}

try {
  const file = await stage('newcomer');
  await page.goto(`${address}/ui/`);
  await seesTheWarningAndTheRoute();
  await correctsTheWrongPassword(file);
  await followsTheGuide(file);
  await publishesWithoutABroker(file);
  await predictsTheRules();
  assert.deepEqual(troubles, []);
} finally {
  await finish();
}
