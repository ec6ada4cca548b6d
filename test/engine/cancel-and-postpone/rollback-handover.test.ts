import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestMove, RunState } from '../../../src/engine/journal/run-state.ts';
import {
  listBaselinesToHandOver,
  listChangesToHandOver,
  listChangesToRevertAtHandover,
} from '../../../src/engine/cancel-and-postpone/rollback-handover.ts';
import type { TemporaryChange } from '../../../src/model/run/temporary-change.ts';

const guest = { vmid: 102, guest: 'qemu', title: 'vm 102 (db)', home: 'pve2' } as const;
const maintenance = { kind: 'ha-maintenance', node: 'pve2' } as const;
const moved = { kind: 'guest-moved', ...guest, to: 'pve3' } as const;
const trial = { kind: 'kernel-trial', node: 'pve2', bootId: 'a', by: 'grub', kernel: '2-pve', before: '1-pve' } as const;

function listKinds(
  temporaryChanges: readonly TemporaryChange[],
  kind: 'kernel' | 'package' = 'kernel',
  last?: Partial<GuestMove>,
): readonly string[] {
  // Only the guest's own last operation counts.
  const moves = [
    { vmid: 102, how: 'halt' },
    { vmid: 102, end: 'stayed' },
    { vmid: 102, ...last },
    { vmid: 103, end: 'stayed' },
  ];
  const guests = last === undefined ? [] : moves.map((move) => ({ how: 'live-migration', end: 'arrived', ...move }) as GuestMove);
  return listChangesToHandOver({ temporaryChanges, guests }, { node: 'pve2', kind }).map((change) => change.kind);
}

test('hands over what keeps the node out of service', () => {
  assert.deepEqual(
    listKinds([maintenance, { kind: 'noout', node: 'pve2' }, moved, trial, { kind: 'proxlb', node: 'pve2' }], 'kernel', {}),
    ['ha-maintenance', 'noout', 'guest-moved', 'kernel-trial'],
  );
});

test('keeps the changes of other nodes, and the trial boot for a package', () => {
  assert.deepEqual(listKinds([{ ...maintenance, node: 'pve3' }, { ...moved, home: 'pve3', onBehalfOf: 'pve1' }, trial], 'package'), []);
});

test('keeps a guest that may not be running', () => {
  for (const last of [{ end: 'under-way' }, { end: 'stayed' }, { how: 'halt' }, { how: 'offline-migration' }] as const)
    assert.deepEqual(listKinds([moved], 'kernel', last), []);
  assert.deepEqual(listKinds([maintenance, { kind: 'ha-stopped', ...guest, requested: 'started' }]), []);
});

test('hands over the blocked LRM, a guest that HA has moved, and one that was moved for this node', () => {
  const changes = [
    { kind: 'lrm-blocked', node: 'pve2' },
    { kind: 'ha-moved', ...guest },
    { ...moved, home: 'pve3', onBehalfOf: 'pve2' },
  ] as const;
  assert.deepEqual(listKinds(changes), ['lrm-blocked', 'ha-moved', 'guest-moved']);
  assert.deepEqual(listKinds(changes, 'kernel', { end: 'stayed' }), ['lrm-blocked']);
});

test('keeps the flag, trial and guests of another node, and a guest that was asked to shut down', () => {
  const other = { ...guest, home: 'pve3' };
  const changes = [
    { kind: 'noout', node: 'pve3' },
    { ...trial, node: 'pve3' },
    { kind: 'ha-moved', ...other },
    { ...moved, askedAtMs: 1 },
  ] as const;
  assert.deepEqual(listKinds(changes), []);
  assert.deepEqual(listKinds([maintenance, { kind: 'ha-stopped', ...other, requested: 'started' }]), ['ha-maintenance']);
});

test('hands over a stopped guest that has failed to start on the node', () => {
  const stopped = { kind: 'guest-stopped', ...guest } as const;
  const failedStart = { how: 'start', end: 'stayed', from: 'pve2' } as const;
  assert.deepEqual(listKinds([stopped], 'kernel', failedStart), ['guest-stopped']);
  assert.deepEqual(
    listKinds(
      [
        { ...stopped, home: 'pve3' },
        { ...stopped, onBehalfOf: 'nas' },
      ],
      'kernel',
      failedStart,
    ),
    [],
  );
  assert.deepEqual(listKinds([stopped]), []);
  for (const other of [{ how: 'halt' }, { end: 'under-way' }, { from: 'pve3' }] as const)
    assert.deepEqual(listKinds([stopped], 'kernel', { ...failedStart, ...other }), []);
});

