/** Brings guests home: those that were moved away come back, those that were stopped start again. A guest that cannot is named, and stays where it is. */
import { isAtIncomingMigrationLimit, countFreeMigrationSlots, type InFlightMove } from '../placement/concurrency.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import type { TemporaryGuestChange } from '../../../model/run/temporary-change.ts';
import { PauseError, type PauseReason } from '../../../model/run/pause.ts';
import { findMigrationObstacles, getMigrationOptions } from '../placement/targets.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { buildNodeStepId, type ReturnGuestsStep } from '../../../model/plan/step.ts';
import type { RunContext, StepHandler, StepProbeResult } from '../../../engine/run-context.ts';
import { minutesToMs } from '../../../engine/steps/step-limits.ts';
import {
  hasIdleGuest,
  createMoverState,
  hasGuestWaitedTooLong,
  canOperateOnGuest,
  moveGuests,
  addFailedMoveAttempt,
  moverPollIntervalMs,
  getFinalMoverResults,
  type MoverStrategy,
  type MoverRoundResult,
  type MoveDispatchResult,
  type FailedGuestOperation,
  type MoverState,
} from '../migration/mover.ts';
import { listMovesOfGuest, type GuestMove } from '../../../engine/journal/run-state.ts';
import { needsTargetNode } from '../../../model/guests/evacuation-method.ts';
import { assessGuestRestart } from '../discovery/dependencies.ts';
import { updateHaSettleProgress, findUnsettledHaState, type HaSettleProgress, type UnsettledHaState } from '../discovery/ha-settled.ts';
import { decideAfterReturnFailure, assertGuestsStartOnPatchedNode } from '../migration/return-failures.ts';
import { isGuestUp } from '../discovery/live-guests.ts';
import { prefetchDrainPreconditions } from './drain.ts';
import {
  findTimedOutShutdownStartMs,
  findPendingShutdownStartMs,
  checkGuestRestartedSinceShutdown,
  wasStrandedGuestReported,
  listGuestChangesToRevert,
  detectHostRebootSinceMove,
  recordManuallyStoppedGuests,
  checkGuestReturnComplete,
  warnAboutStrandedGuest,
  mayHaveRequestedShutdown,
  wasRestartedByFailedReturn,
} from '../migration/return-status.ts';
import { refreshClusterState } from '../discovery/refresh.ts';
import { startGuestOperation, findGuestTemporaryChange, shutdownGracePeriodMs, getActiveMoves } from '../migration/guest-operation.ts';
import { requestHaMoveHome, restoreHaRequestedState, recordStrandedHaGuests } from '../migration/ha-return.ts';
import { describePendingHaContainerStart, getHaGuestLocations, getHaServicesBeforeMaintenance } from '../migration/ha-drain.ts';
import { getFirstGuestOperation, getNextOfflineMovePhase, findOnlineFallbackNode } from '../migration/offline-move-phases.ts';
import { lacksSharedStorage, mayStartGuestYet } from '../migration/remaining-guests.ts';
import { listHomeCapacityObstacles } from '../migration/reserved-capacity.ts';

/** A node that has just come back may still be in maintenance or silent for a moment. */
const blockedReturnTimeoutMs = 5 * 60_000;
/** Everything is looked at again this often while something hinders a guest. */
const stateRefreshIntervalMs = 30_000;
/** When an errand that failed is tried again, unless that is at once; see `return-failures.ts`. */
const operationRetryDelayMs = 60_000;
/** A stopped guest waits this long for the server of its disks. Then its start is attempted, so that Proxmox VE reports the reason. */
const storageTimeoutMs = 5 * 60_000;

