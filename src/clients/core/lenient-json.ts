/**
 * JSON as Proxmox VE writes it: numbers as strings, booleans in six spellings, keys that come and go. Unknown keys are ignored; a missing one is
 * `undefined`, never 0.
 */
import { z } from 'zod';
import type { ShellCommand } from '../../ports/shell.ts';
import { textQuery, unparsableOutput, type Query, type OutputOrigin } from './query.ts';

/** A number, or a string with one. */
export const lenientNumber = scalarSchema('a number', (value) => {
  if (typeof value === 'number') return value;
  return typeof value === 'string' && /^\s*-?\d+(\.\d+)?\s*$/.test(value) ? Number(value) : undefined;
});

/** Perl may write a text as a number. */
export const lenientString = scalarSchema('a text', (value) =>
  typeof value === 'number' ? String(value) : typeof value === 'string' ? value : undefined,
);

/** 0, 1, "0", "1", true, false, "" and null. */
export const lenientBoolean = scalarSchema('yes or no', (value) => {
  if (value === true || value === 1 || value === '1') return true;
  return value === false || value === 0 || value === '0' || value === '' || value === null ? false : undefined;
});

/** Faster than zod's union, and most fields are like this. @param read returns nothing for a wrong value */
function scalarSchema<T>(name: string, read: (value: unknown) => T | undefined): z.ZodType<T> {
  const parse = (input: unknown, context: z.RefinementCtx): T => {
    const value = read(input);
    if (value !== undefined) return value;
    context.issues.push({ code: 'custom', message: `not ${name}`, input });
    return z.NEVER;
  };
  return z.transform(parse);
}

/** Missing or null. */
export function optionalField<S extends z.ZodType>(schema: S) {
  // Faster than zod's optional, nullable and transform together.
  const parse = (value: unknown, context: z.RefinementCtx): unknown => {
    if (value === undefined || value === null) return undefined;
    const result = schema.safeParse(value);
    if (result.success) return result.data;
    for (const issue of result.error.issues) context.issues.push({ ...issue, input: value } as never);
    return z.NEVER;
  };
  return z.transform(parse) as unknown as z.ZodOptional<S>;
}

/** A list in one string (`images,iso`, `web;db`). */
export function splitSortedList(text = ''): readonly string[] {
  if (text === '') return [];
  return text
    .split(/[;,\s]+/)
    .filter((part) => part !== '')
    .sort();
}

/** @throws UnparsableOutputError naming the first field that does not fit */
export function parseJsonOutput<T>(schema: z.ZodType<T>, text: string, source: OutputOrigin): T {
  let data: unknown;
  try {
    data = JSON.parse(text);
  } catch {
    throw unparsableOutput(source, 'the JSON', text);
  }
  const result = schema.safeParse(data);
  if (result.success) return result.data;
  const issue = result.error.issues[0];
  const path = issue?.path ?? [];
  const seen = path.reduce<unknown>((value, key) => (value as Record<PropertyKey, unknown> | undefined)?.[key], data);
  throw unparsableOutput(
    source,
    formatFieldPath(path),
    `${issue?.message ?? 'it does not fit'}, seen ${JSON.stringify(seen) ?? 'nothing'}`,
  );
}

/** @param change makes our type of it */
export function jsonQuery<S, T>(command: ShellCommand, schema: z.ZodType<S>, change: (data: S, source: OutputOrigin) => T): Query<T> {
  return { ...textQuery(command, (text, source) => change(parseJsonOutput(schema, text, source), source)), keepsLongLines: true };
}

function formatFieldPath(path: readonly PropertyKey[]): string {
  if (path.length === 0) return 'the JSON';
  return path.map((key, index) => (typeof key === 'number' ? `[${key}]` : index === 0 ? String(key) : `.${String(key)}`)).join('');
}
