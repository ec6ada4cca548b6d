/** The cluster's storages: their definitions, their usage, and whether each node can reach them. */
import { listGuestAddresses } from '../guests/guest.ts';
import { resolveHost } from '../hosts/host-names.ts';
import type { SimNode } from '../hosts/node.ts';
import type { SimTimers } from '../runtime/timers.ts';
import { GiB } from '../world/spec.ts';
import type { StorageSpec, WorldSpec } from '../world/spec.ts';
import type { SimZfsSave } from '../guests/zfs-save.ts';

export interface SimStorage {
  readonly id: string;
  readonly type: string;
  /** The storage whose pool or folder it names, which is usually its own. */
  readonly pool: string;
  readonly shared: boolean;
  readonly content: string;
  readonly nodes: readonly string[] | undefined;
  readonly totalBytes: number;
  readonly usedBytes: number;
  readonly servedBy: number | undefined;
  /** The server's address. `configuredServer` is what storage.cfg says, which may be a name. */
  readonly server: string | undefined;
  readonly configuredServer: string | undefined;
  readonly pruneBackups: string | undefined;
  maxProtectedBackups: number | undefined;
  refusesDeletion: boolean;
}

/** The state of a storage on one node, or of a shared one. */
export interface SimPoolState {
  /** A thin pool's metadata is full and has become read-only, or a ZFS pool is suspended. */
  isUnhealthy: boolean;
  /** Only a thin pool has metadata. */
  metadataPercent: number;
  /** Another guest's writes are queued, and take the blocks that a volume frees. */
  hasWaitingWriter: boolean;
  /** When anything but a guest's upgrade or snapshot last took space, or a fault changed the pool. */
  disturbedAtMs: number;
}

/** Storages of these types are always shared. */
export const sharedStorageTypes: ReadonlySet<string> = new Set([
  'iscsi',
  'nfs',
  'cifs',
  'rbd',
  'cephfs',
  'iscsidirect',
  'zfs',
  'drbd',
  'pbs',
]);

export class SimStorages {
  readonly all: readonly SimStorage[];
  readonly #byId: ReadonlyMap<string, SimStorage>;
  /** The net bytes written during the simulation, by `NODE/STORAGE`, or by the name of a shared storage. */
  readonly #written = new Map<string, number>();
  readonly #pools = new Map<string, SimPoolState>();
  readonly #timers: SimTimers;
  /** The time of the last broadcast of a lost storage, by `NODE/STORAGE`. pmxcfs keeps that row for five minutes. */
  readonly lastBroadcastsMs = new Map<string, number>();
  /** Returns whether a guest is running. The world sets this once its guests exist. */
  isUp: (vmid: number) => boolean = () => true;
  /** Returns the guest through which a node reaches an address. The world sets this too. */
  findRouter: (node: SimNode, address: string) => number | undefined = () => undefined;
  /** Describes each upgrade of a guest that has filled a storage. */
  readonly overflows: string[] = [];
  /** The datasets of proxroll's saves on ZFS. */
  zfsSaves: readonly SimZfsSave[] = [];

  constructor(world: WorldSpec, timers: SimTimers) {
    this.#timers = timers;
    const withDefaults: Record<string, StorageSpec> = { local: { type: 'dir' }, shared: { type: 'nfs' }, ...world.storages };
    this.all = Object.entries(withDefaults).map(([id, spec]) => withStorageDefaults(id, spec, world));
    this.#byId = new Map(this.all.map((storage) => [storage.id, storage]));
  }

  /** Returns true if both storages list the same volumes. */
  isSamePool(a: string, b: string): boolean {
    return a === b || (this.find(a)?.pool ?? a) === this.find(b)?.pool;
  }

  find(id: string): SimStorage | undefined {
    return this.#byId.get(id);
  }

  isShared(id: string): boolean {
    return this.#byId.get(id)?.shared ?? false;
  }

