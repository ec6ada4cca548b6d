/** Builders for test data. The defaults describe a healthy, quorate three-node cluster, so each test states only what overrides. */
import { configSchema } from '../../src/config/schema.ts';
import { gib } from '../../src/model/text/format.ts';
import type { GuestConfig, GuestFacts, GuestVolume } from '../../src/model/guests/guest.ts';
import type { HostFacts, NodeFacts } from '../../src/model/cluster/node.ts';
import type { PackageSet } from '../../src/model/packages/package-set.ts';
import { knownValue } from '../../src/model/query-result.ts';
import type {
  HaFacts,
  HaNodeFacts,
  HaServiceFacts,
  ClusterMembership,
  QdeviceFacts,
  QuorumFacts,
  ClusterState,
  StorageFacts,
} from '../../src/model/cluster/cluster-state.ts';
import type { RunConfig } from '../../src/config/run-config.ts';

/** The time at which the test data was observed: 2025-09-22 10:00 UTC. */
export const takenAtMs = Date.UTC(2025, 8, 22, 10);

type Input<T> = { readonly [K in keyof T]?: T[K] | undefined };

/** Builds the configuration that a file with only these keys would produce. */
export function config(keys: unknown = {}): RunConfig {
  return configSchema.parse(keys);
}

/** Builds the facts of a healthy Proxmox VE 9 host with 64 GiB of memory, 48 GiB of it free, and no pending updates. */
export function hostFacts(overrides: Partial<HostFacts> = {}): HostFacts {
  return {
    bootId: knownValue('0e7a2c1e-0000-4000-8000-000000000001'),
    uptimeS: knownValue(864_000),
    pveVersion: knownValue('9.0.3'),
    codename: knownValue('trixie'),
    kernel: knownValue({ running: '6.14.8-2-pve', expected: '6.14.8-2-pve', pinned: false, installed: ['6.14.8-2-pve'] }),
    rebootRequired: knownValue([]),
    clockOffsetMs: knownValue(3),
    clockSynchronised: knownValue(true),
    memory: knownValue({ totalBytes: 64 * gib, availableBytes: 48 * gib }),
    cpuModel: knownValue('AMD EPYC 7302P 16-Core Processor'),
    dpkgAudit: knownValue(''),
    aptHolds: knownValue([]),
    pending: knownValue(emptyPackageSet),
    repositories: knownValue([
      { uri: 'http://deb.debian.org/debian', suite: 'trixie', component: 'main' },
      { uri: 'http://deb.debian.org/debian', suite: 'trixie-updates', component: 'main' },
      { uri: 'http://security.debian.org/debian-security', suite: 'trixie-security', component: 'main' },
      { uri: 'http://download.proxmox.com/debian/pve', suite: 'trixie', component: 'pve-no-subscription' },
    ]),
    subscribed: knownValue(false),
    fileSystems: knownValue([
      { mountPoint: '/', totalBytes: 45 * gib, freeBytes: 30 * gib },
      { mountPoint: '/boot/efi', totalBytes: gib, freeBytes: gib - 10 * 1024 ** 2 },
    ]),
    zfs: knownValue({ kind: 'absent' }),
    failedUnits: knownValue([]),
    services: knownValue(Object.fromEntries(pveServiceNames.map((name) => [name, 'active']))),
    links: knownValue(['eno1', 'vmbr0']),
    corosyncLinks: knownValue(['link 0 to node 1', 'link 0 to node 2', 'link 0 to node 3']),
    kernelErrors: knownValue([]),
    ourUnits: knownValue([]),
    hold: knownValue('none'),
    proxlb: knownValue(false),
    versions: knownValue({ 'pve-manager': '9.0.3', 'pve-qemu-kvm': '10.0.2-4', 'qemu-server': '9.0.16', 'pve-container': '6.0.9' }),
    ...overrides,
  };
}

export const pveServiceNames = [
  'pve-cluster',
  'corosync',
  'pvedaemon',
  'pveproxy',
  'pvestatd',
  'pvescheduler',
  'pve-ha-lrm',
  'pve-ha-crm',
  'pve-guests',
] as const;

export const emptyPackageSet: PackageSet = { changes: [], removals: [], keptBack: [] };

/** Builds a package set with an ordinary update for each name. */
export function packageSet(...names: readonly string[]): PackageSet {
  return {
    ...emptyPackageSet,
    changes: names.map((name) => ({ name, from: '1.0', to: '1.1', origin: 'Proxmox Debian Repository:stable' })),
  };
}

/**
 * Builds a node. A node named `pveN` gets the corosync ID N.
 * @param overrides `facts` overrides individual host facts, and `host` replaces all of them.
 */
export function node(name: string, overrides: Partial<NodeFacts> & { readonly facts?: Partial<HostFacts> } = {}): NodeFacts {
  const { facts, ...rest } = overrides;
  const nodeId = Number(/\d+$/.exec(name)?.[0] ?? 1);
  return {
    name,
    address: `192.0.2.${10 + nodeId}`,
    nodeId,
    votes: 1,
    online: true,
    host: {
      answered: true,
      facts: hostFacts({ bootId: knownValue(`0e7a2c1e-0000-4000-8000-${String(nodeId).padStart(12, '0')}`), ...facts }),
    },
    ...rest,
  };
}

/**
 * Builds a running VM on pve1 with 4 GiB of memory and one disk on the shared storage `nfs`.
 * @param overrides `configFacts` overrides individual keys of the guest's configuration.
 */
