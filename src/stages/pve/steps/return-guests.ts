/** Moves guests back to their home node and starts those that were stopped. A guest that cannot return is reported and left where it is. */
import { PauseError, type PauseReason } from '../../../model/run/pause.ts';
import { getNodeOrThrow } from '../../../model/cluster/cluster-state.ts';
import { buildNodeStepId, type MoveGuestsBackStep } from '../../../model/plan/step.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import type { StepHandler, StepProbeResult } from '../../../engine/steps/step-handler.ts';
import { minutesToMs } from '../../../engine/steps/step-limits.ts';
import {
  createGuestMoverState,
  moveGuests,
  addFailedMoveAttempt,
  guestMoverPollIntervalMs,
  getMigrationResultsByStep,
  type GuestMoverStrategy,
  type GuestMoverRoundResult,
  type FailedGuestOperation,
} from '../migration/mover.ts';
import { listMovesOfGuest, type GuestMove } from '../../../engine/journal/run-state.ts';
import { findUnsettledHaState } from '../discovery/ha-settled.ts';
import { chooseActionAfterFailedGuestReturn, assertGuestsStartOnPatchedNode } from '../migration/return-failures.ts';
import {
  wasStrandedGuestReported,
  listGuestChangesToRevert,
  recordManuallyStoppedGuests,
  warnAboutStrandedGuest,
} from '../migration/return-status.ts';
import { refreshClusterState } from '../discovery/refresh.ts';
import { findGuestTemporaryChange, getActiveGuestMoves } from '../migration/guest-operation.ts';
import { getHaGuestLocations, getHaServicesBeforeMaintenance } from '../migration/ha-drain.ts';
import { findOnlineFallbackNode } from '../migration/offline-move-phases.ts';
import { type ReturnState, findNextNode, dispatchReturnMoves, operationRetryDelayMs } from './return-dispatch.ts';

export const returnGuestsHandler: StepHandler<MoveGuestsBackStep> = {
  run: async (step, _remembered, context) => {
    const { clock } = context.runtime.ports;
    getMigrationResultsByStep(context).delete(step.id);
    const deadlineMs = clock.elapsed() + minutesToMs(context.runtime.config.deadlines.drain);
    // After a resume, the cached cluster state may date from when the node was still down.
    if (!getNodeOrThrow(context.getClusterState(), step.node).host.answered) await context.refreshClusterState();
    await recordManuallyStoppedGuests(step.node, context);
    const mover: ReturnState = {
      ...createGuestMoverState(step, context),

      away: [],
      clusterObservedAtMs: clock.elapsed(),
      haProgress: { sinceMs: clock.elapsed(), services: Number.POSITIVE_INFINITY },
    };
    const strategy: GuestMoverStrategy = {
      onCommandSuccess: (move) => {
        // When the last guest is back, the cluster state is prefetched for the next node. The prefetch is skipped while packages are being
        // removed, because the state would show dpkg as busy.
        const isLast = [...getActiveGuestMoves(context), ...listGuestChangesToRevert(step, context)].every(
          ({ vmid }) => vmid === move.vmid,
        );
        const isCleanedUp = context.state().steps.get(buildNodeStepId(step.node, 'clean-up'))?.status !== 'in-flight';
        if (isLast && isCleanedUp && findNextNode(step, context) !== undefined) context.prefetchClusterState();
      },
      onArrived: (move, node) => handleReturnSuccess(move, node, mover),
      onFailed: (move, result) => handleReturnFailure(move, result, mover),
      finishEarly: (activeMoves) => finishIfNothingToReturn(activeMoves, mover),
      dispatch: (activeMoves) => dispatchReturnMoves(activeMoves, mover),
    };
    // A requested pause is deferred until the guests are back.
    const result = await moveGuests(mover, strategy, deadlineMs);
    for (const change of listGuestChangesToRevert(step, context)) {
      const why =
        mover.records.get(change.vmid).strandedReason ?? (result.done ? 'the guest was not moved back to its original node' : result.seen);
      await warnAboutStrandedGuest(change, why, mover.away.find(({ guest }) => guest.vmid === change.vmid)?.guest.lock, context);
    }
    await assertGuestsStartOnPatchedNode(step, findNextNode(step, context), mover.records.list(), context);
    if (result.done) return;
    // The step pauses the run itself. If it merely failed, the engine would retry it and wait for the whole timeout again.
    const now = await checkGuestsAreHome(step, context);
    if (!now.yes) throw new PauseError('return.deadline', buildTimeoutReason(step, now.seen));
  },
  probe: (step, _remembered, context) => checkGuestsAreHome(step, context),
  pollMs: guestMoverPollIntervalMs,
  onTimeout: (step, seen) => ({ code: 'return.deadline', reason: buildTimeoutReason(step, seen) }),
};

