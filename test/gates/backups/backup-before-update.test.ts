import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseGuestConfig } from '../../../src/clients/proxmox/guests/guest-config.ts';
import {
  chooseBackupMode,
  findBackupSpaceShortage,
  findRecentBackup,
  findUnusableBackupStorage,
  hasAmpleBackupSpace,
  predictBackup,
  sumBackedUpBytes,
  findProtectionShortage,
} from '../../../src/gates/backups/backup-before-update.ts';
import type { StorageFacts } from '../../../src/model/cluster/cluster-state.ts';
import type { BackupVolume } from '../../../src/model/guests/backup.ts';
import type { GuestKind } from '../../../src/model/guests/guest.ts';
import { isGatedStep } from '../../../src/model/plan/step-disruption.ts';
import { gib } from '../../../src/model/text/format.ts';
import { guest, node } from '../../builders/cluster.ts';
import { buildMachineStep } from '../../builders/plans.ts';
import { unknownValue } from '../../../src/model/query-result.ts';
import { withPlainText } from '../../support/plain-text.ts';

const row = (storage: string, plugin: string, more: Partial<StorageFacts> = {}): StorageFacts => ({
  ...{ node: 'pve1', storage, plugin, shared: false, available: true, content: ['backup'] },
  ...more,
});
const withFree = (freeGib: number, plugin = 'dir') => row('usb', plugin, { capacity: { totalBytes: 99 * gib, freeBytes: freeGib * gib } });
const storages = [row('zfs', 'zfspool'), row('nfs', 'nfs'), row('btrfs', 'btrfs'), row('nfs', 'zfspool', { node: 'pve2' })];
const root = 'rootfs: zfs:subvol-101-disk-0,size=8G';

const predictions: readonly (readonly [string, GuestKind, readonly string[], object])[] = [
  ['a bind mount is left out, even with backup=1', 'lxc', [root, 'mp0: /srv,mp=/a,backup=1'], { leftOut: ['mp0 (/srv)'] }],
  ['a mount point needs backup=1', 'lxc', [root, 'mp0: nfs:101/a.raw,mp=/a'], { leftOut: ['mp0 (no backup=1)'] }],
  ['a raw mount entry is left out', 'lxc', [root, 'lxc.mount.entry: /srv/a a none bind 0 0'], { leftOut: ['/srv/a'] }],
  ['a device is no data', 'lxc', [root, 'lxc.mount.entry: /dev/dri dev/dri none bind 0 0'], { leftOut: [] }],
  ['a passed-through device is no data', 'lxc', [root, 'dev0: /srv/render'], { leftOut: [] }],
  ['a mapped device is no data', 'qemu', ['hostpci0: mapping=gpu'], { leftOut: [] }],
  ['an installation image is no data', 'qemu', ['ide2: nfs:iso/a.iso,media=cdrom,backup=0'], { leftOut: [] }],
  ['a detached volume does not count', 'lxc', [root, 'unused0: nfs:101/a.raw'], { leftOut: [] }],
  ['two volumes freeze it for a moment', 'lxc', [root, 'mp0: btrfs:101/a.raw,mp=/a,backup=1'], { leftOut: [], freeze: 'moment' }],
  ['a volume without snapshots freezes it', 'lxc', [root, 'mp0: nfs:101/a.raw,mp=/a,backup=1'], { leftOut: [], freeze: 'copy' }],
  [
    'a VM loses only disks with backup=0, and is never frozen',
    'qemu',
    ['scsi0: nfs:101/a.raw', 'scsi1: nfs:101/b.raw,backup=0', 'ide2: nfs:iso/a.iso,media=cdrom', 'virtiofs0: films'],
    { leftOut: ['scsi1 (backup=0)', 'virtiofs0 (films)'] },
  ],
];
for (const [title, kind, lines, expected] of predictions)
  test(`prediction: ${title}`, () => {
    assert.deepEqual(predictBackup({ kind, node: 'pve1' }, parseGuestConfig(kind, lines), 'usb', storages), {
      storage: 'usb',
      ...expected,
    });
  });

