/** Runs one round of a return step: finds the guests that are still away, and starts the operations that bring them home. */
import { isAtIncomingMigrationLimit, countFreeMigrationSlots, type InFlightMove } from '../placement/concurrency.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import { isNameServer } from '../../../gates/name-servers.ts';
import { listVmidsAwaitingStart, type TemporaryGuestChange } from '../../../model/run/temporary-change.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { findMigrationObstacles, getMigrationOptions } from '../placement/targets.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { type MoveGuestsBackStep, buildNodeStepId } from '../../../model/plan/step.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { minutesToMs } from '../../../engine/steps/step-limits.ts';
import {
  hasGuestWithoutActiveMove,
  hasGuestWaitedTooLong,
  isGuestUnlockedAndRetryDue,
  getMigrationResultsByStep,
  type MoveDispatchResult,
  type MigrationStepState,
} from '../migration/mover.ts';
import type { GuestMove } from '../../../engine/journal/run-state.ts';
import { evacuationNeedsTargetNode } from '../../../model/guests/evacuation-method.ts';
import { assessGuestRestart } from '../discovery/dependencies.ts';
import { updateHaSettleProgress, findUnsettledHaState, type HaSettleProgress, type UnsettledHaState } from '../discovery/ha-settled.ts';
import { isGuestUp } from '../discovery/live-guests.ts';
import type { InterruptionCircumstances } from '../discovery/name-server-activity.ts';
import { prefetchDrainPreconditions } from './drain-prefetch.ts';
import {
  findTimedOutShutdownRequestTimeMs,
  findPendingShutdownRequestTimeMs,
  checkGuestRestartedSinceShutdown,
  listGuestChangesToRevert,
  detectNodeRebootSinceGuestMove,
  checkGuestReturnComplete,
  canChangeInvolveGuestShutdown,
  wasGuestRestartedAfterFailedReturn,
} from '../migration/return-status.ts';
import { refreshClusterState, type ClusterWithGuests } from '../discovery/refresh.ts';
import {
  startGuestOperation,
  findGuestTemporaryChange,
  shutdownGracePeriodMs,
  getActiveGuestMoves,
  runHooksBeforeGuestOperation,
} from '../migration/guest-operation.ts';
import { requestHaMoveToOriginalNode, restoreHaRequestedState, recordStrandedHaGuests } from '../migration/ha-return.ts';
import { describePendingHaContainerStart, getHaGuestLocations } from '../migration/ha-drain.ts';
import { getFirstGuestOperation, getNextOfflineMovePhase, findOnlineFallbackNode } from '../migration/offline-move-phases.ts';
import { needsUnavailableSharedStorage, isGuestNextInStartOrder } from '../migration/remaining-guests.ts';
import { isHeldInHaMaintenance, keepGuestOnNewerRelease } from '../migration/release-boundary.ts';
import { listCapacityObstaclesToGuestReturn } from '../migration/reserved-capacity.ts';
import { usesStorageOfGuest } from '../migration/storage-server-shutdown.ts';

/**
 * How long to wait when a guest cannot move back to its home node. A node that has just rebooted may briefly be unreachable or still in
 * maintenance.
 */
const blockedReturnTimeoutMs = 5 * 60_000;
/** The whole cluster is observed again at this interval while a guest is blocked. */
const stateRefreshIntervalMs = 30_000;
/** How long to wait before retrying a failed move or start whose cause may be temporary. */
export const operationRetryDelayMs = 60_000;
/**
 * How long a stopped guest waits for its shared storage to become available. After that we try to start it anyway, so that Proxmox VE
 * reports what is wrong.
 */
const storageTimeoutMs = 5 * 60_000;

export interface ReturnState extends MigrationStepState<MoveGuestsBackStep> {
  /** The guests that had not yet been moved back or started at the last poll. */
  away: readonly AwayGuest[];
  clusterObservedAtMs: number;
  haProgress: HaSettleProgress;
}

