/** Builds the program of the release that the start-up time is compared with. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const baselineRelease = { version: '0.5.0', commit: 'c95995dbedf48fb5355eecac585f83624ce4f2bd' };

const root = fileURLToPath(new URL('..', import.meta.url));

/**
 * Builds that commit with its own build script and the libraries of this working tree, unless that has been done before.
 *
 * @returns The path of its executable.
 * @throws Error if the commit is not in this clone.
 */
export function buildBaselineProgram(): string {
  const tree = join(root, `build/baseline-${baselineRelease.version}`);
  const program = join(tree, 'dist/proxroll.mjs');
  if (existsSync(program)) return program;
  rmSync(tree, { recursive: true, force: true });
  mkdirSync(tree, { recursive: true });
  const sources = ['esbuild.config.mjs', 'package.json', 'tsconfig.json', 'docs', 'etc', 'share', 'sim', 'src'];
  execFileSync('git', ['archive', `--output=${join(tree, 'source.tar')}`, baselineRelease.commit, ...sources], { cwd: root });
  execFileSync('tar', ['--extract', '--file=source.tar'], { cwd: tree });
  symlinkSync(join(root, 'node_modules'), join(tree, 'node_modules'));
  execFileSync(process.execPath, ['esbuild.config.mjs'], { cwd: tree });
  return program;
}
