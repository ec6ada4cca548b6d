/** `npm run mutation`: plants small faults in the safety code and reports those that its tests miss. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { areaGroups, isTestFile, listAreas, listScenarios, matchesArea, root, type Area } from './areas.ts';
import { canRunAlone, findTestFiles, readFileTexts } from './find-tests.ts';
import { runMutants } from './run-mutants.ts';
import { formatMutant, formatScore, scoreMutants, type Mutant } from './score.ts';
import { installStryker, MutationError } from './stryker.ts';

const usage = 'usage: npm run mutation [-- AREA... [--group NAME] [--mutator NAME] [--try PATTERN]]';

interface Result {
  readonly area: Area;
  /** Missing if the area could not be tested. */
  readonly mutants: readonly Mutant[] | undefined;
}

async function main(args: readonly string[]): Promise<number> {
  const options = { group: { type: 'string' }, mutator: { type: 'string' }, try: { type: 'string' } } as const;
  const { values, positionals: words } = parseArgs({ args: [...args], options, allowPositionals: true });
  const { group, mutator, try: pattern } = values;
  const texts = readFileTexts();
  const runnable = [...listScenarios(), ...[...texts].flatMap(([path, text]) => (isTestFile(path) && canRunAlone(text) ? path : []))];
  const tried = pattern === undefined ? [] : runnable.filter((name) => new RegExp(pattern).test(name));
  const known = listAreas().filter((area) => area.group === (group ?? area.group));
  if (known.length === 0) {
    console.error(`Unknown group: ${group}\n${usage}\ngroups: ${areaGroups.map(({ name }) => name).join(', ')}`);
    return 2;
  }
  const unknown = words.filter((word) => !known.some((area) => matchesArea(area, word)));
  if (unknown.length > 0) {
    console.error(`Unknown area: ${unknown.join(', ')}\n${usage}\nareas: ${known.map(({ name }) => name).join(', ')}`);
    return 2;
  }
  installStryker();
  const areas = known.filter((area) => words.length === 0 || words.some((word) => matchesArea(area, word)));
  const results: Result[] = [];
  for (const area of areas) results.push({ area, mutants: await testArea(area, findTestFiles(area.source, texts), tried, mutator) });
  printScores(results);
  return results.every(({ mutants }) => mutants !== undefined) ? 0 : 1;
}

function printScores(results: readonly Result[]): void {
  const totals = [...new Set(results.map(({ area }) => area.group))].map((group) => {
    const members = results.filter(({ area }) => area.group === group);
    const isComplete = members.every(({ mutants }) => mutants !== undefined);
    return { name: `total of ${group}`, mutants: isComplete ? members.flatMap(({ mutants }) => mutants ?? []) : undefined };
  });
  const rows = [...results.map(({ area: { name }, mutants }) => ({ name, mutants })), ...totals];
  const width = Math.max(...rows.map(({ name }) => name.length));
  console.log();
  for (const { name, mutants } of rows)
    console.log(`${name.padEnd(width)}  ${mutants === undefined ? 'no score' : formatScore(scoreMutants(mutants))}`);
}

/**
 * Prints the survivors and the score as soon as they are known, so that an interrupted run is not lost.
 *
 * @returns `undefined` if the area could not be tested.
 */
async function testArea(
  area: Area,
  tests: readonly string[],
  tried: readonly string[],
  mutator: string | undefined,
): Promise<readonly Mutant[] | undefined> {
  console.error(`mutating ${area.source}, against ${tests.join(', ') || 'no test file'}`);
  try {
    const candidates = tried.filter((name) => !tests.includes(name));
    const mutants = await runMutants(area, tests, candidates, mutator);
    const score = scoreMutants(mutants);
    const { survivors, ignored } = score;
    const text = readFileSync(join(root, area.source), 'utf8');
    for (const mutant of survivors)
      console.log(`  ${mutant.status === 'NoCoverage' ? 'unreached' : 'survived '} ${formatMutant(area.source, text, mutant)}`);
    for (const mutant of ignored) console.log(`  ignored   ${formatMutant(area.source, text, mutant)}  (${mutant.statusReason ?? ''})`);
    for (const name of candidates) {
      const kills = mutants.filter(({ killedBy }) => killedBy === name).length;
      if (kills > 0) console.log(`  tried     ${name} kills ${kills}`);
    }
    console.log(`  score     ${formatScore(score).trim()}`);
    return mutants;
  } catch (error) {
    if (!(error instanceof MutationError)) throw error;
    console.error(error.message);
    return undefined;
  }
}

process.exitCode = await main(process.argv.slice(2));