interface ReturnState extends MoverState<ReturnGuestsStep> {
  /** Why guests stay where they are. */
  readonly stranded: Map<number, string>;
  /** Why guests that were shut down on their way could not be moved: they are started where they are and stay there. */
  readonly refused: Map<number, string>;
  /** When the HA manager was last asked to bring a guest home. */
  readonly asked: Map<number, number>;
  /** Why guests do not start at home: they go back to where they ran. */
  readonly rejected: Map<number, string>;
  /** Guests that were away at the last look. */
  away: readonly AwayGuest[];
  siteSeenAtMs: number;
  settling: HaSettleProgress;
}

interface AwayGuest {
  readonly guest: GuestFacts;
  readonly loan: TemporaryGuestChange;
  /** It was asked to shut down and still runs: it is started once it is down. */
  readonly mayGoDown?: true;
}

export const returnGuestsHandler: StepHandler<ReturnGuestsStep> = {
  run: async (step, _remembered, context) => {
    const { clock } = context.runtime.ports;
    getFinalMoverResults(context).delete(step.id);
    const until = clock.elapsed() + minutesToMs(context.runtime.config.deadlines.drain);
    // After a resume the last look at the site may be from before the node was back.
    if (!getNodeOrThrow(context.getClusterState(), step.node).host.answered) await context.refreshClusterState();
    await recordManuallyStoppedGuests(step.node, context);
    const homeward: ReturnState = {
      ...createMoverState(step, context),
      stranded: new Map(),
      refused: new Map(),
      asked: new Map(),
      rejected: new Map(),
      away: [],
      siteSeenAtMs: clock.elapsed(),
      settling: { sinceMs: clock.elapsed(), services: Number.POSITIVE_INFINITY },
    };
    const purpose: MoverStrategy = {
      onSuccess: (trip) => {
        // The next node's turn begins with a look at everything; until old kernels are gone that would find dpkg at work.
        const isLast = [...getActiveMoves(context), ...listGuestChangesToRevert(step, context)].every(({ vmid }) => vmid === trip.vmid);
        const isCleanedUp = context.state().steps.get(buildNodeStepId(step.node, 'clean-up'))?.status !== 'in-flight';
        if (isLast && isCleanedUp && findNextNode(step, context) !== undefined) context.prefetchClusterState();
      },
      arrived: (trip, on) => handleReturnSuccess(trip, on, homeward),
      stayed: (trip, end) => handleReturnFailure(trip, end, homeward),
      early: (open) => finishIfNothingToReturn(open, homeward),
      send: (open) => dispatchReturnMoves(open, homeward),
    };
    // A pause that is wished for waits: guests that are away come home first.
    const end = await moveGuests(homeward, purpose, until);
    for (const loan of listGuestChangesToRevert(step, context)) {
      const why = homeward.stranded.get(loan.vmid) ?? (end.done ? 'it did not come home' : end.seen);
      await warnAboutStrandedGuest(loan, why, homeward.away.find(({ guest }) => guest.vmid === loan.vmid)?.guest.lock, context);
    }
    await assertGuestsStartOnPatchedNode(step, findNextNode(step, context), homeward.stranded, context);
    if (end.done) return;
    // Another attempt would take all that time once more.
    const now = await checkGuestsAreHome(step, context);
    if (!now.yes) throw new PauseError('return.deadline', buildTimeoutReason(step, now.seen));
  },
  probe: (step, _remembered, context) => checkGuestsAreHome(step, context),
  pollMs: moverPollIntervalMs,
  onTimeout: (step, seen) => ({ code: 'return.deadline', reason: buildTimeoutReason(step, seen) }),
};

/** The journal tells which guests are under way, or away and not told yet; what HA does is asked. */
async function checkGuestsAreHome(step: ReturnGuestsStep, context: RunContext): Promise<StepProbeResult> {
  const away = listGuestChangesToRevert(step, context).filter((loan) => !wasStrandedGuestReported(loan, step, context));
  const open = [...getActiveMoves(context), ...away].map(({ title }) => title);
  if (open.length > 0) return { yes: false, seen: `not home yet: ${open.join(', ')}`, again: true };
  const settled = getFinalMoverResults(context).get(step.id);
  if (settled !== undefined) return settled;
  const { snapshot, guests } = await refreshClusterState(context);
  const unsettled = findUnsettledHaState(step.node, snapshot);
  return unsettled === undefined
    ? { yes: true, ...getHaGuestLocations(step.node, guests, context) }
    : { yes: false, seen: unsettled.seen, again: true };
}

