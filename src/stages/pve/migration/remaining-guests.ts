/** Finds the guests that still have to leave a node, and decides the order in which guests stop and start. */
import type { Config } from '../../../config/schema.ts';
import { getStorageDependencyDepth, listRequiredStorages } from '../../../gates/dependencies.ts';
import { listGuestsToStopForStorageOutage } from '../../../gates/storage-outage.ts';
import { type GuestFacts, formatGuestTitle, mayGuestBeRunning } from '../../../model/guests/guest.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { DrainStep } from '../../../model/plan/step.ts';
import { isShutdownMethod, mustEvacuateGuestBeforeReboot, chooseEvacuationMethod } from '../../../model/guests/evacuation-method.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { listMovesOfGuest } from '../../../engine/journal/run-state.ts';
import { isGuestUp } from '../discovery/live-guests.ts';
import type { ClusterWithGuests } from '../discovery/refresh.ts';
import { findGuestTemporaryChange } from './guest-operation.ts';
import { getNextOfflineMovePhase } from './offline-move-phases.ts';

/** Lists the running guests that must leave the node, and the guests on other nodes that must stop because this node serves their disks. */
export function listGuestsBlockingDrain(
  { node, sparesStopped }: DrainStep,
  { guests, snapshot: cluster }: ClusterWithGuests,
  context: RunContext,
): Promise<readonly GuestFacts[]> {
  const { config } = context.runtime;
  // Guests that are reported as stopped are checked too, because they may have been started since.
  const isSpared = (guest: GuestFacts) => sparesStopped === true && isShutdownMethod(chooseEvacuationMethod(guest, cluster, config));
  const here = guests.filter(
    (guest) =>
      guest.node === node && (mustEvacuateGuestBeforeReboot(guest, cluster, config) || !mayGuestBeRunning(guest)) && !isSpared(guest),
  );
  const consumers = sparesStopped === true ? [] : listGuestsToStopForStorageOutage(getNodeOrThrow(cluster, node), cluster, config);
  return filterRunningGuests([...here, ...consumers], context);
}

/**
 * Returns the guests that are really running.
 *
 * The cluster-wide status is up to ten seconds old, so a guest is queried directly on its node in two cases:
 * - This run has stopped or started the guest.
 * - This run has moved the guest and it is reported as stopped, because someone may have started it by hand.
 *
 * @param guests The candidates, including those that are reported as stopped.
 */
export async function filterRunningGuests(guests: readonly GuestFacts[], context: RunContext): Promise<readonly GuestFacts[]> {
  const up: GuestFacts[] = [];
  for (const guest of guests.filter(({ template }) => !template)) {
    const last = listMovesOfGuest(context.state(), guest.vmid).at(-1);
    const wasPowerChanged = last !== undefined && ['shutdown', 'halt', 'offline-migration', 'start'].includes(last.how);
    const mayBeStale = last !== undefined && (wasPowerChanged || !mayGuestBeRunning(guest));
    if (mayBeStale ? await isGuestUp(guest, context) : mayGuestBeRunning(guest)) up.push(guest);
  }
  return up;
}

/** Lists the guests that were shut down for a move and are not running again yet, each with its next phase. */
export async function listGuestsStoppedMidMove(guests: readonly GuestFacts[], context: RunContext) {
  const sent = new Set(context.state().guests.map(({ vmid }) => vmid));
  const found: { readonly guest: GuestFacts; readonly phase: 'move' | 'start' }[] = [];
  for (const guest of guests.filter(({ vmid }) => sent.has(vmid))) {
    const phase = await getNextOfflineMovePhase(guest, context);
    if (phase !== undefined) found.push({ guest, phase });
  }
  return found;
}

/**
 * Lists the running guests that will stop when the node reboots because their policy is `leave`. Guests that are already recorded in the
 * journal are omitted.
 */
export function listGuestsStoppedByNodeReboot(
  node: string,
  { guests, snapshot: cluster }: ClusterWithGuests,
  context: RunContext,
): readonly GuestFacts[] {
  return guests.filter(
    (guest) =>
      guest.node === node &&
      mayGuestBeRunning(guest) &&
      chooseEvacuationMethod(guest, cluster, context.runtime.config) === 'leave' &&
      findGuestTemporaryChange(guest.vmid, context) === undefined,
  );
}

/** Records in the journal which guests will stop when the node reboots, so that the run can make sure that they start again afterwards. */
export async function recordGuestsStoppedByNodeReboot(node: string, observed: ClusterWithGuests, context: RunContext): Promise<void> {
  for (const guest of listGuestsStoppedByNodeReboot(node, observed, context)) {
    const change = { kind: 'guest-left', vmid: guest.vmid, guest: guest.kind, title: formatGuestTitle(guest), home: node } as const;
    await context.record({ type: 'loan.taken', loan: change });
  }
}

export function formatRemainingGuests(node: string, remaining: readonly GuestFacts[]): string {
  return remaining.length === 0
    ? `waiting for the last guests to migrate off ${node}`
    : `still on ${node}: ${remaining.map((guest) => (guest.lock === undefined ? formatGuestTitle(guest) : `${formatGuestTitle(guest)}, locked (${guest.lock})`)).join(', ')}`;
}

/**
 * Returns whether the guest may be evacuated now. A migration can start at any time. A shutdown waits until all migrations are done and all
 * guests with a later start order have stopped, because those guests may depend on this one.
 *
 * @param remaining All guests that still run on the node, including those that are being moved.
 */
export function isGuestReadyToEvacuate(
  guest: GuestFacts,
  remaining: readonly GuestFacts[],
  cluster: ClusterState,
  config: Config,
): boolean {
  if (chooseEvacuationMethod(guest, cluster, config) !== 'shutdown') return true;
  return remaining.every((other) => {
    if (other.vmid === guest.vmid) return true;
    const method = chooseEvacuationMethod(other, cluster, config);
    return method === 'leave' || (method === 'shutdown' && !startsBefore(guest, other, remaining, cluster));
  });
}

/**
 * Returns whether no other guest has to start before this one.
 *
 * @param others The guests that are waiting to start or are starting.
 */
export function isGuestNextInStartOrder(guest: GuestFacts, others: readonly GuestFacts[], cluster: ClusterState): boolean {
  return others.every((other) => !startsBefore(other, guest, others, cluster));
}

/**
 * Returns whether `first` must start before `second`. A guest that serves storage starts before the guests that use it, regardless of their
 * `startup` order.
 */
function startsBefore(first: GuestFacts, second: GuestFacts, all: readonly GuestFacts[], cluster: ClusterState): boolean {
  const deeperBy = getStorageDependencyDepth(second, all, cluster) - getStorageDependencyDepth(first, all, cluster);
  return deeperBy === 0 ? getStartOrder(first) < getStartOrder(second) : deeperBy > 0;
}

/** Returns whether the guest needs a shared storage that no node can reach, as happens until the storage server has booted. */
export function needsUnavailableSharedStorage(guest: GuestFacts, { storages }: ClusterState): boolean {
  return listRequiredStorages(guest).some((storage) => {
    const rows = valueOrDefault(storages, []).filter((row) => row.storage === storage);
    return rows.length > 0 && rows.every(({ shared, available }) => shared && !available);
  });
}

/** A guest with no start order, or with an unreadable configuration, starts last. */
function getStartOrder({ config }: GuestFacts): number {
  return (config.known ? config.value.startOrder : undefined) ?? Number.POSITIVE_INFINITY;
}
