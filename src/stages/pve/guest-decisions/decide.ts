/**
 * The one entry point for decisions about stopping, moving and starting guests. Steps only set a goal.
 *
 * Each round observes (`migration/observe.ts`), decides, and acts (`migration/perform.ts`). Observing changes nothing, so hooks, silences
 * and plan revisions are actions too. Retry counts and timers are kept in memory, so a resumed step has all its attempts again.
 *
 * - The steps `drain` and `stop-guests` set the goal `off-node` (`evacuate-node.ts`).
 * - The step `return` sets `home`, also when a run pauses or is cancelled (`return-guests.ts`).
 * - The steps that patch a guest or a storage server, and `canary`, set the goals of `power.ts`.
 * - `rollout/guests/consumer-watch.ts` sets `consumers-stopped` whenever a machine's step is polled (`consumer-hold.ts`).
 */
import { listActiveGuestMoves, type GuestMove } from '../../../engine/journal/run-state.ts';
import type { DrainStep, MoveGuestsBackStep } from '../../../model/plan/step.ts';
import { decideFirst, end, type GuestAction, type GuestDecision } from './actions.ts';
import { decideAfterDrainOperation } from './drain/after-drain-operation.ts';
import { decideAfterReturnOperation } from './return/after-return-operation.ts';
import { limitAttempts } from './attempt-limit.ts';
import { listHeldConsumers, stopBootedConsumers } from './consumer-hold.ts';
import { decideDrainWindDown } from './drain/drain-wind-down.ts';
import { decideEvacuation } from './drain/evacuate-node.ts';
import { decideOperationResult } from './operation-result.ts';
import { decidePower, type PowerGoalPhase } from './power.ts';
import { decideReturn } from './return/return-guests.ts';
import type { GuestOperationResult, Situation } from './situation.ts';

export type GuestGoal =
  /** A drain: no guest runs on the node, or on storage that it serves. */
  | { readonly goal: 'off-node'; readonly step: DrainStep }
  /** A return: the guests that were moved or stopped for the node run at home again. */
  | { readonly goal: 'home'; readonly step: MoveGuestsBackStep }
  /** No guest that the run has stopped for a storage server runs while that server may still shut down. Nothing waits for this goal. */
  | { readonly goal: 'consumers-stopped' }
  | PowerGoalPhase;

export function decideGuestActions(goal: GuestGoal, situation: Situation): GuestDecision {
  return limitAttempts(decideForGoal(goal, situation), situation);
}

function decideForGoal(goal: GuestGoal, situation: Situation): GuestDecision {
  switch (goal.goal) {
    case 'off-node':
      return (
        followOperations(situation, (move, result) => decideAfterDrainOperation(move, result, situation)) ??
        decideDrainWindDown(goal.step, situation) ??
        decideEvacuation(goal.step, situation)
      );
    case 'home':
      return (
        followOperations(situation, (move, result) => decideAfterReturnOperation(move, result, situation)) ??
        decideReturn(goal.step, situation)
      );
    case 'consumers-stopped':
      return followConsumerShutdowns(situation) ?? stopBootedConsumers(situation) ?? end({ kind: 'unchanged' });
    default:
      return decidePower(goal, situation);
  }
}

/** Other operations belong to a return that may be in progress for another machine. */
function followConsumerShutdowns(situation: Situation): GuestDecision | undefined {
  const held = listHeldConsumers(situation).map(({ change }) => change.vmid);
  const shutdowns = listActiveGuestMoves(situation.run).filter(({ vmid, how }) => how === 'shutdown' && held.includes(vmid));
  return decideFirst(shutdowns, (move) => decideOperationResult(move, situation));
}

/**
 * Operations are polled before the guests are listed. In this order, a guest whose migration ends between the two still counts as
 * migrating, so it is not migrated a second time.
 */
function followOperations(
  situation: Situation,
  decideAfter: (move: GuestMove, result: GuestOperationResult) => readonly GuestAction[],
): GuestDecision | undefined {
  const { finished } = situation.memory;
  if (finished !== undefined)
    return { actions: [{ kind: 'remember', update: { finished: undefined } }, ...decideAfter(finished.move, finished.result)] };
  return decideFirst(listActiveGuestMoves(situation.run), (move) => decideOperationResult(move, situation));
}
