/** Simulates the work of apt with realistic durations: refreshing lists, downloading archives, and unpacking and configuring packages. */
import { syncEfiPartitions } from '../hosts/efi-partitions.ts';
import { interruptDpkg, getKernelOfPackage, keepsOldVersions, listOlderVersions, toSimPendingPackage } from './apt-state.ts';
import { setUpExporterPackage, findExporterByUnit } from '../services/exporters.ts';
import type { SimAptState, SimPendingPackage } from './apt-state.ts';
import type { SimNode } from '../hosts/node.ts';
import type { SimProcess } from '../hosts/process.ts';
import type { PackageSpec } from '../world/spec.ts';
import type { SimCluster } from '../cluster/cluster.ts';
import { compareVersions } from '../../src/model/packages/version.ts';
import { unpackedBytesPerArchiveByte, writeGradually, type WriteResult } from '../guests/disk-writes.ts';
import { formatDebFileName, storeArchive } from './archive-cache.ts';
import { listRestartedByUpgrade } from './service-restarts.ts';

/**
 * Waits for dpkg's lock as `DPkg::Lock::Timeout` does.
 *
 * @returns False if the lock was not released in time.
 */
export async function acquireDpkgLock(process: SimProcess, timeoutMs: number): Promise<boolean> {
  const { apt } = process.node;
  const until = process.world.timers.now() + timeoutMs;
  while (apt.lockedBy !== undefined) {
    if (process.killed) return false;
    const remainingMs = until - process.world.timers.now();
    if (remainingMs <= 0) {
      process.err('E: Unable to acquire the dpkg frontend lock (/var/lib/dpkg/lock-frontend), is another process using it?');
      return false;
    }
    const { pid, program } = apt.lockedBy;
    process.out(`Waiting for cache lock: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process ${pid} (${program})...`);
    if (!(await waitForLockRelease(process, remainingMs))) return false;
  }
  apt.lockedBy = { pid: process.node.nextPid(), program: 'apt-get' };
  return true;
}

/**
 * Waits until the lock is released or the time is up.
 *
 * @returns False if the process was killed.
 */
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

/** Makes the packages published since the last `apt-get update` visible. apt's candidate is the highest version, not the latest to appear. */
export function refreshPackageLists(apt: SimAptState): void {
  for (const pending of apt.unseen) {
    const candidate = apt.pending.find(({ name }) => name === pending.name)?.to ?? apt.installed.get(pending.name);
    if (candidate !== undefined && compareVersions(pending.to, candidate) < 0) {
      if (keepsOldVersions(pending)) apt.otherVersions.push(pending);
      continue;
    }
    if (candidate !== undefined) keepNeededVersion(apt, pending.name, candidate);
    apt.otherVersions.push(...apt.pending.filter((item) => item.name === pending.name && item.to !== pending.to && keepsOldVersions(item)));
    apt.pending = apt.pending.filter(({ name }) => name !== pending.name);
    apt.pending.push(pending);
  }
  apt.unseen = [];
  apt.otherVersions = apt.otherVersions.filter(({ name }) => !apt.dropsOlderVersions.has(name));
  apt.dropsOlderVersions.clear();
}

/** A new version does not change what the packages that were published before it depend on. */
function keepNeededVersion(apt: SimAptState, name: string, version: string): void {
  const keep = (item: SimPendingPackage): SimPendingPackage =>
    item.needs.includes(name) && !apt.unseen.includes(item) ? { ...item, needsAtLeast: { [name]: version, ...item.needsAtLeast } } : item;
  apt.pending = apt.pending.map(keep);
  apt.otherVersions = apt.otherVersions.map(keep);
}

/** Adds packages to the repository. The host sees them after its next `apt-get update`. */
export function publishPackages(node: SimNode, packages: readonly PackageSpec[], dropsOlder = false): void {
  if (dropsOlder) for (const { name } of packages) node.apt.dropsOlderVersions.add(name);
  node.apt.unseen.push(...packages.map((item) => toSimPendingPackage(item, node.apt.installed)));
  node.apt.otherVersions.push(...packages.flatMap(listOlderVersions));
}

export function getArchiveFileName(pending: SimPendingPackage): string {
  return `${pending.name}=${pending.to}`;
}

