/** Installs Stryker and runs it on one area. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join, relative } from 'node:path';
import { root, type Area } from './areas.ts';
import type { Mutant } from './score.ts';

const folder = join(root, 'mutation');
const installedLock = join(folder, 'node_modules/installed-lock.json');

export class MutationError extends Error {}

export function installStryker(): void {
  const lock = readFileSync(join(folder, 'package-lock.json'), 'utf8');
  if (existsSync(installedLock) && readFileSync(installedLock, 'utf8') === lock) return;
  console.error('installing Stryker into mutation/node_modules');
  const { status } = spawnSync('npm', ['ci', '--ignore-scripts', '--prefix', folder], { stdio: ['ignore', 'ignore', 'inherit'] });
  if (status !== 0) throw new MutationError('Cannot install Stryker. Try: npm ci --ignore-scripts --prefix mutation');
  writeFileSync(installedLock, lock);
}

/** @throws MutationError if the area cannot be tested, for example because its tests fail without any mutant */
export function runStryker({ name, source, tests }: Area): readonly Mutant[] {
  if (!existsSync(join(root, source))) throw new MutationError(`${source} does not exist. Correct the list in mutation/areas.ts.`);
  if (tests.length === 0) throw new MutationError(`${source} has no unit test. Write test/${name}.test.ts.`);
  const output = `build/mutation/${name}`;
  rmSync(join(root, output), { recursive: true, force: true });
  mkdirSync(join(root, output), { recursive: true });
  const config = {
    mutate: [source],
    ignorePatterns: ['/*', `!/${source}`],
    tempDirName: `${output}/sandbox`,
    cleanTempDir: 'always',
    symlinkNodeModules: false,
    // Stryker would rewrite tsconfig.json through a compiler API that TypeScript 7 no longer has. The sandbox holds no such file.
    disableTypeChecks: false,
    plugins: [],
    // Stryker splits this at spaces, which the absolute path may contain.
    buildCommand: ['node', relative(`${output}/sandbox/random-name`, 'mutation/bundle.mjs'), source, ...tests].join(' '),
    testRunner: 'command',
    // The heap limit ends a mutant that allocates without end.
    commandRunner: { command: 'node --max-old-space-size=512 tests.mjs' },
    concurrency: availableParallelism(),
    // A timeout counts as a kill, so a busy machine must not cause one.
    timeoutMS: 15_000,
    timeoutFactor: 3,
    allowEmpty: true,
    allowConsoleColors: false,
    reporters: ['json', 'html'],
    jsonReporter: { fileName: `${output}/report.json` },
    htmlReporter: { fileName: `${output}/report.html` },
  };
  writeFileSync(join(root, output, 'stryker.json'), JSON.stringify(config));
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [join(folder, 'node_modules/@stryker-mutator/core/bin/stryker.js'), 'run', `${output}/stryker.json`],
    { cwd: root, encoding: 'utf8', maxBuffer: 2 ** 26 },
  );
  if (status !== 0) throw new MutationError(`Stryker failed on ${source}. Check that ${tests.join(', ')} passes.\n${stdout}${stderr}`);
  const report = JSON.parse(readFileSync(join(root, output, 'report.json'), 'utf8')) as {
    readonly files: Readonly<Record<string, { readonly mutants: readonly Mutant[] }>>;
  };
  return report.files[source]?.mutants ?? [];
}
