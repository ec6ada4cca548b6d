import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PoolCondition } from '../../../src/gates/storage/pool-fault.ts';
import {
  assessRollbackStorages,
  findSecondSnapshotObstacle,
  type RollbackRequirement,
  type RollbackStorage,
  type RollbackStorageVerdict,
} from '../../../src/gates/rollback/rollback-storage.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { gib, mib } from '../../../src/model/text/format.ts';
import { withPlainText } from '../../support/plain-text.ts';

const plain: PoolCondition = { kind: 'plain', freeBytes: 50 * gib };

function buildStorage(condition: PoolCondition, ...requirements: readonly RollbackRequirement[]): RollbackStorage {
  return { node: 'pve1', storage: 'tank', condition: knownValue(condition), requirements: requirements.map((one) => knownValue(one)) };
}

function buildThin(freeBytes: number, thresholdPercent: number, metadataPercent = 5, metadataBytes = gib): RollbackStorage {
  const limits = { sizeBytes: 100 * gib, metadataBytes, thresholdPercent };
  return buildStorage({ kind: 'thin', name: 'pve/data', freeBytes, metadataPercent, health: '' }, { kind: 'thin', limits });
}

const onZfs = (...names: readonly string[]): RollbackStorage =>
  buildStorage(plain, { kind: 'newest-on-zfs', snapshots: names.map((name) => ({ dataset: 'tank/disk', name, isInConfig: false })) });
const needing = (neededBytes: number, freeBytes: number): RollbackStorage =>
  buildStorage(plain, { kind: 'free-space', neededBytes, freeBytes });
const unreadable: RollbackStorage = { ...buildStorage(plain), condition: unknownValue('lvs failed') };

const possible: RollbackStorageVerdict = { kind: 'possible' };
const aboveThreshold: RollbackStorageVerdict = {
  kind: 'not-ready',
  why: "thin pool pve/data (storage tank on pve1) has reached LVM's threshold of 80 %, above which LVM creates no volume",
  remedy: "free space on that storage, enlarge it, or raise thin_pool_autoextend_threshold in LVM's configuration on pve1",
};
const fullMetadata: RollbackStorageVerdict = {
  kind: 'not-ready',
  why: 'the metadata of thin pool pve/data (storage tank on pve1) is too full for LVM to create a volume',
  remedy: 'on pve1: lvextend --poolmetadatasize +1G pve/data',
};
const newerOnZfs: RollbackStorageVerdict = { kind: 'newer-snapshots', why: 'a rollback would destroy newer ZFS snapshots: tank/disk@auto' };
const unknown: RollbackStorageVerdict = {
  kind: 'unknown',
  why: 'cannot tell whether storage tank on pve1 can finish a rollback: lvs failed',
};

const cases: readonly (readonly [title: string, storages: readonly RollbackStorage[], expected: RollbackStorageVerdict])[] = [
  ['a storage without requirements', [buildStorage(plain)], possible],
  [
    'a full storage',
    [buildStorage({ kind: 'plain', freeBytes: 0 })],
    {
      kind: 'not-ready',
      why: 'storage tank on pve1 is full',
      remedy: 'delete old snapshots or unused disks on that storage, or enlarge it',
    },
  ],
  ['a thin pool without a threshold', [buildThin(256 * mib, 100)], possible],
  ['a thin pool 256 MiB below its threshold', [buildThin(20 * gib + 256 * mib, 80)], possible],
  ['a thin pool closer to its threshold', [buildThin(20 * gib + 255 * mib, 80)], aboveThreshold],
  ['metadata at the threshold', [buildThin(50 * gib, 80, 80)], possible],
  ['metadata above the threshold', [buildThin(50 * gib, 80, 80.01)], fullMetadata],
  ['small metadata with over a quarter free', [buildThin(50 * gib, 100, 74.99, 8 * mib)], possible],
  ['small metadata with a quarter free', [buildThin(50 * gib, 100, 75, 8 * mib)], fullMetadata],
  ['larger metadata with over 4 MiB free', [buildThin(50 * gib, 100, 89.99, 40 * mib)], possible],
  ['larger metadata with 4 MiB free', [buildThin(50 * gib, 100, 90, 40 * mib)], fullMetadata],
  ['room for what a thick zvol has written', [needing(2 * gib, 2 * gib + 256 * mib)], possible],
  ['a rollback that needs no room', [needing(0, 0)], possible],
  [
    'too little room for that',
    [needing(1792 * mib, 1900 * mib)],
    {
      kind: 'not-ready',
      why: 'storage tank on pve1 has 1.9 GiB free, and the rollback needs 2 GiB',
      remedy: 'free space on that storage until it has 2 GiB',
    },
  ],
  ['the newest ZFS snapshot', [onZfs('auto', 'ours')], possible],
  ['a newer ZFS snapshot', [onZfs('ours', 'auto')], newerOnZfs],
  ['the end of a volume chain', [buildStorage(plain, { kind: 'newest', snapshots: ['old', 'ours'] })], possible],
  [
    'the middle of a volume chain',
    [buildStorage(plain, { kind: 'newest', snapshots: ['old', 'ours', 'new'] })],
    { kind: 'newer-snapshots', why: 'a rollback would destroy newer snapshots: new' },
  ],
  ['an unreadable storage beside a good one', [buildStorage(plain), unreadable], unknown],
  [
    'an offline storage',
    [buildStorage({ kind: 'offline' })],
    { kind: 'unknown', why: 'cannot tell whether storage tank on pve1 can finish a rollback: it is offline' },
  ],
  ['an unreadable requirement', [{ ...buildStorage(plain), requirements: [unknownValue('lvs failed')] }], unknown],
  ['a known obstacle after an unreadable storage', [unreadable, onZfs('ours', 'auto')], newerOnZfs],
  ['a danger to the disk after a newer snapshot', [onZfs('ours', 'auto'), buildThin(gib, 80)], aboveThreshold],
];
for (const [title, storages, expected] of cases)
  test(`judges ${title}`, () => assert.deepEqual(withPlainText(assessRollbackStorages(storages, 'ours')), expected));

test('a second snapshot needs only free space unless the usage and the limits of a thin pool are known', () => {
  const limits = { sizeBytes: 1000 * gib, metadataBytes: gib, thresholdPercent: 80 };
  assert.equal(findSecondSnapshotObstacle(buildThin(gib, 80), undefined, 1), undefined);
  assert.equal(findSecondSnapshotObstacle(buildStorage(plain), limits, 1), undefined);
  assert.equal(findSecondSnapshotObstacle(unreadable, limits, 1), undefined);
  assert.equal(
    findSecondSnapshotObstacle(buildStorage({ kind: 'plain', freeBytes: 511 * mib }), undefined, 1),
    'storage tank on pve1 has no space for a second snapshot',
  );
});

test("does not apply a thin pool's threshold to a storage that is not reported as one", () => {
  const limits = { sizeBytes: 1000 * gib, metadataBytes: gib, thresholdPercent: 80 };
  assert.deepEqual(assessRollbackStorages([buildStorage(plain, { kind: 'thin', limits })], 'ours'), possible);
});
