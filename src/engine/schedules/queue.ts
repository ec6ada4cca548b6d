/** Stores the starts of schedules that are due, but have not had their turn yet. Only the holder of the run lock may write the file. */
import { z } from 'zod';
import type { StateStore } from '../../ports/store.ts';

const path = 'schedule-queue.json';
/** `proxroll.service` deletes this file when it ends, and then has `proxroll-queue.timer` start it again. */
export const nextStartMarkerPath = 'next-schedule';

const queueSchema = z.object({
  /** Every start up to this time has been queued or skipped. */
  checkedAtMs: z.number().optional(),
  /** The schedules in the order in which they will run. Each is listed once, however many of its starts have passed. */
  waiting: z.array(z.object({ name: z.string(), dueAtMs: z.number() })).readonly(),
});

export type ScheduleQueue = Readonly<z.infer<typeof queueSchema>>;

/** A damaged file counts as an empty queue, because it must not stop all later starts. */
export async function readScheduleQueue(store: StateStore): Promise<ScheduleQueue> {
  const text = await store.read(path);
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

export async function deleteScheduleQueue(store: StateStore): Promise<void> {
  if ((await store.read(path)) !== undefined) await store.remove(path);
}
