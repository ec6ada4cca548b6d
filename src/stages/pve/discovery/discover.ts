/**
 * Reads the state of the whole cluster: cluster-wide data from the local node's files, and each node's facts through its own shell, all in
 * parallel. A pvesh process costs about a second and 137 MB (measured on 9.2), so it is used only for a quorum device and for the tasks of
 * a node that does not report its own.
 */
import type { HostShell } from '../../../clients/core/command.ts';
import { readCephFacts } from '../clients/ceph/facts.ts';
import { clusterLockHolderQuery } from '../../../clients/proxmox/cluster/cluster-lock.ts';
import { readClusterTasks } from '../clients/tasks.ts';
import { readClusterMembers } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import { filterRunningTasks, type ClusterTask } from '../../../clients/proxmox/tasks.ts';
import { nameServersQuery } from '../../../clients/linux/service-check.ts';
import type { HostQueryResult } from '../../../model/cluster/node.ts';
import type { TaskFacts } from '../../../model/cluster/task.ts';
import { knownValue, mapQueryResult, unknownValue, type QueryResult } from '../../../model/query-result.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { addStoredBackupsToClusterState } from './backups/backup-listings.ts';
import { addBackupServerTasksToGuests } from './backups/backup-servers.ts';
import { completeCephFacts } from './storage/ceph.ts';
import { addMissingDiskSizes } from './guests/disk-sizes.ts';
import { addStatusOfIsolatedGuests } from './guests/isolated-guests.ts';
import { collectNodeFacts } from './nodes/observe-host.ts';
import { locateNameServers } from './network/name-servers.ts';
import { locatePathMounts } from './storage/path-mounts.ts';
import { buildRouteFacts, readClusterRoutes } from './network/routes.ts';
import { locateStorageServers } from './storage/storage-servers.ts';
import { readThinPools } from './storage/thin-pools.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import { readGuestAndHaState, addReplicas, getClusterSettings } from './guests/observe-guests.ts';
import { addNodeAddresses, addNodeFiles } from './nodes/node-resources.ts';
import {
  noVotes,
  observeQuorum,
  listMemberHosts,
  buildMembership,
  addQdeviceGuest,
  buildNodeFacts,
  markDepartedMembers,
} from './nodes/membership.ts';
import { tryQueries, tryRead } from './try-read.ts';
import { withVmMemorySetting } from '../../../model/guests/guest.ts';
import { getAlertmanagerConfig } from '../../../config/sections/alertmanager.ts';
import { readAlertmanagerFacts } from '../../../engine/alertmanager/connection.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { readRejections } from '../../../clients/proxmox/cluster/rejections.ts';
import { readRecordedTrials, storeKernelRecords, withoutClearedFailures } from './kernels/update-trials.ts';
import { addKernelEvidence } from '../../../gates/kernels/kernel-evidence.ts';
import { addBootFindings } from './nodes/node-health.ts';
import type { LeadNodeDecision } from '../../../model/kernels/kernel-waits.ts';
import { KernelWaits } from './kernels/kernel-waits.ts';
import { readWithLeadNodeReview } from './kernels/lead-node.ts';
import { keepUnusedNodeFixes, readUnusedNodeFixes } from './nodes/unused-fixes.ts';
import { withShutdownFallbacks } from '../../../gates/drain/shutdown-fallback.ts';
import { addRunningMachines } from './guests/running-machines.ts';
import { readRecordSummary } from '../../../engine/records/record-store.ts';
import { addNamedGuests } from './guests/named-guests.ts';
import { findDamagingTurn, findMachineRecord } from '../../../model/records/machine-record.ts';
import { addGuestRiskFacts } from './guests/restart-risks.ts';
import { addKeptSnapshots } from './guests/kept-snapshots.ts';
import { addSuspectRestarts } from './guests/suspect-restarts.ts';

/**
 * Reads the cluster state. Each fact that cannot be read is returned as unknown, with the reason.
 *
 * @param previous An earlier cluster state of the same run. Its expensive results are reused.
 * @throws ShellError, CommandFailedError or UnparsableOutputError if the local cluster file system does not respond.
 */
export function discoverCluster(runtime: Pick<Runtime, 'ports' | 'config' | 'logins'>, previous?: ClusterState): Promise<ClusterState> {
  return readWithLeadNodeReview((lead) => readCluster(runtime, previous, lead), runtime, previous).then(withoutClearedFailures);
}

