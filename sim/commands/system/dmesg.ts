/** `dmesg --kernel --notime --level=emerg,alert,crit,err`: what the kernel has complained of since the boot. */
import type { SimProcess } from '../../hosts/process.ts';

export function simulateDmesg(process: SimProcess): number {
  process.out(...process.node.kernelErrors);
  return 0;
}
