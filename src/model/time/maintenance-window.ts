/** Parses maintenance windows and determines whether one is open. */

const weekdays = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] as const;
export type Weekday = (typeof weekdays)[number];

/** The times are minutes since midnight. If `toMinute` is not after `fromMinute`, the window ends on the next day. */
export interface MaintenanceWindow {
  readonly days: readonly Weekday[];
  readonly fromMinute: number;
  readonly toMinute: number;
}

export type MaintenanceWindowStatus =
  | { readonly kind: 'always' }
  | { readonly kind: 'open'; readonly leftMinutes: number }
  | { readonly kind: 'closed'; readonly opensInMinutes: number };

const minutesPerDay = 1440;

/**
 * Parses a window such as `sat,sun 04:00-08:00`, `mon-fri 22:00-02:00` or `daily 01:00-24:00`. It also accepts informal forms such as
 * `Sat and Sun 4am-8am`.
 *
 * @returns `undefined` if the text is invalid or ambiguous.
 */
export function parseMaintenanceWindow(text: string): MaintenanceWindow | undefined {
  const [, dayText, from, to] = /^(\D+?)[ ,](\d[\d:.]*(?: ?[ap]m)?)-(\d[\d:.]*(?: ?[ap]m)?)$/.exec(normalizeSeparators(text)) ?? [];
  if (dayText === undefined || from === undefined || to === undefined) return undefined;
  // `4-8pm` is rejected, because it could start at 4 am or at 4 pm.
  if (from.endsWith('m') !== to.endsWith('m')) return undefined;
  const days = /^(daily|every day)$/.test(dayText) ? weekdays : parseWeekdays(dayText);
  const [fromMinute, toMinute] = [parseTimeOfDay(from), parseTimeOfDay(to)];
  if (days === undefined || fromMinute === undefined || fromMinute === minutesPerDay || toMinute === undefined) return undefined;
  return { days, fromMinute, toMinute };
}

/** Normalizes a valid window for display, such as `Mon-Fri 22:00-02:00`. */
export function formatMaintenanceWindow(text: string): string {
  const { days = [], fromMinute = 0, toMinute = 0 } = parseMaintenanceWindow(text) ?? {};
  const inOrder = weekdays.filter((day) => days.includes(day));
  const names = inOrder.map((day) => `${day.slice(0, 1).toUpperCase()}${day.slice(1)}`);
  const [first, last] = [inOrder[0], inOrder.at(-1)].map((day) => weekdays.findIndex((candidate) => candidate === day));
  const isRange = names.length > 2 && Number(last) - Number(first) === names.length - 1;
  const dayText = names.length === 7 ? 'every day' : isRange ? `${names[0] ?? ''}-${names.at(-1) ?? ''}` : names.join(', ');
  return `${dayText} ${formatTimeOfDay(fromMinute)}-${formatTimeOfDay(toMinute)}`;
}

function formatTimeOfDay(minuteOfDay: number): string {
  return [Math.floor(minuteOfDay / 60), minuteOfDay % 60].map((part) => String(part).padStart(2, '0')).join(':');
}

/** Converts the text to lower case, and replaces "to" with `-` and "and" with `,`. */
function normalizeSeparators(text: string): string {
  return text
    .toLowerCase()
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/ ?(?:[-\u2010-\u2015\u2212]|\b(?:to|until|till)\b) ?/g, '-')
    .replaceAll(/ ?(?:[,;&+/]|\band\b) ?/g, ',')
    .trim();
}

function parseWeekdays(text: string): readonly Weekday[] | undefined {
  const days: Weekday[] = [];
  for (const part of text.split(/[ ,]/)) {
    const [first = '', last = first, more] = part.split('-');
    const [from, to] = [parseWeekday(first), parseWeekday(last)];
    if (from === undefined || to === undefined || more !== undefined) return undefined;
    for (let day = from; ; day = (day + 1) % 7) {
      const name = weekdays[day];
      if (name !== undefined) days.push(name);
      if (day === to) break;
    }
  }
  return days;
}

