/**
 * Keeps guests from moving to an older major release of Proxmox VE, which supports migration only to the same or a newer one. The HA
 * manager does not know this rule, so its moves are predicted here too.
 */
import { getNodeOrThrow, type ClusterState, type HaServiceFacts } from '../cluster/cluster-state.ts';
import type { NodeFacts } from '../cluster/node.ts';
import { getPveRelease, hasMixedPveReleases, isAwaitingReleaseReboot } from '../cluster/pve-release.ts';
import { getHaServiceId, type GuestFacts } from './guest.ts';
import { getHaNodePriorities, listHaTargetNodes } from './ha-rules.ts';

/** Explains why the releases of the two nodes forbid moving any guest from `source` to `target`, whether it is running or not. */
export function findReleaseObstacles(source: NodeFacts, target: NodeFacts): readonly string[] {
  const [from, to] = [getPveRelease(source), getPveRelease(target)];
  if (!from.known) return [`the Proxmox VE release of ${source.name} is unknown (${from.why})`];
  if (!to.known) return [`its Proxmox VE release is unknown (${to.why})`];
  if (to.value < from.value) return [`it runs Proxmox VE ${to.value}, and guests cannot migrate there from release ${from.value}`];
  return isAwaitingReleaseReboot(target) ? [`it has not rebooted since its upgrade to Proxmox VE ${to.value}`] : [];
}

/** Returns whether `node` is known to be on a newer major release than `other`, so that a guest that moves there cannot come back. */
export function isOnNewerRelease(node: string, other: string, { nodes }: Pick<ClusterState, 'nodes'>): boolean {
  const [release, otherRelease] = [node, other].map((name) => {
    const facts = nodes.find((candidate) => candidate.name === name);
    return facts === undefined ? undefined : getPveRelease(facts);
  });
  return release?.known === true && otherRelease?.known === true && release.value > otherRelease.value;
}

/**
 * Lists the nodes that the HA manager may pick for the guest, although their release rules them out. All of its candidates count, because
 * its choice among them depends on the load at that moment.
 */
export function listHaTargetsOnWrongRelease(guest: GuestFacts, cluster: ClusterState): readonly string[] {
  if (!hasMixedPveReleases(cluster)) return [];
  const source = getNodeOrThrow(cluster, guest.node);
  const candidates = new Set(listHaTargetNodes(guest, cluster));
  return cluster.nodes.flatMap((node) => (candidates.has(node.name) && findReleaseObstacles(source, node).length > 0 ? [node.name] : []));
}

export interface HaFailback {
  readonly guest: GuestFacts;
  /** The node that the guest is on, or is migrating to. */
  readonly from: string;
}

/** Lists the guests that the HA manager would move to `node` once its maintenance ends, although the releases of the nodes forbid that. */
export function listForbiddenHaFailbacks(node: string, cluster: ClusterState): readonly HaFailback[] {
  const { ha, guests } = cluster;
  if (!ha.known || ha.value.kind !== 'used' || !guests.known) return [];
  const haNode = ha.value.nodes[node];
  const target = getNodeOrThrow(cluster, node);
  if (haNode === undefined || !(hasMixedPveReleases(cluster) || isAwaitingReleaseReboot(target))) return [];
  const nodes = { ...ha.value.nodes, [node]: { ...haNode, state: 'online' } };
  const afterMaintenance = { ...cluster, ha: { ...ha, value: { ...ha.value, nodes } } };
  const services = new Map(ha.value.services.map((service) => [service.sid, service]));
  return guests.value.flatMap((guest) => {
    const service = services.get(getHaServiceId(guest));
    if (service?.requested !== 'started' || service.failback === false) return [];
    const from = service.target ?? service.node;
    const source = cluster.nodes.find(({ name }) => name === from);
    if (source === undefined || from === node || findReleaseObstacles(source, target).length === 0) return [];
    return isDrawnToNode(service, node, getHaNodePriorities(guest, afterMaintenance)) ? [{ guest, from }] : [];
  });
}

/**
 * A service moves to a node of the highest priority if it left that node for maintenance, or if its current node has a lower priority
 * (`select_service_node` in PVE::HA::Manager).
 */
function isDrawnToNode(service: HaServiceFacts, node: string, priorities: Readonly<Record<string, number>>): boolean {
  const highest = Math.max(...Object.values(priorities));
  return priorities[node] === highest && (service.maintenanceNode === node || priorities[service.target ?? service.node] !== highest);
}

/** Returns the commands that make the HA manager leave these guests alone. The guests keep running. */
export function formatHaIgnoreCommands(guests: readonly GuestFacts[]): string {
  const sids = guests.map(getHaServiceId);
  return sids.length === 1
    ? `ha-manager set ${sids.join('')} --state ignored`
    : `for sid in ${sids.join(' ')}; do ha-manager set $sid --state ignored; done`;
}
