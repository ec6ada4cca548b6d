/** Tests what the overview says about pending updates, and which buttons it offers. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { inventoryPath, writeInventory } from '../../src/engine/inventory/inventory-file.ts';
import { savePlanByDigest } from '../../src/engine/approval/saved-plans.ts';
import type { Inventory } from '../../src/model/inventory/inventory.ts';
import { computePlanDigest } from '../../src/model/plan/plan-digest.ts';
import type { WebUiRootOnlyData } from '../../src/web/page-actions.ts';
import { at, plan, toJournalEntries, untilFinished, untilPaused, untilReboot, type TimedEvent } from '../report/run-fixtures.ts';
import { auditor } from './fake-proxmox-login.ts';
import { answering, writeRun } from './page-fixture.ts';
import { getPageText, listActions } from './page-text.ts';
import { buildSampleInventory } from './sample-inventory.ts';
import { summarizeSchedules, writeScheduleSummary } from '../../src/web/status-api/schedule-summary.ts';

type Options = NonNullable<Parameters<typeof answering>[1]>;
const sunday = Date.UTC(2026, 10, 29, 4);

async function open(context: TestContext, options: Options = {}, story: readonly TimedEvent[] = untilFinished) {
  const page = await answering(toJournalEntries(story), { isServiceActive: false, sinceMs: 2 * 24 * 3_600_000, ...options });
  context.after(() => page.close());
  const getHtml = async (path = '/', name?: string) => {
    page.skip(1000);
    return (await page.get(path, name)).body;
  };
  return {
    ...page,
    getHtml,
    getText: async (path?: string, name?: string) => getPageText(await getHtml(path, name)),
    savePlan: () => savePlanByDigest(page.store, { ...plan, takenAtMs: page.now() }, []),
    saveInventory: async (change = (inventory: Inventory) => inventory) => {
      await writeScheduleSummary(
        page.store,
        summarizeSchedules([{ name: 'default', times: [], requiresApproval: false, nextRunAtMs: sunday }], [], false, page.now()),
      );
      await writeInventory(page.store, change(buildSampleInventory(page.now())));
    },
  };
}

const listNames = (html: string) => [...html.matchAll(/<a href="\/machines\/[^"]*">([^<]*)</g)].map(([, name]) => name).join(' ');

test('summarizes the inventory, and marks the totals as lower bounds while a machine is unknown', async (context) => {
  const page = await open(context);
  await page.saveInventory();
  const text = await page.getText();
  assert.match(text, /Action needed homelab, checked just now 1 machine needs attention, and 1 other has no current data/);
  assert.match(text, /8 machines, 7 of them patched by proxroll /);
  assert.match(
    text,
    /Security updates 4\+ oldest: 3 days All updates 5\+ on 2 machines Restart needed 1\+ .* No current data 1 .* Out of support 1/,
  );
  assert.match(text, /pve3 node Unknown Proxmox VE 9.1.2 unknown unknown unknown .* skipped /);
  assert.match(text, /nas external machine Out of support it needs a newer release Debian 10 0 0 no fixes for 876 days/);
  assert.match(await page.getHtml(), /aria-label="Nov 20: 3 open. Nov 24: 7 open, 1 machine unknown. The peak was 7."/);
});

test('says that everything is up to date only while the data is current', async (context) => {
  const page = await open(context);
  await page.saveInventory((inventory) => ({ ...inventory, rows: inventory.rows.filter(({ name }) => ['pve1', 'web'].includes(name)) }));
  assert.match(await page.getText(), /All 2 machines are up to date .* Security updates 0 /);
  page.skip(3 * 24 * 3_600_000);
  const text = await page.getText();
  assert.match(text, /Action needed homelab, checked 3 days ago 2 machines have no current data .* Security updates unknown /);
  assert.doesNotMatch(text, /up to date/i);
});

test('says for how many machines a total of 0 is true', async (context) => {
  const page = await open(context);
  const keep = (inventory: Inventory) => inventory.rows.filter(({ name }) => ['pve1', 'pve3', 'web'].includes(name));
  await page.saveInventory((inventory) => ({ ...inventory, cluster: 'prod', rows: keep(inventory) }));
  assert.match(
    await page.getText(),
    /prod, checked just now 1 machine has no current data .* Security updates 0 on 2 machines, 1 unknown All updates 0 on 2 machines, 1 unknown Restart needed 0 on 2 machines, 1 unknown /,
  );
  await page.saveInventory((inventory) => ({ ...inventory, rows: inventory.rows.slice(0, 1), guestListError: 'timeout' }));
  assert.match(await page.getText(), /Security updates 0 on 1 machine, others may be missing /);
});

test('reports a missing or damaged inventory as unknown', async (context) => {
  const page = await open(context);
  assert.match(await page.getText(), /The update status is unknown The machines have not been checked for updates yet/);
  await page.store.write(inventoryPath, '{"version":');
  assert.match(await page.getText(), /The update status is unknown The update inventory is damaged/);
});

test('filters, searches and sorts the table without JavaScript', async (context) => {
  const page = await open(context);
  await page.saveInventory();
  const cases = {
    '': 'nas pve3 db mail pve2 pve1 web test',
    'show=security': 'nas db mail',
    'show=attention': 'nas',
    'show=restart': 'pve2',
    'show=unknown': 'pve3',
    'show=unsupported': 'nas',
    'show=not-enrolled': 'test',
    'q=DOVECOT': 'mail',
    'q=cve-2026-111': 'db',
    'q=CVE-2026-4444': 'mail',
    'q=pve2+debian&sort=name&order=desc': 'web mail db',
    'sort=updates&order=desc': 'db mail nas pve3 pve2 pve1 web test',
    'sort=updates': 'nas pve3 pve2 pve1 web mail db test',
    'show=constructor&sort=__proto__&page=-1&order=up': 'nas pve3 db mail pve2 pve1 web test',
  };
  for (const [query, names] of Object.entries(cases)) assert.equal(listNames(await page.getHtml(`/?${query}`)), names, query);
  assert.doesNotMatch(await page.getHtml('/?q="><img+src=x>'), /<img/);
  assert.match(await page.getText('/?q=CVE-2020'), /0 machines. Enter a whole CVE id/);
});

test('answers a search for a CVE with the state of its fix on each machine, whatever the filter', async (context) => {
  const page = await open(context);
  const fix = { package: 'postgresql', version: '17.6-1', cves: ['CVE-2026-1111'], state: 'running', sinceMs: at(0) } as const;
  await page.saveInventory((inventory) => ({
    ...inventory,
    rows: inventory.rows.map((row) => (row.name === 'pve1' ? { ...row, cveFixes: [fix] } : row)),
  }));
  for (const path of ['/?q=cve-2026-1111&show=unknown', '/packages?q=CVE-2026-1111&show=unclassified']) {
    const text = await page.getText(path);
    assert.match(text, /The fix for CVE-2026-1111 is pending on 1 machine and is running on 1 machine\. A machine that is not listed may/);
    assert.match(text, /unknown for pve3 and pve2, where data is missing, [^.]*\. Not searched: 1 guest that is not enrolled\./);
    assert.match(text, /db vm 101 on pve2 libpq5 3.5.1-2 Pending .* pve1 node postgresql 17.6-1 Running since 2026-11-22/);
  }
  assert.match(await page.getHtml('/?q=pve1+CVE-2026-1111'), /note good"><b>The fix for CVE-2026-1111 is running on 1 machine\./);
  assert.match(await page.getHtml('/?q=pve+CVE-2026-4444'), /note warn"><b>The fix for CVE-2026-4444 waits for a restart on 1 machine\./);
  assert.match(await page.getHtml('/?q=proxmox+CVE-2026-1111'), /note warn"><b>The fix for CVE-2026-1111 is running on 1 machine\./);
  assert.match(await page.getText('/?q=CVE-2020-0001'), /No pending or recently installed update mentions CVE-2020-0001\./);
});

test('lists the pending updates by package, and says which machines are missing', async (context) => {
  const page = await open(context);
  assert.match(await page.getText('/packages'), /The update status is unknown/);
  await page.saveInventory();
  assert.match(
    await page.getText('/packages'),
    /5 packages have updates .* no current data for pve3\. .* dovecot 3.5.1-2, 1 CVE 1 machine mail Security open for 3 days libpq5 .* tzdata/,
  );
  const listPackages = async (query: string) =>
    [...(await page.getHtml(`/packages?${query}`)).matchAll(/href="\/packages\/([^"]*)"/g)].map(([, name]) => name).join(' ');
  assert.equal(await listPackages('show=security'), 'dovecot libpq5 postgresql sudo');
  assert.equal(await listPackages('q=TZ&show=constructor&page=7'), 'tzdata');
  assert.equal(await listPackages('q=cve-2026-11'), 'libpq5 postgresql');
  assert.match(await page.getText('/packages/sudo'), /Pending on 1 machine CVE-2026-3333 .* db vm 101 on pve2 3.5.1-2 from 3.5.1-1/);
  assert.equal((await page.get('/packages/vim')).status, 404);
  await page.saveInventory((inventory) => ({ ...inventory, rows: inventory.rows.filter(({ kind }) => kind === 'node') }));
  assert.match(await page.getText('/packages'), /No package is known to have an update/);
});

test('lists the packages of a plan', async (context) => {
  const page = await open(context);
  await page.savePlan();
  assert.match(
    await page.getText('/plan'),
    /Packages .* openssl on pve2 and pve1 3.5.1-1\+deb13u1 from 3.5.1-1 Security proxmox-kernel-6.14.8-pve on pve2 and pve1 6.14.8-1 new package/,
  );
});

test('lists events without the settings and the bookkeeping, and with whole skip reasons', async (context) => {
  const skippedMachines = ['a', 'b', 'c'].map((subject) => ({ subject, why: `${'long '.repeat(25)}reason` }));
  const story = untilReboot.map(([seconds, event]): TimedEvent => {
    if (event.type === 'run.began') return [seconds, { ...event, by: 'anna@pam', settings: ['timer: approved-plans'] }];
    return [seconds, event.type === 'plan.made' ? { ...event, plan: { ...plan, skippedMachines } } : event];
  });
  const text = await (await open(context, { isServiceActive: true }, story)).getText();
  assert.match(text, /Planned: 2 nodes Skips a: .* Skips c: (long )+reason 04:00 The run was started by anna@pam $/);
  assert.doesNotMatch(text, /settings|temporary:|before its upgrade/);
});

test('splits a large table into pages', async (context) => {
  const page = await open(context);
  await page.saveInventory(({ rows, ...rest }) => ({
    ...rest,
    rows: Array.from({ length: 250 }, (_, vmid) => rows.slice(3, 4).map((row) => ({ ...row, vmid }))).flat(),
  }));
  assert.match(await page.getText(), /1 to 100 of 250 machines Next Security updates /);
  assert.match(await page.getText('/?page=9'), /201 to 250 of 250 machines Previous Security updates /);
});

test('lists the packages and CVE fixes of a machine', async (context) => {
  const page = await open(context);
  await page.saveInventory();
  assert.match(
    await page.getText('/machines/guest/102'),
    /dovecot CVE-2026-2222 3.5.1-2 from 3.5.1-1 Security open for 3 days tzdata .* linux-image CVE-2026-4444 6.12.57-1 Needs a restart/,
  );
  assert.match(await page.getText('/machines/node/pve3'), /No current data FREE-TEXT about SSH .* Updates Unknown/);
  assert.equal((await page.get('/machines/guest/999')).status, 404);
});

test('shows an account with one pool nothing that depends on other machines', async (context) => {
  const page = await open(context, { accounts: { 'eve@pve': { '/pool/office': auditor } } });
  const paths = ['/', '/?q=postgresql', '/?q=pve2', '/?q=CVE-2026-1111', '/?show=unknown', '/machines/guest/102', '/machines/guest/101'];
  paths.push('/packages', '/packages?q=CVE-2026-2222', '/packages/dovecot', '/packages/sudo');
  const readAll = async () => {
    const texts: string[] = [];
    // The two inventories may be saved in different minutes.
    for (const path of paths) texts.push((await page.getText(path, 'eve@pve')).replace(/\d\d:\d\d (?=\(just now\))/, ''));
    return texts;
  };
  await page.saveInventory();
  // An administrator's visit fills the caches that all accounts share.
  await page.getHtml();
  const texts = await readAll();
  assert.match(
    texts[0] ?? '',
    /1 machine that you can see has updates, and none needs attention .* Security updates 1 oldest: 3 days All updates 2 /,
  );
  assert.match(texts[3] ?? '', /A search for a CVE requires Sys.Audit/);
  assert.doesNotMatch(texts.join(), /homelab|sudo|pve\d|\bdb\b|nas|CVE-|dovecot|Open security updates|FREE-TEXT/);
  await page.saveInventory((inventory) => ({
    ...inventory,
    history: [],
    rows: inventory.rows.filter(({ vmid }) => vmid === 102 || vmid === 200),
  }));
  assert.deepEqual(await readAll(), texts);
});

const buttonCases: readonly (readonly [title: string, facts: Partial<WebUiRootOnlyData>, actions: string])[] = [
  ['the timer is off', { requiresApproval: true }, 'start look'],
  ['the timer needs no approval', { nextRunAtMs: sunday }, 'start look hold'],
  ['the timer needs an approval', { nextRunAtMs: sunday, requiresApproval: true }, 'approve look start hold'],
  [
    'the plan is approved',
    { nextRunAtMs: sunday, requiresApproval: true, approved: { digest: computePlanDigest(plan) } },
    'start look withdraw hold',
  ],
  [
    'only a node is on hold',
    { nextRunAtMs: sunday, holds: [{ node: 'pve3', state: 'active', text: 'pve3 is on hold' }] },
    'start look hold',
  ],
  ['the cluster is on hold', { nextRunAtMs: sunday, holds: [{ state: 'active', text: 'the cluster is on hold' }] }, 'start look unhold'],
];
for (const [title, facts, actions] of buttonCases)
  test(`offers only buttons that have an effect when ${title}`, async (context) => {
    const page = await open(context, { root: { holds: [], ...facts } });
    await page.savePlan();
    assert.equal(listActions(await page.getHtml()).join(' '), actions);
  });

test('names the reboots before a start, and asks explicitly outside the maintenance window', async (context) => {
  const page = await open(context, { root: { holds: [], nextWindowAtMs: sunday } });
  await page.savePlan();
  assert.match(
    await page.getText(),
    /Start the run outside the maintenance window\? The next window opens Sun 04:00. pve2 and pve1 will reboot, one at a time\./,
  );
  assert.match(await page.getHtml(), /name="ignoreWindows" value="yes"/);
  page.skip(6 * 24 * 3_600_000);
  await page.savePlan();
  assert.doesNotMatch(await page.getHtml(), /ignoreWindows/);
});

test('shows that a run is starting, and then that the service ended without one', async (context) => {
  const page = await open(context);
  await page.press({ wish: 'start', plan: await page.savePlan() });
  assert.match(await page.getText(), /Starting the run/);
  assert.deepEqual(listActions(await page.getHtml()), []);
  page.skip(10_000);
  assert.match(await page.getText(), /Start now.* The proxroll service exited without starting a run /);
});

test('shows a start that the root helper refused', async (context) => {
  const page = await open(context, { answer: () => ({ refused: 'the plan has changed', advice: 'review the new plan' }) });
  await page.press({ wish: 'start', plan: await page.savePlan() });
  assert.match(await page.getText(), /The plan has changed Review the new plan Requested by root@pam/);
});

test('shows a scheduled run that was refused', async (context) => {
  const findings = [
    { check: 'quorum', severity: 'blocker' as const, subject: 'pve3', headline: 'it is offline', evidence: '2 of 3', advice: 'start it' },
  ];
  const page = await open(context, { root: { holds: [], lastStart: { state: 'refused', trigger: 'timer', atMs: at(86_400), findings } } });
  assert.match(await page.getText(), /The scheduled run on 2026-11-23 04:00 did not start pve3: it is offline 2 of 3; start it/);
});

test('does not change an event when the run moves on', async (context) => {
  const guest = { vmid: 101, kind: 'qemu', title: 'vm 101 (db)', from: 'pve3', to: 'pve3' } as const;
  const shutDown: readonly TimedEvent[] = [
    ...untilReboot,
    [201, { type: 'guest.leaving', ...guest, how: 'shutdown' }],
    [204, { type: 'guest.arrived', vmid: 101, title: guest.title, on: 'pve3', tookMs: 3000 }],
  ];
  const page = await open(context, { isServiceActive: true }, shutDown);
  await writeRun(page.store, toJournalEntries([...shutDown, [300, { type: 'guest.leaving', ...guest, how: 'start' }]]));
  assert.match(await page.getText(), /vm 101 \(db\): starting on pve3 04:03 vm 101 \(db\): is down on pve3 after 3 s/);
});

test('does not list its own node as down once it has booted again', async (context) => {
  const story = JSON.parse(JSON.stringify(untilReboot).replace('"node":"pve1"', '"node":"pve2"')) as TimedEvent[];
  for (const isServiceActive of [false, true]) {
    const page = await open(context, { isServiceActive, sinceMs: 120_000 }, story);
    assert.match(await page.getText(), /pve2 is back from its reboot, and the run continues in a moment Down now Nothing/);
  }
  const beforeReboot = await open(context, { sinceMs: -60_000 }, story);
  assert.match(await beforeReboot.getText(), /Running .* Down now pve2 .* This page runs on pve2/);
});

test("a node's page does not wait for large journals, and lists their runs once they are read", async (context) => {
  const page = await open(context);
  await page.saveInventory();
  const [[, began], ...rest] = untilFinished as readonly [TimedEvent, ...TimedEvent[]];
  const large = { ...began, run: '20261115-0400-aaaa', version: 'x'.repeat(1_100_000) };
  await writeRun(page.store, toJournalEntries([[0, large], ...rest]));
  let html = await page.getHtml('/machines/node/pve2');
  assert.match(html, /runs\/20261122-0400-3fa9[^]*Reading older runs/);
  while (html.includes('Reading older runs')) html = await sleep(100).then(() => page.getHtml('/machines/node/pve2'));
  assert.match(html, /runs\/20261122-0400-3fa9[^]*runs\/20261115-0400-aaaa/);
});

test('says so if the root helper does not answer, and shows the next run once it does', async (context) => {
  const refusals = [{ refused: 'it is busy', advice: '' }];
  const page = await open(context, { readFacts: () => refusals.shift() ?? { facts: { holds: [], nextRunAtMs: sunday } } });
  assert.match(await page.getText(), /Next run Unknown The schedule cannot be read, and this page keeps trying/);
  page.skip(15_000);
  assert.match(await page.getText(), /Next run Sun 04:00/);
});

test('links from a report back to its run', async (context) => {
  assert.match(
    await (await open(context)).getHtml('/runs/20261122-0400-3fa9/report'),
    /<a href="\/runs\/20261122-0400-3fa9">&larr; Back to the run/,
  );
});

test("puts a plan's warnings above each button that starts it", async (context) => {
  const page = await open(context);
  await savePlanByDigest(page.store, { ...plan, takenAtMs: page.now() }, [
    { check: 'root-space', severity: 'warning', subject: 'pve2', headline: 'its disk is nearly full', evidence: '88 %', advice: '' },
  ]);
  assert.match(await page.getText('/plan'), /1 warning .*its disk is nearly full \[root-space\] 88 % .*Start now/);
  assert.match(await page.getText('/'), /The plan has 1 warning .*Start now/);
});

for (const [story, isServiceActive, badge] of [
  [untilFinished, false, 'good">Finished'],
  [untilPaused, false, 'bad">Paused'],
  [untilReboot, true, 'live">Running'],
  [untilReboot, false, 'bad">Interrupted'],
] as const)
  test(`lists a run with the badge ${badge.split('>')[1]}`, async (context) => {
    const page = await open(context, { isServiceActive }, story);
    assert.match(await page.getText('/runs'), /Started Status Result Duration Origin 2026-11-22 04:00 /);
    assert.ok((await page.getHtml('/runs')).includes(`<span class="badge ${badge}</span>`));
  });

test('tells an account with a partial view only that a run has ended', async (context) => {
  const page = await open(context, { accounts: { 'eve@pve': { '/nodes/pve1': auditor } } });
  assert.match(await page.getText('/runs', 'eve@pve'), /Started Status Result Duration 2026-11-22 04:00 Ended The run has ended/);
});
