/** Executes the remaining steps of a run until it ends or pauses. The caller must already hold the local lock and the cluster lock. */
import type { RunOverrides } from '../../model/run/run-overrides.ts';
import { setMaxListeners } from 'node:events';
import { runQueries } from '../../clients/core/query.ts';
import { isShuttingDownQuery, unitStateQuery } from '../../clients/linux/systemd/systemd.ts';
import { rebootUnitName } from '../../clients/linux/systemd/unit-names.ts';
import type { RunTrigger } from '../../gates/admission/admission.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { isBlockingFinding, type Finding } from '../../model/run/finding.ts';
import type { ClusterHold } from '../../model/holds-and-freezes/holds-and-freezes.ts';
import { PauseError, type Postponement } from '../../model/run/pause.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Step } from '../../model/plan/step.ts';
import { HostRegistry } from '../context/host-registry.ts';
import { formatUnrevertedChanges } from '../outcome/unreverted-changes.ts';
import { getLocalShell, createRunContext, type RunContext, type RunEventListener } from '../context/run-context.ts';
import {
  clearControlRequest,
  ProcessStoppedError,
  CancelRequestedError,
  readPauseOrCancelRequestUser,
} from '../requests/control-requests.ts';
import { isTransientError } from '../errors/transient-errors.ts';
import { concludeRun, runAllStages } from './run-stages.ts';
import { convertErrorToPause } from '../errors/failures.ts';
import type { Journal } from '../journal/journal.ts';
import { keepClusterLockAlive, type ClusterLock } from '../locks/cluster-lock.ts';
import { RunStartRefusedError, deleteOvertakenApproval, planAndAdmitRun } from '../planning/plan-run.ts';
import { endPostponedRun, endRunForRollback, revertAndAbandonRun } from '../cancel-and-postpone/abandon-run.ts';
import { executeRevertSteps, stopStartedGuests } from '../steps/revert-changes.ts';
import { removeResumeMarker } from '../stored-runs/stored-runs.ts';
import type { Runtime } from '../context/runtime.ts';
import type { RunState } from '../journal/run-state.ts';
import { runHooksAfterRun } from '../hooks/whole-run-hooks.ts';
import { endAllDisruptions, endDisruptionsOfEvacuatedGuests } from '../disruptions/disruptions.ts';
import { endSilences, keepSilencesAlive } from '../alertmanager/silences.ts';
import { findDrainedNode } from '../journal/drained-node.ts';
import { withUndrainAdvice } from '../requests/undrain-request.ts';
import { readTimeline } from '../journal/timeline.ts';
import type { CompletedListRefresh } from '../../model/run/list-refresh.ts';
import type { MissedStart } from '../../model/schedules/schedule-status.ts';
import { postponeIfHarmless } from '../cancel-and-postpone/postpone-run.ts';
import { endAtRetryCommand, withAdvice } from '../../model/run/retry-advice.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';
import { startWorkloadsInGuests } from '../health/start-workloads.ts';
import { hasMachineChanged, isStepOfKind } from '../turns/turn-progress.ts';
import { hasMachineUndoStarted, isMachineFinishedOrSkipped } from '../machines/turn-outcome.ts';

/** Describes how a run ended from the point of view of the process that executed it. */
export type RunExecutionResult = RunEnding & {
  /** The named schedule that was to start. */
  readonly schedule?: string;
};

type RunEnding =
  | { readonly kind: 'finished' | 'paused'; readonly state: RunState }
  /** The local node is shutting down for its reboot. The next process continues the run. */
  | { readonly kind: 'leaving'; readonly state: RunState }
  /** The run was cancelled or postponed, and its temporary changes were reverted as far as possible. */
  | { readonly kind: 'abandoned'; readonly state: RunState }
  | { readonly kind: 'blocked'; readonly findings: readonly Finding[] }
  | { readonly kind: 'busy'; readonly holder: string }
  /** The scheduled run was not started, because an administrator has put the cluster on hold. */
  | { readonly kind: 'held'; readonly hold: ClusterHold }
  /** The timer did not resume this paused run, because it needs an operator's decision; or the run is waiting for `proxroll undrain`. */
  | {
      readonly kind: 'needs-operator';
      readonly state: RunState;
      /** The schedules that wait for this run. If there are any, the run may also be waiting for its own window. */
      readonly heldUp?: readonly string[];
    }
  /** The timer has fired, but every start of a schedule has been dealt with already, or is skipped by the hold on `heldSchedule`. */
  | { readonly kind: 'not-due'; readonly heldSchedule?: string }
  /** A scheduled run was cancelled while it was still waiting for a blocking problem to clear. */
  | { readonly kind: 'wait-cancelled' };

