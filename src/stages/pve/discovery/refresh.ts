/** Refreshes the fast-changing parts of the cluster state: guests, storages, HA, memory and quorum votes. */
import type { NodeResource } from '../../../clients/proxmox/cluster/cluster-resources.ts';
import { hostMemoryQuery } from '../../../clients/linux/host.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { withPeakMemoryUsage, withVmMemorySetting, type GuestFacts } from '../../../model/guests/guest.ts';
import type { HostFacts } from '../../../model/cluster/node.ts';
import { knownValue } from '../../../model/query-result.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import { pollGuestAndHaState, getClusterSettings } from './guests/observe-guests.ts';
import { isTransientError, UnreadableStateError } from '../../../engine/errors/transient-errors.ts';
import { quorumQuery } from '../../../clients/proxmox/cluster/quorum.ts';
import type { QuorumVotes } from '../../../model/run/event.ts';
import { listUnreadStorageFacts } from '../../../gates/disruption/dependencies.ts';
import { measureAge } from '../../../model/time/age.ts';
import { readTimeline } from '../../../engine/journal/timeline.ts';
import { copyKnownDiskSizes } from './guests/disk-sizes.ts';
import { listNewHaMoves } from './guests/ha-moves.ts';
import { withShutdownFallbacks } from '../../../gates/drain/shutdown-fallback.ts';
import { addFormerNames } from '../../../model/records/named-guests.ts';

export interface ClusterWithGuests {
  readonly cluster: ClusterState;
  readonly guests: readonly GuestFacts[];
}

export interface RefreshedClusterState extends ClusterWithGuests {
  /**
   * The nodes that have booted since the whole cluster state was last read. Nodes that report no status are included, because that happens
   * for a few seconds after a boot.
   */
  readonly booted: ReadonlySet<string>;
}

/**
 * Updates the cluster state from the files in /etc/pve. Nodes with a ZFS cache are also asked for their memory usage. Moves by the HA
 * manager are journaled here, because the step that sees them may never finish.
 *
 * @throws UnreadableStateError if the guests' locations or the HA state cannot be read.
 * @throws ShellError
 */
export async function refreshClusterState(context: RunContext): Promise<RefreshedClusterState> {
  const view = await pollGuestAndHaState(context, context.runtime.ports.clock.now());
  if (!view.guests.known) throw new UnreadableStateError(`cannot determine which node each guest is on: ${view.guests.why}`);
  if (!view.ha.known) throw new UnreadableStateError(`cannot read the HA resources: ${view.ha.why}`);
  const previous = context.getClusterState();
  const rows = new Map(view.nodes.known ? view.nodes.value.map((row) => [row.name, row]) : []);
  const nodes = await Promise.all(
    previous.nodes.map(async (node) => {
      const row = rows.get(node.name);
      if (row === undefined) return node;
      const online = row.status !== 'offline';
      if (!node.host.answered) return { ...node, online };
      const memory = await readNodeMemory(row, node.host.facts, context);
      return memory === undefined
        ? { ...node, online }
        : { ...node, online, host: { ...node.host, facts: { ...node.host.facts, memory } } };
    }),
  );
  const sized = withVmMemorySetting(addFormerNames(view.guests.value, previous.namedGuests), context.runtime.config.vm_memory);
  const guests = withPeakMemoryUsage(sized, previous.guests).map((guest) =>
    copyKnownDiskSizes(copyKnownReplicas(guest, previous), previous),
  );
  const observed = {
    ...previous,
    nodes,
    guests: knownValue(guests),
    storages: view.storages,
    ha: view.ha,
    ...getClusterSettings(view.cluster, context.runtime.config),
  };
  const cluster = withShutdownFallbacks(observed, context.runtime.config, context.state().plan);
  for (const move of listNewHaMoves(context.state(), cluster)) await context.record(move);
  const ageS = measureAge(readTimeline(context), previous.takenAtMs).ms / 1000;
  const isNew = ({ status, uptimeS }: NodeResource) => (uptimeS === undefined ? status === 'unknown' : uptimeS < ageS);
  const booted = new Set([...rows.values()].flatMap((row) => (isNew(row) ? [row.name] : [])));
  return { cluster, guests, booted };
}

