import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterResources } from '../../../../src/clients/proxmox/cluster/cluster-resources.ts';
import type { ClusterMemberList } from '../../../../src/clients/proxmox/cluster/pmxcfs.ts';
import type { NodeHealthBaseline } from '../../../../src/model/plan/step.ts';
import type { ZfsPoolFacts } from '../../../../src/model/cluster/node.ts';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import {
  listHaRecoveryProblems,
  countResilveringPools,
  estimateGuestAutostartMs,
  isGuestAutostartRunning,
  listNodeRecoveryProblems,
  listClusterRecoveryProblems,
  listNewKernelErrors,
  type NodeHealthReadings,
  type ClusterHealthReadings,
} from '../../../../src/stages/pve/steps/recovery-checks.ts';
import { guest as buildGuest, ha, quorum, node, service, pveServiceNames, storage } from '../../../builders.ts';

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

const inside: NodeHealthReadings = {
  services: knownValue(services),
  failed: knownValue(['old.service']),
  audit: knownValue(''),
  zfs: knownValue({ kind: 'healthy' }),
  quorum: knownValue(votes),
  pmxcfs: knownValue('writable'),
  links: knownValue(['eno1', 'vmbr0', 'vmbr1']),
  corosyncLinks: knownValue(['link 0 to node 1']),
  clockSynchronised: knownValue(true),
};

const wrongInside: readonly (readonly [description: string, differs: Partial<NodeHealthReadings>, missing: string])[] = [
  ['a service that is not active', { services: knownValue({ ...services, pvestatd: 'failed' }) }, 'pvestatd on pve3 is failed'],
  [
    'guests that are still being started',
    { services: knownValue({ ...services, 'pve-guests': 'activating' }) },
    'pve-guests on pve3 is activating',
  ],
  [
    'a service that is not there any more',
    { services: knownValue({ ...services, pvedaemon: undefined as never }) },
    'pvedaemon on pve3 is missing',
  ],
  ['a newly failed unit', { failed: knownValue(['new.service', 'old.service']) }, 'new.service on pve3 has failed since patching began'],
  ['unfinished packages', { audit: knownValue('half configured: bash') }, 'dpkg on pve3 has unfinished packages: half configured: bash'],
  ['an unhealthy pool', { zfs: knownValue({ kind: 'unhealthy', text: 'DEGRADED' }) }, 'ZFS on pve3: DEGRADED'],
  ['no quorum of its own', { quorum: knownValue({ ...votes, quorate: false }) }, 'pve3 reports that it has no quorum'],
  ['a read-only /etc/pve', { pmxcfs: knownValue('read-only') }, '/etc/pve on pve3 is read-only'],
  ['an /etc/pve that is not mounted', { pmxcfs: knownValue('not-mounted') }, '/etc/pve on pve3 is not mounted'],
  ['a bridge that is missing', { links: knownValue(['eno1']) }, 'network interface vmbr0 on pve3 is no longer up'],
  ['a link of corosync that is dead', { corosyncLinks: knownValue([]) }, 'corosync on pve3: link 0 to node 1 is not connected'],
  ['a clock that is not synchronised', { clockSynchronised: knownValue(false) }, 'the clock of pve3 is not synchronised yet'],
];
test('finds no problem on an unchanged node', () => assert.deepEqual(describeNode('pve3', before, inside, false, false), []));
for (const [description, differs, missing] of wrongInside)
  test(`reports ${description}`, () => assert.deepEqual(describeNode('pve3', before, { ...inside, ...differs }, false, false), [missing]));
for (const name of Object.keys(inside) as (keyof NodeHealthReadings)[])
  test(`reports a problem if ${name} cannot be read`, () =>
    assert.deepEqual(describeNode('pve3', before, { ...inside, [name]: unknownValue('it did not say') }, false, false), [
      'it did not say',
    ]));