export interface RunOptions {
  /** The nodes selected with `--node`; an empty list means all. It is ignored when a run is resumed. */
  readonly only: readonly string[];
  /** The stages selected with `--stage`. */
  readonly stages?: readonly string[];
  /** Set by `--reboot-only`. It is ignored when a run is resumed. */
  readonly rebootOnly?: true;
  /** They are ignored when a run is resumed. */
  readonly overrides?: RunOverrides;
  /** The targets from the command line. They are ignored when a run is resumed. */
  readonly targets?: readonly string[];
  /** The name given with `--schedule`. It is ignored when a run is resumed, and when the timer starts one. */
  readonly schedule?: string;
  /** Says whether the systemd timer or an operator starts the run. Timer runs must meet stricter conditions, which `admitRun` defines. */
  readonly trigger: RunTrigger;
  /** The user who starts or resumes the run, if known. */
  readonly by?: string;
  /** The unfinished run that this user wants to continue. No other run then begins or continues. */
  readonly run?: string;
  /** The reason that this user gave for a new run. */
  readonly reason?: string;
  /** Set if neither the timer nor a command of proxroll has started the service. */
  readonly isDirectStart?: true;
  /** The package lists that the command has refreshed before it started the service. */
  readonly refreshed?: readonly CompletedListRefresh[];
  readonly stop: AbortSignal;
  readonly onEvent: RunEventListener;
  /**
   * Called when the start of the run is delayed by temporary problems, such as a running backup, and again whenever those problems change.
   * `remainingMs` is the time left before the run gives up.
   */
  readonly onWait?: (findings: readonly Finding[], remainingMs: number) => void;
  /** Called with the results of the preflight checks. Called again with the blocking findings if the run is refused after planning. */
  readonly onFindings: (findings: readonly Finding[], cluster: ClusterState) => void;
  /** Called with the reason why a rollback is not possible, or why a target cannot be used. */
  readonly onRefusal?: (finding: Finding) => void;
  readonly onMissedStart?: (start: MissedStart) => void;
  /** Called with the run that a rollback has ended, before that rollback's first step. */
  readonly onReplaced?: (state: RunState) => Promise<void>;
  /** Called each time the run reads the cluster state. */
  readonly onClusterState?: (cluster: ClusterState) => void;
}

/**
 * Executes the run and journals how it ended.
 *
 * @throws DiskFullError, or any error caused by a bug. The journal is still consistent then.
 */
export async function executeRun(
  runtime: Runtime,
  options: RunOptions,
  journal: Journal,
  initialState: ClusterState,
  lock: ClusterLock,
  from: 'beginning' | 'pause' | 'middle' | 'cancelled',
): Promise<RunExecutionResult> {
  const done = new AbortController();
  const stop = new AbortController();
  // Every machine that the run waits for adds an abort listener, which would exceed the default listener limit of Node.js.
  setMaxListeners(0, stop.signal);
  const onStop = () => stop.abort();
  if (options.stop.aborted) onStop();
  options.stop.addEventListener('abort', onStop);
  let newLockHolder: string | undefined;
  options.onClusterState?.(initialState);
  const discover = async (): Promise<ClusterState> => {
    const cluster = await runtime.stages.nodes.discover(runtime, context.getClusterState());
    options.onClusterState?.(cluster);
    return cluster;
  };
  const context = createRunContext(runtime, journal, new HostRegistry(initialState.ownNode), stop.signal, initialState, discover);
  const keepAlive = keepClusterLockAlive(lock, runtime.ports.clock, done.signal, (holder) => {
    newLockHolder = holder;
    stop.abort();
  });
  const silenceRenewal = keepSilencesAlive(context, done.signal);
  try {
    if (from === 'cancelled') throw new CancelRequestedError('asked to cancel it');
    if (journal.state.handover !== undefined) {
      await endRunForRollback(journal.state.handover, context);
      return { kind: 'abandoned', state: journal.state };
    }
    if (journal.state.postponed !== undefined) return await finishPostponement(journal.state.postponed, context);
    if (from !== 'beginning') await runtime.stages.nodes.recordHaActivity(context);
    await runAllStages(context, from === 'pause', (cluster) => planAndAdmitRun(cluster, context, options.trigger));
    await runtime.stages.nodes.recordHaActivity(context, true);
    const result = await concludeRun(context);
    await acknowledgeLateCancellation(context);
    await journal.record({ type: 'run.finished', ...result });
    await deleteOvertakenApproval(runtime, journal.state);
    return { kind: 'finished', state: journal.state };
  } catch (error) {
    if (error instanceof RunStartRefusedError) return await closeRefusedRun(error, context, options);
    return await handleInterruption(
      newLockHolder !== undefined && error instanceof ProcessStoppedError ? createLockLostPause(newLockHolder) : error,
      context,
      journal,
    );
  } finally {
    options.stop.removeEventListener('abort', onStop);
    done.abort();
    await Promise.all([keepAlive, silenceRenewal]);
  }
}

