/**
 * Reads the state of the whole cluster: cluster-wide data from the local node's files, and each node's facts through its own shell, all in
 * parallel. A pvesh process costs about a second and 137 MB (measured on 9.2), so it is used only for a quorum device and for the tasks of
 * a node that does not report its own.
 */
import { buildNodeHost, type HostShell } from '../../../clients/core/command.ts';
import { readCephFacts } from '../../../clients/proxmox/ceph.ts';
import { corosyncConfiguredVotesQuery, type CorosyncConfiguredVotes } from '../../../clients/proxmox/cluster/corosync-config.ts';
import type { ClusterConfig, ReplicationJob } from '../../../clients/proxmox/cluster/cluster-config.ts';
import { lockHolderQuery } from '../../../clients/proxmox/cluster/cluster-lock.ts';
import { readClusterTasks } from '../clients/tasks.ts';
import { parseGuestStatus, type ClusterResources } from '../../../clients/proxmox/cluster/cluster-resources.ts';
import type { GuestConfigFile } from '../../../clients/proxmox/guests/guest-config.ts';
import {
  readHaState,
  readHaStateFromApi,
  haFilesQuery,
  buildHaFacts,
  type HaStatusAndResources,
} from '../../../clients/proxmox/ha-manager.ts';
import { readClusterMembers, type ClusterMemberList, type GuestLocation } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import { statPathsQuery } from '../clients/host-paths.ts';
import { arpTableQuery } from '../clients/neighbours.ts';
import { ipAddressesQuery } from '../../../clients/linux/network.ts';
import { isNonConsoleTask, qdeviceQuery, filterRunningTasks, type ClusterTask } from '../../../clients/proxmox/pvesh.ts';
import { replicationStateQuery, type ReplicationState } from '../clients/replication.ts';
import { clusterResourceFileQueries, getClusterResourcesWithApiFallback } from '../../../clients/proxmox/cluster/resource-files.ts';
import { runQueries, tryQuery, errorToUnknownValue, type Query, type QueryResults } from '../../../clients/core/query.ts';
import { buildQuorumFacts, quorumQuery } from '../../../clients/proxmox/cluster/quorum.ts';
import { getHaServiceId, type GuestFacts, type ReplicaFacts } from '../../../model/guests/guest.ts';
import type { HostQueryResult, NodeFacts, NodePathFactsByName, PathFacts, TaskFacts } from '../../../model/cluster/node.ts';
import { listRequiredHostPaths, getStorageIdFromPath } from '../../../model/guests/host-paths.ts';
import { knownValue, mapQueryResult, unknownValue, type QueryResult } from '../../../model/query-result.ts';
import type { HaFacts, ClusterMembership, QuorumFacts, ClusterState } from '../../../model/cluster/cluster-state.ts';
import { ShellError, type Host, type Shell } from '../../../ports/shell.ts';
import { addBackupListings } from './backup-listings.ts';
import { addBackupServerTasks } from './backup-servers.ts';
import { observeHost } from './observe-host.ts';
import { locateStorageServers } from './storage-servers.ts';
import type { Runtime } from '../../../engine/runtime.ts';

/**
 * Reads the cluster state. Each fact that cannot be read is returned as unknown, with the reason.
 *
 * @param previous An earlier cluster state of the same run. Its expensive results are reused.
 * @throws ShellError, CommandFailedError or UnparsableOutputError if the local cluster file system does not respond.
 */
