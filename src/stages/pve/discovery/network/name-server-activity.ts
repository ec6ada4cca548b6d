/** Observes the other name servers before one of them is interrupted: whether they answer, and what is happening to their guests. */
import { isDnsServerResponding } from '../../../../clients/linux/service-check.ts';
import { listMovesOfGuest } from '../../../../engine/journal/run-state.ts';
import type { PerRunState } from '../../../../engine/context/per-run-state.ts';
import type { RunContext } from '../../../../engine/context/run-context.ts';
import type { MachineDependency } from '../../../../gates/disruption/disruption.ts';
import { findNameServerBlocker, type NameServerActivity, type OtherNameServer } from '../../../../gates/disruption/name-servers.ts';
import { getNodeOrThrow, type ClusterState, type NameServerLocation } from '../../../../model/cluster/cluster-state.ts';
import { getHaServiceId, mayGuestBeRunning, type GuestFacts } from '../../../../model/guests/guest.ts';
import { getHaFailbackNode } from '../../../../model/migration/ha-rules.ts';
import { omitUndefined } from '../../../../model/omit-undefined.ts';
import { knownValue, unknownValue, valueOrDefault, type QueryResult } from '../../../../model/query-result.ts';
import { listVmidsAwaitingStart } from '../../../../model/run/temporary-change.ts';
import { listHaServices } from '../guests/ha-settled.ts';
import { isAtOrAfter, measureAge } from '../../../../model/time/age.ts';
import { readTimeline } from '../../../../engine/journal/timeline.ts';

/** What else happens during the step that wants to interrupt a guest. */
export interface InterruptionCircumstances {
  /** The guests that are interrupted at the same moment. */
  readonly together?: readonly number[];
  /** The stopped guests that the run is going to start without waiting for the interruption. */
  readonly starting?: readonly number[];
  /** The node whose HA maintenance ends meanwhile, so that the HA manager moves its containers back. */
  readonly leavingMaintenance?: string | undefined;
  /** The node whose HA maintenance causes the interruption by beginning or ending. */
  readonly maintenanceNode?: string;
  /** True if the guest can just as well stay where it is. */
  readonly isOptional?: boolean;
}

interface NameServerWatch {
  /** When each address was first found silent while nothing was moving its guest. All times are monotonic. */
  readonly silentSinceMs: Map<string, number>;
  /** When the HA manager was last asked to move each guest. */
  readonly haMoveRequestedAtMs: Map<number, number>;
}

declare module '../../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    nameServerWatch?: NameServerWatch;
  }
}

function getWatch({ perRun }: RunContext): NonNullable<PerRunState['nameServerWatch']> {
  return (perRun.nameServerWatch ??= { silentSinceMs: new Map(), haMoveRequestedAtMs: new Map() });
}

/** The HA manager reads its queue every ten seconds. Until then, its status does not show a requested move. */
const haQueueDelayMs = 30_000;

export function noteHaMoveRequest(vmid: number, context: RunContext): void {
  getWatch(context).haMoveRequestedAtMs.set(vmid, context.runtime.ports.clock.elapsed());
}

/** Reads whether the guest is needed as a name server. Nothing is queried for any other guest. */
export async function readNameServerDependencies(
  { vmid }: Pick<GuestFacts, 'vmid'>,
  cluster: ClusterState,
  circumstances: InterruptionCircumstances,
  context: RunContext,
): Promise<readonly QueryResult<MachineDependency>[]> {
  const cached = context.getClusterState().nameServers;
  const isOutdated =
    cached !== undefined &&
    (!cached.known || cached.value.some((server) => server.vmid === undefined && mayBeServer(vmid, server, context)));
  const servers = isOutdated ? (await context.refreshClusterState()).nameServers : cached;
  if (servers === undefined) return [];
  if (!servers.known) return [unknownValue(`cannot determine which guests are name servers: ${servers.why}`)];
  if (!servers.value.some((server) => server.vmid === vmid))
    return isAwaitingStatus(vmid, cluster) && servers.value.some((server) => mayBeServer(vmid, server, context))
      ? [unknownValue('it may be a name server, and its node has not reported its status yet')]
      : [];
  const interrupted = [vmid, ...(circumstances.together ?? [])];
  const others = servers.value.filter((server) => server.vmid === undefined || !interrupted.includes(server.vmid));
  const observed = await Promise.all(others.map((server) => observeServer(server, interrupted, cluster, circumstances, context)));
  return [knownValue({ kind: 'name-server', ...omitUndefined({ outage: findNameServerBlocker(observed) }) })];
}

function isAwaitingStatus(vmid: number, cluster: ClusterState): boolean {
  return valueOrDefault(cluster.guests, []).some(
    (guest) => guest.vmid === vmid && !guest.status.known && getNodeOrThrow(cluster, guest.node).online,
  );
}

/** A guest may be reported as running for this long after it has stopped. */
const statusDelayMs = 30_000;

