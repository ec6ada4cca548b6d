/** Simulates `lsblk --raw --noheadings --output NAME,TYPE,MOUNTPOINTS` with the installer's LVM layout and any additional devices. */
import type { SimProcess } from '../../hosts/process.ts';

export function simulateLsblk(process: SimProcess): number {
  process.out('sda disk ', 'sda3 part ', 'pve-swap lvm [SWAP]', 'pve-root lvm /', 'pve-data_tdata lvm ', 'pve-data lvm ');
  process.out(...Object.entries(process.node.spec.blockDevices ?? {}).map(([name, type]) => `${name} ${type} `));
  return 0;
}
