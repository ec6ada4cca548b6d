/**
 * Carries out one step: journals that it starts, runs it, waits until its goal is reached, and journals that it is done. A step found in flight is
 * first asked whether it happened; it is run again only after a clear no.
 */
import type { Remembered } from '../model/event.ts';
import { defined } from '../model/defined.ts';
import { Pause } from '../model/pause.ts';
import type { KindOfStep } from '../model/step-kinds.ts';
import { isStageStep, type Step } from '../model/step.ts';
import { ShellFailure } from '../ports/shell.ts';
import type { Context, Handler, Satisfaction } from './context.ts';
import { pauseWished, StopAsked, StopWished } from './control.ts';
import { isDisruptive, passDisruptionGate } from './disruption-gate.ts';
import { isPassing, NotBegun } from './errors-that-pass.ts';
import { answersAgain, silenceWarning, silentHost, silentPause, withdraw, type Warned } from './silence.ts';
import { watchForSlowness } from './slow-start.ts';
import { limitsOf, demandHandler, type StepLimits } from './step-limits.ts';
import { pauseMs, sleepUnlessEnded } from './waiting.ts';

interface Work {
  readonly step: Step;
  readonly handler: Handler<Step>;
  readonly about: KindOfStep;
  readonly limits: StepLimits;
  readonly context: Context;
}

/**
 * @param relyAgain called before a late or repeated attempt: makes sure that what the step relies on still holds
 * @throws Pause, StopAsked, StoreFull, or a bug; after each the journal tells how far the step got
 */
export async function executeStep(step: Step, context: Context, relyAgain?: () => Promise<void>): Promise<void> {
  const { handler, about } = demandHandler(step, context.site.stages);
  const work: Work = { step, handler, about, limits: limitsOf(about, context.site.config), context };
  const state = context.state().steps.get(step.id);
  if (state?.status === 'done') return;
  if (state?.status !== 'in-flight') await stopIfAsked(work);
  const { clock } = context.site.ports;
  const started = clock.elapsed();
  let until = started + work.limits.deadlineMs;
  // These waits have timeouts of their own.
  const outsideDeadline = async (wait?: () => Promise<void>) => {
    const beganMs = clock.elapsed();
    await wait?.();
    until += clock.elapsed() - beganMs;
  };
  const rely = () => outsideDeadline(relyAgain);
  const done = (how: 'ran' | 'found-done', { detail, kernel, managed }: Extract<Satisfaction, { yes: true }>) =>
    context.record({
      type: 'step.done',
      step: step.id,
      how,
      tookMs: clock.elapsed() - started,
      ...defined({ detail, kernel, managed }),
    });

  let remembered: Remembered;
  if (state?.status === 'in-flight') {
    remembered = state.remembered;
    const found = await untilAnswered(work, remembered, until);
    if (found.yes) return done('found-done', found);
  } else {
    remembered = await untilRemembered(work, () => until, rely);
    await context.record({ type: 'step.started', step: step.id, why: step.why, remembered });
  }
  const { attempts } = work.limits;
  for (let [attempt, isFirst] = [1, true]; ; isFirst = false) {
    const beganMs = clock.elapsed();
    const failure = await tryRun(work, remembered, async () => {
      if (!isFirst) await rely();
      if (isDisruptive(step)) await outsideDeadline(() => passDisruptionGate(step, handler, remembered, context));
    });
    const found = await untilSettled(work, remembered, until, failure?.message, beganMs);
    if (found.yes) return done('ran', found);
    if (failure instanceof NotBegun) {
      await waitOrLate(work, until, found);
      continue;
    }
    if (attempt === attempts)
      throw new Pause(
        handler.late(step, found.seen).code,
        handler.late(step, `${found.seen} (${attempts === 1 ? 'one attempt' : `${attempts} attempts`})`, found.next).reason,
      );
    attempt++;
    await context.record({ type: 'step.retried', step: step.id, detail: found.seen });
    await waitOrLate(work, until, found, 'afterMs' in found ? found.afterMs : undefined);
  }
}

/** What a person asks of the run is done between two steps. @throws Pause, StopWished */
async function stopIfAsked({ step, about, context }: Work): Promise<void> {
  const wish = await context.wish();
  if (wish === 'pause') throw pauseWished(`the next step is ${step.id}`);
  if (wish === 'stop' && about.putsRight !== true) throw new StopWished(`asked to stop before ${step.id}`);
}

async function tryRun({ step, handler, context }: Work, remembered: Remembered, prepare: () => Promise<void>): Promise<Error | undefined> {
  try {
    await prepare();
    await handler.run(step, remembered, context);
    return undefined;
  } catch (error) {
    if (!isPassing(error)) throw error;
    return error;
  }
}

