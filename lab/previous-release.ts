/** This file builds the package of the previous release from its commit, using that commit's `build.sh`. */
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { tryCommand, run } from './command.ts';
import { exists, LabUnavailableError } from './tools.ts';

/** Update both after a release. */
export const previousRelease = { version: '0.10.0', commit: 'ac89689399a369add39fb74016539f4803044670' };

const root = fileURLToPath(new URL('..', import.meta.url));

/**
 * The first call needs the network, so it must be made before the lab's namespaces are entered.
 *
 * @returns The path of the package.
 */
export async function buildPreviousReleasePackage(): Promise<string> {
  const name = `proxroll_${previousRelease.version}_all.deb`;
  const folder = join(root, 'build/previous-release');
  const deb = join(folder, name);
  if (await exists(deb)) return deb;
  await mkdir(folder, { recursive: true });
  // Several labs may build the package at the same time, so each has its own tree.
  const tree = await mkdtemp(join(folder, 'tree-'));
  try {
    await buildPackageIn(tree);
    await rename(join(tree, name), deb);
  } finally {
    await rm(tree, { recursive: true });
  }
  return deb;
}

async function buildPackageIn(tree: string): Promise<void> {
  const archive = join(tree, 'source.tar');
  const { exitCode, stderr } = await tryCommand(['git', 'archive', `--output=${archive}`, previousRelease.commit], { cwd: root });
  if (exitCode !== 0)
    throw new LabUnavailableError(
      `Cannot read commit ${previousRelease.commit} (release ${previousRelease.version}): ${stderr.trim()}. Fetch the full history, or pass --previous DEB.`,
    );
  console.log(`building the package of ${previousRelease.version}`);
  await run(['tar', '--extract', `--file=${archive}`], { cwd: tree });
  await run(['./build.sh', 'package'], { cwd: tree });
}