interface AwayGuest {
  readonly guest: GuestFacts;
  readonly loan: TemporaryGuestChange;
  /** Set if the guest was asked to shut down but is still running. The run waits for it to stop and then starts it again. */
  readonly isShuttingDown?: true;
}

export async function dispatchReturnMoves(
  activeMoves: readonly GuestMove[],
  mover: ReturnState,
): Promise<{ readonly done: true } | MoveDispatchResult> {
  const { step, context } = mover;
  const observed = await refreshClusterState(context);
  const { snapshot: cluster, guests } = observed;
  // The HA manager has nothing to bring back to a node that stays in maintenance, so the step does not wait for it.
  const isHeld = isHaMaintenanceKept(step, context) || isHeldInHaMaintenance(step.node, cluster, context);
  const unsettled = isHeld ? undefined : findUnsettledHaState(step.node, cluster);
  if (isHeld) giveUpOnHaGuests(mover);
  await recordStrandedHaGuests(step.node, observed, unsettled === undefined, context);
  const away = await listGuestsStillAway(activeMoves, observed, mover);
  const waiting = away.map(({ guest }) => guest);
  if (unsettled === undefined)
    getMigrationResultsByStep(context).set(step.id, { yes: true, ...getHaGuestLocations(step.node, guests, context) });
  if (away.length === 0 && activeMoves.length === 0 && unsettled === undefined) {
    const isOnline = getNodeOrThrow(cluster, step.node).online;
    const seen = isOnline ? await describePendingHaContainerStart(step.node, observed, context, 'back') : undefined;
    return seen === undefined
      ? { done: true }
      : { done: false, seen, progress: ['ha-start'], waiting, hasIdleGuests: true, hasFreeSlot: true };
  }
  mover.pause ??= checkHaSettleTimeout(unsettled, mover);
  const candidates = mover.pause === undefined ? away : await listStartableGuests(away, mover);
  if (mover.pause !== undefined && candidates.length === 0 && activeMoves.length === 0) throw mover.pause;
  if (context.stop.aborted)
    return { done: false, seen: 'asked to stop', progress: ['stopping'], waiting, hasIdleGuests: false, hasFreeSlot: false };
  const { limits } = context.runtime.config;
  const freeSlots = countFreeMigrationSlots(step.node, activeMoves, cluster, limits);
  const waitsForStorage = ({ guest, loan: change }: AwayGuest) =>
    (needsOnlyStart(change) || change.kind === 'ha-stopped') &&
    (away.some((server) => server.isShuttingDown === true && usesStorageOfGuest(guest, server.guest, cluster)) ||
      (needsUnavailableSharedStorage(guest, cluster) && !hasGuestWaitedTooLong(guest.vmid, storageTimeoutMs, mover)));
  const ready = candidates.filter(
    (awayGuest) => awayGuest.isShuttingDown !== true && isGuestUnlockedAndRetryDue(awayGuest.guest, mover) && !waitsForStorage(awayGuest),
  );
  const activeChanges = listGuestChangesToRevert(step, context).filter((change) => activeMoves.some(({ vmid }) => vmid === change.vmid));
  const starting = new Set([...ready.map(({ loan: change }) => change), ...activeChanges].filter(needsOnlyStart).map(({ vmid }) => vmid));
  const others = guests.filter(({ vmid }) => starting.has(vmid));
  // The node's own guests return first. Guests that were moved to make room for them only fit on their original nodes again after that.
  const due = [...ready]
    .sort((a, b) => Number(a.loan.home !== step.node) - Number(b.loan.home !== step.node))
    .filter(({ guest, loan: change }) => !needsOnlyStart(change) || isGuestNextInStartOrder(guest, others, cluster));
  const circumstances: InterruptionCircumstances = {
    starting: listVmidsAwaitingStart(away.map(({ loan: change }) => change)),
    leavingMaintenance: isHeld ? undefined : step.node,
    isOptional: true,
  };
  const sent: InFlightMove[] = [];
  for (const awayGuest of due) {
    const { guest, loan: change } = awayGuest;
    // HA guests are exempt from proxroll's concurrency limit, because the HA manager applies its own.
    const isManaged = change.kind === 'ha-moved' || change.kind === 'ha-stopped';
    const isTargetAtLimit =
      guest.node !== change.home && isAtIncomingMigrationLimit(change.home, [...activeMoves, ...sent], cluster, limits);
    if (!isManaged && (sent.length >= freeSlots || isTargetAtLimit)) continue;
    const outcome = await sendHome(awayGuest, cluster, circumstances, mover);
    // A name server that waits for the other one must leave its slot free, because the other one may need it to start.
    if (!isManaged && outcome !== 'waits-for-name-server') sent.push({ from: guest.node, to: change.home });
  }
  const next = findNextNode(step, context);
  if (next !== undefined && getActiveGuestMoves(context).length > 0) await prefetchDrainPreconditions(next, context);
  await refreshStateIfBlocked(cluster, mover);
  mover.away = away;
  const titles = new Set([...waiting.map(formatGuestTitle), ...getActiveGuestMoves(context).map(({ title }) => title)]);
  const seen = [
    ...(titles.size === 0 ? [] : [`not back yet: ${[...titles].join(', ')}`]),
    ...(unsettled === undefined ? [] : [unsettled.seen]),
  ];
  return {
    done: false,
    seen: seen.join('; '),
    progress: [[...titles], unsettled?.progress],
    waiting,
    hasIdleGuests: hasGuestWithoutActiveMove(waiting, context),
    hasFreeSlot: sent.length < freeSlots,
  };
}

