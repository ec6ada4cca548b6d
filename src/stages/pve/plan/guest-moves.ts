/**
 * Plans the guest moves of a whole run: where each guest goes when its node is drained, and which guests move back. A drain makes the
 * final choice on fresh data, and uses the planned target if the guest still fits there.
 */
import type { Config } from '../../../config/schema.ts';
import { formatGuestTitle, getRequiredMemoryBytes, getHaServiceId, type GuestFacts } from '../../../model/guests/guest.ts';
import { isBasicHaScheduler, isDynamicHaScheduler } from '../clients/ha-scheduler.ts';
import { hasHaFailback, getHaNodePriorities, listHaServicesOnNode } from '../../../model/guests/ha-rules.ts';
import { simulateGreedyMoves, findFailoverMemoryShortages } from '../placement/solver/bounds.ts';
import type { PlacementMove, PlacementGuest, PlacementProblem, PlacementAffinityRule } from '../placement/solver/problem.ts';
import { solvePlacement, type PlacementSolution } from '../placement/solver/solve.ts';
import {
  createCompatibilityCheck,
  findReasonsGuestCannotMove,
  findTargetNodeObstacles,
} from '../../../model/guests/migration-obstacles.ts';
import { getMemoryCapacity, getMigrationOptions } from '../placement/targets.ts';
import type { PlannedGuestMigration, MigrationPlanSummary, NodePlan } from '../../../model/plan/plan.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import {
  isMethodUsableForRebalancing,
  evacuationNeedsTargetNode,
  chooseEvacuationMethod,
  type EvacuationMethod,
} from '../../../model/guests/evacuation-method.ts';
import { listActiveGuests } from '../discovery/node-selectors.ts';
import { findNodeSkipReason } from './plan.ts';

/** Holds the solver's input and output, along with the guests that its indexes refer to. */
export interface GuestMoveSearchResult {
  readonly problem: PlacementProblem;
  readonly guests: readonly GuestFacts[];
  readonly solution: PlacementSolution;
}

// Caches the placement search, because the preflight checks and the planner both need it and it is their slowest part. The cache only
// affects speed.
const searchCache = new WeakMap<ClusterState, Map<string, GuestMoveSearchResult>>();

/**
 * Searches for the moves that drain the given nodes one after another.
 *
 * @param leaving The nodes to drain. This order is kept unless another one is better.
 * @param upgradingQemu Those of the drained nodes that get a newer QEMU.
 * @param otherNodes Further nodes whose guests may be moved to free up memory.
 */
export function searchGuestMoves(
  leaving: readonly string[],
  upgradingQemu: readonly string[],
  cluster: ClusterState,
  config: Config,
  otherNodes: readonly string[] = [],
): GuestMoveSearchResult {
  const cache = searchCache.get(cluster) ?? new Map<string, GuestMoveSearchResult>();
  searchCache.set(cluster, cache);
  const key = JSON.stringify([leaving, otherNodes, upgradingQemu, config.guests, config.return_guests, config.limits]);
  const cached = cache.get(key);
  if (cached !== undefined) return cached;
  const { problem, guests } = buildPlacementProblem(leaving, otherNodes, upgradingQemu, cluster, config);
  const result = { problem, guests, solution: solvePlacement(problem) };
  cache.set(key, result);
  return result;
}

/** Returns whether the guest's policy and state let proxroll or the HA manager migrate it when its node is drained. */
export function isMigratedOnDrain(guest: GuestFacts, cluster: ClusterState, config: Config): boolean {
  if (guest.template || !guest.memoryBytes.known || guest.ha?.requested === 'stopped') return false;
  return (
    evacuationNeedsTargetNode(chooseEvacuationMethod(guest, cluster, config)) &&
    findReasonsGuestCannotMove(guest, cluster, getMigrationOptions(guest, cluster, config)).length === 0
  );
}

/**
 * Plans the drain of a single node from the current state. Guests on other nodes may be moved to free up memory.
 *
 * @returns `undefined` if no guest has to move.
 */
export function planNodeEvacuation(node: string, cluster: ClusterState, config: Config): MigrationPlanSummary | undefined {
  const others = cluster.nodes.filter((other) => other.name !== node && findNodeSkipReason(other, config, []) === undefined);
  const search = searchGuestMoves(
    [node],
    [],
    cluster,
    config,
    others.map((other) => other.name),
  );
  return search.problem.guests.some((guest) => search.problem.turns.includes(guest.node)) ? summarizeMoves(search) : undefined;
}

