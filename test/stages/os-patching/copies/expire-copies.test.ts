/** `kept-snapshots.test.ts` has the whole runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readRecordsBeforeRun } from '../../../../src/engine/records/record-store.ts';
import { unknownValue } from '../../../../src/model/query-result.ts';
import type { RunEventPayload } from '../../../../src/model/run/event.ts';
import { CopyTracker } from '../../../../src/stages/os-patching/copies/copy-tracker.ts';
import {
  deleteTimedCopies,
  expireCopiesAfterRun,
  listGuestsInTurn,
  releaseSnapshotsBeforeMigration,
  releaseSnapshotsBeforePlanning,
  releaseSnapshotsOnPools,
} from '../../../../src/stages/os-patching/copies/expire-copies.ts';
import { findGuest } from '../../../../src/stages/os-patching/storage/read-pools.ts';
import { copyRun, ExpirySite, getTitle, planTurns } from './expiry-site.ts';

async function expire(site: ExpirySite): Promise<readonly number[]> {
  await site.refresh();
  await site.harness.drive(expireCopiesAfterRun([], site.harness.context));
  return site.remaining;
}

const countPoolReads = ({ harness }: ExpirySite): number => harness.countCommands(/lvs .*data_percent/);

test('deletes only the copies whose time is over', async () => {
  const site = await ExpirySite.create({
    120: { copy: 'expired' },
    121: { copy: 'kept' },
    122: { copy: 'saved' },
    123: { copy: 'untimed' },
    124: {},
  });
  assert.deepEqual(await expire(site), [121, 122, 123]);
});

test('reads a pool once for all of its guests, and not for what a rollback has saved', async () => {
  const site = await ExpirySite.create({ 120: { copy: 'kept' }, 121: { copy: 'kept' }, 122: { copy: 'saved', on: 'pve3' } });
  await expire(site);
  assert.deepEqual([countPoolReads(site), site.harness.countCommands(/^pve3|snapshot/)], [1, 0]);
});

test('deletes the kept snapshots on a pool that runs short, and nothing else', async () => {
  const site = await ExpirySite.create({
    120: { copy: 'kept' },
    121: { copy: 'saved' },
    122: { copy: 'kept', on: 'pve3' },
    123: { copy: 'kept', storage: 'zfs' },
    124: { copy: 'kept', yaml: "config: { mp0: 'zfs:subvol-124-disk-1,mp=/srv,size=1G' }" },
  });
  site.setUsage(92);
  assert.deepEqual(await expire(site), [121, 122, 123]);
});

test('stops deleting once the pool has room again', async () => {
  const site = await ExpirySite.create({ 120: { copy: 'kept' }, 121: { copy: 'kept' } });
  site.setUsage(92);
  site.harness.beforeCommand(/delsnapshot/, () => site.setUsage(50));
  assert.deepEqual(await expire(site), [121]);
});

test('deletes a snapshot that would keep the HA manager from moving its guest', async () => {
  assert.deepEqual(await expire(await ExpirySite.create({ 120: { copy: 'kept', yaml: 'ha: { state: started }' } })), []);
});

test('lets a date wait while a backup runs on the same node', async () => {
  const site = await ExpirySite.create({ 120: { copy: 'expired' }, 121: { copy: 'expired', on: 'pve3' } });
  const { world } = site.harness;
  world.tasks.start(world.node('pve2'), 'vzdump', '102');
  world.tasks.start(world.node('pve3'), 'qmigrate', '103');
  assert.deepEqual(await expire(site), [120]);
});

test('leaves the guests of a node alone that is on hold or does not answer', async () => {
  const guests = { 120: { copy: 'expired' }, 121: { copy: 'expired', on: 'pve3' }, 122: { copy: 'expired', on: 'pve1' } } as const;
  const site = await ExpirySite.create(guests, {}, 'nodes: { pve2: { hold: repairs }, pve3: { login: refused } }');
  assert.deepEqual([await expire(site), site.harness.countCommands(/^pve[23]/)], [[120, 121], 0]);
});

test('leaves a guest alone that has only the VMID of a destroyed one', async () => {
  assert.deepEqual(await expire(await ExpirySite.create({ 120: { copy: 'expired', record: { isGone: true } } })), [120]);
});

test('leaves a guest alone whose turn has begun and not ended', async () => {
  const site = await ExpirySite.create({ 120: { copy: 'expired' }, 121: { copy: 'expired' } });
  await site.harness.record(...planTurns([120, 121], [120]));
  assert.deepEqual(await expire(site), [120]);
});

test('covers a snapshot that has got its date in this run', async () => {
  const site = await ExpirySite.create({ 120: { copy: 'untimed' }, 121: { copy: 'untimed' } });
  const copy = { run: copyRun, atMs: 1, name: `proxroll-${copyRun}`, state: 'kept' } as const;
  await site.harness.record(
    { type: 'copy.checked', subject: getTitle(120), copy: { ...copy, retention: { reason: 'verified-update', untilMs: 2 } } },
    { type: 'copy.checked', subject: getTitle(121), copy },
  );
  assert.deepEqual(await expire(site), [121]);
});

test('lists the open turns of unfinished runs, and all guests of a rollback that has been planned', async () => {
  const site = await ExpirySite.create({ 120: {} });
  const { harness } = site;
  const done = { type: 'node.done', machine: getTitle(122), stage: 'guests', packages: 1, rebooted: false, left: [] } as const;
  await site.addRun('20260226-0400-0001', [...planTurns([120, 121, 122], [120, 122]), done]);
  await site.addRun('20260227-0400-0001', planTurns([123], []), { manualNode: 'pve2' });
  await harness.record(...planTurns([124]));
  const list = (current?: ReturnType<typeof harness.context.state>) =>
    harness.drive(listGuestsInTurn(harness.runtime.ports.store, current));
  const expected = ['ct 120 (app120)', 'ct 123 (app123)', 'ct 124 (app124)'];
  assert.deepEqual([await list(), await list(harness.context.state())], [expected, expected]);
  await harness.record({ type: 'run.finished', patched: [], left: [] });
  assert.deepEqual(await list(), expected.slice(0, 2));
});

test('says whether any of the copies is gone', async () => {
  const { harness } = await ExpirySite.create({ 120: { copy: 'kept' } });
  const guest = findGuest(harness.context.getClusterState(), 120) ?? assert.fail();
  const tracker = await harness.drive(CopyTracker.open(getTitle(120), harness.context));
  const copies = tracker.list();
  const remove = (named = copies) => harness.drive(deleteTimedCopies({ guest, tracker }, named));
  assert.deepEqual([await remove([]), harness.commands], [false, []]);
  harness.world.guest(120).lock = 'backup';
  assert.equal(await remove(), false);
  harness.world.guest(120).lock = undefined;
  assert.equal(await remove(), true);
});

async function createShortSite(began: Partial<RunEventPayload<'run.began'>> = {}): Promise<ExpirySite> {
  const site = await ExpirySite.create({ 120: { copy: 'kept' }, 121: { copy: 'expired', on: 'pve3' } }, { began });
  site.setUsage(92);
  await site.refresh();
  return site;
}

/** Returns the seconds that it took. */
async function releaseBeforePlanning({ harness }: ExpirySite): Promise<number> {
  const beganMs = harness.elapsedMs;
  await harness.drive(releaseSnapshotsBeforePlanning(harness.context));
  return (harness.elapsedMs - beganMs) / 1000;
}

