/**
 * Why a guest cannot go to a node, in the administrator's words. Proxmox VE's own preconditions check disks and devices only, and not the target,
 * storages, processor and versions.
 */
import { filterAddressesInNetwork } from '../network/address.ts';
import {
  findDiskCopyObstacles,
  isFullyReplicated,
  isEfiDisk,
  isReplicated,
  isOnSharedStorage,
  listLocalDisks,
  findReplicaObstacles,
  indexStoragesByNode,
  listUnreplicatedDisks,
  findDiskCapacityObstacles,
  type DiskMigrationLimits,
  type DiskCapacityOptions,
} from './disks.ts';
import type { GuestConfig, GuestFacts, GuestVolume, MappedDevice } from './guest.ts';
import { findHaRuleObstacles } from './ha-rules.ts';
import { findMissingHostPaths, findNodeLocalMounts } from './host-paths.ts';
import type { HostFacts, NodeFacts } from '../cluster/node.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import { compareVersions, getMajorVersion, getUpstreamVersion } from '../packages/version.ts';
import { isLiveMigration, type EvacuationMethod } from './evacuation-method.ts';

export interface MigrationCheckOptions extends DiskCapacityOptions {
  /**
   * Whether a target with an older QEMU is refused. `allow` is for guests of a node that was upgraded while they ran: they still run the old QEMU. An
   * older major release is always refused.
   */
  readonly olderTargets?: 'refuse' | 'allow';
  /** Whether a target in HA maintenance is refused. `allow` is for a guest outside of HA that goes back to its healthy node. */
  readonly haMaintenance?: 'refuse' | 'allow';
  /** How it moves. If missing, by the HA manager, with its disks. */
  readonly way?: EvacuationMethod;
  readonly disks?: DiskMigrationLimits;
}

/** @returns every reason against this move, except memory */
export function findMigrationObstacles(
  guest: GuestFacts,
  target: string,
  snapshot: ClusterState,
  options: MigrationCheckOptions = {},
): readonly string[] {
  if (target === guest.node) return ['the guest is there already'];
  const node = snapshot.nodes.find((candidate) => candidate.name === target);
  if (node === undefined) return ['there is no such node'];
  return [
    ...findTargetNodeObstacles(node, snapshot, options),
    ...findReasonsGuestCannotMove(guest, snapshot, options),
    ...findCompatibilityObstacles(guest, node, snapshot, options),
  ];
}

/** @returns why this guest does not fit on this node: storages, replicas, mappings, files, processors, versions */
export function findCompatibilityObstacles(
  guest: GuestFacts,
  target: NodeFacts,
  snapshot: ClusterState,
  options: MigrationCheckOptions = {},
): readonly string[] {
  return [
    ...findStorageObstacles(guest, target.name, snapshot),
    ...findReplicationObstacles(guest, target.name, snapshot, options),
    ...findDiskCapacityObstacles(guest, target.name, snapshot, options),
    ...findMappingObstacles(guest, target.name, snapshot),
    ...findMissingHostPaths(guest, target, snapshot, options.way),
    ...findCpuCountObstacles(guest, target),
    ...findNetworkObstacles(guest, target, snapshot),
    ...findHaRuleObstacles(guest, target.name, snapshot),
    ...findPlatformObstacles(guest, target, snapshot, options),
  ];
}

/** @returns why this node can take no guests at all now */
export function findTargetNodeObstacles(node: NodeFacts, snapshot: ClusterState, options: MigrationCheckOptions = {}): readonly string[] {
  if (!node.online) return ['it is offline'];
  if (!node.host.answered) return [`it does not answer over ssh (${node.host.why})`];
  const { hold } = node.host.facts;
  if (!hold.known) return [`it is unknown whether somebody put it on hold (${hold.why})`];
  if (hold.value !== 'none') return [`it is on hold (${hold.value.path})`];
  const unreached = checkMigrationNetwork(node.host.facts, snapshot);
  if (unreached !== undefined) return [unreached];
  const ha = snapshot.ha.known && snapshot.ha.value.kind === 'used' ? snapshot.ha.value.nodes[node.name] : undefined;
  if (ha === undefined) return [];
  if (options.haMaintenance === 'allow' && (ha.state === 'online' || ha.state === 'maintenance')) return [];
  if (ha.maintenanceRequested || ha.state === 'maintenance') return ['it is in HA maintenance'];
  return ha.state === 'online' ? [] : [`the HA manager calls it ${ha.state}`];
}

