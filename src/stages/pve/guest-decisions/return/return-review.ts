/** Compares the state of each moved or stopped guest with what is observed, and decides what the guest still needs. */
import { listMovesOfGuest } from '../../../../engine/journal/run-state.ts';
import { getNodeOrThrow } from '../../../../model/cluster/cluster-state.ts';
import { formatGuestTitle, isVmidReused, mayGuestBeRunning, type GuestFacts } from '../../../../model/guests/guest.ts';
import { describeStayOnNewerRelease } from '../../../../model/migration/release-obstacles.ts';
import type { MoveGuestsBackStep } from '../../../../model/plan/step.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';
import {
  formatRevertCommand,
  isAwaitingOfflineServer,
  isReportedAsStopping,
  listVmidsAwaitingStart,
  type TemporaryGuestChange,
} from '../../../../model/run/temporary-change.ts';
import { closeChange, identifyGuest, recordChange, skipGuest, type GuestAction, rememberGuest, warn } from '../actions.ts';
import { deriveGuestState, findGuestChange, isShutdownOperation, type GuestState, type StoppingGuestState } from '../guest-state.ts';
import { findNextOfflineMovePhase, findNodeWhereStartFailed } from '../offline-move.ts';
import { assessShutdown, findStorageServer, isWithinGracePeriod, usesStorageOfGuest } from '../open-shutdown.ts';
import { getJob, removeOwnJob } from '../power.ts';
import { isBeforeRetryOfReturn } from './return-failures.ts';
import { getAttempts, hasBootedSince, isInherited, isUp, type Situation, findRunningTask } from '../situation.ts';
import { describeStayOnNewerVersion, predictNodeAfterOwnTurn } from '../../../../model/migration/version-obstacles.ts';
import { rich, type RichText } from '../../../../model/text/rich-text.ts';

export interface AwayGuest {
  readonly guest: GuestFacts;
  readonly change: TemporaryGuestChange;
  /** `time-to-stop`: a shutdown or a rollback has to end first. */
  readonly need: 'time-to-stop' | 'start' | 'move' | 'ha-state' | 'ha-move';
}

/** Lists the changes that the step reverts. A server that is stopping or starting is included, because its consumers cannot start without it. */
export function listChangesToRevert(
  { machine: node, vmids }: MoveGuestsBackStep,
  situation: Pick<Situation, 'run' | 'timeline' | 'cachedCluster'>,
): readonly TemporaryGuestChange[] {
  const { run, cachedCluster } = situation;
  const changes = run.temporaryChanges.filter(
    (change): change is TemporaryGuestChange => 'vmid' in change && !isAwaitingOfflineServer(change, run.temporaryChanges),
  );
  const own = changes.filter(
    (change) => (vmids?.includes(change.vmid) ?? true) && (change.home === node || ('onBehalfOf' in change && change.onBehalfOf === node)),
  );
  const stopped = listVmidsAwaitingStart(own);
  if (stopped.length === 0) return own;
  const consumers = valueOrDefault(cachedCluster.guests, []).filter(({ vmid }) => stopped.includes(vmid));
  return changes.filter((change) => {
    if (own.includes(change)) return true;
    const { state } = deriveGuestState(situation, change.vmid);
    const server = state === 'stopping' || state === 'operating' ? findStorageServer(change.vmid, situation) : undefined;
    return server !== undefined && consumers.some((consumer) => usesStorageOfGuest(consumer, server, cachedCluster));
  });
}

/** Returns the guest that stores the consumer's disks, if that guest may still shut down. */
export function findStoppingServer(consumer: GuestFacts, situation: Situation): GuestFacts | undefined {
  const { run, observed } = situation;
  const { guests, cluster } = observed.cluster();
  const touched = new Set([...run.guests.map(({ vmid }) => vmid), ...listVmidsAwaitingStart(run.temporaryChanges)]);
  return guests.find((guest) => {
    if (!touched.has(guest.vmid) || !usesStorageOfGuest(consumer, guest, cluster)) return false;
    const state = deriveGuestState(situation, guest.vmid);
    if (state.state === 'operating') return isShutdownOperation(state.operation.how);
    if (state.state !== 'stopping' || assessShutdown(guest, state, situation) !== 'open') return false;
    // A request that has most likely been refused does not justify leaving the consumers down.
    return state.wasDelivered || isWithinGracePeriod(state.requestedAtMs, situation);
  });
}

