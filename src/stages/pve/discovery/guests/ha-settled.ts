/**
 * Determines whether the HA manager has settled after a node's maintenance: the node is active again and every service runs where it
 * should.
 */
import {
  type GuestFacts,
  formatGuestTitle,
  isKnownToBeRunning,
  getHaServiceId,
  formatUnlockCommand,
} from '../../../../model/guests/guest.ts';
import { getHaFailbackNode } from '../../../../model/migration/ha-rules.ts';
import { getNodeOrThrow, type HaServiceFacts, type ClusterState, type HaFacts } from '../../../../model/cluster/cluster-state.ts';
import { posixQuote } from '../../../../model/text/posix-quote.ts';
import { cmd, joinText, rich, type RichText } from '../../../../model/text/rich-text.ts';

export function listHaServices({ ha }: Pick<ClusterState, 'ha'>): readonly HaServiceFacts[] {
  return ha.known && ha.value.kind === 'used' ? ha.value.services : [];
}

export interface UnsettledHaState {
  readonly evidence: string;
  /** The data that `evidence` describes. A change means that the HA manager is making progress. */
  readonly progress: readonly unknown[];
  /** What the administrator should do if waiting does not help. */
  readonly advice: RichText;
  /** True if the HA manager has given up, so that waiting will not help. */
  readonly isPermanent: boolean;
  /** The number of services that have not settled. The HA manager is making progress as long as this number falls. */
  readonly services: number;
}

/** Records when the number of unsettled services last fell. `sinceMs` is a value of the monotonic `clock.elapsed()`. */
export interface HaSettleProgress {
  readonly sinceMs: number;
  readonly services: number;
}

/** Restarts the timeout whenever the number of unsettled HA services falls, because moving all guests back to a node can take hours. */
export function updateHaSettleProgress({ services }: UnsettledHaState, last: HaSettleProgress, now: number): HaSettleProgress {
  return services < last.services ? { sinceMs: now, services } : last;
}

type ActiveHa = Extract<HaFacts, { kind: 'used' }>;

/**
 * Describes what the HA manager still has to finish after the node has left maintenance. The result is `undefined` if nothing is left, or
 * if the node is down and there is nothing to wait for.
 *
 * A node that responds to queries counts as up even if it is not listed as online, because the member list lags after the local node boots.
 *
 * @param cluster The cluster state, with fresh guest and HA data.
 */
export function findUnsettledHaState(node: string, cluster: ClusterState): UnsettledHaState | undefined {
  const { online, host } = getNodeOrThrow(cluster, node);
  if ((!online && !host.answered) || !cluster.ha.known || cluster.ha.value.kind !== 'used') return undefined;
  const ha = cluster.ha.value;
  return findFailedHaServices(cluster) ?? findMovingServices(ha, node) ?? findStoppedHaGuests(ha, cluster);
}

const checkStatusAdvice = rich`check the output of ${cmd`ha-manager status`}, then: ${cmd`proxroll resume`}`;

/** Lists the HA services that have entered the `error` state during this run. */
export function listNewHaErrors(cluster: ClusterState): readonly HaServiceFacts[] {
  return listHaServices(cluster).filter(
    ({ sid, state, requested }) => state === 'error' && requested !== 'ignored' && cluster.earlierHaErrors?.includes(sid) !== true,
  );
}

export function findFailedHaServices(cluster: ClusterState): UnsettledHaState | undefined {
  const services = listNewHaErrors(cluster);
  if (services.length === 0) return undefined;
  const resets = services.map(
    ({ sid }) =>
      rich`${cmd`ha-manager set ${posixQuote(sid)} --state disabled`}, and ${cmd`ha-manager set ${posixQuote(sid)} --state started`}`,
  );
  const unlock = suggestUnlock(listServiceGuests(services, cluster));
  return {
    evidence: `given up: ${services.map((service) => `${formatService(service)}${listServiceGuests([service], cluster).map(formatLock).join('')}`).join(', ')}`,
    progress: services.map(({ sid }) => sid),
    advice: rich`${unlock ?? 'find the cause in the Proxmox VE task log, then: '}${joinText(resets, '; ')}; then: ${cmd`proxroll resume`}`,
    isPermanent: true,
    services: services.length,
  };
}

