/**
 * Decides whether the timer or an operator may start or resume a run with a given plan. This decision is called admission.
 *
 * The engine calls `admitRun` several times, as the check results and the plan become available. The last call is made under the cluster
 * lock, with the plan that will be executed. Only the verdict `admit` allows changes. That verdict requires both check results and a plan,
 * unless the run was already admitted earlier.
 *
 * What a refusal means depends on the caller:
 * - `start-or-resume.ts` passes the cluster hold and the unfinished run. A paused run stays as it is.
 * - `await-admission.ts` passes the findings, and a plan if the timer needs an approval. No run starts, and `last-start.json` says why.
 * - `plan-run.ts` passes the final plan. The run ends, or pauses if an operator has named another plan.
 *
 * The journal records whether the timer started a run, so a run that resumes before it has a plan still needs its approval.
 */
import type { Config } from '../../config/schema.ts';
import { isBlockingFinding, type Finding } from '../../model/run/finding.ts';
import type { ClusterHold } from '../../model/holds-and-freezes/holds-and-freezes.ts';
import { describePauseWaitCondition, type PauseCode } from '../../model/run/pause.ts';
import { describePlanDifferences, limitPlanToReference, referenceMatchesPlan } from '../../model/plan/plan-digest.ts';
import { isEmptyPlan, type Plan } from '../../model/plan/plan.ts';
import type { MaintenanceWindowStatus } from '../../model/maintenance-windows/maintenance-window.ts';
import type { RollbackRequest } from '../../model/run/rollback.ts';
import { adviseApproval, listUnapprovedWork, type ApprovalSettings } from '../approval/approval-coverage.ts';
import type { GuestRollbackRequest } from '../../model/run/guest-rollback.ts';

/**
 * Says who starts or resumes the run. `operator` covers everything except the timer: the command line, the web UI, `systemctl start`
 * without schedules, and the boot unit that resumes an interrupted run.
 */
export type RunTrigger = TimerTrigger | OperatorTrigger;

interface TimerTrigger {
  readonly kind: 'timer';
  /** Set if `systemctl start` stands in for the timer, so the start itself makes no schedule due. */
  readonly isDirectStart?: true;
  /** The time of the schedule's start that has its turn. */
  readonly dueAtMs?: number;
}

export interface OperatorTrigger {
  readonly kind: 'operator';
  /** If this is set, only the plan with that digest may run. */
  readonly plan?: string;
  /** Set by `--now`, which lets the run work outside the maintenance windows. */
  readonly ignoreWindows?: true;
  /** The ids of the findings to accept for this run (`--accept`). */
  readonly accept?: readonly string[];
  /** If this is set, a new run only drains this node for manual maintenance (`proxroll drain`). */
  readonly drain?: string;
  /** The node whose manual maintenance the operator ends (`proxroll undrain`). */
  readonly undrain?: string;
  /** If this is set, a new run only takes an update back (`proxroll rollback`). */
  readonly rollback?: RollbackRequest;
  readonly guestRollback?: GuestRollbackRequest;
}

/** The fields of an unfinished run that are needed to decide whether it may resume. */
export interface UnfinishedRun {
  readonly phase: string;
  readonly paused?: { readonly code: PauseCode };
  readonly cancelling?: object | undefined;
  /** Set while the run is waiting for `proxroll undrain` of this node. */
  readonly drainedNode?: string | undefined;
  /** Set if the timer started the run, and undefined if an operator did. */
  readonly trigger?: 'timer';
  readonly resumedByTimer?: true;
  /** True if an unattended run has paused only for a slow reboot, which has ended since. */
  readonly isLateNodeBack?: boolean;
  /** The digest of the plan that was approved or requested when the run started. */
  readonly approved?: string;
  /** Set if an operator started or resumed the run with `--now`. */
  readonly ignoreWindows?: true;
  /** The run's plan. It is present only if the run was already allowed to start, because the plan is journaled after that decision. */
  readonly plan?: Plan;
}

export interface StoredPlanApproval {
  readonly digest: string;
  /** The approved plan. It is undefined if the saved plan has since been deleted. */
  readonly plan?: Plan;
}

/** Describes how long a run has been waiting for permission to start. */
export interface RunStartWaitProgress {
  readonly elapsedMs: number;
  /** The time since a temporary task such as a backup was last seen running. If none was seen, this is the time since the wait began. */
  readonly sinceTransientMs: number;
  readonly window: MaintenanceWindowStatus;
}

