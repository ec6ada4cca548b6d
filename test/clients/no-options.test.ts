import { releaseChecksQuery, releaseQuery } from '../../src/stages/os-patching/applications/clients/releases.ts';
import { imageDigestsQuery } from '../../src/stages/os-patching/applications/clients/registry.ts';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as aptSimulation from '../../src/clients/apt/simulation.ts';
import * as apt from '../../src/clients/apt/apt-get.ts';
import { findLockHolder } from '../../src/stages/os-patching/clients/lock-holder.ts';
import { setGuestAgentOption } from '../../src/stages/os-patching/clients/guest-agent.ts';
import * as arrays from '../../src/stages/machines/clients/disks.ts';
import type { HostShell } from '../../src/clients/core/command.ts';
import { failOverCephDaemon } from '../../src/stages/pve/clients/ceph/daemons.ts';
import { daemonOkToStopQuery } from '../../src/stages/pve/clients/ceph/ok-to-stop.ts';
import * as ceph from '../../src/stages/pve/clients/ceph/osd-map.ts';
import { availablePackagesQuery } from '../../src/clients/apt/source-packages.ts';
import { readAptProxies } from '../../src/clients/apt/proxies.ts';
import { changelogQuery } from '../../src/clients/apt/changelog.ts';
import { containerFactsQuery } from '../../src/clients/linux/containers.ts';
import { startWorkloadCommand } from '../../src/clients/linux/start-workload.ts';
import { hasStopCommandQuery, unitFactsQuery } from '../../src/clients/linux/systemd/unit-facts.ts';
import { setHaSchedulerOptions } from '../../src/stages/pve/clients/ha-scheduler.ts';
import * as datastores from '../../src/stages/machines/clients/pbs.ts';
import { apkUpgradeSimulationQuery, apkUpgradeArgv } from '../../src/stages/os-patching/package-managers/apk/clients/apk.ts';
import {
  dnfArchiveSizeQuery,
  dnfUpgradeArgv,
  dnfUpgradeSimulationQuery,
} from '../../src/stages/os-patching/package-managers/dnf/clients/dnf.ts';
import { dnfRepositoryAdvisoriesQuery } from '../../src/stages/os-patching/package-managers/dnf/clients/advisories.ts';
import { packageInstallTimesQuery, packagesOwningFilesQuery } from '../../src/clients/apt/dpkg.ts';
import * as exporters from '../../src/stages/exporters/clients/exporter-service.ts';
import * as guard from '../../src/stages/pve/clients/reboot-guard.ts';
import * as restore from '../../src/stages/os-patching/clients/guest-restore.ts';
import * as snapshots from '../../src/stages/os-patching/clients/guest-snapshots.ts';
import {
  deleteBackupCommand,
  protectBackupCommand,
  unprotectBackupCommand,
  vzdumpArgv,
} from '../../src/stages/os-patching/clients/vzdump.ts';
import * as ha from '../../src/clients/proxmox/ha-manager.ts';
import { selectedGuestConfigsQuery } from '../../src/clients/proxmox/guests/guest-config.ts';
import { idleFilesQuery } from '../../src/clients/linux/file-shares.ts';
import { statPathsQuery } from '../../src/clients/linux/host-paths.ts';
import { diskSpaceQuery, holdFilesQuery } from '../../src/clients/linux/host.ts';
import { predictedInterfaceNamesQuery } from '../../src/clients/linux/network.ts';
import * as quickBoot from '../../src/stages/pve/clients/boot/kexec.ts';
import { setTrialPin } from '../../src/stages/pve/clients/boot/trial-pin.ts';
import { armKernelTrial } from '../../src/stages/pve/clients/boot/kernel-trial.ts';
import { setRollbackPin } from '../../src/stages/pve/clients/boot/rollback-pin.ts';
import { omvApplyModulesArgv } from '../../src/stages/machines/clients/openmediavault.ts';
import * as guestTool from '../../src/clients/proxmox/guests/qm-pct.ts';
import * as plainJob from '../../src/stages/os-patching/clients/detached-job.ts';
import { startUpdateJobCommand, updateJobStateQuery } from '../../src/stages/os-patching/clients/update-job.ts';
import { migrationPreconditionsQuery } from '../../src/stages/pve/clients/migration-preconditions.ts';
import { glusterBricksQuery } from '../../src/stages/pve/clients/redundancy/glusterfs.ts';
import { scheduleReplicationNow } from '../../src/stages/pve/clients/replication.ts';
import { pbsApiGetCommand } from '../../src/clients/proxmox/backup-server.ts';
import { pveshGetCommand } from '../../src/clients/proxmox/pvesh.ts';
import { proxrollServiceLogQuery } from '../../src/clients/linux/systemd/proxroll-units.ts';
import { smartHealthQuery } from '../../src/stages/machines/clients/disks.ts';
import { resolvesNameQuery } from '../../src/clients/linux/name-resolution.ts';
import { serverReplyQuery } from '../../src/stages/os-patching/clients/server-reply.ts';
import { reachesPortQuery } from '../../src/stages/os-patching/clients/port-probe.ts';
import { deviceNumberQuery } from '../../src/clients/linux/devices.ts';
import { scriptSyntaxErrorQuery } from '../../src/stages/pve/clients/web-interface.ts';
import { diskSizesQuery } from '../../src/stages/pve/clients/disk-sizes.ts';
import { isShareUsableQuery } from '../../src/clients/proxmox/storage-status.ts';
import { calendarStartsQuery } from '../../src/clients/linux/systemd/timer-schedule.ts';
import { controlUnits, writeCodeCache } from '../../src/clients/linux/systemd/service-setup.ts';
import * as systemd from '../../src/clients/linux/systemd/systemd.ts';
import { storedBackupsQuery } from '../../src/stages/pve/clients/stored-backups.ts';
import { nextBootInterfaceNameQuery } from '../../src/stages/pve/clients/release-upgrade/interface-names.ts';
import { rejectedKeysQuery } from '../../src/stages/pve/clients/release-upgrade/signing-keys.ts';
import { proxpatchConfigQuery } from '../../src/stages/pve/clients/proxpatch.ts';
import { taskLogQuery } from '../../src/stages/pve/clients/tasks.ts';
import type { Argv, ShellCommand } from '../../src/ports/shell.ts';
import { autofsMapQuery, mountUnitQuery } from '../../src/stages/pve/clients/mounts.ts';
import {
  logicalVolumesQuery,
  recreateThinVolumeCommand,
  thinPoolLayoutQuery,
  thinPoolOfDeviceQuery,
  thinPoolThresholdQuery,
  thinPoolUsageQuery,
  thinVolumeUsageQuery,
} from '../../src/clients/linux/thin-pool.ts';
import { kernelRouteQuery } from '../../src/stages/pve/clients/routes.ts';
import { everyClient } from './every-client.ts';
import { offeredVersionsQuery, securityOffersQuery } from '../../src/clients/apt/offered-versions.ts';
import { downgradeTrialQuery } from '../../src/stages/pve/clients/downgrade.ts';
import { runningMachinesQuery } from '../../src/stages/pve/clients/running-machines.ts';
import { imageNamesQuery, volumePathQuery } from '../../src/stages/os-patching/clients/volume-paths.ts';
import { serviceLogQuery } from '../../src/stages/os-patching/clients/startup.ts';
import { brokenRepositoryVersionsQuery, packageRepositoriesQuery } from '../../src/clients/apt/broken-repositories.ts';
import { deleteArchivesCommand } from '../../src/clients/apt/archive-cache.ts';
import {
  zfsReservationQuery,
  zfsAvailableQuery,
  zfsDataSizeQuery,
  zfsEncryptionRootQuery,
  zfsHoldsQuery,
  zfsPoolHealthQuery,
  zfsSnapshotsQuery,
  zfsUsedReservationQuery,
  zfsWrittenSinceQuery,
} from '../../src/stages/os-patching/clients/zfs.ts';
import { createZfsSaveArgv, extendZfsSaveArgv, zfsSavesQuery } from '../../src/stages/os-patching/clients/zfs-save.ts';
import { deviceRolesQuery } from '../../src/stages/pve/clients/boot/kernel-devices.ts';
import { earlierKernelErrorsQuery, earlierKernelWarningsQuery } from '../../src/stages/pve/clients/boot/kernel-log.ts';
import { mountFromFstabCommand } from '../../src/clients/linux/share-mounts.ts';
import { encryptedVolumesQuery } from '../../src/stages/os-patching/clients/encrypted-volumes.ts';
import { restrictArchiveCommand } from '../../src/stages/os-patching/clients/private-archive.ts';