for (const [title, began, remaining] of [
  ['a run without a confirmed plan', {}, [121]],
  ['a timer run with an approval', { approved: 'abc', trigger: 'timer' }, [121]],
  ['a run whose plan a person has confirmed', { approved: 'abc' }, [120, 121]],
  ['a drain', { manualNode: 'pve2' }, [120, 121]],
] as const)
  test(`${title} ${remaining.length === 1 ? 'frees' : 'does not free'} a pool before it plans`, async () => {
    const site = await createShortSite(began);
    await releaseBeforePlanning(site);
    assert.deepEqual(site.remaining, remaining);
  });

test('plans with the space that the storage reports after the deletion', async () => {
  const site = await createShortSite();
  const { harness } = site;
  harness.beforeCommand(/delsnapshot/, () => site.setUsage(50));
  assert.ok((await releaseBeforePlanning(site)) > 20);
  const { config } = findGuest(harness.context.getClusterState(), 120) ?? assert.fail();
  assert.deepEqual(config.known && (config.value.snapshots ?? []), []);
});

test('neither waits nor reads the cluster again if no snapshot is in the way', async () => {
  const site = await ExpirySite.create({ 120: { copy: 'kept' }, 121: { copy: 'saved' } });
  const before = site.harness.context.getClusterState();
  assert.ok((await releaseBeforePlanning(site)) < 10);
  assert.equal(site.harness.context.getClusterState(), before);
});

test('does not plan with the lock of a deletion between runs that has ended since', async () => {
  const site = await ExpirySite.create({ 120: { copy: 'kept', yaml: 'lock: snapshot-delete' } });
  site.harness.world.guest(120).lock = undefined;
  await site.harness.advance(20_000);
  await releaseBeforePlanning(site);
  assert.equal(findGuest(site.harness.context.getClusterState(), 120)?.lock, undefined);
});

