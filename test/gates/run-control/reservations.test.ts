import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  findDependentReservation,
  findMachineReservation,
  isFindingReserved,
  listReservedWork,
  toReservedSkip,
  type PausedRunFacts,
} from '../../../src/gates/run-control/reservations.ts';
import { wholeRunSubject } from '../../../src/model/hooks/hook.ts';
import type { Reservation, ReservedWork } from '../../../src/model/run/reservation.ts';
import { clusterState, guest as buildGuest, node } from '../../builders/cluster.ts';
import { buildMachineStep } from '../../builders/plans.ts';

const run: PausedRunFacts = {
  pause: { code: 'check.blocked' },
  isPausedByPerson: false,
  waitsForWindow: false,
  patchesNodes: true,
  targetNode: undefined,
  changedNodes: ['pve2', 'pve3'],
  unverifiedNodes: [],
  openTurns: [],
  movingVmids: [],
  temporaryChanges: [],
};
const nodeWork: ReservedWork = { isEverything: false, hasNodeWork: true, nodes: [], vmids: [], machines: [] };
const guest = { vmid: 101, guest: 'qemu', title: 'vm 101 (web)', home: 'pve2' } as const;
const moved = { kind: 'guest-moved', ...guest, to: 'pve3' } as const;
const call = { hook: 'wake', phase: 'after', subject: wholeRunSubject, command: ['true'], timeoutMs: 1 } as const;

function openHook(kind: 'node' | 'machine', title: string): PausedRunFacts['temporaryChanges'][number] {
  return { kind: 'hook', node: 'pve1', call: { ...call, subject: { kind, title, name: title, turn: title } } };
}

const cases: readonly (readonly [string, Partial<PausedRunFacts>, Partial<ReservedWork>])[] = [
  ['nothing while it only waits for its window', { waitsForWindow: true }, { hasNodeWork: false }],
  ['no node if it patches none', { patchesNodes: false }, { hasNodeWork: false }],
  ['the nodes, but not the guest, while that is away', { waitsForWindow: true, temporaryChanges: [moved] }, {}],
  ['a moved guest that may still shut down', { temporaryChanges: [{ ...moved, askedAtMs: 1 }] }, { vmids: [101] }],
  ['a guest that it has stopped', { temporaryChanges: [{ kind: 'guest-stopped', ...guest }] }, { vmids: [101] }],
  ['guests that move or have failed', { movingVmids: [102], pause: { code: 'guest.lost', guestsDown: [103] } }, { vmids: [102, 103] }],
  [
    'machines in mid-turn',
    { patchesNodes: false, openTurns: [{ machine: 'ct 110 (dns)', vmid: 110 }, { machine: 'nas' }] },
    { vmids: [110], machines: ['nas'] },
  ],
  ['a drained node', { targetNode: 'pve1' }, { nodes: ['pve1'] }],
  ['an unverified node', { unverifiedNodes: ['pve3'] }, { nodes: ['pve3'] }],
  ['only the suspects that it has changed', { pause: { code: 'check.blocked', suspects: ['pve1', 'pve2'] } }, { nodes: ['pve2'] }],
  ['all changed nodes for a fault that names none', { pause: { code: 'node.kernel-error' } }, { nodes: ['pve2', 'pve3'] }],
  ['all changed nodes after a failed canary', { pause: { code: 'canary.failed' } }, { nodes: ['pve2', 'pve3'] }],
  ['all changed nodes after a failed return', { pause: { code: 'return.failed' } }, { nodes: ['pve2', 'pve3'] }],
  [
    'no machine for a flag or a move by HA',
    {
      temporaryChanges: [
        { kind: 'noout', node: 'pve2' },
        { kind: 'ha-moved', ...guest },
      ],
    },
    {},
  ],
  [
    'a machine with an open hook, unless it is a node',
    { temporaryChanges: [openHook('node', 'pve2'), openHook('machine', 'nas')] },
    { machines: ['nas'] },
  ],
  [
    'a guest that it has taken out of HA',
    {
      temporaryChanges: [
        {
          kind: 'ha-ignored',
          machine: guest.title,
          sid: 'vm:101',
          back: { ...buildMachineStep('guests:ha-on'), guest: { kind: 'qemu', vmid: 101 } },
        },
      ],
    },
    { vmids: [101] },
  ],
  ['everything on request', { isPausedByPerson: true }, { isEverything: true }],
  ['everything after repeated kills', { pause: { code: 'service.killed' } }, { isEverything: true }],
];

