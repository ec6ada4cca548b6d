import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestCopy } from '../../../src/model/records/guest-copy.ts';
import { listHeldCopies } from '../../../src/model/copies/held-copies.ts';
import { buildFailedCommand as failure, buildUnverifiedTurn as turn } from '../records/turn-fixtures.ts';
import { listOpenProblems } from '../../../src/model/records/open-problems.ts';

const copies = ['a', 'b', 'c', 'theirs'].map((name): GuestCopy => ({
  run: name,
  atMs: 0,
  name,
  state: name === 'theirs' ? 'foreign' : 'kept',
}));

for (const [what, unverified, unfinished, expected] of [
  ['no failure', undefined, undefined, ''],
  ['damage', [turn('broken', 'a', 'b', 'c')], [], 'c'],
  ['damage whose own copy is gone', [turn('broken', 'a', 'gone')], [], 'a'],
  ["damage behind the administrator's backup", [turn('broken', 'a', 'b', 'theirs')], [], 'b theirs'],
  ['repeated damage', [turn('broken', 'gone'), turn('broken', 'a'), turn('broken', 'a', 'b')], [], 'a'],
  ['a doubt and later damage', [turn('doubtful', 'a'), turn('broken', 'a', 'b')], [], 'a b'],
  ['a harmless failure and later damage', [turn('broken', 'a', 'b')], [failure('a')], 'b'],
  ['a harmless failure and a later doubt', [turn('doubtful', 'a', 'b')], [failure('a')], 'b'],
  ['a harmless failure and possible damage', [turn('unknown', 'a', 'b')], [failure('a')], 'a b'],
  ['a harmless failure and damage that was none', [turn('passed', 'a', 'b')], [failure('a')], 'a'],
  ['two harmless failures', [], [{ ...failure('b'), sinceMs: 2 }, failure('a')], 'a'],
  ['a repair', [turn('passed', 'a')], [], 'a'],
] as const)
  test(`after ${what}, a guest holds: ${expected || 'nothing'}`, () =>
    assert.equal(
      listHeldCopies({ title: '', copies, unverified, unfinished })
        .map(({ name }) => name)
        .join(' '),
      expected,
    ));

test('a pending check holds its copy only if it says so', () => {
  const recheck = { run: '', title: '', atMs: 0, copies: ['a'] };
  assert.deepEqual(listHeldCopies({ title: '', copies, recheck }), []);
  assert.deepEqual(listHeldCopies({ title: '', copies, recheck: { ...recheck, holdsCopy: true } }), copies.slice(0, 1));
});

test('late damage offers the rollback to the snapshot that it holds', () => {
  const title = 'ct 110 (wiki)';
  const [problem] = listOpenProblems([
    {
      title,
      guest: { kind: 'lxc', vmid: 110, name: 'wiki' },
      copies: [{ run: 'a', name: 'proxroll-a', atMs: 0, state: 'kept' }],
      unverified: [{ run: 'a', title, copies: ['proxroll-a'], cause: '', advice: [], sinceMs: 0, verdict: 'broken', isLate: true }],
    },
  ]);
  assert.equal(problem?.steps.at(-1)?.command, 'proxroll rollback 110 --snapshot proxroll-a');
});
