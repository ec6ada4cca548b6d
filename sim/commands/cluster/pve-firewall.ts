/** Simulates `pve-firewall status` and `localnet` with the firewall disabled, which is the default (PVE/Service/pve_firewall.pm in pve-firewall). */
import type { SimProcess } from '../../hosts/process.ts';

export function simulatePveFirewall(process: SimProcess): number {
  const { argv, node } = process;
  if (argv[1] === 'localnet') {
    const network = node.address.replace(/\.\d+$/, '.0/24');
    process.out(
      `local hostname: ${node.name}`,
      `local IP address: ${node.address}`,
      `network auto detect: ${network}`,
      `using detected local_network: ${network}`,
    );
  } else process.out('Status: disabled/running');
  return 0;
}
