/** Formats timestamps in this machine's time zone, and elapsed times. */
import { formatDuration } from '../../model/text/format.ts';
import { toLocalDate } from '../../model/time/time-zone.ts';

/** Formats a timestamp as `2025-11-21 11:40`. */
export function formatDateTime(ms: number): string {
  const date = toLocalDate(ms);
  return `${date.getUTCFullYear()}-${padTwoDigits(date.getUTCMonth() + 1)}-${padTwoDigits(date.getUTCDate())} ${formatTimeOfDay(ms)}`;
}

export { formatWeekdayDateTime } from '../../model/time/time-zone.ts';

/** Formats a timestamp within the next few days as `Sun 04:00`. */
export function formatWeekdayTime(ms: number): string {
  return `${toLocalDate(ms).toUTCString().slice(0, 3)} ${formatTimeOfDay(ms)}`;
}

/** A weekday alone would be ambiguous for a time that is further away than this. */
const maxWeekdayDistanceMs = 7 * 24 * 3_600_000;

export function formatScheduledStart(startsMs: number, nowMs: number): string {
  return startsMs - nowMs > maxWeekdayDistanceMs ? formatDateTime(startsMs) : formatWeekdayTime(startsMs);
}

/** Formats a timestamp as `11:40`. */
export function formatTimeOfDay(ms: number): string {
  const date = toLocalDate(ms);
  return `${padTwoDigits(date.getUTCHours())}:${padTwoDigits(date.getUTCMinutes())}`;
}

/** Formats a timestamp as `11:40:07`. */
export function formatTimeWithSeconds(ms: number): string {
  return `${formatTimeOfDay(ms)}:${padTwoDigits(toLocalDate(ms).getUTCSeconds())}`;
}

/** Formats an elapsed time as `2:03` or `1:02:03`, so that its width does not change every second. */
export function formatElapsedAsStopwatch(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return `${minutes}:${padTwoDigits(seconds % 60)}`;
  return `${Math.floor(minutes / 60)}:${padTwoDigits(minutes % 60)}:${padTwoDigits(seconds % 60)}`;
}

function padTwoDigits(value: number): string {
  return String(value).padStart(2, '0');
}

/** Rounds a duration to whole minutes (`17 min`), so that an estimate does not look more precise than it is. */
export function formatRoundedMinutes(ms: number): string {
  return formatDuration(Math.max(1, Math.round(ms / 60_000)) * 60_000);
}
