import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { InventoryRow } from '../../../src/model/inventory/inventory.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { applyRollbacks, listRecordedUpdates } from '../../../src/report/history/machine-updates.ts';
import { buildPeriodReport, type StoredHistory } from '../../../src/report/history/period-report.ts';
import { formatPeriodReport } from '../../../src/report/history/period-text.ts';
import { summarizeWeek } from '../../../src/report/history/week-summary.ts';
import { buildContainer, NightlySite, securityFix } from '../../engine/records/nightly-site.ts';
import { app, FailingSite, fix } from '../../stages/lasting-failures/site.ts';
import { toRunState, untilFinished } from '../run-fixtures.ts';

const day = (number: number): number => Date.UTC(2026, 10, number, 12);
const seen = (name: string, first: number) => ({ name, version: '2', firstSeenAtMs: day(first) });
const run = { ...toRunState(untilFinished), trigger: 'timer' as const, approval: { digest: 'abc', by: 'anna', atMs: day(21) } };

const node: InventoryRow = {
  kind: 'node',
  name: 'pve2',
  title: 'pve2',
  enrolled: true,
  cveFixes: [],
  reading: {
    readAtMs: day(30),
    listsFetchedAtMs: knownValue(day(30)),
    updates: [],
    keptBack: [],
    heldPackages: [],
    restartReasons: knownValue([]),
  },
  fixHistory: {
    sinceMs: day(2),
    open: [seen('held', 2), seen('later', 29)],
    used: [
      { ...seen('earlier', 3), inUseAtMs: day(4) },
      { ...seen('openssl', 19), inUseAtMs: day(22) },
      { ...seen('slow', 20), inUseAtMs: day(28) },
    ],
  },
};
const windows: InventoryRow = { kind: 'guest', name: 'win', title: 'vm 300 (win)', vmid: 300, enrolled: false, cveFixes: [] };
const history: StoredHistory = {
  runs: [{ beganAtMs: run.beganAtMs, updates: listRecordedUpdates(run) }],
  deletedUntilMs: undefined,
  inventory: knownValue({ refreshedAtMs: day(30), rows: [node, windows], history: [] }),
};

function format(since: number, until: number, changes: Partial<StoredHistory> = {}): string {
  const report = buildPeriodReport({ ...history, ...changes }, day(since), day(until));
  return formatPeriodReport(report, { width: 100, colour: false }).replaceAll(/\s+/g, ' ');
}

test('reports each machine as it stood at the end of the period', () => {
  const text = format(10, 25);
  assert.match(text, /pve2 2 1 3 days 2 ≥ 23 days vm 300 \(win\) not enrolled unknown unknown/);
  assert.match(
    text,
    /plan abc approved 2026-11-21 12:00 by anna started by the timer installed: .*openssl 3\.5\.1-1\+deb13u1 \(security\)/,
  );
  assert.match(
    text,
    /time openssl 2 2026-11-19 2026-11-22 3 days slow 2 2026-11-20 still open 5 days held 2 2026-11-02 still open ≥ 23 days $/,
  );
  assert.doesNotMatch(format(23, 25) + format(10, 21), /installed:/);
});

test('says where the stored history is too short', () => {
  assert.match(
    format(1, 40),
    /No run is stored from before 2026-11-22 04:00.*before 2026-11-02 are not on record for pve2.*after 2026-11-30/,
  );
  assert.match(format(10, 25, { deletedUntilMs: day(12) }), /Updates until 2026-11-12 12:00 may be missing/);
  assert.doesNotMatch(format(23, 25, { deletedUntilMs: day(12) }), /missing|No run/);
  assert.match(format(10, 25, { runs: [{ damagedRun: 'r1' }] }), /The updates of run r1 are missing/);
  assert.match(format(10, 25, { inventory: unknownValue('damaged') }), /pve2 2 unknown unknown .*Machines may be missing/);
});

test('a machine that was unreadable or has no support does not look clean', () => {
  const used = [{ ...seen('openssl', 19), inUseAtMs: day(22) }];
  const row = {
    ...node,
    release: { name: 'Debian 11', supportEndsOn: '2026-08-31' },
    fixHistory: { sinceMs: day(2), open: [], used, gaps: [{ sinceMs: day(5), untilMs: day(19) }] },
  };
  const text = format(10, 25, { inventory: knownValue({ refreshedAtMs: day(30), rows: [row], history: [] }) });
  assert.match(text, /pve2 2 1 ≥ 3 days unknown .*between 2026-11-05 and 2026-11-19 are not on record.*end of support on 2026-08-31/);
});

