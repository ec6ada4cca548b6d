/** Explains in the inventory what `proxroll drain` has done to a node and its guests. */
import { isRunOver, type RunState } from '../engine/journal/run-state.ts';
import { findDrainedNode } from '../engine/journal/drained-node.ts';
import type { ClusterState } from '../model/cluster/cluster-state.ts';
import type { InventoryRow } from '../model/inventory/inventory.ts';
import { readRun } from '../engine/stored-runs/stored-runs.ts';
import type { StateStore } from '../ports/store.ts';

/** Other runs may have followed the drain. Without one, this returns the last run. */
export async function findDrainRun(store: StateStore, lastRun: RunState | undefined): Promise<RunState | undefined> {
  for (const run of lastRun?.pausedRuns ?? []) {
    const stored = await readRun(store, run);
    if (stored.readable && stored.state.manualNode !== undefined) return stored.state;
  }
  return lastRun;
}

/** Returns the node of an unfinished drain run. If that run was started on another node, only the cluster lock names it. */
export function findNodeInMaintenance({ lock }: Pick<ClusterState, 'lock'>, run: RunState | undefined): string | undefined {
  const ownDrain = run === undefined || isRunOver(run) ? undefined : run.manualNode;
  return ownDrain ?? (lock.known && lock.value !== 'free' ? lock.value.manualNode : undefined);
}

/** Marks the row of the drained node. If that node or a guest that was shut down for it cannot be read, the reason names the drain. */
export function addDrainToRow(row: InventoryRow, run: RunState | undefined): InventoryRow {
  const drained = run && findDrainedNode(run);
  if (run === undefined || drained === undefined) return row;
  const explain = (cause: string) => (row.readError === undefined ? {} : { readError: `${cause}; ${row.readError}` });
  if (row.kind === 'node')
    return row.name === drained.node ? { ...row, drainedSinceMs: drained.sinceMs, ...explain('it is under maintenance') } : row;
  const wasShutDown = run.temporaryChanges.some(
    (change) => (change.kind === 'guest-stopped' || change.kind === 'ha-stopped') && change.vmid === row.vmid,
  );
  return wasShutDown ? { ...row, ...explain(`it was shut down for the maintenance of ${drained.node}`) } : row;
}
