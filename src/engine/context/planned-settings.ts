/**
 * Finds the settings of the machine that a step works on. A guest is identified once, when it is planned, and every step of its turn gets
 * that identity. The values come from the configuration, because commands may contain secrets and a pause may bring edits.
 */
import type { MachineSettings } from '../../config/guest-patching.ts';
import { getMachineSettings, type SelectableMachine } from '../../config/machine-settings.ts';
import type { SelectableGuest } from '../../model/guest-selectors/selector.ts';
import type { Plan } from '../../model/plan/plan.ts';
import type { MachineStep } from '../../model/plan/step.ts';
import { valueOrDefault, type QueryResult } from '../../model/query-result.ts';
import type { RunContext } from './run-context.ts';

/**
 * Returns the machine with the name, tags and pool that it had when it was planned. A step that is added later, such as a rollback, takes
 * them from the plan. Before there is a plan, a guest is taken as it is now.
 */
export function identifyPlannedMachine(
  { machine, guest, plannedGuest }: MachineStep,
  plan: Pick<Plan, 'machines'> | undefined,
  guests: QueryResult<readonly SelectableGuest[]>,
): SelectableMachine {
  if (guest === undefined) return { kind: 'host', machine };
  const isSameGuest = ({ vmid }: SelectableGuest) => vmid === guest.vmid;
  const known =
    plannedGuest ??
    plan?.machines?.flatMap(({ steps }) => steps[0]?.plannedGuest ?? []).find(isSameGuest) ??
    valueOrDefault(guests, []).find(isSameGuest);
  return { kind: 'guest', machine, guest: known ?? { ...guest, name: '', tags: [], unknownGroups: ['tag', 'pool'] } };
}

export function getPlannedMachine(step: MachineStep, context: RunContext): SelectableMachine {
  return identifyPlannedMachine(step, context.state().plan, context.getClusterState().guests);
}

export function getPlannedSettings(step: MachineStep, context: RunContext): MachineSettings {
  return getMachineSettings(context.runtime.config, getPlannedMachine(step, context));
}
