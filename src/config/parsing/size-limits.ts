/** Refuses a file before it exhausts the memory. A single character can cost a kilobyte, as a syntax node, an error or a schema issue. */
import { Lexer, Parser } from 'yaml';

const maxDepth = 100;
/** Entries for a thousand guests, with seven settings each, use less than half of both limits. */
export const maxConfigTokens = 200_000;
const maxConfigValues = 40_000;

const tooDeep = 'the YAML is nested too deeply here';
const tooLarge = 'has too many entries; check the path, and select many guests by a tag or a pool';

/** Returns the place at which the text exceeds a limit. The rest of the text is not read. */
export function findOversizedYaml(
  text: string,
  maxTokens: number,
): { readonly line?: number; readonly column?: number; readonly what: string } | undefined {
  const parser = new Parser();
  let tokens = 0;
  for (const lexeme of new Lexer().lex(text)) {
    // Each escape in a quoted text can be an error of its own.
    tokens += lexeme.startsWith('"') ? lexeme.split('\\').length : 1;
    if (tokens > maxTokens) return { what: tooLarge };
    for (const _ of parser.next(lexeme)) continue;
    if (parser.stack.length < maxDepth) continue;
    const before = text.slice(0, parser.offset).split('\n');
    return { line: before.length, column: (before.at(-1) ?? '').length + 1, what: tooDeep };
  }
  return undefined;
}

/** Counts what the schema would check. Each use of an alias counts, and so does each word, because a text can stand for a list. */
export function describeOversizedValue(root: unknown): string | undefined {
  const pending = [{ value: root, depth: 0 }];
  let count = 0;
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    const { value, depth } = next;
    if (depth > maxDepth) return 'is nested too deeply; look for an alias that contains itself';
    if (typeof value === 'string') count += value.split(/[\s,;]+/, maxConfigValues + 1).length - 1;
    const children: readonly unknown[] = typeof value === 'object' && value !== null ? Object.values(value) : [];
    count += children.length;
    if (count > maxConfigValues) return tooLarge;
    for (const child of children) pending.push({ value: child, depth: depth + 1 });
  }
  return undefined;
}
