/**
 * Journals what the HA manager has done at the run's request while no step was watching: before a pause, after a crash, and when a run ends
 * early.
 */
import { getHostShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { readTimeline } from '../../../../engine/journal/timeline.ts';
import { catchTransientError } from '../../../../engine/errors/transient-errors.ts';
import { waitUntil, type PollResult } from '../../../../engine/waiting/wait.ts';
import { getNodeOrThrow, hasLeftCluster, type ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { formatGuestTitle, getHaServiceId, type GuestFacts } from '../../../../model/guests/guest.ts';
import { getHaFailbackNode } from '../../../../model/migration/ha-rules.ts';
import { buildNodeStepId } from '../../../../model/plan/step.ts';
import { isAtOrAfter, measureAge } from '../../../../model/time/age.ts';
import { findOpenHaMaintenanceTurn, listGuestsOfHaMaintenance, type HaMaintenanceTurn } from '../../discovery/guests/ha-moves.ts';
import { listHaServices } from '../../discovery/guests/ha-settled.ts';
import { refreshClusterState } from '../../discovery/refresh.ts';
import { findHaNode, hasOwnHaMaintenance } from '../../guest-decisions/drain/ha-evacuation.ts';
import { readGuestUptimeS } from '../../migration/observe.ts';

/** The HA manager needs a few rounds of ten seconds for each direction, and gives a container a minute to shut down. */
const returnTimeoutMs = 4 * 60_000;

/** A cluster that cannot be read delays neither a pause nor a cancellation. Only a run that ends warns, because others will read it again. */
export async function recordHaActivity(context: RunContext, awaitsReturn = false): Promise<void> {
  const turn = findOpenHaMaintenanceTurn(context.state());
  if (turn === undefined || context.stop.aborted || hasLeftCluster(context.getClusterState(), turn.node)) return;
  const error = await catchTransientError(async () => {
    // Reading the cluster journals the moves that it shows.
    const cluster = awaitsReturn ? await waitForContainers(turn.node, context) : (await refreshClusterState(context)).cluster;
    await recordEndedMaintenance(turn.node, cluster, context);
    for (const guest of listUnmovedContainers(turn, cluster, context)) await recordInterruption(guest, turn, context);
  });
  if (error === undefined || !awaitsReturn) return;
  await context.record({
    type: 'warned',
    subject: turn.node,
    headline: `cannot tell whether the HA manager has restarted containers for the maintenance of ${turn.node} (${error.message})`,
    advice: 'see the task log of Proxmox VE',
  });
}

function waitForContainers(node: string, context: RunContext): Promise<ClusterState> {
  const poll = async (): Promise<PollResult<ClusterState>> => {
    const { cluster } = await refreshClusterState(context);
    const titles = listContainersToBeMoved(node, cluster, context).map(formatGuestTitle).join(', ');
    if (titles === '') return { value: cluster };
    return { waitingFor: `the HA manager to finish moving ${titles}`, onTimeout: () => cluster };
  };
  return waitUntil({ purpose: 'report', timeoutMs: returnTimeoutMs, pollMs: 2000, poll }, context);
}

/** The list is empty while the maintenance goes on or the node is down, because the HA manager then brings nothing back. */
function listContainersToBeMoved(node: string, cluster: ClusterState, context: RunContext): readonly GuestFacts[] {
  const run = context.state();
  const haNode = findHaNode(node, cluster);
  if (hasOwnHaMaintenance(node, run) || haNode?.maintenanceRequested !== false || !getNodeOrThrow(cluster, node).online) return [];
  const services = new Map(listHaServices(cluster).map((service) => [service.sid, service]));
  return listGuestsOfHaMaintenance(node, run, cluster).filter((guest) => {
    const service = services.get(getHaServiceId(guest));
    if (guest.kind !== 'lxc' || service?.requested !== 'started' || service.state === 'error') return false;
    const isDueHome = getHaFailbackNode(service) === node;
    return haNode.state === 'maintenance' || service.target !== undefined || isDueHome;
  });
}

/** The change stays in the journal, so that a resumed run requests the maintenance again. */
async function recordEndedMaintenance(node: string, cluster: ClusterState, context: RunContext): Promise<void> {
  const { steps, temporaryChanges } = context.state();
  const change = temporaryChanges.find((other) => other.kind === 'ha-maintenance' && other.node === node);
  // Before the drain is done, the HA manager may not have read the request yet.
  const isDrained = steps.get(buildNodeStepId(node, 'drain'))?.status === 'done';
  const isEndingOrRepeating = [...steps.values()].some(
    ({ step, status }) => /^maintenance-o(n|ff)$/.test(step.kind) && status === 'in-flight',
  );
  const isRequested = findHaNode(node, cluster)?.maintenanceRequested;
  if (change?.kind !== 'ha-maintenance' || !isDrained || isEndingOrRepeating || isRequested === undefined) return;
  const { hasEnded = false, ...rest } = change;
  if (hasEnded === isRequested) await context.record({ type: 'change.made', change: isRequested ? rest : { ...rest, hasEnded: true } });
}

/** Lists the containers that should have run all the time, as far as the journal knows. */
function listUnmovedContainers({ node, sinceMs }: HaMaintenanceTurn, cluster: ClusterState, context: RunContext): readonly GuestFacts[] {
  const run = context.state();
  const timeline = readTimeline(context);
  const known = new Set([
    ...run.haActions.flatMap(({ vmid, turn }) => (turn === node ? [vmid] : [])),
    ...run.temporaryChanges.flatMap((change) => ('vmid' in change && change.kind !== 'ha-moved' ? [change.vmid] : [])),
    ...run.returned.flatMap(({ change, atMs }) =>
      change.kind !== 'ha-moved' && isAtOrAfter(timeline, atMs, sinceMs) ? [change.vmid] : [],
    ),
  ]);
  if (!getNodeOrThrow(cluster, node).online) return [];
  return listGuestsOfHaMaintenance(node, run, cluster).filter(
    ({ vmid, kind, ha }) => kind === 'lxc' && ha?.requested === 'started' && !known.has(vmid),
  );
}

/** Only its uptime shows that a container was stopped for a move that failed, or has left and returned during a pause. */
async function recordInterruption(guest: GuestFacts, { sinceMs }: HaMaintenanceTurn, context: RunContext): Promise<void> {
  const { vmid, kind, node: on } = guest;
  const age = measureAge(readTimeline(context), sinceMs);
  const uptimeS = await readGuestUptimeS(getHostShell(context, on), guest);
  // The uptime is rounded down to seconds.
  if (uptimeS === undefined || (age.isCertain && (uptimeS + 1) * 1000 < age.ms))
    await context.record({ type: 'ha.interrupted', vmid, kind, title: formatGuestTitle(guest), on });
}
