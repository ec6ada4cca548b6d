import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestCopy } from '../../../src/model/records/guest-copy.ts';
import {
  decideCopies,
  givesWayToNextBackup,
  type CopyFacts,
  listExpiredCopies,
  listKeptSnapshots,
  listTimedCopies,
} from '../../../src/model/copies/decide-copies.ts';
import { buildFailedCommand, buildUnverifiedTurn } from '../records/turn-fixtures.ts';
import type { MachineRecord } from '../../../src/model/records/machine-record.ts';
import fc from 'fast-check';
import { assertProperty } from '../../support/property.ts';

const dayMs = 86_400_000;
const title = 'ct 120 (media)';

const plain = (name: string, state: GuestCopy['state'] = 'kept'): GuestCopy => ({ run: name, name, atMs: 0, state });
const kept = (name: string, days = 3, state: GuestCopy['state'] = 'kept'): GuestCopy => ({
  ...plain(name, state),
  retention: { reason: 'verified-update', untilMs: days * dayMs },
});
const saved = (name: string): GuestCopy => ({ ...plain(name), retention: { reason: 'saved-state' } });
const joinNames = (copies: readonly GuestCopy[]): string => copies.map(({ name }) => name).join(' ');

test('only its own and unchecked copies with a retention are timed, and a save is neither timed nor a kept snapshot', () => {
  const copies = [plain('a'), kept('b'), kept('c', 3, 'unchecked'), kept('d', 3, 'foreign'), kept('e', 3, 'unconfirmed'), saved('f')];
  assert.equal(joinNames(listTimedCopies({ title, copies })), 'b c');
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
  ['a year after a save', [saved('a')], 365 * dayMs, 3, ''],
  ['with three kept snapshots', [kept('a'), kept('b'), kept('c')], dayMs, 3, 'a'],
  ['with three kept snapshots of which one is due', [kept('a'), kept('b', 1), kept('c')], dayMs, 3, 'b'],
  ['with four saved states', [saved('a'), saved('b'), saved('c'), saved('d'), kept('e')], dayMs, 3, ''],
  ['with four saved states and two snapshots', [saved('a'), kept('b'), saved('c'), saved('d'), saved('e'), kept('f')], dayMs, 3, ''],
  ['with five copies', [plain('a'), plain('b'), plain('c'), kept('d'), kept('e')], dayMs, 3, 'd'],
  ['with five copies of which one is due', [plain('a'), plain('b'), plain('c'), kept('d'), kept('e', 1)], dayMs, 3, 'e'],
  [
    "with five copies of which one is the administrator's",
    [plain('a', 'foreign'), plain('b'), plain('c'), kept('d'), kept('e')],
    dayMs,
    3,
    '',
  ],
] as const)
  test(`${what}, this expires: ${expected || 'nothing'}`, () =>
    assert.equal(joinNames(listExpiredCopies({ title, copies }, nowMs, keepDays)), expected));

const build = (...fields: readonly Partial<GuestCopy>[]): readonly GuestCopy[] =>
  fields.map((more, index) => ({ run: `${index}`, atMs: index, state: 'kept', ...more }));
const backup = { storage: 'usb', node: 'pve1', leftOut: [] };
const { retention } = kept('');

function listReasons(copies: readonly GuestCopy[], facts: Partial<CopyFacts> = {}, fields: Partial<MachineRecord> = {}): string {
  return decideCopies({ title, copies, ...fields }, { nowMs: dayMs, keepDays: 3, run: 'now', ...facts })
    .map(({ reason }) => reason)
    .join(' ');
}

test('on a pool that runs short, the newest kept snapshot goes only once no older one is left', () => {
  const [older, newest] = [kept('older'), { ...kept('newest'), atMs: 1 }];
  assert.equal(listReasons([older, newest], { isPoolShort: true }), 'in-the-way kept-snapshot');
  assert.equal(listReasons([newest], { isPoolShort: true }), 'in-the-way');
});

