/** Asks systemd and the stored runs what the timer will do next. */
import { buildTimerOutlook, type ForecastSchedule, type TimerOutlook } from '../../model/schedules/timer-outlook.ts';
import type { CliActions } from '../interfaces.ts';
import { readServiceActivity } from './service-activity.ts';
import { knownValue } from '../../model/query-result.ts';
import { errorToUnknownQueryResult } from '../../clients/core/query.ts';
import type { NextScheduledRun } from '../schedule.ts';

/** Returns `undefined` if that cannot be read, so that the machines are still shown. `proxroll status` reports the error. */
export async function readTimerOutlook(actions: CliActions, nowMs: number): Promise<TimerOutlook | undefined> {
  if (!(await readServiceActivity(actions)).known) return undefined;
  const schedules = await readScheduleForecasts(actions).then(knownValue, errorToUnknownQueryResult);
  return schedules.known ? buildTimerOutlook(schedules.value, await actions.readOpenProblems(), nowMs) : undefined;
}

/** A timer that is on, but has no next start, fails whatever its schedules say. It has none while its service is active. */
export function addSilentTimer(outlook: TimerOutlook, next: NextScheduledRun | undefined, isServiceActive: boolean): TimerOutlook {
  return next?.neverFires === true && !isServiceActive ? { ...outlook, failingSchedules: Math.max(1, outlook.failingSchedules) } : outlook;
}

export async function readScheduleForecasts(actions: CliActions): Promise<readonly ForecastSchedule[]> {
  const statuses = (await actions.readSchedules({ includesOnlySchedule: true })) ?? [];
  return Promise.all(
    statuses.map(async (status) =>
      status.isOnHold === true ? { ...status, startAfterHoldMs: (await actions.readNextAttempt(status.name))?.atMs } : status,
    ),
  );
}
