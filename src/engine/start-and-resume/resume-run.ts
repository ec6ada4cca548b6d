/** Continues a run that has a journal: waits for the cluster, takes its lock and journals the resumption. */
import { isDeepStrictEqual } from 'node:util';
import { mayIgnoreMaintenanceWindows } from '../../gates/admission/admission.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { PauseError, type PauseReason } from '../../model/run/pause.ts';
import { hasStepRole, type Step } from '../../model/plan/step.ts';
import { getNodeBootId, type ClusterState } from '../../model/cluster/cluster-state.ts';
import { executeRun, type RunOptions, type RunExecutionResult } from '../run-execution/execute-run.ts';
import { Journal, JournalDamagedError } from '../journal/journal.ts';
import { clearLastStartAttemptForRun } from '../stored-runs/last-start.ts';
import { acquireClusterLock, type ClusterLockAttemptResult } from '../locks/cluster-lock.ts';
import { deleteUsedApproval } from '../planning/plan-run.ts';
import { writeResumeMarker } from '../stored-runs/stored-runs.ts';
import type { Runtime, Stages } from '../context/runtime.ts';
import type { RunState, StepState } from '../journal/run-state.ts';
import { findStepHandler, minutesToMs } from '../waiting/step-timeouts-and-attempts.ts';
import { retryTransientErrors } from '../errors/retry.ts';
import { collectAcceptancesAtResume } from './acceptances.ts';
import { pauseWithoutClusterLock } from './pause-without-lock.ts';
import { createWaitContext } from '../waiting/wait.ts';
import { isAtOrAfter, type Timeline } from '../../model/time/age.ts';
import { readTimeline } from '../journal/timeline.ts';
import { listRunSettings } from '../run-spec/run-settings.ts';
import type { RollbackHandover } from '../../model/run/handover.ts';
import { formatRollbackCommand } from '../../model/run/rollback.ts';

import { runThenReleaseLock } from './release-run.ts';
import { moveRunToEnd } from '../stored-runs/run-order.ts';
import { findOfflineNodePause } from '../paused-runs/waiting-runs.ts';
import { endTurnsOfRemovedNodes } from '../paused-runs/removed-nodes.ts';
import { hasMissedStartDuringPause, readChangesDuringPause } from './other-runs.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';

/**
 * The journal is opened before the cluster is locked, so that the wait for the lock can be recorded. This is safe, because the lock on the
 * state directory already keeps other processes from writing the journal.
 *
 * @param mode - `begin` is for a rollback whose journal this process has just begun. A handover ends the run for its rollback.
 */
export async function resumeRun(
  runtime: Runtime,
  options: RunOptions,
  unfinished: RunState,
  mode: 'resume' | 'cancel' | 'begin' | RollbackHandover,
): Promise<RunExecutionResult> {
  const { store, clock } = runtime.ports;
  const journal = await Journal.open(store, clock, unfinished.run);
  if (mode === 'resume') assertKnownSteps(journal, runtime.stages);
  await moveRunToEnd(runtime.ports, unfinished.run);
  journal.listen(options.onEvent);
  await deleteUsedApproval(runtime, unfinished, options.trigger);
  let ready: { readonly first: ClusterState; readonly taken: ClusterLockAttemptResult };
  try {
    ready = await waitForClusterAndLock(runtime, options, journal, mode);
  } catch (error) {
    if (!(error instanceof PauseError)) throw error;
    return pauseWithoutClusterLock(error, journal, store);
  }
  const { first, taken } = ready;
  if (taken.kind === 'busy') return taken;
  return runThenReleaseLock(store, taken.lock, async () => {
    await writeResumeMarker(store, unfinished.run);
    await clearLastStartAttemptForRun(store, unfinished);
    if (mode === 'cancel') await releaseRemovedNodes(first, journal);
    if (mode === 'cancel' || mode === 'begin')
      return executeRun(runtime, options, journal, first, taken.lock, mode === 'cancel' ? 'cancelled' : 'beginning');
    const resumed = {
      type: 'run.resumed',
      node: first.ownNode,
      bootId: getNodeBootId(first, first.ownNode),
      version: runtime.version,
    } as const;
    if (mode !== 'resume') {
      await journal.record({ ...resumed, ...omitUndefined({ by: options.by }), handover: mode });
      await releaseRemovedNodes(first, journal);
      return executeRun(runtime, options, journal, first, taken.lock, 'middle');
    }
    const settings = listRunSettings(runtime);
    const startsIgnoringWindows = unfinished.ignoreWindows !== true && mayIgnoreMaintenanceWindows(options.trigger);
    const accepted = collectAcceptancesAtResume(runtime, options, unfinished, first);
    await journal.record({
      ...resumed,
      ...(isDeepStrictEqual(settings, unfinished.settings) ? {} : { settings }),
      ...(unfinished.phase === 'paused' || startsIgnoringWindows || accepted !== undefined ? omitUndefined({ by: options.by }) : {}),
      ...(startsIgnoringWindows ? { ignoreWindows: true } : {}),
      ...(options.trigger.kind === 'timer' ? { resumedByTimer: true, ...omitUndefined({ dueAtMs: options.trigger.dueAtMs }) } : {}),
      ...omitUndefined({ accepted }),
      ...(await readChangesDuringPause(store, unfinished)),
      ...(hasMissedStartDuringPause(unfinished, runtime) ? { hasMissedStart: true } : {}),
    });
    await releaseRemovedNodes(first, journal);
    return executeRun(
      runtime,
      options,
      journal,
      first,
      taken.lock,
      isFreshFromPause(unfinished, readTimeline(journal)) ? 'pause' : 'middle',
    );
  });
}

