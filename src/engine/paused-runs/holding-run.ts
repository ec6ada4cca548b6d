/** Decides which schedule a run belongs to, and whether that run holds up the schedules. */
import { hasNamedSchedules, listSchedules } from '../../config/schedules.ts';
import type { Config } from '../../config/schema.ts';
import { pausedRunNeedsOperator } from '../../gates/admission/admission.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { defaultScheduleName } from '../../model/schedules/run-schedule.ts';
import type { HoldingRun } from '../../model/schedules/schedule-status.ts';
import { findDrainedNode } from '../journal/drained-node.ts';
import type { RunHeader } from '../stored-runs/run-header.ts';
import type { RunState } from '../journal/run-state.ts';

/** Returns `undefined` for a run that an operator has started without `--schedule`. */
export function findScheduleOfRun({ schedule, trigger }: Pick<RunHeader, 'schedule' | 'trigger'>): string | undefined {
  return schedule ?? (trigger === 'timer' ? defaultScheduleName : undefined);
}

export function describePausedRun(state: RunState): HoldingRun | undefined {
  const { run, phase, trigger, cancelling } = state;
  if (phase !== 'paused' || cancelling !== undefined) return undefined;
  const drainedNode = findDrainedNode(state)?.node;
  if (drainedNode !== undefined) return { run, waitsFor: 'undrain', drainedNode };
  const schedule = findScheduleOfRun({ schedule: state.schedule?.name, trigger });
  return { run, ...omitUndefined({ schedule }), waitsFor: pausedRunNeedsOperator(state) ? 'operator' : 'window' };
}

/** Lists the names by which messages tell the schedules apart. A single, unnamed schedule needs none. */
export function listScheduleNames(config: Config): readonly string[] {
  return hasNamedSchedules(config) ? listSchedules(config).map(({ name }) => name) : [];
}
