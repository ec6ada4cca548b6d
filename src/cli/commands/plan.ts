import type { Command } from 'commander';
import { z } from 'zod';
import { readJson } from '../json/json-type.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { isBlockingFinding } from '../../model/run/finding.ts';
import { diffPlans, computePlanDigest } from '../../model/plan/plan-digest.ts';
import { isEmptyPlan, type Plan } from '../../model/plan/plan.ts';
import { listPlannedInterruptions } from '../../model/plan/planned-interruptions.ts';
import { sortFindingsBySeverity } from '../../report/plan/findings.ts';
import { formatPackageChangelogs, formatPlanDifferences } from '../../report/plan/plan.ts';
import { wrapText } from '../../report/terminal/text-layout.ts';
import type { RunRequest } from '../../engine/service-options/run-request.ts';
import { formatProxrollCommand } from '../../engine/approval/saved-plans.ts';
import { listClosedWindowFindings } from '../../engine/time-budget/time-left.ts';
import { Exit } from '../errors/exit-codes.ts';
import { readFileNamedOnCommandLine } from '../options/file-arguments.ts';
import {
  addScheduleOption,
  hasJsonOption,
  addAcceptOption,
  addNodeAndStageOptions,
  addOverrideOptions,
  addTargetsArgument,
  type NodeAndStageFilterOptions,
} from '../options/options.ts';
import {
  formatPlanWithFindings,
  formatPackageListRefreshNotice,
  formatPackageListReuseNotice,
  formatTimerLimits,
} from '../output/plan-output.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { describeNextScheduledRun, printNextScheduledRun } from '../schedule.ts';
import type { CliSession } from '../session.ts';
import { findBlockingRun } from '../unfinished-run.ts';
import { assertAcceptedIdsExist } from '../options/acceptances.ts';
import { planDifferencesOutput, planOutput } from '../json/planning.ts';
import { findSchedule } from '../../config/schedules.ts';
import { getScheduleName } from '../../model/schedules/run-schedule.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { spellNodeOption } from '../options/machine-argument.ts';
import { identifyClusterGuests } from '../../model/guests/guest-identities.ts';
import type { CompletedListRefresh } from '../../model/run/list-refresh.ts';

export function addPlanCommand(program: Command, session: CliSession): void {
  const plan = program.command('plan').description('show what a run would do, what it would skip, and why');
  addAcceptOption(
    addOverrideOptions(addScheduleOption(addNodeAndStageOptions(addTargetsArgument(plan)))),
    'plan a run that overrides the failed check with this id; can be repeated',
  )
    .option('--reboot-only', 'plan a run that installs nothing and only reboots')
    .option('--renew', 'plan a run that renews every certificate, even if it is not due for renewal')
    .option('--changes', 'list every package with its old and new version, and its changelog if available')
    .option('--json', 'print the findings and the plan as JSON')
    .action(async (targets: readonly string[], options: PlanOptions) =>
      showPlan(session, targets, await spellNodeOption(session, options)),
    );
  plan
    .command('diff')
    .description('compare two plans, each given as a digest, a file written by plan --json, or "now" for the current plan')
    .argument('<first>', 'the first plan: its digest, a file written by plan --json, or "now"')
    .argument('<second>', 'the plan to compare it with')
    .option('--json', 'print the result as JSON')
    .action((first: string, second: string, _options: { json?: true }, command: Command) =>
      showPlanDiff(session, first, second, hasJsonOption(command)),
    );
}

interface PlanOptions extends NodeAndStageFilterOptions {
  readonly accept?: readonly string[];
  readonly changes?: true;
  readonly json?: true;
}

const unrefreshedListsNote = 'The package lists were not refreshed, so more updates may be pending.';

