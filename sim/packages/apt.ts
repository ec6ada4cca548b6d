/** Doing what apt does, in the time it takes: refreshing lists, fetching archives, unpacking and configuring packages. */
import { interruptDpkg, getKernelOfPackage, toSimPendingPackage } from './apt-state.ts';
import { setUpExporterPackage, findExporterByUnit } from '../services/exporters.ts';
import type { SimAptState, SimPendingPackage } from './apt-state.ts';
import type { SimNode } from '../hosts/node.ts';
import type { SimProcess } from '../hosts/process.ts';
import type { PackageSpec } from '../world/spec.ts';
import type { SimCluster } from '../cluster/cluster.ts';

/** Waits for dpkg's lock as `DPkg::Lock::Timeout` says. @returns false when it did not come free in time */
export async function acquireDpkgLock(process: SimProcess, timeoutMs: number): Promise<boolean> {
  const { apt } = process.node;
  const until = process.world.timers.now() + timeoutMs;
  while (apt.lockedBy !== undefined) {
    if (process.killed) return false;
    const left = until - process.world.timers.now();
    if (left <= 0) {
      process.err('E: Unable to acquire the dpkg frontend lock (/var/lib/dpkg/lock-frontend), is another process using it?');
      return false;
    }
    const { pid, program } = apt.lockedBy;
    process.out(`Waiting for cache lock: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process ${pid} (${program})...`);
    if (!(await waitForLockRelease(process, left))) return false;
  }
  apt.lockedBy = { pid: process.node.nextPid(), program: 'apt-get' };
  return true;
}

/** Someone else's lock came free, or the time is up; false when the program was killed. */
function waitForLockRelease(process: SimProcess, ms: number): Promise<boolean> {
  const { apt } = process.node;
  return new Promise((resolve) => {
    const end = (alive: boolean): void => {
      apt.lockWaiters.delete(free);
      cancel();
      resolve(alive);
    };
    const free = (): void => end(true);
    const cancel = process.world.timers.after(ms, free);
    apt.lockWaiters.add(free);
    process.onKill = () => end(false);
  });
}

/** New lists: what was published since becomes visible. */
export function refreshPackageLists(apt: SimAptState): void {
  for (const pending of apt.unseen) {
    apt.pending = apt.pending.filter(({ name }) => name !== pending.name);
    apt.pending.push(pending);
  }
  apt.unseen = [];
}

/** Puts packages into the repository; hosts see them after their next update. */
export function publishPackages(node: SimNode, packages: readonly PackageSpec[]): void {
  node.apt.unseen.push(...packages.map((one) => toSimPendingPackage(one, node.apt.installed)));
}

export function getArchiveFileName(pending: SimPendingPackage): string {
  return `${pending.name}=${pending.to}`;
}

/** Downloads what is not in the cache yet. @returns false when the program was killed */
export async function downloadArchives(process: SimProcess, set: readonly SimPendingPackage[]): Promise<boolean> {
  const { world, node } = process;
  const missing = set.filter((pending) => !node.apt.fetched.has(getArchiveFileName(pending)));
  const bytes = missing.reduce((sum, pending) => sum + pending.bytes, 0);
  if (bytes === 0) return true;
  for (const [at, { name, to }] of missing.entries())
    process.out(`Get:${at + 1} http://download.proxmox.com/debian/pve ${node.codename} ${name} amd64 ${to}`);
  writeAptStatus(process, 'dl', '1', 0, `Retrieving file 1 of ${missing.length}`);
  if (!(await process.wait(world.around('apt', (bytes / world.latencies.downloadBytesPerS) * 1000)))) return false;
  for (const pending of missing) node.apt.fetched.add(getArchiveFileName(pending));
  process.out(`Fetched ${Math.round(bytes / 1000)} kB in ${Math.max(1, Math.round(bytes / world.latencies.downloadBytesPerS))}s`);
  return true;
}

/** Unpacks and sets up one package after the other; what is done when it dies stays done. @returns the exit code */
export async function installPackages(process: SimProcess, set: readonly SimPendingPackage[]): Promise<number> {
  const { world, node } = process;
  const { apt } = node;
  for (const name of apt.removals) {
    apt.installed.delete(name);
    process.out(`Removing ${name} ...`);
    world.log.record({ type: 'package.changed', node: node.name, name, to: undefined });
  }
  apt.removals = [];
  // Of each package it tells four steps, and of the whole one more (seen with apt 2.6).
  let steps = 0;
  const tell = (name: string, what: string, step: 0 | 1 = 1): void =>
    writeAptStatus(process, 'pm', name, (steps += step) / (4 * set.length + 1), `${what} ${name} (amd64)`);
  for (const pending of set) {
    writeAptStatus(process, 'pm', 'dpkg-exec', steps / (4 * set.length + 1), 'Running dpkg');
    tell(pending.name, 'Preparing', 0);
    tell(pending.name, 'Unpacking');
    apt.states.set(pending.name, 'iHR');
    if (pending.from === undefined) apt.installed.set(pending.name, pending.to);
    process.out(
      `Preparing to unpack .../${pending.name}_${pending.to}_amd64.deb ...`,
      `Unpacking ${pending.name} (${pending.to})${pending.from === undefined ? '' : ` over (${pending.from})`} ...`,
    );
    const nominalMs = pending.kernel === undefined ? world.latencies.packageMs : world.latencies.kernelPackageMs;
    if (!(await process.wait(world.around('apt', nominalMs)))) return abortInstall(apt);
    apt.states.set(pending.name, 'iF ').set(triggeredPackage, 'it ');
    process.out(`Setting up ${pending.name} (${pending.to}) ...`);
    tell(pending.name, 'Installing');
    tell(pending.name, 'Preparing to configure', 0);
    tell(pending.name, 'Configuring');
    if (apt.hanging.has(pending.name)) {
      apt.scripts.set(`${pending.name}.postinst`, world.timers.now());
      await process.wait(neverMs);
      return abortInstall(apt);
    }
    applyPackageInstall(world, node, pending);
    if (process.killed) return abortInstall(apt);
    if (apt.failing.has(pending.name)) printDpkgFailure(process, pending.name);
    else {
      apt.states.delete(pending.name);
      tell(pending.name, 'Installed');
    }
    if (apt.askingConffile.has(pending.name)) apt.keptConffiles.set(`/etc/default/${pending.name}.dpkg-dist`, world.timers.now());
  }
  // What an earlier upgrade left behind is set up with the rest.
  const failed = configureUnpackedPackages(apt, (name) => {
    if (!set.some((pending) => pending.name === name)) printDpkgFailure(process, name);
  });
  if (failed.length === 0) return 0;
  process.err(
    'Errors were encountered while processing:',
    ...failed.map((name) => ` ${name}`),
    'E: Sub-process /usr/bin/dpkg returned an error code (1)',
  );
  return 100;
}

