/** Sends guests off a node: chooses where each goes on fresh facts, and notes its home before it leaves. */
import { isFull } from '../moves/at-once.ts';
import { identifyGuest, listStorageConsumers } from '../../../gates/dependencies.ts';
import { guestTitle, neededBytes, type GuestFacts } from '../../../model/guest.ts';
import { Pause } from '../../../model/pause.ts';
import { chooseTarget, whereCanGo, type Choice } from '../moves/places.ts';
import { valueOr } from '../../../model/reading.ts';
import type { Snapshot } from '../../../model/snapshot.ts';
import type { DrainStep } from '../../../model/step.ts';
import type { GuestsNow } from '../look/site-now.ts';
import { givesRoom, goesAway, startsAnew, wayFor } from '../../../model/way.ts';
import type { Context } from '../../../run/context.ts';
import { toDisruptionPause } from '../../../run/disruption-gate.ts';
import { tripsOf, type GuestTrip } from '../../../run/state.ts';
import { assessGuestRestart } from '../look/dependencies.ts';
import { isHinderedFor, mayBeAsked, noteRefusal, type Moving } from './mover.ts';
import { saidAgainst, type SecondOpinions } from './objections.ts';
import { beginErrand, loanOf, noteStopped, underWay } from './errand.ts';
import { firstErrand, openWayBack, cameBackFrom } from './legs.ts';
import { copying, managersBytes, promised, together, type Bytes, plannedTarget, toMakeRoom } from './room.ts';

export interface Leaving extends Moving<DrainStep> {
  /** Guests that were asked to shut down often enough and may do so yet: until when that is waited for, and why the run pauses then. */
  readonly goingDown: Map<number, { readonly trip: GuestTrip; readonly untilMs: number; readonly pause: Pause }>;
  /** What Proxmox VE itself has against moving them. */
  readonly opinions: SecondOpinions;
  /** Guests of other nodes that were to make room and cannot. */
  readonly unwilling: Set<number>;
  /** Work that would be cut off if a guest went down, in words: the guest waits until it has ended. */
  readonly needed: Map<number, string>;
}

/** A reason against every node may pass by itself: a reading that failed, metrics that are behind, a node just back. */
const placePatienceMs = 60_000;

/** The next leg of a guest that is down: to another node, or, where there is none, a start where it is. A guest that does not start there goes back. */
export async function goOn(guest: GuestFacts, leg: 'move' | 'start', snapshot: Snapshot, leaving: Leaving): Promise<void> {
  const { context } = leaving;
  if (guest.lock !== undefined) return;
  const { vmid, kind, node } = guest;
  if (loanOf(vmid, context) === undefined) await noteStopped({ vmid, kind, title: guestTitle(guest) }, node, context);
  const last = tripsOf(context.state(), vmid).at(-1);
  const back = openWayBack(vmid, node, snapshot, context);
  if (back !== undefined) return beginErrand(guest, 'offline-migration', back, context);
  // It is down already, so another node is tried before it is started where it was.
  const again =
    last?.how === 'offline-migration' &&
    last.end === 'stayed' &&
    (leaving.failed.get(vmid)?.length ?? 0) < context.site.config.attempts.guest;
  if (leg === 'start' && !again) return beginErrand(guest, 'start', node, context);
  const choice = chooseFor(guest, [], snapshot, leaving);
  if ('node' in choice) return beginErrand(guest, 'offline-migration', choice.node, context);
  noteRefusal(vmid, { to: 'another node', why: choice.refused.join('; ') }, leaving);
  return beginErrand(guest, 'start', node, context);
}

function isCrowded(node: string, snapshot: Snapshot, context: Context): boolean {
  return isFull(node, underWay(context), snapshot, context.site.config.limits);
}

