import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listSchedules } from '../../../src/config/schedules.ts';
import { readWorkBesidePausedRun } from '../../../src/engine/schedules/paused-approval.ts';
import type { Plan } from '../../../src/model/plan/plan.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { buildTestMachinePlan, buildTestPlan } from '../../builders/plans.ts';
import { at } from './schedule-site.ts';
import {
  approval,
  byTimer,
  cancelled,
  createSite,
  describeRetry,
  endTurn,
  finished,
  postponed,
  reason,
  threeWindows,
  type StoredRun,
} from './stored-runs.ts';

const config = `${threeWindows}\ntimer: approved-plans\nguests: { patch: { all: true } }`;
const machines = ['web', 'db'].map((node) => buildTestMachinePlan({ machine: node }));
const plan = (more: Partial<Plan> = {}, atMs = 1): RunEvent => ({
  type: 'plan.made',
  plan: buildTestPlan({ machines, ...more }),
  approval: { ...approval, atMs },
});
const beginTurn = (node: string): RunEvent => ({ type: 'steps.planned', wave: `turn:${node}`, steps: [] });
const damage = { type: 'run.paused', code: 'rejoin.deadline', ...reason, unhealthyNodes: ['pve2'] } as const;
const resumed: RunEvent = { type: 'run.resumed', node: 'pve1', bootId: 'b1', version: 'test', by: 'ada' };
const run = (...events: readonly RunEvent[]): StoredRun => ['06:10', byTimer, events];
const paused = run(plan(), endTurn('pve3'), damage);
const retry = (...events: readonly RunEvent[]): StoredRun => ['08:10', { ...byTimer, pausedRuns: ['20260301-0400-0001'] }, events];
const reserved = { subject: 'pve2', why: '', isReserved: true } as const;
const guestsOnly = { nodePlans: [], skippedMachines: [reserved] };

const cases: readonly (readonly [what: string, runs: readonly StoredRun[], expected: string, triedAt?: string])[] = [
  ['a damaged node', [['05:00', byTimer, [finished]], paused], '06:10 without pve3'],
  ['a damaged node and one open turn', [run(plan(), beginTurn('pve2'), beginTurn('web'), damage)], '06:10'],
  ['a pause after the window', [['09:30', byTimer, [plan(), damage]]], '10:00'],
  ["a pause after a person's resume", [run(plan(), damage, resumed, damage)], '08:00'],
  ['a blocked retry', [paused], '08:00 without pve3', '06:20'],
  ['a pause without a damaged node', [run(plan(), { ...damage, unhealthyNodes: [] })], 'waiting'],
  ['a requested pause', [run(plan(), { ...damage, code: 'asked' })], 'waiting'],
  ["a person's run", [['06:10', { schedule: { name: 'default' } }, [plan(), damage]]], 'waiting'],
  ['a pause before the plan', [run(damage)], 'waiting'],
  ['a run without an approval', [run({ type: 'plan.made', plan: buildTestPlan({ machines }) }, damage)], 'waiting'],
  ['a run under another approval', [run(plan({}, 2), damage)], 'waiting'],
  ['a run of only nodes', [run({ type: 'plan.made', plan: buildTestPlan(), approval }, damage)], 'waiting'],
  [
    'a run that has reached every guest',
    [run(plan(), beginTurn('pve3'), endTurn('pve3'), beginTurn('web'), endTurn('db'), damage)],
    'waiting',
  ],
  [
    "another schedule's pause",
    [['05:00', { ...byTimer, schedule: { name: 'other' } }, [plan(), damage]], retry(plan(guestsOnly), cancelled)],
    'settled',
  ],
  ['a finished retry', [paused, retry(plan(guestsOnly), finished)], 'waiting', '08:00'],
  ['a paused retry', [paused, retry(plan(guestsOnly), damage)], 'waiting', '08:00'],
  [
    'a paused retry that skips approved work',
    [paused, retry(plan({ ...guestsOnly, skippedMachines: [{ subject: 'db', why: '', hasApprovedWork: true }] }), damage)],
    'waiting',
    '08:00',
  ],
  ['a run of only guests', [run(plan({ nodePlans: [] }), damage)], 'waiting'],
  ['a cancelled retry', [paused, retry(cancelled)], 'waiting', '08:00'],
  ['a refused retry', [paused, retry({ ...cancelled, refused: 'no' })], '10:00 without pve3', '06:20'],
  ['a postponed retry', [paused, retry(plan(guestsOnly), endTurn('db'), postponed)], '10:00 without db,pve3', '08:00'],
  [
    'a retry that skips approved work',
    [paused, retry(plan({ ...guestsOnly, skippedMachines: [{ subject: 'db', why: '', hasApprovedWork: true }] }), finished)],
    '10:00 without pve3',
    '08:00',
  ],
  ['a run under a newer approval', [paused, retry(plan({ nodePlans: [] }, 2), finished)], 'settled', '08:00'],
];
for (const [what, runs, expected, triedAt] of cases)
  test(`the retry for the approved guests after ${what} is: ${expected}`, async () => {
    const site = await createSite(runs, config);
    assert.equal(await describeRetry(site, triedAt), expected);
    assert.deepEqual(
      [site.files.has('approved.json'), site.files.has('used-approval.json')],
      [/^\d/.test(expected), expected !== 'settled'],
    );
  });

test('nothing is due after a withdrawal, or if the schedule needs no approval', async () => {
  const site = await createSite([paused], config);
  site.files.delete('used-approval.json');
  assert.equal(await describeRetry(site), 'waiting');
  assert.equal(await describeRetry(await createSite([paused], config.replace('approved-plans', 'any-plan'))), 'waiting');
});

test('nothing is due beside the paused run if the journal of its retry is damaged', async () => {
  const site = await createSite([paused, retry(plan(guestsOnly), endTurn('db'), postponed)], config);
  site.damageJournal('20260301-0400-0002');
  const { store } = site.runtime.ports;
  const [schedule] = listSchedules(site.runtime.config);
  assert.ok(schedule);
  const runs = [
    { run: '20260301-0400-0001', beganAtMs: at('06:10') },
    { run: '20260301-0400-0002', beganAtMs: at('08:10') },
  ];
  assert.deepEqual(await readWorkBesidePausedRun(store, schedule, runs, at('08:00')), { kind: 'in-progress' });
});
