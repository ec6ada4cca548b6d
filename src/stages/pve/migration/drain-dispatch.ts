/** Sends guests off a node: chooses where each goes on fresh facts, and notes its home before it leaves. */
import { isAtIncomingMigrationLimit } from '../placement/concurrency.ts';
import { identifyGuest, listStorageConsumers } from '../../../gates/dependencies.ts';
import { formatGuestTitle, getRequiredMemoryBytes, type GuestFacts } from '../../../model/guests/guest.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { chooseMigrationTarget, listMigrationTargets, type MigrationTargetChoice } from '../placement/targets.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { DrainStep } from '../../../model/plan/step.ts';
import type { ClusterWithGuests } from '../discovery/refresh.ts';
import {
  canMoveToFreeCapacity,
  needsTargetNode,
  methodRestartsGuest,
  chooseEvacuationMethod,
} from '../../../model/guests/evacuation-method.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { createDisruptionPause } from '../../../engine/safety/disruption-gate.ts';
import { listMovesOfGuest, type GuestMove } from '../../../engine/journal/run-state.ts';
import { assessGuestRestart } from '../discovery/dependencies.ts';
import { hasGuestWaitedTooLong, canOperateOnGuest, addFailedMoveAttempt, type MoverState } from './mover.ts';
import { getMigrationBlockersByNode, type MigrationPreconditionCache } from './precondition-cache.ts';
import { startGuestOperation, findGuestTemporaryChange, recordGuestStopped, getActiveMoves } from './guest-operation.ts';
import { getFirstGuestOperation, findOnlineFallbackNode, findNodeWhereStartFailed } from './offline-move-phases.ts';
import {
  getStorageReservedForMoves,
  getMemoryReservedForHaMoves,
  getMemoryReservedForMoves,
  addBytesByTarget,
  type BytesByTarget,
  findPlannedTargetNode,
  listPendingCapacityMoves,
} from './reserved-capacity.ts';

export interface DrainState extends MoverState<DrainStep> {
  /** Guests that were asked to shut down often enough and may do so yet: until when that is waited for, and why the run pauses then. */
  readonly goingDown: Map<number, { readonly trip: GuestMove; readonly untilMs: number; readonly pause: PauseError }>;
  /** What Proxmox VE itself has against moving them. */
  readonly opinions: MigrationPreconditionCache;
  /** Guests of other nodes that were to make room and cannot. */
  readonly unwilling: Set<number>;
  /** Work that would be cut off if a guest went down, in words: the guest waits until it has ended. */
  readonly needed: Map<number, string>;
}

/** A reason against every node may pass by itself: a reading that failed, metrics that are behind, a node just back. */
const noTargetTimeoutMs = 60_000;

/** The next leg of a guest that is down: to another node, or, where there is none, a start where it is. A guest that does not start there goes back. */
export async function continueOfflineMove(
  guest: GuestFacts,
  leg: 'move' | 'start',
  snapshot: ClusterState,
  leaving: DrainState,
): Promise<void> {
  const { context } = leaving;
  if (guest.lock !== undefined) return;
  const { vmid, kind, node } = guest;
  if (findGuestTemporaryChange(vmid, context) === undefined)
    await recordGuestStopped({ vmid, kind, title: formatGuestTitle(guest) }, node, context);
  const last = listMovesOfGuest(context.state(), vmid).at(-1);
  const back = findOnlineFallbackNode(vmid, node, snapshot, context);
  if (back !== undefined) return startGuestOperation(guest, 'offline-migration', back, context);
  // It is down already, so another node is tried before it is started where it was.
  const again =
    last?.how === 'offline-migration' &&
    last.end === 'stayed' &&
    (leaving.failed.get(vmid)?.length ?? 0) < context.runtime.config.attempts.guest;
  if (leg === 'start' && !again) return startGuestOperation(guest, 'start', node, context);
  const choice = chooseDrainTarget(guest, [], snapshot, leaving);
  if ('node' in choice) return startGuestOperation(guest, 'offline-migration', choice.node, context);
  addFailedMoveAttempt(vmid, { to: 'another node', why: choice.refused.join('; ') }, leaving);
  return startGuestOperation(guest, 'start', node, context);
}

function isTargetAtMoveLimit(node: string, snapshot: ClusterState, context: RunContext): boolean {
  return isAtIncomingMigrationLimit(node, getActiveMoves(context), snapshot, context.runtime.config.limits);
}

