/** Starts or resumes a run: checks whether the run is allowed, takes the locks and writes the first journal entry. */
import { isDeepStrictEqual } from 'node:util';
import { clusterLockHolderQuery } from '../../clients/proxmox/cluster/cluster-lock.ts';
import { tryQuery } from '../../clients/core/query.ts';
import { listProtectedGuests } from '../../config/selector-problems.ts';
import { admitRun, mayIgnoreMaintenanceWindows } from '../../gates/admission.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { Finding } from '../../model/run/finding.ts';
import { PauseError, type PauseReason } from '../../model/run/pause.ts';
import { getStepKindWithoutStage } from '../../model/plan/step.ts';
import { getNodeBootId, type ClusterState } from '../../model/cluster/cluster-state.ts';
import type { StateStore } from '../../ports/store.ts';
import { waitUntilRunMayStart } from '../safety/await-admission.ts';
import { executeRun, type RunOptions, type RunExecutionResult } from './execute-run.ts';
import { readClusterHoldForScheduledRun } from '../safety/cluster-hold.ts';
import { readCancelRequest, clearControlRequest, readControlRequest } from './control-requests.ts';
import { findCounterAheadOfClock } from '../journal/counter.ts';
import { Journal, JournalDamagedError } from '../journal/journal.ts';
import { clearLastStartAttemptForRun, saveLastStartAttempt } from './last-start.ts';
import {
  formatLockHolder,
  acquireClusterLock,
  releaseLeftoverClusterLock,
  type ClusterLock,
  type ClusterLockAttemptResult,
} from './cluster-lock.ts';
import { deleteUsedApproval } from '../planning/plan-run.ts';
import {
  removeStaleResumeMarker,
  findUnfinishedRun,
  deleteOldRuns,
  writeResumeMarker,
  removeResumeMarker,
} from '../journal/stored-runs.ts';
import { wrapShellToAbortQueriesOnStop } from '../steps/unresponsive-hosts.ts';
import {
  createDrainRuntime,
  createRollbackRuntime,
  restrictRuntimeToStages,
  createRebootOnlyRuntime,
  withoutMaintenanceWindows,
  type Runtime,
  type Stages,
  withRebootsOfNamedNodes,
} from '../runtime.ts';
import type { RunState, StepState } from '../journal/run-state.ts';
import { findStepHandler, minutesToMs } from '../steps/step-limits.ts';
import { retryTransientErrors } from '../steps/retry.ts';
import { collectAcceptancesAtResume, collectAcceptancesAtStart } from '../safety/acceptances.ts';
import { findDrainedNode } from '../journal/drained-node.ts';
import { readAndClearUndrainRequest } from './undrain-request.ts';
import { pauseWithoutClusterLock } from './pause-without-lock.ts';
import { releaseLockOfEndedDrain } from './lost-drain.ts';
import { createWaitContext } from '../steps/wait.ts';
import { isAtOrAfter, type Timeline } from '../../model/time/age.ts';
import { readTimeline } from '../journal/timeline.ts';
import { prepareRollback } from './begin-rollback.ts';
import { listRunSettings } from './run-settings.ts';
import { admitHandover, beginRunAfterHandover, completeInterruptedHandover } from './take-over.ts';
import type { RollbackHandover } from '../../model/run/handover.ts';
import { formatRollbackCommand, type RollbackRequest } from '../../model/run/rollback.ts';
import { withKernelPolicy } from '../planning/kernel-policy.ts';
import { applyTargets, limitRuntimeToTargets } from '../targets/limit-runtime.ts';
import { readApprovedTargets } from '../planning/approval.ts';

/** Names the lock holder in a `busy` outcome when another process on this node has locked the state directory. */
export const localLockHolderDescription = 'another proxroll process on this node';

const briefLockWait = { timeoutMs: 60_000, onLongWait: () => Promise.resolve() };