function findMovingServices(ha: ActiveHa, node: string): UnsettledHaState | undefined {
  const haNode = ha.nodes[node];
  if (haNode !== undefined && (haNode.state !== 'online' || haNode.maintenanceRequested || haNode.lrmMode === 'maintenance'))
    return {
      evidence: `the HA manager reports ${node} as ${haNode.state}, and its local resource manager is in ${haNode.lrmMode} mode`,
      progress: [haNode.state, haNode.lrmMode],
      advice: checkStatusAdvice,
      isPermanent: false,
      services: ha.services.length,
    };
  const services = ha.services.filter(
    (service) =>
      service.target !== undefined ||
      /^(migrate|relocate|request_start_balance)$/.test(service.state) ||
      getHaFailbackNode(service) === node,
  );
  if (services.length === 0) return undefined;
  return {
    evidence: `still moving: ${services.map(formatService).join(', ')}`,
    progress: services.map(({ sid, state, node: on }) => [sid, state, on]),
    advice: checkStatusAdvice,
    isPermanent: false,
    services: services.length,
  };
}

/** Finds HA guests that should be running but are not, for example because their node lost power or they are locked. */
function findStoppedHaGuests(ha: ActiveHa, cluster: ClusterState): UnsettledHaState | undefined {
  if (!cluster.guests.known)
    return {
      evidence: `cannot tell which guests are running: ${cluster.guests.why}`,
      progress: [],
      advice: checkStatusAdvice,
      isPermanent: false,
      services: ha.services.length,
    };
  const shouldRun = ha.services.filter(
    ({ requested, state }) => requested === 'started' && /^(started|stopped|request_start)$/.test(state),
  );
  const upNodes = new Set(cluster.nodes.filter(({ online, host }) => online || host.answered).map(({ name }) => name));
  const stopped = listServiceGuests(shouldRun, cluster).filter((guest) => upNodes.has(guest.node) && !isKnownToBeRunning(guest));
  if (stopped.length === 0) return undefined;
  const unlock = suggestUnlock(stopped);
  return {
    evidence: `HA guests not running yet: ${stopped.map((guest) => `${formatGuestTitle(guest)} on ${guest.node}${formatLock(guest)}`).join(', ')}`,
    progress: stopped.map((guest) => [guest.vmid, guest.node, guest.lock]),
    advice: unlock === undefined ? checkStatusAdvice : rich`${unlock}${cmd`proxroll resume`}`,
    isPermanent: false,
    services: stopped.length,
  };
}

/** Returns why the node is not fully in maintenance mode yet, or `undefined` if it is. */
export function explainWhyNotInHaMaintenance(ha: HaFacts, node: string): string | undefined {
  const haNode = ha.kind === 'used' ? ha.nodes[node] : undefined;
  if (haNode === undefined || (haNode.state === 'maintenance' && haNode.lrmMode === 'maintenance')) return undefined;
  return `the HA manager reports ${node} as ${haNode.state}, and its local resource manager is in ${haNode.lrmMode} mode`;
}

/**
 * Returns whether the node's HA maintenance request has been withdrawn, either by an administrator or by a peer node's timer that fired
 * because the node's reboot took too long. The HA manager ignores a new request until the node is online again (see update_crm_commands in
 * PVE::HA::Manager).
 */
export function hasHaMaintenanceEnded(node: string, ha: ClusterState['ha']): boolean {
  const haNode = ha.known && ha.value.kind === 'used' ? ha.value.nodes[node] : undefined;
  return haNode?.state === 'online' && !haNode.maintenanceRequested;
}

function listServiceGuests(services: readonly HaServiceFacts[], { guests }: ClusterState): readonly GuestFacts[] {
  const sids = new Set(services.map(({ sid }) => sid));
  return guests.known ? guests.value.filter((guest) => sids.has(getHaServiceId(guest))) : [];
}

/** Returns instructions for unlocking the locked guests in the list, or `undefined` if none is locked. */
function suggestUnlock(guests: readonly GuestFacts[]): RichText | undefined {
  const commands = guests.flatMap((guest) => (guest.lock === undefined ? [] : [rich`on ${guest.node}: ${formatUnlockCommand(guest)}`]));
  if (commands.length === 0) return undefined;
  return rich`make sure that no task is using the locked ${commands.length === 1 ? 'guest' : 'guests'}, then ${joinText(commands, '; ')}; then: `;
}

function formatLock({ lock }: GuestFacts): string {
  return lock === undefined ? '' : `, locked (${lock})`;
}

function formatService({ sid, state, node }: HaServiceFacts): string {
  return `${sid} (${state} on ${node})`;
}
