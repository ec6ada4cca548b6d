/** Collects the facts that one node reports about itself. */
import { mergeConfiguredAndFetchedRepositories } from '../../../../clients/apt/apt-get.ts';
import { downgradeSimulationQuery, upgradeDownloadSizeQuery } from '../../../../clients/apt/simulation.ts';
import { activeTasksQuery } from '../../clients/tasks.ts';
import { buildBackupAttempts, backupLogsQuery, finishedBackupsQuery, taskHistoryQuery } from '../../clients/backup-logs.ts';
import type { HostShell } from '../../../../clients/core/command.ts';
import { backupServerPackage, backupServerTasksQuery } from '../../../../clients/proxmox/backup-server.ts';
import { pickVersionsComparedBetweenNodes, type InstalledVersions } from '../../../../clients/apt/dpkg.ts';
import {
  assessBootOnceSupport,
  grubMountQuery,
  supportsOneShotBootQuery,
  hasSystemdBootDefaultEntryQuery,
} from '../../clients/boot/boot-once.ts';
import {
  bootIdQuery,
  estimateClockOffset,
  hostTimeQuery,
  clockSynchronisedQuery,
  osCodenameQuery,
  cpuModelQuery,
  nodeFileSystemsQuery,
  holdFilesQuery,
  hostMemoryQuery,
  rebootRequiredFileQuery,
  rebootRequiredPackagesQuery,
  listPackagesRequiringReboot,
  hasSubscriptionKeyQuery,
  nodeUptimeQuery,
  type NodeUptime,
} from '../../../../clients/linux/host.ts';
import { readDkmsModuleFacts, readLoadedDrivers } from '../../../../clients/linux/kernel/dkms.ts';
import { dmesgErrorsQuery, dmesgWarningsQuery, kernelErrorsQuery, kernelWarningsQuery } from '../../clients/boot/kernel-log.ts';
import { replacedExecutableProcessesQuery, vmProcessesQuery } from '../../../../clients/linux/processes.ts';
import { buildKernelFacts, type KernelQueryResults, kernelQueries } from '../../../../clients/linux/kernel/kernel.ts';
import { corosyncConfigQuery } from '../../../../clients/proxmox/cluster/corosync-config.ts';
import { configuredInterfaceNamesQuery, corosyncLinksQuery, activeInterfaceNamesQuery } from '../../../../clients/linux/network.ts';
import { resolveHostnameQuery } from '../../clients/boot/next-boot.ts';
import { isCoveredByNeedrestart, needrestartQuery } from '../../clients/boot/needrestart.ts';
import { readPackagesNeedingRestart } from './changed-since-boot.ts';
import {
  aptFilesFingerprintQuery,
  readPackageState,
  readPinnedSimulation,
  cachePackageState,
  hasCachedPackageState,
  packageStateQueries,
  simulateUpgrade,
  type HostPackageState,
} from '../../../../clients/apt/package-state.ts';
import { withReusedAptAnswers } from '../../../../clients/apt/reused-answers.ts';
import { unattendedUpgradesPackage, isUnattendedUpgradesActive } from '../../../../clients/apt/unattended-upgrades.ts';
import { optionalQuery, runQueryList, runQueries, type Query, type QueryResults } from '../../../../clients/core/query.ts';
import { isShutdownScheduledQuery } from '../../clients/scheduled-shutdown.ts';
import { isShuttingDownQuery, failedUnitsQuery, proxrollUnitsQuery } from '../../../../clients/linux/systemd/systemd.ts';
import { pveServiceStatesQuery } from '../../clients/essential-services.ts';
import { isKexecDisabledQuery, isKernelLockedDownQuery, kexecUnsafeDriversQuery } from '../../clients/boot/kexec.ts';
import {
  blockDevicesQuery,
  hasPendingNetworkConfigQuery,
  softRebootUnsafeUnitsQuery,
  hasSdnConfigQuery,
  isWatchdogUnstoppableQuery,
} from '../../clients/boot/soft-reboot.ts';
import { zpoolNamesQuery, zpoolStatusQuery } from '../../../../clients/linux/zpool.ts';
import { redundancySystemsQuery } from '../../clients/redundancy/facts.ts';
import { competingServicesQuery } from '../../clients/proxpatch.ts';
import { readCompetingServiceFacts, readLocalProxpatchFile } from './competing-services.ts';
import { readStorageRedundancyFacts } from '../storage/storage-redundancy.ts';
import { readKexecBootHistory } from '../kernels/quick-boot-history.ts';
import { getAptCacheFreeBytes } from './node-selectors.ts';
import { gib } from '../../../../model/text/format.ts';
import { omitUndefined } from '../../../../model/omit-undefined.ts';
import { emptyPackageSet, isEmptyPackageSet } from '../../../../model/packages/package-set.ts';
import { omitOtherKernels } from '../../../../model/kernels/boot.ts';
import type { FastRebootFacts, HostFacts, HostQueryResult } from '../../../../model/cluster/node.ts';
import type { TaskFacts } from '../../../../model/cluster/task.ts';
import { findActiveHold } from '../../../../model/holds-and-freezes/holds-and-freezes.ts';
import { knownValue, mapQueryResult, unknownValue, type QueryResult } from '../../../../model/query-result.ts';
import type { Clock } from '../../../../ports/clock.ts';
import type { Ports } from '../../../../ports/ports.ts';
import type { StateStore } from '../../../../ports/store.ts';
import { ShellError } from '../../../../ports/shell.ts';
import { rebootsNodeForFixes } from '../../../../config/fix-restarts.ts';
import { learnSecurityFixes } from '../../../../engine/cves/learn-fixes.ts';
import { planningRetryAfterMs } from '../../../../engine/cves/pending-cves.ts';
import { selectAptUpgrades } from '../../../../engine/cves/select-upgrades.ts';
import type { RejectionList } from '../../../../model/rejected-versions/rejection.ts';
import { listWithheldVersions } from '../../../../model/packages/withheld.ts';
import { readRollbackPin } from '../../clients/boot/rollback-pin.ts';
import { addKernelSeriesChange } from '../../../../model/kernels/kernel-waits.ts';
import { readKernelPinAge } from '../kernels/kernel-pin-age.ts';
import type { KernelWaits } from '../kernels/kernel-waits.ts';
import { getNodeSettings } from '../../../../config/node-settings.ts';
import { limitToApprovedVersions } from '../../../../clients/apt/approved-updates.ts';
import { restartingUnitsQuery } from '../../clients/restarting-units.ts';
import { bootPartitionSpaceQuery } from '../../clients/boot/partition-space.ts';
import { resolveKernelLog } from '../kernels/kernel-log.ts';
import { readBrokenRepositoryPins } from '../../../debian/broken-repository-pins.ts';
import { diskUuidsQuery, readFstabDisks, requiredMountsQuery } from '../../../../clients/linux/fstab-disks.ts';
import { findManualNode, findNodeRollback } from '../../../../model/run/run-spec.ts';
import type { RunConfig } from '../../../../config/run-config.ts';
import { nodeRiskQueries } from '../../../../clients/linux/restart-risks.ts';

