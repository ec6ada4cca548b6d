import type { Command } from 'commander';
import type { Config } from '../../config/schema.ts';
import { describeUnapprovedWork, isPlanApproved, triggerRequiresPlanApproval } from '../../gates/admission.ts';
import { computePlanDigest, limitPlanToReference } from '../../model/plan/plan-facts.ts';
import { isEmptyPlan, type Plan } from '../../model/plan/plan.ts';
import type { PlanApprovalStatus } from '../../notifications/upcoming-run-message.ts';
import type { CliActions } from '../interfaces.ts';
import { formatPlanWithFindings, formatPackageListRefreshNotice } from '../plan-output.ts';
import { CommandRefusedError } from '../errors.ts';
import { addReasonOption } from '../options.ts';
import type { CliSession } from '../session.ts';
import { describeTargets } from '../../model/plan/targets.ts';
import { formatProxrollCommand } from '../../engine/planning/saved-plans.ts';
import { approvalOutput } from '../json/planning.ts';

interface ApproveOptions {
  readonly withdraw?: true;
  readonly reason?: string;
  readonly yes?: true;
  readonly json?: true;
}

export function addApproveCommand(program: Command, session: CliSession): void {
  addReasonOption(program.command('approve'))
    .description('approve a plan for the next scheduled run')
    .argument('[digest]', 'the id of the plan, as printed by proxroll plan; if omitted, show the current plan and ask for confirmation')
    .option('--withdraw', 'withdraw the current approval')
    .option('-y, --yes', 'do not ask for confirmation')
    .option('--json', 'print the approval as JSON')
    .action((digest: string | undefined, options: ApproveOptions) => approve(session, digest, options));
}

async function approve(
  session: CliSession,
  requestedDigest: string | undefined,
  { withdraw, reason, yes, json }: ApproveOptions,
): Promise<void> {
  if (withdraw && reason !== undefined)
    throw new CommandRefusedError('--reason applies only to a new approval', '', 'proxroll approve --withdraw');
  const actions = await session.connect();
  if (withdraw) {
    await actions.approve(undefined);
    if (json) session.printJson(approvalOutput, { approved: false });
    else session.print('The approval was withdrawn.');
    return;
  }
  const digest = requestedDigest ?? (await showAndConfirmPlan(session, yes === true));
  if (digest === undefined) return;
  const { timer } = await session.config();
  const { targets } = await approveSavedPlan(actions, digest, { timer }, reason);
  if (json) session.printJson(approvalOutput, { approved: true, digest });
  else
    session.print(
      `Plan ${digest} is approved for the next scheduled run${targets === undefined ? '' : `, which will cover ${describeTargets(targets)}`}.`,
    );
  if (timer === 'any-plan')
    session.printNotice(
      'Scheduled runs currently start without approval. To require approval, add this to the configuration: timer: approved-plans',
    );
}

/**
 * Approves a saved plan for the timer.
 *
 * @throws CommandRefusedError if the plan was not made on this node, or if the timer would not keep to its targets.
 */
export async function approveSavedPlan(actions: CliActions, digest: string, config: Pick<Config, 'timer'>, reason?: string): Promise<Plan> {
  const plan = await actions.readSavedPlan(digest);
  if (plan === undefined) {
    const what = `nothing was approved: there is no plan ${digest} on this node`;
    throw new CommandRefusedError(what, '', 'show the current plan: proxroll plan');
  }
  if (plan.targets !== undefined && !triggerRequiresPlanApproval({ kind: 'timer' }, config))
    throw new CommandRefusedError(
      `nothing was approved: plan ${digest} covers ${describeTargets(plan.targets)}`,
      'scheduled runs need no approval, so the next one patches everything',
      `set timer: approved-plans in the configuration, or run the plan yourself: ${formatProxrollCommand('run', { nodes: [], targets: plan.targets.requested, plan: digest })}`,
    );
  await actions.approve(digest, reason);
  return plan;
}

/** Shows the current plan and asks for confirmation. Returns its digest, or `undefined` if nothing was approved. */
async function showAndConfirmPlan(session: CliSession, yes: boolean): Promise<string | undefined> {
  if (!yes && !session.environment.interactive)
    throw new CommandRefusedError(
      'nothing was approved: confirmation requires an interactive terminal',
      '',
      'pass the id that proxroll plan prints (proxroll approve DIGEST), or add --yes',
    );
  const actions = await session.connect();
  const { findings, plan } = await actions.plan({
    nodes: [],
    trigger: { kind: 'timer' },
    onRefresh: (machines) => session.printNotice(formatPackageListRefreshNotice(machines)),
  });
  session.printNotice(formatPlanWithFindings(findings, plan, session.textOptions(), await actions.readEarlierRuns('')));
  if (isEmptyPlan(plan) || (!yes && !(await session.confirm('Approve this plan for the next scheduled run?')))) {
    session.printNotice('Nothing was approved.');
    return undefined;
  }
  return computePlanDigest(plan);
}

/** Returns the stored approval, if any. If the approval does not cover this plan, the result also describes the differences. */
export async function getPlanApprovalStatus(
  actions: CliActions,
  config: Pick<Config, 'on_repository_change'>,
  plan: Plan,
): Promise<PlanApprovalStatus> {
  const [approval, stored] = [await actions.readApproval(), await actions.readApprovedPlan()];
  if (approval === undefined || stored === undefined) return {};
  return isPlanApproved(plan, stored, config)
    ? { approval, admittedPlan: limitPlanToReference(stored, plan) }
    : { approval, difference: describeUnapprovedWork(plan, stored, config) };
}
