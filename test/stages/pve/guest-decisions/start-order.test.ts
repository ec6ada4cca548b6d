import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NetworkShare } from '../../../../src/model/storage/mounts.ts';
import type { GuestFacts } from '../../../../src/model/guests/guest.ts';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import type { GuestOperation } from '../../../../src/model/run/event.ts';
import { config, guest, clusterState, storage, volume } from '../../../builders/cluster.ts';
import {
  isGuestNextInStartOrder,
  isGuestReadyToEvacuate,
  isHeldByShareServer,
  isHeldByStartDelay,
  needsUnavailableShare,
  needsUnavailableSharedStorage,
  omitShutdownsBehindRefusal,
  sortGuestsByMemoryDescending,
} from '../../../../src/stages/pve/guest-decisions/start-order.ts';
import { failed, justUnder, operated } from './rounds.ts';
import { buildSituation, type PastEvent } from './situations.ts';

const stopped = config({ guests: { policy: { 'tag:stop': 'shutdown', 'tag:dies': 'leave' } } });
const mover = guest(101);
const first = guest(102, { tags: ['stop'], configFacts: { startOrder: 1 } });
const second = guest(103, { tags: ['stop'], configFacts: { startOrder: 2 } });
const last = guest(104, { tags: ['stop'] });
const unread = guest(105, { tags: ['stop'], config: unknownValue('damaged') });
const leaving = guest(106, { tags: ['dies'] });

const going: readonly (readonly [title: string, left: readonly GuestFacts[], now: readonly number[]])[] = [
  ['migrates guests before it shuts any down', [mover, first, last], [101]],
  ['shuts down guests without a start order first', [first, second, last], [104]],
  ['shuts down guests in reverse start order', [first, second], [103]],
  ['treats a guest with an unreadable configuration as having no start order', [first, unread, last], [105, 104]],
  ['does not wait for a guest that stops with its node', [leaving, first], [106, 102]],
  ['migrates guests side by side', [mover, guest(107)], [101, 107]],
  ['shuts down no guest while another has yet to migrate', [last, mover], [101]],
];
for (const [title, left, now] of going)
  test(title, () =>
    assert.deepEqual(
      left.filter((one) => isGuestReadyToEvacuate(one, left, clusterState(), stopped)).map(({ vmid }) => vmid),
      now,
    ),
  );

test('starts guests in their start order, and those without one last', () => {
  const all = [last, second, first];
  assert.deepEqual(
    all.filter((one) => isGuestNextInStartOrder(one, all, clusterState())).map(({ vmid }) => vmid),
    [102],
  );
  assert.ok(isGuestNextInStartOrder(second, [last, second], clusterState()));
  assert.ok(!isGuestNextInStartOrder(last, [last, second], clusterState()));
});

test('starts a server before its consumers and stops it after them, whatever their start order', () => {
  const cluster = { ...clusterState(), storageServers: { nfs: 'nas' } };
  const server = guest(100, { name: 'nas', tags: ['stop'], configFacts: { startOrder: 9, volumes: [volume('scsi0', 'local-lvm')] } });
  const all = [first, server];
  assert.deepEqual(
    all.map((one) => isGuestNextInStartOrder(one, all, cluster)),
    [false, true],
  );
  assert.deepEqual(
    all.map((one) => isGuestReadyToEvacuate(one, all, cluster, stopped)),
    [true, false],
  );
});

test('moves the largest guests first, and treats an unknown size as the largest', () => {
  const sized = (vmid: number, bytes: number): GuestFacts => guest(vmid, { memoryBytes: knownValue(bytes) });
  const guests = [sized(102, 1), sized(101, 1), sized(104, 2), sized(103, 1), guest(105, { memoryBytes: unknownValue('damaged') })];
  assert.deepEqual(
    sortGuestsByMemoryDescending(guests).map(({ vmid }) => vmid),
    [105, 104, 101, 102, 103],
  );
});

