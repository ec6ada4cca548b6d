/** Finds out whether a guest runs a server that holds the data of others. */
import type { HostShell } from '../../../clients/core/command.ts';
import { optionalQuery, runQueries, type QueryResults } from '../../../clients/core/query.ts';
import { listeningPortsQuery } from '../../../clients/linux/os-facts.ts';
import { runningProgramNamesQuery } from '../../../clients/linux/server-processes.ts';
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

/** A guest that does not answer is left to its turn, which cannot begin without a baseline. */
export async function readDataServer(hostShell: HostShell): Promise<DataServer | undefined> {
  const engines = { docker: optionalQuery(workloadQueries.docker), podman: optionalQuery(workloadQueries.podman) };
  try {
    const results = await runQueries(hostShell, { ...workloadQueries, ...engines, ...dataServerQueries });
    return identifyDataServer(await readWorkloads(hostShell, results), results);
  } catch (error) {
    if (!(error instanceof ShellError)) throw error;
    return undefined;
  }
}

export function findDataServerInBaseline(baseline: MachineHealthBaseline): DataServer | undefined {
  const { programs = [], ports = [] } = baseline;
  return findDataServer([...listActiveNames(listBaselineWorkloads(baseline)), ...programs], ports);
}
