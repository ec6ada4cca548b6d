/** Finds the machines that other runs have patched since a schedule left work undone. */
import type { Config } from '../../config/schema.ts';
import type { RunSchedule } from '../../model/schedules/run-schedule.ts';
import { isSkippedAsUpToDate } from '../../model/plan/plan.ts';
import type { StateStore } from '../../ports/store.ts';
import { getTurnOutcome } from '../outcome/outcome.ts';
import type { RunHeader } from '../stored-runs/run-header.ts';
import { isRunOver, type RunState } from '../journal/run-state.ts';
import { listSkippedMachines } from '../outcome/skipped-machines.ts';
import { readRun } from '../stored-runs/stored-runs.ts';
import { findScheduleOfRun } from '../paused-runs/holding-run.ts';
import { isIntervention, readStoredPurpose } from '../../model/run/purpose.ts';

/** @param onlyReboots - True if the schedule installs nothing, so that a reboot is all that it takes to catch up. */
export async function listMachinesPatchedByHand(
  store: StateStore,
  headers: readonly RunHeader[],
  sinceMs: number,
  onlyReboots: boolean,
): Promise<readonly string[]> {
  const manual = headers.filter((header) => findScheduleOfRun(header) === undefined);
  return (await readRunsSince(store, manual, sinceMs)).flatMap((state) => listPatchedMachines(state, onlyReboots));
}

/** Also counts the runs of other schedules, unless they install or restart less than the one with these settings. */
export async function listMachinesPatchedSince(
  store: StateStore,
  headers: readonly RunHeader[],
  sinceMs: number,
  own: Pick<Config, 'upgrade' | 'reboot'>,
): Promise<readonly string[]> {
  const doesAsMuch = ({ upgrade = 'full', reboot = own.reboot }: Partial<RunSchedule> = {}): boolean =>
    ['full', own.upgrade].includes(upgrade) && (reboot !== 'never' || own.reboot === 'never');
  const runs = await readRunsSince(store, headers, sinceMs);
  return runs.flatMap((state) =>
    doesAsMuch({ ...state.schedule, ...state.overrides }) ? listPatchedMachines(state, own.upgrade === 'none') : [],
  );
}

async function readRunsSince(store: StateStore, headers: readonly RunHeader[], sinceMs: number): Promise<readonly RunState[]> {
  const runs: RunState[] = [];
  for (const { run, beganAtMs = 0 } of headers) {
    const stored = beganAtMs > sinceMs ? await readRun(store, run) : undefined;
    if (stored?.readable === true) runs.push(stored.state);
  }
  return runs;
}

function listPatchedMachines(state: RunState, onlyReboots: boolean): readonly string[] {
  if (!isRunOver(state) || isIntervention(readStoredPurpose(state))) return [];
  const turns = state.nodesDone.filter((turn) => ['done', 'up-to-date'].includes(getTurnOutcome(turn, state)));
  if (onlyReboots) return turns.flatMap(({ machine, rebooted }) => (rebooted ? machine : []));
  if (state.rebootOnly !== undefined) return [];
  const upToDate = listSkippedMachines(state).filter(isSkippedAsUpToDate);
  return [...turns.map(({ machine }) => machine), ...upToDate.map(({ subject }) => subject)];
}

/** An empty list of remaining machines means that they are unknown, because the run had no plan yet. */
export function isCaughtUp(remaining: readonly string[], patched: readonly string[]): boolean {
  return remaining.length > 0 && remaining.every((title) => patched.includes(title));
}
