import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  chooseActionAfterFailedGuestReturn,
  type GuestReturnFailure,
  type GuestReturnFailureAction,
} from '../../../../src/stages/pve/guest-decisions/after-return-operation.ts';
import { listFailedGuestStarts } from '../../../../src/stages/pve/guest-decisions/return-report.ts';
import type { GuestMove } from '../../../../src/engine/journal/run-state.ts';

const attempts = 2;
const closed = 'ssh: connect to host 192.0.2.13 port 22: No route to host';

const cases: readonly [
  title: string,
  refusal: Partial<GuestReturnFailure> & Pick<GuestReturnFailure, 'how'>,
  next: GuestReturnFailureAction,
][] = [
  ['retries a failed start at once', { how: 'start' }, 'at-once'],
  ['retries a start later, because the disks may not be available yet', { how: 'start', failures: 2 }, 'later'],
  ['gives up on a guest that never starts', { how: 'start', failures: 7 }, 'stays'],
  ['treats a moved guest that does not start as lost', { how: 'start', failures: 2, wasMoved: true }, 'lost'],
  ['does not shut a container down twice to move it home', { how: 'restart-migration' }, 'stays'],
  ['retries a container later if its home node was unreachable', { how: 'restart-migration', why: closed }, 'later'],
  ['does not retry a VM that failed to shut down', { how: 'halt' }, 'stays'],
  ['starts a VM where it is if its offline migration fails', { how: 'offline-migration' }, 'start-here'],
  ['retries a failed live migration later', { how: 'live-migration' }, 'later'],
  ['retries an operation at once if its command never ran', { how: 'halt', begun: false }, 'at-once'],
];
for (const [title, refusal, next] of cases)
  test(title, () =>
    assert.equal(chooseActionAfterFailedGuestReturn({ begun: true, why: 'x', failures: 1, wasMoved: false, ...refusal }, attempts), next),
  );

const start: GuestMove = {
  vmid: 102,
  kind: 'qemu',
  title: 'vm 102 (db)',
  from: 'pve2',
  to: 'pve2',
  how: 'start',
  startedAtMs: 0,
  attempt: 2,
  end: 'stayed',
};
const titles = (trips: readonly Partial<GuestMove>[], why = 'start failed') =>
  listFailedGuestStarts(
    { guests: trips.map((trip) => ({ ...start, ...trip })) },
    'pve2',
    new Map([[102, { failures: [], retryAtMs: 0, outcome: { kind: 'skipped', why } }]]),
  ).map(({ title }) => title);

test('reports a guest that fails to start on its patched node', () => {
  assert.deepEqual(titles([{}]), ['vm 102 (db)']);
  assert.deepEqual(titles([{}, { from: 'pve3', to: 'pve3', end: 'arrived' }]), ['vm 102 (db)'], 'it runs where it was meanwhile');
});

test('ignores failures that are unrelated to the new packages', () => {
  assert.deepEqual(titles([{}, { end: 'arrived' }]), [], 'it has started since');
  assert.deepEqual(titles([{ begun: false }]), [], 'its tool never ran');
  assert.deepEqual(titles([{ how: 'live-migration', to: 'pve3' }]), [], 'it did not come home');
  assert.deepEqual(titles([{}], "volume 'local:iso/debian-13.iso' does not exist"), [], 'its own CD image is gone');
});
