/** Winds a drain down because the run has to pause or was cancelled. No further guest leaves, and operations in progress finish. */
import { CancelRequestedError, createUserRequestedPauseError } from '../../../../engine/requests/control-requests.ts';
import { mayBeNameServer } from '../../../../gates/disruption/name-servers.ts';
import { formatGuestTitle } from '../../../../model/guests/guest.ts';
import type { DrainStep } from '../../../../model/plan/step.ts';
import type { PauseError } from '../../../../model/run/pause.ts';
import { isHaMaintenanceWithdrawn } from '../../../../model/run/temporary-change.ts';
import { isHaInUse } from '../../discovery/nodes/node-selectors.ts';
import { decideFirst, end, startOperation, type GuestDecision } from '../actions.ts';
import { stopBootedConsumers } from '../consumer-hold.ts';
import { watchForStall } from './drain-stall.ts';
import { deriveGuestState, getOfflineMovePhase } from '../guest-state.ts';
import { describeActiveHaMoves, describePendingHaContainerStart, hasOwnHaMaintenance, listActiveHaMoves } from './ha-evacuation.ts';
import { continueOfflineMoves, listGuestsDownMidMove, type GuestMidMove } from '../offline-move.ts';
import { findStorageServer, isWithinGracePeriod } from '../open-shutdown.ts';
import { isLost, isUp, listAwaitedOperations, type DrainInterruption, type Situation } from '../situation.ts';

/** Returns `undefined` if the drain may continue. */
export function decideDrainWindDown(step: DrainStep, situation: Situation): GuestDecision | undefined {
  const { pause } = situation.memory;
  const request = situation.observed.request();
  if (pause === undefined && request !== 'stop' && request !== 'pause') return undefined;
  const withdrawal = callOffMaintenance(step, request === 'stop' ? 'cancel' : 'pause', situation);
  if (withdrawal !== undefined) return withdrawal;
  const why = pause?.reason.headline ?? `asked to ${request}`;
  // A pause may last for days and a migration for an hour, so the moves of guests that are down are completed first.
  // A cancellation starts them later, except for a name server, because the end of HA maintenance may have to wait for that.
  const down = listGuestsToRestart((guest) => request !== 'stop' || mayBeNameServer(guest, situation.cachedCluster), situation);
  const unfinished =
    (down.length === 0 ? undefined : continueOfflineMoves(down, situation.observed.cluster().cluster, situation)) ??
    // A consumer's hook that has caused the pause would only fail again.
    (pause?.code === 'hook.failed' ? undefined : stopBootedConsumers(situation)) ??
    waitForOperations(step, why, situation) ??
    waitForStorageServer(why, situation) ??
    (request === 'stop' ? undefined : waitForLockedGuests(step, down, why, situation));
  if (unfinished !== undefined) return unfinished;
  if (request === 'stop') return end({ kind: 'error', error: new CancelRequestedError(`asked to stop in ${step.id}`) });
  return end({ kind: 'error', error: pause ?? createRequestedPause(step, situation) });
}

/** This comes before any wait, because the HA manager would meanwhile act on the request. */
function callOffMaintenance(
  { machine: node }: DrainStep,
  interruption: DrainInterruption,
  { run, memory }: Situation,
): GuestDecision | undefined {
  if (!hasOwnHaMaintenance(node, run) || memory.withdrawnFor === interruption) return undefined;
  return {
    actions: [
      { kind: 'remember', update: { withdrawnFor: interruption } },
      { kind: 'call-off-maintenance', node, interruption },
    ],
  };
}

function waitForOperations({ machine: node }: DrainStep, why: string, situation: Situation): GuestDecision | undefined {
  const { pause, hasWarnedOfPause } = situation.memory;
  const titles = listAwaitedOperations(situation)
    .map(({ title }) => title)
    .join(', ');
  if (titles === '') return undefined;
  const waiting = { kind: 'waiting', waitingFor: `${why}; waiting for ${titles}`, progress: ['moves'] } as const;
  if (pause === undefined || hasWarnedOfPause === true) return end(waiting);
  // The user is told now, because a large guest can take an hour to move.
  const headline = `${why}; the run will pause once it has finished handling ${titles}`;
  const event = { type: 'warned', subject: node, headline, advice: pause.reason.advice, isWait: true } as const;
  return end(waiting, { kind: 'remember', update: { hasWarnedOfPause: true } }, { kind: 'journal', event });
}

/** A storage server that may still stop gets its whole grace period, because its consumers cannot be started before. */
function waitForStorageServer(why: string, situation: Situation): GuestDecision | undefined {
  const vmids = new Set(situation.run.guests.flatMap(({ vmid, how }) => (how === 'shutdown' ? [vmid] : [])));
  return decideFirst([...vmids], (vmid) => {
    const state = deriveGuestState(situation, vmid);
    if (state.state !== 'stopping' || !state.wasDelivered || !isWithinGracePeriod(state.requestedAtMs, situation)) return undefined;
    const server = findStorageServer(vmid, situation);
    if (server === undefined) return undefined;
    const waitingFor = `${why}; waiting for ${formatGuestTitle(server)}, which provides storage, to shut down`;
    // Repeating the shutdown of a stopped guest succeeds at once, and journals that the guest is down.
    const confirm = isUp(situation, server) ? [] : [startOperation(server, 'shutdown')];
    return end({ kind: 'waiting', waitingFor, progress: ['storage-server'] }, ...confirm);
  });
}

/** The guests are only listed if the journal shows an unfinished move. */
function listGuestsToRestart(isWanted: (guest: { readonly vmid: number }) => boolean, situation: Situation): readonly GuestMidMove[] {
  if (situation.run.guests.filter(isWanted).every(({ vmid }) => getOfflineMovePhase(deriveGuestState(situation, vmid)) === undefined))
    return [];
  return listGuestsDownMidMove(situation).filter(({ guest }) => isWanted(guest) && !isLost(situation, guest.vmid));
}

function waitForLockedGuests(step: DrainStep, down: readonly GuestMidMove[], why: string, situation: Situation): GuestDecision | undefined {
  if (down.length === 0) return undefined;
  const guests = down.map(({ guest }) => guest);
  const waitingFor = `${why}; first restarting ${guests.map(formatGuestTitle).join(', ')}`;
  return (
    watchForStall(step, guests, waitingFor, situation, 'winding-down') ??
    end({ kind: 'waiting', waitingFor, progress: guests.map(({ vmid }) => vmid) })
  );
}

function createRequestedPause({ machine: node }: DrainStep, situation: Situation): PauseError {
  const activity = situation.observed.haActivity(node);
  return createUserRequestedPauseError(
    `paused while evacuating ${node}${activity === undefined ? ', with no migration in progress' : `; ${activity}`}`,
  );
}

/** Describes the moves that the HA manager is still working on, because one of them may keep a container down while the run is paused. */
export function describeHaActivity(node: string, situation: Situation): string | undefined {
  if (!isHaInUse(situation.cachedCluster)) return undefined;
  const listed = situation.observed.cluster();
  // After a withdrawal, the services that run on the node have no reason to leave it.
  const staysPut =
    isHaMaintenanceWithdrawn(node, situation.run.temporaryChanges) &&
    listActiveHaMoves(node, listed).every(({ state }) => state === 'started');
  return (staysPut ? undefined : describeActiveHaMoves(node, listed)) ?? describePendingHaContainerStart(node, situation);
}
