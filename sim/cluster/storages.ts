/** The cluster's storages: which there are, who may use them, and whether a node sees them. */
import { getGuestIpAddress } from '../guests/guest.ts';
import type { SimNode } from '../hosts/node.ts';
import { GiB } from '../world/spec.ts';
import type { StorageSpec } from '../world/spec.ts';

export interface SimStorage {
  readonly id: string;
  readonly type: string;
  readonly shared: boolean;
  readonly content: string;
  readonly nodes: readonly string[] | undefined;
  readonly totalBytes: number;
  readonly usedBytes: number;
  readonly servedBy: number | undefined;
  readonly server: string | undefined;
}

/** Types that are shared by what they are. */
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
  /** What was written since the world began less what was deleted, by `NODE/STORAGE`. */
  readonly #written = new Map<string, number>();
  /** Whether a guest runs; told by the world once it has guests. */
  isUp: (vmid: number) => boolean = () => true;

  constructor(specs: Readonly<Record<string, StorageSpec>>) {
    const withUsual: Record<string, StorageSpec> = { local: { type: 'dir' }, shared: { type: 'nfs' }, ...specs };
    this.all = Object.entries(withUsual).map(([id, spec]) => withStorageDefaults(id, spec));
    this.#byId = new Map(this.all.map((storage) => [storage.id, storage]));
  }

  isShared(id: string): boolean {
    return this.#byId.get(id)?.shared ?? false;
  }

  /** Whether a node may and can use it. */
  availableOn(id: string, node: SimNode): boolean {
    const storage = this.#byId.get(id);
    if (storage === undefined || node.missingStorages.has(id)) return false;
    return (storage.nodes?.includes(node.name) ?? true) && (storage.servedBy === undefined || this.isUp(storage.servedBy));
  }

  /** How large it is there and how full: a local one is another on each node, and holds what was copied there. */
  roomOn(id: string, node: SimNode): { readonly totalBytes: number; readonly usedBytes: number } {
    const storage = this.#byId.get(id);
    const own = node.spec.storageRoom?.[id];
    const totalBytes = own?.totalBytes ?? storage?.totalBytes ?? 0;
    const atFirst = own === undefined ? (storage?.usedBytes ?? 0) : own.totalBytes - own.freeBytes;
    const usedBytes = atFirst + (this.#written.get(`${node.name}/${id}`) ?? 0);
    return { totalBytes, usedBytes: Math.min(totalBytes, Math.max(0, usedBytes)) };
  }

  /** Takes room on a local storage, or gives it back where `bytes` is negative. @returns false when it is full now */
  write(id: string, node: SimNode, bytes: number): boolean {
    const key = `${node.name}/${id}`;
    const { totalBytes, usedBytes } = this.roomOn(id, node);
    this.#written.set(key, (this.#written.get(key) ?? 0) + bytes);
    return usedBytes + bytes <= totalBytes;
  }

  /** Local storages of which more or less is used than at first. */
  changedOn(node: SimNode): readonly string[] {
    return this.all.filter(({ id }) => (this.#written.get(`${node.name}/${id}`) ?? 0) !== 0).map(({ id }) => id);
  }

  /** Those that a node may use, seen or not. */
  allowedOn(node: SimNode): readonly SimStorage[] {
    return this.all.filter(({ nodes }) => nodes?.includes(node.name) ?? true);
  }
}

function withStorageDefaults(id: string, spec: StorageSpec): SimStorage {
  const type = spec.type ?? 'dir';
  return {
    id,
    type,
    shared: spec.shared ?? sharedStorageTypes.has(type),
    content: spec.content ?? (type === 'pbs' ? 'backup' : 'backup,images,iso,rootdir,snippets,vztmpl'),
    nodes: spec.nodes,
    totalBytes: spec.totalBytes ?? 500 * GiB,
    usedBytes: spec.usedBytes ?? 200 * GiB,
    servedBy: spec.servedBy,
    server: spec.server ?? (spec.servedBy === undefined ? undefined : getGuestIpAddress(spec.servedBy)),
  };
}
