/** Collects the facts about a node's failed turn, and carries out the response to it. */
import { formatNodeRetryOption } from '../../../../model/schedules/run-schedule.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { buildNodeStepId } from '../../../../model/plan/step.ts';
import type { RunContext } from '../../../../engine/context/run-context.ts';
import { addRepairProgress } from '../rollback-turn.ts';
import { planRevertStepsForNode } from './revert-steps.ts';
import { toPauseReason, type PauseError } from '../../../../model/run/pause.ts';
import { executeRevertSteps } from '../../../../engine/steps/revert-changes.ts';
import { waitForGuestsOfNode } from '../guests/unrecovered-guests.ts';
import { readTimeline } from '../../../../engine/journal/timeline.ts';
import { isAnyConsumerHeld } from '../../guest-decisions/open-shutdown.ts';
import { blameStoppedStorageProviders, blameUpdates } from '../../steps/return/guest-failure-causes.ts';
import { toNodeLimitEvent } from '../../../../engine/context/node-limits.ts';
import { findStricterLimit, limitTurn } from './limit-turn.ts';
import { findClusterLimit } from './stop-node-work.ts';
import { decideFailureResponse, type TurnFailure } from './failure-response.ts';
import { isHarmless } from '../../../../engine/cancel-and-postpone/postpone-run.ts';
import { readTurn } from '../../../../engine/turns/turn-state.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

/**
 * Returns if the run can go on. The turn has then ended, or has a stricter limit with which it must be continued.
 *
 * @throws PauseError if the whole run has to be postponed or paused.
 */
export async function respondToFailure(error: PauseError, node: string, beforeTurn: ClusterState, context: RunContext): Promise<void> {
  const response = decideFailureResponse(describeFailure(error, node, context));
  switch (response.kind) {
    case 'limit':
      return limitTurn(error, node, response.limit, beforeTurn, context);
    case 'stop-nodes':
      return context.record(toNodeLimitEvent(response.limit));
    case 'abandon':
      return abandonNode(error, node, context);
    case 'postpone':
    case 'pause':
      // The engine ends the run. It turns a postponement into a pause if a suspect or a person's request appears meanwhile.
      throw await learnFromError(error, node, context);
  }
}

export function describeFailure(error: PauseError, node: string, context: RunContext): TurnFailure {
  const run = context.state();
  const reboot = run.steps.get(buildNodeStepId(node, 'reboot'));
  return {
    code: error.code,
    upgrade: readTurn(run, node).upgrade,
    hasRebootBegun: reboot !== undefined && (reboot.status !== 'waiting' || reboot.firstAtMs !== undefined),
    isVerified: run.steps.get(buildNodeStepId(node, 'rejoin'))?.status === 'done',
    isRebootImminent: run.temporaryChanges.some(({ kind }) => kind === 'guard' || kind === 'osds-stopped'),
    isConsumerHeld: isAnyConsumerHeld({ run, timeline: readTimeline(context), cachedCluster: context.getClusterState() }),
    isTimerRun: run.trigger === 'timer',
    isRunForThisNode: node === run.manualNode || node === run.rollback?.node,
    isHarmless: isHarmless(error, context),
    nodesLeftToAbandon: context.runtime.config.limits.failed_nodes - run.nodesDone.filter(({ givenUp }) => givenUp).length,
    nodeLimit: findStricterLimit(error, node, context),
    clusterLimit: findClusterLimit(error, context),
  };
}

/** Continues without a node that cannot be drained, and reverts its temporary changes. */
async function abandonNode(error: PauseError, node: string, context: RunContext): Promise<void> {
  const { headline, evidence } = error.reason;
  const scope = formatNodeRetryOption(node, context.state().schedule);
  const { advice } = toPauseReason(error.draft, rich`${cmd`proxroll run${scope}`} (this run continues without it)`);
  await context.record({ type: 'warned', subject: node, headline: `giving up on ${node} for this run: ${headline} (${evidence})`, advice });
  await executeRevertSteps(planRevertStepsForNode(node, context.state().temporaryChanges), context);
  const unrecoveredGuests = await waitForGuestsOfNode(node, context);
  const damage = unrecoveredGuests.length === 0 ? {} : { unrecoveredGuests };
  await context.record({
    type: 'node.done',
    machine: node,
    packages: 0,
    rebooted: false,
    left: [`given up: ${headline}`],
    givenUp: true,
    ...damage,
  });
}

/** Records what a pause says about the updates that the run has installed, and adds the suspects and the way back to it. */
async function learnFromError(error: PauseError, node: string, context: RunContext): Promise<PauseError> {
  const explained = await blameStoppedStorageProviders(error, node, context);
  return explained ?? addRepairProgress(await blameUpdates(error, node, context), context);
}