const missing = { available: false };
const waits: readonly (readonly [title: string, storages: Parameters<typeof clusterState>[0] & {}, expected: boolean])[] = [
  [
    'waits for a shared storage that no node reaches',
    { storages: [storage('pve1', 'local'), storage('pve1', 'nfs', missing), storage('pve2', 'nfs', missing)] },
    true,
  ],
  [
    'does not wait for a shared storage that one node reaches',
    { storages: [storage('pve1', 'nfs', missing), storage('pve2', 'nfs')] },
    false,
  ],
  ['does not wait for a local storage', { storages: [storage('pve1', 'local', missing)] }, false],
  ['does not wait if the storages are unknown', { storages: unknownValue('no answer') }, false],
];
for (const [title, storages, expected] of waits)
  test(title, () => {
    const twoDisks = guest(101, { configFacts: { volumes: [volume('scsi0', 'local'), volume('scsi1', 'nfs')] } });
    assert.equal(needsUnavailableSharedStorage(twoDisks, clusterState(storages)), expected);
  });

const player = guest(200, {
  kind: 'lxc',
  configFacts: { volumes: [{ key: 'mp0', volume: '/mnt', use: 'bind-mount', declaredShared: false }] },
});
const share = (name: string, state: NetworkShare['state']): NetworkShare => ({
  mountPoint: `/mnt/${name}`,
  source: `192.0.2.5:/export/${name}`,
  server: '192.0.2.5',
  state,
});

// Only the share at /mnt/music answers.
const shareWaits: readonly (readonly [title: string, shares: readonly NetworkShare[], expected: boolean])[] = [
  ['waits for a mounted share that does not answer', [share('films', 'mounted')], true],
  ['waits for an automount that does not answer', [share('films', 'on-demand')], true],
  ['waits for one share although another answers', [share('music', 'mounted'), share('films', 'mounted')], true],
  ['does not wait for a share that answers', [share('music', 'mounted')], false],
  ['does not wait for a line of fstab that is not in effect', [share('music', 'mounted'), share('films', 'unmounted')], false],
  ['does not wait for a local bind mount', [], false],
];
for (const [title, shares, expected] of shareWaits)
  test(title, () => {
    const cluster = { ...clusterState(), pathMounts: [{ node: 'pve1', path: '/mnt', shares: knownValue(shares) }] };
    const situation = buildSituation({ facts: { areSharesUsable: (_guest, paths) => paths.every((path) => path === '/mnt/music') } });
    assert.equal(needsUnavailableShare(player, cluster, situation), expected);
  });

test('does not query the node for a guest without shares', () =>
  assert.equal(needsUnavailableShare(mover, clusterState(), buildSituation()), false));

const alsoLast = guest(107, { tags: ['stop'] });

const refusals: readonly (readonly [
  title: string,
  left: readonly GuestFacts[],
  failures: readonly GuestOperation[],
  queued: readonly number[],
])[] = [
  ['asks no further guest to shut down after one has refused', [last, alsoLast, leaving], ['halt', 'shutdown'], [104, 106]],
  ['asks all guests if one has only failed to migrate', [last, alsoLast], ['live-migration'], [104, 107]],
  ['asks all guests while the one that has refused waits for them', [last, alsoLast, mover], ['shutdown'], [104, 107, 101]],
];
for (const [title, left, failures, queued] of refusals)
  test(title, () => {
    const attempts = { 104: { failures: failures.map((how) => ({ how, to: 'pve1', why: 'it timed out' })) } };
    const situation = { ...buildSituation({ attempts }), config: stopped };
    assert.deepEqual(
      omitShutdownsBehindRefusal(left, left, clusterState(), situation).map(({ vmid }) => vmid),
      queued,
    );
  });

const slow = (vmid: number, overrides: Parameters<typeof guest>[1] = {}) =>
  guest(vmid, { ...overrides, configFacts: { startDelayS: 120, ...overrides.configFacts } });
const startedAgo = (minutes: number, vmid = 101) => operated(minutes, 'start', 'pve1', 'arrived', vmid);
const waiting = slow(105, { configFacts: { startOrder: 5 } });

