import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  classifyWhatGuestPollAwaits,
  isGuestPollDue,
  recordGuestPoll,
  initialGuestPollState,
} from '../../../../src/stages/pve/discovery/polling.ts';

const waiting = [{ vmid: 101 }];
const locked = { seen: 'still on pve1: vm 101, locked (backup)', waiting, operations: 0, waitsFor: 'anything' as const, files: 'counts' };
const minuteMs = 60_000;

test('who waits for a lock must be looked at again soon, and more rarely the longer it lasts', () => {
  const first = recordGuestPoll(0, locked, initialGuestPollState);
  assert.equal(first.nextMs, 2000);
  const later = recordGuestPoll(3 * minuteMs, locked, first);
  assert.equal(later.nextMs - 3 * minuteMs, 6000);
});

test('other words for the same guests must not begin the wait anew, and other guests must', () => {
  const first = recordGuestPoll(0, locked, initialGuestPollState);
  assert.equal(recordGuestPoll(minuteMs, { ...locked, seen: 'vm 101 (migrate)' }, first).sinceMs, 0);
  assert.equal(recordGuestPoll(minuteMs, { ...locked, waiting: [] }, first).sinceMs, minuteMs);
});

test('an errand that has ended must be a reason to look, and so must a change where more is waited for', () => {
  const last = recordGuestPoll(0, { ...locked, operations: 1 }, initialGuestPollState);
  assert.deepEqual([isGuestPollDue(1000, 1, last), isGuestPollDue(1000, 0, last), isGuestPollDue(2000, 1, last)], [false, true, true]);
  assert.deepEqual(
    [last.files, recordGuestPoll(0, { ...locked, waitsFor: 'nothing' }, initialGuestPollState).files],
    ['counts', undefined],
  );
});

test('while only errands are under way nobody must be looked for, but for a guest that somebody starts', () => {
  assert.equal(recordGuestPoll(0, { ...locked, operations: 1, waitsFor: 'nothing' }, initialGuestPollState).nextMs, 30_000);
});

test('while only the HA manager is waited for, a change must be looked for and the clock must not count, unless nobody counts changes', () => {
  const last = recordGuestPoll(0, { ...locked, waitsFor: 'ha-manager' }, initialGuestPollState);
  assert.deepEqual([last.files, last.nextMs], ['counts', 30_000]);
  assert.equal(recordGuestPoll(0, { ...locked, waitsFor: 'ha-manager', files: undefined }, initialGuestPollState).nextMs, 2000);
});

test('whoever could be sent off must be looked for, and with nobody left but those of the HA manager only that is waited for', () => {
  const cases = [
    classifyWhatGuestPollAwaits(0, true, false),
    classifyWhatGuestPollAwaits(1, true, true),
    classifyWhatGuestPollAwaits(1, true, false),
    classifyWhatGuestPollAwaits(0, false, true),
  ];
  assert.deepEqual(cases, ['anything', 'anything', 'nothing', 'ha-manager']);
});
