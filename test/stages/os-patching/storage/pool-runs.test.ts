/** Whole runs in which a pool keeps a rollback from beginning or from ending. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { poolFaults } from '../../../../sim/faults/pool.ts';
import { GiB, MiB } from '../../../../sim/world/spec.ts';
import { asVm, buildThinGuest, PoolSite, update } from './pool-site.ts';

/** Only a rollback stops such a guest. */
const withoutRestart = 'snapshot: true, reboot: never';
const leftRunning = { isUp: true, hasDisks: true, isPatched: true, snapshots: 1 };
const rolledBack = { isUp: true, hasDisks: true, isPatched: false, snapshots: 0 };

async function createBreakingSite(...args: Parameters<typeof PoolSite.create>): Promise<PoolSite> {
  const site = await PoolSite.create(...args);
  site.nights.breakAtNextUpgrade(101);
  return site;
}

for (const [title, spec] of [
  ['a container', {}],
  ['a VM', asVm],
] as const)
  test(`does not stop ${title} for a rollback above LVM's threshold`, async () => {
    const site = await createBreakingSite({ 101: buildThinGuest('web', spec) }, withoutRestart, { thinThreshold: 80 });
    site.atUpgrade(() => site.fillTo(82));
    await site.nights.passNights();
    assert.deepEqual([site.describe(101), site.program.world.guest(101).interruptions], [leftRunning, []]);
    assert.match(
      await site.print('status', '--verbose'),
      /was not rolled back automatically.*thin pool pve\/thin .* has reached LVM's threshold/,
    );
  });

test('starts a guest again whose pool has passed the threshold during its shutdown', async () => {
  const site = await createBreakingSite({ 101: buildThinGuest('web') }, withoutRestart, { thinThreshold: 80 });
  site.once(
    ({ type }) => type === 'guest.stopped',
    () => site.fillTo(82),
  );
  await site.nights.passNights();
  assert.deepEqual(site.describe(101), leftRunning, site.program.log);
});

test('does not stop a VM whose thick zvol has written more than its pool has free', async () => {
  const guest = buildThinGuest(
    'web',
    { ...asVm, storage: 'zfs', diskBytes: 32 * GiB, thickDataBytes: 20 * GiB },
    { pending: [{ ...update, bytes: 800 * MiB }] },
  );
  const site = await createBreakingSite({ 101: guest }, withoutRestart);
  site.atUpgrade(() => site.fillTo(99.8, 'zfs'));
  await site.nights.passNights();
  assert.deepEqual([site.describe(101), site.program.world.guest(101).interruptions], [leftRunning, []]);
  assert.match(site.program.log, /storage zfs on pve1 has \S+ \w+ free, and the rollback needs 2\.6 GiB/);
});

