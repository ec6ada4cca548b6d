/**
 * `npm run sweep` injects every fault at every distinct point of every scenario, on all cores.
 * `--every-call` includes the duplicate points, which are ten times as many.
 * `NAME... [--fault TITLE] [--at N]` restricts the sweep. With both `--fault` and `--at`, the run's log is printed.
 * `--sample N [--seed S]` takes N points per scenario.
 * `--share I/N` runs only every Nth point, in this process.
 */
import { availableParallelism } from 'node:os';
import { sweepFaults } from './sweep-places.ts';
import { inShares, isOfShare, readShare } from './in-shares.ts';
import { endingText, failureText, hasLog, momentsOf, placesOf, readSwept, sampleOf, strikeAt, sweptNames } from './swept.ts';
import { ifStarted, NotRun, wordsOf } from './tool-words.ts';
import type { Share } from './in-shares.ts';
import type { Struck, Swept } from './swept.ts';

const usage = `usage: npm run sweep -- [NAME...] [--fault TITLE]... [--at N] [--every-call] [--sample N [--seed S]] [--share I/N]
faults: ${sweepFaults.map(({ title }) => title).join('; ')}
`;

interface Asked {
  readonly names: readonly string[];
  readonly faults: readonly string[] | undefined;
  /** The number of the call or write at which to inject the fault, counted from 1. */
  readonly at: number | undefined;
  readonly everyCall: boolean;
  /** The number of points to sample per scenario. `seed` determines which ones. */
  readonly sample: number | undefined;
  readonly seed: number;
  readonly share: Share;
  /** True if this process runs only its own share and starts no child processes. */
  readonly isShare: boolean;
}

function read(args: readonly string[]): Asked {
  const { values, positionals } = wordsOf(
    args,
    {
      allowPositionals: true,
      options: {
        fault: { type: 'string', multiple: true },
        'every-call': { type: 'boolean', default: false },
        at: { type: 'string' },
        sample: { type: 'string' },
        seed: { type: 'string', default: '1' },
        share: { type: 'string' },
      },
    },
    usage,
  );
  const names = sweptNames();
  const unknown = positionals.filter((name) => !names.includes(name));
  const unknownFaults = (values.fault ?? []).filter((one) => sweepFaults.every(({ title }) => title !== one));
  const invalidNumbers = (['at', 'sample', 'seed'] as const).filter((word) => !/^[1-9]\d*$/.test(values[word] ?? '1'));
  const share = readShare(values.share);
  if (unknown.length > 0) throw new NotRun(`there is no scenario ${unknown.join(', ')}\n`);
  if (unknownFaults.length > 0) throw new NotRun(`there is no fault '${unknownFaults.join("', '")}'\n${usage}`);
  if (invalidNumbers.length > 0) throw new NotRun(`--${invalidNumbers.join(', --')}: it must be a whole number from 1 on\n${usage}`);
  if (share === undefined) throw new NotRun(`--share takes I/N, with I from 1 to N\n${usage}`);
  const number = (text: string | undefined) => (text === undefined ? undefined : Number(text));
  return {
    names: positionals.length === 0 ? names : positionals,
    faults: values.fault,
    at: number(values.at),
    everyCall: values['every-call'],
    sample: number(values.sample),
    seed: Number(values.seed),
    share,
    isShare: values.share !== undefined,
  };
}

/** The results of one share of a scenario's injection points. */
interface Part {
  readonly name: string;
  readonly places: number;
  readonly wrong: number;
  readonly seconds: number;
  /** How often the runs paused, by reason. */
  readonly pauses: Readonly<Record<string, number>>;
}

export async function sweep(args: readonly string[]): Promise<0 | 1> {
  const options = read(args);
  if (process.send !== undefined) {
    await sweepAll(options, process.send.bind(process));
    return 0;
  }
  const startedMs = performance.now();
  const parts = new Map<string, Part[]>();
  // `--at` prints a whole log, so it runs in a single process.
  const shares = options.at === undefined && !options.isShare ? availableParallelism() : 1;
  const all: Part[] = [];
  const add = (part: Part): void => {
    const received = [...(parts.get(part.name) ?? []), part];
    parts.set(part.name, received);
    if (received.length < shares) return;
    const sum = received.reduce(together);
    all.push(sum);
    if (options.at === undefined || sum.places > 0) process.stdout.write(sumText(sum));
  };
  if (shares > 1) await inShares(import.meta.url, args, shares, add);
  else await sweepAll(options, add);
  const runs = all.reduce((sum, { places }) => sum + places, 0);
  if (options.at !== undefined && runs === 0)
    throw new NotRun(
      `there is no place ${options.at} to strike at: the run makes fewer calls or writes, or has nothing there that the fault harms; without --at all places are struck\n`,
    );
  const failed = all.reduce((sum, { wrong }) => sum + wrong, 0);
  process.stdout.write(`${runs} runs, ${failed} wrong, ${((performance.now() - startedMs) / 1000).toFixed(1)} s\n`);
  return failed === 0 ? 0 : 1;
}

function together(a: Part, b: Part): Part {
  const pauses = { ...a.pauses };
  for (const [text, count] of Object.entries(b.pauses)) pauses[text] = (pauses[text] ?? 0) + count;
  return { ...a, places: a.places + b.places, wrong: a.wrong + b.wrong, seconds: Math.max(a.seconds, b.seconds), pauses };
}

function sumText({ name, places, wrong, seconds, pauses }: Part): string {
  const lines = Object.entries(pauses).map(([text, count]) => `      ${count} times ${text}\n`);
  return `${wrong === 0 ? 'ok   ' : 'WRONG'} ${name}: ${places} places, ${wrong} wrong, ${seconds.toFixed(1)} s\n${lines.join('')}`;
}

/** Runs the injection points of this share, prints the failures, and passes each scenario's results to `report`. */
async function sweepAll(options: Asked, report: (part: Part) => unknown): Promise<void> {
  const known = options.everyCall || options.at !== undefined ? undefined : new Set<string>();
  let nextIndex = 0;
  for (const name of options.names) {
    const beganMs = performance.now();
    const places = (await wanted(readSwept(name), known, options)).filter(() => isOfShare(nextIndex++, options.share));
    const pauses: Record<string, number> = {};
    let wrong = 0;
    for (const place of places) {
      const result = await strikeAt(place);
      for (const text of result.rehearsal.earlierEndings.map(endingText)) pauses[text] = (pauses[text] ?? 0) + 1;
      if (options.at !== undefined && places.length === 1) process.stdout.write(`${result.rehearsal.log.join('\n')}\n`);
      if (result.wrong.length === 0) continue;
      wrong++;
      process.stdout.write(`${failureText(place, result)}\n`);
    }
    report({ name, places: places.length, wrong, seconds: (performance.now() - beganMs) / 1000, pauses });
  }
}

async function wanted(
  swept: Swept,
  known: Set<string> | undefined,
  { faults = sweepFaults.map(({ title }) => title), at, sample, seed }: Asked,
): Promise<readonly Struck[]> {
  if (sample !== undefined && known !== undefined && hasLog(swept)) return momentsOf(swept, known, { size: sample, seed, faults });
  const places = await placesOf(swept, known);
  const selected = places.filter(({ fault, count }) => faults.includes(fault.title) && (at === undefined || at === count));
  return sample === undefined ? selected : sampleOf(selected, sample, seed);
}

await ifStarted(import.meta.url, sweep);
