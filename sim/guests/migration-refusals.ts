/** What a migration finds against itself once it has begun, and the lines its task writes about it. */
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

/** Why it ends, and what its log says before. */
export interface MigrationRefusal {
  readonly why: string;
  readonly lines: readonly string[];
}

/** The checks of the task itself; those before it are the command's. */
export function findMigrationRefusal(world: RefusalWorld, move: MigrationRequest): MigrationRefusal | undefined {
  const { guest, from, to } = move;
  const devices = guest.kind === 'lxc' ? [] : [...guest.localDevices, ...(guest.up ? guest.heldWhileRunning : [])];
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

/** Told by the scan of its volumes, which for a container begins when it is down already (phase 1 of both migrations). */
function buildLinkedCloneRefusal({ kind }: SimGuest, { storage, volume }: SimGuestDisk): MigrationRefusal {
  const [volid, base] = [`${storage}:${volume}`, /base(?:vol)?-\d+-[^/]+/.exec(volume)?.[0] ?? ''];
  if (kind === 'qemu') return { why: `can't migrate '${volid}' as it's a clone of '${base}'`, lines: [] };
  return { why: "can't migrate CT - check log", lines: [`can't migrate local volume '${volid}': clone of '${base}'`] };
}

/** The target is asked for its one address in the migration network. */
function checkMigrationAddress({ spec }: RefusalWorld, to: SimNode): string | undefined {
  const network = spec.migrationNetwork;
  if (network === undefined || filterAddressesInNetwork(network, [to.address, ...(to.spec.addresses ?? [])])?.length === 1)
    return undefined;
  return `failed to get ip for node '${to.name}' in network '${network}'`;
}

/** Mapped devices: the target must have them, and a running VM takes only those along that may move live (recorded: qm-migrate-111-mapped). */
function checkMappedDevices(world: RefusalWorld, { guest, to }: MigrationRequest): string | undefined {
  const mappings = world.spec.mappings ?? {};
  const keys = [...guest.mapped];
  const missing = keys.filter(([, name]) => mappings[name]?.nodes.includes(to.name) !== true).map(([key]) => key);
  if (missing.length > 0) return `can't migrate to '${to.name}': missing mapped devices ${missing.join(', ')}`;
  const held = keys.filter(([, name]) => guest.up && mappings[name]?.live !== true).map(([key]) => key);
  return held.length > 0 ? `can't migrate running VM which uses following mapped devices: ${held.join(', ')}` : undefined;
}

/** A local disk of a running VM that stays where it is, and what the log says of it. */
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
  // Copied without being asked for.
  if (/^(tpmstate|unused)\d+$/.test(key)) return false;
  if (/^iso\//.test(volume)) return true;
  return guest.up && (!withLocalDisks || (guest.snapshots.length > 0 && guest.replicas.size === 0));
}
