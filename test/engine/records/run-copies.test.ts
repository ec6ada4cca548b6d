import assert from 'node:assert/strict';
import { test } from 'node:test';
import { omitUndefined } from '../../../src/model/omit-undefined.ts';
import { updateCommandResults } from '../../../src/model/run/update-command-result.ts';
import { replayJournalEntries } from '../../../src/engine/journal/run-state-reducer.ts';
import type { RunState } from '../../../src/engine/journal/run-state.ts';
import { findCopyOfTurn, addCopiesOfRun, hasChangedSoftware, listCopiesBeforeTurn } from '../../../src/engine/records/run-copies.ts';
import type { CopyCheck, GuestCopy } from '../../../src/model/records/guest-copy.ts';
import type { MachineRecord } from '../../../src/model/records/machine-record.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { buildTurnEvents, currentRun, title, type TurnSpec } from '../../stages/os-patching/backup/backup-turn.ts';
import { buildFailedCommand, buildUnverifiedTurn } from '../../model/records/turn-fixtures.ts';
import { applyRunToRecord, applyRunToRecords } from '../../../src/engine/records/apply-run.ts';
import { listHeldCopies } from '../../../src/model/copies/held-copies.ts';
import { listOpenProblems } from '../../../src/model/records/open-problems.ts';
import { withIdentities } from '../../report/run-fixtures.ts';

const nowMs = 100;
const backup = { storage: 'nas', node: 'pve2', leftOut: [] };

function buildState(...events: readonly RunEvent[]): RunState {
  const began: RunEvent = { type: 'run.began', run: currentRun, node: 'pve1', bootId: 'b1', version: 'test', cluster: 'prod', only: [] };
  return (
    replayJournalEntries([began, ...events].map((event, index) => withIdentities({ v: 1, seq: index + 1, at: nowMs, event } as const))) ??
    assert.fail('no run')
  );
}

/** The copy `a` is older than `b`. The copy of this run is called `new`. */
const copy = (name: 'a' | 'b' | 'c', fields: Partial<GuestCopy> = {}): GuestCopy => ({
  run: `run-${name}`,
  atMs: 'abc'.indexOf(name),
  name,
  state: 'kept',
  backup,
  ...fields,
});
const check = (checked: GuestCopy, state: CopyCheck['state'], subject = title): RunEvent => ({
  type: 'copy.checked',
  subject,
  copy: { ...checked, state },
});
const turn = (spec: Partial<TurnSpec> = {}): readonly RunEvent[] =>
  buildTurnEvents({ done: ['look', 'vzdump', 'upgrade', 'prove'], volume: 'new', end: {}, ...spec });
const command = (detail: string, commandResult = updateCommandResults.find((result) => result === detail)): readonly RunEvent[] =>
  turn({ done: ['vzdump', 'update-app', 'prove'] }).map((event) =>
    event.type === 'step.done' && event.step.endsWith('update-app') ? { ...event, detail, ...omitUndefined({ commandResult }) } : event,
  );

const [a, b] = [copy('a'), copy('b')];
const snapshot = copy('a', { backup: undefined });
const guest = { kind: 'lxc', vmid: 120, name: 'media' } as const;
const [damaged, repaired] = [{ unverified: [buildUnverifiedTurn('broken', 'a')] }, { unverified: [buildUnverifiedTurn('passed', 'a')] }];
const failing = { unfinished: [buildFailedCommand('a')] };
const damage = turn({ end: { failed: true }, done: ['vzdump', 'upgrade'] });
const [failed, restartLeft] = [{ end: { failed: true } }, { end: { left: ['a restart is due'] } }] as const;
const declined: RunEvent = { type: 'warned', subject: title, headline: 'it declined', advice: '', isRemainingWork: true };
const usedIsKept = check({ ...a, run: currentRun, atMs: nowMs, name: 'new' }, 'kept');
const usedIsForeign = check({ ...a, run: currentRun, atMs: nowMs, name: 'new' }, 'foreign');

