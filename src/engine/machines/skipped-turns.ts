/**
 * Ends a turn whose guest is gone, or cannot be backed up or spared, as a skip. That says nothing about the update, so it is no failure.
 * A turn that has already changed its guest only leaves out the step that has to wait, and is verified.
 */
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
import { prefixCause, toNoteFields, type Cause } from '../../model/run/cause.ts';
import { restartRiskCheck } from '../../model/restart-facts/restart-risks.ts';
import { buildWaveName } from '../journal/turn-waves.ts';
import { getStepStatus, hasMachineChanged, isRestartStep, isStepOfKind } from '../turns/turn-progress.ts';
import { getMachinePatchSteps } from '../turns/turn-steps.ts';
import { withholdRestart } from './restart-gate.ts';

/** The guest has not been changed, and the run goes on without it. */
export class GuestSkippedError extends PauseError {}

/** Somebody's work has outlasted the wait of a step that has not begun. */
export class StepPostponedError extends PauseError {}

/** @throws PauseError, ProcessStoppedError or CancelRequestedError if the whole run must stop. */
export async function executeTurnStep(step: MachineStep, context: RunContext, remembered?: StepCrashRecoveryData): Promise<void> {
  try {
    await executeStep(step, context, undefined, remembered);
  } catch (error) {
    if (error instanceof GuestSkippedError) await endSkippedTurn(step, describeSkip(step.machine, error, context), context);
    else if (error instanceof StepPostponedError) await postponeStep(step, describeSkip(step.machine, error, context), context);
    else await handleMachineFailure(step, toMachineFailure(step.machine, error, context), context);
  }
}

/** The first change of a turn is its package upgrade, if it has one, so only its `update` command and its restart can come later. */
async function postponeStep(step: MachineStep, cause: Cause, context: RunContext): Promise<void> {
  const { id, machine } = step;
  const { headline, evidence = '', advice = '' } = cause;
  if (!hasMachineChanged(machine, context.state())) return skipUnchangedTurn(step, cause, context);
  if (isRestartStep(step)) {
    withholdRestart({ check: restartRiskCheck, severity: 'blocker', subject: machine, headline, evidence, advice }, context);
    const steps = getMachinePatchSteps(machine, context.state()).rest.filter((other) => !isRestartStep(other));
    return context.record({ type: 'steps.planned', wave: buildWaveName('after', machine), steps });
  }
  const left = `its update command was not run, because ${headline}`;
  await context.record({ type: 'warned', subject: machine, headline: left, advice, isRemainingWork: true });
  await context.record({ type: 'step.done', step: id, how: 'found-done', tookMs: 0, detail: 'not run', commandResult: 'not run' });
}

/** Deletes the snapshot that the turn may have taken, and ends the turn. */
export async function skipUnchangedTurn(step: MachineStep, cause: Cause, context: RunContext): Promise<void> {
  const { upgrade, rest } = getMachinePatchSteps(step.machine, context.state());
  const hasSnapshot = upgrade.some((one) => isStepOfKind(one, 'snapshot') && getStepStatus(one, context.state()) === 'done');
  for (const drop of rest.filter((one) => hasSnapshot && isStepOfKind(one, 'drop-snapshot'))) await executeTurnStep(drop, context);
  if (!isMachineFinishedOrSkipped(step.machine, context)) await endSkippedTurn(step, prefixCause('not updated, because ', cause), context);
}

/** A guest that is being rolled back has already failed. */
export async function skipDeletedGuests(turns: readonly MachinePlan[], context: RunContext): Promise<void> {
  for (const step of turns.flatMap(({ steps }) => steps.slice(0, 1)))
    if (
      isGuestGoneAfterPause(step.guest, context) &&
      !isMachineFinishedOrSkipped(step.machine, context) &&
      !hasMachineUndoStarted(step.machine, context)
    )
      await endSkippedTurn(step, { code: 'turn.skipped', headline: 'the guest has been deleted' }, context);
}

function describeSkip(machine: string, { code, draft }: GuestSkippedError, context: RunContext): Cause {
  const { headline, evidence, advice } = toPauseReason(draft, formatMachineRetryCommand(machine, context.state()));
  return { code, headline, evidence, advice };
}

async function endSkippedTurn(step: MachineStep, cause: Cause, context: RunContext): Promise<void> {
  const { machine } = step;
  // A server has been taken out of service for a backup that freezes it.
  await revertChangesOfMachine(machine, context);
  await warnAboutFailedHooks(await endTurnDisruptions(machine, 'failed', context), context);
  await context.record({
    type: 'node.done',
    machine,
    stage: getStepStageName(step),
    packages: 0,
    rebooted: false,
    isCutShort: true,
    isSkippedForFault: true,
    ...toNoteFields([cause]),
  });
}
