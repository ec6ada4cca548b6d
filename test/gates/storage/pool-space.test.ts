import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  allocatesOnWrite,
  assessPoolSpace,
  estimateUpgradeWriteBytes,
  getSnapshotAllocationBytes,
  type PoolFacts,
  type PoolVerdict,
  mayReservationsExceedPool,
} from '../../../src/gates/storage/pool-space.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { gib, mib } from '../../../src/model/text/format.ts';
import { volume } from '../../builders/cluster.ts';
import { withPlainText } from '../../support/plain-text.ts';

const plain = (freeBytes: number): PoolFacts => ({ node: 'pve2', storage: 'tank', usage: knownValue({ freeBytes }) });
const thin = (metadataPercent: number, health = ''): PoolFacts => ({
  ...plain(0),
  usage: knownValue({ freeBytes: 50 * gib, thinPool: { name: 'pve/data', freeBytes: 50 * gib, metadataPercent, health } }),
});
const unread: PoolFacts = { ...plain(0), usage: unknownValue('lvs failed') };

const enough: PoolVerdict = { kind: 'enough' };
const short: PoolVerdict = {
  kind: 'short',
  why: 'storage tank on pve2 has 90 MiB free, and patching this guest needs 2 GiB',
  remedy: 'delete old snapshots or unused disks on that storage, or enlarge it; limits.pool_free_mib sets the reserve',
};

const cases: readonly (readonly [title: string, pools: readonly PoolFacts[], expected: PoolVerdict])[] = [
  ['no pool', [], enough],
  ['room for the reserve and the writes', [plain(2 * gib)], enough],
  ['too little room on one of two pools', [plain(9 * gib), plain(90 * mib)], short],
  ['a full pool after an unread one', [unread, plain(90 * mib)], short],
  [
    'an unread pool',
    [plain(9 * gib), unread],
    {
      kind: 'unknown',
      why: 'cannot tell how full storage tank on pve2 is: lvs failed',
      remedy: 'on pve2: pvesm status; make storage tank available on pve2',
    },
  ],
  ['metadata just below the limit', [thin(89.99)], enough],
  [
    'metadata at the limit',
    [thin(90)],
    {
      kind: 'short',
      why: 'the metadata of thin pool pve/data (storage tank on pve2) is 90 % full',
      remedy: 'on pve2: lvextend --poolmetadatasize +1G pve/data',
    },
  ],
  [
    'a damaged pool',
    [thin(5, 'metadata_read_only')],
    {
      kind: 'short',
      why: 'LVM reports thin pool pve/data (storage tank on pve2) as metadata_read_only',
      remedy: 'repair the pool on pve2; see man lvmthin',
    },
  ],
];
for (const [title, pools, expected] of cases)
  test(`judges ${title}`, () => assert.deepEqual(withPlainText(assessPoolSpace(pools, gib, gib)), expected));

test('refuses a pool that is one byte short', () => assert.equal(assessPoolSpace([plain(2 * gib - 1)], gib, gib).kind, 'short'));

test('counts a download once, and its unpacking three times even if it is cached', () => {
  assert.equal(estimateUpgradeWriteBytes({ missingBytes: 100, totalBytes: 100 }), 400);
  assert.equal(estimateUpgradeWriteBytes({ missingBytes: 0, totalBytes: 100 }), 300);
});

test('ignores the storages whose disks are preallocated', () => {
  const plugins = ['lvm', 'iscsi', 'iscsidirect', 'lvmthin', 'zfspool', 'dir', 'rbd', 'nfs'];
  assert.deepEqual(
    plugins.filter((plugin) => !allocatesOnWrite({ plugin })),
    ['lvm', 'iscsi', 'iscsidirect'],
  );
});

test('a snapshot on thick LVM takes the full size of each attached qcow2 disk there', () => {
  const qcow2 = (key: string, storage: string, sizeGib: number) =>
    volume(key, storage, { volume: 'vm-100-disk.qcow2', bytes: sizeGib * gib });
  const volumes = [
    qcow2('scsi0', 'san', 1),
    qcow2('scsi1', 'san', 2),
    qcow2('scsi2', 'other', 4),
    qcow2('unused0', 'san', 8),
    { ...qcow2('mp0', 'san', 16), use: 'bind-mount' as const },
    volume('scsi3', 'san', { bytes: 32 * gib }),
    volume('scsi4', 'san', { volume: 'without-size.qcow2' }),
  ];
  assert.equal(getSnapshotAllocationBytes({ plugin: 'lvm', storage: 'san' }, volumes), 3 * gib);
  assert.equal(getSnapshotAllocationBytes({ plugin: 'dir', storage: 'san' }, volumes), 0);
});

test('a preallocated storage needs room for the snapshot, and for nothing else', () => {
  const assess = (freeGib: number) => assessPoolSpace([{ ...plain(freeGib * gib), snapshotBytes: 2 * gib }], 50 * gib, gib);
  assert.deepEqual(assess(2), enough);
  assert.deepEqual(assess(1), {
    kind: 'short',
    why: 'storage tank on pve2 has 1 GiB free, and a snapshot of this guest takes the full size of its disks, 2 GiB',
    remedy: 'delete old snapshots or unused disks on that storage, enlarge it, or set snapshot: false for this guest',
  });
});

test('a snapshot of thick zvols needs their used reservation beside the reserve and the writes', () => {
  const assess = (freeBytes: number) =>
    assessPoolSpace([{ node: 'pve1', storage: 'tank', usedReservationBytes: 700, usage: { known: true, value: { freeBytes } } }], 60, 40);
  assert.deepEqual(assess(800), { kind: 'enough' });
  assert.deepEqual(assess(799), {
    kind: 'short',
    why: "storage tank on pve1 has 799 B free, and a snapshot of this guest's thick zvols needs 800 B",
    remedy: 'free space on that storage, or name a storage in the setting backup for this guest',
  });
});

test('asks ZFS about reservations only if they could exceed the free space', () => {
  const disk = { key: 'scsi0', storage: 'tank', volume: 'tank:vm-1-disk-0', use: 'disk', declaredShared: false } as const;
  const volumes = [
    { ...disk, bytes: 100 },
    { ...disk, key: 'unused0' },
    { ...disk, storage: 'other' },
  ];
  const pool = (freeBytes: number, plugin = 'zfspool') => ({ plugin, storage: 'tank', capacity: { totalBytes: 1000, freeBytes } });
  const pools = [pool(409), pool(410), pool(409, 'lvmthin'), { plugin: 'zfspool', storage: 'tank' }];
  assert.deepEqual(
    pools.map((one) => mayReservationsExceedPool(one, volumes, 10)),
    [true, false, false, false],
  );
  assert.equal(mayReservationsExceedPool(pool(1000), [disk], 10), true);
});
