/** Reads the configuration: a text becomes a `Config`, or all its problems with their places. */
import { isMap, isScalar, Pair, Scalar, visit, YAMLMap, type Document } from 'yaml';
import { valueAt } from './keys.ts';
import { asMeant } from './meant.ts';
import { defaultConfigFile, rememberSource } from './places.ts';
import { mostListed, problemsOf } from './problems.ts';
import { withMachinesMeant } from './references.ts';
import { configSchema, type Config } from './schema.ts';
import { readYaml, type YamlProblem } from './yaml-file.ts';
import { doubtfulNumbers, takeOutStrayKeys, type Found } from './yaml-mistakes.ts';

/** The settings of a thousand guests take half of it. */
export const largestConfig = 1024 * 1024;

export interface ConfigProblem extends YamlProblem {
  readonly file: string;
}

export type LoadedConfig = { readonly config: Config } | { readonly problems: readonly ConfigProblem[] };

/**
 * @param named with `-c`. The default file may be missing: then every setting has its default.
 * @param readText rejects with a Node.js system error when it cannot read
 */
export async function loadConfigFile(named: string | undefined, readText: (file: string) => Promise<string>): Promise<LoadedConfig> {
  const file = named ?? defaultConfigFile;
  let text: string;
  try {
    text = await readText(file);
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code;
    if (code === 'ENOENT' && named === undefined) return { config: configSchema.parse({}) };
    return { problems: [{ file, what: unreadable(code, (error as Error).message) }] };
  }
  return loadConfig(text, file);
}

const tooLarge = 'is larger than 1 MiB: is it the right file?';

function unreadable(code: string | undefined, message: string): string {
  if (code === 'ENOENT') return 'does not exist';
  if (code === 'EFBIG') return tooLarge;
  if (code === 'EACCES' || code === 'EPERM') return 'may not be read by this user; try as root';
  return code === 'EISDIR' ? 'is a folder, not a file' : `cannot be read: ${message}`;
}

/** Spaces as they come with text from web pages. YAML takes them for letters. The text keeps its length, so that places stay right. */
const wideSpaces = /[\u00a0\u1680\u2000-\u200a\u202f\u205f\u3000]/g;

/** @param text as `writtenText` gives it @param file only for the messages */
export function loadConfig(text: string, file: string): LoadedConfig {
  if (text.length > largestConfig) return { problems: [{ file, what: tooLarge }] };
  if (text.trim() === '') return { problems: [{ file, what: 'is empty: remove it to run with the defaults, or write at least one key' }] };
  const read = readYaml(text.replaceAll(wideSpaces, ' '), adjusted);
  if (!('value' in read)) return { problems: listed(read.problems, file) };
  const { value: given, placeOf } = read;
  // A file of comments alone has no value.
  const value = asMeant(given ?? {});
  const parsed = configSchema.safeParse(value);
  if (parsed.success && read.problems.length === 0) {
    const config = withMachinesMeant(parsed.data);
    const isWritten = (path: readonly string[]) => valueAt(given, path) !== undefined;
    rememberSource(config, { file, placeOf: (path) => placeOf(path, 'key'), isWritten });
    return { config };
  }
  const wrong = problemsOf(parsed.error?.issues ?? [], value, given).map(({ path, at, what }) => ({ ...placeOf(path, at), what }));
  const isTold = ({ line, column }: YamlProblem): boolean => read.problems.some((one) => one.line === line && one.column === column);
  return { problems: listed([...read.problems, ...wrong.filter((problem) => !isTold(problem))], file) };
}

/** What its writer meant, whatever a keyboard, a web page or YAML itself made of it. */
function adjusted(document: Document): readonly Found[] {
  unfoldDottedKeys(document);
  const doubtful = doubtfulNumbers(document);
  keepAsWritten(document);
  return [...doubtful, ...takeOutStrayKeys(document)];
}

/** In the order of the file. */
function listed(problems: readonly YamlProblem[], file: string): readonly ConfigProblem[] {
  const inOrder = [...problems].sort((a, b) => (a.line ?? 0) - (b.line ?? 0) || (a.column ?? 0) - (b.column ?? 0));
  const [next] = inOrder.slice(mostListed);
  return [
    ...inOrder.slice(0, mostListed).map((problem) => ({ file, ...problem, what: shortened(problem.what) })),
    ...(next === undefined ? [] : [{ file, ...next, what: 'and more problems from here on' }]),
  ];
}

/** A key may be as long as the file. */
function shortened(what: string): string {
  return what.replaceAll(/\S{200,}/g, (word) => `${word.slice(0, 60)}…`).slice(0, 2000);
}

/** `FILE:LINE:COLUMN: what`. */
export function configProblemText({ file, line, column, what }: ConfigProblem): string {
  return line === undefined ? `${file} ${what}` : `${file}:${line}${column === undefined ? '' : `:${column}`}: ${what}`;
}

/** Around a whole text, as word processors make them. */
const curlyQuotes =
  /^[\u201c-\u201e\u2018-\u201a\u00ab\u00bb]([^\u201c-\u201e\u2018-\u201a\u00ab\u00bb]*)[\u201c\u201d\u2018\u2019\u00ab\u00bb]$/;
/** Latin letters as they are typed among Chinese and Japanese ones. */
const fullWidth = /^[\uff01-\uff5e ]+$/;

/** A MAC address or a name of digits is not a number, and would lose its first zeros. `meant.ts` makes a number of it where one is wanted. */
function keepAsWritten(document: Document): void {
  visit(document, {
    Scalar: (key, node) => {
      const { value, source, type } = node;
      if (typeof value === 'number' && (key === 'key' || `${value}` !== source)) node.value = source ?? `${value}`;
      if (typeof value === 'string' && type === Scalar.PLAIN)
        node.value = fullWidth.test(value) ? value.normalize('NFKC') : (curlyQuotes.exec(value)?.[1] ?? value);
    },
  });
}

/** `guests.default: shutdown` becomes `guests: { default: shutdown }`: messages name keys this way, and people paste them. */
function unfoldDottedKeys({ contents }: Document): void {
  if (!isMap(contents)) return;
  const dotted = contents.items.flatMap((pair) => {
    const [, group = '', name = '', below] = (isScalar(pair.key) && /^([^.]+)\.([^.]+)(?:\.(.+))?$/.exec(String(pair.key.value))) || [];
    // A tag may have dots itself.
    return Object.hasOwn(configSchema.shape, group) ? [{ pair, path: [group, name, ...(below === undefined ? [] : [below])] }] : [];
  });
  contents.items = contents.items.filter((pair) => !dotted.some((one) => one.pair === pair));
  for (const { pair, path } of dotted) put(contents, path, pair.value, (pair.key as Scalar).range);
}

function put(map: YAMLMap, [name = '', ...below]: readonly string[], value: unknown, range: Scalar['range']): void {
  const there = map.items.find(({ key }) => isScalar(key) && String(key.value) === name);
  if (below.length === 0) return void map.items.push(new Pair<unknown, unknown>(scalarAt(name, range), value));
  if (isMap(there?.value)) return put(there.value, below, value, range);
  const inner = new YAMLMap();
  inner.range = range ?? null;
  put(inner, below, value, range);
  if (there !== undefined && isScalar(there.value) && there.value.value === null) there.value = inner;
  else map.items.push(new Pair<unknown, unknown>(scalarAt(name, range), inner));
}

function scalarAt(value: string, range: Scalar['range']): Scalar {
  const scalar = new Scalar(value);
  scalar.range = range ?? null;
  return scalar;
}
