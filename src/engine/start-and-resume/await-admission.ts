/**
 * Checks whether a new run may start, and waits while temporary problems block it. No journal is written yet. Passing this check does not
 * allow any changes, because the check is repeated under the cluster lock once the plan exists.
 */
import {
  admitRun,
  triggerRequiresPlanApproval,
  type RunAdmissionRequest,
  type RunTrigger,
  type RunAdmissionVerdict,
} from '../../gates/admission/admission.ts';
import { isBlockingFinding, type Finding } from '../../model/run/finding.ts';
import type { ClusterHold } from '../../model/holds-and-freezes/holds-and-freezes.ts';
import { computePlanDigest } from '../../model/plan/plan-digest.ts';
import type { Plan } from '../../model/plan/plan.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { readApprovedPlan } from '../approval/approval.ts';
import type { RunOptions } from '../run-execution/execute-run.ts';
import { readClusterHoldForScheduledRun } from '../turn-permission/cluster-hold.ts';
import { clearControlRequest, readControlRequest } from '../requests/control-requests.ts';
import { isTransientError } from '../errors/transient-errors.ts';
import { buildFullPlan } from '../planning/build-plan.ts';
import { refreshPackageLists } from '../package-lists/refresh-package-lists.ts';
import { clearLastStartAttempt, saveLastStartAttempt } from '../stored-runs/last-start.ts';
import { generateRunId } from '../stored-runs/stored-runs.ts';
import { savePlanByDigest } from '../approval/saved-plans.ts';
import type { Runtime } from '../context/runtime.ts';
import { getConfiguredWindowStatus } from '../time-budget/time-left.ts';
import { getPollIntervalMs, createWaitContext, waitUntil, type PollResult } from '../waiting/wait.ts';
import { listRequestedAcceptances } from '../../gates/admission/acceptable-findings.ts';
import { isPartialPlan } from '../../model/plan/left-by-approval.ts';
import { getAppliedScheduleName } from '../../config/schedules.ts';
import type { CompletedListRefresh } from '../../model/run/list-refresh.ts';
import { selectRecentRefreshes } from '../package-lists/recent-refreshes.ts';
import type { NodeLimit } from '../../model/run/node-limit.ts';
import { limitRuntime } from '../context/node-limits.ts';
import { findUnapprovedNodeLimit, hasWorkDespiteLimit } from '../../gates/approval/approval-coverage.ts';

interface Observation {
  /** The id that the run gets if it begins. */
  readonly run: string;
  readonly cluster: ClusterState;
  readonly findings: readonly Finding[];
  readonly plan?: Plan;
  /** The refreshes from which that plan was made. */
  readonly refreshed?: readonly CompletedListRefresh[];
  readonly refreshFailures?: readonly Finding[];
}

export type RunStartDecision =
  /** The run may begin. If it must follow an approved or explicitly requested plan, `approved` is the digest of that plan. */
  | ({ readonly kind: 'begin'; readonly approved: string | undefined; readonly limits: readonly NodeLimit[] } & Observation)
  | ({ readonly kind: 'blocked' } & Observation)
  | { readonly kind: 'held'; readonly hold: ClusterHold }
  | { readonly kind: 'wait-cancelled' };

const cancelled: RunStartDecision = { kind: 'wait-cancelled' };

const pollMs = 10_000;
/** Each check uses about one CPU second on every node, so the interval grows to this limit during a long wait. */
const maxPollMs = 60_000;

/** If waiting has not helped, the timer leaves out the work that is blocked, and asks again for the rest. */
export async function waitUntilRunMayStart(runtime: Runtime, options: RunOptions): Promise<RunStartDecision> {
  const decision = await waitForAdmission(runtime, options);
  if (decision.kind !== 'blocked' || options.trigger.kind !== 'timer') return decision;
  const { run, cluster, plan, refreshFailures } = decision;
  const scope = { run, only: options.only, ...(plan === undefined ? {} : { refreshed: true as const }) };
  const limits = runtime.stages.nodes.decideLimits(cluster, runtime.config, scope, refreshFailures);
  if (limits.length > 0) return waitUntilRunMayStart(limitRuntime(runtime, limits), options);
  if (plan === undefined || !decision.findings.some(({ check }) => check === 'approval')) return decision;
  const unapproved = findUnapprovedNodeLimit(plan, runtime.config);
  if (unapproved === undefined) return decision;
  const reduced = await waitUntilRunMayStart(limitRuntime(runtime, [unapproved]), { ...options, refreshed: decision.refreshed ?? [] });
  const isInVain = reduced.kind === 'blocked' || (reduced.kind === 'begin' && !hasWorkDespiteLimit(plan, reduced.plan ?? plan));
  return isInVain ? decision : reduced;
}

