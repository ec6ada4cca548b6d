import assert from 'node:assert/strict';
import { test } from 'node:test';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import { listMissingZfsPools } from '../../../../src/stages/pve/steps/storage-recovery.ts';

const withoutPools = { bootId: 'a', failedUnits: [], activeServices: [], storages: [] };
const before = { ...withoutPools, zfsPools: ['rpool', 'tank'] };
const healthy = knownValue({ kind: 'healthy' } as const);

test('reports the pools of the baseline that are not imported', () => {
  assert.deepEqual(listMissingZfsPools('pve2', before, healthy, knownValue(['new', 'rpool', 'tank'])), []);
  assert.deepEqual(listMissingZfsPools('pve2', before, healthy, knownValue(['rpool'])), [
    { headline: 'ZFS pool tank is no longer imported on pve2', key: { kind: 'zfs-pool', names: ['tank'] } },
  ]);
});

test('does not assume that the pools are back if they cannot be listed', () =>
  assert.deepEqual(listMissingZfsPools('pve2', before, healthy, unknownValue('zpool timed out')), [{ headline: 'zpool timed out' }]));

test('accepts a baseline from a release that stored no pool names', () =>
  assert.deepEqual(listMissingZfsPools('pve2', withoutPools, healthy, unknownValue('zpool timed out')), []));
