/**
 * Carries out one step: journals that it starts, runs it, waits until its goal is reached, and journals that it is done. A step found in flight is
 * first asked whether it happened; it is run again only after a clear no.
 */
import type { StepMemo } from '../../model/run/event.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { PauseError } from '../../model/run/pause.ts';
import type { StepTraits } from '../../model/plan/step-traits.ts';
import { isMachineStep, type Step } from '../../model/plan/step.ts';
import { ShellError } from '../../ports/shell.ts';
import type { RunContext, StepHandler, StepProbeResult } from '../run-context.ts';
import { createRequestedPause, ProcessStoppedError, CancelRequestedError } from '../lifecycle/control-requests.ts';
import { isDisruptiveStep, waitForDisruptionGate } from '../safety/disruption-gate.ts';
import { isTransientError, StepNotStartedError } from './transient-errors.ts';
import {
  reachableAgainMessage,
  createUnresponsiveHostWarning,
  getUnresponsiveHostName,
  createUnresponsiveHostPause,
  withdrawWarning,
  type WarningEvent,
} from './unresponsive-hosts.ts';
import { watchForSlowness } from './slow-start.ts';
import { getStepLimits, getStepHandler, type StepLimits } from './step-limits.ts';
import { getPollIntervalMs, sleepUntilCompletion } from './waiting.ts';

interface StepExecution {
  readonly step: Step;
  readonly handler: StepHandler<Step>;
  readonly about: StepTraits;
  readonly limits: StepLimits;
  readonly context: RunContext;
}

/**
 * @param relyAgain called before a late or repeated attempt: makes sure that what the step relies on still holds
 * @throws PauseError, ProcessStoppedError, DiskFullError, or a bug; after each the journal tells how far the step got
 */
export async function executeStep(step: Step, context: RunContext, relyAgain?: () => Promise<void>): Promise<void> {
  const { handler, traits: about } = getStepHandler(step, context.runtime.stages);
  const work: StepExecution = { step, handler, about, limits: getStepLimits(about, context.runtime.config), context };
  const state = context.state().steps.get(step.id);
  if (state?.status === 'done') return;
  if (state?.status !== 'in-flight') await honorControlRequest(work);
  const { clock } = context.runtime.ports;
  const started = clock.elapsed();
  let until = started + work.limits.deadlineMs;
  // These waits have timeouts of their own.
  const outsideDeadline = async (wait?: () => Promise<void>) => {
    const beganMs = clock.elapsed();
    await wait?.();
    until += clock.elapsed() - beganMs;
  };
  const rely = () => outsideDeadline(relyAgain);
  const done = (how: 'ran' | 'found-done', { detail, kernel, managed }: Extract<StepProbeResult, { yes: true }>) =>
    context.record({
      type: 'step.done',
      step: step.id,
      how,
      tookMs: clock.elapsed() - started,
      ...omitUndefined({ detail, kernel, managed }),
    });

  let remembered: StepMemo;
  if (state?.status === 'in-flight') {
    remembered = state.remembered;
    const found = await pollUntilAnswered(work, remembered, until);
    if (found.yes) return done('found-done', found);
  } else {
    remembered = await readMemoWithRetries(work, () => until, rely);
    await context.record({ type: 'step.started', step: step.id, why: step.why, remembered });
  }
  const { attempts } = work.limits;
  for (let [attempt, isFirst] = [1, true]; ; isFirst = false) {
    const beganMs = clock.elapsed();
    const failure = await tryRun(work, remembered, async () => {
      if (!isFirst) await rely();
      if (isDisruptiveStep(step)) await outsideDeadline(() => waitForDisruptionGate(step, handler, remembered, context));
    });
    const found = await pollUntilSettled(work, remembered, until, failure?.message, beganMs);
    if (found.yes) return done('ran', found);
    if (failure instanceof StepNotStartedError) {
      await sleepOrTimeOut(work, until, found);
      continue;
    }
    if (attempt === attempts)
      throw new PauseError(
        handler.onTimeout(step, found.seen).code,
        handler.onTimeout(step, `${found.seen} (${attempts === 1 ? 'one attempt' : `${attempts} attempts`})`, found.next).reason,
      );
    attempt++;
    await context.record({ type: 'step.retried', step: step.id, detail: found.seen });
    await sleepOrTimeOut(work, until, found, 'afterMs' in found ? found.afterMs : undefined);
  }
}

