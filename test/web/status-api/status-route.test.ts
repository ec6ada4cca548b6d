import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { buildDashboardStatusSchema } from '../../../docgen/schema-files.ts';
import { writeInventory } from '../../../src/engine/inventory/inventory-file.ts';
import type { InventoryRow } from '../../../src/model/inventory/inventory.ts';
import { summarizeSchedules, writeScheduleSummary, type ScheduleSummary } from '../../../src/web/status-api/schedule-summary.ts';
import type { DashboardStatus } from '../../../src/web/status-api/status-schema.ts';
import type { WebUiRequest, WebUiTextResponse } from '../../../src/web/http-messages.ts';
import { buildContainer, NightlySite, securityFix } from '../../engine/records/nightly-site.ts';
import { buildNodeRow, buildReading } from '../../model/inventory/rows.ts';
import { beganAtMs, toJournalEntries, untilFinished, untilPaused, untilReboot, type TimedEvent } from '../../report/run-fixtures.ts';
import { administrator, auditor, tokenSecret, type Acl, noAccess } from '../fake-proxmox-login.ts';
import { answering, writeRun, type Answering } from '../page-fixture.ts';
import { serveProgramPages } from '../program-pages.ts';
import { buildSampleInventory } from '../sample-inventory.ts';

const dayMs = 86_400_000;
const toHeaders = (id: string, secret = tokenSecret) => ({ authorization: `PVEAPIToken=${id}=${secret}` });
const createAccounts = (): Record<string, Acl> => ({
  'dash@pve!status': { '/': auditor },
  'root@pam!all': { '/': administrator },
  'root@pam!none': {},
  'dash@pve!nodes': { '/': { 'Sys.Audit': 1 } },
  'dash@pve!guests': { '/': { 'VM.Audit': 1 } },
  'dash@pve!top': { '/': { 'Sys.Audit': 0, 'VM.Audit': 0 } },
});
const matchesSchema = new Ajv2020().compile(buildDashboardStatusSchema() as object);
const summary: ScheduleSummary = {
  atMs: beganAtMs,
  startsMs: [beganAtMs + 7 * dayMs, beganAtMs + dayMs],
  starts: [{ schedule: 'default', atMs: beganAtMs + dayMs }],
  failingSchedules: 0,
  hasOrphanedDrain: false,
};
const readWithListsOf = (value: number) => buildReading({ readAtMs: beganAtMs, listsFetchedAtMs: { known: true, value } });
const untilWindow: readonly TimedEvent[] = untilPaused.map(([seconds, event]) => [
  seconds,
  event.type === 'run.paused' ? { ...event, code: 'window.closed' } : event,
]);

interface Site {
  readonly events?: readonly TimedEvent[];
  readonly isServiceActive?: boolean;
  readonly row?: Partial<InventoryRow>;
  readonly refreshedAtMs?: number;
  readonly schedules?: Partial<ScheduleSummary>;
  readonly damagedFile?: string;
}

async function openPage(context: TestContext, site: Site = {}, accounts = createAccounts()): Promise<Answering> {
  const { events = [], isServiceActive = false, refreshedAtMs = beganAtMs } = site;
  const page = await answering(toJournalEntries(events), {
    accounts,
    isServiceActive,
    sinceMs: events.length === 0 ? beganAtMs - Date.now() : 0,
  });
  context.after(() => page.close());
  await writeInventory(page.store, {
    refreshedAtMs,
    history: [],
    rows: [buildNodeRow('pve1', { reading: readWithListsOf(beganAtMs), ...site.row })],
  });
  await writeScheduleSummary(page.store, { ...summary, atMs: page.now(), ...site.schedules });
  if (site.damagedFile !== undefined) await page.store.append(site.damagedFile, 'damaged\ndamaged\n');
  return page;
}

async function send(page: Pick<Answering, 'answers'>, request: Partial<WebUiRequest> = {}): Promise<WebUiTextResponse> {
  const headers = toHeaders('dash@pve!status');
  const response = await page.answers({ method: 'GET', path: '/api/status', headers, body: '', from: '192.0.2.7', ...request });
  assert.ok('body' in response && !response.body.includes(tokenSecret));
  return response;
}

async function readStatus(page: Pick<Answering, 'answers'>): Promise<DashboardStatus> {
  const { status, body } = await send(page);
  assert.equal(status, 200);
  assert.ok(matchesSchema(JSON.parse(body)), body);
  return JSON.parse(body) as DashboardStatus;
}