/** @returns whether it was sent off; else it waits for a place, or for others that move to the same node */
export async function tryEvacuateGuest(
  guest: GuestFacts,
  waiting: readonly GuestFacts[],
  snapshot: ClusterState,
  leaving: DrainState,
): Promise<boolean> {
  const { context } = leaving;
  const { config } = context.runtime;
  const title = formatGuestTitle(guest);
  const way = chooseEvacuationMethod(guest, snapshot, config);
  if (way === 'block')
    throw new PauseError('drain.refused', {
      what: `${title} keeps ${guest.node} up`,
      seen: 'its policy is block',
      next: `move ${title} by hand or change its policy, then: proxroll resume`,
    });
  if (await mustWaitForWork(guest, snapshot, leaving)) return false;
  if (way === 'shutdown') {
    await recordShutdownRequest(guest, guest.node, context, guest.node === leaving.step.node ? undefined : leaving.step.node);
    await startGuestOperation(guest, 'shutdown', guest.node, context);
    return true;
  }
  const against = await getMigrationBlockersByNode(guest, snapshot, leaving.opinions);
  if (against === 'not-now') return false;
  const soon = {
    memory: getMemoryReservedForHaMoves(guest.node, snapshot, context),
    disks: getStorageReservedForMoves(getActiveMoves(context), snapshot),
  };
  const choice = chooseDrainTarget(guest, waiting, snapshot, leaving, against, soon);
  if ('refused' in choice) {
    // It would fit if others were not on their way there: what they really take is seen when they have arrived.
    if ('node' in chooseDrainTarget(guest, waiting, snapshot, leaving, against)) return false;
    if (!hasGuestWaitedTooLong(guest.vmid, noTargetTimeoutMs, leaving)) return false;
    throw new PauseError('drain.no-target', {
      what: `${title} stays on ${guest.node}: no other node can take it`,
      seen: choice.refused.join('; '),
      next: `make room, or let it be stopped (guests.by_vmid.${guest.vmid}: shutdown), then: proxroll resume`,
    });
  }
  leaving.hindered.delete(guest.vmid);
  if (isTargetAtMoveLimit(choice.node, snapshot, context)) return false;
  const errand = getFirstGuestOperation(way, guest);
  if (errand === 'halt') {
    await recordShutdownRequest(guest, getHomeNode(guest, context), context);
    await startGuestOperation(guest, errand, guest.node, context);
    return true;
  }
  await recordGuestMoved(guest, choice.node, context);
  await startGuestOperation(guest, errand, choice.node, context);
  return true;
}

/**
 * Whether work would be cut off if it went down now: then it waits.
 *
 * @throws PauseError if waiting does not help
 */
async function mustWaitForWork(guest: GuestFacts, snapshot: ClusterState, { needed, context }: DrainState): Promise<boolean> {
  const verdict = await assessGuestRestart(guest, snapshot, context);
  if (verdict.kind === 'refuse') throw createDisruptionPause({ node: formatGuestTitle(guest) }, verdict);
  if (verdict.kind === 'proceed') needed.delete(guest.vmid);
  else needed.set(guest.vmid, `${formatGuestTitle(guest)}: ${verdict.why}`);
  return verdict.kind === 'wait';
}

/** A guest that was shut down to run elsewhere and did not start there is not interrupted again before a person has looked at it. @throws PauseError */
export function assertGuestStartedOnTarget(guest: GuestFacts, { failed, context }: DrainState): void {
  const { guests, paused } = context.state();
  const trips = listMovesOfGuest({ guests }, guest.vmid);
  const on = findNodeWhereStartFailed(trips);
  if (on === undefined || (trips.at(-1)?.startedAtMs ?? 0) < (paused?.atMs ?? 0)) return;
  const why = (failed.get(guest.vmid) ?? []).filter(({ to }) => to === on).at(-1)?.why;
  throw new PauseError('drain.refused', {
    what: `${formatGuestTitle(guest)} stays on ${guest.node}: it was moved to ${on}, does not start there, and runs on ${guest.node} again`,
    seen: `${on}: ${why ?? 'its task list says why'}`,
    next: `fix that, or let it be stopped (guests.by_vmid.${guest.vmid}: shutdown), then: proxroll resume`,
  });
}

/** It stays noted when the guest does not go down in time: an order to shut down cannot be taken back. */
async function recordShutdownRequest(guest: GuestFacts, home: string, context: RunContext, sake?: string): Promise<void> {
  const before = findGuestTemporaryChange(guest.vmid, context);
  if ((before?.kind === 'guest-stopped' || before?.kind === 'ha-stopped') && before.home === home) return;
  await recordGuestStopped({ vmid: guest.vmid, kind: guest.kind, title: formatGuestTitle(guest) }, home, context, sake);
}

