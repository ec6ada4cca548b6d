import { type Command, Option } from 'commander';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { formatDuration } from '../../model/text/format.ts';
import type { RehearsalProgress, RehearsalReport } from '../../model/run/rehearsal.ts';
import type { Clock } from '../../ports/clock.ts';
import { buildRehearsalJson, formatRehearsalReport } from '../../report/rehearsal/rehearsal.ts';
import type { Terminal } from '../../report/terminal/terminal.ts';
import { Exit, type ExitCode } from '../exit-codes.ts';
import { readFileArgument, writeFileArgument } from '../file-arguments.ts';
import { collectRepeatedOption, parseWholeNumberOption } from '../options.ts';
import { CommandRefusedError } from '../errors.ts';
import type { CliSession } from '../session.ts';

interface RehearseOptions {
  readonly fail?: readonly string[];
  readonly everySingleFault?: true;
  readonly seed?: number;
  readonly save?: string;
  readonly scenario?: string;
  readonly json?: true;
}

export function addRehearseCommand(program: Command, session: CliSession): void {
  program
    .command('rehearse')
    .description('simulate a run on a copy of this cluster, with failures if you like; changes nothing')
    .option('--fail <words>', "let this go wrong, such as 'pve2 never-returns'; may be given several times", collectRepeatedOption)
    .addOption(new Option('--every-single-fault', 'rehearse again with each single fault at each step it can hit').conflicts('fail'))
    .option('--seed <number>', 'random seed, for different timings; 0 gives everything its usual time', parseWholeNumberOption)
    .addOption(new Option('--save <file>', 'write the twin and its faults as a scenario file').conflicts('scenario'))
    .option('--scenario <file>', 'rehearse what this file says instead; needs no cluster')
    .option('--json', 'print all of it as JSON')
    .action(async (options: RehearseOptions) => {
      const { json, save, scenario } = options;
      const report = await runRehearseCommand(session, options);
      const { scenarioText } = report;
      if (json) session.printJson(buildRehearsalJson(report));
      else session.print(formatRehearsalReport(report, { ...session.textOptions(), ...omitUndefined({ scenario }) }));
      if (save !== undefined && scenarioText !== undefined) {
        await writeFileArgument(save, () => session.environment.writeText(save, scenarioText));
        session.printNotice(`Saved; replay it with: proxroll rehearse --scenario ${save}`);
      }
      session.exit = getRehearsalExitCode(report);
    });
}

/** Asked before the work: only what was saved by another rehearsal is written over. @throws CommandRefusedError */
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
    throw new CommandRefusedError(`${file} is there already, and no rehearsal`, '', 'give --save another name');
}

/** Parsing YAML takes many times its size in memory. The twin of a cluster with thousands of guests is well below this. */
const maxScenarioLength = 8 * 1024 ** 2;

/** @throws CommandRefusedError */
async function readScenario(session: CliSession, file: string): Promise<string> {
  const wanted = 'a file that --save has written';
  const text = await readFileArgument(session.environment, file, wanted);
  if (text.length > maxScenarioLength)
    throw new CommandRefusedError(`${file} could not be read`, 'it is larger than 8 MiB', `name ${wanted}`);
  return text;
}

/** As the first comment of every saved rehearsal begins. */
const savedScenarioPrefix = '# The twin of ';