export async function discoverCluster(runtime: Pick<Runtime, 'ports' | 'config'>, previous?: ClusterState): Promise<ClusterState> {
  const { shell, clock } = runtime.ports;
  const members = await readClusterMembers({ shell, host: { name: 'this node', own: true } });
  const local: HostShell = { shell, host: { name: members.ownNode, own: true } };
  // If a node's own task list was unreadable last time, the slow cluster-wide list is probably needed again, so it is read in parallel.
  const needsTaskList = previous?.nodes.some(({ host }) => getReportedTasks(host) === undefined) ?? false;
  const [{ quorum, configured }, view, tasks, ceph, lock, nodes] = await Promise.all([
    members.kind === 'lone' ? { quorum: unknownValue('there is no cluster'), configured: knownValue(noVotes) } : observeQuorum(local),
    observeGuests(local, clock.now()),
    needsTaskList ? tryRead(() => readClusterTasks(local)) : undefined,
    readCephFacts(local),
    tryQuery(local, lockHolderQuery),
    Promise.all(listMemberHosts(members).map((host) => observeHost({ shell, host }, runtime.config, runtime.ports))),
  ]);
  const reachable = listMemberHosts(members).flatMap((host, index) => (nodes[index]?.answered === true ? [{ shell, host }] : []));
  const [guests, hosts, running, servers] = await Promise.all([
    addReplicas(view, shell, listMemberHosts(members)),
    addNodeAddresses(nodes, view.cluster, shell, listMemberHosts(members)).then((all) =>
      addNodeFiles(all, view, shell, listMemberHosts(members)),
    ),
    collectRunningTasks(nodes, tasks, local),
    locateStorageServers({ ...getClusterSettings(view.cluster), guests: view.guests }, reachable, view.macs),
  ]);
  const state: ClusterState = {
    takenAtMs: clock.now(),
    ownNode: members.ownNode,
    membership: buildMembership(members, await addQdeviceGuest(quorum, view.macs, local), configured),
    nodes: buildNodeFacts(members, configured, hosts, guests.nodes),
    guests: guests.guests,
    storages: guests.storages,
    ha: guests.ha,
    ...getClusterSettings(guests.cluster),
    ...servers,
    tasks: running,
    ceph,
    lock,
  };
  return addBackupServerTasks(await addBackupListings(state, runtime, previous), runtime);
}

function getReportedTasks(host: HostQueryResult): readonly TaskFacts[] | undefined {
  return host.answered && host.facts.tasks?.known === true ? host.facts.tasks.value : undefined;
}

/**
 * Returns the tasks that the nodes report themselves. If any node does not, the cluster-wide task list is used instead.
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
    const tasks = reported.flat().filter(isNonConsoleTask);
    return knownValue(tasks.sort((a, b) => a.startedAtS - b.startedAtS || (a.upid < b.upid ? -1 : 1)));
  }
  return mapQueryResult(broadcast ?? (await tryRead(() => readClusterTasks(local))), filterRunningTasks);
}

/** Holds the part of the cluster state that changes while guests move. */
export interface GuestAndHaState {
  readonly guests: QueryResult<readonly GuestFacts[]>;
  readonly storages: ClusterState['storages'];
  readonly ha: QueryResult<HaFacts>;
  readonly nodes: QueryResult<ClusterResources['nodes']>;
  readonly cluster: QueryResult<ClusterConfig>;
  /** Maps the MAC address of each guest's network interfaces to its VMID. */
  readonly macs: ReadonlyMap<string, number>;
}

/**
 * Reads all cluster files in one call, regardless of the number of guests.
 *
 * @param nowMs The current time, used to compute the age of the HA manager's status.
 */
export async function observeGuests(local: HostShell, nowMs: number): Promise<GuestAndHaState> {
  const { written, ...files } = await tryQueries(local, { written: haFilesQuery, ...clusterResourceFileQueries });
  const { placements, configs, cluster: clusterConfig } = files;
  const needsApi = written.known && written.value === undefined;
  const [resources, haData] = await Promise.all([
    getClusterResourcesWithApiFallback(local, files),
    needsApi ? tryRead(() => readHaStateFromApi(local)) : (written as QueryResult<HaStatusAndResources>),
  ]);
  const ha = mapQueryResult(haData, ({ status, resources: managed }) =>
    addHaRules(buildHaFacts(status, managed, nowMs / 1000), clusterConfig),
  );
  return {
    cluster: clusterConfig,
    guests: buildGuestFacts(placements, configs, resources, ha, clusterConfig),
    storages: resources.known ? knownValue(resources.value.storages) : resources,
    ha,
    nodes: resources.known ? knownValue(resources.value.nodes) : resources,
    macs: new Map(configs.known ? [...configs.value].flatMap(([vmid, { macs }]) => macs.map((mac) => [mac, vmid] as const)) : []),
  };
}

function addHaRules(ha: HaFacts, clusterConfig: QueryResult<ClusterConfig>): HaFacts {
  if (ha.kind === 'unused') return ha;
  const { withoutFailback, haRules } = clusterConfig.known ? clusterConfig.value : { withoutFailback: [], haRules: [] };
  // The HA manager never fails back services with positive affinity, because they pin each other to their current node (see
  // select_service_node in PVE::HA::Manager).
  const together = haRules.filter((rule) => rule.kind === 'resource-affinity' && rule.affinity === 'positive');
  const staying = new Set([...withoutFailback, ...together.flatMap(({ services }) => services)]);
  const services = ha.services.map((service) => (staying.has(service.sid) ? { ...service, failback: false as const } : service));
  return { ...ha, services, rules: mapQueryResult(clusterConfig, ({ haRules }) => haRules) };
}

