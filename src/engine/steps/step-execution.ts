/** The state that the parts of the step executor share while they work on one step. */
import { formatStepTitle } from '../../model/plan/step-descriptions.ts';
import type { StepKindProperties } from '../../model/plan/step-traits.ts';
import { isMachineStep, type Step, type StepId } from '../../model/plan/step.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { PauseError } from '../../model/run/pause.ts';
import { ShellError } from '../../ports/shell.ts';
import { ProcessStoppedError } from '../requests/control-requests.ts';
import type { RunContext } from '../context/run-context.ts';
import type { PendingStepStatus, StepHandler, StepLimit } from '../context/step-handler.ts';
import { getStepHandler, getStepTimeoutAndRetryLimits, type StepTimeoutAndRetryLimits } from '../waiting/step-timeouts-and-attempts.ts';
import { createUnresponsiveHostPause, getUnresponsiveHostName } from '../waiting/unresponsive-hosts.ts';
import { getPollIntervalMs, waitUntil, type PendingPoll, type PollResult, type WaitPurpose } from '../waiting/wait.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

export interface StepExecution {
  readonly step: Step;
  readonly handler: StepHandler<Step>;
  readonly traits: StepKindProperties;
  readonly limits: StepTimeoutAndRetryLimits;
  readonly context: RunContext;
  /** The monotonic time at which the step times out. Waits that have their own timeout move it. */
  untilMs: number;
}

export function createStepExecution(step: Step, context: RunContext): StepExecution {
  const { handler, traits } = getStepHandler(step, context.runtime.stages);
  const limits = getStepTimeoutAndRetryLimits(traits, context.runtime.config);
  return { step, handler, traits, limits, context, untilMs: context.runtime.ports.clock.elapsed() + limits.deadlineMs };
}

/** Runs work that has its own timeout, and extends the step's deadline by the time that it took. */
export async function outsideDeadline<T>(execution: StepExecution, work: () => Promise<T>): Promise<T> {
  const { clock } = execution.context.runtime.ports;
  const leftMs = execution.untilMs - clock.elapsed();
  try {
    return await work();
  } finally {
    execution.untilMs = clock.elapsed() + leftMs;
  }
}

/** A poll of a step that has not reached its goal. */
export interface PendingStep {
  readonly status: PendingStepStatus;
  /** Set if the machine did not answer. */
  readonly error?: Error;
  /** Says when the machine stopped answering, if that was not in the middle of the step. */
  readonly when?: string;
  /** Replaces the step's deadline. */
  readonly untilMs?: number;
  readonly afterMs?: number | undefined;
}

/**
 * Polls until `poll` returns a value or the step times out.
 *
 * @throws PauseError, ProcessStoppedError or CancelRequestedError.
 */
export function waitWithinDeadline<T>(
  execution: StepExecution,
  purpose: WaitPurpose,
  poll: () => Promise<{ readonly value: T } | PendingStep>,
): Promise<T> {
  const { step, handler, traits, limits, context } = execution;
  const { clock } = context.runtime.ports;
  const { pollMs = 1000 } = handler;
  const beganMs = clock.elapsed();
  const toPendingPoll = (pending: PendingStep): PendingPoll<T> => ({
    waitingFor: `${traits.awaited}: ${pending.status.evidence}`,
    timeoutMs: (pending.untilMs ?? execution.untilMs) - beganMs,
    // The backoff counts from the beginning of the step, so that neither a retry nor an extended deadline resets it.
    afterMs: pending.afterMs ?? getPollIntervalMs(clock.elapsed() - execution.untilMs + limits.deadlineMs, pollMs),
    onTimeout: () => {
      throw createTimeoutPause(execution, pending);
    },
  });
  return waitUntil(
    {
      purpose,
      timeoutMs: limits.deadlineMs,
      pollMs,
      wakesOnRemoteJob: { host: step.machine },
      createStopError: () => new ProcessStoppedError(step),
      poll: async (): Promise<PollResult<T>> => {
        const result = await poll();
        return 'value' in result ? result : toPendingPoll(result);
      },
    },
    context,
  );
}

export function describeMiddleOfStep({ id }: Step): string {
  return `, in the middle of the step "${formatStepTitle(id)}"`;
}

/** Reports a timeout as an unreachable machine if that is the real cause, and with the step's own message otherwise. */
function createTimeoutPause(execution: StepExecution, pending: PendingStep): PauseError {
  const { step, limits, context } = execution;
  const { status, error, when = describeMiddleOfStep(step) } = pending;
  if (error !== undefined) {
    const host = getUnresponsiveHostName(error) ?? step.machine;
    // If the guest's node is unreachable, the pause is attributed to the node. Otherwise the guest's update would count as failed and be
    // undone.
    if (isMachineStep(step) && step.guest !== undefined && host !== step.machine) return createUnresponsiveHostPause(host, error, when);
    const isSilenceUnexpected = limits.silenceMs !== undefined || isStepPreparing(step.id, context);
    if (isSilenceUnexpected && error instanceof ShellError) return createUnresponsiveHostPause(step.machine, error, when);
  }
  const { code, reason } = describeStepFailure(execution, status);
  return new PauseError(status.timeoutCode ?? code, { ...(status.reason ?? reason), ...omitUndefined({ acceptable: status.acceptable }) });
}

/** Returns whether the step is still in the checks that precede its change. */
export function isStepPreparing(id: StepId, context: RunContext): boolean {
  const state = context.state().steps.get(id);
  return state?.status === 'in-flight' && state.held === 'until-acting';
}

/** Describes a step that has run out of time or attempts. The handler's own text is about its change, which it may never have made. */
export function describeStepFailure(
  { step, handler, context }: StepExecution,
  { evidence, advice, timeoutCode }: PendingStepStatus,
  limit?: StepLimit,
): ReturnType<StepHandler<Step>['onTimeout']> {
  if (!isStepPreparing(step.id, context)) return handler.onTimeout(step, evidence, advice, limit, timeoutCode);
  const headline = `the step "${formatStepTitle(step.id)}" did not begin, because its last checks could not be completed`;
  return { code: 'check.blocked', reason: { headline, evidence, advice: rich`find and fix the cause, then: ${cmd`proxroll resume`}` } };
}
