/** Whether the HA manager is done with a node's maintenance: the node takes part again, and every service runs where it belongs. */
import { type GuestFacts, formatGuestTitle, isKnownToBeRunning, getHaServiceId, formatUnlockCommand } from '../../../model/guests/guest.ts';
import { getNodeOrThrow, type HaServiceFacts, type ClusterState, type HaFacts } from '../../../model/cluster/cluster-state.ts';

export function listHaServices({ ha }: ClusterState): readonly HaServiceFacts[] {
  return ha.known && ha.value.kind === 'used' ? ha.value.services : [];
}

export interface UnsettledHaState {
  readonly seen: string;
  /** For people, when waiting does not help. */
  readonly next: string;
  /** Waiting does not help: the manager has given up. */
  readonly isPermanent: boolean;
  /** How many services are not where they belong: while they become fewer, the manager is at work. */
  readonly services: number;
}

/** Since when the manager has brought no guest home, on the clock's `elapsed`. */
export interface HaSettleProgress {
  readonly sinceMs: number;
  readonly services: number;
}

/** A node full of guests takes hours, and as long as guests come home nothing is wrong. */
export function updateHaSettleProgress({ services }: UnsettledHaState, last: HaSettleProgress, now: number): HaSettleProgress {
  return services < last.services ? { sinceMs: now, services } : last;
}

type ActiveHa = Extract<HaFacts, { kind: 'used' }>;

/**
 * @param snapshot with guests and HA as they are now
 * @returns what is still open after the maintenance of this node, or nothing: services are not waited for on a node that is away. A node that answers
 * is there, even if the own node, which has itself just booted, does not list it as online yet
 */
export function findUnsettledHaState(node: string, snapshot: ClusterState): UnsettledHaState | undefined {
  const { online, host } = getNodeOrThrow(snapshot, node);
  if ((!online && !host.answered) || !snapshot.ha.known || snapshot.ha.value.kind !== 'used') return undefined;
  const ha = snapshot.ha.value;
  return findFailedHaServices(snapshot) ?? findMovingServices(ha, node) ?? findStoppedHaGuests(ha, snapshot);
}

const checkStatusAdvice = 'look at ha-manager status, then: proxroll resume';

/** Services in `error` prevent a run from starting, so these belong to this run. */
export function findFailedHaServices(snapshot: ClusterState): UnsettledHaState | undefined {
  const services = listHaServices(snapshot).filter(({ state, requested }) => state === 'error' && requested !== 'ignored');
  const [first] = services;
  if (first === undefined) return undefined;
  const set = `ha-manager set ${first.sid} --state`;
  const unlock = suggestUnlock(listServiceGuests(services, snapshot));
  return {
    seen: `given up: ${services.map((service) => `${formatService(service)}${listServiceGuests([service], snapshot).map(formatLock).join('')}`).join(', ')}`,
    next: `${unlock ?? 'see why in the task list, then: '}${set} disabled, and ${set} started; then: proxroll resume`,
    isPermanent: true,
    services: services.length,
  };
}

function findMovingServices(ha: ActiveHa, node: string): UnsettledHaState | undefined {
  const seen = ha.nodes[node];
  if (seen !== undefined && (seen.state !== 'online' || seen.maintenanceRequested || seen.lrmMode === 'maintenance'))
    return {
      seen: `HA says ${node} is ${seen.state}, its LRM is in mode ${seen.lrmMode}`,
      next: checkStatusAdvice,
      isPermanent: false,
      services: ha.services.length,
    };
  const services = ha.services.filter(
    (service) =>
      service.target !== undefined ||
      /^(migrate|relocate|request_start_balance)$/.test(service.state) ||
      (service.maintenanceNode === node && service.node !== node && service.failback !== false),
  );
  if (services.length === 0) return undefined;
  return {
    seen: `still moving: ${services.map(formatService).join(', ')}`,
    next: checkStatusAdvice,
    isPermanent: false,
    services: services.length,
  };
}

/** Guests that should run and do not: a node lost its power meanwhile, or a lock keeps them down. */
function findStoppedHaGuests(ha: ActiveHa, snapshot: ClusterState): UnsettledHaState | undefined {
  if (!snapshot.guests.known)
    return {
      seen: `it is unknown which guests run: ${snapshot.guests.why}`,
      next: checkStatusAdvice,
      isPermanent: false,
      services: ha.services.length,
    };
  const asked = ha.services.filter(({ requested, state }) => requested === 'started' && /^(started|stopped|request_start)$/.test(state));
  const there = new Set(snapshot.nodes.filter(({ online, host }) => online || host.answered).map(({ name }) => name));
  const lost = listServiceGuests(asked, snapshot).filter((guest) => there.has(guest.node) && !isKnownToBeRunning(guest));
  if (lost.length === 0) return undefined;
  const unlock = suggestUnlock(lost);
  return {
    seen: `not seen running: ${lost.map((guest) => `${formatGuestTitle(guest)} on ${guest.node}${formatLock(guest)}`).join(', ')}`,
    next: unlock === undefined ? checkStatusAdvice : `${unlock}proxroll resume`,
    isPermanent: false,
    services: lost.length,
  };
}

/** @returns why the node is not wholly in maintenance yet, or nothing */
export function explainPendingMaintenance(ha: HaFacts, node: string): string | undefined {
  const seen = ha.kind === 'used' ? ha.nodes[node] : undefined;
  if (seen === undefined || (seen.state === 'maintenance' && seen.lrmMode === 'maintenance')) return undefined;
  return `HA says ${node} is ${seen.state}, its LRM is in mode ${seen.lrmMode}`;
}

/**
 * Whether the request is gone: a person has ended it, or a guard that took the node for lost. The manager ignores a new one until the node is
 * online again (update_crm_commands in PVE::HA::Manager).
 */
export function hasHaMaintenanceEnded(node: string, ha: ClusterState['ha']): boolean {
  const seen = ha.known && ha.value.kind === 'used' ? ha.value.nodes[node] : undefined;
  return seen?.state === 'online' && !seen.maintenanceRequested;
}

function listServiceGuests(services: readonly HaServiceFacts[], { guests }: ClusterState): readonly GuestFacts[] {
  const sids = new Set(services.map(({ sid }) => sid));
  return guests.known ? guests.value.filter((guest) => sids.has(getHaServiceId(guest))) : [];
}

/** What to do first when a lock keeps one of them down. */
function suggestUnlock(guests: readonly GuestFacts[]): string | undefined {
  const locked = guests.find(({ lock }) => lock !== undefined);
  if (locked === undefined) return undefined;
  return `make sure that nothing works on it, then on ${locked.node}: ${formatUnlockCommand(locked)}; then: `;
}

function formatLock({ lock }: GuestFacts): string {
  return lock === undefined ? '' : `, locked (${lock})`;
}

function formatService({ sid, state, node }: HaServiceFacts): string {
  return `${sid} (${state} on ${node})`;
}