function buildTimeoutReason({ node }: ReturnGuestsStep, seen: string): PauseReason {
  return { what: `the guests of ${node} are not home yet`, seen, next: 'proxroll resume goes on; proxroll status lists who is away' };
}

function finishIfNothingToReturn(open: readonly GuestMove[], { step, pause, context }: ReturnState): MoverRoundResult | undefined {
  const { ha } = context.getClusterState();
  const isUnused = ha.known && ha.value.kind === 'unused' && getHaServicesBeforeMaintenance(step.node, context).size === 0;
  if (open.length > 0 || listGuestChangesToRevert(step, context).length > 0 || !isUnused) return undefined;
  if (pause !== undefined) throw pause;
  getFinalMoverResults(context).set(step.id, { yes: true });
  return { done: true };
}

async function dispatchReturnMoves(
  open: readonly GuestMove[],
  homeward: ReturnState,
): Promise<{ readonly done: true } | MoveDispatchResult> {
  const { step, context } = homeward;
  const site = await refreshClusterState(context);
  const { snapshot, guests } = site;
  const unsettled = findUnsettledHaState(step.node, snapshot);
  await recordStrandedHaGuests(step.node, site, unsettled === undefined, context);
  const away = await listGuestsStillAway(open, guests, homeward);
  const waiting = away.map(({ guest }) => guest);
  if (unsettled === undefined)
    getFinalMoverResults(context).set(step.id, { yes: true, ...getHaGuestLocations(step.node, guests, context) });
  if (away.length === 0 && open.length === 0 && unsettled === undefined) {
    const isThere = getNodeOrThrow(snapshot, step.node).online;
    const seen = isThere ? await describePendingHaContainerStart(step.node, site, context, 'back') : undefined;
    return seen === undefined ? { done: true } : { done: false, seen, waiting, toSend: true, hasRoom: true };
  }
  homeward.pause ??= checkHaSettleTimeout(unsettled, homeward);
  const last = homeward.pause === undefined ? away : await listStartableGuests(away, homeward);
  if (homeward.pause !== undefined && last.length === 0 && open.length === 0) throw homeward.pause;
  if (context.stop.aborted) return { done: false, seen: 'asked to stop', waiting, toSend: false, hasRoom: false };
  const { limits } = context.runtime.config;
  const room = countFreeMigrationSlots(step.node, open, snapshot, limits);
  const waitsForStorage = ({ guest, loan }: AwayGuest) =>
    (needsOnlyStart(loan) || loan.kind === 'ha-stopped') &&
    lacksSharedStorage(guest, snapshot) &&
    !hasGuestWaitedTooLong(guest.vmid, storageTimeoutMs, homeward);
  const free = last.filter((one) => one.mayGoDown !== true && canOperateOnGuest(one.guest, homeward) && !waitsForStorage(one));
  const carried = listGuestChangesToRevert(step, context).filter((loan) => open.some(({ vmid }) => vmid === loan.vmid));
  const starting = new Set([...free.map(({ loan }) => loan), ...carried].filter(needsOnlyStart).map(({ vmid }) => vmid));
  const others = guests.filter(({ vmid }) => starting.has(vmid));
  // Those of the node first: guests that made room for them find it at home only when they are gone.
  const due = [...free]
    .sort((a, b) => Number(a.loan.home !== step.node) - Number(b.loan.home !== step.node))
    .filter(({ guest, loan }) => !needsOnlyStart(loan) || mayStartGuestYet(guest, others, snapshot));
  const sent: InFlightMove[] = [];
  for (const one of due) {
    const { guest, loan } = one;
    // How many it moves at a time is the HA manager's own business.
    const isManaged = loan.kind === 'ha-moved' || loan.kind === 'ha-stopped';
    const isCrowded = guest.node !== loan.home && isAtIncomingMigrationLimit(loan.home, [...open, ...sent], snapshot, limits);
    if (!isManaged && (sent.length >= room || isCrowded)) continue;
    if (!isManaged) sent.push({ from: guest.node, to: loan.home });
    await sendHome(one, snapshot, homeward);
  }
  const next = findNextNode(step, context);
  if (next !== undefined && getActiveMoves(context).length > 0) await prefetchDrainPreconditions(next, context);
  await refreshStateIfBlocked(snapshot, homeward);
  homeward.away = away;
  const titles = new Set([...waiting.map(formatGuestTitle), ...getActiveMoves(context).map(({ title }) => title)]);
  const seen = [
    ...(titles.size === 0 ? [] : [`not home yet: ${[...titles].join(', ')}`]),
    ...(unsettled === undefined ? [] : [unsettled.seen]),
  ];
  return { done: false, seen: seen.join('; '), waiting, toSend: hasIdleGuest(waiting, context), hasRoom: sent.length < room };
}

