/** The goal `off-node`: decides which guest leaves next. proxroll moves guests without HA itself, and only watches the HA manager's moves. */
import { getNodeOrThrow, type ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { chooseEvacuationMethod } from '../../../../model/guest-policies/evacuation-method.ts';
import { formatGuestTitle, type GuestFacts } from '../../../../model/guests/guest.ts';
import type { DrainStep } from '../../../../model/plan/step.ts';
import { isHaInUse } from '../../discovery/nodes/node-selectors.ts';
import { countFreeMigrationSlots, countFreeShutdownSlots, getSlotKind, type SlotKind } from '../../placement/parallel-migrations.ts';
import { act, decideFirst, end, requestPause, type GuestDecision, type WaitingOutcome } from '../actions.ts';
import { findReasonToGiveUp, hasExtraTime } from './after-drain-operation.ts';
import { decideCapacityMove, decideDeparture, listReadyCapacityMoves } from './departure.ts';
import { pauseIfWindowClosed, waitForObstacles } from './drain-conditions.ts';
import { watchForStall } from './drain-stall.ts';
import {
  describeAutostart,
  describeStartingGuests,
  formatRemainingGuests,
  listGuestsBlockingDrain,
  recordGuestsLeftOnNode,
} from './evacuation-status.ts';
import {
  buildStepResult,
  describeActiveHaMoves,
  describePendingHaMaintenance,
  findHaNode,
  isMaintenanceRequestUnread,
  listActiveHaMoves,
  mustWatchServers,
  watchHaMaintenance,
} from './ha-evacuation.ts';
import { findGuestAbandonedByHa, findHaContainerStuckStopped, findHaGuestInErrorState } from '../ha-failures.ts';
import { continueOfflineMoves, listGuestsDownMidMove, type GuestMidMove } from '../offline-move.ts';
import { findStorageServer } from '../open-shutdown.ts';
import { getAttempts, isUnlockedAndDue, listAwaitedOperations, type Situation } from '../situation.ts';
import { isGuestReadyToEvacuate, omitShutdownsBehindRefusal, sortGuestsByMemoryDescending, sortShutdownsByVmid } from '../start-order.ts';
import { listShareServers } from '../../../../gates/disruption/file-servers.ts';

export function decideEvacuation(step: DrainStep, situation: Situation): GuestDecision {
  const { machine: node } = step;
  const { observed } = situation;
  if (!observed.hasNews()) return end({ kind: 'unchanged' });
  const listed = observed.cluster();
  // The cluster keeps reporting the guests of a dead node, so the node itself is asked, and its silence is reported. With HA, the missing
  // maintenance mode shows that it has died.
  if (!getNodeOrThrow(listed.cluster, node).online && describePendingHaMaintenance(node, situation) === undefined) observed.boot(node);
  const haFailure = findGuestAbandonedByHa(step, situation) ?? findHaContainerStuckStopped(step, situation);
  if (haFailure !== undefined) return { actions: [requestPause(situation, haFailure)] };
  const remaining = listGuestsBlockingDrain(step, situation);
  const cluster = observed.locatedCluster(node, listed.cluster, remaining);
  const down = listGuestsDownMidMove(situation);
  const [refusal] = remaining.flatMap((guest) => findReasonToGiveUp(guest, situation) ?? []);
  if (refusal !== undefined) return { actions: [requestPause(situation, refusal)] };
  const drain: Drain = { step, cluster, remaining, down };
  return (
    act(step.onlyHa === true ? [] : recordGuestsLeftOnNode(node, listed, situation)) ??
    finishIfEmpty(drain, situation) ??
    pauseIfWindowClosed(step, situation) ??
    watchHaMaintenance(step, situation) ??
    (situation.isEnding ? waitForEnd(drain) : startNextOperation(drain, situation))
  );
}

interface Drain {
  readonly step: DrainStep;
  readonly cluster: ClusterState;
  /** The running guests that have to leave or stop, including those that are doing so. */
  readonly remaining: readonly GuestFacts[];
  readonly down: readonly GuestMidMove[];
}

function finishIfEmpty({ step: { machine: node }, remaining, down }: Drain, situation: Situation): GuestDecision | undefined {
  const listed = situation.observed.cluster();
  if (remaining.length + down.length + listAwaitedOperations(situation).length > 0) return undefined;
  if (describePendingHaMaintenance(node, situation) !== undefined || listActiveHaMoves(node, listed).length > 0) return undefined;
  const starting = describeStartingGuests(node, situation);
  if (starting !== undefined) {
    const progress = listed.guests.map((guest) => [guest.vmid, guest.node]);
    return end({ kind: 'waiting', waitingFor: starting, progress, queue: { guests: [], hasIdleGuests: true, hasFreeSlot: true } });
  }
  const reached = { kind: 'reached', result: buildStepResult(node, situation) } as const;
  // The following steps need the current state of a node that has rebooted.
  return listed.booted.has(node) ? end(reached, { kind: 'refresh-cluster' }) : end(reached);
}

function waitForEnd({ step, remaining }: Drain): GuestDecision {
  const queue = { guests: remaining, hasIdleGuests: false, hasFreeSlot: false };
  return end({ kind: 'waiting', waitingFor: formatRemainingGuests(step.machine, remaining), progress: ['stopping'], queue });
}

function startNextOperation(drain: Drain, situation: Situation): GuestDecision {
  const { step, cluster, remaining, down } = drain;
  const { machine: node } = step;
  const { config } = situation;
  const haGuests = remaining.filter((guest) => guest.ha !== undefined && isHaInUse(cluster));
  const haError = findHaGuestInErrorState(haGuests, node);
  if (haError !== undefined) return { actions: [requestPause(situation, haError)] };
  // Guests that are already down come first and ignore the concurrency limit, to keep their downtime short.
  const continued = continueOfflineMoves(down, cluster, situation);
  if (continued !== undefined) return continued;
  const operations = listAwaitedOperations(situation);
  const first = remaining.filter(({ vmid }) => situation.memory.firstVmids?.includes(vmid));
  const due = first.length > 0 ? first : remaining;
  const idle = due.filter((guest) => !haGuests.includes(guest) && !operations.some(({ vmid }) => vmid === guest.vmid));
  // A locked guest is in use by another task. It leaves once the lock is released, unless the drain times out first.
  const queued = sortGuestsByMemoryDescending(
    idle.filter((guest) => isUnlockedAndDue(situation, guest) && !hasExtraTime(guest, situation)),
  );
  const isFree = (kind: SlotKind): boolean => countFreeMigrationSlots(node, operations, cluster, config.limits, kind) > down.length;
  const hasRegularSlot = isFree('regular');
  const hasExtraSlot = isFree('extra');
  const hasShutdownSlot = countFreeShutdownSlots(node, operations, cluster, config.limits) > down.length;
  const shareServers = listShareServers(situation.run);
  const mayUseOtherSlot = (guest: GuestFacts): boolean => {
    const method = chooseEvacuationMethod(guest, cluster, config);
    const fits = (hasShutdownSlot && method === 'shutdown') || (hasExtraSlot && getSlotKind(guest, method, cluster) === 'extra');
    return fits && isGuestReadyToEvacuate(guest, due, cluster, config, shareServers);
  };
  const withSlot = hasRegularSlot ? queued : queued.filter(mayUseOtherSlot);
  const hasFreeSlot = hasRegularSlot || withSlot.length > 0;
  // Moves that free capacity on other nodes go first, and the node's own guests wait until those have finished.
  const capacityMoves = listReadyCapacityMoves(node, situation);
  const mayBegin = (hasFreeSlot && queued.length + capacityMoves.length > 0) || isMaintenanceRequestUnread(node, situation);
  const hold = mayBegin || situation.memory.obstacleHold !== undefined ? waitForObstacles(step, situation) : undefined;
  if (hold !== undefined) return hold;
  const freeing = hasRegularSlot ? decideFirst(capacityMoves, (move) => decideCapacityMove(move, node, cluster, situation)) : undefined;
  if (freeing !== undefined) return freeing;
  const waitsForCapacity = capacityMoves.length > 0 || operations.some(({ from, to }) => from !== to && from !== node && to !== node);
  const autostart = queued.length > 0 ? describeStartingConsumers(node, situation) : undefined;
  const ready = !waitsForCapacity && autostart === undefined ? sortShutdownsByVmid(withSlot, cluster, config) : [];
  const departure = decideFirst(omitShutdownsBehindRefusal(ready, remaining, cluster, situation), (guest) =>
    isGuestReadyToEvacuate(guest, due, cluster, config, shareServers)
      ? decideDeparture(guest, queued, node, cluster, situation)
      : undefined,
  );
  if (departure !== undefined) return departure;
  const upcoming = [...capacityMoves.map(({ guest }) => guest), ...queued];
  const waiting = describeDrainWait(drain, upcoming, autostart, situation);
  const queue = { guests: remaining, hasIdleGuests: idle.length + down.length > 0, hasFreeSlot, upcoming };
  // Polling stays at its shortest interval if the outcome has no queue and its progress changes in every round.
  const outcome = mustWatchServers(node, situation) ? { ...waiting, progress: [situation.nowMs] } : { ...waiting, queue };
  return watchForStall(step, [...remaining, ...down.map(({ guest }) => guest)], waiting.waitingFor, situation) ?? end(outcome);
}

/**
 * A node that has just booted starts its guests one by one. Stopping a storage server at that moment would leave the guests that start
 * after it without their disks.
 */
function describeStartingConsumers(node: string, situation: Situation): string | undefined {
  const { guests } = situation.observed.cluster();
  const { serverLocations = [] } = situation.cachedCluster;
  const mayServeStorage = ({ vmid }: GuestFacts): boolean =>
    findStorageServer(vmid, situation) !== undefined || serverLocations.some(({ stoppedVmids }) => stoppedVmids?.includes(vmid));
  return guests.some((guest) => guest.node === node && mayServeStorage(guest)) ? describeAutostart(node, situation) : undefined;
}

function describeDrainWait(
  { step: { machine: node }, cluster, remaining, down }: Drain,
  upcoming: readonly GuestFacts[],
  autostart: string | undefined,
  situation: Situation,
): WaitingOutcome {
  const listed = situation.observed.cluster();
  const isEmpty = remaining.length === 0 && listAwaitedOperations(situation).length === 0;
  const slow = remaining.filter((guest) => hasExtraTime(guest, situation));
  const work = upcoming.flatMap(({ vmid }) => getAttempts(situation, vmid).blockingWork ?? []);
  const pendingMaintenance = describePendingHaMaintenance(node, situation);
  const haNode = findHaNode(node, cluster);
  const reasons = [
    (isEmpty ? describeActiveHaMoves(node, listed) : undefined) ?? formatRemainingGuests(node, remaining),
    ...slow.map((guest) => `${formatGuestTitle(guest)} may still be shutting down`),
    ...down.map(({ guest }) => `${formatGuestTitle(guest)} is stopped for a move, but locked (${guest.lock})`),
    ...work,
    pendingMaintenance === undefined ? undefined : (situation.memory.maintenanceHold?.why ?? pendingMaintenance),
    autostart,
  ];
  return {
    kind: 'waiting',
    waitingFor: reasons.filter((reason) => reason !== undefined).join('; '),
    mayNodeBeSilent: !getNodeOrThrow(cluster, node).online && pendingMaintenance !== undefined,
    progress: [
      remaining.map((guest) => [guest.vmid, guest.lock, slow.includes(guest)]),
      autostart !== undefined,
      work,
      isEmpty && listActiveHaMoves(node, listed).map(({ sid, state }) => [sid, state]),
      pendingMaintenance !== undefined && [haNode?.state, haNode?.lrmMode],
    ],
  };
}
