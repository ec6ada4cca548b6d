/** A regular expression can take quadratic time on a long line, so output from untrusted machines is truncated before it is parsed. */

/**
 * Lines above this length are truncated. Nothing relevant is lost, because even the longest real lines, such as apt's `Inst` lines that
 * list broken packages, have the important part at the start.
 */
const maxLineLength = 8192;

/**
 * Truncates very long lines and ends them with an ellipsis, so that they cannot match a pattern for a complete line. A word at the cut-off
 * point is dropped entirely, because redaction would not recognise half of a secret.
 */
export function truncateLongLines(text: string): string {
  if (text.length <= maxLineLength) return text;
  return text
    .split('\n')
    .map((line) => (line.length <= maxLineLength ? line : `${line.slice(0, line.lastIndexOf(' ', maxLineLength - 2) + 1)}…`))
    .join('\n');
}
