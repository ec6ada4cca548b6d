/**
 * The admission gate: may this trigger run this plan now?
 *
 * The engine asks again each time it has learned more, and last under the cluster lock, with the plan that it will execute. Only `admit`
 * allows a change, and only a request with findings and a plan, or a run that was admitted earlier, can get that verdict.
 */
import type { Config } from '../config/schema.ts';
import { isBlockingFinding, type Finding } from '../model/run/finding.ts';
import type { ClusterHold } from '../model/cluster/hold.ts';
import { describePauseWaitsFor, type PauseCode } from '../model/run/pause.ts';
import { describePlanDifferences, differsInPackagesOnly, computePlanDigest, matchesPlan } from '../model/plan/plan-facts.ts';
import { isEmptyPlan, type Plan } from '../model/plan/plan.ts';
import type { MaintenanceWindowStatus } from '../model/time/maintenance-window.ts';

/**
 * Who starts or resumes the run. `operator` covers everything except the timer: the command line, the web UI, `systemctl start`, and the
 * boot unit that resumes an interrupted run. If it has a `plan`, only the plan with that digest may run.
 */
export type RunTrigger = { readonly kind: 'timer' } | { readonly kind: 'operator'; readonly plan?: string };

/** The part of an unfinished run's state that the gate needs. */
export interface UnfinishedRun {
  readonly phase: string;
  readonly paused?: { readonly code: PauseCode };
  readonly cancelling?: object | undefined;
  /** Missing if an operator began the run. */
  readonly trigger?: 'timer';
  /** The digest of the plan that the run was begun for. */
  readonly approved?: string;
  /** A plan is journaled only after it was admitted. */
  readonly plan?: Plan;
}

export interface StoredApproval {
  readonly digest: string;
  /** Missing if the approved plan is no longer kept. */
  readonly plan?: Plan;
}

/** How long a start has been waiting. */
export interface AdmissionWaitProgress {
  readonly elapsedMs: number;
  /** The time since transient work such as a backup was last seen, or since the start if there was none. */
  readonly sinceTransientMs: number;
  readonly window: MaintenanceWindowStatus;
}

export interface AdmissionRequest {
  readonly trigger: RunTrigger;
  readonly config: Pick<Config, 'timer' | 'moved_packages'> & { readonly deadlines: Pick<Config['deadlines'], 'drain'> };
  readonly hold?: ClusterHold | undefined;
  readonly run?: UnfinishedRun | undefined;
  /** The results of the checks. A closed maintenance window and another node's run are among them. */
  readonly findings?: readonly Finding[] | undefined;
  readonly plan?: Plan | undefined;
  readonly approval?: StoredApproval | undefined;
  /** The saved plan with the digest that the operator asked for. It is needed if that digest comes from an earlier release. */
  readonly requestedPlan?: Plan | undefined;
  /** Missing if the caller cannot wait. */
  readonly wait?: AdmissionWaitProgress | undefined;
}

export type AdmissionVerdict =
  | { readonly kind: 'admit' }
  /** Nothing blocks the run so far, but the findings or the plan are still missing. Until then, the run may only refresh package lists. */
  | { readonly kind: 'undecided' }
  | { readonly kind: 'wait'; readonly findings: readonly Finding[]; readonly isTransient: boolean; readonly remainingMs: number }
  | { readonly kind: 'held'; readonly hold: ClusterHold }
  | { readonly kind: 'needs-operator' }
  /** `findings` contains all findings, of which at least one is a blocker. */
  | { readonly kind: 'blocked'; readonly findings: readonly Finding[] }
  /** The operator asked for the plan with this digest, but the current plan is different. */
  | { readonly kind: 'plan-changed'; readonly requested: string };

/**
 * The timer waits this long for any blocker to clear, because the HA master may be changing or a guest's lock may briefly outlast its
 * backup.
 */
const gracePeriodMs = 120_000;
const minuteMs = 60_000;