const updates: readonly (readonly [
  what: string,
  before: readonly GuestCopy[],
  facts: Partial<MachineRecord>,
  events: readonly RunEvent[],
  after: string,
])[] = [
  ['a first backup', [], {}, turn(), 'new'],
  ['a turn that relies on a recorded backup', [a, b], {}, turn({ volume: 'b' }), 'a, b'],
  ['a copy that was found', [], {}, [check(b, 'kept'), check(a, 'kept')], 'a, b'],
  ['a deletion', [a, b], {}, [check(a, 'deleting'), check(a, 'gone'), check(b, 'gone', 'ct 121')], 'b'],
  [
    'a new look at marked copies',
    [a, copy('b', { isObsolete: true })],
    damaged,
    [check(a, 'unprotected'), check(b, 'kept')],
    'a for failure, b obsolete',
  ],
  ['a takeover by the administrator', [a, b], damaged, [check(a, 'foreign'), check(b, 'foreign')], 'a for failure'],
  ["the administrator's deletion of the held copy", [a, b], failing, [check(a, 'gone'), check(b, 'deleting')], 'b'],
  ['a first failure', [a], {}, [...turn(failed), usedIsKept], 'a, new for failure'],
  ['first damage', [a], {}, [...damage, usedIsKept], 'a, new for failure'],
  ['damage whose backup has not been looked up', [a], {}, damage, 'a for failure, new for failure'],
  ['a failure without a new copy', [a, b, copy('c')], {}, turn({ ...failed, done: ['upgrade'] }), 'a, b, c for failure'],
  [
    'a failure that later copies have followed',
    [a, copy('b', { isObsolete: true }), copy('c', { atMs: 101 })],
    {},
    turn({ ...failed, done: ['upgrade'] }),
    'a for failure, b obsolete, c',
  ],
  ["a failure after the administrator's backup", [a], {}, [...turn(failed), usedIsForeign], 'a for failure, new for failure'],
  ['a repeated failure', [a, b], failing, turn(failed), 'a for failure, b, new'],
  ['repeated damage', [a], damaged, damage, 'a for failure, new'],
  ['a failure after a repair', [a, b], repaired, [...turn(failed), usedIsKept], 'a, b, new for failure'],
  ['damage after a harmless failure', [a], failing, [...damage, usedIsKept], 'a, new for failure'],
  ['an upgrade that works', [a], repaired, turn(), 'a, new'],
  ['an upgrade and a restart that work', [a], repaired, turn({ done: ['upgrade', 'restart', 'prove'] }), 'a'],
  ['an upgrade while damage is open', [a, copy('b', { backup: undefined })], damaged, turn(), 'a for failure, b, new'],
  [
    'an upgrade whose snapshot could not be deleted',
    [a],
    damaged,
    turn({ done: ['snapshot', 'upgrade', 'prove'] }),
    'a for failure, new obsolete released',
  ],
  ['an upgrade whose command declines', [a], repaired, [declined, ...turn({ end: { left: ['it declined'] } })], 'a for failure, new'],
  ['a restart alone', [a, b], { ...repaired, copyBeforeRestart: 'b' }, turn({ done: ['restart', 'prove'] }), 'a for failure, b'],
  ['an upgrade that makes a snapshot needless', [snapshot], {}, turn(), 'a obsolete, new'],
  ['an upgrade that leaves a restart', [a], repaired, turn(restartLeft), 'a, new for restart'],
  ["a restart left behind the administrator's backup", [], {}, [...turn(restartLeft), usedIsForeign], 'new for restart'],
  ['a second upgrade that leaves a restart', [snapshot, b], { copyBeforeRestart: 'a' }, turn(restartLeft), 'a for restart, b, new'],
  ['a restart left behind the held copy', [a], failing, turn({ ...restartLeft, volume: 'a' }), 'a for failure for restart'],
  [
    'a turn that has not ended',
    [a],
    repaired,
    [{ type: 'node.done', machine: 'pve1', packages: 1, rebooted: false, left: [] }, ...turn().slice(0, -1)],
    'a for failure, new for restart',
  ],
  ['a turn that has only made its backup', [a], {}, turn({ done: ['vzdump'] }).slice(0, -1), 'a, new'],
  ['a turn whose upgrade never began', [a], {}, turn({ done: ['vzdump'], waiting: ['upgrade'] }), 'a, new obsolete released'],
  ['a turn without a change that relied on an earlier backup', [a], {}, turn({ done: ['vzdump'], volume: 'a' }), 'a'],
  ['a command that declined', [a], repaired, command('declined'), 'a for failure, new obsolete released'],
  ['a command that was not run', [a], repaired, command('not run'), 'a for failure, new obsolete released'],
];
for (const [what, copies, facts, events, after] of updates)
  test(`the copies after ${what} are: ${after}`, () => {
    const record = applyRunToRecord({ title, guest, copies, ...facts }, buildState(...events));
    const marked = record.copies?.map((one) =>
      [
        one.name,
        listHeldCopies(record).includes(one) && 'for failure',
        one.name === record.copyBeforeRestart && 'for restart',
        one.isObsolete && 'obsolete',
        one.isReleased && 'released',
      ]
        .filter(Boolean)
        .join(' '),
    );
    assert.equal(marked?.join(', '), after);
  });

test("leaves a record as it is after another guest's turn, or a deletion that has only begun", () => {
  assert.deepEqual(addCopiesOfRun({ title: 'ct 121' }, buildState(...turn())), { title: 'ct 121' });
  assert.deepEqual(addCopiesOfRun({ title, copies: [a] }, buildState(check(a, 'deleting'))), { title, copies: [a] });
});