type ObserverPorts = Pick<Ports, 'clock' | 'store'>;

/**
 * Reads a node's facts in three round trips. The first one reads only the node's clock, because any slower query in the same call would
 * distort the measured clock offset. The other two run in parallel. So do the queries for optional software, which follow them.
 *
 * @returns The facts, or the reason why the node is unreachable. An unreachable node does not throw, so that the other nodes are still
 * reported.
 */
export async function collectNodeFacts(
  target: HostShell,
  config: RunConfig,
  ports: ObserverPorts,
  rejections: Promise<RejectionList>,
  kernelWaits: KernelWaits,
  brokenRepositories?: readonly string[],
): Promise<HostQueryResult> {
  try {
    return { answered: true, facts: await observeFacts(target, config, ports, rejections, kernelWaits, brokenRepositories) };
  } catch (error) {
    if (!(error instanceof ShellError) || error.kind === 'dry-run') throw error;
    return { answered: false, code: error.kind, why: error.message, ...(error.isSudoRefusal ? { isSudoRefusal: true } : {}) };
  }
}

async function observeFacts(
  target: HostShell,
  config: RunConfig,
  { clock, store }: ObserverPorts,
  rejections: Promise<RejectionList>,
  kernelWaits: KernelWaits,
  brokenRepositories: readonly string[] | undefined,
): Promise<HostFacts> {
  // The apt simulation is by far the slowest query, so it starts first.
  const simulated = hasCachedPackageState(target)
    ? undefined
    : simulateUpgrade(withReusedAptAnswers(target.host, { shell: target.shell, store }));
  simulated?.catch(() => undefined);
  const offset = await observeClock(target, clock);
  const proxpatchFile = readLocalProxpatchFile(target);
  proxpatchFile.catch(() => undefined);
  const results = await observeAll(target, simulated, {
    bootId: bootIdQuery,
    upFor: nodeUptimeQuery,
    isShutdownScheduled: isShutdownScheduledQuery,
    runningKernel: kernelQueries.runningKernel,
    savedEntry: kernelQueries.savedEntry,
    hostMs: hostTimeQuery,
    vmProcesses: vmProcessesQuery,
    codename: osCodenameQuery,
    clockSynchronised: clockSynchronisedQuery,
    memory: hostMemoryQuery,
    cpuModel: cpuModelQuery,
    failedUnits: failedUnitsQuery,
    restartingUnits: restartingUnitsQuery,
    services: pveServiceStatesQuery,
    links: activeInterfaceNamesQuery,
    configuredLinks: configuredInterfaceNamesQuery,
    addressesOfName: resolveHostnameQuery(target.host.name),
    requiredMounts: requiredMountsQuery,
    diskUuids: diskUuidsQuery,
    corosyncConfig: corosyncConfigQuery,
    corosyncLinks: corosyncLinksQuery,
    ourUnits: proxrollUnitsQuery,
    rebootMark: rebootRequiredFileQuery,
    rebootPackages: rebootRequiredPackagesQuery,
    hold: holdFilesQuery(config.hold_paths),
    competingServices: competingServicesQuery,
    active: activeTasksQuery,
    backupLogs: optionalQuery(backupLogsQuery),
    madeBackups: optionalQuery(finishedBackupsQuery),
    taskHistory: optionalQuery(taskHistoryQuery),
  });
  const { runningKernel, bootableKernels, kernelPins, bootLoader, knowsOneShot, ownDefault, grubFolder, grubDefault, savedEntry, ...rest } =
    results;
  const {
    aptFiles: _,
    installed,
    installTimes,
    hostMs,
    configured,
    fetched,
    rebootMark,
    rebootPackages,
    kernelWarnings,
    kernelBuffer,
    bufferedWarnings,
    bootSpace,
    requiredMounts,
    active,
    backupLogs,
    madeBackups,
    taskHistory,
    upFor,
    redundancySystems,
    competingServices,
    ourUnits,
    ...facts
  } = rest;
  const uptimeS = mapQueryResult(upFor, ({ programsS }) => programsS);
  const finishedUnits = ourUnits.known ? ourUnits.value.filter((unit) => unit.hasFinished).map(({ name }) => name) : [];
  const isInstalled = (name: string) => installed.known && installed.value[name] !== undefined;
  const hasFastReboot = getNodeSettings(config, target.host.name).reboot_by !== 'normal';
  const kernelFacts = buildKernelFacts({ runningKernel, kernelPins, bootableKernels, bootLoader, grubDefault, savedEntry });
  const loadedDrivers = await readLoadedDrivers(
    target,
    [installed, installTimes].flatMap((list) => (list.known ? Object.keys(list.value) : [])),
  );
  const changed = await readPackagesNeedingRestart(target, installTimes, hostMs, upFor, kernelFacts, loadedDrivers);
  const kernelErrors = await resolveKernelLog(target, {
    kernelErrors: facts.kernelErrors,
    kernelWarnings,
    buffers: [kernelBuffer, bufferedWarnings],
  });
  const [kernel, pinAge, upgrades, dkms, redundancy, competitors, restarts, fastRestarts, backupServer, unattended] = await Promise.all([
    addRollbackPin(target, kernelFacts, kernelPins),
    readKernelPinAge(target, kernelFacts, { clock, store }),
    readSelectedUpgrades(target, { ...results, kernel: kernelFacts }, await rejections, kernelWaits, brokenRepositories, config, {
      clock,
      store,
    }),
    readDkmsModuleFacts(target, installed),
    readStorageRedundancyFacts(target, redundancySystems, config),
    proxpatchFile.then((file) => readCompetingServiceFacts(target, competingServices, file)),
    readNeedrestart(target, installed, changed),
    hasFastReboot ? readFastRestartFacts(target, store, results) : undefined,
    isInstalled(backupServerPackage) ? runQueries(target, { serverTasks: backupServerTasksQuery }) : {},
    isInstalled(unattendedUpgradesPackage) ? isUnattendedUpgradesActive(target) : undefined,
  ]);
  return {
    ...facts,
    uptimeS,
    ourUnits: mapQueryResult(ourUnits, (units) => units.map(({ name }) => name)),
    ...(finishedUnits.length === 0 ? {} : { finishedUnits }),
    repositories: fetched.known ? mapQueryResult(configured, (all) => mergeConfiguredAndFetchedRepositories(all, fetched.value)) : fetched,
    ...upgrades,
    kernel,
    bootOnce: assessBootOnceSupport({ loader: bootLoader, knowsOneShot, ownDefault, grubFolder, installed }),
    kernelErrors,
    ...(bootLoader.known && bootLoader.value.kind === 'managed' ? { bootSpace } : {}),
    ...(await readFstabDisks(target, requiredMounts)),
    ...pinAge,
    changedSinceBoot: changed,
    ...(loadedDrivers.length === 0 ? {} : { loadedDrivers }),
    tasks: filterTasksSinceBoot(active, hostMs, uptimeS),
    backups: buildBackupAttempts(backupLogs, madeBackups, taskHistory),
    ...(taskHistory.known && taskHistory.value.vmidChanges.length > 0 ? { vmidChanges: taskHistory.value.vmidChanges } : {}),
    ...omitUndefined({ dkms, fastRestarts, unattended }),
    ...redundancy,
    ...competitors,
    ...restarts,
    ...backupServer,
    rebootRequired: omitOtherKernels(listPackagesRequiringReboot(rebootMark, rebootPackages), kernel),
    // An expired hold is ignored. So is the hold of a node in manual maintenance, which would keep its own guests from returning.
    hold:
      target.host.name === findManualNode(config)
        ? knownValue('none')
        : mapQueryResult(results.hold, (files) => findActiveHold(files, config.plannedStartMs ?? clock.now())),
    versions: mapQueryResult(installed, pickVersionsComparedBetweenNodes),
    ...(installed.known ? { hasCephServerPackages: installed.value['ceph-base'] !== undefined } : {}),
    pveVersion: getPveVersion(installed),
    clockOffsetMs: offset,
  };
}

