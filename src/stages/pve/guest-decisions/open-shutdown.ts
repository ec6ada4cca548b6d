/** Decides whether a guest that was asked to shut down may still stop, and who must stay stopped meanwhile. */
import type { ClusterTask } from '../../../clients/proxmox/tasks.ts';
import { guestToMachineIdentity, listStoragesProvidedByMachine, needsMachineForStorage } from '../../../gates/disruption/dependencies.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { mayGuestBeRunning, type GuestFacts } from '../../../model/guests/guest.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { listVmidsAwaitingStart } from '../../../model/run/temporary-change.ts';
import { isAtOrAfter, measureAge, isUptimeWithin } from '../../../model/time/age.ts';
import { type StoppingGuestState, deriveGuestState } from './guest-state.ts';
import type { GuestRef, Situation } from './situation.ts';

/** How long the run waits for a guest after the last shutdown request. Other guests may be down during this wait. */
const shutdownGracePeriodMs = 10 * 60_000;

/** systemd forces the power-off after 30 minutes (`JobTimeoutSec` of poweroff.target). */
export const usualMaxShutdownMs = 30 * 60_000;

export function isWithinGracePeriod(requestedAtMs: number, { timeline }: Situation): boolean {
  return measureAge(timeline, requestedAtMs).ms < shutdownGracePeriodMs;
}

/**
 * - `over`: the guest has stopped, and may have been started again.
 * - `open`: it has been running since the request, and may still stop.
 * - `expired`: it has been running for so long that it has most likely ignored the request.
 */
export type ShutdownProgress = 'over' | 'open' | 'expired';

export function assessShutdown(guest: GuestFacts, request: StoppingGuestState, situation: Situation): ShutdownProgress {
  if (!mayGuestBeRunning(guest) || situation.observed.uptimeS(guest) === undefined) return 'over';
  const { requestedAtMs, wasDelivered } = request;
  const age = measureAge(situation.timeline, requestedAtMs);
  const hasRestarted = hasStartedSince(guest, requestedAtMs, situation);
  // A guess is not good enough for a server, because its consumers would lose their disks.
  if (wasDelivered && hasConsumers(guest, situation))
    return hasRestarted && (age.isCertain || hasStartTaskSince(guest, requestedAtMs, situation)) ? 'over' : 'open';
  if (hasRestarted) return 'over';
  return age.ms < usualMaxShutdownMs ? 'open' : 'expired';
}

/** Returns whether the guest is running and has been started since the given time. */
export function hasStartedSince(guest: GuestRef, journalTimeMs: number, situation: Situation): boolean {
  const uptimeS = situation.observed.uptimeS(guest);
  if (uptimeS === undefined || !isUptimeWithin(situation.timeline, uptimeS, journalTimeMs)) return false;
  // A live migration resets a VM's uptime too, but a shutdown that is in progress continues on the target node.
  if (guest.kind !== 'qemu' || !hasMigrationTaskSince(guest, journalTimeMs, situation)) return true;
  return hasStartTaskSince(guest, journalTimeMs, situation);
}

/** A migration keeps a shutdown open, so an estimate of its real time is good enough if the clock has been set. */
function hasMigrationTaskSince({ vmid }: GuestRef, journalTimeMs: number, situation: Situation): boolean {
  return listTasks(vmid, 'qmigrate', situation).some(({ startedAtS }) => isAtOrAfter(situation.timeline, startedAtS * 1000, journalTimeMs));
}

/** A start ends a shutdown, so its time is not estimated: an old task could pass for one from after the clock was set back. */
function hasStartTaskSince({ vmid, kind }: GuestRef, journalTimeMs: number, situation: Situation): boolean {
  const migrations = listTasks(vmid, 'qmigrate', situation);
  return listTasks(vmid, kind === 'qemu' ? 'qmstart' : 'vzstart', situation).some(
    (start) => start.startedAtS * 1000 >= journalTimeMs && !migrations.some((migration) => isPartOfMigration(start, migration)),
  );
}

/** Each task has the time of its own node. */
const clockToleranceS = 2;

/** A live migration starts the VM on its target, which lists that as an ordinary start. */
function isPartOfMigration(start: ClusterTask, { node, startedAtS, endedAtS = Number.POSITIVE_INFINITY }: ClusterTask): boolean {
  return start.node !== node && start.startedAtS >= startedAtS - clockToleranceS && start.startedAtS < endedAtS;
}

function listTasks(vmid: number, taskType: string, { observed }: Situation): readonly ClusterTask[] {
  return observed.tasks().filter(({ id, type }) => id === String(vmid) && type === taskType);
}

export function findStorageServer(vmid: number, { cachedCluster }: Pick<Situation, 'cachedCluster'>): GuestFacts | undefined {
  const guest = valueOrDefault(cachedCluster.guests, []).find((candidate) => candidate.vmid === vmid);
  return guest !== undefined && listStoragesProvidedByMachine(guestToMachineIdentity(guest), cachedCluster).length > 0 ? guest : undefined;
}

export function usesStorageOfGuest(consumer: GuestFacts, server: GuestFacts, cluster: ClusterState): boolean {
  return needsMachineForStorage(consumer, guestToMachineIdentity(server), cluster);
}

/** A running consumer counts too, because its node or an administrator may have started it since the run shut it down. */
function hasConsumers(server: GuestFacts, situation: Situation): boolean {
  if (listStoppedConsumers(server, situation).length > 0) return true;
  const { guests, cluster } = situation.observed.cluster();
  return guests.some((guest) => mayGuestBeRunning(guest) && usesStorageOfGuest(guest, server, cluster));
}

function listStoppedConsumers(server: GuestFacts, { run, cachedCluster }: Pick<Situation, 'run' | 'cachedCluster'>): readonly GuestFacts[] {
  const stopped = listVmidsAwaitingStart(run.temporaryChanges);
  return valueOrDefault(cachedCluster.guests, []).filter(
    (guest) => stopped.includes(guest.vmid) && usesStorageOfGuest(guest, server, cachedCluster),
  );
}

/** Returns whether guests have to stay stopped because the server that stores their disks was asked to shut down, and may still do so. */
export function isAnyConsumerHeld(situation: Pick<Situation, 'run' | 'timeline' | 'cachedCluster'>): boolean {
  return valueOrDefault(situation.cachedCluster.guests, []).some((guest) => {
    const state = deriveGuestState(situation, guest.vmid);
    return state.state === 'stopping' && state.wasDelivered && listStoppedConsumers(guest, situation).length > 0;
  });
}
