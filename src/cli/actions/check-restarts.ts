/** Adds to `proxroll check` what a restart of each enrolled guest and other machine would not bring back, whatever is pending today. */
import { readRestartRiskFacts } from '../../clients/linux/restart-risks.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { updateGuestAtRisk } from '../../engine/state-files/guests-at-risk.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Finding } from '../../model/run/finding.ts';
import { selectGuestsToPatch } from '../../stages/guests/selection/select-guests.ts';
import { selectMachinesToPatch } from '../../stages/machines/select-machines.ts';
import { getMachineConnectionTarget, type MachineToPatch } from '../../stages/os-patching/machine/machine.ts';
import { assessMachineRestart } from '../../stages/os-patching/restart-need/restart-risks.ts';
import { tryRead } from '../../stages/pve/discovery/try-read.ts';
import { mapMachines } from '../../engine/context/each-machine.ts';

export async function checkMachineRestarts(cluster: ClusterState, runtime: Runtime): Promise<readonly Finding[]> {
  const { config, ports } = runtime;
  const assess = async (machine: MachineToPatch): Promise<readonly Finding[]> => {
    const { guest, settings } = machine;
    if (guest?.config.known === true && guest.config.value.isWindows === true) return [];
    const hostShell = { shell: ports.shell, host: getMachineConnectionTarget(machine, cluster, config) };
    const facts = await tryRead(() => readRestartRiskFacts(hostShell, guest?.kind));
    // A machine that cannot be reached is not patched, which the plan reports.
    if (!facts.known) return [];
    if (guest !== undefined) await updateGuestAtRisk(ports.store, guest.vmid, facts.value);
    return settings.reboot === 'never' ? [] : (assessMachineRestart(machine, { riskFacts: facts.value }, cluster, config) ?? []);
  };
  const machines = [selectGuestsToPatch, selectMachinesToPatch].flatMap((select) => select(config, cluster).machines);
  return (await mapMachines(machines, { done: 'inspected', getNode: ({ guest }) => guest?.node }, runtime, assess)).flat();
}
