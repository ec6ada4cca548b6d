// `npm test` runs all test files, many of them per process. With one process per file, proxroll and the simulator would be loaded hundreds
// of times and run unoptimized, which costs half a second per file.
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const outputFolder = `${root}build/tests/`;
const cores = availableParallelism();

const files = readdirSync(`${root}test`, { recursive: true })
  .filter((name) => name.endsWith('.test.ts'))
  .sort();
// Each group loads proxroll again, but with only one group per core, the slowest group would run alone for a long time at the end.
const groups = Array.from({ length: 2 * cores }, (_, group) => files.filter((_file, at) => at % (2 * cores) === group));

rmSync(outputFolder, { recursive: true, force: true });
mkdirSync(outputFolder, { recursive: true });
const programs = groups.map((names, at) => {
  const program = `${outputFolder}${at + 1}.test.mjs`;
  writeFileSync(program, buildTestProgram(names));
  return program;
});
const { status, error } = spawnSync(
  process.execPath,
  ['--import', './test/plain.mjs', '--test', '--test-reporter=spec', `--test-concurrency=${cores}`, ...programs],
  { cwd: root, stdio: 'inherit' },
);
if (error !== undefined) throw error;
process.exitCode = status ?? 1;

/** No test runs until all files are imported, because one file's top-level code must not interfere with another file's tests. */
function buildTestProgram(names) {
  return `import { test } from 'node:test';
import '../../test/v8-tuning.ts';
const read = (async () => {
${names.map((name) => `  await import('../../test/${name}');\n`).join('')}})();
test('${names.length} files with tests must be readable', () => read);
`;
}
