/**
 * `npm run sweep`: every fault at every place of everything that is swept where it can find something new, on all cores; with `--every-call` at
 * all the others too, which are ten times as many. `npm run sweep -- NAME... [--fault TITLE] [--at N]` takes only those, `--sample N [--seed S]` so
 * many places of each; with `--fault` and `--at` its whole log is printed.
 * `--share I/N` does every Nth place only, in this process.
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
  /** The place to strike at, counted from 1. */
  readonly at: number | undefined;
  readonly everyCall: boolean;
  /** How many places of each, and by which dice. */
  readonly sample: number | undefined;
  readonly seed: number;
  readonly share: Share;
  /** It does its own share and no other. */
  readonly isShare: boolean;
}

function read(words: readonly string[]): Asked {
  const { values, positionals } = wordsOf(
    words,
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
  const strange = (values.fault ?? []).filter((one) => sweepFaults.every(({ title }) => title !== one));
  const uncounted = (['at', 'sample', 'seed'] as const).filter((word) => !/^[1-9]\d*$/.test(values[word] ?? '1'));
  const share = readShare(values.share);
  if (unknown.length > 0) throw new NotRun(`there is no scenario ${unknown.join(', ')}\n`);
  if (strange.length > 0) throw new NotRun(`there is no fault '${strange.join("', '")}'\n${usage}`);
  if (uncounted.length > 0) throw new NotRun(`--${uncounted.join(', --')}: it must be a whole number from 1 on\n${usage}`);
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

/** What came of one scenario's places, as far as they were somebody's share. */
interface Part {
  readonly name: string;
  readonly places: number;
  readonly wrong: number;
  readonly seconds: number;
  /** How often it paused, and why. */
  readonly setbacks: Readonly<Record<string, number>>;
}

export async function sweep(words: readonly string[]): Promise<0 | 1> {
  const asked = read(words);
  if (process.send !== undefined) {
    await sweepAll(asked, process.send.bind(process));
    return 0;
  }
  const startedMs = performance.now();
  const parts = new Map<string, Part[]>();
  // One place shows its whole log, and is one run.
  const shares = asked.at === undefined && !asked.isShare ? availableParallelism() : 1;
  const all: Part[] = [];
  const add = (part: Part): void => {
    const sofar = [...(parts.get(part.name) ?? []), part];
    parts.set(part.name, sofar);
    if (sofar.length < shares) return;
    const sum = sofar.reduce(together);
    all.push(sum);
    if (asked.at === undefined || sum.places > 0) process.stdout.write(sumText(sum));
  };
  if (shares > 1) await inShares(import.meta.url, words, shares, add);
  else await sweepAll(asked, add);
  const runs = all.reduce((sum, { places }) => sum + places, 0);
  if (asked.at !== undefined && runs === 0)
    throw new NotRun(
      `there is no place ${asked.at} to strike at: the run makes fewer calls or writes, or has nothing there that the fault harms; without --at all places are struck\n`,
    );
  const failed = all.reduce((sum, { wrong }) => sum + wrong, 0);
  process.stdout.write(`${runs} runs, ${failed} wrong, ${((performance.now() - startedMs) / 1000).toFixed(1)} s\n`);
  return failed === 0 ? 0 : 1;
}

function together(a: Part, b: Part): Part {
  const setbacks = { ...a.setbacks };
  for (const [text, count] of Object.entries(b.setbacks)) setbacks[text] = (setbacks[text] ?? 0) + count;
  return { ...a, places: a.places + b.places, wrong: a.wrong + b.wrong, seconds: Math.max(a.seconds, b.seconds), setbacks };
}

function sumText({ name, places, wrong, seconds, setbacks }: Part): string {
  const lines = Object.entries(setbacks).map(([text, count]) => `      ${count} times ${text}\n`);
  return `${wrong === 0 ? 'ok   ' : 'WRONG'} ${name}: ${places} places, ${wrong} wrong, ${seconds.toFixed(1)} s\n${lines.join('')}`;
}

/** Strikes at the places of its share, prints what went wrong, and tells what came of each scenario. */
async function sweepAll(asked: Asked, tell: (part: Part) => unknown): Promise<void> {
  const known = asked.everyCall || asked.at !== undefined ? undefined : new Set<string>();
  let dealt = 0;
  for (const name of asked.names) {
    const beganMs = performance.now();
    const places = (await wanted(readSwept(name), known, asked)).filter(() => isOfShare(dealt++, asked.share));
    const setbacks: Record<string, number> = {};
    let wrong = 0;
    for (const place of places) {
      const result = await strikeAt(place);
      for (const text of result.rehearsal.earlierEndings.map(endingText)) setbacks[text] = (setbacks[text] ?? 0) + 1;
      if (asked.at !== undefined && places.length === 1) process.stdout.write(`${result.rehearsal.log.join('\n')}\n`);
      if (result.wrong.length === 0) continue;
      wrong++;
      process.stdout.write(`${failureText(place, result)}\n`);
    }
    tell({ name, places: places.length, wrong, seconds: (performance.now() - beganMs) / 1000, setbacks });
  }
}

async function wanted(
  swept: Swept,
  known: Set<string> | undefined,
  { faults = sweepFaults.map(({ title }) => title), at, sample, seed }: Asked,
): Promise<readonly Struck[]> {
  if (sample !== undefined && known !== undefined && hasLog(swept)) return momentsOf(swept, known, { size: sample, seed, faults });
  const places = await placesOf(swept, known);
  const struck = places.filter(({ fault, count }) => faults.includes(fault.title) && (at === undefined || at === count));
  return sample === undefined ? struck : sampleOf(struck, sample, seed);
}

await ifStarted(import.meta.url, sweep);
