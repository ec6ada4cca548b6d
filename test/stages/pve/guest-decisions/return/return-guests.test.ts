import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestFacts } from '../../../../../src/model/guests/guest.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import { PauseError } from '../../../../../src/model/run/pause.ts';
import type { InterruptionCircumstances } from '../../../../../src/stages/pve/discovery/network/name-server-activity.ts';
import { storage, volume } from '../../../../builders/cluster.ts';
import {
  askHaToMove,
  changed,
  down,
  failed,
  haIgnores,
  justUnder,
  maintenanceBegan,
  managed,
  movedAway,
  moveHome,
  nas,
  notBack,
  offline,
  on,
  operated,
  pause,
  planned,
  playReturn,
  revertStep,
  shutDown,
  since,
  task,
  testReturns,
  testRows,
  timedOut,
  type World,
} from '../rounds.ts';
import type { PastEvent } from '../situations.ts';

const noNews = { hasNews: () => false };
const paused = { pause: pause() };
const pauses = 'pause: an earlier problem';
const lost = { outcome: { kind: 'lost' } } as const;
const migratingHome = (vmid = 101): readonly PastEvent[] => [
  ...movedAway(vmid),
  ...operated(1, 'live-migration', 'pve2>pve1', 'under-way', vmid),
];
const starting = (vmid: number, home = 'pve1'): readonly PastEvent[] => [
  ...shutDown(vmid, { home }),
  ...operated(1, 'start', home, 'under-way', vmid),
];
const inMaintenance: PastEvent = [90, { type: 'change.made', change: { kind: 'ha-maintenance', node: 'pve1' } }];
const held = { isHeldInMaintenance: () => true };

// When the step ends.
testReturns([
  ['lists no guests if there is nothing to return', { facts: noNews }, 'reached'],
  ['pauses as requested although there is nothing to return', { memory: paused }, pauses],
  ['does nothing without news', { journal: movedAway(), facts: noNews }, 'unchanged'],
  ['has to look at HA if it is in use', { haNodes: {}, facts: noNews }, 'unchanged'],
  ['has to look at HA if its state is unknown', { cluster: { ha: unknownValue('no answer') }, facts: noNews }, 'unchanged'],
  ['has to look at the guests that were under HA', { journal: maintenanceBegan('vm:101'), facts: noNews }, 'unchanged'],
  [
    'waits for an operation that an interrupted drain has left',
    { journal: operated(1, 'live-migration', 'pve1>pve2', 'under-way') },
    notBack(101),
  ],
  [
    'pauses for a lost guest that has no change, also with HA in use',
    { haNodes: {}, journal: operated(1, 'live-migration', 'pve1>pve2', 'under-way'), attempts: { 101: lost }, memory: paused },
    pauses,
  ],
  ['begins nothing once the process is ending', { guests: [on('pve2')], journal: movedAway(), isEnding: true }, 'waiting: asked to stop'],
  [
    'waits until HA has started a container',
    { guests: [on('pve1', 201, managed)], journal: maintenanceBegan('ct:201'), really: 'stopped' },
    'waiting: the HA manager has not yet started ct 201 on pve1',
  ],
  [
    'asks for no containers while the node is offline',
    { guests: [on('pve1', 201, managed)], journal: maintenanceBegan('ct:201'), really: 'stopped', cluster: { nodes: offline('pve1') } },
    'reached',
  ],
]);

const returning: World = {
  guests: [on('pve2', 101, managed)],
  service: { state: 'migrate', target: 'pve1' },
  config: { deadlines: { maintenance: 10, guest: 20 } },
};
const stillMoving = 'still moving: vm:101 (migrate on pve2)';
const progressed = 'remember haProgress=(sinceMs=now services=1)';
const unstable = ['request pause maintenance.deadline', 'pause: HA services have not reached a stable state since pve1 left maintenance'];

