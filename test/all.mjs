// `npm test` runs the test files, many of them per process. With one process per file, proxroll and the simulator would be loaded hundreds
// of times and run unoptimized, which costs half a second per file.
import { availableParallelism } from 'node:os';
import { relative, resolve } from 'node:path';
import './plain.mjs';

// TypeScript can be imported only after plain.mjs has run.
const { readTestFiles, root, warnOfStaleDurations } = await import('./runner/durations.ts');
const { runTestGroups } = await import('./runner/processes.ts');
const { balanceGroups, countShortGroups, isInQuickTier, isWithinPath, mayReadManual, releaseOnlyPaths } =
  await import('./runner/selection.ts');
const { extendSelection } = await import('./runner/passed-parts.ts');
const { runsAllTestCases } = await import('./runner/test-sampling.ts');
const { parseToolArgs, runIfEntryPoint, ToolUsageError } = await import('./tools/tool-cli.ts');

const usage = `usage: npm test -- [--quick] [--slow] [PATH...]
  --quick   the files of ./build.sh test
  --slow    the files of ./build.sh test slow
  PATH      the files in this folder, or this file
`;

await runIfEntryPoint(import.meta.url, runTests);

async function runTests(args) {
  const options = { quick: { type: 'boolean' }, slow: { type: 'boolean' } };
  const { values, positionals } = parseToolArgs(args, { options, allowPositionals: true }, usage);
  const allFiles = readTestFiles();
  const selected = extendSelection(selectFiles(allFiles, values, positionals).map(({ path }) => path));
  const files = allFiles.filter(({ path }) => selected.has(path));
  // In the slow tier, one more process uses the time in which the others wait for real programs. In `test all`, other phases do.
  const processes = availableParallelism() + (values.slow ? 1 : 0);
  const hasPassed = await runTestGroups(groupFiles(files, processes), processes);
  if (positionals.length === 0) warnOfStaleDurations();
  return hasPassed ? 0 : 1;
}

function selectFiles(files, { quick, slow }, paths) {
  if (!quick && !slow && paths.length === 0) return files.filter(({ path }) => runsAllTestCases || !releaseOnlyPaths.includes(path));
  const filters = paths.map((path) => relative(root, resolve(root, path)));
  const unmatched = paths.filter((_path, at) => !files.some((file) => isWithinPath(file, filters[at])));
  if (unmatched.length > 0) throw new ToolUsageError(`there is no test file at ${unmatched.join(', ')}\n${usage}`);
  const isInTier = (file) => (isInQuickTier(file) ? quick : slow && !releaseOnlyPaths.includes(file.path));
  return files.filter((file) => isInTier(file) || filters.some((filter) => isWithinPath(file, filter)));
}

/** Each group loads and optimizes proxroll again, so only the tier that can be continued has more groups than processes. */
function groupFiles(files, processes) {
  const toGroups = (kind, members, count) => balanceGroups(members, count).map((paths) => ({ kind, paths }));
  if (!runsAllTestCases) return toGroups('test', files, processes);
  const [ofManual, others] = [files.filter(mayReadManual), files.filter((file) => !mayReadManual(file))];
  return [...toGroups('test', others, countShortGroups(others, processes)), ...toGroups('manual', ofManual, processes)];
}
