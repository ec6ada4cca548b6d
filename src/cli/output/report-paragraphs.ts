/** Words a run's end or pause, with which its short report begins. */
import { isRunOver, type RunState } from '../../engine/journal/run-state.ts';
import type { Paragraph } from '../../model/notifications/paragraph.ts';
import { isSavedState } from '../../model/records/guest-copy.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import type { MachineProblem } from '../../model/records/open-problems.ts';
import { toInstructions } from '../../model/text/sentences.ts';
import { describeResult } from '../../notifications/plain/result.ts';
import { describePausedRunWithFailures, isWaiting } from './pause-paragraphs.ts';
import { getShortName } from '../../model/guests/guest-identities.ts';

/**
 * A report is about one run, which may be long past. It therefore leaves out the problems of other runs, and gives no all-clear.
 *
 * @param problems - All open problems.
 * @returns Nothing if the run has no patching result, because it is under way, was interrupted or only drains a node.
 */
export function describeReportedRun(
  state: RunState,
  problems: readonly MachineProblem[],
  records: readonly MachineRecord[],
): readonly Paragraph[] {
  if (state.manualNode !== undefined) return [];
  const savedStates = describeSavedStates(state, records);
  if (!isRunOver(state)) return isWaiting(state) ? [...describePausedRunWithFailures(state), ...savedStates] : [];
  const own = problems.filter(({ run }) => run === state.run);
  const result = describeResult(state, own).map((paragraph) => (paragraph.level === 'success' ? { ...paragraph, details: [] } : paragraph));
  return [...result, ...savedStates];
}

/** The records, unlike the journal, know whether a saved state still exists. It may outlast its guest's problem. */
function describeSavedStates({ run }: RunState, records: readonly MachineRecord[]): readonly Paragraph[] {
  return records.flatMap(({ title, guest, copies = [], isGone }) =>
    copies
      .filter((copy) => copy.run === run && isSavedState(copy) && copy.isMissing !== true && isGone !== true)
      .map(({ advice = [] }): Paragraph => ({
        level: 'minor',
        headline: `You can get back what was written to ${getShortName({ machine: title, name: guest?.name })} before its rollback`,
        advice: toInstructions(advice),
      })),
  );
}