// Waiting for the HA manager.
testReturns([
  ['waits for the HA manager to bring its guests back', returning, progressed, `waiting: ${stillMoving}`],
  [
    'gives the HA manager the maintenance and guest deadlines',
    { ...returning, memory: { haProgress: { sinceMs: since(justUnder(30)), services: 1 } } },
    `waiting: ${stillMoving}`,
  ],
  [
    'pauses when the HA manager makes no progress',
    { ...returning, memory: { haProgress: { sinceMs: since(30), services: 1 } } },
    ...unstable,
  ],
  [
    'gives the HA manager more time when a service has settled',
    { ...returning, memory: { haProgress: { sinceMs: since(30), services: 2 } } },
    progressed,
    `waiting: ${stillMoving}`,
  ],
  ['pauses at once when the HA manager has given up', { ...returning, service: { state: 'error' } }, progressed, ...unstable],
  ['does not wait for HA while the node is held in maintenance', { ...returning, facts: held }, 'reached'],
  [
    'does not wait for HA in a revert that leaves the maintenance on',
    { ...returning, journal: [inMaintenance], step: revertStep },
    'reached',
  ],
  ['waits for HA in a revert after the maintenance has ended', { ...returning, step: revertStep }, progressed, `waiting: ${stillMoving}`],
  [
    'waits for HA in the regular step, because the maintenance is about to end',
    { ...returning, journal: [inMaintenance] },
    progressed,
    `waiting: ${stillMoving}`,
  ],
  [
    'does not ask for a guest that HA is bringing back',
    { ...returning, journal: maintenanceBegan('vm:101') },
    progressed,
    `waiting: ${stillMoving}`,
  ],
]);

const haUnknown = 'the HA manager reports pve1 as unknown, and its local resource manager is in active mode';
const suspended: World = {
  guests: [on('pve1', 101, { ...down, ...haIgnores })],
  journal: [changed(60, 'ha-stopped')],
  haNodes: { pve1: { state: 'unknown' } },
  cluster: { nodes: offline('pve1') },
  facts: { boot: (node) => assert.fail(`${node} does not answer`) },
};

test('asks the offline node of an HA guest, so that its silence is reported', () => {
  assert.throws(() => playReturn(suspended), /pve1 does not answer/);
});

// An HA guest whose node does not accept it.
testReturns([
  ['does not ask a node that is online', { ...suspended, cluster: {} }, progressed, `${notBack(101)}; ${haUnknown}`],
  [
    'does not ask an offline node while another guest is starting',
    {
      ...suspended,
      guests: [...(suspended.guests ?? []), on('pve2', 102, down)],
      journal: [changed(60, 'ha-stopped'), ...starting(102, 'pve2')],
    },
    progressed,
    `${notBack(101, 102)}; ${haUnknown}`,
  ],
]);

// Before a pause.
testReturns([
  ['moves no running guest before a pause', { guests: [on('pve2')], journal: movedAway(), memory: paused }, pauses],
  [
    'starts a stopped guest before a pause',
    { guests: [on('pve1', 101, down)], journal: shutDown(), memory: paused },
    'start 101 pve1',
    notBack(101),
  ],
  [
    'completes an offline move before a pause',
    { guests: [on('pve2', 101, down)], journal: [...movedAway(), ...operated(5, 'halt', 'pve2')], memory: paused },
    ...moveHome(101, 'pve2>pve1', 'offline-migration'),
    notBack(101),
  ],
  [
    'does not delay a pause for a locked guest',
    { guests: [on('pve1', 101, { ...down, lock: 'backup' })], journal: shutDown(), memory: paused },
    pauses,
  ],
  [
    'does not delay a pause for a lost guest',
    { guests: [on('pve2', 101, down)], journal: [...movedAway(), ...operated(5, 'halt', 'pve2')], attempts: { 101: lost }, memory: paused },
    pauses,
  ],
  ['lets an operation end before a pause', { guests: [on('pve2')], journal: migratingHome(), memory: paused }, notBack(101)],
  [
    'starts a guest beside an operation before a pause',
    { guests: [on('pve2'), on('pve1', 102, down)], journal: [...migratingHome(), ...shutDown(102)], memory: paused },
    'start 102 pve1',
    notBack(101, 102),
  ],
]);

