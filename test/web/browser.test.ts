/** In a real browser, which all tests here share. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import { savePlanByDigest } from '../../src/engine/approval/saved-plans.ts';
import { writeInventory } from '../../src/engine/inventory/inventory-file.ts';
import { skipUnlessInstalled } from '../support/required-programs.ts';
import { toJournalEntries, plan, untilFinished, untilPaused, untilReboot } from '../report/run-fixtures.ts';
import { runAxe } from '../report/html/axe.ts';
import { startPageFixture, writeRun, type PageFixture } from './page-fixture.ts';
import { launchBrowser, logIn, openTab } from './browser.ts';
import { buildSampleInventory } from './sample-inventory.ts';
import { administrator, auditor, noAccess, type Acl } from './fake-proxmox-login.ts';
import { cmd } from '../../src/model/text/rich-text.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { buildContainer } from '../engine/records/nightly-site.ts';
import { serveProgramPages } from './program-pages.ts';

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
    await waitForText(tab, '#toast', /^Done$/);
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
    await tab.locator('.confirm summary').click();
    await tab.locator('#do-cancel button').focus();
    const progress = tab.locator('progress + p').first();
    await progress.filter({ hasNotText: (await progress.textContent()) ?? '' }).waitFor();
    assert.equal(await tab.evaluate(`document.querySelector('.confirm').open && document.activeElement.textContent`), 'Cancel the run');
  });
});

test('the page survives a reboot of its node, whether nothing or another service responds meanwhile', { skip }, async () => {
  const page = await startPageFixture(toJournalEntries(untilReboot), {
    root: { holds: [], others: [{ name: 'pve3', address: '192.0.2.13' }] },
  });
  await opened(page, async (tab) => {
    const otherNodes = tab.locator('.other-nodes');
    await otherNodes.waitFor({ state: 'attached' });
    assert.equal(await otherNodes.isVisible(), false);
    await page.leave();
    await waitForText(tab, '#toast', /will reconnect automatically/);
    await otherNodes.waitFor();
    await waitForText(tab, '#offline-time', /^offline for 0:/);
    assert.equal(await tab.evaluate(`document.querySelector('.other-nodes a').href`), 'https://192.0.2.13:8006/');
    const refused = tab.waitForResponse((response) => response.url().endsWith('/live') && response.status() === 503);
    await page.busy();
    await refused;
    await page.leave();
    await writeRun(page.store, toJournalEntries(untilFinished));
    await page.back();
    await waitForText(tab, '#result', /^Last run: 2 nodes patched/);
    assert.equal(await tab.locator('#toast').textContent(), '');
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
      page.skip(1000);
      await tab.goto(page.url + path);
      assert.equal(await tab.evaluate('document.documentElement.scrollWidth <= innerWidth'), true, `${path} scrolls sideways`);
      assert.deepEqual((await runAxe(tab)).violations, [], path);
    };
    await writeInventory(page.store, buildSampleInventory(page.now()));
    await tab.setViewportSize({ width: 390, height: 844 });
    await tab.emulateMedia({ colorScheme: 'dark' });
    await judge('/');
    await writeRun(page.store, toJournalEntries(untilPaused));
    await judge('/');
    await judge('/runs');
    await tab.setViewportSize({ width: 1280, height: 800 });
    await tab.emulateMedia({ colorScheme: 'light' });
    await writeRun(page.store, toJournalEntries(untilFinished));
    await judge('/');
    await judge('/runs');
    await judge('/machines/guest/102');
    await judge('/runs/20261122-0400-3fa9');
    await savePlanByDigest(page.store, { ...plan, takenAtMs: page.now() - 48 * 3_600_000 }, [
      {
        check: 'quorum',
        severity: 'blocker',
        subject: 'cluster',
        headline: 'one vote is missing',
        evidence: '2 of 3',
        advice: 'bring pve3 back',
      },
      {
        check: 'root-space',
        severity: 'warning',
        subject: 'pve2',
        headline: 'its disk is nearly full',
        evidence: '88 %',
        advice: cmd`apt-get clean`,
      },
    ]);
    await judge('/plan');
    await savePlanByDigest(page.store, { ...plan, takenAtMs: page.now() }, []);
    await judge('/');
    await tab.setViewportSize({ width: 390, height: 844 });
    await tab.emulateMedia({ colorScheme: 'dark' });
    await judge('/');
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

/** Waits until the machine table lists exactly these names. */
async function waitForRows(tab: Page, names: string): Promise<void> {
  await waitForText(tab, '.inventory tbody', new RegExp(`^${names.split(' ').join(' .*')} `));
  await tab.locator(`.inventory tbody tr:nth-child(${names.split(' ').length + 1})`).waitFor({ state: 'detached' });
}

