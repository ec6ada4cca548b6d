import assert from 'node:assert/strict';
import { test } from 'node:test';
import { allocatesOnWrite, assessPoolSpace, type PoolFacts, type PoolVerdict } from '../../src/gates/pool-space.ts';
import { knownValue, unknownValue } from '../../src/model/query-result.ts';
import { gib, mib } from '../../src/model/text/format.ts';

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
  ['room for the reserve and four times the download', [plain(2 * gib)], enough],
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
  test(`judges ${title}`, () => assert.deepEqual(assessPoolSpace(pools, gib, 256 * mib), expected));

test('refuses a pool that is one byte short', () => assert.equal(assessPoolSpace([plain(2 * gib - 1)], gib, 256 * mib).kind, 'short'));

test('ignores the storages whose disks are preallocated', () => {
  const plugins = ['lvm', 'iscsi', 'iscsidirect', 'lvmthin', 'zfspool', 'dir', 'rbd', 'nfs'];
  assert.deepEqual(
    plugins.filter((plugin) => !allocatesOnWrite({ plugin })),
    ['lvm', 'iscsi', 'iscsidirect'],
  );
});
