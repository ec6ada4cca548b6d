/** Finds what a run or a schedule would repeat below the open problems. This only affects the layout: JSON and reports have it all. */
import type { MachineProblem } from '../../model/records/open-problems.ts';
import type { RichText } from '../../model/text/rich-text.ts';

/** Returns true if an open problem describes how the machine's turn in this run has ended. */
export function isTurnReported(problems: readonly MachineProblem[], subject: string, run: string): boolean {
  return problems.some((one) => one.machine === subject && one.run === run && ['damage', 'failure', 'doubt'].includes(one.kind));
}

/** Returns true if an open problem says why runs leave the machine unpatched. */
export function isSkipReported(problems: readonly MachineProblem[], subject: string): boolean {
  return problems.some(({ machine, kind }) => machine === subject && (kind === 'failure' || kind === 'unpatched'));
}

/** A machine with an open problem can have other warnings, so only those that share its words are repetitions. */
export function isNoteReported(problems: readonly MachineProblem[], subject: string, warning: RichText): boolean {
  const note = String(warning);
  const toCause = (text: string): string => text.replace(`${subject} `, '').replace(/^it /, '');
  return problems.some(
    ({ machine, summary, evidence = '' }) =>
      machine === subject &&
      (summary.includes(toCause(note)) || note.includes(toCause(summary)) || (evidence !== '' && note.includes(evidence))),
  );
}