test('filters and sorts the table in place, and keeps the selection when the inventory changes', { skip }, async () => {
  const page = await startPageFixture(toJournalEntries(untilFinished));
  await writeInventory(page.store, buildSampleInventory(page.now()));
  await opened(page, async (tab) => {
    await tab.locator('.filters a', { hasText: 'Security' }).click();
    await waitForRows(tab, 'nas db mail');
    await tab.locator('thead a', { hasText: 'Machine' }).click();
    await tab.locator('[aria-sort=ascending]', { hasText: 'Machine' }).locator('a').click();
    await waitForRows(tab, 'nas mail db');
    await tab.getByRole('searchbox').pressSequentially('postgres');
    await waitForRows(tab, 'db');
    const inventory = buildSampleInventory(page.now());
    await writeInventory(page.store, {
      ...inventory,
      rows: inventory.rows.map((row) => (row.vmid === 101 ? { ...row, name: 'renamed' } : row)),
    });
    await waitForRows(tab, 'renamed');
    assert.equal(await tab.evaluate('document.activeElement.value'), 'postgres');
  });
});

test("a machine's page survives a reload, and Back returns to the filtered table", { skip }, async () => {
  const page = await startPageFixture(toJournalEntries(untilFinished));
  await writeInventory(page.store, buildSampleInventory(page.now()));
  await opened(page, async (tab) => {
    await tab.getByRole('searchbox').fill('mail');
    await waitForRows(tab, 'mail');
    assert.deepEqual(await tab.locator('.filters a').allTextContents(), ['All 1', 'Security 1']);
    await tab.getByRole('link', { name: 'mail' }).click();
    await tab.waitForURL('**/machines/guest/102');
    await tab.reload();
    await waitForText(tab, 'tr', /^dovecot CVE-2026-2222/);
    assert.deepEqual((await runAxe(tab)).violations, []);
    await tab.setViewportSize({ width: 390, height: 664 });
    const [back, name] = [await tab.getByRole('link', { name: '← Overview' }).boundingBox(), await tab.locator('h1').boundingBox()];
    assert.ok(back && name && back.y + back.height <= name.y, "the way back covers the machine's name");
    await tab.goBack();
    await waitForRows(tab, 'mail');
  });
});

test("an open machine's page follows a change, and a refused form keeps what was typed", { skip }, async () => {
  const page = await startPageFixture(toJournalEntries(untilFinished), { answer: () => ({ refused: 'that day has passed', advice: '' }) });
  const inventory = buildSampleInventory(page.now());
  await writeInventory(page.store, inventory);
  await opened(page, async (tab) => {
    await tab.goto(`${page.url}/machines/guest/102`);
    await tab.getByText('Hold…').click();
    await tab.getByLabel('Reason').fill('stocktaking');
    await tab.getByLabel('Until').fill('2020-01-01');
    await tab.getByRole('button', { name: 'Set the hold' }).click();
    await waitForText(tab, '#toast', 'that day has passed');
    const rows = inventory.rows.map((row) => (row.vmid === 102 ? { ...row, readError: 'it has gone quiet' } : row));
    await writeInventory(page.store, { ...inventory, rows });
    await waitForText(tab, '.note', 'It has gone quiet');
    assert.deepEqual([await tab.getByLabel('Reason').inputValue(), await tab.getByLabel('Reason').isVisible()], ['stocktaking', true]);
    assert.deepEqual(page.asked[0]?.wish, { wish: 'hold-machine', target: '102', reason: 'stocktaking', until: '2020-01-01' });
  });
});

