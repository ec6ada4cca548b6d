import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasExternalSnapshots, listRollbackBlockers, type ZfsSnapshot } from '../../src/gates/zfs-rollback.ts';

const on = (dataset: string, ...names: string[]): ZfsSnapshot[] => names.map((name) => ({ dataset, name, isInConfig: name === 'ours' }));
const temporary = ['__replicate_113-0_1798742108__', '__migration__', 'vzdump'];

test('only a newer, lasting snapshot of the same volume blocks a rollback', () => {
  const snapshots = [...on('a', 'old', 'ours', ...temporary), ...on('b', 'old', 'ours', 'new'), ...on('added-later', 'new')];
  assert.deepEqual(listRollbackBlockers(snapshots, 'ours'), [{ dataset: 'b', name: 'new', isInConfig: false }]);
});

test('recognises another tool by a snapshot that Proxmox VE has not taken', () => {
  assert.equal(hasExternalSnapshots(on('a', 'ours', ...temporary)), false);
  assert.equal(hasExternalSnapshots(on('a', 'autosnap', 'ours')), true);
});
