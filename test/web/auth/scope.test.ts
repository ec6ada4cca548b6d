import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MachinePlan, Plan } from '../../../src/model/plan/plan.ts';
import type { MachineStep } from '../../../src/model/plan/step.ts';
import { getPlanPermissionScope, getRunPermissionScope } from '../../../src/web/auth/scope.ts';
import { buildTestPlan } from '../../builders/plans.ts';
import { began, plan, toRunState, track, untilPaused } from '../../report/run-fixtures.ts';

const machine = (...steps: readonly Partial<MachineStep>[]): MachinePlan => ({
  stage: 'guests',
  machine: 'a machine',
  plannedWork: [],
  steps: steps.map((more) => ({ id: 'id', machine: 'a machine', why: '', kind: 'guests:upgrade', awaited: '', ...more })),
});
const move = (vmid: number) => ({ vmid, title: '', from: 'pve3', to: 'pve1', bytes: 0 });
const empty: Plan = { takenAtMs: 0, nodePlans: [], skippedMachines: [] };
const container = machine(
  {},
  { kind: 'machines:shut-guests', guest: { kind: 'lxc', vmid: 400 }, dependants: [{ kind: 'qemu', vmid: 401, title: '' }] },
);

for (const [title, given, expected] of [
  ['an unknown plan', undefined, 'cluster'],
  ['an empty plan', empty, 'cluster'],
  ['a plan of nodes', plan, { nodes: ['pve2', 'pve1'], guests: [101, 102, 200], patchedGuests: [] }],
  [
    'a plan that moves guests of other nodes',
    { ...empty, nodePlans: [track('pve1', { out: [move(301)], back: [move(302)] })] },
    { nodes: ['pve1'], guests: [301, 302], patchedGuests: [] },
  ],
  [
    'a plan that shuts down a guest on another node',
    { ...empty, nodePlans: [track('pve1', { disrupts: [{ vmid: 303, title: '', effect: 'stop' }] })] },
    { nodes: ['pve1'], guests: [303], patchedGuests: [] },
  ],
  ['a plan of one guest', { ...empty, machines: [container] }, { nodes: [], guests: [401], patchedGuests: [{ kind: 'lxc', vmid: 400 }] }],
  ['a plan with a machine that is not a guest', { ...plan, machines: [container, machine({})] }, 'cluster'],
] as const)
  test(`finds the scope of ${title}`, () => assert.deepEqual(getPlanPermissionScope(given), expected));

const paused = toRunState(untilPaused);
const pause = { atMs: 0, headline: '', evidence: '', advice: '' };
const onPve1 = { plan: { ...empty, nodePlans: [track('pve1')] }, temporaryChanges: [], guests: [] };
const withGuests = (...guests: readonly number[]) => ({ nodes: ['pve1'], guests, patchedGuests: [] });

for (const [title, state, expected] of [
  ['an unknown run', undefined, 'cluster'],
  ['a run without a plan', toRunState([began]), 'cluster'],
  ['a run whose plan is from an earlier release', { ...onPve1, plan: buildTestPlan() }, 'cluster'],
  ['a run that has touched nothing yet', onPve1, withGuests()],
  ['a run that has moved guests beyond its plan', { ...onPve1, guests: paused.guests }, withGuests(101, 200)],
  ['a run with temporary changes', { ...onPve1, temporaryChanges: paused.temporaryChanges }, withGuests(101)],
  ['a pause that accepts a stopped guest', { ...onPve1, paused: { ...pause, code: 'guest.lost', guestsDown: [500] } }, withGuests(500)],
  ['a run that will make a new plan', { ...onPve1, paused: { ...pause, code: 'window.closed' } }, 'cluster'],
  ['a run that keeps its approved plan', { ...onPve1, approved: 'abc', paused: { ...pause, code: 'window.closed' } }, withGuests()],
] as const)
  test(`finds the scope of ${title}`, () => assert.deepEqual(getRunPermissionScope(state), expected));