/** Extracts the settings from the cluster's configuration files that are part of the cluster state. */
export function getClusterSettings(
  clusterConfig: QueryResult<ClusterConfig>,
): Pick<ClusterState, 'mappings' | 'networkNodes' | 'storageServers' | 'crs' | 'maxWorkers' | 'migrationNetwork'> {
  return {
    mappings: mapQueryResult(clusterConfig, ({ mappings }) => mappings),
    ...(clusterConfig.known ? { networkNodes: clusterConfig.value.networkNodes, storageServers: clusterConfig.value.storageServers } : {}),
    ...(clusterConfig.known && clusterConfig.value.crs !== undefined ? { crs: clusterConfig.value.crs } : {}),
    ...(clusterConfig.known && clusterConfig.value.migrationNetwork !== undefined
      ? { migrationNetwork: clusterConfig.value.migrationNetwork }
      : {}),
    ...(clusterConfig.known && clusterConfig.value.maxWorkers !== undefined ? { maxWorkers: clusterConfig.value.maxWorkers } : {}),
  };
}

/** Node addresses are read only if the cluster has a dedicated migration network. */
function addNodeAddresses(
  nodes: readonly HostQueryResult[],
  clusterConfig: QueryResult<ClusterConfig>,
  shell: Shell,
  hosts: readonly Host[],
): Promise<readonly HostQueryResult[]> {
  const isNeeded = clusterConfig.known && clusterConfig.value.migrationNetwork !== undefined;
  return Promise.all(
    nodes.map(async (node, index) => {
      const host = hosts[index];
      if (!isNeeded || host === undefined || !node.answered) return node;
      return { ...node, facts: { ...node.facts, addresses: await tryQuery({ shell, host }, ipAddressesQuery) } };
    }),
  );
}

/** If a guest's configuration refers to a file on its node, every node is checked for that file. */
async function addNodeFiles(
  nodes: readonly HostQueryResult[],
  { guests, cluster: clusterConfig, storages }: GuestAndHaState,
  shell: Shell,
  hosts: readonly Host[],
): Promise<readonly HostQueryResult[]> {
  const shared = new Set(storages.known ? storages.value.flatMap((row) => (row.shared ? [row.storage] : [])) : []);
  const named = guests.known ? [...new Set(guests.value.flatMap(listRequiredHostPaths).map(({ path }) => path))].sort() : [];
  const paths = named.flatMap((name) => {
    const path = shared.has(getStorageIdFromPath(name) ?? '') ? undefined : resolveFilePath(name, clusterConfig);
    return path === undefined ? [] : [[name, path] as const];
  });
  if (hosts.length < 2 || paths.length === 0) return nodes;
  const all = [...new Set(paths.map(([, path]) => path))];
  // Paths under /dev, /proc and /sys get their own `stat` call, because the other call may hang on a network share whose server is down.
  const groups = [all.filter((path) => kernelPathPattern.test(path)), all.filter((path) => !kernelPathPattern.test(path))].filter(
    ({ length }) => length > 0,
  );
  return Promise.all(
    nodes.map(async (node, index) => {
      const host = hosts[index];
      if (host === undefined || !node.answered) return node;
      const results = await Promise.all(groups.map((group) => tryQuery({ shell, host }, statPathsQuery(group))));
      const found = new Map(
        groups.flatMap((group, groupIndex) => group.map((path) => [path, getPathFacts(results[groupIndex], path)] as const)),
      );
      const files: NodePathFactsByName = Object.fromEntries(
        paths.map(([name, path]) => [name, mapQueryResult(found.get(path) ?? notQueried, (facts) => ({ ...facts, path }))]),
      );
      return { ...node, facts: { ...node.facts, files } };
    }),
  );
}

const kernelPathPattern = /^\/(dev|proc|sys)\//;
const notQueried = unknownValue('it was not queried');

function getPathFacts(result: QueryResult<ReadonlyMap<string, QueryResult<PathFacts>>> | undefined, path: string): QueryResult<PathFacts> {
  return result?.known === true ? (result.value.get(path) ?? notQueried) : (result ?? notQueried);
}

/** Cloud-init snippets are referenced by storage ID instead of by path. */
function resolveFilePath(name: string, clusterConfig: QueryResult<ClusterConfig>): string | undefined {
  const storage = getStorageIdFromPath(name);
  if (storage === undefined || name.startsWith('/')) return name;
  const folder = clusterConfig.known ? clusterConfig.value.snippetFolders[storage] : undefined;
  const file = /^[^:]+:snippets\/([^/]+)$/.exec(name)?.[1];
  return folder === undefined || file === undefined ? undefined : `${folder}/${file}`;
}

