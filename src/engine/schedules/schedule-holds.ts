/** Stores the holds on each schedule, and works out how long a hold must last to skip one start. */
import { z } from 'zod';
import { findSchedule, getAppliedScheduleName, type Schedule } from '../../config/schedules.ts';
import { isHeldAt } from '../../model/holds-and-freezes/holds-and-freezes.ts';
import {
  describeScheduleHold,
  formatScheduleRelease,
  listOpenHolds,
  scheduleHoldSchema,
  type ScheduleHold,
} from '../../model/holds-and-freezes/schedule-hold.ts';
import { getScheduleFilePath } from '../../model/schedules/run-schedule.ts';
import { findInstantMs, findNextStartMs } from '../../model/schedules/schedule-times.ts';
import { createWallClock } from '../../model/time/time-zone.ts';
import type { StateStore } from '../../ports/store.ts';
import { parseJsonText } from '../state-files/json-file.ts';
import { findWindowEndMs } from './missed-starts.ts';
import { maxStartDelayHours } from '../time-budget/late-start.ts';
import type { Finding } from '../../model/run/finding.ts';
import type { ScheduleEnvironment } from './timer-state.ts';

const file = 'schedule-holds.json';

/** To be safe, a damaged file counts as a hold without an end, as the cluster's does. */
export async function readScheduleHolds(store: StateStore, name: string): Promise<readonly ScheduleHold[]> {
  const path = getScheduleFilePath(name, file);
  const text = await store.read(path);
  if (text === undefined) return [];
  return parseJsonText(text, z.array(scheduleHoldSchema)) ?? [{ fromMs: 0, reason: `the file ${path} is damaged` }];
}

export async function saveScheduleHolds(store: StateStore, name: string, holds: readonly ScheduleHold[]): Promise<void> {
  await store.write(getScheduleFilePath(name, file), `${JSON.stringify(holds)}\n`);
}

/** Returns true if the schedule's own holds cover this time. The cluster's hold is not consulted. */
export async function isScheduleHeldAt(store: StateStore, name: string, atMs: number): Promise<boolean> {
  return isHeldAt(undefined, atMs, await readScheduleHolds(store, name));
}

/** Warns in a schedule's plan that the timer will skip its next start. A person may still start the run. */
export async function listScheduleHoldFindings({ config, ports: { store, clock } }: ScheduleEnvironment): Promise<readonly Finding[]> {
  const schedule = findSchedule(config, getAppliedScheduleName(config));
  if (schedule === undefined) return [];
  const { name, times } = schedule;
  return listOpenHolds(await readScheduleHolds(store, name), clock.now())
    .filter((hold) => isHeldAt(undefined, findNextStartMs(times, config.time_zone, clock.now()) ?? Infinity, [hold]))
    .map((hold) => ({
      check: 'hold',
      severity: 'warning',
      subject: 'cluster',
      headline: `the timer will skip the next run of schedule ${name}`,
      evidence: describeScheduleHold(name, hold, clock.now()),
      advice: formatScheduleRelease(name, [hold]),
    }));
}

/**
 * A hold that skips one run lasts until the day of the following one, so the run stays skipped if its schedule is moved. It also covers all
 * the time in which the skipped run could begin late.
 */
export function findEndOfSkipMs({ name, config }: Schedule, dueAtMs: number, followingMs: number): number {
  const windowEndMs = findWindowEndMs({ name, dueAtMs }, config) ?? dueAtMs;
  const latestMs = windowEndMs > dueAtMs ? windowEndMs : dueAtMs + maxStartDelayHours * 3_600_000;
  if (!Number.isFinite(followingMs)) return latestMs;
  const toWallClock = createWallClock(config.time_zone);
  const minute = toWallClock(followingMs);
  const midnightMs = findInstantMs(minute - (minute % (24 * 60)), toWallClock) ?? followingMs;
  return Math.min(Math.max(latestMs, midnightMs), followingMs);
}
