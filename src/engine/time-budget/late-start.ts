/**
 * Keeps a schedule without windows near its time. Later, its run begins no guest or other machine, and no first node. The nodes that follow
 * a first one go on, because a cluster must not stay on mixed versions for a week.
 */
import { isDisruptiveStep } from '../../model/plan/step-disruption.ts';
import { isMachineStep } from '../../model/plan/step.ts';
import { PauseError } from '../../model/run/pause.ts';
import { defaultScheduleName, getScheduleName } from '../../model/schedules/run-schedule.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { measureAge } from '../../model/time/age.ts';
import { formatWeekdayDateTime } from '../../model/time/time-zone.ts';
import type { RunContext } from '../context/run-context.ts';
import { getEffectiveStepStatus, isRunUnattended, type RunState } from '../journal/run-state.ts';
import { readTimeline } from '../journal/timeline.ts';
import { listChangedNodes } from '../outcome/changed-nodes.ts';

export const maxStartDelayHours = 4;

export function getScheduledTimeMs({ dueAtMs, beganAtMs }: RunState): number {
  return dueAtMs ?? beganAtMs;
}

/** Returns the last time at which the run may begin a machine, which is `Infinity` if windows or a person decide that. */
export function getLatestStartMs(state: RunState, windows: readonly string[]): number {
  const isLimited = isRunUnattended(state) && state.ignoreWindows !== true && windows.length === 0;
  return isLimited ? getScheduledTimeMs(state) + maxStartDelayHours * 3_600_000 : Infinity;
}

/** Returns how long the run's present work may wait before it is too late. */
export function getTimeToLatestStartMs(context: RunContext): number {
  const { state } = context;
  const { plan, nodesDone } = state();
  const leftMs = measureTimeLeftMs(context);
  const hasOpenNodes = plan?.nodePlans.some(({ node }) => nodesDone.every((turn) => turn.machine !== node)) === true;
  return leftMs < Infinity && hasOpenNodes && hasFirstNodeBegun(state()) ? Infinity : Math.max(0, leftMs);
}

/** @throws PauseError with the code `schedule.late`, for which the run is postponed. */
export function assertNotTooLate(machine: string, context: RunContext): void {
  const { state } = context;
  if (measureTimeLeftMs(context) >= 0) return;
  const isNodeWork = state().plan?.machines?.some(({ machine: title }) => title === machine) !== true;
  if (isNodeWork && hasFirstNodeBegun(state())) return;
  const name = getScheduleName(state());
  const key = name === defaultScheduleName ? 'windows' : `schedules.${name}.windows`;
  throw new PauseError('schedule.late', {
    headline: `${machine} was not started: more than ${maxStartDelayHours} hours have passed since the scheduled time`,
    evidence: `the run was due on ${formatWeekdayDateTime(getScheduledTimeMs(state()))}`,
    advice: rich`wait for the next scheduled run, and set ${key} if it needs longer; to patch the remaining machines now: ${cmd`proxroll resume`}`,
  });
}

/** Real time counts from the journal entry that has the schedule's time, so a correction of the clock does not end the run. */
function measureTimeLeftMs(context: RunContext): number {
  const state = context.state();
  const { beganAtMs, resumedAtMs = beganAtMs } = state;
  const recordedAtMs = getScheduledTimeMs(state) > beganAtMs ? resumedAtMs : beganAtMs;
  return getLatestStartMs(state, context.runtime.config.windows) - recordedAtMs - measureAge(readTimeline(context), recordedAtMs).ms;
}

function hasFirstNodeBegun(state: RunState): boolean {
  const hasDisrupted = [...state.steps.values()].some(
    (known) => !isMachineStep(known.step) && isDisruptiveStep(known.step) && getEffectiveStepStatus(known) !== 'waiting',
  );
  return hasDisrupted || listChangedNodes(state).length > 0;
}
