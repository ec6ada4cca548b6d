import { excludeOtherMachinesAddresses, getMachineSshTarget } from '../../../config/machine-settings.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { MachineIdentity } from '../../../gates/disruption/dependencies.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { valueOrDefault } from '../../../model/query-result.ts';

/**
 * Returns the name and the addresses by which the cluster may refer to the step's machine.
 *
 * @param reported - The addresses that the machine itself has reported.
 */
export function identifyMachine(step: MachineStep, reported: readonly string[], context: RunContext): MachineIdentity {
  const { config } = context.runtime;
  const guest = valueOrDefault(context.getClusterState().guests, []).find(({ vmid }) => vmid === step.guest?.vmid);
  const { ssh } = getMachineSshTarget(config, step);
  return {
    name: guest?.name ?? step.machine,
    addresses: excludeOtherMachinesAddresses([...reported, ...(ssh === undefined ? [] : [ssh.address])], step, config),
    ...omitUndefined({ vmid: step.guest?.vmid }),
  };
}
