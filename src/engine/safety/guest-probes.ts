/** Probes a guest from outside: its guest agent, and the `checks` that the configuration has for it. */
import { guestAgentPingQuery } from '../../clients/proxmox/guests/agent-ping.ts';
import { globalIpAddressesQuery } from '../../clients/linux/os-facts.ts';
import { guestLocationsQuery } from '../../clients/proxmox/cluster/pmxcfs.ts';
import { runQuery, tryQuery } from '../../clients/core/query.ts';
import { probeServiceAndGetFailure } from '../../clients/linux/service-check.ts';
import { getMachineSettings, getMachineSshTarget } from '../../config/machine-settings.ts';
import type { Config } from '../../config/schema.ts';
import type { ProbeResult } from '../../gates/recovery.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { GuestFacts, GuestIdentity } from '../../model/guests/guest.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { parseServiceCheck } from '../../model/network/service-check.ts';
import { getHostShell, getLocalShell, type RunContext } from '../run-context.ts';
import { UnreadableStateError } from '../steps/transient-errors.ts';

/** This name is stored in journals, so it must not change. */
const agentProbe = 'guest-agent';

/** Lists the probes that can be tried on this guest. */
export function listGuestProbes(guest: GuestFacts, config: Config): readonly string[] {
  const hasAgent = guest.config.known && guest.config.value.agent !== undefined;
  return [...(hasAgent ? [agentProbe] : []), ...getMachineSettings(config, { node: guest.name, guest }).checks];
}

export interface GuestProbeResults {
  readonly results: readonly ProbeResult[];
  readonly address?: string;
}

/**
 * Runs the given probes against a guest. It throws a transient error if the guest's node cannot be queried.
 *
 * @param lastAddress - The address to use if the guest does not currently report an address.
 */
export async function probeGuest(
  { vmid, kind, title }: GuestIdentity,
  probes: readonly string[],
  lastAddress: string | undefined,
  context: RunContext,
): Promise<GuestProbeResults> {
  const { config, ports } = context.runtime;
  const node = (await runQuery(getLocalShell(context), guestLocationsQuery)).find((guest) => guest.vmid === vmid)?.node;
  if (node === undefined) throw new UnreadableStateError('the guest no longer exists');
  const results: ProbeResult[] = [];
  if (probes.includes(agentProbe))
    results.push({
      name: agentProbe,
      ...omitUndefined({ failure: await runQuery(getHostShell(context, node), guestAgentPingQuery(vmid)) }),
    });
  const checks = probes.flatMap((text) => parseServiceCheck(text) ?? []);
  if (checks.length === 0) return { results };
  // The IP address is read from inside the guest, because DHCP may have changed it. Running a command in the guest is acceptable, because
  // service checks exist only for guests that the administrator has configured for patching.
  const { ssh } = getMachineSshTarget(config, { node: title, guest: { kind, vmid } });
  const host = { name: title, own: false, ...omitUndefined({ ssh }), through: { node: context.hosts.get(node), kind, vmid } };
  const [address = lastAddress ?? ssh?.address] = valueOrDefault(await tryQuery({ shell: ports.shell, host }, globalIpAddressesQuery), []);
  const checked = checks.map(async (check) => ({
    name: check.text,
    ...omitUndefined({ failure: await probeServiceAndGetFailure(check, address, ports) }),
  }));
  return { results: [...results, ...(await Promise.all(checked))], ...omitUndefined({ address }) };
}
