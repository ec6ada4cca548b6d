import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestCopy } from '../../../src/model/records/guest-copy.ts';
import { listExpiredCopies, listKeptSnapshots, listTimedCopies } from '../../../src/model/copies/decide-copies.ts';
import { buildFailedCommand, buildUnverifiedTurn } from '../records/turn-fixtures.ts';

const dayMs = 86_400_000;
const title = 'ct 120 (media)';

const plain = (name: string, state: GuestCopy['state'] = 'kept'): GuestCopy => ({ run: name, name, atMs: 0, state });
const kept = (name: string, days = 3, state: GuestCopy['state'] = 'kept'): GuestCopy => ({
  ...plain(name, state),
  retention: { reason: 'verified-update', untilMs: days * dayMs },
});
const saved = (name: string): GuestCopy => ({ ...plain(name), retention: { reason: 'saved-state', untilMs: 7 * dayMs } });
const joinNames = (copies: readonly GuestCopy[]): string => copies.map(({ name }) => name).join(' ');

test('only its own and unchecked copies with a retention are timed, and a saved state is no kept snapshot', () => {
  const copies = [plain('a'), kept('b'), kept('c', 3, 'unchecked'), kept('d', 3, 'foreign'), kept('e', 3, 'unconfirmed'), saved('f')];
  assert.equal(joinNames(listTimedCopies({ title, copies })), 'b c f');
  assert.equal(joinNames(listKeptSnapshots({ title, copies })), 'b c');
  assert.deepEqual(listExpiredCopies({ title }, 0, 3), []);
});

for (const [what, fields, expected] of [
  ['damage', { unverified: [buildUnverifiedTurn('broken', 'a')] }, ''],
  ['a doubt', { unverified: [buildUnverifiedTurn('doubtful', 'a')] }, ''],
  ['a repair', { unverified: [buildUnverifiedTurn('passed', 'a')] }, 'a'],
  ['a harmless failure', { unfinished: [buildFailedCommand('a')] }, 'a'],
] as const)
  test(`the snapshot from before ${what} ${expected === '' ? 'outlasts' : 'ends with'} its days`, () =>
    assert.equal(joinNames(listExpiredCopies({ title, copies: [kept('a')], ...fields }, 9 * dayMs, 3)), expected));

for (const [what, copies, nowMs, keepDays, expected] of [
  ['just before its end', [kept('a')], 3 * dayMs - 1, 3, ''],
  ['at its end, although the setting was raised', [kept('a')], 3 * dayMs, 9, 'a'],
  ['after the setting was lowered', [kept('a'), saved('b')], dayMs, 1, 'a'],
  ['after a week', [saved('a')], 7 * dayMs, 3, 'a'],
  ['with three kept snapshots', [kept('a'), kept('b'), kept('c')], dayMs, 3, 'a'],
  ['with three kept snapshots of which one is due', [kept('a'), kept('b', 1), kept('c')], dayMs, 3, 'b'],
  ['with five copies', [plain('a'), plain('b'), saved('c'), kept('d'), kept('e')], dayMs, 3, 'd'],
  ['with five copies of which one is due', [plain('a'), plain('b'), saved('c'), kept('d'), kept('e', 1)], dayMs, 3, 'e'],
  [
    "with five copies of which one is the administrator's",
    [plain('a', 'foreign'), plain('b'), saved('c'), kept('d'), kept('e')],
    dayMs,
    3,
    '',
  ],
] as const)
  test(`${what}, this expires: ${expected || 'nothing'}`, () =>
    assert.equal(joinNames(listExpiredCopies({ title, copies }, nowMs, keepDays)), expected));
