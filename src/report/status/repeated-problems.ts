/** Finds what a run or a schedule would repeat below the open problems. This only affects the layout: JSON and reports have it all. */
import type { MachineProblem } from '../../model/records/open-problems.ts';
import type { RichText } from '../../model/text/rich-text.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import type { InventoryRow } from '../../model/inventory/inventory.ts';
import { listProblemCauses } from '../../model/health/health.ts';
import { formatCauseWithoutAdvice } from '../../model/run/cause.ts';

/** Returns true if an open problem describes how the machine's turn in this run has ended. */
export function isTurnReported(problems: readonly MachineProblem[], subject: string, run: string): boolean {
  return problems.some((one) => one.machine === subject && one.run === run && ['damage', 'failure', 'doubt'].includes(one.kind));
}

/** Returns true if an open problem says why runs leave the machine unpatched. */
export function isSkipReported(problems: readonly MachineProblem[], subject: string): boolean {
  return problems.some(({ machine, kind }) => machine === subject && (kind === 'failure' || kind === 'unpatched'));
}

/** A machine with an open problem can have other notes, so only the very cause that the problem stores is a repetition. */
export function isNoteReported(problems: readonly MachineProblem[], subject: string, note: RichText): boolean {
  return problems.some(({ machine, summary, facts }) => machine === subject && [summary, facts?.headline].includes(String(note)));
}

/** Returns true if an open problem is about the blocker for which the next run would skip the machine. */
export function isBlockerReported(problems: readonly MachineProblem[], { title, skipReason }: InventoryRow): boolean {
  const { blocker, why = '' } = skipReason ?? {};
  return (
    isNoteReported(problems, title, why) ||
    (blocker !== undefined && problems.some(({ machine, facts }) => machine === title && facts?.blocker === blocker))
  );
}

/** A doubt, remaining work and a failed final check become the problem of their machine when the run ends. */
export function hasProblemFromRun(problems: readonly MachineProblem[], subject: string, run: string): boolean {
  return problems.some((problem) => problem.machine === subject && problem.run === run);
}

export function isWarningReported(problems: readonly MachineProblem[], warning: RunState['warnings'][number], state: RunState): boolean {
  const { subject, headline, isDoubt, isRemainingWork } = warning;
  const isFinalFinding = state.unhealthy?.some(
    (one) => one.subject === subject && listProblemCauses(one).map(formatCauseWithoutAdvice).includes(headline),
  );
  const isPartOfResult = (isDoubt ?? isRemainingWork ?? isFinalFinding) === true;
  return isNoteReported(problems, subject, headline) || (isPartOfResult && hasProblemFromRun(problems, subject, state.run));
}
