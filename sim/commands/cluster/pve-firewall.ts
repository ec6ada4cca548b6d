/** Simulates `pve-firewall status` with the firewall disabled, which is the default (PVE/Service/pve_firewall.pm in pve-firewall). */
import type { SimProcess } from '../../hosts/process.ts';

export function simulatePveFirewall(process: SimProcess): number {
  process.out('Status: disabled/running');
  return 0;
}
