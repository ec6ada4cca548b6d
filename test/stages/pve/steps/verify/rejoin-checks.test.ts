import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterResources } from '../../../../../src/clients/proxmox/cluster/cluster-resources.ts';
import type { ClusterMemberList } from '../../../../../src/clients/proxmox/cluster/pmxcfs.ts';
import type { NodeHealthBaseline } from '../../../../../src/model/plan/step.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import {
  listHaRecoveryProblems,
  estimateGuestAutostartMs,
  isGuestAutostartRunning,
  listNodeRecoveryProblems,
  listClusterRecoveryProblems,
  type NodeReadiness,
  type ClusterHealthReadings,
} from '../../../../../src/stages/pve/steps/verify/rejoin-checks.ts';
import { guest as buildGuest, ha, quorum, node, service, pveServiceNames, storage } from '../../../../builders/cluster.ts';

const describeNode = (...args: Parameters<typeof listNodeRecoveryProblems>) =>
  listNodeRecoveryProblems(...args).map(({ headline }) => headline);
const describeCluster = (
  name: string,
  baseline: NodeHealthBaseline,
  now: ClusterHealthReadings,
  pendingVmids: readonly number[],
  isStandalone: boolean,
) => listClusterRecoveryProblems(name, baseline, now, pendingVmids, isStandalone, []).map(({ headline }) => headline);

const before: NodeHealthBaseline = {
  bootId: 'before',
  failedUnits: ['old.service'],
  activeServices: pveServiceNames,
  storages: ['local', 'nfs'],
  links: ['eno1', 'vmbr0'],
  corosyncLinks: ['link 0 to node 1'],
  kernelErrors: ['ACPI Error'],
  clockSynchronised: true,
  onBoot: [101],
};

const services = Object.fromEntries(pveServiceNames.map((name) => [name, 'active']));
const votes = { ...quorum([node('pve1'), node('pve2'), node('pve3')]), members: [] };

const inside: NodeReadiness = { audit: knownValue(''), quorum: knownValue(votes), pmxcfs: knownValue('writable') };

const wrongInside: readonly (readonly [description: string, differs: Partial<NodeReadiness>, missing: string])[] = [
  ['unfinished packages', { audit: knownValue('half configured: bash') }, 'dpkg on pve3 has unfinished packages: half configured: bash'],
  ['no quorum of its own', { quorum: knownValue({ ...votes, quorate: false }) }, 'pve3 reports that it has no quorum'],
  ['a read-only /etc/pve', { pmxcfs: knownValue('read-only') }, '/etc/pve on pve3 is read-only'],
  ['an /etc/pve that is not mounted', { pmxcfs: knownValue('not-mounted') }, '/etc/pve on pve3 is not mounted'],
];
test('finds no problem on a node that is ready', () => assert.deepEqual(describeNode('pve3', inside, false), []));
for (const [description, differs, missing] of wrongInside)
  test(`reports ${description}`, () => assert.deepEqual(describeNode('pve3', { ...inside, ...differs }, false), [missing]));
for (const name of Object.keys(inside) as (keyof NodeReadiness)[])
  test(`reports a problem if ${name} cannot be read`, () =>
    assert.deepEqual(describeNode('pve3', { ...inside, [name]: unknownValue('it did not say') }, false), ['it did not say']));

test('detects that pve-guests is still starting guests', () => {
  const withState = (state: string) => ({ services: knownValue({ ...services, 'pve-guests': state }) });
  assert.equal(isGuestAutostartRunning(before, withState('activating')), true);
  assert.equal(isGuestAutostartRunning(before, withState('active')), false);
  assert.equal(isGuestAutostartRunning(before, withState('failed')), false);
  assert.equal(isGuestAutostartRunning({ ...before, activeServices: [] }, withState('activating')), false);
  assert.equal(isGuestAutostartRunning(before, { services: unknownValue('no answer') }), false);
});

test('adds up the start delays of the onboot guests of the node', () => {
  const guests = [
    buildGuest(101, { node: 'pve3', configFacts: { onBoot: true } }),
    buildGuest(102, { node: 'pve3', configFacts: { onBoot: true, startDelayS: 120 } }),
    buildGuest(103, { node: 'pve3', configFacts: { onBoot: false } }),
    buildGuest(104, { node: 'pve2', configFacts: { onBoot: true } }),
  ];
  assert.equal(estimateGuestAutostartMs('pve3', guests), 543_000);
});

