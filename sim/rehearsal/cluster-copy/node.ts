/** One node of a real cluster as the spec of its twin: what it said of itself, in the simulator's words. */
import { findDeactivatedDevice } from '../../../src/gates/soft-reboot.ts';
import type { DkmsFacts } from '../../../src/model/cluster/boot.ts';
import { nodeHoldPath } from '../../../src/model/cluster/hold.ts';
import type { HostFacts, KernelFacts, MemoryFacts, NodeFacts } from '../../../src/model/cluster/node.ts';
import { extractPveVersion } from '../../../src/model/guests/migration-obstacles.ts';
import type { PackageSet } from '../../../src/model/packages/package-set.ts';
import type { QueryResult } from '../../../src/model/query-result.ts';
import type { StorageFacts } from '../../../src/model/cluster/cluster-state.ts';
import { getMajorVersion } from '../../../src/model/packages/version.ts';
import { compatibilityPackages } from '../../../src/clients/apt/dpkg.ts';
import { getMinArcBytes } from '../../hosts/memory.ts';
import { defaultHostMemoryBytes } from '../../hosts/node.ts';
import { getSnippetPath } from '../../hosts/paths.ts';
import type { NodeSpec, PackageSpec, PveMajor } from '../../world/spec.ts';

/** Of one package with a kernel; no simulation of apt tells sizes. */
const kernelBytes = 110_000_000;

/** Told what could not be carried over, in the operator's words. */
export type CopyGapReporter = (text: string) => void;

/** What of the cluster belongs to this node. */
export interface NodeCopyContext {
  /** What its running guests may take together, in bytes. */
  readonly guestBytes: number;
  readonly storages: readonly StorageFacts[];
  readonly osds: readonly number[];
}

/** Smaller offsets are the error of the measurement, and simulated calls have one of their own. */
const minClockOffsetMs = 500;

export function buildNodeSpec(node: NodeFacts, around: NodeCopyContext, missing: CopyGapReporter): NodeSpec {
  const spec: NodeSpec = {
    votes: node.votes,
    ...(node.processors === undefined ? {} : { cpus: node.processors }),
    ...(node.address === undefined ? {} : { address: node.address }),
    ...(around.osds.length === 0 ? {} : { osds: around.osds }),
  };
  if (!node.host.answered) return buildUnreachableNodeSpec(node, spec, missing);
  if (!node.online) {
    missing(`${node.name} answers and is no member of the cluster; in the twin it is off`);
    return { ...spec, off: true };
  }
  const host = buildHostSpec(node.name, node.host.facts, around, missing);
  // Its own is among those it has; twice in a migration network it would be as good as none.
  return {
    ...spec,
    ...host,
    ...optionalField(
      'addresses',
      host.addresses?.filter((address) => address !== node.address),
    ),
  };
}

function buildUnreachableNodeSpec({ name, online, host }: NodeFacts, spec: NodeSpec, missing: CopyGapReporter): NodeSpec {
  const why = host.answered ? '' : host.why;
  missing(`${name}: its packages, kernels and memory, because it did not answer (${why})`);
  if (!online) return { ...spec, off: true };
  if (!host.answered && host.code === 'host-key') return { ...spec, login: 'host-key' };
  if (!host.answered && host.code !== 'login') missing(`${name}: why it cannot be reached; in the twin it refuses the login`);
  return { ...spec, login: 'refused' };
}

