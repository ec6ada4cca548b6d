import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  getStorageDependencyDepth,
  guestToMachineIdentity,
  nodeToMachineIdentity,
  listRequiredStorages,
  listStoragesServedByMachine,
  listGuestsUsingMachineStorage,
  providesQuorumVote,
  hostRefersToMachine,
} from '../../src/gates/dependencies.ts';
import type { GuestFacts, GuestVolume } from '../../src/model/guests/guest.ts';
import { knownValue, unknownValue } from '../../src/model/query-result.ts';
import type { ClusterMembership, QdeviceFacts } from '../../src/model/cluster/cluster-state.ts';
import { guest, quorum, volume } from '../builders.ts';

const withVolumes = (vmid: number, ...volumes: readonly GuestVolume[]): GuestFacts => guest(vmid, { configFacts: { volumes } });
const bindMount = (path: string): GuestVolume => ({ key: 'mp0', volume: path, use: 'bind-mount', declaredShared: false });

test('identifies nodes and guests', () => {
  assert.deepEqual(nodeToMachineIdentity({ name: 'pve1', address: '192.0.2.11' }), {
    name: 'pve1',
    node: 'pve1',
    addresses: ['192.0.2.11'],
  });
  assert.deepEqual(nodeToMachineIdentity({ name: 'pve1' }), { name: 'pve1', node: 'pve1', addresses: [] });
  assert.deepEqual(guestToMachineIdentity({ name: 'nas', vmid: 110 }), { name: 'nas', vmid: 110, addresses: [] });
});

for (const [host, name, expected] of [
  ['192.0.2.5', 'nas', true],
  ['192.0.2.50', 'nas', false],
  ['2001:db8::5', 'nas', true],
  ['192.0.2.6', '192', false],
  ['fd00::6', 'fd00::6', false],
  ['nas', 'nas', true],
  ['NAS.home.arpa', 'Nas', true],
  ['nas1', 'nas1', true],
  ['1nas', '1nas', true],
  ['nas2', 'nas', false],
  ['my.nas', 'nas', false],
  ['files.example.org', 'nas', true],
  ['', 'nas', false],
  ['.lan', '', false],
] as const)
  test(`"${host}" ${expected ? 'refers' : 'does not refer'} to the machine "${name}"`, () => {
    assert.equal(hostRefersToMachine(host, { name, addresses: ['192.0.2.5', '2001:db8::5', 'files.example.org'] }), expected);
  });

test('finds served storages by address, by name, and by where the server was located', () => {
  const cluster = {
    storageServers: { direct: '192.0.2.5', named: 'files.lan', onNode: '10.1.0.12', inGuest: '10.1.0.110', outside: '10.1.0.9' },
    serverLocations: [
      { server: 'files.lan', addresses: ['192.0.2.7', '192.0.2.8'] },
      { server: '10.1.0.12', addresses: ['10.1.0.12'], node: 'pve2' },
      { server: '10.1.0.110', addresses: ['10.1.0.110'], vmid: 110 },
      { server: '10.1.0.9', addresses: ['10.1.0.9'] },
    ],
  };
  assert.deepEqual(listStoragesServedByMachine({ name: 'box', addresses: ['192.0.2.5', '192.0.2.7'] }, cluster), ['direct', 'named']);
  assert.deepEqual(listStoragesServedByMachine({ name: 'pve2', node: 'pve2', addresses: [] }, cluster), ['onNode']);
  assert.deepEqual(listStoragesServedByMachine({ name: 'pve3', node: 'pve3', addresses: [] }, cluster), []);
  assert.deepEqual(listStoragesServedByMachine({ name: 'box', vmid: 110, addresses: [] }, cluster), ['inGuest']);
  assert.deepEqual(listStoragesServedByMachine({ name: 'box', vmid: 111, addresses: [] }, cluster), []);
  assert.deepEqual(listStoragesServedByMachine({ name: 'files', addresses: [] }, { storageServers: cluster.storageServers }), ['named']);
  assert.deepEqual(listStoragesServedByMachine({ name: 'files', addresses: [] }, {}), []);
});

