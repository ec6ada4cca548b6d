/** What one node reports about itself. */
import { allRepositories } from '../../../clients/apt.ts';
import { chosenFetchBytesQuery, chosenSimulationQuery, fetchBytesQuery } from '../../../clients/apt-simulation.ts';
import { activeTasksQuery } from '../tools/tasks.ts';
import { backupAttempts, backupLogsQuery, madeBackupsQuery, taskHistoryQuery } from '../tools/backups.ts';
import type { At } from '../../../clients/at.ts';
import { backupServerPackage, serverTasksQuery } from '../../../clients/backup-server.ts';
import { changedSinceBoot, compatibilityVersions, type InstalledVersions, type InstallTimes } from '../../../clients/dpkg.ts';
import { bootOnceFacts, grubFolderQuery, knowsOneShotQuery, ownDefaultQuery } from '../tools/boot-once.ts';
import {
  bootIdQuery,
  clockOffset,
  clockQuery,
  clockSynchronisedQuery,
  codenameQuery,
  cpuModelQuery,
  fileSystemsQuery,
  holdQuery,
  memoryQuery,
  rebootMarkQuery,
  rebootPackagesQuery,
  rebootRequired,
  subscribedQuery,
  upForQuery,
  type UpFor,
} from '../../../clients/host.ts';
import { readDkms } from '../tools/dkms.ts';
import { kernelBufferQuery, kernelErrorsOf, kernelErrorsQuery } from '../tools/kernel-log.ts';
import { staleProcessesQuery, vmProcessesQuery } from '../../../clients/processes.ts';
import { kernelFactsFrom, kernelQueries } from '../../../clients/kernel.ts';
import { corosyncConfigQuery } from '../../../clients/corosync-config.ts';
import { configuredLinksQuery, corosyncLinksQuery, linksQuery } from '../../../clients/network.ts';
import { addressesOfNameQuery, diskUuidsQuery, neededDisksQuery } from '../tools/next-boot.ts';
import { isJudgedByNeedrestart, isLibrary, needrestartQuery } from '../tools/needrestart.ts';
import {
  aptFilesQuery,
  askPackages,
  keepPackages,
  knowsPackages,
  packageQueries,
  simulateUpgrade,
  type PackagesNow,
} from '../../../clients/packages-now.ts';
import { proxlbQuery } from '../tools/proxlb.ts';
import { unattendedPackage, worksUnattended } from '../../../clients/unattended.ts';
import { askAll, askNamed, type Query, type Readings } from '../../../clients/query.ts';
import { failedUnitsQuery, nodeServicesQuery, ownUnitsQuery } from '../../../clients/systemd.ts';
import { isKexecOffQuery, isLockedDownQuery, unreadyDriversQuery } from '../tools/quick-boot.ts';
import { blockDevicesQuery, newNetworkQuery, notStartedAgainQuery, sdnQuery, watchdogStaysQuery } from '../tools/soft-reboot.ts';
import { zpoolQuery } from '../tools/zpool.ts';
import { quickBootsOf } from './quick-boots.ts';
import { archiveFreeBytes, wantedRestart } from './node-now.ts';
import { gib } from '../../../model/amounts.ts';
import { defined } from '../../../model/defined.ts';
import { emptySet, isEmptySet, chosenForSecurity } from '../../../model/packages.ts';
import type { Config } from '../../../config/schema.ts';
import type { FastRestartFacts, HostFacts, HostReading, TaskFacts } from '../../../model/node.ts';
import { holdOf } from '../../../model/hold.ts';
import { known, mapReading, unknown, type Reading } from '../../../model/reading.ts';
import type { Clock } from '../../../ports/clock.ts';
import type { Ports } from '../../../ports/ports.ts';
import type { Store } from '../../../ports/store.ts';
import { ShellFailure } from '../../../ports/shell.ts';

type Asked = Pick<Ports, 'clock' | 'store'>;

/**
 * Three round trips: the clock first, because its offset is only as good as the question was quick, then the rest in two at the same time.
 * @returns silence too, with the reason, so that one dead node does not hide the others
 */
export async function observeHost(at: At, config: Config, ports: Asked): Promise<HostReading> {
  try {
    return { answered: true, facts: await observeFacts(at, config, ports) };
  } catch (error) {
    if (!(error instanceof ShellFailure) || error.kind === 'dry-run') throw error;
    return { answered: false, code: error.kind, why: error.message };
  }
}