test("a dozen machines fit a laptop's screen, each on one line", { skip }, async () => {
  const page = await startPageFixture([], { isServiceActive: false });
  const inventory = buildSampleInventory(page.now());
  const ordinary = inventory.rows.find(({ vmid }) => vmid === 102) ?? assert.fail();
  const rows = Array.from({ length: 12 }, (_, index) => ({
    ...ordinary,
    vmid: 300 + index,
    name: 'vaultwarden',
    title: `ct ${300 + index} (vaultwarden)`,
  }));
  await writeInventory(page.store, { ...inventory, rows });
  await opened(page, async (tab) => {
    await tab.setViewportSize({ width: 1280, height: 800 });
    const box = await tab.locator('.inventory tbody tr').nth(11).boundingBox();
    assert.ok(box && box.y + box.height <= 800 && box.height < 42, JSON.stringify(box));
  });
});

test('the confirmation of a start with 40 restarts keeps its button on the screen', { skip }, async () => {
  const guests = Object.fromEntries(Array.from({ length: 40 }, (_, index) => [200 + index, buildContainer(`container${index}`)]));
  const world = {
    nodes: { pve1: { newKernel: '6.17.4-2-pve' } },
    storages: { zfs: { type: 'zfspool', content: 'images,rootdir' } },
    guests,
  } as const;
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config: 'guests: { policy: { all: shutdown } }' });
  await program.calls(['plan']);
  await opened(await serveProgramPages(program), async (tab) => {
    await tab.setViewportSize({ width: 1280, height: 720 });
    await tab.getByText('Start now').click();
    const box = await tab.getByRole('button', { name: 'Start the run' }).boundingBox();
    assert.ok(box && box.y + box.height <= 720, JSON.stringify(box));
    await tab.locator('.confirm[open]').getByText('Details', { exact: true }).click();
    await tab.getByText(/Guest downtime: .*container/).waitFor();
  });
});

test('searches the packages on a phone, opens one, and answers a CVE while the user types', { skip }, async () => {
  const page = await startPageFixture(toJournalEntries(untilFinished));
  await writeInventory(page.store, buildSampleInventory(page.now()));
  await opened(page, async (tab) => {
    const judge = async () => {
      assert.equal(await tab.evaluate('document.documentElement.scrollWidth <= innerWidth'), true);
      assert.deepEqual((await runAxe(tab)).violations, []);
    };
    await tab.setViewportSize({ width: 390, height: 844 });
    await tab.getByRole('link', { name: 'Packages' }).click();
    await tab.locator('.filters a', { hasText: 'Security' }).click();
    await waitForText(tab, '.pager', /^4 packages$/);
    await tab.getByRole('searchbox').fill('sudo');
    await waitForText(tab, '.pager', /^1 package$/);
    assert.equal(tab.url(), `${page.url}/packages?q=sudo&show=security`);
    await judge();
    await tab.getByRole('link', { name: 'sudo' }).click();
    await waitForText(tab, 'article tr', /^db vm 101 on pve2/);
    await tab.goBack();
    await tab.getByRole('searchbox').fill('cve-2026-4444');
    await waitForText(tab, '#cve-answer tr', /^mail .*linux-image.*Installed, restart needed/s);
    assert.equal(await tab.evaluate('document.activeElement.value'), 'cve-2026-4444');
    await judge();
    await tab.setViewportSize({ width: 1280, height: 800 });
    const [badge, table] = [await tab.locator('#cve-answer .badge').boundingBox(), await tab.locator('#cve-answer table').boundingBox()];
    assert.ok(badge && table && badge.x + badge.width <= table.x + table.width, 'the state of the fix is cut off');
  });
});

