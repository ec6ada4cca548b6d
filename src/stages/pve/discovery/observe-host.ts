/** What one node reports about itself. */
import { mergeRepositoryLists } from '../../../clients/apt/apt-get.ts';
import { partialDownloadSizeQuery, partialUpgradeSimulationQuery, downloadSizeQuery } from '../../../clients/apt/simulation.ts';
import { activeTasksQuery } from '../clients/tasks.ts';
import { buildBackupAttempts, backupLogsQuery, finishedBackupsQuery, taskHistoryQuery } from '../clients/backup-logs.ts';
import type { HostShell } from '../../../clients/core/command.ts';
import { backupServerPackage, backupServerTasksQuery } from '../../../clients/proxmox/backup-server.ts';
import {
  listPackagesChangedSinceBoot,
  pickCompatibilityVersions,
  type InstalledVersions,
  type PackageInstallTimes,
} from '../../../clients/apt/dpkg.ts';
import { assessBootOnceSupport, grubMountQuery, supportsOneShotBootQuery, hasLoaderDefaultQuery } from '../clients/boot/boot-once.ts';
import {
  bootIdQuery,
  estimateClockOffset,
  hostTimeQuery,
  clockSynchronisedQuery,
  osCodenameQuery,
  cpuModelQuery,
  nodeFileSystemsQuery,
  holdFilesQuery,
  memoryQuery,
  rebootRequiredFileQuery,
  rebootRequiredPackagesQuery,
  listPackagesRequiringReboot,
  hasSubscriptionKeyQuery,
  nodeUptimeQuery,
  type NodeUptime,
} from '../../../clients/linux/host.ts';
import { readDkms } from '../clients/boot/dkms.ts';
import { dmesgErrorsQuery, mergeKernelErrors, kernelErrorsQuery } from '../clients/boot/kernel-log.ts';
import { staleProcessesQuery, vmProcessesQuery } from '../../../clients/linux/processes.ts';
import { buildKernelFacts, kernelQueries } from '../../../clients/linux/kernel.ts';
import { corosyncConfigQuery } from '../../../clients/proxmox/cluster/corosync-config.ts';
import { configuredInterfaceNamesQuery, corosyncLinksQuery, activeInterfaceNamesQuery } from '../../../clients/linux/network.ts';
import { resolveHostnameQuery, diskUuidsQuery, requiredMountsQuery } from '../clients/boot/next-boot.ts';
import { isCoveredByNeedrestart, isCoreLibraryPackage, needrestartQuery } from '../clients/boot/needrestart.ts';
import {
  aptFilesFingerprintQuery,
  readPackageState,
  cachePackageState,
  hasCachedPackageState,
  packageStateQueries,
  simulateUpgrade,
  type HostPackageState,
} from '../../../clients/apt/package-state.ts';
import { isProxlbActiveQuery } from '../clients/proxlb.ts';
import { unattendedUpgradesPackage, isUnattendedUpgradesActive } from '../../../clients/apt/unattended-upgrades.ts';
import { runQueryList, runQueries, type Query, type QueryResults } from '../../../clients/core/query.ts';
import { failedUnitsQuery, nodeServicesQuery, proxrollUnitsQuery } from '../../../clients/linux/systemd.ts';
import { isKexecDisabledQuery, isKernelLockedDownQuery, kexecUnsafeDriversQuery } from '../clients/boot/kexec.ts';
import {
  blockDevicesQuery,
  hasPendingNetworkConfigQuery,
  softRebootUnsafeUnitsQuery,
  hasSdnConfigQuery,
  isWatchdogUnstoppableQuery,
} from '../clients/boot/soft-reboot.ts';
import { zpoolStatusQuery } from '../clients/zpool.ts';
import { readQuickBootHistory } from './quick-boot-history.ts';
import { getAptCacheFreeBytes, getConfiguredRebootMethod } from './node-selectors.ts';
import { gib } from '../../../model/text/format.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { emptyPackageSet, isEmptyPackageSet, selectSecurityUpdates } from '../../../model/packages/package-set.ts';
import type { Config } from '../../../config/schema.ts';
import type { FastRestartFacts, HostFacts, HostQueryResult, TaskFacts } from '../../../model/cluster/node.ts';
import { findActiveHold } from '../../../model/cluster/hold.ts';
import { knownValue, mapQueryResult, unknownValue, type QueryResult } from '../../../model/query-result.ts';
import type { Clock } from '../../../ports/clock.ts';
import type { Ports } from '../../../ports/ports.ts';
import type { StateStore } from '../../../ports/store.ts';
import { ShellError } from '../../../ports/shell.ts';

