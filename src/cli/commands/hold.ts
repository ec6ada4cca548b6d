import type { Command } from 'commander';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import {
  clusterHoldPath,
  divideHoldPeriods,
  findActiveHold,
  formatHoldPeriods,
  formatHoldSummary,
  isProxrollHoldFile,
  nodeHoldPath,
  isHoldActive,
  type HoldPeriod,
  type HoldRequest,
} from '../../model/holds-and-freezes/holds-and-freezes.ts';
import { describeRelease } from '../../model/holds-and-freezes/hold-periods.ts';
import type { HoldFileContents } from '../../model/cluster/node.ts';
import { parsePointInTime } from '../../model/time/point-in-time.ts';
import { formatDateTime } from '../../report/terminal/time-format.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { formatHoldBlock } from '../../report/status/hold-status.ts';
import type { CliSession } from '../session.ts';
import { holdOutput } from '../json/controls.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { findScheduleToHold, holdSchedule, unholdSchedule } from './hold-schedule.ts';
import { posixQuote } from '../../model/text/posix-quote.ts';
import { parseTypedGuest } from '../../model/guest-selectors/selector.ts';

interface HoldOptions {
  readonly cluster?: true;
  readonly schedule?: string;
  readonly reason: string;
  readonly from?: string;
  readonly until?: string;
  readonly force?: true;
  readonly json?: true;
}

/** A hold applies to one node or guest, or to the whole cluster if `node` is missing. */
interface HoldTarget {
  readonly node?: string;
  readonly title: string;
  readonly path: string;
  readonly release: string;
}

const nameHelp = "a node's short name, a guest's VMID or name, or a schedule's name";
const scheduleHelp = 'name a schedule, if a node or guest has the same name';

/** Adds the `hold` and `unhold` commands. A hold is a file on a node or in a guest that excludes it from patching, or a record that skips a schedule's runs. */
export function addHoldCommands(program: Command, session: CliSession): void {
  program
    .command('hold')
    .description("leave a node or guest alone for a while, or skip a schedule's next run")
    .argument('[name]', nameHelp)
    .option('--cluster', 'put the whole cluster on hold, so that no scheduled run starts')
    .option('--schedule <name>', scheduleHelp)
    .option('--reason <text>', 'the reason for the hold, which is shown together with your user name', '')
    .option('--from <time>', 'when the hold begins, if not at once; a relative --until then counts from that time')
    .option('--until <time>', "when the hold expires: 2026-12-01, 2026-12-01T06:00, 'tomorrow 06:00', saturday, 2h, 3d")
    .option('--force', 'replace a manually created hold file without asking')
    .option('--json', 'print the result as JSON')
    .action(async (name: string | undefined, options: HoldOptions) => {
      const schedule = await findScheduleToHold(session, 'hold', name, options);
      if (schedule === undefined) return hold(session, parseHoldTarget(name, options), options);
      const times = parseHoldTimes(`schedule ${schedule.name}`, options, session.environment.clock.now());
      return holdSchedule(session, schedule, (options.from ?? options.until) === undefined ? undefined : times, options);
    });
  program
    .command('unhold')
    .description('release a node, guest or schedule that was put on hold')
    .argument('[name]', nameHelp)
    .option('--cluster', 'release the hold on the whole cluster')
    .option('--schedule <name>', scheduleHelp)
    .option('--force', 'remove a manually created hold file without asking')
    .option('--json', 'print the result as JSON')
    .action(async (name: string | undefined, options: Omit<HoldOptions, 'reason'>) => {
      const schedule = await findScheduleToHold(session, 'unhold', name, options);
      return schedule === undefined ? unhold(session, parseHoldTarget(name, options), options) : unholdSchedule(session, schedule, options);
    });
}

/**
 * Determines whether a hold applies to one node or to the cluster.
 *
 * @throws CommandRefusedError unless exactly one of a node name and `--cluster` is given.
 */
