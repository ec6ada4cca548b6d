/** Reads what kind of run a journal belongs to from its first line, because a whole journal can be tens of megabytes. */
import { z } from 'zod';
import type { RunEventPayload } from '../../model/run/event.ts';
import type { StateStore } from '../../ports/store.ts';
import { getJournalPath } from '../journal/journal.ts';

const firstLineSchema = z.object({
  at: z.number(),
  event: z.looseObject({
    type: z.literal('run.began'),
    only: z.array(z.string()),
    trigger: z.literal('timer').optional(),
    schedule: z.object({ name: z.string() }).optional(),
    overrides: z.object({ reboot: z.string().optional() }).optional(),
  }),
});

/** Each of these fields of the first event limits what a run does. */
const restrictions = [
  'stages',
  'targets',
  'manualNode',
  'rollback',
  'guestRollback',
  'rebootOnly',
] satisfies readonly (keyof RunEventPayload<'run.began'>)[];

export interface RunHeader {
  readonly run: string;
  /** This is missing, like the other fields, if the first line is damaged. */
  readonly beganAtMs?: number;
  readonly trigger?: 'timer' | undefined;
  readonly schedule?: string | undefined;
  /** True if the run was to upgrade all machines. */
  readonly isUnrestricted?: boolean;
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
    if (data === undefined) return { run };
    const { event } = data;
    const isUnrestricted =
      event.only.length === 0 && event.overrides?.reboot === undefined && restrictions.every((field) => event[field] === undefined);
    return { run, beganAtMs: data.at, trigger: event.trigger, schedule: event.schedule?.name, isUnrestricted };
  } catch (error) {
    if (error instanceof SyntaxError) return { run };
    throw error;
  }
}
