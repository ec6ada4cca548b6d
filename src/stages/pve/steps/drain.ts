/** Empties a node. Each round looks anew which guests are left. HA guests are moved by the HA manager: they are only watched until they are gone. */
import { countFreeMigrationSlots } from '../placement/concurrency.ts';
import { type GuestFacts, formatGuestTitle, needsEvacuation, formatUnlockCommand } from '../../../model/guests/guest.ts';
import { PauseError } from '../../../model/run/pause.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { DrainStep, StopGuestsStep } from '../../../model/plan/step.ts';
import { pauseOnTimeout, type RunContext, type StepHandler } from '../../../engine/run-context.ts';
import { createRequestedPause, CancelRequestedError, type ControlRequest } from '../../../engine/lifecycle/control-requests.ts';
import { isTransientError } from '../../../engine/steps/transient-errors.ts';
import { minutesToMs } from '../../../engine/steps/step-limits.ts';
import {
  hasIdleGuest,
  createMoverState,
  canOperateOnGuest,
  moveGuests,
  moverPollIntervalMs,
  getFinalMoverResults,
  type MoverStrategy,
  type MoverRoundResult,
  type MoveDispatchResult,
} from '../migration/mover.ts';
import type { GuestMove } from '../../../engine/journal/run-state.ts';
import { isHaInUse } from '../discovery/node-selectors.ts';
import {
  sortGuestsByMemoryDescending,
  assertGuestStartedOnTarget,
  listReadyCapacityMoves,
  continueOfflineMove,
  tryStartCapacityMove,
  tryEvacuateGuest,
  type DrainState,
} from '../migration/drain-dispatch.ts';
import { checkPendingShutdowns, handleDrainMoveSuccess, handleDrainMoveFailure } from '../migration/drain-results.ts';
import { detectStartingGuests } from '../discovery/live-guests.ts';
import { hasHaMaintenanceEnded } from '../discovery/ha-settled.ts';
import { repeatHaMaintenanceRequest, haMaintenanceOnHandler } from './ha-maintenance.ts';
import { freshStateMaxAgeMs, waitForNodeChecksToPass } from './wait-for-checks.ts';
import {
  prefetchMigrationPreconditions,
  hasPrefetchedPreconditions,
  createPreconditionCache,
  takePreconditionCache,
} from '../migration/precondition-cache.ts';
import { refreshClusterState } from '../discovery/refresh.ts';
import { getActiveMoves } from '../migration/guest-operation.ts';
import {
  assertNoHaGuestInErrorState,
  assertNoGuestAbandonedByHa,
  assertNoHaContainerStuckStopped,
  assertNoHaGuestStuckOnLock,
  describePendingHaMaintenance,
  describeActiveHaMoves,
  describePendingHaContainerStart,
  assertNoHaMoveKeepsFailing,
  describeFailedHaMoves,
  getHaGuestLocations,
} from '../migration/ha-drain.ts';
import { causedGuestDowntime } from '../migration/offline-move-phases.ts';
import {
  listGuestsStoppingWithNode,
  listGuestsStoppedMidMove,
  listGuestsBlockingDrain,
  recordGuestsStoppingWithNode,
  formatRemainingGuests,
  mayEvacuateGuestYet,
} from '../migration/remaining-guests.ts';
import { listPendingCapacityMoves } from '../migration/reserved-capacity.ts';

/** Guests that have not moved for so long are told. */
const stallTimeoutMs = 5 * 60_000;
const maxStateAgeMs = 60_000;

interface DrainStepState extends DrainState {
  /** Which guests have stood still, when it was last asked whether that is in vain, and whether it was told. */
  still: { readonly who: string; readonly askedAtMs: number; readonly told: boolean };
  /** Whether it was told that the run will pause. */
  pauseTold: boolean;
  /** Guests that are likely to move next, to be asked about ahead; nothing before the first look. */
  next: readonly GuestFacts[] | undefined;
}

