/** Reads what kind of run a journal belongs to from its first line, because a whole journal can be tens of megabytes. */
import { z } from 'zod';
import type { StateStore } from '../../ports/store.ts';
import { getJournalPath } from './journal.ts';

const firstLineSchema = z.object({
  at: z.number(),
  event: z.object({
    type: z.literal('run.began'),
    trigger: z.literal('timer').optional(),
    schedule: z.object({ name: z.string() }).optional(),
  }),
});

export interface RunHeader {
  readonly run: string;
  /** This is missing, like the other fields, if the first line is damaged. */
  readonly beganAtMs?: number;
  readonly trigger?: 'timer' | undefined;
  readonly schedule?: string | undefined;
}

/** On a large cluster, the first line holds many check results. */
const readSizesBytes = [16 * 1024, 256 * 1024, 8 * 1024 * 1024];

export async function readRunHeader(store: StateStore, run: string): Promise<RunHeader> {
  for (const bytes of readSizesBytes) {
    const text = (await store.readPart(getJournalPath(run), 'beginning', bytes)) ?? '';
    if (text.includes('\n')) return parseHeader(run, text.slice(0, text.indexOf('\n')));
  }
  return { run };
}

function parseHeader(run: string, line: string): RunHeader {
  try {
    const { data } = firstLineSchema.safeParse(JSON.parse(line));
    return data === undefined ? { run } : { run, beganAtMs: data.at, trigger: data.event.trigger, schedule: data.event.schedule?.name };
  } catch (error) {
    if (error instanceof SyntaxError) return { run };
    throw error;
  }
}
