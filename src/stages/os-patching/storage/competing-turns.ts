/**
 * Lets a guest's turn wait while the turns in progress may still need the room in its pool. Waiting only costs time, so every doubt leads
 * to it: a turn counts with its whole estimate until it ends, and all local storages of a node count as one pool, as they often are.
 */
import { getStepStatus, isUpgradeStep } from '../../../engine/turns/turn-progress.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { assessPoolSpace } from '../../../gates/storage/pool-space.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { MachinePlan } from '../../../model/plan/plan.ts';
import { takesSnapshot } from '../../../model/plan/protection.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { mib } from '../../../model/text/format.ts';
import { getRemainingTurn, readPoolSpace, writesToPool } from './pool-check.ts';
import { findGuest, listGuestStorages, readCurrentCluster, type GuestStorage } from './read-pools.ts';
import { readSnapshotNeeds } from './snapshot-space.ts';
import { ampleBytes, findPlannedUpgrade, readUpgradeWriteBytes, hasUnpredictableWrites } from './upgrade-writes.ts';

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    writeBytesByGuest?: Map<string, number>;
  }
}

interface GuestTurn {
  readonly plan: MachinePlan;
  readonly guest: GuestFacts;
}

/** @throws UnreadableStateError */
export async function mustWaitForPoolSpace(next: MachinePlan, running: readonly MachinePlan[], context: RunContext): Promise<boolean> {
  const { config, ports } = context.runtime;
  const reserveBytes = config.limits.pool_free_mib * mib;
  const writers = running.filter(writesToGuestPool);
  if (reserveBytes === 0 || writers.length === 0 || !writesToGuestPool(next) || hasUpgradeBegun(next, context)) return false;
  const cluster = await readCurrentCluster(context);
  const [own] = toGuestTurns([next], cluster);
  if (own === undefined) return false;
  const rivals = toGuestTurns(writers, cluster).filter(({ guest }) => maySharePool(own.guest, guest, cluster, context));
  if (rivals.length === 0) return false;
  const turns = [own, ...rivals];
  const rivalSnapshotBytes = await sum(rivals.map((rival) => readSnapshotBytes(rival, cluster, context)));
  const mostBytes = rivalSnapshotBytes + turns.length * ampleBytes;
  const pools = await readPoolSpace(
    own.guest,
    takesSnapshot(getRemainingTurn(next, context)),
    reserveBytes + mostBytes,
    cluster,
    ports.shell,
  );
  const withRivals = pools.map((pool) =>
    pool.snapshotBytes === undefined ? pool : { ...pool, snapshotBytes: pool.snapshotBytes + rivalSnapshotBytes },
  );
  if (assessPoolSpace(withRivals, reserveBytes, mostBytes).kind === 'enough') return false;
  const writeBytes = await sum(turns.map((turn) => estimateWriteBytes(turn, cluster, context)));
  return assessPoolSpace(withRivals, reserveBytes, rivalSnapshotBytes + writeBytes).kind !== 'enough';
}

function writesToGuestPool({ steps }: MachinePlan): boolean {
  return steps.some((step) => step.guest !== undefined && writesToPool(step));
}

function hasUpgradeBegun({ steps }: MachinePlan, context: RunContext): boolean {
  return steps.some((step) => isUpgradeStep(step) && getStepStatus(step, context.state()) !== 'waiting');
}

function toGuestTurns(plans: readonly MachinePlan[], cluster: ClusterState): readonly GuestTurn[] {
  return plans.flatMap((plan) => {
    const guest = findGuest(cluster, plan.steps[0]?.guest?.vmid);
    return guest === undefined ? [] : { plan, guest };
  });
}

function maySharePool(a: GuestFacts, b: GuestFacts, cluster: ClusterState, { runtime }: RunContext): boolean {
  const listPlaces = (guest: GuestFacts): readonly string[] =>
    listGuestStorages(guest, cluster, runtime.ports.shell).map(({ node, row }) => (row?.shared === true ? '' : node));
  return listPlaces(a).some((place) => listPlaces(b).includes(place));
}

async function sum(amounts: readonly Promise<number>[]): Promise<number> {
  return (await Promise.all(amounts)).reduce((total, bytes) => total + bytes, 0);
}

/** Returns the space that the guest's snapshot is still going to take at once. */
async function readSnapshotBytes({ plan, guest }: GuestTurn, cluster: ClusterState, context: RunContext): Promise<number> {
  if (!takesSnapshot(getRemainingTurn(plan, context))) return 0;
  const readBytes = async (storage: GuestStorage): Promise<number> => {
    const needs = await readSnapshotNeeds(guest, storage, Number.POSITIVE_INFINITY);
    return needs?.snapshotBytes ?? needs?.usedReservationBytes ?? 0;
  };
  return sum(listGuestStorages(guest, cluster, context.runtime.ports.shell).map(readBytes));
}

/** A turn counts as the largest possible one if its writes cannot be predicted, or if its upgrade began before it was estimated. */
async function estimateWriteBytes({ plan, guest }: GuestTurn, cluster: ClusterState, context: RunContext): Promise<number> {
  const estimates = (context.perRun.writeBytesByGuest ??= new Map<string, number>());
  const known = estimates.get(plan.machine);
  if (known !== undefined) return known;
  if (hasUpgradeBegun(plan, context) || plan.steps.some(hasUnpredictableWrites)) return ampleBytes;
  const bytes = valueOrDefault(await readUpgradeWriteBytes(findPlannedUpgrade(plan), guest, cluster, context.runtime), ampleBytes);
  if (hasUpgradeBegun(plan, context)) return ampleBytes;
  estimates.set(plan.machine, bytes);
  return bytes;
}
