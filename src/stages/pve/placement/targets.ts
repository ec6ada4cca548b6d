/** Where guests can go: one guest now, and all guests of a node at once. Load changes, so a drain asks again for each guest. */
import { compareNames, compareNamesNaturally } from '../../../model/text/compare-names.ts';
import { formatBytes } from '../../../model/text/format.ts';
import { formatGuestTitle, getRequiredMemoryBytes, needsEvacuation, type GuestFacts } from '../../../model/guests/guest.ts';
import {
  findMigrationObstacles,
  findCompatibilityObstacles,
  findReasonsGuestCannotMove,
  findTargetNodeObstacles,
  type MigrationCheckOptions,
} from '../../../model/guests/migration-obstacles.ts';
import { packIntoBins, type PackingBin, type PackingItem } from '../../../model/guests/bin-packing.ts';
import { knownValue, unknownValue, valueOrDefault, type QueryResult } from '../../../model/query-result.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import {
  findGuestsWithoutDiskSpace,
  findDiskCapacityObstacles,
  type DiskCopyCandidate,
  type DiskMigrationLimits,
} from '../../../model/guests/disks.ts';
import { chooseEvacuationMethod, type GuestPolicyConfig } from '../../../model/guests/evacuation-method.ts';

export { hasLocalDisks } from '../../../model/guests/disks.ts';
export { findMigrationObstacles } from '../../../model/guests/migration-obstacles.ts';

export interface PlacementConfig extends GuestPolicyConfig {
  readonly limits: { readonly memory_reserve_percent: number } & DiskMigrationLimits;
}

export interface PlacementOptions extends MigrationCheckOptions {
  /** Nodes that must not be used. */
  readonly exclude?: readonly string[];
  /** Memory of guests on their way to a node, in bytes by node. */
  readonly reservedBytes?: Readonly<Record<string, number>>;
  /** Guests that will need a place soon: a node that leaves room for them is preferred. */
  readonly alsoLeaving?: readonly GuestFacts[];
  /** What speaks against a node for this guest besides what the snapshot shows. */
  readonly against?: Readonly<Record<string, readonly string[]>>;
  /** The node of the plan: taken where nothing speaks against it now. */
  readonly planned?: string;
}

export interface MigrationTarget {
  readonly node: string;
  /** Every reason against it, also memory. */
  readonly obstacles: readonly string[];
  readonly capacityBytes: QueryResult<number>;
}

/** By the guest's policy; without policies, as the HA manager would move it. */
export function getMigrationOptions(
  guest: GuestFacts,
  snapshot: ClusterState,
  config: PlacementConfig,
  options: MigrationCheckOptions = {},
): MigrationCheckOptions {
  if (config.guests === undefined || options.way !== undefined) return { disks: config.limits, ...options };
  return { disks: config.limits, ...options, way: chooseEvacuationMethod(guest, snapshot, config) };
}

/** All other nodes and what is against them, most room first among those with nothing against. */
export function listMigrationTargets(
  guest: GuestFacts,
  snapshot: ClusterState,
  config: PlacementConfig,
  options: PlacementOptions = {},
): readonly MigrationTarget[] {
  const how = getMigrationOptions(guest, snapshot, config, options);
  return snapshot.nodes
    .map(({ name }) => name)
    .filter((name) => name !== guest.node && options.exclude?.includes(name) !== true)
    .map((node): MigrationTarget => {
      const roomBytes = getUnreservedCapacity(node, snapshot, config, options);
      const said = options.against?.[node] ?? [];
      return {
        node,
        capacityBytes: roomBytes,
        obstacles: [...findMigrationObstacles(guest, node, snapshot, how), ...said, ...listMemoryObstacles(guest, roomBytes)],
      };
    })
    .sort(
      (a, b) =>
        Math.min(1, a.obstacles.length) - Math.min(1, b.obstacles.length) ||
        getCapacitySortKey(b) - getCapacitySortKey(a) ||
        compareNames(a.node, b.node),
    );
}

export type MigrationTargetChoice = { readonly node: string } | { readonly refused: readonly string[] };

