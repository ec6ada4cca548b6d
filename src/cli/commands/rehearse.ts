import { type Command, Option } from 'commander';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { formatDuration } from '../../model/text/format.ts';
import type { RehearsalProgress, RehearsalReport } from '../../model/run/rehearsal.ts';
import type { Clock } from '../../ports/clock.ts';
import { buildRehearsalJson, formatRehearsalReport } from '../../report/rehearsal/rehearsal.ts';
import type { Terminal } from '../../report/terminal/terminal.ts';
import { Exit, type ExitCode } from '../errors/exit-codes.ts';
import { readFileNamedOnCommandLine, writeFileNamedOnCommandLine } from '../options/file-arguments.ts';
import { addScheduleOption, addTargetsArgument, collectRepeatedOption, parseWholeNumberOption } from '../options/options.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import type { CliActions } from '../interfaces.ts';
import { findBlockingRun } from '../unfinished-run.ts';
import type { CliSession } from '../session.ts';
import { rehearsalOutput } from '../json/rehearsal.ts';
import { formatCommandWithScope } from '../../model/plan/targets.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { formatScheduleHolds } from '../../report/status/hold-status.ts';
import { defaultScheduleName } from '../../model/schedules/run-schedule.ts';

interface RehearseOptions {
  readonly fail?: readonly string[];
  readonly everySingleFault?: true;
  readonly newKernel?: true;
  readonly seed?: number;
  readonly save?: string;
  readonly schedule?: string;
  readonly scenario?: string;
  readonly json?: true;
}

export function addRehearseCommand(program: Command, session: CliSession): void {
  addScheduleOption(addTargetsArgument(program.command('rehearse')))
    .description('simulate a run on a copy of this cluster, optionally with failures; changes nothing')
    .option('--fail <words>', "inject a failure, such as 'pve2 never-returns'; can be repeated", collectRepeatedOption)
    .addOption(new Option('--every-single-fault', 'repeat the simulation once for every possible fault at every step').conflicts('fail'))
    .addOption(new Option('--new-kernel', 'assume that every node gets a new kernel, to try the reboots').conflicts('scenario'))
    .option('--seed <number>', 'random seed, for different timings; 0 uses typical durations', parseWholeNumberOption)
    .addOption(new Option('--save <file>', 'save the simulated cluster and its faults as a scenario file').conflicts('scenario'))
    .option('--scenario <file>', 'simulate the scenario in this file instead of this cluster; works on any machine')
    .option('--json', 'print the full result as JSON')
    .action(async (targets: readonly string[], options: RehearseOptions) => {
      const { json, save, scenario, schedule } = options;
      if (scenario !== undefined && schedule !== undefined)
        throw new CommandRefusedError('--scenario takes no schedule', '', `write it into ${scenario}, under the key schedule`);
      if (scenario !== undefined && targets.length > 0)
        throw new CommandRefusedError('--scenario takes no targets', '', `write them into ${scenario}, under the key targets`);
      session.setRunScope(omitUndefined({ schedule }), targets);
      if (scenario === undefined) await printScheduleHolds(session, schedule ?? defaultScheduleName);
      const report = await runRehearseCommand(session, options);
      const { scenarioText } = report;
      if (json) session.printJson(rehearsalOutput, buildRehearsalJson(report), report.plan);
      else session.print(formatRehearsalReport(report, { ...session.textOptions(), ...omitUndefined({ scenario }) }));
      if (!json && scenario === undefined && options.newKernel !== true && hasUntriedReboots(report))
        session.print(`To try the reboots too: proxroll ${formatCommandWithScope('rehearse', report.plan)} --new-kernel`);
      if (save !== undefined && scenarioText !== undefined) {
        await writeFileNamedOnCommandLine(save, () => session.environment.writeText(save, scenarioText));
        session.printNotice(`The scenario was saved. Replay it with: proxroll rehearse --scenario ${save}`);
      }
      session.exit = getRehearsalExitCode(report);
    });
}

/** The copy has no holds on schedules, so that a run can be tried before its hold is released. */
async function printScheduleHolds(session: CliSession, name: string): Promise<void> {
  const statuses = await (await session.connectForRecords()).readSchedules({ includesOnlySchedule: true });
  const status = statuses?.find((one) => one.name === name);
  for (const text of status === undefined ? [] : formatScheduleHolds(status, session.environment.clock.now(), session.textOptions()))
    session.printNotice(text);
}