const limits = (atOnce: number, toOne = atOnce): unknown => ({ limits: { moves_at_once: atOnce, moves_per_target: toOne } });
const twoAway: World = { guests: [on('pve2'), on('pve2', 102)], journal: [...movedAway(), ...movedAway(102)] };
const refuses101: Required<World>['facts'] = {
  gate: ({ vmid }) => (vmid === 101 ? { kind: 'wait', why: 'it is busy', fix: 'wait' } : { kind: 'proceed' }),
};
const ordered = (vmid: number, startOrder: number, overrides: Partial<GuestFacts> = down): GuestFacts =>
  on('pve1', vmid, { ...overrides, configFacts: { startOrder } });
const madeRoom = movedAway(102, { home: 'pve2', to: 'pve3', onBehalfOf: 'pve1' });
const visitor = on('pve3', 102);

// Order and limits.
testReturns([
  ['moves guests home in parallel', { ...twoAway, config: limits(2) }, ...moveHome(101), ...moveHome(102), notBack(101, 102)],
  ['keeps to moves_at_once', { ...twoAway, config: limits(1, 2) }, ...moveHome(101), notBack(101, 102)],
  ['keeps to moves_per_target', { ...twoAway, config: limits(2, 1) }, ...moveHome(101), notBack(101, 102)],
  [
    'does not count a start as an incoming move',
    { guests: [on('pve2'), on('pve1', 102, down)], journal: [...migratingHome(), ...shutDown(102)], config: limits(2, 1) },
    'start 102 pve1',
    notBack(101, 102),
  ],
  [
    'keeps the place of a guest that has to wait',
    { ...twoAway, config: limits(1, 2), facts: refuses101 },
    'remember 101 blockedSinceMs=now',
    notBack(101, 102),
  ],
  [
    'keeps the place of a waiting guest on its target',
    { ...twoAway, config: limits(2, 1), facts: refuses101 },
    'remember 101 blockedSinceMs=now',
    notBack(101, 102),
  ],
  [
    'frees the place of a name server that waits',
    { ...twoAway, config: limits(1), facts: refuses101, cluster: { nameServers: knownValue([{ address: '192.0.2.53', vmid: 101 }]) } },
    ...moveHome(102),
    notBack(101, 102),
  ],
  [
    'passes over a locked guest',
    { ...twoAway, guests: [on('pve2', 101, { lock: 'backup' }), on('pve2', 102)], config: limits(1) },
    ...moveHome(102),
    notBack(101, 102),
  ],
  [
    'leaves the limits for HA guests to the HA manager',
    {
      guests: [on('pve2'), on('pve2', 102, managed), on('pve1', 103, { ...down, ...haIgnores })],
      journal: [...migratingHome(), changed(60, 'ha-moved', 102), changed(60, 'ha-stopped', 103)],
      config: limits(1),
    },
    ...askHaToMove(102),
    'ask HA to set 103 started',
    notBack(101, 102, 103),
  ],
  [
    'gives an HA guest no place in the queue',
    {
      guests: [on('pve2', 101, managed), on('pve2', 102)],
      journal: [changed(60, 'ha-moved'), ...movedAway(102)],
      config: limits(1),
      facts: refuses101,
      attempts: { 101: { blockingWork: 'it is busy' } },
    },
    ...moveHome(102),
    notBack(101, 102),
  ],
  [
    "moves the node's own guests before one that made room",
    { guests: [on('pve2'), visitor], journal: [...madeRoom, ...movedAway()], config: limits(2) },
    ...moveHome(101),
    ...moveHome(102, 'pve3>pve2'),
    notBack(101, 102),
  ],
  [
    'keeps that order if the journal has it already',
    { guests: [on('pve2'), visitor], journal: [...movedAway(), ...madeRoom], config: limits(2) },
    ...moveHome(101),
    ...moveHome(102, 'pve3>pve2'),
    notBack(101, 102),
  ],
  [
    'starts guests in their start order',
    { guests: [ordered(101, 2), ordered(102, 1)], journal: [...shutDown(), ...shutDown(102)] },
    'start 102 pve1',
    notBack(101, 102),
  ],
  [
    'waits for an earlier guest that is starting',
    { guests: [ordered(101, 2), ordered(102, 1), ordered(103, 3, {})], journal: [...shutDown(), ...starting(102), ...migratingHome(103)] },
    notBack(101, 102, 103),
  ],
  [
    'does not wait for an earlier guest that is locked',
    { guests: [ordered(101, 2), ordered(102, 1, { ...down, lock: 'backup' })], journal: [...shutDown(), ...shutDown(102)] },
    'start 101 pve1',
    notBack(101, 102),
  ],
  [
    'does not wait for an earlier guest that migrates',
    { guests: [ordered(101, 2), ordered(102, 1, { node: 'pve2' })], journal: [...movedAway(102), ...shutDown()] },
    ...moveHome(102),
    'start 101 pve1',
    notBack(101, 102),
  ],
  [
    'does not wait for an earlier guest that has yet to migrate',
    { guests: [ordered(101, 2), ordered(102, 1, { node: 'pve2' })], journal: [...shutDown(), ...movedAway(102)] },
    'start 101 pve1',
    ...moveHome(102),
    notBack(101, 102),
  ],
  [
    'migrates a guest while an earlier one starts',
    { guests: [on('pve2'), ordered(102, 1)], journal: [...movedAway(), ...starting(102)] },
    ...moveHome(),
    notBack(101, 102),
  ],
]);

