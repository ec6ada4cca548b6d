/**
 * Executes one step: journals the start, runs the handler, waits until the step's goal is reached, and journals the end. If an earlier
 * process was interrupted during the step, the step is repeated only if a probe shows that it did not take effect.
 */
import type { StepCrashRecoveryData } from '../../model/run/event.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { PauseError } from '../../model/run/pause.ts';
import type { StepKindProperties } from '../../model/plan/step-traits.ts';
import { isMachineStep, type Step } from '../../model/plan/step.ts';
import { ShellError } from '../../ports/shell.ts';
import type { RunContext } from '../run-context.ts';
import type { PendingStepStatus, StepHandler, StepProbeResult } from './step-handler.ts';
import { createUserRequestedPauseError, ProcessStoppedError, CancelRequestedError } from '../lifecycle/control-requests.ts';
import { isDisruptiveStep, waitUntilMachineMayGoDown } from '../safety/disruption-gate.ts';
import { isTransientError, StepNotStartedError } from './transient-errors.ts';
import {
  hostReachableAgainMessage,
  createUnresponsiveHostWarning,
  getUnresponsiveHostName,
  createUnresponsiveHostPause,
  retractRunWarning,
  type WarningEvent,
} from './unresponsive-hosts.ts';
import { startSlowStepStartWarningTimer } from './slow-start.ts';
import { getStepTimeoutAndRetryLimits, getStepHandler, type StepTimeoutAndRetryLimits } from './step-limits.ts';
import { getPollIntervalMs, sleepUntilRemoteJobEnds } from './waiting.ts';
import { formatStepTitle } from '../../model/plan/step-descriptions.ts';
import { beginStepDisruptions } from '../safety/disruptions.ts';

interface StepExecution {
  readonly step: Step;
  readonly handler: StepHandler<Step>;
  readonly traits: StepKindProperties;
  readonly limits: StepTimeoutAndRetryLimits;
  readonly context: RunContext;
}

/**
 * Executes a step unless the journal records it as done. After any error, the journal shows how far the step got.
 *
 * @param recheck - Called before a delayed or repeated attempt, to verify that the step's preconditions still hold.
 * @throws PauseError, ProcessStoppedError or DiskFullError.
 */
export async function executeStep(step: Step, context: RunContext, recheck?: () => Promise<void>): Promise<void> {
  const { handler, traits } = getStepHandler(step, context.runtime.stages);
  const execution: StepExecution = { step, handler, traits, limits: getStepTimeoutAndRetryLimits(traits, context.runtime.config), context };
  const state = context.state().steps.get(step.id);
  if (state?.status === 'done') return;
  if (state?.status !== 'in-flight') await honorControlRequest(execution);
  const { clock } = context.runtime.ports;
  const started = clock.elapsed();
  let untilMs = started + execution.limits.deadlineMs;
  // Runs a wait that has its own timeout, and extends the step's deadline by the time that the wait took.
  const outsideDeadline = async (wait?: () => Promise<void>) => {
    const beganMs = clock.elapsed();
    await wait?.();
    untilMs += clock.elapsed() - beganMs;
  };
  const recheckOutsideDeadline = () => outsideDeadline(recheck);
  const beginDisruptions = () =>
    outsideDeadline(async () => {
      const hasWaited = await beginStepDisruptions(step, context);
      if (!hasWaited || state?.status === 'in-flight') return;
      await honorControlRequest(execution);
      await recheck?.();
    });
  const done = (how: 'ran' | 'found-done', { detail, kernel, managed }: Extract<StepProbeResult, { yes: true }>) =>
    context.record({
      type: 'step.done',
      step: step.id,
      how,
      tookMs: clock.elapsed() - started,
      ...omitUndefined({ detail, kernel, managed }),
    });

  let memo: StepCrashRecoveryData;
  if (state?.status === 'in-flight') {
    memo = state.remembered;
    const result = await pollUntilAnswered(execution, memo, untilMs);
    if (result.yes) return done('found-done', result);
    await beginDisruptions();
  } else {
    await beginDisruptions();
    memo = await readMemoWithRetries(execution, () => untilMs, recheckOutsideDeadline);
    await context.record({ type: 'step.started', step: step.id, why: step.why, remembered: memo });
  }
  const { attempts } = execution.limits;
  for (let [attempt, isFirst] = [1, true]; ; isFirst = false) {
    const beganMs = clock.elapsed();
    const failure = await tryRun(execution, memo, async () => {
      if (!isFirst) await recheckOutsideDeadline();
      if (isDisruptiveStep(step)) await outsideDeadline(() => waitUntilMachineMayGoDown(step, handler, memo, context));
    });
    const result = await pollUntilSettled(execution, memo, untilMs, failure?.message, beganMs);
    if (result.yes) return done('ran', result);
    if (failure instanceof StepNotStartedError) {
      await sleepOrTimeOut(execution, untilMs, result);
      continue;
    }
    if (attempt === attempts)
      throw new PauseError(
        result.timeoutCode ?? handler.onTimeout(step, result.seen).code,
        handler.onTimeout(step, `${result.seen} (${attempts === 1 ? 'one attempt' : `${attempts} attempts`})`, result.next).reason,
      );
    attempt++;
    await context.record({ type: 'step.retried', step: step.id, detail: result.seen });
    await sleepOrTimeOut(execution, untilMs, result, 'afterMs' in result ? result.afterMs : undefined);
  }
}