export function guest(vmid: number, overrides: Partial<GuestFacts> & { readonly configFacts?: Partial<GuestConfig> } = {}): GuestFacts {
  const { configFacts, ...rest } = overrides;
  return {
    vmid,
    kind: 'qemu',
    name: '',
    node: 'pve1',
    status: knownValue({ kind: 'running' }),
    memoryBytes: knownValue(4 * gib),
    template: false,
    tags: [],
    config: knownValue({
      volumes: [volume('scsi0', 'nfs')],
      pinnedBy: [],
      bridges: ['vmbr0'],
      cpuType: 'x86-64-v2-AES',
      onBoot: true,
      ...configFacts,
    }),
    ...rest,
  };
}

/** Builds a guest disk on the given storage. */
export function volume(key: string, storage: string, overrides: Partial<GuestVolume> = {}): GuestVolume {
  return { key, storage, volume: `vm-100-${key}`, use: 'disk', declaredShared: false, ...overrides };
}

/** Builds a storage of one node. By default, the storage named `nfs` is shared and all others are local. */
export function storage(nodeName: string, name: string, overrides: Partial<StorageFacts> = {}): StorageFacts {
  return {
    node: nodeName,
    storage: name,
    plugin: name === 'nfs' ? 'nfs' : 'dir',
    shared: name === 'nfs',
    available: true,
    content: ['images', 'rootdir', 'iso'],
    capacity: { totalBytes: 500 * gib, freeBytes: 300 * gib },
    ...overrides,
  };
}

/** Builds the quorum of these nodes and this QDevice, which requires more than half of the votes. */
export function quorum(
  nodes: readonly NodeFacts[],
  qdevice: QdeviceFacts = { kind: 'none' },
  overrides: Partial<QuorumFacts> = {},
): QuorumFacts {
  const votes = (some: readonly NodeFacts[]): number => some.reduce((sum, each) => sum + each.votes, 0);
  const deviceVotes = qdevice.kind === 'configured' ? qdevice.votes : 0;
  const expectedVotes = votes(nodes) + deviceVotes;
  const totalVotes = votes(nodes.filter((each) => each.online)) + deviceVotes;
  const threshold = Math.floor(expectedVotes / 2) + 1;
  return { quorate: totalVotes >= threshold, expectedVotes, totalVotes, threshold, flags: ['Quorate'], qdevice, ...overrides };
}

/** Builds the membership of a cluster named `prod` with this quorum. */
export function cluster(facts: QuorumFacts): ClusterMembership {
  return { kind: 'cluster', name: 'prod', quorum: knownValue(facts) };
}

/** Builds an active, stable HA state with pve1 as master. */
export function ha(
  services: readonly HaServiceFacts[],
  nodes: Readonly<Record<string, Partial<HaNodeFacts>>> = { pve1: {}, pve2: {}, pve3: {} },
): HaFacts & { kind: 'used' } {
  return {
    kind: 'used',
    master: 'pve1',
    masterAgeS: 4,
    nodes: Object.fromEntries(
      Object.entries(nodes).map(([name, overrides]) => [
        name,
        { state: 'online', maintenanceRequested: false, lrmMode: 'active', lrmState: 'active', lrmAgeS: 5, ...overrides },
      ]),
    ),
    services,
  };
}

/** Builds a started HA service. */
export function service(sid: string, nodeName: string, overrides: Partial<HaServiceFacts> = {}): HaServiceFacts {
  return { sid, node: nodeName, state: 'started', requested: 'started', ...overrides };
}

/**
 * Builds a cluster of three nodes with one small VM each, shared and local storage, and no HA, Ceph or running tasks. proxroll runs on the
 * first node. Quorum and storages are derived from `nodes` unless given. Guests and storages may be plain lists or query results.
 */
export function clusterState(
  overrides: Input<Omit<ClusterState, 'guests' | 'storages'>> & {
    readonly guests?: ClusterState['guests'] | readonly GuestFacts[];
    readonly storages?: ClusterState['storages'] | readonly StorageFacts[];
  } = {},
): ClusterState {
  const nodes = overrides.nodes ?? [node('pve1'), node('pve2'), node('pve3')];
  const guests = overrides.guests ?? [guest(101, { node: 'pve1' }), guest(102, { node: 'pve2' }), guest(103, { node: 'pve3' })];
  const storages = overrides.storages ?? nodes.flatMap(({ name }) => ['local', 'local-lvm', 'nfs'].map((id) => storage(name, id)));
  return {
    takenAtMs: overrides.takenAtMs ?? takenAtMs,
    ownNode: overrides.ownNode ?? nodes[0]?.name ?? 'pve1',
    membership: overrides.membership ?? cluster(quorum(nodes)),
    nodes,
    guests: isList(guests) ? knownValue(guests) : guests,
    storages: isList(storages) ? knownValue(storages) : storages,
    ha: overrides.ha ?? knownValue({ kind: 'unused' }),
    tasks: overrides.tasks ?? knownValue([]),
    ceph: overrides.ceph ?? knownValue({ kind: 'absent' }),
    lock: overrides.lock ?? knownValue('free'),
  };
}

/** Builds the state of a standalone node with one guest on local storage. */
export function standaloneNodeState(overrides: Parameters<typeof clusterState>[0] = {}): ClusterState {
  const nodes = overrides.nodes ?? [node('pve1', { nodeId: 0 })];
  return clusterState({
    nodes,
    membership: { kind: 'lone' },
    guests: [guest(101, { configFacts: { volumes: [volume('scsi0', 'local-lvm')] } })],
    ...overrides,
  });
}

// `Array.isArray` does not narrow a readonly array out of a union.
function isList<T>(value: readonly T[] | { readonly known: boolean }): value is readonly T[] {
  return Array.isArray(value);
}