/** @returns whether it was sent off; else it waits for a place, or for others that move to the same node */
export async function sendAway(guest: GuestFacts, waiting: readonly GuestFacts[], snapshot: Snapshot, leaving: Leaving): Promise<boolean> {
  const { context } = leaving;
  const { config } = context.site;
  const title = guestTitle(guest);
  const way = wayFor(guest, snapshot, config);
  if (way === 'block')
    throw new Pause('drain.refused', {
      what: `${title} keeps ${guest.node} up`,
      seen: 'its policy is block',
      next: `move ${title} by hand or change its policy, then: proxroll resume`,
    });
  if (await isNeeded(guest, snapshot, leaving)) return false;
  if (way === 'shutdown') {
    await noteAsked(guest, guest.node, context, guest.node === leaving.step.node ? undefined : leaving.step.node);
    await beginErrand(guest, 'shutdown', guest.node, context);
    return true;
  }
  const against = await saidAgainst(guest, snapshot, leaving.opinions);
  if (against === 'not-now') return false;
  const soon = { memory: managersBytes(guest.node, snapshot, context), disks: copying(underWay(context), snapshot) };
  const choice = chooseFor(guest, waiting, snapshot, leaving, against, soon);
  if ('refused' in choice) {
    // It would fit if others were not on their way there: what they really take is seen when they have arrived.
    if ('node' in chooseFor(guest, waiting, snapshot, leaving, against)) return false;
    if (!isHinderedFor(guest.vmid, placePatienceMs, leaving)) return false;
    throw new Pause('drain.no-target', {
      what: `${title} stays on ${guest.node}: no other node can take it`,
      seen: choice.refused.join('; '),
      next: `make room, or let it be stopped (guests.by_vmid.${guest.vmid}: shutdown), then: proxroll resume`,
    });
  }
  leaving.hindered.delete(guest.vmid);
  if (isCrowded(choice.node, snapshot, context)) return false;
  const errand = firstErrand(way, guest);
  if (errand === 'halt') {
    await noteAsked(guest, homeOf(guest, context), context);
    await beginErrand(guest, errand, guest.node, context);
    return true;
  }
  await noteMoved(guest, choice.node, context);
  await beginErrand(guest, errand, choice.node, context);
  return true;
}

/**
 * Whether work would be cut off if it went down now: then it waits.
 *
 * @throws Pause if waiting does not help
 */
async function isNeeded(guest: GuestFacts, snapshot: Snapshot, { needed, context }: Leaving): Promise<boolean> {
  const verdict = await assessGuestRestart(guest, snapshot, context);
  if (verdict.kind === 'refuse') throw toDisruptionPause({ node: guestTitle(guest) }, verdict);
  if (verdict.kind === 'proceed') needed.delete(guest.vmid);
  else needed.set(guest.vmid, `${guestTitle(guest)}: ${verdict.why}`);
  return verdict.kind === 'wait';
}

/** A guest that was shut down to run elsewhere and did not start there is not interrupted again before a person has looked at it. @throws Pause */
export function demandStartsElsewhere(guest: GuestFacts, { failed, context }: Leaving): void {
  const { guests, paused } = context.state();
  const trips = tripsOf({ guests }, guest.vmid);
  const on = cameBackFrom(trips);
  if (on === undefined || (trips.at(-1)?.startedAtMs ?? 0) < (paused?.atMs ?? 0)) return;
  const why = (failed.get(guest.vmid) ?? []).filter(({ to }) => to === on).at(-1)?.why;
  throw new Pause('drain.refused', {
    what: `${guestTitle(guest)} stays on ${guest.node}: it was moved to ${on}, does not start there, and runs on ${guest.node} again`,
    seen: `${on}: ${why ?? 'its task list says why'}`,
    next: `fix that, or let it be stopped (guests.by_vmid.${guest.vmid}: shutdown), then: proxroll resume`,
  });
}

/** It stays noted when the guest does not go down in time: an order to shut down cannot be taken back. */
async function noteAsked(guest: GuestFacts, home: string, context: Context, sake?: string): Promise<void> {
  const before = loanOf(guest.vmid, context);
  if ((before?.kind === 'guest-stopped' || before?.kind === 'ha-stopped') && before.home === home) return;
  await noteStopped({ vmid: guest.vmid, kind: guest.kind, title: guestTitle(guest) }, home, context, sake);
}