/** Returns whether the guest was stopped, or went down with its node, without being moved. */
export function needsOnlyStart({ kind }: TemporaryGuestChange): boolean {
  return kind === 'guest-stopped' || kind === 'guest-left';
}

/**
 * @param heldNode - The node that stays in HA maintenance, if there is one.
 * @returns What the guest needs, or the actions that bring the journal up to date.
 */
export function reviewGuest(
  change: TemporaryGuestChange,
  heldNode: string | undefined,
  situation: Situation,
): AwayGuest | readonly GuestAction[] {
  const { vmid, kind } = change;
  const { outcome } = getAttempts(situation, vmid);
  const state = deriveGuestState(situation, vmid);
  if (outcome?.kind === 'skipped' || (state.state === 'operating' && outcome === undefined)) return [];
  const guest = situation.observed.cluster().guests.find((candidate) => candidate.vmid === vmid);
  if (guest === undefined) return [closeChange(change, { detail: 'the guest no longer exists', gone: true })];
  if (guest.kind !== change.guest || isVmidReused(change.uid, guest))
    return [closeChange(change, { detail: 'the guest no longer exists, and another one has its VMID', gone: true })];
  if (outcome !== undefined) return { guest, change, need: 'move' };
  if (heldNode !== undefined && (kind === 'ha-stopped' || kind === 'ha-moved'))
    return [skipGuest(vmid, `${heldNode} is still in HA maintenance`)];
  const shutdown = state.state === 'stopping' ? reviewShutdown(guest, change, state, situation) : undefined;
  if (shutdown !== undefined) return shutdown;
  switch (kind) {
    case 'guest-left':
      return isUp(situation, guest) ? [closeChange(change, { detail: 'it is running' })] : { guest, change, need: 'start' };
    case 'guest-stopped':
      return state.state === 'rolling-back'
        ? reviewRollback(guest, change, situation)
        : reviewStoppedGuest(guest, change, state, situation);
    case 'guest-moved':
      return reviewMovedGuest(guest, change, state, situation);
    case 'ha-stopped':
      return reviewSuspendedHaGuest(guest, change, state, situation);
    case 'ha-moved':
      return reviewMovedHaGuest(guest, change, situation);
  }
}

type ChangeOf<K extends TemporaryGuestChange['kind']> = Extract<TemporaryGuestChange, { kind: K }>;

/** A guest that may still stop is waited for until its grace period is over. Returns `undefined` if its shutdown no longer matters. */
function reviewShutdown(
  guest: GuestFacts,
  change: TemporaryGuestChange,
  request: StoppingGuestState,
  situation: Situation,
): AwayGuest | readonly GuestAction[] | undefined {
  // The HA manager starts its guests again if they stop late.
  if (change.kind !== 'guest-stopped' && change.kind !== 'guest-moved') return undefined;
  if (assessShutdown(guest, request, situation) !== 'open') return undefined;
  return isWithinGracePeriod(request.requestedAtMs, situation)
    ? { guest, change, need: 'time-to-stop' }
    : giveUpOnShutdown(guest, change, request);
}

/** The change stays in the journal, so a later step starts the guest if it has stopped by then. */
function giveUpOnShutdown(
  { vmid, node }: GuestFacts,
  change: ChangeOf<'guest-stopped' | 'guest-moved'>,
  { requestedAtMs }: StoppingGuestState,
): readonly GuestAction[] {
  const moved = change.kind === 'guest-stopped' && node !== change.home ? { on: node } : {};
  return [
    ...(isReportedAsStopping(change) ? [] : [recordChange({ ...change, ...moved, askedAtMs: requestedAtMs })]),
    skipGuest(vmid, 'the guest is still running although it was asked to shut down'),
  ];
}

