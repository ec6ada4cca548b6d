import type { Command } from 'commander';
import type { Config } from '../../config/schema.ts';
import { describeUnapprovedWork, isPlanApproved, triggerRequiresPlanApproval } from '../../gates/admission/admission.ts';
import { computePlanDigest, limitPlanToReference } from '../../model/plan/plan-digest.ts';
import { isEmptyPlan, type Plan } from '../../model/plan/plan.ts';
import type { PlanApprovalStatus } from '../../notifications/upcoming-run-message.ts';
import type { CliActions } from '../interfaces.ts';
import { formatPlanWithFindings, formatPackageListRefreshNotice, formatTimerLimits } from '../output/plan-output.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { addReasonOption } from '../options/options.ts';
import type { CliSession } from '../session.ts';
import { describeTargets } from '../../model/plan/targets.ts';
import { formatProxrollCommand } from '../../engine/approval/saved-plans.ts';
import { approvalOutput } from '../json/planning.ts';
import { defaultScheduleName, formatScheduleOption, getScheduleName } from '../../model/schedules/run-schedule.ts';
import { findSchedule, listSchedules, type Schedule } from '../../config/schedules.ts';
import { describeWithdrawal, withdrawApproval } from '../withdraw-approval.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { NextAttempt } from '../../engine/schedules/next-attempt.ts';
import { formatWeekdayDateTime } from '../../report/terminal/time-format.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

interface ApproveOptions {
  readonly schedule?: string;
  readonly withdraw?: true;
  readonly reason?: string;
  readonly yes?: true;
  readonly json?: true;
}

export function addApproveCommand(program: Command, session: CliSession): void {
  addReasonOption(program.command('approve'))
    .description('approve a plan for the next scheduled run')
    .argument('[digest]', 'the digest of the plan, as printed by proxroll plan; if omitted, show the current plan and ask for confirmation')
    .option('--schedule <schedule>', 'approve the current plan of this schedule, or withdraw its approval; a digest needs none')
    .option('--withdraw', 'withdraw the current approval')
    .option('-y, --yes', 'do not ask for confirmation')
    .option('--json', 'print the approval as JSON')
    .action((digest: string | undefined, options: ApproveOptions) => approve(session, digest, options));
}

async function approve(
  session: CliSession,
  requestedDigest: string | undefined,
  { schedule, withdraw, reason, yes, json }: ApproveOptions,
): Promise<void> {
  if (withdraw && reason !== undefined)
    throw new CommandRefusedError(
      '--reason applies only to a new approval',
      '',
      cmd`proxroll approve --withdraw${formatScheduleOption(schedule)}`,
    );
  session.setRunScope(omitUndefined({ schedule }));
  const config = await session.config();
  const actions = await session.connect();
  if (withdraw) {
    const withdrawal = await withdrawApproval(actions, schedule);
    if (json) session.printJson(approvalOutput, { approved: false, ...withdrawal });
    // A full stop would look like a part of the advised command.
    else session.print(`${describeWithdrawal(withdrawal)}${withdrawal.usedByRun === undefined ? '.' : ''}`);
    return;
  }
  if (requestedDigest === undefined && schedule === undefined) getScheduleToApproveFor(config, undefined);
  const digest = requestedDigest ?? (await showAndConfirmPlan(session, yes === true, schedule));
  if (digest === undefined) return;
  const plan = await actions.readSavedPlan(digest);
  if (plan !== undefined && schedule !== undefined && getScheduleName(plan) !== schedule)
    throw new CommandRefusedError(
      `nothing was approved: plan ${digest} was not made for schedule ${schedule}`,
      '',
      rich`show the plan of that schedule: ${cmd`proxroll plan --schedule ${schedule}`}`,
    );
  const { targets, schedule: own } = await approveSavedPlan(actions, digest, config, reason, schedule);
  const next = await actions.readNextAttempt(own?.name ?? defaultScheduleName);
  if (json) session.printJson(approvalOutput, { approved: true, digest, ...omitUndefined({ nextRunAtMs: next?.atMs }) });
  else
    session.print(
      `Plan ${digest} is approved for the next ${own === undefined ? 'scheduled run' : `run of schedule ${own.name}`}${formatApprovalDate(next)}${targets === undefined ? '' : `, which will cover ${describeTargets(targets)}`}.`,
    );
  if (getScheduleToApproveFor(config, own?.name).config.timer === 'any-plan')
    session.printNotice(
      `Scheduled runs currently start without approval. To require approval, add this to the configuration: ${own === undefined ? '' : `schedules.${own.name}.`}timer: approved-plans`,
    );
}

