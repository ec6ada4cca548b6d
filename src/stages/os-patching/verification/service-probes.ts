/** Probes a machine's services from outside: the configured `checks`, and DNS if the machine serves it. */
import { runQuery } from '../../../clients/core/query.ts';
import { isDnsServerResponding, nameServersQuery, probeServiceAndGetFailure } from '../../../clients/linux/service-check.ts';
import { getMachineSettings } from '../../../config/machine-settings.ts';
import type { MachineDependency } from '../../../gates/disruption.ts';
import { knownValue, type QueryResult } from '../../../model/query-result.ts';
import { parseServiceCheck, type ServiceCheck } from '../../../model/network/service-check.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { getLocalShell, type RunContext } from '../../../engine/run-context.ts';
import { listProbesPassingAtBaseline } from '../../../engine/safety/recovery-gate.ts';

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

/** @param isBaseline - If true, a failed probe is repeated, because the result decides what is required after the upgrade. */
export function listPassingServiceChecks(
  step: MachineStep,
  endpoints: MachineAddressesAndPorts,
  isBaseline: boolean,
  context: RunContext,
): Promise<readonly string[]> {
  const { ports } = context.runtime;
  const [address] = endpoints.addresses;
  const transports = address === undefined || !isDnsServer(endpoints) ? [] : dnsTransports;
  const probes = new Map<string, () => Promise<boolean>>();
  for (const check of getConfiguredServiceChecks(step, context.runtime))
    probes.set(check.text, async () => (await probeServiceAndGetFailure(check, address, ports)) === undefined);
  for (const transport of transports)
    probes.set(formatDnsProbeName(transport), () => isDnsServerResponding(address ?? '', transport, ports));
  const listPassing = async (names: readonly string[]): Promise<readonly string[]> => {
    const passed = await Promise.all(names.map(async (name) => probes.get(name)?.()));
    return names.filter((_name, index) => passed[index] === true);
  };
  return isBaseline ? listProbesPassingAtBaseline([...probes.keys()], listPassing, context) : listPassing([...probes.keys()]);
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
