/** The error that every Proxmox VE tool prints while the cluster file system is not mounted (recordings `pmxcfsdown-`). */
import type { SimProcess } from '../../hosts/process.ts';

/** Returns the exit code if pmxcfs is down, or `undefined` if the command can continue. */
export function failIfPmxcfsDown(process: SimProcess): number | undefined {
  if (process.world.pmxcfs.mounted(process.node)) return undefined;
  const refused = [1, 2, 3].map((index) => `ipcc_send_rec[${index}] failed: Connection refused`);
  return process.fail(111, ...refused, 'Unable to load access control list: Connection refused');
}
