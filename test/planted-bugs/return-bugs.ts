/** Planted bugs in the return of guests to their node. */
import { ignoringControlRequests } from '../../src/engine/requests/control-requests.ts';
import type { RunContext } from '../../src/engine/context/run-context.ts';
import type { NodeStepHandlers } from '../../src/engine/context/step-handler.ts';
import type { PlantedBug } from './bugs.ts';

const containerVmids = [121, 122, 123, 124, 125, 126, 127];
const containers = `guests:\n${containerVmids.map((vmid) => `  ${vmid}: { kind: lxc, on: pve3, memory: 1GiB }\n`).join('')}`;
const oneNodeDue = 'world: three-nodes\ndue: [pve3]\n';
const breakGuests = (...vmids: readonly number[]): string =>
  `do: [${vmids.map((vmid) => `{ when: pve3 rejoins, guest: ${vmid}, fails-to-start-on: pve3 }`).join(', ')}]`;
const closingWindow = `config: { windows: ['sun 04:00-04:45'], time_zone: UTC }\ndo: [{ when: pve/pve3/rejoin started, clock: jumps, by: 50m }]`;

function returnWith(change: (context: RunContext) => RunContext): (real: NodeStepHandlers) => Partial<NodeStepHandlers> {
  return (real) => ({ return: { ...real.return, run: (step, remembered, context) => real.return.run(step, remembered, change(context)) } });
}

/** Without the errors of their moves, the guests seem to have failed for reasons of their own. */
const forgetsFailures = returnWith((context) => ({
  ...context,
  record: (event) => context.record(event.type === 'guest.stays' ? withoutSuspicion(event) : event),
}));

function withoutSuspicion<E extends { readonly isTargetSuspect?: true }>({ isTargetSuspect: _, ...event }: E): Omit<E, 'isTargetSuspect'> {
  return event;
}

export const plantedReturnBugs: readonly PlantedBug[] = [
  {
    invariant: 11,
    bug: 'VMs use the extra moves',
    scenario: `${oneNodeDue}guests: { 111: { on: pve3 }, 112: { on: pve3 }, 113: { on: pve3 } }`,
    handlers: returnWith((context) => {
      const { config } = context.runtime;
      const limits = { ...config.limits, moves_at_once: 4, moves_per_target: 4 };
      return { ...context, runtime: { ...context.runtime, config: { ...config, limits } } };
    }),
  },
  {
    invariant: 35,
    bug: 'a return does not read the request to pause',
    scenario: `${oneNodeDue}${containers}do: [{ when: +2s after pve/pve3/return started, person: pauses }]`,
    handlers: (real) => ({
      return: {
        ...real.return,
        run: (step, remembered, context) =>
          real.return.run({ ...step, vmids: [103, ...containerVmids] }, remembered, ignoringControlRequests(context)),
      },
    }),
    hours: 1,
  },
  {
    invariant: 35,
    bug: 'HA maintenance ends after a wait, during which a pause was requested',
    scenario: `${oneNodeDue}guests: { 121: { kind: lxc, on: pve3, memory: 1GiB, ha: { state: started } } }
do: [{ when: +2s after pve/pve3/maintenance-off started, person: pauses }]`,
    handlers: (real) => ({
      'maintenance-off': {
        ...real['maintenance-off'],
        run: async (step, remembered, context) => {
          await context.runtime.ports.clock.sleep(60_000);
          await real['maintenance-off'].run(step, remembered, ignoringControlRequests(context));
        },
      },
    }),
    hours: 1,
  },
  {
    invariant: 9,
    bug: 'a return restarts containers after the window has closed',
    scenario: `${oneNodeDue}${containers}${closingWindow}`,
    handlers: returnWith((context) => ({
      ...context,
      runtime: { ...context.runtime, config: { ...context.runtime.config, windows: [] } },
    })),
    hours: 1,
  },
  {
    invariant: 60,
    bug: 'two VMs that have failed to migrate back are sent again',
    scenario: `${oneNodeDue}guests: { 104: { on: pve3, memory: 2GiB } }\n${breakGuests(103, 104)}`,
    handlers: forgetsFailures,
    hours: 1,
  },
  {
    invariant: 60,
    bug: 'every container is tried on a node on which none starts',
    scenario: `${oneNodeDue}${containers}${breakGuests(...containerVmids)}`,
    handlers: forgetsFailures,
    hours: 1,
  },
  {
    invariant: 60,
    bug: 'the next node is patched although two VMs cannot migrate back',
    scenario: `world: three-nodes\ndue: [pve2, pve3]\nguests: { 104: { on: pve3, memory: 2GiB } }\n${breakGuests(103, 104)}`,
    handlers: forgetsFailures,
    hours: 1,
  },
];
