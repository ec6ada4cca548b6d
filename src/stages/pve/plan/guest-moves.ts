/**
 * The moves of a whole run as the plan has them: who is meant to go where when each node is emptied, and who goes home. Pure. A drain
 * chooses late and on fresh facts, and takes the planned target where that still fits.
 */
import type { Config } from '../../../config/schema.ts';
import { formatGuestTitle, getRequiredMemoryBytes, getHaServiceId, type GuestFacts } from '../../../model/guests/guest.ts';
import { isBasicHaScheduler, isDynamicHaScheduler } from '../clients/ha-scheduler.ts';
import { hasHaFailback, getHaNodePriorities, listHaServicesOnNode } from '../../../model/guests/ha-rules.ts';
import { simulateGreedyMoves, findFailoverShortages } from '../placement/solver/bounds.ts';
import type { PlacementMove, PlacementGuest, PlacementProblem, PlacementRule } from '../placement/solver/problem.ts';
import { solvePlacement, type PlacementSolution } from '../placement/solver/solve.ts';
import {
  findCompatibilityObstacles,
  findReasonsGuestCannotMove,
  findTargetNodeObstacles,
} from '../../../model/guests/migration-obstacles.ts';
import { getMemoryCapacity, getMigrationOptions } from '../placement/targets.ts';
import type { PlannedMove, MigrationPlanSummary, NodePlan } from '../../../model/plan/plan.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import {
  canMoveToFreeCapacity,
  needsTargetNode,
  chooseEvacuationMethod,
  type EvacuationMethod,
} from '../../../model/guests/evacuation-method.ts';
import { listActiveGuests } from '../discovery/node-selectors.ts';
import { findNodeSkipReason } from './plan.ts';

/** What is planned for one cluster, with the guests behind the numbers. */
export interface MoveSearchResult {
  readonly problem: PlacementProblem;
  readonly guests: readonly GuestFacts[];
  readonly rotation: PlacementSolution;
}

// Checks and the plan ask for the same search, which is the costly part of both.
const searchCache = new WeakMap<ClusterState, Map<string, MoveSearchResult>>();

/** @param leaving the nodes to be emptied, in the order that is kept where nothing is gained by another; of them `renewed` get a newer QEMU; guests on `giving` may be asked to make room */
export function searchGuestMoves(
  leaving: readonly string[],
  renewed: readonly string[],
  snapshot: ClusterState,
  config: Config,
  giving: readonly string[] = [],
): MoveSearchResult {
  const sought = searchCache.get(snapshot) ?? new Map<string, MoveSearchResult>();
  searchCache.set(snapshot, sought);
  const key = JSON.stringify([leaving, giving, renewed, config.guests, config.return_guests, config.limits]);
  const before = sought.get(key);
  if (before !== undefined) return before;
  const { problem, guests } = buildPlacementProblem(leaving, giving, renewed, snapshot, config);
  const now = { problem, guests, rotation: solvePlacement(problem) };
  sought.set(key, now);
  return now;
}

/** Whether emptying its node moves this guest, by us or by the HA manager, as far as policy and its own state say. */
export function isMigratedOnDrain(guest: GuestFacts, snapshot: ClusterState, config: Config): boolean {
  if (guest.template || !guest.memoryBytes.known || guest.ha?.requested === 'stopped') return false;
  return (
    needsTargetNode(chooseEvacuationMethod(guest, snapshot, config)) &&
    findReasonsGuestCannotMove(guest, snapshot, getMigrationOptions(guest, snapshot, config)).length === 0
  );
}

/** One turn from how things are now: others may be asked to make room for it. @returns nothing where nobody has to move */
export function planNodeEvacuation(node: string, snapshot: ClusterState, config: Config): MigrationPlanSummary | undefined {
  const others = snapshot.nodes.filter((other) => other.name !== node && findNodeSkipReason(other, config, []) === undefined);
  const sought = searchGuestMoves(
    [node],
    [],
    snapshot,
    config,
    others.map((other) => other.name),
  );
  return sought.problem.guests.some((guest) => sought.problem.turns.includes(guest.node)) ? summarizeMoves(sought) : undefined;
}

