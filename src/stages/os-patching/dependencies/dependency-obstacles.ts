/** Decides whether a machine must be skipped because the cluster or its guests cannot do without it. The plan and the inventory both ask. */
import type { Config } from '../../../config/schema.ts';
import { guestToMachineIdentity, providesQuorumVote } from '../../../gates/disruption/dependencies.ts';
import { formatNodeConnections, listNodeConnectionsThroughGuest } from '../../../gates/disruption/routers.ts';
import {
  describeUnidentifiedStorage,
  listStoragesPossiblyServed,
  mayServeUnidentifiedStorage,
  suggestNamingStorageServer,
} from '../../../gates/storage/unidentified-storages.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import { formatList } from '../../../model/text/format.ts';
import { findStorageConsumerObstacle, type StorageConsumers } from './storage-consumers.ts';

export function findDependencyObstacle(consumers: StorageConsumers, cluster: ClusterState, config: Config): SkipReason | undefined {
  return (
    findRoutingObstacle(consumers.machine.vmid, cluster) ??
    findQuorumObstacle(consumers, cluster) ??
    findStorageConsumerObstacle(consumers, cluster, config) ??
    findUnidentifiedStorageObstacle(consumers, cluster, config)
  );
}

/** The guests that are shut down for the machine may be such a server too. */
function findUnidentifiedStorageObstacle(
  { machine, guests }: StorageConsumers,
  cluster: ClusterState,
  config: Config,
): SkipReason | undefined {
  const [storage] = listStoragesPossiblyServed([machine, ...guests.map(guestToMachineIdentity)], cluster, config);
  if (storage === undefined) return undefined;
  const who = mayServeUnidentifiedStorage(machine, storage) ? 'this machine' : 'a guest that stops for this machine';
  return {
    blocker: 'dependency',
    why: `${who} may serve ${describeUnidentifiedStorage(storage)}`,
    remedy: suggestNamingStorageServer(storage),
  };
}

/** Even an upgrade that restarts only a VPN or routing daemon would split the cluster. */
function findRoutingObstacle(vmid: number | undefined, cluster: ClusterState): SkipReason | undefined {
  const connections = listNodeConnectionsThroughGuest(vmid, cluster);
  if (connections.length === 0) return undefined;
  const why = `this guest routes the cluster's traffic ${formatNodeConnections(connections)}`;
  return { blocker: 'quorum', why, remedy: 'connect the nodes without this guest, or patch it by hand' };
}

/** The upgrade alone may restart the daemon that casts the vote. */
function findQuorumObstacle({ machine }: StorageConsumers, cluster: ClusterState): SkipReason | undefined {
  const { membership, nodes } = cluster;
  const offline = nodes.filter(({ online }) => !online).map(({ name }) => name);
  if (offline.length === 0 || membership.kind === 'lone' || !providesQuorumVote(machine, cluster)) return undefined;
  const nodeVotes = nodes.reduce((sum, { online, votes }) => sum + (online ? votes : 0), 0);
  if (membership.quorum.known && nodeVotes >= membership.quorum.value.threshold) return undefined;
  return {
    blocker: 'quorum',
    why: `the quorum device depends on this machine, and its vote is needed without ${formatList(offline)}`,
    remedy: `start ${formatList(offline)}`,
  };
}