/** An approval that comes too late for one start applies to the next, which may be a month away. */
function formatApprovalDate(next: NextAttempt | undefined): string {
  return next === undefined
    ? ''
    : ` on ${formatWeekdayDateTime(next.atMs)}${next.isRetry ? ', a retry of the work that is still due' : ''}`;
}

/** @throws CommandRefusedError if the timer has no such schedule, so that it would never run the plan. */
function getScheduleToApproveFor(config: Config, name: string | undefined): Schedule {
  const schedule = findSchedule(config, name ?? defaultScheduleName);
  if (schedule !== undefined) return schedule;
  const names = listSchedules(config).map((other) => other.name);
  throw new CommandRefusedError(
    `nothing was approved: ${name === undefined ? 'the timer runs only named schedules' : `there is no schedule ${name}`}`,
    `the schedules are ${names.join(', ')}`,
    rich`approve the plan of one of them, such as: ${cmd`proxroll approve --schedule ${names[0] ?? ''}`}`,
  );
}

/**
 * Approves a saved plan for the schedule that it was made for.
 *
 * @throws CommandRefusedError if the plan was not made on this node, or if the timer would not keep to its targets.
 */
export async function approveSavedPlan(
  actions: CliActions,
  digest: string,
  config: Config,
  reason?: string,
  requestedSchedule?: string,
): Promise<Plan> {
  const plan = await actions.readSavedPlan(digest);
  if (plan === undefined) {
    const what = `nothing was approved: there is no plan ${digest} on this node`;
    throw new CommandRefusedError(what, '', rich`show the current plan: ${cmd`proxroll plan${formatScheduleOption(requestedSchedule)}`}`);
  }
  const schedule = getScheduleToApproveFor(config, plan.schedule?.name);
  if (plan.targets !== undefined && plan.schedule === undefined && !triggerRequiresPlanApproval({ kind: 'timer' }, config))
    throw new CommandRefusedError(
      `nothing was approved: plan ${digest} covers ${describeTargets(plan.targets)}`,
      'scheduled runs need no approval, so the next one patches everything',
      rich`set timer: approved-plans in the configuration, or run the plan yourself: ${formatProxrollCommand('run', { nodes: [], targets: plan.targets.requested, plan: digest })}`,
    );
  await actions.approve(digest, reason, schedule.name);
  return plan;
}

/** Shows the current plan and asks for confirmation. Returns its digest, or `undefined` if nothing was approved. */
async function showAndConfirmPlan(session: CliSession, yes: boolean, schedule: string | undefined): Promise<string | undefined> {
  if (!yes && !session.environment.interactive)
    throw new CommandRefusedError(
      'nothing was approved: confirmation requires an interactive terminal',
      '',
      rich`pass the digest that proxroll plan${formatScheduleOption(schedule)} prints (${cmd`proxroll approve DIGEST`}), or add --yes`,
    );
  const actions = await session.connect();
  const {
    findings,
    plan,
    timerLimits = [],
  } = await actions.plan({
    nodes: [],
    trigger: { kind: 'timer' },
    onRefresh: (machines) => session.printNotice(formatPackageListRefreshNotice(machines)),
  });
  session.printNotice(formatPlanWithFindings(findings, plan, session.textOptions(), await actions.readEarlierRuns('')));
  if (timerLimits.length > 0) session.printNotice(formatTimerLimits(timerLimits, session.textOptions().width));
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
  const [approval, stored] = [await actions.readApproval(plan.schedule?.name), await actions.readApprovedPlan(plan.schedule?.name)];
  if (approval === undefined || stored === undefined) return {};
  return isPlanApproved(plan, stored, config)
    ? { approval, admittedPlan: limitPlanToReference(stored, plan) }
    : { approval, difference: describeUnapprovedWork(plan, stored, config) };
}
