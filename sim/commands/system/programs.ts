/** Simulates the names of a machine's processes. A service or container runs the program of its name, unless the table has another. */
import { endOfProgramNames } from '../../../src/clients/linux/server-processes.ts';
import type { SimNode } from '../../hosts/node.ts';
import type { SimProcess } from '../../hosts/process.ts';

const programsByName: Readonly<Record<string, string>> = { openbao: 'bao', k3s: 'k3s-server', 'rke2-server': 'rke2', 'rke2-agent': 'rke2' };

export function listPrograms({ services, containers = [] }: SimNode): readonly string[] {
  const names = [...services.map((service) => service.replace(/\.service$/, '')), ...containers];
  return ['init', ...names.map((name) => (programsByName[name] ?? name).slice(0, 15))];
}

export function printProgramNames(process: SimProcess): number {
  process.out(...listPrograms(process.node), endOfProgramNames);
  return 0;
}
