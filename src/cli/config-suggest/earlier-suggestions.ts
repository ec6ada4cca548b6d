/**
 * Tells what an earlier suggestion has offered, so that a line which the owner has deleted stays deleted. The record is a comment in the
 * suggestion itself, because only a suggestion that was appended counts.
 */
import type { Config } from '../../config/schema.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';
import { matchGuestSelector, parseGuestSelector } from '../../model/guest-selectors/selector.ts';

export const suggestionHeading = '# Suggested by "proxroll config suggest", in addition to any existing settings.';
export const setupHeading =
  '# Written by "proxroll setup". Repeated sections are merged. For the meaning of a key, run: proxroll explain KEY';
const recordPrefix = '# Not suggested again, even if you delete their lines:';
const keysPerLine = 8;

export type EarlierSuggestions =
  | { readonly kind: 'none' }
  /** The file has a suggestion of 0.8.0, or has lost its comments. Any guest may have been declined. */
  | { readonly kind: 'unrecorded' }
  /** The keys are the VMIDs and groups that were offered. */
  | { readonly kind: 'recorded'; readonly keys: readonly string[] };

export function findEarlierSuggestions(text: string, { schedules }: Pick<Config, 'schedules'>): EarlierSuggestions {
  const lines = text.split('\n').map((line) => line.trim());
  const records = lines.filter((line) => line.startsWith(recordPrefix));
  if (records.length > 0)
    return { kind: 'recorded', keys: records.flatMap((line) => line.slice(recordPrefix.length).match(/[^\s,]+/g) ?? []) };
  const isSetUp = lines.includes(suggestionHeading) || ['nightly', 'weekly', 'monthly'].some((name) => Object.hasOwn(schedules, name));
  return { kind: isSetUp ? 'unrecorded' : 'none' };
}

export function wasOffered(guest: GuestFacts, earlier: EarlierSuggestions): boolean {
  if (earlier.kind !== 'recorded') return earlier.kind === 'unrecorded';
  return earlier.keys
    .flatMap((key) => parseGuestSelector(key) ?? [])
    .some((selector) => matchGuestSelector(selector, guest) !== 'no-match');
}

export function formatOfferedKeys(keys: readonly string[]): readonly string[] {
  if (keys.length === 0) return [`${recordPrefix} (general-settings)`];
  return keys.flatMap((_, index) =>
    index % keysPerLine === 0 ? `${recordPrefix} ${keys.slice(index, index + keysPerLine).join(', ')}` : [],
  );
}
