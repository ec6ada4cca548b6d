/** Remembers when proxroll first saw something whose age no machine reports. Each thing has its own file in the state folder. */
import { z } from 'zod';
import { measureAge } from '../../model/time/age.ts';
import { addClockReading, buildTimeline, type ClockReading } from '../../model/time/clock-changes.ts';
import type { Ports } from '../../ports/ports.ts';
import { ignoreDiskFullError } from '../../ports/store.ts';
import { readJsonFile } from './json-file.ts';

/** `ageMs` is the age at the time `atMs`. */
const recordSchema = z.object({
  ageMs: z.number().min(0),
  atMs: z.number(),
  stamp: z.object({ bootId: z.string(), uptimeMs: z.number() }).optional(),
});

/**
 * Returns the real time since the first call with this name. If the record is damaged, the count starts again.
 *
 * @param name - A valid file name.
 */
export async function measureMsSinceFirstSeen(name: string, { store, clock }: Pick<Ports, 'store' | 'clock'>): Promise<number> {
  const path = `first-seen/${name}.json`;
  const record = await readJsonFile(store, path, recordSchema);
  const now: ClockReading = { atMs: clock.now(), stamp: clock.uptime?.() };
  const timeline = record && buildTimeline(addClockReading([], record), now);
  const ageMs = record === undefined || timeline === undefined ? 0 : record.ageMs + measureAge(timeline, record.atMs).ms;
  // A change of the clock can be measured only within one boot, so the record is renewed after each change and each boot.
  if (timeline?.clockChanges.length !== 0) await ignoreDiskFullError(store.write(path, `${JSON.stringify({ ageMs, ...now })}\n`));
  return ageMs;
}
