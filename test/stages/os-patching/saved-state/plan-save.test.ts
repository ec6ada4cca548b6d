import assert from 'node:assert/strict';
import { test } from 'node:test';
import { poolFaults } from '../../../../sim/faults/pool.ts';
import type { RollbackSave } from '../../../../src/model/plan/rollback-save.ts';
import { unknownValue } from '../../../../src/model/query-result.ts';
import { planRollbackSave, predictRollbackSave } from '../../../../src/stages/os-patching/saved-state/plan-save.ts';
import type { GuestTurn } from '../guest-turn.ts';
import { createStoredGuest, declareVolumeChain, failCommand, getShop, injectFault, type StoredGuestOptions } from './stored-guest.ts';

type Settings = Parameters<typeof planRollbackSave>[1];

const toUsb: Settings = { backup: 'usb' };
const withoutBackup: Settings = { backup: false };
const completeBackup = { kind: 'backup', storage: 'usb', leftOut: [] };

function plan({ harness }: GuestTurn, settings = toUsb, decide = planRollbackSave): Promise<RollbackSave> {
  const cluster = harness.context.getClusterState();
  return harness.drive(decide(getShop(cluster), settings, cluster, harness.runtime));
}

/** Only a backup can save a guest before a restore. */
function planBeforeRestore(turn: GuestTurn, settings = toUsb): Promise<RollbackSave> {
  return plan(turn, settings, (...facts) => planRollbackSave(facts[0], facts[1], facts[2], facts[3], 'usb:backup/vzdump-lxc-120.tar.zst'));
}

function getObstacle(save: RollbackSave): string {
  return save.kind === 'none' ? save.why : assert.fail(`it is saved in a ${save.kind}`);
}

test('saves a guest on LVM-thin in a second snapshot, although it has a backup storage', async () => {
  const turn = await createStoredGuest();
  assert.deepEqual([await plan(turn), await plan(turn, toUsb, predictRollbackSave)], [{ kind: 'snapshot' }, { kind: 'snapshot' }]);
});

test('saves a guest on ZFS and LVM-thin only if it has a backup storage', async () => {
  const turn = await createStoredGuest({ disk: 'zfs', guestYaml: "config: { mp0: 'thin:vm-120-disk-1,mp=/srv,backup=1,size=1G' }" });
  assert.deepEqual(await plan(turn, toUsb, predictRollbackSave), completeBackup);
  assert.deepEqual(await plan(turn, withoutBackup), {
    kind: 'none',
    why: 'storage zfs cannot roll back past a second snapshot and the guest has no backup setting',
    remedy: 'name a storage in its setting backup',
  });
});

test('estimates a backup from the data on ZFS, at 200 MiB per second', async () => {
  const turn = await createStoredGuest({ kind: 'qemu', disk: 'zfs', guestYaml: 'disk: 32GiB, thick-data: 20GiB' });
  assert.deepEqual(await planBeforeRestore(turn), { ...completeBackup, usuallyS: 103 });
});

test('falls back to a backup, with a rough estimate, if a thin pool has no room for a second snapshot', async () => {
  const turn = await createStoredGuest();
  injectFault(turn, poolFaults.isUsedTo('thin', 'pve2', 100));
  // The volume has 2 GiB of its pool.
  assert.deepEqual(await plan(turn), { ...completeBackup, roughlyS: 11 });
  assert.match(getObstacle(await plan(turn, withoutBackup)), /^storage thin on pve2 has no space for a second snapshot/);
});

test('takes no second snapshot on a volume chain, but ignores the chains of other storages', async () => {
  const planWithChain = async (storage: string): Promise<RollbackSave> => {
    const turn = await createStoredGuest({ kind: 'qemu', disk: 'files' });
    declareVolumeChain(turn, storage);
    return plan(turn);
  };
  assert.deepEqual([await planWithChain('files'), await planWithChain('usb')], [{ ...completeBackup, roughlyS: 11 }, { kind: 'snapshot' }]);
});

test('takes no second snapshot if the settings of the storages are unknown', async () => {
  const turn = await createStoredGuest();
  failCommand(turn, 'storage.cfg');
  assert.match(getObstacle(await plan(turn, withoutBackup)), /^the settings of storage thin cannot be read/);
});

test('takes no second snapshot on a storage that the node does not list', async () => {
  const { harness } = await createStoredGuest();
  const cluster = { ...harness.context.getClusterState(), storages: unknownValue('no answer') };
  assert.deepEqual(await harness.drive(planRollbackSave(getShop(cluster), toUsb, cluster, harness.runtime)), {
    kind: 'none',
    why: 'pve2 has no storage usb for its backup',
    remedy: 'name another storage in the setting backup',
  });
});

const obstacles: readonly (readonly [string, StoredGuestOptions, RegExp])[] = [
  ['exists only on other nodes', { usbYaml: 'nodes: [pve1, pve3]' }, /^pve2 has no storage usb/],
  ['is served by the guest', { usbType: 'nfs', usbYaml: 'server: shop' }, /^it serves its own backup storage usb$/],
  [
    'has the address of the guest, with no backup job',
    { usbType: 'nfs', usbYaml: 'served-by: 120', settingsYaml: 'backup: usb' },
    /^it serves its own backup storage usb$/,
  ],
  ['is nearly full', { usbYaml: 'total: 100GiB, used: 102300MiB' }, /^storage usb on pve2 has 100 MiB free/],
  ['allows no protected backup', { usbYaml: 'max-protected-backups: 0' }, /no further protected backup/],
];
for (const [title, options, expected] of obstacles)
  test(`cannot save a guest whose backup storage ${title}`, async () => {
    assert.match(getObstacle(await planBeforeRestore(await createStoredGuest({ disk: 'zfs', ...options }))), expected);
  });

for (const [command, expected] of [
  ['usb', /^storage usb cannot be read: .*I\/O error/],
  ['vzdump.conf', /^the settings of vzdump cannot be read: /],
] as const)
  test(`promises no backup if ${command} cannot be read`, async () => {
    const turn = await createStoredGuest({ disk: 'zfs' });
    failCommand(turn, command);
    assert.match(getObstacle(await planBeforeRestore(turn)), expected);
  });

test('lists what the rollback resets and the backup lacks, which excludes bind mounts', async () => {
  const mounts =
    "mp0: '/tank/films,mp=/films', mp1: 'zfs:subvol-120-disk-1,mp=/srv,size=1G', lxc.mount.entry: '/tank/music srv/music none bind'";
  const turn = await createStoredGuest({ disk: 'zfs', guestYaml: `config: { ${mounts} }` });
  turn.harness.world.node('pve2').files.set('/etc/vzdump.conf', 'exclude-path: /var/lib/docker\n');
  const save = await planBeforeRestore(turn);
  assert.deepEqual(save.kind === 'backup' && save.leftOut, ['/var/lib/docker (vzdump.conf)', 'mp1 (no backup=1)']);
});
