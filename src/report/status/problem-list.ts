/** Lists the open problems in short, for `status` and `updates`. */
import { omitRepeatedProblems, type MachineProblem } from '../../model/records/open-problems.ts';
import { formatList } from '../../model/text/format.ts';
import { formatInstructionLine } from '../../model/text/sentences.ts';
import type { TextOutputOptions } from '../plan/findings.ts';
import { createColourizer } from '../terminal/terminal.ts';
import { wrapText, wrapWithIndent } from '../terminal/text-layout.ts';
import { describeShownProblem } from './dismissal-text.ts';
import { formatPastTime } from './past-times.ts';
import type { ProblemText, Urgency } from './problem-text.ts';
import { getShortName } from '../../model/guests/guest-identities.ts';

interface ProblemGroup extends ProblemText {
  readonly first: MachineProblem;
  readonly others: string[];
}

const urgencies: readonly Urgency[] = ['down', 'waits', 'none'];

/** Returns a paragraph for each problem, beginning with what is down. */
export function formatProblemList(
  problems: readonly MachineProblem[],
  nowMs: number,
  { width, colour }: TextOutputOptions,
): readonly string[] {
  const colourize = createColourizer(colour);
  return groupProblems(problems, nowMs).map(({ first, others, headline, details, advice, urgency }) => {
    const title = formatProblemTitle(headline, first, nowMs);
    const sentences = [...details, ...(others.length === 0 ? [] : [`The same goes for ${formatList(others)}.`])];
    return [
      ...wrapText(title, width).map((line) => colourize(urgency === 'none' ? 'yellow' : 'red', line)),
      ...wrapWithIndent('  ', sentences.join(' '), width),
      ...(advice.length === 0 ? [] : wrapWithIndent('  ', formatInstructionLine(advice), width)),
    ].join('\n');
  });
}

export function formatProblemTitle(headline: string, { vmid, sinceMs }: MachineProblem, nowMs: number): string {
  return `${headline} (${vmid === undefined ? '' : `guest ${vmid}, `}since ${formatPastTime(sinceMs, nowMs)})`;
}

/** Machines whose paragraphs would read the same share one, unless they need a person. */
function groupProblems(problems: readonly MachineProblem[], nowMs: number): readonly ProblemGroup[] {
  const groups = new Map<string, ProblemGroup>();
  for (const problem of omitRepeatedProblems(problems)) {
    const text = describeShownProblem(problem, nowMs);
    const key = JSON.stringify([problem.kind, problem.isUnwatched, text.details, text.advice, text.urgency === 'none' || problem.machine]);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, { ...text, first: problem, others: [] });
    else group.others.push(getShortName(problem));
  }
  return [...groups.values()].sort((a, b) => urgencies.indexOf(a.urgency) - urgencies.indexOf(b.urgency));
}
