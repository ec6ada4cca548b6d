/**
 * Tells what an earlier suggestion has offered, so that a line which the owner has deleted stays deleted. The record is a comment in the
 * suggestion itself, because only a suggestion that was appended counts.
 */
import type { Config } from '../../config/schema.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';
import { matchGuestSelector, parseGuestSelector } from '../../model/guest-selectors/selector.ts';
import { getGuestFingerprint } from '../../model/records/guest-fingerprint.ts';
import { recordPrefix, suggestionHeading } from '../../config/suggested-lines.ts';

const keysPerLine = 8;

export type EarlierSuggestions =
  | { readonly kind: 'none' }
  /** The file has a suggestion without a record, or has lost its comments. Any guest may have been declined. */
  | { readonly kind: 'unrecorded' }
  /** The keys are the guests and groups that were offered. */
  | { readonly kind: 'recorded'; readonly keys: readonly string[] };

/** @param offeredBySetup - Setup keeps its record in the state folder. */
export function findEarlierSuggestions(
  text: string,
  { schedules }: Pick<Config, 'schedules'>,
  offeredBySetup?: readonly string[],
): EarlierSuggestions {
  const lines = text.split('\n').map((line) => line.trim());
  const records = lines.filter((line) => line.startsWith(recordPrefix));
  const keys = records.flatMap((line) => line.slice(recordPrefix.length).match(/[^\s,]+/g) ?? []);
  if (records.length > 0 || offeredBySetup !== undefined) return { kind: 'recorded', keys: [...keys, ...(offeredBySetup ?? [])] };
  const isSetUp = lines.includes(suggestionHeading) || ['nightly', 'weekly', 'monthly'].some((name) => Object.hasOwn(schedules, name));
  return { kind: isSetUp ? 'unrecorded' : 'none' };
}

/** What a key says about its guest: that its line was written, or that the owner said no. */
export type GuestRecord = '' | 'no-';

/** Returns a key such as `105/3fa2c1`. The second part tells the guest from a later one with the same VMID. */
export function getGuestKey(guest: GuestFacts, record: GuestRecord = ''): string {
  const [mark] = listMarks(guest);
  return `${record}${guest.vmid}${mark === undefined ? '' : `/${mark}`}`;
}

/** The best evidence comes first. Any of them matches, because a guest can gain a `uid` or a network card later. */
function listMarks(guest: GuestFacts): readonly string[] {
  const { uid, macs = [], name } = getGuestFingerprint(guest);
  const ids = [uid ?? [], macs].flat().map((id) => id.replaceAll(/\W/g, '').slice(-6));
  return [...ids, name?.replaceAll(/[^\w.-]/g, '') ?? ''].flatMap((mark) => mark.toLowerCase() || []);
}

/** A key with only a VMID matches any guest that has it. */
export function isRecorded(guest: GuestFacts, earlier: EarlierSuggestions, record: GuestRecord = ''): boolean {
  if (earlier.kind !== 'recorded') return false;
  return earlier.keys.some((key) => {
    const [start, mark] = key.split('/');
    return start === `${record}${guest.vmid}` && (mark === undefined || !guest.config.known || listMarks(guest).includes(mark));
  });
}

export function wasOfferedAlone(guest: GuestFacts, earlier: EarlierSuggestions): boolean {
  return earlier.kind === 'unrecorded' || isRecorded(guest, earlier) || isRecorded(guest, earlier, 'no-');
}

export function wasOffered(guest: GuestFacts, earlier: EarlierSuggestions): boolean {
  const groups = earlier.kind === 'recorded' ? earlier.keys.flatMap((key) => (key.includes(':') && parseGuestSelector(key)) || []) : [];
  return wasOfferedAlone(guest, earlier) || groups.some((selector) => matchGuestSelector(selector, guest) !== 'no-match');
}

export function formatOfferedKeys(keys: readonly string[]): readonly string[] {
  if (keys.length === 0) return [`${recordPrefix} (general-settings)`];
  return keys.flatMap((_, index) =>
    index % keysPerLine === 0 ? `${recordPrefix} ${keys.slice(index, index + keysPerLine).join(', ')}` : [],
  );
}