const consumer = on('pve1', 101, down);
const stopping = (ago: number, home = 'pve1', end: Parameters<typeof operated>[3] = timedOut): readonly PastEvent[] => [
  changed(ago, 'guest-stopped', 100, { home }),
  ...operated(ago, 'shutdown', home, end, 100),
];
const unavailable = { storages: knownValue(['pve1', 'pve2', 'pve3'].map((name) => storage(name, 'nfs', { available: false }))) };
const noStorage: World = { guests: [consumer], journal: shutDown(), cluster: unavailable };
const givesUp = (ago: number): readonly string[] => [
  `record guest-stopped 100 home=pve1 askedAtMs=-${ago}min`,
  'skip 100: the guest is still running although it was asked to shut down',
];
const keptStopped = [
  'skip 101: its disks are on vm 100 (nas), which may still shut down | shut vm 100 (nas) down or restart it; then resume the run if it is paused, or start this guest yourself once vm 100 (nas) is running; start it sooner only if you know that vm 100 (nas) has ignored the request',
  'reached',
];
const blockedFor = (minutes: number): Required<World>['attempts'] => ({ 101: { blockedSinceMs: since(minutes) } });

// Storage.
testReturns([
  [
    'starts a server before its consumer',
    { guests: [consumer, nas('pve1', down)], journal: [...shutDown(), ...shutDown(100)] },
    'start 100 pve1',
    notBack(100, 101),
  ],
  [
    "keeps a consumer stopped during its server's grace period",
    { guests: [consumer, nas('pve1')], journal: [...shutDown(), ...stopping(5)] },
    notBack(100, 101),
  ],
  [
    'keeps an HA consumer stopped too',
    { guests: [{ ...consumer, ...haIgnores }, nas('pve1')], journal: [changed(60, 'ha-stopped'), ...stopping(5)] },
    notBack(100, 101),
  ],
  [
    'moves a running consumer meanwhile',
    { guests: [on('pve2'), nas('pve1')], journal: [...movedAway(), ...stopping(5)] },
    ...moveHome(),
    notBack(100, 101),
  ],
  [
    'leaves a consumer stopped after the grace period',
    { guests: [consumer, nas('pve1')], journal: [...shutDown(), ...stopping(10)] },
    ...givesUp(10),
    ...keptStopped,
  ],
  [
    'leaves a consumer stopped however long the shutdown has been open',
    { guests: [consumer, nas('pve1')], journal: [...shutDown(), ...stopping(55)] },
    ...givesUp(55),
    ...keptStopped,
  ],
  [
    'starts a consumer after the grace period if the shutdown was refused',
    { guests: [consumer, nas('pve1')], journal: [...shutDown(), ...stopping(10, 'pve1', failed)] },
    ...givesUp(10),
    'start 101 pve1',
    notBack(101),
  ],
  [
    'keeps a consumer stopped during the grace period of a refused shutdown',
    { guests: [consumer, nas('pve1')], journal: [...shutDown(), ...stopping(5, 'pve1', failed)] },
    notBack(100, 101),
  ],
  [
    'starts a consumer once its server has been restarted',
    { guests: [consumer, nas('pve1')], journal: [...shutDown(), ...stopping(20)], uptimeS: 60 },
    'close 100: it is running',
    'start 101 pve1',
    notBack(101),
  ],
  [
    'waits for a server on another node',
    { guests: [consumer, nas('pve2')], journal: [...shutDown(), ...stopping(5, 'pve2')] },
    notBack(100, 101),
  ],
  [
    'starts a server on another node that has stopped late, before its consumer',
    { guests: [consumer, nas('pve2', down)], journal: [...shutDown(), ...stopping(5, 'pve2')] },
    'start 100 pve2',
    notBack(100, 101),
  ],
  [
    "keeps a consumer stopped while its server's shutdown command runs",
    { guests: [consumer, nas('pve2')], journal: [...shutDown(), ...stopping(1, 'pve2', 'under-way')] },
    notBack(100, 101),
  ],
  [
    'starts a consumer while its server migrates live',
    { guests: [consumer, nas('pve2')], journal: [...shutDown(), ...migratingHome(100)] },
    'start 101 pve1',
    notBack(100, 101),
  ],
  [
    'keeps a consumer stopped while a server without a change is shut down',
    { guests: [consumer, nas('pve2')], journal: [...shutDown(), ...operated(1, 'halt', 'pve2', 'under-way', 100)] },
    notBack(100, 101),
  ],
  [
    'starts a consumer of a server that the run has moved',
    { guests: [consumer, nas('pve3')], journal: [...shutDown(), ...movedAway(100, { home: 'pve2', to: 'pve3' })] },
    'start 101 pve1',
    notBack(101),
  ],
  [
    'keeps a consumer that went down with its node stopped too',
    { guests: [consumer, nas('pve1')], journal: [changed(60, 'guest-left'), ...stopping(5)] },
    notBack(100, 101),
  ],
  [
    'starts a consumer only after a server that went down with its node',
    { guests: [consumer, nas('pve1', down)], journal: [changed(60, 'guest-left', 100), ...shutDown()] },
    'start 100 pve1',
    notBack(100, 101),
  ],
  ['waits for shared storage', noStorage, 'remember 101 blockedSinceMs=now', notBack(101)],
  ['waits five minutes for shared storage', { ...noStorage, attempts: blockedFor(justUnder(5)) }, notBack(101)],
  ['starts a guest without its storage after five minutes', { ...noStorage, attempts: blockedFor(5) }, 'start 101 pve1', notBack(101)],
  [
    'does not start it while the node that serves its storage is offline',
    {
      ...noStorage,
      journal: shutDown(101, { onBehalfOf: 'pve2' }),
      attempts: blockedFor(5),
      cluster: { ...unavailable, nodes: offline('pve2') },
    },
    'skip 101: its disks are served from pve2, which is offline | bring pve2 and the storage that it serves back online, and then start this guest on pve1',
    'reached',
  ],
  [
    'starts it while another node is offline',
    {
      ...noStorage,
      journal: shutDown(101, { onBehalfOf: 'pve2' }),
      attempts: blockedFor(5),
      cluster: { ...unavailable, nodes: offline('pve3') },
    },
    'start 101 pve1',
    notBack(101),
  ],
  [
    'starts a guest on local storage meanwhile',
    {
      ...noStorage,
      guests: [consumer, on('pve1', 102, { ...down, configFacts: { volumes: [volume('scsi0', 'local')] } })],
      journal: [...shutDown(), ...shutDown(102)],
      attempts: blockedFor(1),
    },
    'start 102 pve1',
    notBack(101, 102),
  ],
]);