test('detects that pve-guests is still starting guests', () => {
  const withState = (state: string) => ({ ...inside, services: knownValue({ ...services, 'pve-guests': state }) });
  assert.equal(isGuestAutostartRunning(before, withState('activating')), true);
  assert.equal(isGuestAutostartRunning(before, withState('active')), false);
  assert.equal(isGuestAutostartRunning(before, withState('failed')), false);
  assert.equal(isGuestAutostartRunning({ ...before, activeServices: [] }, withState('activating')), false);
  assert.equal(isGuestAutostartRunning(before, { ...inside, services: unknownValue('no answer') }), false);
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

test('ignores missing bridges and VLANs that a guest had created', () => {
  const had = { ...before, links: ['eno1', 'eno1.100', 'eno1.20', 'vmbr0', 'vmbr0v100', 'vmbr1.100', 'wanv6'] };
  assert.deepEqual(describeNode('pve3', had, { ...inside, links: knownValue(['eno1', 'vmbr0']) }, false, false), [
    'network interface eno1.20 on pve3 is no longer up',
    'network interface vmbr1.100 on pve3 is no longer up',
    'network interface wanv6 on pve3 is no longer up',
  ]);
});

test('waits for a resilvering pool but not for a healthy one', () => {
  const pool = (name: string, condition: ZfsPoolFacts['condition']): ZfsPoolFacts => ({
    name,
    state: 'ONLINE',
    condition,
    status: '',
    action: '',
    evidence: 'seen',
  });
  const zfs = knownValue({ kind: 'unhealthy' as const, text: '', pools: [pool('rpool', 'whole'), pool('tank', 'healing')] });
  assert.deepEqual(describeNode('pve3', before, { ...inside, zfs }, false, false), ['pool tank of pve3 is being resilvered: seen']);
  assert.equal(countResilveringPools(zfs), 1);
  assert.equal(
    countResilveringPools(knownValue({ kind: 'unhealthy', text: '', pools: [pool('rpool', 'whole'), pool('tank', 'sick')] })),
    0,
  );
});

test('does not wait for time synchronisation while guests are stopped, because one may be the router', () => {
  const now = { ...inside, clockSynchronised: knownValue(false) };
  assert.deepEqual(describeNode('pve3', before, now, false, true), []);
  assert.deepEqual(describeNode('pve3', before, now, false, false), ['the clock of pve3 is not synchronised yet']);
});

test('requires neither quorum nor corosync links on a standalone node', () =>
  assert.deepEqual(
    describeNode('pve1', before, { ...inside, quorum: unknownValue('none'), corosyncLinks: unknownValue('none') }, true, false),
    [],
  ));
test('ignores facts that were unknown before the reboot', () => {
  const { bootId, failedUnits, activeServices, storages } = before;
  const now = { ...inside, links: unknownValue('no ip'), corosyncLinks: knownValue([]), clockSynchronised: knownValue(false) };
  assert.deepEqual(describeNode('pve3', { bootId, failedUnits, activeServices, storages }, now, false, false), []);
  assert.deepEqual(listNewKernelErrors({ bootId, failedUnits, activeServices, storages }, ['a']), []);
});
test('recognises kernel errors in the baseline of an older release', () =>
  assert.deepEqual(listNewKernelErrors({ ...before, kernelErrors: ['ccp #:af:#.#: failed'] }, ['ccp #:#:#.#: failed']), []));
test('lists only new kernel errors', () =>
  assert.deepEqual(listNewKernelErrors(before, ['ACPI Error', 'I/O error, dev sda']), ['I/O error, dev sda']));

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
    'a storage that is missing',
    { resources: knownValue({ ...resources, storages: [storage('pve3', 'local'), storage('pve3', 'nfs', { available: false })] }) },
    ['storage nfs is not available on pve3'],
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
test('ignores an unreachable storage while guests are stopped, because one may serve it', () => {
  const nas = (pve1: boolean) => ({
    ...outside,
    resources: knownValue({
      ...resources,
      storages: [storage('pve3', 'local'), storage('pve3', 'nfs', { available: false }), storage('pve1', 'nfs', { available: pve1 })],
    }),
  });
  assert.deepEqual(describeCluster('pve3', before, nas(false), [102], false), []);
  assert.deepEqual(describeCluster('pve3', before, nas(true), [102], false), ['storage nfs is not available on pve3']);
  assert.deepEqual(describeCluster('pve3', before, nas(false), [], false), ['storage nfs is not available on pve3']);
});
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

test('identifies a degraded pool by its faulty devices, so that an acceptance does not cover a further one', () => {
  const getNames = (evidence: string) => {
    const pool: ZfsPoolFacts = { name: 'tank', state: 'DEGRADED', condition: 'sick', status: '', action: '', evidence };
    const zfs = knownValue({ kind: 'unhealthy' as const, text: '', pools: [pool] });
    return listNodeRecoveryProblems('pve3', before, { ...inside, zfs }, false, false)[0]?.key?.names;
  };
  assert.deepEqual(getNames('sdb UNAVAIL'), ['tank', 'sdb-UNAVAIL']);
  assert.deepEqual(getNames('sdb UNAVAIL, sdc FAULTED (3 read, 9 write and 0 checksum errors)'), ['tank', 'sdb-UNAVAIL', 'sdc-FAULTED']);
});
