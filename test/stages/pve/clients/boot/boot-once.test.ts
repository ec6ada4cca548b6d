/** Tests which boot loader setups are recognised as supporting one-shot boot entries. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  assessBootOnceSupport,
  grubMountQuery,
  supportsOneShotBootQuery,
  getBootLoaderEfiVariablePath,
  hasSystemdBootDefaultEntryQuery,
  type MountFacts,
} from '../../../../../src/stages/pve/clients/boot/boot-once.ts';
import type { InstalledVersions } from '../../../../../src/clients/apt/dpkg.ts';
import { parseQueryCommandResult, type Query } from '../../../../../src/clients/core/query.ts';
import type { BootLoader, BootOnceSupport } from '../../../../../src/model/cluster/node.ts';
import { knownValue, unknownValue, type QueryResult } from '../../../../../src/model/query-result.ts';

const managed: BootLoader = { kind: 'managed', partitions: [{ uuid: 'A1B2-C3D4', versions: ['6.17.2-1-pve'] }] };
const plain: MountFacts = { type: 'ext4', source: '/dev/sda2', options: 'rw,relatime' };

function facts(differs: {
  readonly loader?: BootLoader;
  readonly oneShot?: boolean;
  readonly ownDefault?: boolean;
  readonly folder?: MountFacts | 'none';
  readonly installed?: InstalledVersions;
}): QueryResult<BootOnceSupport> {
  return assessBootOnceSupport({
    loader: knownValue(differs.loader ?? { kind: 'grub' }),
    knowsOneShot: knownValue(differs.oneShot ?? false),
    ownDefault: knownValue(differs.ownDefault ?? false),
    grubFolder: knownValue(differs.folder ?? plain),
    installed: knownValue(differs.installed ?? { systemd: '257.8-1', 'systemd-boot-tools': '257.8-1' }),
  });
}

const rows: readonly [obligation: string, seen: Parameters<typeof facts>[0], can: 'systemd-boot' | 'grub' | RegExp][] = [
  ['systemd-boot on managed partitions takes an entry once', { loader: managed, oneShot: true }, 'systemd-boot'],
  ['a default of its own goes before a pin', { loader: managed, oneShot: true, ownDefault: true }, /overrides any kernel pin/],
  ['a systemd-boot that somebody else keeps is left alone', { oneShot: true }, /proxmox-boot-tool does not manage it/],
  ['GRUB on managed partitions has several lists', { loader: managed }, /own boot menu, so a one-time boot entry might not be used/],
  ['GRUB on a plain partition of ext4 takes an entry once', {}, 'grub'],
  ['GRUB on an NVMe partition too', { folder: { ...plain, source: '/dev/nvme0n1p2' } }, 'grub'],
  ['and on FAT', { folder: { ...plain, type: 'vfat' } }, 'grub'],
  [
    'GRUB does not write to a logical volume',
    { folder: { ...plain, source: '/dev/mapper/pve-root' } },
    /\/dev\/mapper\/pve-root, which is not a plain/,
  ],
  ['nor to RAID', { folder: { ...plain, source: '/dev/md0' } }, /\/dev\/md0/],
  [
    'nor to part of a file system that is more than it seems',
    { folder: { ...plain, source: '/dev/sda2[/@boot]' } },
    /not a plain partition/,
  ],
  ['nor to ZFS', { folder: { ...plain, type: 'zfs', source: 'rpool/ROOT/pve-1' } }, /is on zfs/],
  ['nor to btrfs', { folder: { ...plain, type: 'btrfs' } }, /is on btrfs/],
  ['nor to xfs, as far as is known', { folder: { ...plain, type: 'xfs' } }, /is on xfs/],
  ['a journal with data in it would undo what GRUB wrote', { folder: { ...plain, options: 'rw,data=journal' } }, /data=journal/],
  ['a node without GRUB and without systemd-boot is not tried', { folder: 'none' }, /does not exist/],
];
for (const [obligation, seen, can] of rows)
  test(obligation, () => {
    const found = facts(seen);
    if (!found.known) return assert.fail(found.why);
    if (typeof can === 'string') return assert.deepEqual(found.value, { can: true, by: can });
    if (found.value.can) return assert.fail(`it can, by ${found.value.by}`);
    assert.match(found.value.why, can);
  });

const packages: readonly (readonly [installed: InstalledVersions, lacks: string | undefined])[] = [
  [{ systemd: '252.38-1~deb12u1', 'systemd-boot': '252.38-1~deb12u1' }, undefined],
  [{ systemd: '252.38-1~deb12u1', 'systemd-boot-efi': '252.38-1~deb12u1' }, 'systemd-boot'],
  [{ systemd: '257.8-1~deb13u2', 'systemd-boot-tools': '257.8-1~deb13u2' }, undefined],
  [{ systemd: '257.8-1~deb13u2', 'systemd-boot-efi': '257.8-1~deb13u2' }, 'systemd-boot-tools'],
];
for (const [installed, lacks] of packages)
  test(`a node with ${Object.keys(installed).join(' and ')} ${installed['systemd'] ?? ''} lacks ${lacks ?? 'nothing'} to set a one-shot systemd-boot entry`, () => {
    const found = facts({ loader: managed, oneShot: true, installed });
    assert.ok(found.known);
    assert.equal(found.value.can ? undefined : found.value.lacks, lacks);
    assert.equal(found.value.can, lacks === undefined);
  });

test('returns unknown if a required fact could not be read', () => {
  const read = {
    loader: knownValue<BootLoader>(managed),
    knowsOneShot: knownValue(true),
    ownDefault: knownValue(false),
    grubFolder: knownValue(plain),
    installed: knownValue({ 'systemd-boot': '252.38-1' }),
  };
  for (const name of ['loader', 'knowsOneShot', 'ownDefault', 'installed'] as const)
    assert.equal(assessBootOnceSupport({ ...read, [name]: unknownValue('x') }).known, false, name);
  assert.equal(assessBootOnceSupport({ ...read, grubFolder: unknownValue('x') }).known, true);
});

function answer<T>(query: Query<T>, stdout: string, exitCode = 0, stderr = ''): QueryResult<T> {
  return parseQueryCommandResult(query, { exitCode, stdout, stderr, tookMs: 0 }, 'pve1');
}

test('reads one-shot support from the fourth bit of the loader features', () => {
  assert.deepEqual(answer(supportsOneShotBootQuery, ' 06 00 00 00 7f 00 00 00 00 00 00 00\n'), knownValue(true));
  assert.deepEqual(answer(supportsOneShotBootQuery, ' 06 00 00 00 77 00 00 00 00 00 00 00\n'), knownValue(false));
  const missing = 'od: /sys/firmware/efi/efivars/LoaderFeatures: No such file or directory\n';
  assert.deepEqual(answer(supportsOneShotBootQuery, '', 1, missing), knownValue(false));
  for (const strange of ['', ' 06 00 00 00\n', ' 06 00 00 00 zz 00 00 00 00 00 00 00\n'])
    assert.equal(answer(supportsOneShotBootQuery, strange).known, false);
  assert.equal(answer(supportsOneShotBootQuery, '', 1, 'od: x: Permission denied\n').known, false);
});

test('detects a loader default from the presence of its variable', () => {
  assert.deepEqual(answer(hasSystemdBootDefaultEntryQuery, `${getBootLoaderEfiVariablePath('LoaderEntryDefault')}\n`), knownValue(true));
  assert.deepEqual(
    answer(hasSystemdBootDefaultEntryQuery, '', 1, "stat: cannot statx 'x': No such file or directory\n"),
    knownValue(false),
  );
  assert.equal(answer(hasSystemdBootDefaultEntryQuery, '', 1, "stat: cannot statx 'x': Permission denied\n").known, false);
});

test("reads the file system of GRUB's directory from findmnt", () => {
  const text = '{"filesystems": [{"fstype":"ext4", "source":"/dev/mapper/pve-root", "options":"rw,relatime"}]}';
  assert.deepEqual(answer(grubMountQuery, text), knownValue({ type: 'ext4', source: '/dev/mapper/pve-root', options: 'rw,relatime' }));
  assert.deepEqual(answer(grubMountQuery, '', 1), knownValue('none'));
  for (const strange of ['', '{"filesystems": []}', '{"filesystems": [{"source":"x"}]}'])
    assert.equal(answer(grubMountQuery, strange).known, false);
});
