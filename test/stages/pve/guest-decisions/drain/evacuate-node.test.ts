import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decideGuestActions } from '../../../../../src/stages/pve/guest-decisions/decide.ts';
import { unknownValue } from '../../../../../src/model/query-result.ts';
import { clusterState, node } from '../../../../builders/cluster.ts';
import {
  buildDrainSituation,
  change,
  drainStep,
  haWith,
  maintenanceOf,
  migrates,
  nas,
  neverAsked,
  on,
  onNas,
  operation,
  passesGate,
  planned,
  polled,
  sized,
  stopped,
  testDecisions,
  underHa,
  type Given,
} from './drain-table.ts';
import { monotonicNowMs } from '../situations.ts';

const [vm101, vm102, vm103] = [on('pve1', 101), on('pve1', 102), on('pve1', 103)];
const migrating101 = operation('live-migration 101 pve1 pve2');
const halted101 = [change('guest-stopped', 101, 'pve1'), operation('halt 101 pve1', 'arrived')];
const starting = { autostart: () => 'pve1 is starting its guests' };
const offline = [node('pve1', { online: false })];
const bootState = (startsGuests: boolean) => () => ({ uptimeS: 3, isRecent: true, startsGuests, pveGuestsState: 'inactive' });
const silent = (): never => {
  throw new Error('pve1 does not answer');
};
const consumers = [on('pve1', 100, nas), on('pve2', 102, onNas), on('pve2', 103, onNas)];
const withServer = { guests: consumers, policies: { 100: 'shutdown', 102: 'shutdown', 103: 'shutdown' } };
const locations = (...lists: readonly (readonly number[] | undefined)[]): Given['cluster'] & object => ({
  serverLocations: lists.map((stoppedVmids) => ({ server: 'x', addresses: [], ...(stoppedVmids && { stoppedVmids }) })),
});

test('asks a node that is listed as offline, so that its silence is reported', () => {
  const situation = buildDrainSituation({ nodes: offline, facts: { boot: silent } });
  assert.throws(() => decideGuestActions({ goal: 'off-node', step: drainStep }, situation), /pve1 does not answer/);
});

test('says whether it waits for an offline node that it has not asked', () => {
  const outcomes = [
    { nodes: offline },
    {},
    { nodes: offline, journal: [], guests: [on('pve1', 101, { lock: 'backup' })], facts: { boot: bootState(false) } },
  ].map((given) => {
    const situation = buildDrainSituation({ journal: [maintenanceOf('pve1')], cluster: { ha: unknownValue('no answer') }, ...given });
    const { outcome } = decideGuestActions({ goal: 'off-node', step: drainStep }, situation);
    return outcome?.kind === 'waiting' && outcome.mayNodeBeSilent;
  });
  assert.deepEqual(outcomes, [true, false, false]);
});

const justBooted = () => ({ cluster: clusterState({ guests: [] }), guests: [], booted: new Set(['pve1']) });

