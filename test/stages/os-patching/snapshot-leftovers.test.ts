import assert from 'node:assert/strict';
import { test } from 'node:test';
import { guestSnapshotStateQuery } from '../../../src/stages/os-patching/clients/guest-snapshots.ts';
import {
  decideSnapshotLeftovers,
  type SnapshotLeftoverFacts,
  type SnapshotLeftovers,
} from '../../../src/stages/os-patching/snapshot-repair/snapshot-leftovers.ts';

const name = 'proxroll-20261226-1421-f30e';
const halfMade = [{ name, state: 'prepare' }];
const halfDeleted = [{ name, state: 'delete' }];
const foreign = [{ name: 'nightly', state: 'prepare' }];

const cases: readonly (readonly [title: string, facts: Partial<SnapshotLeftoverFacts>, expected: SnapshotLeftovers])[] = [
  ['does nothing after a failure that left nothing', {}, { kind: 'none' }],
  [
    'unlocks a running guest and removes its half-made snapshot',
    { lock: 'snapshot', unfinished: halfMade },
    { kind: 'repairable', repair: 'unlock-and-remove', ownLock: 'snapshot' },
  ],
  [
    'also starts a guest that the lock has kept down',
    { lock: 'snapshot', unfinished: halfMade, isStopped: true },
    { kind: 'repairable', repair: 'start-and-remove', ownLock: 'snapshot' },
  ],
  [
    'removes a half-made snapshot of a guest that somebody has unlocked',
    { unfinished: halfMade },
    { kind: 'repairable', repair: 'remove' },
  ],
  [
    'only unlocks after a failed deletion',
    { operation: 'delete', lock: 'snapshot-delete', unfinished: halfDeleted },
    { kind: 'repairable', repair: 'unlock', ownLock: 'snapshot-delete' },
  ],
  ['does not force a deletion that has failed', { operation: 'delete', unfinished: halfDeleted }, { kind: 'manual' }],
  ["leaves the lock of another program's snapshot", { lock: 'snapshot', unfinished: foreign, isStopped: true }, { kind: 'none' }],
  ['leaves a lock that no snapshot explains', { operation: 'delete', lock: 'snapshot-delete', isStopped: true }, { kind: 'none' }],
  ['leaves a lock that two snapshots could explain', { lock: 'snapshot', unfinished: [...halfMade, ...foreign] }, { kind: 'manual' }],
  ['leaves a lock that does not fit the state of its snapshot', { lock: 'snapshot', unfinished: halfDeleted }, { kind: 'manual' }],
  ["leaves a backup's lock", { lock: 'backup', unfinished: halfMade }, { kind: 'manual' }],
  [
    'repeats a rollback that left its lock',
    { operation: 'rollback', lock: 'rollback', isStopped: true },
    { kind: 'repairable', repair: 'roll-back', ownLock: 'rollback' },
  ],
  [
    'leaves the rollback lock that refused its rollback',
    { operation: 'rollback', lock: 'rollback', isStopped: true, wasRefused: true },
    { kind: 'none' },
  ],
  ['does not repeat a rollback on a running guest', { operation: 'rollback', lock: 'rollback' }, { kind: 'none' }],
  ['does not repeat a rollback under another lock', { operation: 'rollback', lock: 'backup', isStopped: true }, { kind: 'none' }],
];
for (const [title, facts, expected] of cases)
  test(title, () => {
    assert.deepEqual(
      decideSnapshotLeftovers({ operation: 'create', name, unfinished: [], isStopped: false, wasRefused: false, ...facts }),
      expected,
    );
  });

const parse = (stdout: string) =>
  guestSnapshotStateQuery('pve3', { kind: 'qemu', vmid: 102 }).parse({ exitCode: 0, stdout, stderr: '', tookMs: 0 }, 'pve3');

test('reads the lock and the unfinished snapshots from a configuration', () => {
  const text = `#lock: in a note\ncores: 1\nlock: snapshot\n\n[old]\ncores: 1\n\n[${name}]\ncores: 1\nsnapstate: prepare\n`;
  assert.deepEqual(parse(text), { lock: 'snapshot', unfinished: [{ name: 'proxroll-20261226-1421-f30e', state: 'prepare' }] });
});

test('does not take an empty file for an unlocked guest', () => {
  assert.throws(() => parse(''), /a guest's configuration/);
});
