import { type Command, Option } from 'commander';
import { defined } from '../model/defined.ts';
import { durationText } from '../model/amounts.ts';
import type { RehearsalPart, RehearsalReport } from '../model/rehearsal.ts';
import type { Clock } from '../ports/clock.ts';
import { rehearsalJson, rehearsalText } from '../report/rehearsal.ts';
import type { Terminal } from '../report/terminal.ts';
import { Exit, type ExitCode } from './exit-codes.ts';
import { readNamed, writeNamed } from './named-files.ts';
import { gathered, wholeNumber } from './options.ts';
import { Refused } from './refused.ts';
import type { Session } from './session.ts';

interface RehearseOptions {
  readonly fail?: readonly string[];
  readonly everySingleFault?: true;
  readonly seed?: number;
  readonly save?: string;
  readonly scenario?: string;
  readonly json?: true;
}

export function addRehearse(program: Command, session: Session): void {
  program
    .command('rehearse')
    .description('simulate a run on a copy of this cluster, with failures if you like; changes nothing')
    .option('--fail <words>', "let this go wrong, such as 'pve2 never-returns'; may be given several times", gathered)
    .addOption(new Option('--every-single-fault', 'rehearse again with each single fault at each step it can hit').conflicts('fail'))
    .option('--seed <number>', 'random seed, for different timings; 0 gives everything its usual time', wholeNumber)
    .addOption(new Option('--save <file>', 'write the twin and its faults as a scenario file').conflicts('scenario'))
    .option('--scenario <file>', 'rehearse what this file says instead; needs no cluster')
    .option('--json', 'print all of it as JSON')
    .action(async (options: RehearseOptions) => {
      const { json, save, scenario } = options;
      const report = await rehearsed(session, options);
      const { scenarioText } = report;
      if (json) session.json(rehearsalJson(report));
      else session.say(rehearsalText(report, { ...session.textOptions(), ...defined({ scenario }) }));
      if (save !== undefined && scenarioText !== undefined) {
        await writeNamed(save, () => session.entrance.writeText(save, scenarioText));
        session.remark(`Saved; replay it with: proxroll rehearse --scenario ${save}`);
      }
      session.exit = exitOf(report);
    });
}

/** Asked before the work: only what was saved by another rehearsal is written over. @throws Refused */
async function demandRoom(session: Session, file: string): Promise<void> {
  let text: string;
  try {
    text = await session.entrance.readText(file);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return;
    if (code !== 'EISDIR') throw error;
    throw new Refused(`${file} is a folder, not a file`, '', 'give --save a file');
  }
  if (!text.startsWith(savedBeginning)) throw new Refused(`${file} is there already, and no rehearsal`, '', 'give --save another name');
}

/** Parsing YAML takes many times its size in memory. The twin of a cluster with thousands of guests is well below this. */
const maxScenarioLength = 8 * 1024 ** 2;

/** @throws Refused */
async function readScenario(session: Session, file: string): Promise<string> {
  const wanted = 'a file that --save has written';
  const text = await readNamed(session.entrance, file, wanted);
  if (text.length > maxScenarioLength) throw new Refused(`${file} could not be read`, 'it is larger than 8 MiB', `name ${wanted}`);
  return text;
}

/** As the first comment of every saved rehearsal begins. */
const savedBeginning = '# The twin of ';