/** Guest 105 is waiting to start. */
const delays: readonly (readonly [what: string, other: GuestFacts, journal: readonly PastEvent[] | 'is waiting', isHeld: boolean])[] = [
  [
    'started within its delay',
    slow(101),
    [...operated(60, 'shutdown', 'pve1'), ...operated(9, 'start', 'pve1', failed), ...startedAgo(justUnder(2))],
    true,
  ],
  ['started before its delay', slow(101), startedAgo(2), false],
  ['started without a delay', guest(101), startedAgo(0), false],
  ['started on another node', slow(101, { node: 'pve2' }), startedAgo(1), false],
  ['failed to start', slow(101), operated(1, 'start', 'pve1', failed), false],
  ['has migrated to the node', slow(101), operated(1, 'live-migration', 'pve2>pve1'), false],
  ['the run has not touched', slow(101), [], false],
  ['is waiting with a lower VMID', slow(101, { configFacts: { startOrder: 5 } }), 'is waiting', true],
  ['is waiting with a lower VMID and no delay', guest(101, { configFacts: { startOrder: 5 } }), 'is waiting', false],
  ['is waiting with a lower VMID and a later start order', slow(101, { configFacts: { startOrder: 6 } }), 'is waiting', false],
  ['is waiting with a higher VMID', slow(109, { configFacts: { startOrder: 5 } }), 'is waiting', false],
];
for (const [what, other, journal, isHeld] of delays)
  test(`a start is ${isHeld ? '' : 'not '}held back by a guest that ${what}`, () => {
    const guests = [other, waiting];
    const situation = buildSituation({ cluster: clusterState({ guests }), journal: journal === 'is waiting' ? [] : journal });
    assert.equal(isHeldByStartDelay(waiting, journal === 'is waiting' ? guests : [waiting], situation), isHeld);
  });

test('a guest that is started again does not wait for its own delay', () => {
  const situation = buildSituation({ cluster: clusterState({ guests: [waiting] }), journal: startedAgo(1, 105) });
  assert.equal(isHeldByStartDelay(waiting, [], situation), false);
});

test('starts the server of a share first, unless the owner has set another order', () => {
  const listNext = (guests: readonly GuestFacts[], ...servers: readonly number[]): readonly number[] =>
    guests
      .filter((one) =>
        isGuestNextInStartOrder(
          one,
          guests,
          clusterState(),
          servers.map((vmid) => ({ vmid })),
        ),
      )
      .map(({ vmid }) => vmid);
  assert.deepEqual(listNext([mover, last], 104, 999), [104]);
  assert.deepEqual(listNext([first, last], 104), [102]);
  assert.deepEqual(listNext([mover, last], 101, 104), [101, 104]);
});

test('holds a client back for five minutes while the server of its share is starting', () => {
  const endpoint = { host: '192.0.2.5', port: 445 };
  const isHeld = (
    uptimeS: number | undefined,
    { answers = false, node = last.node, isFirewalled = false } = {},
    starting = [mover],
  ): boolean => {
    const shareServers = [
      { vmid: 999, endpoint },
      { vmid: 104, ...(isFirewalled ? {} : { endpoint }) },
    ];
    const situation = buildSituation({
      journal: [
        [10, { type: 'guests.probed', turn: node, guests: [{ vmid: 101, kind: 'qemu', title: 'vm 101', probes: [], shareServers }] }],
      ],
      cluster: { ...clusterState(), guests: knownValue([mover, last]) },
      facts: { uptimeS: () => uptimeS, isPortAnswering: () => answers },
    });
    return isHeldByShareServer(mover, node, starting, situation);
  };
  assert.deepEqual([isHeld(299), isHeld(300), isHeld(undefined)], [true, false, false]);
  assert.deepEqual([isHeld(1, { answers: true }), isHeld(1, { node: 'pve3' }), isHeld(1, { isFirewalled: true })], [false, false, false]);
  assert.deepEqual([isHeld(undefined, {}, [last]), isHeld(undefined, {}, [mover, last])], [true, false]);
  assert.equal(isHeldByShareServer(mover, mover.node, [last], buildSituation()), false);
});
