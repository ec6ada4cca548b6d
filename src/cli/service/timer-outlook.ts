/** Asks systemd and the stored runs what the timer will do next. */
import { buildTimerOutlook, type TimerOutlook } from '../../model/schedules/timer-outlook.ts';
import type { CliActions } from '../interfaces.ts';
import { readServiceActivity } from './service-activity.ts';
import { knownValue } from '../../model/query-result.ts';
import { errorToUnknownQueryResult } from '../../clients/core/query.ts';

/** Returns `undefined` if that cannot be read, so that the machines are still shown. `proxroll status` reports the error. */
export async function readTimerOutlook(actions: CliActions, nowMs: number): Promise<TimerOutlook | undefined> {
  if (!(await readServiceActivity(actions)).known) return undefined;
  const schedules = await actions.readSchedules({ includesOnlySchedule: true }).then(knownValue, errorToUnknownQueryResult);
  return schedules.known ? buildTimerOutlook(schedules.value ?? [], await actions.readOpenProblems(), nowMs) : undefined;
}
