/**
 * Calculates when a schedule of Proxmox VE starts, such as `mon..fri 2,22:30` or `sat *-1..7 15:00`. The syntax resembles systemd's, but a
 * lone number is a minute. Source: `CalendarEvent` in the crate proxmox-time.
 */
import { getLocalOffsetMs } from './time-zone.ts';

/** Each list has the values that match, in ascending order. Weekdays count from Sunday. */
export interface CalendarEvent {
  readonly isUtc: boolean;
  readonly weekdays: readonly number[];
  readonly years: readonly number[];
  readonly months: readonly number[];
  readonly days: readonly number[];
  readonly hours: readonly number[];
  readonly minutes: readonly number[];
  readonly seconds: readonly number[];
}

const dayMs = 86_400_000;
const weekdayNames = ['sunday', 'monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday'];
const keywords: ReadonlyMap<string, string> = new Map([
  ['minutely', '*:*'],
  ['hourly', '*:0'],
  ['daily', '0:0'],
  ['weekly', 'mon'],
  ['monthly', '*-1'],
  ['quarterly', '1/3-1'],
  ['semiannually', '1,7-1'],
  ['semi-annually', '1,7-1'],
  ['yearly', '1-1'],
  ['annually', '1-1'],
]);

const field = String.raw`([\d*][\d.,/]*)`;
const eventPattern = new RegExp(
  String.raw`^(?:([A-Za-z][A-Za-z.,]*)[ \t]*)?(?:(?:${field}-)?${field}-${field}[ \t]*)?(?:(?:${field}:)?${field}(?::${field})?)?$`,
);
/** The pattern backtracks, and no real schedule is nearly this long. */
const maxLength = 400;

/** Returns `undefined` for a text that Proxmox VE would refuse. */
export function parseCalendarEvent(text: string): CalendarEvent | undefined {
  const isUtc = text.endsWith('UTC');
  const rest = isUtc ? text.slice(0, -3).trimEnd() : text;
  const match = rest === '' || text.length > maxLength ? null : eventPattern.exec(keywords.get(rest) ?? rest);
  if (match === null) return undefined;
  const [, weekday = 'sun..sat', year = '*', month = '*', day = '*', ...time] = match;
  // What cannot be an hour is a minute, so `24:00` starts 24 minutes past each hour.
  const lacksHour = time[0] !== undefined && time[2] === undefined && expandField(time[0], 0, 23).length === 0;
  const [hour, minute, second = '0'] = lacksHour ? ['*', ...time] : time;
  const lists = {
    weekdays: expandList(weekday, expandWeekdays),
    years: expandField(year, 0, 2199),
    months: expandField(month, 1, 12),
    days: expandField(day, 1, 31),
    hours: expandField(hour ?? (minute === undefined ? '0' : '*'), 0, 23),
    minutes: expandField(minute ?? '0', 0, 59),
    seconds: expandField(second, 0, 59),
  };
  return Object.values(lists).some((values) => values.length === 0) ? undefined : { isUtc, ...lists };
}

/** The list is empty if one of its items is invalid. */
function expandList(text: string, expandItem: (item: string) => readonly number[]): readonly number[] {
  const items = text.split(',').map(expandItem);
  return items.some((values) => values.length === 0) ? [] : [...new Set(items.flat())].sort((a, b) => a - b);
}

function expandWeekdays(item: string): readonly number[] {
  const names = item.toLowerCase().split('..');
  const [first = -1, last = first] = names.map((name) => weekdayNames.findIndex((full) => name === full || name === full.slice(0, 3)));
  if (first < 0 || last < 0 || names.length > 2) return [];
  return Array.from({ length: ((last - first + 7) % 7) + 1 }, (_, offset) => (first + offset) % 7);
}

function expandField(text: string, min: number, max: number): readonly number[] {
  const list = text.replace(/^\*(\/\d*[1-9]\d*)?$/, `${min}..${max}$1`);
  return expandList(list, (item) => {
    const [, from, to, step] = /^(\d+)(?:\.\.(\d+))?(?:\/(\d+))?$/.exec(item) ?? [];
    const [first, last, every] = [Number(from), Number(to ?? (step === undefined ? from : max)), Number(step ?? 1)];
    if (!(first <= last && last <= max && every <= max)) return [];
    return every === 0 ? [first] : Array.from({ length: Math.floor((last - first) / every) + 1 }, (_, index) => first + index * every);
  });
}

/** Returns the first start after `afterMs`, or `undefined` if there is none. A time that daylight saving time skips has no start. */
export function findNextEventMs(event: CalendarEvent, afterMs: number): number | undefined {
  const getOffsetMs = event.isUtc ? () => 0 : getLocalOffsetMs;
  const afterWallMs = afterMs + getOffsetMs(afterMs);
  const endMs = Date.UTC((event.years.at(-1) ?? 0) + 1, 0);
  for (let midnightMs = Math.floor(afterWallMs / dayMs) * dayMs; midnightMs < endMs; midnightMs += dayMs) {
    if (!matchesDay(event, new Date(midnightMs))) continue;
    for (const wallMs of listTimesMs(event, midnightMs)) {
      if (wallMs <= afterWallMs) continue;
      const instantsMs = [-dayMs, dayMs].map((nearbyMs) => wallMs - getOffsetMs(wallMs + nearbyMs));
      const startMs = instantsMs.find((ms) => ms > afterMs && ms + getOffsetMs(ms) === wallMs);
      if (startMs !== undefined) return startMs;
    }
  }
  return undefined;
}

function* listTimesMs({ hours, minutes, seconds }: CalendarEvent, midnightMs: number): Generator<number> {
  for (const hour of hours)
    for (const minute of minutes) for (const second of seconds) yield midnightMs + (hour * 3600 + minute * 60 + second) * 1000;
}

function matchesDay({ weekdays, years, months, days }: CalendarEvent, date: Date): boolean {
  return (
    days.includes(date.getUTCDate()) &&
    months.includes(date.getUTCMonth() + 1) &&
    weekdays.includes(date.getUTCDay()) &&
    years.includes(date.getUTCFullYear())
  );
}
