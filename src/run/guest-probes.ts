/** Probes a guest from outside: its guest agent, and the `checks` that the configuration has for it. */
import { agentPingQuery } from '../clients/agent-ping.ts';
import { ownAddressesQuery } from '../clients/inside.ts';
import { vmlistQuery } from '../clients/pmxcfs.ts';
import { ask, attempt } from '../clients/query.ts';
import { whyFailing } from '../clients/service-check.ts';
import { settingsOf, sshWayOf } from '../config/patched-machines.ts';
import type { Config } from '../config/schema.ts';
import type { ProbeResult } from '../gates/recovery.ts';
import { defined } from '../model/defined.ts';
import type { GuestFacts, NamedGuest } from '../model/guest.ts';
import { valueOr } from '../model/reading.ts';
import { parseServiceCheck } from '../model/service-check.ts';
import { at, atOwn, type Context } from './context.ts';
import { Unseen } from './errors-that-pass.ts';

/** Journals store this name. */
const agentProbe = 'guest-agent';

/** Lists the probes that can be tried on this guest. */
export function listProbes(guest: GuestFacts, config: Config): readonly string[] {
  const hasAgent = guest.config.known && guest.config.value.agent !== undefined;
  return [...(hasAgent ? [agentProbe] : []), ...settingsOf(config, { node: guest.name, guest }).checks];
}

export interface GuestProbes {
  readonly results: readonly ProbeResult[];
  readonly address?: string;
}

/**
 * @param lastAddress is used if the guest does not report an address now
 * @throws Unseen, CommandFailed, Unparsable, ShellFailure if its node cannot be asked
 */
export async function probeGuest(
  { vmid, kind, title }: NamedGuest,
  probes: readonly string[],
  lastAddress: string | undefined,
  context: Context,
): Promise<GuestProbes> {
  const { config, ports } = context.site;
  const node = (await ask(atOwn(context), vmlistQuery)).find((guest) => guest.vmid === vmid)?.node;
  if (node === undefined) throw new Unseen('it does not exist any more');
  const results: ProbeResult[] = [];
  if (probes.includes(agentProbe))
    results.push({ name: agentProbe, ...defined({ failure: await ask(at(context, node), agentPingQuery(vmid)) }) });
  const checks = probes.flatMap((text) => parseServiceCheck(text) ?? []);
  if (checks.length === 0) return { results };
  // Only guests that are enrolled for patching have checks, so entering this one is allowed. DHCP may have changed its address.
  const { ssh } = sshWayOf(config, { node: title, guest: { kind, vmid } });
  const host = { name: title, own: false, ...defined({ ssh }), through: { node: context.hosts.get(node), kind, vmid } };
  const [address = lastAddress ?? ssh?.address] = valueOr(await attempt({ shell: ports.shell, host }, ownAddressesQuery), []);
  const checked = checks.map(async (check) => ({ name: check.text, ...defined({ failure: await whyFailing(check, address, ports) }) }));
  return { results: [...results, ...(await Promise.all(checked))], ...defined({ address }) };
}