function buildPlacementProblem(
  leaving: readonly string[],
  giving: readonly string[],
  renewed: readonly string[],
  snapshot: ClusterState,
  config: Config,
): { readonly problem: PlacementProblem; readonly guests: readonly GuestFacts[] } {
  const names = snapshot.nodes.map((node) => node.name);
  const rooms = names.map((name) => getMemoryCapacity(name, snapshot, config));
  const unfit = snapshot.nodes.map((node, index) => findTargetNodeObstacles(node, snapshot).length > 0 || rooms[index]?.known !== true);
  const capacities = rooms.map((room) => (room.known ? room.value : 0));
  const guests: GuestFacts[] = [];
  const numbered: PlacementGuest[] = [];
  const masks = new Map<string, readonly boolean[]>();
  // Guests of other nodes stay where they are.
  for (const name of [...leaving, ...giving])
    for (const guest of listActiveGuests(snapshot, name)) {
      if (!isMigratedOnDrain(guest, snapshot, config)) continue;
      const how = getMigrationOptions(guest, snapshot, config, { olderTargets: 'allow' });
      const allowed = snapshot.nodes.map(
        (target, index) =>
          target.name === name || (unfit[index] !== true && findCompatibilityObstacles(guest, target, snapshot, how).length === 0),
      );
      // One without any way out is told by a check; the others are planned all the same.
      if (allowed.filter(Boolean).length < 2) continue;
      // Most guests may go to the same nodes: thousands of them share one list.
      const mask = allowed.map(Number).join('');
      const shared = masks.get(mask) ?? allowed;
      masks.set(mask, shared);
      const node = names.indexOf(name);
      const bytes = valueOrDefault(getRequiredMemoryBytes(guest), 0);
      capacities[node] = (capacities[node] ?? 0) + bytes;
      guests.push(guest);
      const way = chooseEvacuationMethod(guest, snapshot, config);
      numbered.push({
        vmid: guest.vmid,
        bytes,
        node,
        allowed: shared,
        ...describeMover(guest, way, names, snapshot),
        ...(canMoveToFreeCapacity(way) ? {} : { onlyInTurn: true }),
      });
    }
  return {
    guests,
    problem: {
      nodes: names.map((name, index) => ({ name, capacityBytes: capacities[index] ?? 0 })),
      guests: numbered,
      turns: leaving.map((name) => names.indexOf(name)),
      ...(leaving.includes(snapshot.ownNode) ? { last: names.indexOf(snapshot.ownNode) } : {}),
      returns: config.return_guests,
      oneWay: renewed.length > 0,
      ...getAffinityRules(guests, snapshot),
      ...(isBasicHaScheduler(snapshot.crs) ? { services: countOtherHaServices(names, guests, snapshot) } : {}),
      ...(isDynamicHaScheduler(snapshot.crs) ? getReportedMemory(snapshot) : {}),
    },
  };
}

function describeMover(
  guest: GuestFacts,
  way: EvacuationMethod,
  names: readonly string[],
  snapshot: ClusterState,
): Pick<PlacementGuest, 'mover' | 'managed' | 'stays'> {
  if (way !== 'ha-manager') return { mover: 'us' };
  const wish = getHaNodePriorities(guest, snapshot);
  const managed = { sid: getHaServiceId(guest), priorities: names.map((name) => wish[name]) };
  return { mover: 'manager', managed, ...(hasHaFailback(guest, snapshot) ? {} : { stays: true }) };
}

/** Services of the HA manager by node that are no guests of the problem: they count for it too. */
function countOtherHaServices(names: readonly string[], guests: readonly GuestFacts[], snapshot: ClusterState): readonly number[] {
  const own = new Set(guests.flatMap((guest) => (guest.ha === undefined ? [] : [getHaServiceId(guest)])));
  return names.map((name) => listHaServicesOnNode(name, snapshot).filter((sid) => !own.has(sid)).length);
}

/** Where no node has a cache of ZFS, the load that the manager sees is the room there is. */
function getReportedMemory({ nodes }: ClusterState): Pick<PlacementProblem, 'reportedMemory'> {
  const seeming = nodes.map(({ host }) => {
    const memory = host.answered && host.facts.memory.known ? host.facts.memory.value : undefined;
    return { totalBytes: memory?.totalBytes ?? 0, cachedBytes: memory?.cachedBytes ?? 0 };
  });
  return seeming.some(({ cachedBytes }) => cachedBytes > 0) ? { reportedMemory: seeming } : {};
}

/** Between guests of the HA manager that run; what binds one of them to nodes is in the nodes it may go to. */
function getAffinityRules(guests: readonly GuestFacts[], { ha }: ClusterState): Pick<PlacementProblem, 'rules'> {
  const told = ha.known && ha.value.kind === 'used' && ha.value.rules?.known === true ? ha.value.rules.value : [];
  const place = new Map(guests.flatMap((guest, index) => (guest.ha === undefined ? [] : [[getHaServiceId(guest), index] as const])));
  const rules = told.flatMap((rule): readonly PlacementRule[] => {
    if (rule.kind !== 'resource-affinity') return [];
    const named = rule.services.flatMap((sid) => place.get(sid) ?? []);
    return named.length < 2 ? [] : [{ kind: rule.affinity === 'positive' ? 'together' : 'apart', guests: named }];
  });
  return rules.length === 0 ? {} : { rules };
}

