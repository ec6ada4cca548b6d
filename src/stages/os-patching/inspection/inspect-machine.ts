/**
 * Inspects a guest or another machine that is not a node: its operating system, its pending updates, and anything that prevents patching
 * it.
 */
import { readAptProxies } from '../../../clients/apt/proxies.ts';
import type { HostShell } from '../../../clients/core/command.ts';
import { hasBrokenDependenciesQuery, upgradeSimulationQuery } from '../../../clients/apt/simulation.ts';
import {
  wasDpkgBusyDuringAudit,
  listPackagesInDpkgAudit,
  formatDpkgAudit,
  dpkgAuditQuery,
  listPackagesChangedSinceBoot,
  formatDpkgRepairCommands,
  rebootRequestingPackagesQuery,
} from '../../../clients/apt/dpkg.ts';
import {
  hostTimeQuery,
  holdFilesQuery,
  rebootRequiredFileQuery,
  rebootRequiredPackagesQuery,
  listPackagesRequiringReboot,
  uptimeQuery,
} from '../../../clients/linux/host.ts';
import {
  kernelAndRebootPackageInstallTimesQuery,
  kernelPackagesQuery,
  listeningPortsQuery,
  globalIpAddressesQuery,
  packageDiskSpaceQuery,
  osReleaseQuery,
  type OsRelease,
} from '../../../clients/linux/os-facts.ts';
import { applianceDetectionFilesQuery, detectVendorApplianceName } from '../../../clients/linux/appliance-detection.ts';
import { runsSystemdQuery } from '../../../clients/linux/systemd/systemd.ts';
import { aptSettingsQuery, isUnattendedUpgradesActive } from '../../../clients/apt/unattended-upgrades.ts';
import { guestStatusQuery } from '../../../clients/proxmox/guests/qm-pct.ts';
import { optionalQuery, runQueries, tryQuery } from '../../../clients/core/query.ts';
import { findGuestConfigByVmid } from '../../../config/guest-patching.ts';
import { findReleaseUpgrades } from '../../../gates/admission/release-upgrade.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { selectSecurityUpdates, type PackageSet } from '../../../model/packages/package-set.ts';
import { findUnexpectedPackageRemovals } from '../../../model/packages/allowed-removals.ts';
import type { FileSystemFacts, HoldFileContents } from '../../../model/cluster/node.ts';
import { combineQueryResults, knownValue, mapQueryResult, valueOrDefault, type QueryResult } from '../../../model/query-result.ts';
import { isRestartDeferred, listOldCodeReasons } from '../../../model/restart-facts/restart-need.ts';
import { restartsGuestsForFixes } from '../../../config/fix-restarts.ts';
import { trackPendingUpdates } from '../../../engine/cves/unused-fixes.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { ShellError, type Host } from '../../../ports/shell.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import { getEffectiveMachineConfig, getMachineConnectionTarget, type MachineToPatch } from '../machine/machine.ts';
import { findApplianceMismatch } from './appliance-mismatch.ts';
import { suggestCommandOnly } from '../machine/command-only.ts';
import { inspectCommandOnlyMachine } from './inspect-command-only.ts';
import {
  describeNetworkIdentity,
  findHoldSkipReason,
  stripHostPrefix,
  summarizePendingUpdates,
  type MachineInspection,
  type ObservedUpdates,
} from './inspection.ts';
import { findFullBootPartition, readDiskShortage } from './disk-space.ts';
import { listDueRestartReasons } from '../restart-need/restart-reasons.ts';
import { fuseMountsQuery } from '../clients/container-mounts.ts';
import { guestAgentInstalledQuery, isGuestAgentEnabled } from '../clients/guest-agent.ts';
import { suggestGuestAccessFix, isBlockedBySelinux, useSshFix } from './guest-access-advice.ts';
import { selectAptUpgrades } from '../../../engine/cves/select-upgrades.ts';
import { recordSkippedUpdates } from '../../../model/cves/security-selection.ts';
import { createWaitContext, waitUntil, type PollResult } from '../../../engine/waiting/wait.ts';
import { formatScheduleOption } from '../../../model/schedules/run-schedule.ts';
import { simulateWithPins } from '../../../clients/apt/withheld-updates.ts';
import { damagedRejectionsAdvice } from '../../../model/rejected-versions/rejection-text.ts';
import { continueKernelPolicy } from '../../../engine/approval/kernel-policy.ts';
import { listSeriesPins } from '../../../gates/kernels/kernel-series.ts';
import { addKernelSeriesChange } from '../../../model/kernels/kernel-waits.ts';
import { readKernelSeriesChange } from './kernel-series.ts';
import { limitToApprovedVersions } from '../../../clients/apt/approved-updates.ts';
import { explainSecurityOnlySkip, marksNoFixes } from './unmarked-updates.ts';
import { withholdUpdates, type PatchHistory, type WithholdingInput } from './withhold-updates.ts';
import { readLoadedDrivers } from '../../../clients/linux/kernel/dkms.ts';
import { countPendingUpdates } from '../package-managers/count-only.ts';
import type { PackageManagerDriver } from '../package-managers/driver.ts';
import { findDriverForSystem } from '../package-managers/index.ts';
import { withholdNonAptUpdates, chooseNonAptUpdates, type UpgradeSolver } from '../package-managers/solver-withholding.ts';
import type { RunConfig } from '../../../config/run-config.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';
import { completeRestartRiskFacts, selectRestartRiskQueries } from '../../../clients/linux/restart-risks.ts';
import { updateGuestAtRisk } from '../../../engine/state-files/guests-at-risk.ts';
import { summarizeActiveHold, summarizePlannedHold } from '../../../model/holds-and-freezes/holds-and-freezes.ts';
import { withReusedAptAnswers } from '../../../clients/apt/reused-answers.ts';
import { runOrReturnSkipReason } from '../../../engine/errors/failures.ts';
import { readOldCode } from '../restart-need/old-code.ts';
import { findMachineRecord } from '../../../model/records/machine-record.ts';
import { findCopyBeforeUnusedUpdate } from '../../../model/records/unused-updates.ts';
import { isRebootOnlyConfig } from '../../../config/node-settings.ts';