/** Notes which guests are back, or have nothing left to wait for. @returns the others, but for those that stay where they are */
async function listGuestsStillAway(
  open: readonly GuestMove[],
  guests: readonly GuestFacts[],
  homeward: ReturnState,
): Promise<readonly AwayGuest[]> {
  const { step, context } = homeward;
  const away: AwayGuest[] = [];
  for (const loan of listGuestChangesToRevert(step, context)) {
    const { vmid } = loan;
    if (homeward.stranded.has(vmid) || open.some((trip) => trip.vmid === vmid)) continue;
    const guest = guests.find((candidate) => candidate.vmid === vmid);
    if (guest === undefined) {
      await context.record({ type: 'loan.returned', loan, detail: 'the guest is gone', gone: true });
      continue;
    }
    const downSinceMs = await findPendingShutdownStartMs(loan, guest, context);
    if (downSinceMs !== undefined) {
      if (context.runtime.ports.clock.now() - downSinceMs < shutdownGracePeriodMs) away.push({ guest, loan, mayGoDown: true });
      else await giveUpOnShutdown(loan, guest, downSinceMs, homeward);
      continue;
    }
    const settled = homeward.lost.has(vmid) ? undefined : await checkGuestReturnComplete(loan, guest, context);
    if (settled !== undefined) {
      await context.record({ type: 'loan.returned', loan, detail: settled });
      continue;
    }
    // Its time may seem to be over because the clock was set: then it is unknown what it still does.
    const askedAtMs = findTimedOutShutdownStartMs(guest, loan, context);
    const isInVain = askedAtMs !== undefined || wasRestartedByFailedReturn(guest, homeward.beganAtMs, context);
    const isToSend =
      !isInVain || !(await isGuestUp(guest, context)) || (await checkGuestRestartedSinceShutdown(loan, guest, askedAtMs, context));
    if (isToSend) away.push({ guest, loan: findGuestTemporaryChange(vmid, context) ?? loan });
    else if (askedAtMs !== undefined) await giveUpOnShutdown(loan, guest, askedAtMs, homeward);
    else homeward.stranded.set(vmid, 'it was shut down to go home, in vain, and is not interrupted once more for that');
  }
  return away;
}

/** A guest that takes too long to shut down is told, and started by a later attempt. */
async function giveUpOnShutdown(
  loan: TemporaryGuestChange,
  { node }: GuestFacts,
  askedAtMs: number,
  { stranded, context }: ReturnState,
): Promise<void> {
  const moved = loan.kind === 'guest-stopped' && node !== loan.home ? { on: node } : {};
  if (mayHaveRequestedShutdown(loan) && loan.askedAtMs === undefined)
    await context.record({ type: 'loan.taken', loan: { ...loan, ...moved, askedAtMs } });
  stranded.set(loan.vmid, 'it was asked to shut down and still runs');
}

