/**
 * Drains a node, checking repeatedly which guests are still on it. proxroll moves non-HA guests itself, and only monitors the HA guests
 * that the HA manager moves.
 */
import { countFreeMigrationSlots } from '../placement/concurrency.ts';
import { formatGuestTitle } from '../../../model/guests/guest.ts';
import { PauseError } from '../../../model/run/pause.ts';
import type { DrainStep, StopGuestsStep } from '../../../model/plan/step.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { createPauseOnTimeoutHandler, type StepHandler } from '../../../engine/steps/step-handler.ts';
import { createUserRequestedPauseError, CancelRequestedError, type ControlRequest } from '../../../engine/lifecycle/control-requests.ts';
import { isTransientError } from '../../../engine/steps/transient-errors.ts';
import { minutesToMs } from '../../../engine/steps/step-limits.ts';
import {
  hasGuestWithoutActiveMove,
  createGuestMoverState,
  isGuestUnlockedAndRetryDue,
  moveGuests,
  guestMoverPollIntervalMs,
  getMigrationResultsByStep,
  type GuestMoverStrategy,
  type GuestMoverRoundResult,
  type MoveDispatchResult,
} from '../migration/mover.ts';
import type { GuestMove } from '../../../engine/journal/run-state.ts';
import { isHaInUse } from '../discovery/node-selectors.ts';
import {
  sortGuestsByMemoryDescending,
  assertGuestStartedOnTarget,
  listReadyMovesToFreeCapacity,
  continueOfflineMove,
  tryStartMoveToFreeCapacity,
  tryEvacuateGuest,
} from '../migration/drain-dispatch.ts';
import { checkPendingShutdowns, handleDrainMoveSuccess, handleDrainMoveFailure } from '../migration/drain-results.ts';
import { detectStartingStorageConsumers, pollStorageGuestShutdown } from '../migration/storage-server-shutdown.ts';
import { detectStartingGuests } from '../discovery/live-guests.ts';
import { hasHaMaintenanceEnded } from '../discovery/ha-settled.ts';
import { repeatHaMaintenanceRequest } from './ha-maintenance.ts';
import { freshClusterStateMaxAgeMs, repeatNodeChecks, waitForNodeChecksToPass } from './wait-for-checks.ts';
import { prefetchMigrationPreconditions, consumePrefetchedPreconditions } from '../migration/precondition-cache.ts';
import { ensureStorageServersLocated, refreshClusterState, withCurrentStorageServers } from '../discovery/refresh.ts';
import { getActiveGuestMoves } from '../migration/guest-operation.ts';
import {
  assertNoHaGuestInErrorState,
  assertNoGuestAbandonedByHa,
  assertNoHaContainerStuckStopped,
  describePendingHaMaintenance,
  describeActiveHaMoves,
  listActiveHaMoves,
  describePendingHaContainerStart,
  getHaGuestLocations,
} from '../migration/ha-drain.ts';
import { causedGuestDowntime } from '../migration/offline-move-phases.ts';
import {
  listGuestsStoppedByNodeReboot,
  listGuestsStoppedMidMove,
  listGuestsBlockingDrain,
  recordGuestsStoppedByNodeReboot,
  formatRemainingGuests,
  isGuestReadyToEvacuate,
} from '../migration/remaining-guests.ts';
import { type DrainStepState, describeStuckHaGuests, assertMaintenanceInTime, isShuttingDown, checkForStall } from './drain-watchdog.ts';
import { listNextGuestsToMove, limitToPrefetchBatch } from './drain-prefetch.ts';
import { confirmStepAllowed } from '../../../engine/safety/step-permission.ts';

const maxStateAgeMs = 60_000;

