/** Moments as people write them, in the time zone of this node unless they name one. */
import { parseTimeOfDay, parseWeekday } from './maintenance-window.ts';

export type ParsedTime =
  | { readonly ms: number }
  /** The reason, to be put behind "this is no time: ". */
  | { readonly wrong: string };

/** `2026-12-01`, `2026-12-01 06:00`, `tomorrow 06:00`, `sat`, `sunday 8:00`, `18:30`, `2h`, `3d`. @param nowMs what the relative ones count from */
export function parsePointInTime(text: string, nowMs: number): ParsedTime {
  const plain = text.trim().toLowerCase().replaceAll(/\s+/g, ' ');
  return (
    parseDateTime(plain) ?? parseRelativeTime(plain, nowMs) ?? parseNextOccurrence(plain, nowMs) ?? { wrong: `'${text}' is not understood` }
  );
}

/** A date with or without a time and a zone; a date alone means its midnight. @returns nothing for a text of another form */
export function parseDateTime(text: string): ParsedTime | undefined {
  const [, date = '', time = '00:00', seconds = '0', zone] =
    /^(\d{4}-\d{1,2}-\d{1,2})(?:(?:t| )(\d{1,2}(?::\d{2})?(?: ?[ap]m)?)(?::(\d{2}(?:\.\d+)?))?(?: ?(z|utc|gmt|[+-]\d{2}(?::?\d{2})?))?)?$/.exec(
      text.trim().toLowerCase(),
    ) ?? [];
  if (date === '') return undefined;
  const [year = 0, month = 0, day = 0] = date.split('-').map(Number);
  const noon = new Date(Date.UTC(year, month - 1, day, 12));
  if (noon.getUTCMonth() !== month - 1 || noon.getUTCDate() !== day) return { wrong: `there is no ${date}` };
  const minute = parseTimeOfDay(time);
  if (minute === undefined || Number(seconds) >= 60) return { wrong: `there is no ${time} on any clock` };
  const beyondMs = Number(seconds) * 1000;
  if (zone === undefined) return { ms: toLocalTimeMs(year, month - 1, day, minute) + beyondMs };
  const [, sign = '+', hours = '0', minutes = '0'] = /^([+-])(\d{2}):?(\d{2})?$/.exec(zone) ?? [];
  const offset = (Number(hours) * 60 + Number(minutes)) * (sign === '-' ? -1 : 1);
  return { ms: Date.UTC(year, month - 1, day, 0, minute - offset) + beyondMs };
}

/** `2h`, `in 3 days`, `1d 12h`, `1h30m`; `3m` could be months. Days and weeks end at the same time of day, also when the clock changes. */
function parseRelativeTime(text: string, nowMs: number): ParsedTime | undefined {
  const number = (unit: string) => `(?:(\\d{1,4}) ?(?:${unit}) ?)?`;
  const span = new RegExp(
    `^(?:in )?(?=\\d)${number('w|weeks?')}${number('d|days?')}${number('h|hrs?|hours?')}(?:(\\d{1,4}) ?(?:min|mins|minutes?|(?<=h.*)m))?$`,
  );
  const [, weeks, days, hours, minutes] = span.exec(text)?.map((part) => Number(part ?? 0)) ?? [];
  if (weeks === undefined || days === undefined || hours === undefined || minutes === undefined) return undefined;
  const now = new Date(nowMs);
  const later = new Date(nowMs);
  later.setDate(now.getDate() + weeks * 7 + days);
  return { ms: later.getTime() + (hours * 60 + minutes) * 60_000 };
}

/** `tomorrow`, `today 18:00`, `saturday`, `sun 8:00`, `06:00`: the next such time. */
function parseNextOccurrence(text: string, nowMs: number): ParsedTime | undefined {
  const [whole, dayWord, time = '00:00'] = /^(?:on )?([a-z]+\.?)?(?:(?:^|,? )(?:at )?(\d{1,2}(?::\d{2})?(?: ?[ap]m)?))?$/.exec(text) ?? [];
  // A number alone may be hours, days or a time.
  if (whole === undefined || /^\d*$/.test(text)) return undefined;
  const minute = parseTimeOfDay(time);
  const weekday = dayWord === undefined ? undefined : parseWeekday(dayWord);
  const fixed = dayWord === 'today' ? 0 : dayWord === 'tomorrow' ? 1 : undefined;
  if (minute === undefined || (dayWord !== undefined && weekday === undefined && fixed === undefined)) return undefined;
  const now = new Date(nowMs);
  const after = (days: number) => toLocalTimeMs(now.getFullYear(), now.getMonth(), now.getDate() + days, minute);
  if (fixed !== undefined) return { ms: after(fixed) };
  // getDay counts from Sunday.
  const first = weekday === undefined ? 0 : (weekday + 1 - now.getDay() + 7) % 7;
  const ms = after(first);
  return { ms: ms > nowMs ? ms : after(first + (weekday === undefined ? 1 : 7)) };
}

/** When the clock changes, a skipped time is the one after the gap, and of a repeated one the later counts, so that nothing ends too early. */
function toLocalTimeMs(year: number, month: number, day: number, minute: number): number {
  const first = new Date(year, month, day, 0, minute);
  const again = new Date(first.getTime() + 3_600_000);
  return again.getHours() === first.getHours() && again.getMinutes() === first.getMinutes() ? again.getTime() : first.getTime();
}