export interface RunAdmissionRequest {
  readonly trigger: RunTrigger;
  readonly config: ApprovalSettings & Pick<Config, 'timer'> & { readonly deadlines: Pick<Config['deadlines'], 'drain'> };
  readonly hold?: ClusterHold | undefined;
  readonly run?: UnfinishedRun | undefined;
  /** The results of the pre-run checks. A closed maintenance window, or a run in progress on another node, is reported as a finding too. */
  readonly findings?: readonly Finding[] | undefined;
  readonly plan?: Plan | undefined;
  readonly approval?: StoredPlanApproval | undefined;
  /** The saved plan whose digest the operator passed. It says which possible restarts were shown. */
  readonly requestedPlan?: Plan | undefined;
  /**
   * How long the caller has already waited for blocking problems to clear. If this is omitted, a blocked run is refused instead of told to
   * wait.
   */
  readonly wait?: RunStartWaitProgress | undefined;
}

export type RunAdmissionVerdict =
  | { readonly kind: 'admit' }
  /** No decision is possible yet, because the check results or the plan are missing. Until then, the run may only refresh package lists. */
  | { readonly kind: 'undecided' }
  | { readonly kind: 'wait'; readonly findings: readonly Finding[]; readonly isTransient: boolean; readonly remainingMs: number }
  | { readonly kind: 'held'; readonly hold: ClusterHold }
  | { readonly kind: 'needs-operator' }
  /** The run may not start. `findings` contains all check results, at least one of which blocks the run. */
  | { readonly kind: 'blocked'; readonly findings: readonly Finding[] }
  /** The operator asked for the plan with this digest, but the current plan is different. */
  | { readonly kind: 'plan-changed'; readonly requested: string };

/**
 * How long a scheduled run waits for any blocking problem to clear. Some last only briefly, such as a change of the HA master or a guest
 * lock right after a backup.
 */
const gracePeriodMs = 120_000;
const minuteMs = 60_000;

export function admitRun(request: RunAdmissionRequest): RunAdmissionVerdict {
  const { trigger, config, hold, run, findings, plan, approval, requestedPlan } = request;
  if (trigger.kind === 'timer') {
    if (hold !== undefined) return { kind: 'held', hold };
    if (run !== undefined && pausedRunNeedsOperator(run) && run.isLateNodeBack !== true) return { kind: 'needs-operator' };
  }
  if (run !== undefined && mustStayDrained(trigger, run)) return { kind: 'needs-operator' };
  // A run that already has a plan may resume, because it rechecks the maintenance window and any blocking problems before each machine.
  // Whatever it plans again goes through `admitPlanRevision`.
  if (run?.plan !== undefined) return { kind: 'admit' };
  if (findings === undefined) return { kind: 'undecided' };

  const origin = getOriginalRunTrigger(trigger, run);
  const obstacle = judgeFindings(origin, findings, request);
  if (obstacle !== undefined) return obstacle;
  if (plan === undefined) return { kind: 'undecided' };

  if (origin.kind === 'operator' && origin.plan !== undefined && !referenceMatchesPlan({ digest: origin.plan, plan: requestedPlan }, plan))
    return { kind: 'plan-changed', requested: origin.plan };
  if (triggerRequiresPlanApproval(origin, config) && !isEmptyPlan(plan) && !isPlanApproved(plan, approval, config))
    return { kind: 'blocked', findings: [...findings, createApprovalFinding(plan, approval, config)] };
  return { kind: 'admit' };
}

/** Returns the plan that an admitted run executes. If the run needs a confirmed or approved plan, it restarts no more than that announced. */
export function limitAdmittedPlan(
  plan: Plan,
  { trigger, config, run, approval, requestedPlan }: Pick<RunAdmissionRequest, 'trigger' | 'config' | 'run' | 'approval' | 'requestedPlan'>,
): Plan {
  const origin = getOriginalRunTrigger(trigger, run);
  if (origin.kind === 'operator' && origin.plan !== undefined)
    return limitPlanToReference({ digest: origin.plan, plan: requestedPlan }, plan);
  return triggerRequiresPlanApproval(origin, config) ? limitPlanToReference(approval, plan) : plan;
}

/** Someone may be working on a drained node, so only `proxroll undrain` of that node or a cancellation may end its maintenance. */
function mustStayDrained(trigger: RunTrigger, { drainedNode, cancelling }: UnfinishedRun): boolean {
  if (drainedNode === undefined || cancelling !== undefined) return false;
  return trigger.kind !== 'operator' || trigger.undrain !== drainedNode;
}

/**
 * Returns the trigger that determines which plan may be executed, which is the one that started the run. The exception is a run whose
 * operator has named no plan: once the timer resumes it, it needs the approval that the timer needs.
 */
export function getOriginalRunTrigger(trigger: RunTrigger, run: UnfinishedRun | undefined): RunTrigger {
  if (run === undefined) return trigger;
  if (run.trigger === 'timer') return { kind: 'timer' };
  if (run.approved !== undefined) return { kind: 'operator', plan: run.approved };
  return trigger.kind === 'timer' || run.resumedByTimer === true ? { kind: 'timer' } : { kind: 'operator' };
}

