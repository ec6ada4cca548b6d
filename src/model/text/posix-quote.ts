/** Quotes arguments for a POSIX shell. */

const safeWordPattern = /^[A-Za-z0-9_@%+:,./-][A-Za-z0-9_@%+=:,./-]*$/;

/**
 * Quotes a word only if necessary, so that process lists stay readable.
 *
 * @throws TypeError if the word contains a NUL byte, which no argument can hold.
 */
export function posixQuote(word: string): string {
  if (word.includes('\0')) throw new TypeError('an argument cannot contain a NUL byte');
  return safeWordPattern.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

export function posixQuoteAll(words: readonly string[]): string {
  return words.map(posixQuote).join(' ');
}
