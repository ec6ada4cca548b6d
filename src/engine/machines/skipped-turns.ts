/** Ends a turn whose guest is gone, or cannot be backed up or spared, as a skip. That says nothing about the update, so it is no failure. */
import { getStepStageName, type MachineStep } from '../../model/plan/step.ts';
import { formatMachineRetryCommand } from '../turns/retry-command.ts';
import { PauseError, toPauseReason } from '../../model/run/pause.ts';
import { warnAboutFailedHooks } from '../hooks/run-hooks.ts';
import type { RunContext } from '../context/run-context.ts';
import { endTurnDisruptions } from '../disruptions/disruptions.ts';
import { executeStep } from '../steps/execute-step.ts';
import { toMachineFailure } from '../errors/failures.ts';
import { handleMachineFailure, hasMachineUndoStarted, isMachineFinishedOrSkipped, revertChangesOfMachine } from './turn-outcome.ts';
import type { StepCrashRecoveryData } from '../../model/run/event.ts';
import type { MachinePlan } from '../../model/plan/plan.ts';
import { isGuestGoneAfterPause } from '../context/deleted-guests.ts';
import { toNoteFields, type Cause } from '../../model/run/cause.ts';

/** The guest has not been changed, and the run goes on without it. */
export class GuestSkippedError extends PauseError {}

/** @throws PauseError, ProcessStoppedError or CancelRequestedError if the whole run must stop. */
export async function executeTurnStep(step: MachineStep, context: RunContext, remembered?: StepCrashRecoveryData): Promise<void> {
  try {
    await executeStep(step, context, undefined, remembered);
  } catch (error) {
    if (error instanceof GuestSkippedError) await endSkippedTurn(step, describeSkip(step.node, error, context), context);
    else await handleMachineFailure(step, toMachineFailure(step.node, error, context), context);
  }
}

/** A guest that is being rolled back has already failed. */
export async function skipDeletedGuests(turns: readonly MachinePlan[], context: RunContext): Promise<void> {
  for (const step of turns.flatMap(({ steps }) => steps.slice(0, 1)))
    if (
      isGuestGoneAfterPause(step.guest, context) &&
      !isMachineFinishedOrSkipped(step.node, context) &&
      !hasMachineUndoStarted(step.node, context)
    )
      await endSkippedTurn(step, { code: 'turn.skipped', headline: 'the guest has been deleted' }, context);
}

function describeSkip(machine: string, { code, draft }: GuestSkippedError, context: RunContext): Cause {
  const { headline, evidence, advice } = toPauseReason(draft, formatMachineRetryCommand(machine, context.state()));
  return { code, headline, evidence, advice };
}

export async function endSkippedTurn(step: MachineStep, cause: Cause, context: RunContext): Promise<void> {
  const { node } = step;
  // A server has been taken out of service for a backup that freezes it.
  await revertChangesOfMachine(node, context);
  await warnAboutFailedHooks(await endTurnDisruptions(node, 'failed', context), context);
  await context.record({
    type: 'node.done',
    node,
    stage: getStepStageName(step),
    packages: 0,
    rebooted: false,
    isCutShort: true,
    isSkippedForFault: true,
    ...toNoteFields([cause]),
  });
}