function buildPlacementProblem(
  leaving: readonly string[],
  otherNodes: readonly string[],
  upgradingQemu: readonly string[],
  cluster: ClusterState,
  config: Config,
): { readonly problem: PlacementProblem; readonly guests: readonly GuestFacts[] } {
  const names = cluster.nodes.map((node) => node.name);
  const capacityResults = names.map((name) => getMemoryCapacity(name, cluster, config));
  const unfit = cluster.nodes.map(
    (node, index) => findTargetNodeObstacles(node, cluster).length > 0 || capacityResults[index]?.known !== true,
  );
  const capacities = capacityResults.map((capacity) => (capacity.known ? capacity.value : 0));
  const guests: GuestFacts[] = [];
  const placementGuests: PlacementGuest[] = [];
  const masks = new Map<string, readonly boolean[]>();
  // Only guests on these nodes may move. Guests on any other node stay where they are.
  for (const name of [...leaving, ...otherNodes])
    for (const guest of listActiveGuests(cluster, name)) {
      if (!isMigratedOnDrain(guest, cluster, config)) continue;
      const options = getMigrationOptions(guest, cluster, config, { olderTargets: 'allow' });
      const findIncompatibilities = createCompatibilityCheck(guest, cluster, options);
      const allowed = cluster.nodes.map(
        (target, index) => target.name === name || (unfit[index] !== true && findIncompatibilities(target).length === 0),
      );
      // A guest with no possible target is left out, because a preflight check reports it. The moves of the other guests are still planned.
      if (allowed.filter(Boolean).length < 2) continue;
      // Most guests have the same allowed targets, so thousands of them can share one array.
      const mask = allowed.map(Number).join('');
      const shared = masks.get(mask) ?? allowed;
      masks.set(mask, shared);
      const node = names.indexOf(name);
      const bytes = valueOrDefault(getRequiredMemoryBytes(guest), 0);
      capacities[node] = (capacities[node] ?? 0) + bytes;
      guests.push(guest);
      const method = chooseEvacuationMethod(guest, cluster, config);
      placementGuests.push({
        vmid: guest.vmid,
        bytes,
        node,
        allowed: shared,
        ...describeMover(guest, method, names, cluster),
        ...(isMethodUsableForRebalancing(method) ? {} : { neverDisplaced: true }),
      });
    }
  return {
    guests,
    problem: {
      nodes: names.map((name, index) => ({ name, capacityBytes: capacities[index] ?? 0 })),
      guests: placementGuests,
      turns: leaving.map((name) => names.indexOf(name)),
      ...(leaving.includes(cluster.ownNode) ? { last: names.indexOf(cluster.ownNode) } : {}),
      returns: config.return_guests,
      oneWay: upgradingQemu.length > 0,
      ...getAffinityRules(guests, cluster),
      ...(isBasicHaScheduler(cluster.crs) ? { services: countOtherHaServices(names, guests, cluster) } : {}),
      ...(isDynamicHaScheduler(cluster.crs) ? getReportedMemory(cluster) : {}),
    },
  };
}

function describeMover(
  guest: GuestFacts,
  method: EvacuationMethod,
  names: readonly string[],
  cluster: ClusterState,
): Pick<PlacementGuest, 'mover' | 'managed' | 'noFailback'> {
  if (method !== 'ha-manager') return { mover: 'us' };
  const priorityByNode = getHaNodePriorities(guest, cluster);
  const managed = { sid: getHaServiceId(guest), priorities: names.map((name) => priorityByNode[name]) };
  return { mover: 'manager', managed, ...(hasHaFailback(guest, cluster) ? {} : { noFailback: true }) };
}

/** Counts each node's HA services that are not part of the placement problem, because the HA scheduler counts them too. */
function countOtherHaServices(names: readonly string[], guests: readonly GuestFacts[], cluster: ClusterState): readonly number[] {
  const includedSids = new Set(guests.flatMap((guest) => (guest.ha === undefined ? [] : [getHaServiceId(guest)])));
  return names.map((name) => listHaServicesOnNode(name, cluster).filter((sid) => !includedSids.has(sid)).length);
}

/**
 * Returns each node's memory size and ZFS cache, because the HA manager counts that cache as used memory. If no node has a ZFS cache, the
 * manager sees the real free memory and nothing is returned.
 */
function getReportedMemory({ nodes }: ClusterState): Pick<PlacementProblem, 'reportedMemory'> {
  const reportedMemory = nodes.map(({ host }) => {
    const memory = host.answered && host.facts.memory.known ? host.facts.memory.value : undefined;
    return { totalBytes: memory?.totalBytes ?? 0, cachedBytes: memory?.cachedBytes ?? 0 };
  });
  return reportedMemory.some(({ cachedBytes }) => cachedBytes > 0) ? { reportedMemory } : {};
}