/** A VM's guest agent may need about 100 seconds after boot before it responds. */
const agentBootGraceS = 180;

const quickDisconnectMs = 10_000;
const quickRefusalMs = 1000;

/** A connection that dropped quickly or was refused at once is retried. A connection that hung would only hang again. */
function isWorthRetrying({ kind }: ShellError, tookMs: number): boolean {
  return (kind === 'no-answer' && tookMs < quickDisconnectMs) || (kind === 'unreachable' && tookMs < quickRefusalMs);
}

/** After an unexpected error only this machine is skipped, so the others can still be patched. */
export async function inspectMachineOrSkip(
  machine: MachineToPatch,
  cluster: ClusterState,
  history: PatchHistory,
  runtime: Runtime,
  stop?: AbortSignal,
): Promise<MachineInspection> {
  const inspection = await runOrReturnSkipReason(machine.title, runtime, () => inspectMachine(machine, cluster, history, runtime, stop));
  return 'why' in inspection ? { kind: 'skipped', reason: inspection } : inspection;
}

/**
 * Connects to a machine and determines whether it can be patched.
 *
 * @param stop If this signal is given, the function waits for the guest agent of a VM that is still booting, until the signal is aborted.
 */
async function inspectMachine(
  machine: MachineToPatch,
  cluster: ClusterState,
  history: PatchHistory,
  { ports, config }: Pick<Runtime, 'ports' | 'config'>,
  stop?: AbortSignal,
): Promise<MachineInspection> {
  const { guest } = machine;
  if (guest?.config.known === true && guest.config.value.isWindows === true)
    return { kind: 'skipped', reason: { why: 'it runs Windows', remedy: 'use Windows Update', isExpected: true } };
  const { rejections = knownValue([]) } = cluster;
  if (!rejections.known) return skipMachine(rejections.why, damagedRejectionsAdvice);
  const host = getMachineConnectionTarget(machine, cluster, config);
  let isFirstTry = true;
  const poll = async (): Promise<PollResult<MachineInspection>> => {
    const beganMs = ports.clock.elapsed();
    try {
      const value = await inspectReachableMachine(machine, host, cluster, history, {
        ports,
        config: { ...getEffectiveMachineConfig(machine, config), kernelPolicy: continueKernelPolicy(config, cluster) },
      });
      if (guest !== undefined && value.kind === 'patchable') await updateGuestAtRisk(ports.store, guest.vmid, value.riskFacts ?? {});
      // A machine that cannot even name its system may just have been unable to start a process.
      const isUnidentified = value.kind === 'skipped' && value.system === undefined && value.reason.isExpected !== true;
      if (!isFirstTry || !isUnidentified) return { value };
      isFirstTry = false;
      return { waitingFor: machine.title, onTimeout: () => value, afterMs: 0 };
    } catch (error) {
      if (!(error instanceof ShellError)) throw error;
      const skipped = skipMachine(`cannot connect: ${error.detail}`, suggestGuestAccessFix(guest, error));
      const pending = { waitingFor: machine.title, onTimeout: () => skipped };
      const mayRetryAtOnce = isFirstTry && isWorthRetrying(error, ports.clock.elapsed() - beganMs);
      isFirstTry = false;
      if (mayRetryAtOnce) return { ...pending, afterMs: 0 };
      return stop?.aborted === false && (await isBooting(error, host, ports)) ? pending : { value: skipped };
    }
  };
  // `isBooting` limits the wait, by the guest's uptime.
  return waitUntil(
    { purpose: 'report', timeoutMs: Number.POSITIVE_INFINITY, pollMs: 5000, poll },
    createWaitContext(ports.clock, omitUndefined({ stop })),
  );
}

