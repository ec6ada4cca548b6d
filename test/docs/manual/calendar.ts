/** Stands in for `systemd-analyze calendar`, for expressions such as `*-*-* 03:00:00` and `Sun *-*-01..07 04:00:00`. */
import assert from 'node:assert/strict';
import { getDayNumber, toInstantMs } from '../../year/local-time.ts';
import { listDays } from '../../year/schedules.ts';

export function listCalendarStarts(calendar: string, afterMs: number, count: number): readonly number[] {
  const [, weekday = '', first = '1', last = '31', time = ''] =
    /^(?:(\w{3}) )?\*-\*-(?:\*|(\d+)\.\.(\d+)) (\d\d:\d\d):00$/.exec(calendar) ?? assert.fail(`unknown calendar: ${calendar}`);
  return listDays(getDayNumber(afterMs), getDayNumber(afterMs) + 35 * count)
    .map((day) => new Date(toInstantMs(day, time)))
    .filter((date) => date.toDateString().startsWith(weekday) && date.getDate() >= Number(first) && date.getDate() <= Number(last))
    .map((date) => date.getTime())
    .filter((atMs) => atMs > afterMs)
    .slice(0, count);
}
