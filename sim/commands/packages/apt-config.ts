/** Simulates `apt-config dump` for the proxy and for unattended upgrades. It prints nothing for an unset option (seen with apt 2.6). */
import type { SimProcess } from '../../hosts/process.ts';
import { readSimHostFile } from '../files/host-files.ts';

export function simulateAptConfig(process: SimProcess): number {
  const file = readSimHostFile(process, '/etc/apt/apt.conf.d/proxy');
  const value = file.found ? /^Acquire::http::Proxy "[^"]*";/m.exec(file.text)?.[0] : undefined;
  if (value !== undefined) process.out(value);
  const { installed } = process.node.apt;
  if (process.argv.includes('APT::Periodic::Unattended-Upgrade') && installed.has('unattended-upgrades'))
    process.out('APT::Periodic::Unattended-Upgrade "1";');
  return 0;
}
