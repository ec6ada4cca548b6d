/**
 * `npm run seeds -- COUNT [--from N]`: so many seeds, from N on, on all cores. `npm run seeds -- --only N` runs one and prints its whole log.
 * `npm run seeds -- --only N --save FILE` writes it as a scenario, which `proxroll rehearse --scenario FILE` replays.
 * `--share I/N` does every Nth seed only, in this process.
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
  /** One seed, whose whole log is wanted. */
  readonly isOne: boolean;
  /** The file to write it to as a scenario. */
  readonly save: string | undefined;
  readonly share: Share;
  /** It does its own share and no other. */
  readonly isShare: boolean;
}

/** What came of one seed. */
interface Part {
  readonly end: string;
  readonly wrong: boolean;
}

function read(words: readonly string[]): Asked {
  const { values, positionals } = wordsOf(
    words,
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

export async function seeds(words: readonly string[]): Promise<0 | 1> {
  const asked = read(words);
  if (asked.save !== undefined) saveSeed(asked.from, asked.save);
  else if (process.send !== undefined) await runSeeds(asked, process.send.bind(process));
  else return (await runAndSum(asked, words)) ? 0 : 1;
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

async function runAndSum(asked: Asked, words: readonly string[]): Promise<boolean> {
  const startedMs = performance.now();
  const endings = new Map<string, number>();
  let failed = 0;
  let runs = 0;
  const add = ({ end, wrong }: Part): void => {
    runs++;
    endings.set(end, (endings.get(end) ?? 0) + 1);
    if (wrong) failed++;
  };
  const shares = asked.isOne || asked.isShare ? 1 : availableParallelism();
  if (shares > 1) await inShares(import.meta.url, words, shares, add);
  else await runSeeds(asked, add);
  const seconds = (performance.now() - startedMs) / 1000;
  for (const [end, times] of [...endings].sort((a, b) => b[1] - a[1])) process.stdout.write(`${`${times}`.padStart(7)} times ${end}\n`);
  process.stdout.write(`${runs} seeds, ${failed} wrong, ${seconds.toFixed(1)} s, ${(runs / seconds).toFixed(1)} a second\n`);
  return failed === 0;
}

/** Runs the seeds of this share, prints what went wrong, and tells what came of each. */
async function runSeeds({ from, count, share, isOne }: Asked, tell: (part: Part) => unknown): Promise<void> {
  for (let seed = from; seed < from + count; seed++) {
    if (!isOfShare(seed - from, share)) continue;
    const result = await runSeed(seed, runProxrollAgent);
    const wrong = result.wrong.length > 0;
    if (isOne) process.stdout.write(`${result.rehearsal.log.join('\n')}\n`);
    if (wrong || isOne) process.stdout.write(`${seedText(result)}\n`);
    tell({ end: endingText(result.rehearsal.ending), wrong });
  }
}

await ifStarted(import.meta.url, seeds);
