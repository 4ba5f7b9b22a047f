// Dialogs and guides that must name a consequence, and small things that a newcomer meets.
import assert from 'node:assert/strict';
import {address, finish, look, onPhone, page, picture, stage} from './browser.mjs';

const dialog = page.locator('dialog[open]');
const button = (/** @type {string} */ name) => page.getByRole('button', {name, exact: true});

async function open(/** @type {string} */ place) {
  await page.goto('about:blank');
  await page.goto(`${address}/ui/#/${place}`);
  await page.locator('#main h1, #main h2').first().waitFor({state: 'attached'});
}

async function editProxy(/** @type {string} */ url) {
  await open('config/remotes/cloud');
  const proxy = page.locator('[id="remotes.cloud.proxy"]');
  await proxy.evaluate(input => input.closest('details')?.setAttribute('open', ''));
  await proxy.fill(url);
}

const scenarios = {
  async restoreNamesTheDraft() {
    await editProxy('http://proxy.invalid:3128');
    await page.getByRole('link', {name: 'Versions'}).click();
    await button('Restore …').first().click();
    assert.match(await dialog.innerText(), /discards your unsaved changes/);
  },

  async renameAndDeleteNameDependentQueues() {
    await open('queues/results');
    for (const action of ['Rename …', 'Delete …']) {
      await page.locator('.head').getByRole('button', {name: action}).click();
      assert.match(await dialog.innerText(), /outcome_queue of jobs/);
      await picture(action.slice(0, 6));
      await page.keyboard.press('Escape');
    }
  },

  async guideProposesNoDevicesAccount() {
    await open('queues/jobs');
    const guide = page.getByRole('region', {name: 'Connect a consumer'});
    assert.match(await guide.innerText(), /listener\.users\.worker/);
    assert.doesNotMatch(await guide.innerText(), /pump/);
  },

  async reviewMasksAProxyPassword() {
    await editProxy('http://site:hunter2@proxy.invalid:3128');
    await button('Review …').click();
    assert.match(await dialog.innerText(), /remotes\.cloud\.proxy/);
    assert.doesNotMatch(await dialog.innerText(), /hunter2/);
  },

  async queueLinksToItsDeadLetterQueue() {
    await open('queues/jobs');
    assert.equal(await page.locator('.fields a[href="#/queues/failed"]').count(), 1);
  },

  async skipLinkStaysOnThePage() {
    await open('queues/jobs');
    await page.getByRole('link', {name: 'Skip to content'}).press('Enter');
    assert.equal(await page.evaluate(() => `${location.hash} ${document.activeElement.id}`), '#/queues/jobs main');
  },

  async numbersRoundIntoTheNextUnit() {
    await open('queues');
    const shown = await page.evaluate(async () => [999_400, 999_600, 999_600_000].map((await import('./format.js')).count));
    assert.deepEqual(shown, ['999 k', '1.00 M', '1.00 G']);
  },

  async topicsBoxShowsAWholeRule() {
    await open('config/listener');
    const topics = page.getByLabel('Topics, one per line').first();
    const fits = async () => assert.ok(await topics.evaluate(box => box.scrollHeight <= box.clientHeight));
    await fits();
    await onPhone(fits);
    await look('rules');
  },

  async networkFailureSaysWhatIsUnknown() {
    await open('queues/jobs');
    await page.route('**/pause', request => request.abort());
    await button('Pause').click();
    assert.match(await page.getByRole('alert').innerText(), /Cannot reach the service.*may have been applied/);
  },

  async phoneKeepsClientNamesWhole() {
    await open('clients');
    const name = page.getByRole('rowheader', {name: 'greenhouse_sensor'});
    await onPhone(async () => assert.equal(await name.evaluate(cell => {
      const text = document.createRange();
      text.selectNodeContents(cell.firstChild);
      return text.getClientRects().length;
    }), 1));
    await look('clients');
  },
};

// Each scenario begins with a new page, so one failure need not hide the others.
const failures = [];
for (const [name, scenario] of Object.entries(scenarios)) {
  await stage(name);
  await scenario().catch(failure => failures.push(`${name}: ${failure.message.slice(0, 200)}`));
}
await finish();
assert.deepEqual(failures, []);
