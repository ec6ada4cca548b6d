/** The memory usage of a node: its guests, and the ZFS ARC in what remains. */
import type { SimGuests } from '../guests/lifecycle.ts';
import type { SimNode } from './node.ts';
import { MiB } from '../world/spec.ts';
import type { SimTimers } from '../runtime/timers.ts';

interface MemoryWorld {
  readonly guests: SimGuests;
  readonly timers: SimTimers;
}

/** Returns the memory used by the host and its guests, excluding the ZFS ARC. */
export function getUsedMemoryBytes(world: MemoryWorld, node: SimNode): number {
  const used = world.guests.upOn(node.name).reduce((sum, guest) => sum + guest.usedMemoryBytes, node.otherMemoryBytes);
  return Math.min(node.memoryBytes, used);
}

/** Returns the size below which the ARC never shrinks, unless `zfs_arc_min` is set. */
export function getMinArcBytes({ memoryBytes }: Pick<SimNode, 'memoryBytes'>): number {
  return Math.floor(memoryBytes / 32);
}

/** The ARC leaves this share of the memory free. */
const arcFreeShare = 1 / 64;
/** The ARC grows at this rate after a boot. */
const arcFillsBytesPerS = 20 * MiB;

/**
 * Returns the current size of the ARC. Neither `MemAvailable` nor the `mem` value that nodes broadcast counts it as free
 * (`read_meminfo` in PVE::ProcFSTools).
 */
export function getArcSizeBytes(world: MemoryWorld, node: SimNode): number {
  const { arcBytes } = node.spec;
  if (arcBytes === undefined) return 0;
  const free = node.memoryBytes - getUsedMemoryBytes(world, node);
  const filled = Math.floor(((world.timers.now() - node.bootedAtMs) / 1000) * arcFillsBytesPerS);
  return Math.min(free, Math.max(Math.min(arcBytes, filled, free - Math.ceil(node.memoryBytes * arcFreeShare)), getMinArcBytes(node)));
}