type ObserverPorts = Pick<Ports, 'clock' | 'store'>;

/**
 * Three round trips: the clock first, because its offset is only as good as the question was quick, then the rest in two at the same time.
 * @returns silence too, with the reason, so that one dead node does not hide the others
 */
export async function observeHost(at: HostShell, config: Config, ports: ObserverPorts): Promise<HostQueryResult> {
  try {
    return { answered: true, facts: await observeFacts(at, config, ports) };
  } catch (error) {
    if (!(error instanceof ShellError) || error.kind === 'dry-run') throw error;
    return { answered: false, code: error.kind, why: error.message };
  }
}

async function observeFacts(at: HostShell, config: Config, { clock, store }: ObserverPorts): Promise<HostFacts> {
  // It takes the longest by far, so it begins first.
  const simulated = hasCachedPackageState(at) ? undefined : simulateUpgrade(at);
  simulated?.catch(() => undefined);
  const offset = await observeClock(at, clock);
  const said = await observeAll(at, simulated, {
    bootId: bootIdQuery,
    upFor: nodeUptimeQuery,
    runningKernel: kernelQueries.runningKernel,
    savedEntry: kernelQueries.savedEntry,
    hostMs: hostTimeQuery,
    vmProcesses: vmProcessesQuery,
    codename: osCodenameQuery,
    clockSynchronised: clockSynchronisedQuery,
    memory: memoryQuery,
    cpuModel: cpuModelQuery,
    failedUnits: failedUnitsQuery,
    services: nodeServicesQuery,
    links: activeInterfaceNamesQuery,
    configuredLinks: configuredInterfaceNamesQuery,
    addressesOfName: resolveHostnameQuery(at.host.name),
    neededDisks: requiredMountsQuery,
    diskUuids: diskUuidsQuery,
    corosyncConfig: corosyncConfigQuery,
    corosyncLinks: corosyncLinksQuery,
    ourUnits: proxrollUnitsQuery,
    rebootMark: rebootRequiredFileQuery,
    rebootPackages: rebootRequiredPackagesQuery,
    hold: holdFilesQuery(config.hold_paths),
    proxlb: isProxlbActiveQuery,
    active: activeTasksQuery,
    backupLogs: backupLogsQuery,
    madeBackups: finishedBackupsQuery,
    taskHistory: taskHistoryQuery,
  });
  const { runningKernel, bootableKernels, kernelPins, bootLoader, knowsOneShot, ownDefault, grubFolder, grubDefault, savedEntry, ...rest } =
    said;
  const {
    aptFiles: _,
    installed,
    installTimes,
    hostMs,
    configured,
    fetched,
    rebootMark,
    rebootPackages,
    kernelBuffer,
    active,
    backupLogs,
    madeBackups,
    taskHistory,
    upFor,
    ...facts
  } = rest;
  const uptimeS = mapQueryResult(upFor, ({ programsS }) => programsS);
  const changed = listPackagesNeedingRestart(installTimes, hostMs, upFor);
  return {
    ...facts,
    uptimeS,
    repositories: fetched.known ? mapQueryResult(configured, (all) => mergeRepositoryLists(all, fetched.value)) : fetched,
    ...(await readSelectedUpgrades(at, said, config)),
    kernel: buildKernelFacts({ runningKernel, kernelPins, bootableKernels, bootLoader, grubDefault, savedEntry }),
    bootOnce: assessBootOnceSupport({ loader: bootLoader, knowsOneShot, ownDefault, grubFolder, installed }),
    kernelErrors: mergeKernelErrors(facts.kernelErrors, kernelBuffer),
    changedSinceBoot: changed,
    tasks: filterTasksSinceBoot(active, hostMs, uptimeS),
    backups: buildBackupAttempts(backupLogs, madeBackups, taskHistory),
    ...(taskHistory.known && taskHistory.value.vmidChanges.length > 0 ? { vmidChanges: taskHistory.value.vmidChanges } : {}),
    ...omitUndefined({ dkms: await readDkms(at, installed) }),
    ...(await readNeedrestart(at, installed, changed)),
    ...(getConfiguredRebootMethod(at.host.name, config) === 'normal' ? {} : { fastRestarts: await readFastRestartFacts(at, store, said) }),
    ...(installed.known && installed.value[backupServerPackage] !== undefined
      ? await runQueries(at, { serverTasks: backupServerTasksQuery })
      : {}),
    rebootRequired: listPackagesRequiringReboot(rebootMark, rebootPackages),
    // A hold with an end that has passed no longer counts.
    hold: mapQueryResult(said.hold, (files) => findActiveHold(files, clock.now())),
    versions: mapQueryResult(installed, pickCompatibilityVersions),
    // The package has the product's version, and dpkg answers a second quicker than pveversion.
    pveVersion: getPveVersion(installed),
    ...(installed.known && installed.value[unattendedUpgradesPackage] !== undefined
      ? { unattended: await isUnattendedUpgradesActive(at) }
      : {}),
    clockOffsetMs: offset,
  };
}