export const drainHandler: StepHandler<DrainStep> = {
  run: async (step, _remembered, context) => {
    // A node may be emptied twice in one process.
    getFinalMoverResults(context).delete(step.id);
    // After a resume the last look at the site may be from another time.
    if (context.getClusterStateAgeMs() > maxStateAgeMs) await context.refreshClusterState();
    const leaving: DrainStepState = {
      ...createMoverState(step, context),
      goingDown: new Map(),
      still: { who: '', askedAtMs: context.runtime.ports.clock.elapsed(), told: false },
      opinions: takePreconditionCache(step.node, context),
      unwilling: new Set(),
      needed: new Map(),
      pauseTold: false,
      next: undefined,
    };
    const purpose: MoverStrategy = {
      arrived: (trip, on) => handleDrainMoveSuccess(trip, on, leaving),
      stayed: (trip, end) => handleDrainMoveFailure(trip, end, leaving),
      early: async (open) => {
        const asked = await context.readControlRequest();
        const wish = asked !== 'stop' && leaving.pause !== undefined ? 'pause' : asked;
        return wish === 'stop' || wish === 'pause' ? await finishMovesAndPause(wish, open, leaving) : undefined;
      },
      send: (open) => dispatchDrainMoves(open, leaving),
    };
    const end = await moveGuests(leaving, purpose, leaving.beganAtMs + minutesToMs(context.runtime.config.deadlines.drain));
    if (end.done) return;
    const seen = [end.seen, ...(await describeStuckHaGuests(step, context))].join('; ');
    leaving.pause ??= new PauseError('drain.deadline', drainHandler.onTimeout(step, seen).reason);
    // Guests that are under way have a time of their own.
    await moveGuests(leaving, purpose, Number.POSITIVE_INFINITY);
  },
  probe: async (step, _remembered, context) => {
    const { id, node } = step;
    const answer = getFinalMoverResults(context).get(id);
    if (answer !== undefined) return answer;
    const site = await refreshClusterState(context);
    const { guests, snapshot } = site;
    const behind = describePendingHaMaintenance(node, snapshot, context);
    const left = behind === undefined ? await listGuestsBlockingDrain(step, site, context) : [];
    const seen =
      behind ??
      (listGuestsStoppingWithNode(node, site, context).length > 0 ? 'a guest goes down with its node' : undefined) ??
      ((await listGuestsStoppedMidMove(guests, context)).length > 0 ? 'a guest waits to be started elsewhere' : undefined) ??
      (left.length > 0 || getActiveMoves(context).length > 0 ? formatRemainingGuests(node, left) : undefined) ??
      describeActiveHaMoves(node, site) ??
      (await detectStartingGuests(node, guests, context)) ??
      (await describePendingHaContainerStart(node, site, context));
    return seen === undefined ? { yes: true, ...getHaGuestLocations(node, guests, context) } : { yes: false, seen, again: true };
  },
  pollMs: moverPollIntervalMs,
  onTimeout: pauseOnTimeout(
    'drain.deadline',
    (node) => `${node} could not be emptied in time`,
    (node) => `look at the guests on ${node} and move them by hand, then: proxroll resume`,
  ),
};

/** Shuts down guests that the drain has spared; what remains to be waited for is waited for while they run. */
export const stopGuestsHandler: StepHandler<StopGuestsStep> = {
  run: async (step, remembered, context) => {
    await waitForNodeChecksToPass(step.node, context, { reboots: true }, freshStateMaxAgeMs);
    await drainHandler.run(toDrainStep(step), remembered, context);
  },
  probe: (step, remembered, context) => drainHandler.probe(toDrainStep(step), remembered, context),
  pollMs: moverPollIntervalMs,
  onTimeout: (step, seen) => drainHandler.onTimeout(toDrainStep(step), seen),
};

function toDrainStep(step: StopGuestsStep): DrainStep {
  return { ...step, kind: 'drain' };
}

