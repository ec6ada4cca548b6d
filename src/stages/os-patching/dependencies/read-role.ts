/** Reads what a guest does for others, which decides who may restart beside it. */
import { systemdServiceByProcessQuery } from '../../../clients/linux/autostart.ts';
import { errorToUnknownQueryResult, ifInstalled, runQueries } from '../../../clients/core/query.ts';
import { globalIpAddressesQuery, listeningPortsQuery } from '../../../clients/linux/os-facts.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { MachineRole } from '../../../gates/machine-health/machine-roles.ts';
import type { MachinePlan } from '../../../model/plan/plan.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { establishedConnectionsQuery } from '../clients/connections.ts';
import { netstatListenersQuery } from '../clients/openrc.ts';
import { getGuestCommandTarget } from '../../../engine/context/guest-host.ts';

const roleQueries = {
  listeners: ifInstalled(listeningPortsQuery),
  plainListeners: netstatListenersQuery,
  processes: systemdServiceByProcessQuery,
  addresses: globalIpAddressesQuery,
  connections: establishedConnectionsQuery,
};

/** Returns `undefined` if the guest's ports cannot be read. Without its connections it names no services, so it is never down with another. */
export async function readGuestRole({ steps: [step] }: MachinePlan, context: RunContext): Promise<MachineRole | undefined> {
  const [cluster, { ports, config }] = [context.getClusterState(), context.runtime];
  const guest = valueOrDefault(cluster.guests, []).find(({ vmid }) => vmid === step?.guest?.vmid);
  if (guest === undefined) return undefined;
  const hostShell = { shell: ports.shell, host: getGuestCommandTarget(guest, cluster, config) };
  const results = await runQueries(hostShell, roleQueries).catch(errorToUnknownQueryResult);
  if ('known' in results || !results.listeners.known) return undefined;
  const listeners = results.listeners.value ?? valueOrDefault(results.plainListeners, undefined);
  if (listeners === undefined) return undefined;
  const processes = valueOrDefault(results.processes, []);
  const isComplete = results.connections.known && results.addresses.known;
  return {
    services: isComplete ? [...new Set(processes.flatMap(({ service }) => service ?? []))] : [],
    listeners: listeners.map(({ place, pids = [] }) => ({
      socket: place,
      owner: processes.find(({ pid, service }) => pids.includes(pid) && service !== undefined)?.service,
    })),
    addresses: valueOrDefault(results.addresses, []),
    connections: valueOrDefault(results.connections, []),
  };
}
