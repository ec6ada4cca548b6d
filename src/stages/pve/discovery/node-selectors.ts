/** One node at the last look: its guests, its disks, and what must be as it was once it is back. */
import type { Config } from '../../../config/schema.ts';
import { needsEvacuation, type GuestFacts } from '../../../model/guests/guest.ts';
import type { HostFacts, FileSystemFacts } from '../../../model/cluster/node.ts';
import { mustLeaveBeforeReboot } from '../../../model/guests/evacuation-method.ts';
import type { ClusterState, StorageFacts } from '../../../model/cluster/cluster-state.ts';
import type { NodeBaseline } from '../../../model/plan/step.ts';

/** To compare with when the node is back. */
export function buildNodeBaseline(name: string, snapshot: ClusterState): NodeBaseline {
  const facts = getHostFacts(snapshot, name);
  return {
    bootId: facts.bootId.known ? facts.bootId.value : '',
    failedUnits: facts.failedUnits.known ? facts.failedUnits.value : [],
    activeServices: facts.services.known
      ? Object.entries(facts.services.value)
          .filter(([, state]) => state === 'active')
          .map(([unit]) => unit)
          .sort()
      : [],
    storages: snapshot.storages.known
      ? snapshot.storages.value
          .filter((row) => row.node === name && row.available)
          .map((row) => row.storage)
          .sort()
      : [],
    ...(facts.kernel.known ? { kernel: facts.kernel.value.running } : {}),
    ...(facts.pveVersion.known ? { pveVersion: facts.pveVersion.value } : {}),
    ...(facts.links.known ? { links: filterConfiguredLinks(facts.links.value, facts.configuredLinks) } : {}),
    ...(facts.corosyncLinks.known ? { corosyncLinks: facts.corosyncLinks.value } : {}),
    ...(facts.kernelErrors.known ? { kernelErrors: facts.kernelErrors.value } : {}),
    ...(facts.clockSynchronised.known ? { clockSynchronised: facts.clockSynchronised.value } : {}),
    onBoot: listActiveGuests(snapshot, name)
      .filter((guest) => guest.ha === undefined && guest.config.known && guest.config.value.onBoot)
      .map(({ vmid }) => vmid),
  };
}

/** Only interfaces that the node itself brings up at boot can be missed after it: a VPN or a container engine makes its own later. */
export function filterConfiguredLinks(links: readonly string[], configured: HostFacts['configuredLinks']): readonly string[] {
  if (configured?.known !== true || configured.value.length === 0) return links;
  const named = new Set(configured.value);
  return links.filter((name) => named.has(name));
}

/** @returns how the config wants this node to restart */
export function getConfiguredRebootMethod(node: string, { reboot_by: usual, reboot_by_node: single }: Config): Config['reboot_by'] {
  return Object.hasOwn(single, node) ? (single[node] ?? usual) : usual;
}

/** How long a node may take from its boot until it has started its guests; no guest is called lost before. */
export const guestAutostartTimeoutS = 300;

/**
 * Whether the node may start guests any moment: pve-guests starts them one by one after a boot, and waits for quorum before the first, however long
 * that takes.
 * @param services systemd's word for each
 */
export function isAutostartingGuests(uptimeS: number, services: Readonly<Record<string, string>>): boolean {
  const word = services['pve-guests'];
  return word === 'activating' || (uptimeS < guestAutostartTimeoutS && word !== 'active' && word !== 'failed');
}

/** In the order of their vmid. */
export function listActiveGuests(snapshot: ClusterState, name: string): readonly GuestFacts[] {
  return snapshot.guests.known ? snapshot.guests.value.filter((guest) => guest.node === name && needsEvacuation(guest)) : [];
}

/** All but those that may go down with the node. */
export function listGuestsToEvacuate(snapshot: ClusterState, name: string, config: Config): readonly GuestFacts[] {
  return listActiveGuests(snapshot, name).filter((guest) => mustLeaveBeforeReboot(guest, snapshot, config));
}

export function isHaInUse(snapshot: ClusterState): boolean {
  return snapshot.ha.known && snapshot.ha.value.kind === 'used';
}

export function listNodeOsds(snapshot: ClusterState, name: string): readonly number[] {
  return snapshot.ceph.known && snapshot.ceph.value.kind === 'present' ? (snapshot.ceph.value.osdsByHost[name] ?? []) : [];
}

/** @throws when the node is missing or silent: it has no place in a plan then */
export function getHostFacts(snapshot: ClusterState, name: string): HostFacts {
  const node = snapshot.nodes.find((candidate) => candidate.name === name);
  if (node === undefined || !node.host.answered) throw new Error(`${name} did not answer and cannot be planned`);
  return node.host.facts;
}

/**
 * Whether no node sees this shared storage, while guests are stopped that the run itself will start again: one of them may serve it, so
 * it cannot be waited for before they run.
 * @param rows of all nodes @param stopped guests that the run itself stopped, by vmid
 */
export function mayBeServedByStoppedGuest(storage: string, rows: readonly StorageFacts[], stopped: readonly number[]): boolean {
  return stopped.length > 0 && rows.every((row) => row.storage !== storage || (row.shared && !row.available));
}

/** The one with the longest mount point above the path; nothing when not even the root is known. */
export function findFileSystemForPath(path: string, rows: readonly FileSystemFacts[]): FileSystemFacts | undefined {
  return rows
    .filter((row) => row.mountPoint === '/' || row.mountPoint === path || path.startsWith(`${row.mountPoint}/`))
    .sort((a, b) => b.mountPoint.length - a.mountPoint.length)[0];
}

/** Where apt puts what it downloads. */
export const aptCachePath = '/var/cache/apt/archives';

/** Bytes free there; 0 when that is unknown. */
export function getAptCacheFreeBytes(rows: readonly FileSystemFacts[]): number {
  return findFileSystemForPath(aptCachePath, rows)?.freeBytes ?? 0;
}
