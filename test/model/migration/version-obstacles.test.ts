import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getNodeOrThrow, type ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import {
  describeStayOnNewerVersion,
  findVersionObstacles,
  isDowngradedBelowUids,
  isOneWayTarget,
} from '../../../src/model/migration/version-obstacles.ts';
import { emptyPackageSet } from '../../../src/model/packages/package-set.ts';
import { knownValue, unknownValue, type QueryResult } from '../../../src/model/query-result.ts';
import { clusterState, guest, node } from '../../builders/cluster.ts';
import { forDrain } from '../../builders/run-spec.ts';

const withVersions = (name: string, manager: string, qemu: string) =>
  node(name, { facts: { versions: knownValue({ 'pve-manager': manager, 'pve-qemu-kvm': qemu }) } });

function buildCluster(manager: string, qemu: string, machine?: QueryResult<string>): ClusterState {
  const cluster = clusterState({ nodes: [withVersions('pve1', '9.3.1', '11.1.3-1'), withVersions('pve2', manager, qemu)] });
  return machine === undefined ? cluster : { ...cluster, runningMachines: { 101: { machine, process: undefined } } };
}

const withUid = guest(101, { configFacts: { uid: 'aaaabbbbccccddddeeee' } });

test('a guest with a uid needs pve-manager 9.2.33', () => {
  assert.deepEqual(findVersionObstacles(withUid, 'pve2', buildCluster('9.2.32', '11.1.3-1')), [
    'it has a uid, which needs pve-manager 9.2.33, but that node only has 9.2.32',
  ]);
  assert.deepEqual(findVersionObstacles(withUid, 'pve2', buildCluster('9.2.33', '11.1.3-1')), []);
  assert.deepEqual(findVersionObstacles(guest(101), 'pve2', buildCluster('9.2.32', '11.1.3-1')), []);
});

test('a running VM needs the machine version with which it was started, unless it restarts', () => {
  const machine = knownValue('pc-q35-10.2+pve0');
  assert.deepEqual(findVersionObstacles(guest(101), 'pve2', buildCluster('9.3.1', '10.1.2-4', machine)), [
    'it was started as pc-q35-10.2+pve0, but that node only has QEMU 10.1.2-4',
  ]);
  assert.deepEqual(findVersionObstacles(guest(101), 'pve2', buildCluster('9.3.1', '10.2.0-1', machine)), []);
  assert.deepEqual(findVersionObstacles(guest(101), 'pve2', buildCluster('9.3.1', '10.1.2-4', machine), false), []);
});

test('a machine version that could not be read keeps a VM off an older QEMU, but not for good', () => {
  const cluster = buildCluster('9.3.1', '10.1.2-4', unknownValue('timeout'));
  assert.deepEqual(findVersionObstacles(guest(101), 'pve2', cluster), [
    'its machine version is unknown (timeout), and that node only has QEMU 10.1.2-4',
  ]);
  assert.equal(describeStayOnNewerVersion(guest(101), getNodeOrThrow(cluster, 'pve2'), cluster), undefined);
});

test('a target counts as upgraded only if its turn comes first', () => {
  const target = { node: 'pve2', set: { ...emptyPackageSet, changes: [{ name: 'pve-manager', to: '9.3.1', origin: 'Proxmox' }] } };
  const source = { node: 'pve1', set: emptyPackageSet };
  const cluster = buildCluster('9.2.11', '11.1.3-1');
  assert.equal(findVersionObstacles(withUid, 'pve2', { ...cluster, plannedTurns: [target, source] }).length, 0);
  assert.equal(findVersionObstacles(withUid, 'pve2', { ...cluster, plannedTurns: [source, target] }).length, 1);
});

test('a configured machine version must exist on the target, unless its QEMU is unknown', () => {
  const pinned = guest(101, { configFacts: { machine: 'pc-q35-10.2' } });
  assert.deepEqual(findVersionObstacles(pinned, 'pve2', buildCluster('9.3.1', '10.1.2-4')), [
    'its machine version is pc-q35-10.2, but that node only has QEMU 10.1.2-4',
  ]);
  assert.deepEqual(findVersionObstacles(pinned, 'pve2', buildCluster('9.3.1', '')), []);
});

