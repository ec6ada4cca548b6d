import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  getStorageDependencyDepth,
  guestToMachineIdentity,
  hostRefersToMachine,
  listAutostartGuestsUsingMachineStorage,
  listGuestsUsingMachineStorage,
  listRequiredStorages,
  listSharesProvidedByMachine,
  listStorageServers,
  listStoragesProvidedByMachine,
  listStoragesServedByMachine,
  listStoragesUsedByGuest,
  listUnreadStorageFacts,
  needsMachineForStorage,
  nodeToMachineIdentity,
  providesQuorumVote,
} from '../../../src/gates/disruption/dependencies.ts';
import type { GuestFacts, GuestVolume } from '../../../src/model/guests/guest.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import type { ClusterMembership, QdeviceFacts } from '../../../src/model/cluster/cluster-state.ts';
import type { NetworkShare, PathMount } from '../../../src/model/storage/mounts.ts';
import type { FirstHop, NetworkRoute } from '../../../src/model/network/routes.ts';
import { guest, node, quorum, volume } from '../../builders/cluster.ts';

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

const films: NetworkShare = { mountPoint: '/srv/films', source: 'nas:/films', server: 'nas', state: 'mounted' };
const music: NetworkShare = { mountPoint: '/srv/music', source: '//10.1.0.9/music', server: '10.1.0.9', state: 'on-demand' };
const mount = (on: string, path: string, ...shares: readonly NetworkShare[]): PathMount => ({ node: on, path, shares: knownValue(shares) });
const unreadMount = (on: string, path: string): PathMount => ({ node: on, path, shares: unknownValue('findmnt timed out') });
const route = (purpose: NetworkRoute['purpose'], from: string, hop: FirstHop, to = '10.1.0.9'): NetworkRoute => ({
  purpose,
  from,
  to,
  address: to,
  hop,
});
const through = (vmid: number): FirstHop => ({ kind: 'guest', gateway: '192.0.2.1', vmid });
const fileServer = { name: 'nas', vmid: 110, addresses: [] };
const router = { name: 'router', vmid: 120, addresses: [] };

const mounted = {
  storageServers: { tank: 'san' },
  pathMounts: [
    mount('pve1', '/srv', films, music),
    mount('pve1', '/srv/films/new', films),
    mount('pve1', '/var/data'),
    mount('pve2', '/srv', films, music),
    mount('pve3', '/srv'),
    unreadMount('pve3', '/mnt/old'),
  ],
};

test('a share that nodes mount counts as one storage, under the name of its source', () => {
  assert.deepEqual(listStorageServers(mounted), [
    { storage: 'tank', server: 'san' },
    { storage: 'nas:/films', server: 'nas' },
    { storage: '//10.1.0.9/music', server: '10.1.0.9' },
  ]);
});

for (const [title, machine, expected] of [
  ['a server provides its share once to each node that mounts it', fileServer, ['pve1 /srv/films', 'pve2 /srv/films']],
  ['a router provides a share only to the nodes that it routes', router, ['pve2 /srv/music']],
  ['the server of a storage in storage.cfg provides no share', { name: 'san', addresses: [] }, []],
] as const)
  test(title, () => {
    const routes = [route('storage', 'pve1', { kind: 'direct' }), route('storage', 'pve2', through(120))];
    assert.deepEqual(
      listSharesProvidedByMachine(machine, { ...mounted, routes }).map((share) => `${share.node} ${share.mountPoint}`),
      expected,
    );
  });

for (const [title, on, path, expected] of [
  ['the share that holds its bind mount', 'pve1', '/srv/films/new', ['tank', 'nas:/films']],
  ['the shares that are mounted below its bind mount', 'pve1', '/srv', ['tank', 'nas:/films', '//10.1.0.9/music']],
  ['no share for a local folder', 'pve1', '/var/data', ['tank']],
  ['no share that only other nodes mount at its path', 'pve3', '/srv', ['tank']],
] as const)
  test(`besides its disks, a guest uses ${title}`, () => {
    const consumer = { ...withVolumes(101, volume('rootfs', 'tank'), bindMount(path)), node: on };
    assert.deepEqual(listStoragesUsedByGuest(consumer, mounted), expected);
  });

const routed = { storageServers: { far: '10.1.0.9', near: '192.0.2.5' } };

for (const [title, routes, from, expected] of [
  ['it is the gateway of any node to the server', [route('storage', 'pve2', through(120))], undefined, ['far']],
  ['it is the gateway of the given node', [route('storage', 'pve2', through(120))], 'pve2', ['far']],
  ['it is only the gateway of another node', [route('storage', 'pve2', through(120))], 'pve1', []],
  ['another guest is the gateway', [route('storage', 'pve2', through(121))], undefined, []],
  ['the server is a neighbour', [route('storage', 'pve2', { kind: 'direct' })], undefined, []],
  ['it routes only the votes of a quorum device', [route('qdevice', 'pve2', through(120))], undefined, []],
] as const)
  test(`a guest ${expected.length > 0 ? 'counts' : 'does not count'} as a storage server if ${title}`, () => {
    assert.deepEqual(listStoragesProvidedByMachine(router, { ...routed, routes }, from), expected);
  });

for (const [title, vmid, on, storage, expected] of [
  ['a guest needs the router to its storage', 101, 'pve2', 'far', true],
  ['a guest does not need the router of another node', 101, 'pve1', 'far', false],
  ['a guest does not need the router to another storage', 101, 'pve2', 'near', false],
  ['a router is not its own consumer', 120, 'pve2', 'far', false],
] as const)
  test(title, () => {
    const consumer = { ...withVolumes(vmid, volume('scsi0', storage)), node: on };
    assert.equal(needsMachineForStorage(consumer, router, { ...routed, routes: [route('storage', 'pve2', through(120))] }), expected);
  });

