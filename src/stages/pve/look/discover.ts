/**
 * Looks at the whole site: the cluster through the files of the own node, each node over its own shell, all at the same time. A pvesh process costs
 * about a second and 137 MB (measured on 9.2): there is one for a quorum device, and one for tasks where a node does not report its own.
 */
import { nodeHost, type At } from '../../../clients/at.ts';
import { cephFacts } from '../../../clients/ceph.ts';
import { configuredVotesQuery, type ConfiguredVotes } from '../../../clients/corosync-config.ts';
import type { ClusterConfig, ReplicationJob } from '../../../clients/cluster-config.ts';
import { lockHolderQuery } from '../../../clients/cluster-lock.ts';
import { askTasks } from '../tools/tasks.ts';
import { guestStatusOf, type ClusterResources } from '../../../clients/cluster-resources.ts';
import type { PlacedConfig } from '../../../clients/guest-config.ts';
import { askHa, askHaOfApi, haFilesQuery, haFacts, type HaWritten } from '../../../clients/ha-manager.ts';
import { askMembers, type Members, type Placement } from '../../../clients/pmxcfs.ts';
import { pathsQuery } from '../tools/host-paths.ts';
import { neighboursQuery } from '../tools/neighbours.ts';
import { addressesQuery } from '../../../clients/network.ts';
import { isWork, qdeviceQuery, runningTasks, type ClusterTask } from '../../../clients/pvesh.ts';
import { replicationStateQuery, type ReplicationState } from '../tools/pvesr.ts';
import { resourceFiles, resourcesOr } from '../../../clients/resource-files.ts';
import { askNamed, attempt, reasonOf, type Query, type Readings } from '../../../clients/query.ts';
import { quorumFacts, quorumQuery } from '../../../clients/quorum.ts';
import { serviceId, type GuestFacts, type ReplicaFacts } from '../../../model/guest.ts';
import type { HostReading, NodeFacts, NodeFiles, PathFacts } from '../../../model/node.ts';
import { needsOf, storageIn } from '../../../model/node-files.ts';
import { known, mapReading, unknown, type Reading } from '../../../model/reading.ts';
import type { HaFacts, Membership, QuorumFacts, Snapshot } from '../../../model/snapshot.ts';
import { ShellFailure, type Host, type Shell } from '../../../ports/shell.ts';
import { withBackupListings } from './backup-listings.ts';
import { withBackupServers } from './backup-servers.ts';
import { observeHost } from './observe.ts';
import { locateStorageServers } from './server-locations.ts';
import type { Site } from '../../../run/site.ts';

/**
 * @param previous an earlier snapshot of the same run, from which expensive readings are reused.
 * @returns everything that could be read; the rest says why not
 * @throws ShellFailure, CommandFailed or Unparsable when not even the own cluster file system answers
 */
export async function discover(site: Pick<Site, 'ports' | 'config'>, previous?: Snapshot): Promise<Snapshot> {
  const { shell, clock } = site.ports;
  const members = await askMembers({ shell, host: { name: 'this node', own: true } });
  const own: At = { shell, host: { name: members.ownNode, own: true } };
  const [{ quorum, configured }, view, tasks, ceph, lock, nodes] = await Promise.all([
    members.kind === 'lone' ? { quorum: unknown('there is no cluster'), configured: known(noVotes) } : observeQuorum(own),
    observeGuests(own, clock.now()),
    someSilent.has(shell) ? attempted(() => askTasks(own)) : undefined,
    cephFacts(own),
    attempt(own, lockHolderQuery),
    Promise.all(hostsOf(members).map((host) => observeHost({ shell, host }, site.config, site.ports))),
  ]);
  const answering = hostsOf(members).flatMap((host, index) => (nodes[index]?.answered === true ? [{ shell, host }] : []));
  const [guests, hosts, running, servers] = await Promise.all([
    withReplicas(view, shell, hostsOf(members)),
    withAddresses(nodes, view.cluster, shell, hostsOf(members)).then((all) => withFiles(all, view, shell, hostsOf(members))),
    tasksOf(nodes, tasks, own),
    locateStorageServers({ ...placesOf(view.cluster), guests: view.guests }, answering, view.macs),
  ]);
  const seen: Snapshot = {
    takenAtMs: clock.now(),
    ownNode: members.ownNode,
    membership: membershipOf(members, await withVotingGuest(quorum, view.macs, own), configured),
    nodes: nodesOf(members, configured, hosts, guests.nodes),
    guests: guests.guests,
    storages: guests.storages,
    ha: guests.ha,
    ...placesOf(guests.cluster),
    ...servers,
    tasks: running,
    ceph,
    lock,
  };
  return withBackupServers(await withBackupListings(seen, site, previous), site);
}

