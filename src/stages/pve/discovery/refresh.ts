/** The last look at everything, with guests, storages, HA and memory read anew, and the votes of the cluster. */
import type { NodeResource } from '../../../clients/proxmox/cluster/cluster-resources.ts';
import { memoryQuery } from '../../../clients/linux/host.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { withPeakMemoryUsage, type GuestFacts } from '../../../model/guests/guest.ts';
import type { HostFacts } from '../../../model/cluster/node.ts';
import { knownValue } from '../../../model/query-result.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../engine/run-context.ts';
import { observeGuests, getClusterSettings } from './discover.ts';
import { isTransientError, UnreadableStateError } from '../../../engine/steps/transient-errors.ts';
import { quorumQuery } from '../../../clients/proxmox/cluster/quorum.ts';
import type { QuorumVotes } from '../../../model/run/event.ts';

export interface ClusterWithGuests {
  readonly snapshot: ClusterState;
  readonly guests: readonly GuestFacts[];
}

export interface RefreshedClusterState extends ClusterWithGuests {
  /** Nodes that have booted since the last look at everything, and members that report nothing yet, as for seconds after a boot. */
  readonly booted: ReadonlySet<string>;
}

/**
 * A read of the cluster's files, and one on each node with a ZFS cache.
 * @throws UnreadableStateError when it is unknown where the guests are, or which of them the HA manager has; ShellError
 */
export async function refreshClusterState(context: RunContext): Promise<RefreshedClusterState> {
  const view = await observeGuests(getLocalShell(context), context.runtime.ports.clock.now());
  if (!view.guests.known) throw new UnreadableStateError(`nobody can say where the guests are: ${view.guests.why}`);
  if (!view.ha.known) throw new UnreadableStateError(`nobody can say which guests the HA manager has in hand: ${view.ha.why}`);
  const seen = context.getClusterState();
  const rows = new Map(view.nodes.known ? view.nodes.value.map((row) => [row.name, row]) : []);
  const nodes = await Promise.all(
    seen.nodes.map(async (node) => {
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
  const guests = withPeakMemoryUsage(view.guests.value, seen.guests).map((guest) => copyKnownReplicas(guest, seen));
  const snapshot = {
    ...seen,
    nodes,
    guests: knownValue(guests),
    storages: view.storages,
    ha: view.ha,
    ...getClusterSettings(view.cluster),
  };
  const ageS = (context.runtime.ports.clock.now() - seen.takenAtMs) / 1000;
  const isNew = ({ status, uptimeS }: NodeResource) => (uptimeS === undefined ? status === 'unknown' : uptimeS < ageS);
  const booted = new Set([...rows.values()].flatMap((row) => (isNew(row) ? [row.name] : [])));
  return { snapshot, guests, booted };
}

/**
 * Nodes broadcast ZFS's cache as memory in use, though it gives way to guests. So a node that had one is asked itself; where it does not answer,
 * the cache counts as taken.
 * @returns nothing for a node that is off: its row has no memory any more (measured)
 */
async function readNodeMemory(
  { name, memoryBytes, maxMemoryBytes }: NodeResource,
  seen: HostFacts,
  context: RunContext,
): Promise<HostFacts['memory'] | undefined> {
  if (memoryBytes === undefined || maxMemoryBytes === undefined) return undefined;
  const broadcast = knownValue({ totalBytes: maxMemoryBytes, availableBytes: maxMemoryBytes - memoryBytes });
  if (!seen.memory.known || seen.memory.value.cachedBytes === undefined) return broadcast;
  try {
    return knownValue(await runQuery(getHostShell(context, name), memoryQuery));
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return broadcast;
  }
}

/** The age of replicas is from the last look at everything, and unknown for a guest that has changed its node since. */
function copyKnownReplicas(guest: GuestFacts, seen: ClusterState): GuestFacts {
  if (guest.replicas === undefined || !seen.guests.known) return guest;
  const before = seen.guests.value.find(({ vmid, node }) => vmid === guest.vmid && node === guest.node);
  return before?.replicas === undefined ? guest : { ...guest, replicas: before.replicas };
}

/** As corosync counts them on the own node. */
export async function readQuorumVotes(context: RunContext): Promise<QuorumVotes | undefined> {
  if (context.getClusterState().membership.kind === 'lone') return undefined;
  try {
    const { totalVotes, threshold, members } = await runQuery(getLocalShell(context), quorumQuery);
    return { present: totalVotes, needed: threshold, afterOneMore: totalVotes - Math.max(...members.map(({ votes }) => votes)) };
  } catch (error) {
    // A pause waits for no answer.
    if (isTransientError(error)) return undefined;
    throw error;
  }
}