function skipMachine(why: string, remedy?: RichText, system?: OsRelease): MachineInspection {
  return { kind: 'skipped', reason: { blocker: 'unreadable', why, ...omitUndefined({ remedy }) }, ...omitUndefined({ system }) };
}

/** @throws ShellError if the machine cannot be reached. */
async function inspectReachableMachine(
  machine: MachineToPatch,
  host: Host,
  cluster: ClusterState,
  history: PatchHistory,
  { ports, config }: Pick<Runtime, 'ports' | 'config'>,
): Promise<MachineInspection> {
  const input: WithholdingInput = { machine, hostShell: withReusedAptAnswers(host, ports), history, ports, config };
  if (machine.settings.upgrade === 'command') {
    const inspection = await inspectCommandOnlyMachine(machine, input.hostShell, config, ports.clock.now());
    if (inspection.kind === 'skipped') return inspection;
    const pending = await withholdUpdates(inspection.pending, () => Promise.resolve(knownValue(inspection.pending)), input);
    return pending.known ? { ...inspection, pending: pending.value } : skipMachine(pending.why);
  }
  const results = await queryMachine(input);
  if (!results.system.known) return skipMachine(`cannot identify the operating system: ${stripHostPrefix(results.system.why, host)}`);
  const system = results.system.value;
  const { guest } = machine;
  const mismatch = findApplianceMismatch(machine, system, detectVendorApplianceName(system, valueOrDefault(results.marks, [])), config);
  if (mismatch !== undefined) return { kind: 'skipped', system, reason: mismatch };
  const driver = findDriverForSystem(system);
  if (driver === undefined)
    return inspectUnsupportedSystem(
      system,
      { shell: ports.shell, host },
      suggestCommandOnly(`it runs ${system.name}`, machine, system, config),
    );
  if (config.upgrade === 'security' && (await marksNoFixes(driver.name, input.hostShell)))
    return { kind: 'skipped', system, reason: explainSecurityOnlySkip(machine, driver.name, cluster, config) };
  const { listeners, addresses, settings, runsSystemd, rebootRequesters, riskFacts, fuseMounts, marks: _, ...required } = results;
  if (driver.needsSystemd && !valueOrDefault(runsSystemd, true))
    return { kind: 'skipped', system, reason: suggestCommandOnly('the machine does not run systemd', machine, system, config) };
  // The first batch has already asked apt, which saves most machines a round trip.
  const solver = driver.getSolver?.(input.hostShell);
  const facts = combineQueryResults(
    solver === undefined ? required : { ...required, ...(await queryNonAptPackages(driver, solver, input)) },
  );
  const fileSystems = facts.known ? facts.value.fileSystems : valueOrDefault(results.fileSystems, []);
  const shortage = await readDiskShortage(input.hostShell, fileSystems, config);
  if (!facts.known && shortage !== undefined) return { kind: 'skipped', system, reason: shortage.reason };
  const fullDisk = shortage?.reclaimable === undefined ? shortage?.reason : undefined;
  // A machine on which another process is installing packages is normally not skipped, because patching waits for that process. However,
  // apt may report conflicts during that installation, and then no plan can be made.
  const isBusy = wasDpkgBusyDuringAudit(valueOrDefault(results.audit, ''));
  if (!facts.known && isBusy)
    return skipMachine(
      describeRunningInstall(valueOrDefault(results.audit, '')),
      rich`wait for the installation to finish, then: ${cmd`proxroll run${formatScheduleOption(config.spec?.schedule?.name)}`}`,
      system,
    );
  if (!facts.known && driver.isConfinedBySelinux === true && isBlockedBySelinux(host, facts.why))
    return skipMachine(`SELinux prevents the guest agent from running ${driver.name}`, useSshFix, system);
  if (!facts.known) {
    const remedy = driver.name === 'apt' && !results.available.known ? await suggestDependencyRepair(input.hostShell) : undefined;
    return skipMachine(stripHostPrefix(facts.why, host), remedy, system);
  }
  const { pending, available, kernels, rebootRequiredBy, changed } = facts.value;
  const record = findMachineRecord(history.recordsAwaitingRestart ?? [], machine.title);
  const oldCode = await readOldCode(input.hostShell, ports.store, driver, {
    ...trackPendingUpdates(available.changes),
    updates: record?.versionsAwaitingRestart ?? [],
  });
  const loadedDrivers = await readLoadedDrivers(input.hostShell, [...changed, ...pending.changes.map(({ name }) => name)]);
  const systemReasons = listDueRestartReasons({ ...facts.value, loadedDrivers }, guest?.kind);
  const restart = listOldCodeReasons(systemReasons, oldCode);
  const awaitsNextRestart = isRestartDeferred(systemReasons, oldCode, {
    restartsForFixes: restartsGuestsForFixes(config),
    hasWayBack: isRebootOnlyConfig(config) || (record !== undefined && findCopyBeforeUnusedUpdate(record) !== undefined),
  });
  const unused = [oldCode.fixes, oldCode.updates].flatMap((names) => valueOrDefault(names, []));
  // All available updates are searched for signs of a distribution release upgrade, not only the selected updates. With `upgrade:
  // security`, the selection may include packages from the next release without including the package that carries the release number.
  const offered = [...pending.changes, ...available.changes, ...(available.withheld ?? [])];
  const observed: ObservedUpdates = { available, restart, ...(awaitsNextRestart ? { awaitsNextRestart } : {}) };
  const reason =
    fullDisk ?? findSkipReason({ ...facts.value, offered, audit: isBusy ? '' : facts.value.audit, nowMs: ports.clock.now() }, config);
  const plannedHold = summarizePlannedHold(facts.value.hold, ports.clock.now());
  if (reason !== undefined)
    return {
      kind: 'skipped',
      system,
      reason,
      ...omitUndefined({
        due: summarizePendingUpdates({ pending, restart }),
        hold: summarizeActiveHold(facts.value.hold, ports.clock.now()),
        plannedHold,
      }),
      observed,
    };
  return {
    kind: 'patchable',
    system,
    tool: driver.name,
    pending,
    restart,
    dueRestart: { rebootRequiredBy, changed, unusedFixes: awaitsNextRestart ? [] : [...new Set(unused)] },
    observed,
    fuseMounts,
    riskFacts,
    ...omitUndefined({ reclaimable: shortage?.reclaimable, plannedHold }),
    kernels,
    loadedDrivers,
    // Systems without dpkg have no such scripts. If a request goes unnoticed, the restart is merely not announced.
    rebootRequesters: valueOrDefault(rebootRequesters, []),
    ...describeNetworkIdentity(machine.name, host, addresses, listeners),
    proxies: settings.known ? await readAptProxies({ shell: ports.shell, host }, settings.value) : [],
    isUnattended:
      settings.known && settings.value.unattended && valueOrDefault(await isUnattendedUpgradesActive({ shell: ports.shell, host }), false),
    lacksAgent: driver.name === 'apt' && (await needsGuestAgent(guest, { shell: ports.shell, host }, config)),
  };
}

