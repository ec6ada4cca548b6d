/** Generates random placement problems for the migration benchmark. */
import { gib } from '../src/model/text/format.ts';
import type { PlacementProblem } from '../src/stages/pve/placement/solver/problem.ts';
import type { RandomStream } from '../sim/runtime/random.ts';

/**
 * Generates a mix of 128, 256 and 384 GiB nodes with guests of 1 to 32 GiB. The guests do not return to their original nodes.
 * @param filled The fraction of the cluster's memory that the guests use.
 */
export function generatePlacementProblem(nodeCount: number, filled: number, draw: RandomStream): PlacementProblem {
  const below = (limit: number) => draw.int(limit);
  const nodes = Array.from({ length: nodeCount }, (_, index) => ({ name: `pve${index + 1}`, capacityBytes: (1 + below(3)) * 128 * gib }));
  const free = nodes.map((node) => node.capacityBytes);
  let wanted = Math.floor((filled * free.reduce((sum, bytes) => sum + bytes, 0)) / gib);
  const guests: PlacementProblem['guests'][number][] = [];
  while (wanted > 0) {
    const bytes = Math.min(wanted, 1 + below(32)) * gib;
    const roomy = free.flatMap((room, node) => (room >= bytes ? [node] : []));
    const node = roomy[below(roomy.length)];
    if (node === undefined) continue;
    free[node] = (free[node] ?? 0) - bytes;
    wanted -= bytes / gib;
    guests.push({ vmid: 100 + guests.length, bytes, node, allowed: nodes.map(() => true), mover: 'us' });
  }
  return { nodes, guests, turns: nodes.map((_, node) => node), returns: false, oneWay: true };
}

/** Generates a home lab: nodes of different sizes with a few guests, some of which are restricted to certain nodes. */
export function generateSmallPlacementProblem(draw: RandomStream): PlacementProblem {
  const nodes = Array.from({ length: 2 + draw.int(4) }, (_, index) => ({
    name: `pve${index + 1}`,
    capacityBytes: 8 * 2 ** draw.int(4) * gib,
  }));
  const free = nodes.map((node) => node.capacityBytes);
  let wanted = (0.3 + draw.next() / 2) * free.reduce((sum, bytes) => sum + bytes, 0);
  const guests: PlacementProblem['guests'][number][] = [];
  for (let tries = 0; wanted > 0 && guests.length < 14 && tries < 100; tries++) {
    const bytes = 2 ** draw.int(5) * gib;
    const node = draw.int(nodes.length);
    if ((free[node] ?? 0) < bytes) continue;
    free[node] = (free[node] ?? 0) - bytes;
    wanted -= bytes;
    const allowed = nodes.map((_, other) => other === node || draw.next() < 0.85);
    guests.push({ vmid: 100 + guests.length, bytes, node, allowed, mover: 'us' });
  }
  const returns = draw.next() < 0.5;
  return { nodes, guests, turns: nodes.map((_, node) => node), returns, oneWay: !returns };
}