/** As apt writes to its status channel (install-progress.cc, acquire.cc). */
function writeAptStatus({ node, statusFile }: SimProcess, channel: 'pm' | 'dl', about: string, part: number, what: string): void {
  if (statusFile === undefined) return;
  node.files.set(statusFile, `${node.files.get(statusFile) ?? ''}${channel}status:${about}:${(part * 100).toFixed(4)}:${what}\n`);
}

const neverMs = 30 * 86_400_000;

/** Nearly every package has a manual page. apt leaves triggers to the end, so after an interruption this one waits (seen with dpkg 1.21). */
const triggeredPackage = 'man-db';

/**
 * `dpkg --configure -a`: sets up what is unpacked and works off triggers. What was being unpacked stays as it is, and that is no failure
 * unless another package waits for it (seen with dpkg 1.21).
 * @returns the packages that could not be set up
 */
export function configureUnpackedPackages(apt: SimAptState, onFailure: (name: string) => void): readonly string[] {
  apt.interrupted = false;
  apt.copiedAudit = '';
  const failed: string[] = [];
  for (const [name, state] of [...apt.states]) {
    if (state === 'iHR') continue;
    if (apt.failing.has(name) || (state === 'iU ' && [...apt.states.values()].includes('iHR'))) {
      failed.push(name);
      onFailure(name);
    } else apt.states.delete(name);
  }
  return failed;
}

/** What dpkg says when the script of a package fails, or when it waits for another package. */
export function printDpkgFailure(process: SimProcess, name: string): void {
  if (!process.node.apt.failing.has(name)) {
    process.err(`dpkg: error processing package ${name} (--configure):`, ' dependency problems - leaving unconfigured');
    return;
  }
  process.err(
    `${name}: its configuration cannot be read`,
    `dpkg: error processing package ${name} (--configure):`,
    ` installed ${name} package post-installation script subprocess returned error exit status 1`,
  );
}

/** Somebody else is done with a package, which is none of the run's changes. */
export function installPackageExternally(apt: SimAptState, name: string): void {
  apt.states.delete(name);
  const pending = apt.pending.find((one) => one.name === name);
  if (pending !== undefined) apt.installed.set(name, pending.to);
  apt.pending = apt.pending.filter((one) => one !== pending);
}

/** The new version is in place, and what comes with it happens. */
export function applyPackageInstall(world: SimCluster, node: SimNode, pending: SimPendingPackage): void {
  const { apt } = node;
  apt.installed.set(pending.name, pending.to);
  apt.installedAtMs.set(pending.name, world.timers.now() + node.clockOffsetMs);
  if (pending.name === 'pve-qemu-kvm') node.qemuSinceMs = world.timers.now();
  apt.pending = apt.pending.filter(({ name }) => name !== pending.name);
  const kernel = getKernelOfPackage(pending.name);
  if (kernel !== undefined && !node.kernels.includes(kernel)) node.kernels.push(kernel);
  world.log.record({ type: 'package.changed', node: node.name, name: pending.name, to: pending.to });
  // Debian's dbus.postinst asks for a reboot instead of restarting the bus.
  if (pending.name === 'dbus' && !node.rebootRequired.includes('dbus')) node.rebootRequired.push('dbus');
  if (pending.name === 'corosync') world.restartCorosync(node);
  const exporter = findExporterByUnit(pending.name);
  if (exporter !== undefined) setUpExporterPackage(node, exporter, world);
  if (pending.name === 'containerd.io' && node.containers !== undefined) node.containers = [];
  if (pending.name === 'openmediavault') node.serving.settings = [...new Set([...node.serving.settings, ...node.serving.changedByUpgrade])];
}

/** A package and, where it brought one, its kernel are gone. */
export function removePackage(world: SimCluster, node: SimNode, name: string): void {
  const { apt } = node;
  apt.installed.delete(name);
  apt.unused = apt.unused.filter((one) => one !== name);
  // A service goes with the package that it is called after.
  node.services = node.services.filter((service) => service !== `${name}.service`);
  const kernel = getKernelOfPackage(name);
  if (kernel !== undefined) node.kernels.splice(0, node.kernels.length, ...node.kernels.filter((one) => one !== kernel));
  world.log.record({ type: 'package.changed', node: node.name, name, to: undefined });
}

/** Ended by a signal. @returns its exit code */
function abortInstall(apt: SimAptState): number {
  interruptDpkg(apt);
  return 143;
}
