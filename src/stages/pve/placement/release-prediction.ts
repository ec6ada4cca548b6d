/** Predicts the cluster state after nodes are back in service: after a release upgrade, or when a run's temporary changes are reverted. */
import type { Config } from '../../../config/schema.ts';
import type { ClusterState, HaFacts } from '../../../model/cluster/cluster-state.ts';
import type { NodeFacts } from '../../../model/cluster/node.ts';
import { getPveRelease } from '../../../model/cluster/pve-release.ts';
import { getHaServiceId, getRequiredMemoryBytes, mayGuestBeRunning, type GuestFacts } from '../../../model/guests/guest.ts';
import { hasHaFailback } from '../../../model/migration/ha-rules.ts';
import { knownValue, mapQueryResult, valueOrDefault } from '../../../model/query-result.ts';
import type { TemporaryChange } from '../../../model/run/temporary-change.ts';

export interface ReleaseUpgradeTurn {
  readonly node: string;
  readonly targetMajor: number;
  /** Maps the VMID of each guest that has yet to leave the node to its target. */
  readonly targets: ReadonlyMap<number, string>;
  /** The temporary changes that have already been made for the node. */
  readonly changes: readonly TemporaryChange[];
}

type NodeReturn = Omit<ReleaseUpgradeTurn, 'targetMajor'>;

export function predictStateAfterUpgrade(cluster: ClusterState, config: Config, turn: ReleaseUpgradeTurn): ClusterState {
  const after = predictStateAfterReturn(cluster, config, turn);
  return { ...after, nodes: after.nodes.map((node) => (node.name === turn.node ? withRelease(node, turn.targetMajor) : node)) };
}

/** A node that is down gets no guests back. */
export function predictStateAfterRevert(cluster: ClusterState, config: Config, changes: readonly TemporaryChange[]): ClusterState {
  let state = cluster;
  for (const { name: node } of cluster.nodes.filter(({ online }) => online)) {
    const own = changes.filter((change) =>
      'vmid' in change ? change.home === node : change.kind === 'ha-maintenance' && change.node === node,
    );
    if (own.length > 0) state = predictStateAfterReturn(state, config, { node, targets: new Map(), changes: own });
  }
  return state;
}

function predictStateAfterReturn(cluster: ClusterState, config: Config, turn: NodeReturn): ClusterState {
  const destinations = listFinalDestinations(cluster, config, turn);
  const freedBytes = new Map<string, number>();
  const free = (node: string, bytes: number) => freedBytes.set(node, (freedBytes.get(node) ?? 0) + bytes);
  const relocate = (guest: GuestFacts): GuestFacts => {
    const node = destinations.get(guest.vmid);
    if (node === undefined) return guest;
    const bytes = valueOrDefault(getRequiredMemoryBytes(guest), 0);
    // A guest releases only the memory that it uses, but may take all that it is entitled to.
    if (mayGuestBeRunning(guest)) free(guest.node, Math.min(bytes, guest.usedBytes ?? bytes));
    free(node, -bytes);
    return { ...guest, node, status: knownValue({ kind: 'running' }) };
  };
  const guests = destinations.size === 0 ? cluster.guests : mapQueryResult(cluster.guests, (all) => all.map(relocate));
  const nodes = cluster.nodes.map((node) => withFreedMemory(node, freedBytes.get(node.name) ?? 0));
  const moved = valueOrDefault(guests, []).filter(({ vmid }) => destinations.has(vmid));
  return { ...cluster, nodes, guests, ha: mapQueryResult(cluster.ha, (ha) => withMaintenanceEnded(ha, turn.node, moved)) };
}

/** Maps the VMID of each guest that ends up on another node, or is started again, to the node on which it will run. */
function listFinalDestinations(
  cluster: ClusterState,
  { return_guests: returnsGuests }: Config,
  { node, targets, changes }: NodeReturn,
): ReadonlyMap<number, string> {
  const services = cluster.ha.known && cluster.ha.value.kind === 'used' ? cluster.ha.value.services : [];
  const awayForMaintenance = new Set(services.flatMap(({ sid, maintenanceNode }) => (maintenanceNode === node ? [sid] : [])));
  const destinations = new Map(changes.flatMap((change) => ('vmid' in change ? [[change.vmid, change.home] as const] : [])));
  for (const guest of valueOrDefault(cluster.guests, [])) {
    const target = targets.get(guest.vmid);
    const comesBack = returnsGuests || (guest.ha !== undefined && hasHaFailback(guest, cluster));
    if (target !== undefined && !comesBack) destinations.set(guest.vmid, target);
    if (comesBack && mayGuestBeRunning(guest) && awayForMaintenance.has(getHaServiceId(guest))) destinations.set(guest.vmid, node);
  }
  return destinations;
}

function withRelease(node: NodeFacts, major: number): NodeFacts {
  if (!node.host.answered) return node;
  const { facts } = node.host;
  const pveVersion = valueOrDefault(getPveRelease(node), 0) < major ? knownValue(`${major}.0`) : facts.pveVersion;
  return { ...node, host: { answered: true, facts: { ...facts, pveVersion, changedSinceBoot: knownValue([]) } } };
}

function withFreedMemory(node: NodeFacts, bytes: number): NodeFacts {
  if (bytes === 0 || !node.host.answered) return node;
  const memory = mapQueryResult(node.host.facts.memory, (before) => ({ ...before, availableBytes: before.availableBytes + bytes }));
  return { ...node, host: { answered: true, facts: { ...node.host.facts, memory } } };
}

function withMaintenanceEnded(ha: HaFacts, node: string, moved: readonly GuestFacts[]): HaFacts {
  if (ha.kind === 'unused') return ha;
  const status = ha.nodes[node];
  const nodeBySid = new Map(moved.map((guest) => [getHaServiceId(guest), guest.node]));
  return {
    ...ha,
    nodes: status === undefined ? ha.nodes : { ...ha.nodes, [node]: { ...status, state: 'online', maintenanceRequested: false } },
    services:
      moved.length === 0 ? ha.services : ha.services.map((service) => ({ ...service, node: nodeBySid.get(service.sid) ?? service.node })),
  };
}
