import { Option, type Command } from 'commander';
import { loadConfig } from '../config/load.ts';
import { defaultConfigFile } from '../config/places.ts';
import { admitRun } from '../gates/admission.ts';
import { defined } from '../model/defined.ts';
import { blocks, type Finding, type Fix } from '../model/finding.ts';
import { planDigest } from '../model/plan-facts.ts';
import { isIdle } from '../model/plan.ts';
import { plainView } from '../report/live.ts';
import { capital, wrapped } from '../report/paragraph.ts';
import { usualTimes } from '../report/usual-times.ts';
import type { RunState } from '../run/state.ts';
import { Exit } from './exit-codes.ts';
import { follow } from './follow.ts';
import { withParts, type Scope } from './options.ts';
import { reportOutcome } from './outcome.ts';
import { movedPlan, plannedText, refreshingText } from './planned-text.ts';
import { Refused } from './refused.ts';
import { serve } from './serve.ts';
import type { Session } from './session.ts';
import { standingRun } from './standing-run.ts';

interface RunOptions extends Scope {
  readonly dryRun?: true;
  readonly plan?: string;
  readonly yes?: true;
  readonly service?: true;
  readonly json?: true;
}

export function addRun(program: Command, session: Session): void {
  const run = program
    .command('run')
    .description('show the plan, ask, then start the run and watch it')
    .option('--dry-run', 'go through a run without changing anything');
  withParts(run)
    .option('--plan <digest>', 'do what this plan says, without asking; refuse when it would be another one now')
    .option('--reboot-only', 'install nothing, reboot every node once')
    .option('--renew', 'renew every certificate, due or not')
    .option('-y, --yes', 'do not ask')
    .option('--json', 'print how it ended as JSON; needs --yes or --dry-run')
    .addOption(new Option('--service', 'carry the run in this process, as proxroll.service does').hideHelp())
    .action(async (options: RunOptions) => {
      session.limit(options);
      if (options.service) {
        session.inService = true;
        session.exit = await serve(session, options.node ?? [], options.plan);
      } else if (options.dryRun) await dryRun(session, options);
      else await startAndFollow(session, options);
    });
}

async function dryRun(session: Session, { node = [], plan: approved, json }: RunOptions): Promise<void> {
  const view = plainView(session.entrance.err, session.globals.debug);
  const actions = await session.actions();
  const trigger = { kind: 'operator', ...defined({ plan: approved }) } as const;
  const outcome = await actions.startOrResume({
    nodes: node,
    trigger,
    dryRun: true,
    onFindings: () => undefined,
    onEvent: (entry, state) => view.entry(entry, state),
  });
  if ('plan' in outcome) {
    const preview = admitRun({ trigger, config: await session.config(), findings: outcome.findings, plan: outcome.plan });
    if (preview.kind === 'plan-changed') throw await movedPlan(actions, preview.requested, outcome.plan, session.asked(node), false);
  }
  session.exit = reportOutcome(session, outcome, json === true);
  // A run that stands in the way has exit codes of its own, as it has for whoever checks or plans.
  if (outcome.kind === 'blocked') session.exit = (await standingRun(actions))?.exit ?? session.exit;
}