async function dispatchDrainMoves(
  open: readonly GuestMove[],
  leaving: DrainStepState,
): Promise<{ readonly done: true } | MoveDispatchResult> {
  const { step, context } = leaving;
  const { node } = step;
  const [site] = await Promise.all([
    refreshClusterState(context),
    prefetchMigrationPreconditions(
      leaving.next ?? listNextGuestsToMove(node, leaving, context),
      context.getClusterState(),
      leaving.opinions,
    ),
  ]);
  const { snapshot, guests, booted } = site;
  assertNoGuestAbandonedByHa(site);
  await assertNoHaContainerStuckStopped(step, guests, context);
  const left = await listGuestsBlockingDrain(step, site, context);
  const behind = describePendingHaMaintenance(node, snapshot, context);
  const moving = describeActiveHaMoves(node, site);
  const stopped = await listGuestsStoppedMidMove(guests, context);
  for (const guest of left) assertGuestStartedOnTarget(guest, leaving);
  checkPendingShutdowns(left, leaving);
  await recordGuestsStoppingWithNode(node, site, context);
  if (left.length === 0 && open.length === 0 && stopped.length === 0 && behind === undefined && moving === undefined) {
    const waking = (await detectStartingGuests(node, guests, context)) ?? (await describePendingHaContainerStart(node, site, context));
    if (waking !== undefined) return { done: false, seen: waking, waiting: [], toSend: true, hasRoom: true };
    // What comes next relies on how the node is now, and not on how it was before it went down.
    if (booted.has(node)) await context.refreshClusterState();
    getFinalMoverResults(context).set(step.id, { yes: true, ...getHaGuestLocations(node, guests, context) });
    return { done: true };
  }
  assertMaintenanceInTime(behind, snapshot, leaving);
  if (behind !== undefined && hasHaMaintenanceEnded(node, snapshot.ha)) await repeatHaMaintenanceRequest(node, context);
  if (context.stop.aborted) return { done: false, seen: formatRemainingGuests(node, left), waiting: left, toSend: false, hasRoom: false };
  const managed = left.filter((guest) => guest.ha !== undefined && isHaInUse(snapshot));
  assertNoHaGuestInErrorState(managed, node);
  const ours = left.filter((guest) => !managed.includes(guest));
  const carried = new Set([...open, ...stopped.map(({ guest }) => guest)].map(({ vmid }) => vmid));
  // A lock passes, or the deadline does: somebody is at work on that guest.
  const waiting = ours.filter(
    (guest) => canOperateOnGuest(guest, leaving) && !leaving.goingDown.has(guest.vmid) && !carried.has(guest.vmid),
  );
  // A guest that is down waits for no other.
  for (const { guest, leg } of stopped) await continueOfflineMove(guest, leg, snapshot, leaving);
  let room = countFreeMigrationSlots(node, open, snapshot, context.runtime.config.limits) - stopped.length;
  // Those that make room go first, or there is none; while one of them is under way the others wait for it.
  const givers = listReadyCapacityMoves(site, open, leaving);
  for (const { guest, to } of givers) if (room > 0 && (await tryStartCapacityMove(guest, to, snapshot, leaving))) room--;
  const held = givers.length > 0 || open.some((trip) => trip.from !== node && trip.to !== node);
  for (const guest of held
    ? []
    : sortGuestsByMemoryDescending(waiting.filter((one) => mayEvacuateGuestYet(one, left, snapshot, context.runtime.config))))
    if (room > 0 && (await tryEvacuateGuest(guest, waiting, snapshot, leaving))) room--;
  leaving.next = limitToPrefetchBatch([...givers.map(({ guest }) => guest), ...sortGuestsByMemoryDescending(waiting)], context);
  const seen = [
    left.length === 0 && open.length === 0 && moving !== undefined ? moving : formatRemainingGuests(node, left),
    ...left.flatMap((guest) =>
      leaving.goingDown.has(guest.vmid) ? [`${formatGuestTitle(guest)} was asked to shut down and may do so yet`] : [],
    ),
    ...[...givers.map(({ guest }) => guest), ...left].flatMap(({ vmid }) => leaving.needed.get(vmid) ?? []),
    ...(behind === undefined ? [] : [behind]),
  ].join('; ');
  await checkForStall(seen, left, guests, open, leaving);
  return {
    done: false,
    seen,
    waiting: left,
    toSend: hasIdleGuest([...stopped.map(({ guest }) => guest), ...ours], context),
    hasRoom: room > 0,
  };
}

