import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findLastingTargetObstacle, findOwnLastingObstacle } from '../../../src/gates/drain/lasting-obstacles.ts';
import type { ClusterState, HaRule } from '../../../src/model/cluster/cluster-state.ts';
import type { HostFacts, NodeFacts } from '../../../src/model/cluster/node.ts';
import type { GuestConfig, GuestFacts, ReplicaFacts, RequiredHostPath } from '../../../src/model/guests/guest.ts';
import { knownValue, unknownValue, type QueryResult } from '../../../src/model/query-result.ts';
import { gib } from '../../../src/model/text/format.ts';
import { clusterState, config, guest, ha, node, service, standaloneNodeState, storage, volume } from '../../builders/cluster.ts';

const names = ['pve1', 'pve2', 'pve3'];
const vm = (configFacts: Partial<GuestConfig> = {}, more: Partial<GuestFacts> = {}): GuestFacts => guest(101, { configFacts, ...more });
const localDisk = { volumes: [volume('scsi0', 'local-lvm')] };
const replica = (target: string, more: Partial<ReplicaFacts> = {}): ReplicaFacts => ({ target, lastSyncS: knownValue(1), ...more });
const replicated = (...replicas: readonly ReplicaFacts[]): GuestFacts => vm(localDisk, { replicas: knownValue(replicas) });
const managed = (facts: GuestFacts): GuestFacts => ({ ...facts, ha: { requested: 'started', crmState: 'started' } });
const needing = (kind: RequiredHostPath['kind'], path = '/dev/x'): GuestFacts =>
  vm({ needs: [{ key: 'dev0', path, kind }] }, { kind: 'lxc' });

const healthy = clusterState();
const intel = { cpuModel: knownValue('Intel(R) N100') };
const silent: Partial<NodeFacts> = { online: false, host: { answered: false, why: 'timeout' } as NodeFacts['host'] };
const lacksFile = (path: string): Partial<HostFacts> => ({ files: { [path]: knownValue({ path, kind: 'missing', executable: false }) } });
const links = (up: readonly string[], configured: readonly string[]) => ({
  links: knownValue(up),
  configuredLinks: knownValue(configured),
});

function withTargets(facts: Partial<HostFacts>, more: Partial<NodeFacts> = {}, own: Partial<HostFacts> = {}): ClusterState {
  return clusterState({ nodes: [node('pve1', { facts: own }), node('pve2', { facts, ...more }), node('pve3', { facts, ...more })] });
}

function withHa(rule?: Partial<HaRule & { readonly kind: 'node-affinity' }>, pve2State = 'online'): ClusterState {
  const rules: HaRule[] =
    rule === undefined ? [] : [{ kind: 'node-affinity', id: 'r', services: ['vm:101'], nodes: [], strict: false, ...rule }];
  const facts = ha([service('vm:101', 'pve1')], { pve1: {}, pve2: { state: pve2State }, pve3: {} });
  return clusterState({ ha: knownValue({ ...facts, rules: knownValue(rules) }) });
}

function findObstacle(facts: GuestFacts, cluster: ClusterState, settings: unknown = {}): string | undefined {
  return findOwnLastingObstacle(facts, cluster) ?? findLastingTargetObstacle(facts, cluster, config(settings));
}

const closed = (...nodes: readonly string[]) => ({ nodes: Object.fromEntries(nodes.map((name) => [name, { receive_guests: false }])) });
const mappedGpu: Partial<GuestConfig> = { pinnedBy: ['hostpci0'], mapped: [{ key: 'hostpci0', kind: 'pci', mapping: 'gpu' }] };
const withMapping = (...nodes: readonly string[]): ClusterState => ({
  ...healthy,
  mappings: knownValue([{ kind: 'pci', id: 'gpu', nodes, live: true }]),
});
const sharedFolder = { key: 'mp0', volume: '/mnt/a', use: 'bind-mount', declaredShared: true } as const;
const hasWan = links(['vmbr0', 'vmbr1'], ['vmbr0', 'vmbr1']);