/**
 * Starts a new run, or resumes the unfinished one if there is one.
 *
 * @throws JournalDamagedError, DiskFullError, or any error caused by a bug. The journal is still consistent then.
 */
export async function startOrResumeRun(baseRuntime: Runtime, options: RunOptions): Promise<RunExecutionResult> {
  const { ports } = baseRuntime;
  const runtime: Runtime = {
    ...baseRuntime,
    ports: { ...ports, shell: wrapShellToAbortQueriesOnStop(ports.shell, options.stop, ports.clock) },
  };
  const localLock = await runtime.ports.store.lock('run');
  if (localLock === 'busy') return { kind: 'busy', holder: localLockHolderDescription };
  try {
    const startedAtMs = ports.clock.now();
    const outcome = await startOrResumeLocked(runtime, options);
    if (outcome.kind === 'blocked' || outcome.kind === 'busy') {
      const findings = outcome.kind === 'blocked' ? outcome.findings : [createBusyFinding(outcome.holder)];
      await saveLastStartAttempt(ports.store, 'refused', options.trigger, startedAtMs, findings);
    }
    return outcome;
  } finally {
    await localLock.release();
  }
}

async function startOrResumeLocked(runtime: Runtime, options: RunOptions): Promise<RunExecutionResult> {
  const { store } = runtime.ports;
  const undrain = await readAndClearUndrainRequest(store);
  const trigger = options.trigger.kind === 'operator' ? { ...options.trigger, ...omitUndefined({ undrain }) } : options.trigger;
  const hold = await readClusterHoldForScheduledRun(trigger, runtime);
  const unfinished = (await findUnfinishedRun(store)) ?? (await completeInterruptedHandover(runtime, options));
  const drainedNode = unfinished && findDrainedNode(unfinished)?.node;
  const run = unfinished === undefined ? undefined : { ...unfinished, drainedNode, cancelling: await readCancelRequest(store) };
  // A process that died while it was pausing has left the resume marker behind, which would start the service after every boot.
  if (run?.drainedNode !== undefined && run.cancelling === undefined) await removeStaleResumeMarker(store);
  const verdict = admitRun({ trigger, config: runtime.config, hold, run });
  if (verdict.kind === 'held') return verdict;
  if (verdict.kind === 'needs-operator' && unfinished !== undefined) return { kind: 'needs-operator', state: unfinished };
  if (unfinished !== undefined && (await isCancelled(store, unfinished))) {
    const outcome = await resumeRun(withManualNode(runtime, unfinished.manualNode), options, unfinished, 'cancel');
    return outcome.kind === 'abandoned' ? describeEndedRun(outcome.state) : outcome;
  }
  const rollback = trigger.kind === 'operator' ? trigger.rollback : undefined;
  const replacing = rollback?.replaces === unfinished?.run ? rollback : undefined;
  if (unfinished !== undefined && replacing !== undefined && unfinished.handover === undefined)
    return replaceRunWithRollback(runtime, options, replacing, unfinished);
  const ended = await removeStaleResumeMarker(store);
  // The marker may still name the run from which the unfinished rollback has taken over.
  if (ended !== undefined && ended.run === (unfinished ?? ended).run) {
    await releaseLeftoverClusterLock(runtime, ended);
    return describeEndedRun(ended);
  }
  if (unfinished?.handover !== undefined)
    return replacing === undefined
      ? handOverRun(runtime, options, unfinished, unfinished.handover)
      : replaceRunWithRollback(runtime, options, replacing, unfinished);
  const timed = mayIgnoreMaintenanceWindows(trigger, unfinished) ? withoutMaintenanceWindows(runtime) : runtime;
  const admitted = await withKernelPolicy(timed, trigger, unfinished);
  if (unfinished !== undefined) return resumeRun(withOriginalOptions(admitted, unfinished), options, unfinished, 'resume');
  // A request left over from an earlier run must not affect this run. Any later one is meant for it.
  await clearControlRequest(store);
  if (trigger.kind === 'timer') return beginPatchRun(admitted, options);
  // The drain run may have ended since `proxroll undrain` saw it, and that command must never start a run that patches the cluster.
  if (trigger.undrain !== undefined) return refuseUndrain(trigger.undrain);
  if (rollback !== undefined) return beginRollback(runtime, options, rollback);
  if (trigger.drain !== undefined) return beginRun(withManualNode(admitted, trigger.drain), { ...options, only: [trigger.drain] });
  return beginPatchRun(admitted, options);
}