/** Boot loaders and disks: half of the time that all other questions take. */
const slowerQueries = {
  bootableKernels: kernelQueries.bootableKernels,
  kernelPins: kernelQueries.kernelPins,
  bootLoader: kernelQueries.bootLoader,
  knowsOneShot: supportsOneShotBootQuery,
  ownDefault: hasLoaderDefaultQuery,
  grubFolder: grubMountQuery,
  grubDefault: kernelQueries.grubDefault,
  staleProcesses: staleProcessesQuery,
  subscribed: hasSubscriptionKeyQuery,
  fileSystems: nodeFileSystemsQuery,
  zfs: zpoolStatusQuery,
  kernelErrors: kernelErrorsQuery,
  kernelBuffer: dmesgErrorsQuery,
};

/** In two round trips at the same time, or in one beside apt's simulation. @param simulated the answer of that, where packages were not known before */
async function observeAll<const Q extends Readonly<Record<string, Query<unknown>>>>(
  at: HostShell,
  simulated: ReturnType<typeof simulateUpgrade> | undefined,
  queries: Q,
): Promise<QueryResults<Q> & QueryResults<typeof slowerQueries> & HostPackageState> {
  if (simulated !== undefined) {
    const [first, said] = await Promise.all([simulated, runQueries(at, { ...packageStateQueries, ...queries, ...slowerQueries })]);
    return { ...said, ...cachePackageState(at, first, said) };
  }
  const [said, { aptFiles, ...slower }] = await Promise.all([
    runQueries(at, queries),
    runQueries(at, { ...slowerQueries, aptFiles: aptFilesFingerprintQuery }),
  ]);
  return { ...said, ...slower, ...(await readPackageState(at, aptFiles)) };
}

/** A soft reboot is enough for programs; microcode, firmware and modules wait for the kernel's next start. */
function listPackagesNeedingRestart(
  times: QueryResult<PackageInstallTimes>,
  hostMs: QueryResult<number>,
  upFor: QueryResult<NodeUptime>,
): QueryResult<readonly string[]> {
  const kernel = listPackagesChangedSinceBoot(
    times,
    hostMs,
    mapQueryResult(upFor, ({ kernelS }) => kernelS),
  );
  const programs = listPackagesChangedSinceBoot(
    times,
    hostMs,
    mapQueryResult(upFor, ({ programsS }) => programsS),
  );
  return mapQueryResult(kernel, (names) =>
    names.filter((name) => !isCoreLibraryPackage(name) || (programs.known && programs.value.includes(name))),
  );
}

