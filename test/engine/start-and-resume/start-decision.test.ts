import assert from 'node:assert/strict';
import { test } from 'node:test';
import { applyJournalEntry } from '../../../src/engine/journal/run-state-reducer.ts';
import type { RunState } from '../../../src/engine/journal/run-state.ts';
import {
  decideStart,
  type StartDecision,
  type StartFacts,
  type StartRequest,
} from '../../../src/engine/start-and-resume/start-decision.ts';
import type { OperatorTrigger } from '../../../src/gates/admission/admission.ts';
import type { RollbackHandover } from '../../../src/model/run/handover.ts';
import type { PauseCode } from '../../../src/model/run/pause.ts';
import { config } from '../../builders/cluster.ts';
import { buildTestPlan } from '../../builders/plans.ts';

function buildRun(run: string, code?: PauseCode): RunState {
  const began = { type: 'run.began', run, node: 'pve1', bootId: 'boot', version: 'test', cluster: 'lab', only: [] } as const;
  const state = { ...applyJournalEntry(undefined, { v: 1, seq: 0, at: 0, event: began }), plan: buildTestPlan() };
  return code === undefined ? state : { ...state, phase: 'paused', paused: { code } as NonNullable<RunState['paused']> };
}

const settings = config({ guests: { patch: { 101: 'web' } }, schedules: { nightly: { schedule: ['daily 03:00'], upgrade: 'security' } } });

function decide(request: Partial<StartRequest>, facts: Partial<StartFacts> = {}): StartDecision {
  return decideStart(
    { trigger: { kind: 'operator' }, only: [], turn: {}, config: settings, ...request },
    { unfinished: [], controlRequest: 'nothing', isHandoverInterrupted: false, ...facts },
  );
}

function summarize({ action, removesMarker }: StartDecision): string {
  const detail = 'run' in action ? ` ${action.run.run}` : 'finding' in action ? `: ${action.finding.headline}` : '';
  return `${removesMarker ? 'unmark, ' : ''}${action.kind}${detail}`;
}

const person = (options: Partial<OperatorTrigger>): Partial<StartRequest> => ({ trigger: { kind: 'operator', ...options } });
const runs = (...unfinished: RunState[]): Partial<StartFacts> => ({ unfinished });
const stale = (staleRun: RunState): Partial<StartFacts> => ({ staleRun, markedRun: staleRun.run });
const timer = { trigger: { kind: 'timer' } } as const;
const onHold = { hold: { known: true, path: '/etc/pve/hold', text: '' } } as const;
const cancelled = { controlRequest: 'cancel', cancelRequest: {} } as const;
const replacing = person({ rollback: { node: 'pve2', replaces: 'A' } });
const interrupted = buildRun('A');
const failed = buildRun('A', 'rejoin.deadline');
const waiting = buildRun('B', 'window.closed');
const drained: RunState = { ...buildRun('A', 'node.drained'), manualNode: 'pve2', drainedAtMs: 0 };
const handingOver: RunState = { ...interrupted, handover: { request: { node: 'pve2' } } as RollbackHandover };
const ended: RunState = { ...buildRun('Z'), phase: 'finished' };

