import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  findBackupConflict,
  getMachineTurnScope,
  getNodeTurnScope,
  getRemainingWaitMs,
  trackBackupJob,
} from '../../../src/gates/backups/backup-jobs.ts';
import type { BackupActivity, TrackedBackupJob, TurnScope } from '../../../src/gates/backups/backup-jobs.ts';
import type { NodePlan } from '../../../src/model/plan/plan.ts';
import type { MachineStep } from '../../../src/model/plan/step.ts';
import { config, clusterState, storage } from '../../builders/cluster.ts';
import { buildMachineStep, buildTestMachinePlan, buildTestNodePlan } from '../../builders/plans.ts';

const job = { id: 'nightly', schedule: '03:00', storage: 'pbs', vmids: [101], nextRunAtMs: 9_000_000 };
const scope = { guests: [{ vmid: 101, node: 'pve1' }], storages: ['nas'] };
const task = { type: 'vzdump', node: 'pve1', id: '' };

const rows: readonly (readonly [string, Partial<TrackedBackupJob>, Partial<BackupActivity>, string | undefined])[] = [
  ['a start within the turn', { nextRunAtMs: 1_599_999 }, {}, 'due'],
  ['a start at its end', { nextRunAtMs: 1_600_000 }, {}, undefined],
  ['a start on another node', { nextRunAtMs: 1_100_000, node: 'pve2' }, {}, undefined],
  ['a start for other guests', { nextRunAtMs: 1_100_000, vmids: [102] }, {}, undefined],
  ['a start that writes to the machine', { nextRunAtMs: 1_100_000, vmids: [102], storage: 'nas' }, {}, 'due'],
  ['a start that the scheduler has yet to notice', { lastRunAtMs: 930_001 }, {}, 'due'],
  ['an earlier start', { lastRunAtMs: 930_000 }, {}, undefined],
  ['the first half of a short gap', { lastRunAtMs: 0, nextRunAtMs: 1_200_000 }, { busyAtMs: 900_000 }, undefined],
  ['the second half of a short gap', { lastRunAtMs: 0, nextRunAtMs: 1_200_000 }, { busyAtMs: 700_000 }, 'due'],
  ['a task for several guests', {}, { runningTasks: [task] }, 'running'],
  ['a task for the guest', {}, { runningTasks: [{ ...task, id: '101' }] }, 'running'],
  ['a task for another guest', {}, { runningTasks: [{ ...task, id: '102' }] }, undefined],
  ['a task on another node', {}, { runningTasks: [{ ...task, node: 'pve2' }] }, undefined],
  ['a task that may write to the machine', { storage: 'nas' }, { runningTasks: [{ ...task, node: 'pve2' }] }, 'running'],
  ['a task of another type', {}, { runningTasks: [{ ...task, type: 'aptupdate' }] }, undefined],
];
for (const [what, fields, activity, expected] of rows)
  test(`${what} is ${expected ?? 'no conflict'}`, () => {
    const facts = { nowMs: 1_000_000, jobs: [{ ...job, ...fields }], runningTasks: [], busyAtMs: 0, ...activity };
    assert.equal(findBackupConflict(scope, 600_000, facts)?.kind, expected);
  });

test('remembers the start that has passed', () => {
  const weekly = { ...job, nextRunAtMs: 613_800_000 };
  assert.equal(trackBackupJob(weekly, job, 9_000_000).lastRunAtMs, 9_000_000);
  assert.equal(trackBackupJob(job, { ...job, lastRunAtMs: 5 }, 8_000_000).lastRunAtMs, 5);
  assert.equal(trackBackupJob(weekly, undefined, 9_069_999).lastRunAtMs, 9_000_000);
  assert.deepEqual(trackBackupJob(weekly, undefined, 9_070_000), weekly);
});

test('limits all waits of a run together', () => {
  assert.deepEqual([getRemainingWaitMs(20, 120, 900), getRemainingWaitMs(20, 120, 60), getRemainingWaitMs(40, 120, 30)], [100, 20, 0]);
});

test('names the earliest start, and the node of a task that any job may own', () => {
  const jobs = [
    { ...job, nextRunAtMs: 1_200_000 },
    { ...job, nextRunAtMs: 1_100_000, storage: 'nas' },
    { ...job, nextRunAtMs: 1_300_000 },
  ];
  const late = { ...job, lastRunAtMs: 990_000 };
  const find = (more: Partial<BackupActivity>) =>
    findBackupConflict(scope, 600_000, { nowMs: 1_000_000, jobs, runningTasks: [], busyAtMs: 0, ...more });
  assert.deepEqual(find({}), { kind: 'due', job: jobs[1], inMs: 100_000 });
  assert.deepEqual(find({ jobs: [late] }), { kind: 'due', job: late, inMs: -10_000 });
  assert.deepEqual(find({ runningTasks: [{ ...task, node: 'pve2' }] }), { kind: 'running', node: 'pve2' });
  assert.deepEqual(trackBackupJob(job, job, 0), job);
});

const cluster = {
  ...clusterState({ storages: [storage('pve1', 'nas'), storage('pve1', 'pbs')] }),
  storageServers: { nas: 'nas.example.org', pbs: 'pbs.example.org' },
  serverLocations: [
    { server: 'nas.example.org', addresses: [], node: 'pve2' },
    { server: 'pbs.example.org', addresses: [], vmid: 103 },
  ],
};

function listScope({ guests, storages }: TurnScope): readonly string[] {
  return [...guests.map(({ vmid, node }) => `${vmid} on ${node}`), ...storages];
}

test("a node's drain or reboot takes away its storages, and its guests wherever they go", () => {
  const list = (plan: Partial<NodePlan>) => listScope(getNodeTurnScope(buildTestNodePlan(plan), cluster, config()));
  const out = [{ vmid: 103, from: 'pve3', to: 'pve1' } as NonNullable<NodePlan['out']>[number]];
  assert.deepEqual([list({}), list({ rebootReasons: ['kernel'] })], [[], ['102 on pve2', 'nas']]);
  assert.deepEqual(list({ node: 'pve1', drained: true, out }), ['101 on pve1', '103 on pve3', '103 on pve1']);
});

test("a guest's upgrade takes away its storages, unless a step of its own waits for their clients", () => {
  const list = (...steps: readonly MachineStep[]) => listScope(getMachineTurnScope(buildTestMachinePlan({ steps }), cluster));
  const upgrade: MachineStep = { ...buildMachineStep('machines:upgrade'), guest: { kind: 'qemu', vmid: 103 } };
  assert.deepEqual([list(), list(buildMachineStep('machines:upgrade'))], [[], []]);
  assert.deepEqual([list(upgrade), list(upgrade, buildMachineStep('machines:quiet'))], [['103 on pve3', 'pbs'], ['103 on pve3']]);
});

test("a node's reboot takes away the storages of a guest, unless that migrates live", () => {
  const plan = buildTestNodePlan({ node: 'pve3', rebootReasons: ['kernel'] });
  const list = (policy: string) => getNodeTurnScope(plan, cluster, config({ guests: { policy: { all: policy } } })).storages;
  assert.deepEqual(['shutdown', 'leave', 'migrate'].map(list), [['pbs'], ['pbs'], []]);
});