testDecisions([
  [
    'a booted node that has not rejoined is not drained',
    { nodes: offline, facts: { boot: bootState(true) } },
    'wait: pve1 has booted and has not started its guests yet',
  ],
  [
    'a booted node that has rejoined is not drained before it has started its guests',
    { facts: { cluster: justBooted, boot: bootState(true) } },
    'wait: pve1 has booted and has not started its guests yet',
  ],
  ['does not list the guests without news', { facts: { hasNews: () => false, cluster: neverAsked } }, 'unchanged'],
  ['an empty node is drained', { guests: [on('pve2', 102)] }, 'reached yes=true'],
  [
    'reads the cluster again if the empty node has rebooted',
    { facts: { cluster: justBooted, boot: bootState(false) } },
    'refresh-cluster',
    'reached yes=true',
  ],
  [
    'an empty node that is starting its guests is not drained',
    { guests: [on('pve1', 101, stopped)], facts: starting },
    'wait: pve1 is starting its guests',
    'poll progress=[[101,pve1]] guests=[] idle=true slot=true next=[]',
  ],
  [
    'waits for a migration whose guest is already listed on its target',
    { guests: [on('pve2', 101)], journal: [migrating101], ...polled(101) },
    'wait: waiting for the last guests to migrate off pve1',
    'poll progress=[[],false,[],false,false] guests=[] idle=false slot=true next=[]',
  ],
  [
    'waits for the HA maintenance of an empty node, without asking the offline node',
    { nodes: offline, journal: [maintenanceOf('pve1')], cluster: { ha: haWith([], { pve1: { maintenanceRequested: true } }) } },
    'wait: waiting for the last guests to migrate off pve1; the HA manager reports pve1 as online, and its local resource manager is in active mode',
    'poll progress=[[],false,[],[],[online,active]] guests=[] idle=false slot=true next=[]',
  ],
  [
    'waits while the HA state is unreadable',
    { journal: [maintenanceOf('pve1')], cluster: { ha: unknownValue('no answer') } },
    'wait: waiting for the last guests to migrate off pve1; no answer',
  ],
  [
    'waits for an HA container that is stopped while it migrates',
    { guests: [on('pve1', 201, { ...stopped, lock: 'migrate', ha: { requested: 'started', crmState: 'migrate' } })] },
    'wait: the HA manager is still handling ct:201 (migrate)',
    'poll progress=[[],false,[],[[ct:201,migrate]],false] guests=[] idle=false slot=true next=[]',
  ],
  [
    'leaves HA guests to the HA manager',
    { guests: [on('pve1', 101, underHa)] },
    'wait: still on pve1: vm 101',
    'poll progress=[[[101,null,false]],false,[],false,false] guests=[101] idle=false slot=true next=[]',
  ],
  ['moves the other guests meanwhile', { guests: [on('pve1', 101, underHa), vm102] }, ...migrates(102, 'pve2')],
  [
    'starts nothing once the process is ending',
    { guests: [vm101], isEnding: true },
    'wait: still on pve1: vm 101',
    'poll progress=[stopping] guests=[101] idle=false slot=false next=[]',
  ],

  ['the largest guest leaves first', { guests: [vm101, on('pve1', 102, sized(8))] }, ...migrates(102, 'pve2')],
  ['a second guest leaves in parallel', { guests: [vm101, vm102], journal: [migrating101], ...polled(101) }, ...migrates(102, 'pve3')],
  [
    'a third guest waits for a free slot',
    { guests: [vm101, vm102, vm103], journal: [migrating101, operation('live-migration 102 pve1 pve3')], ...polled(101, 102) },
    'wait: still on pve1: vm 101, vm 102, vm 103',
    'poll progress=[[[101,null,false],[102,null,false],[103,null,false]],false,[],false,false] guests=[101,102,103] idle=true slot=false next=[103]',
  ],
  [
    'a locked guest waits',
    { guests: [on('pve1', 101, { lock: 'backup' })] },
    'wait: still on pve1: vm 101, locked (backup)',
    'poll progress=[[[101,backup,false]],false,[],false,false] guests=[101] idle=true slot=true next=[]',
  ],
  [
    'a busy guest waits for its retry',
    { guests: [vm101], attempts: { 101: { retryAtMs: monotonicNowMs + 1 } } },
    'wait: still on pve1: vm 101',
  ],
  ['and leaves when it is due', { guests: [vm101], attempts: { 101: { retryAtMs: monotonicNowMs } } }, ...migrates(101, 'pve2')],
  [
    'names the work that a guest waits for',
    { guests: [vm101], attempts: { 101: { blockingWork: 'vm 101: a backup runs' } }, decided: ['stall', 'departure:101'] },
    'wait: still on pve1: vm 101; vm 101: a backup runs',
    'poll progress=[[[101,null,false]],false,[vm 101: a backup runs],false,false] guests=[101] idle=true slot=true next=[101]',
  ],
  [
    'a shutdown waits until the migrations are done',
    { guests: [vm101, vm102], policies: { 102: 'shutdown' }, journal: [migrating101], ...polled(101) },
    'wait: still on pve1: vm 101, vm 102',
  ],

  [
    'a guest that is down for a move continues although no slot is free',
    {
      guests: [on('pve1', 101, stopped), vm102],
      journal: [...halted101, operation('live-migration 102 pve1 pve3')],
      config: { limits: { moves_at_once: 1 } },
      ...polled(102),
    },
    'offline-migration 101 pve1>pve2',
  ],
  [
    'a guest that is down and locked is named',
    { guests: [on('pve1', 101, { ...stopped, lock: 'backup' })], journal: halted101 },
    'wait: waiting for the last guests to migrate off pve1; vm 101 is stopped for a move, but locked (backup)',
    'poll progress=[[],false,[],[],false] guests=[] idle=true slot=true next=[]',
  ],
  [
    'and keeps its slot',
    { guests: [on('pve1', 101, { ...stopped, lock: 'backup' }), vm102], journal: halted101, config: { limits: { moves_at_once: 1 } } },
    'wait: still on pve1: vm 102; ...',
    'poll progress=[[[102,null,false]],false,[],false,false] guests=[102] idle=true slot=false next=[102]',
  ],

  [
    'the guests wait for a move that frees capacity',
    { guests: [vm101, on('pve2', 111)], journal: [operation('live-migration 111 pve2 pve3')], ...polled(111) },
    'wait: still on pve1: vm 101',
  ],
  [
    'also if only one of several operations does that',
    {
      guests: [vm101, vm102, on('pve2', 111)],
      journal: [migrating101, operation('live-migration 111 pve2 pve3')],
      config: { limits: { moves_at_once: 3 } },
      ...polled(101, 111),
    },
    'wait: still on pve1: vm 101, vm 102',
  ],
  [
    'and for one that cannot start yet',
    { guests: [vm101, on('pve2', 111)], journal: [planned(['111 pve2 pve3'])], attempts: { 111: { retryAtMs: monotonicNowMs + 1 } } },
    'wait: still on pve1: vm 101',
    'poll progress=[[[101,null,false]],false,[],false,false] guests=[101] idle=true slot=true next=[111,101]',
  ],
  [
    'a move that frees capacity needs a free slot',
    {
      guests: [vm101, on('pve2', 111)],
      journal: [planned(['111 pve2 pve3']), migrating101],
      config: { limits: { moves_at_once: 1 } },
      ...polled(101),
    },
    'wait: still on pve1: vm 101',
  ],
  [
    'a guest that moves back to the node holds up nobody',
    { guests: [vm101, on('pve3', 102, stopped)], journal: [operation('offline-migration 102 pve3 pve1')], ...polled(102) },
    ...migrates(101, 'pve2'),
  ],
  [
    'consumers on another node shut down in parallel',
    { ...withServer, journal: [operation('shutdown 102 pve2')], ...polled(102) },
    ...passesGate(103),
    'record guest-stopped vm 103 home=pve2 onBehalfOf=pve1',
    'shutdown 103 pve2>pve2',
  ],
  [
    'their server waits for them',
    {
      ...withServer,
      journal: [operation('shutdown 102 pve2', 'arrived'), operation('shutdown 103 pve2')],
      guests: [on('pve1', 100, nas), on('pve2', 103, onNas)],
      ...polled(103),
    },
    'wait: still on pve1: vm 100 (nas); still using storage on pve1: vm 103',
  ],

  [
    'nothing leaves a node with a storage server while it starts its guests',
    { guests: [on('pve1', 100, nas), vm101], facts: starting },
    'wait: still on pve1: vm 100 (nas), vm 101; pve1 is starting its guests',
    'poll progress=[[[100,null,false],[101,null,false]],true,[],false,false] guests=[100,101] idle=true slot=true next=[100,101]',
  ],
  [
    'a guest that may be the missing server counts as one',
    { guests: [vm101], cluster: locations(undefined, [101]), facts: starting },
    'wait: still on pve1: vm 101; pve1 is starting its guests',
  ],
  ['other guests do not', { guests: [vm101], cluster: locations(undefined, [102]), facts: starting }, ...migrates(101, 'pve2')],
  ['nor does a server on another node', { guests: [on('pve3', 100, nas), vm101], facts: starting }, ...migrates(101, 'pve2')],
  [
    'the node is not asked if no guest could leave',
    { guests: [on('pve1', 100, { ...nas, lock: 'backup' })], facts: { autostart: neverAsked } },
    'wait: still on pve1: vm 100 (nas), locked (backup)',
  ],
]);

