/** Decides in which condition an ended run has left a machine. */
import type { TurnResult } from '../../model/records/machine-record.ts';
import { isBackupName } from '../../model/records/rollback-snapshots.ts';
import type { FailedRollbackOutcome } from '../../model/records/turn-facts.ts';
import { listVmidsAwaitingStart } from '../../model/run/temporary-change.ts';
import { listRemainingMachineWork } from '../../model/run/event.ts';
import { wasRolledBack, hasRollbackBegun } from '../turns/machine-changes.ts';
import { hasTurnFailed, isUnhealthyAtEnd } from './outcome.ts';
import { getEffectiveStepStatus, type RunState, type StepState } from '../journal/run-state.ts';
import { isStepOfKind, isUpgradeStep } from '../turns/turn-progress.ts';
import { getUpgradeProgress, readTurn } from '../turns/turn-state.ts';
import { findWave } from '../journal/turn-waves.ts';

/** Returns `undefined` if the run did not get to the machine. */
export function judgeTurn(machine: string, state: RunState): TurnResult | undefined {
  if (isUnhealthyAtEnd(machine, state)) return 'damaged';
  const turn = state.nodesDone.find(({ machine: title }) => title === machine);
  const steps = listSteps(machine, state);
  const undo = findWave(state, 'undo', machine)?.steps;
  // An undo only drops the snapshot if the upgrade has failed before it installed anything.
  const hasChanged = undo === undefined ? steps.some(hasBegunChange) : undo.some((step) => !isStepOfKind(step, 'drop-snapshot'));
  const isVerified = steps.some(({ step, status }) => status === 'done' && isStepOfKind(step, 'prove', 'rejoin'));
  if (state.guestRollback?.title === machine) {
    if (!hasRollbackBegun(machine, state)) return turn && 'skipped';
    if (!isVerified) return judgeFailedRollback(machine, state) === 'started-unchanged' ? 'skipped' : 'damaged';
    return wasRolledBack(machine, state) ? 'rolled-back' : 'failed';
  }
  if (turn === undefined) {
    if (!hasChanged) return undefined;
    return isVerified || isOnlyRebootLeft(machine, state) ? 'work-left' : 'damaged';
  }
  if (!hasTurnFailed(turn)) {
    if (listRemainingMachineWork(turn).length === 0) return 'verified';
    if (turn.stage === undefined && !isVerified && readTurn(state, machine).upgrade === 'interrupted') return 'damaged';
    return hasChanged || isVerified ? 'work-left' : 'skipped';
  }
  if (!hasChanged) return turn.isCutShort === true || turn.givenUp === true || isVerified ? 'failed-unchanged' : 'skipped';
  if (!isVerified && !isOnlyRebootLeft(machine, state)) return 'damaged';
  return wasRolledBack(machine, state) ? 'rolled-back' : 'failed';
}

/**
 * Decides how a failed rollback that a person has asked for has left its guest, whatever the cause was.
 *
 * @returns `undefined` unless such a rollback of this machine has failed.
 */
export function judgeFailedRollback(machine: string, state: RunState): FailedRollbackOutcome | undefined {
  const { guestRollback: rollback, nodesDone, returned, temporaryChanges } = state;
  const hasFailed = nodesDone.some((turn) => turn.machine === machine && hasTurnFailed(turn));
  if (rollback?.title !== machine || !hasFailed || wasRolledBack(machine, state)) return undefined;
  const { vmid } = rollback.guest;
  const { change, gone, keptRunning } =
    returned.filter((one) => one.change.vmid === vmid && one.change.kind === 'guest-stopped').at(-1) ?? {};
  if (change?.kind !== 'guest-stopped' || gone === true || keptRunning === true) return 'unknown';
  if (listVmidsAwaitingStart(temporaryChanges).includes(vmid) || isUnhealthyAtEnd(machine, state)) return 'unknown';
  // A restore leaves the present disks alone until it is complete. A rollback to a snapshot changes them one by one.
  const isRestoreUndone = isBackupName(rollback.snapshot) && change.restore === undefined && change.isRestored !== true;
  return isRestoreUndone || !hasRollbackBegun(machine, state) ? 'started-unchanged' : 'started';
}

function listSteps(machine: string, state: RunState): readonly StepState[] {
  return [...state.steps.values(), ...state.droppedSteps].filter(({ step }) => step.machine === machine);
}

function hasBegunChange(known: StepState): boolean {
  if (isUpgradeStep(known.step)) return getUpgradeProgress(known) !== 'untouched';
  return isStepOfKind(known.step, 'restart', 'reboot') && getEffectiveStepStatus(known) !== 'waiting';
}

/** The run's final check judges a node whose upgrade is complete, and whose reboot and verification have not begun. */
export function isOnlyRebootLeft(node: string, state: RunState): boolean {
  const begun = listSteps(node, state).filter(
    (known) => hasBegunChange(known) || (known.step.kind === 'rejoin' && known.status !== 'waiting'),
  );
  return begun.length > 0 && begun.every(({ step, status }) => step.kind === 'upgrade' && status === 'done');
}
