/** Reads what currently depends on a machine, so that `assessMachineDowntime` can decide whether the machine may be stopped or restarted. */
import { tryQuery } from '../../../clients/core/query.ts';
import { quorumQuery } from '../../../clients/proxmox/cluster/quorum.ts';
import {
  guestToMachineIdentity,
  listAutostartGuestsUsingMachineStorage,
  listStoragesProvidedByMachine,
  listStoragesServedByMachine,
  listUnreadStorageFacts,
  listGuestsUsingMachineStorage,
  type MachineIdentity,
} from '../../../gates/disruption/dependencies.ts';
import { assessMachineDowntime, type MachineDependency, type MachineDowntimeVerdict } from '../../../gates/disruption/disruption.ts';
import { isClusterRouter, listNodeConnectionsThroughGuest, listNodesRoutedToQdevice } from '../../../gates/disruption/routers.ts';
import { listStoragesPossiblyServed } from '../../../gates/storage/unidentified-storages.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { formatGuestTitle, getHaServiceId, isKnownToBeRunning, mayGuestBeRunning, type GuestFacts } from '../../../model/guests/guest.ts';
import { getHaFailbackNode } from '../../../model/migration/ha-rules.ts';
import { knownValue, mapQueryResult, valueOrDefault, type QueryResult, unknownValue } from '../../../model/query-result.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { evacuationRestartsGuest, chooseEvacuationMethod } from '../../../model/guest-policies/evacuation-method.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { listMovesOfGuest } from '../../../engine/journal/run-state.ts';
import { isServerRestartedByDrain, readBackupServerTasks, readFileServerDependencies, readImminentJobs } from './backups/backup-servers.ts';
import { listHaServices } from './guests/ha-settled.ts';
import { isGuestUp, readNodeBootState, withStartedGuests } from './guests/live-guests.ts';
import { refreshClusterState, withCurrentStorageServers } from './refresh.ts';
import { findMachineConfigByVmid } from '../../../config/machine-settings.ts';
import { listGuestsDisruptedByStep } from '../../../gates/disruption/disrupted-machines.ts';
import { buildNodeStepId, type Step } from '../../../model/plan/step.ts';
import { readNameServerDependencies, type InterruptionCircumstances } from './network/name-server-activity.ts';
import { findShareProtocols } from '../../../gates/disruption/file-servers.ts';
import { readWriterDependencies } from './storage/file-server-guests.ts';
import type { Config } from '../../../config/schema.ts';

type Dependencies = readonly QueryResult<MachineDependency>[];

/**
 * Reads which running guests have their disks on these machines. Nothing is queried if the machines are known to serve no storage.
 *
 * @param options.fresh The cluster state, if the caller has just read it.
 * @param options.exceptVmids The guests that the caller shuts down itself.
 * @throws UnreadableStateError, CommandFailedError, UnparsableOutputError, ShellError
 */
export async function readStorageDependencies(
  machines: readonly MachineIdentity[],
  context: RunContext,
  { fresh, exceptVmids = [] }: { readonly fresh?: ClusterState; readonly exceptVmids?: readonly number[] } = {},
): Promise<Dependencies> {
  if (!machines.some((machine) => mayServeStorage(machine, context.getClusterState()))) return [];
  const observed = await withStartedGuests(fresh ?? (await refreshClusterState(context)).cluster, context);
  const cluster = await withCurrentStorageServers(observed, valueOrDefault(observed.guests, []).filter(isKnownToBeRunning), context);
  const select = (list: typeof listGuestsUsingMachineStorage): readonly GuestFacts[] =>
    [...new Set(machines.flatMap((machine) => list(machine, cluster)))].filter(
      (guest) => chooseEvacuationMethod(guest, cluster, context.runtime.config) !== 'leave',
    );
  // The guest states that pvestatd broadcasts are up to ten seconds old. A guest that this run has stopped may still appear to be running,
  // and one that its node has started after a boot may still appear to be stopped.
  const mayBeStopped = (guest: GuestFacts): boolean => !mayGuestBeRunning(guest) || wasStoppedByRun(guest, context);
  const autostartGuests = select(listAutostartGuestsUsingMachineStorage).filter(mayBeStopped);
  const pendingStarts = await readPendingAutostarts(autostartGuests, context);
  if (pendingStarts.length > 0) return pendingStarts;
  const consumers: string[] = [];
  for (const guest of new Set([...select(listGuestsUsingMachineStorage), ...autostartGuests])) {
    if (exceptVmids.includes(guest.vmid)) continue;
    if (!mayBeStopped(guest) || (await isGuestUp(guest, context))) consumers.push(formatGuestTitle(guest));
  }
  const unidentified = listStoragesPossiblyServed(machines, cluster, context.runtime.config);
  return [
    knownValue({ kind: 'storage', consumers }),
    ...unidentified.map((storage) => knownValue({ kind: 'unidentified-storage', storage } as const)),
  ];
}