/**
 * Returns whether proxroll should set up the QEMU guest agent in this guest. The agent is set up only in VMs whose entry under
 * `guests.patch` has an `ssh` login.
 */
async function needsGuestAgent(guest: GuestFacts | undefined, hostShell: HostShell, config: RunConfig): Promise<boolean> {
  if (guest?.kind !== 'qemu' || !guest.config.known || findGuestConfigByVmid(config, guest.vmid)?.ssh === undefined) return false;
  return !isGuestAgentEnabled(guest.config.value.agent) || !valueOrDefault(await tryQuery(hostShell, guestAgentInstalledQuery), true);
}

interface SkipFacts {
  readonly pending: PackageSet;
  /** All updates that the repositories offer, including those that the configuration leaves out. */
  readonly offered: PackageSet['changes'];
  /** The output of `dpkg --audit`, which lists partly installed packages. Empty while another process is still installing them. */
  readonly audit: string;
  readonly hold: readonly HoldFileContents[];
  readonly kernels: readonly string[];
  readonly fileSystems: readonly FileSystemFacts[];
  readonly nowMs: number;
}

/** Returns the reason why the machine must be skipped, or `undefined` if it may be patched. */
function findSkipReason(
  { pending, offered, audit, hold, kernels, fileSystems, nowMs }: SkipFacts,
  { allow_removals, limits }: RunConfig,
): SkipReason | undefined {
  const held = findHoldSkipReason(hold, nowMs);
  if (held !== undefined) return held;
  if (audit !== '')
    return {
      blocker: 'half-installed',
      why: `some packages are only partly installed: ${formatDpkgAudit(audit)}`,
      remedy: rich`on the machine: ${formatDpkgRepairCommands(audit)}`,
    };
  const [release] = findReleaseUpgrades({ changes: offered });
  if (release !== undefined)
    return {
      blocker: 'release-change',
      why: `the upgrade would switch to a different release of ${release.product}: ${release.name} ${release.from} to ${release.to}`,
      remedy: 'point the repositories back to the installed release, or upgrade the machine manually',
    };
  const removed = findUnexpectedPackageRemovals(pending, undefined, allow_removals);
  if (removed.length > 0)
    return {
      blocker: 'removals',
      why: `the upgrade would remove ${removed.join(', ')}`,
      remedy: 'upgrade the machine manually, or add those packages to allow_removals',
    };
  return findFullBootPartition(fileSystems, pending, kernels, limits);
}