async function acknowledgeLateCancellation(context: RunContext): Promise<void> {
  if ((await context.readControlRequest()) !== 'stop') return;
  const headline = 'the run was asked to cancel, but it ends as finished, because only work that a cancellation also completes was left';
  await context.record({ type: 'warned', subject: context.hosts.own, headline, advice: '' });
}

/**
 * Ends a run whose plan was refused. The run is not paused, because it has nothing to resume and a paused run would block the next
 * scheduled run.
 */
async function closeRefusedRun({ verdict }: RunStartRefusedError, context: RunContext, options: RunOptions): Promise<RunExecutionResult> {
  const blockers = verdict.kind === 'held' ? [] : verdict.findings.filter(isBlockingFinding);
  if (blockers.length > 0) options.onFindings(blockers, context.getClusterState());
  const reason = verdict.kind === 'held' ? 'the cluster is on hold' : blockers.map(({ headline }) => headline).join('; ');
  const closed = await finishCancellation(context, reason);
  return closed.kind === 'abandoned' ? verdict : closed;
}

function createLockLostPause(holder: string): PauseError {
  return new PauseError('lock.lost', {
    headline: 'this run lost the cluster lock to another run',
    evidence: `the lock is held by ${holder}`,
    advice: rich`wait until the other run has finished, then: ${cmd`proxroll resume`}`,
  });
}

export const completeCancellationAdvice = rich`to complete the cancellation, run: ${cmd`proxroll cancel`}`;

/** A run that is being cancelled cannot be resumed, but the problem that interrupted it may still need the repair that its pause advises. */
function getAdviceDuringCancellation({ code, reason }: PauseError, context: RunContext): RichText {
  if (context.stop.aborted) return completeCancellationAdvice;
  const needsRepair = code !== 'asked' && code !== 'window.closed';
  const advice = needsRepair ? endAtRetryCommand(reason.advice, cmd`proxroll status`) : cmd`proxroll status`;
  return rich`the run is being cancelled; afterwards: ${advice}`;
}

/** Records in the journal why the run stopped, and reverts the temporary changes that must not stay in place during a pause. */
async function handleInterruption(error: unknown, context: RunContext, journal: Journal): Promise<RunExecutionResult> {
  const inFlight = [...context.state().steps.values()].find((step) => step.status === 'in-flight');
  if (error instanceof ProcessStoppedError && error.step !== undefined && (await isOwnNodeRebooting(error.step, context)))
    return { kind: 'leaving', state: journal.state };
  if (error instanceof CancelRequestedError) return finishCancellation(context);
  const cause = convertErrorToPause(error, context);
  if (cause === undefined) throw error;
  const pause = await postponeIfHarmless(cause, context);
  if (!(pause instanceof PauseError))
    return finishPostponement(pause, context).catch((failure: unknown) => handleInterruption(failure, context, journal));
  const isCancelRequested = async (): Promise<boolean> => (await context.readControlRequest()) === 'stop';
  await context.runtime.stages.nodes.recordHaActivity(context);
  await context.record({
    type: 'run.paused',
    code: pause.code,
    ...((await isCancelRequested())
      ? withAdvice(pause.reason, getAdviceDuringCancellation(pause, context))
      : withUndrainAdvice(pause.reason, context.state())),
    ...omitUndefined({
      step: inFlight?.step.id,
      by: pause.code === 'asked' ? await readPauseOrCancelRequestUser(context.runtime.ports.store) : undefined,
      votes: await context.runtime.stages.nodes.readVotes(context),
    }),
  });
  await recordUnansweredPauseRequest(pause, context);
  if (!(await isCancelRequested())) await clearControlRequest(context.runtime.ports.store);
  else if (!context.stop.aborted) return finishCancellation(context);
  await executeRevertSteps(
    context.runtime.stages.nodes.planRevertStepsAtPause(context.state(), pause.code, context.stop.aborted, readTimeline(context)),
    context,
  );
  if (!context.stop.aborted) await startWorkloadsInGuests(context);
  await stopIdleStartedGuests(context);
  await endDisruptionsAtPause(context);
  // A cancellation may also have arrived meanwhile. A process that is being stopped leaves it, with the resume marker, to the next one.
  if (!(await isCancelRequested())) await removeResumeMarker(context.runtime.ports.store);
  else if (!context.stop.aborted) return finishCancellation(context);
  return { kind: 'paused', state: journal.state };
}

