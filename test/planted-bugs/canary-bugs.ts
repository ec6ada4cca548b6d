/** Planted bugs that blame an innocent update for a canary. */
import type { Ports } from '../../src/ports/ports.ts';
import { createFailurePause } from '../../src/stages/pve/steps/verify/canary-pauses.ts';
import type { PlantedBug } from './bugs.ts';

/** Each record then names only its own package, as if that had been tried alone. */
function withSingleSuspects(real: Ports): Ports {
  const read = async (path: string): Promise<string | undefined> =>
    (await real.store.read(path))?.replace(
      /"package":("[^"]+"),"version":("[^"]+"),("failure":"[^"]+"),"suspects":\[.*?\]/g,
      '"package":$1,"version":$2,$3,"suspects":[{"name":$1,"version":$2}]',
    );
  const store = new Proxy(real.store, { get: (target, key: keyof Ports['store']) => (key === 'read' ? read : target[key].bind(target)) });
  return { ...real, store };
}

const canaryWorld = `world: three-nodes
due: []
nodes:
  pve2: &node { pending: [{ name: pve-qemu-kvm, from: 10.1.2-4, to: 10.2.1-1, older: [10.1.2-4] }, { name: qemu-server, to: 9.1.9 }] }
  pve3: *node
config: { guests: { canaries: { 102: db } } }
`;

export const plantedCanaryBugs: readonly PlantedBug[] = [
  {
    invariant: 65,
    bug: 'a backup of the canary counts as its failure',
    scenario: `${canaryWorld}do: [{ when: apt upgrade begins on pve2, person: starts-backup, guest: 102, takes: 5m }]`,
    handlers: ({ canary }) => ({
      canary: {
        ...canary,
        dependencies: async (step, remembered, context) => {
          const dependencies = (await canary.dependencies?.(step, remembered, context)) ?? [];
          if (dependencies.some((one) => one.known && one.value.kind === 'lock'))
            throw createFailurePause(step, 'does not start', 'locked');
          return dependencies;
        },
      },
    }),
  },
  {
    invariant: 65,
    bug: 'a suspect stays blocked after the rollback of the other one',
    scenario: `${canaryWorld}weeks: 2
do:
  - { when: start, regression: guests-do-not-start, guests: [102], package: pve-qemu-kvm, version: 10.2.1-1 }
  - { when: +10m after run paused, person: rolls-back, node: pve2, package: pve-qemu-kvm }`,
    ports: withSingleSuspects,
    hours: 8 * 24,
  },
];