/** Proxmox VE sends guests to the one address that the target has in the migration network; with none or several it refuses. */
function checkMigrationNetwork({ addresses }: HostFacts, { migrationNetwork }: ClusterState): string | undefined {
  if (migrationNetwork === undefined || addresses === undefined) return undefined;
  if (!addresses.known) return `it is unknown whether it has an address in the migration network ${migrationNetwork} (${addresses.why})`;
  const there = filterAddressesInNetwork(migrationNetwork, addresses.value);
  if (there === undefined) return `the migration network ${migrationNetwork} is none (datacenter.cfg)`;
  if (there.length === 1) return undefined;
  return there.length === 0
    ? `it has no address in the migration network ${migrationNetwork}`
    : `it has several addresses in the migration network ${migrationNetwork} (${there.join(', ')})`;
}

/** @returns why this guest cannot leave its node, whatever the target */
export function findReasonsGuestCannotMove(
  guest: GuestFacts,
  snapshot: ClusterState,
  options: MigrationCheckOptions = {},
): readonly string[] {
  const reasons: string[] = [];
  if (guest.lock !== undefined) reasons.push(`the guest is locked (${guest.lock})`);
  if (!guest.status.known) reasons.push(`its state is unknown (${guest.status.why})`);
  else if (guest.status.value.kind === 'odd') reasons.push(`its state is ${guest.status.value.word}`);
  else if (guest.status.value.kind === 'paused' && options.way === 'restart-elsewhere')
    reasons.push('it is paused, and a paused VM cannot be shut down');
  if (!guest.config.known) return [...reasons, `its config is unknown (${guest.config.why})`];
  const { volumes, heldImages = [] } = guest.config.value;
  const pins = listPinningDevices(guest, guest.config.value, snapshot, options);
  if (pins.length > 0) reasons.push(`it uses devices of its node (${pins.join(', ')})`);
  for (const volume of volumes) {
    if (volume.declaredShared) continue;
    if (volume.use === 'iso' && volume.storage === undefined) reasons.push(`${volume.key} is the drive of its node`);
    else if (volume.storage === undefined) reasons.push(`${volume.key} is ${volume.volume} on its node, not declared shared`);
    else if (volume.use === 'iso' && !isOnSharedStorage(volume, guest.node, snapshot.storages))
      reasons.push(`${volume.key} is the image ${volume.volume} on local storage`);
  }
  reasons.push(...findNodeLocalMounts(guest, snapshot), ...findLinkedCloneObstacles(volumes, guest, snapshot));
  for (const image of heldImages)
    if (image.storage !== undefined && !isOnSharedStorage(image, guest.node, snapshot.storages))
      reasons.push(`a snapshot of it still names the image ${image.volume} on local storage`);
  return [...reasons, ...findLocalDiskObstacles(guest, snapshot, options)];
}

/** Raw devices always hold a guest. Mapped devices and encrypted memory (`amd-sev`, `intel-tdx`) hold it only while it runs. */
function listPinningDevices(
  guest: GuestFacts,
  { pinnedBy, mapped = [] }: GuestConfig,
  snapshot: ClusterState,
  { way }: MigrationCheckOptions,
): readonly string[] {
  const comesAlong = (key: string): boolean => {
    const device = mapped.find((one) => one.key === key);
    if (way === undefined || isLiveMigration(way, guest)) return device?.kind === 'pci' && findMapping(device, snapshot)?.live === true;
    return device !== undefined || key === 'amd-sev' || key === 'intel-tdx';
  };
  return pinnedBy.filter((key) => !comesAlong(key));
}

function findMapping({ kind, mapping }: MappedDevice, snapshot: ClusterState) {
  if (snapshot.mappings?.known !== true) return undefined;
  return snapshot.mappings.value.find((known) => known.kind === kind && known.id === mapping);
}

function findMappingObstacles(guest: GuestFacts, target: string, snapshot: ClusterState): readonly string[] {
  const mapped = guest.config.known ? (guest.config.value.mapped ?? []) : [];
  if (mapped.length === 0) return [];
  const { mappings } = snapshot;
  if (mappings === undefined || !mappings.known)
    return [`the resource mappings are unknown (${mappings?.known === false ? mappings.why : 'they were not read'})`];
  return mapped
    .filter((device) => findMapping(device, snapshot)?.nodes.includes(target) !== true)
    .map(({ key, mapping }) => `${key} is mapped as ${mapping}, which it does not have`);
}

/** A network that the guest's own node does not show either is of a kind that cannot be seen this way; the migration itself decides then. */
function findNetworkObstacles(guest: GuestFacts, target: NodeFacts, { networkNodes = {}, nodes }: ClusterState): readonly string[] {
  if (!guest.config.known || guest.config.value.bridges.length === 0) return [];
  const here = getLinkSet(nodes.find(({ name }) => name === guest.node));
  const there = getLinkSet(target);
  return guest.config.value.bridges.flatMap((bridge) => {
    if (networkNodes[bridge]?.includes(target.name) === false) return [`its network ${bridge} is not on that node`];
    return here?.has(bridge) === true && there?.has(bridge) === false ? [`its bridge ${bridge} is not up on that node`] : [];
  });
}

