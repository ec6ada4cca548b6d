/** A run that holds its locks, from where it is to its end or its next pause. */
import { setMaxListeners } from 'node:events';
import { runQueries } from '../../clients/core/query.ts';
import { isShuttingDownQuery, unitStateQuery } from '../../clients/linux/systemd.ts';
import { rebootUnitName } from '../../clients/linux/unit-names.ts';
import type { RunTrigger } from '../../gates/admission.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { isBlockingFinding, type Finding } from '../../model/run/finding.ts';
import type { ClusterHold } from '../../model/cluster/hold.ts';
import { formatUnrevertedChange } from '../../model/run/temporary-change.ts';
import { PauseError } from '../../model/run/pause.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Step } from '../../model/plan/step.ts';
import { getLocalShell, createRunContext, HostRegistry, type RunContext, type RunEventListener } from '../run-context.ts';
import { clearControlRequest, ProcessStoppedError, CancelRequestedError, readControlRequester } from './control-requests.ts';
import { isTransientError } from '../steps/transient-errors.ts';
import { buildRunFinishedEvent, runAllStages } from './run-stages.ts';
import { convertErrorToPause } from '../steps/failures.ts';
import type { Journal } from '../journal/journal.ts';
import { keepClusterLockAlive, type ClusterLock } from './cluster-lock.ts';
import { AdmissionRefusedError, planAndAdmitRun } from '../planning/plan-run.ts';
import { revertAndAbandonRun, executeRevertSteps } from './revert-changes.ts';
import { removeResumeMarker } from '../journal/stored-runs.ts';
import type { Runtime } from '../runtime.ts';
import type { RunState } from '../journal/run-state.ts';

/** How a run ended for the process that carried it out. */
export type RunOutcome =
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
  readonly trigger: RunTrigger;
  /** Who starts or resumes it, if known. */
  readonly by?: string;
  readonly stop: AbortSignal;
  readonly onEvent: RunEventListener;
  /** Called when a start begins to wait before a run exists, and when its reasons change. */
  readonly onWait?: (findings: readonly Finding[], remainingMs: number) => void;
  /** Called with the findings of the first look, before a run exists, and with those that refuse its plan. */
  readonly onFindings: (findings: readonly Finding[], snapshot: ClusterState) => void;
  /** Called with every look at the whole site during the run. */
  readonly onClusterState?: (snapshot: ClusterState) => void;
}

/** @throws DiskFullError, or a bug; the journal is right then too */
export async function executeRun(
  site: Runtime,
  options: RunOptions,
  journal: Journal,
  first: ClusterState,
  lock: ClusterLock,
  from: 'beginning' | 'pause' | 'middle' | 'cancelled',
): Promise<RunOutcome> {
  const over = new AbortController();
  const stop = new AbortController();
  // One listener for each machine that is waited for.
  setMaxListeners(0, stop.signal);
  const stopAsked = () => stop.abort();
  if (options.stop.aborted) stopAsked();
  options.stop.addEventListener('abort', stopAsked);
  let lostTo: string | undefined;
  options.onClusterState?.(first);
  const lookAgain = async (): Promise<ClusterState> => {
    const seen = await site.stages.nodes.discover(site, context.getClusterState());
    options.onClusterState?.(seen);
    return seen;
  };
  const context = createRunContext(site, journal, new HostRegistry(first.ownNode), stop.signal, first, lookAgain);
  const kept = keepClusterLockAlive(lock, site.ports.clock, over.signal, (holder) => {
    lostTo = holder;
    stop.abort();
  });
  try {
    if (from === 'cancelled') throw new CancelRequestedError('asked to cancel it');
    await runAllStages(context, from === 'pause', (seen) => planAndAdmitRun(seen, context, options.trigger));
    await journal.record({ type: 'run.finished', ...(await buildRunFinishedEvent(context)) });
    await removeResumeMarker(site.ports.store);
    return { kind: 'finished', state: journal.state };
  } catch (error) {
    if (error instanceof AdmissionRefusedError) return await closeRefusedRun(error, context, options);
    return await handleInterruption(
      lostTo !== undefined && error instanceof ProcessStoppedError ? createLockLostPause(lostTo) : error,
      context,
      journal,
    );
  } finally {
    options.stop.removeEventListener('abort', stopAsked);
    over.abort();
    await kept;
  }
}

