/** Simulates `pvesm status`, `list`, `free`, `path` and `extractconfig` (recordings `pvesm-status` and `pvesm-list`). */
import type { SimProcess } from '../../hosts/process.ts';
import { failIfPmxcfsDown } from '../cluster/pmxcfs-down.ts';
import { printArchivedConfig } from '../guests/restore.ts';
import { deleteStoredBackup } from './backup-volumes.ts';
import { deleteGuestVolume, printVolumePath } from './guest-volumes.ts';

export function simulatePvesm(process: SimProcess): number {
  const [, verb = '', storage = ''] = process.argv;
  if (verb === 'free')
    return failIfPmxcfsDown(process) ?? (/-disk-\d|-cloudinit/.test(storage) ? deleteGuestVolume : deleteStoredBackup)(process, storage);
  if (verb === 'path') return failIfPmxcfsDown(process) ?? printVolumePath(process, storage);
  if (verb === 'extractconfig') return failIfPmxcfsDown(process) ?? printArchivedConfig(process, storage);
  if (verb !== 'status' && verb !== 'list') return process.fail(255, `ERROR: unknown command 'pvesm ${verb}'`);
  return failIfPmxcfsDown(process) ?? (verb === 'status' ? printStatus(process) : printDisks(process, storage));
}

/** Lists only guest disks. There is no recording of the error. */
function printDisks(process: SimProcess, id: string): number {
  const { world, node } = process;
  if (!world.storages.availableOn(id, node)) return process.fail(255, `storage '${id}' is not online`);
  const rows = world.guests.all
    .filter((guest) => guest.node === node.name || world.storages.isShared(id))
    .flatMap(({ vmid, kind, disks }) =>
      disks
        .filter(({ storage, volume }) => storage === id && !volume.startsWith('iso/'))
        .map(({ volume, bytes }) => [`${id}:${volume}`, 'raw', kind === 'qemu' ? 'images' : 'rootdir', `${bytes}`, `${vmid}`]),
    );
  for (const [volume = '', format = '', type = '', size = '', vmid = ''] of [['Volid', 'Format', 'Type', 'Size', 'VMID'], ...rows])
    process.out(`${volume.padEnd(30)} ${format.padEnd(7)} ${type.padEnd(9)} ${size.padStart(10)} ${vmid}`);
  return 0;
}

/** Unlike the broadcast of pvestatd, this tests each storage when it is asked. */
function printStatus(process: SimProcess): number {
  const { world, node } = process;
  const formatRow = ([name = '', ...cells]: readonly string[]): string =>
    name.padEnd(10) + cells.map((cell, index) => ` ${cell.padStart(columnWidths[index] ?? 0)}`).join('');
  process.out(formatRow(['Name', 'Type', 'Status', 'Total (KiB)', 'Used (KiB)', 'Available (KiB)', '%']));
  for (const storage of [...world.storages.all].sort((a, b) => a.id.localeCompare(b.id))) {
    const { id, type } = storage;
    const isActive = world.storages.availableOn(id, node);
    const state = isActive ? 'active' : world.storages.allowedOn(node).includes(storage) ? 'inactive' : 'disabled';
    const { totalBytes, usedBytes } = isActive ? world.storages.getUsage(id, node) : { totalBytes: 0, usedBytes: 0 };
    const sizes = [totalBytes, usedBytes, totalBytes - usedBytes].map((bytes) => `${Math.floor(bytes / 1024)}`);
    process.out(formatRow([id, type, state, ...sizes, `${(isActive ? (100 * usedBytes) / totalBytes : 0).toFixed(2)}%`]));
  }
  return 0;
}

const columnWidths = [7, 10, 15, 15, 15, 8];