function releaseRemovedNodes(cluster: ClusterState, journal: Journal): Promise<void> {
  return endTurnsOfRemovedNodes(cluster, { state: () => journal.state, record: (event) => journal.record(event) });
}

function formatRetryCommand(mode: 'resume' | 'cancel' | 'begin' | RollbackHandover): RichText {
  if (typeof mode === 'object') return formatRollbackCommand(mode.request);
  return mode === 'cancel' ? cmd`proxroll cancel` : cmd`proxroll resume`;
}

function isPreparationStep(step: Step): boolean {
  return hasStepRole(step, 'refresh', 'download') || step.kind === 'balancer-off';
}

/**
 * Returns true if the run is paused, or has done only preparation steps since its last pause. In both cases the next process plans again.
 */
function isFreshFromPause({ phase, pauses, steps }: RunState, timeline: Timeline): boolean {
  if (phase === 'paused') return true;
  const resumedAtMs = pauses.at(-1)?.endedAtMs;
  if (resumedAtMs === undefined) return false;
  const hasRunSince = (stepState: StepState): boolean =>
    stepState.status !== 'waiting' &&
    isAtOrAfter(timeline, stepState.status === 'done' ? stepState.endedAtMs : stepState.startedAtMs, resumedAtMs);
  return ![...steps.values()].some((stepState) => !isPreparationStep(stepState.step) && hasRunSince(stepState));
}

/**
 * Refuses a journal in which a newer release has planned steps that this release does not know.
 *
 * @throws JournalDamagedError
 */
function assertKnownSteps({ state }: Journal, stages: Stages): void {
  const unknownStep = [...state.steps.values()].find(({ step }) => findStepHandler(step, stages) === undefined);
  if (unknownStep === undefined) return;
  throw new JournalDamagedError(
    state.run,
    `the run includes step ${unknownStep.step.id}, but this release of proxroll does not support ${unknownStep.step.kind} steps; resume it with release ${state.version}, or cancel it there`,
    state,
  );
}

/**
 * Waits until the cluster is reachable and its lock is acquired, so that a run can resume. The timeout allows for a node to reboot and
 * rejoin.
 *
 * @throws PauseError if the cluster or the lock is still unavailable at the timeout, or if the run has to wait for another window.
 */
async function waitForClusterAndLock(
  runtime: Runtime,
  { stop, trigger }: RunOptions,
  journal: Journal,
  mode: 'resume' | 'cancel' | 'begin' | RollbackHandover,
): Promise<{ readonly first: ClusterState; readonly taken: ClusterLockAttemptResult }> {
  const retryCommand = formatRetryCommand(mode);
  const { deadlines } = runtime.config;
  const { node } = journal.state;
  const wait = {
    timeoutMs: minutesToMs(deadlines.reboot + deadlines.rejoin),
    stop,
    onLongWait: ({ headline, evidence, advice }: PauseReason) =>
      journal.record({ type: 'warned', subject: node, headline: `the run waits: ${headline} (${evidence})`, advice }),
  };
  const headline = `${node} cannot read the state of the cluster`;
  const initialState = await retryTransientErrors(
    { ...wait, headline, advice: rich`on ${node}: ${cmd`systemctl status pve-cluster`}; then: ${retryCommand}` },
    () => journal.timekeeper.observeCluster(() => runtime.stages.nodes.discover(runtime)),
    createWaitContext(runtime.ports.clock, { stop }),
  );
  const pause = trigger.kind === 'timer' && mode === 'resume' ? findOfflineNodePause(runtime, journal.state, initialState) : undefined;
  if (pause !== undefined) throw pause;
  const advice = rich`check ${cmd`pvecm status`} and bring the missing nodes back online, then: ${retryCommand}`;
  return { first: initialState, taken: await acquireClusterLock(runtime, initialState, journal.state, { ...wait, advice }) };
}