test("a node's rollback takes back only its own kernel or version, and only from earlier runs", () => {
  const [patch = assert.fail()] = listRecordedUpdates(run);
  const update = { ...patch.update, installed: [] };
  const kernel = { update, takesBack: { runs: [], downgrades: [], kernel: '6.14.8-1-pve' } };
  const openssl = {
    update,
    takesBack: { runs: [], downgrades: [{ name: 'openssl', from: '3.5.1-1+deb13u1', to: '3.5.1-1', origin: '' }] },
  };
  const elsewhere = { ...openssl, update: { ...update, machine: 'pve3' } };
  const list = (...recorded: Parameters<typeof applyRollbacks>[0]) =>
    applyRollbacks(recorded).flatMap(({ rolledBack }) => rolledBack.map(({ name }) => name));
  assert.deepEqual(list(patch, kernel, elsewhere), ['proxmox-kernel-6.14.8-pve']);
  assert.deepEqual(list(kernel, patch, openssl), ['openssl']);
});

test('gives a deleted guest a row of its own, but not a renamed one', () => {
  const [{ update } = assert.fail()] = listRecordedUpdates(run);
  const patch = (name: string, at: number, guestUid?: string) => ({
    update: { ...update, machine: `ct 110 (${name})`, vmid: 110, atMs: day(at), ...(guestUid !== undefined && { guestUid }) },
  });
  const wiki: InventoryRow = {
    ...node,
    kind: 'guest',
    title: 'ct 110 (wiki)',
    vmid: 110,
    fingerprint: { kind: 'lxc', vmid: 110, uid: 'b' },
    fixHistory: { sinceMs: day(15), open: [], used: [] },
  };
  const inventory = knownValue({ refreshedAtMs: day(30), rows: [wiki], history: [] });
  const formatRows = (...updates: Parameters<typeof applyRollbacks>[0]) =>
    /oldest (.*) Gaps/.exec(format(10, 25, { inventory, runs: [{ beganAtMs: day(1), updates }] }))?.[1];
  assert.equal(formatRows(patch('shop', 12), patch('wiki', 20)), 'ct 110 (wiki) 2 0 0 ct 110 (shop) 2 unknown unknown');
  assert.equal(formatRows(patch('wiki', 12, 'a')), 'ct 110 (wiki) 0 0 0 ct 110 (wiki), deleted 2 unknown unknown');
  assert.equal(formatRows(patch('docs', 14), patch('docs', 16), patch('wiki', 20)), 'ct 110 (wiki) 6 0 0');
  assert.equal(formatRows(patch('docs', 12, 'b')), 'ct 110 (wiki) 2 0 0');
});

test('sums up the routine runs of a week in one sentence', () => {
  assert.equal(
    summarizeWeek([run], () => true),
    'In the last 7 days, 1 other run installed 2 updates (2 security) on 1 machine.',
  );
  assert.equal(
    summarizeWeek([run], () => false),
    undefined,
  );
});

test('does not count what a run has rolled back as installed, and leaves out idle nights', async () => {
  const site = await FailingSite.create([{ pending: [app, fix] }, {}], 'snapshot: true', ['app=4']);
  await site.passNights(3);
  const text = await site.print('history', '--since', '2026-03-01');
  assert.match(text, /ct 110 \(web0\) 1 \(\+2 rolled back\) .*ct 111 \(web1\) 0 /);
  assert.match(text, /run began outcome took result 20260302.* 1 scheduled run changed nothing, most recently on 2026-03-04 03:00/);
  assert.match(await site.print('history', '--machines', '--json'), /"installed": \[\], "rolledBack": \[ \{ "name": "app"/);
});

test('calls a repaired guest rolled back in text, and failed in JSON', async () => {
  const site = await FailingSite.create([{ pending: [app, fix] }], 'snapshot: true', ['app=4']);
  await site.passNights(1);
  for (const command of ['history', 'report', 'status --verbose'])
    assert.doesNotMatch(await site.print(...command.split(' ')), /\(web0\):? failed/, command);
  assert.match(await site.print('history'), /ct 110 \(web0\) rolled back;/);
  assert.match(await site.print('report', '--html'), /warn">rolled back</);
  assert.match(await site.print('report', '--json'), /"outcome": "failed".*"label": "failed"/);
});

test('does not count what a person has rolled back', async () => {
  const site = await NightlySite.create(
    { 110: buildContainer('wiki', { pending: [securityFix] }) },
    'guests.patch: { wiki: { snapshot: keep } }\nkeep_snapshot_days: 3',
  );
  await site.passNights();
  await site.program.calls(['rollback', 'wiki', '--yes', '--reason', 'INC-7']);
  await site.program.ends();
  const { out } = await site.program.calls(['history', '--machines']);
  assert.match(out, /\(wiki\) +0 \(\+1 rolled back\).*rolled back: libexpat1.*rolled back on request.*reason: INC-7/s);
});

test('admits that runs were deleted, although an older one is still stored', async () => {
  const site = await NightlySite.create({}, 'keep_runs: 1', 'stages: nodes');
  await site.passNights();
  for (let count = 0; count < 2; count++) {
    await site.program.clock.pass(86_400_000);
    await site.program.runs();
  }
  assert.match((await site.program.calls(['history', '--since', '2026-03-03'])).out, /Updates until 2026-03-03 03:0\d may be missing/);
});