test('starts a run only after a confirmation, and then shows it', { skip }, async () => {
  const page = await startPageFixture([], { sinceMs: 0 });
  const digest = await savePlanByDigest(page.store, { ...plan, takenAtMs: page.now() }, []);
  await opened(page, async (tab) => {
    await tab.goto(`${page.url}/plan`);
    await tab.getByText('Start now').click();
    await tab.getByText('pve2 and pve1 will reboot, one at a time.').waitFor();
    assert.equal(page.asked.length, 0);
    await tab.locator('[name=reason]:visible').fill('CHG-7');
    await tab.getByRole('button', { name: 'Start the run' }).click();
    await waitForText(tab, '#now .note', 'Starting the run');
    assert.deepEqual(page.asked[0]?.wish, { wish: 'start', plan: digest, reason: 'CHG-7' });
    await writeRun(page.store, toJournalEntries(untilReboot));
    await waitForText(tab, '.node.bad', /^pve2Down for its reboot/);
  });
});

/** Asserts that the action needs no scrolling and few key presses, and that no other button comes before it. */
async function assertMainAction(tab: Page, url: string, label: RegExp): Promise<void> {
  for (const viewport of [
    { width: 1280, height: 720 },
    { width: 390, height: 664 },
  ]) {
    await tab.setViewportSize(viewport);
    await tab.goto(url);
    const action = tab.locator('main :is(.confirm > summary, button)').first().filter({ hasText: label });
    const box = await action.boundingBox();
    assert.ok(box && box.y + box.height <= viewport.height, `${label} is at ${box?.y} px on a screen of ${viewport.height} px`);
    assert.equal(await tab.evaluate('document.documentElement.scrollWidth <= innerWidth'), true);
    let presses = 0;
    for (; presses < 100 && (await action.and(tab.locator(':focus')).count()) === 0; presses++) await tab.keyboard.press('Tab');
    assert.ok(presses <= 8, `${label} is ${presses} Tab presses away`);
  }
}

for (const [label, timer] of [
  [/^Start now/, {}],
  [/^Approve for /, { requiresApproval: true, nextRunAtMs: Date.parse('2026-11-29T04:00Z') }],
] as const)
  test(`shows ${label.source.slice(1).trim()} on the first screen, above the machines and with the plan's warning`, { skip }, async () => {
    const page = await startPageFixture(toJournalEntries(untilFinished), { root: { holds: [], others: [], ...timer } });
    await writeInventory(page.store, buildSampleInventory(page.now()));
    await savePlanByDigest(page.store, { ...plan, takenAtMs: page.now() }, [
      { check: 'root-space', severity: 'warning', subject: 'pve2', headline: 'its disk is nearly full', evidence: '88 %', advice: '' },
    ]);
    await opened(page, async (tab) => {
      await assertMainAction(tab, page.url, label);
      await waitForText(tab, '.heading a[href="/plan"]', 'The plan has 1 warning to read first.');
      assert.equal(await tab.locator('summary', { hasText: label }).count(), 1);
    });
  });

test('shows Resume on the first screen of a paused run', { skip }, async () => {
  const page = await startPageFixture(toJournalEntries(untilPaused));
  await opened(page, (tab) => assertMainAction(tab, page.url, /^Resume/));
});

test('links to the manual on the node, under the host name of the page', { skip }, async () => {
  const page = await startPageFixture(toJournalEntries(untilFinished));
  await opened(page, async (tab) => {
    const link = tab.getByRole('navigation').getByRole('link', { name: 'Manual' });
    const response = await tab.request.get(`${page.url}${await link.getAttribute('href')}`, { maxRedirects: 0 });
    assert.deepEqual([response.status(), response.headers()['location']], [302, 'https://localhost:8006/pve-docs/proxroll.html']);
  });
});

test('shows an account with one pool only its own guests', { skip }, async () => {
  const page = await startPageFixture(toJournalEntries(untilFinished), { accounts: { 'eve@pve': { '/pool/office': auditor } } });
  await writeInventory(page.store, buildSampleInventory(page.now()));
  await opened({ ...page, cookie: () => page.cookie('eve@pve') }, async (tab) => {
    await waitForRows(tab, 'mail web');
    assert.deepEqual((await runAxe(tab)).violations, []);
    await tab.getByRole('link', { name: 'mail' }).click();
    await waitForText(tab, 'article', '2 pending: 1 security');
    assert.doesNotMatch(await tab.content(), /pve\d|guest\/101|CVE-|dovecot|<svg role|FREE-TEXT/);
  });
});
