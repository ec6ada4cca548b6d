/** Decides the outcome of a run and of each finished turn. No other code may conclude that a run or a machine has succeeded or failed. */
import { isEmptyPlan } from '../../model/plan/plan.ts';
import { listRemainingMachineWork } from '../../model/run/event.ts';
import type { RunOutcome, TurnOutcome } from '../../model/run/outcome.ts';
import { isPausedForMaintenance } from '../journal/drained-node.ts';
import type { MachinePatchOutcome, RunState } from '../journal/run-state.ts';

type EndedTurn = Omit<MachinePatchOutcome, 'atMs'>;
type TurnFacts = Pick<RunState, 'unhealthy' | 'manualNode' | 'drainedAtMs'>;
type FailureFacts = Pick<RunState, 'nodesDone' | 'unhealthy'>;

export function getRunOutcome(
  state: FailureFacts & Pick<RunState, 'phase' | 'paused' | 'refused' | 'postponed' | 'isInterrupted'>,
): RunOutcome {
  switch (state.phase) {
    case 'running':
      return state.isInterrupted === true ? 'interrupted' : 'running';
    case 'paused':
      return isPausedForMaintenance(state) ? 'drained' : 'paused';
    case 'finished':
      return hasRunFailures(state) ? 'incomplete' : 'finished';
    case 'abandoned':
      if (state.postponed !== undefined) return 'postponed';
      return state.refused === undefined ? 'cancelled' : 'refused';
    default:
      return state.phase satisfies never;
  }
}

/** Returns true if the timer started the run, and it finished without a pause and with an empty plan. It may have skipped machines. */
export function isIdleRun(state: RunState): boolean {
  const { trigger, plan, pauses } = state;
  return trigger === 'timer' && plan !== undefined && isEmptyPlan(plan) && pauses.length === 0 && getRunOutcome(state) === 'finished';
}

/** Adds what the journal cannot show: whether a process is still executing the run. */
export function markIfInterrupted(state: RunState, isExecuting: boolean): RunState {
  return state.phase === 'running' && !isExecuting ? { ...state, isInterrupted: true } : state;
}

/** Returns true if a machine has failed or the final check found a problem. A run that is paused or cancelled can have failures too. */
export function hasRunFailures({ nodesDone, unhealthy = [] }: FailureFacts): boolean {
  return nodesDone.some(hasTurnFailed) || unhealthy.length > 0;
}

export function getTurnOutcome(turn: EndedTurn, state: TurnFacts): TurnOutcome {
  if (hasTurnFailed(turn)) return 'failed';
  if (isUnhealthyAtEnd(turn.machine, state)) return 'unhealthy';
  if (wasTurnSkipped(turn, state)) return 'skipped';
  if (listRemainingMachineWork(turn).length > 0) return 'work-remaining';
  // Without remaining work, a note can only say that the machine needed nothing when the run reached it.
  return turn.left.length > 0 ? 'up-to-date' : 'done';
}

/** A node that could not be drained has failed, although `limits.failed_nodes` lets the run continue. */
export function hasTurnFailed({ failed, givenUp }: EndedTurn): boolean {
  return failed === true || givenUp === true;
}

export function isUnhealthyAtEnd(machine: string, { unhealthy = [] }: Pick<RunState, 'unhealthy'>): boolean {
  return unhealthy.some(({ subject }) => subject === machine);
}

/** Returns true if the turn changed nothing and left work to do, for example because the machine was on hold. */
export function wasTurnSkipped(turn: EndedTurn, state: TurnFacts): boolean {
  const { packages, rebooted, ranUpdateCommand, restartedCephDaemons = 0 } = turn;
  if (ranUpdateCommand === true || wasReturnedToService(turn, state)) return false;
  return packages + restartedCephDaemons === 0 && !rebooted && listRemainingMachineWork(turn).length > 0;
}

/** Returns true if the turn ended a node's manual maintenance. Such a turn installs nothing, which does not mean that it was skipped. */
export function wasReturnedToService(turn: EndedTurn, { manualNode, drainedAtMs }: TurnFacts): boolean {
  return turn.machine === manualNode && drainedAtMs !== undefined && !hasTurnFailed(turn);
}
