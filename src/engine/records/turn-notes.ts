/** A journal stores a turn's cause and advice as lines of text. They are divided here, once, and only for display. */
import type { CopyCheck, GuestCopy } from '../../model/records/guest-copy.ts';
import type { Fault } from '../../model/records/turn-facts.ts';
import { parseAdviceSteps } from '../../model/text/advice-steps.ts';

/** These notes follow the one that names a backup. */
const restoreDetail = /^(that backup|that copy|to keep the copy) /;

/**
 * A note about a copy is stored with that copy, so that it ends with it. The first note is always the cause.
 *
 * @param checked - The copies that the run has looked up, some of which are gone.
 */
export function divideNotes(
  notes: readonly string[],
  fallbackAdvice: string,
  copies: readonly GuestCopy[] = [],
  checked: readonly CopyCheck[] = [],
): Pick<Fault, 'cause' | 'advice'> & { readonly copies: readonly GuestCopy[] } {
  const subjects: (CopyCheck | undefined)[] = [undefined];
  for (const note of notes.slice(1))
    subjects.push(
      restoreDetail.test(note) ? subjects.at(-1) : [...copies, ...checked].find(({ name }) => name !== undefined && note.includes(name)),
    );
  const select = (copy?: GuestCopy): readonly string[] => notes.filter((_, index) => subjects[index] === copy);
  const [cause = '', ...advice] = select().join('; ').split('; next: ');
  return {
    cause,
    advice: (advice.length === 0 ? [fallbackAdvice] : advice).flatMap(parseAdviceSteps),
    copies: copies.map((copy) =>
      subjects.includes(copy) ? { advice: select(copy).map(omitSnapshotAge).flatMap(parseAdviceSteps), ...copy } : copy,
    ),
  };
}

/** A problem outlasts the age that a snapshot had when its guest failed. */
export function omitSnapshotAge(note: string): string {
  return note.replace(/^(snapshot \S+ was kept) \([^)]* old\b[^)]*\)/, '$1');
}