function buildHostSpec(name: string, facts: HostFacts, around: NodeCopyContext, missing: CopyGapReporter): NodeSpec {
  /** A fact, or nothing with a word about it: then the simulator's usual value stands for it. */
  const fact = <T>(reading: QueryResult<T>, what: string): T | undefined => {
    if (reading.known) return reading.value;
    missing(`${name}: ${what} (${reading.why}); the usual one is taken`);
    return undefined;
  };
  const kernel = fact(facts.kernel, 'its kernels');
  const memory = fact(facts.memory, 'its memory');
  const pending = fact(facts.pending, 'what apt would install');
  const files = fact(facts.fileSystems, 'its file systems');
  const clock = fact(facts.clockOffsetMs, 'its clock') ?? 0;
  const zfs = fact(facts.zfs, 'its ZFS pools');
  const services = fact(facts.services, 'its services') ?? {};
  const hold = fact(facts.hold, 'whether it is on hold') ?? 'none';
  const held = fact(facts.aptHolds, 'which packages are held') ?? [];
  const dkms = facts.dkms === undefined ? undefined : fact(facts.dkms, 'its DKMS modules');
  const codename = fact(facts.codename, 'its Debian release');
  const pve = getHostPveMajor(facts, codename);
  if (codename !== undefined && codename !== (pve === 8 ? 'bookworm' : 'trixie'))
    missing(`${name}: Debian ${codename}; in the twin it is ${pve === 8 ? 'bookworm' : 'trixie'}`);
  if (facts.ourUnits.known && facts.ourUnits.value.length > 0)
    missing(`${name}: units of an earlier run (${facts.ourUnits.value.join(', ')})`);
  const failed = fact(facts.failedUnits, 'which units have failed') ?? [];
  if (kernel !== undefined && !kernel.installed.includes(kernel.running))
    missing(`${name}: that its running kernel ${kernel.running} is not installed any more`);
  const sick = Object.entries(services).filter(([unit, state]) => state !== 'active' && unit !== 'corosync');
  const rooms = around.storages.flatMap(({ storage, shared, room }) => (shared || room === undefined ? [] : [[storage, room] as const]));
  const away = around.storages.filter((row) => !row.available).map((row) => row.storage);
  return {
    pve,
    installed: { ...buildInstalledVersions(facts, pending), ...buildDkmsPackages(dkms) },
    ...optionalField('blockDevices', buildBlockDevices(facts)),
    ...optionalField('cpuModel', fact(facts.cpuModel, 'its processor')),
    ...(memory === undefined
      ? {}
      : { memoryBytes: memory.totalBytes, otherMemoryBytes: estimateMemoryUse(memory, around.guestBytes).otherBytes }),
    ...(memory?.cachedBytes === undefined ? {} : { arcBytes: memory.cachedBytes + getReservedArcBytes(memory) }),
    ...(kernel === undefined
      ? {}
      : {
          kernel: kernel.running,
          kernels: listBootableKernels(kernel.installed, kernel.expected).filter((release) => release !== kernel.running),
          ...(kernel.pinned ? { pinnedKernel: kernel.expected } : {}),
        }),
    ...(kernel === undefined ? {} : buildLoaderSpec(kernel, facts)),
    ...(pending === undefined ? {} : { pending: buildPackageSpecs(name, pending, held, missing), removals: pending.removals }),
    held,
    ...optionalField('repositories', fact(facts.repositories, 'its repositories')),
    ...optionalField('subscribed', fact(facts.subscribed, 'its subscription')),
    ...optionalField('dpkgAudit', fact(facts.dpkgAudit, 'whether dpkg is whole')),
    ...(files === undefined ? {} : { fileSystems: Object.fromEntries(files.map(({ mountPoint, ...room }) => [mountPoint, room])) }),
    ...(zfs === undefined ? {} : { zfs: zfs.kind === 'unhealthy' ? 'degraded' : zfs.kind }),
    failedUnits: failed.filter((unit) => !sick.some(([name]) => unit === `${name}.service`)),
    ...optionalField('links', fact(facts.links, 'its interfaces and bridges')),
    ...(facts.addresses === undefined ? {} : optionalField('addresses', fact(facts.addresses, 'its addresses'))),
    ...optionalField('kernelErrors', fact(facts.kernelErrors, 'what its kernel complained of')),
    ...(facts.changedSinceBoot?.known === true ? { installedAfterBoot: facts.changedSinceBoot.value } : {}),
    ...(facts.fastRestarts === undefined || facts.fastRestarts.quickBoots === 'not yet'
      ? {}
      : { quickBoots: facts.fastRestarts.quickBoots }),
    ...optionalField('rebootRequired', fact(facts.rebootRequired, 'whether somebody asked for a reboot')),
    ...(fact(facts.proxlb, 'whether ProxLB runs on it') === true ? { proxlb: true } : {}),
    ...(sick.length === 0 ? {} : { sickUnits: Object.fromEntries(sick) }),
    ...(away.length === 0 ? {} : { missingStorages: away }),
    ...(rooms.length === 0 ? {} : { storageRoom: Object.fromEntries(rooms) }),
    ...(hold !== 'none' && hold.path === nodeHoldPath ? { hold: hold.text } : {}),
    files: {
      ...(hold === 'none' || hold.path === nodeHoldPath ? {} : { [hold.path]: hold.text }),
      ...buildRequiredFiles(name, facts, missing),
      ...buildFastRebootFiles(facts),
      ...buildDkmsFiles(dkms, kernel?.installed ?? []),
    },
    clock: {
      synchronised: fact(facts.clockSynchronised, 'whether its clock is synchronised') ?? true,
      ...(Math.abs(clock) < minClockOffsetMs ? {} : { offsetMs: clock }),
    },
  };
}

