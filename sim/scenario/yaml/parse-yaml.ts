/** Parses a YAML file with a schema and reports every problem with its file, line and key. */
import { isDeepStrictEqual } from 'node:util';
import { isScalar, visit, type Document } from 'yaml';
import { z } from 'zod';
import { getValueAtPath } from '../../../src/config/schema-keys.ts';
import { parseYamlWithPositions as readText, type ParsedYaml, type YamlProblem } from '../../../src/config/parsing/yaml-file.ts';
import type { YamlProblemAtOffset } from '../../../src/config/parsing/yaml-mistakes.ts';

/** The message of this error lists one problem per line. */
export class ScenarioFileError extends Error {
  override readonly name = 'SpecProblem';
}

/**
 * Returns the parsed value, and a function that gives `FILE:LINE` for any key.
 *
 * @throws ScenarioFileError if the text is invalid.
 */
export function parseYamlWithLines<T>(
  text: string,
  file: string,
  schema: z.ZodType<T>,
): { readonly said: T; readonly lineOf: (path: readonly string[]) => string } {
  const toError = (problems: readonly YamlProblem[]) =>
    new ScenarioFileError(problems.map(({ line, what }) => `${file}:${line === undefined ? '' : `${line}:`} ${what}`).join('\n'));
  const read = readText(text, findUnitlessMemory);
  if (!('value' in read) || read.problems.length > 0) throw toError(read.problems);
  if (read.value === null) throw toError([{ what: 'is empty' }]);
  const parsed = schema.safeParse(read.value);
  if (parsed.success) return { said: parsed.data, lineOf: (path) => `${file}:${read.findPosition(path, 'key').line}` };
  throw toError(parsed.error.issues.flatMap((issue) => listYamlProblems(read, issue)));
}

/** No guest has less memory than this. A smaller number was probably meant in MiB, as in Proxmox VE. */
const minMemoryBytes = 16 * 1024 ** 2;

function findUnitlessMemory(document: Document): readonly YamlProblemAtOffset[] {
  const found: YamlProblemAtOffset[] = [];
  visit(document, {
    Pair: (_index, { key, value }) => {
      if (!isScalar(key) || key.value !== 'memory' || !isScalar(value) || typeof value.value !== 'number') return;
      const { value: bytes } = value;
      if (bytes > 0 && bytes < minMemoryBytes)
        found.push({ at: key.range?.[0] ?? 0, what: `memory: ${bytes} has no unit and would mean bytes; did you mean ${bytes}MiB?` });
    },
  });
  return found;
}

function listYamlProblems(read: ParsedYaml, issue: z.core.$ZodIssue): readonly YamlProblem[] {
  const path = issue.path.map(String);
  if (issue.code === 'unrecognized_keys')
    return issue.keys.map((key) => ({ ...read.findPosition([...path, key], 'key'), what: `unknown key: ${[...path, key].join('.')}` }));
  // The union member with the fewest problems is probably the one that the author intended.
  if (issue.code === 'invalid_union' && issue.errors.length > 0) {
    const isPresent = (inner: Path): boolean => getValueAtPath(read.value, [...path, ...inner]) !== undefined;
    const bestMatch = [...issue.errors].sort((a, b) => scoreMismatch(a, isPresent) - scoreMismatch(b, isPresent))[0] ?? [];
    return bestMatch.flatMap((inner) =>
      listYamlProblems(read, { ...mergeAllowedValues(inner, issue.errors), path: [...issue.path, ...inner.path] }),
    );
  }
  // Zod nests the issues of an invalid record key one level deeper.
  const message = issue.code === 'invalid_key' ? issue.issues.map((inner) => inner.message).join(', ') : issue.message;
  return [{ ...read.findPosition(path, 'key'), what: `${path.length === 0 ? '' : `${path.join('.')}: `}${message}` }];
}

/** Each union member allows different values for the same key, so the message lists all of them. */
function mergeAllowedValues(issue: z.core.$ZodIssue, forms: readonly (readonly z.core.$ZodIssue[])[]): z.core.$ZodIssue {
  if (issue.code !== 'invalid_value') return issue;
  const values = forms
    .flat()
    .flatMap((other) => (other.code === 'invalid_value' && isDeepStrictEqual(other.path, issue.path) ? other.values : []));
  return { ...issue, message: `must be one of ${[...new Set(values)].map(String).join(', ')}` };
}

type Path = readonly PropertyKey[];

/**
 * Scores how badly the input matches a union member. A key with the wrong value (`apt: locked`) scores more than two missing
 * keys, but less than one missing key plus one unknown key. A nested union scores as its best member.
 */
function scoreMismatch(issues: readonly z.core.$ZodIssue[], isPresent: (path: Path) => boolean): number {
  return issues.reduce((sum, issue) => {
    if (issue.code === 'unrecognized_keys') return sum + 6 * issue.keys.length;
    if (issue.code === 'invalid_union' && issue.errors.length > 0)
      return sum + Math.min(...issue.errors.map((inner) => scoreMismatch(inner, (path) => isPresent([...issue.path, ...path]))));
    return sum + (issue.code === 'invalid_value' && issue.path.length > 0 && isPresent(issue.path) ? 9 : 4);
  }, 0);
}

const bytesPerUnit: Readonly<Record<string, number>> = { B: 1, KiB: 1024, MiB: 1024 ** 2, GiB: 1024 ** 3, TiB: 1024 ** 4 };

/** Parses a size such as `8GiB` or `512 MiB`, or a plain number of bytes. */
export const byteSizeSchema = z
  .union([z.number().int().min(0), z.string().regex(/^\d+(\.\d+)? ?(B|KiB|MiB|GiB|TiB)$/, 'must be a size such as 8GiB')])
  .transform((value) => {
    if (typeof value === 'number') return value;
    const [, count = '0', unit = 'B'] = /^([\d.]+) ?(\w+)$/.exec(value) ?? [];
    return Math.round(Number(count) * (bytesPerUnit[unit] ?? 1));
  });

const msPerUnit: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, min: 60_000, h: 3_600_000, d: 86_400_000 };

/** Parses a duration such as `90s`, `5m` or `1h30m` into milliseconds. */
export const timeSpanSchema = z
  .string()
  .regex(/^(\d+(ms|s|min|m|h|d))+$/, 'must be a duration such as 90s')
  .transform((value) =>
    [...value.matchAll(/(\d+)(ms|s|min|m|h|d)/g)].reduce((sum, [, count, unit]) => sum + Number(count) * (msPerUnit[unit ?? 's'] ?? 1), 0),
  );
