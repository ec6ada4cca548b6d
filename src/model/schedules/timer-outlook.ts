/** Says what the timer will do next, so that a view can tell the updates that need a person from those that only need time. */
import { z } from 'zod';
import { omitUndefined } from '../omit-undefined.ts';
import { needsOwner, type MachineProblem } from '../records/open-problems.ts';
import { isScheduleFailing } from './failing-schedule.ts';
import type { ScheduleStatus } from './schedule-status.ts';

const comingStartSchema = z.object({
  schedule: z.string(),
  atMs: z.number(),
  /** What has to end or happen for a run to begin then. */
  obstacle: z.enum(['approval', 'hold', 'unfinished-run', 'configuration']).optional(),
  /** The first start after the hold that skips this one, if that hold has an end. */
  afterHoldMs: z.number().optional(),
});

export const timerOutlookSchema = z.object({
  /** The next start of each schedule, earliest first. There is none while the timer is off. */
  starts: z.array(comingStartSchema).readonly(),
  failingSchedules: z.number(),
});

export type ComingStart = Readonly<z.infer<typeof comingStartSchema>>;
export type TimerOutlook = Readonly<z.infer<typeof timerOutlookSchema>>;

export interface ForecastSchedule extends ScheduleStatus {
  /** The first start after the hold that skips the next one. */
  readonly startAfterHoldMs?: number | undefined;
}

export function buildTimerOutlook(
  schedules: readonly ForecastSchedule[],
  problems: readonly MachineProblem[],
  nowMs: number,
): TimerOutlook {
  return {
    starts: schedules.flatMap((schedule) => findComingStart(schedule) ?? []).sort((a, b) => a.atMs - b.atMs),
    failingSchedules: schedules.filter((schedule) => isScheduleFailing(schedule, problems.filter(needsOwner), nowMs)).length,
  };
}

function findComingStart(status: ForecastSchedule): ComingStart | undefined {
  const { name: schedule, resumesAtMs, nextRunAtMs, startAfterHoldMs: afterHoldMs } = status;
  if (resumesAtMs !== undefined) return { schedule, atMs: resumesAtMs };
  return nextRunAtMs === undefined
    ? undefined
    : { schedule, atMs: nextRunAtMs, ...omitUndefined({ obstacle: findObstacle(status), afterHoldMs }) };
}

function findObstacle({ blockers, missesWindow, heldUpBy, isOnHold, requiresApproval, approval }: ScheduleStatus): ComingStart['obstacle'] {
  if (blockers !== undefined || missesWindow === true) return 'configuration';
  if (heldUpBy !== undefined) return 'unfinished-run';
  if (isOnHold === true) return 'hold';
  return requiresApproval && approval === undefined ? 'approval' : undefined;
}
