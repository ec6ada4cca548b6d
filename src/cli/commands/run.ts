import { Option, type Command } from 'commander';
import { parseConfigText } from '../../config/load.ts';
import { defaultConfigFile } from '../../config/source.ts';
import type { OperatorTrigger } from '../../gates/admission/admission.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { isBlockingFinding, type Finding, type SuggestedFix } from '../../model/run/finding.ts';
import { computePlanDigest } from '../../model/plan/plan-digest.ts';
import { isEmptyPlan } from '../../model/plan/plan.ts';
import { createPlainLogView } from '../output/live-view.ts';
import { capitalizeSentence, wrapText } from '../../report/terminal/text-layout.ts';
import { buildStepDurationStats } from '../../report/estimates/step-durations.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import { listClosedWindowFindings } from '../../engine/time-budget/time-left.ts';
import { Exit } from '../errors/exit-codes.ts';
import { showRunProgressUntilEnd } from '../output/watch-run.ts';
import {
  addScheduleOption,
  addAcceptOption,
  addNodeAndStageOptions,
  addOverrideOptions,
  addReasonOption,
  addTargetsArgument,
  type NodeAndStageFilterOptions,
} from '../options/options.ts';
import { printRunOutcome } from '../output/run-outcome.ts';
import { buildPlanChangedError, formatPlanWithFindings, formatPackageListRefreshNotice } from '../output/plan-output.ts';
import { predictWhetherRunMayStart } from '../preview-admission.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { handleKilledService, runAsSystemdService } from '../service/service-mode.ts';
import type { CliSession } from '../session.ts';
import { findBlockingRun, refuseIfBlocked } from '../unfinished-run.ts';
import { listAcceptableFindings } from '../../gates/admission/acceptable-findings.ts';
import { describeAcceptancesOrThrow } from '../options/acceptances.ts';
import { decodeServiceTarget } from '../../engine/service-options/run-request.ts';
import { formatProxrollCommand } from '../../engine/approval/saved-plans.ts';
import { notStartedOutput } from '../json/status.ts';
import { fallbackPolicyLine } from '../../model/guest-policies/evacuation-method.ts';
import { parseGuestRollbackRequest } from './rollback-guest.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { spellNodeOption } from '../options/machine-argument.ts';
import { identifyClusterGuests } from '../../model/guests/guest-identities.ts';

interface RunOptions extends NodeAndStageFilterOptions {
  readonly dryRun?: true;
  readonly plan?: string;
  readonly now?: true;
  readonly reason?: string;
  readonly accept?: readonly string[];
  readonly yes?: true;
  readonly service?: true;
  readonly drain?: string;
  readonly rollback?: string;
  readonly package?: string;
  readonly replace?: string;
  readonly rollbackGuest?: string;
  readonly snapshot?: string;
  readonly save?: boolean;
  readonly killedBy?: string;
  readonly json?: true;
}

export function addRunCommand(program: Command, session: CliSession): void {
  const run = program
    .command('run')
    .description('show the plan, ask for confirmation, then start the run and show its progress')
    .option('--dry-run', 'show the steps of a run without changing anything');
  addOverrideOptions(addReasonOption(addAcceptOption(addScheduleOption(addNodeAndStageOptions(addTargetsArgument(run))))))
    .option('--plan <digest>', 'run this plan without asking; abort if the plan has changed')
    .option('--now', 'ignore the maintenance windows for this run')
    .option('--reboot-only', 'only reboot: every node, and the guests that need it')
    .option('--renew', 'renew every certificate, even if it is not due for renewal')
    .option('-y, --yes', 'do not ask for confirmation')
    .option('--json', 'print the outcome as JSON; needs --yes or --dry-run')
    .addOption(new Option('--service', 'execute the run in this process, as proxroll.service does').hideHelp())
    .addOption(new Option('--drain <node>', 'with --service: drain this node instead of patching').hideHelp().implies({ service: true }))
    .addOption(
      new Option('--rollback <node>', 'with --service: roll this node back instead of patching').hideHelp().implies({ service: true }),
    )
    .addOption(new Option('--package <name>', 'with --rollback: the package to downgrade').hideHelp())
    .addOption(new Option('--replace <run>', 'with --rollback: the unfinished run to end first').hideHelp())
    .addOption(
      new Option('--rollback-guest <vmid>', 'with --service: roll this guest back instead of patching')
        .hideHelp()
        .implies({ service: true }),
    )
    .addOption(new Option('--snapshot <name>', 'with --rollback-guest: the snapshot to return to').hideHelp())
    .addOption(new Option('--no-save', 'with --rollback-guest: do not save the present state').hideHelp())
    .addOption(
      new Option('--killed-by <signal>', 'with --service: only record that the service was killed').hideHelp().implies({ service: true }),
    )
    .action(async (targets: readonly string[], options: RunOptions) => {
      if (options.rollback === undefined && (options.package ?? options.replace) !== undefined)
        throw new CommandRefusedError(
          'proxroll run cannot select a package or replace a run',
          '',
          rich`to downgrade a package: ${cmd`proxroll rollback NODE --package NAME`}`,
        );
      if ((options.rollbackGuest === undefined) !== (options.snapshot === undefined))
        throw new CommandRefusedError('proxroll run cannot select a snapshot', '', rich`to return to one: ${cmd`proxroll rollback GUEST`}`);
      if (options.rollbackGuest === undefined && options.save === false)
        throw new CommandRefusedError('proxroll run has no option --no-save', '', rich`it belongs to: ${cmd`proxroll rollback GUEST`}`);
      session.setRunScope(options, options.service ? targets.map(decodeServiceTarget) : targets);
      if (options.service) {
        session.inService = true;
        if (options.killedBy !== undefined) return handleKilledService(session, options.killedBy);
        session.exit = await runAsSystemdService(session, options.node ?? [], toTrigger(options));
      } else if (options.dryRun) await dryRun(session, await spellNodeOption(session, options));
      else await startAndFollow(session, await spellNodeOption(session, options));
    });
}

