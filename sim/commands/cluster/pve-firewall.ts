/** `pve-firewall status`, where the firewall is off, as it is by default. Source: PVE/Service/pve_firewall.pm of pve-firewall. */
import type { SimProcess } from '../../hosts/process.ts';

export function simulatePveFirewall(process: SimProcess): number {
  process.out('Status: disabled/running');
  return 0;
}
