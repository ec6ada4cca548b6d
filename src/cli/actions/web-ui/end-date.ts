import { parsePointInTime } from '../../../model/time/point-in-time.ts';
import { formatDateTime } from '../../../report/terminal/time-format.ts';
import { CommandRefusedError } from '../../errors/errors.ts';

/**
 * Returns the start of the day in a form's date field, or `undefined` if the field is empty.
 *
 * @throws CommandRefusedError unless that is in the future.
 */
export function parseEndDate(day: string | undefined, nowMs: number): number | undefined {
  if (day === undefined || day === '') return undefined;
  const time = parsePointInTime(day, nowMs);
  if ('ms' in time && time.ms > nowMs) return time.ms;
  throw new CommandRefusedError(
    `nothing was changed: ${'ms' in time ? `${day} is not in the future` : time.wrong}`,
    `the time on this node is ${formatDateTime(nowMs)}`,
    'choose a later day, or leave the field empty',
  );
}
