/**
 * Text whose commands are marked where they are written:
 *
 *     rich`start it on ${node}: ${cmd`pct start ${vmid}`}`
 *
 * Views offer only the marked parts for pasting. A plain string has none, so a machine's output cannot become a command, whatever it says.
 * An untagged template, `join` and `String` keep the words and drop the marks.
 */

export interface TextPart {
  readonly kind: 'prose' | 'command';
  readonly text: string;
}

/** Text with at least one command. Logs and JSON get it as one string. */
export class MarkedText {
  constructor(readonly parts: readonly TextPart[]) {}

  toString(): string {
    return this.parts.map(({ text }) => text).join('');
  }

  toJSON(): string {
    return this.toString();
  }
}

export type RichText = string | MarkedText;

export function isRichText(value: unknown): value is RichText {
  return typeof value === 'string' || value instanceof MarkedText;
}

/** Builds a text, and keeps the commands of the texts that are inserted. */
export function rich(literals: TemplateStringsArray, ...values: readonly (RichText | number)[]): RichText {
  const texts = values.map((value) => (typeof value === 'number' ? String(value) : value));
  return fromTextParts(literals.flatMap((literal, index) => [literal, texts[index] ?? '']).flatMap(toTextParts));
}

/** Marks one command line. A name that comes from a machine must have been validated, or quoted with `posixQuote`. */
export function cmd(literals: TemplateStringsArray, ...values: readonly (RichText | number)[]): RichText {
  return fromTextParts([{ kind: 'command', text: String(rich(literals, ...values)) }]);
}

export function joinText(texts: readonly RichText[], separator: string): RichText {
  return fromTextParts(texts.flatMap((text, index) => (index === 0 ? [text] : [separator, text])).flatMap(toTextParts));
}

export function listCommands(text: RichText): readonly string[] {
  return toTextParts(text).flatMap((part) => (part.kind === 'command' ? [part.text] : []));
}

/** Keeps the first of the texts with the same words. A `Set` would compare marked texts by identity. */
export function listDistinctTexts(texts: readonly RichText[]): RichText[] {
  const byWords = new Map<string, RichText>();
  for (const text of texts) if (!byWords.has(String(text))) byWords.set(String(text), text);
  return [...byWords.values()];
}

/** Applies a replacement, such as that of secrets. If a match crosses the edge of a command, the result is plain text. */
export function replaceInText(text: RichText, replace: (words: string) => string): RichText {
  const whole = replace(String(text));
  if (typeof text === 'string') return whole;
  if (whole === String(text)) return text;
  const byPart = fromTextParts(text.parts.map((part) => ({ ...part, text: replace(part.text) })));
  return String(byPart) === whole ? byPart : whole;
}

export function toTextParts(text: RichText): readonly TextPart[] {
  return typeof text === 'string' ? [{ kind: 'prose', text }] : text.parts;
}

/** Merges adjacent prose and drops empty parts, so that equal texts have equal parts. */
export function fromTextParts(parts: readonly TextPart[]): RichText {
  const merged: TextPart[] = [];
  for (const part of parts.filter(({ text }) => text !== '')) {
    const last = merged.at(-1);
    if (part.kind === 'prose' && last?.kind === 'prose') merged[merged.length - 1] = { kind: 'prose', text: last.text + part.text };
    else merged.push(part);
  }
  return merged.some(({ kind }) => kind === 'command') ? new MarkedText(merged) : (merged[0]?.text ?? '');
}
