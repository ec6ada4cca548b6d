/** Polls a step's probe, and reports a machine that stops answering meanwhile. */
import { isMachineStep } from '../../model/plan/step.ts';
import type { StepCrashRecoveryData } from '../../model/run/event.ts';
import { ShellError } from '../../ports/shell.ts';
import { describeMiddleOfStep, waitWithinDeadline, type PendingStep, type StepExecution } from './step-execution.ts';
import type { StepProbeResult } from '../context/step-handler.ts';
import { isTransientError } from '../errors/transient-errors.ts';
import {
  createStuckWarning,
  createUnresponsiveHostPause,
  createUnresponsiveHostWarning,
  hostReachableAgainMessage,
  retractRunWarning,
  type WarningEvent,
} from '../waiting/unresponsive-hosts.ts';
import { throwIfPauseOrCancelRequested } from '../requests/control-requests.ts';

/** A VM that has just started needs about 100 s before its guest agent responds. */
const guestBootGraceMs = 180_000;

/**
 * Polls until the probe answers at all. That shows whether an attempt took effect which failed, or which an earlier process began. A
 * command may have succeeded although its connection broke.
 *
 * @param attemptBeganMs - When the failed attempt began, because the machine may have been unreachable since then.
 */
export function pollUntilAnswered(execution: StepExecution, memo: StepCrashRecoveryData, attemptBeganMs: number): Promise<StepProbeResult> {
  return pollProbe(execution, memo, attemptBeganMs, () => true);
}

/** Polls until the step's goal is reached, or the probe asks for another attempt. */
export function pollUntilSettled(execution: StepExecution, memo: StepCrashRecoveryData): Promise<StepProbeResult> {
  return pollProbe(execution, memo, execution.context.runtime.ports.clock.elapsed(), (answer) => answer.yes || 'again' in answer);
}

function pollProbe(
  execution: StepExecution,
  memo: StepCrashRecoveryData,
  silentSinceMs: number,
  isFinal: (answer: StepProbeResult) => boolean,
): Promise<StepProbeResult> {
  const { step, handler, traits, limits, context } = execution;
  const { clock } = context.runtime.ports;
  const { silenceMs = Number.POSITIVE_INFINITY } = limits;
  let { untilMs } = execution;
  let answeredMs = silentSinceMs;
  let warning: WarningEvent | undefined;
  let allClear = hostReachableAgainMessage;
  const onAnswer = async (answer: StepProbeResult): Promise<{ readonly value: StepProbeResult } | PendingStep> => {
    warning = await retractRunWarning(warning, allClear, context);
    answeredMs = clock.elapsed();
    if (answer.yes || isFinal(answer)) return { value: answer };
    const { alsoMs = 0, isInterruptible } = answer as { readonly alsoMs?: number; readonly isInterruptible?: boolean };
    if (isInterruptible === true)
      await throwIfPauseOrCancelRequested(`the run was waiting for ${traits.awaited}: ${answer.evidence}`, context);
    untilMs = Math.max(untilMs, Math.min(execution.untilMs + alsoMs, answeredMs + limits.deadlineMs));
    return { status: answer, untilMs, afterMs: answer.afterMs };
  };
  const onSilence = async (error: Error): Promise<PendingStep> => {
    const silentMs = clock.elapsed() - answeredMs;
    if (silentMs >= silenceMs) throw createUnresponsiveHostPause(step.machine, error, describeMiddleOfStep(step));
    const leftMs = Math.min(untilMs, answeredMs + silenceMs) - clock.elapsed();
    if (warning === undefined)
      allClear = error instanceof ShellError ? hostReachableAgainMessage : 'the problem has cleared, and the run continues';
    warning ??= await warnIfUnresponsive(execution, error, silentMs, leftMs);
    return { status: { evidence: error.message }, error, untilMs };
  };
  return waitWithinDeadline(execution, traits.onlyWaits === true ? 'precondition' : 'completion', async () => {
    if (isMachineStep(step)) await context.runtime.stages.nodes.watchHeldConsumers(context);
    try {
      return await onAnswer(await handler.probe(step, memo, context));
    } catch (error) {
      if (!isTransientError(error)) throw error;
      return onSilence(error);
    }
  });
}

/**
 * Warns that the machine is unreachable or that a command keeps failing on a node, unless it is expected to be rebooting.
 *
 * @returns The warning, if one was recorded.
 */
async function warnIfUnresponsive(
  { step, traits, context }: StepExecution,
  error: Error,
  silentMs: number,
  leftMs: number,
): Promise<WarningEvent | undefined> {
  const mayBoot = isMachineStep(step) && step.guest !== undefined && silentMs < guestBootGraceMs;
  if (traits.silent === true || mayBoot) return undefined;
  const then = isMachineStep(step) ? 'goes on without it' : undefined;
  const warning =
    createUnresponsiveHostWarning(error, silentMs, leftMs, describeMiddleOfStep(step), then) ??
    (isMachineStep(step) ? undefined : createStuckWarning(step.machine, error.message, silentMs, leftMs));
  if (warning !== undefined) await context.record(warning);
  return warning;
}
