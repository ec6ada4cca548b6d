/** This is a minimal stage for tests: each lamp gets a new bulb in a single step. */
import type { SkippedMachine } from '../../../src/model/plan/plan.ts';
import { createMachineStep, type MachineStepHandler } from '../../../src/engine/context/step-handler.ts';
import { runOrReturnSkipReason } from '../../../src/engine/errors/failures.ts';
import type { PlannedMachine, MachinePatchStage } from '../../../src/engine/context/runtime.ts';
import type { MachineStageName, MachineStepName } from '../../../src/model/plan/machine-steps.ts';

/** These are the stage's machines. A broken lamp never lights, and the other faulty ones throw unexpected errors. */
export const bulbs = new Map<string, 'old' | 'new' | 'broken' | 'odd at a look' | 'odd in its turn' | 'odd afterwards'>();

function throwIf(lamp: string, bulb: string): void {
  if (bulbs.get(lamp) === bulb) throw new RangeError(`${lamp} gives a damaged date`);
}

const replace: MachineStepHandler = {
  traits: { deadlineKeys: ['maintenance'], attempts: 'other', awaited: 'the lamp to light', usuallyS: 10, work: 'installing packages' },
  pollMs: 1000,
  run: ({ machine }) => {
    throwIf(machine, 'odd in its turn');
    if (bulbs.get(machine) === 'old') bulbs.set(machine, 'new');
    return Promise.resolve();
  },
  probe: ({ machine }) => Promise.resolve(bulbs.get(machine) === 'new' ? { yes: true } : { yes: false, evidence: 'it is dark' }),
  onTimeout: ({ machine }, evidence) => ({
    code: 'upgrade.deadline',
    reason: { headline: `${machine} does not light`, evidence, advice: `look at ${machine}` },
  }),
};

// A real stage declares these names in `machine-steps.ts`.
const stageName = 'lamps' as MachineStageName;
const stepName = 'replace' as MachineStepName;

export const lamps: MachinePatchStage = {
  name: 'lamps',
  steps: { [stepName]: replace },
  plan: async (site) => {
    const due = [...bulbs].filter(([, bulb]) => bulb !== 'new').map(([lamp]) => lamp);
    const machines: PlannedMachine[] = [];
    const skippedMachines: SkippedMachine[] = [];
    for (const lamp of due) {
      const track = await runOrReturnSkipReason(lamp, site, () => {
        throwIf(lamp, 'odd at a look');
        return {
          stage: 'lamps',
          machine: lamp,
          steps: [createMachineStep(stageName, lamp, stepName, replace, 'its bulb is old')],
          plannedWork: ['a new bulb'],
        };
      });
      if ('why' in track) skippedMachines.push({ subject: lamp, ...track });
      else machines.push(track);
    }
    return { machines, skippedMachines };
  },
  listConfiguredMachines: () => [...bulbs.keys()],
  undo: ({ machine }) => {
    throwIf(machine, 'odd afterwards');
    return undefined;
  },
};
