/** Compares the starts that the `schedule` setting asks for with those that systemd will make. Times are wall-clock minutes since 1970. */
import { formatShortList } from '../model/text/format.ts';
import { minutesPerDay } from '../model/maintenance-windows/maintenance-window.ts';
import { formatScheduledStart, listWallClockStarts, type ScheduledStart } from '../model/schedules/schedule-syntax.ts';
import { findInstantMs } from '../model/schedules/schedule-times.ts';
import type { ScheduleIssue } from './schedule-checks.ts';
import { createWallClock } from '../model/time/time-zone.ts';

/** A year includes both changes of daylight saving time. */
const comparedMinutes = 366 * minutesPerDay;
/** The next two hours are left out, because systemd is asked a moment later, and because an hour may be repeated. */
const marginMinutes = 120;

/** Returns how many starts systemd must list to cover the compared time. */
export function countStartsToCompare(start: ScheduledStart, nowMs: number): number {
  const endMinute = nowMs / 60_000 + comparedMinutes;
  // The extra ones cover the offset of the time zone and a repeated hour.
  return listWallClockStarts(start, nowMs).filter((minute) => minute <= endMinute).length + 3;
}

/**
 * Reports the starts of the next year that will not happen as written.
 *
 * @param systemdStartsMs - The starts that systemd lists for this entry, or `undefined` if systemd could not be asked.
 */
export function findScheduledStartIssues(
  start: ScheduledStart,
  timeZone: string,
  nowMs: number,
  systemdStartsMs: readonly number[] | undefined,
): readonly ScheduleIssue[] {
  const toWallClock = createWallClock(timeZone);
  const nowMinute = toWallClock(nowMs);
  const isCompared = (minute: number) => minute > nowMinute + marginMinutes && minute <= nowMinute + comparedMinutes;
  const wanted = listWallClockStarts(start, nowMinute * 60_000).filter(isCompared);
  const skipped = wanted.filter((minute) => findInstantMs(minute, toWallClock) === undefined);
  const actual = systemdStartsMs?.map(toWallClock).filter(isCompared);
  const missing = actual === undefined ? [] : wanted.filter((minute) => !actual.includes(minute) && !skipped.includes(minute));
  const extra = (actual ?? []).filter((minute, index, all) => !wanted.includes(minute) || all.indexOf(minute) !== index);
  const name = formatScheduledStart(start);
  const describe = (what: string, minutes: readonly number[]) =>
    minutes.length === 0 ? [] : [`${what} ${formatShortList(minutes.map(formatWallClockMinute))}`];
  const differences = [...describe('it has no start at', missing), ...describe('it has an extra start at', extra)];
  const headlines = [
    ...skipped.map(
      (minute) =>
        `${name} starts no run at ${formatWallClockMinute(minute)}, because daylight saving time skips that hour; choose another time of day`,
    ),
    ...(differences.length === 0 ? [] : [`systemd does not follow ${name}: ${differences.join(', and ')}; choose another time of day`]),
  ];
  return headlines.map((headline) => ({ severity: 'note', key: 'schedule', headline }));
}

function formatWallClockMinute(minute: number): string {
  return new Date(minute * 60_000).toISOString().slice(0, 16).replace('T', ' ');
}

/** Explains why systemd rejects a schedule. Only its time zone can be the cause. */
export function explainRejectedTimeZone(timeZone: string): { readonly headline: string; readonly advice: string } {
  return {
    headline: `systemd does not know the time zone ${timeZone}, so the timer cannot follow the schedule`,
    advice: 'set time_zone to a name that it knows; to list them: timedatectl list-timezones',
  };
}