function reviewStoppedGuest(
  guest: GuestFacts,
  change: ChangeOf<'guest-stopped'>,
  state: GuestState,
  situation: Situation,
): AwayGuest | readonly GuestAction[] {
  // The journal does not show a rollback by the administrator.
  if (guest.lock === 'rollback' && findRunningTask(situation, guest.vmid) === undefined)
    return [giveUpOnRollback(guest, `do not start it before you have completed the rollback on ${guest.node} or restored a backup`)];
  if (!isUp(situation, guest)) return keepStoppedForServerInRollback(change, situation) ?? { guest, change, need: 'start' };
  const wasMovedOffline = listMovesOfGuest(situation.run, guest.vmid).some(
    ({ how, end: result, to }) => how === 'offline-migration' && result === 'arrived' && to === guest.node,
  );
  // An administrator or its new node has started a guest that was migrated while it was stopped. It moves back like any running guest.
  if (wasMovedOffline && guest.node !== change.home && situation.config.return_guests)
    return [recordChange({ kind: 'guest-moved', ...identifyGuest(guest, change.home), to: guest.node })];
  return [
    ...warnOfExpiredShutdown(guest, change, state, situation),
    ...warnOfStoppingServer(guest, situation),
    closeChange(change, { detail: 'it is running' }),
  ];
}

/** An administrator has started the consumer too early, or `stopBootedConsumers` may not or could not shut it down again. */
function warnOfStoppingServer(consumer: GuestFacts, situation: Situation): readonly GuestAction[] {
  const server = findStoppingServer(consumer, situation);
  if (server === undefined) return [];
  const title = formatGuestTitle(server);
  const advice = `shut this guest down until ${title} has stopped and is running again, unless you know that ${title} has ignored the request`;
  return [
    warn(formatGuestTitle(consumer), `is running, but its disks are on ${title}, which may still shut down`, advice, { isPredicate: true }),
  ];
}

/** A shutdown can expire before the run has ever reported it as open, for example while a step waits for a restart. */
function warnOfExpiredShutdown(
  guest: GuestFacts,
  change: ChangeOf<'guest-stopped'>,
  state: GuestState,
  situation: Situation,
): readonly GuestAction[] {
  if (state.state !== 'stopping' || !state.wasDelivered || isReportedAsStopping(change)) return [];
  if (assessShutdown(guest, state, situation) !== 'expired') return [];
  const what = 'was asked to shut down and may still do so, but the run no longer waits for that';
  return [
    warn(change.title, what, formatRevertCommand({ ...change, on: guest.node, askedAtMs: state.requestedAtMs }), { isPredicate: true }),
  ];
}

/** Only the result of the run's own job shows that a rollback has completed. A missing lock does not, because anybody can remove it. */
function reviewRollback(guest: GuestFacts, change: ChangeOf<'guest-stopped'>, situation: Situation): AwayGuest | readonly GuestAction[] {
  const advice = rich`fix the cause, then ${formatRevertCommand(change)}`;
  const giveUp = [giveUpOnRollback(guest, advice, change.restore !== undefined)];
  if (!getNodeOrThrow(situation.observed.cluster().cluster, guest.node).online) return giveUp;
  // Only its step ends a restore, because that takes more than the job.
  if (change.restore !== undefined) return isUp(situation, guest) ? [closeChange(change, { detail: 'it is running' })] : giveUp;
  const { kind } = getJob(guest, situation);
  if (kind === 'working') return { guest, change, need: 'time-to-stop' };
  const { rollbackTo: _snapshot, missingDisks: _disks, missingImages: _images, ...rolledBack } = change;
  if (kind === 'succeeded') return [recordChange(rolledBack), ...removeOwnJob(guest, situation)];
  return [...removeOwnJob(guest, situation), ...(isUp(situation, guest) ? [closeChange(change, { detail: 'it is running' })] : giveUp)];
}

