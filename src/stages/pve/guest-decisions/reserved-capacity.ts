/** Calculates the memory and storage that active and planned moves will use on their target nodes. */
import { listActiveGuestMoves, type GuestMove, type RunState } from '../../../engine/journal/run-state.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { getBytesToCopyByStorage } from '../../../model/migration/disk-capacity.ts';
import { getHaServiceId, getRequiredMemoryBytes, mayGuestBeRunning, type GuestFacts } from '../../../model/guests/guest.ts';
import type { PlannedGuestMigration } from '../../../model/plan/plan.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { listMigrationTargets } from '../placement/eligible-targets.ts';
import type { Situation } from './situation.ts';

/** Reserved bytes, keyed by node name for memory and by `NODE/STORAGE` for disk space. */
export type ReservedBytesByTargetNodeOrStorage = Readonly<Record<string, number>>;

function sumByTarget(parts: readonly (readonly [name: string, bytes: number])[]): ReservedBytesByTargetNodeOrStorage {
  const bytes: Record<string, number> = {};
  for (const [name, size] of parts) bytes[name] = (bytes[name] ?? 0) + size;
  return bytes;
}

export function sumReservedBytesByTarget(
  one: ReservedBytesByTargetNodeOrStorage,
  other: ReservedBytesByTargetNodeOrStorage,
): ReservedBytesByTargetNodeOrStorage {
  return sumByTarget([...Object.entries(one), ...Object.entries(other)]);
}

/** Returns the memory that the node's HA guests will use on their actual or planned targets. The HA manager may not check memory itself. */
export function getMemoryReservedForHaMoves(
  node: string,
  { guests, ha }: ClusterState,
  run: Pick<RunState, 'plan'>,
): ReservedBytesByTargetNodeOrStorage {
  if (!guests.known || !ha.known || ha.value.kind === 'unused') return {};
  const { services } = ha.value;
  return sumByTarget(
    guests.value.flatMap((guest) => {
      if (guest.node !== node || guest.ha === undefined || !mayGuestBeRunning(guest)) return [];
      const to = services.find(({ sid }) => sid === getHaServiceId(guest))?.target ?? findPlannedTargetNode(guest, node, run);
      return to === undefined ? [] : [[to, valueOrDefault(getRequiredMemoryBytes(guest), 0)] as const];
    }),
  );
}

/** Returns the space that active moves need on their targets' local storages. Part of it may already be written. */
export function getStorageReservedForMoves(activeMoves: readonly GuestMove[], cluster: ClusterState): ReservedBytesByTargetNodeOrStorage {
  return sumByTarget(
    activeMoves.flatMap((move) => {
      const guest = findMovingGuest(move, cluster);
      if (guest?.node !== move.from || move.to === move.from) return [];
      return [...getBytesToCopyByStorage(guest, move.to, cluster)].map(([storage, size]) => [`${move.to}/${storage}`, size] as const);
    }),
  );
}

export function getMemoryReservedForMoves(activeMoves: readonly GuestMove[], cluster: ClusterState): ReservedBytesByTargetNodeOrStorage {
  return sumByTarget(
    activeMoves.flatMap((move) => {
      const guest = findMovingGuest(move, cluster);
      return guest !== undefined && (move.to !== move.from || move.how === 'start')
        ? [[move.to, valueOrDefault(getRequiredMemoryBytes(guest), 0)]]
        : [];
    }),
  );
}

function findMovingGuest({ vmid }: GuestMove, { guests }: ClusterState): GuestFacts | undefined {
  return guests.known ? guests.value.find((guest) => guest.vmid === vmid) : undefined;
}

/** Returns the next target that the plan has for the guest during the drain of `node`. */
export function findPlannedTargetNode(guest: GuestFacts, node: string, state: Pick<RunState, 'plan'>): string | undefined {
  return listPlannedDrainMoves(node, state).find((move) => move.vmid === guest.vmid && move.from === guest.node)?.to;
}

/**
 * Lists the planned migrations that free capacity on other nodes and have not happened yet, in plan order.
 *
 * A guest is skipped if it is not on the node where the plan expects it, because someone else has moved it. Skipping is safe, because free
 * capacity is checked again before each guest leaves the drained node.
 *
 * @param hasFailed Returns whether a migration of the guest has already failed during this drain.
 */
export function listPendingMovesToFreeCapacity(
  node: string,
  guests: readonly GuestFacts[],
  state: Pick<RunState, 'plan'>,
  hasFailed: (vmid: number) => boolean,
): readonly { readonly guest: GuestFacts; readonly move: PlannedGuestMigration }[] {
  return listPlannedDrainMoves(node, state).flatMap((move) => {
    const guest = guests.find(({ vmid }) => vmid === move.vmid);
    const due = move.from !== node && guest?.node === move.from && !hasFailed(move.vmid);
    return due ? [{ guest, move }] : [];
  });
}

function listPlannedDrainMoves(node: string, { plan }: Pick<RunState, 'plan'>): readonly PlannedGuestMigration[] {
  return plan?.nodePlans.find((nodePlan) => nodePlan.node === node)?.out ?? [];
}

/**
 * Returns the reasons why the guest no longer fits on its original node.
 *
 * A guest always fits if that node runs only the guests that it had before the drain, however full it was then. Administrators tend to put
 * new guests on an empty node, so the usual memory check applies if other guests have appeared there.
 */
export function listCapacityObstaclesToGuestReturn(
  guest: GuestFacts,
  home: string,
  cluster: ClusterState,
  { run, config }: Pick<Situation, 'run' | 'config'>,
): readonly string[] {
  const guests = cluster.guests.known ? cluster.guests.value : [];
  const residents = getResidentVmids(home, run);
  if (!guests.some((other) => other.node === home && mayGuestBeRunning(other) && !residents.has(other.vmid))) return [];
  const options = {
    haMaintenance: 'allow',
    forbiddenTargets: [],
    reservedBytes: getMemoryReservedForMoves(listActiveGuestMoves(run), cluster),
  } as const;
  return listMigrationTargets(guest, cluster, config, options).find((place) => place.node === home)?.obstacles ?? [];
}

/**
 * Returns the VMIDs of the guests that belong on the node: those that ran there when the plan was made or were moved off it later. Guests
 * that the run had temporarily moved there from another node are excluded.
 */
function getResidentVmids(node: string, { plan, guests, temporaryChanges }: RunState): ReadonlySet<number> {
  const planned = plan?.nodePlans.find((nodePlan) => nodePlan.node === node)?.guests ?? [];
  const isVisitor = (vmid: number): boolean =>
    temporaryChanges.some((change) => 'vmid' in change && change.vmid === vmid && change.home !== node);
  const sent = guests.filter(({ from, vmid }) => from === node && !isVisitor(vmid));
  return new Set([...planned, ...sent].map(({ vmid }) => vmid));
}