/** Downloads the archives that are not in the cache yet. */
export async function downloadArchives(process: SimProcess, packages: readonly SimPendingPackage[]): Promise<WriteResult> {
  const { world, node } = process;
  const missing = packages.filter((pending) => !node.apt.fetched.has(getArchiveFileName(pending)));
  const bytes = missing.reduce((sum, pending) => sum + pending.bytes, 0);
  if (bytes === 0) return 'written';
  for (const [index, { name, to }] of missing.entries())
    process.out(`Get:${index + 1} http://download.proxmox.com/debian/pve ${node.codename} ${name} amd64 ${to}`);
  writeAptStatus(process, 'dl', '1', 0, `Retrieving file 1 of ${missing.length}`);
  const result = await writeGradually(process, bytes, world.around('apt', (bytes / world.latencies.downloadBytesPerS) * 1000), false);
  if (result !== 'written') return result;
  for (const pending of missing) storeArchive(node, getArchiveFileName(pending), pending.bytes);
  process.out(`Fetched ${Math.round(bytes / 1000)} kB in ${Math.max(1, Math.round(bytes / world.latencies.downloadBytesPerS))}s`);
  return 'written';
}

/**
 * Unpacks and configures the packages one by one. Packages that are finished when the process dies stay installed.
 *
 * @returns The exit code.
 */
export async function installPackages(
  process: SimProcess,
  packages: readonly SimPendingPackage[],
  removals: readonly string[] = process.node.apt.removals,
): Promise<number> {
  const { world, node } = process;
  const { apt } = node;
  for (const name of removals) {
    apt.installed.delete(name);
    process.out(`Removing ${name} ...`);
    world.log.record({ type: 'package.changed', node: node.name, name, to: undefined });
  }
  apt.removals = [];
  // apt reports four progress steps per package, plus one for the whole run (seen with apt 2.6).
  let steps = 0;
  const reportProgress = (name: string, what: string, step: 0 | 1 = 1): void =>
    writeAptStatus(process, 'pm', name, (steps += step) / (4 * packages.length + 1), `${what} ${name} (amd64)`);
  for (const pending of packages) {
    writeAptStatus(process, 'pm', 'dpkg-exec', steps / (4 * packages.length + 1), 'Running dpkg');
    reportProgress(pending.name, 'Preparing', 0);
    reportProgress(pending.name, 'Unpacking');
    apt.states.set(pending.name, 'iHR');
    if (pending.from === undefined) apt.installed.set(pending.name, pending.to);
    process.out(
      `Preparing to unpack .../${pending.name}_${pending.to}_amd64.deb ...`,
      `Unpacking ${pending.name} (${pending.to})${pending.from === undefined ? '' : ` over (${pending.from})`} ...`,
    );
    const nominalMs = pending.kernel === undefined ? world.latencies.packageMs : world.latencies.kernelPackageMs;
    const result = await writeGradually(process, unpackedBytesPerArchiveByte * pending.bytes, world.around('apt', nominalMs), true);
    if (result === 'killed') return abortInstall(apt);
    if (result === 'no-space') return failWithFullDisk(process, pending);
    apt.states.set(pending.name, 'iF ').set(triggeredPackage, 'it ');
    process.out(`Setting up ${pending.name} (${pending.to}) ...`);
    reportProgress(pending.name, 'Installing');
    reportProgress(pending.name, 'Preparing to configure', 0);
    reportProgress(pending.name, 'Configuring');
    if (apt.hanging.has(pending.name)) {
      apt.scripts.set(`${pending.name}.postinst`, world.timers.now());
      await process.wait(neverMs);
      return abortInstall(apt);
    }
    applyPackageInstall(world, node, pending);
    while (world.ha.nodes.get(node.name)?.lrmMode === 'restart')
      if (!(await process.wait(world.latencies.haTickMs))) return abortInstall(apt);
    if (process.killed) return abortInstall(apt);
    if (apt.failing.has(pending.name)) printDpkgFailure(process, pending.name);
    else {
      apt.states.delete(pending.name);
      reportProgress(pending.name, 'Installed');
    }
    if (apt.askingConffile.has(pending.name)) apt.keptConffiles.set(`/etc/default/${pending.name}.dpkg-dist`, world.timers.now());
  }
  // Packages left unconfigured by an earlier upgrade are configured too.
  const failed = configureUnpackedPackages(apt, (name) => {
    if (!packages.some((pending) => pending.name === name)) printDpkgFailure(process, name);
  });
  if (failed.length === 0) return 0;
  process.err(
    'Errors were encountered while processing:',
    ...failed.map((name) => ` ${name}`),
    'E: Sub-process /usr/bin/dpkg returned an error code (1)',
  );
  return 100;
}

/** dpkg cannot record the failure either, so it counts as interrupted. */
function failWithFullDisk(process: SimProcess, pending: SimPendingPackage): number {
  interruptDpkg(process.node.apt);
  return process.fail(
    100,
    `dpkg: error processing archive /var/cache/apt/archives/${formatDebFileName(getArchiveFileName(pending))} (--unpack):`,
    ` unable to sync file '/usr/lib/${pending.name}.dpkg-new': No space left on device`,
    'E: Sub-process /usr/bin/dpkg returned an error code (2)',
  );
}

