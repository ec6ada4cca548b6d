/** Brings guests home: those that were moved away come back, those that were stopped start again. A guest that cannot is named, and stays where it is. */
import { isFull, mayLeave, type UnderWay } from '../moves/at-once.ts';
import { guestTitle, type GuestFacts } from '../../../model/guest.ts';
import type { GuestLoan } from '../../../model/loan.ts';
import { Pause, type PauseReason } from '../../../model/pause.ts';
import { obstacles, travel } from '../moves/places.ts';
import { nodeOf, type Snapshot } from '../../../model/snapshot.ts';
import { stepId, type ReturnStep } from '../../../model/step.ts';
import type { Context, Handler, Satisfaction } from '../../../run/context.ts';
import { minutesMs } from '../../../run/step-limits.ts';
import {
  areIdle,
  beginMoving,
  isHinderedFor,
  mayBeAsked,
  moveGuests,
  noteRefusal,
  pollMs,
  seenAtEnd,
  type Purpose,
  type Round,
  type Sent,
  type Stayed,
  type Moving,
} from '../guests/mover.ts';
import { tripsOf, type GuestTrip } from '../../../run/state.ts';
import { goesAway } from '../../../model/way.ts';
import { assessGuestRestart } from '../look/dependencies.ts';
import { settling, unsettledAfter, type Settling, type Unsettled } from '../look/ha-settled.ts';
import { afterRefusal, demandStarts } from '../guests/after-failed-errand.ts';
import { isUp } from '../look/guest-now.ts';
import { askAheadFor } from './drain.ts';
import {
  askedInVainAtMs,
  goesDownSince,
  hasRestarted,
  isTold,
  loansOf,
  nodeWentDown,
  noteStoppedByHand,
  settledText,
  tellStranded,
  wasAsked,
  wasStoppedInVain,
} from '../guests/return-loans.ts';
import { siteNow } from '../look/site-now.ts';
import { beginErrand, loanOf, longShutdownMs, underWay } from '../guests/errand.ts';
import { askHome, askState, noteForgotten } from '../guests/ha-home.ts';
import { notStartedYet, placesOfServices, servicesBefore } from '../guests/ha-off.ts';
import { firstErrand, nextLeg, openWayBack } from '../guests/legs.ts';
import { lacksSharedStorage, mayStart } from '../guests/on-node.ts';
import { lackOfRoom } from '../guests/room.ts';

/** A node that has just come back may still be in maintenance or silent for a moment. */
const patienceMs = 5 * 60_000;
/** Everything is looked at again this often while something hinders a guest. */
const lookAgainMs = 30_000;
/** When an errand that failed is tried again, unless that is at once; see `after-failed-errand.ts`. */
const askAgainMs = 60_000;
/** A stopped guest waits this long for the server of its disks. Then its start is attempted, so that Proxmox VE reports the reason. */
const storageTimeoutMs = 5 * 60_000;

interface Homeward extends Moving<ReturnStep> {
  /** Why guests stay where they are. */
  readonly stranded: Map<number, string>;
  /** Why guests that were shut down on their way could not be moved: they are started where they are and stay there. */
  readonly refused: Map<number, string>;
  /** When the HA manager was last asked to bring a guest home. */
  readonly asked: Map<number, number>;
  /** Why guests do not start at home: they go back to where they ran. */
  readonly rejected: Map<number, string>;
  /** Guests that were away at the last look. */
  away: readonly Away[];
  siteSeenAtMs: number;
  settling: Settling;
}

interface Away {
  readonly guest: GuestFacts;
  readonly loan: GuestLoan;
  /** It was asked to shut down and still runs: it is started once it is down. */
  readonly mayGoDown?: true;
}

