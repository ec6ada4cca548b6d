import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gib } from '../../../../src/model/text/format.ts';
import { withPeakMemoryUsage, type GuestFacts } from '../../../../src/model/guests/guest.ts';
import {
  chooseMigrationTarget,
  getMemoryCapacity,
  placeGuests,
  listMigrationTargets,
  type MigrationTargetOptions,
} from '../../../../src/stages/pve/placement/eligible-targets.ts';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import type { ClusterState } from '../../../../src/model/cluster/cluster-state.ts';
import { config, guest, node, clusterState, storage } from '../../../builders/cluster.ts';

const noReserve = config({ limits: { memory_reserve_percent: 0 } });

/** Builds nodes with the given memory, all of which is available to guests. */
function buildCluster(memoryGib: Readonly<Record<string, number>>, guests: readonly GuestFacts[]): ClusterState {
  const nodes = Object.entries(memoryGib).map(([name, size]) =>
    node(name, { facts: { memory: knownValue({ totalBytes: size * gib, availableBytes: size * gib }) } }),
  );
  return clusterState({ nodes, guests });
}

const vm = (vmid: number, on: string, size: number, differs: Parameters<typeof guest>[1] = {}) =>
  guest(vmid, { node: on, memoryBytes: knownValue(size * gib), ...differs });

const ballooning = (leastGib: number, usedGib: number) => ({ usedBytes: usedGib * gib, configFacts: { balloonBytes: leastGib * gib } });

const capacityCases: readonly [obligation: string, snapshot: ClusterState, expectedGib: number][] = [
  ['guests that run take what they may take at most', buildCluster({ pve1: 64 }, [vm(101, 'pve1', 16), vm(102, 'pve1', 8)]), 40],
  [
    'stopped guests and templates take nothing',
    buildCluster({ pve1: 64 }, [vm(101, 'pve1', 16, { status: knownValue({ kind: 'stopped' }) }), vm(102, 'pve1', 8, { template: true })]),
    64,
  ],
  [
    'what the kernel calls available is the limit where it is less',
    clusterState({
      nodes: [node('pve1', { facts: { memory: knownValue({ totalBytes: 64 * gib, availableBytes: 5 * gib }) } })],
      guests: [],
    }),
    5,
  ],
  [
    'a container takes what it uses and a quarter more',
    buildCluster({ pve1: 64 }, [vm(201, 'pve1', 80, { kind: 'lxc', usedBytes: 4 * gib })]),
    59,
  ],
  ['but never more than its limit', buildCluster({ pve1: 64 }, [vm(201, 'pve1', 8, { kind: 'lxc', usedBytes: 8 * gib })]), 56],
  ['a VM that gives memory back does not take it', buildCluster({ pve1: 64 }, [vm(101, 'pve1', 80, ballooning(2, 8))]), 54],
  ['nor does it give back more than it may', buildCluster({ pve1: 64 }, [vm(101, 'pve1', 80, ballooning(16, 8))]), 48],
  ['a VM without a balloon gives nothing back', buildCluster({ pve1: 64 }, [vm(101, 'pve1', 32, ballooning(0, 8))]), 32],
  ['a node that promised more than it has is short of memory', buildCluster({ pve1: 16 }, [vm(101, 'pve1', 24)]), -8],
];
for (const [obligation, where, expectedGib] of capacityCases)
  test(obligation, () => assert.deepEqual(getMemoryCapacity('pve1', where, noReserve), knownValue(expectedGib * gib)));

test('counts a freshly restarted container by its earlier memory use', () => {
  const ct = (on: string, usedGib: number) => vm(201, on, 80, { kind: 'lxc', usedBytes: usedGib * gib });
  const fresh = vm(202, 'pve1', 80, { kind: 'lxc', usedBytes: 4 * gib });
  assert.deepEqual(
    withPeakMemoryUsage([ct('pve1', 1), fresh], knownValue([ct('pve2', 16)])).map(({ usedBytes }) => usedBytes),
    [16 * gib, 4 * gib],
  );
  assert.deepEqual(withPeakMemoryUsage([ct('pve1', 1)], unknownValue('pvesh failed')), [ct('pve1', 1)]);
});