/**
 * Requests to pause or cancel take effect between two steps.
 *
 * @throws PauseError or CancelRequestedError.
 */
async function honorControlRequest({ step, traits, context }: StepExecution): Promise<void> {
  const request = await context.readControlRequest();
  if (request === 'pause') throw createUserRequestedPauseError(`the next step is "${formatStepTitle(step.id)}"`);
  if (request === 'stop' && traits.restoresNode !== true) throw new CancelRequestedError(`asked to stop before ${step.id}`);
}

async function tryRun(
  { step, handler, context }: StepExecution,
  memo: StepCrashRecoveryData,
  prepare: () => Promise<void>,
): Promise<Error | undefined> {
  try {
    await prepare();
    await handler.run(step, memo, context);
    return undefined;
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return error;
  }
}

/**
 * Polls until the step's goal is reached. This is done even after a failed attempt, because the command may have succeeded although its
 * connection broke.
 */
async function pollUntilSettled(
  execution: StepExecution,
  memo: StepCrashRecoveryData,
  untilMs: number,
  failure: string | undefined,
  beganMs: number,
): Promise<StepProbeResult> {
  const { handler, context, limits } = execution;
  const { clock } = context.runtime.ports;
  let end = untilMs;
  let lastResponseMs = clock.elapsed();
  // If the attempt failed, the host may have been unreachable since the attempt began.
  let answeredMs = failure === undefined ? lastResponseMs : beganMs;
  let warning: WarningEvent | undefined;
  for (;;) {
    const result = await tryProbe(execution, memo);
    let last: PendingStepStatus;
    let afterMs: number | undefined;
    if (result.answered) {
      const { answer } = result;
      warning = await retractRunWarning(warning, hostReachableAgainMessage, context);
      lastResponseMs = answeredMs = clock.elapsed();
      if (answer.yes) return answer;
      if (failure !== undefined) return { yes: false, seen: failure, ...omitUndefined({ timeoutCode: answer.timeoutCode }) };
      if ('again' in answer) return answer;
      end = Math.max(end, Math.min(untilMs + (answer.alsoMs ?? 0), lastResponseMs + limits.deadlineMs));
      last = answer;
      afterMs = answer.afterMs;
    } else {
      assertWithinSilenceLimit(execution, lastResponseMs, result.error);
      warning ??= await warnIfUnresponsive(execution, answeredMs, end, result.error);
      assertReachableAtDeadline(execution, end, result.error);
      last = { seen: result.error.message };
    }
    // The elapsed time is computed from the step's original deadline, because using an extended deadline would keep resetting the backoff.
    const waitedMs = clock.elapsed() - (untilMs - limits.deadlineMs);
    await sleepOrTimeOut(execution, end, last, afterMs ?? getPollIntervalMs(waitedMs, getPollMs(handler)));
  }
}

/** Polls a step that an earlier process left unfinished, until it is clear whether the step took effect. */
async function pollUntilAnswered(execution: StepExecution, memo: StepCrashRecoveryData, untilMs: number): Promise<StepProbeResult> {
  const beganMs = execution.context.runtime.ports.clock.elapsed();
  let warning: WarningEvent | undefined;
  for (;;) {
    const result = await tryProbe(execution, memo);
    if (result.answered) {
      await retractRunWarning(warning, hostReachableAgainMessage, execution.context);
      return result.answer;
    }
    assertWithinSilenceLimit(execution, beganMs, result.error);
    assertReachableAtDeadline(execution, untilMs, result.error);
    warning ??= await warnIfUnresponsive(execution, beganMs, untilMs, result.error);
    await sleepOrTimeOut(execution, untilMs, { seen: result.error.message });
  }
}

