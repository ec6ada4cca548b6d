/** Guests that are on a node and must not be when it is empty, and in which order they go down and start again. */
import type { Config } from '../../../config/schema.ts';
import { getDependencyDepth, listRequiredStorages } from '../../../gates/dependencies.ts';
import { listRemoteConsumersToStop } from '../../../gates/storage-outage.ts';
import { type GuestFacts, guestTitle, needsPlace } from '../../../model/guest.ts';
import { valueOr } from '../../../model/reading.ts';
import { nodeOf, type Snapshot } from '../../../model/snapshot.ts';
import type { DrainStep } from '../../../model/step.ts';
import { isShutDown, mustLeave, wayFor } from '../../../model/way.ts';
import type { Context } from '../../../run/context.ts';
import { tripsOf } from '../../../run/state.ts';
import { isUp } from '../look/guest-now.ts';
import type { GuestsNow } from '../look/site-now.ts';
import { loanOf } from './errand.ts';
import { nextLeg } from './legs.ts';

/** Guests that must not be here after the step and still are, and guests elsewhere that are shut down with them because their disks are here. */
export function inTheWay(
  { node, sparesStopped }: DrainStep,
  { guests, snapshot }: GuestsNow,
  context: Context,
): Promise<readonly GuestFacts[]> {
  const { config } = context.site;
  // A guest that is said to be stopped is looked at too: it may have been started meanwhile.
  const isSpared = (guest: GuestFacts) => sparesStopped === true && isShutDown(wayFor(guest, snapshot, config));
  const here = guests.filter(
    (guest) => guest.node === node && (mustLeave(guest, snapshot, config) || !needsPlace(guest)) && !isSpared(guest),
  );
  const consumers = sparesStopped === true ? [] : listRemoteConsumersToStop(nodeOf(snapshot, node), snapshot, config);
  return reallyUp([...here, ...consumers], context);
}

/**
 * Which of these guests are really up. Their broadcast state is up to ten seconds old, so a guest that this run has shut down is asked itself, and
 * so is one that was sent somewhere and is said to be stopped: it may have been started again by hand.
 * @param guests all of a node, also those that are said to be stopped
 */
export async function reallyUp(guests: readonly GuestFacts[], context: Context): Promise<readonly GuestFacts[]> {
  const up: GuestFacts[] = [];
  for (const guest of guests.filter(({ template }) => !template)) {
    const last = tripsOf(context.state(), guest.vmid).at(-1);
    const switched = last !== undefined && ['shutdown', 'halt', 'offline-migration', 'start'].includes(last.how);
    const doubtful = last !== undefined && (switched || !needsPlace(guest));
    if (doubtful ? await isUp(guest, context) : needsPlace(guest)) up.push(guest);
  }
  return up;
}

/** Guests that were shut down for a move and do not run again yet. */
export async function halted(guests: readonly GuestFacts[], context: Context) {
  const sent = new Set(context.state().guests.map(({ vmid }) => vmid));
  const found: { readonly guest: GuestFacts; readonly leg: 'move' | 'start' }[] = [];
  for (const guest of guests.filter(({ vmid }) => sent.has(vmid))) {
    const leg = await nextLeg(guest, context);
    if (leg !== undefined) found.push({ guest, leg });
  }
  return found;
}

/** Guests that stay and stop when their node goes down, and are not noted yet. */
export function goingDown(node: string, { guests, snapshot }: GuestsNow, context: Context): readonly GuestFacts[] {
  return guests.filter(
    (guest) =>
      guest.node === node &&
      needsPlace(guest) &&
      wayFor(guest, snapshot, context.site.config) === 'leave' &&
      loanOf(guest.vmid, context) === undefined,
  );
}

/** Noted until it runs again. */
export async function leaveThere(node: string, site: GuestsNow, context: Context): Promise<void> {
  for (const guest of goingDown(node, site, context)) {
    const loan = { kind: 'guest-left', vmid: guest.vmid, guest: guest.kind, title: guestTitle(guest), home: node } as const;
    await context.record({ type: 'loan.taken', loan });
  }
}

export function leftText(node: string, left: readonly GuestFacts[]): string {
  return left.length === 0
    ? `the last guests are leaving ${node}`
    : `still on ${node}: ${left.map((guest) => (guest.lock === undefined ? guestTitle(guest) : `${guestTitle(guest)}, locked (${guest.lock})`)).join(', ')}`;
}

/**
 * A guest that moves need not wait; one that is shut down waits for all that move, and for those that start after it, since it may provide what
 * they need.
 * @param left all that still run on the node, those under way included
 */
export function mayGo(guest: GuestFacts, left: readonly GuestFacts[], snapshot: Snapshot, config: Config): boolean {
  if (wayFor(guest, snapshot, config) !== 'shutdown') return true;
  return left.every((other) => {
    if (other.vmid === guest.vmid) return true;
    const way = wayFor(other, snapshot, config);
    return way === 'leave' || (way === 'shutdown' && !startsBefore(guest, other, left, snapshot));
  });
}

/** @param others that are to be started too, or are being started */
export function mayStart(guest: GuestFacts, others: readonly GuestFacts[], snapshot: Snapshot): boolean {
  return others.every((other) => !startsBefore(other, guest, others, snapshot));
}

/** A guest that serves storage starts before its consumers, whatever their `startup` order says. */
function startsBefore(first: GuestFacts, second: GuestFacts, all: readonly GuestFacts[], snapshot: Snapshot): boolean {
  const deeperBy = getDependencyDepth(second, all, snapshot) - getDependencyDepth(first, all, snapshot);
  return deeperBy === 0 ? orderOf(first) < orderOf(second) : deeperBy > 0;
}

/** Whether the guest needs a shared storage that no node sees, as is the case until its server has booted. */
export function lacksSharedStorage(guest: GuestFacts, { storages }: Snapshot): boolean {
  return listRequiredStorages(guest).some((storage) => {
    const rows = valueOr(storages, []).filter((row) => row.storage === storage);
    return rows.length > 0 && rows.every(({ shared, available }) => shared && !available);
  });
}

/** Unknown counts as none. */
function orderOf({ config }: GuestFacts): number {
  return (config.known ? config.value.startOrder : undefined) ?? Number.POSITIVE_INFINITY;
}
