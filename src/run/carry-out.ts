/** A run that holds its locks, from where it is to its end or its next pause. */
import { setMaxListeners } from 'node:events';
import { askNamed } from '../clients/query.ts';
import { stoppingQuery, unitStateQuery } from '../clients/systemd.ts';
import { rebootUnit } from '../clients/unit-names.ts';
import type { Trigger } from '../gates/admission.ts';
import { defined } from '../model/defined.ts';
import { blocks, type Finding } from '../model/finding.ts';
import type { ClusterHold } from '../model/hold.ts';
import { outstandingText } from '../model/loan.ts';
import { Pause } from '../model/pause.ts';
import type { Snapshot } from '../model/snapshot.ts';
import type { Step } from '../model/step.ts';
import { atOwn, contextOf, Hosts, type Context, type EventListener } from './context.ts';
import { forgetWish, StopAsked, StopWished, whoWishes } from './control.ts';
import { isPassing } from './errors-that-pass.ts';
import { endingOf, everyStage } from './every-stage.ts';
import { pauseFor } from './failures.ts';
import type { Journal } from './journal.ts';
import { keepLock, type ClusterLock } from './lock.ts';
import { AdmissionRefusedError, planRun } from './plan-run.ts';
import { closeRun, putBack } from './put-back.ts';
import { unmarkUnfinished } from './runs.ts';
import type { Site } from './site.ts';
import type { RunState } from './state.ts';

/** How a run ended for the process that carried it out. */
export type Outcome =
  | { readonly kind: 'finished' | 'paused'; readonly state: RunState }
  /** The own node shuts down for its reboot; the next process continues the run. */
  | { readonly kind: 'leaving'; readonly state: RunState }
  /** A person asked the run to stop: its temporary changes are undone as far as possible, and it is over. */
  | { readonly kind: 'abandoned'; readonly state: RunState }
  | { readonly kind: 'blocked'; readonly findings: readonly Finding[] }
  | { readonly kind: 'busy'; readonly holder: string }
  /** The timer started nothing, because the cluster is on hold. */
  | { readonly kind: 'held'; readonly hold: ClusterHold }
  /** The timer left this paused run alone. */
  | { readonly kind: 'needs-operator'; readonly state: RunState }
  /** The timer waited for a blocker to pass, and somebody ended the wait. */
  | { readonly kind: 'wait-cancelled' };

export interface RunOptions {
  /** The nodes a person asked for; empty means all. Ignored when a run is resumed. */
  readonly only: readonly string[];
  /** Who is asking. The admission gate decides what that allows. */
  readonly trigger: Trigger;
  /** Who starts or resumes it, if known. */
  readonly by?: string;
  readonly stop: AbortSignal;
  readonly onEvent: EventListener;
  /** Called when a start begins to wait before a run exists, and when its reasons change. */
  readonly onWait?: (findings: readonly Finding[], remainingMs: number) => void;
  /** Called with the findings of the first look, before a run exists, and with those that refuse its plan. */
  readonly onFindings: (findings: readonly Finding[], snapshot: Snapshot) => void;
  /** Called with every look at the whole site during the run. */
  readonly onLook?: (snapshot: Snapshot) => void;
}

/** @throws StoreFull, or a bug; the journal is right then too */
export async function carryOut(
  site: Site,
  options: RunOptions,
  journal: Journal,
  first: Snapshot,
  lock: ClusterLock,
  from: 'beginning' | 'pause' | 'middle' | 'cancelled',
): Promise<Outcome> {
  const over = new AbortController();
  const stop = new AbortController();
  // One listener for each machine that is waited for.
  setMaxListeners(0, stop.signal);
  const stopAsked = () => stop.abort();
  if (options.stop.aborted) stopAsked();
  options.stop.addEventListener('abort', stopAsked);
  let lostTo: string | undefined;
  options.onLook?.(first);
  const lookAgain = async (): Promise<Snapshot> => {
    const seen = await site.stages.nodes.look(site, context.seen());
    options.onLook?.(seen);
    return seen;
  };
  const context = contextOf(site, journal, new Hosts(first.ownNode), stop.signal, first, lookAgain);
  const kept = keepLock(lock, site.ports.clock, over.signal, (holder) => {
    lostTo = holder;
    stop.abort();
  });
  try {
    if (from === 'cancelled') throw new StopWished('asked to cancel it');
    await everyStage(context, from === 'pause', (seen) => planRun(seen, context, options.trigger));
    await journal.record({ type: 'run.finished', ...(await endingOf(context)) });
    await unmarkUnfinished(site.ports.store);
    return { kind: 'finished', state: journal.state };
  } catch (error) {
    if (error instanceof AdmissionRefusedError) return await refused(error, context, options);
    return await stopped(lostTo !== undefined && error instanceof StopAsked ? lockLost(lostTo) : error, context, journal);
  } finally {
    options.stop.removeEventListener('abort', stopAsked);
    over.abort();
    await kept;
  }
}

