import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UnparsableOutputError } from '../../../../src/clients/core/command.ts';
import {
  zfsHoldsQuery,
  zfsPoolHealthQuery,
  zfsSnapshotsQuery,
  zfsUsedReservationQuery,
} from '../../../../src/stages/os-patching/clients/zfs.ts';
import { parsed } from '../../../clients/command-results.ts';

const dataset = 'rpool/data/subvol-113-disk-0';

test('lists snapshots in the order of their creation', () => {
  const text = `${dataset}@zfs-auto-snap_frequent-2026-12-31-1830\n${dataset}@__replicate_113-0_1798742108__\n`;
  assert.deepEqual(parsed(zfsSnapshotsQuery(dataset), text), [
    { dataset, name: 'zfs-auto-snap_frequent-2026-12-31-1830' },
    { dataset, name: '__replicate_113-0_1798742108__' },
  ]);
});

test('reads bookmarks, holds and clones', () => {
  const text = `${dataset}@one\t10\t0\t\n${dataset}#two\t11\t-\t-\n${dataset}@three\t12\t2\trpool/a,rpool/b\n`;
  assert.deepEqual(parsed(zfsSnapshotsQuery(dataset), text), [
    { dataset, name: 'one', transaction: '10' },
    { dataset, name: 'two', transaction: '11', isBookmark: true },
    { dataset, name: 'three', transaction: '12', isHeld: true, clones: ['rpool/a', 'rpool/b'] },
  ]);
});

test('reads the tags of holds, unless a shell would interpret one', () => {
  const read = (tag: string): readonly string[] =>
    parsed(zfsHoldsQuery(`${dataset}@one`), `${dataset}@one\t${tag}\tSat Jan  2 11:00 2027\n`);
  assert.deepEqual(read('zrepl_STEP_J_push'), ['zrepl_STEP_J_push']);
  for (const tag of ['a;reboot', '-r', 'two words']) assert.throws(() => read(tag), UnparsableOutputError);
});

test('asks for the state of the pool that holds a dataset', () => {
  assert.equal(zfsPoolHealthQuery('rpool/data').command.argv.at(-1), 'rpool');
  assert.equal(parsed(zfsPoolHealthQuery('rpool/data'), 'SUSPENDED\n'), 'SUSPENDED');
});

test('refuses a name that would change the meaning of a printed command', () => {
  assert.throws(() => parsed(zfsSnapshotsQuery(dataset), 'rpool; reboot@x\n'), UnparsableOutputError);
});

test('reads the used part of a reservation', () => {
  const read = (reserved: string, unused: string): number =>
    parsed(zfsUsedReservationQuery(dataset), `${dataset}\trefreservation\t${reserved}\n${dataset}\tusedbyrefreservation\t${unused}\n`);
  assert.deepEqual([read('1000', '300'), read('0', '0'), read('none', '0')], [700, 0, 0]);
  assert.throws(() => read('10G', '3G'), UnparsableOutputError);
});
