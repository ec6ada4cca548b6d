import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterTask } from '../../../../src/clients/proxmox/tasks.ts';
import type { GuestFacts } from '../../../../src/model/guests/guest.ts';
import {
  describeFailedHaMove,
  findGuestAbandonedByHa,
  findHaContainerStuckStopped,
  findHaGuestStuckOnLock,
  findHaMoveThatKeepsFailing,
  listFailedTasks,
} from '../../../../src/stages/pve/guest-decisions/ha-failures.ts';
import { service } from '../../../builders/cluster.ts';
import {
  buildDrainSituation,
  drainStep,
  haWith,
  neverAsked,
  on,
  stepPlanned,
  stepStarted,
  stopped,
  task,
  testDecisions,
  underHa,
  type Given,
} from './drain/drain-table.ts';

const inError = { ha: { requested: 'started', crmState: 'error' } };
const down = { ...underHa, ...stopped };
const busy = "can't lock file 'x' - got timeout";
const times = (count: number, one: ClusterTask): readonly ClusterTask[] => Array.from({ length: count }, () => one);

/** The cause of a task's failure is its outcome. */
const withTasks = (guests: readonly GuestFacts[], tasks: readonly ClusterTask[]): Given => ({
  guests,
  facts: {
    tasks: () => tasks,
    taskFailure: (_upid, { outcome = '' }) => ({ why: outcome, isTransient: outcome === busy }),
    logFiles: () => ['guest-101-ha.log', 'guest-201-ha.log'],
  },
});
const clear = (sid: string): string =>
  `ha-manager set ${sid} --state disabled (this stops the guest), and once the error has cleared: ha-manager set ${sid} --state started`;

testDecisions([
  [
    'pauses for running guests that the HA manager will not move',
    { guests: [on('pve1', 101, inError), on('pve1', 102, underHa), on('pve1', 203, inError)] },
    `pause drain.refused: the HA manager will not move vm 101, ct 203 off pve1 | vm 101 is in state error; ct 203 is in state error | check ha-manager status, fix the cause and clear the error: ${clear('vm:101')}; ${clear('ct:203')}; then: proxroll resume`,
  ],
  [
    'pauses for a guest that the HA manager has given up, on any node',
    { guests: [on('pve2', 100, down), on('pve2', 101, { ...inError, ...stopped })] },
    'pause guest.lost: vm 101 is not running, and the HA manager has stopped trying to start it | given up: vm:101 (error on pve2) | find the cause in the Proxmox VE task log, ...',
  ],
  [
    'not if it is meant to be stopped',
    { guests: [on('pve2', 101, { ha: { requested: 'disabled', crmState: 'error' }, ...stopped })] },
    'reached yes=true',
  ],
  [
    'not if it has been removed from HA',
    { guests: [on('pve2', 101, stopped)], cluster: { ha: haWith([service('vm:101', 'pve2', { state: 'error' })]) } },
    'reached yes=true',
  ],
  [
    'not if HA has just been told to ignore it',
    { guests: [on('pve2', 101, down)], cluster: { ha: haWith([service('vm:101', 'pve2', { state: 'error', requested: 'ignored' })]) } },
    'reached yes=true',
  ],
  [
    'pauses for a container that the HA manager has stopped and cannot move',
    withTasks([on('pve1', 201, down)], [task('vzmigrate', 201, 'first'), task('vzmigrate', 201, busy), task('vzmigrate', 201, 'last')]),
    'pause drain.refused: the HA manager has shut ct 201 down and cannot move it off pve1 | its migration has failed 3 times: last | fix the cause, or allow proxroll to shut the guest down (guests.policy.201: shutdown); see pve1:/var/lib/proxroll/runs/r1/guest-201-ha.log; then: proxroll resume',
  ],
]);

type Case = readonly [title: string, guest: GuestFacts, tasks: readonly ClusterTask[], pauses: boolean];

function testPauses(subject: string, cases: readonly Case[], find: (given: Given) => unknown): void {
  for (const [title, guest, tasks, pauses] of cases)
    test(`${subject} ${pauses ? 'pauses' : 'does not pause'} the run ${title}`, () =>
      assert.equal(find(withTasks([guest], tasks)) !== undefined, pauses));
}

const twice = times(2, task('vzmigrate', 201, 'aborted'));
testPauses(
  'a stopped HA container',
  [
    ['after one failure', on('pve1', 201, down), twice.slice(1), false],
    ['after two failures', on('pve1', 201, down), twice, true],
    ['after 14 attempts during a replication', on('pve1', 201, down), times(14, task('vzmigrate', 201, busy)), false],
    ['after 15 such attempts', on('pve1', 201, down), times(15, task('vzmigrate', 201, busy)), true],
    ['if it runs again', on('pve1', 201, underHa), twice, false],
    ['if it is locked', on('pve1', 201, { ...down, lock: 'migrate' }), twice, false],
    ['if it has left', on('pve2', 201, down), twice, false],
    ['if it is a VM', on('pve1', 201, { ...down, kind: 'qemu' }), twice, false],
    ['if it is a template', on('pve1', 201, { ...down, template: true }), twice, false],
    ['if it is meant to be stopped', on('pve1', 201, { ...stopped, ha: { requested: 'stopped', crmState: 'stopped' } }), twice, false],
    ['if it has been removed from HA', on('pve1', 201, stopped), twice, false],
  ],
  (given) => findHaContainerStuckStopped(drainStep, buildDrainSituation(given)),
);

