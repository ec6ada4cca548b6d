import assert from 'node:assert/strict';
import { test } from 'node:test';
import { poolFaults } from '../../../../sim/faults/pool.ts';
import { GiB, MiB } from '../../../../sim/world/spec.ts';
import { buildThinGuest, PoolSite } from './pool-site.ts';

const patched = { isUp: true, hasDisks: true, isPatched: true, snapshots: 0 };
const untouched = { ...patched, isPatched: false };

function createSite(...[guests, settings, node, config = '']: Parameters<typeof PoolSite.create>): Promise<PoolSite> {
  return PoolSite.create(guests, settings, node, `keep_snapshot_days: 0\n${config}`);
}

for (const storage of ['thin', 'zfs'])
  test(`names a ${storage} pool that fills during a sound update once, rejects nothing, and catches up when it has room`, async () => {
    const site = await createSite({ 101: buildThinGuest('web', { storage }), 102: buildThinGuest('wiki', { storage }) });
    site.nights.breakAtNextUpgrade(101);
    site.atUpgrade(() => site.fillTo(100, storage));
    await site.nights.passNights(4);
    assert.deepEqual([site.describe(101), site.describe(102)], [{ ...patched, snapshots: 1 }, untouched], site.program.log);
    assert.match(await site.print('status'), new RegExp(`Storage ${storage} on pve1 is full, which is no fault of the update`));
    assert.doesNotMatch(await site.print('reject'), /libexpat1/);
    assert.equal(site.listAlarms().length, 1, site.listAlarms().join('\n'));
    site.fillTo(50, storage);
    site.nights.repair(101);
    await site.nights.passNights(3);
    assert.deepEqual([site.describe(101).isPatched, site.describe(102)], [true, patched], site.program.log);
    assert.doesNotMatch(await site.print('status'), /is full/);
  });

test('installs a fix on a later night if its download has met a full pool', async () => {
  const site = await createSite({ 101: buildThinGuest('web') });
  site.once(
    (event) => event.type === 'apt.started' && event.what === 'fetch',
    () => site.fillTo(100),
  );
  await site.nights.passNights();
  assert.match(site.program.log, /storage thin on pve1 is full, which is no fault of the update/);
  site.fillTo(50);
  await site.nights.passNights();
  assert.deepEqual(site.describe(101), patched, site.program.log);
});

test('keeps the advice for an upgrade that a full pool has interrupted', async () => {
  const site = await createSite({ 101: buildThinGuest('web') });
  site.once(
    (event) => event.type === 'apt.started' && event.what === 'upgrade',
    () => site.fillTo(100),
  );
  await site.nights.passNights();
  assert.deepEqual(site.program.world.guest(101).interruptions, []);
  assert.match(
    site.program.log,
    /is full, which is no fault of the update: .*No space left on device.*pct fstrim VMID; then .*dpkg --configure -a/,
  );
  assert.doesNotMatch(await site.print('reject'), /libexpat1/);
});

test('goes on with the guests on other storages, however many a pool has failed', async () => {
  const guests = {
    101: buildThinGuest('a', { storage: 'zfs' }),
    102: buildThinGuest('b'),
    103: buildThinGuest('c'),
    104: buildThinGuest('d', { storage: 'zfs' }),
  };
  const site = await createSite(guests, 'snapshot: true', {}, 'limits.guests_at_once: 2');
  site.once(
    ({ type }) => type === 'package.changed' && site.describe(102).isPatched && site.describe(103).isPatched,
    () => {
      site.inject(poolFaults.hasMetadataUsedTo('thin', 'pve1', 100));
      for (const vmid of [102, 103]) site.nights.setUnits(vmid, [], [`${site.program.world.guest(vmid).name}.service`]);
    },
  );
  await site.nights.passNights();
  assert.equal(site.program.log.match(/: failed.*the metadata of storage thin on pve1 is full/g)?.length, 2, site.program.log);
  assert.deepEqual(site.describe(104), patched);
});

test('starts no further guest on a failed pool, even if the check of free space is off', async () => {
  const site = await createSite(
    { 101: buildThinGuest('web'), 102: buildThinGuest('wiki') },
    'snapshot: false',
    {},
    'limits.pool_free_mib: 0',
  );
  site.nights.breakAtNextUpgrade(101);
  site.atUpgrade(() => site.inject(poolFaults.becomes('thin', 'pve1', 'unhealthy')));
  await site.nights.passNights();
  assert.deepEqual(site.describe(102), untouched);
  assert.match(site.program.log, /ct 102 \(wiki\): skipped: .*LVM reports storage thin on pve1 as metadata_read_only/);
});

test('keeps the snapshot of a guest that seems healthy in a full pool', async () => {
  const site = await createSite({ 101: buildThinGuest('web') });
  site.atUpgrade(() => site.fillTo(100));
  await site.nights.passNights(3);
  assert.deepEqual(site.describe(101), { ...patched, snapshots: 1 }, site.program.log);
  assert.match(site.program.log, /it may have lost writes, because storage thin on pve1 is full/);
  assert.doesNotMatch(await site.print('reject'), /libexpat1/);
  assert.equal(site.listAlarms().length, 1, site.listAlarms().join('\n'));
});

test('finds no fault with a pool that is always nearly full, if the owner has lowered the reserve for it', async () => {
  const node = { storageRoom: { zfs: { totalBytes: 100 * GiB, freeBytes: 100 * MiB } } };
  const site = await createSite({ 101: buildThinGuest('web', { storage: 'zfs' }) }, 'snapshot: true', node, 'limits.pool_free_mib: 0');
  await site.nights.passNights();
  assert.deepEqual([site.describe(101), site.listAlarms()], [patched, []], site.program.log);
});
