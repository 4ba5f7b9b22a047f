// A browser that is logged in, and takes pictures. Arguments: <address> <user> <password> <folder for pictures>
import {chromium} from 'playwright-core';
import assert from 'node:assert/strict';
import {mkdirSync, readFileSync} from 'node:fs';
import {createInterface} from 'node:readline';

export const [address, username, password, folder] = process.argv.slice(2);

const AXE = readFileSync(new URL('node_modules/axe-core/axe.min.js', import.meta.url), 'utf8');
const DESKTOP = {width: 1280, height: 900};
const PHONE = {width: 390, height: 844};

/** Rows are alike: a dozen of them tell what there is to find. */
const EXAMINED = {exclude: [['.list li:nth-child(n + 12)'], ['.items li:nth-child(n + 12)']]};

mkdirSync(folder, {recursive: true});
export const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium-headless-shell',
  args: ['--no-sandbox', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking',
    '--disable-component-update', '--disable-sync'],
});

const context = await browser.newContext({viewport: DESKTOP, colorScheme: 'light', httpCredentials: {username, password}});
context.setDefaultTimeout(90_000);
export const page = await context.newPage();
/** What no visitor should see in the console, and no page of ours should ask for. */
export const troubles = [];
page.on('pageerror', error => troubles.push(error.message));
page.on('console', message => message.type() === 'error' && troubles.push(message.text()));
page.on('request', request => {
  if (!request.url().startsWith(address)) {
    troubles.push(`asked elsewhere: ${request.url()}`);
  }
});

const answers = createInterface({input: process.stdin})[Symbol.asyncIterator]();
let shown = '';

/** Has the test that runs this set something up, which the names of pictures begin with; returns what it says. */
export async function stage(name) {
  shown = name;
  console.log(`stage ${name}`);
  return JSON.parse((await answers.next()).value);
}

export async function finish() {
  await browser.close();
  process.stdin.destroy();
}

/** Of a long list, its beginning; behind a dialog, what is seen of the page. */
export async function picture(name) {
  const [dialog, width, height] = await page.evaluate(() =>
    [document.querySelector('dialog[open]') !== null, innerWidth, document.documentElement.scrollHeight]);
  const whole = {fullPage: true, clip: {x: 0, y: 0, width, height: Math.min(height, 3_000)}};
  await page.screenshot({path: `${folder}/${shown}-${name}.png`, ...dialog ? {} : whole});
}

/** Nothing may keep out those who see little, or nothing, or use no mouse: what axe finds is an error. */
async function checkAccess(where, context = EXAMINED, options = {}) {
  if (await page.evaluate(() => typeof axe) === 'undefined') {
    await page.evaluate(AXE);
  }
  const found = await page.evaluate(async ([what, how]) => (await axe.run(what, {resultTypes: ['violations'], preload: false, ...how})).violations
    .flatMap(({id, nodes}) => nodes.map(node => `${id}: ${node.html.slice(0, 160)} ${node.any[0]?.message ?? ''}`)), [context, options]);
  assert.equal(found.length, 0, `${where}:\n${found.slice(0, 12).join('\n')}`);
}

/**
 * Pictures in both sizes and colours; nothing may be wider than the screen.
 *
 * @param colours light and dark in each size, or one in each
 */
export async function look(name, colours = 1) {
  for (const [size, viewport, examined] of [['desktop', DESKTOP, 'light'], ['phone', PHONE, 'dark']]) {
    await page.setViewportSize(viewport);
    for (const colorScheme of [examined, examined === 'light' ? 'dark' : 'light'].slice(0, colours)) {
      await page.emulateMedia({colorScheme});
      await picture(`${name}-${size}-${colorScheme}`);
      if (colorScheme === examined) {
        await checkAccess(`${shown} ${name} on ${size}, ${colorScheme}`);
      }
    }
    const overflow =
      await page.evaluate(() => document.documentElement.scrollWidth - document.documentElement.clientWidth);
    assert.ok(overflow <= 0, `${shown} ${name} on ${size}: ${overflow} pixels too wide`);
  }
  await page.setViewportSize(DESKTOP);
  await page.emulateMedia({colorScheme: 'light'});
}

export async function onPhone(check) {
  await page.setViewportSize(PHONE);
  await check();
  await page.setViewportSize(DESKTOP);
}

/** Whether these can be read while the mouse is over them. */
export async function readableUnderTheMouse(...buttons) {
  for (const colorScheme of ['light', 'dark']) {
    await page.emulateMedia({colorScheme});
    for (const button of buttons) {
      await button.hover();
      await button.evaluate(element => element.setAttribute('data-hovered', ''));
      await checkAccess(`${await button.innerText()} under the mouse, ${colorScheme}`, '[data-hovered]', {runOnly: ['color-contrast']});
      await button.evaluate(element => element.removeAttribute('data-hovered'));
    }
  }
  await page.emulateMedia({colorScheme: 'light'});
}

/** Goes there with the Tab key alone. */
export async function reach(target) {
  for (let steps = 0; steps < 200; steps++) {
    if (await target.evaluate(element => element === document.activeElement)) {
      return;
    }
    await page.keyboard.press('Tab');
  }
  assert.fail(`nobody gets to ${target} with the keyboard`);
}

export async function press(target) {
  await reach(target);
  await page.keyboard.press('Enter');
}
