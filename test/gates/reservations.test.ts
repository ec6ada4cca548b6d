import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listReservedWork, type PausedRunFacts } from '../../src/gates/reservations.ts';
import { wholeRunSubject } from '../../src/model/run/hook.ts';
import type { ReservedWork } from '../../src/model/run/reservation.ts';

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

const cases: readonly (readonly [string, Partial<PausedRunFacts>, Partial<ReservedWork>])[] = [
  ['nothing while it only waits for its window', { waitsForWindow: true }, { hasNodeWork: false }],
  ['no node if it patches none', { patchesNodes: false }, { hasNodeWork: false }],
  ['the nodes, but not the guest, while that is away', { waitsForWindow: true, temporaryChanges: [moved] }, {}],
  ['a moved guest that may still shut down', { temporaryChanges: [{ ...moved, askedAtMs: 1 }] }, { vmids: [101] }],
  ['a guest that it has stopped', { temporaryChanges: [{ kind: 'guest-stopped', ...guest }] }, { vmids: [101] }],
  ['guests that move or have failed', { movingVmids: [102], pause: { code: 'guest.lost', guestsDown: [103] } }, { vmids: [102, 103] }],
  ['machines in mid-turn', { patchesNodes: false, openTurns: ['ct 110 (dns)', 'nas'] }, { vmids: [110], machines: ['nas'] }],
  ['a drained node', { targetNode: 'pve1' }, { nodes: ['pve1'] }],
  ['an unverified node', { unverifiedNodes: ['pve3'] }, { nodes: ['pve3'] }],
  ['only the suspects that it has changed', { pause: { code: 'check.blocked', suspects: ['pve1', 'pve2'] } }, { nodes: ['pve2'] }],
  ['all changed nodes for a fault that names none', { pause: { code: 'node.kernel-error' } }, { nodes: ['pve2', 'pve3'] }],
  ['everything on request', { isPausedByPerson: true }, { isEverything: true }],
  ['everything after repeated kills', { pause: { code: 'service.killed' } }, { isEverything: true }],
];

for (const [what, facts, expected] of cases)
  test(`a paused run reserves ${what}`, () => assert.deepEqual(listReservedWork({ ...run, ...facts }), { ...nodeWork, ...expected }));

test('a paused run reserves everything while a hook of the whole run is open', () => {
  assert.equal(listReservedWork({ ...run, temporaryChanges: [{ kind: 'hook', node: 'pve1', call }] }).isEverything, true);
});
