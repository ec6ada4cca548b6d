/** Describes the open problems for `status` and `updates`. The web UI and the messages use the same phrases. */
import { omitRepeatedProblems, problemLabels, type MachineProblem } from '../../model/records/open-problems.ts';
import { formatDuration, pluralize } from '../../model/text/format.ts';
import type { TextOutputOptions } from '../plan/findings.ts';
import { layOutParts, wrapText, wrapWithIndent } from '../terminal/text-layout.ts';
import { formatDateTime } from '../terminal/time-format.ts';
import type { AdviceStep } from '../../model/text/advice-steps.ts';
import { isDestructiveCommand } from '../../model/text/destructive-commands.ts';
import type { TextPart } from '../../model/text/rich-text.ts';

const refreshStep: AdviceStep = {
  text: 'after a repair, or after disabling a service that you no longer want',
  command: 'proxroll updates --refresh',
};

/** If several problems need more lines than this, `status` shows only the first step of each. */
const maxUnfoldedLines = 24;

export function formatProblemAge(sinceMs: number, nowMs: number): string {
  const hours = Math.round((nowMs - sinceMs) / 3_600_000);
  return `since ${formatDateTime(sinceMs)}${hours < 1 ? '' : ` (${hours < 24 ? formatDuration(hours * 3_600_000) : pluralize(Math.floor(hours / 24), 'day')})`}`;
}

export function getProblemLabel({ kind, isUnwatched }: MachineProblem): string {
  return `${problemLabels[kind]}${isUnwatched === true ? ', no longer watched' : ''}`;
}

export function formatProblemTitle(problem: MachineProblem, nowMs: number): string {
  return `${problem.machine}: ${getProblemLabel(problem)}, ${formatProblemAge(problem.sinceMs, nowMs)}`;
}

/** The title has already named the machine. */
export function formatProblemCause({ machine, summary }: MachineProblem): string {
  return summary.startsWith(`${machine} `) ? `it${summary.slice(machine.length)}` : summary;
}

export function findNewEvidence({ summary, evidence }: MachineProblem): string | undefined {
  return evidence === undefined || summary.includes(evidence) ? undefined : evidence;
}

/** Divides the advice into its first step and the rest. A command without an introduction belongs to the step before it. */
export function splitProblemAdvice({ kind, steps, isUnwatched }: MachineProblem): Readonly<Record<'first' | 'rest', readonly TextPart[]>> {
  const needsRefresh = kind === 'damage' && isUnwatched !== true && steps.every(({ command }) => command !== refreshStep.command);
  const all = [...steps.flatMap(splitOffDestructiveAlternative), ...(needsRefresh ? [refreshStep] : [])];
  const second = all.findIndex(({ text }, index) => index > 0 && text !== '');
  const end = second === -1 ? all.length : second;
  return { first: all.slice(0, end).flatMap(toAdviceParts), rest: all.slice(end).flatMap(toAdviceParts) };
}

/** A journal stores `read the log; to roll back, run: …` as one text, but only its beginning is the step to take first. */
function splitOffDestructiveAlternative(step: AdviceStep, index: number): readonly AdviceStep[] {
  const [first = '', ...rest] = step.text.split('; ');
  return index === 0 && rest.length > 0 && isDestructiveCommand(step.command ?? '')
    ? [{ text: first }, { ...step, text: rest.join('; ') }]
    : [step];
}

function toAdviceParts({ text, command }: AdviceStep): readonly TextPart[] {
  if (command === undefined) return [{ kind: 'prose', text }];
  return [...(text === '' ? [] : [{ kind: 'prose', text: `${text}:` } as const]), { kind: 'command', text: command }];
}

function formatProblems(problems: readonly MachineProblem[], nowMs: number, width: number, steps: 'first' | 'all'): readonly string[] {
  return omitRepeatedProblems(problems).flatMap((problem) => {
    const { first, rest } = splitProblemAdvice(problem);
    const evidence = findNewEvidence(problem);
    return [
      ...wrapText(`Open problem of ${formatProblemTitle(problem, nowMs)}`, width),
      ...wrapWithIndent('  seen: ', formatProblemCause(problem), width),
      ...(evidence === undefined ? [] : wrapWithIndent('  now: ', evidence, width)),
      ...(first.length === 0 ? [] : layOutParts('  next: ', steps === 'all' ? [...first, ...rest] : first, width)),
    ];
  });
}

/** Formats the block with which `status` and `updates` begin. It ends with a blank line. */
export function formatOpenProblems(problems: readonly MachineProblem[], nowMs: number, { width }: TextOutputOptions): string {
  const unfolded = formatProblems(problems, nowMs, width, 'all');
  const folded = [...formatProblems(problems, nowMs, width, 'first'), 'All steps for one machine: proxroll updates NAME'];
  const isOneMachine = problems.every(({ machine }) => machine === problems[0]?.machine);
  return `${(isOneMachine || unfolded.length <= Math.max(maxUnfoldedLines, folded.length) ? unfolded : folded).join('\n')}\n\n`;
}
