/** The goal `home`: decides which guest is moved back or started next. A guest that cannot return is reported and left where it is. */
import { listActiveGuestMoves } from '../../../../engine/journal/run-state.ts';
import { createUserRequestedPauseError } from '../../../../engine/requests/control-requests.ts';
import { minutesToMs } from '../../../../engine/waiting/step-timeouts-and-attempts.ts';
import { isNameServer } from '../../../../gates/disruption/name-servers.ts';
import { getNodeOrThrow, type ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { chooseEvacuationMethod } from '../../../../model/guest-policies/evacuation-method.ts';
import { formatGuestTitle, type GuestFacts } from '../../../../model/guests/guest.ts';
import { buildNodeStepId, type MoveGuestsBackStep } from '../../../../model/plan/step.ts';
import { PauseError } from '../../../../model/run/pause.ts';
import { listVmidsAwaitingStart, type TemporaryGuestChange } from '../../../../model/run/temporary-change.ts';
import { findUnsettledHaState, updateHaSettleProgress, type UnsettledHaState } from '../../discovery/guests/ha-settled.ts';
import type { InterruptionCircumstances } from '../../discovery/network/name-server-activity.ts';
import {
  countFreeMigrationSlots,
  getSlotKind,
  isAtIncomingMigrationLimit,
  type InFlightMove,
  type MigrationConcurrencyLimits,
  type SlotKind,
} from '../../placement/parallel-migrations.ts';
import {
  act,
  decideFirst,
  end,
  markBlocked,
  once,
  requestPause,
  type GuestAction,
  type GuestDecision,
  rememberGuest,
  skipGuest,
} from '../actions.ts';
import { stopBootedConsumers } from '../consumer-hold.ts';
import { buildStepResult, describePendingHaContainerStart, hasOwnHaMaintenance } from '../drain/ha-evacuation.ts';
import { recordStrandedHaGuests } from './ha-return.ts';
import { findNextOfflineMovePhase } from '../offline-move.ts';
import { findHaStartFailureOnPatchedNode, findNextNode, findReturnFailure } from './return-failures.ts';
import { deferMove, findNodeHold, findWindowHold, isHeldBack, startWhereItIs } from './return-hold.ts';
import { findStoppingServer, listChangesToRevert, needsOnlyStart, reviewGuest, type AwayGuest } from './return-review.ts';
import { sendHome } from './send-home.ts';
import { getAttempts, isBlockedFor, isInherited, isLost, isUnlockedAndDue, listAwaitedOperations, type Situation } from '../situation.ts';
import {
  isGuestNextInStartOrder,
  isHeldByShareServer,
  isHeldByStartDelay,
  needsUnavailableShare,
  needsUnavailableSharedStorage,
  sortStartsByVmid,
} from '../start-order.ts';
import { getHaServicesBeforeMaintenance } from '../../discovery/guests/ha-moves.ts';
import { listShareServers } from '../../../../gates/disruption/file-servers.ts';

/** How long a stopped guest waits for its shared storage. After that it is started anyway, so that Proxmox VE reports what is wrong. */
const storageTimeoutMs = 5 * 60_000;
/** The whole cluster is read again at this interval while a guest is blocked. */
const clusterRefreshIntervalMs = 30_000;

export function decideReturn(step: MoveGuestsBackStep, situation: Situation): GuestDecision {
  const { machine: node } = step;
  const { run, memory, observed } = situation;
  if (isNothingToReturn(step, situation))
    return end(memory.pause === undefined ? { kind: 'reached', result: { yes: true } } : { kind: 'error', error: memory.pause });
  if (!observed.hasNews()) return end({ kind: 'unchanged' });
  // The pause may be that of a consumer's hook, which would only fail again.
  const stopping = memory.pause === undefined ? stopBootedConsumers(situation) : undefined;
  if (stopping !== undefined) return stopping;
  const { cluster } = observed.cluster();
  // Revert steps run one after another, so an HA maintenance that is still in place when such a return begins will not end during it.
  const isHeld =
    (step.id !== buildNodeStepId(node, 'return') && hasOwnHaMaintenance(node, run)) || observed.isHeldInMaintenance(node, cluster);
  // The HA manager has nothing to bring back to a node that stays in maintenance.
  const unsettled = isHeld ? undefined : findUnsettledHaState(node, cluster);
  const recorded = act(recordStrandedHaGuests(node, unsettled === undefined, situation));
  if (recorded !== undefined) return recorded;
  const reviews = listChangesToRevert(step, situation).map((change) => reviewGuest(change, isHeld ? node : undefined, situation));
  const reviewed = act(reviews.flatMap((review) => ('guest' in review ? [] : review)));
  if (reviewed !== undefined) return reviewed;
  const away = reviews.flatMap((review) => ('guest' in review ? [review] : []));
  const progress: ReturnProgress = { step, cluster, away, unsettled, isHeld };
  return finishIfHome(progress, situation) ?? watchHaSettling(progress, situation) ?? startNextOperation(progress, situation);
}

interface ReturnProgress {
  readonly step: MoveGuestsBackStep;
  readonly cluster: ClusterState;
  /** The guests that have yet to be moved or started, without those that have an operation in progress. */
  readonly away: readonly AwayGuest[];
  readonly unsettled: UnsettledHaState | undefined;
  /** True if the node stays in HA maintenance. */
  readonly isHeld: boolean;
}

function isNothingToReturn(step: MoveGuestsBackStep, situation: Situation): boolean {
  const { run, cachedCluster } = situation;
  const isHaUnused =
    cachedCluster.ha.known && cachedCluster.ha.value.kind === 'unused' && getHaServicesBeforeMaintenance(step.machine, run).size === 0;
  return isHaUnused && listAwaitedOperations(situation).length === 0 && listChangesToRevert(step, situation).length === 0;
}

function finishIfHome({ step, cluster, away, unsettled }: ReturnProgress, situation: Situation): GuestDecision | undefined {
  const { machine: node } = step;
  if (away.length > 0 || listActiveGuestMoves(situation.run).length > 0 || unsettled !== undefined) return undefined;
  const result = buildStepResult(node, situation);
  const waitingFor = getNodeOrThrow(cluster, node).online ? describePendingHaContainerStart(node, situation, 'back') : undefined;
  if (waitingFor === undefined) {
    // The step pauses before it reports these guests, because it would not try a reported guest again when it is resumed.
    const failure = findReturnFailure(step, situation);
    return end(failure === undefined ? { kind: 'reached', result } : { kind: 'error', error: failure });
  }
  return end({
    kind: 'waiting',
    waitingFor,
    progress: ['ha-start'],
    queue: { guests: [], hasIdleGuests: true, hasFreeSlot: true },
    result,
  });
}

/** Pauses the run if the HA manager has timed out or will never finish. The next node is not patched until its services have settled. */
function watchHaSettling({ step, unsettled }: ReturnProgress, situation: Situation): GuestDecision | undefined {
  const { config, memory, nowMs } = situation;
  if (unsettled === undefined || memory.pause !== undefined) return undefined;
  const last = memory.haProgress ?? { sinceMs: memory.beganAtMs, services: Number.POSITIVE_INFINITY };
  const haProgress = updateHaSettleProgress(unsettled, last, nowMs);
  if (haProgress !== last) return { actions: [{ kind: 'remember', update: { haProgress } }] };
  if (!unsettled.isPermanent && nowMs - last.sinceMs < minutesToMs(config.deadlines.maintenance + config.deadlines.guest)) return undefined;
  const startFailure = unsettled.isPermanent ? findHaStartFailureOnPatchedNode(step, situation) : undefined;
  if (startFailure !== undefined) return { actions: [requestPause(situation, startFailure)] };
  const hasNodeTurns = situation.run.plan?.nodePlans.length !== 0;
  const headline = `HA services have not reached a stable state${hasNodeTurns ? ` since ${step.machine} left maintenance` : ''}`;
  return {
    actions: [
      requestPause(situation, new PauseError('maintenance.deadline', { headline, evidence: unsettled.evidence, advice: unsettled.advice })),
    ],
  };
}

function startNextOperation(progress: ReturnProgress, situation: Situation): GuestDecision {
  const { step, cluster, away, isHeld } = progress;
  const pause = situation.memory.pause ?? findRequestedPause(progress, situation);
  const operations = listAwaitedOperations(situation);
  const hold = away.length === 0 ? undefined : findNodeHold(step, situation);
  const welcome = away.filter((one) => hold === undefined || !isHeldBack(one, hold, situation));
  const windowHold = findWindowHold(step, welcome, situation);
  const allowed = welcome.filter((one) => windowHold?.waiting.includes(one) !== true);
  // Before the run pauses, it starts the guests that are down.
  const candidates = allowed.filter((one) => one.need !== 'time-to-stop' && (pause === undefined || canStartBeforePause(one, situation)));
  if (pause !== undefined && candidates.length + operations.length === 0) return end({ kind: 'error', error: pause });
  // A node's hold is final only when nothing else is left, because it ends if a guest that has failed starts at its next attempt.
  if (allowed.length + operations.length === 0 && progress.unsettled === undefined) {
    if (hold !== undefined) return { actions: away.map(({ guest }) => skipGuest(guest.vmid, hold.why)) };
    if (windowHold !== undefined) return end({ kind: 'error', error: windowHold.pause });
  }
  if (situation.isEnding) {
    const queue = { guests: away.map(({ guest }) => guest), hasIdleGuests: false, hasFreeSlot: false };
    return end({ kind: 'waiting', waitingFor: 'asked to stop', progress: ['stopping'], queue });
  }
  const due = candidates.filter(({ guest }) => isUnlockedAndDue(situation, guest));
  const storageWaits = due.map((one) => waitForStorage(one, progress, situation));
  const noted = act(storageWaits.flatMap((actions) => actions ?? []));
  if (noted !== undefined) return noted;
  const ready = due.filter((_one, index) => storageWaits[index] === undefined);
  const starting = listStartingGuests(step, ready, situation);
  const shareServers = listShareServers(situation.run);
  // The node's own guests return first. Guests that were moved to make room for them only fit on their own nodes again after that.
  const ordered = [...sortStartsByVmid(ready)]
    .sort((a, b) => Number(a.change.home !== step.machine) - Number(b.change.home !== step.machine))
    .filter(
      ({ guest, need }) =>
        need !== 'start' ||
        (isGuestNextInStartOrder(guest, starting, cluster, shareServers) && !isHeldByStartDelay(guest, starting, situation)),
    )
    .filter(({ guest, change }) => !isHeldByShareServer(guest, change.home, starting, situation));
  const slots = [...operations, ...listHeldSlots(ordered, situation)];
  const limits = getReturnLimits(step, situation);
  const isFree = (kind: SlotKind): boolean => countFreeMigrationSlots(step.machine, slots, cluster, limits, kind) > 0;
  const free = { regular: isFree('regular'), extra: isFree('extra') };
  const getKind = (one: AwayGuest): SlotKind => getReturnSlotKind(one, progress, situation);
  const hasFreeSlot = free.regular || (free.extra && ordered.some((one) => getKind(one) === 'extra'));
  const circumstances: InterruptionCircumstances = {
    starting: listVmidsAwaitingStart([...away.map(({ change }) => change), ...listChangesBeingStarted(step, situation)]),
    leavingMaintenance: isHeld ? undefined : step.machine,
    isOptional: true,
  };
  const sent = decideFirst(ordered, (one) => {
    const { guest, change } = one;
    const kind = getKind(one);
    const isTargetBusy = (): boolean => guest.node !== change.home && isAtIncomingMigrationLimit(change.home, slots, cluster, limits, kind);
    if (!isLeftToHa(one) && (!free[kind] || isTargetBusy())) return undefined;
    return once(
      situation,
      getReturnKey(one),
      () => deferMove(step, one, situation) ?? startWhereItIs(one, hold, situation) ?? sendHome(one, circumstances, situation),
    );
  });
  return sent ?? waitForGuests(progress, hasFreeSlot, situation);
}

/** A container that cannot start on the patched node stays down for a while. So no extra move is used until one has started there. */
function getReturnLimits({ machine: node }: MoveGuestsBackStep, situation: Situation): MigrationConcurrencyLimits {
  const { limits } = situation.config;
  const hasContainerReturned = situation.run.guests.some(
    (move) => move.how === 'restart-migration' && move.to === node && move.end === 'arrived' && !isInherited(move, situation),
  );
  return hasContainerReturned ? limits : { ...limits, extra_moves: 0 };
}

/** A guest that was moved to make room does not overtake the node's own guests, because it may only fit once they have left. */
function getReturnSlotKind({ guest, change }: AwayGuest, { step, cluster }: ReturnProgress, { config }: Situation): SlotKind {
  if (change.kind !== 'guest-moved' || change.home !== step.machine || guest.kind !== 'lxc') return 'regular';
  return getSlotKind(guest, chooseEvacuationMethod(guest, cluster, config), cluster);
}

/** A request to cancel does not stop a return, because a cancellation undoes the same changes. */
function findRequestedPause({ step, away, unsettled }: ReturnProgress, { observed }: Situation): PauseError | undefined {
  if (observed.request() !== 'pause') return undefined;
  const titles = away.map(({ guest }) => formatGuestTitle(guest)).join(', ');
  const details = [...(titles === '' ? [] : [`not back yet: ${titles}`]), ...(unsettled === undefined ? [] : [unsettled.evidence])];
  return createUserRequestedPauseError([`paused while returning guests to ${step.machine}`, ...details].join('; '));
}

function getReturnKey({ guest }: AwayGuest): string {
  return `return:${guest.vmid}`;
}

/** The HA manager applies its own concurrency limit. */
function isLeftToHa({ need }: AwayGuest): boolean {
  return need === 'ha-move' || need === 'ha-state';
}

/** A guest that has to wait keeps its place in the queue. A name server does not, because it may be waiting for the other one to start. */
function listHeldSlots(ordered: readonly AwayGuest[], { decided, cachedCluster }: Situation): readonly InFlightMove[] {
  return ordered
    .filter((one) => decided.has(getReturnKey(one)) && !isLeftToHa(one) && !isNameServer(one.guest, cachedCluster))
    .map(({ guest, change }) => ({ from: guest.node, to: change.home }));
}

function canStartBeforePause({ guest, need }: AwayGuest, situation: Situation): boolean {
  return (
    guest.lock === undefined &&
    !isLost(situation, guest.vmid) &&
    (need === 'start' || findNextOfflineMovePhase(guest, situation) !== undefined)
  );
}

function listChangesBeingStarted(step: MoveGuestsBackStep, situation: Situation): readonly TemporaryGuestChange[] {
  const operations = listAwaitedOperations(situation);
  return listChangesToRevert(step, situation).filter(
    (change) => needsOnlyStart(change) && operations.some(({ vmid }) => vmid === change.vmid),
  );
}

function listStartingGuests(step: MoveGuestsBackStep, ready: readonly AwayGuest[], situation: Situation): readonly GuestFacts[] {
  const changes = [...ready.flatMap(({ change, need }) => (need === 'start' ? [change] : [])), ...listChangesBeingStarted(step, situation)];
  return situation.observed.cluster().guests.filter((guest) => changes.some(({ vmid }) => vmid === guest.vmid));
}

/**
 * A guest stays stopped while the shutdown of the server that has its disks is open, however long that takes.
 *
 * @returns `undefined` if the guest does not have to wait.
 */
function waitForStorage(
  { guest, change, need }: AwayGuest,
  { cluster, away }: ReturnProgress,
  situation: Situation,
): readonly GuestAction[] | undefined {
  if (need !== 'start' && need !== 'ha-state') return undefined;
  const server = findStoppingServer(guest, situation);
  if (server !== undefined) {
    if ([...away.map((one) => one.change), ...listAwaitedOperations(situation)].some(({ vmid }) => vmid === server.vmid)) return [];
    const title = formatGuestTitle(server);
    const advice = `shut ${title} down or restart it; then resume the run if it is paused, or start this guest yourself once ${title} is running; start it sooner only if you know that ${title} has ignored the request`;
    const why = `its disks are on ${title}, which may still shut down`;
    const precondition = `make sure that the storage server ${title}, which was asked to shut down, has stopped and is running again`;
    return [rememberGuest(guest.vmid, { outcome: { kind: 'skipped', why, advice, precondition } })];
  }
  if (!needsUnavailableSharedStorage(guest, cluster) && !needsUnavailableShare(guest, cluster, situation)) return undefined;
  if (!isBlockedFor(situation, guest.vmid, storageTimeoutMs)) return markBlocked(situation, guest.vmid);
  // A start cannot succeed while the node that serves the storage is offline, and its error would not name that node.
  const host = cluster.nodes.find(({ name, online }) => 'onBehalfOf' in change && name === change.onBehalfOf && !online);
  if (host === undefined) return undefined;
  const why = `its disks are served from ${host.name}, which is offline`;
  const precondition = `bring ${host.name} and the storage that it serves back online`;
  const advice = `${precondition}, and then start this guest on ${guest.node}`;
  return [rememberGuest(guest.vmid, { outcome: { kind: 'skipped', why, advice, precondition } })];
}

function waitForGuests({ step, cluster, away, unsettled }: ReturnProgress, hasFreeSlot: boolean, situation: Situation): GuestDecision {
  const { run, memory, nowMs } = situation;
  const operations = listActiveGuestMoves(run);
  const guests = away.map(({ guest }) => guest);
  const titles = [...new Set([...guests.map(formatGuestTitle), ...operations.map(({ title }) => title)])].sort();
  const nextNode = findNextNode(step, run);
  // A refresh cannot help a guest whose node is offline.
  const isAnyBlocked = listChangesToRevert(step, situation).some(
    ({ vmid, home }) =>
      getAttempts(situation, vmid).blockedSinceMs !== undefined && cluster.nodes.some(({ name, online }) => name === home && online),
  );
  // HA takes no guest back to an offline node, and reports no error. The node is asked, so that its silence is reported and ends the wait.
  const stranded = away.find((one) => isLeftToHa(one) && !getNodeOrThrow(cluster, one.change.home).online);
  if (stranded !== undefined && operations.length === 0 && !isAnyBlocked) situation.observed.boot(stranded.change.home);
  const isRefreshDue = isAnyBlocked && nowMs - (memory.clusterReadAtMs ?? memory.beganAtMs) >= clusterRefreshIntervalMs;
  return {
    actions: [
      ...(nextNode !== undefined && operations.length > 0 ? [{ kind: 'prefetch-drain', node: nextNode } as const] : []),
      ...(isRefreshDue ? ([{ kind: 'remember', update: { clusterReadAtMs: nowMs } }, { kind: 'refresh-cluster' }] as const) : []),
    ],
    outcome: {
      kind: 'waiting',
      waitingFor: [
        ...(titles.length === 0 ? [] : [`not back yet: ${titles.join(', ')}`]),
        ...(unsettled === undefined ? [] : [unsettled.evidence]),
      ].join('; '),
      progress: [titles, unsettled?.progress],
      queue: { guests, hasIdleGuests: guests.some((guest) => !operations.some(({ vmid }) => vmid === guest.vmid)), hasFreeSlot },
      ...(unsettled === undefined ? { result: buildStepResult(step.machine, situation) } : {}),
    },
  };
}
