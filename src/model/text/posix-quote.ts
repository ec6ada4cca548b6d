/** Quotes arguments for a POSIX shell. */

const safeWordPattern = /^[A-Za-z0-9_@%+:,./-][A-Za-z0-9_@%+=:,./-]*$/;

/**
 * Plain words stay as they are, so that process lists are readable.
 *
 * @throws TypeError for a NUL byte, which no argument can contain.
 */
export function posixQuote(word: string): string {
  if (word.includes('\0')) throw new TypeError('an argument cannot contain a NUL byte');
  return safeWordPattern.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

export function posixQuoteAll(words: readonly string[]): string {
  return words.map(posixQuote).join(' ');
}
