/** Quotes arguments for a POSIX shell. */

const safeWordPattern = /^[A-Za-z0-9_@%+:,./-][A-Za-z0-9_@%+=:,./-]*$/;

/** Quotes a word only if necessary, so that process lists stay readable. */
export function posixQuote(word: string): string {
  return safeWordPattern.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

export function posixQuoteAll(words: readonly string[]): string {
  return words.map(posixQuote).join(' ');
}