/** Only a guest's own node knows when its replicas were last synchronised. */
async function addReplicas(view: GuestAndHaState, shell: Shell, hosts: readonly Host[]): Promise<GuestAndHaState> {
  if (!view.guests.known || !view.cluster.known || view.cluster.value.replication.length === 0) return view;
  const replicated = view.guests.value.filter((guest) => guest.replicas !== undefined);
  const sourceHosts = hosts.filter((host) => replicated.some((guest) => guest.node === host.name));
  const states = new Map(
    await Promise.all(sourceHosts.map(async (host) => [host.name, await tryQuery({ shell, host }, replicationStateQuery)] as const)),
  );
  const jobs = view.cluster.value.replication;
  const guests = view.guests.value.map((guest) => {
    if (guest.replicas === undefined) return guest;
    return {
      ...guest,
      replicas: buildReplicaFacts(guest.vmid, jobs, states.get(guest.node) ?? unknownValue(`${guest.node} was not queried`)),
    };
  });
  return { ...view, guests: knownValue(guests) };
}

function buildReplicaFacts(
  vmid: number,
  jobs: readonly ReplicationJob[],
  states: QueryResult<readonly ReplicationState[]>,
): QueryResult<readonly ReplicaFacts[]> {
  const guestJobs = jobs.filter((job) => job.vmid === vmid);
  if (!states.known) return states;
  return knownValue(
    guestJobs.map(({ id, target, enabled }): ReplicaFacts => {
      const state = states.value.find(({ job }) => job === id);
      return {
        target,
        lastSyncS: state === undefined ? unknownValue(`pvesr does not list job ${id}`) : knownValue(state.lastSyncS),
        ...(enabled ? {} : { switchedOff: true }),
      };
    }),
  );
}

async function tryRead<T>(read: () => Promise<T>): Promise<QueryResult<T>> {
  try {
    return knownValue(await read());
  } catch (error) {
    return errorToUnknownValue(error);
  }
}

/** @throws CommandFailedError, UnparsableOutputError, ShellError */
export async function observeHa(local: HostShell, nowMs: number): Promise<HaFacts> {
  const { status, resources } = await readHaState(local);
  return buildHaFacts(status, resources, nowMs / 1000);
}

function buildGuestFacts(
  placements: QueryResult<readonly GuestLocation[]>,
  configs: QueryResult<ReadonlyMap<number, GuestConfigFile>>,
  resources: QueryResult<ClusterResources>,
  ha: QueryResult<HaFacts>,
  clusterConfig: QueryResult<ClusterConfig>,
): QueryResult<readonly GuestFacts[]> {
  if (!placements.known) return placements;
  if (!resources.known) return resources;
  const rows = new Map(resources.value.guests.map((row) => [row.vmid, row]));
  const services = new Map(ha.known && ha.value.kind === 'used' ? ha.value.services.map((service) => [service.sid, service]) : []);
  const replicated = clusterConfig.known ? new Set(clusterConfig.value.replication.map((job) => job.vmid)) : undefined;
  return knownValue(
    placements.value.map(({ vmid, kind, node }): GuestFacts => {
      const row = rows.get(vmid);
      const service = services.get(getHaServiceId({ kind, vmid }));
      const config = configs.known ? configs.value.get(vmid) : undefined;
      return {
        vmid,
        kind,
        node,
        name: row?.name ?? '',
        status: parseGuestStatus(row?.status),
        memoryBytes: row?.maxMemoryBytes === undefined ? unknownValue('its node has not reported it') : knownValue(row.maxMemoryBytes),
        ...(row?.usedBytes === undefined ? {} : { usedBytes: row.usedBytes }),
        template: row?.template ?? false,
        tags: row?.tags ?? [],
        config: !configs.known
          ? configs
          : config === undefined
            ? unknownValue(`the config of guest ${vmid} is missing, or exists on more than one node`)
            : config.config,
        ...(row?.lock === undefined ? {} : { lock: row.lock }),
        ...(row?.pool === undefined ? {} : { pool: row.pool }),
        ...(replicated?.has(vmid) === false
          ? {}
          : { replicas: unknownValue(clusterConfig.known ? 'its node has not been queried yet' : clusterConfig.why) }),
        ...(service === undefined || service.requested === 'ignored'
          ? {}
          : { ha: { requested: service.requested, crmState: service.state } }),
      };
    }),
  );
}

const noVotes: CorosyncConfiguredVotes = { nodes: [], device: false };