type Built = Argv | ShellCommand | { readonly command: ShellCommand } | Promise<unknown>;

const guest = { kind: 'lxc', vmid: 101 } as const;
const asked: Argv[] = [];
/** This shell records each command and returns empty output. */
const at: HostShell = {
  host: { name: 'pve1', own: true },
  shell: {
    run: (_host, { argv }) => (asked.push(argv), Promise.resolve({ exitCode: 0, stdout: '', stderr: '', tookMs: 0 })),
    runAll: () => Promise.reject(new Error('nothing is asked at once')),
    disconnect: () => Promise.resolve(),
  },
};

/** Lists each function that builds a command from strings, with one call for each argument under test. */
const built: Readonly<Record<string, readonly ((word: string) => Built)[]>> = {
  mountFromFstabCommand: [mountFromFstabCommand],
  upgradeArchiveSizesQuery: [(word) => aptSimulation.upgradeArchiveSizesQuery({ chosen: [word] })],
  upgradeDownloadSizeQuery: [(word) => aptSimulation.upgradeDownloadSizeQuery({ chosen: [word] })],
  pinnedUpgradeSimulationQuery: [
    (word) => aptSimulation.pinnedUpgradeSimulationQuery('upgrade', [{ package: word, version: '1', cause: 'rejected', reason: '' }]),
    (word) => aptSimulation.pinnedUpgradeSimulationQuery('upgrade', [{ package: 'vim', version: word, cause: 'rejected', reason: '' }]),
  ],
  brokenRepositoryVersionsQuery: [(name) => brokenRepositoryVersionsQuery([name], [])],
  packageRepositoriesQuery: [(name) => packageRepositoriesQuery([name])],
  offeredVersionsQuery: [offeredVersionsQuery],
  securityOffersQuery: [(name) => securityOffersQuery([name])],
  apkUpgradeSimulationQuery: [(word) => apkUpgradeSimulationQuery({ ignored: [word] })],
  dnfRepositoryAdvisoriesQuery: [(id) => dnfRepositoryAdvisoriesQuery([id])],
  apkUpgradeArgv: [(word) => apkUpgradeArgv({ ignored: [word] })],
  autofsMapQuery: [autofsMapQuery],
  mountUnitQuery: [mountUnitQuery],
  kernelRouteQuery: [kernelRouteQuery],
  zfsSnapshotsQuery: [zfsSnapshotsQuery],
  zfsReservationQuery: [zfsReservationQuery],
  zfsUsedReservationQuery: [zfsUsedReservationQuery],
  zfsDataSizeQuery: [zfsDataSizeQuery],
  exclusionFilesQuery: [(word) => restore.exclusionFilesQuery([word])],
  zfsEncryptionRootQuery: [zfsEncryptionRootQuery],
  zfsWrittenSinceQuery: [(word) => zfsWrittenSinceQuery(word, 'before'), (word) => zfsWrittenSinceQuery('tank/a', word)],
  zfsSavesQuery: [zfsSavesQuery],
  createZfsSaveArgv: [
    (word) => createZfsSaveArgv({ name: word, datasets: ['tank/a'] }, 'before', 0),
    (word) => createZfsSaveArgv({ name: 'save', datasets: [word] }, 'before', 0),
    (word) => createZfsSaveArgv({ name: 'save', datasets: ['tank/a'] }, word, 0),
  ],
  extendZfsSaveArgv: [(word) => extendZfsSaveArgv({ name: 'save', datasets: ['tank/a'] }, 'before', word, 0)],
  zfsAvailableQuery: [zfsAvailableQuery],
  zfsHoldsQuery: [zfsHoldsQuery],
  zfsPoolHealthQuery: [zfsPoolHealthQuery],
  thinPoolOfDeviceQuery: [thinPoolOfDeviceQuery],
  volumePathQuery: [volumePathQuery],
  imageNamesQuery: [imageNamesQuery],
  thinPoolUsageQuery: [thinPoolUsageQuery],
  thinVolumeUsageQuery: [thinVolumeUsageQuery],
  thinPoolLayoutQuery: [thinPoolLayoutQuery],
  thinPoolThresholdQuery: [thinPoolThresholdQuery],
  logicalVolumesQuery: [logicalVolumesQuery],
  recreateThinVolumeCommand: [(word) => recreateThinVolumeCommand(word, 'x'), (word) => recreateThinVolumeCommand(`pve/${word}`, 'x')],
  partialUpgradeSimulationQuery: [(word) => aptSimulation.partialUpgradeSimulationQuery([word])],
  removalSimulationQuery: [(word) => aptSimulation.removalSimulationQuery(['bash', word])],
  unusedPackagesQuery: [(word) => aptSimulation.unusedPackagesQuery([word])],
  packagesOwningFilesQuery: [(word) => packagesOwningFilesQuery([word])],
  resolvesNameQuery: [resolvesNameQuery],
  serverReplyQuery: [(host) => serverReplyQuery({ protocol: 'http', host, port: 80 }, 4)],
  reachesPortQuery: [(host) => reachesPortQuery({ host, port: 445 })],
  diskSizesQuery: [diskSizesQuery],
  runningMachinesQuery: [runningMachinesQuery],
  isShareUsableQuery: [isShareUsableQuery],
  deviceRolesQuery: [deviceRolesQuery],
  earlierKernelErrorsQuery: [earlierKernelErrorsQuery],
  earlierKernelWarningsQuery: [earlierKernelWarningsQuery],
  deviceNumberQuery: [deviceNumberQuery],
  scriptSyntaxErrorQuery: [scriptSyntaxErrorQuery],
  calendarStartsQuery: [calendarStartsQuery],
  controlUnits: [(word) => controlUnits(at, 'stop', [word])],
  writeCodeCache: [(word) => writeCodeCache(at, '/usr/bin/node', word)],
  withAptStatusOutput: [],
  // This only wraps a command that was built elsewhere.
  wrapToRunOutsideSandbox: [],
  createSandboxAwareShell: [],
  unwrapUnitCommand: [],
  worksInsideSandbox: [],
  storedBackupsQuery: [(word) => storedBackupsQuery(word, 'local'), (word) => storedBackupsQuery('pve1', word)],
  distUpgradeArgv: [(word) => apt.distUpgradeArgv('everything', [word]), (word) => apt.distUpgradeArgv('everything', undefined, [word])],
  downgradeArgv: [(word) => apt.downgradeArgv('everything', [word]), (word) => apt.downgradeArgv('everything', [], [word])],
  downgradeSimulationQuery: [(word) => aptSimulation.downgradeSimulationQuery([word])],
  downgradeTrialQuery: [(word) => downgradeTrialQuery([word])],
  aptInstallArgv: [(word) => apt.aptInstallArgv(word)],
  deleteArchivesCommand: [(word) => deleteArchivesCommand([`${word}_1_all.deb`])],
  aptRemoveArgv: [(word) => apt.aptRemoveArgv([word])],
  glusterBricksQuery: [glusterBricksQuery],
  scheduleReplicationNow: [(word) => scheduleReplicationNow(at, word)],
  btrfsDeviceErrorsQuery: [arrays.btrfsDeviceErrorsQuery],
  btrfsMissingBytesQuery: [arrays.btrfsMissingBytesQuery],
  btrfsScrubRunningQuery: [arrays.btrfsScrubRunningQuery],
  setCephNoout: [(word) => ceph.setCephNoout(at, [word], 'set')],
  failOverCephDaemon: [(word) => failOverCephDaemon(at, 'mds', word)],
  daemonOkToStopQuery: [(word) => daemonOkToStopQuery('mon', [word])],
  // These only add arguments that their callers have checked.
  cephJsonCommand: [],
  cephChangeCommand: [],
  startWorkloadCommand: (['service', 'container'] as const).map(
    (kind) => (name) => startWorkloadCommand({ kind, name, startMode: 'manual', state: 'stopped', restarts: 0 }),
  ),
  hasStopCommandQuery: [(word) => hasStopCommandQuery(word)],
  unitFactsQuery: [(word) => unitFactsQuery([word])],
  containerFactsQuery: [(word) => containerFactsQuery('docker', [word])],
  changelogQuery: [(word) => changelogQuery({ change: { name: word, to: '1' }, sinceVersion: undefined })],
  availablePackagesQuery: [(word) => availablePackagesQuery([word])],
  // This only searches a file's content for the kernel's name.
  readKernelCommandLine: [],
  buildKexecLoadCommand: [(word) => quickBoot.buildKexecLoadCommand(word, 'root=x', '0')],
  setHaSchedulerOptions: [(word) => setHaSchedulerOptions(at, word)],
  pbsApiGetCommand: [pbsApiGetCommand],
  pbsActiveOperationCountQuery: [datastores.pbsActiveOperationCountQuery],
  takeDatastoreOfflineCommand: [
    (word) => datastores.takeDatastoreOfflineCommand(word, 'x'),
    (word) => datastores.takeDatastoreOfflineCommand('x', word),
  ],
  bringDatastoreOnlineCommand: [datastores.bringDatastoreOnlineCommand],
  dnfUpgradeArgv: [(word) => dnfUpgradeArgv({ chosen: [word] }), (word) => dnfUpgradeArgv({ ignored: [word] })],
  dnfArchiveSizeQuery: [(word) => dnfArchiveSizeQuery({ chosen: [word] })],
  dnfUpgradeSimulationQuery: [(word) => dnfUpgradeSimulationQuery({ chosen: [word] })],
  diskSpaceQuery: [(word) => diskSpaceQuery(['/', word])],
  packageInstallTimesQuery: [(word) => packageInstallTimesQuery([word])],
  fileContentQuery: [exporters.fileContentQuery],
  removeFileCommand: [exporters.removeFileCommand],
  replaceFileOnHost: [(word) => exporters.replaceFileOnHost(at, word, '')],
  exporterMetricsQuery: [(word) => exporters.exporterMetricsQuery('node', word, 9100)],
  writeRebootAlertNotifications: [(word) => guard.writeRebootAlertNotifications(at, word, '')],
  removeRebootAlertNotifications: [(word) => guard.removeRebootAlertNotifications(at, word)],
  startRebootAlertTimer: ['run', 'node'].map(
    (key) => (word) => guard.startRebootAlertTimer(at, { run: 'x', node: 'x', afterS: 1, haMaintenance: true, noout: true, [key]: word }),
  ),
  setGuestAgentOption: [(word) => setGuestAgentOption(at, 120, word)],
  protectBackupCommand: [(word) => protectBackupCommand(word, word, 'run'), (word) => protectBackupCommand('pve1', 'usb:a', word)],
  restrictArchiveCommand: [restrictArchiveCommand],
  encryptedVolumesQuery: [(word) => encryptedVolumesQuery([word])],
  unprotectBackupCommand: [(word) => unprotectBackupCommand(word, word)],
  deleteBackupCommand: [deleteBackupCommand],
  archivedConfigQuery: [restore.archivedConfigQuery],
  clusterFileQuery: [restore.clusterFileQuery],
  deleteVolumeCommand: [restore.deleteVolumeCommand],
  storageFreeBytesQuery: [restore.storageFreeBytesQuery],
  volumeLocationQuery: [restore.volumeLocationQuery],
  guestVolumesQuery: [(word) => restore.guestVolumesQuery({ ...guest, node: 'pve1' }, word)],
  moveClusterFile: [(word) => restore.moveClusterFile(at, word, '/a'), (word) => restore.moveClusterFile(at, '/a', word)],
  removeClusterFiles: [(word) => restore.removeClusterFiles(at, word)],
  replaceClusterFile: [(word) => restore.replaceClusterFile(at, word, '')],
  restoreJobArgv: [
    (word) => restore.restoreJobArgv({ kind: 'qemu', vmid: 101, node: 'pve1' }, word, ''),
    (word) => restore.restoreJobArgv({ kind: 'lxc', vmid: 101, node: 'pve1' }, word, ''),
    (word) => restore.restoreJobArgv({ kind: 'lxc', vmid: 101, node: 'pve1' }, 'usb:a', `rootfs: ${word}:a,size=1G`),
  ],
  failedWriteQuery: [],
  unmountRestoreCommand: [],
  vzdumpArgv: [(word) => vzdumpArgv(120, word, 'snapshot', 'run'), (word) => vzdumpArgv(120, 'usb', 'snapshot', word)],
  deleteSnapshotArgv: [(word) => snapshots.deleteSnapshotArgv(guest, word)],
  repairSnapshotArgv: [(word) => snapshots.repairSnapshotArgv(guest, word, 'roll-back')],
  rollBackSnapshotArgv: [(word) => snapshots.rollBackSnapshotArgv(guest, word)],
  takeSnapshotArgv: [(word) => snapshots.takeSnapshotArgv(guest, word)],
  requestHaMaintenance: [(word) => ha.requestHaMaintenance(at, word, 'enable')],
  requestHaServiceMigration: [(word) => ha.requestHaServiceMigration(at, word, 'x'), (word) => ha.requestHaServiceMigration(at, 'x', word)],
  requestHaServiceStateChange: [(word) => ha.requestHaServiceStateChange(at, word, 'started')],
  selectedGuestConfigsQuery: [(word) => selectedGuestConfigsQuery([{ vmid: 101, kind: 'qemu', node: word }])],
  idleFilesQuery: [(word) => idleFilesQuery([word], 30)],
  statPathsQuery: [(word) => statPathsQuery([word])],
  readAptProxies: [(word) => readAptProxies(at, { proxies: [], proxyDetectors: [word] }).then(() => undefined)],
  proxpatchConfigQuery: [proxpatchConfigQuery],
  holdFilesQuery: [(word) => holdFilesQuery([word])],
  predictedInterfaceNamesQuery: [predictedInterfaceNamesQuery],
  nextBootInterfaceNameQuery: [nextBootInterfaceNameQuery],
  rejectedKeysQuery: [(word) => rejectedKeysQuery({ path: word })],
  setRollbackPin: [(word) => setRollbackPin(at, { kernel: word, badKernel: 'x' }, { kind: 'grub' })],
  // These put none of their arguments into a command.
  liftRollbackPin: [],
  readRollbackPin: [],
  readPinDuringTrial: [],
  setTrialPin: [(word) => setTrialPin(at, word)],
  armKernelTrial: [(word) => armKernelTrial(at, { by: 'systemd-boot', kernel: word, before: 'x' })],
  omvApplyModulesArgv: [(word) => omvApplyModulesArgv([word])],
  restartMigrationArgv: [(word) => guestTool.restartMigrationArgv(101, word, 1)],
  offlineMigrationArgv: [(word) => guestTool.offlineMigrationArgv(guest, word)],
  removeDetachedJobCommand: [plainJob.removeDetachedJobCommand],
  detachedJobLogQuery: [plainJob.detachedJobLogQuery],
  detachedJobStateQuery: [plainJob.detachedJobStateQuery],
  startDetachedJobCommand: [(word) => plainJob.startDetachedJobCommand(word, ['true'])],
  startUpdateJobCommand: [(word) => startUpdateJobCommand({ run: word, command: 'true', timeoutS: 1 })],
  updateJobStateQuery: [updateJobStateQuery],
  imageDigestsQuery: [(word) => imageDigestsQuery([{ registry: word, repository: 'wiki', tag: '1' }])],
  releaseChecksQuery: [releaseChecksQuery],
  releaseQuery: [(word) => releaseQuery({ file: word })],
  migrationPreconditionsQuery: [(word) => migrationPreconditionsQuery(word, 'qemu', 101)],
  pveshGetCommand: [pveshGetCommand],
  liveMigrationArgv: [(word) => guestTool.liveMigrationArgv(101, word, true)],
  proxrollServiceLogQuery: [proxrollServiceLogQuery],
  smartHealthQuery: [smartHealthQuery],
  removeSucceededUnit: [(word) => systemd.removeSucceededUnit(at, word)],
  resetFailedUnit: [(word) => systemd.resetFailedUnit(at, word)],
  stopTimer: [(word) => systemd.stopTimer(at, word)],
  stopUnit: [(word) => systemd.stopUnit(at, word)],
  scheduleReboot: [(word) => systemd.scheduleReboot(at, word)],
  rebootCommand: [systemd.rebootCommand],
  startTransientUnit: [(word) => systemd.startTransientUnit(at, { unit: word, environment: {}, argv: ['true'] })],
  startUnitCommand: [(word) => systemd.startUnitCommand({ unit: word, environment: { X: word }, argv: ['true'] })],
  waitForUnitQuery: [systemd.waitForUnitQuery],
  serviceLogQuery: [(word) => serviceLogQuery(word)],
  unitLogQuery: [(word) => systemd.unitLogQuery(word, 1)],
  newUnitLogLinesQuery: [(word) => systemd.newUnitLogLinesQuery(word, 1)],
  unitStateQuery: [systemd.unitStateQuery],
  findLockHolder: [(word) => findLockHolder(word, '', at)],
  taskLogQuery: [(word) => taskLogQuery({ node: word, upid: 'x' }), (word) => taskLogQuery({ node: 'x', upid: word })],
};