export const returnGuests: Handler<ReturnStep> = {
  run: async (step, _remembered, context) => {
    const { clock } = context.site.ports;
    seenAtEnd(context).delete(step.id);
    const until = clock.elapsed() + minutesMs(context.site.config.deadlines.drain);
    // After a resume the last look at the site may be from before the node was back.
    if (!nodeOf(context.seen(), step.node).host.answered) await context.look();
    await noteStoppedByHand(step.node, context);
    const homeward: Homeward = {
      ...beginMoving(step, context),
      stranded: new Map(),
      refused: new Map(),
      asked: new Map(),
      rejected: new Map(),
      away: [],
      siteSeenAtMs: clock.elapsed(),
      settling: { sinceMs: clock.elapsed(), services: Number.POSITIVE_INFINITY },
    };
    const purpose: Purpose = {
      onSuccess: (trip) => {
        // The next node's turn begins with a look at everything; until old kernels are gone that would find dpkg at work.
        const isLast = [...underWay(context), ...loansOf(step, context)].every(({ vmid }) => vmid === trip.vmid);
        const isCleanedUp = context.state().steps.get(stepId(step.node, 'clean-up'))?.status !== 'in-flight';
        if (isLast && isCleanedUp && nextNode(step, context) !== undefined) context.lookAhead();
      },
      arrived: (trip, on) => hasArrived(trip, on, homeward),
      stayed: (trip, end) => hasStayed(trip, end, homeward),
      early: (open) => nothingLeft(open, homeward),
      send: (open) => send(open, homeward),
    };
    // A pause that is wished for waits: guests that are away come home first.
    const end = await moveGuests(homeward, purpose, until);
    for (const loan of loansOf(step, context)) {
      const why = homeward.stranded.get(loan.vmid) ?? (end.done ? 'it did not come home' : end.seen);
      await tellStranded(loan, why, homeward.away.find(({ guest }) => guest.vmid === loan.vmid)?.guest.lock, context);
    }
    await demandStarts(step, nextNode(step, context), homeward.stranded, context);
    if (end.done) return;
    // Another attempt would take all that time once more.
    const now = await homeNow(step, context);
    if (!now.yes) throw new Pause('return.deadline', lateReason(step, now.seen));
  },
  satisfied: (step, _remembered, context) => homeNow(step, context),
  pollMs,
  late: (step, seen) => ({ code: 'return.deadline', reason: lateReason(step, seen) }),
};

/** The journal tells which guests are under way, or away and not told yet; what HA does is asked. */
async function homeNow(step: ReturnStep, context: Context): Promise<Satisfaction> {
  const away = loansOf(step, context).filter((loan) => !isTold(loan, step, context));
  const open = [...underWay(context), ...away].map(({ title }) => title);
  if (open.length > 0) return { yes: false, seen: `not home yet: ${open.join(', ')}`, again: true };
  const settled = seenAtEnd(context).get(step.id);
  if (settled !== undefined) return settled;
  const { snapshot, guests } = await siteNow(context);
  const unsettled = unsettledAfter(step.node, snapshot);
  return unsettled === undefined
    ? { yes: true, ...placesOfServices(step.node, guests, context) }
    : { yes: false, seen: unsettled.seen, again: true };
}

function lateReason({ node }: ReturnStep, seen: string): PauseReason {
  return { what: `the guests of ${node} are not home yet`, seen, next: 'proxroll resume goes on; proxroll status lists who is away' };
}

function nothingLeft(open: readonly GuestTrip[], { step, pause, context }: Homeward): Round | undefined {
  const { ha } = context.seen();
  const isUnused = ha.known && ha.value.kind === 'unused' && servicesBefore(step.node, context).size === 0;
  if (open.length > 0 || loansOf(step, context).length > 0 || !isUnused) return undefined;
  if (pause !== undefined) throw pause;
  seenAtEnd(context).set(step.id, { yes: true });
  return { done: true };
}

