/** Reads the configuration: a text becomes a `Config`, or all its problems with their places. */
import { isMap, isScalar, Pair, Scalar, visit, YAMLMap, type Document } from 'yaml';
import { getValueAtPath } from './schema-keys.ts';
import { coerceConfigValues } from './parsing/coerce-values.ts';
import { defaultConfigFile, rememberSource } from './source.ts';
import { maxListedProblems, describeSchemaIssues } from './parsing/schema-problems.ts';
import { resolveMachineReferences } from './references.ts';
import { configSchema, type Config } from './schema.ts';
import { parseYamlWithPositions, type YamlProblem } from './parsing/yaml-file.ts';
import { findAmbiguousNumbers, removeStrayYamlKeys, type YamlProblemAtOffset } from './parsing/yaml-mistakes.ts';

/** The settings of a thousand guests take half of it. */
export const maxConfigLength = 1024 * 1024;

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
    return { problems: [{ file, what: describeReadError(code, (error as Error).message) }] };
  }
  return loadConfig(text, file);
}

const tooLargeMessage = 'is larger than 1 MiB: is it the right file?';

function describeReadError(code: string | undefined, message: string): string {
  if (code === 'ENOENT') return 'does not exist';
  if (code === 'EFBIG') return tooLargeMessage;
  if (code === 'EACCES' || code === 'EPERM') return 'may not be read by this user; try as root';
  return code === 'EISDIR' ? 'is a folder, not a file' : `cannot be read: ${message}`;
}

/** Spaces as they come with text from web pages. YAML takes them for letters. The text keeps its length, so that places stay right. */
const unicodeSpacePattern = /[\u00a0\u1680\u2000-\u200a\u202f\u205f\u3000]/g;

/** @param text as `decodeTextFile` gives it @param file only for the messages */
export function loadConfig(text: string, file: string): LoadedConfig {
  if (text.length > maxConfigLength) return { problems: [{ file, what: tooLargeMessage }] };
  if (text.trim() === '') return { problems: [{ file, what: 'is empty: remove it to run with the defaults, or write at least one key' }] };
  const read = parseYamlWithPositions(text.replaceAll(unicodeSpacePattern, ' '), normalizeDocument);
  if (!('value' in read)) return { problems: sortAndLimitProblems(read.problems, file) };
  const { value: given, findPosition: placeOf } = read;
  // A file of comments alone has no value.
  const value = coerceConfigValues(given ?? {});
  const parsed = configSchema.safeParse(value);
  if (parsed.success && read.problems.length === 0) {
    const config = resolveMachineReferences(parsed.data);
    const isWritten = (path: readonly string[]) => getValueAtPath(given, path) !== undefined;
    rememberSource(config, { file, placeOf: (path) => placeOf(path, 'key'), isWritten });
    return { config };
  }
  const wrong = describeSchemaIssues(parsed.error?.issues ?? [], value, given).map(({ path, at, what }) => ({
    ...placeOf(path, at),
    what,
  }));
  const isTold = ({ line, column }: YamlProblem): boolean => read.problems.some((one) => one.line === line && one.column === column);
  return { problems: sortAndLimitProblems([...read.problems, ...wrong.filter((problem) => !isTold(problem))], file) };
}

/** What its writer meant, whatever a keyboard, a web page or YAML itself made of it. */
function normalizeDocument(document: Document): readonly YamlProblemAtOffset[] {
  unfoldDottedKeys(document);
  const doubtful = findAmbiguousNumbers(document);
  normalizeScalars(document);
  return [...doubtful, ...removeStrayYamlKeys(document)];
}

/** In the order of the file. */
function sortAndLimitProblems(problems: readonly YamlProblem[], file: string): readonly ConfigProblem[] {
  const inOrder = [...problems].sort((a, b) => (a.line ?? 0) - (b.line ?? 0) || (a.column ?? 0) - (b.column ?? 0));
  const [next] = inOrder.slice(maxListedProblems);
  return [
    ...inOrder.slice(0, maxListedProblems).map((problem) => ({ file, ...problem, what: truncateMessage(problem.what) })),
    ...(next === undefined ? [] : [{ file, ...next, what: 'and more problems from here on' }]),
  ];
}

/** A key may be as long as the file. */
function truncateMessage(what: string): string {
  return what.replaceAll(/\S{200,}/g, (word) => `${word.slice(0, 60)}…`).slice(0, 2000);
}

/** `FILE:LINE:COLUMN: what`. */
export function formatConfigProblem({ file, line, column, what }: ConfigProblem): string {
  return line === undefined ? `${file} ${what}` : `${file}:${line}${column === undefined ? '' : `:${column}`}: ${what}`;
}

/** Around a whole text, as word processors make them. */
const curlyQuotedPattern =
  /^[\u201c-\u201e\u2018-\u201a\u00ab\u00bb]([^\u201c-\u201e\u2018-\u201a\u00ab\u00bb]*)[\u201c\u201d\u2018\u2019\u00ab\u00bb]$/;
/** Latin letters as they are typed among Chinese and Japanese ones. */
const fullWidthPattern = /^[\uff01-\uff5e ]+$/;

/** A MAC address or a name of digits is not a number, and would lose its first zeros. `coerce-values.ts` makes a number of it where one is wanted. */
function normalizeScalars(document: Document): void {
  visit(document, {
    Scalar: (key, node) => {
      const { value, source, type } = node;
      if (typeof value === 'number' && (key === 'key' || `${value}` !== source)) node.value = source ?? `${value}`;
      if (typeof value === 'string' && type === Scalar.PLAIN)
        node.value = fullWidthPattern.test(value) ? value.normalize('NFKC') : (curlyQuotedPattern.exec(value)?.[1] ?? value);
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
  for (const { pair, path } of dotted) setAtPath(contents, path, pair.value, (pair.key as Scalar).range);
}

function setAtPath(map: YAMLMap, [name = '', ...below]: readonly string[], value: unknown, range: Scalar['range']): void {
  const there = map.items.find(({ key }) => isScalar(key) && String(key.value) === name);
  if (below.length === 0) return void map.items.push(new Pair<unknown, unknown>(createScalar(name, range), value));
  if (isMap(there?.value)) return setAtPath(there.value, below, value, range);
  const inner = new YAMLMap();
  inner.range = range ?? null;
  setAtPath(inner, below, value, range);
  if (there !== undefined && isScalar(there.value) && there.value.value === null) there.value = inner;
  else map.items.push(new Pair<unknown, unknown>(createScalar(name, range), inner));
}

function createScalar(value: string, range: Scalar['range']): Scalar {
  const scalar = new Scalar(value);
  scalar.range = range ?? null;
  return scalar;
}