function toTrigger({
  plan,
  now,
  accept,
  drain,
  rollback: node,
  package: name,
  replace,
  rollbackGuest: guest,
  snapshot,
  save,
}: RunOptions): OperatorTrigger {
  const guestRollback = guest === undefined ? undefined : parseGuestRollbackRequest(guest, { snapshot, save });
  const rollback = node === undefined ? undefined : { node, ...omitUndefined({ package: name, replaces: replace }) };
  return { kind: 'operator', ...omitUndefined({ plan, ignoreWindows: now, accept, drain, rollback, guestRollback }) };
}

async function dryRun(session: CliSession, options: RunOptions): Promise<void> {
  const { node = [], json } = options;
  const view = createPlainLogView(session.environment.err, session.globals.debug);
  const actions = await session.connect();
  const trigger = toTrigger(options);
  const outcome = await session.progress.during('Inspecting the machines and planning', () =>
    actions.startOrResume({
      nodes: node,
      targets: session.globals.targets,
      trigger,
      dryRun: true,
      onFindings: () => undefined,
      onEvent: (entry, state) => view.showEntry(entry, state),
    }),
  );
  if ('plan' in outcome) {
    const preview = await predictWhetherRunMayStart(session, actions, trigger, outcome);
    if (preview.kind === 'plan-changed')
      throw await buildPlanChangedError(actions, preview.requested, outcome.plan, session.buildRunRequest(node), false);
  }
  session.exit = printRunOutcome(session, outcome, json === true);
  // If an unfinished run prevented the start, the exit code says whether that run is active or paused, as it does for `proxroll check` and
  // `proxroll plan`.
  if (outcome.kind === 'blocked') session.exit = (await findBlockingRun(actions, session.globals.schedule))?.exit ?? session.exit;
}

async function startAndFollow(session: CliSession, options: RunOptions): Promise<void> {
  const { node = [], plan: approved, now, accept, yes: hasYesOption, json } = options;
  const { environment } = session;
  const yes = hasYesOption === true || approved !== undefined;
  if (!yes && (json === true || !environment.interactive)) {
    throw new CommandRefusedError(
      `not started: ${json === true ? '--json cannot ask for confirmation' : 'confirmation requires an interactive terminal'}`,
      '',
      rich`to start the run without confirmation: ${cmd`${formatProxrollCommand('run', session.buildRunRequest(node))} --yes`}`,
    );
  }
  const actions = await session.connect();
  refuseIfBlocked(session, await findBlockingRun(actions, session.globals.schedule), json === true);
  const planned = await actions.plan({
    nodes: node,
    trigger: toTrigger(options),
    onRefresh: (machines) => session.printNotice(formatPackageListRefreshNotice(machines)),
  });
  const earlier = await actions.readEarlierRuns('');
  // Advice is typed at any hour, so a person who is asked anyway may leave the windows. The plan keeps its other waits, unlike with --now.
  const asksToLeaveWindows = !yes && now !== true && listClosedWindowFindings(await session.config(), environment.clock.now()).length > 0;
  const ignoreWindows = asksToLeaveWindows ? true : now;
  const preview = await predictWhetherRunMayStart(
    session,
    actions,
    { ...toTrigger(options), ...omitUndefined({ ignoreWindows }) },
    planned,
  );
  const { plan } = planned;
  session.addGuestIdentities(identifyClusterGuests(planned.cluster));
  const { findings } = preview.kind === 'blocked' ? preview : planned;
  if (!yes && (await offerGuestShutdown(session, findings, earlier))) return startAndFollow(session, options);
  const text = formatPlanWithFindings(findings, preview.admittedPlan, session.textOptions(), earlier);
  if (json) session.printNotice(text);
  else session.print(text);
  if (preview.kind === 'blocked') {
    if (json) session.printJson(notStartedOutput, { outcome: 'blocked', findings });
    session.exit = Exit.blocked;
    return;
  }
  if (preview.kind === 'plan-changed') {
    if (json) session.printJson(notStartedOutput, { outcome: 'blocked', findings, digest: computePlanDigest(plan) });
    throw await buildPlanChangedError(actions, preview.requested, plan, session.buildRunRequest(node), true);
  }
  for (const notice of describeAcceptancesOrThrow(accept ?? [], listAcceptableFindings(findings))) session.printNotice(notice);
  const question = asksToLeaveWindows ? 'No maintenance window is open. Start this run anyway?' : 'Start this run?';
  if (!yes && (isEmptyPlan(plan) || !(await session.confirm(question)))) {
    session.printNotice('Nothing was started.');
    return;
  }
  // Starting the service would resume a run that has paused while the prompt was open.
  refuseIfBlocked(session, await findBlockingRun(actions, session.globals.schedule), json === true);
  // With --yes, nobody has read the plan, so the run is free to plan again like a scheduled one.
  const confirmed = yes ? approved : computePlanDigest(plan);
  await actions.startService({
    nodes: node,
    ...omitUndefined({ plan: confirmed, ignoreWindows, reason: options.reason, refreshed: planned.refreshed }),
  });
  session.exit = await showRunProgressUntilEnd(session, actions, environment.err, json === true);
}