/**
 * Makes sure that the cached cluster state says which node or guest runs each storage server. `refreshClusterState` does not read this
 * again, so after one failed read a drain would shut a storage server down under the guests that use it.
 *
 * @throws UnreadableStateError if a server still cannot be located.
 */
export async function ensureStorageServersLocated(context: RunContext): Promise<void> {
  if (findStorageTopologyFailure(context.getClusterState()) !== undefined) await readStorageTopology(context);
}

/**
 * Locates the storage servers again if a guest has started since one of them was not found. A guest that serves storage is in no neighbour
 * table while it is down, as it is just after its node has booted, so it looks like a server outside the cluster.
 *
 * @param running The guests that are running now.
 * @throws UnreadableStateError if a server cannot be located.
 */
export async function withCurrentStorageServers(
  cluster: ClusterState,
  running: readonly GuestFacts[],
  context: RunContext,
): Promise<ClusterState> {
  const stopped = new Set(cluster.serverLocations?.flatMap(({ stoppedVmids = [] }) => stoppedVmids));
  if (!running.some(({ vmid }) => stopped.has(vmid)) && listUnreadStorageFacts(cluster).length === 0) return cluster;
  const { serverLocations = [], pathMounts = [], routes = [] } = await readStorageTopology(context);
  return { ...cluster, serverLocations, pathMounts, routes };
}

async function readStorageTopology(context: RunContext): Promise<ClusterState> {
  const cluster = await context.refreshClusterState();
  const failure = findStorageTopologyFailure(cluster);
  if (failure !== undefined) throw new UnreadableStateError(`cannot determine which machines serve the storages: ${failure}`);
  return cluster;
}

function findStorageTopologyFailure(cluster: ClusterState): string | undefined {
  const { guests, storageServers, serverLocations = [] } = cluster;
  if (storageServers === undefined) return 'the storage configuration could not be read';
  const [unread] = listUnreadStorageFacts(cluster);
  if (unread !== undefined) return unread.why;
  if (Object.keys(storageServers).length === 0 && serverLocations.length === 0) return undefined;
  return guests.known ? serverLocations.find(({ unknownBecause }) => unknownBecause !== undefined)?.unknownBecause : guests.why;
}

/**
 * Determines a node's memory usage. Proxmox VE reports the ZFS cache as used memory, although the cache shrinks when guests need the
 * memory. A node with a ZFS cache is therefore queried directly. If the node does not respond, its cache counts as used.
 *
 * @returns `undefined` if Proxmox VE reports no memory for the node, which was observed for nodes that are powered off.
 */
async function readNodeMemory(
  { name, memoryBytes, maxMemoryBytes }: NodeResource,
  previous: HostFacts,
  context: RunContext,
): Promise<HostFacts['memory'] | undefined> {
  if (memoryBytes === undefined || maxMemoryBytes === undefined) return undefined;
  const broadcast = knownValue({ totalBytes: maxMemoryBytes, availableBytes: maxMemoryBytes - memoryBytes });
  if (!previous.memory.known || previous.memory.value.cachedBytes === undefined) return broadcast;
  try {
    return knownValue(await runQuery(getHostShell(context, name), hostMemoryQuery));
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return broadcast;
  }
}

/** Copies the guest's replica ages from the previous cluster state. The ages stay unknown if the guest has changed nodes since then. */
function copyKnownReplicas(guest: GuestFacts, previous: ClusterState): GuestFacts {
  if (guest.replicas === undefined || !previous.guests.known) return guest;
  const before = previous.guests.value.find(({ vmid, node }) => vmid === guest.vmid && node === guest.node);
  return before?.replicas === undefined ? guest : { ...guest, replicas: before.replicas };
}

/** Reads the votes as corosync on the local node counts them. */
export async function readQuorumVotes(context: RunContext): Promise<QuorumVotes | undefined> {
  if (context.getClusterState().membership.kind === 'lone') return undefined;
  try {
    const { totalVotes, threshold, members } = await runQuery(getLocalShell(context), quorumQuery);
    return { present: totalVotes, needed: threshold, afterOneMore: totalVotes - Math.max(...members.map(({ votes }) => votes)) };
  } catch (error) {
    // A run that is pausing must not wait for corosync, so the query is not retried.
    if (isTransientError(error)) return undefined;
    throw error;
  }
}