async function observeFacts(at: At, config: Config, { clock, store }: Asked): Promise<HostFacts> {
  // It takes the longest by far, so it begins first.
  const simulated = knowsPackages(at) ? undefined : simulateUpgrade(at);
  simulated?.catch(() => undefined);
  const offset = await observeClock(at, clock);
  const said = await observeAll(at, simulated, {
    bootId: bootIdQuery,
    upFor: upForQuery,
    runningKernel: kernelQueries.runningKernel,
    savedEntry: kernelQueries.savedEntry,
    hostMs: clockQuery,
    vmProcesses: vmProcessesQuery,
    codename: codenameQuery,
    clockSynchronised: clockSynchronisedQuery,
    memory: memoryQuery,
    cpuModel: cpuModelQuery,
    failedUnits: failedUnitsQuery,
    services: nodeServicesQuery,
    links: linksQuery,
    configuredLinks: configuredLinksQuery,
    addressesOfName: addressesOfNameQuery(at.host.name),
    neededDisks: neededDisksQuery,
    diskUuids: diskUuidsQuery,
    corosyncConfig: corosyncConfigQuery,
    corosyncLinks: corosyncLinksQuery,
    ourUnits: ownUnitsQuery,
    rebootMark: rebootMarkQuery,
    rebootPackages: rebootPackagesQuery,
    hold: holdQuery(config.hold_paths),
    proxlb: proxlbQuery,
    active: activeTasksQuery,
    backupLogs: backupLogsQuery,
    madeBackups: madeBackupsQuery,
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
  const uptimeS = mapReading(upFor, ({ programsS }) => programsS);
  const changed = changedSinceStart(installTimes, hostMs, upFor);
  return {
    ...facts,
    uptimeS,
    repositories: fetched.known ? mapReading(configured, (all) => allRepositories(all, fetched.value)) : fetched,
    ...(await wantedOf(at, said, config)),
    kernel: kernelFactsFrom({ runningKernel, kernelPins, bootableKernels, bootLoader, grubDefault, savedEntry }),
    bootOnce: bootOnceFacts({ loader: bootLoader, knowsOneShot, ownDefault, grubFolder, installed }),
    kernelErrors: kernelErrorsOf(facts.kernelErrors, kernelBuffer),
    changedSinceBoot: changed,
    tasks: ofThisBoot(active, hostMs, uptimeS),
    backups: backupAttempts(backupLogs, madeBackups, taskHistory),
    ...(taskHistory.known && taskHistory.value.vmidChanges.length > 0 ? { vmidChanges: taskHistory.value.vmidChanges } : {}),
    ...defined({ dkms: await readDkms(at, installed) }),
    ...(await restartsOf(at, installed, changed)),
    ...(wantedRestart(at.host.name, config) === 'normal' ? {} : { fastRestarts: await fastRestartsOf(at, store, said) }),
    ...(installed.known && installed.value[backupServerPackage] !== undefined ? await askNamed(at, { serverTasks: serverTasksQuery }) : {}),
    rebootRequired: rebootRequired(rebootMark, rebootPackages),
    // A hold with an end that has passed no longer counts.
    hold: mapReading(said.hold, (files) => holdOf(files, clock.now())),
    versions: mapReading(installed, compatibilityVersions),
    // The package has the product's version, and dpkg answers a second quicker than pveversion.
    pveVersion: pveVersionOf(installed),
    ...(installed.known && installed.value[unattendedPackage] !== undefined ? { unattended: await worksUnattended(at) } : {}),
    clockOffsetMs: offset,
  };
}

/** Boot loaders and disks: half of the time that all other questions take. */
const slowerQueries = {
  bootableKernels: kernelQueries.bootableKernels,
  kernelPins: kernelQueries.kernelPins,
  bootLoader: kernelQueries.bootLoader,
  knowsOneShot: knowsOneShotQuery,
  ownDefault: ownDefaultQuery,
  grubFolder: grubFolderQuery,
  grubDefault: kernelQueries.grubDefault,
  staleProcesses: staleProcessesQuery,
  subscribed: subscribedQuery,
  fileSystems: fileSystemsQuery,
  zfs: zpoolQuery,
  kernelErrors: kernelErrorsQuery,
  kernelBuffer: kernelBufferQuery,
};

/** In two round trips at the same time, or in one beside apt's simulation. @param simulated the answer of that, where packages were not known before */
async function observeAll<const Q extends Readonly<Record<string, Query<unknown>>>>(
  at: At,
  simulated: ReturnType<typeof simulateUpgrade> | undefined,
  queries: Q,
): Promise<Readings<Q> & Readings<typeof slowerQueries> & PackagesNow> {
  if (simulated !== undefined) {
    const [first, said] = await Promise.all([simulated, askNamed(at, { ...packageQueries, ...queries, ...slowerQueries })]);
    return { ...said, ...keepPackages(at, first, said) };
  }
  const [said, { aptFiles, ...slower }] = await Promise.all([
    askNamed(at, queries),
    askNamed(at, { ...slowerQueries, aptFiles: aptFilesQuery }),
  ]);
  return { ...said, ...slower, ...(await askPackages(at, aptFiles)) };
}

/** A soft reboot is enough for programs; microcode, firmware and modules wait for the kernel's next start. */
function changedSinceStart(times: Reading<InstallTimes>, hostMs: Reading<number>, upFor: Reading<UpFor>): Reading<readonly string[]> {
  const kernel = changedSinceBoot(
    times,
    hostMs,
    mapReading(upFor, ({ kernelS }) => kernelS),
  );
  const programs = changedSinceBoot(
    times,
    hostMs,
    mapReading(upFor, ({ programsS }) => programsS),
  );
  return mapReading(kernel, (names) => names.filter((name) => !isLibrary(name) || (programs.known && programs.value.includes(name))));
}

/** Tasks that a power cut has ended are listed as running until the node has cleaned up its list after the boot. */
function ofThisBoot(
  tasks: Reading<readonly TaskFacts[]>,
  hostMs: Reading<number>,
  uptimeS: Reading<number>,
): Reading<readonly TaskFacts[]> {
  if (!hostMs.known || !uptimeS.known) return tasks;
  const bootedAtS = Math.floor(hostMs.value / 1000 - uptimeS.value);
  return mapReading(tasks, (all) => all.filter(({ startedAtS }) => startedAtS >= bootedAtS));
}

/** The pending packages that the config wants installed, and the size of their download where room may be short. */
async function wantedOf(
  at: At,
  { pending, fileSystems }: Pick<HostFacts, 'pending' | 'fileSystems'>,
  config: Config,
): Promise<Pick<HostFacts, 'pending' | 'fetchBytes'>> {
  if (config.upgrade === 'none') return { pending: known(emptySet) };
  const short = !fileSystems.known || archiveFreeBytes(fileSystems.value) < plentyBytes;
  if (config.upgrade === 'full' || !pending.known) {
    if (!short || !pending.known || isEmptySet(pending.value)) return { pending };
    const [fetchBytes] = await askAll(at, [fetchBytesQuery]);
    return { pending, fetchBytes };
  }
  const chosen = chosenForSecurity(pending.value, config.upgrade_also);
  if (chosen.length === 0) return { pending: known({ ...emptySet, keptBack: pending.value.keptBack }) };
  if (short) return askNamed(at, { pending: chosenSimulationQuery(chosen), fetchBytes: chosenFetchBytesQuery(chosen) });
  const [set] = await askAll(at, [chosenSimulationQuery(chosen)]);
  return { pending: set };
}

/** No round of updates is so large; with less free space apt is asked, which takes it as long as a simulation. */
const plentyBytes = 4 * gib;

/** needrestart looks into every process, which takes seconds: asked only where its answer may spare a reboot. */
async function restartsOf(
  at: At,
  installed: Reading<InstalledVersions>,
  changed: Reading<readonly string[]>,
): Promise<Pick<HostFacts, 'restarts'>> {
  if (!installed.known || installed.value['needrestart'] === undefined) return {};
  if (!changed.known || !changed.value.some(isJudgedByNeedrestart)) return {};
  const [restarts] = await askAll(at, [needrestartQuery]);
  return { restarts };
}

const fastRestartQueries = {
  watchdogStays: watchdogStaysQuery,
  newNetwork: newNetworkQuery,
  sdn: sdnQuery,
  notStartedAgain: notStartedAgainQuery,
  blockDevices: blockDevicesQuery,
  isLockedDown: isLockedDownQuery,
  isKexecOff: isKexecOffQuery,
  unreadyDrivers: unreadyDriversQuery,
};

interface SaidBefore {
  readonly upFor: Reading<UpFor>;
  readonly installed: Reading<InstalledVersions>;
  readonly bootId: Reading<string>;
}

async function fastRestartsOf(at: At, store: Store, { upFor, installed, bootId }: SaidBefore): Promise<FastRestartFacts> {
  return {
    isCounted: mapReading(upFor, ({ softReboots }) => softReboots !== undefined),
    hasKexec: mapReading(installed, (versions) => versions['kexec-tools'] !== undefined),
    quickBoots: await quickBootsOf(store, at.host.name, bootId.known ? bootId.value : ''),
    ...(await askNamed(at, fastRestartQueries)),
  };
}

function pveVersionOf(installed: Reading<InstalledVersions>): Reading<string> {
  if (!installed.known) return installed;
  const version = installed.value['pve-manager'];
  return version === undefined ? unknown('pve-manager is not installed') : known(version);
}

async function observeClock(at: At, clock: Clock): Promise<Reading<number>> {
  const beforeMs = clock.now();
  const [theirs] = await askAll(at, [clockQuery]);
  return clockOffset(theirs, { beforeMs, afterMs: clock.now() });
}
