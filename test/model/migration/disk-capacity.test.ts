import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gib } from '../../../src/model/text/format.ts';
import { findDiskCapacityObstacles, type DiskCapacityOptions } from '../../../src/model/migration/disk-capacity.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import type { StorageFacts } from '../../../src/model/cluster/cluster-state.ts';
import { guest, node, clusterState, storage, volume } from '../../builders/cluster.ts';

const copied = { method: 'disk-migration' } as const;
const free = (amount: number): Partial<StorageFacts> => ({ capacity: { totalBytes: 400 * gib, freeBytes: amount * gib } });

const cases: readonly [obligation: string, there: StorageFacts, options: DiskCapacityOptions, against: readonly string[]][] = [
  ['a disk goes where there is room and a reserve', storage('pve2', 'thin', free(130)), copied, []],
  [
    'a disk does not go where it would use up the reserve',
    storage('pve2', 'thin', free(129)),
    copied,
    ['its disks need 90 GiB on storage thin, and 129 GiB are free there (40 GiB are kept free)'],
  ],
  ['a guest that goes home needs no reserve', storage('pve2', 'thin', free(90)), { ...copied, nearlyFull: 'allow' }, []],
  [
    'what is being copied there counts',
    storage('pve2', 'thin', free(200)),
    { ...copied, copying: { 'pve2/thin': 80 * gib } },
    ['its disks need 90 GiB on storage thin, and 200 GiB are free there (40 GiB are kept free, 80 GiB are being copied there)'],
  ],
  [
    'space that nobody tells of is not taken for free',
    (({ capacity: _room, ...silent }) => silent)(storage('pve2', 'thin')),
    copied,
    ['the free space of storage thin on that node is unknown (pve2 does not report it)'],
  ],
  [
    'the HA manager copies disks too',
    storage('pve2', 'thin', free(0)),
    { method: 'ha-manager' },
    ['its disks need 90 GiB on storage thin, and 0 B are free there (40 GiB are kept free)'],
  ],
  ['where nothing is copied no room is asked for', storage('pve2', 'thin', free(0)), { method: 'live-migration' }, []],
];

const configFacts = { volumes: [volume('scsi0', 'thin', { bytes: 90 * gib })] };
for (const [obligation, there, options, against] of cases)
  test(obligation, () => {
    const seen = clusterState({ nodes: [node('pve1'), node('pve2')], storages: knownValue([storage('pve1', 'thin'), there]) });
    assert.deepEqual(findDiskCapacityObstacles(guest(100, { configFacts }), 'pve2', seen, options), against);
  });

test('needs no extra space for an existing replica', () => {
  const seen = clusterState({
    nodes: [node('pve1'), node('pve2')],
    storages: knownValue([storage('pve1', 'thin'), storage('pve2', 'thin', free(0))]),
  });
  const replicas = knownValue([{ target: 'pve2', lastSyncS: knownValue(1) }]);
  assert.deepEqual(findDiskCapacityObstacles(guest(100, { configFacts, replicas }), 'pve2', seen, { method: 'ha-manager' }), []);
});

const pool = (metadataPercent: number, health = '') => knownValue({ name: 'pve/data', freeBytes: 300 * gib, metadataPercent, health });
const returning = { ...copied, nearlyFull: 'allow' } as const;
const fullMetadata = 'the metadata of thin pool pve/data (storage thin on pve2) is 90 % full';
const readOnly = 'LVM reports thin pool pve/data (storage thin on pve2) as metadata_read_only';
const unread = 'the state of the thin pool of storage thin is unknown (lvs failed)';
for (const [title, usage, options, expected] of [
  ['copies a disk into a thin pool with room for its metadata', pool(89.9), copied, []],
  ['refuses a thin pool whose metadata is nearly full', pool(90), copied, [fullMetadata]],
  ['refuses such a pool for a copy by the HA manager', pool(90), { method: 'ha-manager' }, [fullMetadata]],
  ['refuses a faulty thin pool', pool(3, 'metadata_read_only'), copied, [readOnly]],
  ['refuses a thin pool that cannot be read', unknownValue('lvs failed'), copied, [unread]],
  ['returns a disk to the nearly full thin pool that held it', pool(95), returning, []],
  ['returns a disk to a thin pool that was not read after its boot', unknownValue('lvs failed'), returning, []],
  ['does not return a disk to a faulty thin pool', pool(3, 'metadata_read_only'), returning, [readOnly]],
] as const)
  test(title, () => {
    const cluster = clusterState({
      nodes: [node('pve1'), node('pve2')],
      storages: knownValue([storage('pve1', 'thin'), storage('pve2', 'thin', free(300))]),
    });
    const thinPools = [
      { node: 'pve1', storage: 'thin', usage: pool(99) },
      { node: 'pve2', storage: 'thin', usage },
    ];
    assert.deepEqual(findDiskCapacityObstacles(guest(100, { configFacts }), 'pve2', { ...cluster, thinPools }, options), expected);
  });
