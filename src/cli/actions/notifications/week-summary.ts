/** Reads the line with which the result of a weekly or monthly run sums up the week's nights. */
import { findSchedule } from '../../../config/schedules.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import type { RunState } from '../../../engine/journal/run-state.ts';
import { listRunHeaders, readRun } from '../../../engine/stored-runs/stored-runs.ts';
import { getScheduleName } from '../../../model/schedules/run-schedule.ts';
import { startsMoreThanWeekly } from '../../../model/schedules/schedule-times.ts';
import { summarizeWeek } from '../../../report/history/week-summary.ts';

const weekMs = 7 * 86_400_000;

function isRoutine(run: RunState, { config }: Runtime): boolean {
  return run.trigger === 'timer' && startsMoreThanWeekly(findSchedule(config, getScheduleName(run))?.times ?? []);
}

export function isWeeklyResult(state: RunState, runtime: Runtime): boolean {
  return state.trigger === 'timer' && !isRoutine(state, runtime);
}

/** This never rejects, because the result must go out anyway. */
export async function readWeekSummary(runtime: Runtime | undefined, state: RunState, isAllSolved: boolean): Promise<string | undefined> {
  if (runtime === undefined || !isWeeklyResult(state, runtime)) return undefined;
  const { store } = runtime.ports;
  try {
    const week: RunState[] = [];
    for (const { run, beganAtMs = -Infinity } of await listRunHeaders(store)) {
      if (run === state.run || beganAtMs <= state.beganAtMs - weekMs) continue;
      const stored = await readRun(store, run);
      if (stored.readable) week.push(stored.state);
    }
    return summarizeWeek(week, (run) => isRoutine(run, runtime), isAllSolved);
  } catch (error) {
    return `The runs of the last 7 days could not be read (${String(error)}).`;
  }
}
