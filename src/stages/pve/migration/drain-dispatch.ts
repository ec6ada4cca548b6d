/**
 * Starts moving guests off a node. Each guest's target is chosen from the current cluster state. Before a guest leaves, its original node
 * is written to the journal, so that the guest can be moved back later.
 */
import { isAtIncomingMigrationLimit } from '../placement/concurrency.ts';
import { guestToMachineIdentity, listGuestsUsingMachineStorage } from '../../../gates/dependencies.ts';
import { formatGuestTitle, getRequiredMemoryBytes, type GuestFacts } from '../../../model/guests/guest.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { chooseMigrationTarget, listMigrationTargets, type MigrationTargetChoice } from '../placement/targets.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { DrainStep } from '../../../model/plan/step.ts';
import type { ClusterWithGuests } from '../discovery/refresh.ts';
import {
  isMethodUsableForRebalancing,
  evacuationNeedsTargetNode,
  evacuationRestartsGuest,
  chooseEvacuationMethod,
} from '../../../model/guests/evacuation-method.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { createUnsafeRebootPause } from '../../../engine/safety/disruption-gate.ts';
import { listMovesOfGuest, type GuestMove } from '../../../engine/journal/run-state.ts';
import { assessGuestRestart } from '../discovery/dependencies.ts';
import { hasGuestWaitedTooLong, isGuestUnlockedAndRetryDue, addFailedMoveAttempt, type MigrationStepState } from './mover.ts';
import { getMigrationBlockersByNode, type MigrationPreconditionCache } from './precondition-cache.ts';
import {
  startGuestOperation,
  findGuestTemporaryChange,
  recordGuestStopped,
  getActiveGuestMoves,
  runHooksBeforeGuestOperation,
} from './guest-operation.ts';
import { getFirstGuestOperation, findOnlineFallbackNode, findNodeWhereStartFailed } from './offline-move-phases.ts';
import {
  getStorageReservedForMoves,
  getMemoryReservedForHaMoves,
  getMemoryReservedForMoves,
  sumReservedBytesByTarget,
  type ReservedBytesByTargetNodeOrStorage,
  findPlannedTargetNode,
  listPendingMovesToFreeCapacity,
} from './reserved-capacity.ts';
import { isPauseOrCancelRequested } from '../../../engine/lifecycle/control-requests.ts';
import type { GuestOperation } from '../../../model/run/event.ts';
import { admitGuestsOfStep } from '../../../engine/planning/admit-step.ts';

export interface DrainState extends MigrationStepState<DrainStep> {
  readonly preconditions: MigrationPreconditionCache;
}

/**
 * How long the run waits when no node can take a guest. The cause is often temporary, such as a failed query, stale metrics or a booting
 * node.
 */
const noTargetTimeoutMs = 60_000;

/**
 * Starts the next phase for a guest that was stopped for an offline move.
 *
 * The guest moves to another node, or is started where it is if no node can take it. If it fails to start on its target, it moves back.
 */
export async function continueOfflineMove(
  guest: GuestFacts,
  phase: 'move' | 'start',
  cluster: ClusterState,
  drain: DrainState,
): Promise<void> {
  const { context } = drain;
  if (guest.lock !== undefined) return;
  const { vmid, kind, node } = guest;
  if (findGuestTemporaryChange(vmid, context) === undefined)
    await recordGuestStopped({ vmid, kind, title: formatGuestTitle(guest) }, node, context);
  const last = listMovesOfGuest(context.state(), vmid).at(-1);
  const fallbackNode = findOnlineFallbackNode(vmid, node, cluster, context);
  if (fallbackNode !== undefined) return startGuestOperation(guest, 'offline-migration', fallbackNode, context);
  // The guest is already down, so we try another target before starting it on its old node.
  const canTryAnotherTarget =
    last?.how === 'offline-migration' &&
    last.end === 'stayed' &&
    drain.records.get(vmid).failedAttempts.length < context.runtime.config.attempts.guest;
  if (phase === 'start' && !canTryAnotherTarget) return startGuestOperation(guest, 'start', node, context);
  const choice = chooseDrainTarget(guest, [], cluster, drain);
  if ('node' in choice) return startGuestOperation(guest, 'offline-migration', choice.node, context);
  addFailedMoveAttempt(vmid, { to: 'another node', why: choice.refused.join('; ') }, drain);
  return startGuestOperation(guest, 'start', node, context);
}

