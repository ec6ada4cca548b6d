import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HaNodeFacts, HaServiceFacts } from '../../../../../src/model/cluster/cluster-state.ts';
import { unknownValue } from '../../../../../src/model/query-result.ts';
import {
  describeActiveHaMoves,
  describePendingHaContainerStart,
  isWithdrawalInTime,
  mustWatchServers,
} from '../../../../../src/stages/pve/guest-decisions/drain/ha-evacuation.ts';
import { service } from '../../../../builders/cluster.ts';
import {
  buildDrainSituation,
  change,
  haWith,
  inMaintenance,
  maintenanceOf,
  on,
  planned,
  stepStarted,
  testDecisions,
  underHa,
  type Given,
  type Row,
} from './drain-table.ts';
import { minuteMs, monotonicNowMs } from '../situations.ts';

const maintenance = (pve1: Partial<HaNodeFacts>, waitedMs = 0): Given => ({
  journal: [change('guest-moved', 101, 'pve1'), maintenanceOf('pve1')],
  cluster: { ha: haWith([], { pve1 }) },
  memory: { beganAtMs: monotonicNowMs - waitedMs },
});
const gated = (kind: 'wait' | 'refuse'): Given => ({
  ...maintenance({}),
  facts: { maintenanceGate: () => ({ kind, why: 'busy', fix: 'wait' }) },
});
const idle: Given = { ...maintenance({}), facts: { maintenanceGate: () => ({ kind: 'proceed' }) } };
const held = (given: Given): Given => ({
  ...given,
  memory: { beganAtMs: monotonicNowMs - 60 * minuteMs, maintenanceHold: { atMs: monotonicNowMs - minuteMs, why: 'busy' } },
});
const inUse = 'pve1 cannot enter HA maintenance, because HA would restart a container that is in use: busy';
const requested = { maintenanceRequested: true };
const reported = (state: string): string => `the HA manager reports pve1 as ${state}, and its local resource manager is in active mode`;
const before = (...services: readonly string[]) => stepStarted('maintenance-on', 50, { services });
const notInMaintenance = 'pause maintenance.deadline: the HA manager has not put pve1 into maintenance | ';

testDecisions([
  ['an empty node in maintenance is drained', maintenance(inMaintenance), 'reached yes=true'],
  [
    'other changes are no maintenance of this node',
    { ...maintenance({}), journal: [maintenanceOf('pve2'), [[50, { type: 'change.made', change: { kind: 'noout', node: 'pve1' } }]]] },
    'reached yes=true',
  ],
  ['waits ten minutes for the maintenance', maintenance(requested, 10 * minuteMs - 1), 'wait: ...'],
  [
    'then pauses',
    maintenance(requested, 10 * minuteMs),
    `${notInMaintenance}${reported('online')} | check ha-manager status, and journalctl -u pve-ha-crm on the HA master, then: proxroll resume`,
  ],
  [
    'also if HA is unreadable',
    { ...maintenance({}, 10 * minuteMs), cluster: { ha: unknownValue('no answer') } },
    `${notInMaintenance}no answer | ...`,
  ],
  ...(['unknown', 'fence'] as const).map((state): Row => [
    `a node in the HA state ${state} has died`,
    maintenance({ state }, 10 * minuteMs),
    `pause maintenance.deadline: pve1 went offline while its guests were being moved | ${reported(state)} | find the cause and bring the node back online (HA restarts its guests on other nodes); then: proxroll resume`,
  ]),
  ['repeats a request that was withdrawn', maintenance({}), 'once maintenance', 'repeat-maintenance-request node=pve1'],
  [
    'withdraws an unread request while a server is in use',
    gated('wait'),
    'once maintenance',
    'withdraw-maintenance-request node=pve1',
    `remember maintenanceHold={atMs:${monotonicNowMs},why:${inUse}}`,
    `warn pve1: the drain is waiting: ${inUse} | wait`,
  ],
  [
    'warns only once, and does not count that wait against the deadline',
    held(gated('wait')),
    'once maintenance',
    'withdraw-maintenance-request node=pve1',
    `remember maintenanceHold={atMs:${monotonicNowMs},why:${inUse}}`,
  ],
  ['repeats the request while the server is idle', idle, 'once maintenance', 'repeat-maintenance-request node=pve1'],
  [
    'restarts the deadline once the server is idle again',
    held(idle),
    'once maintenance',
    'repeat-maintenance-request node=pve1',
    `remember maintenanceHold={atMs:${monotonicNowMs}}`,
  ],
  [
    'withdraws it and pauses if waiting cannot help',
    gated('refuse'),
    'once maintenance',
    'withdraw-maintenance-request node=pve1',
    'pause reboot.unsafe: pve1 cannot enter HA maintenance, because HA would restart a container that is in use | busy | ...',
  ],
  ['leaves a request that the HA manager has read', { ...gated('wait'), cluster: { ha: haWith([], { pve1: requested }) } }, 'wait: ...'],
  [
    'the deadline only applies to the maintenance',
    { ...maintenance(inMaintenance, 60 * minuteMs), guests: [on('pve1', 102, underHa)] },
    'wait: ...',
  ],
  [
    'journals where the HA guests have gone',
    { guests: [on('pve2', 101, underHa), on('pve3', 102, underHa)], journal: [before('vm:101')] },
    'reached yes=true managed=[{vmid:101,kind:qemu,title:vm 101,on:pve2}]',
  ],
  [
    'finds those of an earlier maintenance in the plan',
    {
      guests: [on('pve2', 101, underHa), on('pve2', 102), on('pve2', 103, underHa)],
      journal: [
        planned(
          [],
          [
            { vmid: 101, method: 'ha-manager' },
            { vmid: 102, method: 'ha-manager' },
            { vmid: 103, method: 'ha-stop' },
          ],
        ),
      ],
    },
    'reached yes=true managed=[{vmid:101,kind:qemu,title:vm 101,on:pve2}]',
  ],
]);

