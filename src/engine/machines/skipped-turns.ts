/** Ends a turn whose guest cannot be backed up or spared as a skip. That says nothing about the update, so it does not count as a failure. */
import { getStepStageName, type MachineStep } from '../../model/plan/step.ts';
import { formatCommandWithScope } from '../../model/plan/targets.ts';
import { PauseError, toPauseReason } from '../../model/run/pause.ts';
import { warnAboutFailedHooks } from '../hooks/run-hooks.ts';
import type { RunContext } from '../run-context.ts';
import { endTurnDisruptions } from '../safety/disruptions.ts';
import { executeStep } from '../steps/execute-step.ts';
import { toMachineFailure } from '../steps/failures.ts';
import { handleMachineFailure, revertChangesOfMachine } from './turn-outcome.ts';
import type { StepCrashRecoveryData } from '../../model/run/event.ts';

/** The guest has not been changed, and the run goes on without it. */
export class GuestSkippedError extends PauseError {}

/** @throws PauseError, ProcessStoppedError or CancelRequestedError if the whole run must stop. */
export async function executeTurnStep(step: MachineStep, context: RunContext, remembered?: StepCrashRecoveryData): Promise<void> {
  try {
    await executeStep(step, context, undefined, remembered);
  } catch (error) {
    if (error instanceof GuestSkippedError) await endSkippedTurn(step, error, context);
    else await handleMachineFailure(step, toMachineFailure(step.node, error, context), context);
  }
}

async function endSkippedTurn(step: MachineStep, { draft }: GuestSkippedError, context: RunContext): Promise<void> {
  const { node } = step;
  // A server has been taken out of service for a backup that freezes it.
  await revertChangesOfMachine(node, context);
  await warnAboutFailedHooks(await endTurnDisruptions(node, 'failed', context), context);
  const { headline, evidence, advice } = toPauseReason(draft, `proxroll ${formatCommandWithScope('run', context.state())}`);
  await context.record({
    type: 'node.done',
    node,
    stage: getStepStageName(step),
    packages: 0,
    rebooted: false,
    isCutShort: true,
    isSkippedForFault: true,
    left: [`${headline} (${evidence}); next: ${advice}`],
  });
}
