/**
 * Keeps guests from moving to an older major release of Proxmox VE, which supports migration only to the same or a newer one. The HA
 * manager does not know this rule, so its moves are predicted here too.
 */
import { getNodeOrThrow, type ClusterState } from '../cluster/cluster-state.ts';
import type { NodeFacts } from '../cluster/node.ts';
import { getPveRelease, hasMixedPveReleases, isAwaitingReleaseReboot, newestPveRelease } from '../cluster/pve-release.ts';
import { valueOrDefault } from '../query-result.ts';
import { getHaServiceId, type GuestFacts } from '../guests/guest.ts';
import { getHaNodePriorities, listHaDrainTargets } from './ha-rules.ts';
import { listUnavoidableHaTargets } from './ha-version-targets.ts';
import { posixQuote, posixQuoteAll } from '../text/posix-quote.ts';
import { cmd, type RichText } from '../text/rich-text.ts';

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
 * Lists the nodes that the HA manager may pick for the guest, although their release or their versions rule them out. All of its candidates count, because
 * its choice among them depends on the load at that moment.
 */
export function listHaTargetsOnWrongRelease(guest: GuestFacts, cluster: ClusterState): readonly string[] {
  const refusing = listUnavoidableHaTargets(guest, cluster);
  if (!hasMixedPveReleases(cluster)) return refusing;
  const source = getNodeOrThrow(cluster, guest.node);
  const candidates = new Set(listHaDrainTargets(guest, cluster));
  return cluster.nodes.flatMap((node) =>
    refusing.includes(node.name) || (candidates.has(node.name) && findReleaseObstacles(source, node).length > 0) ? [node.name] : [],
  );
}

export interface HaFailback {
  readonly guest: GuestFacts;
  /** The node that the guest is on, is migrating to, or may be about to migrate to. */
  readonly from: string;
}

export interface NodeInMaintenance {
  readonly node: string;
  /** The node's release when the maintenance began. It is used while the node cannot be queried, because a release never goes down. */
  readonly lastKnownRelease?: number | undefined;
  /** True if the HA manager may not have seen the request for maintenance yet. */
  readonly isRequestQueued?: boolean;
  /** True for `proxroll drain`, which also runs while releases differ. The only upgraded node may then be one that cannot be queried. */
  readonly isManual?: boolean;
}

/** Returns whether the releases of the nodes would forbid a move from any other node to the node in maintenance. */
export function mayHaFailbackBeForbidden(maintenance: NodeInMaintenance, cluster: ClusterState): boolean {
  return listForbiddenSources(maintenance, cluster).size > 0;
}

function listForbiddenSources({ node, lastKnownRelease, isManual }: NodeInMaintenance, cluster: ClusterState): ReadonlySet<string> {
  const target = getNodeOrThrow(cluster, node);
  const release = valueOrDefault(getPveRelease(target), lastKnownRelease ?? newestPveRelease);
  const isForbidden = (source: NodeFacts): boolean => {
    if (isManual === true && release < newestPveRelease && !getPveRelease(source).known) return true;
    if (!getPveRelease(target).known && lastKnownRelease !== undefined) return valueOrDefault(getPveRelease(source), 0) > lastKnownRelease;
    return (hasMixedPveReleases(cluster) || isAwaitingReleaseReboot(target)) && findReleaseObstacles(source, target).length > 0;
  };
  return new Set(cluster.nodes.flatMap((source) => (source !== target && isForbidden(source) ? [source.name] : [])));
}

/** Lists the guests that the HA manager would move to the node once its maintenance ends, although the releases forbid that. */
export function listForbiddenHaFailbacks(maintenance: NodeInMaintenance, cluster: ClusterState): readonly HaFailback[] {
  const { node, isRequestQueued = false } = maintenance;
  const { ha, guests } = cluster;
  if (!ha.known || ha.value.kind !== 'used' || !guests.known) return [];
  const haNode = ha.value.nodes[node];
  const sources = listForbiddenSources(maintenance, cluster);
  if (haNode === undefined || sources.size === 0) return [];
  const nodes = { ...ha.value.nodes, [node]: { ...haNode, state: 'online' } };
  const afterMaintenance = { ...cluster, ha: { ...ha, value: { ...ha.value, nodes } } };
  const services = new Map(ha.value.services.map((service) => [service.sid, service]));
  const isBeingEmptied = isRequestQueued || haNode.maintenanceRequested;
  return guests.value.flatMap((guest) => {
    const service = services.get(getHaServiceId(guest));
    if (service?.requested !== 'started' || service.failback === false) return [];
    const location = service.target ?? service.node;
    // A guest that is still on the node may leave before the HA manager learns that the maintenance is over, and would then come back.
    const mayStillLeave = location === node && isBeingEmptied;
    const from = (mayStillLeave ? listHaDrainTargets(guest, cluster) : [location]).find((name) => sources.has(name));
    if (from === undefined) return [];
    const hasLeftNode = mayStillLeave || service.maintenanceNode === node;
    return isDrawnToNode(node, from, hasLeftNode, getHaNodePriorities(guest, afterMaintenance)) ? [{ guest, from }] : [];
  });
}

/**
 * A service moves to a node of the highest priority if it left that node for maintenance, or if its current node has a lower priority
 * (`select_service_node` in PVE::HA::Manager).
 */
function isDrawnToNode(node: string, from: string, hasLeftNode: boolean, priorities: Readonly<Record<string, number>>): boolean {
  const highest = Math.max(...Object.values(priorities));
  return priorities[node] === highest && (hasLeftNode || priorities[from] !== highest);
}

/** Explains why a guest on `node` does not return to `home`, or returns `undefined` if their releases are not the reason. */
export function describeStayOnNewerRelease(node: string, home: string, cluster: Pick<ClusterState, 'nodes'>): string | undefined {
  return isOnNewerRelease(node, home, cluster)
    ? `${home} runs an older release of Proxmox VE, so the guest cannot migrate back`
    : undefined;
}

/** Returns the commands that make the HA manager leave these guests alone. The guests keep running. */
export function formatHaIgnoreCommands(guests: readonly GuestFacts[]): RichText {
  const sids = guests.map(getHaServiceId);
  return sids.length === 1
    ? cmd`ha-manager set ${posixQuote(sids.join(''))} --state ignored`
    : cmd`for sid in ${posixQuoteAll(sids)}; do ha-manager set $sid --state ignored; done`;
}
