/** Inspects a machine with `upgrade: command`. It needs no package manager, and only tools that BusyBox has too. */
import type { HostShell } from '../../../clients/core/command.ts';
import { runQueries } from '../../../clients/core/query.ts';
import { holdFilesQuery } from '../../../clients/linux/host.ts';
import { bootIdAndPid1StartTimeQuery, globalIpAddressesQuery, listeningPortsQuery } from '../../../clients/linux/os-facts.ts';
import { applianceDetectionFilesQuery, detectVendorApplianceName } from '../../../clients/linux/appliance-detection.ts';
import { runsSystemdQuery } from '../../../clients/linux/systemd/systemd.ts';
import type { Config } from '../../../config/schema.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { emptyPackageSet } from '../../../model/packages/package-set.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import { combineQueryResults, knownValue, valueOrDefault } from '../../../model/query-result.ts';
import { findApplianceMismatch } from './appliance-mismatch.ts';
import { osReleaseOrDefaultQuery, readRebootRequests } from '../clients/any-linux.ts';
import { netstatListenersQuery } from '../clients/openrc.ts';
import { findCommandOnlyObstacle, isOciContainer, ociContainerSkipReason } from '../machine/command-only.ts';
import { describeNetworkIdentity, findHoldSkipReason, stripHostPrefix, type MachineInspection } from './inspection.ts';
import type { MachineToPatch } from '../machine/machine.ts';
import { listDueRestartReasons } from '../restart-need/restart-reasons.ts';
import { fuseMountsQuery } from '../clients/container-mounts.ts';
import { countPendingUpdates } from '../package-managers/count-only.ts';
import { findDriverForSystem } from '../package-managers/index.ts';
import { completeRestartRiskFacts, selectRestartRiskQueries } from '../../../clients/linux/restart-risks.ts';
import { summarizeActiveHold, summarizePlannedHold } from '../../../model/holds-and-freezes/holds-and-freezes.ts';

/** @throws ShellError if the machine cannot be reached. */
export async function inspectCommandOnlyMachine(
  machine: MachineToPatch,
  hostShell: HostShell,
  config: Config,
  nowMs: number,
): Promise<MachineInspection> {
  if (isOciContainer(machine)) return { kind: 'skipped', reason: ociContainerSkipReason };
  const { host } = hostShell;
  const batch = await runQueries(hostShell, {
    release: osReleaseOrDefaultQuery,
    marks: applianceDetectionFilesQuery,
    runsSystemd: runsSystemdQuery,
    listeners: listeningPortsQuery,
    plainListeners: netstatListenersQuery,
    addresses: globalIpAddressesQuery,
    fuseMounts: fuseMountsQuery,
    hold: holdFilesQuery(config.hold_paths),
    // A restart is recognised by the boot ID, which only Linux has.
    start: bootIdAndPid1StartTimeQuery,
    ...selectRestartRiskQueries(machine.guest?.kind),
  });
  const { riskFacts, others } = await completeRestartRiskFacts(hostShell, batch);
  const { release, marks, runsSystemd, listeners, plainListeners, addresses, fuseMounts, ...required } = others;
  if (!release.known)
    return {
      kind: 'skipped',
      reason: { blocker: 'unreadable', why: `cannot identify the operating system: ${stripHostPrefix(release.why, host)}` },
    };
  const system = release.value;
  const skip = (reason: SkipReason): MachineInspection => ({ kind: 'skipped', system, reason });
  const obstacle =
    findApplianceMismatch(machine, system, detectVendorApplianceName(system, valueOrDefault(marks, [])), config) ??
    findCommandOnlyObstacle(machine, { system, runsSystemd: valueOrDefault(runsSystemd, true) }, config);
  if (obstacle !== undefined) return skip(obstacle);
  const facts = combineQueryResults({ ...required, rebootRequiredBy: await readRebootRequests(hostShell) });
  if (!facts.known) return skip({ blocker: 'unreadable', why: stripHostPrefix(facts.why, host) });
  const held = findHoldSkipReason(facts.value.hold, nowMs);
  const planned = omitUndefined({ plannedHold: summarizePlannedHold(facts.value.hold, nowMs) });
  if (held !== undefined) return { kind: 'skipped', system, reason: held, hold: summarizeActiveHold(facts.value.hold, nowMs), ...planned };
  const { rebootRequiredBy } = facts.value;
  const restart = knownValue(listDueRestartReasons({ rebootRequiredBy, changed: [], kernels: [] }, machine.guest?.kind));
  return {
    kind: 'patchable',
    ...planned,
    system,
    tool: findDriverForSystem(system)?.name ?? 'other',
    commandOnly: omitUndefined({ countedUpdates: await countPendingUpdates(system, hostShell) }),
    pending: emptyPackageSet,
    restart,
    dueRestart: { rebootRequiredBy, changed: [], unusedFixes: [] },
    kernels: [],
    rebootRequesters: [],
    ...describeNetworkIdentity(machine.name, host, addresses, listeners.known ? listeners : plainListeners),
    proxies: [],
    riskFacts,
    fuseMounts,
    lacksAgent: false,
    isUnattended: false,
  };
}