test('a guest needs the storages of its attached disks and of the shares that it binds', () => {
  const volumes = [
    volume('scsi0', 'tank'),
    volume('scsi1', 'tank'),
    volume('ide2', 'images', { use: 'iso' }),
    volume('unused0', 'attic'),
    bindMount('/mnt/pve/media/films'),
    bindMount('/srv/mnt/pve/other'),
    bindMount('/srv/data'),
  ];
  assert.deepEqual(listRequiredStorages(withVolumes(101, ...volumes)), ['tank', 'media']);
  assert.deepEqual(listRequiredStorages({ config: unknownValue('damaged') }), []);
});

test('consumers are the guests that may run and may need the storage, without the server itself', () => {
  const onTank = volume('scsi0', 'tank');
  const guests = [
    withVolumes(101, volume('scsi1', 'local'), onTank),
    withVolumes(102, volume('scsi0', 'local')),
    { ...withVolumes(103, onTank), status: knownValue({ kind: 'stopped' } as const) },
    { ...withVolumes(104, onTank), status: unknownValue('its node is silent') },
    guest(105, { config: unknownValue('damaged') }),
    withVolumes(110, onTank),
  ];
  const cluster = { storageServers: { tank: 'nas' }, guests: knownValue(guests) };
  const nas = { name: 'nas', vmid: 110, addresses: [] };
  assert.deepEqual(
    listGuestsUsingMachineStorage(nas, cluster).map(({ vmid }) => vmid),
    [101, 104, 105],
  );
  assert.deepEqual(listGuestsUsingMachineStorage({ ...nas, name: 'web' }, cluster), []);
  assert.deepEqual(listGuestsUsingMachineStorage(nas, { ...cluster, guests: unknownValue('no answer') }), []);
});

test('depth follows chains of storage and ends at a cycle', () => {
  const cluster = { storageServers: { tank: 'nas', spare: 'nas', lun: 'san' } };
  const nas = { ...withVolumes(110, volume('scsi0', 'local')), name: 'nas' };
  const san = { ...withVolumes(111, volume('scsi0', 'tank')), name: 'san' };
  const web = withVolumes(101, volume('scsi0', 'lun'), volume('scsi1', 'tank'));
  const all = [web, san, nas];
  assert.deepEqual(
    all.map((one) => getStorageDependencyDepth(one, all, cluster)),
    [2, 1, 0],
  );
  const circular = { ...withVolumes(110, volume('scsi0', 'lun')), name: 'nas' };
  assert.equal(getStorageDependencyDepth(circular, [circular, san], cluster), 1);
});

test('recognises the quorum device by its address or its VMID', () => {
  const withDevice = (qdevice: QdeviceFacts): { membership: ClusterMembership } => ({
    membership: { kind: 'cluster', name: 'prod', quorum: knownValue(quorum([], qdevice)) },
  });
  const device = { kind: 'configured', votes: 1, trusted: true, evidence: '', host: '192.0.2.9' } as const;
  const machine = { addresses: ['192.0.2.8', '192.0.2.9'] };
  assert.equal(providesQuorumVote(machine, withDevice(device)), true);
  assert.equal(providesQuorumVote({ addresses: ['192.0.2.8'] }, withDevice(device)), false);
  assert.equal(providesQuorumVote({ addresses: [], vmid: 120 }, withDevice({ ...device, guest: 120 })), true);
  assert.equal(providesQuorumVote({ addresses: [], vmid: 121 }, withDevice({ ...device, guest: 120 })), false);
  assert.equal(providesQuorumVote(machine, withDevice({ kind: 'none' })), false);
  assert.equal(providesQuorumVote(machine, { membership: { kind: 'lone' } }), false);
  assert.equal(providesQuorumVote(machine, { membership: { kind: 'cluster', name: 'prod', quorum: unknownValue('no answer') } }), false);
});
