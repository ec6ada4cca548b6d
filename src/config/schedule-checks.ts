/** Compares the schedules with what the systemd timer really does, and both of them with the maintenance windows. */
import { isWindowOpenAt, parseMaintenanceWindow } from '../model/maintenance-windows/maintenance-window.ts';
import {
  formatScheduledStart,
  listWallClockStarts,
  parseSchedule,
  toCalendarExpressions,
  type TimerState,
} from '../model/schedules/schedule-syntax.ts';
import type { Config } from './schema.ts';
import { createWallClock } from '../model/time/time-zone.ts';
import { listStartsMs } from '../model/schedules/schedule-times.ts';
import { packagedTime } from './schedules.ts';
import { cmd, rich, type RichText } from '../model/text/rich-text.ts';

export type ScheduleConfig = Pick<Config, 'schedules' | 'windows' | 'time_zone'>;

export interface ScheduleIssue {
  /** An `error` means that runs do not start when the administrator expects them to. */
  readonly severity: 'error' | 'note';
  readonly key: 'schedule' | 'schedules' | `schedules.${string}` | 'windows' | 'time_zone';
  readonly headline: RichText;
}

/** The schedule in the packaged `proxroll.timer`. */
export const packagedCalendar = 'Sun *-*-* 04:00:00';

/** Without a schedule, the timer alone would patch and reboot everything on Sundays, so `setup` asks first. */
export const enableTimerCommand = cmd`proxroll setup`;

/** The timer is stopped for the change, because a running timer may fire at once when its times change. */
const revertTimerCommand = rich`${cmd`systemctl stop proxroll.timer`}; ${cmd`systemctl revert proxroll.timer`}; ${cmd`systemctl start proxroll.timer`}`;

/** Lists the times of all schedules, because one timer fires for them all. The list is empty if the packaged time applies. */
export function listConfiguredTimes({ schedules }: ScheduleConfig): readonly string[] {
  return Object.values(schedules).flatMap((entry) => entry.schedule);
}

export function getConfiguredCalendars(config: ScheduleConfig): readonly string[] {
  return toCalendarExpressions(parseSchedule(listConfiguredTimes(config)), config.time_zone);
}

export function isScheduleApplied(config: ScheduleConfig, { appliedCalendars }: TimerState): boolean {
  return haveSameItems(appliedCalendars, getConfiguredCalendars(config));
}

/** Returns true if the administrator has changed when the timer fires by editing its unit. */
export function isTimerOverridden({
  calendars,
  hasIntervals,
  appliedCalendars,
}: Pick<TimerState, 'calendars' | 'hasIntervals' | 'appliedCalendars'>): boolean {
  return hasIntervals || !haveSameItems(calendars, appliedCalendars.length === 0 ? [packagedCalendar] : appliedCalendars);
}

function haveSameItems(first: readonly string[], second: readonly string[]): boolean {
  return first.every((item) => second.includes(item)) && second.every((item) => first.includes(item));
}

/** Lists the reasons why the timer does not follow the schedules. */
export function findTimerIssues(config: ScheduleConfig, timer: TimerState): readonly ScheduleIssue[] {
  const issues: Omit<ScheduleIssue, 'key'>[] = [];
  const hasTimes = listConfiguredTimes(config).length > 0;
  if (hasTimes && isTimerOverridden(timer))
    issues.push({
      severity: 'error',
      headline: rich`the timer does not follow the schedule, because ${timer.overrides.join(', ') || 'an edit of proxroll.timer'} overrides it (${formatTimerTriggers(timer)}); remove the schedule, or remove the override: ${revertTimerCommand}`,
    });
  // An inactive timer is not reported as out of date, because it receives the configured schedule when it is started.
  if (timer.isActive && !isScheduleApplied(config, timer))
    issues.push({
      severity: 'note',
      headline: rich`the configured schedule has not been applied to proxroll.timer yet; to update it: ${cmd`proxroll config apply`}`,
    });
  if (!timer.isActive && hasTimes)
    issues.push({ severity: 'note', headline: rich`the timer is off, so no run is scheduled; to turn it on: ${enableTimerCommand}` });
  return issues.map((issue) => ({ ...issue, key: 'schedules' }));
}

function formatTimerTriggers({ calendars, hasIntervals }: TimerState): string {
  return [...calendars, ...(hasIntervals ? ['an interval'] : [])].join('; ') || 'no start time';
}

/** Reports the times of a schedule that would start a run while no maintenance window is open. */
export function findScheduleWindowIssues(times: readonly string[], config: ScheduleConfig, nowMs: number): readonly ScheduleIssue[] {
  const starts = parseSchedule(times);
  const overlaps = starts.map((start) => compareWithWindows(listWallClockStarts(start, nowMs), config));
  const names = starts
    .filter((_, index) => overlaps[index] !== 'all')
    .map(formatScheduledStart)
    .join('; ');
  if (names === '') return [];
  const isNever = overlaps.every((overlap) => overlap === 'none');
  const headline = isNever
    ? `no run can ever start, because no maintenance window is open at ${names}; change schedule or windows`
    : `a maintenance window is not always open at ${names}; a start outside the windows is refused`;
  return [{ severity: isNever ? 'error' : 'note', key: 'schedule', headline }];
}

/**
 * Reports a timer that never fires in a maintenance window. Use this if no schedule determines the timer's times.
 *
 * @param timer - The timer, or `undefined` if this machine has none.
 * @param startsMs - The times at which the timer will fire.
 */
export function findTimerWindowIssues(
  config: ScheduleConfig,
  timer: TimerState | undefined,
  startsMs: readonly number[],
): readonly ScheduleIssue[] {
  // A timer that fires at intervals is never reported, because it can fire at any time of day, including inside a window.
  if (timer?.hasIntervals === true || compareWithWindows(startsMs.map(createWallClock(config.time_zone)), config) !== 'none') return [];
  const isOverridden = timer !== undefined && isTimerOverridden(timer);
  const when = isOverridden ? formatTimerTriggers(timer) : 'Sunday at 04:00 by default';
  const fix = isOverridden
    ? 'change windows, or the timer: systemctl edit proxroll.timer'
    : 'add an entry to schedules with a time inside a window';
  const headline = `the timer can never start a run, because no window is open when it fires (${when}); ${fix}`;
  // If the timer is inactive, this is only a note, because the maintenance windows may be meant for manual runs alone.
  return [{ severity: timer?.isActive === true ? 'error' : 'note', key: 'windows', headline }];
}

/** Lists the packaged timer's starts over the next year. It uses this machine's time zone, whatever `time_zone` says. */
export function listPackagedStartsMs(nowMs: number): readonly number[] {
  return listStartsMs([packagedTime], 'local', nowMs, nowMs + 53 * 7 * 86_400_000);
}

/** Returns whether all, some or none of the wall-clock times fall into a maintenance window. */
function compareWithWindows(wallClockMinutes: readonly number[], config: ScheduleConfig): 'all' | 'some' | 'none' {
  const windows = config.windows.flatMap((text) => parseMaintenanceWindow(text) ?? []);
  const inside = wallClockMinutes.filter((minute) => windows.length === 0 || isWindowOpenAt(windows, minute));
  return inside.length === wallClockMinutes.length ? 'all' : inside.length === 0 ? 'none' : 'some';
}