const refresh = ['remember clusterReadAtMs=now', 'refresh-cluster'];
const blocked: World = { ...noStorage, attempts: blockedFor(1) };
const nodeDone = (node: string): PastEvent => [95, { type: 'node.done', machine: node, packages: 1, rebooted: true, left: [] }];

// What happens while the step waits.
testReturns([
  ['reads the cluster again after 30 s if a guest is blocked', { ...blocked, memory: { beganAtMs: since(0.5) } }, ...refresh, notBack(101)],
  [
    'reads the cluster at most every 30 s',
    { ...blocked, memory: { beganAtMs: since(1), clusterReadAtMs: since(justUnder(0.5)) } },
    notBack(101),
  ],
  [
    'reads the cluster again for one blocked guest among others',
    {
      ...blocked,
      journal: [...shutDown(), ...migratingHome(102)],
      memory: { beganAtMs: since(1) },
      cluster: { ...unavailable, nodes: offline('pve3') },
    },
    ...refresh,
    notBack(101, 102),
  ],
  [
    'does not read the cluster again for a guest whose node is offline',
    { ...blocked, memory: { beganAtMs: since(1) }, cluster: { ...unavailable, nodes: offline('pve1') } },
    notBack(101),
  ],
  ['does not read the cluster again if no guest is blocked', { journal: migratingHome(), memory: { beganAtMs: since(1) } }, notBack(101)],
  [
    'prepares the next drain while guests move',
    { journal: [planned('pve4', 'pve1', 'pve2', 'pve3'), nodeDone('pve4'), nodeDone('pve2'), ...migratingHome()] },
    'prefetch pve3',
    notBack(101),
  ],
  ['prepares no drain after the last node', { journal: [planned('pve2', 'pve1'), nodeDone('pve2'), ...migratingHome()] }, notBack(101)],
  ['prepares no drain while nothing moves', { ...blocked, journal: [planned('pve1', 'pve2'), ...shutDown()] }, notBack(101)],
]);

