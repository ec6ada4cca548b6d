// `npm test` runs the test files, many of them per process. With one process per file, proxroll and the simulator would be loaded hundreds
// of times and run unoptimized, which costs half a second per file.
import { availableParallelism } from 'node:os';
import { relative, resolve } from 'node:path';
import './plain.mjs';

// TypeScript can be imported only after plain.mjs has run.
const { readTestFiles, root, warnOfStaleDurations } = await import('./runner/durations.ts');
const { runTestGroups } = await import('./runner/processes.ts');
const { balanceGroups, countShortGroups, isInQuickTier, isWithinPath, releaseOnlyPaths } = await import('./runner/selection.ts');
const { runsAllTestCases } = await import('./runner/test-sampling.ts');
const { parseToolArgs, runIfEntryPoint, ToolUsageError } = await import('./tools/tool-cli.ts');

const usage = `usage: npm test -- [--quick] [PATH...]
  --quick   the fast files and the golden logs
  PATH      the files in this folder, or this file; with --quick, they run in addition
`;

await runIfEntryPoint(import.meta.url, runTests);

async function runTests(args) {
  const files = selectFiles(args);
  // In `./build.sh test`, one more process uses the time in which the others wait for real programs. In `test all`, other phases do.
  const processes = availableParallelism() + (args.length === 0 && !runsAllTestCases ? 1 : 0);
  // Each group loads and optimizes proxroll again, so the tiers that cannot be continued have as few as possible.
  const groupCount = runsAllTestCases ? countShortGroups(files, processes) : processes;
  const hasPassed = await runTestGroups(balanceGroups(files, groupCount), processes);
  if (args.length === 0) warnOfStaleDurations();
  return hasPassed ? 0 : 1;
}

function selectFiles(args) {
  const { values, positionals } = parseToolArgs(args, { options: { quick: { type: 'boolean' } }, allowPositionals: true }, usage);
  const files = readTestFiles();
  if (!values.quick && positionals.length === 0) return files.filter(({ path }) => runsAllTestCases || !releaseOnlyPaths.includes(path));
  const filters = positionals.map((path) => relative(root, resolve(root, path)));
  const unmatched = positionals.filter((_path, at) => !files.some((file) => isWithinPath(file, filters[at])));
  if (unmatched.length > 0) throw new ToolUsageError(`there is no test file at ${unmatched.join(', ')}\n${usage}`);
  return files.filter((file) => (values.quick && isInQuickTier(file)) || filters.some((filter) => isWithinPath(file, filter)));
}