for (const [what, copies, reasons] of [
  ['the newest stays', build({}, { atMs: 9 }, {}), 'needless newest needless'],
  ["the current run's is the newest", build({}, { run: 'now', atMs: -1 }, {}), 'needless newest needless'],
  ["the current run's is the newest wherever it is listed", build({ run: 'now', atMs: -1 }, {}, {}), 'newest needless needless'],
  ["the current run's snapshot is left to its turn", build({ run: 'now', isObsolete: true }), 'turn'],
  ['one with a date takes no place', build({ retention }, {}, {}), 'kept-snapshot needless newest'],
  ['a free place goes to no other named one', build({ name: 'other' }, {}), 'needless newest'],
  ['an obsolete one goes', build({}, { isObsolete: true }), 'newest needless'],
  ['a restart takes a free place', build({}, { name: 'restart' }, {}), 'needless restart newest'],
  ['a failure comes before a restart', build({ name: 'restart' }, { name: 'damage' }, {}), 'needless damage newest'],
  [
    "the administrator's backup takes no place",
    build({ name: 'restart' }, { name: 'damage', state: 'foreign' }, {}),
    'restart not-own newest',
  ],
  [
    'only own ones count',
    build({}, { state: 'foreign' }, { state: 'unconfirmed' }, { state: 'unchecked' }),
    'newest not-own not-own not-own',
  ],
] as const)
  test(`of a guest's copies, ${what}`, () =>
    assert.equal(
      listReasons(copies, {}, { copyBeforeRestart: 'restart', unverified: [buildUnverifiedTurn('broken', 'damage')] }),
      reasons,
    ));

test('snapshot: keep spares an obsolete snapshot, but neither an obsolete backup nor the snapshot of a good update', () => {
  const copies = build({ isObsolete: true }, { isObsolete: true, backup }, { isObsolete: true, isReleased: true });
  assert.equal(listReasons(copies, { keepsSnapshot: true }), 'owner needless needless');
});

test('the present setting counts more than the recorded one', () => {
  const copies = build({ isObsolete: true, hasKeepSetting: true });
  assert.deepEqual([listReasons(copies), listReasons(copies, { keepsSnapshot: false })], ['owner', 'needless']);
});

for (const [fields, usual, withKeep] of [
  [{ unverified: [buildUnverifiedTurn('broken', 'a')] }, 'damage', 'damage'],
  [{ unfinished: [buildFailedCommand('a')] }, 'failure', 'failure'],
  [{ unverified: [buildUnverifiedTurn('passed', 'a')] }, 'repair', 'owner'],
] as const)
  test(`a snapshot that stays for ${usual} has the reason ${withKeep} with snapshot: keep`, () =>
    assert.deepEqual(
      [false, true].map((keepsSnapshot) => listReasons([plain('a')], { keepsSnapshot }, fields)),
      [usual, withKeep],
    ));

for (const [turnEnd, keepDays, fate] of [
  [{ kind: 'doubtful' }, 0, { stays: true, reason: 'damage' }],
  [{ kind: 'command-failed' }, 0, { stays: true, reason: 'failure' }],
  [{ kind: 'passed', keepDays: 0 }, 3, { stays: false, reason: 'needless' }],
  [{ kind: 'passed', keepDays: 3 }, 0, { stays: false, reason: 'needless' }],
  [{ kind: 'passed', keepDays: 3 }, 9, { stays: true, reason: 'kept-snapshot', untilMs: 3 * dayMs }],
  [{ kind: 'passed', keepDays: 3 }, 2, { stays: true, reason: 'kept-snapshot', untilMs: 2 * dayMs }],
] as const)
  test(`a turn that ends as ${JSON.stringify(turnEnd)} decides about its snapshot with a setting of ${keepDays} days`, () =>
    assert.deepEqual(decideCopies({ title, copies: [plain('a')] }, { nowMs: 1, run: 'a', keepDays, turnEnd }), [
      { ...fate, copy: plain('a') },
    ]));

