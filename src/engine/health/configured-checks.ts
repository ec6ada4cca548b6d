/** Finds the checks behind the probes of a baseline. A journal does not hold the query of a check, so only the configuration has it. */
import { getGuestSettings, getMachineSettings } from '../../config/machine-settings.ts';
import { parseServiceChecks, type ServiceCheck } from '../../model/network/service-check.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import type { HealthSubject, MachineBaseline } from '../../model/health/health.ts';
import { getUrlAddress, isShortened } from '../../model/secrets/public-form.ts';
import type { RunContext } from '../context/run-context.ts';

/** Lists the checks of all entries, because a guest may have lost its name or its tags since its baseline was taken. */
export function listAllConfiguredChecks({ runtime: { config } }: RunContext): readonly ServiceCheck[] {
  const entries = [...Object.values(config.guests.patch), ...Object.values(config.machines)];
  // Stryker disable next-line ArrayDeclaration: a text that is no check is dropped.
  return parseServiceChecks(entries.flatMap((entry) => (typeof entry === 'object' && 'checks' in entry ? (entry.checks ?? []) : [])));
}

export function replaceEditedChecks(baseline: MachineBaseline, context: RunContext): MachineBaseline {
  return { ...baseline, probes: listRequiredProbes(baseline.probes, listOwnChecks(baseline, context), listAllConfiguredChecks(context)) };
}

/**
 * Replaces each check whose query is no longer in the configuration with the machine's current checks of the same address. An edited API key
 * is thus used, and a removed check is no longer required.
 *
 * @param configured - The checks in which a recorded probe may find its query.
 */
export function listRequiredProbes(
  recorded: readonly string[],
  own: readonly ServiceCheck[],
  configured: readonly ServiceCheck[] = own,
): readonly string[] {
  const probes = recorded.flatMap((probe) => {
    if (!isShortened(probe) || configured.some(({ name }) => name === probe)) return [probe];
    return own.flatMap(({ name }) => (getUrlAddress(name) === getUrlAddress(probe) ? [name] : []));
  });
  return [...new Set(probes)];
}

function listOwnChecks({ title, guest }: HealthSubject, context: RunContext): readonly ServiceCheck[] {
  const { config } = context.runtime;
  if (guest === undefined) return parseServiceChecks(getMachineSettings(config, { kind: 'host', machine: title }).checks);
  // Stryker disable next-line ArrayDeclaration: an entry without a VMID is never found.
  const facts = valueOrDefault(context.getClusterState().guests, []).find(({ vmid }) => vmid === guest.vmid);
  return facts === undefined ? [] : parseServiceChecks(getGuestSettings(config, facts).checks);
}
