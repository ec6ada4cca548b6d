/** One run from its beginning, or from where it is: whether it may start, under which locks, and what the journal says first. */
import { isDeepStrictEqual } from 'node:util';
import { lockHolderQuery } from '../../clients/proxmox/cluster/cluster-lock.ts';
import { tryQuery } from '../../clients/core/query.ts';
import { listChangedSettings } from '../../config/format.ts';
import { admitRun } from '../../gates/admission.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { Finding } from '../../model/run/finding.ts';
import { PauseError, type PauseReason } from '../../model/run/pause.ts';
import { getShortStepKind } from '../../model/plan/step.ts';
import { getNodeBootId, type ClusterState } from '../../model/cluster/cluster-state.ts';
import type { StateStore } from '../../ports/store.ts';
import { waitForAdmission } from '../safety/await-admission.ts';
import { executeRun, type RunOptions, type RunOutcome } from './execute-run.ts';
import { readClusterHoldIfTimer } from '../safety/cluster-hold.ts';
import { readCancelRequest, clearControlRequest, readControlRequest } from './control-requests.ts';
import { Journal, JournalDamagedError } from '../journal/journal.ts';
import { clearLastStartAttempt, saveLastStartAttempt } from './last-start.ts';
import { formatLockHolder, acquireClusterLock, type ClusterLock, type LockAttemptResult } from './cluster-lock.ts';
import { deleteUsedApproval } from '../planning/plan-run.ts';
import {
  removeStaleResumeMarker,
  findUnfinishedRun,
  deleteOldRuns,
  writeResumeMarker,
  removeResumeMarker,
} from '../journal/stored-runs.ts';
import { abortQueriesAfterStop } from '../steps/unresponsive-hosts.ts';
import { restrictToStages, withRebootOnly, type Runtime, type Stages } from '../runtime.ts';
import type { RunState, StepState } from '../journal/run-state.ts';
import { findStepHandler, minutesToMs } from '../steps/step-limits.ts';
import { retryTransientErrors } from '../steps/waiting.ts';

/**
 * Starts a run, or resumes the unfinished one.
 * @returns how it ended; after `paused` the journal says at which step and why
 * @throws JournalDamagedError, DiskFullError, or a bug; the journal is right then too
 */
export async function startOrResumeRun(given: Runtime, options: RunOptions): Promise<RunOutcome> {
  const { ports } = given;
  const site: Runtime = { ...given, ports: { ...ports, shell: abortQueriesAfterStop(ports.shell, options.stop, ports.clock) } };
  const local = await site.ports.store.lock('run');
  if (local === 'busy') return { kind: 'busy', holder: 'another proxroll on this node' };
  try {
    const startedAtMs = ports.clock.now();
    const outcome = await startOrResumeLocked(site, options);
    if (outcome.kind === 'blocked' || outcome.kind === 'busy') {
      const findings = outcome.kind === 'blocked' ? outcome.findings : [createBusyFinding(outcome.holder)];
      await saveLastStartAttempt(ports.store, 'refused', options.trigger, startedAtMs, findings);
    }
    return outcome;
  } finally {
    await local.release();
  }
}

async function startOrResumeLocked(site: Runtime, options: RunOptions): Promise<RunOutcome> {
  const { store } = site.ports;
  const { trigger } = options;
  const hold = await readClusterHoldIfTimer(trigger, site);
  const unfinished = await findUnfinishedRun(store);
  const run = unfinished === undefined ? undefined : { ...unfinished, cancelling: await readCancelRequest(store) };
  const verdict = admitRun({ trigger, config: site.config, hold, run });
  if (verdict.kind === 'held') return verdict;
  if (verdict.kind === 'needs-operator' && unfinished !== undefined) return { kind: 'needs-operator', state: unfinished };
  if (unfinished !== undefined && (await isCancelled(store, unfinished))) return resumeRun(site, options, unfinished, true);
  const ended = await removeStaleResumeMarker(store);
  if (ended !== undefined) return { kind: ended.phase === 'paused' ? 'paused' : 'finished', state: ended };
  return unfinished === undefined ? beginRun(site, options) : resumeRun(withOriginalOptions(site, unfinished), options, unfinished, false);
}

function createBusyFinding(holder: string): Finding {
  const next = 'wait for the end of that run, then start again';
  return { check: 'lock', severity: 'blocker', subject: 'cluster', what: `${holder} holds the cluster`, seen: '', next };
}

