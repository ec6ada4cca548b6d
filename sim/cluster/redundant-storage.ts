/** DRBD, multipath and GlusterFS. Each system has one volume, to which every node that uses the system contributes. */
import type { RedundancySystem } from '../../src/model/storage/storage-redundancy.ts';
import type { SimNode } from '../hosts/node.ts';
import type { SimCluster } from './cluster.ts';

export function usesRedundancySystem(world: Pick<SimCluster, 'storages'>, node: SimNode, system: RedundancySystem): boolean {
  if (node.spec.redundantStorage?.includes(system) === true) return true;
  return system === 'drbd' && !node.isPlain && world.storages.allowedOn(node).some(({ type }) => type === 'drbd');
}

export function getResyncMs(node: SimNode): number {
  return node.spec.resyncMs ?? 90_000;
}

/** Returns the state of the node's DRBD copy, GlusterFS brick or second path. */
export function getSimMemberState(world: SimCluster, node: SimNode): 'healthy' | 'syncing' | 'failed' | 'offline' {
  if (!node.alive) return 'offline';
  if (node.spec.redundancyFailed === true) return 'failed';
  return node.bootedAtMs > world.beganMs && world.timers.now() - node.bootedAtMs < getResyncMs(node) ? 'syncing' : 'healthy';
}