async function showPlan(
  session: CliSession,
  targets: readonly string[],
  { node = [], changes, json, ...scope }: PlanOptions,
): Promise<void> {
  session.setRunScope({ ...scope, node }, targets);
  const actions = await session.connect();
  const blockingRun = await findBlockingRun(actions, session.globals.schedule);
  // If there is an unfinished run, the package lists are not refreshed here, because that run refreshes them itself.
  let isRefreshed = false;
  const onRefresh = (machines: number): void => {
    isRefreshed = true;
    session.printNotice(formatPackageListRefreshNotice(machines));
  };
  const onReuse = (reused: readonly CompletedListRefresh[]): void => {
    isRefreshed = true;
    session.printNotice(formatPackageListReuseNotice(reused, session.environment.clock.now()));
  };
  const refreshOption = blockingRun === undefined ? { onRefresh, onReuse } : {};
  const { cluster, findings: checkFindings, plan, timerLimits = [] } = await actions.plan({ nodes: node, ...refreshOption });
  session.addGuestIdentities(identifyClusterGuests(cluster), plan);
  const changelogs = changes === undefined ? undefined : await actions.fetchChangelogs(plan);
  // A closed maintenance window is only a warning here, because the plan can be approved now and executed later. It does not
  // matter to a plan without work.
  const closedWindow = listClosedWindowFindings(await session.config(), session.environment.clock.now()).map((finding) => ({
    ...finding,
    severity: 'warning' as const,
  }));
  const findings = [
    ...(blockingRun === undefined ? [] : [blockingRun.finding]),
    ...(isEmptyPlan(plan) ? [] : closedWindow),
    ...checkFindings,
  ];
  const blocked = findings.some(isBlockingFinding);
  assertAcceptedIdsExist(scope.accept, findings);
  const digest = computePlanDigest(plan);
  if (json)
    session.printJson(planOutput, {
      digest,
      blocked,
      findings: sortFindingsBySeverity(findings),
      plan,
      interruptions: listPlannedInterruptions(plan),
      ...omitUndefined({ changes: changelogs }),
    });
  else {
    if (changelogs !== undefined) session.print(formatPackageChangelogs(changelogs, session.textOptions()));
    session.print(formatPlanWithFindings(findings, plan, session.textOptions(), blocked ? [] : await actions.readEarlierRuns('')));
    if (blocked && !isRefreshed) session.print(wrapText(unrefreshedListsNote, session.textOptions().width).join('\n'));
    const next = await describeNextScheduledRun(session, () => actions.readSchedules({ includesOnlySchedule: true }));
    printNextScheduledRun(session, next);
    const needsApproval = findSchedule(await session.config(), getScheduleName(plan))?.config.timer === 'approved-plans';
    if (timerLimits.length > 0 && (needsApproval || (next?.startsMs ?? session.globals.schedule) !== undefined))
      session.print(formatTimerLimits(timerLimits, session.textOptions().width));
    // The timer skips some blockers, and waits for others. Its limits are not predicted while it would wait.
    const mayTimerRun = timerLimits.length > 0 || findings.filter(isBlockingFinding).some(({ passes }) => passes === true);
    if (blocked && needsApproval && mayTimerRun && blockingRun === undefined && !isEmptyPlan(plan))
      session.print(`To approve this plan: proxroll approve ${digest}`);
    if (!blocked && !isEmptyPlan(plan))
      session.print(
        formatRunHint(
          { ...session.buildRunRequest(node), ...omitUndefined({ accept: scope.accept }), plan: digest },
          closedWindow.length > 0,
        ),
      );
  }
  session.exit = blockingRun?.exit ?? (blocked ? Exit.blocked : Exit.ok);
}

function formatRunHint(request: RunRequest, isWindowClosed: boolean): string {
  const command = formatProxrollCommand('run', request);
  if (!isWindowClosed) return `To run exactly this plan: ${command}`;
  return `To run exactly this plan in a window: ${command}\nTo run it now: ${formatProxrollCommand('run', { ...request, ignoreWindows: true })}`;
}

const digestPattern = /^[0-9a-f]{12}$/;

async function showPlanDiff(session: CliSession, first: string, second: string, json: boolean): Promise<void> {
  const [before, after] = [await loadPlanArgument(session, first), await loadPlanArgument(session, second)];
  const differences = diffPlans(before, after);
  if (json) session.printJson(planDifferencesOutput, differences, before, after);
  else session.print(formatPlanDifferences(differences, session.textOptions()));
}

/**
 * Loads the plan named on the command line: `now`, the digest of a saved plan, or a file.
 *
 * @throws CommandRefusedError if there is no such plan, or if the file does not contain one.
 */
async function loadPlanArgument(session: CliSession, name: string): Promise<Plan> {
  if (name === 'now') return (await (await session.connect()).plan({ nodes: [] })).plan;
  if (digestPattern.test(name)) {
    const plan = await (await session.connectForRecords()).readSavedPlan(name);
    if (plan === undefined)
      throw new CommandRefusedError(
        `there is no plan ${name} on this node`,
        '',
        rich`give a file written by: ${cmd`proxroll plan --json`}`,
      );
    return plan;
  }
  const plan = parsePlanFile(
    await readFileNamedOnCommandLine(
      session.environment,
      name,
      rich`the digest of a plan, "now", or a file written by: ${cmd`proxroll plan --json`}`,
    ),
  );
  if (plan === undefined)
    throw new CommandRefusedError(`${name} does not contain a plan`, '', rich`write one with: ${cmd`proxroll plan --json > FILE`}`);
  return plan;
}

/**
 * A plan file may come from another machine or another release, so the schema below validates only the fields needed to compare two plans.
 */
const stringList = z.array(z.string());
const comparablePlanSchema = z.looseObject({
  nodePlans: z.array(
    z.looseObject({
      node: z.string(),
      steps: z.array(z.looseObject({ kind: z.string() })),
      set: z.looseObject({
        changes: z.array(z.looseObject({ name: z.string(), to: z.string() })),
        removals: stringList,
        keptBack: stringList,
      }),
      rebootReasons: stringList,
      drained: z.boolean(),
      guests: z.array(z.looseObject({ title: z.string(), method: z.string() })),
    }),
  ),
  targets: z.looseObject({ requested: stringList }).optional(),
  skippedMachines: z.array(z.object({ subject: z.string(), why: z.string() })),
});

/** Returns `undefined` if the text is not the output of `proxroll plan --json`. */
function parsePlanFile(text: string): Plan | undefined {
  let document: unknown;
  try {
    document = readJson(planOutput, JSON.parse(text));
  } catch {
    return undefined;
  }
  const parsed = z.looseObject({ plan: comparablePlanSchema }).safeParse(document);
  return parsed.success ? (parsed.data.plan as unknown as Plan) : undefined;
}