/** HA services go home by themselves, and the next node waits until they have. @returns why it waits no longer, when they had their time, or never will */
function checkHaSettleTimeout(unsettled: UnsettledHaState | undefined, homeward: ReturnState): PauseError | undefined {
  const { config, ports } = homeward.context.runtime;
  const { maintenance, guest } = config.deadlines;
  if (unsettled === undefined) return undefined;
  const now = ports.clock.elapsed();
  homeward.settling = updateHaSettleProgress(unsettled, homeward.settling, now);
  if (!unsettled.isPermanent && now - homeward.settling.sinceMs < minutesToMs(maintenance + guest)) return undefined;
  return new PauseError('maintenance.deadline', {
    what: `HA has not settled after the maintenance of ${homeward.step.node}`,
    seen: unsettled.seen,
    next: unsettled.next,
  });
}

/** Guests that are down and can start somewhere do so before the run pauses for another one. */
async function listStartableGuests(away: readonly AwayGuest[], { lost, context }: ReturnState): Promise<readonly AwayGuest[]> {
  const down: AwayGuest[] = [];
  for (const one of away.filter(({ guest, mayGoDown }) => guest.lock === undefined && !lost.has(guest.vmid) && mayGoDown !== true))
    if (needsOnlyStart(one.loan) || (await getNextOfflineMovePhase(one.guest, context)) !== undefined) down.push(one);
  return down;
}

/** It was stopped, or left to go down with its node. */
function needsOnlyStart({ kind }: TemporaryGuestChange): boolean {
  return kind === 'guest-stopped' || kind === 'guest-left';
}

/** A guest that came home or started is off the list at once: its broadcast state is up to ten seconds behind. */
async function handleReturnSuccess({ vmid, how }: GuestMove, on: string, { refused, stranded, context }: ReturnState): Promise<void> {
  const loan = findGuestTemporaryChange(vmid, context);
  const why = refused.get(vmid);
  if (how === 'start' && why !== undefined && loan?.home !== on) stranded.set(vmid, why);
  // Where a node is given up, a shutdown for it may still be under way: a guest that is down then is started.
  if (loan !== undefined && on === loan.home && how !== 'halt' && how !== 'offline-migration' && how !== 'shutdown')
    await context.record({ type: 'loan.returned', loan, detail: how === 'start' ? 'it runs' : 'it is back' });
}

async function handleReturnFailure(trip: GuestMove, { why, begun, lies }: FailedGuestOperation, homeward: ReturnState): Promise<void> {
  const { context } = homeward;
  const { vmid, title, how, from, to } = trip;
  // A guest that was asked to shut down is started once it is down.
  if (lies !== undefined || listMovesOfGuest(context.state(), vmid).at(-1)?.mayStop === true) return;
  const times = addFailedMoveAttempt(vmid, { to, why }, homeward);
  const wasMoved = findGuestTemporaryChange(vmid, context)?.kind === 'guest-moved';
  const next = decideAfterReturnFailure({ how, begun, why, times, wasMoved }, context.runtime.config.attempts.guest);
  if (next === 'later') homeward.notBefore.set(vmid, context.runtime.ports.clock.elapsed() + operationRetryDelayMs);
  if (next === 'start-here') homeward.refused.set(vmid, why);
  if (next === 'stays') homeward.stranded.set(vmid, why);
  if (next !== 'lost') return;
  if (findOnlineFallbackNode(vmid, from, context.getClusterState(), context) === undefined)
    throw new PauseError('guest.lost', {
      what: `${title} went down on its way home, and does not start`,
      seen: `${from}: ${why}`,
      next: `start it by hand on ${from}, then: proxroll resume`,
    });
  homeward.rejected.set(vmid, `it does not start there: ${why}`);
}

