import assert from 'node:assert/strict';
import { test } from 'node:test';
import { updatePatchDates } from '../../src/engine/records/patch-dates.ts';
import { toRunState, untilFinished } from '../report/run-fixtures.ts';

const earlier = { title: 'wiki', patchDates: { stage: 'guests', patchedAtMs: 1000, failed: false } };
const done = { machine: 'wiki', stage: 'guests', atMs: 2000, packages: 0, rebooted: false, left: [] };
const declined = [{ subject: 'wiki', headline: 'it declined', advice: 'run it by hand', atMs: 1500, isRemainingWork: true }] as const;

const cases = [
  ['only its update command ran', { ranUpdateCommand: true }, [], 1000],
  ['its only work was an update command that declined', {}, declined, 1000],
  ['it got packages and its update command ran', { packages: 1, ranUpdateCommand: true }, [], 2000],
  ['it got packages and its update command declined', { packages: 1 }, declined, 2000],
] as const;
for (const [what, differs, warnings, expectedMs] of cases)
  test(`${expectedMs === 1000 ? 'keeps' : 'advances'} the time a guest was last patched if ${what}`, () => {
    const state = { ...toRunState(untilFinished), nodesDone: [{ ...done, ...differs }], warnings };
    assert.equal(updatePatchDates(earlier, state).patchDates?.patchedAtMs, expectedMs);
  });