/** Clusters in which a node did not report its tasks at the last look: there the cluster is asked at once. */
const someSilent = new WeakSet<Shell>();

/** As each node reports them, or where one does not, as they were broadcast last. @param broadcast if that was asked for already */
async function tasksOf(
  nodes: readonly HostReading[],
  broadcast: Reading<readonly ClusterTask[]> | undefined,
  own: At,
): Promise<Snapshot['tasks']> {
  const told = nodes.flatMap((node) => (node.answered && node.facts.tasks?.known === true ? [node.facts.tasks.value] : []));
  if (told.length === nodes.length) {
    someSilent.delete(own.shell);
    const tasks = told.flat().filter(isWork);
    return known(tasks.sort((a, b) => a.startedAtS - b.startedAtS || (a.upid < b.upid ? -1 : 1)));
  }
  someSilent.add(own.shell);
  return mapReading(broadcast ?? (await attempted(() => askTasks(own))), runningTasks);
}

/** The part of the site that changes while guests move. */
export interface GuestView {
  readonly guests: Reading<readonly GuestFacts[]>;
  readonly storages: Snapshot['storages'];
  readonly ha: Reading<HaFacts>;
  readonly nodes: Reading<ClusterResources['nodes']>;
  readonly cluster: Reading<ClusterConfig>;
  /** Guests by the hardware addresses of their network cards. */
  readonly macs: ReadonlyMap<string, number>;
}

/** One call for all files of the cluster, whatever the number of guests. @param nowMs to tell how old the HA manager's status is */
export async function observeGuests(own: At, nowMs: number): Promise<GuestView> {
  const { written, ...files } = await attemptNamed(own, { written: haFilesQuery, ...resourceFiles });
  const { placements, configs, cluster } = files;
  const asksApi = written.known && written.value === undefined;
  const [resources, inHands] = await Promise.all([
    resourcesOr(own, files),
    asksApi ? attempted(() => askHaOfApi(own)) : (written as Reading<HaWritten>),
  ]);
  const ha = mapReading(inHands, ({ status, resources: managed }) => withRules(haFacts(status, managed, nowMs / 1000), cluster));
  return {
    cluster,
    guests: guestFacts(placements, configs, resources, ha, cluster),
    storages: resources.known ? known(resources.value.storages) : resources,
    ha,
    nodes: resources.known ? known(resources.value.nodes) : resources,
    macs: new Map(configs.known ? [...configs.value].flatMap(([vmid, { macs }]) => macs.map((mac) => [mac, vmid] as const)) : []),
  };
}

function withRules(ha: HaFacts, cluster: Reading<ClusterConfig>): HaFacts {
  if (ha.kind === 'unused') return ha;
  const { withoutFailback, haRules } = cluster.known ? cluster.value : { withoutFailback: [], haRules: [] };
  // Services that are kept together hold each other where they are, so the manager brings none of them back (select_service_node in PVE::HA::Manager).
  const together = haRules.filter((rule) => rule.kind === 'resource-affinity' && rule.affinity === 'positive');
  const staying = new Set([...withoutFailback, ...together.flatMap(({ services }) => services)]);
  const services = ha.services.map((service) => (staying.has(service.sid) ? { ...service, failback: false as const } : service));
  return { ...ha, services, rules: mapReading(cluster, ({ haRules }) => haRules) };
}

