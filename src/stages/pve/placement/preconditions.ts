/** What Proxmox VE itself has against moving a guest the way it is meant to go. It looks at storages, mappings, local disks and devices only. */
import { formatBytes, gib } from '../../../model/text/format.ts';
import {
  isFullyReplicated,
  isEfiDisk,
  isReplicated,
  listUnreplicatedDisks,
  defaultDiskLimits,
  type DiskMigrationLimits,
} from '../../../model/guests/disks.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { isLiveMigration, type EvacuationMethod } from '../../../model/guests/evacuation-method.ts';

export interface MigrationPreconditions {
  /** Nodes it may go to; missing where the release does not say. */
  readonly allowed?: readonly string[];
  /** In words; a node with nothing against it may be missing or empty. */
  readonly against: Readonly<Record<string, readonly string[]>>;
  readonly localDisks: readonly LocalDisk[];
  /** Also mapped devices. */
  readonly localResources: readonly string[];
  readonly mapped: readonly string[];
}

export interface LocalDisk {
  readonly volume: string;
  readonly bytes?: number;
  /** `carried`: cloud-init, TPM state and memory of snapshots, which are copied without asking. */
  readonly use: 'disk' | 'image' | 'carried';
}

export interface MigrationObjections {
  readonly everywhere: readonly string[];
  readonly byNode: Readonly<Record<string, readonly string[]>>;
}

export function listMigrationObjections(
  guest: GuestFacts,
  way: EvacuationMethod,
  said: MigrationPreconditions,
  snapshot: ClusterState,
  limits: DiskMigrationLimits,
): MigrationObjections {
  const others = snapshot.nodes.map(({ name }) => name).filter((name) => name !== guest.node);
  return {
    everywhere: [...listDeviceObjections(guest, way, said), ...listDiskObjections(guest, way, said, snapshot, limits)],
    byNode: Object.fromEntries(
      others.flatMap((node) => {
        const named = said.against[node] ?? [];
        const missing = named.length === 0 && said.allowed?.includes(node) === false ? ['it is not among the nodes that are allowed'] : [];
        return named.length + missing.length === 0 ? [] : [[node, [...named, ...missing]] as const];
      }),
    ),
  };
}

/** A VM that is moved while it is down can take mapped devices along, and some others. */
function listDeviceObjections(
  guest: GuestFacts,
  way: EvacuationMethod,
  { localResources, mapped }: MigrationPreconditions,
): readonly string[] {
  const held = localResources.filter(
    (key) => isLiveMigration(way, guest) || !(mapped.includes(key) || /^(amd-sev|intel-tdx|clipboard)/.test(key)),
  );
  return held.length === 0 ? [] : [`it uses ${held.join(', ')} of its node`];
}

function listDiskObjections(
  guest: GuestFacts,
  way: EvacuationMethod,
  { localDisks }: MigrationPreconditions,
  snapshot: ClusterState,
  { copied_disks_gib: limit = defaultDiskLimits.copied_disks_gib }: DiskMigrationLimits,
): readonly string[] {
  const images = localDisks.filter(({ use }) => use === 'image').map(({ volume }) => `the image ${volume} is on local storage`);
  const disks = localDisks.filter(({ use }) => use === 'disk');
  if (disks.length === 0 || isFullyReplicated(guest, snapshot)) return images;
  if (way !== 'disk-migration') {
    const firmware = guest.config.known ? guest.config.value.volumes.filter(isEfiDisk) : [];
    const unasked = disks.flatMap(({ volume }) => (firmware.some((disk) => disk.volume === volume) ? [] : [volume]));
    return unasked.length === 0 ? images : [...images, `${unasked.join(', ')} would be copied from local storage`];
  }
  // A VM that runs goes to its replica, so only what that lacks is copied.
  const lacking = new Set(listUnreplicatedDisks(guest, snapshot).map(({ volume }) => volume));
  const copied = isLiveMigration(way, guest) && isReplicated(guest) ? disks.filter(({ volume }) => lacking.has(volume)) : disks;
  const bytes = copied.reduce((sum, disk) => sum + (disk.bytes ?? 0), 0);
  return bytes <= limit * gib ? images : [...images, `its local disks are ${formatBytes(bytes)} together, and ${limit} GiB may be copied`];
}
