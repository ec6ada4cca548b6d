/** Simulates `getent ahosts NAME`, which prints three lines per address and the name on the first (recorded from glibc 2.36). */
import { lookUpHostsFile } from '../../hosts/boot-blockers.ts';
import { listAddressesOfName } from '../../hosts/host-names.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { readSimHostFile } from '../files/host-files.ts';

export function simulateGetent(process: SimProcess): number {
  const [, , name = ''] = process.argv;
  const hosts = readSimHostFile(process, '/etc/hosts');
  const listed = hosts.found ? lookUpHostsFile(hosts.text, name) : [];
  const addresses = listed.length > 0 ? listed : listAddressesOfName(process.world.spec, name);
  for (const [index, address] of addresses.entries())
    process.out(
      `${address.padEnd(15)} STREAM ${index === 0 ? name : ''}`,
      `${address.padEnd(15)} DGRAM  `,
      `${address.padEnd(15)} RAW    `,
    );
  return addresses.length === 0 ? 2 : 0;
}