function parseHoldTarget(node: string | undefined, { cluster }: Pick<HoldOptions, 'cluster'>): HoldTarget {
  if ((node === undefined) !== (cluster === true))
    throw new CommandRefusedError(
      'nothing was changed: either a name or --cluster is required, but not both',
      '',
      'name one node, guest or schedule, or use --cluster for the whole cluster',
    );
  if (node === undefined) return { title: 'the cluster', path: clusterHoldPath, release: 'proxroll unhold --cluster' };
  return { node, title: node, path: nodeHoldPath, release: `proxroll unhold ${toSingleWord(node)}` };
}

/** A shell would split a name such as `ct 102` or `node pve1`, so advice uses the form that means the same in one word. */
function toSingleWord(name: string): string {
  return posixQuote(`${parseTypedGuest(name)?.vmid ?? name.trim().replace(/^(node|machine)\s*[\s:/]\s*/i, '$1:')}`);
}

async function hold(session: CliSession, target: HoldTarget, options: HoldOptions): Promise<void> {
  const { reason, json } = options;
  const { node, title, path } = target;
  const nowMs = session.environment.clock.now();
  const times = parseHoldTimes(title, options, nowMs);
  const { fromMs, untilMs } = times;
  const config = await session.config();
  if (node !== undefined && !config.hold_paths.includes(path))
    throw new CommandRefusedError(
      `${node} was not put on hold: runs would ignore the hold file`,
      `hold_paths in the configuration does not include ${path}`,
      `add ${path} to hold_paths, or create one of the files listed there on ${node} by hand`,
    );
  const actions = await session.connect();
  const existing = (await actions.readHoldFiles(node)).find((file) => file.path === path);
  const isHeld = existing !== undefined && isHoldActive(existing.text, nowMs);
  if (fromMs !== undefined && isHeld && !isProxrollHoldFile(existing.text))
    throw new CommandRefusedError(
      `nothing was changed: ${title} has a hand-written hold, to which no later one can be added`,
      `${path}: ${summarizeHoldFile(existing)}`,
      rich`replace it first: ${cmd`proxroll hold ${node === undefined ? '--cluster' : toSingleWord(node)} --force`}`,
    );
  if (!(await confirmHoldChange(session, title, existing, options, 'Replace it?'))) return;
  await actions.hold(node, { reason, ...times });
  const { kept, removed } = divideHoldPeriods(existing?.text, times, nowMs);
  const replaced = joinPeriods(removed);
  if (json)
    return session.printJson(holdOutput, {
      ...toTargetJson(target),
      held: fromMs === undefined || isHeld,
      reason,
      ...times,
      ...omitUndefined({ replaced }),
    });
  const state = fromMs === undefined ? 'is on hold' : `will be on hold from ${formatDateTime(fromMs)}`;
  const hint = describeRelease(times, kept, nowMs);
  session.print(`${title} ${state}${untilMs === undefined ? '' : ` until ${formatDateTime(untilMs)}`}. ${hint}: ${target.release}`);
  if (replaced !== undefined) session.print(`This replaces the previous hold: ${summarizeHoldFile({ text: replaced })}`);
  printKeptPeriods(session, kept);
}

function joinPeriods(periods: readonly HoldPeriod[]): string | undefined {
  return periods.length === 0 ? undefined : formatHoldPeriods(periods).trim();
}

function printKeptPeriods(session: CliSession, periods: readonly HoldPeriod[]): void {
  for (const period of periods) session.print(`This hold stays: ${summarizeHoldFile(period)}`);
}

