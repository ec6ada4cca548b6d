/** Begins a new run: waits for its admission, takes the cluster lock and writes the first journal entry. */
import { clusterLockHolderQuery } from '../../clients/proxmox/cluster/cluster-lock.ts';
import { tryQuery } from '../../clients/core/query.ts';
import { mayIgnoreMaintenanceWindows } from '../../gates/admission/admission.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { Finding } from '../../model/run/finding.ts';
import { PauseError } from '../../model/run/pause.ts';
import { getNodeBootId, type ClusterState } from '../../model/cluster/cluster-state.ts';
import { waitUntilRunMayStart } from './await-admission.ts';
import { executeRun, type RunOptions, type RunExecutionResult } from '../run-execution/execute-run.ts';
import type { Journal } from '../journal/journal.ts';
import { clearLastStartAttemptForRun } from '../stored-runs/last-start.ts';
import { formatLockHolder, acquireClusterLock, type ClusterLockAttemptResult } from '../locks/cluster-lock.ts';
import type { Runtime } from '../context/runtime.ts';
import { collectAcceptancesAtStart } from './acceptances.ts';
import { pauseWithoutClusterLock } from './pause-without-lock.ts';
import { releaseLockOfEndedDrain } from '../locks/orphaned-drain.ts';
import { listRunSettings } from '../run-spec/run-settings.ts';

import { runThenReleaseLock } from './release-run.ts';
import { beginJournal } from './begin-journal.ts';
import { pruneRuns } from '../records/prune-runs.ts';
import { toNodeLimitEvent } from '../context/node-limits.ts';
import { redactRunEvent } from '../../model/run/redact-event.ts';
import { getRunSpec } from '../../model/run/run-spec.ts';
import { toStoredPurpose, identifyRunGuests } from '../../model/run/purpose.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

const briefLockWait = { timeoutMs: 60_000, onLongWait: () => Promise.resolve() };

export async function beginRun(runtime: Runtime, options: RunOptions): Promise<RunExecutionResult> {
  const { store, clock, shell } = runtime.ports;
  await releaseLockOfEndedDrain(runtime);
  const decision = await waitUntilRunMayStart(runtime, options);
  if (decision.kind === 'held' || decision.kind === 'wait-cancelled') return decision;
  const { run, cluster: initialState, findings, refreshed = options.refreshed ?? [] } = decision;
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
    const { purpose, scope, schedule, overrides } = getRunSpec(runtime.config);
    const { only, stages, targets, completedMachines } = scope;
    const began = {
      run,
      node: initialState.ownNode,
      bootId: getNodeBootId(initialState, initialState.ownNode),
      cluster: initialState.membership.kind === 'cluster' ? initialState.membership.name : initialState.ownNode,
      only,
      ...omitUndefined({ stages, targets, schedule, overrides, completedMachines, approved: decision.approved, by: options.by }),
      ...omitUndefined({ reason: options.reason, isDirectStart: options.isDirectStart }),
      ...(refreshed.length === 0 ? {} : { refreshed }),
      ...(options.trigger.kind === 'timer' ? { trigger: 'timer' as const, ...omitUndefined({ dueAtMs: options.trigger.dueAtMs }) } : {}),
      ...(mayIgnoreMaintenanceWindows(options.trigger) ? { ignoreWindows: true as const } : {}),
      ...toStoredPurpose(purpose, runtime.config),
      ...omitUndefined({ accepted: collectAcceptancesAtStart(runtime, options, findings) }),
      findings,
      settings: listRunSettings(runtime),
    };
    const journal = await beginJournal(runtime, began, options.onEvent, identifyRunGuests(initialState, purpose));
    for (const limit of decision.limits) await journal.record(redactRunEvent(toNodeLimitEvent(limit), runtime.redact));
    await clearLastStartAttemptForRun(store, journal.state);
    await pruneRuns(runtime.ports, initialState, {
      keep: runtime.config.keep_runs,
      beforeMs: clock.now() - runtime.config.keep_days * 86_400_000,
    });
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
    const advice = rich`check the quorum with ${cmd`pvecm status`}, then: ${cmd`proxroll resume`}`;
    const result = await acquireClusterLock(runtime, cluster, journal.state, { ...briefLockWait, stop, advice });
    return result.kind === 'busy' ? result : undefined;
  } catch (error) {
    if (!(error instanceof PauseError)) throw error;
    return pauseWithoutClusterLock(error, journal, runtime.ports.store);
  }
}

/** Takes the cluster lock for a new run. If that fails, it returns the reason as a blocking finding. */
async function acquireLockForNewRun(
  runtime: Runtime,
  stop: AbortSignal,
  initialState: ClusterState,
  run: string,
): Promise<ClusterLockAttemptResult | { readonly kind: 'blocked'; readonly findings: readonly Finding[] }> {
  try {
    const advice = rich`check the quorum with ${cmd`pvecm status`}; once the cluster has quorum, start the run again`;
    return await acquireClusterLock(runtime, initialState, { run }, { ...briefLockWait, stop, advice });
  } catch (error) {
    if (!(error instanceof PauseError)) throw error;
    return { kind: 'blocked', findings: [{ check: 'quorum', severity: 'blocker', subject: 'cluster', ...error.reason }] };
  }
}