/**
 * Between two moves is a safe point too: guests under way are followed to the end, and no other is sent off, whether a person wants the pause or
 * the run itself.
 * @throws PauseError, CancelRequestedError
 */
async function finishMovesAndPause(wish: ControlRequest, open: readonly GuestMove[], leaving: DrainStepState): Promise<MoverRoundResult> {
  const { step, context } = leaving;
  const why = leaving.pause?.reason.what ?? `asked to ${wish}`;
  if (open.length > 0) {
    const titles = open.map((trip) => trip.title).join(', ');
    await warnAboutPendingPause(titles, leaving);
    return { done: false, seen: `${why}; waiting for ${titles}` };
  }
  if (wish === 'stop') throw new CancelRequestedError(`asked to stop in ${step.id}`);
  // A guest that was shut down on its way runs again first: a pause may last for days.
  if (context.state().guests.some(causedGuestDowntime)) {
    const { snapshot, guests } = await refreshClusterState(context);
    const down = (await listGuestsStoppedMidMove(guests, context)).filter(({ guest }) => !leaving.lost.has(guest.vmid));
    for (const { guest, leg } of down) await continueOfflineMove(guest, leg, snapshot, leaving);
    if (down.length > 0)
      return { done: false, seen: `${why}; to run again first: ${down.map(({ guest }) => formatGuestTitle(guest)).join(', ')}` };
  }
  if (leaving.pause !== undefined) throw leaving.pause;
  const others = await describeHaActivity(step.node, context);
  throw createRequestedPause(`it stands in ${step.id}${others === undefined ? ', with nobody under way' : `; ${others}`}`);
}

/**
 * The HA manager may keep a container down on its way, whether the run is paused or not.
 * @returns nothing too where that is unknown: a pause waits for no answer
 */
async function describeHaActivity(node: string, context: RunContext): Promise<string | undefined> {
  if (!isHaInUse(context.getClusterState())) return undefined;
  try {
    const site = await refreshClusterState(context);
    return describeActiveHaMoves(node, site) ?? (await describePendingHaContainerStart(node, site, context));
  } catch (error) {
    if (isTransientError(error)) return undefined;
    throw error;
  }
}

/** A large guest may be under way for an hour, and no other leaves meanwhile. */
async function warnAboutPendingPause(waitedFor: string, leaving: DrainStepState): Promise<void> {
  if (leaving.pause === undefined || leaving.pauseTold) return;
  leaving.pauseTold = true;
  const { what, next } = leaving.pause.reason;
  const told = `${what}; the run pauses once nobody is under way any more: ${waitedFor}`;
  await leaving.context.record({ type: 'warned', subject: leaving.step.node, what: told, next });
}

/** Told once. @throws PauseError when waiting is in vain */
async function checkForStall(
  seen: string,
  left: readonly GuestFacts[],
  guests: readonly GuestFacts[],
  open: readonly GuestMove[],
  leaving: DrainStepState,
): Promise<void> {
  const { step, context } = leaving;
  const { clock } = context.runtime.ports;
  const who = left.map((guest) => guest.vmid).join(',');
  const now = clock.elapsed();
  // Guests that are given more time to shut down were told already.
  const isKnown = left.every(({ vmid }) => leaving.goingDown.has(vmid)) && left.length > 0;
  if (who !== leaving.still.who || open.length > 0 || isKnown) leaving.still = { who, askedAtMs: now, told: false };
  if (now - leaving.still.askedAtMs < stallTimeoutMs) return;
  const { told } = leaving.still;
  leaving.still = { ...leaving.still, askedAtMs: now, told: true };
  await assertNoHaGuestStuckOnLock(step.node, guests, context);
  await assertNoHaMoveKeepsFailing(step, left.filter(isRunningHaGuest), context);
  if (told) return;
  await context.record({
    type: 'warned',
    subject: step.node,
    what: `nothing has moved for ${stallTimeoutMs / 60_000} minutes: ${seen}`,
    next: `${formatStallAdvice(left)}; the run waits until ${context.runtime.config.deadlines.drain} min have passed`,
  });
}

