/** Turns the causes of a turn into the fault that its machine's record stores. */
import type { CopyCheck, GuestCopy } from '../../model/records/guest-copy.ts';
import type { Fault } from '../../model/records/turn-facts.ts';
import { toAdviceSteps, type AdviceStep } from '../../model/text/advice-steps.ts';
import { formatCauseWithoutAdvice, type Cause } from '../../model/run/cause.ts';
import type { RichText } from '../../model/text/rich-text.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';

/**
 * A note about a copy is stored with that copy, so that it ends with it. The first note is always the cause.
 *
 * @param checked - The copies that the run has looked up, some of which are gone.
 */
export function divideNotes(
  notes: readonly Cause[],
  fallbackAdvice: RichText,
  copies: readonly GuestCopy[] = [],
  checked: readonly CopyCheck[] = [],
): Pick<Fault, 'code' | 'blocker' | 'cause' | 'advice'> & { readonly copies: readonly GuestCopy[] } {
  const known = [...copies, ...checked].flatMap(({ name }) => name ?? []);
  const ofCopies = notes.slice(1).filter(({ copy }) => copy !== undefined && known.includes(copy));
  const own = notes.filter((note) => !ofCopies.includes(note));
  const advised = own.find(({ advice }) => advice !== undefined);
  const causeCount = advised === undefined ? own.length : own.indexOf(advised) + 1;
  const later = own.slice(causeCount);
  return {
    code: own[0]?.code,
    ...omitUndefined({ blocker: own[0]?.blocker }),
    cause: joinClauses([...own.slice(0, causeCount), ...later.filter((note) => !isOption(note))].map(formatCauseWithoutAdvice)),
    advice: later.reduce(
      (steps, note) => (isOption(note) ? appendNote(steps, note) : [...steps, ...listLaterSteps(note)]),
      toAdviceSteps(advised?.advice ?? fallbackAdvice),
    ),
    copies: copies.map((copy) => {
      // The evidence is the age that a snapshot had when its guest failed, which a problem outlasts.
      const lasting = ofCopies.filter((note) => note.copy === copy.name).map(({ evidence: _age, ...note }) => note);
      return lasting.length === 0 ? copy : { advice: lasting.flatMap((note) => appendNote([], note)), ...copy };
    }),
  };
}

/** Such a note explains a choice that the reader has. Any other is a finding, which may quote the machine and belongs to the cause. */
function isOption({ code }: Cause): boolean {
  return code === 'copy.kept' || code === 'copy.unusable' || code === 'version.rejected';
}

/** Without an introduction, a command would look like part of the previous step. */
function listLaterSteps({ advice = '' }: Cause): readonly AdviceStep[] {
  return toAdviceSteps(advice).map((step, index) => (index === 0 && step.text === '' ? { ...step, text: 'then' } : step));
}

/** Only the note's advice can add a command. The rest of it continues the last step, unless that ends with a command. */
function appendNote(steps: readonly AdviceStep[], note: Cause): readonly AdviceStep[] {
  const stated = continueSteps(steps, [{ text: formatCauseWithoutAdvice(note) }]);
  const advice = toAdviceSteps(note.advice ?? '');
  return note.copy === undefined ? [...stated, ...advice] : continueSteps(stated, advice);
}

function continueSteps(steps: readonly AdviceStep[], added: readonly AdviceStep[]): readonly AdviceStep[] {
  const [last, first] = [steps.at(-1), added[0]];
  if (last === undefined || first === undefined || last.command !== undefined) return [...steps, ...added];
  return [...steps.slice(0, -1), { ...first, text: joinClauses([last.text, first.text]) }, ...added.slice(1)];
}

function joinClauses(clauses: readonly string[]): string {
  return clauses.filter((clause) => clause !== '').join('; ');
}