async function readMemoWithRetries(
  execution: StepExecution,
  untilMs: () => number,
  recheckOutsideDeadline: () => Promise<void>,
): Promise<StepCrashRecoveryData> {
  const { step, handler, context } = execution;
  const slowness = startSlowStepStartWarningTimer(step, context);
  try {
    for (let wasUnreachable = false; ;) {
      try {
        const memo = (await handler.remember?.(step, context)) ?? {};
        await slowness.answered();
        if (!wasUnreachable) return memo;
        await recheckOutsideDeadline();
        wasUnreachable = false;
      } catch (error) {
        if (!isTransientError(error)) throw error;
        wasUnreachable = true;
        slowness.noteFailure(error);
        // The step has not started yet, so a timeout is reported as an unreachable host and not as a failed step.
        assertReachableAtDeadline(execution, untilMs(), error, `, before the step "${formatStepTitle(step.id)}"`);
        await sleepOrTimeOut(execution, untilMs(), { seen: error.message });
      }
    }
  } finally {
    await slowness.stop();
  }
}

type ProbeAttempt = { readonly answered: true; readonly answer: StepProbeResult } | { readonly answered: false; readonly error: Error };

async function tryProbe({ step, handler, context }: StepExecution, memo: StepCrashRecoveryData): Promise<ProbeAttempt> {
  try {
    return { answered: true, answer: await handler.probe(step, memo, context) };
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return { answered: false, error };
  }
}

/** A VM that has just started needs about 100 s before its guest agent responds. */
const guestBootGraceMs = 180_000;

/**
 * Warns that the machine is unreachable, unless it is expected to be rebooting.
 *
 * @returns The warning, if one was recorded.
 */
async function warnIfUnresponsive(
  { step, traits, limits, context }: StepExecution,
  lastResponseMs: number,
  untilMs: number,
  error: Error,
): Promise<WarningEvent | undefined> {
  const nowMs = context.runtime.ports.clock.elapsed();
  const { silenceMs = Number.POSITIVE_INFINITY } = limits;
  const leftMs = Math.min(untilMs, lastResponseMs + silenceMs) - nowMs;
  const mayBoot = isMachineStep(step) && step.guest !== undefined && nowMs - lastResponseMs < guestBootGraceMs;
  if (traits.silent === true || mayBoot) return undefined;
  const then = isMachineStep(step) ? 'goes on without it' : undefined;
  const warning = createUnresponsiveHostWarning(error, nowMs - lastResponseMs, leftMs, formatStepSuffix(step), then);
  if (warning !== undefined) await context.record(warning);
  return warning;
}

function formatStepSuffix({ id }: Step): string {
  return `, in the middle of the step "${formatStepTitle(id)}"`;
}

/**
 * Checks how long the machine has been unreachable.
 *
 * @throws PauseError if it has been unreachable for longer than the step allows.
 */
function assertWithinSilenceLimit({ step, limits, context }: StepExecution, lastResponseMs: number, error: Error): void {
  const { silenceMs = Number.POSITIVE_INFINITY } = limits;
  if (context.runtime.ports.clock.elapsed() - lastResponseMs >= silenceMs)
    throw createUnresponsiveHostPause(step.node, error, formatStepSuffix(step));
}

/**
 * Reports a step timeout as an unreachable machine if that is the real cause, instead of using the step's own timeout message.
 *
 * @throws PauseError if the deadline has passed and the machine is unreachable.
 */
function assertReachableAtDeadline(
  { step, limits, context }: StepExecution,
  untilMs: number,
  error: Error,
  when = formatStepSuffix(step),
): void {
  if (context.runtime.ports.clock.elapsed() < untilMs) return;
  const host = getUnresponsiveHostName(error);
  // If the guest's node is unreachable, the pause is attributed to the node. Otherwise the guest's update would count as failed and be
  // undone.
  if (isMachineStep(step) && step.guest !== undefined && host !== undefined && host !== step.node)
    throw createUnresponsiveHostPause(host, error, when);
  if (limits.silenceMs !== undefined && error instanceof ShellError) throw createUnresponsiveHostPause(step.node, error, when);
}

async function sleepOrTimeOut(
  { step, handler, limits, context }: StepExecution,
  untilMs: number,
  { seen, next, timeoutCode, acceptable }: PendingStepStatus,
  afterMs?: number,
): Promise<void> {
  if (context.stop.aborted) throw new ProcessStoppedError(step);
  const leftMs = untilMs - context.runtime.ports.clock.elapsed();
  if (leftMs <= 0) {
    const { code, reason } = handler.onTimeout(step, seen, next);
    throw new PauseError(timeoutCode ?? code, { ...reason, ...omitUndefined({ acceptable }) });
  }
  await sleepUntilRemoteJobEnds(
    Math.min(afterMs ?? getPollIntervalMs(limits.deadlineMs - leftMs, getPollMs(handler)), leftMs),
    context,
    step.node,
  );
}

function getPollMs({ pollMs = 1000 }: Pick<StepHandler<Step>, 'pollMs'>): number {
  return pollMs;
}
