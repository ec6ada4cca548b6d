/** Checks whether another machine can be patched before the maintenance window closes and before the run reaches its time limit. */
import type { Config } from '../../config/schema.ts';
import { formatDuration } from '../../model/text/format.ts';
import type { MachineStep } from '../../model/plan/step.ts';
import type { Finding } from '../../model/run/finding.ts';
import { PauseError, type NextWindow, type PauseReason } from '../../model/run/pause.ts';
import { measureUnpausedMs } from '../../model/time/age.ts';
import {
  getLongestWindowMinutes,
  parseMaintenanceWindow,
  getMaintenanceWindowStatus,
  type MaintenanceWindow,
  type MaintenanceWindowStatus,
} from '../../model/maintenance-windows/maintenance-window.ts';
import type { RunContext } from '../context/run-context.ts';
import type { PatchDurationEstimate } from '../context/runtime.ts';
import { readTimeline } from '../journal/timeline.ts';
import { formatWeekdayDateTime } from '../../model/time/time-zone.ts';
import type { ScheduleStatus } from '../../model/schedules/schedule-status.ts';
import type { RunState } from '../journal/run-state.ts';
import { assertNotTooLate, getTimeToLatestStartMs } from './late-start.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

/**
 * Checks that there is enough time left to patch the machine.
 *
 * @throws PauseError with the code `window.closed`, `schedule.late` or `run.deadline` if there is not.
 */
export function assertEnoughTimeToPatchMachine(machine: string, parts: readonly PatchDurationEstimate[], context: RunContext): void {
  const { config, ports } = context.runtime;
  const { neededMs, needed } = summarizeEstimates(parts);
  assertWindowOpen(`${machine} was not started`, context);
  assertNotTooLate(machine, context);
  const window = getConfiguredWindowStatus(config, ports.clock.now());
  if (window.kind === 'open' && neededMs > window.leftMinutes * 60_000)
    throw new PauseError('window.closed', {
      headline: `${machine} was not started: it would not finish before the maintenance window closes`,
      evidence: `${needed}, but only ${formatDuration(window.leftMinutes * 60_000)} remain, so it would overrun by ${formatRoughDuration(neededMs - window.leftMinutes * 60_000)}`,
      ...adviseOnShortWindow(neededMs, config, ports.clock.now()),
    });
  const lateMs = neededMs - getRunTimeLeftMs(context);
  if (lateMs > 0)
    throw new PauseError('run.deadline', {
      headline: `${machine} was not started: the run would exceed its time limit`,
      evidence: `${needed}, and would end ${formatRoughDuration(lateMs)} too late (deadlines.run is ${config.deadlines.run} minutes)`,
      advice: rich`patch the remaining machines in a new run (${cmd`proxroll cancel`}, then start again); or raise deadlines.run, then: ${cmd`proxroll resume`}`,
    });
}

/** Pauses do not count towards the time limit, because the next window may be a week away. */
function getRunTimeLeftMs(context: RunContext): number {
  const { beganAtMs, pauses } = context.state();
  return context.runtime.config.deadlines.run * 60_000 - measureUnpausedMs(readTimeline(context), beganAtMs, pauses);
}

/** Returns the time until the maintenance window closes, the schedule's hours are over, or the run reaches its time limit. */
export function getTimeLeftMs(context: RunContext): number {
  const { config, ports } = context.runtime;
  const window = getConfiguredWindowStatus(config, ports.clock.now());
  if (window.kind === 'closed') return 0;
  return Math.min(getRunTimeLeftMs(context), window.kind === 'open' ? window.leftMinutes * 60_000 : getTimeToLatestStartMs(context));
}

function summarizeEstimates(parts: readonly PatchDurationEstimate[]): { readonly neededMs: number; readonly needed: string } {
  const neededMs = parts.reduce((sum, { ms }) => sum + ms, 0);
  const needed = `its update takes about ${formatRoughDuration(neededMs)} (${parts.map(({ what, ms }) => `${what} ${formatRoughDuration(ms)}`).join(', ')})`;
  return { neededMs, needed };
}

/** The estimate is doubled, because about 95 % of machines take no more than twice their usual time. */
export function estimateMachineTurn(steps: readonly MachineStep[]): readonly PatchDurationEstimate[] {
  return [{ what: 'based on typical step durations:', ms: steps.reduce((sum, { usuallyS = 0 }) => sum + 2 * usuallyS * 1000, 0) }];
}

/** Returns `undefined` if the longest window can hold the turn. At least one window must be configured. */
export function explainWindowsTooShort(parts: readonly PatchDurationEstimate[], config: Config, nowMs: number): string | undefined {
  const { neededMs, needed } = summarizeEstimates(parts);
  const longestMs = getLongestWindowMinutes(parseConfiguredWindows(config), nowMs) * 60_000;
  return neededMs <= longestMs ? undefined : `${needed}, but the longest window has only ${formatDuration(longestMs)}`;
}

type WindowAdvice = Pick<PauseReason, 'advice' | 'nextWindow'>;