/** Revert steps run one after another, so an HA maintenance that is still in place when such a return begins will not end during it. */
function isHaMaintenanceKept(step: MoveGuestsBackStep, context: RunContext): boolean {
  const isRevert = step.id !== buildNodeStepId(step.node, 'return');
  return isRevert && context.state().loans.some((change) => change.kind === 'ha-maintenance' && change.node === step.node);
}

/** Marks the HA guests that cannot be moved back or started, because their node is still in HA maintenance. */
function giveUpOnHaGuests({ step, records, context }: ReturnState): void {
  for (const { kind, vmid } of listGuestChangesToRevert(step, context))
    if (kind === 'ha-stopped' || kind === 'ha-moved') records.get(vmid).strandedReason = `${step.node} is still in HA maintenance`;
}

/**
 * Returns the guests that still have to be moved back or started, except those that the run has given up on. Guests that need no further
 * action are recorded as finished in the journal.
 */
async function listGuestsStillAway(
  activeMoves: readonly GuestMove[],
  { guests, snapshot: cluster }: ClusterWithGuests,
  mover: ReturnState,
): Promise<readonly AwayGuest[]> {
  const { step, context } = mover;
  const away: AwayGuest[] = [];
  for (const change of listGuestChangesToRevert(step, context)) {
    const { vmid } = change;
    const record = mover.records.get(vmid);
    if (record.strandedReason !== undefined || activeMoves.some((move) => move.vmid === vmid)) continue;
    const guest = guests.find((candidate) => candidate.vmid === vmid);
    if (guest === undefined) {
      await context.record({ type: 'loan.returned', loan: change, detail: 'the guest no longer exists', gone: true });
      continue;
    }
    const shutdownStartMs = await findPendingShutdownRequestTimeMs(change, guest, context);
    if (shutdownStartMs !== undefined) {
      if (context.runtime.ports.clock.now() - shutdownStartMs < shutdownGracePeriodMs)
        away.push({ guest, loan: change, isShuttingDown: true });
      else await giveUpOnShutdown(change, guest, shutdownStartMs, mover);
      continue;
    }
    const settled = record.isLost ? undefined : await checkGuestReturnComplete(change, guest, context);
    if (settled !== undefined) {
      await context.record({ type: 'loan.returned', loan: change, detail: settled });
      continue;
    }
    if (await keepGuestOnNewerRelease(change, guest, cluster, context)) continue;
    // A guest whose shutdown timed out may still be shutting down, because a jump of the wall clock can make its grace period seem to be
    // over.
    const askedAtMs = findTimedOutShutdownRequestTimeMs(guest, change, context);
    const hasFailedBefore = askedAtMs !== undefined || wasGuestRestartedAfterFailedReturn(guest, mover.beganAtMs, context);
    const needsOperation =
      !hasFailedBefore || !(await isGuestUp(guest, context)) || (await checkGuestRestartedSinceShutdown(change, guest, askedAtMs, context));
    if (needsOperation) away.push({ guest, loan: findGuestTemporaryChange(vmid, context) ?? change });
    else if (askedAtMs !== undefined) await giveUpOnShutdown(change, guest, askedAtMs, mover);
    else
      record.strandedReason =
        'the guest was already shut down once for a failed attempt to move it back; not retrying, to avoid more downtime';
  }
  return away;
}

