/** The step that moves guests back to their node and starts those that were stopped. It sets the goal `home`. */
import { listActiveGuestMoves, type GuestMove } from '../../../../engine/journal/run-state.ts';
import type { RunContext } from '../../../../engine/context/run-context.ts';
import type { StepHandler, StepProbeResult } from '../../../../engine/context/step-handler.ts';
import { minutesToMs } from '../../../../engine/waiting/step-timeouts-and-attempts.ts';
import { getNodeOrThrow } from '../../../../model/cluster/cluster-state.ts';
import { buildNodeStepId, type MoveGuestsBackStep } from '../../../../model/plan/step.ts';
import { PauseError, type PauseReason } from '../../../../model/run/pause.ts';
import { findNextNode, findReturnFailure, findStartFailureOnPatchedNode } from '../../guest-decisions/return/return-failures.ts';
import { assessReturn, reportStrandedGuests } from '../../guest-decisions/return/return-report.ts';
import { listChangesToRevert, recordManuallyStoppedGuests } from '../../guest-decisions/return/return-review.ts';
import { getMigrationResultsByStep, guestMoverPollIntervalMs, moveGuests } from '../../migration/mover.ts';
import { evaluate } from '../../migration/observe.ts';
import { decideAndPerform } from '../../migration/round.ts';
import { refreshClusterState, type RefreshedClusterState } from '../../discovery/refresh.ts';
import { createStartedVmReader } from '../../discovery/guests/running-machines.ts';
import { findGuestChange } from '../../guest-decisions/guest-state.ts';
import { beginRound, createSession } from '../../migration/session.ts';
import { readTimeline } from '../../../../engine/journal/timeline.ts';
import { createNodeHealthReader, readRequestDuringReturn } from './return-permission.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

export const returnGuestsHandler: StepHandler<MoveGuestsBackStep> = {
  run: async (step, _remembered, context) => {
    getMigrationResultsByStep(context).delete(step.id);
    const deadlineMs = context.runtime.ports.clock.elapsed() + minutesToMs(context.runtime.config.deadlines.drain);
    // After a resume, the cached cluster state may date from when the node was still down.
    if (!getNodeOrThrow(context.getClusterState(), step.machine).host.answered) await context.refreshClusterState();
    const addStartedVms = createStartedVmReader(({ vmid }, target) => findGuestChange(context.state(), vmid)?.home === target, context);
    const listGuests = async (): Promise<RefreshedClusterState> => addStartedVms(await refreshClusterState(context));
    const session = createSession(context, {
      listGuests,
      onCommandSuccess: (move) => prefetchForNextNode(step, move, context),
      readers: {
        cluster: listGuests,
        request: () => readRequestDuringReturn(step, context),
        worsenedNode: createNodeHealthReader(context),
      },
    });
    await decideAndPerform((situation) => recordManuallyStoppedGuests(step.machine, situation), session);
    const result = await moveGuests({ goal: 'home', step }, session, deadlineMs);
    // A guest that keeps the step waiting until its deadline must not hide the failures of others.
    const failure =
      result.kind === 'reached' ? undefined : await evaluate((situation) => findReturnFailure(step, situation), beginRound(session));
    if (failure !== undefined) throw failure;
    await decideAndPerform((situation) => reportStrandedGuests(step, result.kind === 'waiting' ? result : undefined, situation), session);
    const startFailure = await evaluate((situation) => findStartFailureOnPatchedNode(step, situation), beginRound(session));
    if (startFailure !== undefined) throw startFailure;
    if (result.kind === 'reached') return;
    // The step pauses the run itself. If it merely failed, the engine would retry it and wait for the whole timeout again.
    const now = await checkGuestsAreHome(step, context);
    if (!now.yes) throw new PauseError('return.deadline', buildTimeoutReason(step, now.evidence));
  },
  probe: (step, _remembered, context) => checkGuestsAreHome(step, context),
  pollMs: guestMoverPollIntervalMs,
  onTimeout: (step, evidence) => ({ code: 'return.deadline', reason: buildTimeoutReason(step, evidence) }),
};

function checkGuestsAreHome(step: MoveGuestsBackStep, context: RunContext): Promise<StepProbeResult> {
  const settled = getMigrationResultsByStep(context).get(step.id);
  return evaluate((situation) => assessReturn(step, settled, situation), beginRound(createSession(context)));
}

/** The prefetch is skipped while packages are being removed, because the state would show dpkg as busy. */
function prefetchForNextNode(step: MoveGuestsBackStep, move: GuestMove, context: RunContext): void {
  const run = context.state();
  const changes = listChangesToRevert(step, { run, timeline: readTimeline(context), cachedCluster: context.getClusterState() });
  const isLast = [...listActiveGuestMoves(run), ...changes].every(({ vmid }) => vmid === move.vmid);
  const isCleanedUp = run.steps.get(buildNodeStepId(step.machine, 'clean-up'))?.status !== 'in-flight';
  if (isLast && isCleanedUp && findNextNode(step, run) !== undefined) context.prefetchClusterState();
}

function buildTimeoutReason({ machine: node }: MoveGuestsBackStep, evidence: string): PauseReason {
  return {
    headline: `timed out while returning guests to ${node}`,
    evidence,
    advice: rich`proxroll status lists the guests that have not been moved back; to try again: ${cmd`proxroll resume`}`,
  };
}

/** A guest that was forced off during a pause may serve a storage. The checks before its return must know that the run will start it. */
export function recordGuestsForcedOff(node: string, context: RunContext): Promise<void> {
  const listGuests = (): Promise<RefreshedClusterState> => refreshClusterState(context);
  const session = createSession(context, { listGuests, readers: { cluster: listGuests } });
  return decideAndPerform((situation) => recordManuallyStoppedGuests(node, situation), session);
}