async function beginPatchRun(runtime: Runtime, options: RunOptions): Promise<RunExecutionResult> {
  const approved = options.trigger.kind === 'timer' ? await readApprovedTargets(runtime.ports.store, runtime.config) : undefined;
  const targets = options.targets ?? approved ?? [];
  if (targets.length === 0) return beginRun(withRebootsOfNamedNodes(runtime, options.only), options);
  const limited = applyTargets(runtime, targets, options.only, await runtime.stages.nodes.discover(runtime));
  if (!('headline' in limited)) return beginRun(limited, { ...options, only: limited.targets.nodes });
  const advice = targets === approved ? 'this target is part of the approved plan; approve a new plan: proxroll approve' : limited.advice;
  return refuseStart({ check: 'config-names', severity: 'blocker', subject: 'cluster', ...limited, advice }, options);
}

async function beginRollback(runtime: Runtime, options: RunOptions, request: RollbackRequest): Promise<RunExecutionResult> {
  const prepared = await prepareRollback(runtime, request);
  return 'check' in prepared ? refuseStart(prepared, options) : beginRun(prepared, { ...options, only: [request.node] });
}

/** The unfinished run is only ended if the rollback is possible. */
async function replaceRunWithRollback(
  runtime: Runtime,
  options: RunOptions,
  request: RollbackRequest,
  unfinished: RunState,
): Promise<RunExecutionResult> {
  const handover = await admitHandover(runtime, options, request, unfinished);
  // A cancellation that has arrived meanwhile is meant for the rollback too.
  if (await isCancelled(runtime.ports.store, unfinished)) return resumeRun(runtime, options, unfinished, 'cancel');
  return 'kind' in handover ? handover : handOverRun(runtime, options, unfinished, handover);
}

async function handOverRun(
  runtime: Runtime,
  options: RunOptions,
  unfinished: RunState,
  handover: RollbackHandover,
): Promise<RunExecutionResult> {
  const outcome = await resumeRun(withoutMaintenanceWindows(runtime), options, unfinished, handover);
  if (!isHandedOver(outcome)) return outcome;
  const begun = await beginRunAfterHandover(runtime, options, outcome.state, handover);
  return resumeRun(withOriginalOptions(runtime, begun), options, begun, 'begin');
}

function isHandedOver(outcome: RunExecutionResult): outcome is Extract<RunExecutionResult, { kind: 'abandoned' }> {
  return outcome.kind === 'abandoned' && outcome.state.handedOver !== undefined;
}

function refuseStart(finding: Finding, options: RunOptions): RunExecutionResult {
  options.onRefusal?.(finding);
  return { kind: 'blocked', findings: [finding] };
}

/** Returns the outcome of a run that an earlier process had ended, or had begun to end. */
function describeEndedRun(state: RunState): RunExecutionResult {
  const { phase, refused, run } = state;
  if (refused === undefined) return { kind: phase === 'paused' || phase === 'abandoned' ? phase : 'finished', state };
  const advice = 'for the next steps, run: proxroll status';
  return {
    kind: 'blocked',
    findings: [{ check: 'lock', severity: 'blocker', subject: 'cluster', headline: `run ${run} was refused`, evidence: refused, advice }],
  };
}

function withManualNode(runtime: Runtime, node: string | undefined): Runtime {
  return node === undefined ? runtime : createDrainRuntime(runtime, node);
}

