/** Divides the used memory of a node among its guests, because discovery does not reveal what each of them takes from the node. */
import type { MemoryFacts, NodeFacts } from '../../../src/model/cluster/node.ts';
import { getRequiredMemoryBytes, isKnownToBeRunning, type GuestFacts } from '../../../src/model/guests/guest.ts';
import { valueOrDefault } from '../../../src/model/query-result.ts';
import { getMinArcBytes } from '../../hosts/memory.ts';
import { defaultHostMemoryBytes } from '../../hosts/node.ts';
import { GiB } from '../../world/spec.ts';

export interface NodeMemoryUse {
  /** What each running guest takes, by VMID. */
  readonly guestBytes: ReadonlyMap<number, number>;
  /** What the node uses apart from its guests. */
  readonly otherBytes: number;
}

/** The host keeps its typical share, and the guests get the rest as far as they can use it. */
export function divideNodeMemory({ name, host }: NodeFacts, guests: readonly GuestFacts[]): NodeMemoryUse {
  const ranges = guests.filter((guest) => guest.node === name && !guest.template && isKnownToBeRunning(guest)).map(getMemoryRange);
  const [minBytes, maxBytes] = [sum(ranges.map(({ min }) => min)), sum(ranges.map(({ max }) => max))];
  const memory = host.answered && host.facts.memory.known ? host.facts.memory.value : undefined;
  const usedBytes =
    memory === undefined
      ? maxBytes + defaultHostMemoryBytes
      : Math.max(0, memory.totalBytes - memory.availableBytes - getReservedArcBytes(memory));
  const share = maxBytes === minBytes ? 1 : Math.min(1, Math.max(0, usedBytes - defaultHostMemoryBytes - minBytes) / (maxBytes - minBytes));
  const guestBytes = new Map(ranges.map(({ vmid, min, max }) => [vmid, Math.round(min + share * (max - min))]));
  return { guestBytes, otherBytes: Math.max(0, usedBytes - sum([...guestBytes.values()])) };
}

/** The planner sizes containers and ballooning VMs by their usage, so the copy has to report a usage that leads to the same size. */
function getMemoryRange(guest: GuestFacts): { readonly vmid: number; readonly min: number; readonly max: number } {
  const { vmid, usedBytes = 0 } = guest;
  const configuredBytes = valueOrDefault(guest.memoryBytes, 2 * GiB);
  const getSize = (used: number): number => valueOrDefault(getRequiredMemoryBytes({ ...guest, usedBytes: used }), configuredBytes);
  if (guest.usedBytes === undefined || getSize(0) === configuredBytes) return { vmid, min: 0, max: configuredBytes };
  return { vmid, min: usedBytes, max: getSize(usedBytes) === configuredBytes ? Math.max(usedBytes, configuredBytes) : usedBytes };
}

/** The minimum size of the ZFS ARC counts as used memory, and the simulator adds it by itself. */
export function getReservedArcBytes({ totalBytes, cachedBytes }: MemoryFacts): number {
  return cachedBytes === undefined ? 0 : getMinArcBytes({ memoryBytes: totalBytes });
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, item) => total + item, 0);
}
