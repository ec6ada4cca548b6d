import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestFacts } from '../../../src/model/guests/guest.ts';
import { findMigrationObstacles } from '../../../src/model/migration/migration-obstacles.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import type { ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import {
  getGuestPolicy,
  evacuationNeedsTargetNode,
  mustEvacuateGuestBeforeReboot,
  chooseEvacuationMethodForPolicy,
  type EvacuationMethod,
  type GuestPolicy,
} from '../../../src/model/guest-policies/evacuation-method.ts';
import { gib } from '../../../src/model/text/format.ts';
import { config, guest, ha, node, service, clusterState, takenAtMs, volume } from '../../builders/cluster.ts';

const usual = clusterState();
const withHa = clusterState({ ha: knownValue(ha([service('vm:101', 'pve1')])) });
const haGuest = guest(101, { ha: { requested: 'started', crmState: 'started' } });
const onLocal = { configFacts: { volumes: [volume('scsi0', 'local-lvm', { bytes: 20 * gib })] } };
const withEfi = { configFacts: { volumes: [volume('scsi0', 'nfs'), volume('efidisk0', 'local-lvm', { bytes: 4 * 1024 ** 2 })] } };
const replicas = knownValue([{ target: 'pve2', lastSyncS: knownValue(takenAtMs / 1000 - 600) }]);
const ct = guest(200, { kind: 'lxc', configFacts: { volumes: [volume('rootfs', 'local-lvm', { bytes: gib })] } });

const cases: readonly [obligation: string, policy: GuestPolicy, guest: GuestFacts, where: ClusterState, method: EvacuationMethod][] = [
  ['a VM that may be moved moves as it runs', 'migrate', guest(101), usual, 'live-migration'],
  ['a VM whose disks may be copied and need not be moves as it runs', 'migrate-with-disks', guest(101), usual, 'live-migration'],
  ['a VM whose local disks may be copied takes them along', 'migrate-with-disks', guest(101, onLocal), usual, 'disk-migration'],
  ['a VM takes what its firmware keeps along without being allowed to', 'migrate', guest(101, withEfi), usual, 'disk-migration'],
  ['a VM with replicated disks follows its replica', 'migrate', guest(101, { ...onLocal, replicas }), usual, 'replica-migration'],
  [
    'a replicated VM follows its replica rather than copying',
    'migrate-with-disks',
    guest(101, { ...onLocal, replicas }),
    usual,
    'replica-migration',
  ],
  ['a VM that may be restarted is restarted elsewhere', 'restart', guest(101), usual, 'restart-elsewhere'],
  ['a container is stopped, moved and started', 'migrate', ct, usual, 'restart-migration'],
  ['a container takes its volumes along where it may', 'migrate-with-disks', ct, usual, 'disk-migration'],
  ['a guest of the HA manager is moved by it', 'migrate', haGuest, withHa, 'ha-manager'],
  ['a guest of the HA manager is stopped by it', 'shutdown', haGuest, withHa, 'ha-stop'],
  ['a guest of the HA manager may block', 'block', haGuest, withHa, 'block'],
  ['where HA is not in use nobody is managed', 'migrate', haGuest, usual, 'live-migration'],
];
for (const [obligation, policy, who, where, method] of cases)
  test(obligation, () => assert.equal(chooseEvacuationMethodForPolicy(policy, who, where), method));

test('neither evacuates nor migrates a guest whose policy is leave', () => {
  assert.equal(mustEvacuateGuestBeforeReboot(guest(101), usual, config({ guests: { policy: { all: 'leave' } } })), false);
  assert.equal(mustEvacuateGuestBeforeReboot(guest(101), usual, config()), true);
  assert.equal(evacuationNeedsTargetNode('leave'), false);
});

test('ignores any tag that has no policy', () => {
  const policy = { 'tag:pinned': 'block' } as const;
  for (const tag of ['constructor', 'valueof', 'toString', '__proto__'])
    assert.equal(getGuestPolicy(guest(101, { tags: [tag] }), config({ guests: { policy } })), 'migrate', tag);
});

test('blocks the reboot if tags have conflicting policies', () => {
  const policy = { 'tag:a': 'migrate', 'tag:b': 'leave' };
  assert.equal(getGuestPolicy(guest(101, { tags: ['a', 'b'] }), config({ guests: { policy } })), 'block');
  assert.equal(getGuestPolicy(guest(101, { tags: ['b'] }), config({ guests: { policy } })), 'leave');
});

const old = knownValue([{ target: 'pve2', lastSyncS: knownValue(takenAtMs / 1000 - 7200) }]);
const gpu = { configFacts: { pinnedBy: ['hostpci0'], mapped: [{ key: 'hostpci0', kind: 'pci' as const, mapping: 'gpu' }] } };
const gpuOn = (nodes: readonly string[], live = false): ClusterState => ({
  ...usual,
  mappings: knownValue([{ kind: 'pci', id: 'gpu', nodes, live }]),
});
const withSnapshot = { configFacts: { ...onLocal.configFacts, snapshots: ['before'] } };
const older = clusterState({
  nodes: [node('pve1'), node('pve2', { facts: { versions: knownValue({ 'pve-qemu-kvm': '9.2.0-1' }) } }), node('pve3')],
});

