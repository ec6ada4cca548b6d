/** Reads a YAML file according to a schema, and reports every problem with its file, line and key. */
import { isDeepStrictEqual } from 'node:util';
import { isScalar, visit, type Document } from 'yaml';
import { z } from 'zod';
import { getValueAtPath } from '../../../src/config/schema-keys.ts';
import { parseYamlWithPositions as readText, type ParsedYaml, type YamlProblem } from '../../../src/config/parsing/yaml-file.ts';
import type { YamlProblemAtOffset } from '../../../src/config/parsing/yaml-mistakes.ts';

/** One problem a line. */
export class ScenarioFileError extends Error {
  override readonly name = 'SpecProblem';
}

/** @returns also `FILE:LINE` of each key @throws ScenarioFileError */
export function parseYamlWithLines<T>(
  text: string,
  file: string,
  schema: z.ZodType<T>,
): { readonly said: T; readonly lineOf: (path: readonly string[]) => string } {
  const told = (problems: readonly YamlProblem[]) =>
    new ScenarioFileError(problems.map(({ line, what }) => `${file}:${line === undefined ? '' : `${line}:`} ${what}`).join('\n'));
  const read = readText(text, findUnitlessMemory);
  if (!('value' in read) || read.problems.length > 0) throw told(read.problems);
  if (read.value === null) throw told([{ what: 'is empty' }]);
  const parsed = schema.safeParse(read.value);
  if (parsed.success) return { said: parsed.data, lineOf: (path) => `${file}:${read.findPosition(path, 'key').line}` };
  throw told(parsed.error.issues.flatMap((issue) => listYamlProblems(read, issue)));
}

/** No guest has less. A smaller number is meant in MiB, as in Proxmox VE. */
const minMemoryBytes = 16 * 1024 ** 2;

function findUnitlessMemory(document: Document): readonly YamlProblemAtOffset[] {
  const found: YamlProblemAtOffset[] = [];
  visit(document, {
    Pair: (_index, { key, value }) => {
      if (!isScalar(key) || key.value !== 'memory' || !isScalar(value) || typeof value.value !== 'number') return;
      const { value: bytes } = value;
      if (bytes > 0 && bytes < minMemoryBytes)
        found.push({ at: key.range?.[0] ?? 0, what: `memory: ${bytes} would be so many bytes; say ${bytes}MiB` });
    },
  });
  return found;
}

function listYamlProblems(read: ParsedYaml, issue: z.core.$ZodIssue): readonly YamlProblem[] {
  const path = issue.path.map(String);
  if (issue.code === 'unrecognized_keys')
    return issue.keys.map((key) => ({ ...read.findPosition([...path, key], 'key'), what: `unknown word: ${[...path, key].join('.')}` }));
  // Of several forms the one whose problems are about the fewest words was probably meant.
  if (issue.code === 'invalid_union' && issue.errors.length > 0) {
    const isThere = (inner: Path): boolean => getValueAtPath(read.value, [...path, ...inner]) !== undefined;
    const meant = [...issue.errors].sort((a, b) => scoreMismatch(a, isThere) - scoreMismatch(b, isThere))[0] ?? [];
    return meant.flatMap((inner) =>
      listYamlProblems(read, { ...mergeAllowedValues(inner, issue.errors), path: [...issue.path, ...inner.path] }),
    );
  }
  // The problem of a key is one level deeper.
  const message = issue.code === 'invalid_key' ? issue.issues.map((inner) => inner.message).join(', ') : issue.message;
  return [{ ...read.findPosition(path, 'key'), what: `${path.length === 0 ? '' : `${path.join('.')}: `}${message}` }];
}

/** Each form allows other values for the same word, and any of them may have been meant. */
function mergeAllowedValues(issue: z.core.$ZodIssue, forms: readonly (readonly z.core.$ZodIssue[])[]): z.core.$ZodIssue {
  if (issue.code !== 'invalid_value') return issue;
  const values = forms
    .flat()
    .flatMap((other) => (other.code === 'invalid_value' && isDeepStrictEqual(other.path, issue.path) ? other.values : []));
  return { ...issue, message: `must be one of ${[...new Set(values)].map(String).join(', ')}` };
}

type Path = readonly PropertyKey[];

/**
 * How little of a form is in the text. A word that is there and says something else (`apt: locked`) weighs more than two that are missing, and
 * less than one that is missing beside one that is unknown. Forms come in groups, which weigh what the lightest of them does.
 */
function scoreMismatch(issues: readonly z.core.$ZodIssue[], isThere: (path: Path) => boolean): number {
  return issues.reduce((sum, issue) => {
    if (issue.code === 'unrecognized_keys') return sum + 6 * issue.keys.length;
    if (issue.code === 'invalid_union' && issue.errors.length > 0)
      return sum + Math.min(...issue.errors.map((inner) => scoreMismatch(inner, (path) => isThere([...issue.path, ...path]))));
    return sum + (issue.code === 'invalid_value' && issue.path.length > 0 && isThere(issue.path) ? 9 : 4);
  }, 0);
}

const bytesPerUnit: Readonly<Record<string, number>> = { B: 1, KiB: 1024, MiB: 1024 ** 2, GiB: 1024 ** 3, TiB: 1024 ** 4 };

/** `8GiB`, `512 MiB`, or a number of bytes. */
export const byteSizeSchema = z
  .union([z.number().int().min(0), z.string().regex(/^\d+(\.\d+)? ?(B|KiB|MiB|GiB|TiB)$/, 'must be a size such as 8GiB')])
  .transform((value) => {
    if (typeof value === 'number') return value;
    const [, count = '0', unit = 'B'] = /^([\d.]+) ?(\w+)$/.exec(value) ?? [];
    return Math.round(Number(count) * (bytesPerUnit[unit] ?? 1));
  });

const msPerUnit: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, min: 60_000, h: 3_600_000, d: 86_400_000 };

/** `90s`, `5m`, `1h30m`: a length of time in milliseconds. */
export const timeSpanSchema = z
  .string()
  .regex(/^(\d+(ms|s|min|m|h|d))+$/, 'must be a length of time such as 90s')
  .transform((value) =>
    [...value.matchAll(/(\d+)(ms|s|min|m|h|d)/g)].reduce((sum, [, count, unit]) => sum + Number(count) * (msPerUnit[unit ?? 's'] ?? 1), 0),
  );
