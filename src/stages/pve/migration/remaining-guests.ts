/** Guests that are on a node and must not be when it is empty, and in which order they go down and start again. */
import type { Config } from '../../../config/schema.ts';
import { getDependencyDepth, listRequiredStorages } from '../../../gates/dependencies.ts';
import { listRemoteConsumersToStop } from '../../../gates/storage-outage.ts';
import { type GuestFacts, formatGuestTitle, needsEvacuation } from '../../../model/guests/guest.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { DrainStep } from '../../../model/plan/step.ts';
import { isShutdownMethod, mustLeaveBeforeReboot, chooseEvacuationMethod } from '../../../model/guests/evacuation-method.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { listMovesOfGuest } from '../../../engine/journal/run-state.ts';
import { isGuestUp } from '../discovery/live-guests.ts';
import type { ClusterWithGuests } from '../discovery/refresh.ts';
import { findGuestTemporaryChange } from './guest-operation.ts';
import { getNextOfflineMovePhase } from './offline-move-phases.ts';

/** Guests that must not be here after the step and still are, and guests elsewhere that are shut down with them because their disks are here. */
export function listGuestsBlockingDrain(
  { node, sparesStopped }: DrainStep,
  { guests, snapshot }: ClusterWithGuests,
  context: RunContext,
): Promise<readonly GuestFacts[]> {
  const { config } = context.runtime;
  // A guest that is said to be stopped is looked at too: it may have been started meanwhile.
  const isSpared = (guest: GuestFacts) => sparesStopped === true && isShutdownMethod(chooseEvacuationMethod(guest, snapshot, config));
  const here = guests.filter(
    (guest) => guest.node === node && (mustLeaveBeforeReboot(guest, snapshot, config) || !needsEvacuation(guest)) && !isSpared(guest),
  );
  const consumers = sparesStopped === true ? [] : listRemoteConsumersToStop(getNodeOrThrow(snapshot, node), snapshot, config);
  return filterRunningGuests([...here, ...consumers], context);
}

/**
 * Which of these guests are really up. Their broadcast state is up to ten seconds old, so a guest that this run has shut down is asked itself, and
 * so is one that was sent somewhere and is said to be stopped: it may have been started again by hand.
 * @param guests all of a node, also those that are said to be stopped
 */
export async function filterRunningGuests(guests: readonly GuestFacts[], context: RunContext): Promise<readonly GuestFacts[]> {
  const up: GuestFacts[] = [];
  for (const guest of guests.filter(({ template }) => !template)) {
    const last = listMovesOfGuest(context.state(), guest.vmid).at(-1);
    const switched = last !== undefined && ['shutdown', 'halt', 'offline-migration', 'start'].includes(last.how);
    const doubtful = last !== undefined && (switched || !needsEvacuation(guest));
    if (doubtful ? await isGuestUp(guest, context) : needsEvacuation(guest)) up.push(guest);
  }
  return up;
}

/** Guests that were shut down for a move and do not run again yet. */
export async function listGuestsStoppedMidMove(guests: readonly GuestFacts[], context: RunContext) {
  const sent = new Set(context.state().guests.map(({ vmid }) => vmid));
  const found: { readonly guest: GuestFacts; readonly leg: 'move' | 'start' }[] = [];
  for (const guest of guests.filter(({ vmid }) => sent.has(vmid))) {
    const leg = await getNextOfflineMovePhase(guest, context);
    if (leg !== undefined) found.push({ guest, leg });
  }
  return found;
}

/** Guests that stay and stop when their node goes down, and are not noted yet. */
export function listGuestsStoppingWithNode(
  node: string,
  { guests, snapshot }: ClusterWithGuests,
  context: RunContext,
): readonly GuestFacts[] {
  return guests.filter(
    (guest) =>
      guest.node === node &&
      needsEvacuation(guest) &&
      chooseEvacuationMethod(guest, snapshot, context.runtime.config) === 'leave' &&
      findGuestTemporaryChange(guest.vmid, context) === undefined,
  );
}

/** Noted until it runs again. */
export async function recordGuestsStoppingWithNode(node: string, site: ClusterWithGuests, context: RunContext): Promise<void> {
  for (const guest of listGuestsStoppingWithNode(node, site, context)) {
    const loan = { kind: 'guest-left', vmid: guest.vmid, guest: guest.kind, title: formatGuestTitle(guest), home: node } as const;
    await context.record({ type: 'loan.taken', loan });
  }
}

export function formatRemainingGuests(node: string, left: readonly GuestFacts[]): string {
  return left.length === 0
    ? `the last guests are leaving ${node}`
    : `still on ${node}: ${left.map((guest) => (guest.lock === undefined ? formatGuestTitle(guest) : `${formatGuestTitle(guest)}, locked (${guest.lock})`)).join(', ')}`;
}

/**
 * A guest that moves need not wait; one that is shut down waits for all that move, and for those that start after it, since it may provide what
 * they need.
 * @param left all that still run on the node, those under way included
 */
export function mayEvacuateGuestYet(guest: GuestFacts, left: readonly GuestFacts[], snapshot: ClusterState, config: Config): boolean {
  if (chooseEvacuationMethod(guest, snapshot, config) !== 'shutdown') return true;
  return left.every((other) => {
    if (other.vmid === guest.vmid) return true;
    const way = chooseEvacuationMethod(other, snapshot, config);
    return way === 'leave' || (way === 'shutdown' && !startsBefore(guest, other, left, snapshot));
  });
}

/** @param others that are to be started too, or are being started */
export function mayStartGuestYet(guest: GuestFacts, others: readonly GuestFacts[], snapshot: ClusterState): boolean {
  return others.every((other) => !startsBefore(other, guest, others, snapshot));
}

/** A guest that serves storage starts before its consumers, whatever their `startup` order says. */
function startsBefore(first: GuestFacts, second: GuestFacts, all: readonly GuestFacts[], snapshot: ClusterState): boolean {
  const deeperBy = getDependencyDepth(second, all, snapshot) - getDependencyDepth(first, all, snapshot);
  return deeperBy === 0 ? getStartOrder(first) < getStartOrder(second) : deeperBy > 0;
}

/** Whether the guest needs a shared storage that no node sees, as is the case until its server has booted. */
export function lacksSharedStorage(guest: GuestFacts, { storages }: ClusterState): boolean {
  return listRequiredStorages(guest).some((storage) => {
    const rows = valueOrDefault(storages, []).filter((row) => row.storage === storage);
    return rows.length > 0 && rows.every(({ shared, available }) => shared && !available);
  });
}

/** Unknown counts as none. */
function getStartOrder({ config }: GuestFacts): number {
  return (config.known ? config.value.startOrder : undefined) ?? Number.POSITIVE_INFINITY;
}