test('computes the reserve from the total memory of the node', () =>
  assert.deepEqual(
    getMemoryCapacity('pve1', buildCluster({ pve1: 64 }, []), config({ limits: { memory_reserve_percent: 25 } })),
    knownValue(48 * gib),
  ));

const unknownCapacityCases: readonly [obligation: string, snapshot: ClusterState][] = [
  [
    'a silent node has unknown room',
    clusterState({ nodes: [node('pve1', { host: { answered: false, code: 'no-answer', why: 'silence' } })] }),
  ],
  ['a node of unknown memory has unknown room', clusterState({ nodes: [node('pve1', { facts: { memory: unknownValue('unreadable') } })] })],
  [
    'a running guest of unknown memory makes the room unknown, never larger',
    buildCluster({ pve1: 64 }, [vm(101, 'pve1', 1, { memoryBytes: unknownValue('just booted') })]),
  ],
  ['unknown guests make the room unknown', clusterState({ guests: unknownValue('pvesh failed') })],
];
for (const [obligation, where] of unknownCapacityCases)
  test(obligation, () => assert.equal(getMemoryCapacity('pve1', where, noReserve).known, false));

const choices: readonly [obligation: string, snapshot: ClusterState, options: MigrationTargetOptions, node: string][] = [
  ['the node with most room is chosen', buildCluster({ pve1: 64, pve2: 32, pve3: 64 }, [vm(101, 'pve1', 8)]), {}, 'pve3'],
  ['of equal nodes the first by name is chosen', buildCluster({ pve1: 64, pve2: 64, pve3: 64 }, [vm(101, 'pve1', 8)]), {}, 'pve2'],
  ['an excluded node is not chosen', buildCluster({ pve1: 64, pve2: 64, pve3: 32 }, [vm(101, 'pve1', 8)]), { exclude: ['pve2'] }, 'pve3'],
  [
    'memory promised to guests on their way counts',
    buildCluster({ pve1: 64, pve2: 64, pve3: 48 }, [vm(101, 'pve1', 8)]),
    { reservedBytes: { pve2: 60 * gib } },
    'pve3',
  ],
  [
    'a small guest leaves the large hole to the large guest that comes after it',
    buildCluster({ pve1: 64, pve2: 32, pve3: 8 }, [vm(101, 'pve1', 8), vm(102, 'pve1', 28)]),
    { alsoLeaving: [vm(102, 'pve1', 28)] },
    'pve3',
  ],
  [
    'when not all can be placed, one guest still goes where there is room',
    buildCluster({ pve1: 64, pve2: 16, pve3: 8 }, [vm(101, 'pve1', 8), vm(102, 'pve1', 40)]),
    { alsoLeaving: [vm(102, 'pve1', 40)] },
    'pve2',
  ],
];
for (const [obligation, where, options, expected] of choices)
  test(obligation, () => assert.deepEqual(chooseMigrationTarget(vm(101, 'pve1', 8), where, noReserve, options), { node: expected }));

test('lists every node and every reason in a refusal', () => {
  const where = clusterState({
    nodes: [
      node('pve1'),
      node('pve2', { facts: { memory: knownValue({ totalBytes: 8 * gib, availableBytes: 6 * gib }) } }),
      node('pve3', { online: false }),
    ],
    guests: [vm(101, 'pve1', 8)],
  });
  assert.deepEqual(chooseMigrationTarget(vm(101, 'pve1', 8), where, noReserve), {
    refused: ['pve2: needs 2 GiB more memory (8 GiB required, 6 GiB available)', 'pve3: it is offline'],
  });
});