function isTargetAtMoveLimit(node: string, cluster: ClusterState, context: RunContext): boolean {
  return isAtIncomingMigrationLimit(node, getActiveGuestMoves(context), cluster, context.runtime.config.limits);
}

/**
 * Starts migrating or shutting down a guest of the node that is being drained.
 *
 * @returns `false` if the guest has to wait, for example because no node can take it yet or its target is busy with other migrations.
 */
export async function tryEvacuateGuest(
  guest: GuestFacts,
  waiting: readonly GuestFacts[],
  cluster: ClusterState,
  drain: DrainState,
): Promise<boolean> {
  const { context } = drain;
  const { config } = context.runtime;
  const title = formatGuestTitle(guest);
  const method = chooseEvacuationMethod(guest, cluster, config);
  if (method === 'block')
    throw new PauseError('drain.refused', {
      what: `${title} prevents ${guest.node} from being drained`,
      seen: 'the policy for this guest is set to "block"',
      next: (retry) => `migrate ${title} manually or change its policy, then: ${retry}`,
    });
  if (await mustWaitForWork(guest, cluster, drain)) return false;
  if (method === 'shutdown') {
    if (!(await mayBeginOperation(guest, 'shutdown', cluster, drain))) return false;
    await recordShutdownRequest(guest, guest.node, context, guest.node === drain.step.node ? undefined : drain.step.node);
    await startGuestOperation(guest, 'shutdown', guest.node, context);
    return true;
  }
  const obstacles = await getMigrationBlockersByNode(guest, cluster, drain.preconditions);
  if (obstacles === 'not-now') return false;
  const reserved = {
    memory: getMemoryReservedForHaMoves(guest.node, cluster, context),
    disks: getStorageReservedForMoves(getActiveGuestMoves(context), cluster),
  };
  const choice = chooseDrainTarget(guest, waiting, cluster, drain, obstacles, reserved);
  if ('refused' in choice) {
    // The guest would fit if no memory were reserved for other migrations. It therefore waits until the real memory usage of those other
    // guests is known.
    if ('node' in chooseDrainTarget(guest, waiting, cluster, drain, obstacles)) return false;
    if (!hasGuestWaitedTooLong(guest.vmid, noTargetTimeoutMs, drain)) return false;
    throw new PauseError('drain.no-target', {
      what: `cannot move ${title} off ${guest.node}: no other node can take it`,
      seen: choice.refused.join('; '),
      next: (retry) =>
        `free up capacity on another node, or allow proxroll to shut the guest down (guests.by_vmid.${guest.vmid}: shutdown), then: ${retry}`,
    });
  }
  drain.records.get(guest.vmid).blockedSinceMs = undefined;
  if (isTargetAtMoveLimit(choice.node, cluster, context)) return false;
  const operation = getFirstGuestOperation(method, guest);
  if (!(await mayBeginOperation(guest, operation, cluster, drain))) return false;
  if (operation === 'halt') {
    await recordShutdownRequest(guest, getHomeNode(guest, context), context);
    await startGuestOperation(guest, operation, guest.node, context);
    return true;
  }
  await recordGuestMoved(guest, choice.node, context);
  await startGuestOperation(guest, operation, choice.node, context);
  return true;
}

/** The last check before a guest is moved or stopped. If it fails, the drain's next round observes the cluster again or winds down. */
async function mayBeginOperation(guest: GuestFacts, operation: GuestOperation, cluster: ClusterState, drain: DrainState): Promise<boolean> {
  const { step, context } = drain;
  await admitGuestsOfStep(step, cluster, context);
  return !(await runHooksBeforeGuestOperation(guest, operation, context)) && !(await isPauseOrCancelRequested(context));
}