async function waitForAdmission(runtime: Runtime, options: RunOptions): Promise<RunStartDecision> {
  const { store, clock } = runtime.ports;
  const { trigger } = options;
  const schedule = getAppliedScheduleName(runtime.config);
  const startedAtMs = clock.now();
  const startMs = clock.elapsed();
  let transientMs = startMs;
  let reported: string | undefined;
  const decide = (facts: Partial<RunAdmissionRequest>): RunAdmissionVerdict => {
    const nowMs = clock.elapsed();
    const wait = {
      elapsedMs: nowMs - startMs,
      sinceTransientMs: nowMs - transientMs,
      window: getConfiguredWindowStatus(runtime.config, clock.now()),
    };
    return admitRun({ trigger, config: runtime.config, wait, ...facts });
  };

  let observation = await observe(runtime, options);
  // An `--accept` id is recorded only if it matches a reported finding, and some findings appear only after the package lists are
  // refreshed. If an id has no match yet, the lists are therefore refreshed and the cluster is checked again.
  const { findings: initial } = observation;
  if (!initial.some(isBlockingFinding) && listRequestedAcceptances(trigger).some((id) => !initial.some((finding) => finding.id === id)))
    observation = await observeWithPlan(runtime, options, observation);
  const judge = async (): Promise<RunAdmissionVerdict> => {
    const verdict = decide({ findings: observation.findings });
    if (verdict.kind !== 'undecided' || !triggerRequiresPlanApproval(trigger, runtime.config)) return verdict;
    observation = await observeWithPlan(runtime, options, observation);
    return decide({ findings: observation.findings, plan: observation.plan, approval: await readApprovedPlan(store, schedule) });
  };
  const isCancelled = async () => options.stop.aborted || (await readControlRequest(store)) !== 'nothing';
  const poll = async (): Promise<PollResult<RunStartDecision>> => {
    if (reported !== undefined) {
      const early = decide({ hold: await readClusterHoldForScheduledRun(trigger, runtime) });
      if (early.kind === 'held') return { value: early };
      observation = await observeAgain(runtime, options, observation);
    }
    const verdict = await judge();
    if (trigger.kind === 'timer' && (await isCancelled())) return { value: cancelled };
    if (verdict.kind === 'blocked') return { value: { ...observation, kind: 'blocked', findings: verdict.findings } };
    if (verdict.kind !== 'wait')
      return {
        value: {
          ...observation,
          kind: 'begin',
          approved: getRequestedDigest(trigger, observation.plan),
          limits: runtime.config.nodeLimits ?? [],
        },
      };

    if (verdict.isTransient) transientMs = clock.elapsed();
    const reasons = verdict.findings.map(({ headline }) => headline).join('; ');
    if (reasons !== reported) {
      reported = reasons;
      await saveLastStartAttempt(store, 'waiting', trigger, startedAtMs, verdict.findings, schedule);
      options.onWait?.(verdict.findings, verdict.remainingMs);
    }
    // A problem that was found during planning can only be rechecked by refreshing all package lists, so the interval is longer.
    const intervalMs =
      observation.plan === undefined
        ? getPollIntervalMs(clock.elapsed() - startMs, pollMs, maxPollMs)
        : Math.max(maxPollMs, Math.round((clock.elapsed() - startMs) / 3));
    return { waitingFor: reasons, afterMs: Math.min(verdict.remainingMs, intervalMs), onTimeout: () => cancelled };
  };
  // The admission gate sets the time limit. A pause request also cancels the wait, because no run exists yet that could be paused.
  const decision = await waitUntil(
    { purpose: 'optional', timeoutMs: Number.POSITIVE_INFINITY, pollMs, poll },
    createWaitContext(clock, { stop: options.stop, readControlRequest: async () => ((await isCancelled()) ? 'stop' : 'nothing') }),
  );
  if (decision.kind === 'held' || decision.kind === 'wait-cancelled') {
    await clearControlRequest(store);
    await clearLastStartAttempt(store, schedule);
  }
  return decision;
}

function getRequestedDigest(trigger: RunTrigger, plan: Plan | undefined): string | undefined {
  if (trigger.kind === 'operator') return trigger.plan;
  return plan === undefined ? undefined : computePlanDigest(plan);
}

async function observe(runtime: Runtime, { only, trigger }: RunOptions): Promise<Observation> {
  const { store, clock, random } = runtime.ports;
  const cluster = await runtime.stages.nodes.discover(runtime);
  const names = new Set(await store.list('runs'));
  const run = generateRunId(clock, random, (name) => names.has(name));
  const scope = { run, only, accepted: listRequestedAcceptances(trigger) };
  return { run, cluster, findings: runtime.stages.nodes.check(cluster, runtime.config, scope) };
}

/** Repeats the preflight checks. If a node fails to respond, for example during a backup, the previous blocking results are kept. */
async function observeAgain(runtime: Runtime, options: RunOptions, previous: Observation): Promise<Observation> {
  try {
    return await observe(runtime, options);
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return previous;
  }
}

/**
 * Repeats the checks with a fresh plan. The plan is saved, so that an operator can approve it by the digest shown in the refusal message.
 */
async function observeWithPlan(
  runtime: Runtime,
  { only, trigger, refreshed: byCommand = [] }: RunOptions,
  { run, cluster: stale }: Observation,
): Promise<Observation> {
  const recent = selectRecentRefreshes(byCommand, { nowMs: runtime.ports.clock.now(), clockChanges: [] });
  const { findings: refreshFailures, refreshed } = await refreshPackageLists(runtime, stale, only, { recent });
  const cluster = await runtime.stages.nodes.discover(runtime);
  const scope = { run, only, refreshed: true as const, accepted: listRequestedAcceptances(trigger) };
  const findings = [...runtime.stages.nodes.check(cluster, runtime.config, scope), ...refreshFailures];
  const plan = await buildFullPlan(runtime, cluster, only);
  // The web UI offers the newest full plan, and that of each schedule. A manual run's plan is not one, because it may use other options or another
  // configuration file. Nor is a plan that leaves out unapproved updates.
  const isFullPlan =
    trigger.kind === 'timer' &&
    (plan.schedule !== undefined ||
      (only.length === 0 && (runtime.config.spec?.scope.stages ?? runtime.config.spec?.scope.targets) === undefined));
  await savePlanByDigest(runtime.ports.store, plan, isFullPlan && !isPartialPlan(plan) ? findings : undefined);
  return { run, cluster, findings, plan, refreshed, refreshFailures };
}
