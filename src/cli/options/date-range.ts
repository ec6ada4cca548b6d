/** Parses the options that limit `proxroll history` to a period. */
import { InvalidArgumentError } from 'commander';
import { parseDateTime } from '../../model/time/point-in-time.ts';
import { fromLocalTime, getLocalDay } from '../../model/time/time-zone.ts';

export function parseSinceOption(text: string): number {
  const parsed = parseDateTime(text);
  if (parsed === undefined) throw new InvalidArgumentError('It must be a date such as 2026-10-01 or 2026-10-01T06:00.');
  if ('wrong' in parsed) throw new InvalidArgumentError(`${parsed.wrong}.`);
  return parsed.ms;
}

/** Returns the last moment of the period. A date without a time includes that whole day. */
export function parseUntilOption(text: string): number {
  const ms = parseSinceOption(text);
  return /^[\d-]+$/.test(text.trim()) ? fromLocalTime(getLocalDay(ms) + 1, 0) - 1 : ms;
}
