/**
 * Finishes the turns that a cancellation has interrupted. A machine that was changed is brought back into service and verified without any
 * further upgrade or restart, and is rolled back if it is broken.
 */
import type { MachinePlan } from '../../model/plan/plan.ts';
import type { MachineStep } from '../../model/plan/step.ts';
import { PauseError } from '../../model/run/pause.ts';
import { listVmidsAwaitingStart } from '../../model/run/temporary-change.ts';
import { CancelRequestedError, ignoringControlRequests } from '../requests/control-requests.ts';
import type { RunContext } from '../context/run-context.ts';
import { findStepHandler } from '../waiting/step-timeouts-and-attempts.ts';
import { listOmittedRestartNotes, listPendingRestartNotes } from './late-restart.ts';
import { hasUpdateCommandFailed } from '../turns/remaining-work.ts';
import { listStepsToRepeatBefore } from './repeated-steps.ts';
import {
  endSuccessfulTurn,
  executeMachineStep,
  executeUndoSteps,
  findStage,
  hasMachineUndoStarted,
  isMachineFinishedOrSkipped,
  mayWithdrawRollback,
} from './turn-outcome.ts';
import { getStepStatus, hasMachineChanged, isRestartStep, isStepOfKind, isUpgradeStep, listTurnSteps } from '../turns/turn-progress.ts';
import { isGuestRestartDeferredToNodeReboot } from '../turns/turn-steps.ts';
import type { Cause } from '../../model/run/cause.ts';

/**
 * Finishes all interrupted turns, and calls `revertChanges` in between. A storage server is verified before the guests that use it are
 * started, whereas a guest that the run may have stopped can only be verified afterwards.
 *
 * @throws ProcessStoppedError if this process is stopped.
 */
export async function finishCancelledTurns(revertChanges: () => Promise<void>, context: RunContext): Promise<void> {
  const machines = context.state().plan?.machines ?? [];
  const late = machines.filter(
    ({ machine }) =>
      !hasMachineUndoStarted(machine, context) &&
      (isGuestRestartDeferredToNodeReboot(machine, context.state()) || isStoppedByRun(machine, context)),
  );
  const finishAll = async (machinePlans: readonly MachinePlan[]): Promise<void> => {
    const results = await Promise.allSettled(machinePlans.map((machinePlan) => finishCancelledTurn(machinePlan, context)));
    for (const result of results) if (result.status === 'rejected') throw result.reason;
  };
  await finishAll(machines.filter((machinePlan) => !late.includes(machinePlan)));
  await revertChanges();
  await finishAll(late);
}

/**
 * Does what is still owed to one machine. It may be called repeatedly, because steps that are done are skipped.
 *
 * @throws ProcessStoppedError if this process is stopped.
 */
export async function finishCancelledTurn(machinePlan: MachinePlan, context: RunContext): Promise<void> {
  const { machine } = machinePlan;
  const steps = listTurnSteps(machine, context.state());
  // A later release may have planned steps that this one does not know.
  const isUnknown = steps.some((step) => findStepHandler(step, context.runtime.stages) === undefined);
  if (isUnknown || isMachineFinishedOrSkipped(machine, context)) return;
  try {
    if (mayWithdrawRollback(machine, context)) {
      for (const step of machinePlan.steps) if (getStepStatus(step, context.state()) === 'in-flight') await followStep(step, context);
      return;
    }
    if (hasMachineUndoStarted(machine, context)) return await executeUndoSteps(machine, ignoringControlRequests(context));
    for (const step of steps) if (isChangeUnderWay(step, context)) await followStep(step, context);
    if (isMachineFinishedOrSkipped(machine, context)) return;
    // A change that was followed may have failed, and the cancellation has then interrupted its undo steps.
    if (hasMachineUndoStarted(machine, context)) return await executeUndoSteps(machine, ignoringControlRequests(context));
    await verifyAndCleanUp(machinePlan, steps, ignoringControlRequests(context));
  } catch (error) {
    if (!(error instanceof PauseError)) throw error;
    const { headline, evidence } = error.reason;
    await context.record({ type: 'warned', subject: machine, headline: `${headline} (${evidence})`, advice: `check ${machine} by hand` });
  }
}

