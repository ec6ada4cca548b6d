/** Finds the services and containers that a plan's restarts would end, because nothing starts them at boot. */
import { runQueries } from '../../clients/core/query.ts';
import { getMachineSshTarget } from '../../config/machine-settings.ts';
import { canEnterGuest } from '../../gates/machine-health/health-baseline.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { isEndedByRestart, listKnownWorkloads, type EndedWorkloads } from '../../model/health/workload.ts';
import type { Plan } from '../../model/plan/plan.ts';
import { listPlannedInterruptions, type PlannedInterruption } from '../../model/plan/planned-interruptions.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { ShellError, type Host } from '../../ports/shell.ts';
import { getGuestCommandTarget } from '../context/guest-host.ts';
import type { Runtime } from '../context/runtime.ts';
import { readWorkloads, workloadQueries } from '../health/read-workloads.ts';

const maxNamed = 50;

export async function findEndedWorkloads(plan: Plan, cluster: ClusterState, runtime: Runtime): Promise<readonly EndedWorkloads[]> {
  const restarts = listPlannedInterruptions(plan).filter(({ kind, effect }) => kind !== 'node' && effect !== 'freeze');
  const read = async (restart: PlannedInterruption): Promise<readonly EndedWorkloads[]> => {
    const host = findHost(restart, cluster, runtime);
    if (host === undefined) return [];
    const hostShell = { shell: runtime.ports.shell, host };
    try {
      const ended = listKnownWorkloads(await readWorkloads(hostShell, await runQueries(hostShell, workloadQueries))).filter(
        isEndedByRestart,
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
    const access = getMachineSshTarget(config, { node: title });
    return access.ssh && { name: title, own: false, ...access };
  }
  const guest = valueOrDefault(cluster.guests, []).find((other) => other.vmid === vmid);
  return guest !== undefined && canEnterGuest(guest, config) ? getGuestCommandTarget(guest, cluster, config) : undefined;
}
