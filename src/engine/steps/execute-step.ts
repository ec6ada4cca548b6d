/**
 * Executes one step. Every change goes through the same sequence: wait until the step is allowed, journal its start, act, wait until its
 * goal is reached, and journal its end. A step that an earlier process began is repeated only if a probe shows that it did not take effect.
 */
import type { StepSituation } from '../../gates/run-control/step-conditions.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { formatStepTitle } from '../../model/plan/step-descriptions.ts';
import type { Step } from '../../model/plan/step.ts';
import type { StepCrashRecoveryData } from '../../model/run/event.ts';
import { PauseError } from '../../model/run/pause.ts';
import type { RunContext } from '../context/run-context.ts';
import { waitUntilStepAllowed } from '../disruptions/step-permission.ts';
import { pollUntilAnswered, pollUntilSettled } from './probe-step.ts';
import { startSlowStepStartWarningTimer } from './slow-start.ts';
import {
  createStepExecution,
  describeStepFailure,
  outsideDeadline,
  waitWithinDeadline,
  type PendingStep,
  type StepExecution,
} from './step-execution.ts';
import type { PendingStepStatus, StepProbeResult } from '../context/step-handler.ts';
import { catchTransientError, isTransientError, StepNotAllowedError, StepNotStartedError } from '../errors/transient-errors.ts';
import { isStepOfKind } from '../turns/turn-progress.ts';
import { retryAfterOutage } from './outage-retry.ts';

type StepProgress = StepSituation['progress'];
type StepSuccess = Extract<StepProbeResult, { yes: true }>;
type StepFailure = Exclude<StepProbeResult, StepSuccess>;
type Recheck = () => Promise<void>;

/** After a longer wait, the cluster may have changed enough for the handler to check it again. */
const maxWaitWithoutRecheckMs = 60_000;

/**
 * Executes a step unless the journal records it as done. After any error, the journal shows how far the step got.
 *
 * @param recheck - Called before a delayed or repeated attempt, to verify that the step's preconditions still hold.
 * @param remembered - What the handler's `remember` has already returned, if the caller relies on the step acting on exactly that.
 * @throws PauseError, ProcessStoppedError, CancelRequestedError or DiskFullError.
 */
export function executeStep(
  step: Step,
  context: RunContext,
  recheck: Recheck = () => Promise.resolve(),
  remembered?: StepCrashRecoveryData,
): Promise<void> {
  const attempt = (): Promise<void> => executeOnce(step, context, recheck, remembered);
  return isStepOfKind(step, 'refresh', 'fetch')
    ? attempt().catch((error: unknown) => retryAfterOutage(error, attempt, step, context))
    : attempt();
}

async function executeOnce(step: Step, context: RunContext, recheck: Recheck, remembered?: StepCrashRecoveryData): Promise<void> {
  const state = context.state().steps.get(step.id);
  if (state?.status === 'done') return;
  const execution = createStepExecution(step, context);
  const { clock } = context.runtime.ports;
  const beganMs = clock.elapsed();
  const recordDone = (
    how: 'ran' | 'found-done',
    { detail, kernel, managed, installed, watchedMs, commandResult }: StepSuccess,
  ): Promise<void> =>
    context.record({
      type: 'step.done',
      step: step.id,
      how,
      tookMs: clock.elapsed() - beganMs,
      ...omitUndefined({ detail, kernel, managed, installed, watchedMs, commandResult }),
    });

  if (state?.status !== 'in-flight') {
    const memo = await outsideDeadline(execution, () => waitForFirstAttempt(execution, recheck, remembered));
    const preparation = execution.handler.preparesFirst?.(step, context) === true ? { isPreparing: true as const } : {};
    await context.record({ type: 'step.started', step: step.id, why: step.why, remembered: memo, ...preparation });
    return recordDone('ran', await attemptUntilDone(execution, memo, 'not-started', recheck));
  }
  const result = await pollUntilAnswered(execution, state.remembered, beganMs);
  if (result.yes) return recordDone('found-done', result);
  return recordDone('ran', await attemptUntilDone(execution, state.remembered, getProgress(result), recheck));
}

function waitForFirstAttempt(
  execution: StepExecution,
  recheck: Recheck,
  remembered?: StepCrashRecoveryData,
): Promise<StepCrashRecoveryData> {
  const { step, handler, context } = execution;
  const { clock } = context.runtime.ports;
  const beganMs = clock.elapsed();
  const recheckAll = async (): Promise<void> => {
    const isStale = clock.elapsed() - beganMs > maxWaitWithoutRecheckMs || (await handler.needsRecheck?.(context)) === true;
    if (isStale) await handler.recheck?.(step, context);
    await recheck();
  };
  return waitUntilStepAllowed(
    {
      step,
      progress: 'not-started',
      readMemo: () =>
        retryUnreachable(step, context, recheckAll, async () => remembered ?? (await handler.remember?.(step, context)) ?? {}),
      recheck: () => retryRecheck(step, context, recheckAll),
    },
    context,
  );
}

