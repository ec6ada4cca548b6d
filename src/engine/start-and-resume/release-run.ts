/** Decides when a process gives up the cluster lock and the resume marker of its run. */
import type { StateStore } from '../../ports/store.ts';
import type { RunExecutionResult } from '../run-execution/execute-run.ts';
import type { ClusterLock } from '../locks/cluster-lock.ts';
import { removeResumeMarker } from '../stored-runs/stored-runs.ts';
import { findDrainedNode } from '../journal/drained-node.ts';

/**
 * Runs `work` and then releases the cluster lock, with four exceptions:
 *
 * - If the local node is rebooting, the lock is kept so that no other run starts before the node is back.
 * - If a node is drained for manual maintenance, the lock is kept so that proxroll on other nodes starts nothing meanwhile.
 * - If a rollback takes over, the lock and the resume marker are kept for its run.
 * - If `work` throws, the lock is left to expire, because the last command (such as a reboot) may still take effect.
 */
export async function runThenReleaseLock(
  store: StateStore,
  lock: ClusterLock,
  work: () => Promise<RunExecutionResult>,
): Promise<RunExecutionResult> {
  const outcome = await work();
  if (outcome.kind === 'leaving' || (outcome.kind === 'paused' && findDrainedNode(outcome.state) !== undefined)) return outcome;
  if (isHandedOver(outcome)) return outcome;
  await lock.release();
  // The marker of an ended run is removed last. If this process dies before the release, the marker makes the next one release the lock.
  if (outcome.kind !== 'paused') await removeResumeMarker(store);
  return outcome;
}

export function isHandedOver(outcome: RunExecutionResult): outcome is Extract<RunExecutionResult, { kind: 'abandoned' }> {
  return outcome.kind === 'abandoned' && outcome.state.handedOver !== undefined;
}
