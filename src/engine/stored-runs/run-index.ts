/** Summarizes the ended runs in one file, so that listing them does not open every journal. It is only a cache, and may be deleted. */
import { z } from 'zod';
import { type StateStore, ignoreFileError } from '../../ports/store.ts';
import { parseJsonText } from '../state-files/json-file.ts';

/** The web UI may read this folder. */
const path = 'inventory/run-index.json';

/** The journals of this many recent runs are always opened, so that damage or an unfinished run among them is noticed. */
export const maxRecentRunsToInspect = 20;

const summarySchema = z.object({
  run: z.string(),
  counter: z.number(),
  beganAtMs: z.number(),
  trigger: z.literal('timer').optional(),
  schedule: z.string().optional(),
  isUnrestricted: z.boolean(),
  /** True if the timer started the run, and its plan was empty. */
  isIdle: z.boolean(),
  isSuccess: z.boolean(),
});
const indexSchema = z.array(summarySchema);

export type RunSummary = Readonly<z.infer<typeof summarySchema>>;

/** One command lists the runs several times. */
let lastRead: { readonly text: string; readonly index: ReadonlyMap<string, RunSummary> } | undefined;

export async function readRunIndex(store: StateStore): Promise<ReadonlyMap<string, RunSummary>> {
  const text = (await store.read(path).catch(ignoreFileError)) ?? '[]';
  if (lastRead?.text !== text)
    lastRead = { text, index: new Map(parseJsonText(text, indexSchema)?.map((summary) => [summary.run, summary])) };
  return lastRead.index;
}

export function writeRunIndex(store: StateStore, summaries: readonly RunSummary[]): Promise<void> {
  return store.write(path, `${JSON.stringify(summaries)}\n`, 'passing').catch(ignoreFileError);
}
