/** Describes the open problems in full, for `status --verbose`. */
import { omitRepeatedProblems, formatProblemLabel, type MachineProblem } from '../../model/records/open-problems.ts';
import { formatDuration, pluralize } from '../../model/text/format.ts';
import type { TextOutputOptions } from '../plan/findings.ts';
import { layOutParts, wrapText, wrapWithIndent } from '../terminal/text-layout.ts';
import { formatDateTime } from '../terminal/time-format.ts';
import { describeDismissal } from './dismissal-text.ts';
import type { AdviceStep } from '../../model/text/advice-steps.ts';
import type { TextPart } from '../../model/text/rich-text.ts';

const refreshStep: AdviceStep = {
  text: 'after a repair, or after disabling a service that you no longer want',
  command: 'proxroll updates --refresh',
};

export function formatProblemAge(sinceMs: number, nowMs: number): string {
  const hours = Math.round((nowMs - sinceMs) / 3_600_000);
  return `since ${formatDateTime(sinceMs)}${hours < 1 ? '' : ` (${hours < 24 ? formatDuration(hours * 3_600_000) : pluralize(Math.floor(hours / 24), 'day')})`}`;
}

function toAdviceParts({ text, command }: AdviceStep): readonly TextPart[] {
  if (command === undefined) return [{ kind: 'prose', text }];
  return [...(text === '' ? [] : [{ kind: 'prose', text: `${text}:` } as const]), { kind: 'command', text: command }];
}

export function listAllSteps({ kind, steps, isUnwatched }: MachineProblem): readonly AdviceStep[] {
  const needsRefresh = kind === 'damage' && isUnwatched !== true && steps.every(({ command }) => command !== refreshStep.command);
  return needsRefresh ? [...steps, refreshStep] : steps;
}

function formatProblem(problem: MachineProblem, nowMs: number, width: number): readonly string[] {
  const { machine, summary, evidence, dismissal, sinceMs } = problem;
  const advice = listAllSteps(problem).flatMap(toAdviceParts);
  return [
    ...wrapText(`Open problem of ${machine}: ${formatProblemLabel(problem)}, ${formatProblemAge(sinceMs, nowMs)}`, width),
    ...wrapWithIndent('  seen: ', summary, width),
    ...(evidence === undefined || evidence === problem.facts?.evidence ? [] : wrapWithIndent('  now: ', evidence, width)),
    ...(dismissal === undefined ? [] : wrapWithIndent('  ', describeDismissal(dismissal), width)),
    ...(advice.length === 0 ? [] : layOutParts('  next: ', advice, width)),
  ];
}

/** The text ends with a blank line. */
export function formatOpenProblems(problems: readonly MachineProblem[], nowMs: number, { width }: TextOutputOptions): string {
  const lines = omitRepeatedProblems(problems).flatMap((problem) => formatProblem(problem, nowMs, width));
  return `${lines.join('\n')}\n\n`;
}
