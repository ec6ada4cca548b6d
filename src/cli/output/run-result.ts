/** Shows the end or the pause of a run in the terminal, with the paragraphs that its mail has. */
import { isRunOver, type RunState } from '../../engine/journal/run-state.ts';
import { listProblemsOfRun } from '../../engine/records/apply-run.ts';
import { listStatementParts } from '../../model/notifications/layout.ts';
import { sortParagraphs, type Paragraph, type ParagraphLevel, type Statement } from '../../model/notifications/paragraph.ts';
import type { MachineProblem } from '../../model/records/open-problems.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { formatDurationExcludingPauses } from '../../model/time/active-duration.ts';
import { describePausedRunWithFailures } from './pause-paragraphs.ts';
import { describeResult } from '../../notifications/plain/result.ts';
import { buildParagraph } from '../../notifications/plain/sentences.ts';
import type { TextOutputOptions } from '../../report/plan/findings.ts';
import { formatQuorumStatus } from '../../report/status/results.ts';
import { formatRunStatus } from '../../report/status/status.ts';
import { createColourizer, type TerminalColour } from '../../report/terminal/terminal.ts';
import { layOutParts, wrapText, wrapWithIndent } from '../../report/terminal/text-layout.ts';

const levelColours: Readonly<Partial<Record<ParagraphLevel, TerminalColour>>> = { urgent: 'red', important: 'yellow', success: 'green' };

/**
 * A run that has no result, because it was interrupted or is an unfinished drain, shows its status instead.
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
  if (!hasPauseToExplain(state)) return formatRunStatus(state, state.lastAtMs, options);
  const closing = rich`For the details, run: ${cmd`proxroll status --verbose`}`;
  return close([...describePausedRunWithFailures(state), ...describeQuorum(state)], ...wrapWithIndent('', closing, options.width));
}

function hasPauseToExplain(state: RunState): boolean {
  return state.phase === 'paused' && state.cancelling === undefined && state.manualNode === undefined;
}

/** Whoever sits at the terminal may be about to restart another node. */
function describeQuorum({ paused }: RunState): readonly Paragraph[] {
  if (paused?.votes === undefined || paused.votes.afterOneMore >= paused.votes.needed) return [];
  const { votes, code } = paused;
  return [buildParagraph('important', `The quorum ${votes.present >= votes.needed ? '' : 'is '}${formatQuorumStatus(votes, code)}`)];
}

function formatParagraphs(paragraphs: readonly Paragraph[], { width, colour }: TextOutputOptions): string {
  const colourize = createColourizer(colour);
  const formatBody = (indent: string, statement: Statement): readonly string[] => {
    const parts = listStatementParts(statement);
    return parts.length === 0 ? [] : layOutParts(indent, parts, width);
  };
  return sortParagraphs(paragraphs)
    .map((paragraph) => {
      const { level, headline, fullHeadline = headline, members = [] } = paragraph;
      const tone = levelColours[level];
      return [
        ...wrapText(`${fullHeadline}.`, width).map((line) => (tone === undefined ? line : colourize(tone, line))),
        ...formatBody('  ', paragraph),
        ...members.flatMap((member) => [...wrapWithIndent('  ', `${member.headline}.`, width), ...formatBody('    ', member)]),
      ].join('\n');
    })
    .join('\n\n');
}
