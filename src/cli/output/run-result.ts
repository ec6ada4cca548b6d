/** Shows the end or the pause of a run in the terminal, with the paragraphs that its mail has. */
import { isRunOver, type RunState } from '../../engine/journal/run-state.ts';
import { listProblemsOfRun } from '../../engine/records/apply-run.ts';
import type { Paragraph } from '../../model/notifications/paragraph.ts';
import type { MachineProblem } from '../../model/records/open-problems.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { formatDurationExcludingPauses } from '../../model/time/active-duration.ts';
import { describeFailuresBeforePause, describePauseForTerminal, isWaiting } from './pause-paragraphs.ts';
import { describeResult } from '../../notifications/plain/result.ts';
import type { TextOutputOptions } from '../../report/plan/findings.ts';
import { formatRunStatus } from '../../report/status/status.ts';
import { formatParagraphs } from '../../report/terminal/paragraphs.ts';
import { wrapWithIndent } from '../../report/terminal/text-layout.ts';

/**
 * A run that has no result, because it was interrupted, shows its status instead.
 *
 * @param problems - All open problems.
 * @param otherRuns - What there is to say about other unfinished runs.
 */
export function formatRunResult(
  state: RunState,
  options: TextOutputOptions,
  problems: readonly MachineProblem[] = listProblemsOfRun(state),
  otherRuns: readonly Paragraph[] = [],
): string {
  const close = (paragraphs: readonly Paragraph[], ...lines: readonly string[]): string =>
    `${formatParagraphs(paragraphs, options)}\n\n${lines.join('\n')}\n`;
  if (isRunOver(state)) {
    const took = formatDurationExcludingPauses(state.beganAtMs, state.lastAtMs, state.pauses);
    const closing = rich`The run took ${took}. For the details, run: ${cmd`proxroll report ${state.run}`}`;
    return close(describeResult(state, problems, otherRuns), ...wrapWithIndent('', closing, options.width));
  }
  if (!isWaiting(state)) return formatRunStatus(state, state.lastAtMs, options);
  const closing = rich`For the details, run: ${cmd`proxroll status --verbose`}`;
  return close([...describePauseForTerminal(state), ...describeFailuresBeforePause(state)], ...wrapWithIndent('', closing, options.width));
}