interface QuorumObservation {
  readonly quorum: QueryResult<QuorumFacts>;
  readonly configured: QueryResult<CorosyncConfiguredVotes>;
}

/** The quorum device is queried only if the configuration or corosync's vote count shows that there is one. */
async function observeQuorum(local: HostShell): Promise<QuorumObservation> {
  const { quorum, configured } = await tryQueries(local, { quorum: quorumQuery, configured: corosyncConfiguredVotesQuery });
  if (!quorum.known) return { quorum, configured };
  const hasQdeviceVotes = quorum.value.qdeviceVotes !== undefined || quorum.value.flags.includes('Qdevice');
  const device =
    hasQdeviceVotes || !configured.known || configured.value.device
      ? await tryQuery(local, qdeviceQuery)
      : knownValue({ kind: 'none' } as const);
  return { quorum: mapQueryResult(device, (state) => buildQuorumFacts(quorum.value, state)), configured };
}

/** The quorum device may run in a guest of this cluster. That guest is identified by its MAC address. */
async function addQdeviceGuest(
  quorum: QueryResult<QuorumFacts>,
  macs: ReadonlyMap<string, number>,
  local: HostShell,
): Promise<QueryResult<QuorumFacts>> {
  if (!quorum.known || quorum.value.qdevice.kind === 'none' || quorum.value.qdevice.host === undefined) return quorum;
  const { qdevice } = quorum.value;
  const neighbours = await tryQuery(local, arpTableQuery);
  const guest = neighbours.known ? macs.get(neighbours.value.get(quorum.value.qdevice.host) ?? '') : undefined;
  return guest === undefined ? quorum : knownValue({ ...quorum.value, qdevice: { ...qdevice, guest } });
}

/** If the votes of any node are unknown, the quorum is unknown too. */
function buildMembership(
  members: ClusterMemberList,
  quorum: QueryResult<QuorumFacts>,
  configured: QueryResult<CorosyncConfiguredVotes>,
): ClusterMembership {
  if (members.kind === 'lone') return { kind: 'lone' };
  const { name, unheard } = members;
  if (unheard !== undefined) return { kind: 'cluster', name, quorum: unknownValue(unheard), unheard };
  const uncounted = configured.known ? members.nodes.filter(({ name }) => !configured.value.nodes.some((node) => node.name === name)) : [];
  if (!configured.known) return { kind: 'cluster', name: members.name, quorum: configured };
  if (uncounted.length > 0)
    return {
      kind: 'cluster',
      name: members.name,
      quorum: unknownValue(`corosync's node list lacks ${uncounted.map((node) => node.name).join(', ')}`),
    };
  return { kind: 'cluster', name: members.name, quorum };
}

function listMemberHosts(members: ClusterMemberList): readonly Host[] {
  if (members.kind === 'lone') return [{ name: members.ownNode, own: true }];
  return members.nodes.map((node) => buildNodeHost(node, members.ownNode));
}

function buildNodeFacts(
  members: ClusterMemberList,
  configured: QueryResult<CorosyncConfiguredVotes>,
  hosts: readonly NodeFacts['host'][],
  rows: GuestAndHaState['nodes'],
): readonly NodeFacts[] {
  if (members.kind === 'lone')
    return [{ name: members.ownNode, nodeId: 0, votes: 0, online: true, host: hosts[0] ?? notQueriedHost(members.ownNode) }];
  return members.nodes.map(({ name, nodeId, online, address }, index) => {
    // If the votes are unknown, `buildMembership` reports the quorum as unknown, so no node is rebooted.
    const votes = configured.known ? (configured.value.nodes.find((node) => node.name === name)?.votes ?? 0) : 0;
    const processors = rows.known ? rows.value.find((row) => row.name === name)?.processors : undefined;
    return {
      name,
      nodeId,
      votes,
      online,
      host: hosts[index] ?? notQueriedHost(name),
      ...(address === undefined ? {} : { address }),
      ...(processors === undefined ? {} : { processors }),
    };
  });
}

function notQueriedHost(name: string): NodeFacts['host'] {
  return { answered: false, code: 'no-answer', why: `${name} was not queried` };
}

/** If the host does not respond at all, every result is unknown. */
async function tryQueries<const Q extends Readonly<Record<string, Query<unknown>>>>(
  target: HostShell,
  queries: Q,
): Promise<QueryResults<Q>> {
  try {
    return await runQueries(target, queries);
  } catch (error) {
    if (!(error instanceof ShellError)) throw error;
    return Object.fromEntries(Object.keys(queries).map((name) => [name, unknownValue(error.message)])) as QueryResults<Q>;
  }
}