/**
 * Returns true if the run may work outside the maintenance windows. An operator grants this for one run, and it lasts until that run ends.
 * The timer always keeps to the windows, because nobody is watching when it starts or resumes a run.
 */
export function mayIgnoreMaintenanceWindows(trigger: RunTrigger, run?: Pick<UnfinishedRun, 'ignoreWindows'>): boolean {
  return trigger.kind === 'operator' && (trigger.ignoreWindows === true || run?.ignoreWindows === true);
}

export function triggerRequiresPlanApproval(origin: RunTrigger, config: Pick<Config, 'timer'>): boolean {
  return origin.kind === 'timer' && config.timer !== 'any-plan';
}

/** Returns true if the timer must not resume this run because it needs a decision from the operator. */
export function pausedRunNeedsOperator({ phase, paused, cancelling }: UnfinishedRun): boolean {
  return phase === 'paused' && cancelling === undefined && (paused === undefined || describePauseWaitCondition(paused.code) === 'you');
}

export function isPlanApproved(plan: Plan, approval: StoredPlanApproval | undefined, config: ApprovalSettings): boolean {
  if (approval === undefined) return false;
  if (referenceMatchesPlan(approval, plan)) return true;
  return approval.plan !== undefined && listUnapprovedWork(approval.plan, plan, config).length === 0;
}

const maxUnapprovedWorkShown = 5;

/** Describes in one line why the approval does not cover the plan. */
export function describeUnapprovedWork(plan: Plan, approval: StoredPlanApproval, config: ApprovalSettings): string {
  if (approval.plan === undefined) return describePlanDifferences(approval.digest, undefined, plan);
  const work = listUnapprovedWork(approval.plan, plan, config);
  const omitted = work.length - maxUnapprovedWorkShown;
  return [...work.slice(0, maxUnapprovedWorkShown), ...(omitted > 0 ? [`and ${omitted} more`] : [])].join('; ');
}

/**
 * Returns `blocked` or `wait` if any check result blocks the run. A manual run is refused at once, because the operator can simply retry. A
 * scheduled run waits for the problems to clear, because its next chance may be a week away.
 */
function judgeFindings(
  origin: RunTrigger,
  findings: readonly Finding[],
  { config, wait }: RunAdmissionRequest,
): RunAdmissionVerdict | undefined {
  if (origin.kind === 'operator') return findings.some(isBlockingFinding) ? { kind: 'blocked', findings } : undefined;

  // For a scheduled run, a busy apt or a recovering Ceph blocks the start instead of only causing a warning. Otherwise the run could pause
  // later, when nobody is watching.
  const escalated = findings.map((finding): Finding => (delaysScheduledRun(finding) ? { ...finding, severity: 'blocker' } : finding));
  const blockers = escalated.filter(isBlockingFinding);
  if (blockers.length === 0) return undefined;
  if (wait === undefined) return { kind: 'blocked', findings: escalated };

  // While a temporary task such as a backup is running, the run keeps waiting even if other problems block it too. The task may be causing
  // those problems, for example by locking a guest.
  const isTransient = blockers.some(({ passes }) => passes === true);
  const remainingMs = Math.min(
    config.deadlines.drain * minuteMs - wait.elapsedMs,
    getWindowRemainingMs(wait.window),
    isTransient ? Infinity : gracePeriodMs - wait.sinceTransientMs,
  );
  // A backup job may fill every window, so the last quarter is kept for the machines that it does not block.
  const isLastQuarter = blockers.some(({ check }) => check === 'tasks') && 3 * getWindowRemainingMs(wait.window) <= wait.elapsedMs;
  return remainingMs > 0 && !isLastQuarter
    ? { kind: 'wait', findings: blockers, isTransient, remainingMs }
    : { kind: 'blocked', findings: escalated };
}

function delaysScheduledRun({ check, passes }: Finding): boolean {
  return (check === 'dpkg' || check === 'ceph') && passes === true;
}

function getWindowRemainingMs(window: MaintenanceWindowStatus): number {
  if (window.kind === 'always') return Infinity;
  return window.kind === 'open' ? window.leftMinutes * minuteMs : 0;
}

function createApprovalFinding(plan: Plan, approval: StoredPlanApproval | undefined, config: RunAdmissionRequest['config']): Finding {
  return {
    check: 'approval',
    severity: 'blocker',
    subject: 'cluster',
    ...(approval === undefined
      ? {
          headline: `no plan is approved for ${plan.schedule === undefined ? 'the timer' : `schedule ${plan.schedule.name}`}`,
          evidence: '',
        }
      : {
          headline: `the cluster has changed since plan ${approval.digest} was approved`,
          evidence: describeUnapprovedWork(plan, approval, config),
        }),
    advice: adviseApproval(plan),
  };
}
