import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GiB, MiB, type NodeSpec } from '../../../../sim/world/spec.ts';
import { asVm, buildThinGuest, PoolSite, update } from './pool-site.ts';

const storageRoom = { thin: { totalBytes: 100 * GiB, freeBytes: 15 * GiB } };
const aboveThreshold: NodeSpec = { storageRoom, thinThreshold: 80 };

function describeProtection(site: PoolSite): object {
  const snapshots = site.program.world.guest(101).snapshotTakenAtMs.size;
  return { isPatched: site.describe(101).isPatched, snapshots, hasBackup: site.program.log.includes('usb:backup/') };
}

const backedUp = { isPatched: true, snapshots: 0, hasBackup: true };
const snapshotted = { isPatched: true, snapshots: 1, hasBackup: false };

for (const [title, spec, settings, node, expected] of [
  ['backs a container up above the threshold', {}, 'snapshot: true, backup: usb', aboveThreshold, backedUp],
  ['backs a container up above the threshold if it never gets a snapshot', {}, 'snapshot: false, backup: usb', aboveThreshold, backedUp],
  ['backs a VM up above the threshold', asVm, 'snapshot: true, backup: usb', aboveThreshold, backedUp],
  [
    "obeys the threshold of the pool's profile",
    {},
    'snapshot: true, backup: usb',
    { storageRoom, thinProfileThreshold: { thin: 80 } },
    backedUp,
  ],
  ['takes a snapshot below the threshold', {}, 'snapshot: true, backup: usb', { storageRoom, thinThreshold: 90 }, snapshotted],
  ['skips a guest that needs its snapshot', {}, 'snapshot: true', aboveThreshold, { isPatched: false, snapshots: 0, hasBackup: false }],
] as const)
  test(`${title}, as its plan and rehearsal say`, async () => {
    const site = await PoolSite.create({ 101: buildThinGuest('web', spec) }, settings, node);
    const [plan, rehearsal] = [await site.print('plan'), await site.print('rehearse')];
    assert.equal(
      plan.includes("has reached LVM's threshold of 80 %"),
      settings.includes('snapshot: true') && expected !== snapshotted,
      plan,
    );
    assert.equal(plan.includes('the backup freezes it'), expected === backedUp && spec !== asVm, plan);
    assert.doesNotMatch(rehearsal, /differ|would fail/);
    await site.nights.passNights();
    assert.deepEqual(describeProtection(site), expected, site.program.log);
  });

test('backs a guest up on the next night if its pool has passed the threshold since the plan', async () => {
  const site = await PoolSite.create({ 101: buildThinGuest('web') }, 'snapshot: true, backup: usb', { thinThreshold: 80 });
  site.once(
    (event) => event.type === 'apt.started' && event.what === 'fetch',
    () => site.fillTo(85),
  );
  await site.nights.passNights(2);
  assert.deepEqual([describeProtection(site), site.describe(101).isUp], [backedUp, true], site.program.log);
  assert.match(site.program.log, /ct 101 \(web\): skipped: .* has reached LVM's threshold/);
});

test('backs a VM up whose thick zvol has room for its snapshot, but not for a rollback of its update', async () => {
  const guest = buildThinGuest(
    'web',
    { ...asVm, storage: 'zfs', diskBytes: 32 * GiB, thickDataBytes: 20 * GiB },
    { pending: [{ ...update, bytes: 800 * MiB }] },
  );
  const site = await PoolSite.create({ 101: guest }, 'snapshot: true, backup: usb', {
    storageRoom: { zfs: { totalBytes: 400 * GiB, freeBytes: 22 * GiB } },
  });
  await site.nights.passNights();
  assert.deepEqual(describeProtection(site), backedUp, site.program.log);
});
