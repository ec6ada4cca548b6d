/** Finds the examples of a page, and compares the output that it shows with the program's. */

export interface Example {
  /** `yaml` is appended to the configuration, `diff` edits it, `console` has commands with their output, and `text` is a message. */
  readonly kind: 'yaml' | 'diff' | 'console' | 'text';
  readonly text: string;
}

export interface ShownCommand {
  readonly line: string;
  readonly output: string;
}

const examplePattern = /^```(yaml|diff|console|text)\n([^]*?)^```$/gm;

export function listExamples(page: string): readonly Example[] {
  return [...page.matchAll(examplePattern)].map(([, kind, text = '']) => ({ kind: kind as Example['kind'], text }));
}

/** @param texts The new texts, by the number of their example, counted from 1. */
export function replaceExamples(page: string, texts: ReadonlyMap<number, string>): string {
  let number = 0;
  return page.replaceAll(examplePattern, (_all, kind: string, text: string) => `\`\`\`${kind}\n${texts.get(++number) ?? text}\`\`\``);
}

export function listShownCommands(text: string): readonly ShownCommand[] {
  const [, ...commands] = text.split(/^\$ /m);
  return commands.map((part) => ({ line: part.slice(0, part.indexOf('\n')), output: part.slice(part.indexOf('\n') + 1) }));
}

/** `…` stands for any text. Line breaks, ids and numbers may differ, so that a run which takes a second longer changes no page. */
export function isAbridgementOf(shown: string, printed: string): boolean {
  const normalise = (text: string): string =>
    text
      .replaceAll(/\b[\da-f]{12}\b|(?<=\d{4}-)[\da-f]{4}\b|\d+ min( \d+ s)?|\d+( s\b)?/g, '#')
      .replaceAll(/\s+/g, ' ')
      .trim();
  const parts = shown.split('…').map((part) => normalise(part).replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&'));
  return new RegExp(`^${parts.join('.*')}$`).test(normalise(printed));
}

/** Replaces the lines that begin with `-` by those that begin with `+`. Returns `undefined` if the configuration lacks one. */
export function applyDiff(config: string, diff: string): string | undefined {
  const select = (sign: string): readonly string[] => diff.split('\n').flatMap((line) => (line.startsWith(sign) ? line.slice(1) : []));
  const [removed, lines] = [select('-'), config.split('\n')];
  if (!removed.every((line) => lines.includes(line))) return undefined;
  return lines.flatMap((line) => (line === removed[0] ? select('+') : removed.includes(line) ? [] : line)).join('\n');
}
