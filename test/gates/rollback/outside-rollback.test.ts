import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findRestoredSnapshot } from '../../../src/gates/rollback/outside-rollback.ts';
import type { SnapshotTask } from '../../../src/model/copies/snapshot-history.ts';

/** Applies each action as Proxmox VE does. proxroll's last turn has ended after those in `before`, and its snapshots are `a` and `b`. */
function find(before: string, since: string): string | undefined {
  const tasks: SnapshotTask[] = [];
  let snapshots: { name: string; parent: string | undefined; atMs: number }[] = [];
  let parent: string | undefined;
  for (const [index, word] of `${before} ${since}`.trim().split(' ').entries()) {
    const [sign, name, atMs] = [word[0], word.slice(1), index + 1];
    tasks.push({ vmid: 110, action: sign === '+' ? 'snapshot' : sign === '-' ? 'delsnapshot' : 'rollback', atMs });
    if (sign === '+') snapshots.push({ name, parent, atMs });
    if (sign !== '-') {
      parent = name;
      continue;
    }
    const heir = snapshots.find((one) => one.name === name)?.parent;
    snapshots = snapshots.filter((one) => one.name !== name).map((one) => (one.parent === name ? { ...one, parent: heir } : one));
    if (parent === name) parent = heir;
  }
  const own = ['a', 'b'].filter((name) => before.split(' ').includes(`+${name}`) && !before.split(' ').includes(`-${name}`));
  return findRestoredSnapshot(own, { parent, snapshots }, tasks.reverse(), before.split(' ').length + 0.5);
}

// `+x` takes a snapshot, `-x` deletes it, and `<x` rolls back to it.
for (const [title, before, since, expected] of [
  ['no rollback', '+a', '', undefined],
  ['a rollback to the newest snapshot', '+a +b', '<b', 'b'],
  ['a rollback to an older snapshot', '+a +b', '<a', 'a'],
  ['a rollback on ZFS, after deleting the newer snapshot', '+a +b', '-b <a', 'a'],
  ["proxroll's own rollback", '+a +b <b -b', '', undefined],
  ["a rollback to the owner's older snapshot", '+mine +a', '<mine', undefined],
  ["a rollback to the owner's newer snapshot", '+a', '+mine <mine', undefined],
  ["the owner's experiment, whose snapshot is deleted", '+a', '+mine <mine -mine', undefined],
  ['a rollback that the owner has undone', '+a', '+mine <a <mine', undefined],
  ['a rollback after which the owner takes snapshots', '+a', '<a +one +two', 'a'],
  ['a rollback whose snapshot is then deleted', '+a', '<a -a', 'a'],
  ['a rollback whose snapshot is then deleted, beside an older one', '+a +b', '<b -b', 'b'],
  ["a rollback amid another tool's snapshots", '+old +a', '+one <a +two -old', 'a'],
  ["a rollback to the owner's snapshot, after which ours is deleted", '+mine +a', '<mine -a', undefined],
] as const)
  test(`judges ${title}`, () => assert.equal(find(before, since), expected));

test('ends on parents that form a circle', () => {
  const snapshots = [{ name: 'mine', parent: 'mine', atMs: 3 }];
  assert.equal(findRestoredSnapshot(['a'], { parent: 'mine', snapshots }, [{ vmid: 110, action: 'rollback', atMs: 2 }], 1), undefined);
});
