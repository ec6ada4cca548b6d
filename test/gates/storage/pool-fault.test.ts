import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  describeEarlierOverflow,
  findPoolFault,
  type PoolCondition,
  type PoolFault,
  type PoolState,
} from '../../../src/gates/storage/pool-fault.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { gib, mib } from '../../../src/model/text/format.ts';
import { withPlainText } from '../../support/plain-text.ts';

const pool = (condition: PoolCondition): PoolState => ({ node: 'pve1', storage: 'tank', condition: knownValue(condition) });
const thin = (freeBytes: number, metadataPercent = 5, health = ''): PoolCondition => ({
  kind: 'thin',
  name: 'pve/data',
  freeBytes,
  metadataPercent,
  health,
});

const full = { why: 'storage tank on pve1 is full', remedy: 'delete old snapshots or unused disks on that storage, or enlarge it' };
const fullThin = { ...full, remedy: `${full.remedy}; to free the blocks of a container's deleted files: pct fstrim VMID` };

const cases: readonly (readonly [title: string, condition: PoolCondition, expected: Omit<PoolFault, 'faultyPool'> | undefined])[] = [
  ['a storage with 256 MiB free', { kind: 'plain', freeBytes: 256 * mib }, undefined],
  ['a storage with less', { kind: 'plain', freeBytes: 256 * mib - 1 }, full],
  ['a storage of preallocated disks', { kind: 'unlimited' }, undefined],
  ['an offline storage', { kind: 'offline' }, { why: 'storage tank on pve1 is offline', remedy: 'make storage tank available on pve1' }],
  [
    'a suspended ZFS pool',
    { kind: 'zfs-stopped', state: 'SUSPENDED' },
    { why: 'the ZFS pool of storage tank on pve1 is suspended', remedy: 'on pve1: zpool status' },
  ],
  ['a thin pool with room', thin(256 * mib, 98.99), undefined],
  ['a nearly full thin pool', thin(256 * mib - 1), fullThin],
  ['a thin pool that still refuses writes', thin(gib, 5, 'out_of_data'), fullThin],
  [
    'full metadata',
    thin(gib, 99),
    { why: 'the metadata of storage tank on pve1 is full', remedy: 'on pve1: lvextend --poolmetadatasize +1G pve/data' },
  ],
  [
    'a failed thin pool',
    thin(0, 0, 'failed'),
    { why: 'LVM reports storage tank on pve1 as failed', remedy: 'repair the pool on pve1; see man lvmthin' },
  ],
];
for (const [title, condition, expected] of cases)
  test(`judges ${title}`, () =>
    assert.deepEqual(withPlainText(findPoolFault([pool(condition)])), expected && { faultyPool: 'pve1/tank', ...expected }));

test('finds a fault behind a healthy pool and an unreadable one', () => {
  const others = [pool(thin(gib)), { node: 'pve1', storage: 'other', condition: unknownValue('lvs failed') }];
  assert.equal(findPoolFault(others), undefined);
  assert.deepEqual(findPoolFault([...others, pool({ kind: 'plain', freeBytes: 0 })]), { faultyPool: 'pve1/tank', ...full });
});

test('calls no pool full with a limit of 0', () => assert.equal(findPoolFault([pool({ kind: 'plain', freeBytes: 0 })], 0), undefined));

test('describes a pool that has room again under the same key as a full one', () =>
  assert.deepEqual(describeEarlierOverflow({ node: 'pve1', storage: 'tank' }), {
    faultyPool: 'pve1/tank',
    why: 'storage tank on pve1 was full for a while',
    remedy: 'find out what has filled that storage, and check its other guests for lost writes',
  }));
