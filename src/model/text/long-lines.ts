/** A regular expression can take quadratic time on one line, so lines from machines that we do not trust are shortened before any parser sees them. */

/** The longest real lines, such as apt's `Inst` with its list of broken packages, have all that matters at their start. */
const maxLineLength = 8192;

/** The ellipsis keeps a shortened line from matching a pattern for a whole one. A word that is cut is dropped, because half a secret is not redacted. */
export function truncateLongLines(text: string): string {
  if (text.length <= maxLineLength) return text;
  return text
    .split('\n')
    .map((line) => (line.length <= maxLineLength ? line : `${line.slice(0, line.lastIndexOf(' ', maxLineLength - 2) + 1)}…`))
    .join('\n');
}
