/** Finds the rollbacks that lose data needlessly. It reads the simulated guests and storages, and neither proxroll's records nor its settings. */
import type { World } from '../../sim/world/world.ts';
import type { Observations } from './observations.ts';

/** A guest would have fitted if its full disks leave a quarter of the storage free. */
export function watchUnsavedRollbacks(world: World, storage: string, seen: Observations): void {
  world.log.listen(({ event, atMs }) => {
    if (event.type !== 'guest.went-back' || event.isSaved) return;
    const guest = world.guest(event.vmid);
    const node = world.node(guest.node);
    const { totalBytes, usedBytes } = world.storages.getUsage(storage, node);
    const bytes = guest.backedUpDisks.reduce((sum, disk) => sum + disk.bytes, 0);
    if (world.storages.availableOn(storage, node) && usedBytes + bytes <= 0.75 * totalBytes)
      seen.needlessLosses.push({ atMs, text: `${event.title} was not saved, although ${storage} had room for it` });
  });
}
