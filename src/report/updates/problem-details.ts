/** Words a machine's problems for `updates NAME`: the paragraph of the messages, the other ways forward, and then all the evidence. */
import { isDeepStrictEqual } from 'node:util';
import type { Paragraph } from '../../model/notifications/paragraph.ts';
import { omitRepeatedProblems, type MachineProblem } from '../../model/records/open-problems.ts';
import type { AdviceStep } from '../../model/text/advice-steps.ts';
import { toInstructions, toSentence } from '../../model/text/sentences.ts';
import type { TextOutputOptions } from '../plan/findings.ts';
import { describeShownProblem } from '../status/dismissal-text.ts';
import { listAllSteps } from '../status/open-problems.ts';
import { formatProblemTitle } from '../status/problem-list.ts';
import { formatDetailsCommand } from '../status/problem-text.ts';
import { formatParagraphs } from '../terminal/paragraphs.ts';

export function formatProblemDetails(problems: readonly MachineProblem[], nowMs: number, options: TextOutputOptions): string {
  return omitRepeatedProblems(problems)
    .map((problem) => formatParagraphs([...describeWithAllSteps(problem, nowMs), ...describeEvidence(problem)], options))
    .join('\n\n');
}

/** Stored steps refer to each other, and warn of what their commands destroy, so none is left out from between the others. */
function describeWithAllSteps(problem: MachineProblem, nowMs: number): readonly Paragraph[] {
  const { headline, details, advice, urgency } = describeShownProblem(problem, nowMs);
  const level = urgency === 'none' ? 'important' : 'urgent';
  const lead = { level, headline: formatProblemTitle(headline, problem, nowMs), details } as const;
  // The messages refer to this very output for the rest.
  const best = advice.filter(({ command }) => command !== formatDetailsCommand(problem));
  const all = toInstructions(listAllSteps(problem));
  if (beginsWith(all, best)) return [{ ...lead, advice: all }];
  if (beginsWith(best, all)) return [{ ...lead, advice: best }];
  return [
    { ...lead, advice: best },
    { level: 'minor', headline: 'Here is what you can do', advice: all },
  ];
}

function beginsWith(steps: readonly AdviceStep[], first: readonly AdviceStep[]): boolean {
  return isDeepStrictEqual(steps.slice(0, first.length), first);
}

/** The paragraph of a turn's problem gives only its first cause and its first symptom. Any other has the whole summary. */
function describeEvidence({ summary, evidence, facts = {} }: MachineProblem): readonly Paragraph[] {
  const details = [
    ...(facts.headline === undefined || facts.headline === summary ? [] : [summary]),
    ...(evidence === undefined || evidence === facts.evidence ? [] : [`the last check found that ${evidence}`]),
  ];
  return details.length === 0 ? [] : [{ level: 'minor', headline: 'Here are the details', details: details.map(toSentence) }];
}
