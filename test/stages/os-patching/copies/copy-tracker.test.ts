import assert from 'node:assert/strict';
import { test } from 'node:test';
import { knownValue } from '../../../../src/model/query-result.ts';
import type { RunEvent } from '../../../../src/model/run/event.ts';
import { CopyTracker } from '../../../../src/stages/os-patching/copies/copy-tracker.ts';
import { config, guest } from '../../../builders/cluster.ts';
import { BackupTurn, currentRun, title } from '../backup/backup-turn.ts';
import { addBackup, addSnapshot, getNightMs, getRun, listChecks, storeCopies, undeletable } from './recorded-copies.ts';

const waiting: readonly RunEvent[] = [{ type: 'run.paused', code: 'window.closed', headline: '', evidence: '', advice: '' }];

for (const [what, journals, isComplete] of [
  ['no earlier journal', [], true],
  ['a damaged journal', [[], 'damaged'], false],
  ['a damaged journal and a run that still waits', ['damaged', waiting], false],
] as const)
  test(`the history of an earlier copy is ${isComplete ? 'complete' : 'incomplete'} after ${what}`, async () => {
    const turn = await BackupTurn.create();
    for (const [index, events] of journals.entries()) await turn.addRun(getRun(index + 2), events);
    const copy = addSnapshot(turn, 1);
    const tracker = await storeCopies(turn, [copy]);
    assert.deepEqual([tracker.isHistoryComplete(copy), tracker.isHistoryComplete({ ...copy, run: currentRun })], [isComplete, true]);
  });

test('trusts the copies from the first run after a damaged journal on', async () => {
  const turn = await BackupTurn.create();
  await turn.addRun(getRun(2), []);
  const tracker = await storeCopies(turn, [], { gapAtMs: getNightMs(2) });
  assert.deepEqual(
    [1, 2].map((night) => tracker.isHistoryComplete(addSnapshot(turn, night))),
    [false, true],
  );
});

test("tries each surplus copy once in a run, and leaves this run's snapshot to its turn", async () => {
  const turn = await BackupTurn.create();
  const ofThisRun = { run: currentRun, isObsolete: true } as const;
  const [failed, untried, backup] = [addSnapshot(turn, 1), addSnapshot(turn, 2), addBackup(turn, 4, ofThisRun)];
  const tracker = await storeCopies(turn, [failed, untried, addSnapshot(turn, 3), backup, addSnapshot(turn, 5, ofThisRun)]);
  await turn.harness.drive(tracker.record(failed, 'undeletable'));
  await turn.harness.drive(tracker.record(untried, 'deleting'));
  await turn.harness.record({ type: 'copy.checked', subject: 'ct 121', copy: { ...untried, state: 'undeletable' } });
  assert.deepEqual(tracker.listSurplus(), [untried, backup]);
});

for (const [what, snapshot, guests, count] of [
  ['snapshot: true', true, [guest(101), guest(120, { kind: 'lxc', name: 'media' })], 1],
  ['snapshot: keep', 'keep', [guest(120, { kind: 'lxc', name: 'media' })], 0],
  ['an unknown name', true, [guest(120, { kind: 'lxc' })], 0],
  ['no entry in the cluster', true, [], 1],
] as const)
  test(`the obsolete snapshot of a guest with ${what} ${count === 0 ? 'stays' : 'is surplus'}`, async () => {
    const turn = await BackupTurn.create();
    await storeCopies(turn, [addSnapshot(turn, 1, { isObsolete: true })]);
    const runtime = { ...turn.harness.runtime, config: config({ guests: { patch: { media: { snapshot } } } }) };
    const tracker = await CopyTracker.open(title, { ...turn.withCluster(() => ({ guests: knownValue(guests) })), runtime });
    assert.equal(tracker.listSurplus().length, count);
  });

test('a machine without a record has no copies, and gets each warning once', async () => {
  const turn = await BackupTurn.create();
  for (const [machine, headline] of [
    ['nas', 'full'],
    ['nas', 'full'],
    ['nas', 'slow'],
    ['pbs', 'full'],
  ] as const) {
    const tracker = await turn.harness.drive(CopyTracker.open(machine, turn.harness.context));
    assert.deepEqual([tracker.list(), tracker.listSurplus()], [[], []]);
    await turn.harness.drive(tracker.warn(headline, machine));
  }
  assert.deepEqual(turn.warnings, ['full | nas', 'slow | nas', 'full | pbs']);
});

