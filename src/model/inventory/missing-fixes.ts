/** A problem that explains an exposure replaces the messages about it, so its own text has to name the missing fix. */
import type { MachineProblem } from '../records/open-problems.ts';
import { isExplainedByProblem, type ExposureVerdict } from './exposure-verdict.ts';

/** With these causes, the exposure may be no more than that the machine cannot be read. */
const uncertainCauses: readonly string[] = ['unreadable', 'paused-run', 'drain'];

export function addMissingFixes(problems: readonly MachineProblem[], verdicts: readonly ExposureVerdict[]): readonly MachineProblem[] {
  const reportable = verdicts.filter(({ level }) => level === 'overdue' || level === 'choice').sort((a, b) => a.sinceMs - b.sinceMs);
  return problems.map((problem) => {
    // Unconfirmed damage explains nothing, but it is shown in the place of the failure that does.
    const { isUnconfirmed: _isUnconfirmed, ...shown } = problem;
    const oldest = reportable.find((verdict) => isExplainedByProblem(verdict, [shown]));
    if (oldest === undefined) return problem;
    const { sinceMs, cause, steps, mayBeOrdinary } = oldest;
    const isCertain = mayBeOrdinary !== true && !uncertainCauses.includes(cause);
    const obstacle = cause === 'rejected' ? 'rejection' : cause === 'none' || cause === 'skipped' ? 'problem' : 'other';
    return {
      ...problem,
      facts: { ...problem.facts, missingFix: { sinceMs, isCertain, obstacle, steps } },
    };
  });
}