/**
 * Offers a policy that shuts down the guests that cannot be migrated. Such guests often block the first run on a cluster,
 * or keep a single node from rebooting.
 *
 * @returns True if the configuration was changed, so that the run should be planned again.
 */
async function offerGuestShutdown(session: CliSession, findings: readonly Finding[], earlier: readonly RunState[]): Promise<boolean> {
  const { environment, globals } = session;
  const blocking = findings.filter(isBlockingFinding);
  const stuckGuestFindings = blocking.length > 0 ? blocking : findings.filter(({ leavesReboot }) => leavesReboot === true);
  const fixes = stuckGuestFindings.flatMap(({ fixes = [] }) => fixes.find(({ shutsDown }) => shutsDown === true) ?? []);
  const lines = [...new Set(fixes.flatMap((fix: SuggestedFix) => fix.lines ?? []))];
  if (fixes.length < stuckGuestFindings.length || lines.length === 0) return false;
  const file = globals.configFile ?? defaultConfigFile;
  const currentText = await environment.readText(file).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return '';
    throw error;
  });
  const added = `${currentText === '' || currentText.endsWith('\n') ? '' : '\n'}# Guests that proxroll shuts down while their node reboots.\n${lines.join('\n')}\n`;
  // Appending can make the file invalid, for example if it already has the same key.
  if ('problems' in parseConfigText(`${currentText}${added}`, file)) return false;
  const { width } = session.textOptions();
  const isOne = stuckGuestFindings.length === 1 && stuckGuestFindings[0]?.guests === undefined;
  const them = isOne ? 'it' : 'them';
  const those = blocking.length === 0 ? 'their node reboots: each' : 'their own node reboots, one node after the other: each';
  const choice = `proxroll can shut ${them} down while ${isOne ? 'its node reboots: it' : those} is then down for ${formatExpectedDowntime(earlier)}.`;
  const scope = blocking.length > 0 && lines.includes(fallbackPolicyLine) ? ' The same then goes for any new guest that cannot move.' : '';
  session.print(
    [
      ...stuckGuestFindings.flatMap(({ headline, evidence, leavesReboot }) =>
        wrapText(leavesReboot === true ? `${capitalizeSentence(headline)}: ${evidence}.` : `${headline}.`, width),
      ),
      '',
      ...wrapText(`${choice}${scope} This adds the following to ${file}:`, width),
      '',
      ...lines.map((line) => `    ${line}`),
      '',
      '',
    ].join('\n'),
  );
  if (!(await session.confirm(`Shut ${them} down for the reboot?`))) return false;
  await environment.appendText(file, added);
  session.printNotice('');
  return true;
}

/** Estimates how long guests are down if they are shut down for their node's reboot, based on earlier runs. */
function formatExpectedDowntime(earlier: readonly RunState[]): string {
  const estimates = buildStepDurationStats(earlier);
  const durations = (['stop-guests', 'reboot'] as const).map((kind) => estimates.estimate('', kind));
  const minutes = (percentile: 'p50' | 'p95'): number =>
    Math.ceil(durations.reduce((sum, duration) => sum + (duration?.[percentile] ?? 0), 0) / 60_000);
  return estimates.isMeasured('reboot') ? `about ${minutes('p50')} min` : `about ${minutes('p50')} to ${minutes('p95')} min`;
}