/** A paused run would keep the timer from starting next week, and there is nothing to resume. */
async function refused({ verdict }: AdmissionRefusedError, context: Context, options: RunOptions): Promise<Outcome> {
  const blockers = verdict.kind === 'held' ? [] : verdict.findings.filter(blocks);
  if (blockers.length > 0) options.onFindings(blockers, context.seen());
  const reason = verdict.kind === 'held' ? 'the cluster is on hold' : blockers.map(({ what }) => what).join('; ');
  const closed = await cancelled(context, reason);
  return closed.kind === 'abandoned' ? verdict : closed;
}

function lockLost(holder: string): Pause {
  return new Pause('lock.lost', {
    what: 'another run took the cluster while this one went on',
    seen: `the lock is held by ${holder}`,
    next: 'wait until that run is over, then: proxroll resume',
  });
}

/** Journals why the run stopped, and undoes what can be undone during a pause. */
async function stopped(error: unknown, context: Context, journal: Journal): Promise<Outcome> {
  const inFlight = [...context.state().steps.values()].find((step) => step.status === 'in-flight');
  if (error instanceof StopAsked && (await goesDown(error.step, context))) return { kind: 'leaving', state: journal.state };
  if (error instanceof StopWished) return cancelled(context);
  const pause = pauseFor(error, context);
  if (pause === undefined) throw error;
  await context.record({
    type: 'run.paused',
    code: pause.code,
    ...pause.reason,
    ...defined({
      step: inFlight?.step.id,
      by: pause.code === 'asked' ? await whoWishes(context.site.ports.store) : undefined,
      votes: await context.site.stages.nodes.votes(context),
    }),
  });
  if (pause.code !== 'asked' && (await context.wish()) === 'stop') return cancelled(context);
  await forgetWish(context.site.ports.store);
  await putBack(context.site.stages.nodes.stepsBackAtPause(context.state(), pause.code, context.stop.aborted), context);
  await unmarkUnfinished(context.site.ports.store);
  return { kind: 'paused', state: journal.state };
}

/** The wish and the marker stay until all is undone, so that any later process goes on with it, also after a reboot. */
async function cancelled(context: Context, refusal?: string): Promise<Outcome> {
  try {
    await closeRun(context, refusal);
    return { kind: 'abandoned', state: context.state() };
  } catch (error) {
    if (!(error instanceof StopAsked)) throw error;
    const seen = `still in place: ${context.state().loans.map(outstandingText).join('; ')}`;
    await context.record({
      type: 'run.paused',
      code: 'asked',
      what: 'cancelling the run was stopped',
      seen,
      next: 'proxroll cancel goes on',
    });
    return { kind: 'paused', state: context.state() };
  }
}

/** Whether the own node is shutting down for its reboot, or may be: only then another process continues the run by itself. */
async function goesDown({ id, kind, node }: Step, context: Context): Promise<boolean> {
  const { run, steps, bootId } = context.state();
  const step = steps.get(id);
  if (kind !== 'reboot' || node !== context.hosts.own || step?.status !== 'in-flight') return false;
  // Another boot id: the reboot is over, and it started this process.
  if (step.remembered['bootId'] !== bootId) return false;
  try {
    const { stopping, ordered } = await askNamed(atOwn(context), {
      stopping: stoppingQuery,
      ordered: unitStateQuery(`${rebootUnit(run)}.timer`),
    });
    return !stopping.known || stopping.value || !ordered.known || ordered.value.kind !== 'absent';
  } catch (error) {
    if (!isPassing(error)) throw error;
    return true;
  }
}