async function readCluster(
  runtime: Pick<Runtime, 'ports' | 'config' | 'logins'>,
  previous: ClusterState | undefined,
  lead: LeadNodeDecision | undefined,
): Promise<ClusterState> {
  const { shell, clock } = runtime.ports;
  const members = await readClusterMembers({ shell, host: { name: 'this node', own: true } });
  const local: HostShell = { shell, host: { name: members.ownNode, own: true } };
  // If a node's own task list was unreadable last time, the slow cluster-wide list is probably needed again, so it is read in parallel.
  const needsTaskList = previous?.nodes.some(({ host }) => getReportedTasks(host) === undefined) ?? false;
  // Alertmanager is queried only when the cluster state is read from scratch, so that an unresponsive Alertmanager cannot slow down every
  // poll of a run.
  const alertNames = previous === undefined ? getAlertmanagerConfig(runtime.config)?.wait_for : undefined;
  const stored = await readRecordSummary(runtime.ports.store);
  const damagedNodes = listMemberHosts(members).flatMap(({ name }) =>
    findDamagingTurn(findMachineRecord(stored.machines, name))?.verdict === 'broken' ? name : [],
  );
  const openShutdownVmids = stored.machines.flatMap(({ guest, ignoredShutdown }) => (guest && ignoredShutdown ? guest.vmid : []));
  const kernelWaits = new KernelWaits(runtime, previous, lead, await readRecordedTrials(runtime.ports.store));
  const rejectionsRead = readRejections(shell);
  const [{ quorum, configured }, view, tasks, ceph, { lock, resolvers }, nodes, network, alertmanager, rejections] = await Promise.all([
    members.kind === 'lone' ? { quorum: unknownValue('there is no cluster'), configured: knownValue(noVotes) } : observeQuorum(local),
    // A run that has seen the HA state may be moving guests, and must not go on without it.
    readGuestAndHaState(local, clock.now(), previous?.ha.known === true),
    needsTaskList ? tryRead(() => readClusterTasks(local)) : undefined,
    readCephFacts(local),
    tryQueries(local, { lock: clusterLockHolderQuery, resolvers: nameServersQuery }),
    Promise.all(
      listMemberHosts(members).map((host) =>
        collectNodeFacts(
          { shell, host },
          runtime.config,
          runtime.ports,
          rejectionsRead,
          kernelWaits,
          stored.machines.find(({ title }) => title === host.name)?.brokenRepositories,
        ),
      ),
    ),
    readClusterRoutes(
      members,
      listMemberHosts(members).map((host) => ({ shell, host })),
      previous?.routes,
    ),
    alertNames && readAlertmanagerFacts(alertNames, runtime),
    rejectionsRead,
  ]);
  const reachable = listMemberHosts(members).flatMap((host, index) => (nodes[index]?.answered === true ? [{ shell, host }] : []));
  const [guests, hosts, running, { storageRoutes, ...servers }, nameServers, thinPools] = await Promise.all([
    addReplicas(view, shell, listMemberHosts(members)),
    addNodeAddresses(nodes, view.cluster, shell, listMemberHosts(members)).then((all) =>
      addNodeFiles(all, view, shell, listMemberHosts(members)),
    ),
    collectRunningTasks(nodes, tasks, local),
    locatePathMounts(
      view,
      listMemberHosts(members).map(({ name }) => name),
      reachable,
      previous?.pathMounts,
    ).then((pathMounts) =>
      locateStorageServers(
        { ...getClusterSettings(view.cluster, runtime.config), guests: view.guests, pathMounts },
        reachable,
        view.macs,
        runtime.config,
      ),
    ),
    locateNameServers(resolvers, view, local, runtime.ports, previous?.nameServers),
    readThinPools(view, reachable, runtime.config),
  ]);
  const remaining = await markDepartedMembers(members, nodes, local);
  const state: ClusterState = {
    takenAtMs: clock.now(),
    ownNode: members.ownNode,
    membership: buildMembership(remaining, await addQdeviceGuest(quorum, view.macs, local), configured),
    nodes: buildNodeFacts(remaining, configured, hosts, guests.nodes),
    guests: mapQueryResult(guests.guests, (all) => withVmMemorySetting(all, runtime.config.vm_memory)),
    storages: guests.storages,
    ha: guests.ha,
    ...getClusterSettings(guests.cluster, runtime.config),
    ...servers,
    ...buildRouteFacts(network, storageRoutes, view.macs, previous?.routes),
    ...nameServers,
    ...thinPools,
    tasks: running,
    ceph: await completeCephFacts(ceph, hosts, local),
    lock,
    ...(await readRecordedTrials(runtime.ports.store)),
    ...(damagedNodes.length === 0 ? {} : { damagedNodes }),
    ...(openShutdownVmids.length === 0 ? {} : { openShutdownVmids }),
    ...omitUndefined({ alertmanager }),
    ...kernelWaits.summarize(),
    ...(rejections.known && rejections.value.length === 0 ? {} : { rejections }),
  };
  const sized = await addMissingDiskSizes(
    await addRunningMachines(
      addNamedGuests(await addKeptSnapshots(state, runtime.ports.store, previous), stored, runtime.config),
      reachable,
      previous,
    ),
    reachable,
    runtime.config,
    previous,
  );
  const decided = withShutdownFallbacks(await addStatusOfIsolatedGuests(sized, runtime), runtime.config);
  const observed = await addBootFindings(decided, runtime.config, reachable);
  const live = await storeKernelRecords(observed, addKernelEvidence(observed, runtime.config, previous !== undefined), runtime.ports);
  const withFixes = previous === undefined ? await readUnusedNodeFixes(live, runtime.ports) : keepUnusedNodeFixes(live, previous);
  const withBackups = await addStoredBackupsToClusterState(withFixes, runtime, previous);
  return addBackupServerTasksToGuests(await addGuestRiskFacts(addSuspectRestarts(withBackups, stored.machines), runtime), runtime);
}

function getReportedTasks(host: HostQueryResult): readonly TaskFacts[] | undefined {
  return host.answered && host.facts.tasks?.known === true ? host.facts.tasks.value : undefined;
}

/**
 * Returns the running tasks, as each node reports them for itself. If any node could not report its tasks, the cluster-wide task list is
 * used instead.
 *
 * @param broadcast The cluster-wide task list, if it has already been read.
 */
async function collectRunningTasks(
  nodes: readonly HostQueryResult[],
  broadcast: QueryResult<readonly ClusterTask[]> | undefined,
  local: HostShell,
): Promise<ClusterState['tasks']> {
  const reported = nodes.map(getReportedTasks).filter((tasks) => tasks !== undefined);
  if (reported.length === nodes.length) {
    const tasks = reported.flat();
    return knownValue(tasks.sort((a, b) => a.startedAtS - b.startedAtS || (a.upid < b.upid ? -1 : 1)));
  }
  return mapQueryResult(broadcast ?? (await tryRead(() => readClusterTasks(local))), filterRunningTasks);
}
