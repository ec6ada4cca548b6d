import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasExternalSnapshots, listRollbackBlockers } from '../../../src/gates/rollback/zfs-rollback.ts';
import { formatZfsSnapshot, type ZfsSnapshot } from '../../../src/model/guests/zfs-snapshot.ts';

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

test('a newer bookmark blocks a rollback, but not one of the snapshot itself', () => {
  const ours: ZfsSnapshot = { dataset: 'a', name: 'ours', isInConfig: true, transaction: '20' };
  const bookmark = (name: string, transaction: string): ZfsSnapshot => ({
    dataset: 'a',
    name,
    isInConfig: false,
    isBookmark: true,
    transaction,
  });
  const snapshots = [bookmark('ours', '10'), bookmark('old', '15'), ours, bookmark('same', '20'), bookmark('vzdump', '21')];
  assert.deepEqual(listRollbackBlockers(snapshots, 'ours').map(formatZfsSnapshot), ['a#vzdump']);
});

test('a snapshot of replication blocks a rollback if Proxmox VE cannot destroy it', () => {
  const [ours = assert.fail(), sync = assert.fail()] = on('a', 'ours', '__replicate_113-0_1798742108__');
  for (const obstacle of [{ isHeld: true }, { clones: ['a/clone'] }] as const)
    assert.deepEqual(listRollbackBlockers([ours, { ...sync, ...obstacle }], 'ours').map(formatZfsSnapshot), [
      'a@__replicate_113-0_1798742108__',
    ]);
});
