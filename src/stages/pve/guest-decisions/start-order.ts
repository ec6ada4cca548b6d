/** Decides the order in which guests leave, stop and start. */
import type { Config } from '../../../config/sections/top-level.ts';
import { listMovesOfGuest } from '../../../engine/journal/run-state.ts';
import {
  getStorageDependencyDepth,
  guestToMachineIdentity,
  listRequiredStorages,
  listStoragesProvidedByMachine,
} from '../../../gates/disruption/dependencies.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { listGuestShares } from '../../../model/storage/mounts.ts';
import { chooseEvacuationMethod } from '../../../model/guest-policies/evacuation-method.ts';
import { getRequiredMemoryBytes, type GuestFacts } from '../../../model/guests/guest.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { measureAge } from '../../../model/time/age.ts';
import { getAttempts, type Situation } from './situation.ts';
import { findLatestBaseline, listShareServers, shareServerStartupS } from '../../../gates/disruption/file-servers.ts';
import type { ShareServer } from '../../../model/health/health.ts';
import { getStartOrder } from '../../../gates/boot-safety/guest-autostart.ts';

export function sortGuestsByMemoryDescending(guests: readonly GuestFacts[]): readonly GuestFacts[] {
  const getBytes = (guest: GuestFacts): number => valueOrDefault(getRequiredMemoryBytes(guest), Infinity);
  return [...guests].sort((a, b) => getBytes(b) - getBytes(a) || a.vmid - b.vmid);
}

/**
 * Puts the guests that are shut down in the order of Proxmox VE's `stopall`, which asks the highest VMID of each start order first. The
 * guests that migrate keep their places.
 */
export function sortShutdownsByVmid(queued: readonly GuestFacts[], cluster: ClusterState, config: Config): readonly GuestFacts[] {
  return sortSubset(
    queued,
    (guest) => chooseEvacuationMethod(guest, cluster, config) === 'shutdown',
    (a, b) => b.vmid - a.vmid,
  );
}

/**
 * Puts the guests that only need a start in the order of Proxmox VE's `startall`, which begins with the lowest VMID of each start order.
 * The others keep their places.
 */
export function sortStartsByVmid<T extends { readonly guest: GuestFacts; readonly need: string }>(queued: readonly T[]): readonly T[] {
  return sortSubset(
    queued,
    ({ need }) => need === 'start',
    (a, b) => a.guest.vmid - b.guest.vmid,
  );
}

function sortSubset<T>(items: readonly T[], isSelected: (item: T) => boolean, compare: (a: T, b: T) => number): readonly T[] {
  const sorted = items.filter(isSelected).sort(compare);
  return items.map((item) => (isSelected(item) ? sorted.shift() : undefined) ?? item);
}

/**
 * Returns whether the guest may be evacuated now. A migration can start at any time. A shutdown waits until all migrations are done and all
 * guests with a later start order have stopped, because those guests may depend on this one.
 *
 * @param remaining All guests that still run on the node, including those that are being moved.
 */
export function isGuestReadyToEvacuate(
  guest: GuestFacts,
  remaining: readonly GuestFacts[],
  cluster: ClusterState,
  config: Config,
  shareServers: readonly ShareServer[] = [],
): boolean {
  if (chooseEvacuationMethod(guest, cluster, config) !== 'shutdown') return true;
  const startsBefore = createStartOrder(remaining, cluster, shareServers);
  return remaining.every((other) => {
    const method = chooseEvacuationMethod(other, cluster, config);
    return method === 'leave' || (method === 'shutdown' && !startsBefore(guest, other));
  });
}

/**
 * Leaves out the guests that have not been asked to shut down yet, while one that was asked has failed to. The drain will probably end in a
 * pause, so stopping them would be needless. Proxmox VE's `stopall` also reuses a worker only once its guest is down.
 *
 * @param remaining All guests that still run on the node.
 */
export function omitShutdownsBehindRefusal(
  queued: readonly GuestFacts[],
  remaining: readonly GuestFacts[],
  cluster: ClusterState,
  situation: Situation,
): readonly GuestFacts[] {
  const { config } = situation;
  const isShutDown = (guest: GuestFacts): boolean => chooseEvacuationMethod(guest, cluster, config) === 'shutdown';
  const hasRefused = ({ vmid }: GuestFacts): boolean => getAttempts(situation, vmid).failures.some(({ how }) => how === 'shutdown');
  // A guest whose next attempt waits for other guests must not hold those back.
  const isInDoubt = remaining.some(
    (guest) => hasRefused(guest) && isGuestReadyToEvacuate(guest, remaining, cluster, config, listShareServers(situation.run)),
  );
  return isInDoubt ? queued.filter((guest) => hasRefused(guest) || !isShutDown(guest)) : queued;
}

/**
 * Returns whether no other guest has to start before this one.
 *
 * @param others The guests that are waiting to start or are starting.
 */
