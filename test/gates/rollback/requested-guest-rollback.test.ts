import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RollbackSnapshot } from '../../../src/model/records/rollback-snapshots.ts';
import { type PastGuestTurn, chooseRollbackSnapshot } from '../../../src/gates/rollback/requested-guest-rollback.ts';

const snapshotOf = (run: string): RollbackSnapshot => ({ run, name: `proxroll-${run}`, atMs: 0, state: 'kept' });
const update = (run: string, from: string, to: string): PastGuestTurn => ({
  run,
  updates: [{ name: 'app', from, to, origin: '' }],
  undoneRuns: [],
});
const [first, second] = [update('a', '1', '2'), update('b', '2', '3')];
const restart: PastGuestTurn = { run: 'd', updates: [], undoneRuns: [] };
const both = [snapshotOf('a'), snapshotOf('b')];

function choose(...facts: Parameters<typeof chooseRollbackSnapshot>): string {
  const choice = chooseRollbackSnapshot(...facts);
  if (choice.kind !== 'chosen') return `${choice.kind}: ${choice.others.map(({ name }) => name).join()}`;
  return `${choice.copy.name}: ${choice.runs.join()} ${choice.updates.map(({ from, to }) => `${to} to ${from}`).join()}`;
}

test('returns to the snapshot of the last update, and takes back every run since', () => {
  assert.equal(choose(both, [first, second]), 'proxroll-b: b 3 to 2');
  assert.equal(choose(both, [first, second, restart]), 'proxroll-b: b,d 3 to 2');
});

test('returns past an update whose snapshot is gone only to a snapshot that is named', () => {
  const turns = [first, second, restart];
  assert.equal(choose([snapshotOf('a')], turns), 'only-older: proxroll-a');
  assert.equal(choose([snapshotOf('a')], turns, 'proxroll-a'), 'proxroll-a: a,b,d 3 to 1');
});

test('goes further back only to a snapshot that is named', () => {
  const turns = [first, second, { run: 'c', updates: [], undoneRuns: ['b'] }, restart];
  assert.equal(choose(both, turns), 'already-rolled-back: proxroll-a');
  assert.equal(choose(both, turns, 'proxroll-a'), 'proxroll-a: a,c,d 2 to 1');
  assert.equal(choose(both, turns, 'proxroll-b'), 'none: proxroll-a');
});

test('counts an automatic rollback, until a later update or snapshot', () => {
  const turns = [first, { ...second, undoneRuns: ['b'] }];
  assert.equal(choose(both, turns), 'already-rolled-back: proxroll-a');
  assert.equal(choose(both, [...turns, update('c', '2', '4')]), 'only-older: proxroll-a');
  assert.equal(choose(both, [...turns, update('c', '2', '4')], 'proxroll-a'), 'proxroll-a: a,c 4 to 1');
  assert.equal(choose([...both, snapshotOf('d')], [...turns, restart]), 'proxroll-d: d ');
});

test('offers no snapshot whose journal is gone', () => assert.equal(choose(both, []), 'none: '));

test('lets the person choose if an older snapshot is held for an open problem', () => {
  const [all, turns] = [
    [...both, snapshotOf('c')],
    [first, second, update('c', '3', '4')],
  ];
  assert.equal(choose(all, turns, undefined, all.slice(1, 2)), 'ambiguous: proxroll-a,proxroll-b,proxroll-c');
  assert.equal(choose(all, turns, 'proxroll-b', all.slice(1, 2)), 'proxroll-b: b,c 4 to 2');
  assert.equal(choose(all, turns, undefined, all.slice(2)), 'proxroll-c: c 4 to 3');
});