/** @returns the node to send this guest to now, or for each node why not: `pve2: storage nfs is not available there` */
export function chooseMigrationTarget(
  guest: GuestFacts,
  snapshot: ClusterState,
  config: PlacementConfig,
  options: PlacementOptions = {},
): MigrationTargetChoice {
  const places = listMigrationTargets(guest, snapshot, config, options);
  const first = places[0];
  if (first === undefined) return { refused: ['there is no other node'] };
  if (first.obstacles.length > 0) {
    const named = [...places].sort((a, b) => compareNamesNaturally(a.node, b.node));
    return { refused: named.map((place) => `${place.node}: ${place.obstacles.join('; ')}`) };
  }
  if (places.some((place) => place.node === options.planned && place.obstacles.length === 0))
    return { node: options.planned ?? first.node };
  const together = placeGuests([guest, ...(options.alsoLeaving ?? [])], snapshot, config, options);
  const chosen = together.placed.find((entry) => entry.vmid === guest.vmid)?.node;
  return { node: places.find((place) => place.node === chosen && place.obstacles.length === 0)?.node ?? first.node };
}

export interface UnplaceableGuest {
  readonly guest: GuestFacts;
  readonly refused: readonly string[];
  /** A storage has no room for its disks. */
  readonly lacksDiskSpace?: true;
}

export interface GuestPlacement {
  readonly placed: readonly { readonly vmid: number; readonly node: string }[];
  /** Guests that no node can take for other reasons than memory. */
  readonly unplaceable: readonly UnplaceableGuest[];
  /** Guests that lack memory, and how much where. */
  readonly lackingMemory: readonly {
    readonly guest: GuestFacts;
    readonly bytes: number;
    readonly missing: readonly { readonly node: string; readonly bytes: number }[];
  }[];
  /** What all of them need together as far as known, and the room there is, in bytes. */
  readonly requiredBytes: number;
  readonly capacities: readonly { readonly node: string; readonly capacityBytes: QueryResult<number> }[];
}

/** Places all these guests together, biggest first. */
export function placeGuests(
  guests: readonly GuestFacts[],
  snapshot: ClusterState,
  config: PlacementConfig,
  options: PlacementOptions = {},
): GuestPlacement {
  const nodes = snapshot.nodes.map((node) => node.name).filter((name) => options.exclude?.includes(name) !== true);
  const rooms = nodes.map((node) => ({ node, capacityBytes: getUnreservedCapacity(node, snapshot, config, options) }));
  const bins = rooms.flatMap(({ node, capacityBytes: roomBytes }): PackingBin[] =>
    roomBytes.known ? [{ name: node, roomBytes: roomBytes.value }] : [],
  );
  const homeless: UnplaceableGuest[] = [];
  const fitting: PackingItem[] = [];
  const copied: DiskCopyCandidate[] = [];
  // With thousands of guests and dozens of nodes, what concerns only the node is asked once.
  const unfit = new Map(rooms.map(({ node, capacityBytes: roomBytes }) => [node, listNodeObstacles(node, roomBytes, snapshot)]));
  const targets = snapshot.nodes.filter((node) => unfit.has(node.name));
  for (const guest of guests) {
    const how = getMigrationOptions(guest, snapshot, config, options);
    const own = findReasonsGuestCannotMove(guest, snapshot, how);
    const against = targets
      .filter((target) => target.name !== guest.node)
      .map((target) => ({
        node: target.name,
        why: [...(unfit.get(target.name) ?? []), ...own, ...findCompatibilityObstacles(guest, target, snapshot, how)],
      }));
    const allowed = against.filter(({ why }) => why.length === 0).map(({ node }) => node);
    const bytes = getRequiredMemoryBytes(guest);
    if (bytes.known && allowed.length > 0) {
      fitting.push({ id: guest.vmid, bytes: bytes.value, allowed });
      if (how.way === undefined || how.way === 'disk-migration' || how.way === 'ha-manager') copied.push({ guest, targets: allowed });
    } else {
      const full = targets.some(({ name }) => name !== guest.node && findDiskCapacityObstacles(guest, name, snapshot, how).length > 0);
      homeless.push({ guest, refused: formatRefusals(guest, against), ...(full ? { lacksDiskSpace: true } : {}) });
    }
  }
  const crowded = findGuestsWithoutDiskSpace(copied, snapshot, options);
  for (const { guest } of copied) {
    const refused = crowded.get(guest.vmid);
    if (refused !== undefined) homeless.push({ guest, refused, lacksDiskSpace: true });
  }
  const parcels = fitting.filter(({ id }) => !crowded.has(id));
  const packing = packIntoBins(parcels, bins);
  const left = new Map(bins.map((bin) => [bin.name, bin.roomBytes]));
  for (const parcel of parcels) {
    const node = packing.placed.get(parcel.id);
    if (node !== undefined) left.set(node, (left.get(node) ?? 0) - parcel.bytes);
  }
  return {
    placed: parcels.flatMap(({ id }) => {
      const node = packing.placed.get(id);
      return node === undefined ? [] : [{ vmid: id, node }];
    }),
    unplaceable: homeless,
    lackingMemory: packing.unplaced.flatMap((parcel) => {
      const guest = guests.find((candidate) => candidate.vmid === parcel.id);
      return guest === undefined
        ? []
        : [{ guest, bytes: parcel.bytes, missing: parcel.allowed.map((node) => ({ node, bytes: parcel.bytes - (left.get(node) ?? 0) })) }];
    }),
    requiredBytes: guests.reduce((sum, guest) => sum + valueOrDefault(getRequiredMemoryBytes(guest), 0), 0),
    capacities: rooms.filter(({ node }) => guests.some((guest) => guest.node !== node)),
  };
}