function buildDkmsPackages(dkms: DkmsFacts | undefined): Readonly<Record<string, string>> {
  if (dkms === undefined) return {};
  return Object.fromEntries([
    ['dkms', '3.2.2-1'] as const,
    ...dkms.builds.map(({ name, version }) => [`${name}-dkms`, `${version}-1`] as const),
    ...dkms.headers.map((kernel) => [`proxmox-headers-${kernel}`, kernel] as const),
  ]);
}

/** The loaded modules, and for each DKMS module the installed kernels that lack it. */
function buildDkmsFiles(dkms: DkmsFacts | undefined, kernels: readonly string[]): Readonly<Record<string, string>> {
  if (dkms === undefined) return {};
  const { builds, loaded } = dkms;
  const lacking = (name: string) =>
    kernels.filter((kernel) => !builds.some((one) => one.name === name && one.kernel === kernel && one.installed));
  return Object.fromEntries([
    ['/proc/modules', loaded.map((name) => `${name} 4096 0 - Live 0x0 (O)\n`).join('')] as const,
    ...builds.map(({ name }) => [`/var/lib/dkms/${name}/make.log`, lacking(name).join('\n')] as const),
  ]);
}

/** One device that rules out a soft reboot is enough for the twin to boot like the real node. */
function buildBlockDevices({ fastRestarts }: HostFacts): NodeSpec['blockDevices'] {
  const devices = fastRestarts?.blockDevices;
  if (devices === undefined) return undefined;
  const device = devices.known ? findDeactivatedDevice(devices.value) : { name: 'unknown', type: 'dm' };
  return device === undefined ? undefined : { [device.name]: device.type };
}

/** What speaks against a soft reboot or a quick boot, also where that is unknown: then it boots normally. */
function buildFastRebootFiles({ fastRestarts: facts }: HostFacts): Readonly<Record<string, string>> {
  if (facts === undefined) return {};
  const isSo = (reading: QueryResult<boolean>) => !reading.known || reading.value;
  return {
    ...(isSo(facts.watchdogStays) ? { '/sys/class/watchdog/watchdog0/nowayout': '1\n' } : {}),
    ...(isSo(facts.isLockedDown) ? { '/sys/kernel/security/lockdown': 'none [integrity] confidentiality\n' } : {}),
    ...(isSo(facts.isKexecOff) ? { '/proc/sys/kernel/kexec_load_disabled': '1\n' } : {}),
    ...Object.fromEntries(
      (facts.unreadyDrivers.known ? facts.unreadyDrivers.value : ['nouveau']).map((name) => [`/sys/module/${name}`, '']),
    ),
  };
}

/** What guests name there; a folder is told by a file in it. */
function buildRequiredFiles(name: string, { files }: HostFacts, missing: CopyGapReporter): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(files ?? {}).flatMap(([volume, file]) => {
      if (!file.known) missing(`${name}: whether ${volume} is there (${file.why}); in the twin it is not`);
      if (!file.known || file.value.kind === 'missing') return [];
      const { path, kind, executable } = file.value;
      const there = getSnippetPath(volume) ?? path;
      return kind === 'folder' ? [[`${there}/.keep`, '']] : [[there, kind === 'file' && executable ? '#!/bin/sh\n' : '']];
    }),
  );
}

/**
 * Guests often take less than they may, and no snapshot tells how much each of them takes: what is in use on their node and not usually the host's
 * own is shared out among them.
 * @returns the part of its memory that each guest takes, and what is left for all else
 */
