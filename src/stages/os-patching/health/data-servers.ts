/** Finds out whether a guest runs a server that holds the data of others, or keeps its own data on shares. */
import type { HostShell } from '../../../clients/core/command.ts';
import { optionalQuery, runQueries, type QueryResults } from '../../../clients/core/query.ts';
import { listeningPortsQuery } from '../../../clients/linux/os-facts.ts';
import { runningProgramNamesQuery } from '../../../clients/linux/server-processes.ts';
import { activeMountsAndSharesQuery, fstabMountsAndSharesQuery, mergeShares } from '../../../clients/linux/share-mounts.ts';
import type { MountedShare } from '../../../model/guests/outside-data.ts';
import { readWorkloads, workloadQueries } from '../../../engine/health/read-workloads.ts';
import { findDataServer, type DataServer } from '../../../model/database-detection/data-servers.ts';
import { listKnownWorkloads, type Workload, type WorkloadReading } from '../../../model/health/workload.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { ShellError } from '../../../ports/shell.ts';
import { listBaselineWorkloads, type MachineHealthBaseline } from './recorded-baseline.ts';

/** A container can have any name, so only the programs show what runs in it. */
export const dataServerQueries = { programs: optionalQuery(runningProgramNamesQuery), listeners: listeningPortsQuery };

function listActiveNames(workloads: readonly Workload[]): readonly string[] {
  return workloads.flatMap(({ name, state }) => (state === 'stopped' ? [] : name));
}

export function identifyDataServer(
  reading: WorkloadReading,
  { programs, listeners }: QueryResults<typeof dataServerQueries>,
): DataServer | undefined {
  const sockets = valueOrDefault(listeners, []).map(({ place }) => place);
  return findDataServer([...listActiveNames(listKnownWorkloads(reading)), ...valueOrDefault(programs, [])], sockets);
}

export const shareQueries = { mounts: activeMountsAndSharesQuery, fstab: fstabMountsAndSharesQuery };

export function listShares({ mounts, fstab }: QueryResults<typeof shareQueries>): readonly MountedShare[] {
  return mergeShares(mounts.known ? mounts.value.shares : [], fstab);
}

export interface HeldData {
  readonly dataServer: DataServer | undefined;
  readonly shares: readonly MountedShare[];
}

/** A guest that does not answer is left to its turn, which cannot begin without a baseline. */
export async function readHeldData(hostShell: HostShell): Promise<HeldData> {
  const engines = { docker: optionalQuery(workloadQueries.docker), podman: optionalQuery(workloadQueries.podman) };
  try {
    const results = await runQueries(hostShell, { ...workloadQueries, ...engines, ...dataServerQueries, ...shareQueries });
    return { dataServer: identifyDataServer(await readWorkloads(hostShell, results), results), shares: listShares(results) };
  } catch (error) {
    if (!(error instanceof ShellError)) throw error;
    return { dataServer: undefined, shares: [] };
  }
}

export function findDataServerInBaseline(baseline: MachineHealthBaseline): DataServer | undefined {
  const { programs = [], ports = [] } = baseline;
  return findDataServer([...listActiveNames(listBaselineWorkloads(baseline)), ...programs], ports);
}
