/**
 * `npm run planted`: plants bugs in the product, one after the other, and lists by which invariant each was caught.
 * `npm run planted -- NUMBER` takes those of one invariant and prints their logs too.
 * `npm run planted -- --drawn CHANGES` says by which tests of a change each would be seen, and tries so many changes for those that draw.
 */
import { invariants } from '../sim/invariants/index.ts';
import { plant, unproved } from './plant.ts';
import { plantedBugs } from './planted-bugs.ts';
import { drawnKinds, seenBy } from './planted-drawn.ts';
import { ifStarted, NotRun } from './tool-words.ts';

export async function planted(words: readonly string[]): Promise<0 | 1> {
  const [, changes] = /^--drawn ([1-9]\d*)$/.exec(words.join(' ')) ?? [];
  if (changes !== undefined) return (await drawAll(Number(changes))) ? 0 : 1;
  const number = words[0] === undefined ? undefined : Number(words[0]);
  if (words.length > 1 || (number !== undefined && !invariants.some((one) => one.number === number)))
    throw new NotRun(`usage: npm run planted [-- NUMBER | -- --drawn CHANGES]; the invariants are 1 to ${invariants.length}\n`);
  return (await plantAll(number)) ? 0 : 1;
}

async function plantAll(only: number | undefined): Promise<boolean> {
  const startedMs = performance.now();
  let count = 0;
  let missed = unproved(plantedBugs).length;
  for (const { number, name } of invariants.filter((one) => only === undefined || one.number === only)) {
    process.stdout.write(`${number}. ${name}\n`);
    for (const bug of plantedBugs.filter(({ invariant }) => invariant === number)) {
      count++;
      const { by, log } = await plant(bug);
      if (by === undefined) missed++;
      if (only !== undefined) process.stdout.write(`${log.join('\n')}\n`);
      process.stdout.write(
        by === undefined
          ? `   MISSED ${bug.bug}; again: npm run planted -- ${number}\n`
          : `   caught ${bug.bug}\n          ${by.replace(/^invariant \d+ \([^)]*\): /, '')}\n`,
      );
    }
    if (unproved(plantedBugs).includes(number)) process.stdout.write('   MISSED: nothing is planted for it\n');
  }
  process.stdout.write(`${count} bugs planted, ${missed} missed, ${((performance.now() - startedMs) / 1000).toFixed(1)} s\n`);
  return missed === 0;
}

/** @returns whether each is seen by a test that every change makes */
async function drawAll(changes: number): Promise<boolean> {
  let missed = 0;
  for (const bug of plantedBugs) {
    const { golden, drawn } = await seenBy(bug, changes);
    if (golden === undefined) missed++;
    const told = drawnKinds.map((kind) => `${kind} ${drawn[kind]}`).join(', ');
    process.stdout.write(`${bug.bug}\n   golden logs: ${golden ?? 'NONE'}; alone, of ${changes} changes: ${told}\n`);
  }
  process.stdout.write(`${plantedBugs.length} bugs planted, ${missed} seen by no golden log\n`);
  return missed === 0;
}

await ifStarted(import.meta.url, planted);
