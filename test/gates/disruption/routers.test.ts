import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  getStorageDependencyDepth,
  listGuestsUsingMachineStorage,
  listSharesProvidedByMachine,
  listStoragesProvidedByMachine,
  listStoragesServedByMachine,
  listUnreadStorageFacts,
  providesQuorumVote,
} from '../../../src/gates/disruption/dependencies.ts';
import { assessMachineDowntime } from '../../../src/gates/disruption/disruption.ts';
import {
  blameStoppedGuests,
  defaultVoteLossDelayMs,
  getVoteLossDelayMs,
  isClusterRouter,
  listNodeConnectionsThroughGuest,
  listNodesRoutedToQdevice,
  listNodesWithHiddenQdeviceRoute,
  mayVotesDependOnUnseenGuest,
} from '../../../src/gates/disruption/routers.ts';
import type { ClusterMembership } from '../../../src/model/cluster/cluster-state.ts';
import type { PathMount } from '../../../src/model/storage/mounts.ts';
import type { FirstHop, NetworkRoute } from '../../../src/model/network/routes.ts';
import type { GuestFacts } from '../../../src/model/guests/guest.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import type { TemporaryChange } from '../../../src/model/run/temporary-change.ts';
import { cluster, guest, node, quorum, volume } from '../../builders/cluster.ts';
import { withPlainText } from '../../support/plain-text.ts';

const direct: FirstHop = { kind: 'direct' };
const hidden: FirstHop = { kind: 'hidden' };
const unread: FirstHop = { kind: 'unread', why: 'ip failed' };
const through = (vmid: number): FirstHop => ({ kind: 'guest', gateway: '192.0.2.1', vmid });
const route = (purpose: NetworkRoute['purpose'], from: string, to: string, hop: FirstHop): NetworkRoute => ({
  purpose,
  from,
  to,
  address: to,
  hop,
});
const router = { name: 'gate', vmid: 101, addresses: [] };

test('finds the nodes that reach the quorum device through a guest, or through something unseen', () => {
  const routes = [
    route('qdevice', 'pve1', 'arbiter', through(101)),
    route('qdevice', 'pve2', 'arbiter', through(102)),
    route('qdevice', 'pve3', 'arbiter', direct),
    route('qdevice', 'pve4', 'arbiter', hidden),
    route('qdevice', 'pve5', 'arbiter', unread),
    route('storage', 'pve6', 'nas', through(101)),
    route('storage', 'pve7', 'nas', hidden),
    route('storage', 'pve7', 'nas', through(103)),
  ];
  assert.deepEqual(listNodesRoutedToQdevice(101, { routes }), ['pve1']);
  assert.deepEqual(listNodesRoutedToQdevice(undefined, { routes }), []);
  assert.deepEqual(listNodesRoutedToQdevice(101, {}), []);
  assert.deepEqual(listNodesWithHiddenQdeviceRoute({ routes }), ['pve4', 'pve5']);
  assert.deepEqual(
    [101, 102, 103, 104].map((vmid) => isClusterRouter(vmid, { routes })),
    [true, true, false, false],
  );
  assert.equal(providesQuorumVote(router, { membership: cluster(quorum([])), routes }), true);
  assert.equal(providesQuorumVote({ ...router, vmid: 103 }, { membership: cluster(quorum([])), routes }), false);
});

const link = route('corosync', 'pve1', 'pve2', through(101));
const broken = [{ from: 'pve1', to: 'pve2' }];
const connections: readonly (readonly [title: string, routes: readonly NetworkRoute[], expected: object])[] = [
  ['the only corosync link', [link], broken],
  ['both corosync links', [link, link], broken],
  ['one of two corosync links', [link, route('corosync', 'pve1', 'pve2', direct)], []],
  [
    'a link beside those of other nodes',
    [link, route('corosync', 'pve3', 'pve2', direct), route('corosync', 'pve1', 'pve3', direct)],
    broken,
  ],
  ['a link beside a direct SSH route', [link, route('ssh', 'pve1', 'pve2', direct)], broken],
  ["proxroll's SSH route", [route('ssh', 'pve1', 'pve2', through(101)), route('corosync', 'pve1', 'pve2', direct)], broken],
  ["another node's SSH route", [route('ssh', 'pve2', 'pve1', through(101))], []],
  ['the route to the quorum device', [route('qdevice', 'pve1', 'arbiter', through(101))], []],
  ['nothing', [route('corosync', 'pve1', 'pve2', through(102))], []],
];
for (const [title, routes, expected] of connections)
  test(`lists the connections that break without a guest that carries ${title}`, () =>
    assert.deepEqual(listNodeConnectionsThroughGuest(101, { routes, ownNode: 'pve1' }), expected));

