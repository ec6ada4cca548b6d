/**
 * This file builds one base root file system per Debian release, with the Debian packages that a Proxmox VE node has. It is
 * cached and never modified, because hosts mount it through overlays.
 */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { readFile } from 'node:fs/promises';
import { run } from './command.ts';
import { cacheFolder, exists, hashOf, keep, LabUnavailableError } from './tools.ts';
import type { Suite } from './suite.ts';
import type { LabTools } from './tools.ts';

export const basePackages = [
  'systemd-sysv',
  'dbus',
  'libpam-systemd',
  'openssh-server',
  'sudo',
  'nodejs',
  'ca-certificates',
  'iproute2',
  'iputils-ping',
  'procps',
  'apt-utils',
  'curl',
  'nftables',
  'corosync',
  'jq',
  'uuid-runtime',
];

const excludedPaths = ['/usr/share/doc/*', '/usr/share/man/*', '/usr/share/locale/*'];

/**
 * Returns the folder of the base system. If it is not cached, it is built from this machine's apt mirror, which takes 25 to 60
 * s.
 *
 * @param extraPackages Additional Debian packages to install.
 */
export async function prepareBaseFileSystem(suite: Suite, tools: LabTools, extraPackages: readonly string[] = []): Promise<string> {
  const packages = [...basePackages, ...extraPackages];
  const folder = join(cacheFolder, `base-${suite}-${hashOf([suite, ...packages, ...excludedPaths])}`);
  if (await exists(folder)) return folder;
  const fresh = `${folder}.${randomBytes(4).toString('hex')}`;
  await bootstrap(suite, fresh, packages, tools);
  await keep(fresh, folder);
  return folder;
}

/**
 * Installs a minimal Debian system with these packages and without documentation.
 *
 * @param hooks Additional options for mmdebstrap.
 */
export async function bootstrap(suite: Suite, folder: string, packages: readonly string[], tools: LabTools, hooks: readonly string[] = []) {
  const options = ['--mode=root', '--variant=minbase', `--include=${packages.join(',')}`, '--aptopt=Acquire::Check-Valid-Until "false"'];
  const excluded = excludedPaths.map((path) => `--dpkgopt=path-exclude=${path}`);
  await run(['mmdebstrap', ...options, ...excluded, ...hooks, suite, folder, await findDebianMirror()], { env: { PATH: tools.path } });
}

/** Returns the Debian mirror that this machine's apt uses. The lab downloads from no other source. */
export async function findDebianMirror(): Promise<string> {
  const codename = /^VERSION_CODENAME=(\w+)$/m.exec(await readFile('/etc/os-release', 'utf8'))?.[1];
  const targets = await run(['apt-get', 'indextargets', '--format', '$(REPO_URI) $(RELEASE) $(COMPONENT)', 'Created-By: Packages']);
  for (const line of targets.split('\n')) {
    const [uri, release, component] = line.split(' ');
    if (uri !== undefined && release === codename && component === 'main') return uri;
  }
  throw new LabUnavailableError(`apt on this machine has no source for ${codename ?? 'its own release'} main`);
}
