/** Random damage to a node that the run has already patched. */
import { cephFaults } from '../faults/ceph.ts';
import type { Fault } from '../faults/fault.ts';
import { nodeFaults } from '../faults/node.ts';
import { silentFaults } from '../faults/silent-damage.ts';
import type { RandomStream } from '../runtime/random.ts';
import type { World } from '../world/world.ts';

/** The damage lasts until the faults heal or the operator repairs it. Returns `undefined` if no node has been upgraded yet. */
export function drawWorsening(world: World, stream: RandomStream): Fault | undefined {
  const isPatched = (node: string) => world.log.commands.some(({ action, machine }) => machine === node && action === 'upgrade');
  const patched = world.nodes.filter(({ name, power }) => power === 'up' && isPatched(name));
  if (patched.length === 0) return undefined;
  const { name, zfs, osds } = stream.pick(patched);
  return stream.pick([
    nodeFaults.losesStorage(name, 'shared'),
    silentFaults.failsService(name, 'pveproxy'),
    silentFaults.losesInterface(name, 'eno1'),
    ...(zfs === 'healthy' ? [silentFaults.degradesPool(name)] : []),
    ...osds.slice(0, 1).map((id) => cephFaults.crashesDaemon(`osd.${id}`)),
  ]);
}