/** Built once for each list: thousands of guests are checked against dozens of nodes. */
const linkSetCache = new WeakMap<readonly string[], ReadonlySet<string>>();

function getLinkSet(node: NodeFacts | undefined): ReadonlySet<string> | undefined {
  const links = getHostFacts(node)?.links;
  if (links?.known !== true) return undefined;
  const set = linkSetCache.get(links.value) ?? new Set(links.value);
  linkSetCache.set(links.value, set);
  return set;
}

/** What its policy says of local disks. The HA manager copies them without asking. */
function findLocalDiskObstacles(guest: GuestFacts, snapshot: ClusterState, { way, disks = {} }: MigrationCheckOptions): readonly string[] {
  if (way === undefined || way === 'ha-manager' || way === 'replica-migration') return [];
  // `findLinkedCloneObstacles` names linked clones.
  const local = listLocalDisks(guest, snapshot).filter(({ cloneOf }) => cloneOf === undefined);
  if (local.length === 0 || isFullyReplicated(guest, snapshot)) return [];
  // A running VM goes to its replica, so only the other disks are copied.
  if (way === 'disk-migration')
    return findDiskCopyObstacles(guest, isLiveMigration(way, guest) ? listUnreplicatedDisks(guest, snapshot) : local, snapshot, disks);
  return local.filter((disk) => !isEfiDisk(disk)).map((disk) => `${disk.key} is on local storage (${disk.storage ?? ''})`);
}

/** Proxmox VE lets a running replicated VM go only to a node with a replica; the HA manager does not ask. */
function findReplicationObstacles(
  guest: GuestFacts,
  target: string,
  snapshot: ClusterState,
  { way, disks = {} }: MigrationCheckOptions,
): readonly string[] {
  if (way === undefined || way === 'ha-manager' || !isReplicated(guest)) return [];
  if (isFullyReplicated(guest, snapshot) || isLiveMigration(way, guest)) return findReplicaObstacles(guest, target, snapshot, disks);
  return [];
}

function findStorageObstacles(guest: GuestFacts, target: string, snapshot: ClusterState): readonly string[] {
  const { config } = guest;
  if (!config.known) return [];
  if (!snapshot.storages.known) return [`the storages are unknown (${snapshot.storages.why})`];
  const rows = indexStoragesByNode(snapshot.storages.value);
  return listConfigStorages(config.value).flatMap((id) => {
    const row = rows.get(`${target}/${id}`);
    if (row === undefined) return [`storage ${id} is not enabled there`];
    return row.available ? [] : [`storage ${id} is not available there`];
  });
}

const storageListCache = new WeakMap<GuestConfig, readonly string[]>();

/** Storages a guest needs on its node, shared or of the same name. */
function listConfigStorages(config: GuestConfig): readonly string[] {
  const before = storageListCache.get(config);
  if (before !== undefined) return before;
  const storages = [...new Set(config.volumes.flatMap((volume) => volume.storage ?? []))].sort();
  storageListCache.set(config, storages);
  return storages;
}

/** Both kinds of migration refuse linked clones, a container's only after it was shut down. */
function findLinkedCloneObstacles(volumes: readonly GuestVolume[], { node }: GuestFacts, { storages }: ClusterState): readonly string[] {
  if (!storages.known) return [];
  return volumes.flatMap((volume) =>
    volume.cloneOf === undefined || isOnSharedStorage(volume, node, storages)
      ? []
      : [`${volume.key} is a linked clone of ${volume.cloneOf} on local storage (${volume.storage ?? ''})`],
  );
}

/** qemu-server refuses more processors with `MAX N vcpus allowed per VM on this node`, and taskset refuses processors that are not there. */
function findCpuCountObstacles({ config }: GuestFacts, { processors: there }: NodeFacts): readonly string[] {
  if (!config.known || there === undefined) return [];
  const { processors = 1, boundFrom = 0 } = config.value;
  if (processors > there) return [`it has ${processors} virtual processors, and that node ${there}`];
  return boundFrom >= there ? [`it is bound to processors from number ${boundFrom} on (affinity), and that node has ${there}`] : [];
}