async function addRollbackPin(
  target: HostShell,
  kernel: HostFacts['kernel'],
  pins: KernelQueryResults['kernelPins'],
): Promise<HostFacts['kernel']> {
  if (!kernel.known || !pins.known) return kernel;
  return mapQueryResult(await readRollbackPin(target, pins.value), (rollbackPin) => ({
    ...kernel.value,
    ...omitUndefined({ rollbackPin }),
  }));
}

/** These boot loader and disk queries are slow, so they get a round trip of their own. */
const slowerQueries = {
  bootableKernels: kernelQueries.bootableKernels,
  kernelPins: kernelQueries.kernelPins,
  bootLoader: kernelQueries.bootLoader,
  knowsOneShot: supportsOneShotBootQuery,
  ownDefault: hasSystemdBootDefaultEntryQuery,
  grubFolder: grubMountQuery,
  grubDefault: kernelQueries.grubDefault,
  staleProcesses: replacedExecutableProcessesQuery,
  subscribed: hasSubscriptionKeyQuery,
  fileSystems: nodeFileSystemsQuery,
  bootSpace: bootPartitionSpaceQuery,
  zfs: zpoolStatusQuery,
  zfsPools: zpoolNamesQuery,
  ...nodeRiskQueries,
  redundancySystems: redundancySystemsQuery,
  kernelErrors: kernelErrorsQuery,
  kernelWarnings: kernelWarningsQuery,
  kernelBuffer: dmesgErrorsQuery,
  bufferedWarnings: dmesgWarningsQuery,
  isShuttingDown: isShuttingDownQuery,
};

