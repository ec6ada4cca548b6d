/** Shuts a consumer down again that its node's boot has started while its storage server may still stop. */
import { listMovesOfGuest } from '../../../engine/journal/run-state.ts';
import { getNodeOrThrow } from '../../../model/cluster/cluster-state.ts';
import { chooseEvacuationMethod } from '../../../model/guest-policies/evacuation-method.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { getTemporaryChangeId, type TemporaryGuestChange } from '../../../model/run/temporary-change.ts';
import { isAtOrAfter } from '../../../model/time/age.ts';
import { decideFirst, startOperation, warn, type GuestDecision } from './actions.ts';
import { deriveGuestState, isShutdownOperation } from './guest-state.ts';
import { usesStorageOfGuest } from './open-shutdown.ts';
import { prepareRepeatedShutdown } from './preparation.ts';
import { findStoppingServer } from './return/return-review.ts';
import { hasBootedSince, isUp, type Situation } from './situation.ts';

type StoppedChange = Extract<TemporaryGuestChange, { kind: 'guest-stopped' }>;

export interface HeldConsumer {
  readonly change: StoppedChange;
  readonly serverRequestedAtMs: number;
}

/** Lists the guests that the run has stopped, and whose server's shutdown is open according to the journal. It needs no observation. */
export function listHeldConsumers(situation: Pick<Situation, 'run' | 'timeline' | 'cachedCluster'>): readonly HeldConsumer[] {
  const { run, cachedCluster } = situation;
  const stopped = run.temporaryChanges.filter((change) => change.kind === 'guest-stopped');
  if (stopped.length === 0) return [];
  const guests = valueOrDefault(cachedCluster.guests, []);
  const findGuest = (vmid: number) => guests.find((guest) => guest.vmid === vmid);
  const servers = run.temporaryChanges.flatMap((change) => {
    if (!('vmid' in change)) return [];
    const [server, serverRequestedAtMs] = [findGuest(change.vmid), findShutdownRequestMs(change.vmid, situation)];
    return server === undefined || serverRequestedAtMs === undefined ? [] : [{ server, serverRequestedAtMs }];
  });
  return stopped.flatMap((change) => {
    const consumer = findGuest(change.vmid);
    const held = consumer && servers.find(({ server }) => usesStorageOfGuest(consumer, server, cachedCluster));
    return held === undefined ? [] : [{ change, serverRequestedAtMs: held.serverRequestedAtMs }];
  });
}

function findShutdownRequestMs(vmid: number, situation: Pick<Situation, 'run' | 'timeline'>): number | undefined {
  const state = deriveGuestState(situation, vmid);
  if (state.state === 'operating') return isShutdownOperation(state.operation.how) ? state.operation.startedAtMs : undefined;
  return state.state === 'stopping' ? state.requestedAtMs : undefined;
}

/** Returns `undefined` if no consumer has to be shut down again. */
export function stopBootedConsumers(situation: Situation): GuestDecision | undefined {
  if (situation.isEnding) return undefined;
  return decideFirst(listHeldConsumers(situation), ({ change }) => {
    const { guests, cluster } = situation.observed.cluster();
    const guest = guests.find(({ vmid }) => vmid === change.vmid);
    if (guest === undefined || !mayShutDownAgain(guest, situation) || !needsShutdownAfterBoot(guest, change, situation)) return undefined;
    const server = findStoppingServer(guest, situation);
    if (server === undefined || situation.observed.gate(guest, cluster, {}).kind !== 'proceed') return undefined;
    const headline = `is being shut down again, because ${guest.node} has booted and started it while ${formatGuestTitle(server)}, which has its disks, may still shut down`;
    return {
      actions: prepareRepeatedShutdown(guest, change.onBehalfOf ?? change.home, situation) ?? [
        warn(formatGuestTitle(guest), headline, '', { isPredicate: true }),
        startOperation(guest, 'shutdown'),
      ],
    };
  });
}

/** The policy may have been edited since the first shutdown. */
function mayShutDownAgain(guest: GuestFacts, situation: Situation): boolean {
  const { cluster } = situation.observed.cluster();
  if (guest.lock !== undefined || deriveGuestState(situation, guest.vmid).state === 'operating') return false;
  return getNodeOrThrow(cluster, guest.node).online && chooseEvacuationMethod(guest, cluster, situation.config) === 'shutdown';
}

/**
 * A guest that no boot has started was started by the administrator, who may know that the server has ignored its request. A failed
 * shutdown is repeated, because a VM misses a request that arrives early in its boot.
 */
function needsShutdownAfterBoot(guest: GuestFacts, change: StoppedChange, situation: Situation): boolean {
  const { run, timeline, config } = situation;
  const changedAtMs = run.changedAtMs[getTemporaryChangeId(change)] ?? 0;
  const moves = listMovesOfGuest(run, guest.vmid).filter(({ startedAtMs }) => isAtOrAfter(timeline, startedAtMs, changedAtMs));
  const lastSuccess = moves.map(({ end }) => end).lastIndexOf('arrived');
  // The attempts from before the boot say nothing about the guest that is running now.
  const countFailures = () =>
    moves.slice(lastSuccess + 1).filter(({ startedAtMs }) => !hasBootedSince(situation, guest.node, startedAtMs)).length;
  if (!guest.config.known || !guest.config.value.onBoot || countFailures() >= config.attempts.guest) return false;
  return hasBootedSince(situation, guest.node, moves[lastSuccess]?.startedAtMs ?? changedAtMs) && isUp(situation, guest);
}
