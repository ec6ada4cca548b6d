import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  listFailedGuestStarts,
  decideAfterReturnFailure,
  type ReturnFailure,
  type ReturnFailureAction,
} from '../../../../src/stages/pve/migration/return-failures.ts';
import type { GuestMove } from '../../../../src/engine/journal/run-state.ts';

const attempts = 2;
const closed = 'ssh: connect to host 192.0.2.13 port 22: No route to host';

const cases: readonly [obligation: string, refusal: Partial<ReturnFailure> & Pick<ReturnFailure, 'how'>, next: ReturnFailureAction][] = [
  ['a guest that does not start must be tried at once', { how: 'start' }, 'at-once'],
  ['a guest whose disks may come later must be tried later', { how: 'start', times: 2 }, 'later'],
  ['a guest that never starts must be named in the end', { how: 'start', times: 7 }, 'stays'],
  ['a guest that went down on its way must not be passed over', { how: 'start', times: 2, wasMoved: true }, 'lost'],
  ['a container must not be shut down twice for its way home', { how: 'restart-migration' }, 'stays'],
  ['a container whose home did not answer must be asked later', { how: 'restart-migration', why: closed }, 'later'],
  ['a VM that would not shut down must not be asked again', { how: 'halt' }, 'stays'],
  ['a VM that could not be moved while down must be started', { how: 'offline-migration' }, 'start-here'],
  ['a live migration that failed must be asked for later', { how: 'live-migration' }, 'later'],
  ['an errand that never began must be begun at once', { how: 'halt', begun: false }, 'at-once'],
];
for (const [obligation, refusal, next] of cases)
  test(obligation, () =>
    assert.equal(decideAfterReturnFailure({ begun: true, why: 'x', times: 1, wasMoved: false, ...refusal }, attempts), next),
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
  listFailedGuestStarts({ guests: trips.map((trip) => ({ ...start, ...trip })) }, 'pve2', new Map([[102, why]])).map(({ title }) => title);

test('a guest that its patched node refuses to start must be told', () => {
  assert.deepEqual(titles([{}]), ['vm 102 (db)']);
  assert.deepEqual(titles([{}, { from: 'pve3', to: 'pve3', end: 'arrived' }]), ['vm 102 (db)'], 'it runs where it was meanwhile');
});

test('what says nothing of the packages must not stop a run', () => {
  assert.deepEqual(titles([{}, { end: 'arrived' }]), [], 'it has started since');
  assert.deepEqual(titles([{ begun: false }]), [], 'its tool never ran');
  assert.deepEqual(titles([{ how: 'live-migration', to: 'pve3' }]), [], 'it did not come home');
  assert.deepEqual(titles([{}], "volume 'local:iso/debian-13.iso' does not exist"), [], 'its own CD image is gone');
});
