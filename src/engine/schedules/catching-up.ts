/** Finds the machines that a person has patched since a schedule left work undone. */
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
  const patched: string[] = [];
  for (const header of headers) {
    if (findScheduleOfRun(header) !== undefined || (header.beganAtMs ?? 0) <= sinceMs) continue;
    const stored = await readRun(store, header.run);
    if (stored.readable) patched.push(...listPatchedMachines(stored.state, onlyReboots));
  }
  return patched;
}

function listPatchedMachines(state: RunState, onlyReboots: boolean): readonly string[] {
  if (!isRunOver(state) || isIntervention(readStoredPurpose(state))) return [];
  const turns = state.nodesDone.filter((turn) => ['done', 'up-to-date'].includes(getTurnOutcome(turn, state)));
  if (onlyReboots) return turns.flatMap(({ node, rebooted }) => (rebooted ? node : []));
  if (state.rebootOnly !== undefined) return [];
  const upToDate = listSkippedMachines(state).filter(isSkippedAsUpToDate);
  return [...turns.map(({ node }) => node), ...upToDate.map(({ subject }) => subject)];
}

/** An empty list of remaining machines means that they are unknown, because the run had no plan yet. */
export function isCaughtUp(remaining: readonly string[], patchedByHand: readonly string[]): boolean {
  return remaining.length > 0 && remaining.every((title) => patchedByHand.includes(title));
}
