/** Recognises a guest that its node's reboot has already restarted, so that it need not wait for the restarts of other machines. */
import type { MachineStep } from '../../model/plan/step.ts';
import type { StepCrashRecoveryData } from '../../model/run/event.ts';
import { PauseError } from '../../model/run/pause.ts';
import { getStepRecoveryData } from '../journal/run-state.ts';
import type { RunContext } from '../context/run-context.ts';
import { getStepHandler } from '../waiting/step-timeouts-and-attempts.ts';
import { isTransientError } from '../errors/transient-errors.ts';
import { getStepStatus, isRestartStep } from '../turns/turn-progress.ts';
import { isGuestRestartDeferredToNodeReboot } from '../turns/turn-steps.ts';

/**
 * Returns what a restart step remembers if it has nothing left to do, and otherwise `undefined`. The step must be executed with that
 * result, because a second reading could call for a restart after all.
 */
export async function findPastRestart(step: MachineStep, context: RunContext): Promise<StepCrashRecoveryData | undefined> {
  const state = context.state();
  if (!isRestartStep(step) || !isGuestRestartDeferredToNodeReboot(step.machine, state)) return undefined;
  const remembered = getStepStatus(step, state) === 'waiting' ? await tryRemember(step, context) : getStepRecoveryData(state, step.id);
  return remembered?.['hasRestarted'] === true ? remembered : undefined;
}

async function tryRemember(step: MachineStep, context: RunContext): Promise<StepCrashRecoveryData | undefined> {
  try {
    return await getStepHandler(step, context.runtime.stages).handler.remember?.(step, context);
  } catch (error) {
    // The executor asks again, and then retries or reports the failure.
    if (isTransientError(error) || error instanceof PauseError) return undefined;
    throw error;
  }
}
