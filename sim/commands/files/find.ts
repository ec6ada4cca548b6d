/**
 * Simulates the `find` commands that proxroll runs. They list installed kernels, new conffile versions, apt's input files,
 * cached archives, DKMS modules, backup logs, idle open files, outdated QEMU processes and signs of DRBD, multipath and GlusterFS.
 */
import { createHash } from 'node:crypto';
import { vzdumpLogFolder, buildVzdumpLogs } from '../../cluster/backup-logs.ts';
import { listDkmsModuleFiles } from '../../packages/dkms.ts';
import { listPhysicalInterfaces } from '../packages/release-upgrade.ts';
import { nvmeFolder, printNvmeControllers, printRedundancyPaths } from '../storage/redundant-storage.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { formatDebFileName } from '../../packages/archive-cache.ts';

const dayMs = 86_400_000;

export function simulateFind(process: SimProcess): number {
  const folder = process.argv[1] ?? '';
  if (process.argv.includes('-cmin')) return printIdleFiles(process);
  if (process.argv.includes('.pxarexclude')) {
    process.out(...[...process.node.files.keys()].filter((path) => path.endsWith('/.pxarexclude')));
    return 0;
  }
  if (process.argv[1] === '/proc' && process.argv.includes('/*')) {
    for (const service of process.node.services) process.out(`/usr/bin/${service.replace(/\.service$/, '')}`);
    return 0;
  }
  if (process.argv[1] === '/proc') {
    for (const guest of process.world.guests.upOn(process.node.name))
      if (guest.kind === 'qemu' && guest.startedAtMs < process.node.qemuSinceMs)
        process.out(`/proc/${guest.pid} /usr/bin/qemu-system-x86_64 (deleted)`);
    for (const { type, pid, isOutdated } of process.world.ceph.daemons.on(process.node.name))
      if (isOutdated && pid !== 0) process.out(`/proc/${pid} /usr/bin/ceph-${type} (deleted)`);
    return 0;
  }
  if (process.argv[1] === '/var/lib/dpkg/info') {
    const asked = process.argv.flatMap((arg, index) => (process.argv[index - 1] === '-name' ? [globToRegExp(arg)] : []));
    const { installedAtMs, clockOffsetsAtInstallMs } = process.node.apt;
    for (const [name, atMs] of installedAtMs) {
      const stampMs = atMs + (clockOffsetsAtInstallMs.get(name) ?? 0);
      if (asked.some((pattern) => pattern.test(`${name}.md5sums`))) process.out(`${name}.md5sums ${(stampMs / 1000).toFixed(10)}`);
    }
    return 0;
  }
  if (folder === vzdumpLogFolder) {
    process.out(...[...buildVzdumpLogs(process.node, process.world)].map(([name, { atMs }]) => `${name} ${(atMs / 1000).toFixed(10)}`));
    return 0;
  }
  if (folder === nvmeFolder) return printNvmeControllers(process);
  if (folder === '/proc/drbd') return printRedundancyPaths(process);
  if (folder === '/etc') {
    process.out(...[...process.node.apt.keptConffiles].map(([path, atMs]) => `${path} ${(atMs / 1000).toFixed(10)}`));
    return 0;
  }
  if (folder === '/var/lib/dkms') {
    process.out(...listDkmsModuleFiles(process.node));
    return 0;
  }
  if (folder === '/sys/class/net') {
    process.out(...listPhysicalInterfaces(process.node));
    return 0;
  }
  if (folder === '/etc/apt') return printAptFiles(process);
  if (folder === '/var/cache/apt/archives') return printArchives(process);
  if (folder !== '/boot') return process.fail(1, `find: '${folder}': No such file or directory`);
  for (const kernel of process.node.kernels) process.out(`vmlinuz-${kernel}`, `initrd.img-${kernel}`);
  return 0;
}

/** Lists dpkg's status file and the package lists. Each change time is a hash of the content, so it changes whenever the content does. */
function printAptFiles(process: SimProcess): number {
  const { pending, removals, held, installed, states } = process.node.apt;
  for (const [inode, content] of [[installed, states, held].map((all) => [...all]), [pending, removals]].entries()) {
    const changed = createHash('sha256').update(JSON.stringify(content)).digest();
    process.out(`${131_072 + inode} ${changed.readUInt32BE()}.${`${changed.readUInt32BE(4)}`.padStart(10, '0')}`);
  }
  return 0;
}

/** The same few globs are used in every call, so they are compiled once. */
const globCache = new Map<string, RegExp>();

/** Compiles a glob that may contain `*` and sets such as `[0-9]`. */
function globToRegExp(glob: string): RegExp {
  const known = globCache.get(glob);
  if (known !== undefined) return known;
  const pattern = new RegExp(`^${glob.replaceAll(/[.+]/g, '\\$&').replaceAll('*', '.*')}$`);
  globCache.set(glob, pattern);
  return pattern;
}

/** Lists the cached archives. Their modification time is the publication time, 18:00 two days earlier. */
function printArchives(process: SimProcess): number {
  const publishedS = (Math.floor(process.world.timers.now() / dayMs) * dayMs - 30 * 3_600_000) / 1000;
  const printsSize = process.argv.at(-1)?.includes('%s') === true;
  for (const [archive, bytes] of process.node.apt.fetched)
    process.out(`${formatDebFileName(archive)}\t${printsSize ? bytes : `${publishedS}.0000000000`}`);
  return 0;
}

/** Knows only the files that SMB clients have open. Source: find(1). */
function printIdleFiles(process: SimProcess): number {
  const { argv, node, world } = process;
  const beforeMs = world.timers.now() - Number(argv.at(-1)) * 60_000;
  let exitCode = 0;
  for (const path of argv.slice(2, argv.indexOf('-maxdepth'))) {
    const opens = node.serving.writers.filter(({ file }) => file === path);
    if (opens.length === 0) exitCode = process.fail(1, `find: '${path}': No such file or directory`);
    else if (opens.every(({ isIdle, beganAtMs }) => isIdle === true && beganAtMs < beforeMs)) process.out(path);
  }
  return exitCode;
}