test('journals new states and every failed deletion, but warns only about a new problem', async () => {
  const turn = await BackupTurn.create();
  const [stuck, copy] = [addSnapshot(turn, 1, undeletable), addSnapshot(turn, 2)];
  const tracker = await storeCopies(turn, [stuck, copy]);
  await turn.harness.drive(tracker.record(copy, 'kept'));
  for (const target of [stuck, copy]) await turn.harness.drive(tracker.record(target, 'undeletable', { what: 'is busy', remedy: 'wait' }));
  assert.deepEqual(
    [listChecks(turn), turn.warnings],
    [['undeletable', 'undeletable'], ['snapshot proxroll-20260202-0400-0000 is busy | wait']],
  );
});

test('calls a copy unconfirmed unless its run still waits for its window', async () => {
  const turn = await BackupTurn.create();
  await turn.addRun(getRun(2), []);
  await turn.addRun(getRun(3), waiting);
  const tracker = await storeCopies(turn, []);
  for (const night of [1, 2, 3]) await turn.harness.drive(tracker.recordUnconfirmed(addSnapshot(turn, night), 'delete it'));
  assert.deepEqual(
    tracker.list().map(({ run, state, problem }) => [run, state, problem?.nextStep]),
    [1, 2].map((night) => [getRun(night), 'unconfirmed', 'delete it']),
  );
});

test('holds only the copy from before a failure, and lets no corrupt copy replace another', async () => {
  const turn = await BackupTurn.create();
  const copies = [addBackup(turn, 1, { heldFor: 'failure' }), addBackup(turn, 2), addBackup(turn, 3)];
  const tracker = await storeCopies(turn, copies);
  assert.deepEqual(
    tracker.decide().map(({ reason }) => reason),
    ['damage', 'needless', 'newest'],
  );
  assert.deepEqual(tracker.listSurplus([copies[2]?.name ?? '']), []);
});

const expired = { retention: { reason: 'verified-update', untilMs: getNightMs(5) } } as const;

test('lists kept and expired snapshots after a run, until their deletion has failed', async () => {
  const turn = await BackupTurn.create();
  const [stuck, other] = [addSnapshot(turn, 1, expired), addSnapshot(turn, 2, expired)];
  const tracker = CopyTracker.afterRun({ title, copies: [stuck, other, addSnapshot(turn, 3)] }, turn.harness.context);
  const listRuns = () => [tracker.listKeptSnapshots(), tracker.listExpired()].map((copies) => copies.map(({ run }) => run).join());
  assert.deepEqual(listRuns(), ['20260201-0400-0000,20260202-0400-0000', '20260201-0400-0000,20260202-0400-0000']);
  await turn.harness.drive(tracker.record(stuck, 'undeletable'));
  assert.deepEqual(listRuns(), ['20260202-0400-0000', '20260202-0400-0000']);
  assert.deepEqual(
    tracker.list().map(({ state }) => state),
    ['undeletable', 'kept', 'kept'],
  );
});

test('journals the time for which a snapshot is kept only once', async () => {
  const turn = await BackupTurn.create();
  const copy = addSnapshot(turn, 1);
  const tracker = await storeCopies(turn, [copy]);
  await turn.harness.drive(tracker.record({ ...copy, ...expired }, 'kept'));
  await turn.harness.drive(tracker.record({ ...copy, ...expired }, 'kept'));
  assert.deepEqual(listChecks(turn), ['kept']);
});

for (const [heldFor, isDamaged] of [
  ['failure', true],
  ['restart', false],
] as const)
  test(`a guest is ${isDamaged ? '' : 'not '}damaged if it has a copy from before a ${heldFor}`, async () => {
    const turn = await BackupTurn.create();
    const tracker = await storeCopies(turn, [addSnapshot(turn, 1, { heldFor })]);
    assert.equal(tracker.isGuestDamaged(), isDamaged);
  });

test('reads the copy of another run only once that run has ended', async () => {
  const turn = await BackupTurn.create();
  const { backup: _backup, ...fields } = turn.step;
  const step = { ...fields, id: `guests/${title}/snapshot`, kind: 'guests:snapshot' } as const;
  const taken: readonly RunEvent[] = [
    { type: 'steps.planned', wave: `turn:${title}`, steps: [step] },
    { type: 'step.started', step: step.id, why: '', remembered: {} },
    { type: 'step.done', step: step.id, how: 'ran', tookMs: 0, detail: 'before' },
  ];
  await turn.addRun(getRun(1), taken);
  await turn.addRun(getRun(2), [...taken, ...waiting]);
  await turn.addRun(getRun(3), 'damaged');
  const tracker = await storeCopies(turn, []);
  const names = [];
  for (const night of [1, 2, 3]) names.push((await turn.harness.drive(tracker.readCopyOfRun(getRun(night))))?.name);
  assert.deepEqual(names, ['before', undefined, undefined]);
});