/** The parts of the cluster's files that are fields of a snapshot. */
export function placesOf(
  cluster: Reading<ClusterConfig>,
): Pick<Snapshot, 'mappings' | 'networkNodes' | 'storageServers' | 'crs' | 'maxWorkers' | 'migrationNetwork'> {
  return {
    mappings: mapReading(cluster, ({ mappings }) => mappings),
    ...(cluster.known ? { networkNodes: cluster.value.networkNodes, storageServers: cluster.value.storageServers } : {}),
    ...(cluster.known && cluster.value.crs !== undefined ? { crs: cluster.value.crs } : {}),
    ...(cluster.known && cluster.value.migrationNetwork !== undefined ? { migrationNetwork: cluster.value.migrationNetwork } : {}),
    ...(cluster.known && cluster.value.maxWorkers !== undefined ? { maxWorkers: cluster.value.maxWorkers } : {}),
  };
}

/** Addresses of nodes matter only where guests are migrated through a network of their own. */
function withAddresses(
  nodes: readonly HostReading[],
  cluster: Reading<ClusterConfig>,
  shell: Shell,
  hosts: readonly Host[],
): Promise<readonly HostReading[]> {
  const wanted = cluster.known && cluster.value.migrationNetwork !== undefined;
  return Promise.all(
    nodes.map(async (node, index) => {
      const host = hosts[index];
      if (!wanted || host === undefined || !node.answered) return node;
      return { ...node, facts: { ...node.facts, addresses: await attempt({ shell, host }, addressesQuery) } };
    }),
  );
}

/** Where a guest's config names a file of its node, every node is asked whether it has it. */
async function withFiles(
  nodes: readonly HostReading[],
  { guests, cluster, storages }: GuestView,
  shell: Shell,
  hosts: readonly Host[],
): Promise<readonly HostReading[]> {
  const shared = new Set(storages.known ? storages.value.flatMap((row) => (row.shared ? [row.storage] : [])) : []);
  const named = guests.known ? [...new Set(guests.value.flatMap(needsOf).map(({ path }) => path))].sort() : [];
  const paths = named.flatMap((name) => {
    const path = shared.has(storageIn(name) ?? '') ? undefined : pathOf(name, cluster);
    return path === undefined ? [] : [[name, path] as const];
  });
  if (hosts.length < 2 || paths.length === 0) return nodes;
  const all = [...new Set(paths.map(([, path]) => path))];
  // A share whose server is gone blocks the question, and that must not hide what the kernel knows.
  const groups = [all.filter((path) => ofKernel.test(path)), all.filter((path) => !ofKernel.test(path))].filter(({ length }) => length > 0);
  return Promise.all(
    nodes.map(async (node, index) => {
      const host = hosts[index];
      if (host === undefined || !node.answered) return node;
      const answers = await Promise.all(groups.map((group) => attempt({ shell, host }, pathsQuery(group))));
      const found = new Map(groups.flatMap((group, at) => group.map((path) => [path, factsIn(answers[at], path)] as const)));
      const files: NodeFiles = Object.fromEntries(
        paths.map(([name, path]) => [name, mapReading(found.get(path) ?? unasked, (facts) => ({ ...facts, path }))]),
      );
      return { ...node, facts: { ...node.facts, files } };
    }),
  );
}

const ofKernel = /^\/(dev|proc|sys)\//;
const unasked = unknown('nobody asked');

function factsIn(answer: Reading<ReadonlyMap<string, Reading<PathFacts>>> | undefined, path: string): Reading<PathFacts> {
  return answer?.known === true ? (answer.value.get(path) ?? unasked) : (answer ?? unasked);
}

/** Snippets for cloud-init are named by their storage. */
function pathOf(name: string, cluster: Reading<ClusterConfig>): string | undefined {
  const storage = storageIn(name);
  if (storage === undefined || name.startsWith('/')) return name;
  const folder = cluster.known ? cluster.value.snippetFolders[storage] : undefined;
  const file = /^[^:]+:snippets\/([^/]+)$/.exec(name)?.[1];
  return folder === undefined || file === undefined ? undefined : `${folder}/${file}`;
}