function isRunningHaGuest(guest: GuestFacts): boolean {
  return guest.ha !== undefined && needsEvacuation(guest);
}

/** @returns nothing where that is unknown */
async function describeStuckHaGuests(step: DrainStep, context: RunContext): Promise<readonly string[]> {
  if (!isHaInUse(context.getClusterState())) return [];
  try {
    const { guests } = await refreshClusterState(context);
    return await describeFailedHaMoves(
      step,
      guests.filter((guest) => guest.node === step.node && isRunningHaGuest(guest)),
      context,
    );
  } catch (error) {
    if (isTransientError(error)) return [];
    throw error;
  }
}

function formatStallAdvice(left: readonly GuestFacts[]): string {
  const locked = left.find((guest) => guest.lock !== undefined);
  if (locked !== undefined)
    return `see which task works on ${formatGuestTitle(locked)}; when none does, on ${locked.node}: ${formatUnlockCommand(locked)}`;
  const managed = left.filter((guest) => guest.ha !== undefined);
  if (left.length > 0 && managed.length === 0) return 'look at these guests on their node';
  const container = managed.find(({ kind }) => kind === 'lxc');
  // The manager shuts a container down to move it, and never stops it hard (migrate of PVE::HA::Resources::PVECT). `pct stop` would tell it
  // to leave the container down.
  const deaf =
    container === undefined
      ? ''
      : `; if ${formatGuestTitle(container)} does not shut down, on ${container.node}: lxc-stop --kill --name ${container.vmid}`;
  return `see why with: ha-manager status, and the log of pve-ha-crm on the HA master${deaf}`;
}

/** @throws PauseError when the manager has had its time */
function assertMaintenanceInTime(behind: string | undefined, { ha }: ClusterState, { step, beganAtMs, context }: DrainStepState): void {
  const { config, ports } = context.runtime;
  if (behind === undefined || ports.clock.elapsed() - beganAtMs < minutesToMs(config.deadlines.maintenance)) return;
  const state = ha.known && ha.value.kind === 'used' ? ha.value.nodes[step.node]?.state : undefined;
  if (state === 'unknown' || state === 'fence')
    throw new PauseError('maintenance.deadline', {
      what: `${step.node} was lost while it was emptied`,
      seen: behind,
      next: `find out why, and bring it back; HA guests of it are started elsewhere meanwhile; then: proxroll resume`,
    });
  throw new PauseError('maintenance.deadline', haMaintenanceOnHandler.onTimeout({ ...step, kind: 'maintenance-on' }, behind).reason);
}

/** Asks about guests that will leave this node first, while another one still settles, or packages are fetched. */
export async function prefetchDrainPreconditions(node: string, context: RunContext): Promise<void> {
  if (hasPrefetchedPreconditions(node, context)) return;
  const first = listNextGuestsToMove(node, { failed: new Map() }, context);
  await prefetchMigrationPreconditions(first, context.getClusterState(), createPreconditionCache(node, context));
}

function listNextGuestsToMove(node: string, { failed }: Pick<DrainStepState, 'failed'>, context: RunContext): readonly GuestFacts[] {
  const seen = context.getClusterState().guests;
  const guests = seen.known ? seen.value : [];
  const givers = listPendingCapacityMoves(node, guests, context.state(), failed).map(({ guest }) => guest);
  return limitToPrefetchBatch(
    [...givers, ...sortGuestsByMemoryDescending(guests.filter((guest) => guest.node === node && needsEvacuation(guest)))],
    context,
  );
}

/** Asked about now, so that they need not wait for the answer later. */
function limitToPrefetchBatch(guests: readonly GuestFacts[], context: RunContext): readonly GuestFacts[] {
  return guests.filter(({ lock }) => lock === undefined).slice(0, 2 * context.runtime.config.limits.moves_at_once);
}