async function startAndFollow(session: Session, { node = [], plan: approved, yes: notAsked, json }: RunOptions): Promise<void> {
  const { entrance } = session;
  const yes = notAsked === true || approved !== undefined;
  if (!yes && (json === true || !entrance.interactive)) {
    throw new Refused(
      `not started: ${json === true ? 'with --json nothing is asked' : 'there is no terminal to confirm on'}`,
      '',
      'start it without asking: proxroll run --yes, or: systemctl start proxroll',
    );
  }
  const actions = await session.actions();
  const standing = await standingRun(actions);
  if (standing !== undefined) {
    if (json) session.json({ outcome: 'blocked', findings: [standing.finding] });
    const { what, seen, next } = standing.finding;
    throw new Refused(`${what}, so nothing was started`, seen, next, standing.exit);
  }
  const { findings, plan } = await actions.plan({ nodes: node, onRefresh: (machines) => session.remark(refreshingText(machines)) });
  const earlier = await actions.readEarlier('');
  // This only spares the operator a pointless start. The service asks the gate again, under the cluster lock.
  const trigger = { kind: 'operator', ...defined({ plan: approved }) } as const;
  const preview = admitRun({ trigger, config: await session.config(), findings, plan });
  if (!yes && (await offeredShutdown(session, findings, earlier))) return startAndFollow(session, { node });
  const text = plannedText(findings, plan, session.textOptions(), earlier);
  if (json) session.remark(text);
  else session.say(text);
  if (preview.kind === 'blocked') {
    if (json) session.json({ outcome: 'blocked', findings });
    session.exit = Exit.blocked;
    return;
  }
  if (preview.kind === 'plan-changed') {
    if (json) session.json({ outcome: 'blocked', findings, digest: planDigest(plan) });
    throw await movedPlan(actions, preview.requested, plan, session.asked(node), true);
  }
  if (!yes && (isIdle(plan) || !(await session.agrees('Start this run?')))) {
    session.remark('Nothing was started.');
    return;
  }
  await actions.startService({ nodes: node, ...defined({ plan: approved }) });
  session.exit = await follow(session, actions, entrance.err, json === true);
}

/**
 * Guests that cannot move keep a first run from starting, or a single node from rebooting. A person at the terminal can let them be shut down.
 * @returns whether the configuration has changed, so that a run may start now
 */
async function offeredShutdown(session: Session, findings: readonly Finding[], earlier: readonly RunState[]): Promise<boolean> {
  const { entrance, globals } = session;
  const blocking = findings.filter(blocks);
  const unmoved = blocking.length > 0 ? blocking : findings.filter(({ leavesReboot }) => leavesReboot === true);
  const fixes = unmoved.flatMap(({ fixes = [] }) => fixes.find(({ shutsDown }) => shutsDown === true) ?? []);
  const lines = [...new Set(fixes.flatMap((fix: Fix) => fix.lines ?? []))];
  if (fixes.length < unmoved.length || lines.length === 0) return false;
  const file = globals.configFile ?? defaultConfigFile;
  const before = await entrance.readText(file).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return '';
    throw error;
  });
  const added = `${before === '' || before.endsWith('\n') ? '' : '\n'}# Guests that proxroll shuts down while their node reboots.\n${lines.join('\n')}\n`;
  // A file may be written so that nothing can be added at its end.
  if ('problems' in loadConfig(`${before}${added}`, file)) return false;
  const { width } = session.textOptions();
  const isOne = unmoved.length === 1 && unmoved[0]?.guests === undefined;
  const them = isOne ? 'it' : 'them';
  const those = blocking.length === 0 ? 'their node reboots: each' : 'their own node reboots, one node after the other: each';
  const choice = `proxroll can shut ${them} down while ${isOne ? 'its node reboots: it' : those} is then down for ${downText(earlier)}.`;
  session.say(
    [
      ...unmoved.flatMap(({ what, seen, leavesReboot }) =>
        wrapped(leavesReboot === true ? `${capital(what)}: ${seen}.` : `${what}.`, width),
      ),
      '',
      ...wrapped(`${choice} This adds to ${file}:`, width),
      '',
      ...lines.map((line) => `    ${line}`),
      '',
      '',
    ].join('\n'),
  );
  if (!(await session.agrees(`Shut ${them} down for the reboot?`))) return false;
  await entrance.addText(file, added);
  session.remark('');
  return true;
}

/** From the order to shut down until the node is back and starts them. */
function downText(earlier: readonly RunState[]): string {
  const usual = usualTimes(earlier);
  const spreads = (['stop-guests', 'reboot'] as const).map((kind) => usual.step('', kind));
  const minutes = (part: 'p50' | 'p95'): number => Math.ceil(spreads.reduce((sum, spread) => sum + (spread?.[part] ?? 0), 0) / 60_000);
  return usual.measured('reboot') ? `about ${minutes('p50')} min` : `some ${minutes('p50')} to ${minutes('p95')} min`;
}