test('requires no quorum on a standalone node', () =>
  assert.deepEqual(describeNode('pve1', { ...inside, quorum: unknownValue('none') }, true), []));

const resources: ClusterResources = {
  guests: [{ vmid: 101, kind: 'qemu', node: 'pve3', name: 'web', status: 'running', template: false, tags: [] }],
  nodes: [{ name: 'pve3', status: 'online', memoryBytes: 1 }],
  storages: [storage('pve3', 'local'), storage('pve3', 'nfs')],
};
const members: ClusterMemberList = {
  kind: 'cluster',
  ownNode: 'pve1',
  name: 'prod',
  configVersion: 3,
  quorate: true,
  nodes: ['pve1', 'pve2', 'pve3'].map((name, at) => ({ name, nodeId: at + 1, online: true })),
};
const outside: ClusterHealthReadings = { members: knownValue(members), resources: knownValue(resources) };
const stoppedGuest = { ...resources, guests: resources.guests.map((guest) => ({ ...guest, status: 'stopped' })) };
const wrongOutside: readonly (readonly [description: string, differs: Partial<ClusterHealthReadings>, missing: readonly string[]])[] = [
  [
    'a node that is no member',
    { members: knownValue({ ...members, nodes: members.nodes.map((each) => ({ ...each, online: each.name !== 'pve3' })) }) },
    ['pve3 is offline in the cluster'],
  ],
  ['a cluster without quorum', { members: knownValue({ ...members, quorate: false }) }, ['the cluster has no quorum']],
  [
    'a node that broadcasts nothing',
    { resources: knownValue({ ...resources, nodes: [] }) },
    ['pve3 is not reporting its status to the cluster yet'],
  ],
  [
    'a row without memory, as right after a boot',
    { resources: knownValue({ ...resources, nodes: [{ name: 'pve3', status: 'online' }] }) },
    ['pve3 is not reporting its status to the cluster yet'],
  ],
  [
    'a guest that starts with the node and did not',
    { resources: knownValue(stoppedGuest) },
    ['vm 101 (web) is set to start at boot on pve3 but is not running'],
  ],
];
test('finds no problem if the cluster sees the node as before', () =>
  assert.deepEqual(describeCluster('pve3', before, outside, [], false), []));
for (const [description, differs, missing] of wrongOutside)
  test(`reports ${description}`, () => assert.deepEqual(describeCluster('pve3', before, { ...outside, ...differs }, [], false), missing));
test('ignores a guest that the run will start later', () =>
  assert.deepEqual(describeCluster('pve3', before, { ...outside, resources: knownValue(stoppedGuest) }, [101], false), []));
test('reports a missing cluster on a member but not on a standalone node', () => {
  const alone: ClusterHealthReadings = { ...outside, members: knownValue({ kind: 'lone' as const, ownNode: 'pve1' }) };
  assert.deepEqual(describeCluster('pve3', before, alone, [], true), []);
  assert.deepEqual(describeCluster('pve3', before, alone, [], false), [
    'pve1 has had no contact with the cluster since its pve-cluster service started',
  ]);
});

test('requires a known HA node, a live LRM and no failed HA service', () => {
  assert.deepEqual(listHaRecoveryProblems('pve3', ha([service('vm:101', 'pve3')])), []);
  assert.deepEqual(listHaRecoveryProblems('pve3', ha([], { pve3: { lrmAgeS: 90 } })), [
    'pve-ha-lrm on pve3 has not reported for 90 s and may be stuck',
  ]);
  assert.deepEqual(listHaRecoveryProblems('pve3', ha([], { pve3: { state: 'fence' } })), ['the HA manager reports pve3 as fence']);
  assert.deepEqual(listHaRecoveryProblems('pve3', ha([], { pve1: {} })), ['the HA manager does not list pve3']);
  assert.deepEqual(listHaRecoveryProblems('pve3', ha([service('vm:101', 'pve3', { state: 'error' })])), [
    'HA service vm:101 is in state error',
  ]);
});
