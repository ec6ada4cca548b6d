/** Parses times as users type them. A time without a zone is in the local time zone. */
import { parseWeekday } from '../schedules/day-syntax.ts';
import { parseTimeOfDay } from '../maintenance-windows/maintenance-window.ts';
import { fromLocalTime, getLocalDay, toLocalDate } from './time-zone.ts';

const dayMs = 86_400_000;

export type TimeParseResult =
  | { readonly ms: number }
  /** `wrong` explains why the text is not a valid time. */
  | { readonly wrong: string };

/**
 * Parses times such as `2026-12-01 06:00`, `tomorrow 06:00`, `sat`, `sunday 8:00`, `18:30`, `2h` or `3d`.
 *
 * @param nowMs - The time from which relative times are counted.
 */
export function parsePointInTime(text: string, nowMs: number): TimeParseResult {
  const normalized = text.trim().toLowerCase().replaceAll(/\s+/g, ' ');
  return (
    parseDateTime(normalized) ??
    parseRelativeTime(normalized, nowMs) ??
    parseNextOccurrence(normalized, nowMs) ?? { wrong: `'${text}' is not understood` }
  );
}

/** Parses a date with an optional time and zone; a date alone means midnight. Returns `undefined` if the text has a different form. */
export function parseDateTime(text: string): TimeParseResult | undefined {
  const [, date = '', time = '00:00', seconds = '0', zone] =
    /^(\d{4}-\d{1,2}-\d{1,2})(?:(?:t| )(\d{1,2}(?::\d{2})?(?: ?[ap]m)?)(?::(\d{2}(?:\.\d+)?))?(?: ?(z|utc|gmt|[+-]\d{2}(?::?\d{2})?))?)?$/.exec(
      text.trim().toLowerCase(),
    ) ?? [];
  if (date === '') return undefined;
  const [year = 0, month = 0, day = 0] = date.split('-').map(Number);
  const noon = new Date(Date.UTC(year, month - 1, day, 12));
  if (noon.getUTCMonth() !== month - 1 || noon.getUTCDate() !== day) return { wrong: `${date} is not a valid date` };
  const minute = parseTimeOfDay(time);
  if (minute === undefined || Number(seconds) >= 60) return { wrong: `${time} is not a valid time of day` };
  const secondsMs = Number(seconds) * 1000;
  if (zone === undefined) return { ms: fromLocalTime(Math.floor(noon.getTime() / dayMs), minute) + secondsMs };
  const [, sign = '+', hours = '0', minutes = '0'] = /^([+-])(\d{2}):?(\d{2})?$/.exec(zone) ?? [];
  const offset = (Number(hours) * 60 + Number(minutes)) * (sign === '-' ? -1 : 1);
  return { ms: Date.UTC(year, month - 1, day, 0, minute - offset) + secondsMs };
}

/**
 * Parses `2h`, `in 3 days`, `1d 12h` or `1h30m`. `3m` is rejected because it could mean months. Days and weeks keep the time of day across
 * daylight saving changes.
 */
function parseRelativeTime(text: string, nowMs: number): TimeParseResult | undefined {
  const number = (unit: string) => `(?:(\\d{1,4}) ?(?:${unit}) ?)?`;
  const span = new RegExp(
    `^(?:in )?(?=\\d)${number('w|weeks?')}${number('d|days?')}${number('h|hrs?|hours?')}(?:(\\d{1,4}) ?(?:min|mins|minutes?|(?<=h.*)m))?$`,
  );
  const [, weeks, days, hours, minutes] = span.exec(text)?.map((part) => Number(part ?? 0)) ?? [];
  if (weeks === undefined || days === undefined || hours === undefined || minutes === undefined) return undefined;
  const minuteOfDay = (toLocalDate(nowMs).getTime() % dayMs) / 60_000;
  const laterMs = weeks + days === 0 ? nowMs : fromLocalTime(getLocalDay(nowMs) + weeks * 7 + days, minuteOfDay);
  return { ms: laterMs + (hours * 60 + minutes) * 60_000 };
}

/** Returns the next occurrence of a time such as `tomorrow`, `today 18:00`, `saturday`, `sun 8:00` or `06:00`. */
function parseNextOccurrence(text: string, nowMs: number): TimeParseResult | undefined {
  const [whole, dayWord, time = '00:00'] = /^(?:on )?([a-z]+\.?)?(?:(?:^|,? )(?:at )?(\d{1,2}(?::\d{2})?(?: ?[ap]m)?))?$/.exec(text) ?? [];
  // A bare number is rejected, because it could mean hours, days or a time of day.
  if (whole === undefined || /^\d*$/.test(text)) return undefined;
  const minute = parseTimeOfDay(time);
  const weekday = dayWord === undefined ? undefined : parseWeekday(dayWord);
  const dayOffset = dayWord === 'today' ? 0 : dayWord === 'tomorrow' ? 1 : undefined;
  if (minute === undefined || (dayWord !== undefined && weekday === undefined && dayOffset === undefined)) return undefined;
  const after = (days: number) => fromLocalTime(getLocalDay(nowMs) + days, minute);
  if (dayOffset !== undefined) return { ms: after(dayOffset) };
  // `getUTCDay` uses 0 for Sunday, while `weekday` uses 0 for Monday.
  const first = weekday === undefined ? 0 : (weekday + 1 - toLocalDate(nowMs).getUTCDay() + 7) % 7;
  const ms = after(first);
  return { ms: ms > nowMs ? ms : after(first + (weekday === undefined ? 1 : 7)) };
}
