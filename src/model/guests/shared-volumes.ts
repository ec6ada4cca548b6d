/** Defines which guests share a volume, or a path in one. A rollback of either would reset, or split, the data of both. */
import { valueOrDefault, type QueryResult } from '../query-result.ts';
import { formatShortList } from '../text/format.ts';
import { formatGuestTitle, type GuestFacts, type GuestVolume } from './guest.ts';

export interface VolumeSharer {
  readonly vmid: number;
  readonly title: string;
  /** The volume's ID. It is missing if the other guest's configuration cannot be read, so that it may share any. */
  readonly volume?: string;
  /** True if both configurations have the volume itself, so that the snapshots of both guests are on it. */
  readonly isAttachedToBoth?: true;
}

/** The part of `ClusterState` that is needed. That type cannot be imported, because it depends on the steps, which name the sharers. */
interface Cluster {
  readonly guests: QueryResult<readonly GuestFacts[]>;
  readonly storages: QueryResult<readonly { readonly node: string; readonly storage: string; readonly shared: boolean }[]>;
}

/** Lists each volume once for each other guest. */
export function listVolumeSharers(guest: GuestFacts, cluster: Cluster): readonly VolumeSharer[] {
  const [ownVolumes, ownPaths] = [listDataVolumes(guest), listHostPaths(guest)];
  const isOnSharedStorage = ({ storage }: GuestVolume): boolean =>
    valueOrDefault(cluster.storages, []).find((row) => row.node === guest.node && row.storage === storage)?.shared !== false;
  return valueOrDefault(cluster.guests, []).flatMap((other): readonly VolumeSharer[] => {
    if (other.vmid === guest.vmid || other.template) return [];
    const isOnSameNode = other.node === guest.node;
    const identify = () => ({ vmid: other.vmid, title: formatGuestTitle(other) });
    if (!other.config.known) return isOnSameNode ? [identify()] : [];
    const [volumes, paths] = [listDataVolumes(other), listHostPaths(other)];
    const attached = ownVolumes.filter((own) => volumes.some((one) => getIdentity(one) === getIdentity(own)));
    const entered = [
      ...ownVolumes.filter((own) => !attached.includes(own) && paths.some((path) => isInVolume(path, own))),
      ...volumes.filter((one) => ownPaths.some((path) => isInVolume(path, one))),
    ];
    return [...attached, ...entered]
      .filter((one) => isOnSameNode || isOnSharedStorage(one))
      .map((one) => ({ ...identify(), volume: one.volume, ...(attached.includes(one) ? { isAttachedToBoth: true } : {}) }));
  });
}

function listDataVolumes({ config }: GuestFacts): readonly GuestVolume[] {
  if (!config.known) return [];
  return config.value.volumes.filter(({ key, storage, use }) => storage !== undefined && use === 'disk' && !key.startsWith('unused'));
}

/** These are the bind mounts, the disks that are passed through, and the paths in `lxc.mount.entry`, `devN` and `args`. */
function listHostPaths({ config }: GuestFacts): readonly string[] {
  if (!config.known) return [];
  const { volumes, needs = [] } = config.value;
  return [...volumes.map(({ volume }) => volume), ...needs.map(({ path }) => path)].filter((path) => path.startsWith('/'));
}

const ownedNamePattern = /^(?:vm|subvol)-(\d+)-/;

/** The volume ID of a linked clone has its base before a slash. */
function getName(volume: string): string {
  return volume.slice(Math.max(volume.lastIndexOf('/'), volume.indexOf(':')) + 1);
}

/** Two storages can lead to one pool or folder, so a name with its owner's VMID counts whatever its storage is called. */
function getIdentity({ volume }: GuestVolume): string {
  return ownedNamePattern.test(getName(volume)) ? getName(volume) : volume;
}

/** A Btrfs subvolume's folder lacks the suffix of its ID. The device mapper doubles the hyphens in the name of a logical volume. */
function isInVolume(path: string, { volume }: GuestVolume): boolean {
  const name = getName(volume).replace(/\.(subvol|raw)$/, '');
  if (!ownedNamePattern.test(name)) return false;
  return path
    .split('/')
    .some((part) => part.replace(/(\.subvol|\.raw|-part\d+)$/, '') === name || part.endsWith(`-${name.replaceAll('-', '--')}`));
}

/** Returns the VMID of the guest that Proxmox VE counts as the volume's owner. */
export function findVolumeOwner(volume: string): number | undefined {
  const owner = ownedNamePattern.exec(getName(volume))?.[1];
  return owner === undefined ? undefined : Number(owner);
}

/** Returns a clause such as `it shares local-zfs:subvol-104-disk-1 with ct 105 (sonarr)`. */
export function describeVolumeSharers(sharers: readonly VolumeSharer[]): string {
  const format = (texts: readonly string[]): string => formatShortList([...new Set(texts)]);
  const known = sharers.filter(({ volume }) => volume !== undefined);
  const unknown = sharers.filter(({ volume }) => volume === undefined);
  const [volumes, titles] = [known.flatMap(({ volume }) => volume ?? []), known.map(({ title }) => title)];
  return [
    ...(known.length === 0 ? [] : [`it shares ${format(volumes)} with ${format(titles)}`]),
    ...(unknown.length === 0
      ? []
      : [`it may share a volume with ${format(unknown.map(({ title }) => title))}, whose configuration cannot be read`]),
  ].join(', and ');
}