export const drainHandler: StepHandler<DrainStep> = {
  recheck: repeatNodeChecks,
  run: async (step, _remembered, context) => {
    // Discard the result of any earlier drain of this node by the same process.
    getMigrationResultsByStep(context).delete(step.id);
    // The cached cluster state may be outdated after a resume.
    if (context.getClusterStateAgeMs() > maxStateAgeMs) await context.refreshClusterState();
    const drain: DrainStepState = {
      ...createGuestMoverState(step, context),

      stall: { vmids: '', checkedAtMs: context.runtime.ports.clock.elapsed(), hasWarned: false },
      preconditions: consumePrefetchedPreconditions(step.node, context),

      hasWarnedOfPause: false,
      next: undefined,
    };
    const strategy: GuestMoverStrategy = {
      onArrived: (move, node) => handleDrainMoveSuccess(move, node, drain),
      onFailed: (move, result) => handleDrainMoveFailure(move, result, drain),
      finishEarly: async (activeMoves) => {
        const requested = await context.readControlRequest();
        const request = requested !== 'stop' && drain.pause !== undefined ? 'pause' : requested;
        return request === 'stop' || request === 'pause' ? await finishMovesAndPause(request, activeMoves, drain) : undefined;
      },
      dispatch: (activeMoves) => dispatchDrainMoves(activeMoves, drain),
    };
    const result = await moveGuests(drain, strategy, drain.beganAtMs + minutesToMs(context.runtime.config.deadlines.drain));
    if (result.done) return;
    const seen = [result.seen, ...(await describeStuckHaGuests(step, context))].join('; ');
    drain.pause ??= new PauseError('drain.deadline', drainHandler.onTimeout(step, seen).reason);
    // If the drain has timed out, the run still waits for the migrations and shutdowns that are in progress. Each of them has its own
    // timeout.
    await moveGuests(drain, strategy, Number.POSITIVE_INFINITY);
  },
  probe: async (step, _remembered, context) => {
    const { id, node } = step;
    const finalResult = getMigrationResultsByStep(context).get(id);
    if (finalResult !== undefined) return finalResult;
    await ensureStorageServersLocated(context);
    const observed = await refreshClusterState(context);
    const { guests, snapshot: cluster } = observed;
    const pendingMaintenance = describePendingHaMaintenance(node, cluster, context);
    const remaining = pendingMaintenance === undefined ? await listGuestsBlockingDrain(step, observed, context) : [];
    const stoppedMidMove = await listGuestsStoppedMidMove(guests, context);
    const seen =
      pendingMaintenance ??
      (listGuestsStoppedByNodeReboot(node, observed, context).length > 0
        ? 'a guest with the policy "leave" stays on the node and will be stopped by the reboot'
        : undefined) ??
      (stoppedMidMove.length > 0 ? 'a guest is waiting to be started on another node' : undefined) ??
      (remaining.length > 0 || getActiveGuestMoves(context).length > 0 ? formatRemainingGuests(node, remaining) : undefined) ??
      describeActiveHaMoves(node, observed) ??
      (await detectStartingGuests(node, guests, context)) ??
      (await describePendingHaContainerStart(node, observed, context));
    if (seen === undefined) return { yes: true, ...getHaGuestLocations(node, guests, context) };
    return { yes: false, seen, again: true, underWay: getActiveGuestMoves(context).length > 0 || stoppedMidMove.length > 0 };
  },
  pollMs: guestMoverPollIntervalMs,
  onTimeout: createPauseOnTimeoutHandler(
    'drain.deadline',
    (node) => `timed out while moving guests off ${node}`,
    (node, retry) => `migrate the remaining guests off ${node} manually, then: ${retry}`,
  ),
};

/**
 * Just before the reboot, shuts down the guests that the drain left running. The reboot checks must pass first, so that the guests are not down
 * while the run waits for those checks.
 */
export const stopGuestsHandler: StepHandler<StopGuestsStep> = {
  run: async (step, remembered, context) => {
    await waitForNodeChecksToPass(step.node, context, { reboots: true }, freshClusterStateMaxAgeMs);
    await confirmStepAllowed(step, context);
    await drainHandler.run(toDrainStep(step), remembered, context);
  },
  probe: (step, remembered, context) => drainHandler.probe(toDrainStep(step), remembered, context),
  pollMs: guestMoverPollIntervalMs,
  onTimeout: (step, seen) => drainHandler.onTimeout(toDrainStep(step), seen),
};

function toDrainStep(step: StopGuestsStep): DrainStep {
  return { ...step, kind: 'drain' };
}