/** Reads which of these guests are on a node that has booted and has not finished starting its guests. */
async function readPendingAutostarts(guests: readonly GuestFacts[], context: RunContext): Promise<Dependencies> {
  const dependencies: QueryResult<MachineDependency>[] = [];
  for (const node of new Set(guests.map((guest) => guest.node))) {
    if (!(await readNodeBootState(node, context)).startsGuests) continue;
    const consumers = guests.filter((guest) => guest.node === node).map(formatGuestTitle);
    dependencies.push(knownValue({ kind: 'autostart', node, consumers }));
  }
  return dependencies;
}

function mayServeStorage(machine: MachineIdentity, cluster: ClusterState): boolean {
  const mayHaveMissedServer =
    Object.keys(cluster.unknownStorageTypes ?? {}).length > 0 ||
    cluster.serverLocations?.some(({ stoppedVmids }) => stoppedVmids !== undefined) === true;
  return mayHaveMissedServer || listUnreadStorageFacts(cluster).length > 0 || listStoragesProvidedByMachine(machine, cluster).length > 0;
}

/** Returns true for a backup server or NAS that is listed under `machines`, and for a guest that serves a storage of the cluster. */
export function servesBackupsOrFiles(guest: GuestFacts, cluster: ClusterState, config: Config): boolean {
  const kind = findMachineConfigByVmid(config, guest.vmid)?.[1].kind;
  return kind === 'pbs' || kind === 'omv' || listStoragesServedByMachine(guestToMachineIdentity(guest), cluster).length > 0;
}

function wasStoppedByRun({ vmid }: GuestFacts, context: RunContext): boolean {
  const state = context.state();
  return listMovesOfGuest(state, vmid).length > 0 || state.temporaryChanges.some((change) => 'vmid' in change && change.vmid === vmid);
}

/**
 * Counts the votes that would remain without the quorum device. Each node is queried directly, because corosync is slow to notice a lost
 * node.
 */
export async function readQuorumDependencyOnQdevice(context: RunContext): Promise<QueryResult<MachineDependency>> {
  const results = await Promise.all(
    context
      .getClusterState()
      .nodes.map(async ({ name, votes }) => ({ votes, quorum: await tryQuery(getHostShell(context, name), quorumQuery) })),
  );
  const quorate = results.flatMap(({ votes, quorum }) => (quorum.known && quorum.value.quorate ? [{ votes, ...quorum.value }] : []));
  const requiredVotes = quorate.length === 0 ? undefined : Math.max(...quorate.map(({ threshold }) => threshold));
  return knownValue({
    kind: 'quorum',
    remainingVotes: quorate.reduce((sum, { votes }) => sum + votes, 0),
    ...omitUndefined({ requiredVotes }),
  });
}

/** Reads what the cluster's votes lose while this guest does not route. Nothing is queried unless it is the router to the quorum device. */
export async function readRouterDependencies(vmid: number | undefined, context: RunContext): Promise<Dependencies> {
  const cluster = context.getClusterState();
  const connections = listNodeConnectionsThroughGuest(vmid, cluster);
  const quorum = listNodesRoutedToQdevice(vmid, cluster).length === 0 ? [] : [await readQuorumDependencyOnQdevice(context)];
  return [
    ...(connections.length === 0 ? [] : [knownValue({ kind: 'cluster-network', connections } as const)]),
    ...quorum.map((votes) => mapQueryResult(votes, (dependency) => ({ ...dependency, isRouter: true as const }))),
  ];
}

/** Decides whether a drain may shut this guest down or restart it elsewhere, given the backups, storages and DNS clients that depend on it. */
export async function assessGuestRestart(
  guest: GuestFacts,
  cluster: ClusterState,
  context: RunContext,
  circumstances: InterruptionCircumstances = {},
): Promise<MachineDowntimeVerdict> {
  if (!evacuationRestartsGuest(chooseEvacuationMethod(guest, cluster, context.runtime.config), guest.kind)) return { kind: 'proceed' };
  const writers = await readWriterDependencies(guest, cluster, context, { isUrgent: true });
  return assessMachineDowntime([...writers, ...(await readGuestDependencies(guest, cluster, circumstances, context))]);
}

/** Reads what depends on the guests that the HA manager restarts for this step. Nothing is queried unless HA manages a server. */
export async function readDependenciesOfDisruptedGuests(step: Step, context: RunContext): Promise<Dependencies> {
  const { config } = context.runtime;
  const cached = context.getClusterState();
  const isServer = (guest: GuestFacts) =>
    servesBackupsOrFiles(guest, cached, config) ||
    findShareProtocols(guest.vmid, context.state()) !== undefined ||
    cached.nameServers !== undefined ||
    isClusterRouter(guest.vmid, cached) ||
    mayServeStorage(guestToMachineIdentity(guest), cached);
  if (cached.guests.known && !cached.guests.value.some((guest) => guest.kind === 'lxc' && guest.ha !== undefined && isServer(guest)))
    return [];
  const { cluster } = await refreshClusterState(context);
  const dependencies: QueryResult<MachineDependency>[] = [];
  const affected = listGuestsRestartedByHa(step, cluster, context);
  const circumstances = {
    together: affected.map(({ vmid }) => vmid),
    starting: listVmidsStartedBeforeStep(step, context),
    maintenanceNode: step.machine,
  };
  for (const guest of affected) {
    const found = [
      ...(await readWriterDependencies(guest, cluster, context, { isUrgent: false })),
      ...(await readGuestDependencies(guest, cluster, circumstances, context)),
    ];
    dependencies.push(...found.map((one) => nameProvider(one, guest)));
  }
  return dependencies;
}

