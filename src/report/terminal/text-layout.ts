/** Plain text in lines of a given width. */
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { getDisplayWidth, sliceToWidth } from './text-width.ts';

/** A figure and its unit are one word: `6 min`, `24 GiB`, `88 %`. */
const betweenWords = / +(?<!\d +(?=(?:s|ms|min|h|d|%|B|[KMGTP]iB)(?![A-Za-z0-9])))/;

/** Breaks between words; a word that is longer than a line keeps a line of its own, so that a command can still be copied. */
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

/** `head` on the first line, the text behind it, and every further line under the text. */
export function wrapWithIndent(head: string, text: string, width: number): readonly string[] {
  const indent = ' '.repeat(getDisplayWidth(head));
  return wrapText(text, Math.max(20, width - indent.length)).map((line, index) => `${index === 0 ? head : indent}${line}`);
}

/** Shortens text to at most `width` columns, and marks the cut with an ellipsis. */
export function truncateToWidth(text: string, width: number): string {
  if (getDisplayWidth(text) <= width) return text;
  return width <= 1 ? sliceToWidth(text, width) : `${sliceToWidth(text, width - 1)}…`;
}

/** As a sentence begins. Names stay as they are: those given, and whatever has a figure. */
export function capitalizeSentence(text: string, names: readonly string[] = []): string {
  const [first = ''] = /^((vm|ct) \d|\S+)/.exec(text) ?? [];
  return /\d/.test(first) || names.includes(first.replace(':', '')) ? text : `${text.slice(0, 1).toUpperCase()}${text.slice(1)}`;
}

/** Behind an empty line and its title; nothing where there are no lines. */
export function formatTitledBlock(title: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : ['', title, ...lines];
}

/** So many names are told before the rest is counted. */
const maxListedNames = 12;

export function formatTruncatedList(names: readonly string[]): string {
  if (names.length <= maxListedNames) return names.join(', ');
  return `${names.slice(0, maxListedNames).join(', ')} and ${names.length - maxListedNames} more`;
}