async function dispatchDrainMoves(
  activeMoves: readonly GuestMove[],
  drain: DrainStepState,
): Promise<{ readonly done: true } | MoveDispatchResult> {
  const { step, records, context } = drain;
  const { node } = step;
  await ensureStorageServersLocated(context);
  const [observed] = await Promise.all([
    refreshClusterState(context),
    prefetchMigrationPreconditions(
      drain.next ?? listNextGuestsToMove(node, (vmid) => records.hasFailed(vmid), context),
      context.getClusterState(),
      drain.preconditions,
    ),
  ]);
  const { guests, booted } = observed;
  assertNoGuestAbandonedByHa(observed);
  await assertNoHaContainerStuckStopped(step, guests, context);
  const remaining = await listGuestsBlockingDrain(step, observed, context);
  const cluster = await withCurrentStorageServers(observed.snapshot, remaining, context);
  const pendingMaintenance = describePendingHaMaintenance(node, cluster, context);
  const haMoves = describeActiveHaMoves(node, observed);
  const stopped = await listGuestsStoppedMidMove(guests, context);
  for (const guest of remaining) assertGuestStartedOnTarget(guest, drain);
  checkPendingShutdowns(remaining, drain);
  await recordGuestsStoppedByNodeReboot(node, observed, context);
  if (
    remaining.length === 0 &&
    activeMoves.length === 0 &&
    stopped.length === 0 &&
    pendingMaintenance === undefined &&
    haMoves === undefined
  ) {
    const starting =
      (await detectStartingGuests(node, guests, context)) ?? (await describePendingHaContainerStart(node, observed, context));
    if (starting !== undefined)
      return {
        done: false,
        seen: starting,
        progress: guests.map((guest) => [guest.vmid, guest.node]),
        waiting: [],
        hasIdleGuests: true,
        hasFreeSlot: true,
      };
    // The node has rebooted, and the following steps need its current state.
    if (booted.has(node)) await context.refreshClusterState();
    getMigrationResultsByStep(context).set(step.id, { yes: true, ...getHaGuestLocations(node, guests, context) });
    return { done: true };
  }
  assertMaintenanceInTime(pendingMaintenance, cluster, drain);
  if (pendingMaintenance !== undefined && hasHaMaintenanceEnded(node, cluster.ha)) await repeatHaMaintenanceRequest(node, context);
  if (context.stop.aborted)
    return {
      done: false,
      seen: formatRemainingGuests(node, remaining),
      progress: ['stopping'],
      waiting: remaining,
      hasIdleGuests: false,
      hasFreeSlot: false,
    };
  const haGuests = remaining.filter((guest) => guest.ha !== undefined && isHaInUse(cluster));
  assertNoHaGuestInErrorState(haGuests, node);
  const nonHaGuests = remaining.filter((guest) => !haGuests.includes(guest));
  const busyVmids = new Set([...activeMoves, ...stopped.map(({ guest }) => guest)].map(({ vmid }) => vmid));
  // Locked guests are skipped, because another task is using them. They are moved once the lock is released, unless the drain times out
  // first.
  const waiting = nonHaGuests.filter(
    (guest) => isGuestUnlockedAndRetryDue(guest, drain) && !isShuttingDown(guest, drain) && !busyVmids.has(guest.vmid),
  );
  // Guests that are already stopped for an offline move are handled first and ignore the concurrency limit, to keep their downtime short.
  for (const { guest, phase } of stopped) await continueOfflineMove(guest, phase, cluster, drain);
  let freeSlots = countFreeMigrationSlots(node, activeMoves, cluster, context.runtime.config.limits) - stopped.length;
  // Moves that free capacity on other nodes go first, and the node's own guests wait until those have finished.
  const capacityMoves = listReadyMovesToFreeCapacity(observed, activeMoves, drain);
  for (const { guest, to } of capacityMoves)
    if (freeSlots > 0 && (await tryStartMoveToFreeCapacity(guest, to, cluster, drain))) freeSlots--;
  const waitsForCapacity = capacityMoves.length > 0 || activeMoves.some((move) => move.from !== node && move.to !== node);
  const autostart = waiting.length > 0 ? await detectStartingStorageConsumers(node, guests, context) : undefined;
  const ready =
    waitsForCapacity || autostart !== undefined
      ? []
      : waiting.filter((guest) => isGuestReadyToEvacuate(guest, remaining, cluster, context.runtime.config));
  for (const guest of sortGuestsByMemoryDescending(ready))
    if (freeSlots > 0 && (await tryEvacuateGuest(guest, waiting, cluster, drain))) freeSlots--;
  drain.next = limitToPrefetchBatch([...capacityMoves.map(({ guest }) => guest), ...sortGuestsByMemoryDescending(waiting)], context);
  const seen = [
    remaining.length === 0 && activeMoves.length === 0 && haMoves !== undefined ? haMoves : formatRemainingGuests(node, remaining),
    ...remaining.flatMap((guest) => (isShuttingDown(guest, drain) ? [`${formatGuestTitle(guest)} may still be shutting down`] : [])),
    ...[...capacityMoves.map(({ guest }) => guest), ...remaining].flatMap(({ vmid }) => records.get(vmid).blockingWork ?? []),
    ...[pendingMaintenance, autostart].filter((reason) => reason !== undefined),
  ].join('; ');
  const haNode = cluster.ha.known && cluster.ha.value.kind === 'used' ? cluster.ha.value.nodes[node] : undefined;
  await checkForStall(seen, remaining, guests, activeMoves, drain);
  return {
    done: false,
    seen,
    progress: [
      remaining.map((guest) => [guest.vmid, guest.lock, isShuttingDown(guest, drain)]),
      autostart !== undefined,
      [...capacityMoves.map(({ guest }) => guest), ...remaining].flatMap(({ vmid }) => records.get(vmid).blockingWork ?? []),
      remaining.length === 0 && activeMoves.length === 0 && listActiveHaMoves(node, observed).map(({ sid, state }) => [sid, state]),
      pendingMaintenance !== undefined && [haNode?.state, haNode?.lrmMode],
    ],
    waiting: remaining,
    hasIdleGuests: hasGuestWithoutActiveMove([...stopped.map(({ guest }) => guest), ...nonHaGuests], context),
    hasFreeSlot: freeSlots > 0,
  };
}

