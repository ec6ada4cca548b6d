/** The checks that make a migration task fail after it has started, with the lines that the task logs. */
import { filterAddressesInNetwork } from '../../src/model/network/address.ts';
import type { SimGuestDisk, SimGuest } from './guest.ts';
import type { MigrationRequest } from './migration-request.ts';
import type { SimNode } from '../hosts/node.ts';
import type { WorldSpec } from '../world/spec.ts';
import type { SimStorages } from '../cluster/storages.ts';

interface RefusalWorld {
  readonly spec: WorldSpec;
  readonly storages: SimStorages;
  reaches(from: SimNode, to: SimNode): boolean;
}

/** The error of a failed migration and the log lines that precede it. */
export interface MigrationRefusal {
  readonly why: string;
  readonly lines: readonly string[];
}

/** Runs the checks of the migration task. The command has already run its own checks. */
export function findMigrationRefusal(world: RefusalWorld, move: MigrationRequest): MigrationRefusal | undefined {
  const { guest, from, to } = move;
  const devices = guest.kind === 'lxc' ? [] : [...guest.localDevices, ...(guest.up ? guest.liveMigrationBlockers : [])];
  if (devices.length > 0) return { why: `can't migrate VM which uses local devices: ${devices.join(', ')}`, lines: [] };
  const [bindMount] = guest.bindMounts;
  if (bindMount !== undefined) return { why: `cannot migrate local bind mount point '${bindMount}'`, lines: [] };
  const unreached = checkMigrationAddress(world, to);
  if (unreached !== undefined) return { why: unreached, lines: [] };
  const missing = checkMappedDevices(world, move);
  if (missing !== undefined) return { why: missing, lines: [] };
  if (guest.kind === 'qemu' && guest.up && move.force !== true && guest.replicas.size > 0 && !guest.replicas.has(to.name))
    return {
      why: `Cannot live-migrate replicated VM to node '${to.name}' - not a replication target. Use 'force' to override.`,
      lines: [],
    };
  if (!world.reaches(from, to)) {
    const route = to.power === 'off' || to.cut ? 'No route to host' : 'Connection timed out';
    return {
      why: "Can't connect to destination address using public key",
      lines: [
        `# /usr/bin/ssh -e none -o 'BatchMode=yes' -o 'HostKeyAlias=${to.name}' root@${to.address} /bin/true`,
        `ssh: connect to host ${to.address} port 22: ${route}`,
      ],
    };
  }
  const cloned = guest.disks.find(
    ({ storage, volume }) => /(^|\/)base(vol)?-\d+-[^/]+\//.test(volume) && !world.storages.isShared(storage),
  );
  if (cloned !== undefined) return buildLinkedCloneRefusal(guest, cloned);
  const away = guest.disks.find(({ key, storage }) => !key.startsWith('unused') && !world.storages.availableOn(storage, to));
  if (away !== undefined) return { why: `storage '${away.storage}' is not available on node '${to.name}'`, lines: [] };
  if (guest.refusal !== undefined) return { why: guest.refusal, lines: [] };
  return undefined;
}

/** The volume scan reports this error, and for a container that scan runs only after the shutdown (phase 1 of both kinds of migration). */
function buildLinkedCloneRefusal({ kind }: SimGuest, { storage, volume }: SimGuestDisk): MigrationRefusal {
  const [volid, base] = [`${storage}:${volume}`, /base(?:vol)?-\d+-[^/]+/.exec(volume)?.[0] ?? ''];
  if (kind === 'qemu') return { why: `can't migrate '${volid}' as it's a clone of '${base}'`, lines: [] };
  return { why: "can't migrate CT - check log", lines: [`can't migrate local volume '${volid}': clone of '${base}'`] };
}

/** The target must have exactly one address in the migration network. */
function checkMigrationAddress({ spec }: RefusalWorld, to: SimNode): string | undefined {
  const network = spec.migrationNetwork;
  if (network === undefined || filterAddressesInNetwork(network, [to.address, ...(to.spec.addresses ?? [])])?.length === 1)
    return undefined;
  return `failed to get ip for node '${to.name}' in network '${network}'`;
}

/**
 * The target must provide every mapped device, and a running VM may use only mappings that support live migration (recording
 * `qm-migrate-111-mapped`).
 */
function checkMappedDevices(world: RefusalWorld, { guest, to }: MigrationRequest): string | undefined {
  const mappings = world.spec.mappings ?? {};
  const keys = [...guest.mapped];
  const missing = keys.filter(([, name]) => mappings[name]?.nodes.includes(to.name) !== true).map(([key]) => key);
  if (missing.length > 0) return `can't migrate to '${to.name}': missing mapped devices ${missing.join(', ')}`;
  const held = keys.filter(([, name]) => guest.up && mappings[name]?.live !== true).map(([key]) => key);
  return held.length > 0 ? `can't migrate running VM which uses following mapped devices: ${held.join(', ')}` : undefined;
}

/** Returns the error for a VM with a local disk that cannot be migrated. */
export function findLocalDiskRefusal(world: RefusalWorld, move: MigrationRequest): MigrationRefusal | undefined {
  const { guest, withLocalDisks } = move;
  const blocked = guest.kind === 'qemu' ? guest.disks.find((disk) => blocksMigration(world, move, disk)) : undefined;
  if (blocked === undefined) return undefined;
  const volid = `${blocked.storage}:${blocked.volume}`;
  const why =
    /^iso\//.test(blocked.volume) && !guest.up
      ? 'local cdrom image'
      : guest.snapshots.length > 0 && withLocalDisks
        ? 'online storage migration not possible if non-replicated snapshot exists'
        : "can't live migrate attached local disks without with-local-disks option";
  const text = "Problem found while scanning volumes - can't migrate VM - check log";
  return {
    why: text,
    lines: [
      `found local disk '${volid}' (attached)`,
      `can't migrate local disk '${volid}': ${why}`,
      `ERROR: ${text}`,
      'aborting phase 1 - cleanup resources',
    ],
  };
}

function blocksMigration(
  world: RefusalWorld,
  { guest, withLocalDisks }: MigrationRequest,
  { key, storage, volume }: SimGuestDisk,
): boolean {
  if (world.storages.isShared(storage) || /cloudinit/.test(volume)) return false;
  // These volumes are copied even without `--with-local-disks`.
  if (/^(tpmstate|unused)\d+$/.test(key)) return false;
  if (/^iso\//.test(volume)) return true;
  return guest.up && (!withLocalDisks || (guest.snapshots.length > 0 && guest.replicas.size === 0));
}
