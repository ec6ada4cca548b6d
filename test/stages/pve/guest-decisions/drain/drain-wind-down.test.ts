import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeHaActivity } from '../../../../../src/stages/pve/guest-decisions/drain/drain-wind-down.ts';
import { knownValue } from '../../../../../src/model/query-result.ts';
import { node, service } from '../../../../builders/cluster.ts';
import {
  buildDrainSituation,
  change,
  earlierPause,
  haWith,
  maintenanceOf,
  nas,
  neverAsked,
  on,
  operation,
  polled,
  reports,
  sized,
  stopped,
  testDecisions,
  underHa,
  type Given,
} from './drain-table.ts';
import { monotonicNowMs } from '../situations.ts';

const asked = (request: 'pause' | 'stop', facts: Given['facts'] = {}): Given => ({
  facts: { request: () => request, haActivity: () => undefined, ...facts },
});
const pausing = { memory: { pause: earlierPause } };
const paused = 'throw drain.deadline: too slow | earlier | hurry';
const migrating = { journal: [operation('live-migration 101 pve1 pve2'), operation('live-migration 102 pve1 pve3')], ...polled(101, 102) };
const server = (end: 'timed-out' | 'failed' | 'arrived', minutesAgo = 5, how = 'shutdown'): Given => ({
  guests: [on('pve1', 100, nas)],
  journal: [change('guest-stopped', 100, 'pve1'), operation(`${how} 100 pve1`, end, minutesAgo)],
  ...pausing,
});
const waitsForServer = 'wait: too slow; waiting for vm 100 (nas), which provides storage, to shut down';
const halted = (vmid: number) => [change('guest-stopped', vmid, 'pve1'), operation(`halt ${vmid} pve1`, 'arrived')];
const down = { guests: [on('pve1', 101, stopped)], journal: halted(101) };
const nameServers = knownValue([{ address: '192.0.2.53', vmid: 102 }]);
const locked = {
  guests: [101, 102].map((vmid) => on('pve1', vmid, { ...stopped, lock: 'backup' })),
  journal: [...halted(101), ...halted(102)],
};