/** A paused run would keep the timer from starting next week, and there is nothing to resume. */
async function closeRefusedRun({ verdict }: AdmissionRefusedError, context: RunContext, options: RunOptions): Promise<RunOutcome> {
  const blockers = verdict.kind === 'held' ? [] : verdict.findings.filter(isBlockingFinding);
  if (blockers.length > 0) options.onFindings(blockers, context.getClusterState());
  const reason = verdict.kind === 'held' ? 'the cluster is on hold' : blockers.map(({ what }) => what).join('; ');
  const closed = await finishCancellation(context, reason);
  return closed.kind === 'abandoned' ? verdict : closed;
}

function createLockLostPause(holder: string): PauseError {
  return new PauseError('lock.lost', {
    what: 'another run took the cluster while this one went on',
    seen: `the lock is held by ${holder}`,
    next: 'wait until that run is over, then: proxroll resume',
  });
}

/** Journals why the run stopped, and undoes what can be undone during a pause. */
async function handleInterruption(error: unknown, context: RunContext, journal: Journal): Promise<RunOutcome> {
  const inFlight = [...context.state().steps.values()].find((step) => step.status === 'in-flight');
  if (error instanceof ProcessStoppedError && (await isOwnNodeRebooting(error.step, context)))
    return { kind: 'leaving', state: journal.state };
  if (error instanceof CancelRequestedError) return finishCancellation(context);
  const pause = convertErrorToPause(error, context);
  if (pause === undefined) throw error;
  await context.record({
    type: 'run.paused',
    code: pause.code,
    ...pause.reason,
    ...omitUndefined({
      step: inFlight?.step.id,
      by: pause.code === 'asked' ? await readControlRequester(context.runtime.ports.store) : undefined,
      votes: await context.runtime.stages.nodes.readVotes(context),
    }),
  });
  if (pause.code !== 'asked' && (await context.readControlRequest()) === 'stop') return finishCancellation(context);
  await clearControlRequest(context.runtime.ports.store);
  await executeRevertSteps(context.runtime.stages.nodes.planRevertStepsAtPause(context.state(), pause.code, context.stop.aborted), context);
  await removeResumeMarker(context.runtime.ports.store);
  return { kind: 'paused', state: journal.state };
}

/** The wish and the marker stay until all is undone, so that any later process goes on with it, also after a reboot. */
async function finishCancellation(context: RunContext, refusal?: string): Promise<RunOutcome> {
  try {
    await revertAndAbandonRun(context, refusal);
    return { kind: 'abandoned', state: context.state() };
  } catch (error) {
    if (!(error instanceof ProcessStoppedError)) throw error;
    const seen = `still in place: ${context.state().loans.map(formatUnrevertedChange).join('; ')}`;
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
async function isOwnNodeRebooting({ id, kind, node }: Step, context: RunContext): Promise<boolean> {
  const { run, steps, bootId } = context.state();
  const step = steps.get(id);
  if (kind !== 'reboot' || node !== context.hosts.own || step?.status !== 'in-flight') return false;
  // Another boot id: the reboot is over, and it started this process.
  if (step.remembered['bootId'] !== bootId) return false;
  try {
    const { stopping, ordered } = await runQueries(getLocalShell(context), {
      stopping: isShuttingDownQuery,
      ordered: unitStateQuery(`${rebootUnitName(run)}.timer`),
    });
    return !stopping.known || stopping.value || !ordered.known || ordered.value.kind !== 'absent';
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return true;
  }
}
