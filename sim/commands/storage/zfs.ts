/** Simulates `zfs list` and `zfs get` for the volumes of guests, and the limits that ZFS puts on their snapshots. */
import type { SimGuest, SimGuestDisk } from '../../guests/guest.ts';
import type { SimProcess } from '../../hosts/process.ts';

export function simulateZfs(process: SimProcess): number {
  const { argv, world, node } = process;
  const dataset = argv.at(-1) ?? '';
  const guest = world.guests.on(node.name).find((one) => listZfsDisks(process, one).some((disk) => getDataset(disk) === dataset));
  if (guest === undefined) return process.fail(1, `cannot open '${dataset}': dataset does not exist`);
  if (argv[1] === 'list') {
    process.out(...listSnapshots(guest).map((name) => `${dataset}@${name}`));
    return 0;
  }
  if (argv[1] !== 'get') return process.fail(2, `unrecognized command '${argv[1] ?? ''}'`);
  const [largest] = listZfsDisks(process, guest);
  const dataBytes = largest !== undefined && getDataset(largest) === dataset ? (guest.spec.thickDataBytes ?? 0) : 0;
  const reservedBytes = dataBytes === 0 ? 0 : Math.max(dataBytes, largest?.bytes ?? 0);
  process.out(`${dataset}\trefreservation\t${reservedBytes}`, `${dataset}\tusedbyrefreservation\t${reservedBytes - dataBytes}`);
  return 0;
}

/** The largest disk comes first. */
function listZfsDisks({ world }: Pick<SimProcess, 'world'>, { disks }: SimGuest): readonly SimGuestDisk[] {
  return disks.filter(({ storage }) => world.storages.find(storage)?.type === 'zfspool').sort((a, b) => b.bytes - a.bytes);
}

function getDataset({ storage, volume }: SimGuestDisk): string {
  return `${storage}/${volume.split('/').at(-1)}`;
}

function listSnapshots({ snapshots, externalSnapshots }: SimGuest): readonly string[] {
  const listExternalAfter = (previous: string | undefined): readonly string[] =>
    externalSnapshots
      .filter(({ newerThan }) => newerThan.filter((name) => snapshots.includes(name)).at(-1) === previous)
      .map(({ name }) => name);
  return [...listExternalAfter(undefined), ...snapshots.flatMap((name) => [name, ...listExternalAfter(name)])];
}

export function findZfsRollbackRefusal(process: SimProcess, guest: SimGuest, name: string): string | undefined {
  const [disk] = listZfsDisks(process, guest);
  if (disk === undefined || listSnapshots(guest).at(-1) === name) return undefined;
  return `can't rollback, '${name}' is not most recent snapshot on '${disk.storage}:${disk.volume}'`;
}

export function findZfsSnapshotRefusal(process: SimProcess, guest: SimGuest, name: string): string | undefined {
  const [disk] = listZfsDisks(process, guest);
  if (disk === undefined) return undefined;
  const { totalBytes, usedBytes } = process.world.storages.getUsage(disk.storage, process.node);
  if ((guest.spec.thickDataBytes ?? 0) <= totalBytes - usedBytes) return undefined;
  return `zfs error: cannot create snapshot '${getDataset(disk)}@${name}': out of space`;
}
