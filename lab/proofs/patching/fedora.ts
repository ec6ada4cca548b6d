/**
 * This file builds a guest that looks like Fedora. It uses Debian's builds of the real `dnf` and `rpm`, locally built RPM
 * packages, and a Fedora os-release file.
 */
import { randomBytes } from 'node:crypto';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../command.ts';
import { basePackages, findDebianMirror } from '../../rootfs.ts';
import { cacheFolder, exists, hashOf, keep } from '../../tools.ts';
import type { Suite } from '../../suite.ts';
import type { LabTools } from '../../tools.ts';

const tools = ['dnf', 'dnf-plugins-core', 'createrepo-c', 'rpm'];

const repositories = ['before', 'after', 'extras'] as const;

interface RpmPackage {
  readonly name: string;
  /** Its version in each of the repositories. */
  readonly versions: readonly [before: string, after: string, extras?: string];
}

const lockedPackage: RpmPackage = { name: 'locked-tool', versions: ['1.0-1.fc41', '2.0-1.fc41'] };

const packages: readonly RpmPackage[] = [
  { name: 'glibc', versions: ['2.40-3.fc41', '2.40-9.fc41'] },
  { name: 'tiny-tool', versions: ['1.0-1.fc41', '1.1-1.fc41', '9.0-1.fc41'] },
  lockedPackage,
];

const lockListFile = '/etc/dnf/plugins/versionlock.list';
const osRelease = 'NAME="Fedora Linux"\nID=fedora\nVERSION_ID=41\nPRETTY_NAME="Fedora Linux 41 (Server Edition)"\n';
const repo = (release: string) => `[fedora]\nname=fedora\nbaseurl=file:///srv/${release}\ngpgcheck=0\n`;

const extrasRepo = '[extras]\nname=extras\nbaseurl=file:///srv/extras\ngpgcheck=0\npriority=200\n';

/** This script points the guest's dnf repository at the newer packages, and adds one with a lower priority. */
export const publishRpmUpgradeScript = `printf '${(repo('after') + extrasRepo).replaceAll('\n', '\\n')}' >/etc/yum.repos.d/fedora.repo`;

/** Returns a cached base file system that has both releases available and the older one installed. The first call needs network access. */
export async function prepareFedoraLikeFileSystem(suite: Suite, { path }: LabTools): Promise<string> {
  const folder = join(cacheFolder, `fedora-${suite}-${hashOf([suite, ...basePackages, ...tools, JSON.stringify(packages)])}`);
  if (await exists(folder)) return folder;
  const fresh = `${folder}.${randomBytes(4).toString('hex')}`;
  const options = [
    '--mode=root',
    '--variant=minbase',
    `--include=${[...basePackages, ...tools].join(',')}`,
    '--aptopt=Acquire::Check-Valid-Until "false"',
  ];
  await run(['mmdebstrap', ...options, suite, fresh, await findDebianMirror()], { env: { PATH: path } });
  const runInChroot = (...argv: readonly string[]) =>
    run(['chroot', fresh, ...argv], { env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', HOME: '/root' } });
  for (const [position, release] of repositories.entries()) {
    for (const { name, versions } of packages.filter((one) => one.versions[position] !== undefined)) {
      const [version = '', rest = ''] = (versions[position] ?? '').split('-');
      const text = `Name: ${name}\nVersion: ${version}\nRelease: ${rest}\nSummary: ${name}\nLicense: MIT\nBuildArch: noarch\n%description\n${name}\n%install\nmkdir -p %{buildroot}/usr/share/${name}\necho ${version} >%{buildroot}/usr/share/${name}/version\n%files\n/usr/share/${name}/version\n`;
      await writeFile(join(fresh, 'srv/one.spec'), text);
      await runInChroot('rpmbuild', '-bb', '--define', `_rpmdir /srv/${release}`, '--define', '_topdir /srv/top', '/srv/one.spec');
    }
    await runInChroot('createrepo_c', `/srv/${release}`);
  }
  await mkdir(join(fresh, 'etc/yum.repos.d'), { recursive: true });
  await mkdir(join(fresh, 'etc/dnf/vars'), { recursive: true });
  await writeFile(join(fresh, 'etc/yum.repos.d/fedora.repo'), repo('before'));
  await writeFile(join(fresh, 'etc/dnf/vars/releasever'), '41\n');
  // Debian turns on every plugin, including one that copies each download into a repository of its own.
  await mkdir(join(fresh, 'etc/dnf/plugins'), { recursive: true });
  await writeFile(join(fresh, 'etc/dnf/plugins/local.conf'), '[main]\nenabled=0\n');
  await writeFile(join(fresh, 'etc/dnf/plugins/versionlock.conf'), `[main]\nenabled=1\nlocklist=${lockListFile}\n`);
  await writeFile(join(fresh, lockListFile), `${lockedPackage.name}-0:${lockedPackage.versions[0]}.*\n`);
  await runInChroot('dnf', '-y', 'install', ...packages.map(({ name }) => name));
  await rm(join(fresh, 'etc/os-release'));
  await writeFile(join(fresh, 'etc/os-release'), osRelease);
  await keep(fresh, folder);
  return folder;
}

/** What `rpm -q` must print for each package after the upgrade. */
export const expectedRpmPackages: Readonly<Record<string, string>> = {
  glibc: 'glibc-2.40-9.fc41.noarch',
  'tiny-tool': 'tiny-tool-1.1-1.fc41.noarch',
  'locked-tool': 'locked-tool-1.0-1.fc41.noarch',
};
