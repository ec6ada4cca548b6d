/** Calculates when a schedule starts. One timer serves all schedules, so systemd cannot say which of them is due. */
import { includesDay } from './day-syntax.ts';
import { minutesPerDay } from '../maintenance-windows/maintenance-window.ts';
import { parseSchedule } from './schedule-syntax.ts';
import { createWallClock } from '../time/time-zone.ts';

const minuteMs = 60_000;
const dayMs = minutesPerDay * minuteMs;
/** One month is not enough, because a monthly start can fall into the hour that daylight saving time skips. */
const maxGapMs = 71 * dayMs;

/**
 * Lists the starts after `afterMs` and up to `untilMs`, oldest first.
 *
 * @param times - The entries of a `schedule` setting.
 */
export function listStartsMs(times: readonly string[], timeZone: string, afterMs: number, untilMs: number): readonly number[] {
  const toWallClock = createWallClock(timeZone);
  const firstDay = Math.floor(afterMs / dayMs) - 1;
  const days = Array.from({ length: Math.max(0, Math.floor(untilMs / dayMs) + 2 - firstDay) }, (_, offset) => firstDay + offset);
  const minutes = parseSchedule(times).flatMap((start) =>
    days.filter((day) => includesDay(start, day)).map((day) => day * minutesPerDay + start.minuteOfDay),
  );
  const startsMs = [...new Set(minutes)].flatMap((minute) => findInstantMs(minute, toWallClock) ?? []);
  return startsMs.filter((ms) => ms > afterMs && ms <= untilMs).sort((a, b) => a - b);
}

export function findNextStartMs(times: readonly string[], timeZone: string, nowMs: number): number | undefined {
  // Converting each start of a daily schedule is slow, and only the first is needed.
  return listStartsMs(times, timeZone, nowMs, nowMs + dayMs)[0] ?? listStartsMs(times, timeZone, nowMs, nowMs + maxGapMs)[0];
}

/**
 * Returns when the wall clock first shows this minute, or `undefined` if daylight saving time skips it. It tries the offsets from UTC that
 * apply a day earlier and a day later.
 */
export function findInstantMs(minute: number, toWallClock: (ms: number) => number): number | undefined {
  return [minute - minutesPerDay, minute + minutesPerDay]
    .map((nearby) => (minute - (toWallClock(nearby * minuteMs) - nearby)) * minuteMs)
    .find((ms) => toWallClock(ms) === minute);
}

export function startsMoreThanWeekly(times: readonly string[]): boolean {
  const weeks = 4;
  return listStartsMs(times, 'UTC', 0, weeks * 7 * dayMs).length > weeks;
}
