/** Probes the services of a machine that is being patched, and the name servers that have to stand in for it. */
import { runQuery } from '../../../clients/core/query.ts';
import { isDnsServerResponding, nameServersQuery } from '../../../clients/linux/service-check.ts';
import { getPlannedSettings } from '../../../engine/context/planned-settings.ts';
import type { MachineDependency } from '../../../gates/disruption/disruption.ts';
import { knownValue, type QueryResult } from '../../../model/query-result.ts';
import { parseServiceChecks, type ServiceCheck } from '../../../model/network/service-check.ts';
import { getStepKindWithoutStage, type MachineStep } from '../../../model/plan/step.ts';
import { getStepRecoveryData, type RunState } from '../../../engine/journal/run-state.ts';
import { listRequiredProbes } from '../../../engine/health/configured-checks.ts';
import { getRecordedLists, type MachineHealthBaseline } from './recorded-baseline.ts';
import { getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import { listDnsProbes, listPassingProbes, listProbesPassingAtBaseline, probeServices } from '../../../engine/health/service-probes.ts';
import { omitDeadNameServers } from './silent-name-servers.ts';

export interface MachineAddressesAndPorts {
  readonly addresses: readonly string[];
  /** The sockets on which the machine listens, each written as `ADDRESS:PORT`. */
  readonly ports: readonly string[];
}

export function isDnsServer({ ports }: Pick<MachineAddressesAndPorts, 'ports'>): boolean {
  return listDnsProbes(ports).length > 0;
}

/** @param isBaseline - If true, a failed probe is repeated, because the result decides what is required after the upgrade. */
export function listPassingServiceChecks(
  step: MachineStep,
  endpoints: MachineAddressesAndPorts,
  isBaseline: boolean,
  context: RunContext,
): Promise<readonly string[]> {
  const [address] = endpoints.addresses;
  const checks = getConfiguredServiceChecks(step, context);
  const names = [...checks.map(({ name }) => name), ...(isBaseline ? [] : listEditedChecks(step, context))];
  const probes = [...new Set(names), ...(address === undefined ? [] : listDnsProbes(endpoints.ports))];
  const listPassing = async (names: readonly string[]) =>
    listPassingProbes(await probeServices(names, checks, address, context.runtime.ports));
  return isBaseline ? listProbesPassingAtBaseline(probes, listPassing, context) : listPassing(probes);
}

/** Removes from a baseline the checks that the configuration no longer has. A comparison would take them for failed ones. */
export function omitEditedChecks(baseline: MachineHealthBaseline, step: MachineStep, context: RunContext): MachineHealthBaseline {
  const { answers } = baseline;
  const configured = getConfiguredServiceChecks(step, context).map(({ name }) => name);
  const isCheck = (probe: string) => probe.includes('://');
  return answers === undefined ? baseline : { ...baseline, answers: answers.filter((name) => !isCheck(name) || configured.includes(name)) };
}

/** Lists the checks that the machine must pass in place of those that have been edited or removed since its baseline was recorded. */
export function listEditedChecks(step: MachineStep, context: RunContext): readonly string[] {
  const recorded = getRecordedLists(step, context);
  const { answers: unchanged = [] } = omitEditedChecks(recorded, step, context);
  const required = listRequiredProbes(recorded['answers'] ?? [], getConfiguredServiceChecks(step, context));
  return required.filter((name) => !unchanged.includes(name));
}

export function getConfiguredServiceChecks(step: MachineStep, context: RunContext): readonly ServiceCheck[] {
  return parseServiceChecks(getPlannedSettings(step, context).checks);
}

/**
 * Checks whether the DNS servers that this run has patched, and the other name servers of the local node, are responding. While this DNS server restarts, its clients, including apt
 * in every guest, need another working name server.
 *
 * @param addresses The addresses of the DNS server that is about to be patched.
 */
export async function readAlternativeDnsServers(
  addresses: readonly string[],
  context: RunContext,
): Promise<QueryResult<MachineDependency>> {
  const probe = (servers: readonly string[]) =>
    Promise.all(
      servers
        .filter((address) => !addresses.includes(address))
        .map(async (address) => ({ address, answers: await isDnsServerResponding(address, 'udp', context.runtime.ports) })),
    );
  // The clients of two DNS servers may know no others, even if the node does.
  const patched = await probe(listDnsServersSeenInRun(context.state()));
  if (patched.length > 0 && !patched.some(({ answers }) => answers)) return knownValue({ kind: 'dns', peers: patched });
  const listed = await probe(await runQuery(getLocalShell(context), nameServersQuery));
  return knownValue({ kind: 'dns', peers: await omitDeadNameServers(listed, context) });
}

/** Lists the addresses of the machines that answered DNS queries when their turn in this run began. */
function listDnsServersSeenInRun(run: RunState): readonly string[] {
  return [...run.steps.values()].flatMap(({ step }) => {
    if (getStepKindWithoutStage(step.kind) !== 'look') return [];
    const { ports = [], answers = [], addresses = [] } = (getStepRecoveryData(run, step.id) ?? {}) as MachineHealthBaseline;
    return listDnsProbes(ports).some((probe) => answers.includes(probe)) ? addresses.slice(0, 1) : [];
  });
}