test('a container has no running machine version', () =>
  assert.deepEqual(
    findVersionObstacles(guest(101, { kind: 'lxc' }), 'pve2', buildCluster('9.3.1', '10.1.2-4', unknownValue('timeout'))),
    [],
  ));

test('names every version that keeps a guest from returning', () => {
  const cluster = buildCluster('9.2.32', '10.1.2-4', knownValue('pc-q35-10.2+pve0'));
  assert.equal(
    describeStayOnNewerVersion(withUid, getNodeOrThrow(cluster, 'pve2'), cluster),
    'it cannot migrate back to pve2: it was started as pc-q35-10.2+pve0, but that node only has QEMU 10.1.2-4; ' +
      'it has a uid, which needs pve-manager 9.2.33, but that node only has 9.2.32',
  );
});

test('an unread machine version does not hide that a uid keeps a guest from returning', () => {
  const cluster = buildCluster('9.2.32', '10.1.2-4', unknownValue('timeout'));
  assert.equal(
    describeStayOnNewerVersion(withUid, getNodeOrThrow(cluster, 'pve2'), cluster),
    'it cannot migrate back to pve2: it has a uid, which needs pve-manager 9.2.33, but that node only has 9.2.32',
  );
});

for (const [from, to, manualNode, isDowngraded, isOneWay] of [
  ['9.3.1', '9.2.32', undefined, true, true],
  ['9.3.1', '9.2.33', undefined, false, false],
  ['9.2.11', '9.2.32', undefined, false, true],
  ['9.2.11', '9.3.1', undefined, false, false],
  ['9.2.11', '9.3.1', 'pve2', false, true],
] as const)
  test(`predicts the uid support of a node that ${manualNode === undefined ? 'goes' : 'is only drained, and does not go'} from ${from} to ${to}`, () => {
    const pending = knownValue({ ...emptyPackageSet, changes: [{ name: 'pve-manager', from, to, origin: 'Proxmox' }] });
    const home = node('pve2', { facts: { versions: knownValue({ 'pve-manager': from }), pending } });
    const cluster = clusterState({ nodes: [withVersions('pve1', '9.3.1', '11.1.3-1'), home, withVersions('pve3', '9.2.11', '11.1.3-1')] });
    assert.equal(isDowngradedBelowUids('pve2', cluster, forDrain(manualNode)), isDowngraded);
    assert.equal(isOneWayTarget('pve1', 'pve2', cluster, forDrain(manualNode)), isOneWay);
    assert.equal(isOneWayTarget('pve3', 'pve2', cluster, forDrain(manualNode)), false);
  });

for (const [machine, server, obstacles] of [
  [knownValue('pc-q35-11.0+pve2'), '9.1.17', ['it was started as pc-q35-11.0+pve2, but that node only has qemu-server 9.1.17']],
  [knownValue('pc-q35-11.0+pve1'), '9.1.18', []],
  [unknownValue('timeout'), '9.1.18', ['its machine version is unknown (timeout), and that node only has qemu-server 9.1.18']],
  [unknownValue('timeout'), '9.2.0', []],
] as const)
  test(`qemu-server ${server} ${obstacles.length === 0 ? 'takes' : 'refuses'} a VM of the machine type ${machine.known ? machine.value : 'unknown'}`, () => {
    const nodes = Object.entries({ pve1: '9.2.0', pve2: server }).map(([name, version]) =>
      node(name, { facts: { versions: knownValue({ 'pve-qemu-kvm': '11.0.0-1', 'qemu-server': version }) } }),
    );
    const cluster = { ...clusterState({ nodes }), runningMachines: { 101: { machine, process: undefined } } };
    assert.deepEqual(findVersionObstacles(guest(101), 'pve2', cluster), obstacles);
  });
