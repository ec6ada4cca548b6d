/** Stores the starts of schedules that are due, but have not had their turn yet. Only the holder of the run lock may change the file. */
import { z } from 'zod';
import type { StateStore } from '../../ports/store.ts';
import { listRuns } from '../stored-runs/stored-runs.ts';

const path = 'schedule-queue.json';
/** `proxroll.service` deletes this file when it ends, and then has `proxroll-queue.timer` start it again. */
export const nextStartMarkerPath = 'next-schedule';
/** This file has the time, in seconds since 1970, at which `share/arm-wake-timer` has the service started again. */
const wakeTimePath = 'wake-at';

const startSchema = z.object({
  name: z.string(),
  dueAtMs: z.number(),
  isRetry: z.literal(true).optional(),
  /** How often the service has ended during this start's turn, before its run had begun. */
  interruptions: z.number().optional(),
});

const unservedStartSchema = z.object({
  name: z.string(),
  /** When the start was last tried or found to be missed, or when its run ended. */
  triedAtMs: z.number(),
  /** The runs since this time belong to the start. */
  firstTriedAtMs: z.number().optional(),
});

const queueSchema = z.object({
  /** Every start up to this time has been queued or skipped. */
  checkedAtMs: z.number().optional(),
  /** The schedules in the order in which they will run. Each is listed once, however many of its starts have passed. */
  waiting: z.array(startSchema).readonly(),
  /** The start that has its turn, until its run has begun or is refused. Its run is the one that follows `previousRun`. */
  starting: startSchema.extend({ previousRun: z.string().optional() }).optional(),
  /** The starts whose work may still be due. */
  unserved: z.array(unservedStartSchema).readonly().optional(),
  /** When the service last ended with a reason to be started again at once. */
  startExpectedAtMs: z.number().optional(),
  hadNamedSchedules: z.boolean().optional(),
});

export type QueuedStart = Readonly<z.infer<typeof startSchema>>;
export type UnservedStart = Readonly<z.infer<typeof unservedStartSchema>>;
export type ScheduleQueue = Readonly<z.infer<typeof queueSchema>>;

/** The first journal entry ends a start's turn. No second write is needed for that, so a kill can neither lose nor repeat the start. */
export async function readScheduleQueue(store: StateStore): Promise<ScheduleQueue> {
  const { starting, ...queue } = parseQueue(await store.read(path));
  return starting !== undefined && starting.previousRun === (await listRuns(store)).at(-1) ? { ...queue, starting } : queue;
}

/** A damaged file counts as an empty queue, because it must not stop all later starts. */
function parseQueue(text: string | undefined): ScheduleQueue {
  try {
    return queueSchema.safeParse(JSON.parse(text ?? 'null')).data ?? { waiting: [] };
  } catch (error) {
    if (error instanceof SyntaxError) return { waiting: [] };
    throw error;
  }
}

export async function saveScheduleQueue(store: StateStore, queue: ScheduleQueue): Promise<void> {
  await store.write(path, `${JSON.stringify(queue)}\n`);
}

export async function hasWakeTime(store: StateStore): Promise<boolean> {
  return (await store.read(wakeTimePath)) !== undefined;
}

/** Returns 0 if no time is stored. */
export async function readWakeTimeMs(store: StateStore): Promise<number> {
  return Number(await store.read(wakeTimePath)) * 1000 || 0;
}

/** Stores the next of these times. A past time sets no timer, but makes the service check again when `proxroll.timer` is started. */
export async function saveWakeTime(store: StateStore, timesMs: readonly number[], nowMs: number): Promise<void> {
  const nextMs = Math.min(...timesMs.filter((ms) => ms > nowMs));
  // The time must still lie ahead when this process has ended.
  const wakeMs = Number.isFinite(nextMs) ? Math.max(nextMs, nowMs + 30_000) : 0;
  if (timesMs.length > 0) await store.write(wakeTimePath, `${Math.ceil(wakeMs / 1000)}\n`);
  else if (await hasWakeTime(store)) await store.remove(wakeTimePath);
}