/** These functions take no strings from data, only numbers, constants or input for stdin. */
const wordless = new Set([
  'optionalQuery',
  'writeArchiveHookCommand',
  'overflowedThinPoolsQuery',
  'aptTrialQuery',
  ...['completeRestartRiskFacts', 'readRestartRiskFacts', 'readFstabDisks'],
  ...['backupJobsQuery', 'chooseTasksQuery', 'configFilesQuery'],
  'activeTriggersQuery',
  'userLingersQuery',
  'haStartedVmidsQuery',
  'blockLrmStart',
  'diskSpaceQuery',
  'distroInfoQuery',
  'guestAgentSettingQuery',
  ...['grubEnvVariableQuery', 'readDkmsModuleFacts', 'readLoadedDrivers', 'readBootKernelConfiguration'],
  ...[
    'osdOkToStopQuery',
    'readCephFacts',
    // A Ceph daemon's id follows a fixed prefix in its unit name.
    'cephUnitStatesQuery',
    'controlCephUnits',
    'controlTimer',
    'setTimerEnabled',
    'writeClusterLockHolderFile',
    'writeHoldFile',
    'removeHoldFile',
    'decodeCsrQuery',
    'inspectSigningRequest',
    'processCommandLineQuery',
    'guestBackupsQuery',
    'mountOptionsQuery',
    'vmConnectionKeysQuery',
    'containerFeaturesQuery',
    'describeSnapshotCommand',
    'guestSnapshotsQuery',
    'guestSnapshotStateQuery',
    'snapshotVolumesQuery',
    'snapshotTreeQuery',
    'restoredArchiveQuery',
    'snapshotSupportQuery',
  ],
  ...[
    'exporterServiceCommand',
    'exporterServiceQuery',
    'exporterPackageQuery',
    'unpinKernel',
    'clearOneShotBootEntry',
    'isKernelTrialArmed',
  ],
  ...[
    'guestRestartArgv',
    'guestShutdownArgv',
    'guestStopArgv',
    'guestStartArgv',
    'guestStatusQuery',
    'guestStateQuery',
    'pastUpgradesQuery',
    'guestAgentPingQuery',
    'guestAgentAddressesQuery',
    'guestAutostartCommand',
    'guestUnlockCommand',
    'containerUnfreezeCommand',
  ],
  ...[
    'readClusterTasks',
    'readHaState',
    'readHaStateFromApi',
    'readPackageState',
    'readClusterResources',
    'getClusterResourcesWithApiFallback',
  ],
]);

