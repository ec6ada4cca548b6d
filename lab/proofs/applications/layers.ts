/** This file caches one overlay layer for each application, so that a guest has only its own, and a few cases need only a few downloads. */
import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { run } from '../../command.ts';
import { prepareBaseFileSystem } from '../../rootfs.ts';
import type { Suite } from '../../suite.ts';
import { cacheFolder, exists, hashOf, keep, prepareTools } from '../../tools.ts';

const installScript = fileURLToPath(new URL('install-layer.sh', import.meta.url));

export interface PackageLayer {
  readonly base: string;
  readonly folder: string;
  readonly files: string;
  /** The folder with the .deb files that were installed. */
  readonly archives: string;
}

export async function locateLayer(suite: Suite, packages: readonly string[]): Promise<PackageLayer> {
  const base = await prepareBaseFileSystem(suite, await prepareTools());
  const hash = hashOf([basename(base), await readFile(installScript, 'utf8'), ...packages]);
  const folder = join(cacheFolder, `layer-${suite}-${packages[0] ?? ''}-${hash}`);
  return { base, folder, files: join(folder, 'upper'), archives: join(folder, 'archives') };
}

/** Builds the layers that are not cached, which needs network access. */
export async function prepareLayers(suite: Suite, packageLists: readonly (readonly string[])[]): Promise<void> {
  const aptLists = await mkdtemp(join(cacheFolder, 'lists-'));
  try {
    for (const packages of packageLists) {
      const { base, folder } = await locateLayer(suite, packages);
      if (await exists(folder)) continue;
      const fresh = `${folder}.${randomBytes(4).toString('hex')}`;
      await mkdir(fresh);
      try {
        await run(['unshare', '--mount', '--uts', '--pid', '--kill-child', 'sh', installScript, base, aptLists, fresh, ...packages]);
        await keep(fresh, folder);
      } finally {
        await rm(fresh, { recursive: true, force: true });
      }
    }
  } finally {
    await rm(aptLists, { recursive: true });
  }
}