export function admitRun(request: AdmissionRequest): AdmissionVerdict {
  const { trigger, config, hold, run, findings, plan, approval, requestedPlan } = request;
  if (trigger.kind === 'timer') {
    if (hold !== undefined) return { kind: 'held', hold };
    if (run !== undefined && needsOperator(run)) return { kind: 'needs-operator' };
  }
  // A run that was admitted earlier checks the maintenance window and the blockers itself, before each machine.
  if (run?.plan !== undefined) return { kind: 'admit' };
  if (findings === undefined) return { kind: 'undecided' };

  const origin = getOriginalTrigger(trigger, run);
  const obstacle = judgeFindings(origin, findings, request);
  if (obstacle !== undefined) return obstacle;
  if (plan === undefined) return { kind: 'undecided' };

  if (origin.kind === 'operator' && origin.plan !== undefined && !matchesPlan({ digest: origin.plan, plan: requestedPlan }, plan))
    return { kind: 'plan-changed', requested: origin.plan };
  if (requiresApproval(origin, config) && !isEmptyPlan(plan) && !isPlanApproved(plan, approval, config))
    return { kind: 'blocked', findings: [...findings, createApprovalFinding(plan, approval)] };
  return { kind: 'admit' };
}

/** Whoever began a run decides which plan it may execute, no matter who resumes it. */
export function getOriginalTrigger(trigger: RunTrigger, run: UnfinishedRun | undefined): RunTrigger {
  if (run === undefined) return trigger;
  if (run.trigger === 'timer') return { kind: 'timer' };
  return run.approved === undefined ? { kind: 'operator' } : { kind: 'operator', plan: run.approved };
}

export function requiresApproval(origin: RunTrigger, config: Pick<Config, 'timer'>): boolean {
  return origin.kind === 'timer' && config.timer !== 'any-plan';
}

/** Returns true if the timer must not resume this run because it needs a decision from the operator. */
export function needsOperator({ phase, paused, cancelling }: UnfinishedRun): boolean {
  return phase === 'paused' && cancelling === undefined && (paused === undefined || describePauseWaitsFor(paused.code) === 'you');
}

export function isPlanApproved(plan: Plan, approval: StoredApproval | undefined, config: Pick<Config, 'moved_packages'>): boolean {
  if (approval === undefined) return false;
  if (matchesPlan(approval, plan)) return true;
  return config.moved_packages === 'go-on' && approval.plan !== undefined && differsInPackagesOnly(approval.plan, plan);
}

/** An operator is refused immediately and can try again. The timer would lose a week, so it waits for blockers to clear. */
function judgeFindings(origin: RunTrigger, findings: readonly Finding[], { config, wait }: AdmissionRequest): AdmissionVerdict | undefined {
  if (origin.kind === 'operator') return findings.some(isBlockingFinding) ? { kind: 'blocked', findings } : undefined;

  // A busy apt is only a warning at first, but it would pause the run minutes later, when nobody is watching.
  const escalated = findings.map((finding): Finding => (isAptBusy(finding) ? { ...finding, severity: 'blocker' } : finding));
  const blockers = escalated.filter(isBlockingFinding);
  if (blockers.length === 0) return undefined;
  if (wait === undefined) return { kind: 'blocked', findings: escalated };

  // Transient work causes other blockers too, such as the lock of a guest, so those are judged once it has ended.
  const isTransient = blockers.some(({ passes }) => passes === true);
  const remainingMs = Math.min(
    config.deadlines.drain * minuteMs - wait.elapsedMs,
    getWindowRemainingMs(wait.window),
    isTransient ? Infinity : gracePeriodMs - wait.sinceTransientMs,
  );
  return remainingMs > 0 ? { kind: 'wait', findings: blockers, isTransient, remainingMs } : { kind: 'blocked', findings: escalated };
}

function isAptBusy({ check, passes }: Finding): boolean {
  return check === 'dpkg' && passes === true;
}

function getWindowRemainingMs(window: MaintenanceWindowStatus): number {
  if (window.kind === 'always') return Infinity;
  return window.kind === 'open' ? window.leftMinutes * minuteMs : 0;
}

function createApprovalFinding(plan: Plan, approval: StoredApproval | undefined): Finding {
  return {
    check: 'approval',
    severity: 'blocker',
    subject: 'cluster',
    ...(approval === undefined
      ? { what: 'no plan is approved for the timer', seen: '' }
      : {
          what: `the cluster has changed since plan ${approval.digest} was approved`,
          seen: describePlanDifferences(approval.digest, approval.plan, plan),
        }),
    next: `review the plan: proxroll plan; then: proxroll approve ${computePlanDigest(plan)}`,
  };
}