/**
 * Memory a node can still give to guests, in bytes, less the reserve; negative when it has promised too much. The smaller of what its kernel calls
 * available now, and what is left when every guest on it takes what it needs.
 */
export function getMemoryCapacity(name: string, snapshot: ClusterState, config: PlacementConfig): QueryResult<number> {
  const host = snapshot.nodes.find((node) => node.name === name)?.host;
  if (host === undefined) return unknownValue(`there is no node ${name}`);
  if (!host.answered) return unknownValue(host.why);
  if (!host.facts.memory.known) return host.facts.memory;
  if (!snapshot.guests.known) return snapshot.guests;
  const promised = sumCommittedMemory(snapshot.guests.value).get(name) ?? knownValue(0);
  if (!promised.known) return promised;
  const { totalBytes, availableBytes } = host.facts.memory.value;
  const reserve = Math.ceil((totalBytes * config.limits.memory_reserve_percent) / 100);
  return knownValue(Math.min(availableBytes, totalBytes - promised.value) - reserve);
}

// Asked very often, so it is added up once for each snapshot.
const committedMemoryCache = new WeakMap<readonly GuestFacts[], ReadonlyMap<string, QueryResult<number>>>();

function sumCommittedMemory(guests: readonly GuestFacts[]): ReadonlyMap<string, QueryResult<number>> {
  const before = committedMemoryCache.get(guests);
  if (before !== undefined) return before;
  const promised = new Map<string, QueryResult<number>>();
  for (const guest of guests) {
    const sum = promised.get(guest.node) ?? knownValue(0);
    if (!needsEvacuation(guest) || !sum.known) continue;
    const bytes = getRequiredMemoryBytes(guest);
    if (bytes.known) promised.set(guest.node, knownValue(sum.value + bytes.value));
    else promised.set(guest.node, unknownValue(`the memory of ${formatGuestTitle(guest)} there is unknown (${bytes.why})`));
  }
  committedMemoryCache.set(guests, promised);
  return promised;
}

function getUnreservedCapacity(
  node: string,
  snapshot: ClusterState,
  config: PlacementConfig,
  options: PlacementOptions,
): QueryResult<number> {
  const room = getMemoryCapacity(node, snapshot, config);
  return room.known ? knownValue(room.value - (options.reservedBytes?.[node] ?? 0)) : room;
}

function getCapacitySortKey(place: MigrationTarget): number {
  return place.capacityBytes.known ? place.capacityBytes.value : -Infinity;
}

function listMemoryObstacles(guest: GuestFacts, room: QueryResult<number>): readonly string[] {
  if (!room.known) return [`its free memory is unknown (${room.why})`];
  const wanted = getRequiredMemoryBytes(guest);
  if (!wanted.known) return [`the guest's memory is unknown (${wanted.why})`];
  const missing = wanted.value - room.value;
  return missing > 0
    ? [
        `${formatBytes(missing)} of memory are missing (${formatBytes(wanted.value)} wanted, room for ${formatBytes(Math.max(0, room.value))})`,
      ]
    : [];
}

function listNodeObstacles(name: string, room: QueryResult<number>, snapshot: ClusterState): readonly string[] {
  const node = snapshot.nodes.find((candidate) => candidate.name === name);
  return [
    ...(node === undefined ? [] : findTargetNodeObstacles(node, snapshot)),
    ...(room.known ? [] : [`its free memory is unknown (${room.why})`]),
  ];
}

function formatRefusals(
  guest: GuestFacts,
  against: readonly { readonly node: string; readonly why: readonly string[] }[],
): readonly string[] {
  if (!guest.memoryBytes.known) return [`the guest's memory is unknown (${guest.memoryBytes.why})`];
  return against.length === 0 ? ['there is no other node'] : against.map(({ node, why }) => `${node}: ${why.join('; ')}`);
}
