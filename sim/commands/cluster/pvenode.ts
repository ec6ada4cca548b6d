/** Simulates `pvenode cert set`, which installs the certificate of the node's web interface (PVE::API2::Certificates). */
import type { SimProcess } from '../../hosts/process.ts';

export function simulatePvenode(process: SimProcess): number {
  const [, group, verb] = process.argv;
  if (group !== 'cert' || verb !== 'set') return process.fail(255, `ERROR: unknown command 'pvenode ${group ?? ''}'`);
  process.node.tls?.reload();
  return 0;
}
