/** This file turns Debian's own packages into updates. Their maintainer scripts are the real ones, whatever Debian has pending today. */
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { run } from '../../command.ts';
import { readControlField } from '../../packages/rebuild.ts';
import { prepareTools } from '../../tools.ts';
import { buildChangelogFile, formatChangelog } from '../updates/packages.ts';
import type { ApplicationCase } from './cases.ts';

export const versionSuffix = '+lab1';

/** Makes `folder` a flat apt repository with the update of this case. */
export async function publishUpdate(
  { packages, change, isSecurityFix }: ApplicationCase,
  archives: string,
  folder: string,
  suite: string,
): Promise<void> {
  await mkdir(folder, { recursive: true });
  const files = await readdir(archives);
  const tree = join(folder, 'tree');
  for (const [position, pattern] of packages.entries()) {
    const file = files.find((name) => new RegExp(`^${pattern}_`).test(name));
    if (file === undefined) throw new Error(`${archives} has no package that matches ${pattern}`);
    await run(['dpkg-deb', '--raw-extract', join(archives, file), tree]);
    await raiseVersion(tree, isSecurityFix === true ? 'Fix CVE-2026-90010.' : 'New release.');
    if (position === 0 && change !== undefined) await run(['sh', '-e', '-c', change], { cwd: tree });
    await run(['dpkg-deb', '-Znone', '--build', tree, folder]);
    await rm(tree, { recursive: true });
  }
  const options = { cwd: folder, env: { PATH: (await prepareTools()).path } };
  await writeFile(
    join(folder, 'Packages'),
    await run(['apt-ftparchive', '--no-md5', '--no-sha1', '--no-sha512', 'packages', '.'], options),
  );
  // The code name makes it the guest's source of security fixes. apt classifies its updates by the label and the suite.
  const fields = ['Origin=Debian', 'Label=Debian', 'Suite=stable', `Codename=${suite}-security`].flatMap((field) => [
    '-o',
    `APT::FTPArchive::Release::${field}`,
  ]);
  await writeFile(join(folder, 'Release'), await run(['apt-ftparchive', ...fields, 'release', '.'], options));
}

/** The package also provides its old version, so that those that depend on exactly that need no repacking. */
async function raiseVersion(tree: string, changelogEntry: string): Promise<void> {
  const path = join(tree, 'DEBIAN/control');
  const control = await readFile(path, 'utf8');
  const [name, installed] = [readControlField(control, 'Package'), readControlField(control, 'Version')];
  const [, source = name, sourceVersion = installed] = /^Source: (\S+)(?: \((.+)\))?$/m.exec(control) ?? [];
  const version = `${installed}${versionSuffix}`;
  const provides = [`${name} (= ${installed})`, ...(/^Provides: (.+)$/m.exec(control)?.slice(1) ?? [])].join(', ');
  const otherFields = control.replaceAll(/^(?:Version|Source|Provides): .*\n/gm, '');
  await writeFile(path, `${otherFields}Version: ${version}\nSource: ${source}\nProvides: ${provides}\n`);

  const changelog = buildChangelogFile(name, formatChangelog([source, version, changelogEntry], [source, sourceVersion, 'Installed.']));
  await rm(join(tree, 'usr/share/doc'), { recursive: true, force: true });
  await mkdir(dirname(join(tree, changelog.path)), { recursive: true });
  await writeFile(join(tree, changelog.path), changelog.text);
}
