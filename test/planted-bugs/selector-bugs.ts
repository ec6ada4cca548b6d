/** Planted bugs that give a guest the settings of other guests. */
import type { PlantedBug } from './bugs.ts';
import { withRewrittenOutput } from './ports.ts';

function overlookPools(bug: string, patch: string): PlantedBug {
  return {
    invariant: 11,
    bug,
    scenario: `world: three-nodes
due: []
guests:
  201: { kind: lxc, name: app, on: pve1, pool: lab, inside: { pending: [{ name: curl, from: '1', to: '2' }] } }
config: { guests: { patch: ${patch} } }`,
    ports: (real) => withRewrittenOutput(real, ({ argv }, { stdout }) => (argv.includes('^pool:') ? '' : stdout)),
  };
}

export const plantedSelectorBugs: readonly PlantedBug[] = [
  overlookPools('a guest is patched although its pool is excluded', '{ type:ct: true, pool:lab: false }'),
  overlookPools('a guest lacks the snapshot of its pool', '{ type:ct: { snapshot: false }, pool:lab: { snapshot: true } }'),
  overlookPools('a guest gets a snapshot that its pool turns off', '{ type:ct: { snapshot: true }, pool:lab: { snapshot: false } }'),
];