export function estimateMemoryUse(memory: MemoryFacts, guestBytes: number): { readonly otherBytes: number; readonly guestShare: number } {
  const usedBytes = Math.max(0, memory.totalBytes - memory.availableBytes - getReservedArcBytes(memory));
  const otherBytes = Math.max(usedBytes - guestBytes, Math.min(usedBytes, defaultHostMemoryBytes));
  return { otherBytes, guestShare: guestBytes === 0 ? 1 : (usedBytes - otherBytes) / guestBytes };
}

/** The part of ZFS's cache that never gives way is in use, and in the twin it is there by itself. */
function getReservedArcBytes({ totalBytes, cachedBytes }: MemoryFacts): number {
  return cachedBytes === undefined ? 0 : getMinArcBytes({ memoryBytes: totalBytes });
}

/** EFI partitions with the kernels as they are; only in whether an entry can be taken once do other loaders differ. */
function buildLoaderSpec({ loader }: KernelFacts, { bootOnce }: HostFacts): Pick<NodeSpec, 'esps' | 'loader' | 'grubOn'> {
  const by = bootOnce?.known === true && bootOnce.value.can ? bootOnce.value.by : undefined;
  if (loader?.kind === 'managed')
    return { esps: loader.partitions.map(({ uuid }) => uuid), loader: by === 'systemd-boot' ? 'systemd-boot' : 'grub' };
  return by === 'grub' ? { grubOn: '/dev/sda2' } : {};
}

function getHostPveMajor(facts: HostFacts, codename: string | undefined): PveMajor {
  const major = facts.pveVersion.known ? getMajorVersion(extractPveVersion(facts.pveVersion.value)) : undefined;
  return major === 8 || (major === undefined && codename === 'bookworm') ? 8 : 9;
}

/** Versions that decide compatibility are the node's own; what is new to it must not be there before. */
function buildInstalledVersions(facts: HostFacts, pending: PackageSet | undefined): Readonly<Record<string, string>> {
  const known = facts.versions.known ? facts.versions.value : undefined;
  const versions = known === undefined ? {} : Object.fromEntries(compatibilityPackages.map((name) => [name, known[name] ?? '']));
  const manager = facts.pveVersion.known ? { 'pve-manager': extractPveVersion(facts.pveVersion.value) } : {};
  const fresh = (pending?.changes ?? []).filter((change) => change.from === undefined).map((change) => [change.name, ''] as const);
  const kexec = facts.fastRestarts?.hasKexec.known === true && facts.fastRestarts.hasKexec.value ? { 'kexec-tools': '1:2.0.29' } : {};
  return { ...versions, ...manager, ...kexec, ...Object.fromEntries(fresh) };
}

/** A Debian kernel beside Proxmox's own is never what boots, and the simulator goes by version alone. */
function listBootableKernels(installed: readonly string[], expected: string): readonly string[] {
  return /-pve$/.test(expected) ? installed.filter((release) => /-pve$/.test(release)) : installed;
}

/** Held packages wait with a version that nobody was told; they are kept back whatever it is. */
function buildPackageSpecs(name: string, set: PackageSet, held: readonly string[], missing: CopyGapReporter): readonly PackageSpec[] {
  const waiting = set.keptBack.filter((kept) => held.includes(kept));
  const others = set.keptBack.filter((kept) => !held.includes(kept));
  if (others.length > 0) missing(`${name}: packages that apt keeps back of itself (${others.join(', ')})`);
  return [
    ...set.changes.map(({ name: change, from, to, origin }) => ({
      name: change,
      ...(from === undefined ? {} : { from }),
      to,
      origin,
      // Much larger than what else there is, so they alone say how long a download takes.
      ...(/^(proxmox|pve)-kernel-\d.*-pve/.test(change) ? { bytes: kernelBytes } : {}),
    })),
    ...waiting.map((kept) => ({ name: kept, to: 'newer' })),
  ];
}

function optionalField<Key extends string, T>(key: Key, value: T | undefined): { readonly [K in Key]?: T } {
  return value === undefined ? {} : ({ [key]: value } as { readonly [K in Key]: T });
}
