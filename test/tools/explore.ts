/** `./build.sh explore` tries fresh seeds and fault points on all cores, and saves each failure as a scenario. No change waits for it. */
import { randomInt } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { RandomStream } from '../../sim/runtime/random.ts';
import { listScenarioNames, scenariosFolder } from '../golden/golden-log.ts';
import { runOrdinarySeed, serializeOrdinarySeed } from '../seed-generators/ordinary-seeds.ts';
import { sweepFaults } from '../sweep/faults.ts';
import { formatSweepCommand, readSweepScenario, runWithFaultAt, sampleFaultTimesFromLog } from '../sweep/scenarios.ts';
import { formatFindings, type ExplorationFinding } from './findings.ts';
import { parseToolArgs, runIfEntryPoint, ToolUsageError } from './tool-cli.ts';
import { isInWorkShare, parseWorkShare, runInParallelProcesses } from './work-shares.ts';

const usage = `usage: ./build.sh explore [COUNT] [--from N]
  COUNT      the number of seeds, by default 200; each gives one random world and one fault point
  --from N   the first seed, to repeat an exploration
`;

interface Trial {
  readonly name: string;
  readonly problems: readonly string[];
  /** Lines that say how to repeat the trial, and how to keep it as a test. */
  readonly notes: readonly string[];
  readonly scenario: string;
}

/** Tries the world and the fault point of one seed, and saves those that fail in the folder. */
export async function exploreSeed(seed: number, folder: string): Promise<readonly ExplorationFinding[]> {
  const failed = [await tryWorld(seed), await tryFaultPoint(seed)].filter(({ problems }) => problems.length > 0);
  return failed.map(({ name, problems, notes, scenario }) => {
    const file = join(folder, `${name}.yaml`);
    mkdirSync(folder, { recursive: true });
    writeFileSync(file, `${[...problems, ...notes].join('\n').replace(/^/gm, '# ')}\n${scenario}`);
    return { file, problems };
  });
}

/** An exception is a finding too, and must not end the exploration. */
function toFailedResult(error: unknown): { readonly wrong: readonly string[]; readonly count: 0 } {
  return { wrong: [error instanceof Error ? (error.stack ?? error.message) : String(error)], count: 0 };
}

async function tryWorld(seed: number): Promise<Trial> {
  const { wrong } = await runOrdinarySeed(seed).catch(toFailedResult);
  const notes = [`Repeat it with: npm run seeds -- --only ${seed}`, 'To keep it as a test, move this file to test/seeds/.'];
  return { name: `seed-${seed}`, problems: wrong, notes, scenario: serializeOrdinarySeed(seed) };
}

async function tryFaultPoint(seed: number): Promise<Trial> {
  const names = listScenarioNames();
  const name = names[Math.floor(new RandomStream(`explore/${seed}`, false).next() * names.length)] ?? '';
  const faults = sweepFaults.map(({ title }) => title);
  const [target] = await sampleFaultTimesFromLog(readSweepScenario(name), new Set(), { size: 1, seed, faults });
  if (target === undefined) throw new Error(`the log of ${name} is empty`);
  const { wrong, count } = await runWithFaultAt(target).catch(toFailedResult);
  const notes = [
    ...(count === 0 ? [] : [`Repeat it with: ${formatSweepCommand({ ...target, count })}`]),
    'The sweep injects its fault into the scenario below. To keep it as a test, add this line to test/sweep/fixed-points.tsv:',
    [name, target.fault.title, target.fromMs, 'regression'].join('\t'),
  ];
  return { name: `fault-${seed}`, problems: wrong, notes, scenario: readFileSync(join(scenariosFolder, name, 'scenario.yaml'), 'utf8') };
}

async function runExploreCli(args: readonly string[]): Promise<0 | 1> {
  const options = { from: { type: 'string' }, share: { type: 'string' } } as const;
  const { values, positionals } = parseToolArgs(args, { allowPositionals: true, options }, usage);
  const from = Number(values.from ?? randomInt(1_000, 1_000_000_000));
  const count = Number(positionals[0] ?? 200);
  const share = parseWorkShare(values.share);
  if (share === undefined || ![from, count].every((number) => Number.isInteger(number) && number >= 1)) throw new ToolUsageError(usage);
  if (process.send === undefined) return exploreOnAllCores(from, count);
  for (let index = 0; index < count; index++)
    if (isInWorkShare(index, share)) process.send(await exploreSeed(from + index, 'build/findings'));
  return 0;
}

async function exploreOnAllCores(from: number, count: number): Promise<0 | 1> {
  console.log(`exploring ${count} seeds from ${from}`);
  const findings: ExplorationFinding[] = [];
  let explored = 0;
  const add = (found: readonly ExplorationFinding[]): void => {
    findings.push(...found);
    if (++explored % 50 === 0) console.error(`  ${explored} seeds, ${findings.length} findings so far`);
  };
  await runInParallelProcesses(import.meta.url, [`${count}`, '--from', `${from}`], availableParallelism(), add);
  console.log([...formatFindings(findings), `${explored} of ${count} seeds explored, ${findings.length} findings`].join('\n'));
  return explored === count && findings.length === 0 ? 0 : 1;
}

await runIfEntryPoint(import.meta.url, runExploreCli);