/** A server that was not found may be any guest that was down at the time, including one that the run had only just stopped. */
function mayBeServer(vmid: number, server: NameServerLocation, context: RunContext): boolean {
  const { stoppedVmids = [], missingSinceMs } = server;
  if (missingSinceMs === undefined) return server.vmid === vmid;
  const timeline = readTimeline(context);
  const missingForMs = measureAge(timeline, missingSinceMs).ms;
  return (
    stoppedVmids.includes(vmid) ||
    listMovesOfGuest(context.state(), vmid).some(
      ({ startedAtMs, endedAtMs }) =>
        isAtOrAfter(timeline, missingSinceMs, startedAtMs) &&
        (endedAtMs === undefined || measureAge(timeline, endedAtMs).ms <= missingForMs + statusDelayMs),
    )
  );
}

/** If several guests may be the server, the first of these activities counts. The wait for a restarted one ends, so it comes last. */
const activitiesByPrecedence: readonly NameServerActivity[] = ['moving', 'awaiting-start', 'stopping', 'stranded', 'restarted'];

async function observeServer(
  server: NameServerLocation,
  interrupted: readonly number[],
  cluster: ClusterState,
  circumstances: InterruptionCircumstances,
  context: RunContext,
): Promise<OtherNameServer> {
  const { address } = server;
  const { ports } = context.runtime;
  const answers = await isDnsServerResponding(address, 'udp', ports);
  const activities = valueOrDefault(cluster.guests, [])
    .filter((guest) => mayBeServer(guest.vmid, server, context) && !interrupted.includes(guest.vmid))
    .map((guest) => getActivity(guest, cluster, circumstances, context));
  const activity = activitiesByPrecedence.find((candidate) => activities.includes(candidate)) ?? 'none';
  const { silentSinceMs } = getWatch(context);
  if (answers || activity !== 'restarted') {
    silentSinceMs.delete(address);
    return { address, activity, ...(answers ? {} : { silentForMs: 0 }) };
  }
  const sinceMs = silentSinceMs.get(address) ?? ports.clock.elapsed();
  silentSinceMs.set(address, sinceMs);
  return { address, activity, silentForMs: ports.clock.elapsed() - sinceMs };
}

function getActivity(
  guest: GuestFacts,
  cluster: ClusterState,
  { starting = [], leavingMaintenance, maintenanceNode, isOptional = false }: InterruptionCircumstances,
  context: RunContext,
): NameServerActivity {
  const state = context.state();
  const last = listMovesOfGuest(state, guest.vmid).at(-1);
  if (last?.end === 'under-way' && last.how === 'shutdown') return 'stopping';
  if (last?.end === 'under-way' && last.how !== 'live-migration' && last.how !== 'disk-migration') return 'moving';
  // A container that cannot leave a node in maintenance stays down until that maintenance ends, so the wait for it must be limited.
  const mayBeStuck = guest.node === maintenanceNode && !mayGuestBeRunning(guest);
  if (isBeingRestartedByHa(guest, cluster, leavingMaintenance, context)) return mayBeStuck ? 'restarted' : 'moving';
  if (starting.includes(guest.vmid)) return 'awaiting-start';
  const hasFailedToStart =
    guest.ha?.crmState === 'error' || (last?.end === 'stayed' && (last.how === 'start' || (last.down === true && !isOptional)));
  if (hasFailedToStart && (isOptional || (maintenanceNode !== undefined && !mayGuestBeRunning(guest)))) return 'stranded';
  // A drain journals a guest as stopped during an offline move too, and it starts such a guest again by itself.
  if (last !== undefined && (last.how === 'halt' || last.how === 'offline-migration') && last.end === 'arrived') return 'awaiting-start';
  if (listVmidsAwaitingStart(state.temporaryChanges).includes(guest.vmid) && last?.how !== 'start') return isOptional ? 'stranded' : 'none';
  const wasRestored = state.returned.some(({ change }) => change.vmid === guest.vmid);
  return last !== undefined || wasRestored || guest.ha?.requested === 'started' ? 'restarted' : 'none';
}

function isBeingRestartedByHa(
  guest: GuestFacts,
  cluster: ClusterState,
  leavingMaintenance: string | undefined,
  context: RunContext,
): boolean {
  const service = listHaServices(cluster).find(({ sid }) => sid === getHaServiceId(guest));
  if (guest.kind !== 'lxc' || service?.requested !== 'started' || service.state === 'error') return false;
  const requestedAtMs = getWatch(context).haMoveRequestedAtMs.get(guest.vmid) ?? Number.NEGATIVE_INFINITY;
  if (service.target !== undefined || context.runtime.ports.clock.elapsed() - requestedAtMs < haQueueDelayMs) return true;
  const isInMaintenance = (node: string) =>
    node !== leavingMaintenance &&
    context.state().temporaryChanges.some((change) => change.kind === 'ha-maintenance' && change.node === node);
  if (isInMaintenance(service.node)) return true;
  const home = getHaFailbackNode(service);
  return home !== undefined && !isInMaintenance(home) && getNodeOrThrow(cluster, home).online;
}