/** A container that the run has started and changed stays up during a pause, because it would look broken to a cancellation. */
async function stopIdleStartedGuests(context: RunContext): Promise<void> {
  const state = context.state();
  const isBusy = (machine: string): boolean =>
    hasMachineChanged(machine, state) ||
    hasMachineUndoStarted(machine, context) ||
    [...state.steps.values()].some(
      ({ step, status }) => step.machine === machine && status === 'in-flight' && isStepOfKind(step, 'snapshot', 'vzdump'),
    );
  try {
    await stopStartedGuests(({ machine }) => isMachineFinishedOrSkipped(machine, context) || !isBusy(machine), context);
  } catch (error) {
    // The change stays in the journal for the next process.
    if (!(error instanceof ProcessStoppedError)) throw error;
  }
}

/** A person's pause stops all schedules, even if a problem has paused the run before it read the request. */
async function recordUnansweredPauseRequest({ code }: PauseError, context: RunContext): Promise<void> {
  if (code === 'asked' || code === 'window.closed') return;
  const request = await context.readControlRequest();
  if (request !== 'pause' && request !== 'pause-between') return;
  const by = await readPauseOrCancelRequestUser(context.runtime.ports.store);
  await context.record({ type: 'pause.requested', ...omitUndefined({ by }) });
}

async function finishPostponement(postponed: Postponement, context: RunContext): Promise<RunExecutionResult> {
  await endPostponedRun(postponed, context);
  return { kind: 'abandoned', state: context.state() };
}

/**
 * Runs the pending "after" hooks and ends the Alertmanager silences when the run pauses. A process that is being stopped cannot wait for
 * hooks, so they then stay in the journal until the run is resumed or cancelled.
 */
async function endDisruptionsAtPause(context: RunContext): Promise<void> {
  try {
    if (findDrainedNode(context.state()) === undefined) await endAllDisruptions(context, 'paused');
    else await endDisruptionsOfEvacuatedGuests(context);
    await runHooksAfterRun('paused', context);
  } catch (error) {
    if (!(error instanceof ProcessStoppedError)) throw error;
    await endSilences(() => 'paused', context);
  }
}

/**
 * Reverts the run's temporary changes and ends the run. The cancel request and the resume marker stay on disk until this is complete, so
 * that a later process can finish an interrupted cancellation, even after a reboot.
 */
async function finishCancellation(context: RunContext, refusal?: string): Promise<RunExecutionResult> {
  try {
    await revertAndAbandonRun(context, refusal);
    return { kind: 'abandoned', state: context.state() };
  } catch (error) {
    if (!(error instanceof ProcessStoppedError)) throw error;
    const cluster = `still in place: ${formatUnrevertedChanges(context.state().temporaryChanges, context.state()).join('; ')}`;
    await context.record({
      type: 'run.paused',
      code: 'asked',
      headline: 'the cancellation was interrupted',
      evidence: cluster,
      advice: completeCancellationAdvice,
    });
    return { kind: 'paused', state: context.state() };
  }
}

/**
 * Returns true if the local node may be shutting down because this run is rebooting it. Only in that case does the run resume
 * automatically.
 */
async function isOwnNodeRebooting({ id, kind, machine }: Step, context: RunContext): Promise<boolean> {
  const { run, steps, bootId } = context.state();
  const step = steps.get(id);
  if (kind !== 'reboot' || machine !== context.hosts.own || step?.status !== 'in-flight') return false;
  // A different boot id means that the reboot is over and this process was started after it.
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