test('refuses a storage that is missing, offline or not for backups', () => {
  const explain = (found: StorageFacts | undefined) => findUnusableBackupStorage('usb', 'pve1', found)?.why;
  assert.equal(explain(undefined), 'pve1 has no storage usb for its backup');
  assert.equal(explain(row('usb', 'dir', { content: ['iso'] })), 'storage usb does not accept backups');
  assert.equal(explain(row('usb', 'dir', { available: false })), 'its backup storage usb is offline on pve1');
  assert.equal(explain(row('usb', 'dir')), undefined);
});

const takenAtMs = Date.UTC(2026, 11, 25);
const backup = (hours: number, more: Partial<BackupVolume> = {}): BackupVolume => ({
  ...{ vmid: 101, kind: 'qemu', atMs: takenAtMs - hours * 3_600_000, volume: `usb:${hours}h`, isProtected: false },
  ...more,
});

test("needs room for the guest's last backup above the reserve", () => {
  const existing = [backup(30, { bytes: 4 * gib }), backup(90, { bytes: 9 * gib })];
  assert.equal(findBackupSpaceShortage(withFree(5), existing, gib), undefined);
  assert.match(findBackupSpaceShortage(withFree(4), existing, gib)?.why ?? '', /^storage usb on pve1 has 4.* free, .* needs 5/);
  assert.equal(findBackupSpaceShortage(withFree(1, 'pbs'), existing, gib), undefined);
  assert.notEqual(findBackupSpaceShortage(withFree(0), [], 0), undefined);
});

test('space is ample only if disks of known size would fit whole', () => {
  const config = parseGuestConfig('lxc', [root, 'mp0: /srv,mp=/a']);
  assert.equal(hasAmpleBackupSpace(withFree(9), config, gib), true);
  assert.equal(hasAmpleBackupSpace(withFree(8), config, gib), false);
  assert.equal(hasAmpleBackupSpace(withFree(90), parseGuestConfig('lxc', ['rootfs: zfs:subvol-101-disk-0']), gib), false);
});

test('a backup is recent for a day, or as long as backups.newest says', () => {
  const find = (existing: readonly BackupVolume[], newest = 'any', vm = guest(101)) =>
    findRecentBackup(vm, existing, { nodes: [node('pve1')], takenAtMs }, { backups: { newest } })?.volume;
  assert.equal(find([backup(24), backup(50)]), 'usb:24h');
  assert.equal(find([backup(25)]), undefined);
  assert.equal(find([backup(25)], '2d'), 'usb:25h');
  assert.equal(find([backup(3)], '2h'), undefined);
  assert.equal(find([backup(-1), backup(2, { kind: 'lxc' }), backup(3)]), 'usb:3h');
  assert.equal(find([backup(3)], 'any', guest(101, { configFacts: { createdAtMs: takenAtMs } })), undefined);
});

test('a corrupt backup is not a recent one', () => {
  const existing = [backup(1, { isCorrupt: true }), backup(3)];
  const recent = findRecentBackup(guest(101), existing, { nodes: [node('pve1')], takenAtMs }, { backups: { newest: 'any' } });
  assert.equal(recent?.volume, 'usb:3h');
});

test('the disruption gate is asked only about a backup that freezes the guest for a copy', () => {
  const isGated = (freeze: 'moment' | 'copy') =>
    isGatedStep({ ...buildMachineStep('guests:vzdump'), backup: { storage: 'usb', leftOut: [], freeze } });
  assert.deepEqual([isGated('moment'), isGated('copy')], [false, true]);
});

for (const plugin of ['lvmthin', 'rbd', 'drbd'])
  test(`prediction: a container on ${plugin} is not frozen`, () => {
    const config = parseGuestConfig('lxc', ['rootfs: pool:vm-101-disk-0']);
    assert.deepEqual(predictBackup({ kind: 'lxc', node: 'pve1' }, config, 'usb', [row('pool', plugin)]), { storage: 'usb', leftOut: [] });
  });

test('says how to get a usable backup storage', () => {
  assert.equal(findUnusableBackupStorage('usb', 'pve1', undefined)?.remedy, 'name another storage in the setting backup');
  assert.equal(
    findUnusableBackupStorage('usb', 'pve1', row('usb', 'dir', { available: false }))?.remedy,
    'make storage usb available on pve1',
  );
  assert.equal(
    findBackupSpaceShortage(withFree(0), [], gib)?.remedy,
    'free space on storage usb, or name another storage in the setting backup',
  );
});

