/** Keeps a guest's copies from piling up while they cannot be deleted. */
import { maxCopiesOfKind } from '../../../model/copies/decide-copies.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import { isOwnCopy, type GuestCopy } from '../../../model/records/guest-copy.ts';

/**
 * Returns why the guest gets no further copy: it could not be deleted either.
 *
 * @param storage - The storage of a backup, or `undefined` for a snapshot.
 */
export function findCopyPileUp(copies: readonly GuestCopy[], storage: string | undefined): SkipReason | undefined {
  const alike = copies.filter(
    (copy) => isOwnCopy(copy) && copy.backup?.storage === storage && (copy.retention === undefined || copy.state === 'undeletable'),
  );
  const problem = alike.find(({ state }) => state === 'undeletable')?.problem;
  if (problem === undefined || alike.length < maxCopiesOfKind) return undefined;
  return { blocker: 'snapshot', why: `further copies would pile up, because ${problem.summary}`, remedy: problem.nextStep };
}
