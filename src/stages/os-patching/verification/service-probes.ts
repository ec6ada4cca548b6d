/** Probes a machine's services from outside: the configured `checks`, and DNS if the machine serves it. */
import { runQuery } from '../../../clients/core/query.ts';
import { isDnsServerResponding, nameServersQuery, probeServiceAndGetFailure } from '../../../clients/linux/service-check.ts';
import { getMachineSettings } from '../../../config/machine-settings.ts';
import type { MachineDependency } from '../../../gates/disruption.ts';
import { knownValue, type QueryResult } from '../../../model/query-result.ts';
import { parseServiceCheck, type ServiceCheck } from '../../../model/network/service-check.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { getLocalShell, type RunContext } from '../../../engine/run-context.ts';

const dnsTransports = ['udp', 'tcp'] as const;
const formatDnsProbeName = (transport: (typeof dnsTransports)[number]): string => `DNS over ${transport.toUpperCase()}`;

export interface MachineAddressesAndPorts {
  readonly addresses: readonly string[];
  /** The sockets on which the machine listens, each written as `ADDRESS:PORT`. */
  readonly ports: readonly string[];
}

/** Detects any DNS server, such as Pi-hole, AdGuard Home, Unbound or BIND, by a non-loopback listener on port 53. */
export function isDnsServer({ ports }: Pick<MachineAddressesAndPorts, 'ports'>): boolean {
  return ports.some((socket) => socket.endsWith(':53') && !/^(127\.|\[?::1\]?:)/.test(socket));
}

export async function listPassingServiceChecks(
  step: MachineStep,
  endpoints: MachineAddressesAndPorts,
  { runtime }: RunContext,
): Promise<readonly string[]> {
  const [address] = endpoints.addresses;
  const names = address === undefined || !isDnsServer(endpoints) ? [] : dnsTransports;
  const passing = await Promise.all([
    ...getConfiguredServiceChecks(step, runtime).map(async (check) =>
      (await probeServiceAndGetFailure(check, address, runtime.ports)) === undefined ? [check.text] : [],
    ),
    ...names.map(async (transport) =>
      (await isDnsServerResponding(address ?? '', transport, runtime.ports)) ? [formatDnsProbeName(transport)] : [],
    ),
  ]);
  return passing.flat();
}

export function getConfiguredServiceChecks(step: MachineStep, { config }: Pick<RunContext['runtime'], 'config'>): readonly ServiceCheck[] {
  return getMachineSettings(config, step).checks.flatMap((text) => parseServiceCheck(text) ?? []);
}

/**
 * Checks whether the other name servers that the local node uses are responding. While this DNS server restarts, its clients, including apt
 * in every guest, need another working name server.
 *
 * @param addresses The addresses of the DNS server that is about to be patched.
 */
export async function readAlternativeDnsServers(
  addresses: readonly string[],
  context: RunContext,
): Promise<QueryResult<MachineDependency>> {
  const others = (await runQuery(getLocalShell(context), nameServersQuery)).filter((address) => !addresses.includes(address));
  const peers = others.map(async (address) => ({ address, answers: await isDnsServerResponding(address, 'udp', context.runtime.ports) }));
  return knownValue({ kind: 'dns', peers: await Promise.all(peers) });
}