async function send(open: readonly GuestTrip[], homeward: Homeward): Promise<{ readonly done: true } | Sent> {
  const { step, context } = homeward;
  const site = await siteNow(context);
  const { snapshot, guests } = site;
  const unsettled = unsettledAfter(step.node, snapshot);
  await noteForgotten(step.node, site, unsettled === undefined, context);
  const away = await stillAway(open, guests, homeward);
  const waiting = away.map(({ guest }) => guest);
  if (unsettled === undefined) seenAtEnd(context).set(step.id, { yes: true, ...placesOfServices(step.node, guests, context) });
  if (away.length === 0 && open.length === 0 && unsettled === undefined) {
    const isThere = nodeOf(snapshot, step.node).online;
    const seen = isThere ? await notStartedYet(step.node, site, context, 'back') : undefined;
    return seen === undefined ? { done: true } : { done: false, seen, waiting, toSend: true, hasRoom: true };
  }
  homeward.pause ??= whyUnsettled(unsettled, homeward);
  const last = homeward.pause === undefined ? away : await downOf(away, homeward);
  if (homeward.pause !== undefined && last.length === 0 && open.length === 0) throw homeward.pause;
  if (context.stop.aborted) return { done: false, seen: 'asked to stop', waiting, toSend: false, hasRoom: false };
  const { limits } = context.site.config;
  const room = mayLeave(step.node, open, snapshot, limits);
  const waitsForStorage = ({ guest, loan }: Away) =>
    (isOnlyStarted(loan) || loan.kind === 'ha-stopped') &&
    lacksSharedStorage(guest, snapshot) &&
    !isHinderedFor(guest.vmid, storageTimeoutMs, homeward);
  const free = last.filter((one) => one.mayGoDown !== true && mayBeAsked(one.guest, homeward) && !waitsForStorage(one));
  const carried = loansOf(step, context).filter((loan) => open.some(({ vmid }) => vmid === loan.vmid));
  const starting = new Set([...free.map(({ loan }) => loan), ...carried].filter(isOnlyStarted).map(({ vmid }) => vmid));
  const others = guests.filter(({ vmid }) => starting.has(vmid));
  // Those of the node first: guests that made room for them find it at home only when they are gone.
  const due = [...free]
    .sort((a, b) => Number(a.loan.home !== step.node) - Number(b.loan.home !== step.node))
    .filter(({ guest, loan }) => !isOnlyStarted(loan) || mayStart(guest, others, snapshot));
  const sent: UnderWay[] = [];
  for (const one of due) {
    const { guest, loan } = one;
    // How many it moves at a time is the HA manager's own business.
    const isManaged = loan.kind === 'ha-moved' || loan.kind === 'ha-stopped';
    const isCrowded = guest.node !== loan.home && isFull(loan.home, [...open, ...sent], snapshot, limits);
    if (!isManaged && (sent.length >= room || isCrowded)) continue;
    if (!isManaged) sent.push({ from: guest.node, to: loan.home });
    await sendHome(one, snapshot, homeward);
  }
  const next = nextNode(step, context);
  if (next !== undefined && underWay(context).length > 0) await askAheadFor(next, context);
  await lookAgain(snapshot, homeward);
  homeward.away = away;
  const titles = new Set([...waiting.map(guestTitle), ...underWay(context).map(({ title }) => title)]);
  const seen = [
    ...(titles.size === 0 ? [] : [`not home yet: ${[...titles].join(', ')}`]),
    ...(unsettled === undefined ? [] : [unsettled.seen]),
  ];
  return { done: false, seen: seen.join('; '), waiting, toSend: areIdle(waiting, context), hasRoom: sent.length < room };
}

/** Notes which guests are back, or have nothing left to wait for. @returns the others, but for those that stay where they are */
async function stillAway(open: readonly GuestTrip[], guests: readonly GuestFacts[], homeward: Homeward): Promise<readonly Away[]> {
  const { step, context } = homeward;
  const away: Away[] = [];
  for (const loan of loansOf(step, context)) {
    const { vmid } = loan;
    if (homeward.stranded.has(vmid) || open.some((trip) => trip.vmid === vmid)) continue;
    const guest = guests.find((candidate) => candidate.vmid === vmid);
    if (guest === undefined) {
      await context.record({ type: 'loan.returned', loan, detail: 'the guest is gone', gone: true });
      continue;
    }
    const downSinceMs = await goesDownSince(loan, guest, context);
    if (downSinceMs !== undefined) {
      if (context.site.ports.clock.now() - downSinceMs < longShutdownMs) away.push({ guest, loan, mayGoDown: true });
      else await leaveAsked(loan, guest, downSinceMs, homeward);
      continue;
    }
    const settled = homeward.lost.has(vmid) ? undefined : await settledText(loan, guest, context);
    if (settled !== undefined) {
      await context.record({ type: 'loan.returned', loan, detail: settled });
      continue;
    }
    // Its time may seem to be over because the clock was set: then it is unknown what it still does.
    const askedAtMs = askedInVainAtMs(guest, loan, context);
    const isInVain = askedAtMs !== undefined || wasStoppedInVain(guest, homeward.beganAtMs, context);
    const isToSend = !isInVain || !(await isUp(guest, context)) || (await hasRestarted(loan, guest, askedAtMs, context));
    if (isToSend) away.push({ guest, loan: loanOf(vmid, context) ?? loan });
    else if (askedAtMs !== undefined) await leaveAsked(loan, guest, askedAtMs, homeward);
    else homeward.stranded.set(vmid, 'it was shut down to go home, in vain, and is not interrupted once more for that');
  }
  return away;
}