function refuseUndrain(node: string): RunExecutionResult {
  const advice = 'to see how the last run ended: proxroll status';
  return {
    kind: 'blocked',
    findings: [{ check: 'lock', severity: 'blocker', subject: node, headline: `${node} is not drained`, evidence: '', advice }],
  };
}

/** Returns the fields of the `run.began` event that mark a run which installs nothing. */
function describeRunKind({
  config: { manualNode, rollback, upgrade, reboot },
}: Runtime): Pick<RunState, 'manualNode' | 'rollback' | 'rebootOnly'> {
  if (rollback !== undefined) return { rollback };
  if (manualNode !== undefined) return { manualNode };
  return upgrade === 'none' ? { rebootOnly: reboot === 'always' ? 'all' : 'due' } : {};
}

function createBusyFinding(holder: string): Finding {
  const advice = 'wait until that run has finished, then try again';
  return {
    check: 'lock',
    severity: 'blocker',
    subject: 'cluster',
    headline: `the cluster lock is held by ${holder}`,
    evidence: '',
    advice,
  };
}

/**
 * Returns true if the run should be cancelled right away. An interrupted run with a `stop` request has to finish its current step first.
 */
async function isCancelled(store: StateStore, { phase }: RunState): Promise<boolean> {
  const request = await readControlRequest(store);
  return request === 'cancel' || (request === 'stop' && phase === 'paused');
}

/** Applies the options that the run was originally started with, which override the options of the process that resumes it. */
function withOriginalOptions(runtime: Runtime, { rebootOnly: reboots, only, stages, targets, manualNode, rollback }: RunState): Runtime {
  if (rollback !== undefined) return createRollbackRuntime(runtime, rollback);
  const adjusted =
    reboots === 'all' ? withRebootsOfNamedNodes(createRebootOnlyRuntime(runtime), only) : withManualNode(runtime, manualNode);
  if (targets !== undefined) return limitRuntimeToTargets(adjusted, targets);
  return stages === undefined || runtime.onlyStages !== undefined ? adjusted : restrictRuntimeToStages(adjusted, stages);
}

async function beginRun(runtime: Runtime, options: RunOptions): Promise<RunExecutionResult> {
  const { store, clock, shell } = runtime.ports;
  await releaseLockOfEndedDrain(runtime);
  const decision = await waitUntilRunMayStart(runtime, options);
  if (decision.kind === 'held' || decision.kind === 'wait-cancelled') return decision;
  const { run, cluster: initialState, findings } = decision;
  if (decision.kind === 'blocked') {
    // If another node has just started a run, that run is what made the checks fail, so the outcome is "busy" instead of "blocked".
    const wasFree = initialState.lock.known && initialState.lock.value === 'free';
    const currentHolder = await tryQuery({ shell, host: { name: initialState.ownNode, own: true } }, clusterLockHolderQuery);
    if (wasFree && currentHolder.known && currentHolder.value !== 'free')
      return { kind: 'busy', holder: formatLockHolder(currentHolder.value) };
  }
  options.onFindings(findings, initialState);
  if (decision.kind === 'blocked') return { kind: 'blocked', findings };
  const lockResult = await acquireLockForNewRun(runtime, options.stop, initialState, run);
  if (lockResult.kind === 'blocked') options.onFindings(lockResult.findings, initialState);
  if (lockResult.kind !== 'taken') return lockResult;
  return runThenReleaseLock(store, lockResult.lock, async () => {
    const protectedGuests = listProtectedGuests(runtime.config);
    const began = {
      type: 'run.began' as const,
      ...omitUndefined({ counter: await findCounterAheadOfClock(store, await store.list('plans'), clock.now()) }),
      run,
      node: initialState.ownNode,
      bootId: getNodeBootId(initialState, initialState.ownNode),
      version: runtime.version,
      cluster: initialState.membership.kind === 'cluster' ? initialState.membership.name : initialState.ownNode,
      only: options.only,
      ...omitUndefined({ stages: runtime.onlyStages, targets: runtime.targets, approved: decision.approved, by: options.by }),
      ...(options.trigger.kind === 'timer' ? { trigger: 'timer' as const } : {}),
      ...(mayIgnoreMaintenanceWindows(options.trigger) ? { ignoreWindows: true as const } : {}),
      ...describeRunKind(runtime),
      ...omitUndefined({ accepted: collectAcceptancesAtStart(runtime, options, findings) }),
      findings,
      settings: listRunSettings(runtime),
      ...(protectedGuests.length === 0 ? {} : { protectedGuests }),
    };
    const journal = await Journal.begin(store, clock, began);
    journal.listen(options.onEvent);
    options.onEvent({ v: 1, seq: 0, at: clock.now(), event: began }, journal.state);
    await writeResumeMarker(store, run);
    await clearLastStartAttemptForRun(store, journal.state);
    await deleteOldRuns(store, { keep: runtime.config.keep_runs, beforeMs: clock.now() - runtime.config.keep_days * 86_400_000 });
    const interruption = await markLockAsDrain(runtime, options.stop, journal, initialState);
    return interruption ?? executeRun(runtime, options, journal, initialState, lockResult.lock, 'beginning');
  });
}