function chooseDrainTarget(
  guest: GuestFacts,
  waiting: readonly GuestFacts[],
  snapshot: ClusterState,
  { failed, context }: DrainState,
  against: Readonly<Record<string, readonly string[]>> = {},
  soon: { readonly memory: BytesByTarget; readonly disks: BytesByTarget } = { memory: {}, disks: {} },
): MigrationTargetChoice {
  const { config } = context.runtime;
  const planned = findPlannedTargetNode(guest, guest.node, context.state());
  const options = {
    against,
    reservedBytes: addBytesByTarget(getMemoryReservedForMoves(getActiveMoves(context), snapshot), soon.memory),
    copying: soon.disks,
    alsoLeaving: waiting.filter((other) => other.vmid !== guest.vmid && needsTargetNode(chooseEvacuationMethod(other, snapshot, config))),
    olderTargets: 'allow' as const,
    ...(planned === undefined ? {} : { planned }),
  };
  // A node that it could not move to is tried again only when there is no other.
  const elsewhere = chooseMigrationTarget(guest, snapshot, config, {
    ...options,
    exclude: (failed.get(guest.vmid) ?? []).map((attempt) => attempt.to),
  });
  return 'refused' in elsewhere ? chooseMigrationTarget(guest, snapshot, config, options) : elsewhere;
}

/** A guest that did not get home from an earlier node's turn keeps that home. */
function getHomeNode(guest: GuestFacts, context: RunContext): string {
  const before = findGuestTemporaryChange(guest.vmid, context);
  return before?.kind === 'guest-moved' ? before.home : guest.node;
}

/** Guests of other nodes that make room as the plan wants it, and can go there now. */
export function listReadyCapacityMoves(
  { guests, snapshot }: ClusterWithGuests,
  open: readonly GuestMove[],
  { step, failed, unwilling, context }: DrainState,
): readonly { readonly guest: GuestFacts; readonly to: string }[] {
  const { config } = context.runtime;
  const options = {
    reservedBytes: getMemoryReservedForMoves(getActiveMoves(context), snapshot),
    olderTargets: 'allow' as const,
    haMaintenance: 'allow' as const,
  };
  return listPendingCapacityMoves(step.node, guests, context.state(), failed).flatMap(({ guest, move }) => {
    const way = chooseEvacuationMethod(guest, snapshot, config);
    if (unwilling.has(guest.vmid) || open.some((trip) => trip.vmid === guest.vmid) || !canMoveToFreeCapacity(way)) return [];
    if (methodRestartsGuest(way, guest.kind) && listStorageConsumers(identifyGuest(guest), snapshot).length > 0) return [];
    const place = listMigrationTargets(guest, snapshot, config, options).find((candidate) => candidate.node === move.to);
    return place !== undefined && place.obstacles.length === 0 ? [{ guest, to: move.to }] : [];
  });
}

/** @returns whether it was sent off */
export async function tryStartCapacityMove(guest: GuestFacts, to: string, snapshot: ClusterState, leaving: DrainState): Promise<boolean> {
  const { context } = leaving;
  if (!canOperateOnGuest(guest, leaving) || isTargetAtMoveLimit(to, snapshot, context)) return false;
  if (await mustWaitForWork(guest, snapshot, leaving)) return false;
  const against = await getMigrationBlockersByNode(guest, snapshot, leaving.opinions);
  if (against === 'not-now') return false;
  if (against[to] !== undefined) {
    // Whether the others find room without it is seen when they leave.
    leaving.unwilling.add(guest.vmid);
    return false;
  }
  await recordGuestMoved(guest, to, context, { sake: leaving.step.node });
  await startGuestOperation(guest, guest.kind === 'qemu' ? 'live-migration' : 'restart-migration', to, context);
  return true;
}

async function recordGuestMoved(guest: GuestFacts, to: string, context: RunContext, more: { readonly sake?: string } = {}): Promise<void> {
  if (!context.runtime.config.return_guests) return;
  const { vmid, kind } = guest;
  const loan = {
    kind: 'guest-moved',
    vmid,
    guest: kind,
    title: formatGuestTitle(guest),
    home: getHomeNode(guest, context),
    to,
    ...more,
  } as const;
  await context.record({ type: 'loan.taken', loan });
}

export function sortGuestsByMemoryDescending(guests: readonly GuestFacts[]): readonly GuestFacts[] {
  const bytes = (guest: GuestFacts) => valueOrDefault(getRequiredMemoryBytes(guest), Infinity);
  return [...guests].sort((a, b) => bytes(b) - bytes(a) || a.vmid - b.vmid);
}