const serviceStates: readonly (readonly [node: string, facts: Partial<HaServiceFacts>, isMoving: boolean])[] = [
  ...['started', 'migrate', 'relocate', 'request_stop', 'request_start_balance'].map((state) => ['pve1', { state }, true] as const),
  ...['stopped', 'freeze', 'error', 'request_start', 'queued'].map((state) => ['pve1', { state }, false] as const),
  ['pve1', { requested: 'ignored' }, false],
  ['pve1', { requested: 'removed' }, false],
  ['pve2', { state: 'migrate', target: 'pve3' }, false],
  ['pve2', { state: 'migrate', target: 'pve1' }, true],
];
for (const [node, facts, isMoving] of serviceStates)
  test(`the drain ${isMoving ? 'waits for' : 'ignores'} a service on ${node} with ${JSON.stringify(facts)}`, () => {
    const { observed } = buildDrainSituation({ guests: [on(node, 101)], cluster: { ha: haWith([service('vm:101', node, facts)]) } });
    assert.equal(describeActiveHaMoves('pve1', observed.cluster()) !== undefined, isMoving);
  });

test('names all services that the HA manager is handling', () => {
  const { observed } = buildDrainSituation({ guests: [on('pve1', 101, underHa), on('pve1', 202, underHa)] });
  assert.equal(describeActiveHaMoves('pve1', observed.cluster()), 'the HA manager is still handling vm:101 (started), ct:202 (started)');
});

const moved = (node: string, facts: Partial<HaServiceFacts> = { maintenanceNode: 'pve1' }, running: readonly number[] = [202]): Given => ({
  guests: [on(node, 201)],
  cluster: { ha: haWith([service('ct:201', node, facts)]) },
  facts: { runningContainers: () => running },
});
const containers: readonly (readonly [title: string, given: Given, isAwaited: boolean, direction?: 'back'])[] = [
  ['a container that is down on its target', moved('pve2'), true],
  ['a container that runs there', moved('pve2', { maintenanceNode: 'pve1' }, [201]), false],
  ['a container that ran on the node before', { ...moved('pve2', {}), journal: [before('ct:201')] }, true],
  ['a container of another node', moved('pve2', { maintenanceNode: 'pve3' }), false],
  ['a container that is meant to be stopped', moved('pve2', { maintenanceNode: 'pve1', requested: 'stopped' }), false],
  ['a container that HA has given up', moved('pve2', { maintenanceNode: 'pve1', state: 'error' }), false],
  ['a container on the drained node', moved('pve1'), false],
  ['a container that has returned', moved('pve1'), true, 'back'],
  ['a VM', { guests: [on('pve2', 101)], cluster: { ha: haWith([service('vm:101', 'pve2', { maintenanceNode: 'pve1' })]) } }, false],
];
for (const [title, given, isAwaited, direction] of containers)
  test(`the start of ${title} is ${isAwaited ? '' : 'not '}awaited`, () =>
    assert.equal(describePendingHaContainerStart('pve1', buildDrainSituation(given), direction) !== undefined, isAwaited));

test('servers are watched only while an unread request would restart an idle one', () => {
  const read: Given = { ...idle, cluster: { ha: haWith([], { pve1: requested }) } };
  const verdicts = [idle, read, gated('wait'), maintenance({})].map((given) => mustWatchServers('pve1', buildDrainSituation(given)));
  assert.deepEqual(verdicts, [true, false, false, false]);
});

for (const [what, ha, expected] of [
  ['has not read the request', haWith([], { pve1: {} }), [true, true]],
  ['has read the request', haWith([], { pve1: { maintenanceRequested: true } }), [false, true]],
  ['has begun the maintenance', haWith([]), [false, false]],
  ['cannot be asked', unknownValue('timeout'), [false, false]],
] as const)
  test(`decides whether a pause or a cancellation may still withdraw the request if the HA manager ${what}`, () =>
    assert.deepEqual([isWithdrawalInTime('pve1', 'pause', ha), isWithdrawalInTime('pve1', 'cancel', ha)], expected));
