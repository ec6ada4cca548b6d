/**
 * Parses JSON as Proxmox VE writes it: numbers may be strings, booleans have six spellings, and keys vary between releases. Unknown keys
 * are ignored. A missing key becomes `undefined`, never 0.
 */
import { z } from 'zod';
import type { ShellCommand } from '../../ports/shell.ts';
import { textQuery, createUnparsableOutputError, type Query, type CommandOutputOrigin } from './query.ts';

/** Accepts a number or a numeric string. */
export const lenientNumberSchema = scalarSchema('a number', (value) => {
  if (typeof value === 'number') return value;
  return typeof value === 'string' && /^\s*-?\d+(\.\d+)?\s*$/.test(value) ? Number(value) : undefined;
});

/** Accepts a string or a number, because Proxmox VE's Perl code may serialise a string of digits as a number. */
export const lenientStringSchema = scalarSchema('a string', (value) =>
  typeof value === 'number' ? String(value) : typeof value === 'string' ? value : undefined,
);

/** Accepts 0, 1, "0", "1", true, false, "" and null. */
export const lenientBooleanSchema = scalarSchema('a boolean', (value) => {
  if (value === true || value === 1 || value === '1') return true;
  return value === false || value === 0 || value === '0' || value === '' || value === null ? false : undefined;
});

/**
 * Builds a schema from a conversion function. This is faster than a zod union, which matters because most fields use it.
 *
 * @param read Returns `undefined` for an invalid value.
 */
function scalarSchema<T>(name: string, read: (value: unknown) => T | undefined): z.ZodType<T> {
  const parse = (input: unknown, context: z.RefinementCtx): T => {
    const value = read(input);
    if (value !== undefined) return value;
    context.issues.push({ code: 'custom', message: `not ${name}`, input });
    return z.NEVER;
  };
  return z.transform(parse);
}

/** Allows a field to be missing or null. Both become `undefined`. */
export function optionalJsonField<S extends z.ZodType>(schema: S) {
  // One transform is faster than chaining zod's optional, nullable and transform.
  const parse = (value: unknown, context: z.RefinementCtx): unknown => {
    if (value === undefined || value === null) return undefined;
    const result = schema.safeParse(value);
    if (result.success) return result.data;
    for (const issue of result.error.issues) context.issues.push({ ...issue, input: value } as never);
    return z.NEVER;
  };
  return z.transform(parse) as unknown as z.ZodOptional<S>;
}

/** Splits a delimited list such as `images,iso` or `web;db`, and sorts it. */
export function splitAndSortList(text = ''): readonly string[] {
  if (text === '') return [];
  return text
    .split(/[;,\s]+/)
    .filter((part) => part !== '')
    .sort();
}

/**
 * Parses a command's JSON output and validates it against a schema.
 *
 * @throws UnparsableOutputError, which names the first field that does not match the schema.
 */
export function parseJsonOutput<T>(schema: z.ZodType<T>, text: string, source: CommandOutputOrigin): T {
  let data: unknown;
  try {
    data = JSON.parse(text);
  } catch {
    throw createUnparsableOutputError(source, 'the JSON', text);
  }
  const result = schema.safeParse(data);
  if (result.success) return result.data;
  const issue = result.error.issues[0];
  const path = issue?.path ?? [];
  const actual = path.reduce<unknown>((value, key) => (value as Record<PropertyKey, unknown> | undefined)?.[key], data);
  throw createUnparsableOutputError(
    source,
    formatFieldPath(path),
    `${JSON.stringify(actual) ?? 'nothing'} (${issue?.message ?? 'invalid value'})`,
  );
}

/**
 * Creates a query for a command that prints JSON.
 *
 * @param transform Converts the validated JSON to the query's result type.
 */
export function jsonQuery<S, T>(
  command: ShellCommand,
  schema: z.ZodType<S>,
  transform: (data: S, source: CommandOutputOrigin) => T,
): Query<T> {
  return { ...textQuery(command, (text, source) => transform(parseJsonOutput(schema, text, source), source)), keepsLongLines: true };
}

function formatFieldPath(path: readonly PropertyKey[]): string {
  if (path.length === 0) return 'the JSON';
  return path.map((key, index) => (typeof key === 'number' ? `[${key}]` : index === 0 ? String(key) : `.${String(key)}`)).join('');
}