test('the backup before the last update outlasts newer ones that no change has followed', () => {
  const copies = build({ backup, precedesUpdate: true }, { backup, precedesUpdate: true }, { backup }, { backup });
  assert.equal(listReasons(copies), 'needless last-update needless newest');
  assert.equal(listReasons(copies, { nowMs: 30 * dayMs }), 'needless last-update needless newest');
  assert.equal(listReasons(copies, { nowMs: 0, keepDays: 0 }), 'needless needless needless newest');
});

test('a corrupt backup stays as the newest, and replaces no intact one', () => {
  const copies = build({ name: 'a', backup }, { name: 'b', backup }, { name: 'c', backup }, { name: 'd', backup });
  assert.equal(listReasons(copies, { corruptBackups: ['a', 'd'] }), 'needless needless newest newest');
});

const restored = [
  { ...plain('source'), backup },
  { ...plain('newer'), backup, atMs: 1 },
  { ...saved('save'), backup },
];

test('an unfinished rollback keeps its source and its save, whatever their dates and the room', () => {
  const [rollbacks, nowMs] = [[{ run: 'save', copy: 'source' }], 30 * dayMs];
  assert.equal(listReasons(restored, { nowMs }), 'needless newest saved-state');
  assert.equal(listReasons(restored, { nowMs, rollbacks }), 'rollback newest rollback');
  assert.equal(listReasons([kept('source')], { nowMs, rollbacks, isSnapshotInTheWay: true }), 'rollback');
});

test('a rollback that only the record knows to be unfinished keeps its source and its save', () => {
  const unfinishedRollback = { run: 'save', copy: 'source' } as NonNullable<MachineRecord['unfinishedRollback']>;
  assert.equal(listReasons(restored, { nowMs: 30 * dayMs }, { unfinishedRollback }), 'rollback newest rollback');
});

test('the save of a failed restore stays until the guest works, unlike that of a rollback to a snapshot', () => {
  const failed = (verdict: 'broken' | 'passed') => ({ unverified: [{ ...buildUnverifiedTurn(verdict, 'source'), run: 'save' }] });
  const facts = { nowMs: 30 * dayMs };
  assert.equal(listReasons(restored, facts, failed('broken')), 'damage newest rollback');
  assert.equal(listReasons(restored, facts, failed('passed')), 'repair newest saved-state');
  assert.equal(listReasons([plain('source'), saved('save')], facts, failed('broken')), 'damage saved-state');
});

test('neither a saved state nor the backup before a failure makes room for the next backup', () => {
  const record = { title, copies: restored, unfinished: [buildFailedCommand('source')] };
  assert.deepEqual(decideCopies(record, { nowMs: dayMs }).map(givesWayToNextBackup), [false, true, false]);
});

test('a save stays whatever its state, its age and the room', () => {
  const states = fc.constantFrom('unchecked', 'kept', 'unprotected', 'undeletable', 'unconfirmed' as const);
  assertProperty(
    fc.property(states, fc.nat(1000), fc.boolean(), fc.boolean(), (state, days, isBackup, isInTheWay) => {
      const copies = [{ ...saved('save'), state, isObsolete: true, ...(isBackup ? { backup } : {}) } as const, plain('a'), kept('b')];
      const facts = { nowMs: days * dayMs, keepDays: 0, isPoolShort: true, isSnapshotInTheWay: isInTheWay, corruptBackups: ['save'] };
      assert.deepEqual(decideCopies({ title, copies }, facts)[0], { stays: true, reason: 'saved-state', copy: copies[0] });
    }),
  );
});

test('no older copies end the newest kept snapshot before its date', () => {
  const older = fc.array(fc.constantFrom(plain, saved, kept), { maxLength: 12 });
  assertProperty(
    fc.property(older, fc.nat(12), (makers, held) => {
      const copies = [...makers.map((make, index) => make(`${index}`)), { ...kept('new'), atMs: 1 }];
      const record = { title, copies, unverified: [buildUnverifiedTurn('doubtful', `${held}`)] };
      const verdict = decideCopies(record, { nowMs: dayMs, keepDays: 3 }).at(-1);
      assert.deepEqual(verdict, { stays: true, reason: 'kept-snapshot', untilMs: 3 * dayMs, copy: copies.at(-1) });
    }),
  );
});