/** A recheck has waits and warnings of its own, so only its transient errors are handled here. */
function retryRecheck(step: Step, context: RunContext, recheck: Recheck): Promise<void> {
  const execution = createStepExecution(step, context);
  return waitBeforeStart(execution, async () => {
    const error = await catchTransientError(recheck);
    return error === undefined ? { value: undefined } : describeUnreachable(step, error);
  });
}

function waitBeforeStart<T>(execution: StepExecution, poll: () => Promise<{ readonly value: T } | PendingStep>): Promise<T> {
  return waitWithinDeadline(execution, execution.traits.restoresNode === true ? 'completion' : 'precondition', poll);
}

function describeUnreachable({ id }: Step, error: Error): PendingStep {
  return { status: { evidence: error.message }, error, when: `, before the step "${formatStepTitle(id)}"` };
}

/** Makes a query before the step has started. If the machine was unreachable for a while, `recheck` runs and the query is repeated. */
async function retryUnreachable<T>(step: Step, context: RunContext, recheck: Recheck, query: () => Promise<T>): Promise<T> {
  const execution = createStepExecution(step, context);
  const slowness = startSlowStepStartWarningTimer(step, context);
  let wasUnreachable = false;
  const poll = async (): Promise<{ readonly value: T } | PendingStep> => {
    try {
      const value = await query();
      await slowness.answered();
      if (!wasUnreachable) return { value };
      await outsideDeadline(execution, recheck);
      return { value: await query() };
    } catch (error) {
      if (!isTransientError(error)) throw error;
      wasUnreachable = true;
      slowness.noteFailure(error);
      return describeUnreachable(step, error);
    }
  };
  try {
    return await waitBeforeStart(execution, poll);
  } finally {
    await slowness.stop();
  }
}

/** @param initial - `not-started` means that the step has just been allowed. */
function attemptUntilDone(
  execution: StepExecution,
  memo: StepCrashRecoveryData,
  initial: StepProgress,
  recheck: Recheck,
): Promise<StepSuccess> {
  const { step, handler, limits, context } = execution;
  let progress = initial;
  let isFirst = true;
  let attempts = 0;
  const act = async (): Promise<void> => {
    await outsideDeadline(execution, async () => {
      if (!isFirst) await recheck();
      if (progress !== 'not-started')
        await waitUntilStepAllowed({ step, progress, readMemo: () => Promise.resolve(memo), recheck }, context);
    });
    await handler.run(step, memo, context);
  };
  return waitWithinDeadline(execution, 'completion', async () => {
    const beganMs = context.runtime.ports.clock.elapsed();
    const failure = await catchTransientError(act);
    isFirst = false;
    const result = await (failure === undefined ? pollUntilSettled(execution, memo) : pollUntilAnswered(execution, memo, beganMs));
    if (result.yes) return { value: result };
    const status: PendingStepStatus =
      failure === undefined ? result : { evidence: failure.message, ...omitUndefined({ timeoutCode: result.timeoutCode }) };
    if (failure instanceof StepNotStartedError) {
      if (progress === 'not-started') progress = 'without-effect';
      else if (progress === 'under-way' && failure instanceof StepNotAllowedError) progress = 'started';
      return { status };
    }
    progress = getProgress(result);
    if (++attempts === limits.attempts) {
      const tried = attempts === 1 ? 'one attempt' : `${attempts} attempts`;
      const evidence = `${status.evidence} (${tried})`;
      const { code, reason } =
        (progress === 'under-way' ? undefined : handler.onAttemptsExhausted?.(step, evidence)) ??
        describeStepFailure(execution, { ...status, evidence }, 'attempts');
      throw new PauseError(status.timeoutCode ?? code, status.reason ?? reason);
    }
    await context.record({ type: 'step.retried', step: step.id, detail: status.evidence });
    return { status, afterMs: failure === undefined ? result.afterMs : undefined };
  });
}

/** Only a probe that asks for another attempt proves that the last one is over. */
function getProgress(result: StepFailure): StepProgress {
  if (!('again' in result) || result.underWay === true) return 'under-way';
  return result.hadNoEffect === true ? 'without-effect' : 'started';
}