/** @returns what was sought for these tracks; nothing where no node is emptied or there is no other one */
export function searchMovesForNodePlans(tracks: readonly NodePlan[], snapshot: ClusterState, config: Config): MoveSearchResult | undefined {
  const emptied = tracks.filter((track) => track.drained || track.rebootReasons.length > 0);
  if (snapshot.membership.kind === 'lone' || emptied.length === 0) return undefined;
  const leaving = emptied.map((track) => track.node);
  return searchGuestMoves(leaving, listNodesUpgradingQemu(emptied), snapshot, config);
}

/** The packages whose upgrade gives moved guests a newer QEMU. */
const qemuPackage = 'pve-qemu-kvm';

/** @param tracks in the order that is kept where nothing is gained by another @returns them in the order of the search, with what it found */
export function addGuestMovesToPlans(
  tracks: readonly NodePlan[],
  snapshot: ClusterState,
  config: Config,
): { readonly tracks: readonly NodePlan[]; readonly moves?: MigrationPlanSummary } {
  const sought = searchMovesForNodePlans(tracks, snapshot, config);
  if (sought === undefined) return { tracks };
  const { problem, guests, rotation } = sought;
  const moves = summarizeMoves({ problem, guests, rotation });
  if (rotation.kind !== 'planned') return { tracks, moves };
  const name = (node: number) => problem.nodes[node]?.name ?? '';
  const told = (moves: readonly PlacementMove[]): readonly PlannedMove[] =>
    moves.map(({ guest, from, to }) => ({
      vmid: guests[guest]?.vmid ?? 0,
      title: formatGuestTitle(guests[guest] ?? placeholderGuest),
      from: name(from),
      to: name(to),
      bytes: problem.guests[guest]?.bytes ?? 0,
    }));
  const turns = new Map(rotation.turns.map((turn, index) => [name(turn.node), { ...turn, index }]));
  const place = (track: NodePlan, index: number) => {
    const turn = turns.get(track.node);
    if (track.node === snapshot.ownNode) return tracks.length * 2;
    return config.return_guests ? index : turn === undefined ? -1 : turn.index;
  };
  const ordered = tracks
    .map((track, index) => ({ track, index, at: place(track, index) }))
    .sort((a, b) => a.at - b.at || a.index - b.index)
    .map(({ track }): NodePlan => {
      const turn = turns.get(track.node);
      return turn === undefined ? track : { ...track, out: told(turn.out), back: told(turn.back) };
    });
  return { tracks: ordered, moves };
}

function summarizeMoves({ problem, guests, rotation }: MoveSearchResult): MigrationPlanSummary {
  const name = (node: number) => problem.nodes[node]?.name ?? '';
  const naive = simulateGreedyMoves(
    problem,
    [...problem.turns].sort((a, b) => Number(a === problem.last) - Number(b === problem.last)),
  );
  const without = { movedBytes: naive.movedBytes, stranded: naive.stranded.map((guest) => guests[guest]?.vmid ?? 0) };
  if (rotation.kind !== 'planned')
    return {
      kind: rotation.kind,
      node: name(rotation.node),
      missingBytes: rotation.missingBytes,
      guests: rotation.kind === 'not-found' ? rotation.unplaced.map((guest) => formatGuestTitle(guests[guest] ?? placeholderGuest)) : [],
      ...(rotation.kind === 'not-found' && rotation.sentTo !== undefined ? { sentTo: name(rotation.sentTo) } : {}),
      without,
    };
  const spare = findFailoverShortages(problem, rotation.turns).map(({ node, also, missingBytes }) => ({
    node: name(node),
    also: name(also),
    missingBytes,
  }));
  return { kind: 'planned', movedBytes: rotation.movedBytes, boundBytes: rotation.boundBytes, without, spare };
}

function listNodesUpgradingQemu(tracks: readonly Pick<NodePlan, 'node' | 'set'>[]): readonly string[] {
  return tracks.filter((track) => track.set.changes.some((change) => change.name === qemuPackage)).map((track) => track.node);
}

const placeholderGuest = { kind: 'qemu', vmid: 0, name: '' } as const;
