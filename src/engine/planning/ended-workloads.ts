/** Finds the services and containers that a plan's restarts end, and that proxroll starts again because the boot does not. */
import { runQueries } from '../../clients/core/query.ts';
import { getMachineSshTarget } from '../../config/machine-settings.ts';
import { canEnterGuest } from '../../gates/machine-health/health-baseline.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { listKnownWorkloads, type EndedWorkloads } from '../../model/health/workload.ts';
import type { Plan } from '../../model/plan/plan.ts';
import { listPlannedInterruptions, type PlannedInterruption } from '../../model/plan/planned-interruptions.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { ShellError, type Host } from '../../ports/shell.ts';
import { getGuestCommandTarget } from '../context/guest-host.ts';
import type { Runtime } from '../context/runtime.ts';
import { readWorkloads, workloadQueries } from '../health/read-workloads.ts';
import { ephemeralWorkloadsQuery } from '../../clients/linux/ephemeral-workloads.ts';
import { listStartedByHand } from '../../model/health/started-by-hand.ts';
import { updateGuestAtRisk } from '../state-files/guests-at-risk.ts';

const maxNamed = 50;

export async function findEndedWorkloads(plan: Plan, cluster: ClusterState, runtime: Runtime): Promise<readonly EndedWorkloads[]> {
  const restarts = listPlannedInterruptions(plan).filter(({ kind, effect }) => kind !== 'node' && effect !== 'freeze');
  const read = async (restart: PlannedInterruption): Promise<readonly EndedWorkloads[]> => {
    const host = findHost(restart, cluster, runtime);
    if (host === undefined) return [];
    const hostShell = { shell: runtime.ports.shell, host };
    try {
      const { ephemeral, ...facts } = await runQueries(hostShell, { ...workloadQueries, ephemeral: ephemeralWorkloadsQuery });
      const lost = valueOrDefault(ephemeral, []);
      // It may have been started since the guest's last inspection, and must hold back the node's turn all the same.
      if (lost.length > 0 && restart.vmid !== undefined) await updateGuestAtRisk(runtime.ports.store, restart.vmid, { ephemeral });
      const ended = listStartedByHand(listKnownWorkloads(await readWorkloads(hostShell, facts))).filter(
        ({ startMode, name }) => startMode === 'manual' && lost.every((one) => one.name !== name),
      );
      return ended.length === 0
        ? []
        : [{ machine: restart.title, workloads: ended.slice(0, maxNamed).map(({ kind, name }) => ({ kind, name })) }];
    } catch (error) {
      // The machine's own stage reports that it cannot be reached.
      if (error instanceof ShellError) return [];
      throw error;
    }
  };
  return (await Promise.all([...new Map(restarts.map((restart) => [restart.title, restart])).values()].map(read))).flat();
}

/** Returns `undefined` for a machine that proxroll may not or cannot enter. */
function findHost({ title, vmid }: PlannedInterruption, cluster: ClusterState, { config }: Runtime): Host | undefined {
  if (vmid === undefined) {
    const access = getMachineSshTarget(config, { machine: title });
    return access.ssh && { name: title, own: false, ...access };
  }
  const guest = valueOrDefault(cluster.guests, []).find((other) => other.vmid === vmid);
  return guest !== undefined && canEnterGuest(guest, config) ? getGuestCommandTarget(guest, cluster, config) : undefined;
}