/**
 * Checks whether stopping the guest now would interrupt running work, in which case the guest has to wait.
 *
 * @throws PauseError if waiting cannot make it safe to stop the guest.
 */
async function mustWaitForWork(guest: GuestFacts, cluster: ClusterState, { records, context }: DrainState): Promise<boolean> {
  const verdict = await assessGuestRestart(guest, cluster, context);
  if (verdict.kind === 'refuse') throw createUnsafeRebootPause({ node: formatGuestTitle(guest) }, verdict);
  records.get(guest.vmid).blockingWork = verdict.kind === 'proceed' ? undefined : `${formatGuestTitle(guest)}: ${verdict.why}`;
  return verdict.kind === 'wait';
}

/**
 * Pauses the run if the guest failed to start on its target and was moved back. Another attempt would only cause more downtime.
 *
 * @throws PauseError
 */
export function assertGuestStartedOnTarget(guest: GuestFacts, { records, context }: DrainState): void {
  const { guests, paused } = context.state();
  const moves = listMovesOfGuest({ guests }, guest.vmid);
  const target = findNodeWhereStartFailed(moves);
  if (target === undefined || (moves.at(-1)?.startedAtMs ?? 0) < (paused?.atMs ?? 0)) return;
  const why = records
    .get(guest.vmid)
    .failedAttempts.filter(({ to }) => to === target)
    .at(-1)?.why;
  throw new PauseError('drain.refused', {
    what: `${formatGuestTitle(guest)} failed to start on ${target}, so it was moved back to ${guest.node} and is running there again`,
    seen: `${target}: ${why ?? 'see the task log on that node'}`,
    next: (retry) => `fix the cause, or allow proxroll to shut the guest down (guests.by_vmid.${guest.vmid}: shutdown), then: ${retry}`,
  });
}

/**
 * Journals the guest as stopped before its shutdown is requested. The entry stays even if the shutdown times out, because the request
 * cannot be withdrawn and the guest may still stop.
 */
async function recordShutdownRequest(guest: GuestFacts, home: string, context: RunContext, forNode?: string): Promise<void> {
  const existing = findGuestTemporaryChange(guest.vmid, context);
  if ((existing?.kind === 'guest-stopped' || existing?.kind === 'ha-stopped') && existing.home === home) return;
  await recordGuestStopped({ vmid: guest.vmid, kind: guest.kind, title: formatGuestTitle(guest) }, home, context, forNode);
}

function chooseDrainTarget(
  guest: GuestFacts,
  waiting: readonly GuestFacts[],
  cluster: ClusterState,
  { records, context }: DrainState,
  obstacles: Readonly<Record<string, readonly string[]>> = {},
  reserved: { readonly memory: ReservedBytesByTargetNodeOrStorage; readonly disks: ReservedBytesByTargetNodeOrStorage } = {
    memory: {},
    disks: {},
  },
): MigrationTargetChoice {
  const { config } = context.runtime;
  const planned = findPlannedTargetNode(guest, guest.node, context.state());
  const options = {
    obstaclesByNode: obstacles,
    reservedBytes: sumReservedBytesByTarget(getMemoryReservedForMoves(getActiveGuestMoves(context), cluster), reserved.memory),
    copying: reserved.disks,
    alsoLeaving: waiting.filter(
      (other) => other.vmid !== guest.vmid && evacuationNeedsTargetNode(chooseEvacuationMethod(other, cluster, config)),
    ),
    olderTargets: 'allow' as const,
    ...(planned === undefined ? {} : { planned }),
  };
  // A node to which this guest has already failed to migrate is only tried again if no other node can take the guest.
  const elsewhere = chooseMigrationTarget(guest, cluster, config, {
    ...options,
    exclude: records.get(guest.vmid).failedAttempts.map((attempt) => attempt.to),
  });
  return 'refused' in elsewhere ? chooseMigrationTarget(guest, cluster, config, options) : elsewhere;
}

