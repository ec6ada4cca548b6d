import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ExposureVerdict } from '../../../src/model/inventory/exposure-verdict.ts';
import { addMissingFixes } from '../../../src/model/inventory/missing-fixes.ts';
import type { MachineProblem } from '../../../src/model/records/open-problems.ts';

const problem: MachineProblem = { machine: 'nas', kind: 'failure', summary: '', steps: [], sinceMs: 0 };
const overdue: ExposureVerdict = { machine: 'nas', level: 'overdue', cause: 'none', sinceMs: 5, summary: '', steps: [] };

function findMissingFix(...verdicts: readonly ExposureVerdict[]) {
  return addMissingFixes([problem], verdicts)[0]?.facts?.missingFix;
}

for (const [level, cause, isCertain, obstacle] of [
  ['overdue', 'none', true, 'problem'],
  ['overdue', 'skipped', true, 'problem'],
  ['overdue', 'withheld', true, 'other'],
  ['overdue', 'unreadable', false, 'other'],
  ['overdue', 'paused-run', false, 'other'],
  ['overdue', 'drain', false, 'other'],
  ['choice', 'rejected', true, 'rejection'],
] as const)
  test(`a problem names the fix that is missing with the cause ${cause}`, () =>
    assert.deepEqual(findMissingFix({ ...overdue, level, cause }), { sinceMs: 5, isCertain, obstacle, steps: [] }));

test('names the oldest fix, but none that a run is expected to install', () => {
  const expected: ExposureVerdict = { ...overdue, level: 'expected', sinceMs: 1 };
  assert.equal(findMissingFix(overdue, { ...overdue, sinceMs: 3 }, { ...overdue, sinceMs: 4 }, expected)?.sinceMs, 3);
  assert.equal(findMissingFix(expected), undefined);
});
