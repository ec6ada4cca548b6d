/** Refreshes the inventory when a run has finished, and defers that when it has paused or was cancelled. */
import type { RunState } from '../engine/journal/run-state.ts';
import type { Runtime } from '../engine/context/runtime.ts';
import type { RunListener } from '../notifications/run-listener.ts';
import { finishesWithinTimeout } from '../ports/clock.ts';
import { discoverCluster } from '../stages/pve/discovery/discover.ts';
import { collectInventory } from './refresh.ts';
import { saveRefreshedInventory } from './save.ts';
import { deferInventoryRefresh, isInventoryDeferred } from './deferred-refresh.ts';
import { reviewOpenProblems } from './problems/review-problems.ts';
import { updateExposureVerdicts } from './judge-exposure.ts';
import { formatDuration } from '../model/text/format.ts';
import { listPlannedMachines } from '../model/plan/plan.ts';
import { omitUndefined } from '../model/omit-undefined.ts';

const stoppingTimeoutMs = 5_000;
const ignore = () => undefined;

/**
 * Creates a listener that does nothing until the run's result has been recorded and reported, so it cannot delay or fail the run.
 *
 * @param onError - Reports a refresh that failed or timed out.
 */
export function createInventoryListener(runtime: Runtime, onError: (error: unknown) => void): RunListener {
  const { clock } = runtime.ports;
  let ended: RunState | undefined;
  return {
    onEnd: (outcome) => {
      ended = outcome.kind === 'finished' || outcome.kind === 'paused' || outcome.kind === 'abandoned' ? outcome.state : undefined;
    },
    flush: async (isUrgent) => {
      const run = ended;
      ended = undefined;
      if (run === undefined || (isUrgent && !isInventoryDeferred(run))) return;
      const work = isInventoryDeferred(run)
        ? deferInventoryRefresh(runtime.ports, run, isUrgent)
        : inspectAndSaveInventory(runtime, listTargetedMachines(run));
      const timeoutMs = isUrgent ? stoppingTimeoutMs : getInspectionTimeoutMs(run);
      if (!(await finishesWithinTimeout(clock, timeoutMs, work.catch(onError))))
        onError(new Error(isUrgent ? 'the service is being stopped' : `the machines did not answer within ${formatDuration(timeoutMs)}`));
    },
    onClusterState: ignore,
    onEvent: ignore,
    onUpcomingRun: ignore,
    onOperatorNeeded: ignore,
    onOrphanedDrain: ignore,
    onError: ignore,
    onKilled: ignore,
    waitForPending: () => Promise.resolve(),
  };
}

/** Two minutes allow for a machine that hangs, and a second is more than one that answers needs. */
export function getInspectionTimeoutMs(run: RunState | undefined): number {
  return 2 * 60_000 + 1000 * listMachinesOfPlan(run).length;
}

function listMachinesOfPlan(run: RunState | undefined): readonly string[] {
  const plan = run?.plan;
  return [...listPlannedMachines(plan), ...(plan?.skippedMachines.map(({ subject }) => subject) ?? [])];
}

/** Returns `undefined` for a schedule's run, and if the run may have touched other machines too, as the reboot of a node does. */
export function listTargetedMachines(run: RunState): readonly string[] | undefined {
  const { targets, schedule, nodePlans = [], machines = [] } = run.plan ?? {};
  const isContained =
    targets !== undefined &&
    schedule === undefined &&
    nodePlans.length === 0 &&
    machines.every(({ disrupts = [] }) => disrupts.length === 0);
  return isContained ? listMachinesOfPlan(run) : undefined;
}

/**
 * Updates the inventory from the package lists that the machines have.
 *
 * @param only - If it is given, the other machines keep their stored rows.
 */
export async function inspectAndSaveInventory(runtime: Runtime, only?: readonly string[]): Promise<void> {
  const cluster = await discoverCluster(runtime);
  await reviewOpenProblems(runtime, cluster);
  const { inventory } = await collectInventory(runtime, cluster, { fetchLists: false, ...omitUndefined({ only }) });
  await saveRefreshedInventory(runtime.ports, inventory);
  await updateExposureVerdicts(runtime);
}