function hasUntriedReboots({ plan: { targets, schedule, nodePlans }, rehearsed: { end } }: RehearsalReport): boolean {
  const coversNodes = targets?.nodes.length !== 0 && schedule?.stages?.includes('nodes') !== false;
  const hasEnded = end.kind === 'finished' || end.kind === 'nothing-to-do';
  return coversNodes && hasEnded && nodePlans.every(({ rebootReasons }) => rebootReasons.length === 0);
}

/**
 * Refuses to overwrite a file unless an earlier rehearsal (a simulated run) saved it. The check happens before the rehearsal, which can
 * take a long time.
 */
async function assertSafeToOverwrite(session: CliSession, file: string): Promise<void> {
  let text: string;
  try {
    text = await session.environment.readText(file);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return;
    if (code !== 'EISDIR') throw error;
    throw new CommandRefusedError(`${file} is a folder, not a file`, '', 'give --save a file');
  }
  if (!text.startsWith(savedScenarioPrefix))
    throw new CommandRefusedError(`${file} already exists and is not a saved rehearsal`, '', 'choose a different file name for --save');
}

/**
 * The size limit of a scenario file, because parsing YAML needs many times the file's size in memory. Even a cluster with thousands of
 * guests stays well below this limit.
 */
const maxScenarioLength = 8 * 1024 ** 2;

/**
 * Reads the text of a scenario file.
 *
 * @throws CommandRefusedError if the file cannot be read or is too large.
 */
async function readScenario(session: CliSession, file: string): Promise<string> {
  const expected = 'a file written by --save';
  const text = await readFileNamedOnCommandLine(session.environment, file, expected);
  if (text.length > maxScenarioLength)
    throw new CommandRefusedError(`${file} could not be read`, 'it is larger than 8 MiB', `specify ${expected}`);
  return text;
}

/** Every scenario file that `--save` writes begins with this text. */
const savedScenarioPrefix = '# The twin of ';

/**
 * Implements `proxroll rehearse`, which simulates a run on a copy of the cluster.
 *
 * @throws CommandRefusedError if a requested fault or the scenario file is invalid.
 */
export async function runRehearseCommand(
  session: CliSession,
  { fail = [], everySingleFault, newKernel, seed, save, scenario }: RehearseOptions,
): Promise<RehearsalReport> {
  const [
    { runRehearsal, prepareScenarioRehearsal, prepareClusterRehearsal },
    { InvalidFaultError },
    { ScenarioFileError },
    { assumeNewKernel },
  ] = await Promise.all([
    import('../../../sim/rehearsal/rehearse.ts'),
    import('../../../sim/rehearsal/fail-option.ts'),
    import('../../../sim/scenario/yaml/parse-yaml.ts'),
    import('../../../sim/rehearsal/new-kernel.ts'),
  ]);
  if (save !== undefined) await assertSafeToOverwrite(session, save);
  try {
    const setup =
      scenario === undefined
        ? await prepareClusterRehearsal(await observeCluster(session), await session.readConfigFile(), seed ?? 0)
        : await prepareScenarioRehearsal(await readScenario(session, scenario), scenario, seed);
    const { nodes, guests = {} } = setup.scenario.world;
    if (Object.keys(guests).length > largeClusterGuestCount)
      session.printNotice(`Rehearsing ${Object.keys(nodes).length} nodes with ${Object.keys(guests).length} guests.`);
    const progress = new RehearsalProgressPrinter(session.environment.err, session.environment.clock);
    try {
      return await runRehearsal(newKernel ? await assumeNewKernel(setup) : setup, {
        version: session.environment.version,
        fail,
        everySingleFault: everySingleFault === true,
        save: save !== undefined,
        onPart: (part) => progress.update(part),
      });
    } finally {
      progress.end();
    }
  } catch (error) {
    if (error instanceof InvalidFaultError)
      throw new CommandRefusedError(
        'the requested failure cannot be simulated',
        error.message,
        rich`see the list of failures in: ${cmd`man proxroll`}, or docs/commands.md`,
      );
    if (error instanceof ScenarioFileError)
      throw new CommandRefusedError(
        `${scenario ?? 'the scenario'} is not a valid scenario`,
        summarizeProblems(error.message.split('\n')),
        rich`correct the file, or write one with: ${cmd`proxroll rehearse --save FILE`}`,
      );
    throw error;
  }
}