function keepStoppedForServerInRollback(
  { vmid, onBehalfOf }: ChangeOf<'guest-stopped'>,
  { run }: Situation,
): readonly GuestAction[] | undefined {
  if (!run.temporaryChanges.some((other) => other.kind === 'guest-stopped' && other.title === onBehalfOf && other.rollbackTo !== undefined))
    return undefined;
  return [skipGuest(vmid, `its disks are on ${onBehalfOf}, whose rollback did not finish`)];
}

/** Nothing releases the lock of a failed rollback, and the guest must not run on disks from different times. */
function giveUpOnRollback({ vmid }: GuestFacts, advice: RichText, isRestore = false): GuestAction {
  const why = isRestore
    ? 'its restore did not finish, so its configuration may lack its disks'
    : 'its rollback did not finish, so only some of its disks may have been rolled back';
  return rememberGuest(vmid, { outcome: { kind: 'skipped', why, advice } });
}

function reviewMovedGuest(
  guest: GuestFacts,
  change: ChangeOf<'guest-moved'>,
  state: GuestState,
  situation: Situation,
): AwayGuest | readonly GuestAction[] {
  const needsMove = { guest, change, need: 'move' } as const;
  if (findNextOfflineMovePhase(guest, situation) !== undefined) return needsMove;
  if (guest.node === change.home) return [closeChange(change, { detail: 'it is back' })];
  if (!mayGuestBeRunning(guest) && !isUp(situation, guest))
    return findAutostartSinceArrival(guest, situation) === undefined
      ? [closeChange(change, { detail: `someone else stopped it on ${guest.node}` })]
      : needsMove;
  const staying = keepOnNewerRelease(guest, change, situation);
  if (staying !== undefined) return staying;
  if (state.state === 'stopping' && state.node === guest.node) {
    if (assessShutdown(guest, state, situation) === 'expired') return giveUpOnShutdown(guest, change, state);
    const { askedAtMs: _requestedAtMs, ...restarted } = change;
    return isReportedAsStopping(change) ? [recordChange(restarted)] : needsMove;
  }
  if (!wasRestartedAfterFailedReturn(guest, change.home, situation) || !isUp(situation, guest)) return needsMove;
  return [
    skipGuest(
      guest.vmid,
      'the guest was already shut down once for a failed attempt to move it back; not retrying, to avoid more downtime',
    ),
  ];
}

/** Returns how far the guest's current node is with starting its guests, if that node has booted since the guest arrived. */
export function findAutostartSinceArrival(guest: GuestFacts, situation: Situation): 'running' | 'over' | undefined {
  const arrival = listMovesOfGuest(situation.run, guest.vmid)
    .filter((move) => move.end === 'arrived')
    .at(-1);
  if (arrival === undefined || mayGuestBeRunning(guest) || !hasBootedSince(situation, guest.node, arrival.startedAtMs)) return undefined;
  if (situation.observed.boot(guest.node).startsGuests) return 'running';
  return isUp(situation, guest) ? undefined : 'over';
}

/** Returns whether an earlier attempt stopped the guest, failed to move it home or to start it there, and started it where it is. */
function wasRestartedAfterFailedReturn({ vmid, node }: GuestFacts, home: string, situation: Situation): boolean {
  const moves = listMovesOfGuest(situation.run, vmid).filter(
    (move) => isInherited(move, situation) && !isBeforeRetryOfReturn(move.startedAtMs, home, situation),
  );
  if (moves.at(-1)?.to === node && findNodeWhereStartFailed(moves) !== undefined) return true;
  // The attempt may have been that of the run which this rollback has replaced. Another shutdown would time out like that one.
  const wasLate = situation.run.rollback?.openShutdowns?.some((change) => 'vmid' in change && change.vmid === vmid) === true;
  if (wasLate && moves.some(({ how, end }) => how === 'start' && end === 'arrived')) return true;
  return moves.some((move) => move.how === 'offline-migration' && move.end === 'stayed' && move.begun !== false && move.from === node);
}