export function isGuestNextInStartOrder(
  guest: GuestFacts,
  others: readonly GuestFacts[],
  cluster: ClusterState,
  shareServers: readonly ShareServer[] = [],
): boolean {
  const startsBefore = createStartOrder(others, cluster, shareServers);
  return others.every((other) => !startsBefore(other, guest));
}

/**
 * Returns whether another guest's `startup: up` delay holds this one back. Proxmox VE's `startall` starts a node's guests one by one, and
 * waits for that delay after each successful start. Its default delay of three seconds for a VM only limits the load, and is not copied.
 *
 * @param others The guests that are waiting to start or are starting.
 */
export function isHeldByStartDelay(guest: GuestFacts, others: readonly GuestFacts[], { run, timeline, observed }: Situation): boolean {
  const { cluster, guests } = observed.cluster();
  return guests.some((other) => {
    const delayS = (other.config.known ? other.config.value.startDelayS : undefined) ?? 0;
    if (delayS === 0 || other.node !== guest.node || other.vmid === guest.vmid) return false;
    if (others.some(({ vmid }) => vmid === other.vmid))
      return other.vmid < guest.vmid && !createStartOrder(others, cluster, listShareServers(run))(guest, other);
    const { how, end, endedAtMs } = listMovesOfGuest(run, other.vmid).at(-1) ?? {};
    return how === 'start' && end === 'arrived' && endedAtMs !== undefined && measureAge(timeline, endedAtMs).ms < delayS * 1000;
  });
}

/**
 * Returns whether the guest would boot without a share, because the guest that serves it on this node is only just starting.
 *
 * @param starting The guests that are waiting to start or are starting. Among them, the start order decides who waits.
 */
export function isHeldByShareServer(
  guest: GuestFacts,
  node: string,
  starting: readonly GuestFacts[],
  { run, observed }: Situation,
): boolean {
  const isStarting = (vmid: number): boolean => starting.some((other) => other.vmid === vmid);
  return (findLatestBaseline(guest.vmid, run)?.shareServers ?? []).some(({ vmid, endpoint }) => {
    if (isStarting(vmid)) return !isStarting(guest.vmid);
    const { cluster, guests } = observed.cluster();
    const server = guests.find((other) => other.vmid === vmid && other.node === node);
    if (server === undefined || endpoint === undefined || !getNodeOrThrow(cluster, node).online) return false;
    return (observed.uptimeS(server) ?? Infinity) < shareServerStartupS && !observed.isPortAnswering(server, endpoint);
  });
}

/**
 * Returns a function that says whether `first` must start before `second`. A guest that serves storage starts before the guests that use
 * it, regardless of their `startup` order. One whose shares guests mount by themselves only goes first among those with the same order.
 */
function createStartOrder(
  all: readonly GuestFacts[],
  cluster: ClusterState,
  shareServers: readonly ShareServer[],
): (first: GuestFacts, second: GuestFacts) => boolean {
  // Few guests serve storage, and finding them once keeps each comparison independent of the number of guests.
  // Stryker disable next-line MethodExpression: the filter only saves time, because no guest depends on one that serves nothing.
  const servers = all.filter((guest) => listStoragesProvidedByMachine(guestToMachineIdentity(guest), cluster).length > 0);
  const servesShares = (guest: GuestFacts): boolean => shareServers.some(({ vmid }) => vmid === guest.vmid);
  return (first, second) => {
    const deeperBy = getStorageDependencyDepth(second, servers, cluster) - getStorageDependencyDepth(first, servers, cluster);
    if (deeperBy !== 0) return deeperBy > 0;
    if (getStartOrder(first) === getStartOrder(second)) return servesShares(first) && !servesShares(second);
    return getStartOrder(first) < getStartOrder(second);
  };
}

/** Lists the guest's shared storages that no node can reach, as happens until the storage server has booted. */
export function listUnavailableSharedStorages(guest: GuestFacts, { storages }: ClusterState): readonly string[] {
  return listRequiredStorages(guest).filter((storage) => {
    const rows = valueOrDefault(storages, []).filter((row) => row.storage === storage);
    return rows.length > 0 && rows.every(({ shared, available }) => shared && !available);
  });
}

export function needsUnavailableSharedStorage(guest: GuestFacts, cluster: ClusterState): boolean {
  return listUnavailableSharedStorages(guest, cluster).length > 0;
}

/** Returns whether a share that the guest's node mounts for it does not answer. Proxmox VE reports no status for such a share. */
export function needsUnavailableShare(guest: GuestFacts, cluster: ClusterState, { observed }: Pick<Situation, 'observed'>): boolean {
  const mountPoints = listGuestShares(guest, cluster).flatMap(({ mountPoint, state }) => (state === 'unmounted' ? [] : [mountPoint]));
  return mountPoints.length > 0 && !observed.areSharesUsable(guest, mountPoints);
}
