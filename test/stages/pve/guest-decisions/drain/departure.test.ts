import { decideGuestActions } from '../../../../../src/stages/pve/guest-decisions/decide.ts';
import { listReadyCapacityMoves } from '../../../../../src/stages/pve/guest-decisions/drain/departure.ts';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { node, storage, volume } from '../../../../builders/cluster.ts';
import { knownValue } from '../../../../../src/model/query-result.ts';
import { gib } from '../../../../../src/model/text/format.ts';
import {
  buildDrainSituation,
  change,
  drainStep,
  failed,
  findsTarget,
  haWith,
  inMaintenance,
  migrates,
  nas,
  on,
  onNas,
  operation,
  passesGate,
  planned,
  polled,
  shutsDown,
  sized,
  testDecisions,
  underHa,
  withLocalDisks,
  withMemory,
  withOlderQemu,
  type Given,
} from './drain-table.ts';
import { monotonicNowMs } from '../situations.ts';

const guests = [on('pve1', 101)];
const noTarget = { guests, nodes: [node('pve2', { online: false }), node('pve3', { online: false })] };
const onlyPve2 = { nodes: [node('pve3', { online: false })] };
const prepares = (vmid: number, ...disruption: readonly string[]) => [
  `remember ${vmid} blockingWork=undefined`,
  'admit-guests',
  ...disruption,
  `once preparation:${vmid}`,
  'decide-again',
];
const visitor = change('guest-moved', 101, 'pve3', { to: 'pve1' });
const shutdown = { guests, policies: { 101: 'shutdown' } };
const restart = { guests, policies: { 101: 'restart' } };