for (const [addition, advice] of [
  ['bookmark', /zfs destroy '?zfs\/subvol-101-disk-0#sync_1/],
  ['held-snapshot', /zfs release sync zfs\/subvol-101-disk-0@sync_1/],
  ['cloned-snapshot', /zfs destroy zfs\/subvol-101-disk-0@sync_1/],
] as const)
  test(`leaves a container with a newer ${addition} running, and says how to roll it back`, async () => {
    const site = await createBreakingSite({ 101: buildThinGuest('web', { storage: 'zfs' }) }, withoutRestart);
    site.atUpgrade(() => site.inject(poolFaults.addsToZfs(101, addition)));
    await site.nights.passNights();
    assert.deepEqual([site.describe(101), site.program.world.guest(101).interruptions], [leftRunning, []]);
    assert.match((await site.program.calls(['rollback', 'web', '--dry-run'])).err, advice);
  });

test('rolls back past a bookmark of its own snapshot', async () => {
  const site = await createBreakingSite({ 101: buildThinGuest('web', { storage: 'zfs' }) });
  site.atUpgrade(() => site.inject(poolFaults.addsToZfs(101, 'bookmark-of-latest')));
  await site.nights.passNights();
  // The save needs that snapshot.
  assert.deepEqual(site.describe(101), { ...rolledBack, snapshots: 1 }, site.program.log);
  assert.match(site.program.log, /was rolled back to its snapshot and works again/);
});

test('offers what a rollback has saved for longer than a week', async () => {
  const site = await createBreakingSite({ 101: buildThinGuest('web') });
  await site.nights.passNights(9);
  assert.match(await site.print('status', '--verbose'), /lvcreate -kn -prw -n saved-101-rootfs/);
  assert.equal(site.describe(101).snapshots, 1);
});

async function createSiteWithMissingDisk(spec = {}): Promise<PoolSite> {
  const site = await createBreakingSite({ 101: buildThinGuest('web', spec) });
  site.atDiskRemoval(() => site.fillTo(100));
  await site.nights.passNights();
  assert.deepEqual([site.describe(101).hasDisks, site.describe(101).snapshots], [false, 2], site.program.log);
  return site;
}

test('prints the command that recreates a missing disk for as long as the pool is full, and then does it itself', async () => {
  const site = await createSiteWithMissingDisk();
  await site.nights.passNights(10);
  assert.match(
    await site.print('status', '--verbose'),
    /lvcreate -kn -n vm-101-disk-0 -s pve\/snap_vm-101-disk-0_(proxroll-\S+) && pct unlock 101 .*pct rollback 101 \1/,
  );
  assert.equal(site.listAlarms().length, 2, site.listAlarms().join('\n'));
  site.fillTo(50);
  await site.nights.passNights();
  assert.deepEqual(site.describe(101), { ...rolledBack, snapshots: 2 }, site.program.log);
  await site.nights.passNights(2);
  assert.match(await site.print('status', '--verbose'), /ct 101 \(web\): update failed/);
  assert.equal(site.describe(101).isPatched, false);
});

test('never deletes the only copy of a disk, even if the guest is unlocked and accepted', async () => {
  const site = await createSiteWithMissingDisk();
  await site.nights.passNights();
  assert.match(await site.print('changes'), /not before the guest runs, because .* the only copy of its disk/);
  site.program.world.guest(101).lock = undefined;
  await site.print('updates', '101', '--accept');
  await site.nights.passNights(3);
  assert.equal(site.describe(101).snapshots, 2);
  assert.match(site.program.log, /a rollback has removed pve\/vm-101-disk-0, so do not delete any of its snapshots.* lvcreate -kn /);
});

test('leaves a guest with a missing disk alone while it has the lock of another task', async () => {
  const site = await createSiteWithMissingDisk();
  site.program.world.guest(101).lock = 'migrate';
  site.fillTo(50);
  await site.nights.passNights();
  assert.deepEqual([site.describe(101).hasDisks, site.program.world.guest(101).lock], [false, 'migrate']);
});

test('hands a guest back to HA once a later run has completed its rollback', async () => {
  const site = await createSiteWithMissingDisk({ ha: { state: 'started' } });
  site.fillTo(50);
  await site.nights.passNights();
  const { world } = site.program;
  assert.deepEqual([site.describe(101).isUp, world.ha.manages(world.guest(101))], [true, true], site.program.log);
});

test('completes the rollback of a guest that its owner has unlocked', async () => {
  const site = await createSiteWithMissingDisk();
  site.program.world.guest(101).lock = undefined;
  site.fillTo(50);
  await site.nights.passNights();
  assert.deepEqual(site.describe(101), { ...rolledBack, snapshots: 2 }, site.program.log);
});

test('tries again if the rollback fails after a later run has recreated the disk', async () => {
  const site = await createSiteWithMissingDisk();
  site.program.world.guest(101).failingSnapshotOperations.set('rollback', 1);
  site.fillTo(50);
  await site.nights.passNights();
  assert.deepEqual([site.describe(101).hasDisks, site.describe(101).isUp], [true, false], site.program.log);
  await site.nights.passNights();
  assert.deepEqual(site.describe(101), { ...rolledBack, snapshots: 2 }, site.program.log);
});