/** Writes a line to apt's status file descriptor, in the format of install-progress.cc and acquire.cc. */
function writeAptStatus({ node, statusFile }: SimProcess, channel: 'pm' | 'dl', about: string, part: number, what: string): void {
  if (statusFile === undefined) return;
  node.files.set(statusFile, `${node.files.get(statusFile) ?? ''}${channel}status:${about}:${(part * 100).toFixed(4)}:${what}\n`);
}

const neverMs = 30 * 86_400_000;

/**
 * Nearly every package has a man page and triggers man-db. apt defers triggers to the end, so this package is left pending
 * after an interruption (seen with dpkg 1.21).
 */
const triggeredPackage = 'man-db';

/**
 * Simulates `dpkg --configure -a`, which configures unpacked packages and processes triggers. A half-unpacked package is left
 * alone and causes a failure only if another package depends on it (seen with dpkg 1.21).
 *
 * @returns The packages that could not be configured.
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

/** Prints dpkg's error for a failed maintainer script or an unmet dependency. */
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

/** Marks a package as installed by somebody else, without logging it as a change made by the run. */
export function installPackageExternally(apt: SimAptState, name: string): void {
  apt.states.delete(name);
  const pending = apt.pending.find((item) => item.name === name);
  if (pending !== undefined) apt.installed.set(name, pending.to);
  apt.pending = apt.pending.filter((item) => item !== pending);
}

/** Records the new version as installed and applies its side effects, such as service restarts. */
export function applyPackageInstall(world: SimCluster, node: SimNode, pending: SimPendingPackage): void {
  const { apt } = node;
  apt.markInstalled(pending);
  if (pending.from !== undefined) apt.upgradeLog.set(`${pending.name}=${pending.to}`, { ...pending, atMs: world.timers.now() });
  apt.installedAtMs.set(pending.name, world.timers.now());
  apt.clockOffsetsAtInstallMs.set(pending.name, node.clockOffsetMs);
  if (pending.name === 'pve-qemu-kvm') node.qemuSinceMs = world.timers.now();
  const kernel = getKernelOfPackage(pending.name);
  if (kernel !== undefined && !node.kernels.includes(kernel)) node.kernels.push(kernel);
  if (kernel !== undefined) syncEfiPartitions(node, kernel);
  // Proxmox VE 9.3 asks for a reboot after the installation of any kernel but the running one, even if another one will boot.
  const isKernelFlagged = kernel?.endsWith('-pve') === true && kernel !== node.runningKernel && isOnPve93(apt);
  world.log.record({ type: 'package.changed', node: node.name, name: pending.name, from: pending.from, to: pending.to });
  if ((pending.requestsReboot || isKernelFlagged) && !node.rebootRequired.includes(pending.name)) node.rebootRequired.push(pending.name);
  if (pending.name === 'pve-cluster' && !node.isPlain) world.pmxcfs.guestList.restart(node, world.timers.now());
  if (pending.name === 'corosync') world.restartCorosync(node);
  // These packages fire the dpkg trigger `pve-api-updates`, on which pve-ha-manager restarts its services.
  if (/^(pve-ha-manager|qemu-server|pve-container|pve-firewall|libpve-.+|libproxmox-rs-perl)$/.test(pending.name) && !node.isPlain)
    world.ha.restartLrm(node);
  const exporter = findExporterByUnit(pending.name);
  if (exporter !== undefined) setUpExporterPackage(node, exporter, world);
  for (const name of listRestartedByUpgrade(node, pending.name)) node.starts.recordStart(name, world.timers.now());
  if (pending.stopsContainers === true && node.containers !== undefined) node.containers = [];
  if (pending.name === 'openmediavault') node.serving.settings = [...new Set([...node.serving.settings, ...node.serving.changedByUpgrade])];
}

function isOnPve93({ installed }: SimAptState): boolean {
  return compareVersions(installed.get('pve-manager') ?? '0', '9.3') >= 0;
}

/** Removes a package, together with its kernel if it has one. */
export function removePackage(world: SimCluster, node: SimNode, name: string): void {
  const { apt } = node;
  apt.installed.delete(name);
  apt.unused = apt.unused.filter((item) => item !== name);
  // Removing a package also removes the service of the same name.
  node.services = node.services.filter((service) => service !== `${name}.service`);
  const kernel = getKernelOfPackage(name);
  if (kernel !== undefined) node.kernels.splice(0, node.kernels.length, ...node.kernels.filter((item) => item !== kernel));
  if (kernel !== undefined) syncEfiPartitions(node);
  world.log.record({ type: 'package.changed', node: node.name, name, to: undefined });
}

/**
 * Handles a signal that kills apt.
 *
 * @returns The exit code.
 */
function abortInstall(apt: SimAptState): number {
  interruptDpkg(apt);
  return 143;
}
