/** Takes the baseline of a guest, and compares any machine with its baseline, whatever the run has disrupted it for. */
import type { HostShell } from '../../clients/core/command.ts';
import { runQuery, tryQuery } from '../../clients/core/query.ts';
import { globalIpAddressesQuery } from '../../clients/linux/os-facts.ts';
import { guestLocationsQuery } from '../../clients/proxmox/cluster/pmxcfs.ts';
import { guestAgentPingQuery } from '../../clients/proxmox/guests/agent-ping.ts';
import { excludeOtherMachinesAddresses, getGuestSettings, getMachineSshTarget } from '../../config/machine-settings.ts';
import { canEnterGuest, isGuestEnrolled } from '../../gates/machine-health/health-baseline.ts';
import type { ProbeResult, Regression } from '../../gates/machine-health/recovery.ts';
import { formatGuestTitle, getGuestUid, type GuestFacts } from '../../model/guests/guest.ts';
import { describeUrl } from '../../model/secrets/public-form.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { knownValue, unknownValue, valueOrDefault, type QueryResult } from '../../model/query-result.ts';
import {
  shellProbe,
  type GuestHealthBaseline,
  type HealthSubject,
  type MachineBaseline,
  type ShareServer,
} from '../../model/health/health.ts';
import { ShellError } from '../../ports/shell.ts';
import { getLocalShell, type RunContext } from '../context/run-context.ts';
import { retryTransientErrors } from '../errors/retry.ts';
import { UnreadableStateError } from '../errors/transient-errors.ts';
import { listAllConfiguredChecks } from './configured-checks.ts';
import { listDeviceRegressions, readDeviceBaselines } from './container-devices.ts';
import { findServedResourceRegressions, readServedResources, readUsedShares } from './served-resources.ts';
import { listDnsProbes, listPassingProbes, listProbesPassingAtBaseline, probeServices } from './service-probes.ts';
import { compareSystemWithBaseline, readSystemBaseline, type SystemReading } from './system-health.ts';
import { servesNfs, servesSmb } from '../../gates/disruption/file-servers.ts';
import type { ServerAddress } from '../../ports/net.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { selectCardAddresses } from '../../gates/machine-health/addresses.ts';
import { listAddressRegressions, readAgentAddresses } from './agent-addresses.ts';

/** This name is stored in journals, so it must not change. */
const agentProbe = 'guest-agent';

const baselineTimeoutMs = 2 * 60_000;

/** Lists the probes that the guest's configuration and its `checks` promise, whether or not they pass now. */
export function listConfiguredProbes(guest: GuestFacts, { runtime: { config } }: RunContext): readonly string[] {
  const hasAgent = guest.config.known && guest.config.value.agent !== undefined;
  return [
    ...(hasAgent ? [agentProbe] : []),
    ...(isGuestEnrolled(guest, config) ? getGuestSettings(config, guest).checks.map(describeUrl) : []),
  ];
}

export type ShareServerLocator = (servers: readonly ServerAddress[], context: RunContext) => Promise<readonly ShareServer[]>;

/**
 * Records what works in a guest that is about to be restarted. Of a guest that is not enrolled, only what its node can see is checked.
 *
 * @param servers - The storage servers that are known to run in the guest, as storage.cfg names them.
 * @returns `undefined` if there is nothing to check.
 * @throws PauseError if the guest's node cannot be queried.
 */