function adviseOnShortWindow(neededMs: number, config: Config, nowMs: number): WindowAdvice {
  const longestMs = getLongestWindowMinutes(parseConfiguredWindows(config), nowMs) * 60_000;
  return neededMs <= longestMs
    ? adviseNextWindow({ isAfterShortWindow: true }, getFollowingWindowMs(config, nowMs))
    : {
        advice: rich`waiting does not help, because the longest window has only ${formatDuration(longestMs)}; to continue outside the windows: ${cmd`proxroll resume --now`}; or make a window longer`,
      };
}

/**
 * Pauses the run until the next maintenance window, unless one is open.
 *
 * @param consequence - Says what the closed window prevents.
 * @throws PauseError with the code `window.closed`.
 */
export function assertWindowOpen(consequence: string, { runtime: { config, ports } }: RunContext): void {
  const pause = findClosedWindowPause(consequence, config, ports.clock.now());
  if (pause !== undefined) throw pause;
}

/** Returns the pause until the next maintenance window, or `undefined` if one is open at this wall-clock time. */
export function findClosedWindowPause(consequence: string, config: Config, nowMs: number): PauseError | undefined {
  const window = getConfiguredWindowStatus(config, nowMs);
  if (window.kind !== 'closed') return undefined;
  const opensIn = formatDuration(window.opensInMinutes * 60_000);
  return new PauseError('window.closed', {
    headline: `${consequence}: no maintenance window is open`,
    evidence: `the next one opens in ${opensIn}`,
    ...adviseNextWindow({ opensIn }, getFollowingWindowMs(config, nowMs)),
  });
}

export function createNextWindowPause(headline: string, evidence: string, config: Config, nowMs: number): PauseError {
  return new PauseError('window.closed', { headline, evidence, ...adviseNextWindow({}, getFollowingWindowMs(config, nowMs)) });
}

function adviseNextWindow(nextWindow: NextWindow, resumesAtMs: number | undefined): WindowAdvice {
  const alternative = nextWindow.isAfterShortWindow === true ? 'make the window longer, or wait: ' : '';
  const when = resumesAtMs === undefined ? ' in which it may start runs' : `, on ${formatWeekdayDateTime(resumesAtMs)}`;
  return {
    advice: rich`${alternative}proxroll.timer will resume the run in the next window${when}; to continue outside the windows: ${cmd`proxroll resume --now`}`,
    nextWindow,
  };
}

/** A hold, an outage or an edit of the windows may have moved the date since the run paused. */
export function withCurrentResumeDate(state: RunState, schedules: readonly ScheduleStatus[] | undefined): RunState {
  const schedule = schedules?.find(({ lastRun }) => lastRun?.run === state.run);
  if (schedule === undefined || state.phase !== 'paused' || state.paused?.nextWindow === undefined) return state;
  const { nextWindow } = state.paused;
  const evidence =
    nextWindow.opensIn === undefined ? state.paused.evidence : `when the run paused, the next one was ${nextWindow.opensIn} away`;
  return { ...state, paused: { ...state.paused, ...adviseNextWindow(nextWindow, schedule.resumesAtMs), evidence } };
}

function formatRoughDuration(ms: number): string {
  const unit = ms < 120_000 ? 1000 : 60_000;
  return formatDuration(Math.max(unit, Math.round(ms / unit) * unit));
}

export function getConfiguredWindowStatus(config: Config, nowMs: number): MaintenanceWindowStatus {
  return getMaintenanceWindowStatus(parseConfiguredWindows(config), nowMs, config.time_zone);
}

function parseConfiguredWindows({ windows }: Config): readonly MaintenanceWindow[] {
  return windows.flatMap((text) => parseMaintenanceWindow(text) ?? []);
}

/** Returns the finding that blocks a run outside the maintenance windows, or an empty list if a run may work at this time. */
export function listClosedWindowFindings(config: Config, nowMs: number): readonly Finding[] {
  const window = getConfiguredWindowStatus(config, nowMs);
  if (window.kind !== 'closed') return [];
  return [
    {
      check: 'window',
      severity: 'blocker',
      subject: 'cluster',
      headline: 'no maintenance window is open',
      evidence: `the next one opens in ${formatDuration(window.opensInMinutes * 60_000)}`,
      advice: rich`wait for the next window, or add --now to proxroll run or ${cmd`proxroll resume`}`,
    },
  ];
}

/** Returns the time at which the next window opens, or the current time if one is open or none is configured. */
export function getNextWindowOpeningMs(config: Config, nowMs: number): number {
  const window = getConfiguredWindowStatus(config, nowMs);
  return window.kind === 'closed' ? Math.floor(nowMs / 60_000 + window.opensInMinutes) * 60_000 : nowMs;
}

/** Returns when a window next opens, not counting one that is open at this time. */
export function getFollowingWindowMs(config: Config, atMs: number): number {
  const window = getConfiguredWindowStatus(config, atMs);
  return getNextWindowOpeningMs(config, atMs + (window.kind === 'open' ? window.leftMinutes * 60_000 : 0));
}
