/** Finds out what would be disrupted if a guest or another machine were restarted or rolled back now. */
import { bootIdAndPid1StartTimeQuery } from '../../../clients/linux/os-facts.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { providesQuorumVote, type MachineIdentity } from '../../../gates/disruption/dependencies.ts';
import { assessMachineDowntime, type MachineDependency } from '../../../gates/disruption/disruption.ts';
import type { QueryResult } from '../../../model/query-result.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { readQuorumDependencyOnQdevice, readRouterDependencies, readStorageDependencies } from '../../pve/discovery/dependencies.ts';
import { identifyMachine } from '../health/identify-machine.ts';
import { readAlternativeDnsServers, isDnsServer } from '../health/service-probes.ts';
import { refreshMachineConnectionTarget, getListRecordedBeforePatching } from '../machine/define-step.ts';

/** The addresses were recorded before patching, because a broken machine cannot report them. */
function identifyRecordedMachine(step: MachineStep, context: RunContext): MachineIdentity {
  return identifyMachine(step, getListRecordedBeforePatching(step, 'addresses', context) ?? [], context);
}

/** Returns the running guests that have disks on this machine. */
export function readGuestsStoredOnMachine(
  step: MachineStep,
  context: RunContext,
  exceptVmids: readonly number[] = [],
): Promise<readonly QueryResult<MachineDependency>[]> {
  return readStorageDependencies([identifyRecordedMachine(step, context)], context, { exceptVmids });
}

/**
 * Returns the storages and the quorum vote that would be unavailable while this machine is rolled back. DNS service is not considered,
 * because a machine that needs a rollback is already broken.
 */
export async function readDependenciesDisruptedByRollback(
  step: MachineStep,
  context: RunContext,
): Promise<readonly QueryResult<MachineDependency>[]> {
  const machine = identifyRecordedMachine(step, context);
  const routing = await readRouterDependencies(machine.vmid, context);
  const votes = routing.length === 0 && (step.isVoting === true || providesQuorumVote(machine, context.getClusterState()));
  return [
    ...(await readStorageDependencies([machine], context)),
    ...routing,
    ...(votes ? [await readQuorumDependencyOnQdevice(context)] : []),
  ];
}

/** Returns the services that would be unavailable while the machine does not run. */
export async function readDependenciesDisruptedByOutage(
  step: MachineStep,
  context: RunContext,
): Promise<readonly QueryResult<MachineDependency>[]> {
  const isNameServer = isDnsServer({ ports: getListRecordedBeforePatching(step, 'ports', context) ?? [] });
  return [
    ...(await readDependenciesDisruptedByRollback(step, context)),
    ...(isNameServer ? [await readAlternativeDnsServers(getListRecordedBeforePatching(step, 'addresses', context) ?? [], context)] : []),
  ];
}

/**
 * Returns the services that would be disrupted by restarting the machine now.
 *
 * @param start The machine's boot ID from before the restart.
 */
export async function readDependenciesDisruptedByRestart(
  step: MachineStep,
  start: string,
  context: RunContext,
): Promise<readonly QueryResult<MachineDependency>[]> {
  const dependencies = await readDependenciesDisruptedByOutage(step, context);
  if (assessMachineDowntime(dependencies).kind === 'proceed') return dependencies;
  // If the boot ID has changed, the machine was already restarted by its node or by an earlier attempt, so this step will not disrupt
  // anything.
  await refreshMachineConnectionTarget(step, context);
  return (await runQuery(getHostShell(context, step.machine), bootIdAndPid1StartTimeQuery)) === start ? dependencies : [];
}
