/**
 * Passes what only root can read to the status route, which never calls the root helper. While the web UI is on, each command that may
 * change these facts writes the file, and so does `proxroll-page-status.service`: every ten minutes, and when the web server finds
 * that the summary's inputs have changed.
 */
import { z } from 'zod';
import { readJsonFile } from '../../engine/state-files/json-file.ts';
import type { MachineProblem } from '../../model/records/open-problems.ts';
import { ignoreFileError, type StateStore } from '../../ports/store.ts';
import { buildTimerOutlook, timerOutlookSchema, type ForecastSchedule } from '../../model/schedules/timer-outlook.ts';

const path = 'inventory/schedules.json';
const maxAgeMs = 60 * 60_000;

/** The versions of the configuration file, and of this node's hold files and timer, as `share/watch-web-inputs` prints them. */
const inputsSchema = z.object({ config: z.string(), others: z.string() });

export type SummaryInputs = Readonly<z.infer<typeof inputsSchema>>;

const summarySchema = z.object({
  /** They were read before anything else, so the summary is at least as new as these. */
  inputs: inputsSchema.optional(),
  atMs: z.number(),
  /** When each schedule next starts or continues a run. */
  startsMs: z.array(z.number()),
  failingSchedules: z.number(),
  hasOrphanedDrain: z.boolean(),
  /** True while a request to cancel the unfinished run is pending. */
  isCancelling: z.boolean().optional(),
  starts: timerOutlookSchema.shape.starts,
});

export type ScheduleSummary = Readonly<z.infer<typeof summarySchema>>;

export const outdatedSummary: ScheduleSummary = { atMs: 0, startsMs: [], failingSchedules: 0, hasOrphanedDrain: false, starts: [] };

export function summarizeSchedules(
  schedules: readonly ForecastSchedule[],
  problems: readonly MachineProblem[],
  hasOrphanedDrain: boolean,
  nowMs: number,
): ScheduleSummary {
  return {
    atMs: nowMs,
    startsMs: schedules.flatMap((schedule) => findNextWorkMs(schedule) ?? []),
    ...buildTimerOutlook(schedules, problems, nowMs),
    hasOrphanedDrain,
  };
}

function findNextWorkMs(schedule: ForecastSchedule): number | undefined {
  const { resumesAtMs, nextRunAtMs, isOnHold, startAfterHoldMs, missesWindow, heldUpBy, blockers } = schedule;
  if (resumesAtMs !== undefined || heldUpBy !== undefined || blockers !== undefined) return resumesAtMs;
  if (isOnHold === true) return startAfterHoldMs;
  return missesWindow === true ? undefined : nextRunAtMs;
}

export function writeScheduleSummary(store: StateStore, summary: ScheduleSummary): Promise<void> {
  return store.write(path, JSON.stringify(summary), 'passing');
}

/** Returns `undefined` if the summary is missing, unreadable or out of date. */
export async function readScheduleSummary(store: StateStore, nowMs: number): Promise<ScheduleSummary | undefined> {
  return omitOutdatedSummary(await readStoredSummary(store), nowMs);
}

export function readStoredSummary(store: StateStore): Promise<ScheduleSummary | undefined> {
  return readJsonFile(store, path, summarySchema).catch(ignoreFileError);
}

export function omitOutdatedSummary(summary: ScheduleSummary | undefined, nowMs: number): ScheduleSummary | undefined {
  return summary !== undefined && Math.abs(nowMs - summary.atMs) <= maxAgeMs ? summary : undefined;
}