/**
 * Stops waiting for a guest that is slow to shut down, and marks it to be reported. If the step runs again later and the guest has stopped
 * by then, the guest is started.
 */
async function giveUpOnShutdown(
  change: TemporaryGuestChange,
  { node }: GuestFacts,
  askedAtMs: number,
  { records, context }: ReturnState,
): Promise<void> {
  const moved = change.kind === 'guest-stopped' && node !== change.home ? { on: node } : {};
  if (canChangeInvolveGuestShutdown(change) && change.askedAtMs === undefined)
    await context.record({ type: 'loan.taken', loan: { ...change, ...moved, askedAtMs } });
  records.get(change.vmid).strandedReason = 'the guest is still running although it was asked to shut down';
}

/**
 * Checks how long the HA manager has been moving its services back. The next node is not patched until they have settled.
 *
 * @returns A pause if the HA manager has timed out or will never finish.
 */
function checkHaSettleTimeout(unsettled: UnsettledHaState | undefined, mover: ReturnState): PauseError | undefined {
  const { config, ports } = mover.context.runtime;
  const { maintenance, guest } = config.deadlines;
  if (unsettled === undefined) return undefined;
  const now = ports.clock.elapsed();
  mover.haProgress = updateHaSettleProgress(unsettled, mover.haProgress, now);
  if (!unsettled.isPermanent && now - mover.haProgress.sinceMs < minutesToMs(maintenance + guest)) return undefined;
  return new PauseError('maintenance.deadline', {
    what: `HA services have not reached a stable state since ${mover.step.node} left maintenance`,
    seen: unsettled.seen,
    next: unsettled.next,
  });
}

/**
 * Lists the stopped guests that can be started now. The run starts them before it pauses over a problem with another guest, so that they do
 * not stay down during the pause.
 */
async function listStartableGuests(away: readonly AwayGuest[], { records, context }: ReturnState): Promise<readonly AwayGuest[]> {
  const down: AwayGuest[] = [];
  const candidates = away.filter(
    ({ guest, isShuttingDown }) => guest.lock === undefined && !records.get(guest.vmid).isLost && isShuttingDown !== true,
  );
  for (const awayGuest of candidates)
    if (needsOnlyStart(awayGuest.loan) || (await getNextOfflineMovePhase(awayGuest.guest, context)) !== undefined) down.push(awayGuest);
  return down;
}

/** Returns whether the guest was stopped, or went down with its node, without being moved. */
function needsOnlyStart({ kind }: TemporaryGuestChange): boolean {
  return kind === 'guest-stopped' || kind === 'guest-left';
}

export function findNextNode(step: MoveGuestsBackStep, context: RunContext): string | undefined {
  const { plan, nodesDone } = context.state();
  return plan?.tracks.find(({ node }) => node !== step.node && !nodesDone.some((done) => done.node === node))?.node;
}

