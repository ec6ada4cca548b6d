/** Wraps, indents and truncates plain text for a terminal of a given width. */
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { getDisplayWidth, sliceToWidth } from './text-width.ts';

/** Lines never break between a number and its unit, as in `6 min`, `24 GiB` or `88 %`. */
const betweenWords = / +(?<!\d +(?=(?:s|ms|min|h|d|%|B|[KMGTP]iB)(?![A-Za-z0-9])))/;

/** Wraps text at spaces. A word that is longer than a line is not split, so that commands and paths can still be copied. */
export function wrapText(text: string, width: number): readonly string[] {
  const lines: string[] = [];
  let lineWidth = 0;
  for (const word of toSingleLine(text).split(betweenWords)) {
    const wordWidth = getDisplayWidth(word);
    const fits = lines.length > 0 && lineWidth + 1 + wordWidth <= width;
    if (fits) lines[lines.length - 1] += ` ${word}`;
    else lines.push(word);
    lineWidth = fits ? lineWidth + 1 + wordWidth : wordWidth;
  }
  return lines;
}

/** Wraps text with a hanging indent: the first line starts with `prefix`, and the others are indented by its width. */
export function wrapWithIndent(prefix: string, text: string, width: number): readonly string[] {
  const indent = ' '.repeat(getDisplayWidth(prefix));
  return wrapText(text, Math.max(20, width - indent.length)).map((line, index) => `${index === 0 ? prefix : indent}${line}`);
}

/** Shortens text to at most `width` columns, and marks the cut with an ellipsis. */
export function truncateToWidth(text: string, width: number): string {
  if (getDisplayWidth(text) <= width) return text;
  return width <= 1 ? sliceToWidth(text, width) : `${sliceToWidth(text, width - 1)}…`;
}

/** Capitalizes the first letter, unless the first word is one of `names` or contains a digit, like `pve1` or `vm 101`. */
export function capitalizeSentence(text: string, names: readonly string[] = []): string {
  const [first = ''] = /^((vm|ct) \d|\S+)/.exec(text) ?? [];
  return /\d/.test(first) || names.includes(first.replace(':', '')) ? text : `${text.slice(0, 1).toUpperCase()}${text.slice(1)}`;
}

/** Puts a blank line and a title before the lines. An empty block is omitted along with its title. */
export function formatTitledBlock(title: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : ['', title, ...lines];
}
