/** Formats past times in the local time zone, with a date unless they are of today. */
import { getLocalDay, toLocalDate } from '../../model/time/time-zone.ts';
import { formatTimeOfDay } from '../terminal/time-format.ts';

/** Returns `03:00` or `03:00 on 11 Apr`. */
export function formatPastTime(atMs: number, nowMs: number): string {
  if (getLocalDay(atMs) === getLocalDay(nowMs)) return formatTimeOfDay(atMs);
  return `${formatTimeOfDay(atMs)} on ${formatPastDate(atMs, nowMs)}`;
}

/** Returns `11 Apr`, with the year if that is not the present one. */
export function formatPastDate(atMs: number, nowMs: number): string {
  const date = toLocalDate(atMs);
  const year = date.getUTCFullYear() === toLocalDate(nowMs).getUTCFullYear() ? '' : ` ${date.getUTCFullYear()}`;
  return `${date.getUTCDate()} ${date.toUTCString().slice(8, 11)}${year}`;
}

/** Returns `from 03:00 to 03:03 on 11 Apr`. The end is rounded up, so that the period covers all of the time. */
export function formatPastPeriod(fromMs: number, toMs: number, nowMs: number): string {
  const endMs = Math.ceil(toMs / 60_000) * 60_000;
  return `from ${formatPastTime(fromMs, endMs)} to ${formatPastTime(endMs, nowMs)}`;
}