function isChangeUnderWay(step: MachineStep, context: RunContext): boolean {
  const isChange = isUpgradeStep(step) || isRestartStep(step) || isStepOfKind(step, 'snapshot', 'vzdump');
  return isChange && getStepStatus(step, context.state()) === 'in-flight';
}

/** Waits for the end of a change that an earlier process began. The pending request keeps the step from making another attempt. */
async function followStep(step: MachineStep, context: RunContext): Promise<void> {
  try {
    await executeMachineStep(step, context);
  } catch (error) {
    if (!(error instanceof CancelRequestedError)) throw error;
  }
}

async function verifyAndCleanUp(machinePlan: MachinePlan, steps: readonly MachineStep[], context: RunContext): Promise<void> {
  const { machine } = machinePlan;
  const isDone = (step: MachineStep) => getStepStatus(step, context.state()) === 'done';
  const executeAll = async (selected: readonly MachineStep[]): Promise<boolean> => {
    for (const step of selected) {
      await executeMachineStep(step, context);
      if (isMachineFinishedOrSkipped(machine, context)) return false;
    }
    return true;
  };
  const hasSnapshot = steps.some((step) => isStepOfKind(step, 'snapshot') && isDone(step));
  const snapshotRemoval = steps.filter((step) => hasSnapshot && isStepOfKind(step, 'drop-snapshot'));
  if (!hasMachineChanged(machine, context.state())) return void (await executeAll(snapshotRemoval));
  const verification = steps.find((step) => isStepOfKind(step, 'prove'));
  // A guest that is down would look broken, and be rolled back for nothing.
  if (verification === undefined || isStoppedByRun(machine, context)) return;
  // A pause has brought a server back online, and a step that needs it offline would then cut off its clients.
  const restoresService = (step: MachineStep) =>
    findStepHandler(step, context.runtime.stages)?.traits.restoresNode === true && listStepsToRepeatBefore(step, context).length === 0;
  if (!(await executeAll(steps.filter((step) => step === verification || restoresService(step))))) return;
  const restartNotes = await listRestartNotesAfterCancellation(machinePlan, context);
  // The machine has failed, whether or not it is restarted.
  if (restartNotes.length > 0 && hasUpdateCommandFailed(verification, context.state()))
    return endSuccessfulTurn(machinePlan, restartNotes, context);
  // The restart is the real test of the upgrade, so the snapshot stays until then.
  if (restartNotes.length > 0 || !(await executeAll(snapshotRemoval))) return;
  if (steps.filter((step) => isUpgradeStep(step) || isStepOfKind(step, 'settings')).every(isDone))
    await endSuccessfulTurn(machinePlan, [], context);
}

/** The machine is asked even if its restart step has not run, because its node's reboot may have restarted it. */
export async function listRestartNotesAfterCancellation(machinePlan: MachinePlan, context: RunContext): Promise<readonly Cause[]> {
  const steps = listTurnSteps(machinePlan.machine, context.state());
  const stage = steps[0] && findStage(steps[0], context);
  const restart = steps.find(isRestartStep);
  if (stage === undefined || (restart !== undefined && getStepStatus(restart, context.state()) === 'done')) return [];
  const due = await listPendingRestartNotes(machinePlan, stage, context);
  // Without a completed upgrade there is nothing to restart for, and the next run plans both again.
  const wasUpgraded = steps.some((step) => isUpgradeStep(step) && getStepStatus(step, context.state()) === 'done');
  return due.length > 0 || restart === undefined || !wasUpgraded ? due : listOmittedRestartNotes(restart, stage, context);
}

function isStoppedByRun(machine: string, context: RunContext): boolean {
  const vmid = listTurnSteps(machine, context.state())[0]?.guest?.vmid;
  return vmid !== undefined && listVmidsAwaitingStart(context.state().temporaryChanges).includes(vmid);
}
