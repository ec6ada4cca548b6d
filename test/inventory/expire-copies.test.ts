/** `test/stages/os-patching/copies/kept-snapshots.test.ts` has the whole runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readMachineRecords } from '../../src/engine/records/record-store.ts';
import { expireCopiesBetweenRuns, expireCopiesIfDue } from '../../src/inventory/expire-copies.ts';
import type { ClusterState } from '../../src/model/cluster/cluster-state.ts';
import { knownValue, unknownValue } from '../../src/model/query-result.ts';
import { ExpirySite, planTurns, type SiteGuest } from '../stages/os-patching/copies/expiry-site.ts';

const isIdle = (): Promise<boolean> => Promise.resolve(false);

/** Returns how far the hourly check has gone. */
async function check(site: ExpirySite, isServiceActive = isIdle): Promise<string> {
  const { harness } = site;
  await site.refresh();
  await harness.drive(expireCopiesIfDue(harness.runtime, isServiceActive));
  if (harness.commands.length === 0) return 'nothing';
  return harness.countCommands(/^pve[23]/) === 0 ? "the cluster's files" : 'the nodes';
}

async function expire({ harness }: ExpirySite, changes: Partial<ClusterState> = {}, isServiceActive = isIdle): Promise<void> {
  await harness.drive(expireCopiesBetweenRuns(harness.runtime, { ...harness.context.getClusterState(), ...changes }, isServiceActive));
}

async function listRecordedCopies({ harness }: ExpirySite): Promise<readonly string[]> {
  const records = await harness.drive(readMachineRecords(harness.runtime.ports.store));
  return records.flatMap(({ guest, copies = [] }) => copies.map(({ state }) => `${guest?.vmid} ${state}`));
}

const undeletable = { state: 'undeletable', problem: { summary: 'it is stuck', nextStep: 'free it' } };
const twoDisks = "config: { mp0: 'zfs:subvol-120-disk-1,mp=/srv,size=1G' }";

const checks: readonly (readonly [string, SiteGuest, short: readonly [storage: string, node: string] | undefined, asked: string])[] = [
  ['an expired snapshot', { copy: 'expired' }, undefined, 'the nodes'],
  ['the expired snapshot of a destroyed guest', { copy: 'expired', record: { isGone: true } }, undefined, 'nothing'],
  ['saved state on a pool that runs short', { copy: 'saved' }, ['thin', 'pve2'], 'nothing'],
  ['an expired snapshot whose deletion has failed', { copy: 'expired', copyFields: undeletable }, undefined, "the cluster's files"],
  ['a kept snapshot', { copy: 'kept' }, undefined, "the cluster's files"],
  ['a kept snapshot on a pool that runs short', { copy: 'kept', yaml: twoDisks }, ['thin', 'pve2'], 'the nodes'],
  ['a kept snapshot beside a pool that runs short', { copy: 'kept' }, ['zfs', 'pve2'], "the cluster's files"],
  ['a kept snapshot whose storage runs short on another node', { copy: 'kept' }, ['thin', 'pve3'], "the cluster's files"],
  ['a kept snapshot that pins an HA guest', { copy: 'kept', yaml: 'ha: { state: started }' }, undefined, 'the nodes'],
];
for (const [title, guest, short, asked] of checks)
  test(`asks ${asked} about ${title}`, async () => {
    const site = await ExpirySite.create({ 120: guest, 121: { storage: 'zfs' } });
    if (short !== undefined) site.setUsage(92, ...short);
    assert.deepEqual([await check(site), site.remaining], [asked, asked === 'the nodes' ? [] : [120]]);
  });

test('one guest is enough to make the check due', async () => {
  for (const due of [{ copy: 'expired', storage: 'zfs' }, { copy: 'kept' }] as const) {
    const site = await ExpirySite.create({ 120: due, 121: { copy: 'expired', on: 'pve3', copyFields: undeletable } });
    site.setUsage(92);
    site.setUsage(92, 'zfs', 'pve1');
    await check(site);
    assert.equal(site.remaining.includes(120), false);
  }
});

test('asks nothing while the service runs', async () => {
  assert.equal(await check(await ExpirySite.create({ 120: { copy: 'expired' } }), () => Promise.resolve(true)), 'nothing');
});