/** @throws CommandRefusedError for what cannot be rehearsed */
export async function runRehearseCommand(
  session: CliSession,
  { fail = [], everySingleFault, seed, save, scenario }: RehearseOptions,
): Promise<RehearsalReport> {
  const [{ runRehearsal, prepareScenarioRehearsal, prepareClusterRehearsal }, { InvalidFaultError }, { ScenarioFileError }] =
    await Promise.all([
      import('../../../sim/rehearsal/rehearse.ts'),
      import('../../../sim/rehearsal/fail-option.ts'),
      import('../../../sim/scenario/yaml/parse-yaml.ts'),
    ]);
  if (save !== undefined) await assertSafeToOverwrite(session, save);
  try {
    const stand =
      scenario === undefined
        ? await prepareClusterRehearsal(await (await session.connect()).observe(), await session.config(), seed ?? 0)
        : await prepareScenarioRehearsal(await readScenario(session, scenario), scenario, seed);
    const { nodes, guests = {} } = stand.scenario.world;
    if (Object.keys(guests).length > largeClusterGuestCount)
      session.printNotice(`Rehearsing ${Object.keys(nodes).length} nodes with ${Object.keys(guests).length} guests.`);
    const progress = new RehearsalProgressPrinter(session.environment.err, session.environment.clock);
    try {
      return await runRehearsal(stand, {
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
      throw new CommandRefusedError('that cannot be rehearsed', error.message, 'see the words in: man proxroll, or docs/rehearsing.md');
    if (error instanceof ScenarioFileError)
      throw new CommandRefusedError(
        `${scenario ?? 'the scenario'} is no scenario`,
        summarizeProblems(error.message.split('\n')),
        'correct the file, or write one with: proxroll rehearse --save FILE',
      );
    throw error;
  }
}

/** So many take longer than a person expects an answer to take. */
const largeClusterGuestCount = 300;

/** A file of another kind is wrong in every line, and nobody reads them all. */
function summarizeProblems(problems: readonly string[], most = 3): string {
  const more = problems.length - most;
  return `${problems.slice(0, most).join('; ')}${more > 0 ? `; and ${more} more` : ''}`;
}

function getRehearsalExitCode({ rehearsed: { end, broken, unstruck }, problems, singleFaults }: RehearsalReport): ExitCode {
  const lost = singleFaults?.outcomes.some((outcome) => outcome.broken.length > 0 || outcome.end.kind === 'stuck') === true;
  if (broken.length > 0 || problems.length > 0 || lost) return Exit.bug;
  switch (end.kind) {
    case 'finished':
    case 'goes-on':
    case 'nothing-to-do':
      // A run that was not struck says nothing about the fault.
      return unstruck.length === 0 ? Exit.ok : Exit.bug;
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

/** Shorter waits are not announced. */
const progressDelayMs = 2000;
/** A screen shows one line, always the newest; a file or a journal keeps each of them. */
const [onScreenMs, inFileMs] = [1000, 15_000];

/** From less nothing can be reckoned. */
const minShareForEstimate = 0.005;

/** How far a rehearsal is and how long it will still take, for a person who waits: on stderr, and only when it takes long. */
export class RehearsalProgressPrinter {
  readonly #err: Terminal;
  readonly #clock: Clock;
  readonly #beganMs: number;
  /** Where this part got under way: nodes and single faults take their own time, and planning a large cluster says nothing of either. */
  #from: { readonly of: RehearsalProgress['of']; readonly share: number; readonly atMs: number } | undefined;
  #toldMs = Number.NEGATIVE_INFINITY;

  constructor(err: Terminal, clock: Clock) {
    this.#err = err;
    this.#clock = clock;
    this.#beganMs = clock.elapsed();
  }

  update(part: RehearsalProgress): void {
    const nowMs = this.#clock.elapsed();
    if (this.#from?.of !== part.of || this.#from.share === 0) this.#from = { of: part.of, share: part.share, atMs: nowMs };
    const gained = part.share - this.#from.share;
    const everyMs = this.#err.isTerminal ? onScreenMs : inFileMs;
    if (gained < minShareForEstimate || nowMs - this.#beganMs < progressDelayMs || nowMs - this.#toldMs < everyMs) return;
    this.#toldMs = nowMs;
    const text = formatRehearsalProgress(part, ((nowMs - this.#from.atMs) * part.share) / gained);
    this.#err.write(this.#err.isTerminal ? `\r${text}\x1b[K` : `${text}\n`);
  }

  /** Leaves nothing on a screen: the answer comes next. */
  end(): void {
    if (this.#err.isTerminal && this.#toldMs > 0) this.#err.write('\r\x1b[K');
  }
}

/** `12 of 32 nodes rehearsed, about 40 s left`. @param tookMs what the share that is done takes */
export function formatRehearsalProgress({ of, done, all, share }: RehearsalProgress, tookMs: number): string {
  const what = of === 'nodes' ? 'nodes rehearsed' : 'single faults tried';
  const leftMs = Math.ceil((tookMs * (1 - share)) / share / 1000) * 1000;
  return `${done} of ${all} ${what}${leftMs === 0 ? '' : `, about ${formatDuration(leftMs)} left`}`;
}
