/** Tells the entries that `proxroll setup` or `proxroll config suggest` has written from those of the owner, by the file's comments. */
export const suggestionHeading = '# Suggested by "proxroll config suggest", in addition to any existing settings.';
export const recordPrefix = '# Not suggested again, even if you delete their lines:';

export const setupHeadingPrefix = '# Written by "proxroll setup"';
export const setupHeading = `${setupHeadingPrefix}. Repeat it to change your answers. A line that you edit or delete is yours.`;
export const setupEnding = '# End of "proxroll setup". Your own settings rank higher. To learn about a key: proxroll explain KEY';

/** With this comment, the owner adopts a line that setup has written. */
export const confirmationComment = '# confirmed';

/** Setup leaves this above an edited line of its own, because an edit of another setting is no consent to the storage. */
export const chosenStorageComment = '# Setup has chosen the backup storage in the next line.';

/** Setup writes these two settings together. */
const suggestedEntryPattern = /\bsnapshot: [\w-]+, backup: \S+(,| \})/;

/**
 * Returns true if proxroll may have chosen the backup storage in this line: the line follows one of its headings, has its form, and is about
 * a guest that it has recorded. Without any record, the heading decides.
 *
 * @param lineNumber - The first line is 1.
 */
export function isSuggestedBackupLine(text: string, lineNumber: number, vmid: number): boolean {
  const lines = text.split('\n').map((line) => line.trim());
  const [above, line = ''] = [lines.slice(0, lineNumber - 1), lines[lineNumber - 1]];
  if (!suggestedEntryPattern.test(line) || line.includes(confirmationComment)) return false;
  if (above.at(-1) === chosenStorageComment) return true;
  const before = above.slice(above.lastIndexOf(setupEnding) + 1);
  if (before.includes(setupHeading)) return true;
  const keys = above.flatMap((one) => (one.startsWith(recordPrefix) ? one.slice(recordPrefix.length).split(/[\s,]+/) : []));
  if (keys.length > 0) return keys.some((key) => key.split('/')[0] === `${vmid}`);
  return before.some((one) => one.startsWith(setupHeadingPrefix) || one === suggestionHeading);
}
