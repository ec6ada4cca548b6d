/** `npm run mutation [-- AREA...]`: plants small faults in the safety decisions and checks that their unit tests notice. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { listAreas, matchesArea, root, type Area } from './areas.ts';
import { formatMutant, formatScore, requiredPercent, scoreMutants, type Mutant } from './score.ts';
import { installStryker, MutationError, runStryker } from './stryker.ts';

function main(words: readonly string[]): number {
  const known = listAreas();
  const unknown = words.filter((word) => !known.some((area) => matchesArea(area, word)));
  if (unknown.length > 0) {
    console.error(
      `Unknown area: ${unknown.join(', ')}\nusage: npm run mutation [-- AREA...]\nareas: ${known.map(({ name }) => name).join(', ')}`,
    );
    return 2;
  }
  installStryker();
  const areas = known.filter((area) => words.length === 0 || words.some((word) => matchesArea(area, word)));
  const results = areas.map((area) => ({ name: area.name, mutants: testArea(area) }));
  const isComplete = results.every(({ mutants }) => mutants !== undefined);
  const total = { name: 'total', mutants: isComplete ? results.flatMap(({ mutants }) => mutants ?? []) : undefined };
  const width = Math.max(...[...results, total].map(({ name }) => name.length));
  console.log();
  for (const { name, mutants } of [...results, total])
    console.log(`${name.padEnd(width)}  ${mutants === undefined ? 'no score' : formatScore(scoreMutants(mutants))}`);
  const failed = results.filter(({ mutants }) => mutants === undefined || !scoreMutants(mutants).passed);
  if (failed.length === 0) return 0;
  console.log(`\nFAILED, each area needs ${requiredPercent} %: ${failed.map(({ name }) => name).join(', ')}`);
  return 1;
}

/**
 * Prints the survivors as soon as they are known.
 *
 * @returns `undefined` if the area could not be tested.
 */
function testArea(area: Area): readonly Mutant[] | undefined {
  console.error(`mutating ${area.source}`);
  try {
    const mutants = runStryker(area);
    const { survivors, ignored } = scoreMutants(mutants);
    const text = readFileSync(join(root, area.source), 'utf8');
    for (const mutant of survivors) console.log(`  survived  ${formatMutant(area.source, text, mutant)}`);
    for (const mutant of ignored) console.log(`  ignored   ${formatMutant(area.source, text, mutant)}  (${mutant.statusReason ?? ''})`);
    return mutants;
  } catch (error) {
    if (!(error instanceof MutationError)) throw error;
    console.error(error.message);
    return undefined;
  }
}

process.exitCode = main(process.argv.slice(2));