/** Only the node of a guest knows when its replicas were synced. */
async function withReplicas(view: GuestView, shell: Shell, hosts: readonly Host[]): Promise<GuestView> {
  if (!view.guests.known || !view.cluster.known || view.cluster.value.replication.length === 0) return view;
  const replicated = view.guests.value.filter((guest) => guest.replicas !== undefined);
  const asked = hosts.filter((host) => replicated.some((guest) => guest.node === host.name));
  const states = new Map(
    await Promise.all(asked.map(async (host) => [host.name, await attempt({ shell, host }, replicationStateQuery)] as const)),
  );
  const jobs = view.cluster.value.replication;
  const guests = view.guests.value.map((guest) => {
    if (guest.replicas === undefined) return guest;
    return { ...guest, replicas: replicasOf(guest.vmid, jobs, states.get(guest.node) ?? unknown(`${guest.node} was not asked`)) };
  });
  return { ...view, guests: known(guests) };
}

function replicasOf(
  vmid: number,
  jobs: readonly ReplicationJob[],
  states: Reading<readonly ReplicationState[]>,
): Reading<readonly ReplicaFacts[]> {
  const own = jobs.filter((job) => job.vmid === vmid);
  if (!states.known) return states;
  return known(
    own.map(({ id, target, enabled }): ReplicaFacts => {
      const state = states.value.find(({ job }) => job === id);
      return {
        target,
        lastSyncS: state === undefined ? unknown(`pvesr says nothing of ${id}`) : known(state.lastSyncS),
        ...(enabled ? {} : { switchedOff: true }),
      };
    }),
  );
}

async function attempted<T>(act: () => Promise<T>): Promise<Reading<T>> {
  try {
    return known(await act());
  } catch (error) {
    return reasonOf(error);
  }
}

/** @throws CommandFailed, Unparsable, ShellFailure */
export async function observeHa(own: At, nowMs: number): Promise<HaFacts> {
  const { status, resources } = await askHa(own);
  return haFacts(status, resources, nowMs / 1000);
}

function guestFacts(
  placements: Reading<readonly Placement[]>,
  configs: Reading<ReadonlyMap<number, PlacedConfig>>,
  resources: Reading<ClusterResources>,
  ha: Reading<HaFacts>,
  cluster: Reading<ClusterConfig>,
): Reading<readonly GuestFacts[]> {
  if (!placements.known) return placements;
  if (!resources.known) return resources;
  const rows = new Map(resources.value.guests.map((row) => [row.vmid, row]));
  const services = new Map(ha.known && ha.value.kind === 'used' ? ha.value.services.map((service) => [service.sid, service]) : []);
  const replicated = cluster.known ? new Set(cluster.value.replication.map((job) => job.vmid)) : undefined;
  return known(
    placements.value.map(({ vmid, kind, node }): GuestFacts => {
      const row = rows.get(vmid);
      const service = services.get(serviceId({ kind, vmid }));
      const config = configs.known ? configs.value.get(vmid) : undefined;
      return {
        vmid,
        kind,
        node,
        name: row?.name ?? '',
        status: guestStatusOf(row?.status),
        memoryBytes: row?.maxMemoryBytes === undefined ? unknown('its node has not broadcast it') : known(row.maxMemoryBytes),
        ...(row?.usedBytes === undefined ? {} : { usedBytes: row.usedBytes }),
        template: row?.template ?? false,
        tags: row?.tags ?? [],
        config: !configs.known
          ? configs
          : config === undefined
            ? unknown(`no config of ${vmid} was found on any node, or two`)
            : config.config,
        ...(row?.lock === undefined ? {} : { lock: row.lock }),
        ...(row?.pool === undefined ? {} : { pool: row.pool }),
        ...(replicated?.has(vmid) === false ? {} : { replicas: unknown(cluster.known ? 'nobody has asked its node yet' : cluster.why) }),
        ...(service === undefined || service.requested === 'ignored'
          ? {}
          : { ha: { requested: service.requested, crmState: service.state } }),
      };
    }),
  );
}

const noVotes: ConfiguredVotes = { nodes: [], device: false };

interface Votes {
  readonly quorum: Reading<QuorumFacts>;
  readonly configured: Reading<ConfiguredVotes>;
}