test('the status has counts, times and a row for each machine', async (context) => {
  const page = await openPage(context, { events: untilPaused });
  await writeInventory(page.store, buildSampleInventory(beganAtMs));
  const { rows = [], ...totals } = await readStatus(page);
  assert.deepEqual(
    rows.find(({ name }) => name === 'db'),
    {
      id: 'guest/101',
      name: 'db',
      level: 'routine',
      label: 'security updates',
      coverage: 'patched',
      pendingUpdates: 3,
      securityUpdates: 3,
      unclassifiedUpdates: 0,
      exposure: 'pending',
      exposedSince: '2026-11-19T04:00:00.000Z',
    },
  );
  assert.doesNotMatch(JSON.stringify(rows), /FREE-TEXT|postgresql/);
  assert.deepEqual(totals, {
    verdict: 'A run is paused, and waits for you',
    needsAttention: true,
    state: 'paused',
    machinesNeedingAttention: 1,
    openProblems: 0,
    failingSchedules: 0,
    machines: 7,
    unknownMachines: 1,
    restartsNeeded: 1,
    outOfSupport: 1,
    pendingUpdates: 5,
    securityUpdates: 4,
    unclassifiedUpdates: 0,
    securityPendingSince: '2026-11-19T04:00:00.000Z',
    refreshedAt: '2026-11-22T04:00:00.000Z',
    lastRunOutcome: 'paused',
    lastRunAt: '2026-11-22T04:25:20.000Z',
    nextRunAt: '2026-11-23T04:00:00.000Z',
  });
});

for (const [denied, expected] of [
  ['/storage', 'db mail nas pve1 pve2 pve3 test web'],
  ['/vms/101', 'mail pve1 pve2 pve3 test web'],
  ['/nodes/pve2', 'db mail pve1 pve3 test web'],
] as const)
  test(`lists only what a token may audit that has no access to ${denied}`, async (context) => {
    const page = await openPage(context, {}, { 'dash@pve!status': { '/': auditor, [denied]: noAccess } });
    await writeInventory(page.store, buildSampleInventory(beganAtMs));
    const { rows = [] } = await readStatus(page);
    assert.deepEqual(rows.map(({ name }) => name).sort(), expected.split(' '));
  });

test('the totals leave out a machine that the token may not audit', async (context) => {
  const page = await openPage(context, {}, { 'dash@pve!status': { '/': auditor, '/nodes/pve2': noAccess } });
  const rows = [buildNodeRow('pve1', { reading: readWithListsOf(beganAtMs) }), buildNodeRow('pve2', { readError: 'it does not answer' })];
  await writeInventory(page.store, { refreshedAtMs: beganAtMs, history: [], rows });
  const { machines, unknownMachines, state, verdict } = await readStatus(page);
  assert.deepEqual([machines, unknownMachines, state], [1, 0, 'ok']);
  assert.match(verdict, /that you can see/);
});

test('an error needs attention, for dashboards that ignore the HTTP status', async (context) => {
  const page = await openPage(context);
  for (const id of ['dash@pve!expired', 'root@pam!none'])
    assert.match((await send(page, { headers: toHeaders(id) })).body, /"needsAttention": ?true/);
});

const cases: readonly (readonly [title: string, site: Site, state: string, needsAttention: boolean])[] = [
  ['current data', {}, 'ok', false],
  ['a working run', { events: untilReboot, isServiceActive: true }, 'running', false],
  ['a run without a process', { events: untilReboot }, 'interrupted', true],
  ['a closed window', { events: untilWindow }, 'waiting', false],
  ['a machine that is off', { row: { readError: 'it is stopped' } }, 'partly-unknown', false],
  ['old package lists', { row: { reading: readWithListsOf(beganAtMs - 3 * dayMs) } }, 'stale', true],
  ['an old inventory', { refreshedAtMs: beganAtMs - 3 * dayMs }, 'stale', true],
  ['an old summary of the schedules', { schedules: { atMs: beganAtMs - 61 * 60_000 } }, 'stale', true],
  ['a damaged summary', { damagedFile: 'inventory/schedules.json' }, 'stale', true],
  ['a damaged inventory', { damagedFile: 'inventory/inventory.json' }, 'stale', true],
  ['a damaged journal', { events: untilReboot.slice(0, 1), damagedFile: 'runs/20261122-0400-3fa9/journal.jsonl' }, 'stale', true],
  ['a failing schedule', { schedules: { failingSchedules: 1 } }, 'not-patching', true],
  ['a drain whose journal is lost', { schedules: { hasOrphanedDrain: true } }, 'drained', true],
];

for (const [title, site, state, needsAttention] of cases)
  test(`the state is ${state} with ${title}`, async (context) => {
    const status = await readStatus(await openPage(context, site));
    assert.deepEqual([status.state, status.needsAttention], [state, needsAttention]);
  });

