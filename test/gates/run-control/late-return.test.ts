import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decideLateResume, findNextPollMs, wasBootOnlySlow, type LateReturn } from '../../../src/gates/run-control/late-return.ts';

const usual: LateReturn = { sincePauseMs: 7_200_001, sinceAttemptMs: Infinity, window: 'open', hasRunHooks: false };
const cases: readonly (readonly [string, Partial<LateReturn>, string | undefined])[] = [
  ['in a window', { hasRunHooks: true }, 'now'],
  ['outside the windows', { window: 'closed' }, 'now'],
  ['outside the windows, with hooks for the run', { window: 'closed', hasRunHooks: true }, undefined],
  ['soon, without windows', { window: 'always', sincePauseMs: 7_200_000 }, 'now'],
  ['hours later, without windows', { window: 'always' }, 'with-schedule'],
  ['right after an attempt', { sinceAttemptMs: 0 }, 'with-schedule'],
  ['long after an attempt', { sinceAttemptMs: 3_000_000 }, 'now'],
  ['after an attempt for an earlier pause', { sinceAttemptMs: 2000, sincePauseMs: 1000 }, 'now'],
  ['after the clock was set back', { sinceAttemptMs: -1 }, 'now'],
];
for (const [title, facts, expected] of cases)
  test(`a late node is back ${title}`, () => assert.equal(decideLateResume({ ...usual, ...facts }), expected));

test('a node is polled for two hours after the pause', () => {
  assert.deepEqual(
    [-1, 0, 6_600_000, 6_600_001].map((nowMs) => findNextPollMs(0, nowMs)),
    [undefined, 600_000, 7_200_000, undefined],
  );
});

for (const [title, facts, expected] of [
  ['nothing explains the delay', {}, false],
  ['a disk check began just in time', { uptimeMs: 20 }, true],
  ['the kernel started just after the deadline', { uptimeMs: 19 }, false],
  ['the firmware was slow', { firmwareMs: 50 }, true],
  ['the firmware was quick after a power cycle', { firmwareMs: 3, logGapMs: 47 }, false],
  ['the firmware reports more time than has passed', { firmwareMs: 51 }, false],
  ['the shutdown was slow', { logGapMs: 0 }, true],
  ['the clock went back', { logGapMs: -1 }, false],
] as const)
  test(`a late boot ${expected ? 'was only slow' : 'stays suspect'} if ${title}`, () => {
    assert.equal(
      wasBootOnlySlow({ deadlineMs: 30, sincePauseMs: 20, uptimeMs: 1, firmwareMs: 0, logGapMs: undefined, ...facts }),
      expected,
    );
  });
