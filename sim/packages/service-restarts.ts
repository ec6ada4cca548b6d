/** Says what the upgrade of a package restarts, and what keeps running its old program. */
import type { SimNode } from '../hosts/node.ts';

/** The packages whose program has another name. */
export const packagesByProgram: ReadonlyMap<string, string> = new Map([
  ['containerd-shim-runc-v2', 'containerd.io'],
  ['node', 'nodejs'],
]);

/** A package restarts the service of its own name, unless that name begins with `vendor-`. Docker's restarts the containers too. */
export function listRestartedByUpgrade({ services, containers = [] }: SimNode, name: string): readonly string[] {
  if (name === 'docker-ce') return containers;
  const own = `${name === 'containerd.io' ? 'containerd' : name}.service`;
  return name.startsWith('vendor-') ? [] : services.filter((service) => service === own);
}

/** containerd restarts without its containers, each of which keeps its old shim. Node.js knows nothing of the services that use it. */
export function findUnrestartedProgram({ services, containers = [] }: SimNode, name: string): string | undefined {
  if (name === 'containerd.io') return containers.length > 0 ? 'containerd-shim-runc-v2' : undefined;
  if (name === 'nodejs') return services.includes('nodered.service') ? 'node' : undefined;
  return name.startsWith('vendor-') && services.includes(`${name}.service`) ? name : undefined;
}
