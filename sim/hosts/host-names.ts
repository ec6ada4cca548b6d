/** The host names that the simulated network's DNS knows. */
import type { WorldSpec } from '../world/spec.ts';

export function listAddressesOfName({ hostNames = [] }: Pick<WorldSpec, 'hostNames'>, host: string): readonly string[] {
  return hostNames.flatMap(({ name, address }) => (name === host ? [address] : []));
}

/** Returns the first address of a name. An address, or a name that is unknown, is returned as it is. */
export function resolveHost(world: Pick<WorldSpec, 'hostNames'>, host: string): string {
  return listAddressesOfName(world, host)[0] ?? host;
}