test('says what it waits for, and when the guests should be listed again', () => {
  const locked = on('pve2', 102, { lock: 'backup' });
  const lostGuest = on('pve1', 103, down);
  const withLocked = { guests: [on('pve2'), locked], journal: [...migratingHome(), ...movedAway(102)], config: limits(1) };
  assert.deepEqual(playReturn(withLocked).outcome, {
    kind: 'waiting',
    waitingFor: 'not back yet: vm 101, vm 102',
    progress: [['vm 101', 'vm 102'], undefined],
    queue: { guests: [locked], hasIdleGuests: true, hasFreeSlot: false },
    result: { yes: true },
  });
  assert.deepEqual(
    playReturn({
      ...returning,
      guests: [on('pve2', 101, managed), lostGuest],
      journal: [...starting(103), ...migratingHome(102)],
      attempts: { 103: lost },
      memory: paused,
      config: limits(4),
    }).outcome,
    {
      kind: 'waiting',
      waitingFor: `not back yet: vm 102, vm 103; ${stillMoving}`,
      progress: [['vm 102', 'vm 103'], [['vm:101', 'migrate', 'pve2']]],
      queue: { guests: [lostGuest], hasIdleGuests: false, hasFreeSlot: true },
    },
  );
  assert.deepEqual(playReturn({ ...withLocked, isEnding: true }).outcome, {
    kind: 'waiting',
    waitingFor: 'asked to stop',
    progress: ['stopping'],
    queue: { guests: [locked], hasIdleGuests: false, hasFreeSlot: false },
  });
});

test('journals where the HA guests are, also while a container has yet to start', () => {
  const world = { guests: [on('pve2', 201, managed)], journal: maintenanceBegan('ct:201'), config: { return_guests: false } };
  const result = { yes: true, managed: [{ vmid: 201, kind: 'lxc', title: 'ct 201', on: 'pve2' }] };
  assert.deepEqual(playReturn(world).outcome, { kind: 'reached', result });
  assert.deepEqual(playReturn({ ...world, really: 'stopped' }).outcome, {
    kind: 'waiting',
    waitingFor: 'the HA manager has not yet started ct 201 on pve2',
    progress: ['ha-start'],
    queue: { guests: [], hasIdleGuests: true, hasFreeSlot: true },
    result,
  });
});

test('passes on the advice for an HA service that has failed', () => {
  const { outcome } = playReturn({ ...returning, service: { state: 'error' } });
  assert.ok(outcome.kind === 'error' && outcome.error instanceof PauseError);
  assert.equal(outcome.error.reason.evidence, 'given up: vm:101 (error on pve2)');
  assert.match(String(outcome.error.reason.advice), /ha-manager set vm:101 --state disabled/);
});

