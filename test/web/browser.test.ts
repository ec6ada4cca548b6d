/** In a real browser, which all tests here share. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import { savePlanByDigest } from '../../src/engine/planning/saved-plans.ts';
import { skipUnlessInstalled } from '../required-programs.ts';
import { toJournalEntries, plan, untilFinished, untilPaused, untilReboot } from '../report/run-fixtures.ts';
import { runAxe } from '../report/html/axe.ts';
import { startPageFixture, writeRun, type PageFixture } from './page-fixture.ts';
import { launchBrowser, logIn, openTab } from './browser.ts';
import { administrator, noAccess, type Acl } from './fake-proxmox-login.ts';

const skip = skipUnlessInstalled('chromium');
let shared: Browser | undefined;
before(async () => {
  if (skip === false) shared = await launchBrowser();
});
after(() => shared?.close());

async function opened(page: PageFixture, use: (tab: Page) => Promise<void>): Promise<void> {
  if (shared === undefined) throw new Error('there is no browser');
  const tab = await openTab(shared);
  try {
    await logIn(tab, page.url, page.cookie());
    await tab.goto(page.url);
    await use(tab);
  } finally {
    await tab.close();
    await page.close();
  }
}

function waitForText(tab: Page, selector: string, text: string | RegExp): Promise<void> {
  return tab.locator(selector, { hasText: text }).waitFor();
}

test('follows an active run without reloading and pauses it with one tap', { skip }, async () => {
  const page = await startPageFixture(toJournalEntries(untilReboot));
  await opened(page, async (tab) => {
    await waitForText(tab, '#now h1', /0 of 2 nodes done/);
    await tab.locator('#do-pause button').click();
    await waitForText(tab, '#said', /^Done$/);
    assert.deepEqual(
      page.asked.map(({ wish }) => wish),
      [{ wish: 'pause', run: '20261122-0400-3fa9' }],
    );
    await writeRun(page.store, toJournalEntries(untilPaused));
    await waitForText(tab, '#now h1', /^pve2 has not rejoined the cluster$/);
  });
});

test('keeps the focus and open sections during live updates', { skip }, async () => {
  await opened(await startPageFixture(toJournalEntries(untilReboot)), async (tab) => {
    await tab.locator('#ask-cancel summary').click();
    await tab.locator('#do-cancel button').focus();
    const progress = tab.locator('progress + p').first();
    await progress.filter({ hasNotText: (await progress.textContent()) ?? '' }).waitFor();
    assert.equal(await tab.evaluate(`document.querySelector('#ask-cancel').open && document.activeElement.textContent`), 'Cancel run');
  });
});

test('the page survives a reboot of its node, whether nothing or another service responds meanwhile', { skip }, async () => {
  const page = await startPageFixture(toJournalEntries(untilReboot), {
    root: { holds: [], others: [{ name: 'pve3', address: '192.0.2.13' }] },
  });
  await opened(page, async (tab) => {
    const otherNodes = tab.locator('.elsewhere');
    await otherNodes.waitFor({ state: 'attached' });
    assert.equal(await otherNodes.isVisible(), false);
    await page.leave();
    await waitForText(tab, '#said', /will reconnect automatically/);
    await otherNodes.waitFor();
    await waitForText(tab, '#since', /^offline for 0:/);
    assert.equal(await tab.evaluate(`document.querySelector('.elsewhere a').href`), 'https://192.0.2.13:8006/');
    const refused = tab.waitForResponse((response) => response.url().endsWith('/live') && response.status() === 503);
    await page.busy();
    await refused;
    await page.leave();
    await writeRun(page.store, toJournalEntries(untilFinished));
    await page.back();
    await waitForText(tab, '#now h1', /^2 nodes patched/);
    assert.equal(await tab.locator('#said').textContent(), '');
  });
});

test('reports an expired login and returns to the page after a new one', { skip }, async () => {
  const page = await startPageFixture(toJournalEntries(untilPaused));
  await opened(page, async (tab) => {
    await tab.locator('#now h1').waitFor();
    page.skip(3 * 3_600_000);
    await waitForText(tab, 'h1', /^Your session has expired$/);
    await logIn(tab, page.url, page.cookie());
    await tab.locator('#now h1').waitFor();
  });
});

test('every view is accessible on a phone in dark mode and on a desktop', { skip }, async () => {
  const page = await startPageFixture(toJournalEntries(untilReboot));
  await opened(page, async (tab) => {
    const judge = async (path: string) => {
      await tab.goto(page.url + path);
      assert.deepEqual((await runAxe(tab)).violations, [], path);
    };
    await tab.setViewportSize({ width: 390, height: 844 });
    await tab.emulateMedia({ colorScheme: 'dark' });
    await judge('/');
    await writeRun(page.store, toJournalEntries(untilPaused));
    await judge('/');
    await tab.setViewportSize({ width: 1280, height: 800 });
    await tab.emulateMedia({ colorScheme: 'light' });
    await writeRun(page.store, toJournalEntries(untilFinished));
    await judge('/');
    await judge('/runs');
    await savePlanByDigest(page.store, { ...plan, takenAtMs: page.now() - 48 * 3_600_000 }, [
      { check: 'quorum', severity: 'blocker', subject: 'cluster', what: 'one vote is missing', seen: '2 of 3', next: 'bring pve3 back' },
      { check: 'root-space', severity: 'warning', subject: 'pve2', what: 'its disk is nearly full', seen: '88 %', next: 'apt-get clean' },
    ]);
    await judge('/plan');
    page.skip(3 * 3_600_000);
    await judge('/');
  });
});

test('replaces an open page with the partial view when a guest is hidden from the account', { skip }, async () => {
  const accounts: Record<string, Acl> = { 'eve@pve': { '/': administrator } };
  const page = await startPageFixture(toJournalEntries(untilPaused), { accounts });
  await opened({ ...page, cookie: () => page.cookie('eve@pve') }, async (tab) => {
    await waitForText(tab, '#events', 'vm 101 (db)');
    accounts['eve@pve'] = { '/': administrator, '/vms/101': noAccess };
    page.skip(30_000);
    await waitForText(tab, '#now h1', 'The run is paused');
    assert.doesNotMatch(await tab.content(), /vm 101/);
    assert.deepEqual((await runAxe(tab)).violations, []);
  });
});
