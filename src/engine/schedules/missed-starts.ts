/** Decides how long a start may wait for its turn, and explains the starts that begin no run. */
import { findSchedule, hasSchedule, packagedTime } from '../../config/schedules.ts';
import type { Config } from '../../config/schema.ts';
import type { Finding } from '../../model/run/finding.ts';
import { formatScheduleOption } from '../../model/schedules/run-schedule.ts';
import { describeHoldingRun, type HoldingRun, type MissedStart } from '../../model/schedules/schedule-status.ts';
import { formatWeekdayDateTime } from '../../model/time/time-zone.ts';
import { getConfiguredWindowStatus } from '../time-budget/time-left.ts';
import { maxStartDelayHours } from '../time-budget/late-start.ts';
import type { QueuedStart, ScheduleQueue } from './queue.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';
import type { LastRunStartAttempt } from '../stored-runs/last-start.ts';

/** A reboot of this node takes less time than this. After a longer silence, the node or the service has been off. */
const maxSilenceMs = 30 * 60_000;

export interface WaitFacts {
  readonly config: Config;
  readonly nowMs: number;
  /** The starts after this time have only just fallen due. */
  readonly freshSinceMs: number;
  /** The last sign that the service was working. */
  readonly lastActiveMs: number;
  /** The paused run that the start would have to wait for. */
  readonly holdingRun?: HoldingRun | undefined;
}

/** Returns when the window closes in which a start fell due, or `undefined` if its schedule has no windows. */
export function findWindowEndMs({ name, dueAtMs }: QueuedStart, config: Config): number | undefined {
  const window = getConfiguredWindowStatus(findSchedule(config, name)?.config ?? config, dueAtMs);
  if (window.kind === 'always') return undefined;
  return dueAtMs + (window.kind === 'open' ? window.leftMinutes * 60_000 : 0);
}

/** Returns why a start must not run any more, or `undefined` if it may still wait. */
export function findExpiryCause(
  start: QueuedStart,
  { config, nowMs, freshSinceMs, lastActiveMs, holdingRun }: WaitFacts,
): string | undefined {
  const windowEndMs = findWindowEndMs(start, config);
  if (windowEndMs !== undefined && nowMs < windowEndMs) return undefined;
  if (holdingRun !== undefined) return `it could not wait for ${describeHoldingRun(holdingRun)}`;
  if (start.dueAtMs > freshSinceMs) return undefined;
  if (windowEndMs !== undefined) return 'its window closed before it could start';
  if (nowMs - lastActiveMs > maxSilenceMs) return 'this node or proxroll.service was down';
  return nowMs - start.dueAtMs > maxStartDelayHours * 3_600_000
    ? `another run was still working after ${maxStartDelayHours} hours`
    : undefined;
}

export function describeMissedStart(start: QueuedStart, cause: string, config: Config, holdingRun?: HoldingRun): MissedStart {
  const command = cmd`proxroll run${formatScheduleOption(start.name)}${findWindowEndMs(start, config) === undefined ? '' : ' --now'}`;
  const advice = rich`wait for its next start, or run it ${holdingRun === undefined ? 'now' : 'once that run has ended'}: ${command}`;
  return { schedule: start.name, dueAtMs: start.dueAtMs, finding: createFinding(`the start was missed, because ${cause}`, advice) };
}

/** Waiting for the next start is no advice once two in a row have been missed. */
export function markRepeatedMiss(start: MissedStart, previous: LastRunStartAttempt | undefined, config: Config): MissedStart {
  if (start.isBadTime !== true || previous?.findings[0]?.check !== 'schedule' || previous.atMs >= start.dueAtMs) return start;
  return { ...start, isRepeated: true, finding: { ...start.finding, advice: adviseAnotherTime(start.schedule, config) } };
}

export function adviseAnotherTime(name: string, config: Config): string {
  const { times = [], config: own = config } = findSchedule(config, name) ?? {};
  const key = `schedules.${name}.schedule`;
  const windows = own.windows.length === 0 ? '' : ' and its windows';
  return `it keeps missing "${times.join(', ')}", so change ${key}${windows} to a time when this node is on and no other run works`;
}

export function describeUnmatchedStart(atMs: number): Finding {
  return createFinding(
    `the timer fired on ${formatWeekdayDateTime(atMs)}, when no schedule was due`,
    rich`compare the timer with the schedules: ${cmd`proxroll config check`}`,
  );
}

/** Without any schedule, the timer returns to its packaged time. Somebody who has removed the last one has not asked for a full run then. */
export function isLastScheduleRemoved({ hadNamedSchedules }: ScheduleQueue, config: Config): boolean {
  return hadNamedSchedules === true && !hasSchedule(config);
}

export const noScheduleFinding: Finding = createFinding(
  'the last schedule has been removed, so the timer patches nothing',
  rich`add one to schedules, such as "weekly: { schedule: ${packagedTime} }"; or turn the timer off: ${cmd`systemctl disable --now proxroll.timer`}`,
);

function createFinding(headline: string, advice: RichText): Finding {
  return { check: 'schedule', severity: 'blocker', subject: 'cluster', headline, evidence: '', advice };
}