test('finds no target on a standalone node', () =>
  assert.deepEqual(chooseMigrationTarget(vm(101, 'pve1', 8), buildCluster({ pve1: 64 }, []), noReserve), {
    refused: ['there is no other node'],
  }));

test('does not choose a node whose free memory is unknown', () => {
  const where = clusterState({ nodes: [node('pve1'), node('pve2', { facts: { memory: unknownValue('unreadable') } })], guests: [] });
  assert.deepEqual(chooseMigrationTarget(vm(101, 'pve1', 8), where, noReserve), {
    refused: ['pve2: its free memory is unknown (unreadable)'],
  });
});

test('lists feasible targets first', () => {
  const where = buildCluster({ pve1: 64, pve2: 4, pve3: 16, pve4: 32 }, [vm(101, 'pve1', 8)]);
  assert.deepEqual(
    listMigrationTargets(vm(101, 'pve1', 8), where, noReserve).map((place) => [place.node, place.obstacles.length]),
    [
      ['pve4', 0],
      ['pve3', 0],
      ['pve2', 1],
    ],
  );
});

test('finds the only placement that fits', () => {
  // A greedy placement would separate 6 and 6 and leave no node for 4 and 4.
  const guests = [6, 6, 4, 4, 4].map((size, index) => vm(101 + index, 'pve1', size));
  const where = buildCluster({ pve1: 64, pve2: 12, pve3: 12 }, guests);
  assert.deepEqual(placeGuests(guests, where, noReserve).lackingMemory, []);
});

test('reports the shortfall on each node after the other guests are placed', () => {
  const guests = [vm(101, 'pve1', 16), vm(102, 'pve1', 12)];
  const where = buildCluster({ pve1: 64, pve2: 18, pve3: 8 }, guests);
  const { lackingMemory, requiredBytes } = placeGuests(guests, where, noReserve);
  assert.equal(requiredBytes, 28 * gib);
  assert.deepEqual(
    lackingMemory.map(({ guest: { vmid }, missing }) => [vmid, missing]),
    [
      [
        102,
        [
          { node: 'pve2', bytes: 10 * gib },
          { node: 'pve3', bytes: 4 * gib },
        ],
      ],
    ],
  );
});

test('leaves a guest with no allowed node unplaced, and reserves no memory for it', () => {
  const pinned = vm(101, 'pve1', 60, { configFacts: { pinnedBy: ['hostpci0'] } });
  const where = buildCluster({ pve1: 64, pve2: 16 }, [pinned, vm(102, 'pve1', 8)]);
  const { unplaceable, placed, lackingMemory } = placeGuests([pinned, vm(102, 'pve1', 8)], where, noReserve);
  assert.deepEqual(
    unplaceable.map(({ guest: { vmid }, refused }) => [vmid, refused]),
    [[101, ['pve2: it uses passed-through host devices (hostpci0)']]],
  );
  assert.deepEqual(placed, [{ vmid: 102, node: 'pve2' }]);
  assert.deepEqual(lackingMemory, []);
});

/** This small seeded generator (mulberry32) lets a failing case be repeated from its seed. */
function createRandom(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return Math.floor((((mixed ^ (mixed >>> 14)) >>> 0) / 4_294_967_296) * below);
  };
}

interface Case {
  readonly site: ClusterState;
  readonly leaving: readonly GuestFacts[];
}

function randomCase(seed: number): Case {
  const roll = createRandom(seed);
  const names = Array.from({ length: 2 + roll(4) }, (_, index) => `pve${index + 1}`);
  const nodes = names.map((name) => {
    const total = (8 + roll(25)) * gib;
    return node(name, {
      online: roll(12) > 0,
      facts: { memory: knownValue({ totalBytes: total, availableBytes: total - roll(6) * gib }) },
    });
  });
  const guests = Array.from({ length: 1 + roll(8) }, (_, index) =>
    vm(
      100 + index,
      names[roll(3) === 0 ? roll(names.length) : 0] ?? 'pve1',
      1 + roll(12),
      roll(10) === 0 ? { configFacts: { pinnedBy: ['usb0'] } } : {},
    ),
  );
  const storages = names.flatMap((name) => (roll(8) === 0 ? [] : [storage(name, 'nfs')]));
  return { site: clusterState({ nodes, guests, storages }), leaving: guests.filter((each) => each.node === 'pve1') };
}