/**
 * Checks that every guest is back on its original node or has been reported as unable to return. The guests' status is taken from the
 * journal, so only the HA manager's state has to be queried.
 */
async function checkGuestsAreHome(step: MoveGuestsBackStep, context: RunContext): Promise<StepProbeResult> {
  const away = listGuestChangesToRevert(step, context).filter((change) => !wasStrandedGuestReported(change, step, context));
  const titles = [...getActiveGuestMoves(context), ...away].map(({ title }) => title);
  if (titles.length > 0) return { yes: false, seen: `not back yet: ${titles.join(', ')}`, again: true };
  const settled = getMigrationResultsByStep(context).get(step.id);
  if (settled !== undefined) return settled;
  const { snapshot: cluster, guests } = await refreshClusterState(context);
  const unsettled = findUnsettledHaState(step.node, cluster);
  return unsettled === undefined
    ? { yes: true, ...getHaGuestLocations(step.node, guests, context) }
    : { yes: false, seen: unsettled.seen, again: true };
}

function buildTimeoutReason({ node }: MoveGuestsBackStep, seen: string): PauseReason {
  return {
    what: `timed out while returning guests to ${node}`,
    seen,
    next: 'proxroll status lists the guests that have not been moved back; to try again: proxroll resume',
  };
}

function finishIfNothingToReturn(
  activeMoves: readonly GuestMove[],
  { step, pause, context }: ReturnState,
): GuestMoverRoundResult | undefined {
  const { ha } = context.getClusterState();
  const isUnused = ha.known && ha.value.kind === 'unused' && getHaServicesBeforeMaintenance(step.node, context).size === 0;
  if (activeMoves.length > 0 || listGuestChangesToRevert(step, context).length > 0 || !isUnused) return undefined;
  if (pause !== undefined) throw pause;
  getMigrationResultsByStep(context).set(step.id, { yes: true });
  return { done: true };
}

/**
 * Handles a successful move back or start. The guest is recorded as returned at once, because its cluster-wide status lags by up to ten
 * seconds.
 */
async function handleReturnSuccess({ vmid, how }: GuestMove, node: string, { records, context }: ReturnState): Promise<void> {
  const change = findGuestTemporaryChange(vmid, context);
  const record = records.get(vmid);
  if (how === 'start' && record.offlineMoveFailure !== undefined && change?.home !== node)
    record.strandedReason = record.offlineMoveFailure;
  // A completed shutdown or offline migration does not count as a return, because the guest still has to be started. This includes a late
  // shutdown from a drain that the run has abandoned.
  if (change !== undefined && node === change.home && how !== 'halt' && how !== 'offline-migration' && how !== 'shutdown')
    await context.record({ type: 'loan.returned', loan: change, detail: how === 'start' ? 'it is running' : 'it is back' });
}

async function handleReturnFailure(move: GuestMove, { why, begun, stoppedOn }: FailedGuestOperation, mover: ReturnState): Promise<void> {
  const { context } = mover;
  const { vmid, title, how, from, to } = move;
  // If the guest is stopped or still shutting down, the failure is not counted against its attempts. The guest is started in a later
  // iteration.
  if (stoppedOn !== undefined || listMovesOfGuest(context.state(), vmid).at(-1)?.mayStop === true) return;
  const failures = addFailedMoveAttempt(vmid, { to, why }, mover);
  const wasMoved = findGuestTemporaryChange(vmid, context)?.kind === 'guest-moved';
  const next = chooseActionAfterFailedGuestReturn({ how, begun, why, failures, wasMoved }, context.runtime.config.attempts.guest);
  const record = mover.records.get(vmid);
  if (next === 'later') record.retryAtMs = context.runtime.ports.clock.elapsed() + operationRetryDelayMs;
  if (next === 'start-here') record.offlineMoveFailure = why;
  if (next === 'stays') record.strandedReason = why;
  if (next !== 'lost') return;
  const remedy = `start it manually on ${from}`;
  if (findOnlineFallbackNode(vmid, from, context.getClusterState(), context) === undefined)
    throw new PauseError('guest.lost', {
      what: `${title} was stopped while moving back to its original node and now fails to start`,
      seen: `${from}: ${why}`,
      next: `${remedy}, then: proxroll resume`,
      remedy,
    });
  record.homeStartFailure = `the guest failed to start on its original node: ${why}`;
}