for (const [what, facts, expected] of cases)
  test(`a paused run reserves ${what}`, () => assert.deepEqual(listReservedWork({ ...run, ...facts }), { ...nodeWork, ...expected }));

test('a paused run reserves everything while a hook of the whole run is open', () => {
  assert.equal(listReservedWork({ ...run, temporaryChanges: [{ kind: 'hook', node: 'pve1', call }] }).isEverything, true);
});

const [web, db, mail] = [buildGuest(101), buildGuest(102, { name: 'db', node: 'pve2' }), buildGuest(103, { node: 'pve3' })];
const reserve = (work: Partial<ReservedWork> = {}): Reservation => ({
  run: '20260301-0400-0a84',
  waitsFor: 'operator',
  ...nodeWork,
  ...work,
});

for (const [what, server, work, expected] of [
  ['itself', {}, { vmids: [101] }, true],
  ['its node', {}, { nodes: ['pve1'] }, true],
  ['the node that serves its disks', { node: 'pve2' }, { nodes: ['pve2', 'pve3'] }, true],
  ['the guest that serves its disks', { vmid: 102 }, { vmids: [102] }, true],
  ['another node', { node: 'pve2' }, { nodes: ['pve3'] }, false],
  ['another guest', { vmid: 102 }, { vmids: [103] }, false],
] as const)
  test(`a guest ${expected ? 'waits' : 'does not wait'} for a reservation of ${what}`, () => {
    const cluster = {
      ...clusterState(),
      storageServers: { nfs: 'files.example.org' },
      serverLocations: [{ server: 'files.example.org', addresses: [], ...server }],
    };
    assert.equal(findMachineReservation({ title: 'vm 101', guest: web }, [reserve(work)], cluster) !== undefined, expected);
  });

test('another machine is reserved by its title, and its skip is no problem', () => {
  const reserved = reserve({ machines: ['nas'] });
  assert.equal(findMachineReservation({ title: 'nas' }, [reserve(), reserved], clusterState()), reserved);
  const { why, isExpected, isReserved } = toReservedSkip(reserved);
  assert.match(why, /^it waits for .*20260301-0400-0a84/);
  assert.deepEqual([isExpected, isReserved], [true, true]);
});

test('a reserved node needs every vote, and a reserved guest its disks', () => {
  const reservations = [reserve({ vmids: [102] }), reserve({ nodes: ['pve3'] })];
  assert.equal(findDependentReservation({ guestsWithDisks: [], isVoting: true }, reservations), reservations[1]);
  assert.equal(findDependentReservation({ guestsWithDisks: [db, mail], isVoting: false }, reservations), reservations[0]);
  assert.equal(findDependentReservation({ guestsWithDisks: [web], isVoting: false }, reservations), undefined);
});

for (const [check, subject, expected] of [
  ['ssh', 'pve3', true],
  ['ssh', 'pve1', false],
  ['quorum', 'pve3', false],
  ['online', 'pve3', false],
  ['online', 'pve2', true],
  ['guest-state', 'vm 102 (db)', true],
  ['guest-state', 'vm 101 (web)', false],
  ['ha', 'vm:102', true],
  ['ha', 'vm:102, vm:103', false],
] as const)
  test(`the finding ${check} of ${subject} is ${expected ? 'left' : 'not left'} to a run that reserves pve2 and the silent pve3`, () => {
    const nodes = [node('pve1'), node('pve2'), node('pve3', { host: { answered: false, code: 'unreachable', why: 'no route' } })];
    const finding = { check, subject, severity: 'blocker', headline: '', evidence: '', advice: '' } as const;
    assert.equal(
      isFindingReserved(finding, [reserve(), reserve({ nodes: ['pve2', 'pve3'] })], clusterState({ nodes, guests: [web, db, mail] })),
      expected,
    );
  });