/**
 * Returns the node to which the guest must be moved back later. This is its current node, unless the run has already moved the guest here
 * from another node.
 */
function getHomeNode(guest: GuestFacts, context: RunContext): string {
  const existing = findGuestTemporaryChange(guest.vmid, context);
  return existing?.kind === 'guest-moved' ? existing.home : guest.node;
}

/** Lists the planned moves that free capacity on other nodes for the drained guests, and that can start now. */
export function listReadyMovesToFreeCapacity(
  { guests, snapshot: cluster }: ClusterWithGuests,
  activeMoves: readonly GuestMove[],
  { step, records, context }: DrainState,
): readonly { readonly guest: GuestFacts; readonly to: string }[] {
  const { config } = context.runtime;
  const options = {
    reservedBytes: getMemoryReservedForMoves(getActiveGuestMoves(context), cluster),
    olderTargets: 'allow' as const,
    haMaintenance: 'allow' as const,
  };
  const pending = listPendingMovesToFreeCapacity(step.node, guests, context.state(), (vmid) => records.hasFailed(vmid));
  return pending.flatMap(({ guest, move }) => {
    const method = chooseEvacuationMethod(guest, cluster, config);
    if (
      records.get(guest.vmid).isCapacityMoveRejected ||
      activeMoves.some(({ vmid }) => vmid === guest.vmid) ||
      !isMethodUsableForRebalancing(method)
    )
      return [];
    if (evacuationRestartsGuest(method, guest.kind) && listGuestsUsingMachineStorage(guestToMachineIdentity(guest), cluster).length > 0)
      return [];
    const target = listMigrationTargets(guest, cluster, config, options).find((candidate) => candidate.node === move.to);
    return target !== undefined && target.obstacles.length === 0 ? [{ guest, to: move.to }] : [];
  });
}

/**
 * Starts moving a guest off another node to free capacity there.
 *
 * @returns `false` if the move was not started.
 */
export async function tryStartMoveToFreeCapacity(
  guest: GuestFacts,
  to: string,
  cluster: ClusterState,
  drain: DrainState,
): Promise<boolean> {
  const { context } = drain;
  if (!isGuestUnlockedAndRetryDue(guest, drain) || isTargetAtMoveLimit(to, cluster, context)) return false;
  if (await mustWaitForWork(guest, cluster, drain)) return false;
  const obstacles = await getMigrationBlockersByNode(guest, cluster, drain.preconditions);
  if (obstacles === 'not-now') return false;
  if (obstacles[to] !== undefined) {
    // The move that would free capacity is skipped. Whether the drained node's guests still fit is checked later, when their targets are
    // chosen.
    drain.records.get(guest.vmid).isCapacityMoveRejected = true;
    return false;
  }
  const operation = guest.kind === 'qemu' ? 'live-migration' : 'restart-migration';
  if (!(await mayBeginOperation(guest, operation, cluster, drain))) return false;
  await recordGuestMoved(guest, to, context, { sake: drain.step.node });
  await startGuestOperation(guest, operation, to, context);
  return true;
}

async function recordGuestMoved(guest: GuestFacts, to: string, context: RunContext, extra: { readonly sake?: string } = {}): Promise<void> {
  if (!context.runtime.config.return_guests) return;
  const { vmid, kind } = guest;
  const change = {
    kind: 'guest-moved',
    vmid,
    guest: kind,
    title: formatGuestTitle(guest),
    home: getHomeNode(guest, context),
    to,
    ...extra,
  } as const;
  await context.record({ type: 'loan.taken', loan: change });
}

export function sortGuestsByMemoryDescending(guests: readonly GuestFacts[]): readonly GuestFacts[] {
  const bytes = (guest: GuestFacts) => valueOrDefault(getRequiredMemoryBytes(guest), Infinity);
  return [...guests].sort((a, b) => bytes(b) - bytes(a) || a.vmid - b.vmid);
}
