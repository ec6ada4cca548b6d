import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasFreshPackageLists } from '../../../src/engine/package-lists/recent-refreshes.ts';
import type { RunContext } from '../../../src/engine/context/run-context.ts';

const nowMs = 1_000_000;
const refreshedAgo = (ageMs: number, machine = 'pve1') => ({ refreshed: [{ machine, atMs: nowMs - ageMs }] });

const cases: readonly (readonly [what: string, state: object, isFresh: boolean])[] = [
  ['no refresh', {}, false],
  ['a refresh three minutes ago', refreshedAgo(180_000), true],
  ['an older refresh', refreshedAgo(180_001), false],
  ['a refresh in the future', refreshedAgo(-1000), false],
  ['a refresh of another machine', refreshedAgo(0, 'pve2'), false],
  ['a pause', { ...refreshedAgo(0), pauses: [{}] }, false],
  ['a hook', { ...refreshedAgo(0), hooks: [{}] }, false],
  ['a plan from an old refresh', { ...refreshedAgo(900_000), plan: {}, hooks: [{}] }, true],
  ['a plan without a refresh', { plan: {} }, false],
];
for (const [what, state, isFresh] of cases)
  test(`the lists are ${isFresh ? '' : 'not '}fresh after ${what}`, () => {
    const timekeeper = { readTimeline: () => ({ nowMs, clockChanges: [] }) };
    const context = { state: () => ({ pauses: [], hooks: [], ...state }), timekeeper } as unknown as RunContext;
    assert.equal(hasFreshPackageLists('pve1', context), isFresh);
  });