async function suggestDependencyRepair(hostShell: HostShell): Promise<RichText | undefined> {
  const isBroken = valueOrDefault(await tryQuery(hostShell, hasBrokenDependenciesQuery), false);
  return isBroken ? rich`on the machine: ${cmd`apt-get --fix-broken install`}` : undefined;
}

function describeRunningInstall(audit: string): string {
  const names = listPackagesInDpkgAudit(audit);
  return `another process is installing packages${names.length === 0 ? '' : `: ${names.join(', ')}`}`;
}

async function inspectUnsupportedSystem(system: OsRelease, hostShell: HostShell, advice: SkipReason): Promise<MachineInspection> {
  const packages = await countPendingUpdates(system, hostShell);
  const reason: SkipReason = { ...advice, isExpected: true };
  return { kind: 'skipped', system, reason, ...(packages === undefined ? {} : { due: { packages } }) };
}

async function isBooting({ message }: ShellError, { through }: Host, { shell }: Pick<Runtime['ports'], 'shell'>): Promise<boolean> {
  if (through?.kind !== 'qemu' || !/guest agent is not running/.test(message)) return false;
  const status = await tryQuery({ shell, host: through.node }, guestStatusQuery(through));
  return status.known && status.value.kind === 'here' && (status.value.uptimeS ?? agentBootGraceS) < agentBootGraceS;
}