  /** Returns whether the storage is both enabled for the node and reachable from it. */
  availableOn(id: string, node: SimNode): boolean {
    const storage = this.#byId.get(id);
    if (storage === undefined || node.missingStorages.has(id)) return false;
    const router = storage.server === undefined ? undefined : this.findRouter(node, storage.server);
    return (
      (storage.nodes?.includes(node.name) ?? true) && [storage.servedBy, router].every((vmid) => vmid === undefined || this.isUp(vmid))
    );
  }

  /** Returns the size and usage of a storage on one node. A local storage is separate on each node and includes the disks copied there. */
  getUsage(id: string, node: SimNode): { readonly totalBytes: number; readonly usedBytes: number } {
    const storage = this.#byId.get(id);
    const own = node.spec.storageRoom?.[id];
    const totalBytes = own?.totalBytes ?? storage?.totalBytes ?? 0;
    const initiallyUsedBytes = own === undefined ? (storage?.usedBytes ?? 0) : own.totalBytes - own.freeBytes;
    const usedBytes = initiallyUsedBytes + (this.#written.get(this.#getUsageKey(id, node)) ?? 0);
    return { totalBytes, usedBytes: Math.min(totalBytes, Math.max(0, usedBytes)) };
  }

  getFreeBytes(id: string, node: SimNode): number {
    const { totalBytes, usedBytes } = this.getUsage(id, node);
    return totalBytes - usedBytes;
  }

  getPool(id: string, node: SimNode): SimPoolState {
    const key = this.#getUsageKey(id, node);
    const metadataPercent = node.spec.thinMetadataPercent?.[id] ?? 1.5;
    const pool = this.#pools.get(key) ?? {
      isUnhealthy: false,
      metadataPercent,
      hasWaitingWriter: false,
      disturbedAtMs: Number.NEGATIVE_INFINITY,
    };
    this.#pools.set(key, pool);
    return pool;
  }

  /**
   * Allocates space on a storage, or frees it if `bytes` is negative.
   *
   * @returns False if the storage is now full.
   */
  write(id: string, node: SimNode, bytes: number, by: 'volume' | 'other' = 'other'): boolean {
    if (by === 'other' && bytes > 0) this.getPool(id, node).disturbedAtMs = this.#timers.now();
    const key = this.#getUsageKey(id, node);
    const { totalBytes, usedBytes } = this.getUsage(id, node);
    this.#written.set(key, (this.#written.get(key) ?? 0) + bytes);
    return usedBytes + bytes <= totalBytes;
  }

  /** Returns the storages whose usage has changed during the simulation. */
  changedOn(node: SimNode): readonly string[] {
    return this.all.filter(({ id }) => (this.#written.get(this.#getUsageKey(id, node)) ?? 0) !== 0).map(({ id }) => id);
  }

  /** Returns the storages that are enabled for a node, whether or not they are reachable. */
  allowedOn(node: SimNode): readonly SimStorage[] {
    return this.all.filter(({ nodes }) => nodes?.includes(node.name) ?? true);
  }

  #getUsageKey(id: string, node: SimNode): string {
    return this.isShared(id) ? id : `${node.name}/${id}`;
  }
}

function withStorageDefaults(id: string, spec: StorageSpec, world: WorldSpec): SimStorage {
  const { type = 'dir', servedBy } = spec;
  const configuredServer = spec.server ?? (servedBy === undefined ? undefined : listGuestAddresses(servedBy, world.guests?.[servedBy])[0]);
  return {
    id,
    type,
    pool: spec.aliasOf ?? id,
    shared: spec.shared ?? sharedStorageTypes.has(type),
    content: spec.content ?? (type === 'pbs' ? 'backup' : 'backup,images,iso,rootdir,snippets,vztmpl'),
    nodes: spec.nodes,
    totalBytes: spec.totalBytes ?? 500 * GiB,
    usedBytes: spec.usedBytes ?? 200 * GiB,
    servedBy,
    server: configuredServer === undefined ? undefined : resolveHost(world, configuredServer),
    configuredServer,
    maxProtectedBackups: spec.maxProtectedBackups,
    refusesDeletion: spec.refusesDeletion === true,
    pruneBackups: spec.pruneBackups ?? (id === 'local' ? 'keep-all=1' : undefined),
  };
}
