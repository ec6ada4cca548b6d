/** Describes the network shares behind the paths on a node that guests use. */
import type { GuestFacts } from '../guests/guest.ts';
import { valueOrDefault, type QueryResult } from '../query-result.ts';

export interface NetworkShare {
  readonly mountPoint: string;
  /** The share as fstab names it, such as `192.0.2.5:/export/films` or `//nas/films`. */
  readonly source: string;
  readonly server: string;
  /** `on-demand` is an idle automount, and `unmounted` a line of fstab that is not in effect. A stale mount counts as `mounted`. */
  readonly state: 'mounted' | 'on-demand' | 'unmounted';
}

/** What lies behind one path on one node. */
export interface PathMount {
  readonly node: string;
  readonly path: string;
  /** Set if the path is the folder of this directory storage. */
  readonly storage?: string;
  /** Set if the path is the folder of this directory mapping, which VMs use through virtiofs. */
  readonly mapping?: string;
  /** The share that holds the path, and those that are mounted below it. The list is empty for a local path. */
  readonly shares: QueryResult<readonly NetworkShare[]>;
  /** The mount points of idle automounts whose server could not be identified. */
  readonly unidentified?: readonly string[];
}

export interface MountTopology {
  readonly pathMounts?: readonly PathMount[];
}

type GuestOnNode = Pick<GuestFacts, 'node' | 'config'>;

/** Lists the paths on its node that hold a guest's data: bind mounts, and disk images that are given by their path. */
export function listGuestDataPaths({ config }: Pick<GuestFacts, 'config'>): readonly string[] {
  if (!config.known) return [];
  const { volumes, needs = [] } = config.value;
  if (needs.length === 0 && !volumes.some(({ volume }) => volume.startsWith('/'))) return [];
  const paths = [
    ...volumes.flatMap(({ key, use, volume }) => (use === 'bind-mount' || (use === 'disk' && !key.startsWith('unused')) ? [volume] : [])),
    ...needs.flatMap(({ kind, path }) => (kind === 'data' ? [path] : [])),
  ];
  return [...new Set(paths.filter((path) => path.startsWith('/') && !path.startsWith('/dev/')))];
}

/** Lists the storages that hold the guest's attached disks. */
export function listGuestDiskStorages({ config }: Pick<GuestFacts, 'config'>): readonly string[] {
  const volumes = config.known ? config.value.volumes : [];
  return [...new Set(volumes.flatMap(({ key, use, storage }) => (use === 'disk' && !key.startsWith('unused') ? (storage ?? []) : [])))];
}

export function listGuestMappedFolders({ config }: Pick<GuestFacts, 'config'>): readonly string[] {
  return (config.known ? (config.value.mapped ?? []) : []).flatMap(({ kind, mapping }) => (kind === 'dir' ? [mapping] : []));
}

/** Lists what lies behind the guest's paths on its current node. */
export function listGuestPathMounts(guest: GuestOnNode, { pathMounts = [] }: MountTopology): readonly PathMount[] {
  return pathMounts.filter(({ node, path, storage, mapping }) => {
    if (node !== guest.node) return false;
    if (storage !== undefined) return listGuestDiskStorages(guest).includes(storage);
    return mapping === undefined ? listGuestDataPaths(guest).includes(path) : listGuestMappedFolders(guest).includes(mapping);
  });
}

/** Lists the shares that the guest uses on its current node, apart from the network storages of storage.cfg. */
export function listGuestShares(guest: GuestOnNode, cluster: MountTopology): readonly NetworkShare[] {
  return listGuestPathMounts(guest, cluster).flatMap(({ shares }) => valueOrDefault(shares, []));
}
