/**
 * Lets long series of seeds or cases run only in part. With `PROXROLL_TEST_PART=1/6`, as in `./build.sh test`, every sixth case
 * runs. Without the variable, as for a release or a single test file, all cases run.
 */
import { isInWorkShare, parseWorkShare } from '../tools/work-shares.ts';
import type { WorkShare } from '../tools/work-shares.ts';

const { mine, of } = parseTestPart(process.env['PROXROLL_TEST_PART']);

function parseTestPart(text: string | undefined): WorkShare {
  const part = parseWorkShare(text);
  if (part === undefined) throw new Error(`PROXROLL_TEST_PART takes I/N, with I from 1 to N, and not ${text}`);
  return part;
}

/** Assertions about what a series covers are only valid when all of its cases run. */
export const runsAllTestCases = of === 1;

/** @param index The zero-based index of the case in its series. */
export function isTestCaseSelected(index: number): boolean {
  return isInWorkShare(index, { mine, of });
}

/** Returns the cases that belong to the selected part. Never pass regression tests, because every change must run those. */
export function selectTestCases<Case>(cases: readonly Case[]): readonly Case[] {
  return cases.filter((_case, index) => isTestCaseSelected(index));
}

/** Returns the seeds from 1 to `last` that belong to the selected part. */
export function listSelectedSeeds(last: number): readonly number[] {
  return selectTestCases(Array.from({ length: last }, (_, index) => index + 1));
}