function listGuestsRestartedByHa(step: Step, cluster: ClusterState, context: RunContext): readonly GuestFacts[] {
  const guests = listGuestsDisruptedByStep(step, cluster, context.state().plan, context.runtime.config);
  return guests.filter((guest) => !isMovedRegardlessOfStep(guest, step, cluster, context));
}

/** A maintenance step has no effect on a guest that is already leaving, or that the return step has to bring back. */
function isMovedRegardlessOfStep(guest: GuestFacts, { kind, machine: node }: Step, cluster: ClusterState, context: RunContext): boolean {
  const service = listHaServices(cluster).find(({ sid }) => sid === getHaServiceId(guest));
  if (kind === 'maintenance-on') return service?.target !== undefined;
  const failsBack = service !== undefined && getHaFailbackNode(service) === node;
  return !failsBack && context.state().temporaryChanges.some((change) => change.kind === 'ha-moved' && change.vmid === guest.vmid);
}

/** If the end of a node's HA maintenance has to wait, the node's turn first tries once to start the guests that were stopped on it. */
function listVmidsStartedBeforeStep({ id, machine: node }: Step, context: RunContext): readonly number[] {
  if (id !== buildNodeStepId(node, 'maintenance-off')) return [];
  const state = context.state();
  return state.temporaryChanges
    .flatMap((change) => ((change.kind === 'guest-stopped' || change.kind === 'guest-left') && change.home === node ? [change.vmid] : []))
    .filter((vmid) => listMovesOfGuest(state, vmid).at(-1)?.how !== 'start');
}

/** Reads what depends on guests that are shut down together, because the machine that has their disks is patched. */
export async function readDependenciesOfStoppedGuests(guests: readonly GuestFacts[], context: RunContext): Promise<Dependencies> {
  const dependencies = [...(await readStorageDependencies(guests.map(guestToMachineIdentity), context))];
  for (const guest of guests)
    dependencies.push(...(await readRouterDependencies(guest.vmid, context)).map((one) => nameProvider(one, guest)));
  const cached = context.getClusterState();
  if (cached.nameServers === undefined && !guests.some((guest) => servesBackupsOrFiles(guest, cached, context.runtime.config)))
    return dependencies;
  const { cluster, guests: current } = await refreshClusterState(context);
  const circumstances = { together: guests.map(({ vmid }) => vmid) };
  for (const guest of current.filter(({ vmid }) => circumstances.together.includes(vmid))) {
    const found = [
      ...(await readClientWork(guest, cluster, context)),
      ...(await readNameServerDependencies(guest, cluster, circumstances, context)),
    ];
    dependencies.push(...found.map((one) => nameProvider(one, guest)));
  }
  return dependencies;
}

function nameProvider(dependency: QueryResult<MachineDependency>, guest: GuestFacts): QueryResult<MachineDependency> {
  const provider = formatGuestTitle(guest);
  return dependency.known ? knownValue({ ...dependency.value, provider }) : unknownValue(`${provider}: ${dependency.why}`);
}

async function readGuestDependencies(
  guest: GuestFacts,
  cluster: ClusterState,
  circumstances: InterruptionCircumstances,
  context: RunContext,
): Promise<Dependencies> {
  return [
    ...(isServerRestartedByDrain(guest, cluster, context.runtime) ? await readClientWork(guest, cluster, context) : []),
    ...(await readStorageDependencies([guestToMachineIdentity(guest)], context, { fresh: cluster })),
    ...(await readRouterDependencies(guest.vmid, context)),
    ...(await readNameServerDependencies(guest, cluster, circumstances, context)),
  ];
}

/** Reads the backups and file transfers that the guest is serving. */
async function readClientWork(guest: GuestFacts, cluster: ClusterState, context: RunContext): Promise<Dependencies> {
  const { runtime } = context;
  // The schedule is read first, so that a job that begins between the two queries is seen by one of them.
  const jobs = await readImminentJobs(guest, cluster, context);
  const { serverTasks } = await readBackupServerTasks(guest, cluster, runtime);
  const backups = serverTasks === undefined ? [] : [serverTasks];
  return [
    ...jobs,
    ...backups.map((tasks) => mapQueryResult(tasks, ({ length }): MachineDependency => ({ kind: 'backup-server', runningTasks: length }))),
    ...(await readFileServerDependencies(guest, cluster, runtime)),
  ];
}