/** What a person asks of the run is done between two steps. @throws PauseError, CancelRequestedError */
async function honorControlRequest({ step, about, context }: StepExecution): Promise<void> {
  const wish = await context.readControlRequest();
  if (wish === 'pause') throw createRequestedPause(`the next step is ${step.id}`);
  if (wish === 'stop' && about.restoresNode !== true) throw new CancelRequestedError(`asked to stop before ${step.id}`);
}

async function tryRun(
  { step, handler, context }: StepExecution,
  remembered: StepMemo,
  prepare: () => Promise<void>,
): Promise<Error | undefined> {
  try {
    await prepare();
    await handler.run(step, remembered, context);
    return undefined;
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return error;
  }
}

/** Asks until the step's goal is reached. A failed run may have succeeded behind a broken connection, so it is asked as well. */
async function pollUntilSettled(
  work: StepExecution,
  remembered: StepMemo,
  until: number,
  failure: string | undefined,
  beganMs: number,
): Promise<StepProbeResult> {
  const { handler, context, limits } = work;
  const { clock } = context.runtime.ports;
  let end = until;
  let heardMs = clock.elapsed();
  // A failed run may have failed for want of an answer.
  let answeredMs = failure === undefined ? heardMs : beganMs;
  let told: WarningEvent | undefined;
  for (;;) {
    const found = await tryProbe(work, remembered);
    let last: PendingStatus;
    let afterMs: number | undefined;
    if (found.answered) {
      const { answer } = found;
      told = await withdrawWarning(told, reachableAgainMessage, context);
      heardMs = answeredMs = clock.elapsed();
      if (answer.yes) return answer;
      if (failure !== undefined) return { yes: false, seen: failure };
      if ('again' in answer) return answer;
      end = Math.max(end, Math.min(until + (answer.alsoMs ?? 0), heardMs + limits.deadlineMs));
      last = answer;
      afterMs = answer.afterMs;
    } else {
      assertWithinSilenceLimit(work, heardMs, found.error);
      told ??= await warnIfUnresponsive(work, answeredMs, end, found.error);
      assertReachableAtDeadline(work, end, found.error);
      last = { seen: found.error.message };
    }
    // Counted by the first deadline: a later one would make the wait look young for ever.
    const waitedMs = clock.elapsed() - (until - limits.deadlineMs);
    await sleepOrTimeOut(work, end, last, afterMs ?? getPollIntervalMs(waitedMs, getPollMs(handler)));
  }
}

/** For a step found in flight: yes or no, but never "no answer". */
async function pollUntilAnswered(work: StepExecution, remembered: StepMemo, until: number): Promise<StepProbeResult> {
  const beganMs = work.context.runtime.ports.clock.elapsed();
  let told: WarningEvent | undefined;
  for (;;) {
    const found = await tryProbe(work, remembered);
    if (found.answered) {
      await withdrawWarning(told, reachableAgainMessage, work.context);
      return found.answer;
    }
    assertWithinSilenceLimit(work, beganMs, found.error);
    assertReachableAtDeadline(work, until, found.error);
    told ??= await warnIfUnresponsive(work, beganMs, until, found.error);
    await sleepOrTimeOut(work, until, { seen: found.error.message });
  }
}

