/** Parses maintenance windows and determines whether one is open. */
import { formatDaySelection, includesDay, normalizeSeparators, parseDaySelection, type DaySelection } from '../schedules/day-syntax.ts';
import { createWallClock } from '../time/time-zone.ts';

/** The times are minutes since midnight. If `toMinute` is not after `fromMinute`, the window ends on the next day. */
export interface MaintenanceWindow extends DaySelection {
  readonly fromMinute: number;
  readonly toMinute: number;
}

export type MaintenanceWindowStatus =
  | { readonly kind: 'always' }
  | { readonly kind: 'open'; readonly leftMinutes: number }
  | { readonly kind: 'closed'; readonly opensInMinutes: number };

export const minutesPerDay = 1440;

/**
 * Parses a window such as `sat,sun 04:00-08:00`, `mon-fri 22:00-02:00` or `daily 01:00-24:00`. It also accepts informal forms such as
 * `Sat and Sun 4am-8am` and `first sunday 03:00-07:00`.
 *
 * @returns `undefined` if the text is invalid or ambiguous.
 */
export function parseMaintenanceWindow(text: string): MaintenanceWindow | undefined {
  const [, dayText, from, to] =
    /^(.+?)[ ,](?:from )?(\d[\d:.]*(?: ?[ap]m)?)-(\d[\d:.]*(?: ?[ap]m)?)$/.exec(normalizeSeparators(text)) ?? [];
  if (dayText === undefined || from === undefined || to === undefined) return undefined;
  // `4-8pm` is rejected, because it could start at 4 am or at 4 pm.
  if (from.endsWith('m') !== to.endsWith('m')) return undefined;
  const days = parseDaySelection(dayText);
  const [fromMinute, toMinute] = [parseTimeOfDay(from), parseTimeOfDay(to)];
  if (days === undefined || fromMinute === undefined || fromMinute === minutesPerDay || toMinute === undefined) return undefined;
  return { ...days, fromMinute, toMinute };
}

/** Normalizes a valid window for display, such as `Mon-Fri 22:00-02:00`. */
export function formatMaintenanceWindow(text: string): string {
  const { fromMinute = 0, toMinute = 0, ...days } = parseMaintenanceWindow(text) ?? { days: [] };
  return `${formatDaySelection(days)} ${formatMinuteOfDay(fromMinute)}-${formatMinuteOfDay(toMinute)}`;
}

/** Formats minutes since midnight as `04:30`. */
export function formatMinuteOfDay(minuteOfDay: number): string {
  return [Math.floor(minuteOfDay / 60), minuteOfDay % 60].map((part) => String(part).padStart(2, '0')).join(':');
}

/**
 * Converts `04:30`, `4.30`, `4` or `4:30 am` to minutes since midnight; `24:00` is the end of the day. Returns `undefined` for invalid
 * text.
 */
export function parseTimeOfDay(text: string): number | undefined {
  const [, hourText, minuteText = '00', meridiem] = /^(\d{1,2})(?:[:.](\d{2}))? ?([ap]m)?$/.exec(text) ?? [];
  const [hours, minutes] = [Number(hourText), Number(minuteText)];
  if (hourText === undefined || minutes > 59 || (meridiem !== undefined && (hours < 1 || hours > 12))) return undefined;
  const total = (meridiem === undefined ? hours : (hours % 12) + (meridiem === 'pm' ? 12 : 0)) * 60 + minutes;
  return total <= minutesPerDay ? total : undefined;
}

/**
 * Returns whether a window is open now, and the minutes until it closes or the next one opens. Adjacent windows count as one. Windows
 * follow the wall clock, so a daylight saving change can make one an hour shorter or longer.
 *
 * @param timeZone - An IANA zone name, or `local` for this machine's zone.
 */
export function getMaintenanceWindowStatus(
  windows: readonly MaintenanceWindow[],
  nowMs: number,
  timeZone: string,
): MaintenanceWindowStatus {
  if (windows.length === 0) return { kind: 'always' };
  const wallClock = createWallClock(timeZone);
  const wallClockIn = (minutes: number) => wallClock(nowMs + minutes * 60_000);
  const isOpen = (wallClockMinute: number) => isWindowOpenAt(windows, wallClockMinute);
  return isOpen(wallClockIn(0))
    ? { kind: 'open', leftMinutes: countMinutesUntil((minute) => !isOpen(minute), wallClockIn, 7 * minutesPerDay) }
    : { kind: 'closed', opensInMinutes: countMinutesUntil(isOpen, wallClockIn, maxWaitMinutes) };
}

/**
 * How far ahead to search for the next window. One month is not enough, because a monthly window can fall into the hour that daylight
 * saving time skips.
 */
const maxWaitMinutes = 71 * minutesPerDay;

/**
 * Counts the elapsed minutes until the wall clock shows a time that satisfies the condition. Time zone conversion is slow, so the search
 * converts only one time per hour, except during a daylight saving change, when it converts every minute.
 *
 * @param wallClockIn - Returns the wall-clock time after the given number of elapsed minutes.
 */
function countMinutesUntil(
  isReached: (wallClockMinute: number) => boolean,
  wallClockIn: (minutes: number) => number,
  maxMinutes: number,
): number {
  for (let hour = 0, start = wallClockIn(0); hour < maxMinutes; hour += 60) {
    const end = wallClockIn(hour + 60);
    const isSteady = end === start + 60;
    for (let minute = 1; minute <= 60; minute += 1)
      if (isReached(isSteady ? start + minute : wallClockIn(hour + minute))) return hour + minute;
    start = end;
  }
  return maxMinutes;
}

/** Returns the length of the longest window, by the wall clock, that is open now or opens soon. Adjacent windows count as one. */
export function getLongestWindowMinutes(windows: readonly MaintenanceWindow[], nowMs: number): number {
  const firstMinute = Math.floor(nowMs / 60_000) - 2 * minutesPerDay;
  let [longest, current] = [0, 0];
  for (let minute = firstMinute; minute < firstMinute + maxWaitMinutes; minute += 1) {
    current = isWindowOpenAt(windows, minute) ? current + 1 : 0;
    longest = Math.max(longest, current);
  }
  return longest;
}

/** Returns true if a window is open at this wall-clock time, which is given in minutes since 1970. */
export function isWindowOpenAt(windows: readonly MaintenanceWindow[], wallClockMinute: number): boolean {
  const day = Math.floor(wallClockMinute / minutesPerDay);
  const ofDay = wallClockMinute - day * minutesPerDay;
  return windows.some((window) => {
    if (window.toMinute > window.fromMinute) return ofDay >= window.fromMinute && ofDay < window.toMinute && includesDay(window, day);
    return (ofDay >= window.fromMinute && includesDay(window, day)) || (ofDay < window.toMinute && includesDay(window, day - 1));
  });
}
