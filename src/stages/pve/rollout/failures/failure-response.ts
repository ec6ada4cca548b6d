/**
 * Chooses the way out of a node's failed turn. It is the first of these that is safe: limit this turn, stop the work on all nodes,
 * abandon this node, postpone the run, or pause it.
 */
import type { UpgradeProgress } from '../../../../engine/turns/turn-state.ts';
import type { NodeLimit } from '../../../../model/run/node-limit.ts';
import { getPauseCodeProperties, type PauseCode } from '../../../../model/run/pause.ts';

export type FailureResponse =
  | { readonly kind: 'limit' | 'stop-nodes'; readonly limit: NodeLimit }
  | { readonly kind: 'abandon' | 'postpone' | 'pause' };

export interface TurnFailure {
  readonly code: PauseCode;
  readonly upgrade: UpgradeProgress;
  readonly hasRebootBegun: boolean;
  readonly isVerified: boolean;
  /** True if the reboot alert is set or OSDs are stopped. Only the end of the run undoes these last preparations. */
  readonly isRebootImminent: boolean;
  /** True if a guest waits for a storage server that could still stop. A run that went on would never start it. */
  readonly isConsumerHeld: boolean;
  readonly isTimerRun: boolean;
  /** True for a drain or rollback. Without its node, it would finish as if it had succeeded. */
  readonly isRunForThisNode: boolean;
  /** True if nobody attends the run, and nothing suggests that it has damaged anything. */
  readonly isHarmless: boolean;
  /** How many more nodes `limits.failed_nodes` lets the run give up. */
  readonly nodesLeftToAbandon: number;
  /** The stricter limit with which this node would avoid the obstacle. */
  readonly nodeLimit: NodeLimit | undefined;
  /** The limit on all nodes with which the other machines could still be patched. */
  readonly clusterLimit: NodeLimit | undefined;
}

/** These obstacles, unlike trouble with HA or the network, say nothing about the next node. */
export const obstaclesOfOneNode: readonly PauseCode[] = ['hook.failed', 'trial.failed', 'reboot.unsafe'];

export function decideFailureResponse(failure: TurnFailure): FailureResponse {
  const { nodeLimit, clusterLimit } = failure;
  if (!failure.isConsumerHeld) {
    if (nodeLimit !== undefined && mayLimitTurn(failure)) return { kind: 'limit', limit: nodeLimit };
    if (clusterLimit !== undefined && mayStopNodes(failure)) return { kind: 'stop-nodes', limit: clusterLimit };
    if (mayAbandonNode(failure)) return { kind: 'abandon' };
  }
  return { kind: failure.isHarmless ? 'postpone' : 'pause' };
}

function mayLimitTurn({ code, upgrade, hasRebootBegun, isTimerRun, isHarmless, isRebootImminent }: TurnFailure): boolean {
  if (!isTimerRun || hasRebootBegun || upgrade === 'running' || upgrade === 'interrupted') return false;
  return !obstaclesOfOneNode.includes(code) || (isHarmless && !isRebootImminent);
}

function mayStopNodes({ isHarmless, isVerified, isRebootImminent }: TurnFailure): boolean {
  return isHarmless && !isVerified && !isRebootImminent;
}

/** Only a failed drain qualifies, because any other error may affect the next node too. */
function mayAbandonNode({ code, upgrade, isRunForThisNode, nodesLeftToAbandon }: TurnFailure): boolean {
  return getPauseCodeProperties(code).stuck === true && upgrade === 'untouched' && !isRunForThisNode && nodesLeftToAbandon > 0;
}
