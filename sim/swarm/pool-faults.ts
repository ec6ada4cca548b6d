/** Random faults of the pool under a guest, while the guest is upgraded or rolled back. Those of the pool itself end after some minutes. */
import { listGuestVolumes, type PoolVolume } from '../cluster/pools.ts';
import { injectFault, type FaultContext } from '../faults/fault.ts';
import { poolFaults, zfsAdditions } from '../faults/pool.ts';
import type { SimGuest } from '../guests/guest.ts';
import type { RandomStream } from '../runtime/random.ts';

/** A hold on the run's own snapshot only keeps it from being deleted. */
const drawnAdditions = zfsAdditions.filter((addition) => addition !== 'hold-on-latest');

export function makePoolsMisbehave(context: FaultContext, isOver: () => boolean): void {
  const { world } = context;
  const stream = world.random.stream('pool faults');
  const troubled = new Set<string>();
  const disturb = (guest: SimGuest | undefined, chance: number): void => {
    const [found] = guest === undefined ? [] : listGuestVolumes(world, guest);
    if (found === undefined || !['lvmthin', 'zfspool'].includes(found.type) || isOver() || !stream.chance(chance)) return;
    const pool = `${found.node.name}/${found.storage}`;
    if (troubled.has(pool)) return;
    if (found.type === 'zfspool' && stream.chance(0.5))
      return injectFault(context, poolFaults.addsToZfs(found.guest.vmid, stream.pick(drawnAdditions)));
    troubled.add(pool);
    troublePool(context, found, stream, () => troubled.delete(pool));
  };
  world.log.listen(({ event }) => {
    if (event.type === 'volume' && !event.exists) disturb(world.guests.find(event.vmid), 0.5);
    if (event.type !== 'package.changed' && (event.type !== 'apt.started' || event.what !== 'upgrade')) return;
    disturb(
      world.guests.all.find(({ inside }) => inside?.name === event.node),
      0.2,
    );
  });
}

function troublePool(context: FaultContext, { storage, node }: PoolVolume, stream: RandomStream, onEnd: () => void): void {
  const { storages, timers, guests } = context.world;
  const { totalBytes, usedBytes } = storages.getUsage(storage, node);
  const [fault, repair] = stream.chance(0.2)
    ? [poolFaults.becomes(storage, node.name, 'unhealthy'), poolFaults.becomes(storage, node.name, 'healthy')]
    : [
        poolFaults.isUsedTo(storage, node.name, 100, stream.chance(0.5)),
        poolFaults.isUsedTo(storage, node.name, Math.floor((100 * usedBytes) / totalBytes)),
      ];
  injectFault(context, fault);
  timers.after(stream.pick([20_000, 90_000, 240_000]), () => {
    injectFault(context, repair);
    for (const guest of guests.on(node.name)) if (guest.status === 'io-error') guests.resume(guest);
    onEnd();
  });
}