async function unhold(session: CliSession, target: HoldTarget, options: Omit<HoldOptions, 'reason'>): Promise<void> {
  const { node, title, path } = target;
  const actions = await session.connect();
  const files = await actions.readHoldFiles(node);
  const existing = files.find((file) => file.path === path);
  if (!(await confirmHoldChange(session, title, existing, options, 'Release it?'))) return;
  await actions.unhold(node);
  const nowMs = session.environment.clock.now();
  const periods = divideHoldPeriods(existing?.text, 'release', nowMs);
  const removed = joinPeriods(periods.removed);
  const other = findActiveHold(
    files.filter((file) => file !== existing),
    nowMs,
  );
  if (options.json) session.printJson(holdOutput, { ...toTargetJson(target), held: other !== 'none', ...omitUndefined({ removed }) });
  else if (other !== 'none') session.print(formatHoldBlock({ ...omitUndefined({ node }), known: true, ...other }, session.textOptions()));
  else if (removed === undefined) session.print(`${title} was not on hold.`);
  else if (periods.removed.some(({ fromMs }) => fromMs > nowMs))
    session.print(`${title} will not be on hold. The hold was: ${summarizeHoldFile({ text: removed })}`);
  else if (formatHoldSummary(removed) === '') session.print(`${title} is no longer on hold.`);
  else session.print(`${title} is no longer on hold. The hold was: ${summarizeHoldFile({ text: removed })}`);
  if (!options.json) printKeptPeriods(session, periods.kept);
}

function toTargetJson({ node }: HoldTarget) {
  return node === undefined ? { cluster: true } : { node };
}

/**
 * Asks for confirmation before replacing or removing a hold file that an administrator wrote by hand.
 *
 * @throws CommandRefusedError if confirmation is needed but the session is not interactive.
 */
async function confirmHoldChange(
  session: CliSession,
  node: string,
  existing: HoldFileContents | undefined,
  { force, json }: Pick<HoldOptions, 'force' | 'json'>,
  question: string,
): Promise<boolean> {
  const { environment } = session;
  if (force || existing === undefined || isProxrollHoldFile(existing.text) || !isHoldActive(existing.text, environment.clock.now()))
    return true;
  const what = `${node} has a hand-written hold`;
  if (json || !environment.interactive)
    throw new CommandRefusedError(
      `${what}, which was left unchanged`,
      `${existing.path}: ${summarizeHoldFile(existing)}`,
      'to change the hold anyway, repeat the command with --force',
    );
  if (await session.confirm(`${what} (${existing.path}): ${summarizeHoldFile(existing)}\n${question}`)) return true;
  session.printNotice('The hold was left unchanged.');
  return false;
}

function summarizeHoldFile({ text }: Pick<HoldFileContents, 'text'>): string {
  return toSingleLine(formatHoldSummary(text)) || 'no reason given';
}

/**
 * Parses `--from` and `--until`. A hold whose beginning has passed, such as `today`, begins at once.
 *
 * @throws CommandRefusedError if a text is not a valid time, or if the hold would never be in force.
 */
function parseHoldTimes(title: string, { from, until }: HoldOptions, nowMs: number): Pick<HoldRequest, 'fromMs' | 'untilMs'> {
  const refuse = (why: string, advice: string): never => {
    throw new CommandRefusedError(`${title} was not put on hold: ${why}`, `the time on this node is ${formatDateTime(nowMs)}`, advice);
  };
  const parse = (option: string, text: string, baseMs: number): number => {
    const time = parsePointInTime(text, baseMs);
    return 'ms' in time
      ? time.ms
      : refuse(time.wrong, `give ${option} a value such as 2026-12-01, 2026-12-01T06:00, 'tomorrow 06:00', 'sun 08:00', 2h or 3d`);
  };
  const fromMs = from === undefined ? nowMs : Math.max(nowMs, parse('--from', from, nowMs));
  // `tomorrow` names a day of the calendar, wherever the hold begins.
  const untilMs = until === undefined ? undefined : parse('--until', until, /today|tomorrow/i.test(until) ? nowMs : fromMs);
  if (untilMs !== undefined && untilMs <= nowMs)
    refuse(`${formatDateTime(untilMs)} is in the past`, 'give a time in the future, or omit --until');
  if (untilMs !== undefined && untilMs <= fromMs)
    refuse('the hold would end before it begins', `give --until a time after ${formatDateTime(fromMs)}`);
  return omitUndefined({ fromMs: fromMs > nowMs ? fromMs : undefined, untilMs });
}
