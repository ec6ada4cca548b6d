import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestMove } from '../../../../../src/engine/journal/run-state.ts';
import { isUpdateInDoubt } from '../../../../../src/stages/pve/rollout/failures/update-doubt.ts';

const nodesDone = [{ machine: 'pve3', packages: 1, rebooted: false, left: [], atMs: 10 }];
const db = { vmid: 102, kind: 'qemu', title: 'vm 102', from: 'pve2', how: 'live-migration', attempt: 1, end: 'stayed' } as const;
const refuse = (to: string, more: Partial<GuestMove> = {}): GuestMove => ({
  ...db,
  to,
  startedAtMs: 10,
  targetError: `04:01 [${to}] no avx`,
  ...more,
});

const cases: readonly (readonly [string, readonly GuestMove[], boolean])[] = [
  ['only on the patched node', [refuse('pve3')], true],
  ['before that node was patched', [refuse('pve3', { startedAtMs: 9 })], false],
  ['on an unpatched node too', [refuse('pve3'), refuse('old', { targetError: '04:02 [old] no avx' })], false],
  ['with another error on an unpatched node', [refuse('pve3'), refuse('old', { targetError: 'no route' })], true],
  ["beside another guest's on an unpatched node", [refuse('pve3'), refuse('old', { vmid: 103 })], true],
];
for (const [title, guests, expected] of cases)
  test(`a failure ${title} casts ${expected ? '' : 'no '}doubt`, () =>
    assert.equal(isUpdateInDoubt({ guests, nodesDone }, [], []), expected));

test('a guest that was stuck before casts no doubt, with or without HA', () => {
  const managed = [{ vmid: 102, method: 'ha-manager' }];
  assert.equal(isUpdateInDoubt({ guests: [refuse('pve3')], nodesDone }, [], [102]), false);
  assert.equal(isUpdateInDoubt({ guests: [], nodesDone }, managed, [102]), false);
  assert.equal(isUpdateInDoubt({ guests: [], nodesDone }, managed, [103]), true);
});

const turn = { machine: 'pve3', packages: 0, rebooted: false, left: [], atMs: 10 };
for (const [what, done, method, expected] of [
  ['no turn', [], 'ha-manager', false],
  ['a turn that has changed nothing', [turn], 'ha-manager', false],
  ["a guest's turn", [{ ...turn, stage: 'guests', packages: 1 }], 'ha-manager', false],
  ['a reboot', [{ ...turn, rebooted: true }], 'ha-manager', true],
  ['a reboot', [{ ...turn, rebooted: true }], 'migrate', false],
] as const)
  test(`after ${what}, a stuck guest with the method ${method} casts ${expected ? '' : 'no '}doubt`, () =>
    assert.equal(isUpdateInDoubt({ guests: [], nodesDone: done }, [{ vmid: 102, method }], []), expected));

test('one of several patched nodes is enough for a doubt, but a move without an error is not', () => {
  const both = [...nodesDone, { ...turn, machine: 'pve1', packages: 1 }];
  assert.equal(isUpdateInDoubt({ guests: [refuse('pve3')], nodesDone: both }, [], []), true);
  assert.equal(isUpdateInDoubt({ guests: [{ ...db, to: 'pve3', startedAtMs: 10 }], nodesDone: both }, [], []), false);
});