/**
 * Runs the queries in two parallel round trips, or in a single one while the apt simulation is running.
 *
 * @param simulated The running apt simulation, if the pending packages were not cached.
 */
async function observeAll<const Q extends Readonly<Record<string, Query<unknown>>>>(
  target: HostShell,
  simulated: ReturnType<typeof simulateUpgrade> | undefined,
  queries: Q,
): Promise<QueryResults<Q> & QueryResults<typeof slowerQueries> & HostPackageState> {
  if (simulated !== undefined) {
    const [first, results] = await Promise.all([simulated, runQueries(target, { ...packageStateQueries, ...queries, ...slowerQueries })]);
    return { ...results, ...cachePackageState(target, first, results) };
  }
  const [results, { aptFiles, ...slower }] = await Promise.all([
    runQueries(target, queries),
    runQueries(target, { ...slowerQueries, aptFiles: aptFilesFingerprintQuery }),
  ]);
  return { ...results, ...slower, ...(await readPackageState(target, aptFiles)) };
}

/**
 * Drops tasks that started before the last boot. After a power failure they stay listed as running until the node cleans up its task list.
 */
function filterTasksSinceBoot(
  tasks: QueryResult<readonly TaskFacts[]>,
  hostMs: QueryResult<number>,
  uptimeS: QueryResult<number>,
): QueryResult<readonly TaskFacts[]> {
  if (!hostMs.known || !uptimeS.known) return tasks;
  const bootedAtS = Math.floor(hostMs.value / 1000 - uptimeS.value);
  return mapQueryResult(tasks, (all) => all.filter(({ startedAtS }) => startedAtS >= bootedAtS));
}

