/**
 * Limits an approved run to the versions of its plan, and reports the approved updates that it can no longer install.
 *
 * An operator's digest must match the plan exactly, but the timer's approval has to survive new packages. So discovery first limits each
 * apt machine to its approved packages, and planning leaves out the restarts and turns of guests and other machines that are not approved.
 * `gates/approval/approval-coverage.ts` then refuses a plan that still does more. The advance notice takes the same steps.
 */
import {
  getOriginalRunTrigger,
  triggerRequiresPlanApproval,
  type RunTrigger,
  type UnfinishedRun,
} from '../../gates/admission/admission.ts';
import {
  addWithheldUpdates,
  hasApprovalPin,
  listUnavailableUpdates,
  updateLeftOutUpdates,
  type ApprovedVersions,
} from '../../model/packages/approved-versions.ts';
import { emptyPackageSet, isSecurityUpdate, type PackageSet, type WithheldUpdate } from '../../model/packages/package-set.ts';
import { withholdingTexts } from '../../model/rejected-versions/rejection-text.ts';
import { listUpdatesLeftByApproval } from '../../model/plan/left-by-approval.ts';
import {
  isSkippedAsUpToDate,
  type Plan,
  type SkipReason,
  listPlannedTurns,
  getTurnMachine,
  findPlannedTurn,
} from '../../model/plan/plan.ts';
import { replacePackageSet } from '../../model/plan/revise-plan.ts';
import { describeLostSecurityUpdates, isSkipExpected } from '../outcome/unpatched-machines.ts';
import type { RunContext } from '../context/run-context.ts';
import type { Runtime } from '../context/runtime.ts';
import { admitRevisedPlan, getAdmittedPlan } from './admit-revision.ts';
import { readApprovedPlan } from './approval.ts';
import { getAppliedScheduleName } from '../../config/schedules.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { skipUnapprovedMachines } from '../../gates/approval/approval-coverage.ts';
import { amendRunSpec } from '../../config/run-config.ts';

/**
 * Returns a copy of the runtime that plans only approved versions, if this trigger needs an approval and has one.
 *
 * @param run - The run that is resumed. Once it has a plan, it has used up its approval, and that plan says what was approved.
 */
export async function withApprovedVersions(runtime: Runtime, trigger: RunTrigger, run?: UnfinishedRun): Promise<Runtime> {
  const plan = await findApprovedPlan(runtime, trigger, run);
  if (plan === undefined) return runtime;
  const versions = runtime.config.on_repository_change === 'continue' ? {} : { versions: listApprovedVersions(plan) };
  return { ...runtime, config: amendRunSpec(runtime.config, { approval: { plan, ...versions } }) };
}

/** Leaves out the turns that are not approved, and marks the approved ones that an obstacle prevents. */
export function limitPlanToApproval(plan: Plan, { config }: Runtime): Plan {
  const approvedPlan = config.spec?.approval?.plan;
  if (approvedPlan === undefined) return plan;
  const approved = new Set(approvedPlan.machines?.map(({ machine }) => machine));
  const skippedMachines = plan.skippedMachines.map((skip) =>
    approved.has(skip.subject) && !isSkippedAsUpToDate(skip) && !isSkipExpected(skip) ? { ...skip, hasApprovedWork: true as const } : skip,
  );
  return skipUnapprovedMachines(approvedPlan, { ...plan, skippedMachines }, config);
}

async function findApprovedPlan(
  { config, ports }: Runtime,
  trigger: RunTrigger,
  run: UnfinishedRun | undefined,
): Promise<Plan | undefined> {
  if (run?.plan === undefined)
    return triggerRequiresPlanApproval(getOriginalRunTrigger(trigger, run), config)
      ? (await readApprovedPlan(ports.store, getAppliedScheduleName(config)))?.plan
      : undefined;

  const wasApproved = run.trigger === 'timer' && run.approved !== undefined;
  return wasApproved || listPlannedTurns(run.plan).some(({ set }) => set !== undefined && hasApprovalPin(set)) ? run.plan : undefined;
}

/**
 * A machine that the plan does not know or could not patch is not limited. Either it is skipped for its real reason again, or it counts as a
 * further machine.
 */
function listApprovedVersions(plan: Plan): ApprovedVersions {
  return new Map<string, PackageSet>([
    ...plan.skippedMachines
      .filter(hadNothingToInstall)
      .map(
        ({ subject, leftByApproval = [], withheldCommand }) =>
          [subject, addWithheldUpdates({ ...emptyPackageSet, ...omitUndefined({ withheldCommand }) }, leftByApproval)] as const,
      ),
    ...listPlannedTurns(plan).map((turn) => [getTurnMachine(turn), turn.set ?? emptyPackageSet] as const),
  ]);
}

function hadNothingToInstall(reason: SkipReason): boolean {
  const { hasSkippedUpdates, onlyNeedsRestart, awaitsNextRestart } = reason;
  return isSkippedAsUpToDate(reason) || [hasSkippedUpdates, onlyNeedsRestart, awaitsNextRestart].includes(true);
}

/**
 * Adds to the run's plan what the approval leaves out on a machine, as far as that has changed since the machine was planned.
 *
 * @param now - What the machine would get now.
 */
export async function recordUpdatesLeftByApproval(machine: string, now: PackageSet, context: RunContext): Promise<void> {
  if (!hasApprovalPin(now)) return;
  const plan = getAdmittedPlan(context);
  const { set = emptyPackageSet } = findPlannedTurn(plan, machine) ?? {};
  const revised = updateLeftOutUpdates(set, now);
  if (revised !== set) await admitRevisedPlan(replacePackageSet(plan, machine, revised), context);
}

/** Warns of each machine in the run's plan that does not get an approved security update. */
export async function warnOfUnavailableSecurityUpdates(context: RunContext): Promise<void> {
  for (const { subject, withheld } of listUpdatesLeftByApproval(getAdmittedPlan(context)))
    await warnOfUnavailableSecurityUpdatesOn(subject, withheld, context);
}

/** A resumed run does not repeat the warning. */
export async function warnOfUnavailableSecurityUpdatesOn(
  subject: string,
  withheld: readonly WithheldUpdate[],
  context: RunContext,
): Promise<void> {
  const lost = listUnavailableUpdates({ withheld }).filter(isSecurityUpdate);
  const headline = describeLostSecurityUpdates(lost);
  if (lost.length === 0 || context.state().warnings.some((old) => old.subject === subject && old.headline === headline)) return;
  const advice = withholdingTexts.unavailable.describeRemedy(context.state().schedule?.name);
  await context.record({ type: 'warned', subject, headline, advice });
}
