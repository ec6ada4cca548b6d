/** Bugs in an update that only restarts the HA services. */
import type { PlantedBug } from './bugs.ts';
import { withRewrittenOutput } from './ports.ts';

const scenario = `world: three-nodes
due: []
nodes: { pve2: { pending: [{ name: pve-ha-manager, to: 5.0.8 }] } }
guests:
  103: { ha: { state: started } }
  120: { on: pve2, kind: lxc, name: wiki, memory: 1GiB }`;

const drainAllGuests: NonNullable<PlantedBug['handlers']> = (real) => ({
  upgrade: {
    ...real.upgrade,
    run: async (step, remembered, context) => {
      await real.drain.run({ id: 'pve/pve2/drain', kind: 'drain', machine: 'pve2', why: 'planted' }, {}, context);
      await real.upgrade.run(step, remembered, context);
    },
  },
});

/** The other packages take just long enough for the order to reach the HA manager, but not for the LRM to begin the move. */
export function buildLrmDeadlockScenario(faults = ''): string {
  const packages = ['bash', 'curl', 'file'].map((name) => `{ name: ${name}, from: '1', to: '2' }`);
  return `world: three-nodes
due: []
nodes: { pve2: { pending: [${packages.join(', ')}, { name: pve-ha-manager, to: 5.0.8 }] } }
guests: { 102: { ha: { state: started } }, 104: { on: pve2, ha: { state: started } } }
do: [{ when: package bash changes on pve2, guest: 102, is-moved-to: pve3 }, ${faults}]`;
}

export const plantedHaUpdateBugs: readonly PlantedBug[] = [
  {
    invariant: 71,
    bug: 'an LRM that hangs in its restart is overlooked',
    scenario: buildLrmDeadlockScenario(),
    ports: (real) => withRewrittenOutput(real, (_command, { stdout }) => stdout.replaceAll('"mode":"restart"', '"mode":"active"')),
    hours: 0.2,
  },
  {
    invariant: 70,
    bug: 'an update of the HA services moves the guests outside HA',
    scenario,
    handlers: drainAllGuests,
  },
  {
    invariant: 70,
    bug: 'an update of the HA services moves the guests outside HA, while an update that needs no drain is rejected',
    scenario: `${scenario.replace('pending: [', "pending: [{ name: curl, from: '1', to: '2' }, ")}
do: [{ when: pve/pve2/upgrade started, person: rejects, package: curl, version: '2' }]`,
    handlers: drainAllGuests,
  },
];
