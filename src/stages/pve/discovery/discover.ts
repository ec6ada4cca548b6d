/**
 * Looks at the whole site: the cluster through the files of the own node, each node over its own shell, all at the same time. A pvesh process costs
 * about a second and 137 MB (measured on 9.2): there is one for a quorum device, and one for tasks where a node does not report its own.
 */
import { buildNodeHost, type HostShell } from '../../../clients/core/command.ts';
import { readCephFacts } from '../../../clients/proxmox/ceph.ts';
import { configuredVotesQuery, type ConfiguredVotes } from '../../../clients/proxmox/cluster/corosync-config.ts';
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
import { resourceFileQueries, getResourcesWithApiFallback } from '../../../clients/proxmox/cluster/resource-files.ts';
import { runQueries, tryQuery, errorToUnknownValue, type Query, type QueryResults } from '../../../clients/core/query.ts';
import { buildQuorumFacts, quorumQuery } from '../../../clients/proxmox/cluster/quorum.ts';
import { getHaServiceId, type GuestFacts, type ReplicaFacts } from '../../../model/guests/guest.ts';
import type { HostQueryResult, NodeFacts, NodeFiles, PathFacts } from '../../../model/cluster/node.ts';
import { listRequiredHostPaths, getStorageIdFromPath } from '../../../model/guests/host-paths.ts';
import { knownValue, mapQueryResult, unknownValue, type QueryResult } from '../../../model/query-result.ts';
import type { HaFacts, Membership, QuorumFacts, ClusterState } from '../../../model/cluster/cluster-state.ts';
import { ShellError, type Host, type Shell } from '../../../ports/shell.ts';
import { addBackupListings } from './backup-listings.ts';
import { addBackupServerTasks } from './backup-servers.ts';
import { observeHost } from './observe-host.ts';
import { locateStorageServers } from './storage-servers.ts';
import type { Runtime } from '../../../engine/runtime.ts';

/**
 * @param previous an earlier snapshot of the same run, from which expensive readings are reused.
 * @returns everything that could be read; the rest says why not
 * @throws ShellError, CommandFailedError or UnparsableOutputError when not even the own cluster file system answers
 */