async function readMemoWithRetries(work: StepExecution, until: () => number, rely: () => Promise<void>): Promise<StepMemo> {
  const { step, handler, context } = work;
  const slowness = watchForSlowness(step, context);
  try {
    for (let wasSilent = false; ;) {
      try {
        const remembered = (await handler.remember?.(step, context)) ?? {};
        await slowness.answered();
        if (!wasSilent) return remembered;
        await rely();
        wasSilent = false;
      } catch (error) {
        if (!isTransientError(error)) throw error;
        wasSilent = true;
        slowness.noteFailure(error);
        // Nothing has begun yet that could have gone wrong.
        assertReachableAtDeadline(work, until(), error, `, before ${step.id}`);
        await sleepOrTimeOut(work, until(), { seen: error.message });
      }
    }
  } finally {
    await slowness.stop();
  }
}

type ProbeAttempt = { readonly answered: true; readonly answer: StepProbeResult } | { readonly answered: false; readonly error: Error };

async function tryProbe({ step, handler, context }: StepExecution, remembered: StepMemo): Promise<ProbeAttempt> {
  try {
    return { answered: true, answer: await handler.probe(step, remembered, context) };
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return { answered: false, error };
  }
}

/** A VM that was just started has its agent after some 100 s. */
const guestBootGraceMs = 180_000;

/** Warns once that the machine is silent, except during a reboot. @returns the warning */
async function warnIfUnresponsive(
  { step, about, limits, context }: StepExecution,
  heardMs: number,
  until: number,
  error: Error,
): Promise<WarningEvent | undefined> {
  const nowMs = context.runtime.ports.clock.elapsed();
  const { silenceMs = Number.POSITIVE_INFINITY } = limits;
  const leftMs = Math.min(until, heardMs + silenceMs) - nowMs;
  const mayBoot = isMachineStep(step) && step.guest !== undefined && nowMs - heardMs < guestBootGraceMs;
  if (about.silent === true || mayBoot) return undefined;
  const then = isMachineStep(step) ? 'goes on without it' : undefined;
  const said = createUnresponsiveHostWarning(error, nowMs - heardMs, leftMs, formatStepSuffix(step), then);
  if (said !== undefined) await context.record(said);
  return said;
}

function formatStepSuffix({ id }: Step): string {
  return `, in the middle of ${id}`;
}

/** @throws PauseError when the machine has been silent for longer than the step allows */
function assertWithinSilenceLimit({ step, limits, context }: StepExecution, heardMs: number, error: Error): void {
  const { silenceMs = Number.POSITIVE_INFINITY } = limits;
  if (context.runtime.ports.clock.elapsed() - heardMs >= silenceMs)
    throw createUnresponsiveHostPause(step.node, error, formatStepSuffix(step));
}

/** When a step's time ends in silence, the silent machine is the reason to name, not what the step would say. @throws PauseError */
function assertReachableAtDeadline(
  { step, limits, context }: StepExecution,
  until: number,
  error: Error,
  when = formatStepSuffix(step),
): void {
  if (context.runtime.ports.clock.elapsed() < until) return;
  const host = getUnresponsiveHostName(error);
  // The silence of a node is no reason to undo anything in its guests.
  if (isMachineStep(step) && step.guest !== undefined && host !== undefined && host !== step.node)
    throw createUnresponsiveHostPause(host, error, when);
  if (limits.silenceMs !== undefined && error instanceof ShellError) throw createUnresponsiveHostPause(step.node, error, when);
}

type PendingStatus = Pick<Extract<StepProbeResult, { yes: false }>, 'seen' | 'next'>;

async function sleepOrTimeOut(
  { step, handler, limits, context }: StepExecution,
  until: number,
  { seen, next }: PendingStatus,
  afterMs?: number,
): Promise<void> {
  if (context.stop.aborted) throw new ProcessStoppedError(step);
  const leftMs = until - context.runtime.ports.clock.elapsed();
  if (leftMs <= 0) {
    const { code, reason } = handler.onTimeout(step, seen, next);
    throw new PauseError(code, reason);
  }
  await sleepUntilCompletion(
    Math.min(afterMs ?? getPollIntervalMs(limits.deadlineMs - leftMs, getPollMs(handler)), leftMs),
    context,
    step.node,
  );
}

function getPollMs({ pollMs = 1000 }: Pick<StepHandler<Step>, 'pollMs'>): number {
  return pollMs;
}