test('tells the gate which guests are about to start, and that the move is optional', () => {
  const asked: InterruptionCircumstances[] = [];
  const gate: Required<World>['facts']['gate'] = (_guest, _cluster, circumstances) => {
    asked.push(circumstances);
    return { kind: 'proceed' };
  };
  const world = {
    guests: [on('pve2'), on('pve1', 102, { ...down, lock: 'backup' }), on('pve1', 103, down), on('pve1', 104, down)],
    journal: [...movedAway(), ...shutDown(102), ...starting(103), ...shutDown(104)],
    attempts: { 104: { outcome: { kind: 'skipped', why: 'it does not start' } } },
  } as const;
  playReturn({ ...world, facts: { gate } });
  playReturn({ ...world, facts: { gate, ...held } });
  assert.deepEqual(asked, [
    { starting: [102, 103], leavingMaintenance: 'pve1', isOptional: true },
    { starting: [102, 103], leavingMaintenance: undefined, isOptional: true },
  ]);
});

// Extra moves of containers.
const arrived = (how: 'restart-migration' | 'live-migration', route = 'pve2>pve1', ago = 0) => operated(ago, how, route, 'arrived', 202);
/** VM 101 holds the only regular slot, and guest 201 is waiting. */
const besideMigration = (earlier: readonly PastEvent[], waiting = movedAway(201), guest = on('pve2', 201)): World => ({
  journal: [...operated(90, 'halt', 'pve3', 'arrived', 203), ...migratingHome(), ...waiting, ...earlier],
  guests: [on('pve2'), guest],
  config: { limits: { moves_at_once: 1, moves_per_target: 1, extra_moves: 1 } },
});
const containerBack = arrived('restart-migration');

testRows<World>(
  [
    ['uses an extra move once a container has started on the node', besideMigration(containerBack), 'moves 201'],
    ['uses no extra move before that', besideMigration([]), 'no slot'],
    ['uses no extra move after a live migration', besideMigration(arrived('live-migration')), 'no slot'],
    ['uses no extra move after a move to another node', besideMigration(arrived('restart-migration', 'pve2>pve3')), 'no slot'],
    ['uses no extra move after a move of an earlier process', besideMigration(arrived('restart-migration', 'pve2>pve1', 5)), 'no slot'],
    ['uses no extra move after a failed one', besideMigration(operated(0, 'restart-migration', 'pve2>pve1', failed, 202)), 'no slot'],
    ['uses no extra move for a VM', besideMigration(containerBack, movedAway(102), on('pve2', 102)), 'no slot'],
    ['uses no extra move for a start', besideMigration(containerBack, shutDown(201), on('pve1', 201, down)), 'no slot'],
    [
      'uses no extra move for a container that has made room',
      besideMigration(containerBack, movedAway(201, { home: 'pve3', onBehalfOf: 'pve1' })),
      'no slot',
    ],
  ],
  (world) => {
    const { actions, outcome } = playReturn(world);
    const moves = actions.flatMap((action) => (action.kind === 'start-operation' ? [`moves ${action.guest.vmid}`] : []));
    return moves.length > 0 || outcome.kind !== 'waiting' ? moves : [outcome.queue?.hasFreeSlot === true ? 'a free slot' : 'no slot'];
  },
);

const pauseAsked = { request: () => 'pause' as const };

testRows<World>(
  [
    [
      'a pause names the guests that are not back',
      { ...twoAway, facts: pauseAsked },
      'paused while returning guests to pve1; not back yet: vm 101, vm 102',
    ],
    [
      'a pause names what the HA manager is still doing',
      { ...returning, facts: pauseAsked },
      `paused while returning guests to pve1; ${stillMoving}`,
    ],
  ],
  (world) => {
    const { outcome } = playReturn(world);
    return outcome.kind === 'error' && outcome.error instanceof PauseError ? [outcome.error.reason.evidence] : [];
  },
);

testReturns([
  [
    'blames the patched node for an HA guest that the HA manager has given up there',
    {
      ...returning,
      guests: [on('pve1', 101, { ...managed, ...down })],
      service: { state: 'error' },
      tasks: [{ ...task('qmstart', 5, 101, 'start failed'), node: 'pve1' }],
      facts: { taskFailure: () => ({ why: 'start failed', isTransient: false }) },
    },
    progressed,
    'request pause guest.lost',
    'pause: vm 101 is not running, and the HA manager has stopped trying to start it on pve1',
  ],
]);
