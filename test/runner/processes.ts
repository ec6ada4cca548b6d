/** Runs each group of test files in a process of its own, several at a time. */
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { recordPass, skipPassedParts } from './checkpoints.ts';
import { groupsFolder, root } from './durations.ts';
import { readPassedParts, recordPassedPart } from './passed-parts.ts';
import { goldenLogsPath } from './selection.ts';

export interface GroupedFiles {
  /** A group of the kind `manual` has no checkpoint. */
  readonly kind: 'test' | 'manual';
  readonly paths: readonly string[];
}

interface TestGroup {
  readonly name: string;
  /** The files that have yet to pass, in the order in which they run. */
  readonly paths: readonly string[];
  /** The share of the golden logs, such as `1/2`. */
  readonly share: string;
  readonly program: string;
  /** The program writes this file after its last test. */
  readonly durationsFile: string;
}

interface GroupResult {
  readonly hasPassed: boolean;
  /** The totals of Node's test runner, and its details about failed tests. */
  readonly summary: readonly string[];
}

/** Prints each test as it ends, and then the totals and the failures of all groups. Returns true if every group has passed. */
export async function runTestGroups(files: readonly GroupedFiles[], concurrency: number): Promise<boolean> {
  rmSync(groupsFolder, { recursive: true, force: true });
  mkdirSync(groupsFolder, { recursive: true });
  const allGroups = describeGroups(files);
  const due = skipPassedParts(allGroups, ({ name }) => name);
  recordPassedFiles(allGroups.flatMap((group) => (due.includes(group) ? [] : group.paths)));
  const groups = due.filter(({ paths }) => paths.length > 0);
  for (const group of groups) writeGroupProgram(group);
  const queue = groups.values();
  const results: GroupResult[] = [];
  await Promise.all(
    Array.from({ length: concurrency }, async () => {
      for (const group of queue) results.push(await runGroup(group));
    }),
  );
  console.log(mergeSummaries(results.flatMap(({ summary }) => summary)).join('\n'));
  return results.every(({ hasPassed }) => hasPassed);
}

/** The golden logs are shared between the groups, and record their passes one by one. */
function recordPassedFiles(paths: readonly string[]): void {
  for (const path of paths) if (path !== goldenLogsPath) recordPassedPart(path);
}

function describeGroups(groups: readonly GroupedFiles[]): readonly TestGroup[] {
  const passed = readPassedParts();
  return groups.map((group, index) => {
    const { kind, paths } = group;
    const sameKind = groups.filter((other) => other.kind === kind);
    const share = `${sameKind.indexOf(group) + 1}/${sameKind.length}`;
    const hash = createHash('sha1').update(paths.join('\n')).digest('hex').slice(0, 8);
    const program = join(groupsFolder, `${index + 1}.test.mjs`);
    const name = `${kind} group ${share} (${hash})`;
    return { name, paths: paths.filter((path) => !passed.has(path)), share, program, durationsFile: `${program}.json` };
  });
}

function writeGroupProgram({ paths, share, program, durationsFile }: TestGroup): void {
  writeFileSync(
    program,
    `import { runTestGroup } from '../../test/runner/group.ts';
process.env.PROXROLL_GOLDEN_SHARE = '${share}';
runTestGroup(${JSON.stringify(paths, undefined, 2)}, ${JSON.stringify(durationsFile)});
`,
  );
}

async function runGroup({ name, program, durationsFile }: TestGroup): Promise<GroupResult> {
  // Simulated runs make much short-lived garbage, so a larger young generation saves collections.
  const child = spawn(process.execPath, ['--max-semi-space-size=64', '--import', './test/plain.mjs', '--test-reporter=spec', program], {
    cwd: root,
    env: { ...process.env, PROXROLL_TESTED_CODE: undefined },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [results, summary]: [string[], string[]] = [[], []];
  createInterface(child.stdout).on('line', (line) => {
    if (summary.length > 0 || /^ℹ tests \d+$/.test(line)) return void summary.push(line);
    results.push(line);
    console.log(line);
  });
  const [exitCode, signal] = await once(child, 'close');
  if (existsSync(durationsFile)) {
    const hasPassed = exitCode === 0 && recordPass(name);
    // Without totals, an uncaught error has ended the group, and any file may be its cause.
    if (summary.length > 0) recordPassedFiles(listPassedFiles(results, hasPassed));
    return { hasPassed, summary };
  }
  const failure = `✖ ${name} ended before its last test, with ${signal ?? `exit code ${exitCode}`}`;
  return { hasPassed: false, summary: [...summary, 'ℹ fail 1', '✖ failing tests:', failure] };
}

/**
 * Reads which files have passed from a group's results, in which a line marks the end of each file.
 *
 * @returns no file if the group has failed although no test has, because any file may be the cause.
 */
export function listPassedFiles(results: readonly string[], hasGroupPassed: boolean): readonly string[] {
  const passed: string[] = [];
  let [hasAnyFailed, hasFileFailed] = [false, false];
  for (const line of results) {
    const endedPath = /^[✔▶] end of (\S+) \(/.exec(line)?.[1];
    if (/^ *✖ /.test(line)) [hasAnyFailed, hasFileFailed] = [true, true];
    if (endedPath === undefined) continue;
    if (!hasFileFailed) passed.push(endedPath);
    hasFileFailed = false;
  }
  return hasGroupPassed || hasAnyFailed ? passed : [];
}

function mergeSummaries(lines: readonly string[]): readonly string[] {
  const totals = ['tests', 'pass', 'fail', 'cancelled', 'skipped'].map((kind) => {
    const counts = lines.filter((line) => line.startsWith(`ℹ ${kind} `)).map((line) => Number(line.split(' ')[2]));
    return `ℹ ${kind} ${counts.reduce((sum, count) => sum + count, 0)}`;
  });
  return [...totals, ...lines.filter((line) => !/^ℹ \w+ [\d.]+$/.test(line))];
}