/** Asks until the step's goal is reached. A failed run may have succeeded behind a broken connection, so it is asked as well. */
async function untilSettled(
  work: Work,
  remembered: Remembered,
  until: number,
  failure: string | undefined,
  beganMs: number,
): Promise<Satisfaction> {
  const { handler, context, limits } = work;
  const { clock } = context.site.ports;
  let end = until;
  let heardMs = clock.elapsed();
  // A failed run may have failed for want of an answer.
  let answeredMs = failure === undefined ? heardMs : beganMs;
  let told: Warned | undefined;
  for (;;) {
    const found = await ask(work, remembered);
    let last: Seen;
    let afterMs: number | undefined;
    if (found.answered) {
      const { answer } = found;
      told = await withdraw(told, answersAgain, context);
      heardMs = answeredMs = clock.elapsed();
      if (answer.yes) return answer;
      if (failure !== undefined) return { yes: false, seen: failure };
      if ('again' in answer) return answer;
      end = Math.max(end, Math.min(until + (answer.alsoMs ?? 0), heardMs + limits.deadlineMs));
      last = answer;
      afterMs = answer.afterMs;
    } else {
      demandHeard(work, heardMs, found.error);
      told ??= await tellSilence(work, answeredMs, end, found.error);
      demandHeardByNow(work, end, found.error);
      last = { seen: found.error.message };
    }
    // Counted by the first deadline: a later one would make the wait look young for ever.
    const waitedMs = clock.elapsed() - (until - limits.deadlineMs);
    await waitOrLate(work, end, last, afterMs ?? pauseMs(waitedMs, pollOf(handler)));
  }
}

/** For a step found in flight: yes or no, but never "no answer". */
async function untilAnswered(work: Work, remembered: Remembered, until: number): Promise<Satisfaction> {
  const beganMs = work.context.site.ports.clock.elapsed();
  let told: Warned | undefined;
  for (;;) {
    const found = await ask(work, remembered);
    if (found.answered) {
      await withdraw(told, answersAgain, work.context);
      return found.answer;
    }
    demandHeard(work, beganMs, found.error);
    demandHeardByNow(work, until, found.error);
    told ??= await tellSilence(work, beganMs, until, found.error);
    await waitOrLate(work, until, { seen: found.error.message });
  }
}

async function untilRemembered(work: Work, until: () => number, rely: () => Promise<void>): Promise<Remembered> {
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
        if (!isPassing(error)) throw error;
        wasSilent = true;
        slowness.noteFailure(error);
        // Nothing has begun yet that could have gone wrong.
        demandHeardByNow(work, until(), error, `, before ${step.id}`);
        await waitOrLate(work, until(), { seen: error.message });
      }
    }
  } finally {
    await slowness.stop();
  }
}

type Asked = { readonly answered: true; readonly answer: Satisfaction } | { readonly answered: false; readonly error: Error };

async function ask({ step, handler, context }: Work, remembered: Remembered): Promise<Asked> {
  try {
    return { answered: true, answer: await handler.satisfied(step, remembered, context) };
  } catch (error) {
    if (!isPassing(error)) throw error;
    return { answered: false, error };
  }
}

/** A VM that was just started has its agent after some 100 s. */
const bootingMs = 180_000;

/** Warns once that the machine is silent, except during a reboot. @returns the warning */
async function tellSilence(
  { step, about, limits, context }: Work,
  heardMs: number,
  until: number,
  error: Error,
): Promise<Warned | undefined> {
  const nowMs = context.site.ports.clock.elapsed();
  const { silenceMs = Number.POSITIVE_INFINITY } = limits;
  const leftMs = Math.min(until, heardMs + silenceMs) - nowMs;
  const mayBoot = isStageStep(step) && step.guest !== undefined && nowMs - heardMs < bootingMs;
  if (about.silent === true || mayBoot) return undefined;
  const then = isStageStep(step) ? 'goes on without it' : undefined;
  const said = silenceWarning(error, nowMs - heardMs, leftMs, during(step), then);
  if (said !== undefined) await context.record(said);
  return said;
}

function during({ id }: Step): string {
  return `, in the middle of ${id}`;
}

/** @throws Pause when the machine has been silent for longer than the step allows */
function demandHeard({ step, limits, context }: Work, heardMs: number, error: Error): void {
  const { silenceMs = Number.POSITIVE_INFINITY } = limits;
  if (context.site.ports.clock.elapsed() - heardMs >= silenceMs) throw silentPause(step.node, error, during(step));
}

/** When a step's time ends in silence, the silent machine is the reason to name, not what the step would say. @throws Pause */
function demandHeardByNow({ step, limits, context }: Work, until: number, error: Error, when = during(step)): void {
  if (context.site.ports.clock.elapsed() < until) return;
  const host = silentHost(error);
  // The silence of a node is no reason to undo anything in its guests.
  if (isStageStep(step) && step.guest !== undefined && host !== undefined && host !== step.node) throw silentPause(host, error, when);
  if (limits.silenceMs !== undefined && error instanceof ShellFailure) throw silentPause(step.node, error, when);
}

type Seen = Pick<Extract<Satisfaction, { yes: false }>, 'seen' | 'next'>;

async function waitOrLate({ step, handler, limits, context }: Work, until: number, { seen, next }: Seen, afterMs?: number): Promise<void> {
  if (context.stop.aborted) throw new StopAsked(step);
  const leftMs = until - context.site.ports.clock.elapsed();
  if (leftMs <= 0) {
    const { code, reason } = handler.late(step, seen, next);
    throw new Pause(code, reason);
  }
  await sleepUnlessEnded(Math.min(afterMs ?? pauseMs(limits.deadlineMs - leftMs, pollOf(handler)), leftMs), context, step.node);
}

function pollOf({ pollMs = 1000 }: Pick<Handler<Step>, 'pollMs'>): number {
  return pollMs;
}
