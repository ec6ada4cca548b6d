import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  decideRestore,
  findRestoreStorageObstacle,
  type RestoreFacts,
  type RestoreStorage,
} from '../../../src/gates/rollback/guest-restore.ts';
import type { GuestKind } from '../../../src/model/guests/guest.ts';
import { listArchivedKeys, parseRestoreConfig } from '../../../src/stages/os-patching/clients/config-text.ts';

const root = 'rootfs: thin:vm-108-disk-0,size=8G\n';

function decide(archived: string, present = archived, more: Partial<RestoreFacts> = {}, kind: GuestKind = 'lxc') {
  const decision = decideRestore({
    guest: { kind, vmid: 108, node: 'pve1' },
    present: parseRestoreConfig(kind, present),
    archived: parseRestoreConfig(kind, archived),
    archivedKeys: listArchivedKeys(kind, archived),
    excludedPaths: undefined,
    aliasedVolumes: [],
    snapshotsOfSaves: [],
    ownSnapshots: [],
    sharers: [{ vmid: 109, title: 'ct 109 (other)', volume: 'thin:vm-108-disk-00' }],
    ...more,
  });
  if ('why' in decision) return `${decision.why}${decision.remedy === undefined ? '' : ` => ${decision.remedy}`}`;
  return `replaces ${decision.replaced.map(({ volume }) => volume).join()}; leaves ${decision.untouched.map(({ key }) => key).join()}`;
}

test('replaces only what the backup holds', () => {
  const others =
    'mp0: /mnt/media,mp=/media\nmp1: thin:vm-108-disk-1,mp=/a,size=1G\nmp2: thin:vm-200-disk-0,mp=/b,size=1G\nunused0: thin:vm-108-disk-2\n';
  assert.equal(decide(root + others), 'replaces thin:vm-108-disk-0; leaves mp0,mp1,mp2,unused0');
  assert.equal(decide(root, `${root}mp0: thin:vm-108-disk-1,mp=/a,backup=1,size=1G\n`), 'replaces thin:vm-108-disk-0; leaves mp0');
});

test('takes equal names on two storages for two volumes', () => {
  assert.equal(decide(`${root}mp0: slow:vm-108-disk-0,mp=/a,size=1G\n`), 'replaces thin:vm-108-disk-0; leaves mp0');
});

for (const volume of [
  'local:108/data.raw',
  'zfs:basevol-900-disk-0/subvol-108-disk-0',
  'local:900/base-900-disk-0.raw/108/vm-108-disk-0.raw',
])
  test(`knows ${volume} as the guest's own`, () => assert.equal(decide(`rootfs: ${volume},size=8G\n`), `replaces ${volume}; leaves `));

const data = (volume: string): string => `${root}mp0: ${volume},mp=/a,backup=1,size=1G\n`;
const card = (mac: string): string => `${root}net0: name=eth0,hwaddr=BC:24:11:00:00:${mac}\n`;
const refusals: readonly (readonly [string, () => string, RegExp])[] = [
  ["another guest's volume in the backup", () => decide(data('thin:vm-1080-disk-0')), /vm-1080-disk-0 is not its own volume$/],
  ["a volume in another guest's folder", () => decide(data('local:200/vm-108-disk-0.raw')), /is not its own volume$/],
  ['a replaced volume', () => decide(data('thin:vm-108-disk-1'), data('thin:vm-108-disk-2')), /mp0 has been detached, moved or replaced/],
  ['a detached volume', () => decide(data('thin:vm-108-disk-1'), root), /mp0 has been detached/],
  ['a volume without a size', () => decide('rootfs: thin:vm-108-disk-0\n'), /does not have the size of its rootfs$/],
  ['the backup of another guest', () => decide(card('01'), card('02')), /other MAC addresses/],
  ['excluded paths', () => decide(root, root, { excludedPaths: '/srv/cache' }), /excludes \/srv\/cache from .* would be lost$/],
  [
    'a volume that another guest mounts',
    () => decide(root, root, { sharers: [{ vmid: 9, title: 'ct 9', volume: 'thin:vm-108-disk-0' }] }),
    /^it shares thin:vm-108-disk-0 with ct 9$/,
  ],
  ['a guest that may share one', () => decide(root, root, { sharers: [{ vmid: 9, title: 'ct 9' }] }), /may share .* ct 9.* => repair/],
  ['a volume under two names', () => decide(root, root, { aliasedVolumes: ['thin:vm-108-disk-0'] }), /gets a new name$/],
  [
    "proxroll's own snapshot if a save needs it",
    () => decide(root, `${root}[base]\n${root}`, { ownSnapshots: ['base'], snapshotsOfSaves: ['base'] }),
    /has saved, together with its snapshots: base => .*: proxroll saves 108 --delete$/,
  ],
  [
    "only the owner's snapshot",
    () => decide(root, `${root}[ours]\n${root}[mine]\n${root}`, { ownSnapshots: ['ours'] }),
    /its snapshots: mine => [^;]* pct delsnapshot 108 mine$/,
  ],
  ['a path of the volume in a setting', () => decide(`${root}lxc.mount.entry: /dev/pve/vm-108-disk-0 mnt none bind\n`), /gets a new name$/],
  ['a volume that is attached twice', () => decide(`${root}mp0: thin:vm-108-disk-0,mp=/a,size=8G\n`), /gets a new name$/],
  ['a protected guest', () => decide(root, `${root}protection: 1\n`), /protected .* => on pve1: pct set 108 --protection 0$/],
  ['a pending disk', () => decide(root, `${root}[pve:pending]\nmp0: thin:1,mp=/a\n`), /pending change .* => revert/],
  ['snapshots', () => decide(root, `${root}[mine]\n${root}`), /destroy its snapshots: mine => .* pct delsnapshot 108 mine$/],
  [
    "a VM's physical disk in the backup",
    () => decide('scsi0: /dev/sdb,size=1T\n#qmdump#map:scsi0:drive-scsi0::raw:\n', undefined, {}, 'qemu'),
    /\/dev\/sdb is not its own volume$/,
  ],
  ['a backup without disks', () => decide('scsi0: thin:vm-108-disk-0,backup=0\n', undefined, {}, 'qemu'), /holds none of its disks$/],
];
for (const [title, run, expected] of refusals) test(`refuses ${title}`, () => assert.match(run(), expected));

const storage: RestoreStorage = { storage: 'tank', freeBytes: 3072, neededBytes: 2048, zfsSnapshots: [] };

test('needs room for the new volumes and the reserve', () => {
  assert.equal(findRestoreStorageObstacle('pve1', [storage], 1024), undefined);
  assert.match(findRestoreStorageObstacle('pve1', [storage], 1025)?.why ?? '', /^storage tank on pve1 has 3.* free/);
});

test("spares another tool's ZFS snapshots, but not those of replication", () => {
  const find = (name: string) =>
    findRestoreStorageObstacle('pve1', [{ ...storage, zfsSnapshots: [{ dataset: 'tank/a', name, isInConfig: false }] }], 0);
  assert.equal(find('__replicate_108-0_1__'), undefined);
  assert.match(find('autosnap_daily')?.why ?? '', /tank\/a@autosnap_daily$/);
});