/** Reads the pending packages that the configuration selects, and their download size if disk space may be short. */
async function readSelectedUpgrades(
  target: HostShell,
  state: HostPackageState & Pick<HostFacts, 'fileSystems' | 'kernel'>,
  rejections: RejectionList,
  kernelWaits: KernelWaits,
  brokenRepositories: readonly string[] | undefined,
  config: RunConfig,
  ports: ObserverPorts,
): Promise<Pick<HostFacts, 'pending' | 'fetchBytes'>> {
  const rollback = findNodeRollback(config);
  if (rollback?.kind === 'package' && rollback.node === target.host.name)
    return runQueries(target, { pending: downgradeSimulationQuery(rollback.chosen) });
  const { upgrade } = getNodeSettings(config, target.host.name);
  if (upgrade === 'none') return { pending: knownValue(emptyPackageSet) };
  const { pending: available, fileSystems } = state;
  if (!available.known) return { pending: available };
  if (!rejections.known) return { pending: unknownValue(rejections.why) };
  const waits = await kernelWaits.decide(target, available.value, state.kernel);
  if (!waits.known) return { pending: waits };
  const pins = listWithheldVersions({ machine: target.host.name, rejections: rejections.value, waitingKernels: waits.value.pins });
  const unusable = await readBrokenRepositoryPins(available.value.changes, brokenRepositories, target);
  if (!unusable.known) return { pending: unusable };
  const pinned = await readPinnedSimulation(target, state, [...pins, ...unusable.value]);
  const allowed = brokenRepositories === undefined ? pinned : mapQueryResult(pinned, (set) => ({ ...set, brokenRepositories }));
  const selected = await selectAptUpgrades(target, allowed, { ...config, upgrade }, ports);
  // The plan must announce the reboot for a fix that only its changelog reveals.
  const marked =
    selected.known && rebootsNodeForFixes(config, target.host.name)
      ? knownValue((await learnSecurityFixes(target, selected.value, ports, planningRetryAfterMs)).set)
      : selected;
  const approved = config.spec?.approval?.versions?.get(target.host.name);
  const pending = await limitToApprovedVersions(target, addKernelSeriesChange(marked, waits.value.series), approved);
  const mayLackSpace = !fileSystems.known || getAptCacheFreeBytes(fileSystems.value) < ampleSpaceBytes;
  if (!mayLackSpace || !pending.known || isEmptyPackageSet(pending.value)) return { pending };
  const [fetchBytes] = await runQueryList(target, [upgradeDownloadSizeQuery(pending.value)]);
  return { pending, fetchBytes };
}

/**
 * Any update is assumed to fit into this much free disk space. apt is only asked for the download size if less space is free, because that
 * query takes as long as simulating the upgrade.
 */
const ampleSpaceBytes = 4 * gib;

/** needrestart takes seconds to inspect every process, so it runs only if its result could avoid a reboot. */
async function readNeedrestart(
  target: HostShell,
  installed: QueryResult<InstalledVersions>,
  changed: QueryResult<readonly string[]>,
): Promise<Pick<HostFacts, 'restarts'>> {
  if (!installed.known || installed.value['needrestart'] === undefined) return {};
  if (!changed.known || !changed.value.some(isCoveredByNeedrestart)) return {};
  const [restarts] = await runQueryList(target, [optionalQuery(needrestartQuery)]);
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
  target: HostShell,
  store: StateStore,
  { upFor, installed, bootId }: KnownBootFacts,
): Promise<FastRebootFacts> {
  return {
    isCounted: mapQueryResult(upFor, ({ softReboots }) => softReboots !== undefined),
    hasKexec: mapQueryResult(installed, (versions) => versions['kexec-tools'] !== undefined),
    quickBoots: await readKexecBootHistory(store, target.host.name, bootId.known ? bootId.value : ''),
    ...(await runQueries(target, fastRestartQueries)),
  };
}

function getPveVersion(installed: QueryResult<InstalledVersions>): QueryResult<string> {
  if (!installed.known) return installed;
  const version = installed.value['pve-manager'];
  return version === undefined ? unknownValue('pve-manager is not installed') : knownValue(version);
}

async function observeClock(target: HostShell, clock: Clock): Promise<QueryResult<number>> {
  const beforeMs = clock.now();
  const [remoteTime] = await runQueryList(target, [hostTimeQuery]);
  return estimateClockOffset(remoteTime, { beforeMs, afterMs: clock.now() });
}
