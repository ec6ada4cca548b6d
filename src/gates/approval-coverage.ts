/**
 * Decides whether an approval covers a plan. An approval covers versions and disruptions: the plan may do less than the approved one, in
 * another order and with other live migrations, but it may not install, restart, stop or patch anything further.
 */
import { isEmptyPlan, type Plan, type SkippedMachine } from '../model/plan/plan.ts';
import { findOwnRestart } from '../model/plan/planned-interruptions.ts';
import { formatCommandWithScope } from '../model/plan/targets.ts';
import { maxReasonLength, toSingleLine } from '../model/text/untrusted-text.ts';
import { limitPossibleRestarts } from '../model/plan/possible-restarts.ts';
import { addHookCommandHashes } from '../model/run/hook-secrets.ts';
import { listPlanWidenings, type PlanComparison, type PlanWidening } from './plan-differences.ts';

export type ApprovalSettings = PlanComparison['config'];

/** Describes everything that the plan does beyond the approved one. The approval covers the plan if the list is empty. */
export function listUnapprovedWork(approved: Plan, plan: Plan, config: ApprovalSettings): readonly string[] {
  return listUnapprovedWidenings(approved, plan, config).map(({ subject, what }) => `${subject}: ${what}`);
}

/** @param approved - Is missing if the run needs no approval. */
export function isRestartApproved(machine: string, approved: Plan | undefined): boolean {
  return approved === undefined || approved.machines?.some((turn) => findOwnRestart(turn)?.title === machine) === true;
}

/**
 * Skips the guests and other machines whose turns the approval does not cover, so that they do not cost the others their window. If that
 * would leave no work, now or for a retry, the plan stays as it is and is refused.
 */
export function skipUnapprovedMachines(approved: Plan, plan: Plan, config: ApprovalSettings): Plan {
  const widenings = listUnapprovedWidenings(approved, plan, config);
  const { machines = [], skippedMachines } = plan;
  const remedy = `review and approve a new plan: proxroll ${formatCommandWithScope('plan', approved)}`;
  const skipped = machines.flatMap(({ node }): readonly SkippedMachine[] => {
    const changes = widenings.filter(({ subject }) => subject === node).map(({ what }) => what);
    if (changes.length === 0) return [];
    // Losing approved work is a fault, whereas a further machine waits like any newer update.
    const reason =
      approved.machines?.some((turn) => turn.node === node) === true
        ? { why: toSingleLine(`its plan has changed since the approval: ${changes.join('; ')}`, maxReasonLength) }
        : { why: 'the approved plan does not patch it', isExpected: true as const };
    return [{ subject: node, ...reason, remedy, lacksApproval: true }];
  });
  const limited = {
    ...plan,
    machines: machines.filter(({ node }) => !skipped.some(({ subject }) => subject === node)),
    skippedMachines: [...skippedMachines, ...skipped],
  };
  const hasWork =
    !isEmptyPlan(limited) || plan.skipsBlockedWork === true || skippedMachines.some((skip) => skip.isReserved ?? skip.hasApprovedWork);
  return skipped.length > 0 && hasWork ? limited : plan;
}

function listUnapprovedWidenings(approved: Plan, plan: Plan, config: ApprovalSettings): readonly PlanWidening[] {
  // Release 0.4.0 saved the commands of hooks with secrets that are masked now.
  const withHashes = (one: Plan): Plan => ({ ...one, hooks: one.hooks?.map(addHookCommandHashes) ?? [] });
  const widenings = listPlanWidenings(
    { admitted: withHashes(approved), revised: withHashes(limitPossibleRestarts(plan, approved)), config },
    'start',
  );
  return [
    ...widenings.filter(({ kind }) => kind === 'scope'),
    ...widenings.filter(({ kind }) => kind === 'packages' && config.on_repository_change !== 'continue'),
  ];
}
