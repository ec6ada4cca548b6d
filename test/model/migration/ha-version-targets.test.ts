import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterState, HaRule } from '../../../src/model/cluster/cluster-state.ts';
import { listRefusingHaTargets, listSuitableHaTargets, listUnavoidableHaTargets } from '../../../src/model/migration/ha-version-targets.ts';
import { knownValue } from '../../../src/model/query-result.ts';
import { clusterState, emptyPackageSet, guest, ha, node, service, takenAtMs, volume } from '../../builders/cluster.ts';

const [old, current] = ['9.2.11', '9.3.1'];
const plain = guest(101, { ha: { requested: 'started', crmState: 'started' } });
const withUid = guest(101, { ha: { requested: 'started', crmState: 'started' }, configFacts: { uid: 'aaaabbbbccccddddeeee' } });

/** Takes the pve-manager of pve1, pve2 and pve3, and the one that pve1 gets. The guest runs on pve1. */
function buildCluster(managers: readonly string[], next?: string, rules: readonly HaRule[] = []): ClusterState {
  const changes = next === undefined ? [] : [{ name: 'pve-manager', to: next, origin: 'Proxmox' }];
  const pending = { ...emptyPackageSet, changes, ...(next === old ? { isDowngrade: true as const } : {}) };
  const nodes = managers.map((manager, index) => {
    const versions = knownValue({ 'pve-manager': manager, 'pve-qemu-kvm': '10.1.2-4' });
    return node(`pve${index + 1}`, { facts: { versions, pending: knownValue(index === 0 ? pending : emptyPackageSet) } });
  });
  return clusterState({ nodes, ha: knownValue({ ...ha([service('vm:101', 'pve1')]), rules: knownValue(rules) }) });
}

const prefersHome: HaRule = { kind: 'node-affinity', id: 'home', services: ['vm:101'], nodes: ['pve1'], strict: false };

for (const [title, cluster, refusing, unavoidable] of [
  ['all nodes have the same versions', buildCluster([current, current, current]), [], []],
  ['one target is too old', buildCluster([current, old, current]), ['pve2'], []],
  ['all targets are too old', buildCluster([current, old, old]), ['pve2', 'pve3'], ['pve2', 'pve3']],
  [
    'its rule would bring it back from the other target',
    buildCluster([current, old, current], undefined, [prefersHome]),
    ['pve2'],
    ['pve2'],
  ],
] as const)
  test(`finds the HA targets that refuse a guest with a uid if ${title}`, () =>
    assert.deepEqual([listRefusingHaTargets(withUid, cluster), listUnavoidableHaTargets(withUid, cluster)], [refusing, unavoidable]));

test('the choice of the HA manager does not matter among equal nodes, even for a machine version that none of them has', () =>
  assert.deepEqual(listRefusingHaTargets(guest(101, { configFacts: { machine: 'pc-q35-11.0' } }), buildCluster([old, old, old])), []));

for (const [title, facts, cluster, targets] of [
  ['all nodes have the same versions', withUid, buildCluster([current, current, current]), []],
  ['every target takes it and lets it return', plain, buildCluster([current, old, current]), []],
  ['one target refuses it', withUid, buildCluster([current, old, current]), ['pve3']],
  ['one target would give it a uid that its node lacks', plain, buildCluster([old, old, current]), ['pve2']],
  ['its node gets uids too', plain, buildCluster([old, old, current], current), []],
  ['every target would give it a uid', plain, buildCluster([old, current, current]), ['pve2', 'pve3']],
  ['its node is rolled back below uids', plain, buildCluster([current, current, current], old), ['pve2', 'pve3']],
] as const)
  test(`moves a guest to ${targets.join(' or ') || 'no node'} before HA maintenance if ${title}`, () =>
    assert.deepEqual(listSuitableHaTargets(facts, cluster, {}), targets));

test('moves a VM before HA maintenance if its node is rolled back below its machine version', () => {
  const changes = [{ name: 'pve-qemu-kvm', to: '10.0.2-4', origin: 'Proxmox' }];
  const facts = { versions: knownValue({ 'pve-qemu-kvm': '10.1.2-4' }) };
  const home = node('pve1', { facts: { ...facts, pending: knownValue({ ...emptyPackageSet, changes, isDowngrade: true }) } });
  const cluster = { ...buildCluster([old, old, old]), nodes: [home, node('pve2', { facts }), node('pve3', { facts })] };
  assert.deepEqual(listSuitableHaTargets(guest(101, { configFacts: { machine: 'pc-q35-10.1' } }), cluster, {}), ['pve2', 'pve3']);
});

for (const [title, cluster, avoided, targets] of [
  ['one target got worse', buildCluster([old, old, old]), ['pve1', 'pve3'], ['pve2']],
  ['only its own node got worse', buildCluster([old, old, old]), ['pve1'], []],
  ['all targets got worse', buildCluster([old, old, old]), ['pve2', 'pve3'], []],
  ['it could only return from the one that got worse', buildCluster([old, old, current]), ['pve2'], ['pve2']],
] as const)
  test(`moves a guest to ${targets.join(' or ') || 'no node'} before HA maintenance if ${title}`, () =>
    assert.deepEqual(listSuitableHaTargets(plain, cluster, {}, avoided), targets));

test('moves a guest to its only replica before HA maintenance', () => {
  const replicated = guest(101, {
    ha: { requested: 'started', crmState: 'started' },
    replicas: knownValue([{ target: 'pve3', lastSyncS: knownValue(takenAtMs / 1000) }]),
    configFacts: { volumes: [volume('scsi0', 'local-lvm')] },
  });
  assert.deepEqual(listSuitableHaTargets(replicated, buildCluster([old, old, old]), {}), ['pve3']);
});
