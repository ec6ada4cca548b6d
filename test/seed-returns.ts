/** Adds trouble during the return of guests to a seed. */
import { SeededRandom } from '../sim/runtime/random.ts';
import type { WorldSpec } from '../sim/world/spec.ts';

/** In 15 % of the worlds, all guests of a patched node or one of them can no longer start there, which also fails a live migration. */
export function drawBrokenReturn(seed: number, { nodes, guests = {} }: WorldSpec): readonly Readonly<Record<string, unknown>>[] {
  const stream = new SeededRandom(seed).stream('broken return');
  const listVmids = (node: string): readonly number[] =>
    Object.entries(guests).flatMap(([vmid, { on }]) => (on === node ? [Number(vmid)] : []));
  const due = Object.entries(nodes).flatMap(([node, { newKernel }]) =>
    newKernel !== undefined && listVmids(node).length > 0 ? [node] : [],
  );
  if (due.length === 0 || !stream.chance(0.15)) return [];
  const crowded = due.filter((name) => listVmids(name).length > 1);
  const node = stream.pick(crowded.length > 0 ? crowded : due);
  const vmids = stream.chance(0.75) ? listVmids(node) : [stream.pick(listVmids(node))];
  return [{ when: `pve/${node}/rejoin done`, node, 'cannot-start': vmids }];
}