const fullWeekdayNames = ['monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday', 'sunday'] as const;

/**
 * Parses a day such as `sat`, `Sat.`, `Saturdays` or `sa`.
 *
 * @returns The index of the day, where Monday is 0.
 */
export function parseWeekday(word: string): number | undefined {
  const [, name] = /^([a-z]{2,}?)s?\.?$/.exec(word.toLowerCase()) ?? [];
  const day = name === undefined ? -1 : fullWeekdayNames.findIndex((whole) => whole.startsWith(name));
  return day < 0 ? undefined : day;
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
  if (!isOpen(windows, wallClock(nowMs)))
    return { kind: 'closed', opensInMinutes: minutesUntilOpen(windows, (minutes) => wallClock(nowMs + minutes * 60_000)) };
  // The remaining time is counted in elapsed minutes, because a daylight saving change may make the wall clock skip an hour.
  let left = 1;
  while (left < 7 * minutesPerDay && isOpen(windows, wallClock(nowMs + left * 60_000))) left += 1;
  return { kind: 'open', leftMinutes: left };
}

/**
 * How far ahead to search for the next window. One week is not enough, because a weekly window can fall into the hour that daylight
 * saving time skips.
 */
const maxWaitMinutes = 15 * minutesPerDay;

/**
 * Counts the minutes until the next maintenance window opens. Time zone conversion is slow, so the search converts only one time per hour,
 * except during a daylight saving change, when it converts every minute.
 *
 * @param wallClockIn - Returns the wall-clock minute of the week after the given number of elapsed minutes.
 */
function minutesUntilOpen(windows: readonly MaintenanceWindow[], wallClockIn: (minutes: number) => number): number {
  for (let hour = 0, start = wallClockIn(0); hour < maxWaitMinutes; hour += 60) {
    const end = wallClockIn(hour + 60);
    const isSteady = end === (start + 60) % (7 * minutesPerDay);
    for (let minute = 1; minute <= 60; minute += 1)
      if (isOpen(windows, isSteady ? start + minute : wallClockIn(hour + minute))) return hour + minute;
    start = end;
  }
  return maxWaitMinutes;
}

function isOpen(windows: readonly MaintenanceWindow[], minute: number): boolean {
  const day = Math.floor(minute / minutesPerDay) % 7;
  const ofDay = minute % minutesPerDay;
  const includes = (window: MaintenanceWindow, at: number) => {
    const name = weekdays[(at + 7) % 7];
    return name !== undefined && window.days.includes(name);
  };
  return windows.some((window) => {
    if (window.toMinute > window.fromMinute) return includes(window, day) && ofDay >= window.fromMinute && ofDay < window.toMinute;
    return (includes(window, day) && ofDay >= window.fromMinute) || (includes(window, day - 1) && ofDay < window.toMinute);
  });
}

/** Creates a function that converts a time to minutes since Monday 00:00 in the given zone. */
function createWallClock(timeZone: string): (ms: number) => number {
  // The local zone is handled without Intl, which would keep 8 MiB of tables in memory.
  if (timeZone === 'local')
    return (ms) => {
      const at = new Date(ms);
      return ((at.getDay() + 6) % 7) * minutesPerDay + at.getHours() * 60 + at.getMinutes();
    };
  const format = new Intl.DateTimeFormat('en-GB', { timeZone, weekday: 'short', hour: '2-digit', minute: '2-digit', hourCycle: 'h23' });
  return (ms) => {
    const parts = format.formatToParts(ms);
    const part = (type: string) => parts.find((candidate) => candidate.type === type)?.value ?? '';
    const day = weekdays.indexOf(part('weekday').toLowerCase() as Weekday);
    return day * minutesPerDay + Number(part('hour')) * 60 + Number(part('minute'));
  };
}
