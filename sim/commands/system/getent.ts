/** `getent ahosts NAME`: three lines for each address, the name beside the first (recorded from glibc 2.36). */
import { lookUpHostsFile } from '../../hosts/boot-blockers.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { readSimHostFile } from '../files/host-files.ts';

export function simulateGetent(process: SimProcess): number {
  const [, , name = ''] = process.argv;
  const hosts = readSimHostFile(process, '/etc/hosts');
  const addresses = hosts.found ? lookUpHostsFile(hosts.text, name) : [];
  for (const [at, address] of addresses.entries())
    process.out(`${address.padEnd(15)} STREAM ${at === 0 ? name : ''}`, `${address.padEnd(15)} DGRAM  `, `${address.padEnd(15)} RAW    `);
  return addresses.length === 0 ? 2 : 0;
}
