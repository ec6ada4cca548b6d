/**
 * Finds the obstacles to a migration that follow from configuration or hardware, and so last until somebody changes those. Only these let
 * the policy `migrate-or-shutdown` shut a guest down.
 *
 * An obstacle that is not listed here counts as passing. That includes every fault, every unknown fact, free memory and disk space, and the
 * versions of the nodes.
 */
import { listNodesWithout, type NodesConfig } from '../../config/node-settings.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { NodeFacts } from '../../model/cluster/node.ts';
import {
  indexStoragesByNode,
  isEfiDisk,
  isFullyReplicated,
  listLocalDisks,
  listUnreplicatedDisks,
} from '../../model/migration/local-disks.ts';
import { isHaManagedGuest } from '../../model/guest-policies/evacuation-method.ts';
import { getRequiredMemoryBytes, type GuestConfig, type GuestFacts } from '../../model/guests/guest.ts';
import { getHaNodePriorities, listHaDrainTargets } from '../../model/migration/ha-rules.ts';
import { findPathsNotInstalledOnNode } from '../../model/migration/host-paths.ts';
import { findHardwareObstacles, findReasonsGuestCannotMove } from '../../model/migration/migration-obstacles.ts';
import { knownValue, valueOrDefault } from '../../model/query-result.ts';
import { formatBytes, formatList } from '../../model/text/format.ts';

/** Says what in the guest's own configuration ties it to its node, whatever the other nodes have. */
export function findOwnLastingObstacle(guest: GuestFacts, cluster: ClusterState): string | undefined {
  if (cluster.membership.kind === 'lone') return 'there is no other node';
  if (!guest.config.known || !canJudge(guest, guest.config.value, cluster)) return undefined;
  const { lock: _lock, ...unlocked } = guest;
  // This method stands for any migration under `migrate`, and leaves the local disks to the test below.
  const options = { method: 'ha-manager' } as const;
  const [tie] = findReasonsGuestCannotMove({ ...unlocked, status: knownValue({ kind: 'running' }) }, cluster, options);
  if (tie !== undefined) return tie;
  const storages = listUnreplicatedDisks(guest, cluster).flatMap((disk) => (isEfiDisk(disk) ? [] : (disk.storage ?? [])));
  return storages.length === 0 ? undefined : `local disks on ${formatList([...new Set(storages)])} without a replica`;
}

/** A storage or mapping that could not be read would look like a local one. */
function canJudge({ node }: GuestFacts, { volumes, mapped = [] }: GuestConfig, { storages, mappings }: ClusterState): boolean {
  if (!storages.known || (mapped.length > 0 && mappings?.known !== true)) return false;
  const rows = indexStoragesByNode(storages.value);
  return volumes.every(({ storage }) => storage === undefined || rows.has(`${node}/${storage}`));
}

/** Says why no other node is equipped to run the guest. A node that is offline or on hold counts as a target like any other. */
export function findLastingTargetObstacle(guest: GuestFacts, cluster: ClusterState, config: NodesConfig): string | undefined {
  if (!guest.config.known || !canJudge(guest, guest.config.value, cluster)) return undefined;
  const settings = guest.config.value;
  const forbidden = listNodesWithout('receive_guests', config);
  const ha = predictHaTargets(guest, cluster);
  const findRefusal = (target: string): string | undefined =>
    forbidden.includes(target) ? 'it has receive_guests: false' : findMissingReplica(guest, target, cluster);
  // The HA manager checks neither of these, so one such node among those that it may pick prevents the move.
  for (const target of ha?.candidates ?? []) {
    const why = findRefusal(target);
    if (why !== undefined) return `the HA manager may send it to ${target}: ${why}`;
  }
  const nodesByObstacle = new Map<string, readonly string[]>();
  for (const target of cluster.nodes.filter(({ name }) => name !== guest.node)) {
    const why =
      ha?.allowed.includes(target.name) === false
        ? 'its HA rule does not allow that node'
        : (findRefusal(target.name) ?? listMissingEquipment(guest, settings, target, cluster)[0]);
    if (why === undefined) return undefined;
    nodesByObstacle.set(why, [...(nodesByObstacle.get(why) ?? []), target.name]);
  }
  return [...nodesByObstacle].map(([why, nodes]) => `${formatList(nodes)}: ${why}`).join('; ') || 'there is no other node';
}