/**
 * Winds down a drain because the run has to pause or stop. No new guest is moved, and operations that are in progress are allowed to
 * finish.
 *
 * @throws PauseError, or the error for a stop request, once no operation is in progress.
 */
async function finishMovesAndPause(
  request: ControlRequest,
  activeMoves: readonly GuestMove[],
  drain: DrainStepState,
): Promise<GuestMoverRoundResult> {
  const { step, context } = drain;
  const why = drain.pause?.reason.what ?? `asked to ${request}`;
  if (activeMoves.length > 0) {
    const titles = activeMoves.map((move) => move.title).join(', ');
    await warnAboutPendingPause(titles, drain);
    return { done: false, seen: `${why}; waiting for ${titles}`, progress: ['moves'] };
  }
  const server = await pollStorageGuestShutdown(context);
  if (server !== undefined)
    return { done: false, seen: `${why}; waiting for ${server}, which serves storage, to shut down`, progress: ['storage-server'] };
  if (request === 'stop') throw new CancelRequestedError(`asked to stop in ${step.id}`);
  // Guests that were stopped for a move are started first, because a pause may last for days.
  if (context.state().guests.some(causedGuestDowntime)) {
    const { snapshot: cluster, guests } = await refreshClusterState(context);
    const down = (await listGuestsStoppedMidMove(guests, context)).filter(({ guest }) => !drain.records.get(guest.vmid).isLost);
    for (const { guest, phase } of down) await continueOfflineMove(guest, phase, cluster, drain);
    if (down.length > 0)
      return {
        done: false,
        seen: `${why}; first restarting ${down.map(({ guest }) => formatGuestTitle(guest)).join(', ')}`,
        progress: down.map(({ guest }) => guest.vmid),
      };
  }
  if (drain.pause !== undefined) throw drain.pause;
  const haActivity = await describeHaActivity(step.node, context);
  throw createUserRequestedPauseError(
    `paused while evacuating ${step.node}${haActivity === undefined ? ', with no migration in progress' : `; ${haActivity}`}`,
  );
}

/**
 * Describes the moves that the HA manager is still working on, because one of them may keep a container down while the run is paused.
 *
 * @returns `undefined` if the HA manager is idle or cannot be queried. A failed query is not retried, so that it does not delay the pause.
 */
async function describeHaActivity(node: string, context: RunContext): Promise<string | undefined> {
  if (!isHaInUse(context.getClusterState())) return undefined;
  try {
    const observed = await refreshClusterState(context);
    return describeActiveHaMoves(node, observed) ?? (await describePendingHaContainerStart(node, observed, context));
  } catch (error) {
    if (isTransientError(error)) return undefined;
    throw error;
  }
}

/**
 * Warns that the run is about to pause. The pause itself has to wait for running migrations, and a large guest can take an hour to move.
 */
async function warnAboutPendingPause(waitedFor: string, drain: DrainStepState): Promise<void> {
  if (drain.pause === undefined || drain.hasWarnedOfPause) return;
  drain.hasWarnedOfPause = true;
  const { what, next } = drain.pause.reason;
  const warning = `${what}; the run will pause once it has finished handling ${waitedFor}`;
  await drain.context.record({ type: 'warned', subject: drain.step.node, what: warning, next });
}
