/** `ss -H -l -t -n -p`: who listens for TCP, in the columns of iproute2 6.1. */
import type { SimProcess } from '../../hosts/process.ts';
import { portsByService } from '../../services/service-ports.ts';
import { formatExporterSockets } from '../services/exporters.ts';

export function simulateSsCommand(process: SimProcess): number {
  // No client is connected over NFS.
  if (process.argv.includes('established')) return 0;
  for (const [at, name] of process.node.services.entries()) {
    const port = portsByService[name];
    const program = name.replace(/\.service$/, '');
    if (port !== undefined) process.out(`LISTEN 0      128    0.0.0.0:${port} 0.0.0.0:*    users:(("${program}",pid=${300 + at},fd=6))`);
  }
  process.out(...formatExporterSockets(process));
  return 0;
}
