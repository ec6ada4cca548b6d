/**
 * Debian's main and security archives often have different versions of a package. The older one is installed in a guest, and the newer one
 * is its update. Neither is changed in any way.
 */
import { copyFile, mkdir, readdir, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { run, tryCommand } from '../../command.ts';
import { findDebianMirror } from '../../rootfs.ts';
import { buildIntoCache, prepareTools } from '../../tools.ts';
import { updatedGuests } from './guests.ts';

export const suite = 'bookworm';

/** The fields with which each archive describes itself. */
export const archives = {
  main: { Origin: 'Debian', Label: 'Debian', Suite: 'oldstable', Codename: suite },
  security: { Origin: 'Debian', Label: 'Debian-Security', Suite: 'oldstable-security', Codename: `${suite}-security` },
} as const;
type Archive = keyof typeof archives;

export interface VersionPair {
  readonly name: string;
  readonly older: { readonly file: string; readonly version: string };
  readonly newer: { readonly file: string; readonly version: string; readonly archive: Archive };
}

/** Returns a folder with one folder of packages for each archive. The first call needs the network. */
export function downloadVersions(): Promise<string> {
  const names = [...new Set(updatedGuests.flatMap(({ nights }) => nights.flat()))];
  return buildIntoCache(`versions-${suite}`, names, async (fresh) => {
    const mirror = (await findDebianMirror()).replace(/\/$/, '');
    for (const [archive, { Codename }] of Object.entries(archives)) {
      const [folder, state] = [join(fresh, archive), join(fresh, `apt-${archive}`)];
      await mkdir(folder, { recursive: true });
      await mkdir(join(state, 'partial'), { recursive: true });
      const uri = archive === 'main' ? mirror : `${mirror}-security`;
      await writeFile(`${state}.list`, `deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${uri} ${Codename} main\n`);
      const settings = [
        `Dir::Etc::SourceList=${state}.list`,
        'Dir::Etc::SourceParts=-',
        `Dir::State::Lists=${state}`,
        'Dir::State::status=/dev/null',
      ];
      const options = [...settings, `Dir::Cache=${state}`, 'APT::Sandbox::User=root'].flatMap((setting) => ['-o', setting]);
      await run(['apt-get', ...options, '--error-on=any', 'update']);
      await run(['apt-get', ...options, 'download', ...names], { cwd: folder });
      await run(['rm', '-r', state]);
    }
  });
}

/** @throws Error if both archives have the same version by now, so that another package must take its place. */
export async function findVersions(name: string): Promise<VersionPair> {
  const read = async (archive: Archive): Promise<VersionPair['newer']> => {
    const folder = join(await downloadVersions(), archive);
    const file = join(folder, (await readdir(folder)).find((one) => one.startsWith(`${name}_`)) ?? name);
    return { file, archive, version: (await run(['dpkg-deb', '--field', file, 'Version'])).trim() };
  };
  const [main, security] = [await read('main'), await read('security')];
  if (main.version === security.version) throw new Error(`Debian has only version ${main.version} of ${name}`);
  const isMainOlder = (await tryCommand(['dpkg', '--compare-versions', main.version, 'lt', security.version])).exitCode === 0;
  return isMainOlder ? { name, older: main, newer: security } : { name, older: security, newer: main };
}

/** Adds the newer versions to one flat repository for each archive below `root`. */
export async function publishNewerVersions(pairs: readonly VersionPair[], root: string): Promise<void> {
  for (const [archive, release] of Object.entries(archives)) {
    const folder = join(root, archive);
    await mkdir(folder, { recursive: true });
    for (const { file } of pairs.map(({ newer }) => newer).filter((newer) => newer.archive === archive))
      await copyFile(file, join(folder, basename(file).replace(/\d+%3a/, '')));
    const options = { cwd: folder, env: { PATH: (await prepareTools()).path } };
    await writeFile(join(folder, 'Packages'), await run(['apt-ftparchive', 'packages', '.'], options));
    const fields = Object.entries({ ...release, Version: '12', Components: 'main' }).flatMap(([key, value]) => [
      '-o',
      `APT::FTPArchive::Release::${key}=${value}`,
    ]);
    await writeFile(join(folder, 'Release'), await run(['apt-ftparchive', ...fields, 'release', '.'], options));
  }
}