test('deletes nothing if the cluster cannot be read', async () => {
  const site = await ExpirySite.create({ 120: { copy: 'expired' } });
  site.harness.faults.arm({ host: 'pve1', times: 99, does: { kind: 'fails', as: 'unreachable', when: 'before' } });
  await site.harness.drive(expireCopiesIfDue(site.harness.runtime, isIdle));
  assert.deepEqual(site.remaining, [120]);
});

test('removes a deleted snapshot from the record of its guest only, and keeps a failed deletion there', async () => {
  const site = await ExpirySite.create({
    120: { copy: 'expired' },
    121: { copy: 'kept' },
    122: { copy: 'expired' },
    123: { copy: 'untimed' },
  });
  site.harness.world.guest(122).failingSnapshotOperations.set('snapshot-delete', 1);
  await expire(site);
  assert.deepEqual(
    [site.remaining, await listRecordedCopies(site)],
    [
      [121, 122, 123],
      ['121 kept', '122 undeletable', '123 kept'],
    ],
  );
});

test('keeps the record of a destroyed guest with the same title', async () => {
  const site = await ExpirySite.create({ 120: { copy: 'expired' } });
  const { files } = site.harness.disk;
  const file = JSON.parse(files.get('inventory/machines.json') ?? '') as { machines: readonly { copies: readonly object[] }[] };
  const [living = assert.fail()] = file.machines;
  const backups = living.copies.map((copy) => ({ ...copy, backup: { storage: 'nas', node: 'pve2', leftOut: [] } }));
  files.set('inventory/machines.json', JSON.stringify({ ...file, machines: [{ ...living, isGone: true, copies: backups }, living] }));
  await expire(site);
  assert.deepEqual([site.remaining, await listRecordedCopies(site)], [[], ['120 kept']]);
});

test('does not write the records if nothing was deleted', async () => {
  const site = await ExpirySite.create({ 120: { copy: 'kept' } });
  const before = site.harness.disk.files.get('inventory/machines.json');
  await expire(site);
  assert.equal(site.harness.disk.files.get('inventory/machines.json'), before);
});

const holder = { node: 'pve3', run: '20260301-0300-0001', bootId: 'b1', sinceMs: 0 };
for (const [title, lock, remaining] of [
  ['is unknown', unknownValue('no quorum'), [120]],
  ['belongs to a run', knownValue(holder), [120]],
  ['belongs to a drain', knownValue({ ...holder, manualNode: 'pve3' }), []],
] as const)
  test(`${remaining.length === 0 ? 'deletes' : 'keeps'} an expired snapshot while the cluster lock ${title}`, async () => {
    const site = await ExpirySite.create({ 120: { copy: 'expired' } });
    await expire(site, { lock });
    assert.deepEqual(site.remaining, remaining);
  });

test('stops before the next guest once the service has started', async () => {
  const site = await ExpirySite.create({ 120: { copy: 'expired' }, 121: { copy: 'expired' } });
  await expire(site, {}, () => Promise.resolve(site.remaining.length < 2));
  assert.deepEqual(site.remaining, [121]);
});

test('skips a guest in an open turn, one whose node is on hold, and a copy without a journal', async () => {
  const site = await ExpirySite.create(
    {
      120: { copy: 'expired' },
      121: { copy: 'expired', on: 'pve3' },
      122: { copy: 'expired', copyFields: { run: '20260101-0400-0001' } },
      123: { copy: 'expired' },
    },
    {},
    'nodes: { pve3: { hold: repairs } }',
  );
  await site.harness.record(...planTurns([120]));
  await expire(site);
  assert.deepEqual(site.remaining, [120, 121, 122]);
});

test('skips all guests if they cannot be listed', async () => {
  const site = await ExpirySite.create({ 120: { copy: 'expired' } });
  await expire(site, { guests: unknownValue('no quorum') });
  assert.deepEqual(site.remaining, [120]);
});

for (const [title, guest, waits] of [
  ['an expired snapshot', { copy: 'expired' }, true],
  ['a snapshot without a date', { copy: 'untimed' }, false],
  [
    'a destroyed guest',
    { copy: 'expired', record: { isGone: true }, copyFields: { backup: { storage: 'nas', node: 'pve2', leftOut: [] } } },
    false,
  ],
] as const)
  test(`${waits ? 'waits' : 'does not wait'} for another process's deletion because of ${title}`, async () => {
    const site = await ExpirySite.create({ 120: guest });
    await site.holdExpiryLock();
    await expire(site);
    assert.deepEqual([site.harness.elapsedMs > 30_000, site.remaining], [waits, [120]]);
  });
