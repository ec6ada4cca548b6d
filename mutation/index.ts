/** `npm run mutation [-- AREA... [--try PATTERN]]`: plants small faults in the safety code and checks that its tests notice. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { listAreas, listScenarios, matchesArea, root, type Area } from './areas.ts';
import { runMutants } from './run-mutants.ts';
import { formatMutant, formatScore, requiredPercent, scoreMutants, type Mutant } from './score.ts';
import { installStryker, MutationError } from './stryker.ts';

async function main(args: readonly string[]): Promise<number> {
  const isTrying = args.at(-2) === '--try';
  const words = isTrying ? args.slice(0, -2) : args;
  const scenarios = isTrying ? listScenarios().filter((name) => new RegExp(args.at(-1) ?? '').test(name)) : [];
  const known = listAreas();
  const unknown = words.filter((word) => !known.some((area) => matchesArea(area, word)));
  if (unknown.length > 0) {
    console.error(
      `Unknown area: ${unknown.join(', ')}\nusage: npm run mutation [-- AREA... [--try PATTERN]]\nareas: ${known.map(({ name }) => name).join(', ')}`,
    );
    return 2;
  }
  installStryker();
  const areas = known.filter((area) => words.length === 0 || words.some((word) => matchesArea(area, word)));
  const results: { readonly name: string; readonly mutants: readonly Mutant[] | undefined }[] = [];
  for (const area of areas) results.push({ name: area.name, mutants: await testArea(area, scenarios) });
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
async function testArea(area: Area, scenarios: readonly string[]): Promise<readonly Mutant[] | undefined> {
  console.error(`mutating ${area.source}`);
  try {
    const candidates = scenarios.filter((name) => !area.tests.includes(name));
    const mutants = await runMutants(area, candidates);
    const { survivors, ignored } = scoreMutants(mutants);
    const text = readFileSync(join(root, area.source), 'utf8');
    for (const mutant of survivors)
      console.log(`  ${mutant.status === 'NoCoverage' ? 'unreached' : 'survived '} ${formatMutant(area.source, text, mutant)}`);
    for (const mutant of ignored) console.log(`  ignored   ${formatMutant(area.source, text, mutant)}  (${mutant.statusReason ?? ''})`);
    for (const name of candidates) {
      const kills = mutants.filter(({ killedBy }) => killedBy === name).length;
      if (kills > 0) console.log(`  add to mutation/extra-tests.ts: '${name}' kills ${kills}`);
    }
    return mutants;
  } catch (error) {
    if (!(error instanceof MutationError)) throw error;
    console.error(error.message);
    return undefined;
  }
}

process.exitCode = await main(process.argv.slice(2));