function findPlatformObstacles(
  guest: GuestFacts,
  target: NodeFacts,
  snapshot: ClusterState,
  options: MigrationCheckOptions,
): readonly string[] {
  const from = getHostFacts(snapshot.nodes.find((candidate) => candidate.name === guest.node));
  const to = getHostFacts(target);
  if (from === undefined || to === undefined) return [];
  // Neither processor nor QEMU matter to a container, which restarts on the target.
  const live = guest.kind === 'qemu' && (options.way === undefined || isLiveMigration(options.way, guest));
  return [
    ...findMajorVersionObstacles(from, to),
    ...(live ? findCpuModelObstacles(guest, from, to) : []),
    ...(live && options.olderTargets !== 'allow' ? findQemuVersionObstacles(from, to) : []),
    ...findMachineVersionObstacles(guest, to),
    ...(live ? findClipboardObstacles(guest, from, to) : []),
  ];
}

function findMajorVersionObstacles(from: HostFacts, to: HostFacts): readonly string[] {
  const [fromMajor, toMajor] = [getPveMajorVersion(from), getPveMajorVersion(to)];
  return to.pveVersion.known && fromMajor !== undefined && toMajor !== undefined && toMajor < fromMajor
    ? [`it runs the older Proxmox VE ${extractPveVersion(to.pveVersion.value)}`]
    : [];
}

function getPveMajorVersion({ pveVersion }: HostFacts): number | undefined {
  return pveVersion.known ? getMajorVersion(extractPveVersion(pveVersion.value)) : undefined;
}

function getQemuVersion({ versions }: HostFacts): string | undefined {
  return versions.known ? versions.value['pve-qemu-kvm'] : undefined;
}

/** A live VM keeps its processor type: `host` needs the same model, and no live migration crosses vendors. */
function findCpuModelObstacles(guest: GuestFacts, from: HostFacts, to: HostFacts): readonly string[] {
  const asHost = guest.config.known && guest.config.value.cpuType === 'host';
  if (!from.cpuModel.known || !to.cpuModel.known)
    return asHost ? ['its processor type is host, and the processors cannot be compared'] : [];
  const [here, there] = [from.cpuModel.value, to.cpuModel.value];
  if (asHost && here !== there) return [`its processor type is host, and there is another processor (${there} instead of ${here})`];
  const [hereVendor, thereVendor] = [getCpuVendor(here), getCpuVendor(there)];
  return hereVendor !== undefined && thereVendor !== undefined && hereVendor !== thereVendor
    ? [`a running VM cannot go from ${hereVendor} to ${thereVendor}`]
    : [];
}

function getCpuVendor(model: string): 'AMD' | 'Intel' | undefined {
  return /\bAMD\b/i.test(model) ? 'AMD' : /\bIntel\b/i.test(model) ? 'Intel' : undefined;
}

/** An older QEMU may not know the machine of a newer one. Rebuilds of the same QEMU fit both ways. */
function findQemuVersionObstacles(from: HostFacts, to: HostFacts): readonly string[] {
  const [here, there] = [getQemuVersion(from), getQemuVersion(to)];
  if (here === undefined || there === undefined || here === there) return [];
  return compareVersions(getUpstreamVersion(there), getUpstreamVersion(here)) < 0 ? [`its QEMU ${there} is older than ${here}`] : [];
}

/** A VM with a pinned machine version starts only if QEMU knows that version. */
function findMachineVersionObstacles(guest: GuestFacts, to: HostFacts): readonly string[] {
  const machine = guest.config.known ? guest.config.value.machine : undefined;
  const wanted = /-(\d+\.\d+)(\+pve\d+)?$/.exec(machine ?? '')?.[1];
  const there = getQemuVersion(to);
  if (machine === undefined || wanted === undefined || there === undefined) return [];
  return compareVersions(getUpstreamVersion(there), wanted) < 0 ? [`its machine version is ${machine}, and QEMU there is ${there}`] : [];
}

/** With a clipboard over VNC no VM moves live on Proxmox VE 8, and on 9 none with a QEMU before 10.1. */
function findClipboardObstacles(guest: GuestFacts, ...hosts: readonly HostFacts[]): readonly string[] {
  if (!guest.config.known || guest.config.value.vncClipboard !== true) return [];
  const old = hosts.some((host) => {
    const [qemu, major] = [getQemuVersion(host), getPveMajorVersion(host)];
    return major === undefined || major < 9 || qemu === undefined || compareVersions(getUpstreamVersion(qemu), '10.1') < 0;
  });
  return old ? ['its clipboard is set to vnc, which cannot move live'] : [];
}

/** `9.0.3` of `pve-manager/9.0.3/025864202ebb6109`. */
export function extractPveVersion(text: string): string {
  return /(?:^|\/)(\d[^/\s]*)/.exec(text)?.[1] ?? text;
}

function getHostFacts(node: NodeFacts | undefined): HostFacts | undefined {
  return node?.host.answered === true ? node.host.facts : undefined;
}