test('leaves it to vzdump to find out whether a backup fits on a storage without a size', () => {
  assert.equal(hasAmpleBackupSpace(row('usb', 'dir'), parseGuestConfig('lxc', [root]), gib), true);
  assert.equal(findBackupSpaceShortage(row('usb', 'dir'), [backup(30, { bytes: 4 * gib })], gib), undefined);
});

test('a backup may be dated up to five minutes ahead', () => {
  const find = (aheadMs: number) =>
    findRecentBackup(
      guest(101),
      [backup(0, { atMs: takenAtMs + aheadMs })],
      { nodes: [node('pve1')], takenAtMs },
      { backups: { newest: 'any' } },
    )?.volume;
  assert.deepEqual([find(300_000), find(300_001)], ['usb:0h', undefined]);
});

const subvolume = 'btrfs:101/subvol-101-disk-1.subvol';

for (const [title, lines, mode] of [
  ['a btrfs subvolume beside another volume', [root, `mp0: ${subvolume},mp=/a,backup=1`], 'suspend'],
  ['a btrfs subvolume that is left out', [root, `mp0: ${subvolume},mp=/a`], 'snapshot'],
  ['a raw image on btrfs', ['rootfs: btrfs:101/a.raw'], 'snapshot'],
  ['a subvolume on a storage that is not listed', ['rootfs: gone:101/a.subvol'], 'snapshot'],
] as const)
  test(`backs up a container with ${title} in the mode ${mode}`, () =>
    assert.equal(chooseBackupMode({ kind: 'lxc', node: 'pve1' }, parseGuestConfig('lxc', lines), storages), mode));

test('suspends a container whose storage would refuse a snapshot, but never a VM', () => {
  const choose = (kind: GuestKind, line: string) =>
    chooseBackupMode({ kind, node: 'pve1' }, parseGuestConfig(kind, [line]), storages, true);
  assert.deepEqual([choose('lxc', root), choose('qemu', 'scsi0: zfs:vm-101-disk-0')], ['suspend', 'snapshot']);
});

test('prediction: a btrfs subvolume freezes it', () =>
  assert.equal(
    predictBackup({ kind: 'lxc', node: 'pve1' }, parseGuestConfig('lxc', [`rootfs: ${subvolume}`]), 'usb', storages).freeze,
    'copy',
  ));

test('adds up only the volumes that a backup includes, and knows no limit if one has no size', () => {
  const sum = (...lines: readonly string[]): number =>
    sumBackedUpBytes(guest(101, { kind: 'lxc', configFacts: parseGuestConfig('lxc', lines) }));
  assert.equal(sum(root, 'mp0: nfs:101/a.raw,mp=/a,backup=1,size=2G', 'mp1: nfs:101/b.raw,mp=/b,size=50G'), 10 * gib);
  assert.equal(sum(root, 'mp0: nfs:101/a.raw,mp=/a,backup=1'), Infinity);
  assert.equal(sumBackedUpBytes(guest(101, { config: unknownValue('unreadable') })), 0);
});

test("counts only the protected backups of the guest's kind against the limit of a storage", () => {
  const existing = [
    { kind: 'lxc', isProtected: true },
    { kind: 'lxc', isProtected: true },
    { kind: 'lxc', isProtected: false },
    { kind: 'qemu', isProtected: true },
  ] as BackupVolume[];
  assert.equal(findProtectionShortage(row('nas', 'nfs'), 'lxc', existing), undefined);
  assert.equal(findProtectionShortage(row('nas', 'nfs', { maxProtectedBackups: 3 }), 'lxc', existing), undefined);
  assert.deepEqual(withPlainText(findProtectionShortage(row('nas', 'nfs', { maxProtectedBackups: 2 }), 'lxc', existing)), {
    blocker: 'backup-storage',
    why: 'storage nas allows the guest no further protected backup, and an unprotected one would count in your retention',
    remedy: 'raise the limit: pvesm set nas --max-protected-backups 5',
  });
});
