/** A regular expression can take quadratic time on a long line, so output from untrusted machines is truncated before it is parsed. */

/**
 * Longer lines are truncated. Nothing relevant is lost, because the longest real lines, such as apt's `Inst` lines that list broken
 * packages, have the important part at the start.
 */
const maxLineLength = 8192;

/**
 * Truncated lines end in an ellipsis, so they cannot match a pattern for a complete line. A word that would be cut is dropped, because
 * redaction would miss half a secret.
 */
export function truncateLongLines(text: string): string {
  if (text.length <= maxLineLength) return text;
  return text
    .split('\n')
    .map((line) => (line.length <= maxLineLength ? line : `${line.slice(0, line.lastIndexOf(' ', maxLineLength - 2) + 1)}…`))
    .join('\n');
}