async function queryMachine(input: WithholdingInput) {
  const { hostShell, ports, config } = input;
  const { host } = hostShell;
  const batch = await runQueries(hostShell, {
    system: osReleaseQuery,
    pending: upgradeSimulationQuery,
    audit: dpkgAuditQuery,
    hold: holdFilesQuery(config.hold_paths),
    fileSystems: packageDiskSpaceQuery,
    mark: rebootRequiredFileQuery,
    packages: rebootRequiredPackagesQuery,
    times: kernelAndRebootPackageInstallTimesQuery,
    kernels: kernelPackagesQuery,
    nowMs: hostTimeQuery,
    uptimeS: uptimeQuery,
    listeners: listeningPortsQuery,
    addresses: globalIpAddressesQuery,
    settings: aptSettingsQuery,
    marks: applianceDetectionFilesQuery,
    runsSystemd: runsSystemdQuery,
    fuseMounts: fuseMountsQuery,
    rebootRequesters: optionalQuery(rebootRequestingPackagesQuery),
    ...selectRestartRiskQueries(input.machine.guest?.kind),
  });
  const { riskFacts, others } = await completeRestartRiskFacts(hostShell, batch);
  const { mark, packages, times, nowMs, uptimeS, ...results } = others;
  const series = await readKernelSeriesChange(host, results.pending, results.kernels, { ports, config });
  const withhold = (offered: PackageSet): Promise<QueryResult<PackageSet>> =>
    withholdUpdates(offered, (pins) => simulateWithPins(hostShell, offered, [...pins, ...listSeriesPins(series, offered.changes)]), input);
  const available = results.pending.known ? await withhold(results.pending.value) : results.pending;
  const selected = addKernelSeriesChange(await selectAptUpgrades(hostShell, available, config, ports), series);
  return {
    ...results,
    riskFacts,
    available,
    pending: await limitToApprovedVersions(hostShell, selected, config.spec?.approval?.versions?.get(host.name)),
    rebootRequiredBy: listPackagesRequiringReboot(mark, packages),
    changed: listPackagesChangedSinceBoot(times, nowMs, uptimeS),
  };
}

async function queryNonAptPackages(driver: PackageManagerDriver, solver: UpgradeSolver, input: WithholdingInput) {
  const { hostShell, config } = input;
  // A conflict among the other updates must not keep security fixes away.
  const offered = await solver.simulate({ mayKeepBack: config.upgrade === 'security' });
  const available = offered.known
    ? await withholdUpdates(offered.value, (pins) => withholdNonAptUpdates(solver, offered.value, pins), input)
    : offered;
  const pending =
    config.upgrade === 'full' || !available.known
      ? available
      : mapQueryResult(
          await chooseNonAptUpdates(solver, available.value, selectSecurityUpdates(available.value, config.upgrade_also)),
          (set) => recordSkippedUpdates(set, available.value, []),
        );
  const { changed, kernels, rebootRequiredBy } = await driver.readRestartFacts(hostShell);
  return { pending, available, changed, kernels, rebootRequiredBy, audit: knownValue('') };
}
