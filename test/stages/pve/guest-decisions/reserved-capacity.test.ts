import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Plan } from '../../../../src/model/plan/plan.ts';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import { gib } from '../../../../src/model/text/format.ts';
import {
  getMemoryReservedForHaMoves,
  getMemoryReservedForMoves,
  getStorageReservedForMoves,
  listCapacityObstaclesToGuestReturn,
  listPendingMovesToFreeCapacity,
} from '../../../../src/stages/pve/guest-decisions/reserved-capacity.ts';
import { guest, service } from '../../../builders/cluster.ts';
import {
  buildDrainSituation,
  change,
  haWith,
  maintenanceOf,
  on,
  operation,
  planned,
  sized,
  stopped,
  underHa,
  withLocalDisks,
  withMemory,
  withOlderQemu,
  type Given,
} from './drain/drain-table.ts';

const small = guest(111, { node: 'pve1' });
const plan = {
  nodePlans: [{ node: 'pve2', out: [{ vmid: 111, title: 'vm 111 (small)', from: 'pve1', to: 'pve3', bytes: 1 }] }],
} as unknown as Plan;

const asked = (...refused: readonly number[]) =>
  listPendingMovesToFreeCapacity('pve2', [small], { plan }, (vmid) => refused.includes(vmid)).map(({ guest: { vmid } }) => vmid);

test('lists a planned move that frees capacity', () => assert.deepEqual(asked(), [111]));

test('skips a guest whose move has failed', () => assert.deepEqual(asked(111), []));

test('skips a guest that is not where the plan expects it', () =>
  assert.deepEqual(
    listPendingMovesToFreeCapacity('pve2', [guest(111, { node: 'pve3' })], { plan }, () => false),
    [],
  ));

const haGuests = [on('pve1', 101, underHa), on('pve1', 102, { ...underHa, ...sized(8) })];
const bothPlanned = { journal: [planned(['101 pve1 pve2', '102 pve1 pve2'])] };
const unreadable = { cluster: { guests: unknownValue('no answer') } };
const reservedForHa: readonly (readonly [title: string, given: Given, gibByNode: Readonly<Record<string, number>>])[] = [
  ['their planned targets', { guests: haGuests, ...bothPlanned }, { pve2: 12 }],
  [
    'the targets that the HA manager has chosen',
    { guests: haGuests, ...bothPlanned, cluster: { ha: haWith([service('vm:102', 'pve1', { target: 'pve3' })]) } },
    { pve2: 4, pve3: 8 },
  ],
  ['nothing without a target', { guests: haGuests }, {}],
  [
    'nothing for stopped guests and guests without HA',
    { guests: [on('pve1', 101, { ...underHa, ...stopped }), on('pve1', 102)], ...bothPlanned },
    {},
  ],
  [
    'nothing for other nodes',
    { guests: [on('pve2', 101, underHa)], cluster: { ha: haWith([service('vm:101', 'pve2', { target: 'pve3' })]) } },
    {},
  ],
  ['nothing if the guests are unknown', { guests: haGuests, ...bothPlanned, ...unreadable }, {}],
  ['nothing if HA is not in use', { guests: haGuests, ...bothPlanned, cluster: { ha: knownValue({ kind: 'unused' }) } }, {}],
  ['nothing if the plan leaves the node out', { guests: haGuests, journal: [planned(['101 pve1 pve2'], [], 'pve3')] }, {}],
  ['nothing if HA is unknown', { guests: haGuests, ...bothPlanned, cluster: { ha: unknownValue('no answer') } }, {}],
];

function inGib(bytes: Readonly<Record<string, number>>): Readonly<Record<string, number>> {
  return Object.fromEntries(Object.entries(bytes).map(([name, size]) => [name, size / gib]));
}

for (const [title, given, expected] of reservedForHa)
  test(`HA guests reserve ${title}`, () => {
    const { cachedCluster, run } = buildDrainSituation(given);
    assert.deepEqual(inGib(getMemoryReservedForHaMoves('pve1', cachedCluster, run)), expected);
  });

const operating = (words: string, name = 'pve1'): Given => ({
  guests: [on('pve3', 100, sized(1)), on(name, 101, withLocalDisks(10))],
  journal: [operation(words)],
});
const reservedForMoves: readonly (readonly [title: string, given: Given, memory: object, disks: object])[] = [
  ['a migration', operating('disk-migration 101 pve1 pve2'), { pve2: 4 }, { 'pve2/local-lvm': 10 }],
  ['a migration whose disks have arrived', operating('disk-migration 101 pve1 pve2', 'pve2'), { pve2: 4 }, {}],
  ['a start', operating('start 101 pve1'), { pve1: 4 }, {}],
  ['a shutdown', operating('shutdown 101 pve1'), {}, {}],
  ['a deleted guest', operating('disk-migration 102 pve1 pve2'), {}, {}],
  ['an unknown guest', { ...operating('disk-migration 101 pve1 pve2'), ...unreadable }, {}, {}],
];
for (const [title, given, memory, disks] of reservedForMoves)
  test(`the reservation for ${title}`, () => {
    const { cachedCluster, run } = buildDrainSituation(given);
    assert.deepEqual(inGib(getMemoryReservedForMoves(run.guests, cachedCluster)), memory);
    assert.deepEqual(inGib(getStorageReservedForMoves(run.guests, cachedCluster)), disks);
  });

const returning = on('pve2', 101);
const full = { nodes: [withMemory('pve1', 8)], guests: [returning, on('pve1', 102)] };
const roomy = { guests: full.guests };
const left102 = operation('live-migration 102 pve1 pve2', 'arrived');
const returns: readonly (readonly [title: string, given: Given, fits: boolean])[] = [
  ['a full node with a new guest', full, false],
  ['a full node that is empty', { ...full, guests: [returning] }, true],
  ['a full node whose new guest is stopped', { ...full, guests: [returning, on('pve1', 102, stopped)] }, true],
  ['a full node with a guest from the plan', { ...full, journal: [planned([], [{ vmid: 102 }])] }, true],
  ['a full node with a guest from the plan of another node', { ...full, journal: [planned([], [{ vmid: 102 }], 'pve3')] }, false],
  [
    'a full node with a guest that has returned',
    { ...full, journal: [maintenanceOf('pve1'), change('guest-moved', 103, 'pve3'), change('guest-moved', 102, 'pve1'), left102] },
    true,
  ],
  [
    'a full node with a guest that came from elsewhere',
    { ...full, journal: [operation('live-migration 102 pve3 pve1', 'arrived')] },
    false,
  ],
  ['a full node with a visitor', { ...full, journal: [maintenanceOf('pve1'), change('guest-moved', 102, 'pve3'), left102] }, false],
  ['a node with room', roomy, true],
  [
    'a node with room that another guest is taking',
    { guests: [...full.guests, on('pve3', 103, sized(40))], journal: [operation('live-migration 103 pve3 pve1')] },
    false,
  ],
  ['a node in HA maintenance', { ...roomy, cluster: { ha: haWith([]) } }, true],
  ['a node with an older QEMU', { ...roomy, nodes: [withOlderQemu('pve1')] }, true],
  ['a node with receive_guests: false', { ...roomy, config: { nodes: { pve1: { receive_guests: false } } } }, true],
];
for (const [title, given, fits] of returns)
  test(`a returning guest ${fits ? 'fits' : 'does not fit'} on ${title}`, () => {
    const situation = buildDrainSituation(given);
    assert.equal(listCapacityObstaclesToGuestReturn(returning, 'pve1', situation.cachedCluster, situation).length, fits ? 0 : 1);
  });