export async function discoverCluster(site: Pick<Runtime, 'ports' | 'config'>, previous?: ClusterState): Promise<ClusterState> {
  const { shell, clock } = site.ports;
  const members = await readClusterMembers({ shell, host: { name: 'this node', own: true } });
  const own: HostShell = { shell, host: { name: members.ownNode, own: true } };
  const [{ quorum, configured }, view, tasks, ceph, lock, nodes] = await Promise.all([
    members.kind === 'lone' ? { quorum: unknownValue('there is no cluster'), configured: knownValue(noVotes) } : observeQuorum(own),
    observeGuests(own, clock.now()),
    someSilent.has(shell) ? tryRead(() => readClusterTasks(own)) : undefined,
    readCephFacts(own),
    tryQuery(own, lockHolderQuery),
    Promise.all(listMemberHosts(members).map((host) => observeHost({ shell, host }, site.config, site.ports))),
  ]);
  const answering = listMemberHosts(members).flatMap((host, index) => (nodes[index]?.answered === true ? [{ shell, host }] : []));
  const [guests, hosts, running, servers] = await Promise.all([
    addReplicas(view, shell, listMemberHosts(members)),
    addNodeAddresses(nodes, view.cluster, shell, listMemberHosts(members)).then((all) =>
      addNodeFiles(all, view, shell, listMemberHosts(members)),
    ),
    collectRunningTasks(nodes, tasks, own),
    locateStorageServers({ ...getClusterSettings(view.cluster), guests: view.guests }, answering, view.macs),
  ]);
  const seen: ClusterState = {
    takenAtMs: clock.now(),
    ownNode: members.ownNode,
    membership: buildMembership(members, await addQdeviceGuest(quorum, view.macs, own), configured),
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
  return addBackupServerTasks(await addBackupListings(seen, site, previous), site);
}

/** Clusters in which a node did not report its tasks at the last look: there the cluster is asked at once. */
const someSilent = new WeakSet<Shell>();

/** As each node reports them, or where one does not, as they were broadcast last. @param broadcast if that was asked for already */
async function collectRunningTasks(
  nodes: readonly HostQueryResult[],
  broadcast: QueryResult<readonly ClusterTask[]> | undefined,
  own: HostShell,
): Promise<ClusterState['tasks']> {
  const told = nodes.flatMap((node) => (node.answered && node.facts.tasks?.known === true ? [node.facts.tasks.value] : []));
  if (told.length === nodes.length) {
    someSilent.delete(own.shell);
    const tasks = told.flat().filter(isNonConsoleTask);
    return knownValue(tasks.sort((a, b) => a.startedAtS - b.startedAtS || (a.upid < b.upid ? -1 : 1)));
  }
  someSilent.add(own.shell);
  return mapQueryResult(broadcast ?? (await tryRead(() => readClusterTasks(own))), filterRunningTasks);
}

/** The part of the site that changes while guests move. */
export interface GuestObservation {
  readonly guests: QueryResult<readonly GuestFacts[]>;
  readonly storages: ClusterState['storages'];
  readonly ha: QueryResult<HaFacts>;
  readonly nodes: QueryResult<ClusterResources['nodes']>;
  readonly cluster: QueryResult<ClusterConfig>;
  /** Guests by the hardware addresses of their network cards. */
  readonly macs: ReadonlyMap<string, number>;
}

/** One call for all files of the cluster, whatever the number of guests. @param nowMs to tell how old the HA manager's status is */
export async function observeGuests(own: HostShell, nowMs: number): Promise<GuestObservation> {
  const { written, ...files } = await tryQueries(own, { written: haFilesQuery, ...resourceFileQueries });
  const { placements, configs, cluster } = files;
  const asksApi = written.known && written.value === undefined;
  const [resources, inHands] = await Promise.all([
    getResourcesWithApiFallback(own, files),
    asksApi ? tryRead(() => readHaStateFromApi(own)) : (written as QueryResult<HaStatusAndResources>),
  ]);
  const ha = mapQueryResult(inHands, ({ status, resources: managed }) => addHaRules(buildHaFacts(status, managed, nowMs / 1000), cluster));
  return {
    cluster,
    guests: buildGuestFacts(placements, configs, resources, ha, cluster),
    storages: resources.known ? knownValue(resources.value.storages) : resources,
    ha,
    nodes: resources.known ? knownValue(resources.value.nodes) : resources,
    macs: new Map(configs.known ? [...configs.value].flatMap(([vmid, { macs }]) => macs.map((mac) => [mac, vmid] as const)) : []),
  };
}

function addHaRules(ha: HaFacts, cluster: QueryResult<ClusterConfig>): HaFacts {
  if (ha.kind === 'unused') return ha;
  const { withoutFailback, haRules } = cluster.known ? cluster.value : { withoutFailback: [], haRules: [] };
  // Services that are kept together hold each other where they are, so the manager brings none of them back (select_service_node in PVE::HA::Manager).
  const together = haRules.filter((rule) => rule.kind === 'resource-affinity' && rule.affinity === 'positive');
  const staying = new Set([...withoutFailback, ...together.flatMap(({ services }) => services)]);
  const services = ha.services.map((service) => (staying.has(service.sid) ? { ...service, failback: false as const } : service));
  return { ...ha, services, rules: mapQueryResult(cluster, ({ haRules }) => haRules) };
}

/** The parts of the cluster's files that are fields of a snapshot. */
export function getClusterSettings(
  cluster: QueryResult<ClusterConfig>,
): Pick<ClusterState, 'mappings' | 'networkNodes' | 'storageServers' | 'crs' | 'maxWorkers' | 'migrationNetwork'> {
  return {
    mappings: mapQueryResult(cluster, ({ mappings }) => mappings),
    ...(cluster.known ? { networkNodes: cluster.value.networkNodes, storageServers: cluster.value.storageServers } : {}),
    ...(cluster.known && cluster.value.crs !== undefined ? { crs: cluster.value.crs } : {}),
    ...(cluster.known && cluster.value.migrationNetwork !== undefined ? { migrationNetwork: cluster.value.migrationNetwork } : {}),
    ...(cluster.known && cluster.value.maxWorkers !== undefined ? { maxWorkers: cluster.value.maxWorkers } : {}),
  };
}

/** Addresses of nodes matter only where guests are migrated through a network of their own. */
function addNodeAddresses(
  nodes: readonly HostQueryResult[],
  cluster: QueryResult<ClusterConfig>,
  shell: Shell,
  hosts: readonly Host[],
): Promise<readonly HostQueryResult[]> {
  const wanted = cluster.known && cluster.value.migrationNetwork !== undefined;
  return Promise.all(
    nodes.map(async (node, index) => {
      const host = hosts[index];
      if (!wanted || host === undefined || !node.answered) return node;
      return { ...node, facts: { ...node.facts, addresses: await tryQuery({ shell, host }, ipAddressesQuery) } };
    }),
  );
}

/** Where a guest's config names a file of its node, every node is asked whether it has it. */
async function addNodeFiles(
  nodes: readonly HostQueryResult[],
  { guests, cluster, storages }: GuestObservation,
  shell: Shell,
  hosts: readonly Host[],
): Promise<readonly HostQueryResult[]> {
  const shared = new Set(storages.known ? storages.value.flatMap((row) => (row.shared ? [row.storage] : [])) : []);
  const named = guests.known ? [...new Set(guests.value.flatMap(listRequiredHostPaths).map(({ path }) => path))].sort() : [];
  const paths = named.flatMap((name) => {
    const path = shared.has(getStorageIdFromPath(name) ?? '') ? undefined : resolveFilePath(name, cluster);
    return path === undefined ? [] : [[name, path] as const];
  });
  if (hosts.length < 2 || paths.length === 0) return nodes;
  const all = [...new Set(paths.map(([, path]) => path))];
  // A share whose server is gone blocks the question, and that must not hide what the kernel knows.
  const groups = [all.filter((path) => kernelPathPattern.test(path)), all.filter((path) => !kernelPathPattern.test(path))].filter(
    ({ length }) => length > 0,
  );
  return Promise.all(
    nodes.map(async (node, index) => {
      const host = hosts[index];
      if (host === undefined || !node.answered) return node;
      const answers = await Promise.all(groups.map((group) => tryQuery({ shell, host }, statPathsQuery(group))));
      const found = new Map(groups.flatMap((group, at) => group.map((path) => [path, getPathFacts(answers[at], path)] as const)));
      const files: NodeFiles = Object.fromEntries(
        paths.map(([name, path]) => [name, mapQueryResult(found.get(path) ?? notQueried, (facts) => ({ ...facts, path }))]),
      );
      return { ...node, facts: { ...node.facts, files } };
    }),
  );
}

const kernelPathPattern = /^\/(dev|proc|sys)\//;
const notQueried = unknownValue('nobody asked');

function getPathFacts(answer: QueryResult<ReadonlyMap<string, QueryResult<PathFacts>>> | undefined, path: string): QueryResult<PathFacts> {
  return answer?.known === true ? (answer.value.get(path) ?? notQueried) : (answer ?? notQueried);
}

/** Snippets for cloud-init are named by their storage. */
function resolveFilePath(name: string, cluster: QueryResult<ClusterConfig>): string | undefined {
  const storage = getStorageIdFromPath(name);
  if (storage === undefined || name.startsWith('/')) return name;
  const folder = cluster.known ? cluster.value.snippetFolders[storage] : undefined;
  const file = /^[^:]+:snippets\/([^/]+)$/.exec(name)?.[1];
  return folder === undefined || file === undefined ? undefined : `${folder}/${file}`;
}

/** Only the node of a guest knows when its replicas were synced. */
async function addReplicas(view: GuestObservation, shell: Shell, hosts: readonly Host[]): Promise<GuestObservation> {
  if (!view.guests.known || !view.cluster.known || view.cluster.value.replication.length === 0) return view;
  const replicated = view.guests.value.filter((guest) => guest.replicas !== undefined);
  const asked = hosts.filter((host) => replicated.some((guest) => guest.node === host.name));
  const states = new Map(
    await Promise.all(asked.map(async (host) => [host.name, await tryQuery({ shell, host }, replicationStateQuery)] as const)),
  );
  const jobs = view.cluster.value.replication;
  const guests = view.guests.value.map((guest) => {
    if (guest.replicas === undefined) return guest;
    return {
      ...guest,
      replicas: buildReplicaFacts(guest.vmid, jobs, states.get(guest.node) ?? unknownValue(`${guest.node} was not asked`)),
    };
  });
  return { ...view, guests: knownValue(guests) };
}

function buildReplicaFacts(
  vmid: number,
  jobs: readonly ReplicationJob[],
  states: QueryResult<readonly ReplicationState[]>,
): QueryResult<readonly ReplicaFacts[]> {
  const own = jobs.filter((job) => job.vmid === vmid);
  if (!states.known) return states;
  return knownValue(
    own.map(({ id, target, enabled }): ReplicaFacts => {
      const state = states.value.find(({ job }) => job === id);
      return {
        target,
        lastSyncS: state === undefined ? unknownValue(`pvesr says nothing of ${id}`) : knownValue(state.lastSyncS),
        ...(enabled ? {} : { switchedOff: true }),
      };
    }),
  );
}

async function tryRead<T>(act: () => Promise<T>): Promise<QueryResult<T>> {
  try {
    return knownValue(await act());
  } catch (error) {
    return errorToUnknownValue(error);
  }
}

/** @throws CommandFailedError, UnparsableOutputError, ShellError */
export async function observeHa(own: HostShell, nowMs: number): Promise<HaFacts> {
  const { status, resources } = await readHaState(own);
  return buildHaFacts(status, resources, nowMs / 1000);
}

function buildGuestFacts(
  placements: QueryResult<readonly GuestLocation[]>,
  configs: QueryResult<ReadonlyMap<number, GuestConfigFile>>,
  resources: QueryResult<ClusterResources>,
  ha: QueryResult<HaFacts>,
  cluster: QueryResult<ClusterConfig>,
): QueryResult<readonly GuestFacts[]> {
  if (!placements.known) return placements;
  if (!resources.known) return resources;
  const rows = new Map(resources.value.guests.map((row) => [row.vmid, row]));
  const services = new Map(ha.known && ha.value.kind === 'used' ? ha.value.services.map((service) => [service.sid, service]) : []);
  const replicated = cluster.known ? new Set(cluster.value.replication.map((job) => job.vmid)) : undefined;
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
        memoryBytes: row?.maxMemoryBytes === undefined ? unknownValue('its node has not broadcast it') : knownValue(row.maxMemoryBytes),
        ...(row?.usedBytes === undefined ? {} : { usedBytes: row.usedBytes }),
        template: row?.template ?? false,
        tags: row?.tags ?? [],
        config: !configs.known
          ? configs
          : config === undefined
            ? unknownValue(`no config of ${vmid} was found on any node, or two`)
            : config.config,
        ...(row?.lock === undefined ? {} : { lock: row.lock }),
        ...(row?.pool === undefined ? {} : { pool: row.pool }),
        ...(replicated?.has(vmid) === false
          ? {}
          : { replicas: unknownValue(cluster.known ? 'nobody has asked its node yet' : cluster.why) }),
        ...(service === undefined || service.requested === 'ignored'
          ? {}
          : { ha: { requested: service.requested, crmState: service.state } }),
      };
    }),
  );
}

