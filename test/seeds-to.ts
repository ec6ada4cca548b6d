/**
 * Lets long series of seeds or cases run only in part. With `PROXROLL_TEST_PART=2/3`, every third case runs; `./build.sh test` picks the
 * part for each change. Without the variable, as for a release or a single test file, all cases run.
 */
import { isOfShare, readShare } from './in-shares.ts';
import type { Share } from './in-shares.ts';

const { mine, of } = partOf(process.env['PROXROLL_TEST_PART']);

function partOf(text: string | undefined): Share {
  const part = readShare(text);
  if (part === undefined) throw new Error(`PROXROLL_TEST_PART takes I/N, with I from 1 to N, and not ${text}`);
  return part;
}

/** Assertions about what a series covers are only valid when all of its cases run. */
export const triesAll = of === 1;

/** @param index The zero-based index of the case in its series. */
export function isTried(index: number): boolean {
  return isOfShare(index, { mine, of });
}

/** Returns the seeds from 1 to `last` that belong to the selected part. */
export function seedsTo(last: number): readonly number[] {
  return Array.from({ length: last }, (_, index) => index + 1).filter((seed) => isTried(seed - 1));
}