/** These functions take only paths and names from the administrator's configuration, never from a machine's output. */
const configured = new Set([
  ...['resolvedPathQuery', 'startHookUnitCommand', 'hookCompletionQuery', 'removeHookFilesCommand', 'keepHookLogCommand', 'writeCodeCache'],
  ...[
    'signCertificateRequest',
    'readCaCertificate',
    'certificateFileQuery',
    'deleteUnusedKeyFiles',
    'savePreviousKeyPair',
    'savePendingCertificate',
    'privateKeyQuery',
    'pendingPublicKeyQuery',
    'unusedKeyFilesQuery',
    'createKeyAndSigningRequest',
    'restorePreviousKeyPair',
    'installPendingKeyPair',
  ],
]);

/** These functions receive complete commands, or format commands for display. */
const makers = new Set([
  ...['readPinnedSimulation', 'simulateWithPins', 'limitToApprovedVersions', 'addRejections', 'addFailedSet', 'liftRejections'],
  ...[
    'buildSystemctlArgv',
    'readOnlyCommand',
    'mutatingCommand',
    'runCommandOrThrow',
    'runConfiguredCommand',
    'runQuery',
    'runQueryList',
    'runQueries',
    'tryQuery',
    'rawQuery',
    'textQuery',
    'jsonQuery',
    'optionalFileQuery',
    'splitCommandLineAtSpaces',
    'buildAgentSocketCommand',
    'guestStateQuery',
    'formatDpkgRepairCommands',
  ],
]);

