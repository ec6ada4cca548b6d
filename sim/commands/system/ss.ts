/** Simulates `ss -H -l -t -n -p`, which lists the listening TCP sockets in the format of iproute2 6.1. With `-u`, it lists those of name servers. */
import type { SimProcess } from '../../hosts/process.ts';
import { portsByService } from '../../services/service-ports.ts';
import { formatExporterSockets } from '../services/exporters.ts';

export function simulateSsCommand(process: SimProcess): number {
  // The simulator has no NFS clients, so there are no established connections.
  if (process.argv.includes('established')) return 0;
  const isUdp = process.argv.includes('-u');
  for (const [index, name] of process.node.services.entries()) {
    const port = portsByService[name];
    const program = name.replace(/\.service$/, '');
    if (port !== undefined && (!isUdp || port === 53))
      process.out(
        `${isUdp ? 'UNCONN' : 'LISTEN'} 0      128    0.0.0.0:${port} 0.0.0.0:*    users:(("${program}",pid=${300 + index},fd=6))`,
      );
  }
  if (!isUdp) process.out(...formatExporterSockets(process));
  return 0;
}
