/** Tells the entries that `proxroll setup` has written from those of the owner. Only the file's comments show that. */
export const suggestionHeading = '# Suggested by "proxroll config suggest", in addition to any existing settings.';
export const setupHeading =
  '# Written by "proxroll setup". Repeated sections are merged. For the meaning of a key, run: proxroll explain KEY';
export const recordPrefix = '# Not suggested again, even if you delete their lines:';

/** With this comment, the owner adopts a line that setup has written. */
export const confirmationComment = '# confirmed';

/** Setup ends an entry with these two settings. */
const suggestedEntryPattern = /\bsnapshot: [\w-]+, backup: \S+ \}/;

/**
 * Returns true if setup may have chosen the backup storage in this line: the line follows one of its headings, has its form, and is about a
 * guest that it has recorded. Without any record, the heading decides.
 *
 * @param lineNumber - The first line is 1.
 */
export function isSuggestedBackupLine(text: string, lineNumber: number, vmid: number): boolean {
  const lines = text.split('\n').map((line) => line.trim());
  const [before, line = ''] = [lines.slice(0, lineNumber - 1), lines[lineNumber - 1]];
  if (!suggestedEntryPattern.test(line) || line.includes(confirmationComment)) return false;
  const keys = before.flatMap((one) => (one.startsWith(recordPrefix) ? one.slice(recordPrefix.length).split(/[\s,]+/) : []));
  if (keys.length > 0) return keys.some((key) => key.split('/')[0] === `${vmid}`);
  return before.includes(setupHeading) || before.includes(suggestionHeading);
}