test('counts a turn when it ends, and not again when its run ends after a repair', () => {
  const state = buildState(...damage, check(a, 'kept'));
  const waiting = applyRunToRecords([], state);
  assert.deepEqual(
    listOpenProblems(waiting).map(({ kind }) => kind),
    ['damage'],
  );
  const ended = applyRunToRecords(
    waiting.map((record) => ({ ...record, unverified: [], copies: [] })),
    { ...state, phase: 'finished' },
  );
  assert.deepEqual([listOpenProblems(ended), ended[0]?.copies, ended[0]?.includedTurns], [[], [], {}]);
});

test('keeps one open problem for all troubled copies, since the first of them', () => {
  const problem = { summary: 'it is stuck', nextStep: 'free it' };
  const state = buildState(check(copy('b', { problem }), 'undeletable'));
  const describe = (...copies: readonly GuestCopy[]): string =>
    listOpenProblems([addCopiesOfRun({ title, copies }, state)])
      .map(({ kind, summary, remedy, sinceMs }) => `${kind} ${sinceMs}: ${summary}; ${remedy}`)
      .join();
  assert.equal(describe(a, b), 'copy 100: it is stuck; free it');
  assert.equal(
    describe(copy('a', { problem, problemSinceMs: 9 }), copy('b', { problem, problemSinceMs: 7 })),
    'copy 7: it is stuck (and 1 similar problem); free it',
  );
});

const made = { run: currentRun, atMs: nowMs };
const kept: GuestCopy = { ...made, name: 'new', state: 'kept' };
const dropping = turn({ done: ['snapshot', 'drop-snapshot'] }).slice(0, -2);
const dropped = { type: 'step.done', step: `guests/${title}/drop-snapshot`, how: 'ran', tookMs: 0 } as const;
const turnCopies: readonly (readonly [what: string, events: readonly RunEvent[], expected: GuestCopy | undefined])[] = [
  ['a backup', turn(), { ...kept, state: 'unchecked', backup }],
  ['an unfinished backup', turn({ done: ['vzdump'] }).slice(0, -2), { ...made, state: 'unchecked', backup }],
  ['a backup that has not begun', turn({ done: [], waiting: ['vzdump'] }).slice(0, -1), undefined],
  ['a snapshot', turn({ done: ['look', 'snapshot'] }), kept],
  ['an unfinished snapshot', turn({ done: ['snapshot'] }).slice(0, -2), undefined],
  ['a snapshot whose deletion was interrupted', dropping, kept],
  ['a snapshot whose deletion has failed', [...dropping, { ...dropped, detail: 'the snapshot still exists' }], kept],
  ['a deleted snapshot', [...dropping, dropped], undefined],
];
for (const [what, events, expected] of turnCopies)
  test(`a turn with ${what} leaves ${expected === undefined ? 'no' : 'a'} copy`, () =>
    assert.deepEqual(findCopyOfTurn(title, buildState(...events)), expected));

for (const [what, events, expected] of [
  ['an upgrade', turn(), true],
  ['a command that has installed something', command('2.1'), true],
  ['a command that has changed nothing', command('unchanged'), false],
  ['a command that declined', command('declined'), false],
  ['a restart alone', turn({ done: ['restart', 'prove'] }), false],
  ['an upgrade that never began', turn({ done: ['vzdump'], waiting: ['upgrade'] }), false],
] as const)
  test(`${what} ${expected ? 'changes' : 'does not change'} a guest's software`, () =>
    assert.equal(hasChangedSoftware(title, buildState(...events)), expected));

const saved = { reason: 'saved-state' } as const;

test("the snapshot of a person's rollback is the last way back, and a saved state is none", () => {
  const guestRollback = { title, stage: 'guests', guest, snapshot: 'b', snapshotAtMs: 1, runs: ['run-b'], updates: [] } as const;
  const state = { ...buildState(), guestRollback };
  const copies = [a, b, copy('c'), copy('c', { name: 'saved', retention: saved })];
  assert.deepEqual(listCopiesBeforeTurn({ title, copies }, state), ['a', 'c', 'b']);
  assert.deepEqual(listCopiesBeforeTurn({ title: 'ct 121', copies }, state), ['a', 'b', 'c']);
});

test('a copy keeps its retention when it is checked again', () => {
  const { copies } = addCopiesOfRun({ title, copies: [copy('a', { retention: saved })] }, buildState(check(a, 'undeletable')));
  assert.deepEqual(
    copies?.map(({ state, retention }) => [state, retention]),
    [['undeletable', saved]],
  );
});
