/** Asks systemd and the stored runs what the timer will do next. */
import { buildTimerOutlook, type TimerOutlook } from '../../model/schedules/timer-outlook.ts';
import type { CliActions } from '../interfaces.ts';
import { readServiceActivity } from './service-activity.ts';

/** Returns `undefined` if systemd does not answer. */
export async function readTimerOutlook(actions: CliActions, nowMs: number): Promise<TimerOutlook | undefined> {
  if (!(await readServiceActivity(actions)).known) return undefined;
  return buildTimerOutlook((await actions.readSchedules({ includesOnlySchedule: true })) ?? [], await actions.readOpenProblems(), nowMs);
}
