/** Adds bad kernels and canary guests to a seed. */
import { SeededRandom } from '../../sim/runtime/random.ts';
import type { WorldSpec } from '../../sim/world/spec.ts';
import type { SeedWorld } from './world.ts';

type Action = Readonly<Record<string, unknown>>;

/** Names one or two guests as canaries. Most are on a node that can try updates first, but any may be stopped or on proxroll's node. */
export function drawCanaries(seed: number, drawn: SeedWorld): SeedWorld {
  const stream = new SeededRandom(seed).stream('canaries');
  if (!stream.chance(0.12)) return drawn;
  const { world, config } = drawn;
  const guests = stream.shuffled(Object.entries(world.guests ?? {}));
  const usable = guests.filter(([, { on }]) => on !== drawn.ownNode && (world.nodes[on]?.pending ?? []).length > 0);
  const chosen = (usable.length > 0 && stream.chance(0.8) ? usable : guests).slice(0, 1 + stream.int(2));
  const canaries = Object.fromEntries(chosen.map(([vmid, { name = '' }]) => [vmid, name]));
  return {
    ...drawn,
    config: { ...config, guests: { ...(config['guests'] as object | undefined), canaries } },
  };
}

/** In a fifth of the worlds in which several nodes get a kernel, it hangs, logs errors a little later, or is pinned back by an operator. */
export function drawBadKernel(seed: number, { nodes }: WorldSpec): readonly Action[] {
  const stream = new SeededRandom(seed).stream('bad kernel');
  const due = Object.entries(nodes).flatMap(([node, { newKernel }]) => (newKernel === undefined ? [] : [{ node, kernel: newKernel }]));
  if (due.length < 2) return [];
  if (!stream.chance(0.2)) return drawBadDriver(seed, nodes, stream.pick(due).kernel);
  const { node, kernel } = stream.pick(due);
  const says = 'e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang';
  return [
    stream.pick<Action>([
      { when: 'start', regression: 'hangs-at-boot', kernel },
      { when: 'start', regression: 'logs-error', kernel, after: `${stream.pick([40, 90, 200])}s`, says },
      { when: `pve/${node}/rejoin done`, person: 'pins-previous-kernel', node },
    ]),
  ];
}

/** In a tenth of the other worlds, the kernel breaks a part of each node that boots it. Only a rollback repairs that. */
function drawBadDriver(seed: number, nodes: WorldSpec['nodes'], kernel: string): readonly Action[] {
  const stream = new SeededRandom(seed).stream('bad driver');
  // A node that already runs the kernel in good health shows that its drivers work.
  if (!stream.chance(0.1) || Object.values(nodes).some((node) => node.kernel === kernel)) return [];
  const hasOsds = Object.values(nodes).some(({ osds = [] }) => osds.length > 0);
  const symptoms: readonly Action[] = [
    { regression: 'loses-a-pool-disk' },
    { regression: 'stays-outside-the-cluster' },
    { regression: 'loses-link', link: 'vmbr0' },
    { regression: 'fails-unit', unit: 'pveproxy' },
  ];
  return [{ when: 'start', kernel, ...(hasOsds && stream.chance(0.5) ? { regression: 'osds-do-not-start' } : stream.pick(symptoms)) }];
}