export async function takeGuestBaseline(
  guest: GuestFacts,
  context: RunContext,
  servers: readonly string[] = [],
  locateShareServers?: ShareServerLocator,
): Promise<GuestHealthBaseline | undefined> {
  const { config, ports } = context.runtime;
  const { vmid, kind, name } = guest;
  const title = formatGuestTitle(guest);
  const subject = { title, guest: { vmid, kind } };
  const machineId = { machine: title, guest };
  const retry = {
    timeoutMs: baselineTimeoutMs,
    headline: `${title} cannot be checked before its restart`,
    advice: rich`on ${guest.node}: ${kind === 'qemu' ? rich`${cmd`qm agent ${vmid} ping`}, and ` : ''}${cmd`pvesm status`}; then: ${cmd`proxroll resume`}`,
  };
  const { ssh } = getMachineSshTarget(config, machineId);
  const { agent, macs = [] } = guest.config.known ? guest.config.value : {};
  const isEnrolled = isGuestEnrolled(guest, config);
  const hasShell = canEnterGuest(guest, config);
  const checks = isEnrolled ? getGuestSettings(config, guest).checks.map(describeUrl) : [];
  const candidates = [...(agent === undefined ? [] : [agentProbe]), ...(hasShell ? [shellProbe] : []), ...checks];
  let reading: SystemReading | undefined;
  const getAddress = () => reading?.addresses[0] ?? ssh?.address;
  const probeOnce = async (probes: readonly string[]): Promise<readonly string[]> => {
    const hostShell = await connectToMachine(subject, context);
    const results = [...(await pingAgent(probes, hostShell))];
    if (probes.includes(shellProbe)) {
      const result = await tryInside(readSystemBaseline(hostShell));
      reading = valueOrDefault(result, undefined);
      results.push(toShellResult(result));
    }
    return listPassingProbes([...results, ...(await probeServices(probes, listAllConfiguredChecks(context), getAddress(), ports))]);
  };
  const listPassing = (probes: readonly string[]) =>
    listProbesPassingAtBaseline(probes, (failing) => retryTransientErrors(retry, () => probeOnce(failing), context), context);
  const probes = [...(await listPassing(candidates)), ...(await listPassing(listDnsProbes(reading?.ports ?? [])))];
  const reported = probes.includes(agentProbe)
    ? await retryTransientErrors(retry, async () => readAgentAddresses(await connectToMachine(subject, context)), context)
    : undefined;
  const agentAddresses = selectCardAddresses(reported?.known === true ? reported.value : [], macs);
  const claimed = [...(reading?.addresses ?? []), ...(isEnrolled && ssh !== undefined ? [ssh.address] : [])];
  const identity = { name, vmid, addresses: [...excludeOtherMachinesAddresses(claimed, machineId, config), ...servers] };
  const served = await retryTransientErrors(retry, () => readServedResources(identity, context), context);
  const devices = await retryTransientErrors(retry, () => readDeviceBaselines(guest, context), context);
  const usedShares = await retryTransientErrors(retry, () => readUsedShares(guest, context), context);
  const outside = { ...served, ...(devices.length === 0 ? {} : { devices }), ...(usedShares.length === 0 ? {} : { usedShares }) };
  if (candidates.length === 0 && Object.keys(outside).length === 0) return undefined;
  const shareServers = (await locateShareServers?.(reading?.shareServers ?? [], context))?.filter((server) => server.vmid !== vmid) ?? [];
  return {
    vmid,
    kind,
    title,
    probes,
    ...omitUndefined({ uid: getGuestUid(guest), address: getAddress(), system: reading?.system }),
    ...(agentAddresses.length === 0 ? {} : { agentAddresses }),
    ...outside,
    ...(shareServers.length === 0 ? {} : { shareServers }),
    ...(servesSmb(reading?.ports ?? []) ? { servesSmb: true } : {}),
    ...(servesNfs(reading?.ports ?? []) ? { servesNfs: true } : {}),
  };
}

/**
 * Repeats the probes of a baseline, and lists what else has stopped working. It throws a transient error if the machine cannot be located.
 *
 * @param isFinal - True for the last comparison of the run.
 */
export async function compareWithBaseline(
  baseline: MachineBaseline,
  isFinal: boolean,
  context: RunContext,
): Promise<readonly (ProbeResult | Regression)[]> {
  const own = baseline.probes.length === 0 ? [] : await probeMachine(baseline, isFinal, context);
  const { shares = [], usedShares = [] } = baseline;
  const lost = await findServedResourceRegressions({ ...baseline, shares: [...shares, ...usedShares] }, context);
  const devices = await listDeviceRegressions(baseline, context);
  return [...own, ...[...lost.map(({ text }) => text), ...devices].map((regression) => ({ regression }))];
}

/** The administrator may have withdrawn a guest during a pause. It is then no longer entered, and only probed from outside. */
export function omitProbesInsideWithdrawnGuest(baseline: MachineBaseline, context: RunContext): MachineBaseline {
  return isWithdrawn(baseline, context) ? { ...baseline, probes: baseline.probes.filter((name) => name !== shellProbe) } : baseline;
}