testDecisions([
  ['a VM migrates live, and its home is journaled first', { guests }, ...migrates(101, 'pve2')],
  [
    'a container migrates with a restart',
    { guests: [on('pve1', 201)] },
    ...findsTarget(201),
    'record guest-moved ct 201 home=pve1 to=pve2',
    'restart-migration 201 pve1>pve2',
  ],
  [
    'nothing is journaled if guests do not return',
    { guests, config: { return_guests: false } },
    ...findsTarget(101),
    'live-migration 101 pve1>pve2',
  ],
  [
    'a guest from another node keeps its home',
    { guests, journal: [visitor] },
    ...findsTarget(101),
    'record guest-moved vm 101 home=pve3 to=pve2',
    'live-migration 101 pve1>pve2',
  ],
  ['only a move sets the home', { guests, journal: [change('guest-stopped', 101, 'pve3')] }, ...migrates(101, 'pve2')],
  [
    'the policy restart begins with a shutdown',
    restart,
    ...findsTarget(101),
    'record guest-stopped vm 101 home=pve1',
    'halt 101 pve1>pve1',
  ],
  [
    'which keeps the home too',
    { ...restart, journal: [visitor] },
    ...findsTarget(101),
    'record guest-stopped vm 101 home=pve3',
    'halt 101 pve1>pve1',
  ],
  ['the policy shutdown needs no target', { ...shutdown, ...noTarget }, ...shutsDown(101)],
  [
    'a second request is not journaled again',
    { ...shutdown, journal: [change('guest-stopped', 101, 'pve1')] },
    ...passesGate(101),
    'shutdown 101 pve1>pve1',
  ],
  [
    'a guest that HA ignores keeps that record',
    { ...shutdown, journal: [change('ha-stopped', 101, 'pve1')] },
    ...passesGate(101),
    'shutdown 101 pve1>pve1',
  ],
  ['a record for another node is replaced', { ...shutdown, journal: [change('guest-stopped', 101, 'pve2')] }, ...shutsDown(101)],
  ['a record of another kind is replaced', { ...shutdown, journal: [change('guest-left', 101, 'pve1')] }, ...shutsDown(101)],
  [
    'the policy block pauses the run',
    { guests, policies: { 101: 'block' } },
    'once departure:101',
    'pause drain.refused: vm 101 prevents pve1 from being drained | the policy for this guest is set to "block" | migrate vm 101 manually or change its policy, then: proxroll resume',
  ],
  [
    'waits for work that a shutdown would interrupt',
    { ...shutdown, facts: { gate: () => ({ kind: 'wait', why: 'a backup runs', fix: 'wait' }) } },
    'once departure:101',
    'remember 101 blockingWork=vm 101: a backup runs',
  ],
  [
    'pauses if the gate refuses',
    { ...shutdown, facts: { gate: () => ({ kind: 'refuse', why: 'it has a vote', fix: 'move it' }) } },
    'once departure:101',
    'pause reboot.unsafe: vm 101 cannot be taken offline safely | it has a vote | move it; then: proxroll resume',
  ],
  ['a shutdown is admitted and announced first', { ...shutdown, isUnprepared: true }, ...prepares(101, 'begin-disruption 101')],
  ['so is the shutdown for a move', { ...restart, isUnprepared: true }, ...prepares(101, 'begin-disruption 101')],
  ['so is the restart of a container', { guests: [on('pve1', 201)], isUnprepared: true }, ...prepares(201, 'begin-disruption 201')],
  ['a live migration needs no hook or silence', { guests, isUnprepared: true }, ...prepares(101)],
  ['waits while Proxmox VE cannot be asked', { guests, facts: { migrationBlockers: () => 'not-now' } }, ...passesGate(101)],
  [
    'the next guest is considered once one has to wait',
    { guests: [...guests, on('pve1', 102)], ...onlyPve2, decided: ['departure:101'] },
    ...migrates(102, 'pve2'),
  ],
  [
    'waits for a target that is busy',
    {
      guests: [...guests, on('pve1', 102)],
      ...onlyPve2,
      journal: [operation('live-migration 102 pve1 pve2')],
      config: { limits: { moves_per_target: 1 } },
      ...polled(102),
    },
    ...findsTarget(101),
  ],

  ['notes when a guest first has no target', noTarget, ...passesGate(101), 'remember 101 blockedSinceMs=60000000'],
  ['waits for a target for a minute', { ...noTarget, attempts: { 101: { blockedSinceMs: monotonicNowMs - 59_999 } } }, ...passesGate(101)],
  [
    'then pauses',
    { ...noTarget, attempts: { 101: { blockedSinceMs: monotonicNowMs - 60_000 } } },
    ...passesGate(101),
    'pause drain.no-target: cannot move vm 101 off pve1: no other node can take it | pve2: it is offline; pve3: it is offline | free up capacity on another node, or allow proxroll to shut the guest down (guests.policy.101: shutdown), then: proxroll resume',
  ],
  [
    'a refusal by Proxmox VE counts as no target',
    { guests, ...onlyPve2, facts: { migrationBlockers: () => ({ pve2: ['no'] }) } },
    ...passesGate(101),
    'remember 101 blockedSinceMs=60000000',
  ],
  [
    'memory that is reserved for HA guests only delays the guest',
    { guests: [...guests, on('pve1', 102, { ...underHa, ...sized(40) })], ...onlyPve2, journal: [planned(['102 pve1 pve2'])] },
    ...passesGate(101),
  ],
  [
    'so does space that is reserved for another copy',
    {
      guests: [on('pve1', 101, withLocalDisks(60)), on('pve1', 102, withLocalDisks(60))],
      ...onlyPve2,
      policies: { 101: 'migrate-with-disks' },
      cluster: {
        storages: knownValue(
          ['pve1', 'pve2'].map((name) => storage(name, 'local-lvm', { capacity: { totalBytes: 100 * gib, freeBytes: 100 * gib } })),
        ),
      },
      journal: [operation('disk-migration 102 pve1 pve2')],
      ...polled(102),
    },
    ...passesGate(101),
  ],

  ['avoids a target that Proxmox VE refuses', { guests, facts: { migrationBlockers: () => ({ pve2: ['no'] }) } }, ...migrates(101, 'pve3')],
  [
    'uses the planned target',
    { guests, journal: [planned(['102 pve1 pve2', '101 pve3 pve2', '101 pve1 pve3'])] },
    ...migrates(101, 'pve3'),
  ],
  ['avoids a target that has failed', { guests, attempts: { 101: failed('live-migration pve2 x') } }, ...migrates(101, 'pve3')],
  ['unless it is the only one', { guests, ...onlyPve2, attempts: { 101: failed('live-migration pve2 x') } }, ...migrates(101, 'pve2')],
  ['accepts a target with an older QEMU', { guests, nodes: [withOlderQemu('pve2'), withOlderQemu('pve3')] }, ...migrates(101, 'pve2')],
]);

/** pve2 has room for one of the two guests, and only vm 101 may go to pve3 instead. */
const scarce = {
  guests: [on('pve1', 101, sized(30)), on('pve1', 102, { ...sized(20), configFacts: { volumes: [volume('scsi0', 'pair')] } })],
  nodes: [withMemory('pve3', 40)],
  cluster: {
    storages: knownValue([
      ...['pve1', 'pve2', 'pve3'].map((name) => storage(name, 'nfs')),
      ...['pve1', 'pve2'].map((name) => storage(name, 'pair', { shared: true })),
    ]),
  },
};
testDecisions([
  ['leaves room for a guest that has fewer targets', scarce, ...migrates(101, 'pve3')],
  ['but not for one that shuts down', { ...scarce, policies: { 102: 'shutdown' } }, ...migrates(101, 'pve2')],
]);

const inTheWay = (vmid: number, overrides: Parameters<typeof on>[2] = {}): Given => ({
  guests: [...guests, on('pve2', vmid, overrides)],
  journal: [planned([`${vmid} pve2 pve3`])],
});
const besides = (words: string, other: Parameters<typeof on>[2] = {}): Given => ({
  guests: [...guests, on('pve2', 111), on('pve1', 102, other)],
  journal: [planned(['111 pve2 pve3']), operation(words)],
});