const plain = cluster(quorum([]));
const withDevice = cluster({ ...quorum([]), qdevice: { kind: 'configured', votes: 1, trusted: true, evidence: '' } });
const tunnel = route('corosync', 'pve1', 'pve2', hidden);
const doubts: readonly (readonly [title: string, membership: ClusterMembership, routes: readonly NetworkRoute[], expected: boolean])[] = [
  ['a standalone node', { kind: 'lone' }, [], false],
  ['neighbouring nodes', plain, [route('corosync', 'pve1', 'pve2', direct), route('ssh', 'pve2', 'pve1', hidden)], false],
  ['a quorum device', withDevice, [], true],
  ['unknown votes', { kind: 'cluster', name: 'lab', quorum: unknownValue('no answer') }, [], true],
  [
    'a tunnel between nodes',
    plain,
    [
      tunnel,
      route('corosync', 'pve2', 'pve1', direct),
      route('corosync', 'pve1', 'pve4', direct),
      route('corosync', 'pve4', 'pve2', direct),
    ],
    true,
  ],
  ['a tunnel beside a direct link', plain, [tunnel, route('corosync', 'pve1', 'pve2', direct)], false],
  [
    'routes to and from an offline node',
    plain,
    [route('corosync', 'pve1', 'pve3', hidden), route('corosync', 'pve3', 'pve1', unread)],
    false,
  ],
];
for (const [title, membership, routes, expected] of doubts)
  test(`decides whether votes may depend on an unseen guest, given ${title}`, () => {
    const nodes = [node('pve1'), node('pve2'), node('pve3', { online: false }), node('pve4')];
    assert.equal(mayVotesDependOnUnseenGuest({ membership, routes, nodes }), expected);
  });

test("derives the delay from corosync's timeouts", () => {
  assert.equal(defaultVoteLossDelayMs, 25_000);
  assert.equal(getVoteLossDelayMs({ nodeCount: 2, deviceTimeoutMs: 30_000 }), 65_000);
  assert.equal(getVoteLossDelayMs({ nodeCount: 1, tokenMs: 20_000 }), 49_000);
  assert.equal(getVoteLossDelayMs({ nodeCount: 22 }), 40_200);
});

test('blames only the guests that the run has stopped', () => {
  const change = (kind: string, title: string) => ({ kind, title }) as TemporaryChange;
  assert.equal(blameStoppedGuests([change('guest-moved', 'vm 100')]), undefined);
  assert.deepEqual(blameStoppedGuests([change('guest-stopped', 'vm 101')]), {
    evidence: 'the vote is missing since the run shut down vm 101',
    advice: "if vm 101 carries the cluster's traffic as a router or tunnel, let it migrate or give the nodes a route without it",
  });
  assert.match(blameStoppedGuests([change('guest-stopped', 'vm 101'), change('ha-stopped', 'vm 102')])?.advice ?? '', /^if one of vm 101/);
});

test('refuses to stop a router between nodes, and waits with a router to a vote that is needed', () => {
  assert.deepEqual(assessMachineDowntime([knownValue({ kind: 'cluster-network', connections: [] })]), { kind: 'proceed' });
  assert.deepEqual(
    assessMachineDowntime([knownValue({ kind: 'cluster-network', connections: [...broken, { from: 'pve3', to: 'pve2' }] })]),
    {
      kind: 'refuse',
      why: "it routes the cluster's traffic from pve1 to pve2, from pve3 to pve2",
      fix: 'connect the nodes without this guest, or restart it by hand',
    },
  );
  assert.deepEqual(
    withPlainText(assessMachineDowntime([knownValue({ kind: 'quorum', remainingVotes: 1, requiredVotes: 2, isRouter: true })])),
    {
      kind: 'wait',
      why: 'it is the router to the quorum device, and the reachable nodes have 1 vote, 2 are needed',
      fix: 'bring the missing node back (pvecm status)',
    },
  );
});

