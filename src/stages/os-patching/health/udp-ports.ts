/** Reads the UDP ports of a machine's services. Most machines have none, and are asked only once. */
import type { HostShell } from '../../../clients/core/command.ts';
import { ifInstalled, runQueries } from '../../../clients/core/query.ts';
import { listPortsOfService, systemdServiceByProcessQuery } from '../../../clients/linux/autostart.ts';
import { udpServerPortsQuery } from '../clients/udp-ports.ts';
import { unwrapQueryResultOrThrow } from '../../../engine/errors/transient-errors.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { MachineHealthBaseline } from './recorded-baseline.ts';

/** @throws UnreadableStateError */
export async function addUdpBaseline(hostShell: HostShell, baseline: MachineHealthBaseline): Promise<MachineHealthBaseline> {
  const { services = [], ports = [], unattributedPorts = [] } = baseline;
  // A machine that names the owner of no TCP port will not name those of its UDP ports either.
  if (ports.length > 0 && unattributedPorts.length === ports.length) return baseline;
  const { sockets, owners } = await runQueries(hostShell, {
    sockets: ifInstalled(udpServerPortsQuery),
    owners: systemdServiceByProcessQuery,
  });
  const listeners = unwrapQueryResultOrThrow(sockets) ?? [];
  const udpPorts = [...new Set(services.flatMap((service) => listPortsOfService(service, listeners, valueOrDefault(owners, []))))];
  return udpPorts.length === 0 ? baseline : { ...baseline, udpPorts };
}

export async function observeUdpPorts(hostShell: HostShell, baseline: MachineHealthBaseline): Promise<MachineHealthBaseline> {
  if (baseline['udpPorts'] === undefined) return {};
  const { sockets } = await runQueries(hostShell, { sockets: udpServerPortsQuery });
  return sockets.known ? { udpPorts: sockets.value.map(({ place }) => place) } : {};
}
