/** Room on the nodes that guests go to: what guests on their way will take there, and what the plan of the run has for them. */
import { getBytesToCopyByStorage } from '../../../model/guests/disks.ts';
import { getRequiredMemoryBytes, needsEvacuation, getHaServiceId, type GuestFacts } from '../../../model/guests/guest.ts';
import type { PlannedMove } from '../../../model/plan/plan.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import type { GuestMove, RunState } from '../../../engine/journal/run-state.ts';
import { listMigrationTargets } from '../placement/targets.ts';
import { getActiveMoves } from './guest-operation.ts';

/** By node, or by `NODE/STORAGE`. */
export type BytesByTarget = Readonly<Record<string, number>>;

function sumByTarget(parts: readonly (readonly [name: string, bytes: number])[]): BytesByTarget {
  const bytes: Record<string, number> = {};
  for (const [name, size] of parts) bytes[name] = (bytes[name] ?? 0) + size;
  return bytes;
}

export function addBytesByTarget(one: BytesByTarget, other: BytesByTarget): BytesByTarget {
  return sumByTarget([...Object.entries(one), ...Object.entries(other)]);
}

/** Memory that guests of this node take where the HA manager sends them, or is planned to: it need not look at memory itself. */
export function getMemoryReservedForHaMoves(node: string, { guests, ha }: ClusterState, context: RunContext): BytesByTarget {
  if (!guests.known || !ha.known || ha.value.kind === 'unused') return {};
  const { services } = ha.value;
  return sumByTarget(
    guests.value.flatMap((guest) => {
      if (guest.node !== node || guest.ha === undefined || !needsEvacuation(guest)) return [];
      const to = services.find(({ sid }) => sid === getHaServiceId(guest))?.target ?? findPlannedTargetNode(guest, node, context.state());
      return to === undefined ? [] : [[to, valueOrDefault(getRequiredMemoryBytes(guest), 0)] as const];
    }),
  );
}

/** What guests on their way write to local storages of their targets; part of it may be written already. */
export function getStorageReservedForMoves(open: readonly GuestMove[], snapshot: ClusterState): BytesByTarget {
  return sumByTarget(
    open.flatMap((trip) => {
      const guest = findMovingGuest(trip, snapshot);
      if (guest?.node !== trip.from || trip.to === trip.from) return [];
      return [...getBytesToCopyByStorage(guest, trip.to, snapshot)].map(([storage, size]) => [`${trip.to}/${storage}`, size] as const);
    }),
  );
}

/** Memory that guests on their way will take on their targets. */
export function getMemoryReservedForMoves(open: readonly GuestMove[], snapshot: ClusterState): BytesByTarget {
  return sumByTarget(
    open.flatMap((trip) => {
      const guest = findMovingGuest(trip, snapshot);
      return guest !== undefined && (trip.to !== trip.from || trip.how === 'start')
        ? [[trip.to, valueOrDefault(getRequiredMemoryBytes(guest), 0)]]
        : [];
    }),
  );
}

function findMovingGuest({ vmid }: GuestMove, { guests }: ClusterState): GuestFacts | undefined {
  return guests.known ? guests.value.find((guest) => guest.vmid === vmid) : undefined;
}

/** Where the plan wants this guest next, when this node is emptied. */
export function findPlannedTargetNode(guest: GuestFacts, node: string, state: Pick<RunState, 'plan'>): string | undefined {
  return listPlannedDrainMoves(node, state).find((move) => move.vmid === guest.vmid && move.from === guest.node)?.to;
}

/**
 * Guests of other nodes that are to make room first and have not yet, in the order of the plan. A guest that is not where the plan has
 * it is left alone: somebody moved it, and whether there is room is seen when the others leave.
 * @param refused guests that would not go since this drain began
 */
export function listPendingCapacityMoves(
  node: string,
  guests: readonly GuestFacts[],
  state: Pick<RunState, 'plan'>,
  refused: { has(vmid: number): boolean },
): readonly { readonly guest: GuestFacts; readonly move: PlannedMove }[] {
  return listPlannedDrainMoves(node, state).flatMap((move) => {
    const guest = guests.find(({ vmid }) => vmid === move.vmid);
    const due = move.from !== node && guest?.node === move.from && !refused.has(move.vmid);
    return due ? [{ guest, move }] : [];
  });
}

function listPlannedDrainMoves(node: string, { plan }: Pick<RunState, 'plan'>): readonly PlannedMove[] {
  return plan?.tracks.find((track) => track.node === node)?.out ?? [];
}

/**
 * The guests that a node had before its turn fit on it again, however full it was. But one that stood empty is where new guests are put: where
 * others have come, memory is looked at as everywhere.
 * @returns what is against going home, nothing when it may
 */
export function listHomeCapacityObstacles(guest: GuestFacts, home: string, snapshot: ClusterState, context: RunContext): readonly string[] {
  const guests = snapshot.guests.known ? snapshot.guests.value : [];
  const own = getResidentVmids(home, context);
  if (!guests.some((other) => other.node === home && needsEvacuation(other) && !own.has(other.vmid))) return [];
  const options = {
    olderTargets: 'allow',
    haMaintenance: 'allow',
    reservedBytes: getMemoryReservedForMoves(getActiveMoves(context), snapshot),
  } as const;
  return listMigrationTargets(guest, snapshot, context.runtime.config, options).find((place) => place.node === home)?.obstacles ?? [];
}

/** Guests that ran there when the run was planned, and others that were sent away from there, unless they belong elsewhere. */
function getResidentVmids(node: string, context: RunContext): ReadonlySet<number> {
  const { plan, guests, loans } = context.state();
  const planned = plan?.tracks.find((track) => track.node === node)?.guests ?? [];
  const visits = (vmid: number): boolean => loans.some((loan) => 'vmid' in loan && loan.vmid === vmid && loan.home !== node);
  const sent = guests.filter(({ from, vmid }) => from === node && !visits(vmid));
  return new Set([...planned, ...sent].map(({ vmid }) => vmid));
}