const starts: readonly (readonly [string, Partial<StartRequest>, Partial<StartFacts>, string])[] = [
  ['a person', {}, {}, 'begin'],
  ['the timer', timer, {}, 'begin'],
  ['a rollback', person({ rollback: { node: 'pve2' } }), {}, 'begin-rollback'],
  ['a removed schedule', { schedule: 'weekly' }, {}, 'refuse: there is no schedule weekly'],
  ['resuming an ended run', { run: 'Z' }, runs(failed), 'refuse: run Z has already ended'],
  ['undraining after the drain has ended', person({ undrain: 'pve2' }), {}, 'not-drained: pve2 is not drained'],
  ['the timer on hold', { ...timer, ...onHold }, stale(ended), 'held'],
  ['the timer on hold, with an interrupted run', { ...timer, ...onHold }, runs(interrupted), 'held'],
  ['a person on hold', onHold, {}, 'begin'],
  ['an interrupted run', { schedule: 'nightly' }, runs(interrupted, waiting), 'resume A'],
  ['a person with a failed run', {}, runs(failed), 'resume A'],
  ['the timer with a failed run', timer, runs(failed), 'needs-operator A'],
  ['the timer with a run that waits for its window', timer, runs(waiting), 'resume B'],
  ['a run that holds up a schedule', { ...timer, turn: { heldUp: ['nightly'] } }, runs(waiting), 'needs-operator B'],
  ['the run whose turn it is', { ...timer, turn: { resumes: 'B' } }, runs(buildRun('A', 'window.closed'), waiting), 'resume B'],
  ['the timer passing a failed run', { ...timer, turn: { begins: 'nightly' } }, runs(failed), 'begin'],
  ['a person passing a failed run', { schedule: 'nightly' }, runs(failed), 'begin'],
  ['a drain passing a run that waits', person({ drain: 'pve2' }), runs(waiting), 'begin'],
  ['a run whose nodes are reserved', { run: 'B' }, runs(failed, waiting), 'refuse: the run waits for the paused run A'],
  ['a drained node', {}, runs(drained), 'needs-operator A'],
  ['undraining another node', person({ undrain: 'pve3' }), runs(drained), 'needs-operator A'],
  ['undraining', person({ undrain: 'pve2' }), runs(drained), 'resume A'],
  ['a cancelled drain', {}, { ...runs(drained), ...stale(drained), ...cancelled }, 'cancel A'],
  ['the timer with a cancelled run', timer, { ...runs(failed), ...cancelled }, 'cancel A'],
  ['stopping a paused run', {}, { ...runs(failed), controlRequest: 'stop' }, 'cancel A'],
  ['stopping an interrupted run', {}, { ...runs(interrupted), controlRequest: 'stop' }, 'resume A'],
  ['a rollback for a failed run', replacing, { ...runs(failed), ...stale(failed) }, 'replace A'],
  ['a rollback for a cancelled run', replacing, { ...runs(failed), ...cancelled }, 'cancel A'],
  ['a rollback for another run', replacing, runs(waiting), 'resume B'],
  ['a crash during a handover', {}, runs(handingOver), 'hand-over A'],
  ['a rollback during a handover', replacing, runs(handingOver), 'replace A'],
  ['a crash between a run and its rollback', {}, { ...stale(ended), isHandoverInterrupted: true }, 'complete-handover'],
  ['a crash as that rollback began', {}, { ...runs(interrupted), ...stale(ended) }, 'unmark, resume A'],
  ['a crash at the end of a run', {}, stale(ended), 'unmark, clean-up Z'],
  ['a crash at the end of a run beside a failed one', {}, { ...runs(failed), ...stale(ended) }, 'unmark, clean-up Z'],
  ['a crash at a pause', {}, { ...runs(failed), ...stale(failed) }, 'unmark, clean-up A'],
  ['a crash at the end of a drain', {}, { ...runs(drained), ...stale(drained) }, 'unmark, needs-operator A'],
  ['undraining after that crash', person({ undrain: 'pve2' }), { ...runs(drained), ...stale(drained) }, 'unmark, resume A'],
];
for (const [title, request, facts, expected] of starts)
  test(`${title} leads to "${expected}"`, () => assert.equal(summarize(decide(request, facts)), expected));

const patch = { kind: 'patch' };
for (const [title, request, spec] of [
  ['a drain', person({ drain: 'pve2' }), { purpose: { kind: 'drain', node: 'pve2' }, scope: { only: ['pve2'] } }],
  ['a reboot', { rebootOnly: true, only: ['pve3'] }, { purpose: { kind: 'reboot-only' }, scope: { only: ['pve3'] } }],
  ['a stage', { stages: ['guests'] }, { purpose: patch, scope: { only: [], stages: ['guests'] } }],
  ['a schedule', { schedule: 'nightly' }, { purpose: patch, scope: { only: [] }, schedule: { name: 'nightly', upgrade: 'security' } }],
  [
    'a retry by the timer',
    { ...timer, schedule: 'nightly', turn: { schedule: { name: 'weekly' }, completedMachines: ['pve1'] } },
    { purpose: patch, scope: { only: [], completedMachines: ['pve1'] }, schedule: { name: 'weekly' } },
  ],
] as const)
  test(`specifies the run for ${title}`, () => assert.deepEqual(decide(request).action, { kind: 'begin', spec }));