test('a server whose configuration cannot be read is not its own consumer', () => {
  const guests = knownValue([guest(110, { config: unknownValue('damaged') })]);
  assert.deepEqual(listGuestsUsingMachineStorage(fileServer, { storageServers: { tank: 'nas' }, guests }), []);
});

const unreadHop: FirstHop = { kind: 'unread', why: 'ip route failed' };
const binding = (vmid: number, on: string, path: string): GuestFacts => ({ ...withVolumes(vmid, bindMount(path)), node: on });
const unreadTopology = {
  nodes: [node('pve1'), node('pve2'), node('pve3', { online: false })],
  pathMounts: [unreadMount('pve1', '/srv'), mount('pve2', '/srv', films), unreadMount('pve3', '/srv')],
  routes: [
    route('storage', 'pve1', unreadHop),
    route('storage', 'pve2', { kind: 'hidden' }),
    route('qdevice', 'pve2', unreadHop),
    route('storage', 'pve3', unreadHop),
  ],
};
const mountFact = { node: 'pve1', what: 'the mount behind /srv', why: 'findmnt timed out' };
const routeFact = { node: 'pve1', what: 'the route to storage server 10.1.0.9', why: 'ip route failed' };

for (const [title, guests, expected] of [
  [
    'an unread mount or storage route is reported once, however many guests need it',
    [binding(101, 'pve1', '/srv'), binding(102, 'pve1', '/srv'), binding(103, 'pve2', '/srv')],
    [mountFact, routeFact],
  ],
  ['an unread mount that no guest uses is not reported', [binding(101, 'pve1', '/var/data')], [routeFact]],
  ['a hidden storage route and an unread route to the quorum device are not reported', [binding(103, 'pve2', '/srv')], []],
  ['nothing is reported for a stopped guest', [{ ...binding(101, 'pve1', '/srv'), status: knownValue({ kind: 'stopped' } as const) }], []],
  [
    'a guest whose status is unknown may need the mount',
    [{ ...binding(101, 'pve1', '/srv'), status: unknownValue('pvestatd hangs') }],
    [mountFact, routeFact],
  ],
  ['nothing is reported for a guest that still seems to run on an offline node', [binding(104, 'pve3', '/srv')], []],
] as const)
  test(title, () => assert.deepEqual(listUnreadStorageFacts({ ...unreadTopology, guests: knownValue(guests) }), expected));

test('an unread mount is reported in a cluster without routes', () => {
  const { nodes, pathMounts } = unreadTopology;
  assert.deepEqual(listUnreadStorageFacts({ nodes, pathMounts, guests: knownValue([binding(101, 'pve1', '/srv')]) }), [mountFact]);
});

test('no mount or route is blamed if it is the guests that cannot be read', () => {
  assert.deepEqual(listUnreadStorageFacts({ ...unreadTopology, guests: unknownValue('no quorum') }), []);
});

for (const [title, routes, expected] of [
  ['the gateway to the quorum device provides its vote', [route('qdevice', 'pve2', through(120))], true],
  ['a guest provides no vote if another is the gateway to the quorum device', [route('qdevice', 'pve2', through(121))], false],
  ['the gateway to a storage provides no vote', [route('storage', 'pve2', through(120))], false],
] as const)
  test(title, () => {
    const device = { kind: 'configured', votes: 1, trusted: true, evidence: '', host: '10.1.0.9' } as const;
    const membership: ClusterMembership = { kind: 'cluster', name: 'prod', quorum: knownValue(quorum([], device)) };
    assert.equal(providesQuorumVote(router, { membership, routes }), expected);
  });

test('an unread route is reported although all mounts and other routes have been read', () => {
  const { nodes, routes } = unreadTopology;
  const guests = knownValue([guest(101)]);
  assert.deepEqual(listUnreadStorageFacts({ nodes, routes, guests }), [routeFact]);
  assert.deepEqual(listUnreadStorageFacts({ nodes, routes: [route('storage', 'pve1', unreadHop)], guests }), [routeFact]);
  assert.deepEqual(listUnreadStorageFacts({ nodes, routes: [route('storage', 'pve1', { kind: 'hidden' })], guests }), []);
});

const onTank = withVolumes(101, volume('scsi0', 'tank'));
for (const [title, consumer, expected] of [
  ['a running guest', onTank, true],
  ['a stopped guest', { ...onTank, status: knownValue({ kind: 'stopped' } as const) }, true],
  ['the server itself', { ...onTank, vmid: 110 }, false],
  ['a template', { ...onTank, template: true }, false],
  ['an HA guest', { ...onTank, ha: { requested: 'started', crmState: 'started' } }, false],
  ['a guest without onboot', guest(101, { configFacts: { volumes: [volume('scsi0', 'tank')], onBoot: false } }), false],
  ['a guest whose configuration cannot be read', guest(101, { config: unknownValue('damaged') }), false],
  ['a guest on another storage', guest(101), false],
] as const)
  test(`${title} ${expected ? 'is' : 'is not'} among the consumers that a node starts when it boots`, () =>
    assert.deepEqual(
      listAutostartGuestsUsingMachineStorage(fileServer, { storageServers: { tank: 'nas' }, guests: knownValue([consumer]) }),
      expected ? [consumer] : [],
    ));

test('no consumer is known to start at boot if the guests cannot be listed', () =>
  assert.deepEqual(
    listAutostartGuestsUsingMachineStorage(fileServer, { storageServers: { tank: 'nas' }, guests: unknownValue('no quorum') }),
    [],
  ));