/** A guest that takes too long to shut down is told, and started by a later attempt. */
async function leaveAsked(loan: GuestLoan, { node }: GuestFacts, askedAtMs: number, { stranded, context }: Homeward): Promise<void> {
  const moved = loan.kind === 'guest-stopped' && node !== loan.home ? { on: node } : {};
  if (wasAsked(loan) && loan.askedAtMs === undefined) await context.record({ type: 'loan.taken', loan: { ...loan, ...moved, askedAtMs } });
  stranded.set(loan.vmid, 'it was asked to shut down and still runs');
}

/** HA services go home by themselves, and the next node waits until they have. @returns why it waits no longer, when they had their time, or never will */
function whyUnsettled(unsettled: Unsettled | undefined, homeward: Homeward): Pause | undefined {
  const { config, ports } = homeward.context.site;
  const { maintenance, guest } = config.deadlines;
  if (unsettled === undefined) return undefined;
  const now = ports.clock.elapsed();
  homeward.settling = settling(unsettled, homeward.settling, now);
  if (!unsettled.hopeless && now - homeward.settling.sinceMs < minutesMs(maintenance + guest)) return undefined;
  return new Pause('maintenance.deadline', {
    what: `HA has not settled after the maintenance of ${homeward.step.node}`,
    seen: unsettled.seen,
    next: unsettled.next,
  });
}

/** Guests that are down and can start somewhere do so before the run pauses for another one. */
async function downOf(away: readonly Away[], { lost, context }: Homeward): Promise<readonly Away[]> {
  const down: Away[] = [];
  for (const one of away.filter(({ guest, mayGoDown }) => guest.lock === undefined && !lost.has(guest.vmid) && mayGoDown !== true))
    if (isOnlyStarted(one.loan) || (await nextLeg(one.guest, context)) !== undefined) down.push(one);
  return down;
}

/** It was stopped, or left to go down with its node. */
function isOnlyStarted({ kind }: GuestLoan): boolean {
  return kind === 'guest-stopped' || kind === 'guest-left';
}

/** A guest that came home or started is off the list at once: its broadcast state is up to ten seconds behind. */
async function hasArrived({ vmid, how }: GuestTrip, on: string, { refused, stranded, context }: Homeward): Promise<void> {
  const loan = loanOf(vmid, context);
  const why = refused.get(vmid);
  if (how === 'start' && why !== undefined && loan?.home !== on) stranded.set(vmid, why);
  // Where a node is given up, a shutdown for it may still be under way: a guest that is down then is started.
  if (loan !== undefined && on === loan.home && how !== 'halt' && how !== 'offline-migration' && how !== 'shutdown')
    await context.record({ type: 'loan.returned', loan, detail: how === 'start' ? 'it runs' : 'it is back' });
}

async function hasStayed(trip: GuestTrip, { why, begun, lies }: Stayed, homeward: Homeward): Promise<void> {
  const { context } = homeward;
  const { vmid, title, how, from, to } = trip;
  // A guest that was asked to shut down is started once it is down.
  if (lies !== undefined || tripsOf(context.state(), vmid).at(-1)?.mayStop === true) return;
  const times = noteRefusal(vmid, { to, why }, homeward);
  const wasMoved = loanOf(vmid, context)?.kind === 'guest-moved';
  const next = afterRefusal({ how, begun, why, times, wasMoved }, context.site.config.attempts.guest);
  if (next === 'later') homeward.notBefore.set(vmid, context.site.ports.clock.elapsed() + askAgainMs);
  if (next === 'start-here') homeward.refused.set(vmid, why);
  if (next === 'stays') homeward.stranded.set(vmid, why);
  if (next !== 'lost') return;
  if (openWayBack(vmid, from, context.seen(), context) === undefined)
    throw new Pause('guest.lost', {
      what: `${title} went down on its way home, and does not start`,
      seen: `${from}: ${why}`,
      next: `start it by hand on ${from}, then: proxroll resume`,
    });
  homeward.rejected.set(vmid, `it does not start there: ${why}`);
}