test('waits for a deletion between runs only if there are timed snapshots', async () => {
  const waitWith = async (guests: Parameters<typeof ExpirySite.create>[0]): Promise<boolean> => {
    const site = await ExpirySite.create(guests);
    await site.holdExpiryLock();
    return (await releaseBeforePlanning(site)) > 30;
  };
  const deleted = await ExpirySite.create({ 120: { copy: 'kept' } });
  deleted.harness.world.guest(120).snapshots = [];
  await deleted.refresh();
  await deleted.holdExpiryLock();
  assert.deepEqual(
    [
      await waitWith({ 120: { copy: 'kept' }, 121: {} }),
      await waitWith({ 120: { copy: 'untimed' } }),
      await releaseBeforePlanning(deleted),
    ],
    [true, false, 0],
  );
});

test('frees the pools of a guest that would be skipped, also of its own snapshot, and waits for the space', async () => {
  const site = await ExpirySite.create({
    120: { copy: 'kept' },
    121: { copy: 'kept', yaml: "config: { mp0: 'zfs:subvol-121-disk-1,mp=/srv,size=1G' }" },
    122: { copy: 'kept' },
    123: { copy: 'saved' },
    124: { copy: 'kept', on: 'pve3' },
    125: { copy: 'kept', storage: 'zfs' },
  });
  const { harness } = site;
  await harness.record(...planTurns([120, 122]));
  const release = () => harness.drive(releaseSnapshotsOnPools(getTitle(120), 120, harness.context));
  let deletedAtMs = 0;
  harness.beforeCommand(/delsnapshot 121/, () => (deletedAtMs = harness.elapsedMs));
  assert.deepEqual([await release(), site.remaining], [true, [122, 123, 124, 125]]);
  assert.ok(harness.elapsedMs - deletedAtMs > 20_000);
  assert.equal(await release(), false);
  assert.equal(await harness.drive(releaseSnapshotsOnPools(getTitle(125), 125, harness.context)), true);
});

test('frees a shared pool on all nodes, and none for a guest that is gone', async () => {
  const site = await ExpirySite.create({ 120: { storage: 'shared' }, 121: { copy: 'kept', storage: 'shared', on: 'pve3' } });
  const release = (vmid: number) => site.harness.drive(releaseSnapshotsOnPools(getTitle(vmid), vmid, site.harness.context));
  assert.deepEqual([await release(999), await release(120), site.remaining], [false, true, []]);
});

test('deletes a kept snapshot before a migration only if it would prevent that', async () => {
  const site = await ExpirySite.create({
    119: { copy: 'untimed' },
    120: { copy: 'kept' },
    121: { copy: 'kept' },
    122: { copy: 'kept', storage: 'shared' },
    123: { copy: 'saved' },
    124: { copy: 'kept', record: { isGone: true } },
  });
  for (const vmid of [121, 122, 123, 124, 999]) await site.harness.drive(releaseSnapshotsBeforeMigration(vmid, site.harness.context));
  assert.deepEqual(site.remaining, [119, 120, 122, 123, 124]);
});

test('deletes an expired snapshot beside a copy without a date', async () => {
  const name = `proxroll-${copyRun}`;
  const backup = {
    run: copyRun,
    atMs: 1,
    name: 'nas:backup/a',
    state: 'kept',
    backup: { storage: 'nas', node: 'pve2', leftOut: [] },
  } as const;
  const snapshot = { run: copyRun, atMs: 1, name, state: 'kept', retention: { reason: 'verified-update', untilMs: 2 } } as const;
  assert.deepEqual(await expire(await ExpirySite.create({ 120: { copy: 'expired', record: { copies: [backup, snapshot] } } })), []);
});

test('deletes nothing if the guests cannot be listed', async () => {
  const site = await ExpirySite.create({ 120: { copy: 'expired' } });
  const { context } = site.harness;
  const cluster = { ...context.getClusterState(), guests: unknownValue('no quorum') };
  await site.harness.drive(expireCopiesAfterRun([], { ...context, getClusterState: () => cluster }));
  assert.deepEqual(site.remaining, [120]);
});

test('reads no other run if no copy has a date', async () => {
  const { harness } = await ExpirySite.create({ 120: { copy: 'untimed' }, 121: { copy: 'expired', record: { isGone: true } } });
  await harness.drive(readRecordsBeforeRun(harness.context));
  const ports = {
    ...harness.runtime.ports,
    store: new Proxy(harness.runtime.ports.store, { get: () => assert.fail('the state folder is read') }),
  };
  await harness.drive(expireCopiesAfterRun([], { ...harness.context, runtime: { ...harness.runtime, ports } }));
});