function chooseFor(
  guest: GuestFacts,
  waiting: readonly GuestFacts[],
  snapshot: Snapshot,
  { failed, context }: Leaving,
  against: Readonly<Record<string, readonly string[]>> = {},
  soon: { readonly memory: Bytes; readonly disks: Bytes } = { memory: {}, disks: {} },
): Choice {
  const { config } = context.site;
  const planned = plannedTarget(guest, guest.node, context.state());
  const options = {
    against,
    reservedBytes: together(promised(underWay(context), snapshot), soon.memory),
    copying: soon.disks,
    alsoLeaving: waiting.filter((other) => other.vmid !== guest.vmid && goesAway(wayFor(other, snapshot, config))),
    olderTargets: 'allow' as const,
    ...(planned === undefined ? {} : { planned }),
  };
  // A node that it could not move to is tried again only when there is no other.
  const elsewhere = chooseTarget(guest, snapshot, config, {
    ...options,
    exclude: (failed.get(guest.vmid) ?? []).map((attempt) => attempt.to),
  });
  return 'refused' in elsewhere ? chooseTarget(guest, snapshot, config, options) : elsewhere;
}

/** A guest that did not get home from an earlier node's turn keeps that home. */
function homeOf(guest: GuestFacts, context: Context): string {
  const before = loanOf(guest.vmid, context);
  return before?.kind === 'guest-moved' ? before.home : guest.node;
}

/** Guests of other nodes that make room as the plan wants it, and can go there now. */
export function giversNow(
  { guests, snapshot }: GuestsNow,
  open: readonly GuestTrip[],
  { step, failed, unwilling, context }: Leaving,
): readonly { readonly guest: GuestFacts; readonly to: string }[] {
  const { config } = context.site;
  const options = { reservedBytes: promised(underWay(context), snapshot), olderTargets: 'allow' as const, haMaintenance: 'allow' as const };
  return toMakeRoom(step.node, guests, context.state(), failed).flatMap(({ guest, move }) => {
    const way = wayFor(guest, snapshot, config);
    if (unwilling.has(guest.vmid) || open.some((trip) => trip.vmid === guest.vmid) || !givesRoom(way)) return [];
    if (startsAnew(way, guest.kind) && listStorageConsumers(identifyGuest(guest), snapshot).length > 0) return [];
    const place = whereCanGo(guest, snapshot, config, options).find((candidate) => candidate.node === move.to);
    return place !== undefined && place.obstacles.length === 0 ? [{ guest, to: move.to }] : [];
  });
}

/** @returns whether it was sent off */
export async function makeRoom(guest: GuestFacts, to: string, snapshot: Snapshot, leaving: Leaving): Promise<boolean> {
  const { context } = leaving;
  if (!mayBeAsked(guest, leaving) || isCrowded(to, snapshot, context)) return false;
  if (await isNeeded(guest, snapshot, leaving)) return false;
  const against = await saidAgainst(guest, snapshot, leaving.opinions);
  if (against === 'not-now') return false;
  if (against[to] !== undefined) {
    // Whether the others find room without it is seen when they leave.
    leaving.unwilling.add(guest.vmid);
    return false;
  }
  await noteMoved(guest, to, context, { sake: leaving.step.node });
  await beginErrand(guest, guest.kind === 'qemu' ? 'live-migration' : 'restart-migration', to, context);
  return true;
}

async function noteMoved(guest: GuestFacts, to: string, context: Context, more: { readonly sake?: string } = {}): Promise<void> {
  if (!context.site.config.return_guests) return;
  const { vmid, kind } = guest;
  const loan = { kind: 'guest-moved', vmid, guest: kind, title: guestTitle(guest), home: homeOf(guest, context), to, ...more } as const;
  await context.record({ type: 'loan.taken', loan });
}

export function biggestFirst(guests: readonly GuestFacts[]): readonly GuestFacts[] {
  const bytes = (guest: GuestFacts) => valueOr(neededBytes(guest), Infinity);
  return [...guests].sort((a, b) => bytes(b) - bytes(a) || a.vmid - b.vmid);
}