/** After `stop` an interrupted run ends its step first. */
async function isCancelled(store: StateStore, { phase }: RunState): Promise<boolean> {
  const wish = await readControlRequest(store);
  return wish === 'cancel' || (wish === 'stop' && phase === 'paused');
}

/** What a person asked for at the beginning holds for the whole run, whatever this process was started with. */
function withOriginalOptions(site: Runtime, { rebootOnly: reboots, stages }: RunState): Runtime {
  const rounds = reboots === 'all' ? withRebootOnly(site) : site;
  return stages === undefined || site.onlyStages !== undefined ? rounds : restrictToStages(rounds, stages);
}

async function beginRun(site: Runtime, options: RunOptions): Promise<RunOutcome> {
  const { store, clock, shell } = site.ports;
  const decision = await waitForAdmission(site, options);
  if (decision.kind === 'held' || decision.kind === 'wait-cancelled') return decision;
  const { run, snapshot: first, findings } = decision;
  if (decision.kind === 'blocked') {
    // Another node may have started a run meanwhile: then its work causes these findings, and it is the one to name.
    const wasFree = first.lock.known && first.lock.value === 'free';
    const rival = await tryQuery({ shell, host: { name: first.ownNode, own: true } }, lockHolderQuery);
    if (wasFree && rival.known && rival.value !== 'free') return { kind: 'busy', holder: formatLockHolder(rival.value) };
  }
  options.onFindings(findings, first);
  if (decision.kind === 'blocked') return { kind: 'blocked', findings };
  const taken = await acquireLockForNewRun(site, options.stop, first, run);
  if (taken.kind === 'blocked') options.onFindings(taken.findings, first);
  if (taken.kind !== 'taken') return taken;
  return runThenReleaseLock(taken.lock, async () => {
    const began = {
      type: 'run.began' as const,
      run,
      node: first.ownNode,
      bootId: getNodeBootId(first, first.ownNode),
      version: site.version,
      cluster: first.membership.kind === 'cluster' ? first.membership.name : first.ownNode,
      only: options.only,
      ...omitUndefined({ stages: site.onlyStages, approved: decision.approved, by: options.by }),
      ...(options.trigger.kind === 'timer' ? { trigger: 'timer' as const } : {}),
      ...(site.config.upgrade === 'none' ? { rebootOnly: site.config.reboot === 'always' ? ('all' as const) : ('due' as const) } : {}),
      findings,
      settings: listChangedSettings(site.config),
    };
    const journal = await Journal.begin(store, clock, began);
    journal.listen(options.onEvent);
    options.onEvent({ v: 1, seq: 0, at: clock.now(), event: began }, journal.state);
    await clearControlRequest(store);
    await writeResumeMarker(store, run);
    await clearLastStartAttempt(store);
    await deleteOldRuns(store, { keep: site.config.keep_runs, beforeMs: clock.now() - site.config.keep_days * 86_400_000 });
    return executeRun(site, options, journal, first, taken.lock, 'beginning');
  });
}

/** The journal is opened before the cluster is locked, so that it can tell of the waiting; the lock on the state folder protects it. */
async function resumeRun(site: Runtime, options: RunOptions, unfinished: RunState, toCancel: boolean): Promise<RunOutcome> {
  const { store, clock } = site.ports;
  const journal = await Journal.open(store, clock, unfinished.run);
  if (!toCancel) assertKnownSteps(journal, site.stages);
  journal.listen(options.onEvent);
  await deleteUsedApproval(site, unfinished, options.trigger);
  // A person who resumes a paused run takes back `pause`. An interrupted run has not read yet what it was asked for.
  if (unfinished.phase === 'paused' && !toCancel) await clearControlRequest(store);
  let ready: { readonly first: ClusterState; readonly taken: LockAttemptResult };
  try {
    ready = await waitForClusterAndLock(site, options.stop, journal, toCancel ? 'proxroll cancel' : 'proxroll resume');
  } catch (error) {
    if (!(error instanceof PauseError)) throw error;
    await journal.record({ type: 'run.paused', code: error.code, ...error.reason });
    if (toCancel) await clearControlRequest(store);
    await removeResumeMarker(store);
    return { kind: 'paused', state: journal.state };
  }
  const { first, taken } = ready;
  if (taken.kind === 'busy') return taken;
  return runThenReleaseLock(taken.lock, async () => {
    await writeResumeMarker(store, unfinished.run);
    await clearLastStartAttempt(store);
    if (toCancel) return executeRun(site, options, journal, first, taken.lock, 'cancelled');
    const settings = listChangedSettings(site.config);
    await journal.record({
      type: 'run.resumed',
      node: first.ownNode,
      bootId: getNodeBootId(first, first.ownNode),
      version: site.version,
      ...(isDeepStrictEqual(settings, unfinished.settings) ? {} : { settings }),
      ...(unfinished.phase === 'paused' ? omitUndefined({ by: options.by }) : {}),
    });
    return executeRun(site, options, journal, first, taken.lock, isFreshFromPause(unfinished) ? 'pause' : 'middle');
  });
}

