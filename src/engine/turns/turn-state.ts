/**
 * Reads the state of a machine's turn from the journal. A node gets a new baseline only while its upgrade is untouched.
 * The phase says how a run continues the turn:
 *
 *     unplanned, planned   checks the cluster, and plans the drain and the upgrade
 *     preparing            drains the node; after a pause, plans again
 *     upgrading            restores the drain, and completes the upgrade
 *     finishing            reboots if that is due, verifies, and returns the guests
 *     drain-given-up       undoes the drain, and plans again
 *     reboot-given-up      undoes the reboot's preparation, and plans the rest
 *     stopped              undoes the drain, and ends the turn
 *     undoing              rolls a guest back
 *     ended                does nothing
 */
import { buildNodeStepId, hasStepRole, type NodeHealthBaseline } from '../../model/plan/step.ts';
import { findNodeLimit, type NodeLimit } from '../../model/run/node-limit.ts';
import type { PlannedStepGroup, RunState, StepState } from '../journal/run-state.ts';
import { findWave, hasWave } from '../journal/turn-waves.ts';

/**
 * - `untouched`: no attempt can have changed the machine.
 * - `running`: an attempt has begun, and the journal has no end of it.
 * - `interrupted`: an attempt may have changed the machine, and the step has since been planned again, held back or dropped.
 */
export type UpgradeProgress = 'untouched' | 'running' | 'interrupted' | 'done';

/** `wave` has the steps with which the turn begins. Only a node's turn is stopped or given up, and only another machine's is undone. */
type TurnPhase =
  | { readonly phase: 'unplanned' | 'undoing' | 'ended' }
  | { readonly phase: 'stopped'; readonly limit: NodeLimit }
  | {
      readonly phase: 'planned' | 'preparing' | 'upgrading' | 'finishing' | 'drain-given-up' | 'reboot-given-up';
      readonly wave: PlannedStepGroup;
    };

export type TurnState = TurnPhase & {
  readonly upgrade: UpgradeProgress;
  /** What worked on a node before its upgrade. The baseline of any other machine belongs to its `look` step, which is never repeated. */
  readonly baseline: NodeHealthBaseline | undefined;
};

export function readTurn(state: RunState, machine: string): TurnState {
  const first = findWave(state, 'before', machine) ?? findWave(state, 'turn', machine);
  // A node's wave loses its upgrade step if it is planned again with nothing left to install.
  const upgradeId = first?.steps.find((step) => hasStepRole(step, 'package-upgrade', 'update-command'))?.id;
  return {
    ...readPhase(state, machine, first, upgradeId),
    upgrade: readUpgrade(state, upgradeId ?? buildNodeStepId(machine, 'upgrade')),
    baseline: first?.before,
  };
}

function readPhase(state: RunState, machine: string, wave: PlannedStepGroup | undefined, upgradeId: string | undefined): TurnPhase {
  if (state.nodesDone.some(({ machine: title }) => title === machine)) return { phase: 'ended' };
  const limit = findNodeLimit(state, machine);
  if (limit?.skips === 'all') return { phase: 'stopped', limit };
  if (hasWave(state, 'undo', machine)) return { phase: 'undoing' };
  if (wave === undefined) return { phase: 'unplanned' };
  const last = findWave(state, 'after', machine);
  if (limit !== undefined) {
    // A limit drops the node's unfinished steps.
    const isGivenUp = (last ?? wave).steps.some(({ id }) => !state.steps.has(id));
    if (last !== undefined) return { phase: isGivenUp ? 'reboot-given-up' : 'finishing', wave };
    if (isGivenUp) return { phase: 'drain-given-up', wave };
  }
  const isWaiting = (id: string): boolean => state.steps.get(id)?.status === 'waiting';
  // This also holds for a node without an upgrade whose last wave repeats its whole drain.
  if (wave.steps.length > 0 && wave.steps.every(({ id }) => isWaiting(id))) return { phase: 'planned', wave };
  if (last !== undefined) return { phase: 'finishing', wave };
  return { phase: upgradeId === undefined || isWaiting(upgradeId) ? 'preparing' : 'upgrading', wave };
}

function readUpgrade({ steps, droppedSteps }: RunState, id: string): UpgradeProgress {
  const known = steps.get(id);
  const progress = known === undefined ? 'untouched' : getUpgradeProgress(known);
  if (progress !== 'untouched') return progress;
  return droppedSteps.some((dropped) => dropped.step.id === id && getUpgradeProgress(dropped) !== 'untouched')
    ? 'interrupted'
    : 'untouched';
}

/** A step's status alone does not show this, because a step that is planned again is `waiting` again. */
export function getUpgradeProgress(known: StepState): UpgradeProgress {
  if (known.status === 'done') return 'done';
  if (known.status === 'waiting') return known.firstAtMs === undefined ? 'untouched' : 'interrupted';
  if (known.held === undefined) return 'running';
  return known.wasInterrupted === true || known.interruptedAttempts !== undefined ? 'interrupted' : 'untouched';
}
