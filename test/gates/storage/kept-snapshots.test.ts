import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasCheapSnapshots, isPoolRunningShort, wouldSnapshotPinGuest } from '../../../src/gates/storage/kept-snapshots.ts';
import type { GuestFacts } from '../../../src/model/guests/guest.ts';
import { unknownValue } from '../../../src/model/query-result.ts';
import { gib } from '../../../src/model/text/format.ts';
import { clusterState, guest, standaloneNodeState, volume } from '../../builders/cluster.ts';

test('keeps snapshots only on storages where they are cheap', () => {
  const plugins = ['lvmthin', 'zfspool', 'rbd', 'btrfs', 'lvm', 'dir', 'nfs'];
  assert.deepEqual(
    plugins.filter((plugin) => !hasCheapSnapshots({ plugin })),
    ['lvm', 'dir', 'nfs'],
  );
});

const pool = { node: 'pve1', storage: 'tank' };

for (const [totalGib, neededGib] of [
  [40, 11],
  [100, 17],
  [1000, 101],
] as const)
  test(`a pool of ${totalGib} GiB with a reserve of 1 GiB runs short below ${neededGib} GiB`, () => {
    const isShort = (freeBytes: number) => isPoolRunningShort({ ...pool, capacity: { totalBytes: totalGib * gib, freeBytes } }, gib);
    assert.deepEqual([isShort(neededGib * gib), isShort(neededGib * gib - 1)], [false, true]);
  });

test('a pool without a size never runs short', () => assert.equal(isPoolRunningShort(pool, gib), false));

for (const [freeGib, metadataPercent, thresholdPercent, isShort] of [
  [16, 79, 100, false],
  [15, 5, 100, true],
  [50, 80, 100, true],
  [36, 5, 80, false],
  [35, 5, 80, true],
] as const)
  test(`a thin pool with ${freeGib} GiB free, ${metadataPercent} % of metadata and a threshold of ${thresholdPercent} ${isShort ? 'runs short' : 'has room'}`, () => {
    const row = { ...pool, capacity: { totalBytes: 100 * gib, freeBytes: 50 * gib } };
    const usage = { name: 'pve/data', freeBytes: freeGib * gib, metadataPercent, health: '' };
    assert.equal(isPoolRunningShort(row, 0, { usage, limits: { sizeBytes: 100 * gib, metadataBytes: gib, thresholdPercent } }), isShort);
  });

const ha = { requested: 'started', crmState: 'started' };
const localDisk = { volumes: [volume('scsi0', 'local-lvm')] };
const [localImage, sharedImage] = [volume('ide2', 'local', { use: 'iso' }), volume('ide3', 'nfs', { use: 'iso' })];
const disk = volume('scsi0', 'nfs');

const cases: readonly (readonly [title: string, guest: GuestFacts, isPinned: boolean])[] = [
  ['an HA guest with a local disk', guest(101, { ha, configFacts: localDisk }), true],
  ['an HA guest on shared storage', guest(101, { ha }), false],
  ['a guest outside HA with a local disk', guest(101, { configFacts: localDisk }), false],
  ['a guest whose local image was ejected', guest(101, { configFacts: { heldImages: [sharedImage, localImage] } }), true],
  ['a guest whose shared image was ejected', guest(101, { configFacts: { heldImages: [sharedImage] } }), false],
  ['a guest that still has its local image', guest(101, { configFacts: { volumes: [disk, localImage], heldImages: [localImage] } }), false],
  [
    'a guest whose ejected image is on no storage',
    guest(101, { configFacts: { heldImages: [{ key: 'ide2', volume: '/srv/a.iso', use: 'iso', declaredShared: false }] } }),
    false,
  ],
  ['a guest with an unreadable configuration', guest(101, { ha, config: unknownValue('unreadable') }), false],
];
for (const [title, facts, isPinned] of cases)
  test(`a snapshot would ${isPinned ? '' : 'not '}pin ${title}`, () =>
    assert.equal(wouldSnapshotPinGuest(facts, clusterState()), isPinned));

test('a snapshot pins no guest if there is no other node', () =>
  assert.equal(wouldSnapshotPinGuest(guest(101, { configFacts: { heldImages: [localImage] } }), standaloneNodeState()), false));