async function sendHome(
  { guest, loan: change }: AwayGuest,
  cluster: ClusterState,
  circumstances: InterruptionCircumstances,
  mover: ReturnState,
): Promise<'waits-for-name-server' | void> {
  const { context } = mover;
  const { home } = change;
  if (change.kind === 'guest-stopped' || change.kind === 'guest-left') return startGuestOperation(guest, 'start', guest.node, context);
  if (change.kind === 'ha-stopped') return restoreHaRequestedState(change, cluster, context);
  if (change.kind === 'ha-moved') return requestHaMoveToOriginalNode(guest, change, mover, cluster, circumstances);
  const { config } = context.runtime;
  const phase = await getNextOfflineMovePhase(guest, context);
  const reboot = phase === undefined && guest.node !== home ? await detectNodeRebootSinceGuestMove(guest, context) : undefined;
  if (reboot === 'autostart-running') return;
  const record = mover.records.get(guest.vmid);
  const { homeStartFailure } = record;
  const fallbackNode = homeStartFailure === undefined ? undefined : findOnlineFallbackNode(guest.vmid, guest.node, cluster, context);
  if (homeStartFailure !== undefined && fallbackNode !== undefined) {
    record.offlineMoveFailure = `${guest.node}: ${homeStartFailure}`;
    return startGuestOperation(guest, 'offline-migration', fallbackNode, context);
  }
  if (phase === 'start' || reboot === 'autostart-over' || guest.node === home)
    return startGuestOperation(guest, 'start', guest.node, context);
  const options = getMigrationOptions(guest, cluster, config, {
    olderTargets: 'allow',
    haMaintenance: 'allow',
    nearlyFull: 'allow',
    forbiddenTargets: [],
  });
  const verdict = phase === undefined ? await assessGuestRestart(guest, cluster, context, circumstances) : undefined;
  const obstacles = [
    ...(options.way === undefined || evacuationNeedsTargetNode(options.way) ? [] : ['the policy for this guest does not allow migration']),
    ...findMigrationObstacles(guest, home, cluster, options),
    ...listCapacityObstaclesToGuestReturn(guest, home, cluster, context),
    ...(verdict === undefined || verdict.kind === 'proceed' ? [] : [verdict.why]),
  ];
  if (options.way === 'ha-manager') {
    // Someone has added the guest to HA since it left, so the HA manager has to move it.
    const { vmid, guest: kind, title } = change;
    return context.record({ type: 'loan.taken', loan: { kind: 'ha-moved', vmid, guest: kind, title, home } });
  }
  if (obstacles.length === 0 && options.way !== undefined) {
    record.blockedSinceMs = undefined;
    const operation = phase === 'move' ? 'offline-migration' : getFirstGuestOperation(options.way, guest);
    if (await runHooksBeforeGuestOperation(guest, operation, context)) return;
    return startGuestOperation(guest, operation, operation === 'halt' ? guest.node : home, context);
  }
  // A stopped guest that cannot move home is started where it is.
  if (phase === 'move') {
    record.offlineMoveFailure = `${home}: ${obstacles.join('; ')}`;
    return startGuestOperation(guest, 'start', guest.node, context);
  }
  // The other name server's move or start has a timeout of its own, which may be longer.
  if (verdict?.kind === 'wait' && obstacles.length === 1 && isNameServer(guest, context.getClusterState())) return 'waits-for-name-server';
  if (hasGuestWaitedTooLong(guest.vmid, blockedReturnTimeoutMs, mover)) record.strandedReason = `${home}: ${obstacles.join('; ')}`;
}

/**
 * Refreshes the cluster state periodically while a guest cannot move home. Guests whose home node is offline are ignored, because a refresh
 * could not help them.
 */
async function refreshStateIfBlocked(cluster: ClusterState, mover: ReturnState): Promise<void> {
  const { step, context } = mover;
  const now = context.runtime.ports.clock.elapsed();
  const isOnline = (name: string) => cluster.nodes.some((node) => node.name === name && node.online);
  const isAnyBlocked = listGuestChangesToRevert(step, context).some(
    ({ vmid, home }) => mover.records.get(vmid).blockedSinceMs !== undefined && isOnline(home),
  );
  if (!isAnyBlocked || now - mover.clusterObservedAtMs < stateRefreshIntervalMs) return;
  mover.clusterObservedAtMs = now;
  await context.refreshClusterState();
}
