/** Memory of a node: what its guests take, and what ZFS keeps of the rest. */
import type { SimGuests } from '../guests/lifecycle.ts';
import type { SimNode } from './node.ts';
import { MiB } from '../world/spec.ts';
import type { SimTimers } from '../runtime/timers.ts';

interface MemoryWorld {
  readonly guests: SimGuests;
  readonly timers: SimTimers;
}

/** Memory in use on a node: its own and that of its guests, without ZFS's cache. */
export function getUsedMemoryBytes(world: MemoryWorld, node: SimNode): number {
  const used = world.guests.upOn(node.name).reduce((sum, guest) => sum + guest.takesBytes, node.otherMemoryBytes);
  return Math.min(node.memoryBytes, used);
}

/** ZFS's cache never gives back so much of the node's memory, unless somebody has set `zfs_arc_min`. */
export function getMinArcBytes({ memoryBytes }: Pick<SimNode, 'memoryBytes'>): number {
  return Math.floor(memoryBytes / 32);
}

/** It leaves so much free for whoever comes. */
const arcFreeShare = 1 / 64;
/** How fast it fills after a boot. */
const arcFillsBytesPerS = 20 * MiB;

/** What ZFS's cache holds now: `MemAvailable` does not count it as available, nor does `mem` of what nodes broadcast (`read_meminfo` of PVE::ProcFSTools). */
export function getArcSizeBytes(world: MemoryWorld, node: SimNode): number {
  const { arcBytes } = node.spec;
  if (arcBytes === undefined) return 0;
  const free = node.memoryBytes - getUsedMemoryBytes(world, node);
  const filled = Math.floor(((world.timers.now() - node.bootedAtMs) / 1000) * arcFillsBytesPerS);
  return Math.min(free, Math.max(Math.min(arcBytes, filled, free - Math.ceil(node.memoryBytes * arcFreeShare)), getMinArcBytes(node)));
}
