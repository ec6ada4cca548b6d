/** Moments as people read them, in the time zone of this machine, and running time as a stop watch shows it. */
import { formatDuration } from '../../model/text/format.ts';

/** `2025-11-21 11:40`. */
export function formatDateTime(ms: number): string {
  const date = new Date(ms);
  return `${date.getFullYear()}-${padTwoDigits(date.getMonth() + 1)}-${padTwoDigits(date.getDate())} ${formatTimeOfDay(ms)}`;
}

/** `Sun 04:00`, for the days to come. */
export function formatWeekdayTime(ms: number): string {
  return `${new Date(ms).toDateString().slice(0, 3)} ${formatTimeOfDay(ms)}`;
}

/** `11:40`. */
export function formatTimeOfDay(ms: number): string {
  const date = new Date(ms);
  return `${padTwoDigits(date.getHours())}:${padTwoDigits(date.getMinutes())}`;
}

/** `11:40:07`. */
export function formatTimeWithSeconds(ms: number): string {
  return `${formatTimeOfDay(ms)}:${padTwoDigits(new Date(ms).getSeconds())}`;
}

/** `2:03`, `1:02:03`: the same width from one second to the next. */
export function formatStopwatch(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return `${minutes}:${padTwoDigits(seconds % 60)}`;
  return `${Math.floor(minutes / 60)}:${padTwoDigits(minutes % 60)}:${padTwoDigits(seconds % 60)}`;
}

function padTwoDigits(value: number): string {
  return String(value).padStart(2, '0');
}

/** For an estimate, which looks as exact as it is: `17 min`. */
export function formatRoundedMinutes(ms: number): string {
  return formatDuration(Math.max(1, Math.round(ms / 60_000)) * 60_000);
}
