/** Recognises client work that began too late for any program to keep the HA manager from restarting its server. */
import type { HaMoveRequest } from '../world/events.ts';
import type { RunHistory } from './history.ts';

/** The time from the last query of the server until the request is in the HA manager's queue. */
const requestMs = 2_000;
/** The time that a running process needs to notice new work and withdraw a request. */
const withdrawalMs = 15_000;
const dayMs = 86_400_000;

/** Returns the request for which the HA manager is moving the guest at the event with this index. A request explains only one stop. */
export function findPendingHaMoveRequest(facts: RunHistory['facts'], vmid: number, index: number): HaMoveRequest | undefined {
  const last = facts
    .slice(0, index)
    .filter(({ event }) => (event.type === 'ha.move' || event.type === 'guest.stopped') && event.vmid === vmid)
    .at(-1);
  return last?.event.type === 'ha.move' ? last.event.request : undefined;
}

/**
 * Returns whether work that began at `beganAtMs` was neither running nor scheduled when the HA manager was last asked for the move, and the
 * request could not be withdrawn. Only a request to begin maintenance can be, until the HA manager has read it.
 */
export function beganTooLateToProtect(
  beganAtMs: number,
  request: HaMoveRequest,
  { world, processes }: Pick<RunHistory, 'world' | 'processes'>,
): boolean {
  const isScheduled = (world.spec.backupJobs ?? []).some(({ afterMs }) => {
    const sinceFirstRunMs = beganAtMs - world.beganMs - afterMs;
    return sinceFirstRunMs >= 0 && sinceFirstRunMs % dayMs <= requestMs;
  });
  if (isScheduled || beganAtMs < request.sentAtMs - requestMs) return false;
  if (request.kind !== 'maintenance-on') return true;
  return processes.every(
    ({ atMs, endedAtMs = Number.POSITIVE_INFINITY }) => Math.min(endedAtMs, request.readAtMs) - Math.max(atMs, beganAtMs) <= withdrawalMs,
  );
}