for (const [title, later] of [
  ['a working', untilReboot],
  ['an ended', untilFinished],
] as const)
  test(`notices the pause of a run that ${title} run has passed`, async (context) => {
    const page = await openPage(context, { events: untilWindow, isServiceActive: true });
    const renamed = later.map(([seconds, event]): TimedEvent => [
      seconds + 1600,
      event.type === 'run.began' ? { ...event, run: '20261122-0426-aaaa' } : event,
    ]);
    await writeRun(page.store, toJournalEntries(renamed));
    assert.equal((await readStatus(page)).needsAttention, false);
    await writeRun(page.store, toJournalEntries(untilPaused));
    page.skip(10_000);
    assert.equal((await readStatus(page)).state, 'paused');
  });

test('a schedule that misses its window is failing, one on hold is not, and neither has a next run', () => {
  const stale = { name: 'nightly', times: [], requiresApproval: false, staleAtMs: 1, nextRunAtMs: 9 };
  const { startsMs, failingSchedules } = summarizeSchedules(
    [
      { ...stale, missesWindow: true },
      { ...stale, isOnHold: true },
    ],
    [],
    false,
    5,
  );
  assert.deepEqual([startsMs, failingSchedules], [[], 1]);
});

test('a schedule whose runs are postponed is failing once it is stale', () => {
  const lastRun = { run: '20261122-0400-3fa9', outcome: 'postponed', atMs: 1 } as const;
  const schedules = [{ name: 'nightly', times: [], requiresApproval: false, staleAtMs: 5, nextRunAtMs: 9, lastRun }];
  assert.equal(summarizeSchedules(schedules, [], false, 4).failingSchedules, 0);
  assert.equal(summarizeSchedules(schedules, [], false, 6).failingSchedules, 1);
});

test('agrees with proxroll status about a broken guest and its repair', async (context) => {
  const site = await NightlySite.create(
    { 200: buildContainer('wiki', { pending: [securityFix] }) },
    'guests: { patch: { wiki: { snapshot: keep } } }',
  );
  const { program } = site;
  const compare = async (): Promise<readonly unknown[]> => {
    await program.calls(['updates', '--refresh']);
    await program.calls(['web', 'summarize']);
    const page = await serveProgramPages(program, createAccounts());
    context.after(() => page.close());
    const { state, openProblems, nextRunAt } = await readStatus(page);
    return [(await program.calls(['status'])).exit, state, openProblems, nextRunAt];
  };
  site.breakAtNextUpgrade(200);
  await site.passNights();
  program.nextStartMs = Date.UTC(2026, 2, 3, 3);
  assert.deepEqual(await compare(), [6, 'problems', 1, '2026-03-03T03:00:00.000Z']);
  site.repair(200);
  assert.deepEqual(await compare(), [0, 'ok', 0, '2026-03-03T03:00:00.000Z']);
});

test("only a valid token with an auditor's rights gets the status", async (context) => {
  const page = await openPage(context);
  for (const id of ['root@pam!none', 'dash@pve!nodes', 'dash@pve!guests', 'dash@pve!top'])
    assert.equal((await send(page, { headers: toHeaders(id) })).status, 403, id);
  await readStatus(page);
  for (const headers of [{}, toHeaders('dash@pve!expired'), toHeaders('dash@pve!status', 'wrong')])
    assert.equal((await send(page, { headers })).status, 401);
  assert.equal((await send(page, { method: 'POST' })).status, 405);
});

test("an administrator's token opens no other route, and never reaches the root helper", async (context) => {
  const page = await openPage(context);
  const headers = toHeaders('root@pam!all');
  assert.equal((await send(page, { headers })).status, 200);
  assert.equal((await send(page, { path: '/', headers: { cookie: `PVEAuthCookie=${headers.authorization}` } })).status, 401);
  const run = '20261122-0400-abcd';
  for (const path of [
    '/',
    '/machines/node/pve1',
    '/machines/guest/300',
    '/packages',
    '/packages/sudo',
    '/plan',
    '/runs',
    `/runs/${run}`,
    '/live',
  ])
    assert.equal((await send(page, { path, headers })).status, 401, path);
  for (const wish of ['look', 'pause', 'resume', 'cancel', 'hold', 'unhold', 'start', 'approve', 'what-if', 'withdraw']) {
    const body = new URLSearchParams({ wish, run }).toString();
    assert.equal((await send(page, { path: '/wish', headers, method: 'POST', body })).status, 401, wish);
  }
  assert.equal(page.countHelperCalls(), 0);
});

test('a token is verified again after 30 seconds', async (context) => {
  const accounts = createAccounts();
  const page = await openPage(context, {}, accounts);
  await readStatus(page);
  delete accounts['dash@pve!status'];
  await readStatus(page);
  page.skip(30_000);
  assert.equal((await send(page)).status, 401);
});