const builders = new Set<string>();
for (const { exported } of everyClient) {
  for (const [name, value] of Object.entries(exported)) {
    if (typeof value !== 'function') continue;
    const [, isAsync, words = ''] = /^(async )?function \w+\((.*?)\) ?\{/s.exec(String(value)) ?? [];
    const asks = isAsync !== undefined && /^(hostShell|shell|target|local|at|on|own|node)\b/.test(words);
    const builds = /(Query|Command|Commands|Argv)$/.test(name) || /\b(readOnlyCommand|mutatingCommand)\(/.test(String(value));
    if ((asks || builds) && !/^(hostShell|shell|target|local|at|on|own|node)?$/.test(words)) builders.add(name);
  }
}

test('covers every function that builds a command from arguments', () => {
  const known = new Set([...Object.keys(built), ...wordless, ...configured, ...makers]);
  assert.deepEqual(
    [...builders].filter((name) => !known.has(name)),
    [],
  );
  assert.ok(builders.size > 80, `${builders.size}`);
});

/** The argument after one of these is always read as a value. `connect` and `ask` name scripts of `bash -c`, where the options have ended. */
const takesNext = new Set(['to', '-name', '--maintenance-mode', 'connect', 'ask']);

function isOption(argv: Argv, word: string): boolean {
  const end = argv.indexOf('--');
  return argv.some((one, index) => one.startsWith(word) && !takesNext.has(argv[index - 1] ?? '') && (end === -1 || index < end));
}

/** Returns every command that the call produces, or none if it rejects the argument. */
async function commandsOf(variant: (word: string) => Built, word: string): Promise<readonly Argv[]> {
  asked.length = 0;
  try {
    const made = await variant(word);
    if (Array.isArray(made)) return [made as unknown as Argv];
    if (typeof made !== 'object' || made === null) return [...asked];
    return [('command' in made ? (made.command as ShellCommand) : (made as ShellCommand)).argv];
  } catch {
    // Commands that ran before the empty output caused an error still count.
    return [...asked];
  }
}

for (const [name, variants] of Object.entries(built))
  test(`no argument can become an option of ${name}`, async () => {
    for (const variant of variants) {
      const usual = await commandsOf(variant, 'usual');
      assert.ok(
        usual.some((argv) => argv.some((one) => one.includes('usual'))),
        'the word is in no command',
      );
      for (const word of ['-oDir::Bin::dpkg=/FILE', '--config=/x', '-x'])
        for (const argv of await commandsOf(variant, word)) assert.ok(!isOption(argv, word), argv.join(' '));
    }
  });
