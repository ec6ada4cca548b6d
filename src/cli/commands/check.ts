import { InvalidArgumentError, type Command } from 'commander';
import { listSelectingKeys } from '../../config/guest-patching.ts';
import type { Config } from '../../config/schema.ts';
import { isEmptyPlan } from '../../model/plan/plan.ts';
import { isBlockingFinding } from '../../model/run/finding.ts';
import { sortFindingsBySeverity, formatFindings, formatRebootVerdict } from '../../report/plan/findings.ts';
import { formatPlanSummary } from '../../report/plan/plan.ts';
import { formatGuestReleaseCheck, newRelease, releaseCheckCommand } from '../../model/cluster/supported-upgrade.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { Exit } from '../errors/exit-codes.ts';
import { addScheduleOption, addAcceptOption, addTargetsArgument } from '../options/options.ts';
import type { ReleaseAssessment } from '../../stages/pve/release-upgrade/assess.ts';
import { formatGuestReleaseAssessment, formatReleaseAssessment } from '../output/release-output.ts';
import type { CliSession } from '../session.ts';
import { findBlockingRun } from '../unfinished-run.ts';
import { assertAcceptedIdsExist } from '../options/acceptances.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { formatPlanWithFindings } from '../output/plan-output.ts';
import { checkOutput } from '../json/planning.ts';
import { rich } from '../../model/text/rich-text.ts';
import { identifyClusterGuests } from '../../model/guests/guest-identities.ts';

interface CheckOptions {
  readonly json?: true;
  readonly release?: number;
  readonly schedule?: string;
  readonly accept?: readonly string[];
}

export function addCheckCommand(program: Command, session: CliSession): void {
  const command = program
    .command('check')
    .description('check whether a run can start, and list any problems that prevent it')
    .option('--json', 'print the findings as JSON')
    .option(
      '--release <number>',
      `check whether the cluster is ready for Proxmox VE ${newRelease.pveMajor}, or one guest for Debian ${newRelease.debianMajor}, and print the commands for the upgrade`,
      parseRelease,
    );
  addAcceptOption(
    addScheduleOption(addTargetsArgument(command)),
    'check as if the failed check with this id were overridden; can be repeated',
  );
  command.action(async (targets: readonly string[], options: CheckOptions) => {
    const { release, schedule } = options;
    if (release === newRelease.debianMajor) return checkGuestRelease(session, targets, options);
    if (release !== undefined && (targets.length > 0 || schedule !== undefined))
      throw new CommandRefusedError(`--release ${release} checks the whole cluster, so it takes no targets`, '', releaseUsage);
    if (release !== undefined) return checkRelease(session, options);
    await checkRun(session, targets, options);
  });
}

/** @param isInteractiveRun - Checks for a person's `proxroll run`, which asks about the shutdowns that its reboots need. */
export async function checkRun(
  session: CliSession,
  targets: readonly string[] = [],
  { json, accept, schedule }: CheckOptions = {},
  isInteractiveRun = false,
): Promise<void> {
  session.setRunScope(omitUndefined({ accept, schedule }), targets);
  const actions = await session.connect();
  const result = await actions.check();
  session.addGuestIdentities(identifyClusterGuests(result.cluster));
  const blockingRun = await findBlockingRun(actions, session.globals.schedule);
  const reboot = blockingRun === undefined && !isInteractiveRun ? await actions.checkReboots(result) : undefined;
  const open = (reboot ?? result).findings.filter(({ fixes = [] }) => !isInteractiveRun || !fixes.some(({ shutsDown }) => shutsDown));
  const findings = [...(blockingRun === undefined ? [] : [blockingRun.finding]), ...open];
  const blocked = findings.some(isBlockingFinding);
  assertAcceptedIdsExist(accept, findings);
  if (json)
    session.printJson(checkOutput, {
      blocked,
      findings: sortFindingsBySeverity(findings),
      ...omitUndefined({ targets: result.plan.targets, canReboot: reboot && !blocked && reboot.obstacles.length === 0 }),
    });
  // No check says why a target would be skipped, so its plan is shown too.
  else if (targets.length > 0 || schedule !== undefined)
    session.print(formatPlanWithFindings(findings, result.plan, session.textOptions(), await actions.readEarlierRuns('')));
  else {
    const summary = formatPlanSummary(result.plan, blocked ? [] : await actions.readEarlierRuns(''));
    const isPartial = isEmptyPlan(result.plan) && coversMoreThanNodes(await session.config());
    session.print(formatFindings(findings, session.textOptions(), isPartial ? `${summary} on the nodes` : summary));
    if (isPartial && !blocked) session.print('For the guests and other machines, see: proxroll plan\n');
  }
  if (!json && reboot !== undefined && (!blocked || reboot.obstacles.length > 0)) session.print(formatRebootVerdict(reboot.obstacles));
  session.exit = blockingRun?.exit ?? (blocked ? Exit.blocked : Exit.ok);
}

/** `check` reads only the nodes' updates, so it cannot tell whether these have anything to do. */
function coversMoreThanNodes({ guests, machines, certificates, exporters }: Config): boolean {
  return [listSelectingKeys({ guests }), machines, certificates, exporters].some((entries) => Object.keys(entries).length > 0);
}

const releaseUsage = rich`for the nodes: ${releaseCheckCommand}; for a guest: ${formatGuestReleaseCheck('GUEST')}`;

function parseRelease(text: string): number {
  const { pveMajor, debianMajor } = newRelease;
  if (text === `${pveMajor}` || text === `${debianMajor}`) return Number(text);
  throw new InvalidArgumentError(`Only the upgrades to Proxmox VE ${pveMajor} and Debian ${debianMajor} are supported; ${releaseUsage}`);
}

async function checkGuestRelease(session: CliSession, [target, ...others]: readonly string[], options: CheckOptions): Promise<void> {
  if (target === undefined || others.length > 0 || options.schedule !== undefined)
    throw new CommandRefusedError(`--release ${newRelease.debianMajor} checks exactly one guest`, '', releaseUsage);
  session.setRunScope({ accept: options.accept ?? [] });
  const assessment = await (await session.connect()).checkGuestRelease(target);
  printAssessment(session, assessment, formatGuestReleaseAssessment(assessment, session.textOptions()), options);
}

async function checkRelease(session: CliSession, options: CheckOptions): Promise<void> {
  session.setRunScope({ accept: options.accept ?? [] });
  const actions = await session.connect();
  session.printNotice('Running pve8to9 and trying the new repositories on the remaining nodes. This can take several minutes …');
  const assessment = await actions.checkRelease();
  printAssessment(session, assessment, formatReleaseAssessment(assessment, session.textOptions()), options);
}

function printAssessment(session: CliSession, assessment: ReleaseAssessment, text: string, { json, accept = [] }: CheckOptions): void {
  const { blocked, findings, sequence } = assessment;
  // An id that matches nothing is not an error, because the printed commands repeat the ids after their nodes have been upgraded.
  for (const id of accept) if (!findings.some((finding) => finding.id === id)) session.printNotice(`No current finding has the id ${id}.`);
  if (json) session.printJson(checkOutput, { blocked, findings: sortFindingsBySeverity(findings), sequence }, assessment);
  else session.print(text);
  session.exit = blocked ? Exit.blocked : Exit.ok;
}
