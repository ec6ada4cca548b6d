/**
 * Decides whether an approval covers a plan. An approval covers versions and disruptions: the plan may do less than the approved one, in
 * another order and with other live migrations, but it may not install, restart, stop or patch anything further.
 */
import { isEmptyPlan, type Plan, type SkippedMachine } from '../../model/plan/plan.ts';
import { findOwnRestart } from '../../model/plan/planned-interruptions.ts';
import { formatCommandWithScope } from '../../model/plan/targets.ts';
import { maxReasonLength, toSingleLine } from '../../model/text/untrusted-text.ts';
import { limitPossibleRestarts } from '../../model/plan/possible-restarts.ts';
import { listPlanWidenings, type PlanComparison, type PlanWidening } from './plan-differences.ts';
import { isDisruptionCovered, listDisruptedGuests } from '../../model/plan/disrupted-guests.ts';
import { findNodeLimit, isNodeLeftAlone, type NodeLimit } from '../../model/run/node-limit.ts';
import { formatShortList } from '../../model/text/format.ts';
import type { RunConfig } from '../../config/run-config.ts';
import { formatScheduleOption } from '../../model/schedules/run-schedule.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';

export type ApprovalSettings = PlanComparison['config'];

/** Describes everything that the plan does beyond the approved one. The approval covers the plan if the list is empty. */
export function listUnapprovedWork(approved: Plan, plan: Plan, config: ApprovalSettings): readonly string[] {
  return listUnapprovedWidenings(approved, plan, config).map(({ subject, what }) => `${subject}: ${what}`);
}

/** @param approved - Is missing if the run needs no approval. */
export function isRestartApproved(machine: string, approved: Plan | undefined): boolean {
  return approved === undefined || approved.machines?.some((turn) => findOwnRestart(turn)?.title === machine) === true;
}

/** A digest would approve an outdated plan later, whereas `approve` shows the present one. Only `plan` takes targets. */
export function adviseApproval(plan: Pick<Plan, 'schedule' | 'targets'>): RichText {
  return plan.schedule === undefined && plan.targets !== undefined
    ? rich`review the current plan, and approve it by its digest: ${cmd`proxroll ${formatCommandWithScope('plan', plan)}`}`
    : rich`review and approve the current plan: ${cmd`proxroll approve${formatScheduleOption(plan.schedule?.name)}`}`;
}

/**
 * Skips the guests and other machines whose turns the approval does not cover, so that they do not cost the others their window. If that
 * would leave no work, now or for a retry, the plan stays as it is and is refused.
 */
export function skipUnapprovedMachines(approved: Plan, plan: Plan, config: ApprovalSettings): Plan {
  const widenings = listUnapprovedWidenings(approved, plan, config);
  const { machines = [], skippedMachines } = plan;
  const remedy = adviseApproval(approved);
  const skipped = machines.flatMap(({ machine }): readonly SkippedMachine[] => {
    const changes = widenings.filter(({ subject }) => subject === machine).map(({ what }) => what);
    if (changes.length === 0) return [];
    // Losing approved work is a fault, whereas a further machine waits like any newer update.
    const reason =
      approved.machines?.some((turn) => turn.machine === machine) === true
        ? { why: toSingleLine(`its plan has changed since the approval: ${changes.join('; ')}`, maxReasonLength) }
        : { why: 'the approved plan does not patch it', isExpected: true as const };
    return [{ subject: machine, ...reason, remedy, lacksApproval: true }];
  });
  const limited = {
    ...plan,
    machines: machines.filter(({ machine }) => !skipped.some(({ subject }) => subject === machine)),
    skippedMachines: [...skippedMachines, ...skipped],
  };
  const hasWork =
    !isEmptyPlan(limited) || plan.skipsBlockedWork === true || skippedMachines.some((skip) => skip.isReserved ?? skip.hasApprovedWork);
  return skipped.length > 0 && hasWork ? limited : plan;
}

/**
 * Leaves out the drain and reboot of the first node that would interrupt a further guest. The later nodes are judged on the reduced plan,
 * in which that guest does not move to them.
 */
export function findUnapprovedNodeLimit(plan: Plan, config: Pick<RunConfig, 'spec' | 'nodeLimits'>): NodeLimit | undefined {
  const approvedPlan = config.spec?.approval?.plan;
  if (approvedPlan === undefined) return undefined;
  const announced = [...approvedPlan.nodePlans, ...(approvedPlan.machines ?? [])].flatMap(listDisruptedGuests);
  for (const turn of plan.nodePlans) {
    const titles = listDisruptedGuests(turn).flatMap((guest) => (isDisruptionCovered(guest, announced) ? [] : guest.title));
    if (titles.length === 0 || isNodeLeftAlone(config, turn.node)) continue;
    // A further node refuses the start, whichever guests it has.
    if (!approvedPlan.nodePlans.some(({ node }) => node === turn.node)) return undefined;
    return {
      nodes: [turn.node],
      // Some packages need a drain even without a reboot.
      skips: findNodeLimit(config, turn.node) === undefined ? 'reboot' : 'node',
      headline: `the approved plan does not cover this interruption of ${formatShortList(titles)}`,
      evidence: '',
      advice: adviseApproval(approvedPlan),
    };
  }
  return undefined;
}

/** If the limit leaves no work, now or for a retry, the full plan is refused instead. That refusal names a digest to approve. */
export function hasWorkDespiteLimit(full: Plan, reduced: Plan): boolean {
  return !isEmptyPlan(reduced) || full.skipsBlockedWork === true;
}

function listUnapprovedWidenings(approved: Plan, plan: Plan, config: ApprovalSettings): readonly PlanWidening[] {
  const widenings = listPlanWidenings({ admitted: approved, revised: limitPossibleRestarts(plan, approved), config }, 'start');
  return [
    ...widenings.filter(({ kind }) => kind === 'scope'),
    ...widenings.filter(({ kind }) => kind === 'packages' && config.on_repository_change !== 'continue'),
  ];
}