/**
 * No guest moves to an older release or to versions that refuse it, so the move becomes permanent. It stays open if the node's pending
 * updates will let the guest return. A guest that is down must be started first.
 */
function keepOnNewerRelease(guest: GuestFacts, change: TemporaryGuestChange, situation: Situation): readonly GuestAction[] | undefined {
  const { cluster } = situation.observed.cluster();
  const release = describeStayOnNewerRelease(guest.node, change.home, cluster);
  const detail = release ?? describeStayOnNewerVersion(guest, getNodeOrThrow(cluster, change.home), cluster);
  if (detail === undefined || !isUp(situation, guest)) return undefined;
  const patchedHome = predictNodeAfterOwnTurn(change.home, cluster, situation.config);
  if (release !== undefined || describeStayOnNewerVersion(guest, patchedHome, cluster) !== undefined)
    return [closeChange(change, { detail, staysOn: guest.node })];
  return [skipGuest(guest.vmid, `until ${change.home} is patched, ${detail}`)];
}

function reviewSuspendedHaGuest(
  guest: GuestFacts,
  change: ChangeOf<'ha-stopped'>,
  state: GuestState,
  situation: Situation,
): AwayGuest | readonly GuestAction[] {
  const identity = identifyGuest(guest, change.home);
  const running = [closeChange(change, { detail: 'it is running' })];
  // Someone has removed the guest from HA, so proxroll has to start it itself.
  if (guest.ha === undefined && !situation.observed.isHaResource(guest))
    return state.state !== 'stopping' && isUp(situation, guest) ? running : [recordChange({ kind: 'guest-stopped', ...identity })];
  // HA does not protect the guest until its original state is requested again.
  if (guest.ha?.requested !== change.requested || !isUp(situation, guest)) return { guest, change, need: 'ha-state' };
  // The HA manager may have started the guest on another node, which is not where it belongs.
  return guest.node === change.home ? running : [recordChange({ kind: 'ha-moved', ...identity })];
}

function reviewMovedHaGuest(guest: GuestFacts, change: ChangeOf<'ha-moved'>, situation: Situation): AwayGuest | readonly GuestAction[] {
  if (guest.node === change.home && guest.lock !== 'migrate') return [closeChange(change, { detail: 'it is back' })];
  // Someone has removed the guest from HA, so proxroll has to migrate it back itself.
  if (guest.ha === undefined) return [recordChange({ kind: 'guest-moved', ...identifyGuest(guest, change.home), to: guest.node })];
  if (guest.ha.requested !== 'started') return [closeChange(change, { detail: `someone else stopped it on ${guest.node}` })];
  return keepOnNewerRelease(guest, change, situation) ?? { guest, change, need: 'ha-move' };
}

/**
 * Journals the guests that ignored their shutdown and that the administrator then stopped by hand, so that the run starts them again. This
 * includes HA guests, because the HA manager does not restart a guest that was stopped by hand.
 */
export function recordManuallyStoppedGuests(node: string, situation: Situation): readonly GuestAction[] {
  const { run } = situation;
  const hasRefused = (vmid: number): boolean => {
    const last = listMovesOfGuest(run, vmid).at(-1);
    return last?.from === node && last.end === 'stayed' && isShutdownOperation(last.how) && findGuestChange(run, vmid) === undefined;
  };
  if (!run.guests.some(({ vmid }) => hasRefused(vmid))) return [];
  return situation.observed
    .cluster()
    .guests.filter((guest) => guest.node === node && hasRefused(guest.vmid) && !isUp(situation, guest))
    .map((guest) => {
      const identity = identifyGuest(guest, node);
      const isManaged = guest.ha !== undefined && guest.ha.requested !== 'ignored';
      return recordChange(isManaged ? { kind: 'ha-stopped', ...identity, requested: 'started' } : { kind: 'guest-stopped', ...identity });
    });
}
