/** Lists the string and template literals of the source, so that a test can check messages that no scenario provokes. */
import { readdirSync, readFileSync } from 'node:fs';

export interface SourceString {
  readonly file: string;
  /** The text, with `placeholder` in the place of each expression. */
  readonly text: string;
  /** The tag of a template, such as `cmd`. */
  readonly tag: string | undefined;
}

type Literal = Omit<SourceString, 'file'>;

export const placeholder = 'X9';

const tokenPattern =
  /\/\/.*|\/\*[^]*?\*\/|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|(?<=(?:[(,=:[!&|?;{>]|return)\s*)\/(?:\\.|\[(?:\\.|[^\]\\\n])*\]|[^/\\\n[])+\/|[`{}]/g;
const templateTextPattern = /((?:\\[^]|\$(?!\{)|[^`\\$])*)(`|\$\{)/y;

function unescape(text: string): string {
  return text.replaceAll(/\\([^])/g, (_, character: string) => (character === 'n' ? '\n' : character));
}

function listStringLiterals(source: string): readonly Literal[] {
  const literals: Literal[] = [];
  // There is one entry for each open brace. That of a template's expression holds the template's text so far.
  const open: (Literal | undefined)[] = [];
  const readTemplate = ({ text: before, tag }: Literal): void => {
    templateTextPattern.lastIndex = tokenPattern.lastIndex;
    const [, text = '', end] = templateTextPattern.exec(source) ?? [];
    if (end === undefined) throw new Error(`a template does not end: ${source.slice(tokenPattern.lastIndex).slice(0, 80)}`);
    tokenPattern.lastIndex = templateTextPattern.lastIndex;
    if (end === '`') literals.push({ text: before + unescape(text), tag });
    else open.push({ text: before + unescape(text) + placeholder, tag });
  };
  tokenPattern.lastIndex = 0;
  for (let match = tokenPattern.exec(source); match !== null; match = tokenPattern.exec(source)) {
    const [token] = match;
    if (token === '`') readTemplate({ text: '', tag: /\w+$/.exec(source.slice(Math.max(0, match.index - 20), match.index))?.[0] });
    else if (token === '{') open.push(undefined);
    else if (token === '}') {
      const template = open.pop();
      if (template !== undefined) readTemplate(template);
    } else if (/^['"]/.test(token)) literals.push({ text: unescape(token.slice(1, -1)), tag: undefined });
  }
  if (open.length > 0) throw new Error('the braces do not match');
  return literals;
}

/** A message about a guest begins its command with `qm` or `pct`, and the two share their syntax. */
function readSource(url: URL): string {
  return readFileSync(url, 'utf8').replaceAll(/\$\{(?:tool|getGuestCliTool\([^}]*\))\}/g, 'qm');
}

export function listSourceStrings(folder = 'src/'): readonly SourceString[] {
  const root = new URL('../../', import.meta.url);
  return readdirSync(new URL(folder, root), { withFileTypes: true }).flatMap((entry) => {
    const file = `${folder}${entry.name}`;
    if (entry.isDirectory()) return listSourceStrings(`${file}/`);
    return file.endsWith('.ts') ? listStringLiterals(readSource(new URL(file, root))).map((literal) => ({ file, ...literal })) : [];
  });
}
