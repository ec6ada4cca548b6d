/** This file gives a host what `npm install -g` needs to install proxroll from git: the repository, and an npm cache with its dependencies. */
import { cp, mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { run } from '../command.ts';
import { exists, hashOf, keep } from '../tools.ts';

const projectFolder = fileURLToPath(new URL('../..', import.meta.url));
const repositoryPath = '/srv/proxroll.git';

export const gitUrl = `git+file://${repositoryPath}`;

/** The Debian packages that a host needs for an installation from git. */
export const gitInstallPackages = ['npm', 'git'];

/** Copies the last commit of this checkout into a root file system, where `gitUrl` refers to it. */
export async function copyGitRepository(root: string): Promise<void> {
  await run(['git', 'clone', '--quiet', '--bare', '--depth=1', pathToFileURL(projectFolder).href, join(root, repositoryPath)]);
}

/**
 * Returns an npm cache with every package of the lock file. The first call needs the network, so it must be made before the lab's
 * namespaces are entered.
 */
export async function prepareNpmCache(): Promise<string> {
  const parent = join(projectFolder, 'build/lab-npm-cache');
  const folder = join(parent, hashOf([await readFile(join(projectFolder, 'package-lock.json'), 'utf8')]));
  if (await exists(folder)) return folder;
  await mkdir(parent, { recursive: true });
  const project = await mkdtemp(join(parent, 'download-'));
  try {
    for (const name of ['package.json', 'package-lock.json']) await cp(join(projectFolder, name), join(project, name));
    await run(['npm', 'ci', '--ignore-scripts', '--no-audit', '--include=dev', `--cache=${join(project, 'cache')}`], { cwd: project });
    await keep(join(project, 'cache'), folder);
  } finally {
    await rm(project, { recursive: true });
  }
  return folder;
}