function isWithdrawn({ guest }: HealthSubject, context: RunContext): boolean {
  // A guest has no name for some seconds after its node has booted.
  const facts = valueOrDefault(context.getClusterState().guests, []).find(({ vmid, name }) => vmid === guest?.vmid && name !== '');
  return facts !== undefined && !isGuestEnrolled(facts, context.runtime.config);
}

async function probeMachine(
  baseline: MachineBaseline,
  isFinal: boolean,
  context: RunContext,
): Promise<readonly (ProbeResult | Regression)[]> {
  const { probes, system = {} } = baseline;
  const hostShell = await connectToMachine(baseline, context);
  const results = [...(await probeAgent(baseline, hostShell, context))];
  // The address is read again, because DHCP may have changed it.
  let addresses: readonly string[] = [];
  if (probes.includes(shellProbe)) {
    const inside = await tryInside(compareSystemWithBaseline(hostShell, system, isFinal, context));
    results.push(toShellResult(inside), ...(inside.known ? inside.value.regressions : []).map((regression) => ({ regression })));
    if (inside.known) ({ addresses } = inside.value);
  } else if (probes.some((name) => name !== agentProbe) && !isWithdrawn(baseline, context))
    addresses = valueOrDefault(await tryQuery(hostShell, globalIpAddressesQuery), []);
  const address = addresses[0] ?? baseline.address ?? hostShell.host.ssh?.address;
  return [...results, ...(await probeServices(probes, listAllConfiguredChecks(context), address, context.runtime.ports))];
}

/** Looks up how the machine is reached now. This runs nothing on the machine itself. */
export async function connectToMachine({ title, guest }: HealthSubject, context: RunContext): Promise<HostShell> {
  const { config, ports } = context.runtime;
  const access = getMachineSshTarget(config, { machine: title, ...omitUndefined({ guest }) });
  const host = { name: title, own: false, ...access };
  if (guest === undefined && access.ssh === undefined) throw new UnreadableStateError('the machine is no longer in the configuration');
  if (guest === undefined) return { shell: ports.shell, host };
  const node = (await runQuery(getLocalShell(context), guestLocationsQuery)).find(({ vmid }) => vmid === guest.vmid)?.node;
  if (node === undefined) throw new UnreadableStateError('the guest no longer exists');
  return { shell: ports.shell, host: { ...host, through: { node: context.hosts.get(node), ...guest } } };
}

/** An agent that reports its addresses needs no ping, which would cost its node another second of CPU. */
async function probeAgent(
  { title, probes, agentAddresses = [] }: MachineBaseline,
  hostShell: HostShell,
  context: RunContext,
): Promise<readonly (ProbeResult | Regression)[]> {
  if (agentAddresses.length === 0 || !probes.includes(agentProbe)) return pingAgent(probes, hostShell);
  const now = await readAgentAddresses(hostShell);
  const answers = now.known ? [{ name: agentProbe }] : await pingAgent(probes, hostShell);
  if (listPassingProbes(answers).length === 0) return answers;
  return [...answers, ...listAddressRegressions(title, agentAddresses, now, context).map((regression) => ({ regression }))];
}

async function pingAgent(probes: readonly string[], { shell, host: { through } }: HostShell): Promise<readonly ProbeResult[]> {
  if (through === undefined || !probes.includes(agentProbe)) return [];
  return [
    { name: agentProbe, ...omitUndefined({ failure: await runQuery({ shell, host: through.node }, guestAgentPingQuery(through.vmid)) }) },
  ];
}

async function tryInside<T>(reading: Promise<T>): Promise<QueryResult<T>> {
  try {
    return knownValue(await reading);
  } catch (error) {
    if (error instanceof ShellError) return unknownValue(error.detail);
    if (error instanceof UnreadableStateError) return unknownValue(error.message);
    throw error;
  }
}

function toShellResult(result: QueryResult<unknown>): ProbeResult {
  return { name: shellProbe, ...(result.known ? {} : { failure: result.why }) };
}