testDecisions([
  [
    'a planned move frees capacity first',
    inTheWay(111),
    ...passesGate(111),
    'record guest-moved vm 111 home=pve2 to=pve3 onBehalfOf=pve1',
    'live-migration 111 pve2>pve3',
  ],
  [
    'a container restarts for it',
    inTheWay(211),
    ...passesGate(211),
    'record guest-moved ct 211 home=pve2 to=pve3 onBehalfOf=pve1',
    'restart-migration 211 pve2>pve3',
  ],
  ['it waits while Proxmox VE cannot be asked', { ...inTheWay(111), facts: { migrationBlockers: () => 'not-now' } }, ...passesGate(111)],
  ['it is prepared first', { ...inTheWay(111), isUnprepared: true }, ...prepares(111)],
  [
    'it is skipped if Proxmox VE refuses it',
    { ...inTheWay(111), facts: { migrationBlockers: () => ({ pve3: ['a', 'b'] }) } },
    ...passesGate(111),
    'remember 111 outcome={kind:skipped,why:a; b}',
  ],
  [
    'it waits for a busy target',
    { ...besides('live-migration 102 pve1 pve3'), config: { limits: { moves_per_target: 1 } }, ...polled(102) },
    'wait: still on pve1: vm 101, vm 102',
  ],
]);

const serving = (vmid: number): Given => ({ ...inTheWay(vmid), guests: [on('pve2', vmid, nas), on('pve3', 103, onNas)] });
const capacityMoves: readonly (readonly [title: string, given: Given, isReady: boolean])[] = [
  ['while another guest moves', besides('live-migration 102 pve1 pve3'), true],
  ['if that guest takes the memory', besides('live-migration 102 pve1 pve3', sized(40)), false],
  ['if it is under way', besides('live-migration 111 pve2 pve3'), false],
  ['if it has failed', { ...inTheWay(111), attempts: { 111: failed('live-migration pve3 x') } }, false],
  ['if it was skipped', { ...inTheWay(111), attempts: { 111: { outcome: { kind: 'skipped', why: 'no' } } } }, false],
  ['if the policy has changed', { ...inTheWay(111), policies: { 111: 'restart' } }, false],
  ['if the target is offline', { ...inTheWay(111), ...onlyPve2 }, false],
  ['if the target has been removed', { ...inTheWay(111), journal: [planned(['111 pve2 pve4'])] }, false],
  ['if the guest has been deleted', { ...inTheWay(111), guests }, false],
  ['to a node in HA maintenance', { ...inTheWay(111), cluster: { ha: haWith([], { pve3: inMaintenance }) } }, true],
  ['to a node with an older QEMU', { ...inTheWay(111), nodes: [withOlderQemu('pve3')] }, true],
  ['of a VM that serves storage', serving(111), true],
  ['of a container that serves storage', serving(211), false],
];
for (const [title, given, isReady] of capacityMoves)
  test(`a move that frees capacity is ${isReady ? 'ready' : 'left out'} ${title}`, () =>
    assert.equal(listReadyCapacityMoves('pve1', buildDrainSituation(given)).length, isReady ? 1 : 0));

const needsNewQemu = {
  guests: [on('pve1', 101, { configFacts: { machine: 'pc-q35-10.0' } })],
  attempts: { 101: { blockedSinceMs: 0 } },
};
const silent = (name: string) => node(name, { online: false, host: { answered: false, code: 'unreachable', why: 'no route' } });

for (const [what, nodes, remedy] of [
  [
    'all nodes that answer are too old',
    [withOlderQemu('pve2'), silent('pve3')],
    /^give another node the same pve-manager and QEMU as pve1, /,
  ],
  ['only one node is too old', [withOlderQemu('pve2'), withMemory('pve3', 1)], /^free up capacity on another node, /],
  ['no node answers', [silent('pve2'), silent('pve3')], /^free up capacity on another node, /],
] as const)
  test(`the pause for a guest without a target fits the cause if ${what}`, () => {
    const { actions } = decideGuestActions({ goal: 'off-node', step: drainStep }, buildDrainSituation({ ...needsNewQemu, nodes }));
    const [pause] = actions.flatMap((action) => (action.kind === 'remember' ? (action.update.pause ?? []) : []));
    assert.match(String(pause?.reason.advice ?? ''), remedy);
  });

const ignoredByHa = (home: string) => ({
  ...shutdown,
  journal: [change('ha-stopped', 101, home, { requested: 'started', keepsRunning: true })],
});

testDecisions([
  [
    'a guest that HA only ignored so far is journaled as stopped',
    ignoredByHa('pve1'),
    ...passesGate(101),
    'record ha-stopped vm 101 home=pve1 requested=started',
    'shutdown 101 pve1>pve1',
  ],
  ['such a record for another node is replaced', ignoredByHa('pve2'), ...shutsDown(101)],
]);