/** Tasks that a power cut has ended are listed as running until the node has cleaned up its list after the boot. */
function filterTasksSinceBoot(
  tasks: QueryResult<readonly TaskFacts[]>,
  hostMs: QueryResult<number>,
  uptimeS: QueryResult<number>,
): QueryResult<readonly TaskFacts[]> {
  if (!hostMs.known || !uptimeS.known) return tasks;
  const bootedAtS = Math.floor(hostMs.value / 1000 - uptimeS.value);
  return mapQueryResult(tasks, (all) => all.filter(({ startedAtS }) => startedAtS >= bootedAtS));
}

/** The pending packages that the config wants installed, and the size of their download where room may be short. */
async function readSelectedUpgrades(
  at: HostShell,
  { pending, fileSystems }: Pick<HostFacts, 'pending' | 'fileSystems'>,
  config: Config,
): Promise<Pick<HostFacts, 'pending' | 'fetchBytes'>> {
  if (config.upgrade === 'none') return { pending: knownValue(emptyPackageSet) };
  const short = !fileSystems.known || getAptCacheFreeBytes(fileSystems.value) < ampleSpaceBytes;
  if (config.upgrade === 'full' || !pending.known) {
    if (!short || !pending.known || isEmptyPackageSet(pending.value)) return { pending };
    const [fetchBytes] = await runQueryList(at, [downloadSizeQuery]);
    return { pending, fetchBytes };
  }
  const chosen = selectSecurityUpdates(pending.value, config.upgrade_also);
  if (chosen.length === 0) return { pending: knownValue({ ...emptyPackageSet, keptBack: pending.value.keptBack }) };
  if (short) return runQueries(at, { pending: partialUpgradeSimulationQuery(chosen), fetchBytes: partialDownloadSizeQuery(chosen) });
  const [set] = await runQueryList(at, [partialUpgradeSimulationQuery(chosen)]);
  return { pending: set };
}

/** No round of updates is so large; with less free space apt is asked, which takes it as long as a simulation. */
const ampleSpaceBytes = 4 * gib;

/** needrestart looks into every process, which takes seconds: asked only where its answer may spare a reboot. */
async function readNeedrestart(
  at: HostShell,
  installed: QueryResult<InstalledVersions>,
  changed: QueryResult<readonly string[]>,
): Promise<Pick<HostFacts, 'restarts'>> {
  if (!installed.known || installed.value['needrestart'] === undefined) return {};
  if (!changed.known || !changed.value.some(isCoveredByNeedrestart)) return {};
  const [restarts] = await runQueryList(at, [needrestartQuery]);
  return { restarts };
}

const fastRestartQueries = {
  watchdogStays: isWatchdogUnstoppableQuery,
  newNetwork: hasPendingNetworkConfigQuery,
  sdn: hasSdnConfigQuery,
  notStartedAgain: softRebootUnsafeUnitsQuery,
  blockDevices: blockDevicesQuery,
  isLockedDown: isKernelLockedDownQuery,
  isKexecOff: isKexecDisabledQuery,
  unreadyDrivers: kexecUnsafeDriversQuery,
};

interface KnownBootFacts {
  readonly upFor: QueryResult<NodeUptime>;
  readonly installed: QueryResult<InstalledVersions>;
  readonly bootId: QueryResult<string>;
}

async function readFastRestartFacts(
  at: HostShell,
  store: StateStore,
  { upFor, installed, bootId }: KnownBootFacts,
): Promise<FastRestartFacts> {
  return {
    isCounted: mapQueryResult(upFor, ({ softReboots }) => softReboots !== undefined),
    hasKexec: mapQueryResult(installed, (versions) => versions['kexec-tools'] !== undefined),
    quickBoots: await readQuickBootHistory(store, at.host.name, bootId.known ? bootId.value : ''),
    ...(await runQueries(at, fastRestartQueries)),
  };
}

function getPveVersion(installed: QueryResult<InstalledVersions>): QueryResult<string> {
  if (!installed.known) return installed;
  const version = installed.value['pve-manager'];
  return version === undefined ? unknownValue('pve-manager is not installed') : knownValue(version);
}

async function observeClock(at: HostShell, clock: Clock): Promise<QueryResult<number>> {
  const beforeMs = clock.now();
  const [theirs] = await runQueryList(at, [hostTimeQuery]);
  return estimateClockOffset(theirs, { beforeMs, afterMs: clock.now() });
}