/** Returns the resource affinity rules between running HA guests. Node affinity is already part of each guest's allowed targets. */
function getAffinityRules(guests: readonly GuestFacts[], { ha }: ClusterState): Pick<PlacementProblem, 'rules'> {
  const haRules = ha.known && ha.value.kind === 'used' && ha.value.rules?.known === true ? ha.value.rules.value : [];
  const indexBySid = new Map(guests.flatMap((guest, index) => (guest.ha === undefined ? [] : [[getHaServiceId(guest), index] as const])));
  const rules = haRules.flatMap((rule): readonly PlacementAffinityRule[] => {
    if (rule.kind !== 'resource-affinity') return [];
    const members = rule.services.flatMap((sid) => indexBySid.get(sid) ?? []);
    return members.length < 2 ? [] : [{ kind: rule.affinity === 'positive' ? 'together' : 'apart', guests: members }];
  });
  return rules.length === 0 ? {} : { rules };
}

/**
 * Searches for the guest migrations that drain all planned nodes.
 *
 * @returns `undefined` if no node will be drained or the node is not part of a cluster.
 */
export function searchMovesForNodePlans(
  tracks: readonly NodePlan[],
  cluster: ClusterState,
  config: Config,
): GuestMoveSearchResult | undefined {
  const drained = tracks.filter((track) => track.drained || track.rebootReasons.length > 0);
  if (cluster.membership.kind === 'lone' || drained.length === 0) return undefined;
  const leaving = drained.map((track) => track.node);
  return searchGuestMoves(leaving, listNodesUpgradingQemu(drained), cluster, config);
}

/**
 * The Debian package that contains QEMU. Once a VM has migrated to a node where this package was upgraded, the VM runs on the newer QEMU.
 */
const qemuPackage = 'pve-qemu-kvm';

/**
 * Adds the planned guest moves to the node plans and sorts them into the order that the solver chose.
 *
 * @param tracks The node plans. This order is kept unless another one is better.
 */
export function addGuestMovesToPlans(
  tracks: readonly NodePlan[],
  cluster: ClusterState,
  config: Config,
): { readonly tracks: readonly NodePlan[]; readonly moves?: MigrationPlanSummary } {
  const search = searchMovesForNodePlans(tracks, cluster, config);
  if (search === undefined) return { tracks };
  const { problem, guests, solution } = search;
  const moves = summarizeMoves({ problem, guests, solution });
  if (solution.kind !== 'planned') return { tracks, moves };
  const name = (node: number) => problem.nodes[node]?.name ?? '';
  const toPlannedMoves = (moves: readonly PlacementMove[]): readonly PlannedGuestMigration[] =>
    moves.map(({ guest, from, to }) => ({
      vmid: guests[guest]?.vmid ?? 0,
      title: formatGuestTitle(guests[guest] ?? placeholderGuest),
      from: name(from),
      to: name(to),
      bytes: problem.guests[guest]?.bytes ?? 0,
    }));
  const turns = new Map(solution.turns.map((turn, index) => [name(turn.node), { ...turn, index }]));
  const getSortKey = (track: NodePlan, index: number) => {
    const turn = turns.get(track.node);
    if (track.node === cluster.ownNode) return tracks.length * 2;
    return config.return_guests ? index : turn === undefined ? -1 : turn.index;
  };
  const ordered = tracks
    .map((track, index) => ({ track, index, at: getSortKey(track, index) }))
    .sort((a, b) => a.at - b.at || a.index - b.index)
    .map(({ track }): NodePlan => {
      const turn = turns.get(track.node);
      return turn === undefined ? track : { ...track, out: toPlannedMoves(turn.out), back: toPlannedMoves(turn.back) };
    });
  return { tracks: ordered, moves };
}

function summarizeMoves({ problem, guests, solution }: GuestMoveSearchResult): MigrationPlanSummary {
  const name = (node: number) => problem.nodes[node]?.name ?? '';
  const greedy = simulateGreedyMoves(
    problem,
    [...problem.turns].sort((a, b) => Number(a === problem.last) - Number(b === problem.last)),
  );
  const without = { movedBytes: greedy.movedBytes, stranded: greedy.stranded.map((guest) => guests[guest]?.vmid ?? 0) };
  if (solution.kind !== 'planned')
    return {
      kind: solution.kind,
      node: name(solution.node),
      missingBytes: solution.missingBytes,
      guests: solution.kind === 'not-found' ? solution.unplaced.map((guest) => formatGuestTitle(guests[guest] ?? placeholderGuest)) : [],
      ...(solution.kind === 'not-found' && solution.sentTo !== undefined ? { sentTo: name(solution.sentTo) } : {}),
      without,
    };
  const spare = findFailoverMemoryShortages(problem, solution.turns).map(({ node, also, missingBytes }) => ({
    node: name(node),
    also: name(also),
    missingBytes,
  }));
  return { kind: 'planned', movedBytes: solution.movedBytes, boundBytes: solution.boundBytes, without, spare };
}

function listNodesUpgradingQemu(tracks: readonly Pick<NodePlan, 'node' | 'set'>[]): readonly string[] {
  return tracks.filter((track) => track.set.changes.some((change) => change.name === qemuPackage)).map((track) => track.node);
}

const placeholderGuest = { kind: 'qemu', vmid: 0, name: '' } as const;