/** An unfinished run blocks a rehearsal, as it blocks the next real run. */
async function observeCluster(session: CliSession): ReturnType<CliActions['observe']> {
  const actions = await session.connect();
  const observed = await actions.observe();
  const blockingRun = await findBlockingRun(actions, session.globals.schedule);
  return blockingRun === undefined ? observed : { ...observed, findings: [blockingRun.finding, ...observed.findings] };
}

/** Simulating a cluster with more guests than this is slow, so the user is told the cluster's size before the simulation starts. */
const largeClusterGuestCount = 300;

/**
 * Joins the first few problems into one line. The rest are only counted, because a file of the wrong kind causes a problem on every line.
 */
function summarizeProblems(problems: readonly string[], maxCount = 3): string {
  const omittedCount = problems.length - maxCount;
  return `${problems.slice(0, maxCount).join('; ')}${omittedCount > 0 ? `; and ${omittedCount} more` : ''}`;
}

function getRehearsalExitCode({ rehearsed: { end, broken, notInjected }, problems, singleFaults }: RehearsalReport): ExitCode {
  const hasFailedSingleFault = singleFaults?.outcomes.some((outcome) => outcome.broken.length > 0 || outcome.end.kind === 'stuck') === true;
  if (broken.length > 0 || problems.length > 0 || hasFailedSingleFault) return Exit.bug;
  switch (end.kind) {
    case 'finished':
    case 'goes-on':
    case 'nothing-to-do':
      // The command fails if a requested fault was never triggered, because the simulation then did not test that fault.
      return notInjected.length === 0 ? Exit.ok : Exit.bug;
    case 'blocked':
      return Exit.blocked;
    case 'paused':
    case 'away':
    case 'failed':
    case 'abandoned':
      return Exit.paused;
    case 'busy':
      return Exit.busy;
    case 'stuck':
      return Exit.bug;
    default:
      return end satisfies never;
  }
}

/** A progress line appears only after the simulated run has been going for this long. */
const progressDelayMs = 2000;
/**
 * Progress is printed less often to a log than to a terminal, because a terminal overwrites the previous line and a log keeps every line.
 */
const [terminalIntervalMs, logIntervalMs] = [1000, 15_000];

/** The remaining time is estimated only after this fraction of the work is done. */
const minShareForEstimate = 0.005;

/** Prints the progress of a slow rehearsal and its estimated remaining time to stderr. */
export class RehearsalProgressPrinter {
  readonly #err: Terminal;
  readonly #clock: Clock;
  readonly #startedMs: number;
  /**
   * Records when the current phase began. The remaining time is estimated per phase, because planning, simulating the nodes and injecting
   * faults progress at different speeds.
   */
  #phaseStart: { readonly of: RehearsalProgress['of']; readonly share: number; readonly atMs: number } | undefined;
  #lastPrintedMs = Number.NEGATIVE_INFINITY;

  constructor(err: Terminal, clock: Clock) {
    this.#err = err;
    this.#clock = clock;
    this.#startedMs = clock.elapsed();
  }

  update(part: RehearsalProgress): void {
    const nowMs = this.#clock.elapsed();
    if (this.#phaseStart?.of !== part.of || this.#phaseStart.share === 0)
      this.#phaseStart = { of: part.of, share: part.share, atMs: nowMs };
    const gained = part.share - this.#phaseStart.share;
    const intervalMs = this.#err.isTerminal ? terminalIntervalMs : logIntervalMs;
    if (gained < minShareForEstimate || nowMs - this.#startedMs < progressDelayMs || nowMs - this.#lastPrintedMs < intervalMs) return;
    this.#lastPrintedMs = nowMs;
    const text = formatRehearsalProgress(part, ((nowMs - this.#phaseStart.atMs) * part.share) / gained);
    this.#err.write(this.#err.isTerminal ? `\r${text}\x1b[K` : `${text}\n`);
  }

  /** Clears the progress line on a terminal, because the result is printed next. */
  end(): void {
    if (this.#err.isTerminal && this.#lastPrintedMs > 0) this.#err.write('\r\x1b[K');
  }
}

/**
 * Formats a line such as `12 of 32 nodes rehearsed, about 40 s left`.
 *
 * @param tookMs How long the work that is already done has taken.
 */
export function formatRehearsalProgress({ of, done, all, share }: RehearsalProgress, tookMs: number): string {
  const what = of === 'nodes' ? 'nodes rehearsed' : 'single faults tried';
  const remainingMs = Math.ceil((tookMs * (1 - share)) / share / 1000) * 1000;
  return `${done} of ${all} ${what}${remainingMs === 0 ? '' : `, about ${formatDuration(remainingMs)} left`}`;
}
