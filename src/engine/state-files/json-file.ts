/** Reads the small JSON files in the state folder that proxroll can do without. */
import type { z } from 'zod';
import type { StateStore } from '../../ports/store.ts';
import { restoreCommands } from '../../model/text/command-ranges.ts';

/** Returns `undefined` if the file is missing or damaged. */
export async function readJsonFile<T>(store: StateStore, path: string, schema: z.ZodType<T>): Promise<T | undefined> {
  const text = await store.read(path);
  return text === undefined ? undefined : parseJsonText(text, schema);
}

export function parseJsonText<T>(text: string, schema: z.ZodType<T>): T | undefined {
  try {
    return schema.safeParse(restoreCommands(JSON.parse(text))).data;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
