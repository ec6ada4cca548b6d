/** Words dismissals for the terminal, the web UI and reports. */
import { formatDismissCommand, type DismissalNote } from '../../model/records/dismissal.ts';
import { omitRepeatedProblems, type MachineProblem } from '../../model/records/open-problems.ts';
import { posixQuoteAll } from '../../model/text/posix-quote.ts';
import { toSentence } from '../../model/text/sentences.ts';
import { formatDateTime } from '../terminal/time-format.ts';
import { describeProblem, type ProblemText } from './problem-text.ts';
import { getShortName } from '../../model/guests/guest-identities.ts';

export interface DismissalResult {
  readonly machine: string;
  readonly vmid?: number;
  /** False if there was nothing to dismiss, or to undo. */
  readonly isChanged: boolean;
  /** True if a doubt about its update has ended. */
  readonly isAccepted?: true;
  readonly problems: readonly MachineProblem[];
}

/** Returns a clause such as `dismissed by anna on 2026-04-09 10:00 UTC: the vendor patches it`. */
export function describeDismissal({ by, reason, atMs, untilMs }: DismissalNote): string {
  const until = untilMs === undefined ? '' : `, until ${formatDateTime(untilMs)}`;
  return `dismissed${by === undefined ? '' : ` by ${by}`} on ${formatDateTime(atMs)}${until}${reason === undefined ? '' : `: ${reason}`}`;
}

/** Words a problem for the views, which unlike the messages also show what has been dismissed. */
export function describeShownProblem(problem: MachineProblem, nowMs: number): ProblemText {
  const text = describeProblem(problem, nowMs);
  const { dismissal, facts } = problem;
  if (dismissal === undefined) return text;
  const headline = facts?.isChoice === true ? `${getShortName(problem)} lacks security fixes` : text.headline;
  return { ...text, headline: `${headline} (dismissed)`, details: [...text.details, toSentence(describeDismissal(dismissal))] };
}

export function describeDismissalResult(
  { machine, vmid, isChanged, isAccepted, problems }: DismissalResult,
  untilMs?: number,
): readonly string[] {
  if (!isChanged) return [`${machine} has nothing to dismiss.`];
  const dismissed = omitRepeatedProblems(problems).filter(({ dismissal }) => dismissal !== undefined);
  const end = untilMs === undefined ? 'until its cause changes' : `until ${formatDateTime(untilMs)}, unless its cause changes`;
  const damage = dismissed.find(({ kind }) => kind === 'damage');
  const accept = damage && posixQuoteAll(['proxroll', 'updates', `${damage.vmid ?? machine}`, '--accept']);
  return [
    ...(isAccepted === true ? [`${machine} is accepted as it is. Its copy from before the update is no longer held.`] : []),
    ...(dismissed.length === 0 ? [] : [`${machine} gets no reminder of this ${end}:`, ...dismissed.map(({ summary }) => `  - ${summary}`)]),
    ...(accept === undefined
      ? []
      : ['It is still listed as broken, and any snapshot or backup is kept. To accept it as it is, run:', `    ${accept}`]),
    'To undo the dismissal, run:',
    `    ${formatDismissCommand([{ machine, vmid }])} --undo`,
  ];
}

export function describeUndoResult({ machine, isChanged }: DismissalResult): string {
  return isChanged ? `${machine} is no longer dismissed.` : `${machine} was not dismissed.`;
}