const noVotes: ConfiguredVotes = { nodes: [], device: false };

interface QuorumObservation {
  readonly quorum: QueryResult<QuorumFacts>;
  readonly configured: QueryResult<ConfiguredVotes>;
}

/** A quorum device is asked about only where there is one, by the configuration or by corosync's count. */
async function observeQuorum(own: HostShell): Promise<QuorumObservation> {
  const { quorum, configured } = await tryQueries(own, { quorum: quorumQuery, configured: configuredVotesQuery });
  if (!quorum.known) return { quorum, configured };
  const counted = quorum.value.qdeviceVotes !== undefined || quorum.value.flags.includes('Qdevice');
  const device =
    counted || !configured.known || configured.value.device ? await tryQuery(own, qdeviceQuery) : knownValue({ kind: 'none' } as const);
  return { quorum: mapQueryResult(device, (state) => buildQuorumFacts(quorum.value, state)), configured };
}

/** A guest of the cluster may be the quorum device. It is recognised by its network card. */
async function addQdeviceGuest(
  quorum: QueryResult<QuorumFacts>,
  macs: ReadonlyMap<string, number>,
  own: HostShell,
): Promise<QueryResult<QuorumFacts>> {
  if (!quorum.known || quorum.value.qdevice.kind === 'none' || quorum.value.qdevice.host === undefined) return quorum;
  const { qdevice } = quorum.value;
  const neighbours = await tryQuery(own, arpTableQuery);
  const guest = neighbours.known ? macs.get(neighbours.value.get(quorum.value.qdevice.host) ?? '') : undefined;
  return guest === undefined ? quorum : knownValue({ ...quorum.value, qdevice: { ...qdevice, guest } });
}

