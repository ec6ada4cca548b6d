/** Simulates `dmesg --kernel --notime --level=emerg,alert,crit,err`, which prints the kernel errors of this boot. */
import type { SimProcess } from '../../hosts/process.ts';

export function simulateDmesg(process: SimProcess): number {
  process.out(...process.node.kernelErrors);
  return 0;
}