const judged: readonly [obligation: string, guest: GuestFacts, method: EvacuationMethod, where: ClusterState, expected: RegExp | 'free'][] =
  [
    ['local disks stay without leave to copy them', guest(101, onLocal), 'live-migration', usual, /scsi0 is on local storage/],
    ['local disks come along with it', guest(101, onLocal), 'disk-migration', usual, 'free'],
    ['local disks of a VM that is restarted stay', guest(101, onLocal), 'restart-elsewhere', usual, /scsi0 is on local storage/],
    [
      'a disk of unknown size is not copied',
      guest(101, { configFacts: { volumes: [volume('scsi0', 'local-lvm')] } }),
      'disk-migration',
      usual,
      /size of scsi0 is unknown/,
    ],
    ['disks with snapshots are not copied live', guest(101, withSnapshot), 'disk-migration', usual, /it has snapshots \(before\)/],
    ['a fresh replica is followed', guest(101, { ...onLocal, replicas }), 'replica-migration', usual, 'free'],
    ['a stale replica is followed if its job works', guest(101, { ...onLocal, replicas: old }), 'replica-migration', usual, 'free'],
    [
      'a stale replica is not followed if its job is failing',
      guest(101, {
        ...onLocal,
        replicas: knownValue([{ target: 'pve2', lastSyncS: knownValue(takenAtMs / 1000 - 7200), isFailing: true }]),
      }),
      'replica-migration',
      usual,
      /2 h old, and its replication job is failing/,
    ],
    [
      'replicas of unknown age are not',
      guest(101, { ...onLocal, replicas: unknownValue('pvesr did not answer') }),
      'replica-migration',
      usual,
      /pvesr did not answer/,
    ],
    [
      'a replica elsewhere is none here',
      guest(101, { ...onLocal, replicas: knownValue([{ target: 'pve3', lastSyncS: knownValue(takenAtMs / 1000) }]) }),
      'replica-migration',
      usual,
      /no replica there/,
    ],
    ['a VM that is restarted follows its replica', guest(101, { ...onLocal, replicas }), 'restart-elsewhere', usual, 'free'],
    ['a mapped device holds a running VM', guest(101, gpu), 'live-migration', gpuOn(['pve1', 'pve2']), /hostpci0/],
    ['a mapped device that may move live does not', guest(101, gpu), 'live-migration', gpuOn(['pve1', 'pve2'], true), 'free'],
    ['a mapped device comes along while its VM is down', guest(101, gpu), 'restart-elsewhere', gpuOn(['pve1', 'pve2']), 'free'],
    [
      'a mapping that the target does not have holds it',
      guest(101, gpu),
      'restart-elsewhere',
      gpuOn(['pve1', 'pve3']),
      /uses the resource mapping gpu, which is not defined for that node/,
    ],
    ['a raw device holds a VM that is down too', guest(101, { configFacts: { pinnedBy: ['usb0'] } }), 'restart-elsewhere', usual, /usb0/],
    ['encrypted memory holds a running VM', guest(101, { configFacts: { pinnedBy: ['amd-sev'] } }), 'live-migration', usual, /amd-sev/],
    [
      'encrypted memory does not hold one that is down',
      guest(101, { configFacts: { pinnedBy: ['amd-sev'] } }),
      'restart-elsewhere',
      usual,
      'free',
    ],
    [
      'another processor does not matter to a VM that is down',
      guest(101, { configFacts: { cpuType: 'host' } }),
      'restart-elsewhere',
      usual,
      'free',
    ],
    ['a paused VM cannot be restarted', guest(101, { status: knownValue({ kind: 'paused' }) }), 'restart-elsewhere', usual, /paused/],
    [
      'an older QEMU does not know a newer machine',
      guest(101, { configFacts: { machine: 'pc-q35-10.0' } }),
      'restart-elsewhere',
      older,
      /machine version is pc-q35-10.0/,
    ],
    [
      'a clipboard over VNC holds a running VM on an older QEMU',
      guest(101, { configFacts: { vncClipboard: true } }),
      'live-migration',
      usual,
      /clipboard/,
    ],
    [
      'an image that a snapshot names holds a VM',
      guest(101, { configFacts: { heldImages: [volume('ide2', 'local', { use: 'iso' })] } }),
      'live-migration',
      usual,
      /one of its snapshots still references/,
    ],
  ];
for (const [obligation, who, method, where, expected] of judged)
  test(obligation, () => {
    const obstacles = findMigrationObstacles(who, 'pve2', where, { method }).join('; ');
    if (expected === 'free') assert.equal(obstacles, '');
    else assert.match(obstacles, expected);
  });
