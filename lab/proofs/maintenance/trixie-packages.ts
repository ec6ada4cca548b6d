/** This file downloads the Debian 13 packages that an upgrade of the Debian 12 base system installs. */
import { randomBytes } from 'node:crypto';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { PackageLayer } from '../applications/layers.ts';
import { run } from '../../command.ts';
import { findDebianMirror, prepareBaseFileSystem } from '../../rootfs.ts';
import { cacheFolder, exists, hashOf, keep, type LabTools } from '../../tools.ts';

/** The base system has no recommended packages either. Its apt skips those that the lab's repository does not offer. */
const downloadArguments = ['--download-only', '--yes', '--no-install-recommends', 'dist-upgrade'];

/**
 * Returns the cached folder with the unmodified .deb files. The first call needs network access.
 *
 * @param layer Applications on top of the base system, whose upgrades are downloaded too.
 */
export async function downloadTrixiePackages(tools: LabTools, layer?: PackageLayer): Promise<string> {
  const base = await prepareBaseFileSystem('bookworm', tools);
  const folder = join(cacheFolder, `upgrade-trixie-${hashOf([basename(layer?.folder ?? base), ...downloadArguments])}`);
  if (await exists(folder)) return folder;
  const fresh = `${folder}.${randomBytes(4).toString('hex')}`;
  const scratch = join(fresh, 'apt');
  for (const parent of [fresh, join(scratch, 'lists')]) await mkdir(join(parent, 'partial'), { recursive: true });
  await writeFile(join(scratch, 'sources.list'), `deb ${await findDebianMirror()} trixie main\n`);
  const settings = {
    'APT::Sandbox::User': 'root',
    'Dir::Etc::SourceList': join(scratch, 'sources.list'),
    'Dir::Etc::SourceParts': '-',
    'Dir::Etc::PreferencesParts': '-',
    'Dir::State::Lists': join(scratch, 'lists'),
    'Dir::State::status': join(layer?.files ?? base, 'var/lib/dpkg/status'),
    'Dir::State::extended_states': join(scratch, 'extended_states'),
    'Dir::Cache': scratch,
    'Dir::Cache::archives': fresh,
    // The lock would be created in the base system, which must not be modified.
    'Debug::NoLocking': 'true',
  };
  const options = Object.entries(settings).flatMap(([key, value]) => ['-o', `${key}=${value}`]);
  await run(['apt-get', ...options, '--error-on=any', 'update']);
  await run(['apt-get', ...options, ...downloadArguments]);
  for (const path of [scratch, join(fresh, 'partial')]) await rm(path, { recursive: true });
  await keep(fresh, folder);
  return folder;
}