test('no placement gives a node more memory than it has room for, and none ignores an obstacle (500 seeds)', () => {
  for (let seed = 1; seed <= 500; seed++) {
    const { site: where, leaving } = randomCase(seed);
    const { placed, unplaceable, lackingMemory } = placeGuests(leaving, where, noReserve);
    assert.equal(
      placed.length + unplaceable.length + lackingMemory.length,
      leaving.length,
      `seed ${seed}: every guest is accounted for once`,
    );
    const taken = new Map<string, number>();
    for (const { vmid, node: target } of placed) {
      const who = leaving.find((each) => each.vmid === vmid);
      assert.ok(who?.memoryBytes.known);
      assert.deepEqual(
        listMigrationTargets(who, where, noReserve).find((place) => place.node === target)?.obstacles,
        [],
        `seed ${seed}: vm ${vmid} on ${target}`,
      );
      taken.set(target, (taken.get(target) ?? 0) + who.memoryBytes.value);
    }
    for (const [target, bytes] of taken) {
      const room = getMemoryCapacity(target, where, noReserve);
      assert.ok(room.known && bytes <= room.value, `seed ${seed}: ${target} is given ${bytes}`);
    }
  }
});

test('places every guest whenever brute force can (300 seeds)', () => {
  for (let seed = 1; seed <= 300; seed++) {
    const { site: where, leaving } = randomCase(seed);
    const { lackingMemory, unplaceable } = placeGuests(leaving, where, noReserve);
    const movable = leaving.filter((each) => !unplaceable.some((entry) => entry.guest.vmid === each.vmid));
    assert.equal(lackingMemory.length === 0, canPlaceAll(movable, where), `seed ${seed}`);
  }
});

/** Tries every possible assignment. */
function canPlaceAll(guests: readonly GuestFacts[], where: ClusterState): boolean {
  const room = new Map(where.nodes.map(({ name }) => [name, getMemoryCapacity(name, where, noReserve)]));
  const left = new Map([...room].map(([name, reading]) => [name, reading.known ? reading.value : -1]));
  const allowedTargets = guests.map((each) =>
    listMigrationTargets({ ...each, memoryBytes: knownValue(0) }, where, noReserve).filter((place) =>
      place.obstacles.every((text) => /^needs .* more memory/.test(text)),
    ),
  );
  const next = (index: number): boolean => {
    const who = guests[index];
    if (who === undefined) return true;
    const bytes = who.memoryBytes.known ? who.memoryBytes.value : 0;
    return (allowedTargets[index] ?? []).some(({ node: name }) => {
      const before = left.get(name) ?? -1;
      if (before < bytes) return false;
      left.set(name, before - bytes);
      const found = next(index + 1);
      left.set(name, before);
      return found;
    });
  };
  return next(0);
}

test('places 10,000 guests on 64 nodes with a bounded search', () => {
  const names = Array.from({ length: 64 }, (_, index) => `pve${index + 1}`);
  const nodes = names.map((name) => node(name, { facts: { memory: knownValue({ totalBytes: 2048 * gib, availableBytes: 2048 * gib }) } }));
  const guests = Array.from({ length: 10_000 }, (_, index) => vm(100 + index, names[index % 64] ?? 'pve1', 2 + (index % 15)));
  const where = clusterState({ nodes, guests });
  const leaving = guests.filter((each) => each.node === 'pve1');
  assert.equal(placeGuests(leaving, where, noReserve).placed.length, leaving.length);
});
