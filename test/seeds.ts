/**
 * `npm run seeds -- COUNT [--from N]` runs COUNT seeds on all cores, starting at N.
 * `npm run seeds -- --only N` runs one seed and prints its log.
 * `npm run seeds -- --only N --save FILE` saves it as a scenario, which `proxroll rehearse --scenario FILE` replays.
 * `--share I/N` runs only every Nth seed, in this process.
 */
import { writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { runSeed, savedSeed } from './seed-runs.ts';
import { inShares, isOfShare, readShare } from './in-shares.ts';
import { seedText } from './seed-text.ts';
import { endingText } from './swept.ts';
import { runProxrollAgent } from './sim/scenario-agent.ts';
import { ifStarted, NotRun, wordsOf } from './tool-words.ts';
import type { Share } from './in-shares.ts';

const usage =
  'usage: npm run seeds -- COUNT [--from N] [--share I/N], or npm run seeds -- --only N [--save FILE]; seeds and shares count from 1\n';

interface Asked {
  readonly from: number;
  readonly count: number;
  /** True if only one seed runs and its log is printed. */
  readonly isOne: boolean;
  /** The scenario file to save the seed to. */
  readonly save: string | undefined;
  readonly share: Share;
  /** True if this process runs only its own share and starts no child processes. */
  readonly isShare: boolean;
}

/** The outcome of one seed. */
interface Part {
  readonly end: string;
  readonly wrong: boolean;
}

function read(args: readonly string[]): Asked {
  const { values, positionals } = wordsOf(
    args,
    {
      allowPositionals: true,
      options: {
        from: { type: 'string', default: '1' },
        only: { type: 'string' },
        save: { type: 'string' },
        share: { type: 'string' },
      },
    },
    usage,
  );
  const isOne = values.only !== undefined;
  const from = Number(values.only ?? values.from);
  const count = isOne ? 1 : Number(positionals[0] ?? '1000');
  const share = readShare(values.share);
  if (
    ![from, count].every((number) => Number.isInteger(number) && number >= 1) ||
    share === undefined ||
    (values.save !== undefined && !isOne)
  )
    throw new NotRun(usage);
  return { from, count, isOne, save: values.save, share, isShare: values.share !== undefined };
}

export async function seeds(args: readonly string[]): Promise<0 | 1> {
  const options = read(args);
  if (options.save !== undefined) saveSeed(options.from, options.save);
  else if (process.send !== undefined) await runSeeds(options, process.send.bind(process));
  else return (await runAndSum(options, args)) ? 0 : 1;
  return 0;
}

function saveSeed(seed: number, file: string): void {
  try {
    writeFileSync(file, savedSeed(seed), { flag: 'wx' });
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    const why = code === 'EEXIST' ? 'it is there already' : code === 'ENOENT' ? 'its folder does not exist' : message;
    throw new NotRun(`seed ${seed} is not written to ${file}: ${why}; give --save another name\n`);
  }
  process.stdout.write(`seed ${seed} is written to ${file}; replay it with: proxroll rehearse --scenario ${file}\n`);
}

async function runAndSum(options: Asked, args: readonly string[]): Promise<boolean> {
  const startedMs = performance.now();
  const endings = new Map<string, number>();
  let failed = 0;
  let runs = 0;
  const add = ({ end, wrong }: Part): void => {
    runs++;
    endings.set(end, (endings.get(end) ?? 0) + 1);
    if (wrong) failed++;
  };
  const shares = options.isOne || options.isShare ? 1 : availableParallelism();
  if (shares > 1) await inShares(import.meta.url, args, shares, add);
  else await runSeeds(options, add);
  const seconds = (performance.now() - startedMs) / 1000;
  for (const [end, times] of [...endings].sort((a, b) => b[1] - a[1])) process.stdout.write(`${`${times}`.padStart(7)} times ${end}\n`);
  process.stdout.write(`${runs} seeds, ${failed} wrong, ${seconds.toFixed(1)} s, ${(runs / seconds).toFixed(1)} a second\n`);
  return failed === 0;
}

/** Runs the seeds of this share, prints the failures, and passes each outcome to `report`. */
async function runSeeds({ from, count, share, isOne }: Asked, report: (part: Part) => unknown): Promise<void> {
  for (let seed = from; seed < from + count; seed++) {
    if (!isOfShare(seed - from, share)) continue;
    const result = await runSeed(seed, runProxrollAgent);
    const wrong = result.wrong.length > 0;
    if (isOne) process.stdout.write(`${result.rehearsal.log.join('\n')}\n`);
    if (wrong || isOne) process.stdout.write(`${seedText(result)}\n`);
    report({ end: endingText(result.rehearsal.ending), wrong });
  }
}

await ifStarted(import.meta.url, seeds);
