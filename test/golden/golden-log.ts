/**
 * Golden log tests run proxroll on `test/scenarios/<name>/scenario.yaml` and compare its log with `expected.log`, apart from times. Each
 * failure names the scenario and the command that reproduces it.
 */
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ScenarioFileError } from '../../sim/scenario/yaml/parse-yaml.ts';
import { runScenario } from '../../sim/scenario/runner.ts';
import { parseScenario } from '../../sim/scenario/scenario.ts';
import type { Scenario } from '../../sim/scenario/scenario.ts';
import { maskTimes } from './mask-times.ts';
import { formatUnifiedDiff } from './unified-diff.ts';
import { runProxrollAgent } from '../sim/scenario-agent.ts';
import { listUnmarkedCommands } from '../support/apparent-commands.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
export const scenariosFolder = join(root, 'test', 'scenarios');

export interface GoldenLogResult {
  readonly name: string;
  /** One paragraph per problem. The list is empty if the scenario passed. */
  readonly problems: readonly string[];
  /** The log that the run produced. */
  readonly log: string;
}

/** Returns the sorted folder names. Folders without a scenario are included, so that `checkGoldenLog` reports them. */
export function listScenarioNames(folder = scenariosFolder): readonly string[] {
  return readdirSync(folder).sort();
}

/** Caches the scenarios that were parsed for their test title and have not run yet, by folder. */
const parsedScenarios = new Map<string, Scenario | string>();

/** Returns the scenario's intent for use as a test title, or its name if the scenario cannot be read. */
export function readScenarioIntent(name: string, folder = scenariosFolder): string {
  const scenario = tryReadScenario(name, folder);
  parsedScenarios.set(join(folder, name), scenario);
  return typeof scenario === 'string' ? name : scenario.intent;
}

/** Runs a scenario and compares its log with `expected.log`. It never writes a file. */
export async function checkGoldenLog(name: string, folder = scenariosFolder): Promise<GoldenLogResult> {
  const scenario = parsedScenarios.get(join(folder, name)) ?? tryReadScenario(name, folder);
  parsedScenarios.delete(join(folder, name));
  if (typeof scenario === 'string') return { name, problems: [scenario], log: '' };
  const unmarked: string[] = [];
  const rehearsal = await runScenario(scenario, runProxrollAgent, {
    onRunEvent: (event) =>
      unmarked.push(...listUnmarkedCommands(event).map((command) => `the advice does not mark its command: ${command}`)),
  });
  const log = rehearsal.log.map((line) => `${maskTimes(line)}\n`).join('');
  // The long log diff comes first, because people read the end of the output first.
  return {
    name,
    problems: [...compareWithExpectedLog(name, log, folder), ...findStrayFiles(name, folder), ...unmarked, ...rehearsal.problems],
    log,
  };
}

/**
 * Rewrites the scenario's `expected.log`.
 * @throws Error if the run did not meet the scenario's expectations, because such a log must not be accepted.
 */
export async function updateGoldenLog(name: string, folder = scenariosFolder): Promise<'written' | 'unchanged'> {
  const { problems, log } = await checkGoldenLog(name, folder);
  const path = join(folder, name, 'expected.log');
  const runProblems = problems.filter((problem) => !problem.startsWith('expected.log '));
  if (runProblems.length > 0) throw new Error(`${name}: not written, because\n${runProblems.join('\n')}`);
  if (existsSync(path) && readFileSync(path, 'utf8') === log) return 'unchanged';
  writeFileSync(path, log);
  return 'written';
}

/** Returns the command that runs this scenario again. */
export function formatGoldenCommand(name: string, flags = ''): string {
  return `npm run golden -- ${flags}${/^[\w.-]+$/.test(name) ? name : `'${name}'`}`;
}

/** Returns the parsed scenario, or a message that explains why it cannot be read. */
function tryReadScenario(name: string, folder: string): Scenario | string {
  const path = join(folder, name, 'scenario.yaml');
  if (!existsSync(path)) return `${relative(root, join(folder, name))} has no scenario.yaml; add one or delete the folder`;
  try {
    return parseScenario(readFileSync(path, 'utf8'), relative(root, path));
  } catch (error) {
    if (!(error instanceof ScenarioFileError)) throw error;
    return error.message;
  }
}

/** Reports the files that do not belong in a scenario's folder. */
function findStrayFiles(name: string, folder: string): string[] {
  return readdirSync(join(folder, name))
    .filter((file) => file !== 'scenario.yaml' && file !== 'expected.log')
    .map((file) => `${file} belongs to no scenario`);
}

function compareWithExpectedLog(name: string, log: string, folder: string): string[] {
  const path = join(folder, name, 'expected.log');
  if (!existsSync(path))
    return [
      `expected.log is missing. The run printed:\n${log}Read it line by line, and when all of it is right: ${formatGoldenCommand(name, '--update ')}`,
    ];
  const expected = readFileSync(path, 'utf8');
  return expected === log ? [] : [`expected.log differs from what was printed:\n${formatUnifiedDiff(expected, log)}`];
}