test('hands over a guest of the node that was moved to make room for the guests of another', () => {
  assert.deepEqual(listKinds([{ ...moved, onBehalfOf: 'pve1' }]), ['guest-moved']);
});

test('hands over a guest that could not migrate home, unless that has taken it down or may do so', () => {
  const failedReturn = { end: 'stayed', from: 'pve3', to: 'pve2' } as const;
  assert.deepEqual(listKinds([moved], 'kernel', failedReturn), ['guest-moved']);
  for (const other of [{ down: true }, { mayStop: true }, { how: 'start' }, { from: 'pve2', to: 'pve3' }] as const)
    assert.deepEqual(listKinds([moved], 'kernel', { ...failedReturn, ...other }), []);
});

test('hands over the guests that were shut down or left for the reboot, and then the HA maintenance too', () => {
  const shutdown = { how: 'shutdown', from: 'pve2' } as const;
  const suspended = { kind: 'ha-stopped', ...guest, requested: 'started' } as const;
  assert.deepEqual(listKinds([{ kind: 'guest-stopped', ...guest }], 'kernel', shutdown), ['guest-stopped']);
  assert.deepEqual(listKinds([{ kind: 'guest-left', ...guest }]), ['guest-left']);
  assert.deepEqual(listKinds([maintenance, suspended], 'kernel', shutdown), ['ha-maintenance', 'ha-stopped']);
  assert.deepEqual(listKinds([maintenance, suspended], 'kernel', { ...shutdown, end: 'stayed' }), []);
});

test('the replaced run itself reverts what does not keep the node out of service', () => {
  const others = [
    { kind: 'noout', node: 'pve3' },
    { kind: 'guest-left', ...guest, home: 'pve3' },
  ] as const;
  const run = { temporaryChanges: [maintenance, ...others], guests: [] };
  assert.deepEqual(listChangesToRevertAtHandover(run, { node: 'pve2', kind: 'package' }), others);
});

test('a moved guest that the run has given up starting on the node becomes a stopped guest of that node', () => {
  const visitor = { ...moved, home: 'pve1', to: 'pve2', uid: 'db-1' } as const;
  const elsewhere = { ...moved, vmid: 103, home: 'pve1' } as const;
  const guests = [
    { vmid: 102, how: 'start', end: 'stayed', from: 'pve2' },
    { vmid: 103, how: 'start', end: 'stayed', from: 'pve3' },
  ] as GuestMove[];
  const rollback = { node: 'pve2', kind: 'package' } as const;
  const pausedFor = (code: 'guest.lost' | 'asked') => ({
    temporaryChanges: [maintenance, visitor, elsewhere],
    guests,
    paused: { code } as NonNullable<RunState['paused']>,
  });
  assert.deepEqual(listChangesToHandOver(pausedFor('guest.lost'), rollback), [
    maintenance,
    { kind: 'guest-stopped', vmid: 102, guest: 'qemu', title: 'vm 102 (db)', home: 'pve2', uid: 'db-1' },
  ]);
  assert.deepEqual(listChangesToRevertAtHandover(pausedFor('guest.lost'), rollback), [elsewhere]);
  assert.deepEqual(listChangesToHandOver(pausedFor('asked'), rollback), [maintenance]);
});

test('hands over what worked in the guests that the rollback has to bring back', () => {
  const probed = (vmid: number) => ({ vmid, kind: 'qemu', title: `vm ${vmid}`, probes: ['guest-agent'] }) as const;
  const baselines = [
    { turn: 'pve3', guests: [{ ...probed(102), probes: [] }] },
    { turn: 'pve2', guests: [probed(102), probed(103)] },
  ];
  assert.deepEqual(listBaselinesToHandOver({ baselines }, [maintenance, moved], { node: 'pve2' }), [probed(102)]);
  assert.deepEqual(listBaselinesToHandOver({ baselines }, [maintenance], { node: 'pve2', haLocations: { 103: 'pve1' } }), [probed(103)]);
});