testDecisions([
  [
    'pauses on request, without listing the guests',
    { ...asked('pause', { cluster: neverAsked }), journal: [operation('live-migration 101 pve1 pve2', 'arrived')] },
    'throw asked: the run was asked to pause | paused while evacuating pve1, with no migration in progress | continue with: proxroll resume',
  ],
  [
    'says what the HA manager is still doing',
    asked('pause', { haActivity: () => 'HA is busy' }),
    'throw asked: the run was asked to pause | paused while evacuating pve1; HA is busy | ...',
  ],
  [
    'a cancellation calls HA maintenance off before it waits for a migration',
    { ...asked('stop'), ...migrating, journal: [maintenanceOf('pve1'), ...migrating.journal] },
    'remember withdrawnFor=cancel',
    'call-off-maintenance node=pve1 interruption=cancel',
  ],
  [
    'so does any pause',
    { ...pausing, journal: [maintenanceOf('pve1')] },
    'remember withdrawnFor=pause',
    'call-off-maintenance node=pve1 interruption=pause',
  ],
  ['but only once', { journal: [maintenanceOf('pve1')], memory: { pause: earlierPause, withdrawnFor: 'pause' } }, paused],
  [
    'a cancellation tries again after a pause',
    { ...asked('stop'), journal: [maintenanceOf('pve1')], memory: { withdrawnFor: 'pause' } },
    'remember withdrawnFor=cancel',
    'call-off-maintenance node=pve1 interruption=cancel',
  ],
  ['cancels on request', asked('stop'), 'throw CancelRequestedError: asked to stop in pve/pve1/drain'],
  ['a cancellation overrides a pause', { ...asked('stop'), ...pausing }, 'throw CancelRequestedError: ...'],
  ['pauses for the remembered reason', { guests: [on('pve1', 101)], ...pausing }, paused],
  [
    'operations finish first',
    { ...asked('stop'), ...migrating },
    'wait: asked to stop; waiting for vm 101, vm 102',
    'poll progress=[moves]',
  ],
  [
    'warns that the run will pause',
    { ...pausing, ...migrating },
    'remember hasWarnedOfPause=true',
    'warn pve1: too slow; the run will pause once it has finished handling vm 101, vm 102 | hurry',
    'wait: too slow; waiting for vm 101, vm 102',
  ],
  [
    'warns of the pause once',
    { memory: { pause: earlierPause, hasWarnedOfPause: true }, ...migrating },
    'wait: too slow; waiting for vm 101, vm 102',
  ],

  ['waits for a storage server that may still stop', server('timed-out', 9.999), waitsForServer, 'poll progress=[storage-server]'],
  ['also before a cancellation', { ...server('timed-out'), ...asked('stop') }, waitsForServer],
  [
    'journals that the server has stopped',
    { ...server('timed-out'), facts: { status: reports('stopped') } },
    'shutdown 100 pve1>pve1',
    waitsForServer,
  ],
  ['waits for the server for ten minutes', server('timed-out', 10), paused],
  ['not for a server that the request never reached', server('failed'), paused],
  ['not for a server that is down', server('arrived'), paused],
  ['not for a server that was stopping for a move', server('timed-out', 5, 'halt'), paused],
  ['not for a guest that serves nothing', { ...server('timed-out'), guests: [on('pve1', 100)] }, paused],

  ['completes the move of a guest that is down', { ...down, ...pausing }, 'offline-migration 101 pve1>pve2'],
  [
    'without waiting for other migrations',
    {
      guests: [...down.guests, on('pve1', 102)],
      journal: [...halted(101), operation('live-migration 102 pve1 pve3')],
      ...asked('pause'),
      ...polled(102),
    },
    'offline-migration 101 pve1>pve2',
  ],
  [
    'one guest at a time, so that each target is chosen with the memory that the others need',
    { guests: [101, 102].map((vmid) => on('pve1', vmid, { ...stopped, ...sized(30) })), journal: locked.journal, ...pausing },
    'offline-migration 101 pve1>pve2',
  ],
  [
    'the next guest is started in place if no room is left',
    {
      guests: [101, 102].map((vmid) => on('pve1', vmid, { ...stopped, ...sized(30) })),
      nodes: [node('pve3', { online: false })],
      journal: [...locked.journal, operation('offline-migration 101 pve1 pve2')],
      ...pausing,
      ...polled(101),
    },
    'remember 102 failures=[offline-migration another node pve2: needs ...',
    'start 102 pve1>pve1',
  ],
  ['a cancellation leaves that to its own clean-up', { ...down, ...asked('stop') }, 'throw CancelRequestedError: ...'],
  [
    'a cancellation first restarts only a name server',
    {
      guests: [101, 102].map((vmid) => on('pve2', vmid, stopped)),
      journal: [101, 102].flatMap((vmid) => [...halted(vmid), operation(`offline-migration ${vmid} pve1 pve2`, 'arrived')]),
      ...asked('stop'),
      cluster: { nameServers },
    },
    'start 102 pve2>pve2',
  ],
  [
    'but does not wait for one that is locked',
    { ...locked, ...asked('stop'), cluster: { nameServers } },
    'throw CancelRequestedError: ...',
  ],
  ['a lost guest is not tried again', { ...down, ...pausing, attempts: { 101: { outcome: { kind: 'lost' } } } }, paused],
  [
    'also if another guest is down',
    {
      ...locked,
      guests: [101, 102].map((vmid) => on('pve1', vmid, stopped)),
      ...pausing,
      attempts: { 101: { outcome: { kind: 'lost' } } },
    },
    'offline-migration 102 pve1>pve2',
  ],
  [
    'waits for guests that are down and locked',
    { ...locked, ...pausing },
    'wait: too slow; first restarting vm 101, vm 102',
    'poll progress=[101,102]',
  ],
  [
    'and says how to unlock them',
    { ...locked, memory: { pause: earlierPause, stall: { vmids: '101,102', checkedAtMs: monotonicNowMs - 300_000, hasWarned: false } } },
    'remember stall=...',
    'warn pve1: no guest has moved for 5 minutes: too slow; first restarting vm 101, vm 102 | check whether a task is using vm 101; if not, unlock it on pve1: qm unlock 101; the run waits for that before it pauses',
  ],
]);

const activities: readonly (readonly [title: string, given: Given, expected: string | undefined])[] = [
  ['is not read without HA', { facts: { cluster: neverAsked } }, undefined],
  ['names a move', { guests: [on('pve1', 101, underHa)] }, 'the HA manager is still handling vm:101 (started)'],
  [
    'names a container that is down',
    {
      guests: [on('pve2', 201)],
      cluster: { ha: haWith([service('ct:201', 'pve2', { maintenanceNode: 'pve1' })]) },
      facts: { runningContainers: () => [] },
    },
    'the HA manager has not yet started ct 201 on pve2',
  ],
];
for (const [title, given, expected] of activities)
  test(`HA activity ${title}`, () => assert.equal(describeHaActivity('pve1', buildDrainSituation(given)), expected));

testDecisions([
  [
    'looks for no further reason to pause meanwhile',
    {
      guests: [...locked.guests, on('pve1', 103, { ...underHa, ...stopped, lock: 'backup' })],
      journal: locked.journal,
      facts: { tasks: () => [] },
      memory: { pause: earlierPause, stall: { vmids: '101,102', checkedAtMs: monotonicNowMs - 300_000, hasWarned: true } },
    },
    'remember stall=...',
  ],
]);

const withdrawn = [
  [[1, { type: 'change.made', change: { kind: 'ha-maintenance', node: 'pve1', hasEnded: true, isWithdrawn: true } }]],
] as const;

test('after a withdrawn maintenance, HA activity names only moves that have begun', () => {
  const describe = (...guests: NonNullable<Given['guests']>) =>
    describeHaActivity('pve1', buildDrainSituation({ guests, journal: withdrawn }));
  assert.equal(describe(on('pve1', 101, underHa)), undefined);
  assert.match(
    describe(on('pve1', 101, underHa), on('pve1', 102, { ha: { requested: 'started', crmState: 'migrate' } })) ?? '',
    /vm:102 \(migrate\)/,
  );
});