const lasting: readonly (readonly [title: string, found: string | undefined, expected: string])[] = [
  ['a single node', findObstacle(vm(), standaloneNodeState()), 'there is no other node'],
  ['a single node, whatever the guest needs', findOwnLastingObstacle(vm(localDisk), standaloneNodeState()), 'there is no other node'],
  [
    'an HA target that receives no guests, on a release without HA rules',
    findObstacle(managed(vm()), clusterState({ ha: knownValue(ha([service('vm:101', 'pve1')])) }), closed('pve3')),
    'the HA manager may send it to pve3: it has receive_guests: false',
  ],
  [
    'a bridge that only the last node has',
    findObstacle(
      vm({ bridges: ['vmbr1'] }, { node: 'pve3' }),
      clusterState({ nodes: [node('pve1', { facts: links(['vmbr0'], ['vmbr0']) }), node('pve3', { facts: hasWan })] }),
    ),
    'pve1: that node has no vmbr1',
  ],
  ['a cluster of one node', findObstacle(vm(), clusterState({ nodes: [node('pve1')] })), 'there is no other node'],
  [
    'a local disk beside a folder of the host',
    findObstacle(vm({ volumes: [...localDisk.volumes, sharedFolder] }), healthy),
    'local disks on local-lvm without a replica',
  ],
  [
    'a missing replica of a guest with an EFI disk',
    findObstacle(
      vm({ volumes: [volume('efidisk0', 'local-lvm'), ...localDisk.volumes] }, { replicas: knownValue([replica('pve2')]) }),
      healthy,
      closed('pve2'),
    ),
    'pve2: it has receive_guests: false; pve3: it has no replica there',
  ],
  [
    'a preferred HA target that receives no guests',
    findObstacle(managed(vm()), withHa({ nodes: ['pve1', 'pve3'] }), closed('pve3')),
    'the HA manager may send it to pve3: it has receive_guests: false',
  ],
  ['a local disk', findObstacle(vm(localDisk), healthy), 'local disks on local-lvm without a replica'],
  [
    'a local disk of a guest that is locked',
    findObstacle(vm(localDisk, { lock: 'backup', status: unknownValue('no status') }), healthy),
    'local disks on local-lvm without a replica',
  ],
  ['a PCI device', findObstacle(vm({ pinnedBy: ['hostpci0'] }), healthy), 'it uses passed-through host devices (hostpci0)'],
  [
    'a mounted host path',
    findObstacle(needing('data', '/srv'), healthy),
    'it mounts the host path /srv (dev0), which is local to its node',
  ],
  [
    'a device that the other nodes lack',
    findObstacle(needing('system'), withTargets(lacksFile('/dev/x'))),
    'pve2 and pve3: /dev/x (dev0) is not there',
  ],
  [
    'a mapping for one node',
    findObstacle(vm(mappedGpu), withMapping('pve1')),
    'pve2 and pve3: hostpci0 uses the resource mapping gpu, which is not defined for that node',
  ],
  ['another CPU vendor', findObstacle(vm(), withTargets(intel)), 'pve2 and pve3: a running VM cannot be migrated from AMD to Intel'],
  [
    'too few CPUs',
    findObstacle(vm({ processors: 8 }), withTargets({}, { processors: 4 })),
    'pve2 and pve3: it has 8 vCPUs, but that node has only 4 CPUs',
  ],
  [
    'more memory than another node has in total',
    findObstacle(vm({}, { memoryBytes: knownValue(64 * gib) }), healthy),
    'pve2 and pve3: it needs 64 GiB of memory, and that node has 64 GiB',
  ],
  [
    'a storage that only its node may use',
    findObstacle(vm(), clusterState({ storages: [storage('pve1', 'nfs')] })),
    'pve2 and pve3: storage nfs is not enabled on that node',
  ],
  [
    'a bridge that the other nodes do not define',
    findObstacle(vm({ bridges: ['vmbr1'] }), withTargets(links(['vmbr0'], ['vmbr0']), {}, hasWan)),
    'pve2 and pve3: that node has no vmbr1',
  ],
  [
    'an SDN zone for one node',
    findObstacle(vm({ bridges: ['lab'] }), { ...healthy, networkNodes: { lab: ['pve1'] } }),
    'pve2 and pve3: that node has no lab',
  ],
  [
    'a replica only on a node that receives no guests',
    findObstacle(replicated(replica('pve2')), healthy, closed('pve2')),
    'pve2: it has receive_guests: false; pve3: it has no replica there',
  ],
  [
    'a strict HA rule for its own node',
    findObstacle(managed(vm()), withHa({ nodes: ['pve1'], strict: true })),
    'pve2 and pve3: its HA rule does not allow that node',
  ],
  [
    'an HA target without a replica, if a rule would undo a move ahead of maintenance',
    findObstacle(managed(replicated(replica('pve2'))), withHa({ nodes: ['pve1'] })),
    'the HA manager may send it to pve3: it has no replica there',
  ],
  [
    'an HA target that receives no guests',
    findObstacle(managed(vm()), withHa(), closed('pve3')),
    'the HA manager may send it to pve3: it has receive_guests: false',
  ],
];