/**
 * Names the drained node in the cluster lock, which keeps the lock from ever becoming stale. This comes after the first journal entry,
 * because a process that died before that entry would leave a lock that looks like a drain whose journal is lost.
 *
 * @returns The outcome if the run cannot go on.
 */
async function markLockAsDrain(
  runtime: Runtime,
  stop: AbortSignal,
  journal: Journal,
  cluster: ClusterState,
): Promise<RunExecutionResult | undefined> {
  if (journal.state.manualNode === undefined) return undefined;
  try {
    const advice = 'check the quorum with pvecm status, then: proxroll resume';
    const result = await acquireClusterLock(runtime, cluster, journal.state, { ...briefLockWait, stop, advice });
    return result.kind === 'busy' ? result : undefined;
  } catch (error) {
    if (!(error instanceof PauseError)) throw error;
    return pauseWithoutClusterLock(error, journal, runtime.ports.store);
  }
}

/**
 * The journal is opened before the cluster is locked, so that the wait for the lock can be recorded. This is safe, because the lock on the
 * state directory already keeps other processes from writing the journal.
 *
 * @param purpose - `begin` is for a rollback whose journal this process has just begun. A handover ends the run for its rollback.
 */
async function resumeRun(
  runtime: Runtime,
  options: RunOptions,
  unfinished: RunState,
  purpose: 'resume' | 'cancel' | 'begin' | RollbackHandover,
): Promise<RunExecutionResult> {
  const { store, clock } = runtime.ports;
  const journal = await Journal.open(store, clock, unfinished.run);
  if (purpose === 'resume') assertKnownSteps(journal, runtime.stages);
  journal.listen(options.onEvent);
  await deleteUsedApproval(runtime, unfinished, options.trigger);
  // Resuming a paused run clears the pause request. If the run was interrupted instead, the request is kept, because the run has not
  // handled it yet.
  if (unfinished.phase === 'paused' && purpose === 'resume') await clearControlRequest(store);
  let ready: { readonly first: ClusterState; readonly taken: ClusterLockAttemptResult };
  try {
    ready = await waitForClusterAndLock(runtime, options.stop, journal, formatRetryCommand(purpose));
  } catch (error) {
    if (!(error instanceof PauseError)) throw error;
    return pauseWithoutClusterLock(error, journal, store);
  }
  const { first, taken } = ready;
  if (taken.kind === 'busy') return taken;
  return runThenReleaseLock(store, taken.lock, async () => {
    await writeResumeMarker(store, unfinished.run);
    await clearLastStartAttemptForRun(store, unfinished);
    if (purpose === 'cancel' || purpose === 'begin')
      return executeRun(runtime, options, journal, first, taken.lock, purpose === 'cancel' ? 'cancelled' : 'beginning');
    const resumed = {
      type: 'run.resumed',
      node: first.ownNode,
      bootId: getNodeBootId(first, first.ownNode),
      version: runtime.version,
    } as const;
    if (purpose !== 'resume') {
      await journal.record({ ...resumed, ...omitUndefined({ by: options.by }), handover: purpose });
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
      ...(options.trigger.kind === 'timer' ? { resumedByTimer: true } : {}),
      ...omitUndefined({ accepted }),
    });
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

function formatRetryCommand(purpose: 'resume' | 'cancel' | 'begin' | RollbackHandover): string {
  if (typeof purpose === 'object') return formatRollbackCommand(purpose.request);
  return purpose === 'cancel' ? 'proxroll cancel' : 'proxroll resume';
}

const preparationSteps = new Set(['refresh', 'fetch', 'balancer-off']);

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
  return ![...steps.values()].some(
    (stepState) => !preparationSteps.has(getStepKindWithoutStage(stepState.step.kind)) && hasRunSince(stepState),
  );
}

/**
 * Runs `work` and then releases the cluster lock, with four exceptions:
 *
 * - If the local node is rebooting, the lock is kept so that no other run starts before the node is back.
 * - If a node is drained for manual maintenance, the lock is kept so that proxroll on other nodes starts nothing meanwhile.
 * - If a rollback takes over, the lock and the resume marker are kept for its run.
 * - If `work` throws, the lock is left to expire, because the last command (such as a reboot) may still take effect.
 */
async function runThenReleaseLock(
  store: StateStore,
  lock: ClusterLock,
  work: () => Promise<RunExecutionResult>,
): Promise<RunExecutionResult> {
  const outcome = await work();
  if (outcome.kind === 'leaving' || (outcome.kind === 'paused' && findDrainedNode(outcome.state) !== undefined)) return outcome;
  if (isHandedOver(outcome)) return outcome;
  await lock.release();
  // The marker of an ended run is removed last. If this process dies before the release, the marker makes the next one release the lock.
  if (outcome.kind !== 'paused') await removeResumeMarker(store);
  return outcome;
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

/** Takes the cluster lock for a new run. If that fails, it returns the reason as a blocking finding. */
async function acquireLockForNewRun(
  runtime: Runtime,
  stop: AbortSignal,
  initialState: ClusterState,
  run: string,
): Promise<ClusterLockAttemptResult | { readonly kind: 'blocked'; readonly findings: readonly Finding[] }> {
  try {
    const advice = 'check the quorum with pvecm status; once the cluster has quorum, start the run again';
    return await acquireClusterLock(runtime, initialState, { run }, { ...briefLockWait, stop, advice });
  } catch (error) {
    if (!(error instanceof PauseError)) throw error;
    return { kind: 'blocked', findings: [{ check: 'quorum', severity: 'blocker', subject: 'cluster', ...error.reason }] };
  }
}

/**
 * Waits until the cluster is reachable and its lock is acquired, so that a run can resume. The timeout allows for a node to reboot and
 * rejoin.
 *
 * @throws PauseError if the cluster or the lock is still unavailable at the timeout.
 */
async function waitForClusterAndLock(
  runtime: Runtime,
  stop: AbortSignal,
  journal: Journal,
  retryCommand: string,
): Promise<{ readonly first: ClusterState; readonly taken: ClusterLockAttemptResult }> {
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
    { ...wait, headline, advice: `on ${node}: systemctl status pve-cluster; then: ${retryCommand}` },
    () => journal.timekeeper.observeCluster(() => runtime.stages.nodes.discover(runtime)),
    createWaitContext(runtime.ports.clock, { stop }),
  );
  const advice = `check pvecm status and bring the missing nodes back online, then: ${retryCommand}`;
  return { first: initialState, taken: await acquireClusterLock(runtime, initialState, journal.state, { ...wait, advice }) };
}