function nextNode(step: ReturnStep, context: Context): string | undefined {
  const { plan, nodesDone } = context.state();
  return plan?.tracks.find(({ node }) => node !== step.node && !nodesDone.some((done) => done.node === node))?.node;
}

async function sendHome({ guest, loan }: Away, snapshot: Snapshot, homeward: Homeward): Promise<void> {
  const { context } = homeward;
  const { home } = loan;
  if (loan.kind === 'guest-stopped' || loan.kind === 'guest-left') return beginErrand(guest, 'start', guest.node, context);
  if (loan.kind === 'ha-stopped') return askState(loan, snapshot, context);
  if (loan.kind === 'ha-moved') return askHome(guest, loan, homeward, snapshot);
  const { config } = context.site;
  const leg = await nextLeg(guest, context);
  const went = leg === undefined && guest.node !== home ? await nodeWentDown(guest, context) : undefined;
  if (went === 'starts') return;
  const rejected = homeward.rejected.get(guest.vmid);
  const back = rejected === undefined ? undefined : openWayBack(guest.vmid, guest.node, snapshot, context);
  if (rejected !== undefined && back !== undefined) {
    homeward.refused.set(guest.vmid, `${guest.node}: ${rejected}`);
    return beginErrand(guest, 'offline-migration', back, context);
  }
  if (leg === 'start' || went === 'started' || guest.node === home) return beginErrand(guest, 'start', guest.node, context);
  const how = travel(guest, snapshot, config, { olderTargets: 'allow', haMaintenance: 'allow', nearlyFull: 'allow' });
  const verdict = leg === undefined ? await assessGuestRestart(guest, snapshot, context) : undefined;
  const against = [
    ...(how.way === undefined || goesAway(how.way) ? [] : ['its policy does not let it move']),
    ...obstacles(guest, home, snapshot, how),
    ...lackOfRoom(guest, home, snapshot, context),
    ...(verdict === undefined || verdict.kind === 'proceed' ? [] : [verdict.why]),
  ];
  if (how.way === 'ha-manager') {
    // Somebody has put it into the manager's hands since it left.
    const { vmid, guest: kind, title } = loan;
    return context.record({ type: 'loan.taken', loan: { kind: 'ha-moved', vmid, guest: kind, title, home } });
  }
  if (against.length === 0 && how.way !== undefined) {
    homeward.hindered.delete(guest.vmid);
    const errand = leg === 'move' ? 'offline-migration' : firstErrand(how.way, guest);
    return beginErrand(guest, errand, errand === 'halt' ? guest.node : home, context);
  }
  // A guest does not stay down because it cannot go home.
  if (leg === 'move') {
    homeward.refused.set(guest.vmid, `${home}: ${against.join('; ')}`);
    return beginErrand(guest, 'start', guest.node, context);
  }
  if (isHinderedFor(guest.vmid, patienceMs, homeward)) homeward.stranded.set(guest.vmid, `${home}: ${against.join('; ')}`);
}

/** Not for a home that is off. */
async function lookAgain(snapshot: Snapshot, homeward: Homeward): Promise<void> {
  const { step, context } = homeward;
  const now = context.site.ports.clock.elapsed();
  const isThere = (name: string) => snapshot.nodes.some((node) => node.name === name && node.online);
  const isWorthIt = loansOf(step, context).some(({ vmid, home }) => homeward.hindered.has(vmid) && isThere(home));
  if (!isWorthIt || now - homeward.siteSeenAtMs < lookAgainMs) return;
  homeward.siteSeenAtMs = now;
  await context.look();
}