for (const [title, found, expected] of lasting) test(`lasting: ${title}`, () => assert.equal(found, expected));

const unavailable = names.map((name) => storage(name, 'nfs', { available: false }));
const full = { memory: knownValue({ totalBytes: 64 * gib, availableBytes: 0 }) };
const prefersPve2 = { nodes: ['pve1', 'pve2'] };
const withHaRules = (rules: QueryResult<readonly HaRule[]>): ClusterState =>
  clusterState({ ha: knownValue({ ...ha([service('vm:101', 'pve1'), service('vm:102', 'pve2')]), rules }) });
const keptOffPve2 = knownValue<readonly HaRule[]>([
  { kind: 'node-affinity', id: 'r', services: ['vm:101'], strict: false, ...prefersPve2 },
  { kind: 'resource-affinity', id: 'apart', services: ['vm:101', 'vm:102'], affinity: 'negative' },
]);

const passing: readonly (readonly [title: string, found: string | undefined])[] = [
  ['nothing', findObstacle(vm(), healthy)],
  ['mappings that were not read', findObstacle(vm(mappedGpu), healthy)],
  ['a shared folder of the host', findObstacle(vm({ volumes: [sharedFolder] }, { kind: 'lxc' }), healthy)],
  [
    'one of two storages that its node does not list',
    findObstacle(vm({ volumes: [volume('scsi0', 'nfs'), volume('scsi1', 'san')] }), healthy),
  ],
  ['one node that receives no guests, for a guest outside HA', findObstacle(vm(), withHa(), closed('pve2'))],
  ['unknown HA rules', findObstacle(managed(vm()), withHaRules(unknownValue('timeout')), closed('pve2'))],
  ['an HA target of lower priority that receives no guests', findObstacle(managed(vm()), withHaRules(keptOffPve2), closed('pve3'))],
  ['a replica on every node', findObstacle(replicated(replica('pve2'), replica('pve3')), healthy)],
  ['an SDN zone for two nodes', findObstacle(vm({ bridges: ['lab'] }), { ...healthy, networkNodes: { lab: ['pve1', 'pve3'] } })],
  ['an empty network configuration', findObstacle(vm({ bridges: ['vmbr1'] }), withTargets(links(['vmbr0'], []), {}, hasWan))],
  [
    'a bridge of a guest whose own node is not listed',
    findObstacle(vm({ bridges: ['vmbr2'], volumes: [] }, { node: 'pve9' }), withTargets(hasWan, {}, hasWan)),
  ],
  ['a bridge that its own node lacks too', findObstacle(vm({ bridges: ['vmbr2'] }), withTargets(hasWan, {}, hasWan))],
  ['a backup lock', findObstacle(vm({}, { lock: 'backup' }), healthy)],
  ['an abnormal state', findObstacle(vm({}, { status: knownValue({ kind: 'odd', word: 'io-error' }) }), healthy)],
  ['an unreadable configuration', findObstacle(vm({}, { config: unknownValue('timeout') }), healthy)],
  ['an unknown memory size', findObstacle(vm({}, { memoryBytes: unknownValue('no metrics') }), healthy)],
  ['offline targets', findObstacle(vm({ cpuType: 'host' }), withTargets({}, silent))],
  ['unknown CPUs', findObstacle(vm({ cpuType: 'host' }), withTargets({ cpuModel: unknownValue('timeout') }))],
  ['unknown storages', findObstacle(vm(), clusterState({ storages: unknownValue('timeout') }))],
  ['a storage that its own node does not list', findObstacle(vm(), clusterState({ storages: [storage('pve2', 'nfs')] }))],
  ['an unavailable storage', findObstacle(vm(), clusterState({ storages: unavailable }))],
  ['unknown mappings', findObstacle(vm(mappedGpu), { ...healthy, mappings: unknownValue('timeout') })],
  ['a mapping for one other node', findObstacle(vm(mappedGpu), withMapping('pve1', 'pve3'))],
  ['no free memory', findObstacle(vm({}, { memoryBytes: knownValue(60 * gib) }), withTargets(full))],
  [
    'the memory limit of a container',
    findObstacle(vm({}, { kind: 'lxc', memoryBytes: knownValue(128 * gib), usedBytes: 100 * gib }), healthy),
  ],
  ['another CPU vendor, for a container', findObstacle(vm({}, { kind: 'lxc' }), withTargets(intel))],
  [
    'an older release and QEMU',
    findObstacle(
      vm({ machine: 'pc-q35-10.1' }),
      withTargets({ pveVersion: knownValue('pve-manager/8.4.1/x'), versions: knownValue({ 'pve-qemu-kvm': '8.2.0-1' }) }),
    ),
  ],
  ['a bridge that is down', findObstacle(vm({ bridges: ['vmbr1'] }), withTargets(links(['vmbr0'], ['vmbr0', 'vmbr1']), {}, hasWan))],
  ['a device that was not looked up', findObstacle(needing('system'), healthy)],
  ['a shared path that is not mounted', findObstacle(needing('declared', '/mnt/a'), withTargets(lacksFile('/mnt/a')))],
  ['a local EFI disk', findObstacle(vm({ volumes: [volume('efidisk0', 'local-lvm')] }), healthy)],
  ['a failing replication', findObstacle(replicated(replica('pve2', { isFailing: true })), healthy)],
  ['a disabled replication', findObstacle(replicated(replica('pve2', { switchedOff: true })), healthy)],
  ['unknown replicas', findObstacle(vm(localDisk, { replicas: unknownValue('timeout') }), healthy)],
  ['one node that receives no guests', findObstacle(vm(), healthy, closed('pve2'))],
  ['an HA guest with one replica', findObstacle(managed(replicated(replica('pve2'))), withHa(), closed('pve3'))],
  ['an HA rule that prefers the replica', findObstacle(managed(replicated(replica('pve2'))), withHa(prefersPve2))],
  ['maintenance of the preferred HA target', findObstacle(managed(replicated(replica('pve2'))), withHa(prefersPve2, 'maintenance'))],
  ['an offline node in a strict HA rule', findObstacle(managed(vm()), withHa({ ...prefersPve2, strict: true }, 'unknown'))],
];

for (const [title, found] of passing) test(`not lasting: ${title}`, () => assert.equal(found, undefined));
