import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  getGuestPollWaitReason,
  isGuestPollDue,
  recordGuestPoll,
  initialGuestPollState,
} from '../../../../src/stages/pve/discovery/polling.ts';

const waiting = [{ vmid: 101 }];
const locked = {
  waiting,
  operations: 0,
  waitsFor: 'anything' as const,
  files: 'counts',
};
const minuteMs = 60_000;

test('polls a locked guest frequently at first, and then backs off', () => {
  const first = recordGuestPoll(0, locked, initialGuestPollState);
  assert.equal(first.nextMs, 2000);
  const later = recordGuestPoll(3 * minuteMs, locked, first);
  assert.equal(later.nextMs - 3 * minuteMs, 6000);
});

test('resets the backoff when the guests change, but not when only a cluster file does', () => {
  const first = recordGuestPoll(0, locked, initialGuestPollState);
  assert.equal(recordGuestPoll(minuteMs, { ...locked, files: 'other counts' }, first).sinceMs, 0);
  assert.equal(recordGuestPoll(minuteMs, { ...locked, waiting: [] }, first).sinceMs, minuteMs);
});

test('polls when a move ends, and on a change if more is still pending', () => {
  const last = recordGuestPoll(0, { ...locked, operations: 1 }, initialGuestPollState);
  assert.deepEqual([isGuestPollDue(1000, 1, last), isGuestPollDue(1000, 0, last), isGuestPollDue(2000, 1, last)], [false, true, true]);
  assert.deepEqual(
    [last.files, recordGuestPoll(0, { ...locked, waitsFor: 'nothing' }, initialGuestPollState).files],
    ['counts', undefined],
  );
});

test('does not poll while only moves are running, except for a guest that somebody starts', () => {
  assert.equal(recordGuestPoll(0, { ...locked, operations: 1, waitsFor: 'nothing' }, initialGuestPollState).nextMs, 30_000);
});

test('polls on changes instead of on a timer while waiting only for the HA manager, unless there are no change counters', () => {
  const last = recordGuestPoll(0, { ...locked, waitsFor: 'ha-manager' }, initialGuestPollState);
  assert.deepEqual([last.files, last.nextMs], ['counts', 30_000]);
  assert.equal(recordGuestPoll(0, { ...locked, waitsFor: 'ha-manager', files: undefined }, initialGuestPollState).nextMs, 2000);
});

test('polls for guests that could be moved, and waits only for the HA manager once just its guests remain', () => {
  const cases = [
    getGuestPollWaitReason(0, true, false),
    getGuestPollWaitReason(1, true, true),
    getGuestPollWaitReason(1, true, false),
    getGuestPollWaitReason(0, false, true),
  ];
  assert.deepEqual(cases, ['anything', 'anything', 'nothing', 'ha-manager']);
});