/** An unknown vote makes the quorum unknown. */
function buildMembership(
  members: ClusterMemberList,
  quorum: QueryResult<QuorumFacts>,
  configured: QueryResult<ConfiguredVotes>,
): Membership {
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
  configured: QueryResult<ConfiguredVotes>,
  hosts: readonly NodeFacts['host'][],
  rows: GuestObservation['nodes'],
): readonly NodeFacts[] {
  if (members.kind === 'lone')
    return [{ name: members.ownNode, nodeId: 0, votes: 0, online: true, host: hosts[0] ?? notQueriedHost(members.ownNode) }];
  return members.nodes.map(({ name, nodeId, online, address }, index) => {
    // Where the votes are unknown, so is the quorum (see `buildMembership`), and no node goes down.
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
  return { answered: false, code: 'no-answer', why: `${name} was not asked` };
}

/** Where there is no answer at all, each reading is unknown. */
async function tryQueries<const Q extends Readonly<Record<string, Query<unknown>>>>(at: HostShell, queries: Q): Promise<QueryResults<Q>> {
  try {
    return await runQueries(at, queries);
  } catch (error) {
    if (!(error instanceof ShellError)) throw error;
    return Object.fromEntries(Object.keys(queries).map((name) => [name, unknownValue(error.message)])) as QueryResults<Q>;
  }
}