/** A quorum device is asked about only where there is one, by the configuration or by corosync's count. */
async function observeQuorum(own: At): Promise<Votes> {
  const { quorum, configured } = await attemptNamed(own, { quorum: quorumQuery, configured: configuredVotesQuery });
  if (!quorum.known) return { quorum, configured };
  const counted = quorum.value.qdeviceVotes !== undefined || quorum.value.flags.includes('Qdevice');
  const device =
    counted || !configured.known || configured.value.device ? await attempt(own, qdeviceQuery) : known({ kind: 'none' } as const);
  return { quorum: mapReading(device, (state) => quorumFacts(quorum.value, state)), configured };
}

/** A guest of the cluster may be the quorum device. It is recognised by its network card. */
async function withVotingGuest(quorum: Reading<QuorumFacts>, macs: ReadonlyMap<string, number>, own: At): Promise<Reading<QuorumFacts>> {
  if (!quorum.known || quorum.value.qdevice.kind === 'none' || quorum.value.qdevice.host === undefined) return quorum;
  const { qdevice } = quorum.value;
  const neighbours = await attempt(own, neighboursQuery);
  const guest = neighbours.known ? macs.get(neighbours.value.get(quorum.value.qdevice.host) ?? '') : undefined;
  return guest === undefined ? quorum : known({ ...quorum.value, qdevice: { ...qdevice, guest } });
}

/** An unknown vote makes the quorum unknown. */
function membershipOf(members: Members, quorum: Reading<QuorumFacts>, configured: Reading<ConfiguredVotes>): Membership {
  if (members.kind === 'lone') return { kind: 'lone' };
  const { name, unheard } = members;
  if (unheard !== undefined) return { kind: 'cluster', name, quorum: unknown(unheard), unheard };
  const uncounted = configured.known ? members.nodes.filter(({ name }) => !configured.value.nodes.some((node) => node.name === name)) : [];
  if (!configured.known) return { kind: 'cluster', name: members.name, quorum: configured };
  if (uncounted.length > 0)
    return {
      kind: 'cluster',
      name: members.name,
      quorum: unknown(`corosync's node list lacks ${uncounted.map((node) => node.name).join(', ')}`),
    };
  return { kind: 'cluster', name: members.name, quorum };
}

function hostsOf(members: Members): readonly Host[] {
  if (members.kind === 'lone') return [{ name: members.ownNode, own: true }];
  return members.nodes.map((node) => nodeHost(node, members.ownNode));
}

function nodesOf(
  members: Members,
  configured: Reading<ConfiguredVotes>,
  hosts: readonly NodeFacts['host'][],
  rows: GuestView['nodes'],
): readonly NodeFacts[] {
  if (members.kind === 'lone')
    return [{ name: members.ownNode, nodeId: 0, votes: 0, online: true, host: hosts[0] ?? silentNode(members.ownNode) }];
  return members.nodes.map(({ name, nodeId, online, address }, index) => {
    // Where the votes are unknown, so is the quorum (see `membershipOf`), and no node goes down.
    const votes = configured.known ? (configured.value.nodes.find((node) => node.name === name)?.votes ?? 0) : 0;
    const processors = rows.known ? rows.value.find((row) => row.name === name)?.processors : undefined;
    return {
      name,
      nodeId,
      votes,
      online,
      host: hosts[index] ?? silentNode(name),
      ...(address === undefined ? {} : { address }),
      ...(processors === undefined ? {} : { processors }),
    };
  });
}

function silentNode(name: string): NodeFacts['host'] {
  return { answered: false, code: 'no-answer', why: `${name} was not asked` };
}

/** Where there is no answer at all, each reading is unknown. */
async function attemptNamed<const Q extends Readonly<Record<string, Query<unknown>>>>(at: At, queries: Q): Promise<Readings<Q>> {
  try {
    return await askNamed(at, queries);
  } catch (error) {
    if (!(error instanceof ShellFailure)) throw error;
    return Object.fromEntries(Object.keys(queries).map((name) => [name, unknown(error.message)])) as Readings<Q>;
  }
}
