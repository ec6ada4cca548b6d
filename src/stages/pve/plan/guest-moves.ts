/**
 * Plans the guest moves of a whole run: where each guest goes when its node is drained, and which guests move back. A drain makes the
 * final choice on fresh data, and uses the planned target if the guest still fits there.
 */
import type { Config } from '../../../config/schema.ts';
import { formatGuestTitle } from '../../../model/guests/guest.ts';
import { createCompatibilityCheck } from '../../../model/migration/migration-obstacles.ts';
import { listActiveGuests } from '../discovery/nodes/node-selectors.ts';
import { getMigrationOptions } from '../placement/eligible-targets.ts';
import { searchGuestMoves, type GuestMoveSearchResult } from '../placement/move-search.ts';
import { simulateGreedyMoves, findFailoverMemoryShortages } from '../placement/solver/bounds.ts';
import type { PlacementMove } from '../placement/solver/problem.ts';
import type { PlannedGuestMigration, MigrationPlanSummary, NodePlan } from '../../../model/plan/plan.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { findNodeSkipReason } from './skipped-nodes.ts';
import { getDrainScope, type DrainScope } from '../../../model/plan/drain-scope.ts';

/**
 * Plans the drain of a single node from the current state. Guests on other nodes may be moved to free up memory.
 *
 * @returns `undefined` if no guest has to move.
 */
export function planNodeEvacuation(
  node: string,
  cluster: ClusterState,
  config: Config,
  scope: DrainScope = 'all',
): MigrationPlanSummary | undefined {
  const others = cluster.nodes.filter((other) => other.name !== node && findNodeSkipReason(other, config, []) === undefined);
  const search = searchGuestMoves(
    [node],
    [],
    cluster,
    config,
    others.map((other) => other.name),
    scope === 'ha' ? [node] : [],
  );
  return search.problem.guests.some((guest) => search.problem.turns.includes(guest.node)) ? summarizeMoves(search) : undefined;
}

/**
 * Searches for the guest migrations that drain all planned nodes.
 *
 * @returns `undefined` if no node will be drained or the node is not part of a cluster.
 */
export function searchMovesForNodePlans(
  nodePlans: readonly NodePlan[],
  cluster: ClusterState,
  config: Config,
): GuestMoveSearchResult | undefined {
  const drained = nodePlans.filter((nodePlan) => nodePlan.drained || nodePlan.rebootReasons.length > 0);
  if (cluster.membership.kind === 'lone' || drained.length === 0) return undefined;
  const leaving = drained.map((nodePlan) => nodePlan.node);
  const haOnly = drained.flatMap(({ node, steps }) => (getDrainScope(steps) === 'ha' ? [node] : []));
  return searchGuestMoves(leaving, listNodesUpgradingQemu(drained), cluster, config, [], haOnly);
}

/**
 * The Debian package that contains QEMU. Once a VM has migrated to a node where this package was upgraded, the VM runs on the newer QEMU.
 */
const qemuPackage = 'pve-qemu-kvm';

/**
 * Adds the planned guest moves to the node plans and sorts them into the order that the solver chose.
 *
 * @param nodePlans Their order is kept unless another one is better.
 */
export function addGuestMovesToPlans(
  nodePlans: readonly NodePlan[],
  cluster: ClusterState,
  config: Config,
): { readonly nodePlans: readonly NodePlan[]; readonly moves?: MigrationPlanSummary } {
  const search = searchMovesForNodePlans(nodePlans, cluster, config);
  if (search === undefined) return { nodePlans };
  const { problem, guests, solution } = search;
  const moves = summarizeMoves({ problem, guests, solution });
  if (solution.kind !== 'planned') return { nodePlans, moves };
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
  const getSortKey = (nodePlan: NodePlan, index: number) => {
    const turn = turns.get(nodePlan.node);
    if (nodePlan.node === cluster.ownNode) return nodePlans.length * 2;
    return config.return_guests || problem.isOrderFixed === true ? index : turn === undefined ? -1 : turn.index;
  };
  const ordered = nodePlans
    .map((nodePlan, index) => ({ nodePlan, index, at: getSortKey(nodePlan, index) }))
    .sort((a, b) => a.at - b.at || a.index - b.index)
    .map(({ nodePlan }): NodePlan => {
      const turn = turns.get(nodePlan.node);
      if (turn === undefined) return nodePlan;
      // The solver also moves the guests on that an earlier turn has left on the node, but those outside HA stay during a drain of HA guests.
      const stays = ({ guest, from }: PlacementMove) =>
        from === turn.node && problem.guests[guest]?.mover === 'us' && getDrainScope(nodePlan.steps) === 'ha';
      const out = toPlannedMoves(turn.out.filter((move) => !stays(move)));
      return markHaGuestsWithoutTarget({ ...nodePlan, out, back: toPlannedMoves(turn.back) }, cluster, config);
    });
  return { nodePlans: ordered, moves };
}

/** The solver also leaves out HA guests that have a suitable target, if the HA manager could pick another one. */
function markHaGuestsWithoutTarget(nodePlan: NodePlan, cluster: ClusterState, config: Config): NodePlan {
  const { node, out = [] } = nodePlan;
  const lacksTarget = (vmid: number): boolean => {
    const guest = listActiveGuests(cluster, node).find((candidate) => candidate.vmid === vmid);
    if (guest === undefined) return false;
    const findObstacles = createCompatibilityCheck(guest, cluster, getMigrationOptions(guest, cluster, config));
    return cluster.nodes.every((target) => target.name === node || findObstacles(target).length > 0);
  };
  const guests = nodePlan.guests.map((guest) =>
    guest.method === 'ha-manager' && !out.some(({ vmid }) => vmid === guest.vmid) && lacksTarget(guest.vmid)
      ? { ...guest, lacksHaTarget: true as const }
      : guest,
  );
  return { ...nodePlan, guests };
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

function listNodesUpgradingQemu(nodePlans: readonly Pick<NodePlan, 'node' | 'set'>[]): readonly string[] {
  return nodePlans
    .filter((nodePlan) => nodePlan.set.changes.some((change) => change.name === qemuPackage))
    .map((nodePlan) => nodePlan.node);
}

const placeholderGuest = { kind: 'qemu', vmid: 0, name: '' } as const;