const onRemote = (vmid: number, on: string): GuestFacts => guest(vmid, { node: on, configFacts: { volumes: [volume('scsi0', 'remote')] } });
const binding = (vmid: number, on: string, path = '/srv/films'): GuestFacts =>
  guest(vmid, { node: on, configFacts: { volumes: [{ key: 'mp0', volume: path, use: 'bind-mount', declaredShared: false }] } });
const films = { mountPoint: '/srv/films', source: 'nas:/films', server: 'nas', state: 'mounted' } as const;

test('counts the guests behind a router as its consumers, on the nodes that use it', () => {
  const guests = [onRemote(101, 'pve1'), onRemote(110, 'pve1'), onRemote(120, 'pve2'), guest(130, { node: 'pve1' })];
  const routes = [
    route('storage', 'pve1', 'filer', through(101)),
    route('storage', 'pve2', 'filer', direct),
    route('qdevice', 'pve1', 'other', through(101)),
  ];
  const topology = { storageServers: { remote: 'filer', near: 'other' }, routes, guests: knownValue(guests) };
  assert.deepEqual(listStoragesProvidedByMachine(router, topology), ['remote']);
  assert.deepEqual(listStoragesServedByMachine(router, topology), []);
  assert.deepEqual(
    listGuestsUsingMachineStorage(router, topology).map(({ vmid }) => vmid),
    [110],
  );
  assert.deepEqual(
    guests.map((one) => getStorageDependencyDepth(one, guests, topology)),
    [0, 1, 0, 0],
  );
});

test('counts a share behind a bind mount, a directory storage or a mapping as a storage, on the node that mounts it', () => {
  const shares = knownValue([films]);
  const pathMounts: readonly PathMount[] = [
    { node: 'pve1', path: '/srv/films', shares },
    { node: 'pve1', path: '/srv/films/vms', storage: 'remote', shares },
    { node: 'pve1', path: '/srv/films/new', mapping: 'new', shares },
    { node: 'pve2', path: '/srv/films', shares: knownValue([]) },
  ];
  const mapped = guest(150, { node: 'pve1', configFacts: { mapped: [{ key: 'virtiofs0', kind: 'dir', mapping: 'new' }] } });
  const guests = knownValue([
    binding(110, 'pve1'),
    binding(120, 'pve2'),
    binding(130, 'pve1', '/srv/other'),
    onRemote(140, 'pve1'),
    mapped,
  ]);
  const nas = { name: 'nas', addresses: [] };
  assert.deepEqual(listStoragesServedByMachine(nas, { pathMounts }), ['nas:/films']);
  assert.deepEqual(listSharesProvidedByMachine(nas, { pathMounts }), [{ ...films, node: 'pve1' }]);
  assert.deepEqual(listSharesProvidedByMachine(router, { pathMounts }), []);
  const routeFrom = (node: string) => ({ pathMounts, routes: [route('storage', node, 'nas', through(101))] });
  assert.deepEqual(listSharesProvidedByMachine(router, routeFrom('pve1')), [{ ...films, node: 'pve1' }]);
  assert.deepEqual(listSharesProvidedByMachine(router, routeFrom('pve2')), []);
  assert.deepEqual(
    listGuestsUsingMachineStorage(nas, { pathMounts, guests }).map(({ vmid }) => vmid),
    [110, 140, 150],
  );
});

test('reports the unread mounts and routes that running guests may depend on', () => {
  const names = ['pve1', 'pve2', 'pve3'];
  const facts = listUnreadStorageFacts({
    nodes: [node('pve1'), node('pve2'), node('pve3', { online: false })],
    guests: knownValue([
      binding(110, 'pve1'),
      binding(111, 'pve1'),
      { ...binding(120, 'pve2'), status: knownValue({ kind: 'stopped' }) },
      binding(130, 'pve3'),
    ]),
    pathMounts: names.map((name) => ({ node: name, path: '/srv/films', shares: unknownValue('findmnt failed') })),
    routes: [
      ...names.map((name) => route('storage', name, 'nas', unread)),
      route('storage', 'pve1', 'far', hidden),
      route('ssh', 'pve1', 'pve2', unread),
    ],
  });
  assert.deepEqual(facts, [
    { node: 'pve1', what: 'the mount behind /srv/films', why: 'findmnt failed' },
    { node: 'pve1', what: 'the route to storage server nas', why: 'ip failed' },
  ]);
});