/** @throws Refused for what cannot be rehearsed */
export async function rehearsed(
  session: Session,
  { fail = [], everySingleFault, seed, save, scenario }: RehearseOptions,
): Promise<RehearsalReport> {
  const [{ rehearseOn, scenarioStand, twinStand }, { FaultProblem }, { SpecProblem }] = await Promise.all([
    import('../../sim/twin-rehearsal.ts'),
    import('../../sim/fault-words.ts'),
    import('../../sim/located-yaml.ts'),
  ]);
  if (save !== undefined) await demandRoom(session, save);
  try {
    const stand =
      scenario === undefined
        ? await twinStand(await (await session.actions()).observe(), await session.config(), seed ?? 0)
        : await scenarioStand(await readScenario(session, scenario), scenario, seed);
    const { nodes, guests = {} } = stand.scenario.world;
    if (Object.keys(guests).length > manyGuests)
      session.remark(`Rehearsing ${Object.keys(nodes).length} nodes with ${Object.keys(guests).length} guests.`);
    const progress = new RehearsalProgress(session.entrance.err, session.entrance.clock);
    try {
      return await rehearseOn(stand, {
        version: session.entrance.version,
        fail,
        everySingleFault: everySingleFault === true,
        save: save !== undefined,
        onPart: (part) => progress.tell(part),
      });
    } finally {
      progress.end();
    }
  } catch (error) {
    if (error instanceof FaultProblem)
      throw new Refused('that cannot be rehearsed', error.message, 'see the words in: man proxroll, or docs/rehearsing.md');
    if (error instanceof SpecProblem)
      throw new Refused(
        `${scenario ?? 'the scenario'} is no scenario`,
        firstOf(error.message.split('\n')),
        'correct the file, or write one with: proxroll rehearse --save FILE',
      );
    throw error;
  }
}

/** So many take longer than a person expects an answer to take. */
const manyGuests = 300;

/** A file of another kind is wrong in every line, and nobody reads them all. */
function firstOf(problems: readonly string[], most = 3): string {
  const more = problems.length - most;
  return `${problems.slice(0, most).join('; ')}${more > 0 ? `; and ${more} more` : ''}`;
}

function exitOf({ rehearsed: { end, broken, unstruck }, problems, singleFaults }: RehearsalReport): ExitCode {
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
const patienceMs = 2000;
/** A screen shows one line, always the newest; a file or a journal keeps each of them. */
const [onScreenMs, inFileMs] = [1000, 15_000];

/** From less nothing can be reckoned. */
const leastShare = 0.005;

/** How far a rehearsal is and how long it will still take, for a person who waits: on stderr, and only when it takes long. */
export class RehearsalProgress {
  readonly #err: Terminal;
  readonly #clock: Clock;
  readonly #beganMs: number;
  /** Where this part got under way: nodes and single faults take their own time, and planning a large cluster says nothing of either. */
  #from: { readonly of: RehearsalPart['of']; readonly share: number; readonly atMs: number } | undefined;
  #toldMs = Number.NEGATIVE_INFINITY;

  constructor(err: Terminal, clock: Clock) {
    this.#err = err;
    this.#clock = clock;
    this.#beganMs = clock.elapsed();
  }

  tell(part: RehearsalPart): void {
    const nowMs = this.#clock.elapsed();
    if (this.#from?.of !== part.of || this.#from.share === 0) this.#from = { of: part.of, share: part.share, atMs: nowMs };
    const gained = part.share - this.#from.share;
    const everyMs = this.#err.isTerminal ? onScreenMs : inFileMs;
    if (gained < leastShare || nowMs - this.#beganMs < patienceMs || nowMs - this.#toldMs < everyMs) return;
    this.#toldMs = nowMs;
    const text = partText(part, ((nowMs - this.#from.atMs) * part.share) / gained);
    this.#err.write(this.#err.isTerminal ? `\r${text}\x1b[K` : `${text}\n`);
  }

  /** Leaves nothing on a screen: the answer comes next. */
  end(): void {
    if (this.#err.isTerminal && this.#toldMs > 0) this.#err.write('\r\x1b[K');
  }
}

/** `12 of 32 nodes rehearsed, about 40 s left`. @param tookMs what the share that is done takes */
export function partText({ of, done, all, share }: RehearsalPart, tookMs: number): string {
  const what = of === 'nodes' ? 'nodes rehearsed' : 'single faults tried';
  const leftMs = Math.ceil((tookMs * (1 - share)) / share / 1000) * 1000;
  return `${done} of ${all} ${what}${leftMs === 0 ? '' : `, about ${durationText(leftMs)} left`}`;
}
