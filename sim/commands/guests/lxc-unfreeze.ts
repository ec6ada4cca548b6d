/** Simulates `lxc-unfreeze -n VMID`. Source: lxc-unfreeze(1). */
import type { SimProcess } from '../../hosts/process.ts';

export function simulateLxcUnfreeze(process: SimProcess): number {
  const name = process.argv[2] ?? '';
  const guest = process.world.guests.upOn(process.node.name).find(({ vmid, kind }) => kind === 'lxc' && `${vmid}` === name);
  if (guest === undefined) return process.fail(1, `lxc-unfreeze: ${name}: Failed to unfreeze /var/lib/lxc:${name}`);
  guest.isFrozen = false;
  return 0;
}
