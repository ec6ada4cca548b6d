import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RollbackSnapshot } from '../../../src/model/records/rollback-snapshots.ts';
import type { UnverifiedTurn } from '../../../src/model/records/turn-facts.ts';
import { type PastGuestTurn, chooseRollbackSnapshot } from '../../../src/gates/rollback/requested-guest-rollback.ts';

const snapshotOf = (run: string): RollbackSnapshot => ({ run, name: `proxroll-${run}`, atMs: 0, state: 'kept' });
const update = (run: string, from: string, to: string): PastGuestTurn => ({
  run,
  beganAtMs: run.charCodeAt(0),
  updates: [{ name: 'app', from, to, origin: '' }],
  undoneRuns: [],
});
const [first, second] = [update('a', '1', '2'), update('b', '2', '3')];
const restart: PastGuestTurn = { run: 'd', beganAtMs: 100, updates: [], undoneRuns: [] };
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
  const turns = [first, second, { run: 'c', beganAtMs: 99, updates: [], undoneRuns: ['b'] }, restart];
  assert.equal(choose(both, turns), 'already-rolled-back: proxroll-a');
  assert.equal(choose(both, turns, 'proxroll-a'), 'proxroll-a: a,b,c,d 2 to 1');
  assert.equal(choose(both, turns, 'proxroll-b'), 'none: proxroll-a');
});

test('counts an automatic rollback, until a later update or snapshot', () => {
  const turns = [first, { ...second, undoneRuns: ['b'] }];
  assert.equal(choose(both, turns), 'already-rolled-back: proxroll-a');
  assert.equal(choose(both, [...turns, update('c', '2', '4')]), 'only-older: proxroll-a');
  assert.equal(choose(both, [...turns, update('c', '2', '4')], 'proxroll-a'), 'proxroll-a: a,b,c 4 to 1');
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

test('returns again to a snapshot that an open problem still advises', () =>
  assert.equal(choose(both, [first, { ...second, undoneRuns: ['b'] }], 'proxroll-b', both.slice(1)), 'proxroll-b: b '));

// The runs begin at 97, 98 and 99.
for (const [title, damage, snapshot, expected] of [
  ['every version without known damage', undefined, 'a', '2,3,4'],
  ['nothing after the first damage', { run: 'a', verdict: 'broken', sinceMs: 97.5 }, 'a', '2'],
  ['the earlier updates that the person takes back too', { run: 'b', verdict: 'broken', sinceMs: 98.5 }, 'a', '2,3'],
  ['every update before a refresh found the damage', { run: 'a', verdict: 'broken', sinceMs: 98.5 }, 'a', '2,3'],
  ['the damaging update although the clock was set back', { run: 'a', verdict: 'broken', sinceMs: 0 }, 'a', '2'],
  ['the updates after a mere doubt', { run: 'a', verdict: 'doubtful', sinceMs: 97.5 }, 'a', '2,3,4'],
  ['the updates after a repair', { run: 'a', verdict: 'passed', sinceMs: 97.5 }, 'a', '2,3,4'],
  ['what a person takes back without going as far as the damage', { run: 'a', verdict: 'broken', sinceMs: 97.5 }, 'b', '3,4'],
] as const)
  test(`suspects ${title}`, () => {
    const record = { title: 'ct 101', unverified: (damage === undefined ? [] : [damage]) as unknown as readonly UnverifiedTurn[] };
    const choice = chooseRollbackSnapshot(both, [first, second, update('c', '3', '4')], `proxroll-${snapshot}`, [], record);
    assert.equal(choice.kind === 'chosen' && choice.suspects.map(({ to }) => to).join(), expected);
  });