const locked = on('pve1', 101, { ...down, lock: 'backup' });
testPauses(
  'a stopped HA guest',
  [
    ['if no task holds its lock', locked, [task('vzdump', 102), task('vzdump', 101, 'OK')], true],
    ['if a task holds its lock', locked, [task('vzdump', 102), task('vzdump', 101)], false],
    ['without a lock', on('pve1', 101, down), [], false],
  ],
  (given) => findHaGuestStuckOnLock('pve1', buildDrainSituation(given)),
);

const failures = (...outcomes: readonly string[]): readonly ClusterTask[] => outcomes.map((outcome) => task('qmigrate', 101, outcome));
const vm = on('pve1', 101, underHa);
testPauses(
  'a failing HA move',
  [
    ['after two failures', vm, failures('a', 'a'), false],
    ['if the first and the third cause are the same', vm, failures('a', 'b', 'a'), true],
    ['if the cause has changed', vm, failures('a', 'a', 'b'), false],
    ['if the cause changed earlier', vm, failures('a', 'b', 'b'), false],
    ['if the cause is temporary', vm, failures(busy, busy, busy), false],
    ['if the guest is not under HA', on('pve1', 101), failures('a', 'a', 'a'), false],
    ['if the guest is stopped', on('pve1', 101, down), failures('a', 'a', 'a'), false],
  ],
  (given) => findHaMoveThatKeepsFailing(drainStep, given.guests ?? [], buildDrainSituation(given)),
);

test('describes the failed moves of the running HA guests on the node', () => {
  const guests = [vm, on('pve1', 102, underHa), on('pve2', 103, underHa), on('pve1', 104), on('pve1', 105, underHa)];
  const tasks = [101, 102, 102, 103, 104].map((vmid) => task('qmigrate', vmid, 'aborted'));
  const situation = buildDrainSituation(withTasks(guests, tasks));
  assert.deepEqual(
    guests.flatMap((guest) => describeFailedHaMove(guest, drainStep, situation) ?? []),
    [
      'vm 101: its migration has failed once: aborted; see pve1:/var/lib/proxroll/runs/r1/guest-101-ha.log',
      'vm 102: its migration has failed 2 times: aborted',
    ],
  );
});

test('does not look for failed HA moves without HA', () =>
  assert.equal(describeFailedHaMove(on('pve1', 101), drainStep, buildDrainSituation({ facts: { tasks: neverAsked } })), undefined));

test('only failed migrations of the guest since the start of the step count', () => {
  const tasks = [
    task('qmigrate', 101, 'before', 10.1),
    task('qmigrate', 101, 'at the start', 10),
    task('qmigrate', 102, 'other guest'),
    task('qmstart', 101, 'other type'),
    task('qmigrate', 101),
    ...failures('OK', 'WARNINGS: 1', 'not OK'),
  ];
  const list = (...journal: NonNullable<Given['journal']>): readonly unknown[] =>
    listFailedTasks(vm, drainStep.id, buildDrainSituation({ ...withTasks([], tasks), journal })).map(({ outcome }) => outcome);
  assert.deepEqual(list(stepStarted('drain', 10)), ['at the start', 'not OK']);
  assert.deepEqual(list(stepPlanned('drain')), ['before', 'at the start', 'not OK']);
});

const failedStart = (type: string, node: string): ClusterTask => ({ ...task(type, 101, 'start failed'), node });

for (const [what, node, patched, tasks, isBlamed] of [
  ['a VM has failed to start on a patched node', 'pve2', 'pve2', [failedStart('qmstart', 'pve3'), failedStart('qmstart', 'pve2')], true],
  ['a container has failed to start on a patched node', 'pve2', 'pve2', [failedStart('vzstart', 'pve2')], true],
  ['the guest has only failed to start elsewhere', 'pve2', 'pve2', [failedStart('qmstart', 'pve3')], false],
  ['the node is not patched', 'pve2', 'pve3', [failedStart('qmstart', 'pve2')], false],
  ['it is the node that is being drained', 'pve1', 'pve1', [failedStart('qmstart', 'pve1')], false],
] as const)
  test(`${isBlamed ? 'blames' : 'does not blame'} the node of an abandoned guest if ${what}`, () => {
    const journal = [[[30, { type: 'node.done', machine: patched, packages: 1, rebooted: true, left: [] }]]] as const;
    const situation = buildDrainSituation({ ...withTasks([on(node, 101, { ...inError, ...stopped })], tasks), journal });
    const { failedGuests, failedOn } = findGuestAbandonedByHa(drainStep, situation)?.draft ?? assert.fail('no pause');
    assert.deepEqual([failedGuests, failedOn], isBlamed ? [[101], 'pve2'] : [undefined, undefined]);
  });