interface HaTargets {
  /** The nodes that the guest's node rule permits. */
  readonly allowed: readonly string[];
  /** The other nodes among which the HA manager picks. */
  readonly candidates: readonly string[];
}

/** Predicts the HA manager's choice as if every node were online. The result is `undefined` without HA, or if its rules are unknown. */
function predictHaTargets(guest: GuestFacts, cluster: ClusterState): HaTargets | undefined {
  const { ha } = cluster;
  if (!isHaManagedGuest(guest, cluster) || !ha.known || ha.value.kind !== 'used' || ha.value.rules?.known === false) return undefined;
  // Stryker disable next-line BooleanLiteral: the prediction reads only the state of a node.
  const online = { state: 'online', maintenanceRequested: false, lrmMode: 'active', lrmState: 'active', lrmAgeS: 0 };
  const nodes = Object.fromEntries(cluster.nodes.map(({ name }) => [name, online]));
  const healthy = { ...cluster, ha: knownValue({ ...ha.value, nodes }) };
  const { [guest.node]: _own, ...priorities } = getHaNodePriorities(guest, healthy);
  const highest = Math.max(...Object.values(priorities));
  // A lower priority comes into play only because of where other guests run at the moment.
  return {
    allowed: Object.keys(priorities),
    candidates: listHaDrainTargets(guest, healthy).filter((name) => priorities[name] === highest),
  };
}

/** Only a missing replication job counts. A job that is failing, disabled or yet to run is a fault to repair. */
function findMissingReplica(guest: GuestFacts, target: string, cluster: ClusterState): string | undefined {
  const { replicas } = guest;
  if (replicas?.known !== true || !isFullyReplicated(guest, cluster) || listLocalDisks(guest, cluster).every(isEfiDisk)) return undefined;
  return replicas.value.some((replica) => replica.target === target) ? undefined : 'it has no replica there';
}

function listMissingEquipment(guest: GuestFacts, settings: GuestConfig, target: NodeFacts, cluster: ClusterState): readonly string[] {
  const rows = indexStoragesByNode(valueOrDefault(cluster.storages, []));
  return [
    ...settings.volumes.flatMap(({ storage }) =>
      storage === undefined || rows.has(`${target.name}/${storage}`) ? [] : [`storage ${storage} is not enabled on that node`],
    ),
    ...settings.bridges.flatMap((bridge) => (lacksNetwork(bridge, guest.node, target, cluster) ? [`that node has no ${bridge}`] : [])),
    ...findPathsNotInstalledOnNode(guest, target, cluster),
    ...findHardwareObstacles(guest, target, cluster),
    ...findMemorySizeObstacles(guest, target),
  ];
}

/** A bridge that is configured but down is a fault. */
function lacksNetwork(bridge: string, source: string, target: NodeFacts, { nodes, networkNodes = {} }: ClusterState): boolean {
  if (Object.hasOwn(networkNodes, bridge)) return networkNodes[bridge]?.includes(target.name) === false;
  const hasBridge = (node: NodeFacts | undefined): boolean | undefined => {
    if (node?.host.answered !== true) return undefined;
    const { links, configuredLinks } = node.host.facts;
    if (!links.known || configuredLinks?.known !== true || configuredLinks.value.length === 0) return undefined;
    return links.value.includes(bridge) || configuredLinks.value.includes(bridge);
  };
  return hasBridge(target) === false && hasBridge(nodes.find(({ name }) => name === source)) === true;
}

/** Memory is a lasting obstacle only if the guest would not fit into the empty node, however little of its memory it uses. */
function findMemorySizeObstacles(guest: GuestFacts, { host }: NodeFacts): readonly string[] {
  const least = getRequiredMemoryBytes({ ...guest, usedBytes: 0 });
  if (!least.known || !host.answered || !host.facts.memory.known) return [];
  const { totalBytes } = host.facts.memory.value;
  return least.value < totalBytes ? [] : [`it needs ${formatBytes(least.value)} of memory, and that node has ${formatBytes(totalBytes)}`];
}
