/** Simulates `dkms status` in the format of versions 3.0.10 and 3.2.2. */
import { listDkmsModules } from '../../packages/dkms.ts';
import type { SimProcess } from '../../hosts/process.ts';

export function simulateDkms(process: SimProcess): number {
  if (!process.node.apt.installed.has('dkms')) return process.fail(127, 'sh: 1: dkms: not found');
  for (const { name, version, kernels } of listDkmsModules(process.node)) {
    if (kernels.length === 0) process.out(`${name}/${version}: added`);
    process.out(...kernels.map((kernel) => `${name}/${version}, ${kernel}, x86_64: installed`));
  }
  return 0;
}