const preparationSteps = new Set(['refresh', 'fetch', 'balancer-off']);

/** Also if a process was killed when it had done nothing but preparations since the pause: the next one plans anew. */
function isFreshFromPause({ phase, pauses, steps }: RunState): boolean {
  if (phase === 'paused') return true;
  const resumedAtMs = pauses.at(-1)?.endedAtMs;
  if (resumedAtMs === undefined) return false;
  const lastAtMs = (known: StepState) => (known.status === 'done' ? known.endedAtMs : known.status === 'in-flight' ? known.startedAtMs : 0);
  return ![...steps.values()].some((known) => !preparationSteps.has(getShortStepKind(known.step.kind)) && lastAtMs(known) >= resumedAtMs);
}

/**
 * Releases the lock, except before the reboot of the own node: no other run may start until it is back. Nor after an error: what was ordered last may
 * still happen, such as a reboot whose answer was lost. Then the lock expires by itself.
 */
async function runThenReleaseLock(lock: ClusterLock, work: () => Promise<RunOutcome>): Promise<RunOutcome> {
  const outcome = await work();
  if (outcome.kind !== 'leaving') await lock.release();
  return outcome;
}

/** A later release may have planned steps that this one does not know. @throws JournalDamagedError */
function assertKnownSteps({ state }: Journal, stages: Stages): void {
  const strange = [...state.steps.values()].find(({ step }) => findStepHandler(step, stages) === undefined);
  if (strange === undefined) return;
  throw new JournalDamagedError(
    state.run,
    `it plans ${strange.step.id}, and this proxroll knows no step ${strange.step.kind}; resume it with release ${state.version}, or cancel it there`,
    state,
  );
}

/** For a new run, after a look that found quorum. @returns the lock, or why nothing is started */
async function acquireLockForNewRun(
  site: Runtime,
  stop: AbortSignal,
  first: ClusterState,
  run: string,
): Promise<LockAttemptResult | { readonly kind: 'blocked'; readonly findings: readonly Finding[] }> {
  try {
    const next = 'pvecm status; when the cluster has quorum, start again';
    return await acquireClusterLock(site, first, run, { timeoutMs: 60_000, stop, next, onLongWait: () => Promise.resolve() });
  } catch (error) {
    if (!(error instanceof PauseError)) throw error;
    return { kind: 'blocked', findings: [{ check: 'quorum', severity: 'blocker', subject: 'cluster', ...error.reason }] };
  }
}

/** For a run that is resumed: waits as long as a node may take to come back, and says so in the journal. @throws PauseError after that time */
async function waitForClusterAndLock(
  site: Runtime,
  stop: AbortSignal,
  journal: Journal,
  again: 'proxroll resume' | 'proxroll cancel',
): Promise<{ readonly first: ClusterState; readonly taken: LockAttemptResult }> {
  const { deadlines } = site.config;
  const { node, run } = journal.state;
  const wait = {
    clock: site.ports.clock,
    timeoutMs: minutesToMs(deadlines.reboot + deadlines.rejoin),
    stop,
    onLongWait: ({ what, seen, next }: PauseReason) =>
      journal.record({ type: 'warned', subject: node, what: `the run waits: ${what} (${seen})`, next }),
  };
  const what = `${node} cannot read the state of the cluster`;
  const first = await retryTransientErrors({ ...wait, what, next: `on ${node}: systemctl status pve-cluster; then: ${again}` }, () =>
    site.stages.nodes.discover(site),
  );
  const next = `pvecm status; bring the missing nodes back, then: ${again}`;
  return { first, taken: await acquireClusterLock(site, first, run, { ...wait, next }) };
}