function findNextNode(step: ReturnGuestsStep, context: RunContext): string | undefined {
  const { plan, nodesDone } = context.state();
  return plan?.tracks.find(({ node }) => node !== step.node && !nodesDone.some((done) => done.node === node))?.node;
}

async function sendHome({ guest, loan }: AwayGuest, snapshot: ClusterState, homeward: ReturnState): Promise<void> {
  const { context } = homeward;
  const { home } = loan;
  if (loan.kind === 'guest-stopped' || loan.kind === 'guest-left') return startGuestOperation(guest, 'start', guest.node, context);
  if (loan.kind === 'ha-stopped') return restoreHaRequestedState(loan, snapshot, context);
  if (loan.kind === 'ha-moved') return requestHaMoveHome(guest, loan, homeward, snapshot);
  const { config } = context.runtime;
  const leg = await getNextOfflineMovePhase(guest, context);
  const went = leg === undefined && guest.node !== home ? await detectHostRebootSinceMove(guest, context) : undefined;
  if (went === 'starts') return;
  const rejected = homeward.rejected.get(guest.vmid);
  const back = rejected === undefined ? undefined : findOnlineFallbackNode(guest.vmid, guest.node, snapshot, context);
  if (rejected !== undefined && back !== undefined) {
    homeward.refused.set(guest.vmid, `${guest.node}: ${rejected}`);
    return startGuestOperation(guest, 'offline-migration', back, context);
  }
  if (leg === 'start' || went === 'started' || guest.node === home) return startGuestOperation(guest, 'start', guest.node, context);
  const how = getMigrationOptions(guest, snapshot, config, { olderTargets: 'allow', haMaintenance: 'allow', nearlyFull: 'allow' });
  const verdict = leg === undefined ? await assessGuestRestart(guest, snapshot, context) : undefined;
  const against = [
    ...(how.way === undefined || needsTargetNode(how.way) ? [] : ['its policy does not let it move']),
    ...findMigrationObstacles(guest, home, snapshot, how),
    ...listHomeCapacityObstacles(guest, home, snapshot, context),
    ...(verdict === undefined || verdict.kind === 'proceed' ? [] : [verdict.why]),
  ];
  if (how.way === 'ha-manager') {
    // Somebody has put it into the manager's hands since it left.
    const { vmid, guest: kind, title } = loan;
    return context.record({ type: 'loan.taken', loan: { kind: 'ha-moved', vmid, guest: kind, title, home } });
  }
  if (against.length === 0 && how.way !== undefined) {
    homeward.hindered.delete(guest.vmid);
    const errand = leg === 'move' ? 'offline-migration' : getFirstGuestOperation(how.way, guest);
    return startGuestOperation(guest, errand, errand === 'halt' ? guest.node : home, context);
  }
  // A guest does not stay down because it cannot go home.
  if (leg === 'move') {
    homeward.refused.set(guest.vmid, `${home}: ${against.join('; ')}`);
    return startGuestOperation(guest, 'start', guest.node, context);
  }
  if (hasGuestWaitedTooLong(guest.vmid, blockedReturnTimeoutMs, homeward))
    homeward.stranded.set(guest.vmid, `${home}: ${against.join('; ')}`);
}

/** Not for a home that is off. */
async function refreshStateIfBlocked(snapshot: ClusterState, homeward: ReturnState): Promise<void> {
  const { step, context } = homeward;
  const now = context.runtime.ports.clock.elapsed();
  const isThere = (name: string) => snapshot.nodes.some((node) => node.name === name && node.online);
  const isWorthIt = listGuestChangesToRevert(step, context).some(({ vmid, home }) => homeward.hindered.has(vmid) && isThere(home));
  if (!isWorthIt || now - homeward.siteSeenAtMs < stateRefreshIntervalMs) return;
  homeward.siteSeenAtMs = now;
  await context.refreshClusterState();
}