const oneExtraMove = { config: { limits: { moves_at_once: 1, moves_per_target: 2, extra_moves: 1 } } };
const policies = { 101: 'shutdown', 102: 'shutdown', 103: 'shutdown' };
const twoShutdowns = {
  ...oneExtraMove,
  policies,
  journal: [operation('shutdown 101 pve1'), operation('shutdown 102 pve1')],
  ...polled(101, 102),
};
const oneMigration = { ...oneExtraMove, journal: [migrating101], ...polled(101), cluster: { maxWorkers: 4 } };

/** The running operations hold the regular slot. */
const otherSlots: readonly (readonly [title: string, given: Given, next: string])[] = [
  ['a container leaves beside a migration', { ...oneMigration, guests: [vm101, on('pve1', 201)] }, 'restart-migration 201'],
  ['a second VM waits', { ...oneMigration, guests: [vm101, vm102] }, 'no slot'],
  ['a third shutdown uses a free worker', { ...twoShutdowns, guests: [vm101, vm102, vm103], cluster: { maxWorkers: 3 } }, 'shutdown 103'],
  ['a third shutdown waits for a worker', { ...twoShutdowns, guests: [vm101, vm102, vm103], cluster: { maxWorkers: 2 } }, 'no slot'],
];

for (const [title, given, next] of otherSlots)
  test(title, () => {
    const { actions, outcome } = decideGuestActions({ goal: 'off-node', step: drainStep }, buildDrainSituation(given));
    const begun = actions.flatMap((action) => (action.kind === 'start-operation' ? [`${action.how} ${action.guest.vmid}`] : []));
    const hasNoSlot = outcome?.kind === 'waiting' && outcome.queue?.hasFreeSlot === false;
    assert.deepEqual(hasNoSlot ? ['no slot'] : begun, [next]);
  });

test('asks a node that the cluster lists as offline, because its guests are still listed', () => {
  const silence = new Error('pve1 does not answer');
  const boot = (): never => {
    throw silence;
  };
  const situation = buildDrainSituation({ guests: [vm101], nodes: [node('pve1', { online: false })], facts: { boot } });
  assert.throws(() => decideGuestActions({ goal: 'off-node', step: drainStep }, situation), silence);
});

testDecisions([
  [
    'a drain of HA guests does not journal the guests that stay',
    { guests: [vm101], policies: { 101: 'leave' }, step: { ...drainStep, onlyHa: true } },
    'reached yes=true...',
  ],
]);
