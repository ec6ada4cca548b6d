/** Parses the `schedule` setting and converts it to the calendar expressions of a systemd timer. */
import { findTimeZone } from '../time/time-zone.ts';
import {
  formatDaySelection,
  formatWeekdayRanges,
  includesDay,
  normalizeSeparators,
  parseDaySelection,
  weekdays,
  type DaySelection,
  type WeekOfMonth,
} from './day-syntax.ts';
import { formatMinuteOfDay, minutesPerDay, parseTimeOfDay } from '../maintenance-windows/maintenance-window.ts';

export interface ScheduledStart extends DaySelection {
  readonly minuteOfDay: number;
}

/** What systemd reports about `proxroll.timer`. */
export interface TimerState {
  readonly isActive: boolean;
  /** The `OnCalendar=` values in effect, as systemd has normalized them. */
  readonly calendars: readonly string[];
  /** True if the timer also fires after an interval, such as `OnBootSec=`. */
  readonly hasIntervals: boolean;
  /** The paths of the administrator's drop-in files for the timer. */
  readonly overrides: readonly string[];
  /** The `OnCalendar=` values that proxroll last wrote for the `schedule` setting. */
  readonly appliedCalendars: readonly string[];
  readonly nextStartMs?: number;
}

/** No valid entry comes close to this length. The limit keeps the parser fast on any input. */
const maxEntryLength = 200;

/**
 * Parses one entry of the schedule, such as `sun 04:00`, `first Sunday at 4am` or `wed 22:00, sat 04:00`.
 *
 * @returns `undefined` if the text is invalid or ambiguous.
 */
export function parseScheduleEntry(text: string): readonly ScheduledStart[] | undefined {
  if (text.length > maxEntryLength) return undefined;
  const starts: ScheduledStart[] = [];
  // A comma after a time begins another start, whereas any other comma separates days.
  for (const part of normalizeSeparators(text).split(/(?<=\d|\d ?[ap]m),/)) {
    const [, dayText, timeText = ''] = /^(?:(.+?)[ ,])??(?:at )?(\d[\d:.]*(?: ?[ap]m)?)$/.exec(part) ?? [];
    // In `daily 04:00, 16:00`, the second time applies to the same days.
    const days = dayText === undefined ? starts.at(-1) : parseDaySelection(dayText);
    const minuteOfDay = parseTimeOfDay(timeText.replace(/^(\d+:\d\d):00$/, '$1'));
    if (days === undefined || minuteOfDay === undefined || minuteOfDay === minutesPerDay) return undefined;
    starts.push({ ...days, minuteOfDay });
  }
  // `daily 4 and 8pm` is rejected, because the first run could be at 4 am or at 4 pm.
  const twelveHourTimes = text.match(/\d\s*[ap]m/gi) ?? [];
  return twelveHourTimes.length === 0 || twelveHourTimes.length === starts.length ? starts : undefined;
}

/** Parses all entries of a schedule that the configuration schema has accepted. */
export function parseSchedule(entries: readonly string[]): readonly ScheduledStart[] {
  return entries.flatMap((entry) => parseScheduleEntry(entry) ?? []);
}

/** Formats a start for display, such as `Sat, Sun 03:00`. */
export function formatScheduledStart(start: ScheduledStart): string {
  return `${formatDaySelection(start)} ${formatMinuteOfDay(start.minuteOfDay)}`;
}

/** The days of a month on which each occurrence of a weekday can fall, in the syntax of systemd.time(7). */
const datesByWeek: Readonly<Record<WeekOfMonth, string>> = {
  first: '*-*-01..07',
  second: '*-*-08..14',
  third: '*-*-15..21',
  fourth: '*-*-22..28',
  last: '*-*~07/1',
};

/**
 * Returns the `OnCalendar=` values for a schedule. They are in systemd's normalized form, so that they can be compared with what systemd
 * reports for the timer.
 *
 * @param timeZone - An IANA zone name, or `local` for this machine's zone.
 */
export function toCalendarExpressions(starts: readonly ScheduledStart[], timeZone: string): readonly string[] {
  // systemd does not accept a name such as `europe/berlin`.
  const zone = timeZone === 'local' ? [] : [findTimeZone(timeZone) ?? timeZone];
  const expressions = starts.flatMap(({ days, weeks, minuteOfDay }) => {
    const dayNames = new Set(days).size === weekdays.length ? [] : [formatWeekdayRanges(days, '..').join(',')];
    const dates = weeks?.map((week) => datesByWeek[week]) ?? ['*-*-*'];
    return dates.map((date) => [...dayNames, date, `${formatMinuteOfDay(minuteOfDay)}:00`, ...zone].join(' '));
  });
  return [...new Set(expressions)];
}

/** The number of days for which scheduled starts are listed. Four years contain every month length, including a February with 29 days. */
const sampleDays = 4 * 365 + 1;

/** Lists every occurrence of a schedule entry in the next four years, as local wall-clock times in minutes since 1970. */
export function listWallClockStarts(start: ScheduledStart, nowMs: number): readonly number[] {
  const today = Math.floor(nowMs / 60_000 / minutesPerDay);
  const days = Array.from({ length: sampleDays }, (_, offset) => today + offset);
  return days.filter((day) => includesDay(start, day)).map((day) => day * minutesPerDay + start.minuteOfDay);
}
