/** Simulates `apk` in an Alpine Linux guest (recordings `apk3-*`). */
import { writePackage } from '../../guests/disk-writes.ts';
import { applyPackageInstall } from '../../packages/apt.ts';
import type { SimProcess } from '../../hosts/process.ts';
import type { SimPendingPackage } from '../../packages/apt-state.ts';

/** `--ignore` is only a preference: a package that another update needs is upgraded anyway. */
function listUpgrades({ argv, node }: SimProcess): readonly SimPendingPackage[] {
  const ignored = argv.includes('--ignore') ? argv.slice(argv.indexOf('--ignore') + 1) : [];
  const wanted = node.apt.upgradable.filter(({ name }) => !ignored.includes(name));
  return node.apt.upgradable.filter((item) => wanted.includes(item) || wanted.some(({ needs }) => needs.includes(item.name)));
}

/** The default packages of a simulated host have Debian's versions, whose revision apk would write as `-r1`. */
function toApkVersion(version: string): string {
  return /^\d[^-]*(?:-r\d+)?$/.test(version) ? version : `${version.replaceAll('-', '.')}-r0`;
}

/** A held package stands for one with a version constraint in apk's world. */
export function printPinnedUpdates(process: SimProcess): number {
  const { held, pending } = process.node.apt;
  if (held.length > 0) process.out(`${'Installed:'.padEnd(42)}Available:`);
  for (const { name, from, to } of pending)
    if (from !== undefined && held.includes(name)) process.out(`${`${name}-${toApkVersion(from)}`.padEnd(40)}< ${toApkVersion(to)} `);
  return 0;
}

const communityPackages = /^(docker|containerd|podman|vaultwarden|sudo)\b/;

function findRelease({ node }: SimProcess): string {
  return /^VERSION_ID=(\d+\.\d+)/m.exec(node.files.get('/etc/os-release') ?? '')?.[1] ?? '3.23';
}

/** Without a file of its own, a guest has both repositories of its release. */
function listRepositoryUrls(process: SimProcess): readonly string[] {
  const defaults = ['main', 'community'].map((name) => `https://dl-cdn.alpinelinux.org/alpine/v${findRelease(process)}/${name}`);
  return (process.node.files.get('/etc/apk/repositories')?.split('\n') ?? defaults).filter((line) => !line.startsWith('#'));
}

export function printIndexDates(process: SimProcess): number {
  for (const url of listRepositoryUrls(process)) {
    const [, branch = findRelease(process), name] = /(?:\/v([\d.]+))?\/(main|community)$/.exec(url) ?? [];
    const builtAtS = Math.floor((process.node.apt.publishedAtMs.get(url) ?? process.world.timers.now()) / 1000);
    if (name !== undefined) process.out(name === 'main' ? `${builtAtS} main ${branch}.2-r0` : `${builtAtS} community`);
  }
  return 0;
}

/** Prints `apk policy` for the installed packages. */
export function printPackageRepositories(process: SimProcess): number {
  const { apt } = process.node;
  const urls = listRepositoryUrls(process);
  for (const [name, version] of apt.installed) {
    const offering = urls.filter((url) => url.endsWith(communityPackages.test(name) ? '/community' : '/main'));
    process.out(`${name} policy:`, `  ${toApkVersion(version)}:`, ...['lib/apk/db/installed', ...offering].map((place) => `    ${place}`));
  }
  return 0;
}

export function printChangeTimes(process: SimProcess): number {
  const { installedAtMs } = process.node.apt;
  process.out(`${Math.floor(Math.max(0, ...installedAtMs.values()) / 1000)}`);
  for (const [name, atMs] of installedAtMs) if (name.startsWith('py3-')) process.out(`${Math.floor(atMs / 1000)} python ${name}`);
  return 0;
}

/** Only a process that holds the package manager's lock is known by its name. */
export function simulatePidof(process: SimProcess): number {
  const holder = process.node.apt.lockedBy;
  if (holder === undefined || holder.program !== process.argv[1]) return 1;
  process.out(`${holder.pid}`);
  return 0;
}

export function simulateApk(process: SimProcess): number | Promise<number> {
  const { argv, node, world } = process;
  const ended = (): number => {
    const errors = [...node.apt.failing].filter((name) => node.apt.installedAtMs.has(name)).length;
    process.out(`${errors === 0 ? 'OK: ' : `${errors} error; `}20 MiB in ${node.apt.installed.size} packages`);
    return errors === 0 ? 0 : 1;
  };
  if (node.apt.lockedBy !== undefined && !argv.includes('-s') && !argv.includes('list'))
    return process.fail(
      99,
      ...['Unable to lock database', 'Failed to open apk database'].map((text) => `ERROR: ${text}: Resource temporarily unavailable`),
    );
  if (argv.includes('update')) return process.wait(world.latencies.aptUpdateMs).then((alive) => (alive ? ended() : 143));
  if (argv.includes('list')) {
    for (const [name, version] of node.apt.installed) process.out(`${name}-${toApkVersion(version)} x86_64 {${name}} (MIT) [installed]`);
    return 0;
  }
  if (!argv.includes('upgrade')) return process.fail(1, `ERROR: '${argv.at(-1) ?? ''}' is not an apk command. See 'apk --help'.`);
  const all = listUpgrades(process).map((pending, index, { length }) => {
    const { name, from, to } = pending;
    return {
      pending,
      line: `(${`${index + 1}`.padStart(`${length}`.length)}/${length}) ${from === undefined ? `Installing ${name} (${to})` : `Upgrading ${name} (${from} -> ${to})`}`,
    };
  });
  if (argv.includes('-s')) {
    for (const { line } of all) process.out(line);
    return ended();
  }
  world.log.recordCommand({ action: 'upgrade', machine: node.name });
  return (async () => {
    for (const { pending, line } of all) {
      process.out(line);
      const result = await writePackage(process, pending.bytes);
      if (result === 'killed') return 143;
      if (result === 'no-space') return process.fail(1, `ERROR: ${pending.name}-${pending.to}: No space left on device`);
      applyPackageInstall(world, node, pending);
      if (node.apt.failing.has(pending.name))
        process.err(`ERROR: lib/apk/exec/${pending.name}-${pending.to}.post-upgrade: exited with error 3`);
    }
    return ended();
  })();
}
