/** Wraps, indents and truncates plain text for a terminal of a given width. */
import { separateDestructiveCommands, splitAdvice } from '../../model/text/advice-parts.ts';
import { secretPlaceholder } from '../../model/secrets/redact.ts';
import { toSingleLineText, toSingleLine } from '../../model/text/untrusted-text.ts';
import { getDisplayWidth, sliceToWidth } from './text-width.ts';
import { fromTextParts, toTextParts, type RichText, type TextPart } from '../../model/text/rich-text.ts';

/** Lines never break between a number and its unit, as in `6 min`, `24 GiB` or `88 %`. */
const betweenWords = / +(?<!\d +(?=(?:s|ms|min|h|d|%|B|[KMGTP]iB)(?![A-Za-z0-9])))/;

/** Evidence names the command that has failed between backticks. */
const backtickedPattern = /(?<=^|[ (])`[^`]{1,300}`/g;

/** This keeps such a command with the word before it. A machine can print backticks too, and must not begin a line as advice does. */
const quotedCommandPattern = /(?:^| +|(?<=\())`[^` ]{0,300} [^`]{0,300}`/g;

/** Splits text at the places where a line may break. A command counts as one word. */
function splitIntoWords(text: RichText, unbroken: RegExp): readonly string[] {
  // The text has no control characters, so one of them can stand in for the spaces that must not break.
  const protect = (words: string): string => words.replaceAll(' ', '\0');
  const parts = toTextParts(toSingleLineText(text)).map(({ kind, text: words }) =>
    kind === 'command' ? protect(words) : words.replaceAll(unbroken, protect),
  );
  const joined = parts.join('').trim();
  return joined.split(betweenWords).map((word) => word.replaceAll('\0', ' '));
}

/** Wraps text at spaces. A command or a path is never split, even if it is longer than a line, so that it can be copied. */
export function wrapText(text: RichText, width: number, unbroken = backtickedPattern): readonly string[] {
  const line = toSingleLine(String(text));
  if (!line.includes('  ') && getDisplayWidth(line) <= width) return [line];
  const lines: string[] = [];
  let lineWidth = 0;
  for (const word of splitIntoWords(text, unbroken)) {
    const wordWidth = getDisplayWidth(word);
    const fits = lines.length > 0 && lineWidth + 1 + wordWidth <= width;
    if (fits) lines[lines.length - 1] += ` ${word}`;
    else lines.push(word);
    lineWidth = fits ? lineWidth + 1 + wordWidth : wordWidth;
  }
  return lines;
}

/** Wraps a sentence with a hanging indent. Its commands stay in its lines. */
export function wrapSentence(prefix: string, text: RichText, width: number): readonly string[] {
  const indent = ' '.repeat(getDisplayWidth(prefix));
  return wrapText(text, Math.max(20, width - indent.length)).map((line, index) => `${index === 0 ? prefix : indent}${line}`);
}

/**
 * Wraps text with a hanging indent: the first line starts with `prefix`, and the others are indented by its width. Each command has a
 * line of its own, with nothing on it that a shell would not accept.
 */
export function wrapWithIndent(prefix: string, text: RichText, width: number): readonly string[] {
  return layOutParts(prefix, splitAdvice(text), width);
}

export function layOutParts(prefix: string, parts: readonly TextPart[], width: number): readonly string[] {
  const indent = ' '.repeat(getDisplayWidth(prefix));
  const wrap = (text: string) => wrapText(text, Math.max(20, width - indent.length), quotedCommandPattern);
  const lines = separateDestructiveCommands(parts).flatMap(({ kind, text }) => {
    if (kind === 'prose') return wrap(text);
    return [
      `  ${toSingleLine(text)}`,
      ...(text.includes(secretPlaceholder) ? wrap(`(replace ${secretPlaceholder} with the real value first)`) : []),
    ];
  });
  const indented = lines.map((line) => `${indent}${line}`);
  if (parts[0]?.kind !== 'command') return [`${prefix}${lines[0] ?? ''}`, ...indented.slice(1)];
  return prefix.trim() === '' ? indented : [prefix.trimEnd(), ...indented];
}

/** Shortens text to at most `width` columns, and marks the cut with an ellipsis. */
export function truncateToWidth(text: string, width: number): string {
  if (getDisplayWidth(text) <= width) return text;
  return width <= 1 ? sliceToWidth(text, width) : `${sliceToWidth(text, width - 1)}…`;
}

/** Capitalizes the first letter, unless the first word begins a command, is one of `names` or contains a digit, like `pve1` or `vm 101`. */
export function capitalizeSentence(text: string, names?: readonly string[]): string;
export function capitalizeSentence(text: RichText, names?: readonly string[]): RichText;
export function capitalizeSentence(text: RichText, names: readonly string[] = []): RichText {
  if (typeof text !== 'string')
    return fromTextParts(
      text.parts.map((part, index) =>
        index === 0 && part.kind === 'prose' ? { ...part, text: capitalizeSentence(part.text, names) } : part,
      ),
    );
  const [first = ''] = /^((vm|ct) \d|\S+)/.exec(text) ?? [];
  return /\d/.test(first) || names.includes(first.replace(':', '')) ? text : `${text.slice(0, 1).toUpperCase()}${text.slice(1)}`;
}

/** Puts a blank line and a title before the lines. An empty block is omitted along with its title. */
export function formatTitledBlock(title: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : ['', title, ...lines];
}
