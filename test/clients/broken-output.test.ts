import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UnparsableOutputError } from '../../src/clients/core/command.ts';
import { clusterResourcesQuery } from '../../src/clients/proxmox/cluster/cluster-resources.ts';
import { haManagerStatusQuery } from '../../src/clients/proxmox/ha-manager.ts';
import { clusterMembersQuery } from '../../src/clients/proxmox/cluster/pmxcfs.ts';
import { clusterTasksQuery } from '../../src/clients/proxmox/tasks.ts';
import type { Query } from '../../src/clients/core/query.ts';
import { quorumQuery } from '../../src/clients/proxmox/cluster/quorum.ts';
import { upgradeSimulationQuery } from '../../src/clients/apt/simulation.ts';
import { readRecording } from '../support/recorded.ts';
import { everyClient } from './every-client.ts';
import { assertUnparsable, parsed } from './command-results.ts';

/** For these queries, empty output is a valid result, such as no held packages or no failed units. */
const mayBeSilent = new Set([
  'establishedConnectionsQuery',
  'rebootRequestingPackagesQuery',
  ...['backupLogsQuery', 'finishedBackupsQuery', 'failedBackupsQuery'],
  ...['dkmsStatusQuery', 'dkmsModulesQuery', 'outOfTreeModulesQuery'],
  ...['bootEndingsQuery', 'bootKernelsQuery'],
  ...['unlockedDatasetsQuery', 'unlockedItemsQuery', 'containerUnlockedItemsQuery'],
  ...['ephemeralWorkloadsQuery', 'publishedPortsQuery'],
  ...['debPublishTimesQuery', 'cachedArchivesQuery', 'keepsDownloadsQuery', 'hasBrokenDependenciesQuery'],
  ...['dnfSecurityAdvisoriesQuery', 'dnfStreamBuildsQuery', 'pinnedFixesQuery', 'apkPinnedUpdatesQuery'],
  ...['dnfAdvisoriesQuery', 'dnfRepositoriesQuery', 'apkIndexesQuery', 'releaseDatesQuery'],
  ...['physicalInterfaceNamesQuery', 'sysctlConfKeysQuery', 'renamedSysctlConfKeysQuery'],
  ...[
    'dpkgAuditQuery',
    'drbdResourcesQuery',
    'multipathDevicesQuery',
    'redundancySystemsQuery',
    'zpoolNamesQuery',
    'pvestatdStatusQuery',
    'runningContainersQuery',
    'dockerContainersQuery',
    'composeProjectsQuery',
    'failedUnitsQuery',
    'guestConfigsQuery',
    'heldPackagesQuery',
    'rebootRequiringPackageInstallTimesQuery',
    'kernelAndRebootPackageInstallTimesQuery',
    'kernelPackagesQuery',
    'unmergedConffilesQuery',
    'replacedExecutableProcessesQuery',
    'vmProcessesQuery',
    'dmesgErrorsQuery',
    'kernelErrorsQuery',
    'kernelWarningsQuery',
    'dmesgWarningsQuery',
    'grubNextEntryQuery',
    'grubSavedEntryQuery',
    'proxrollUnitsQuery',
    'listeningPortsQuery',
    'allListeningPortsQuery',
    'udpSocketsQuery',
    'mountsExpectedAfterBootQuery',
    'fstabMountsAndSharesQuery',
    'podmanContainersQuery',
    'guestPoolsQuery',
    'nameServersQuery',
    'zypperUpdateCountQuery',
    'applianceDetectionFilesQuery',
    'openrcStartedServicesQuery',
    'openrcFailedServicesQuery',
    'openrcCrashedServicesQuery',
    'supervisedProgramsQuery',
    'autostartedProgramsQuery',
    'aptSettingsQuery',
    'journalWarningsQuery',
    'startJobsQuery',
    'syslogTailQuery',
    'nfsClientsQuery',
    'omvPendingModulesQuery',
    'kexecUnsafeDriversQuery',
    'arpTableQuery',
    'answeringArpTableQuery',
    'answeringArpTableQuery',
    'taskHistoryQuery',
    'guestPowerTasksQuery',
    'snapshotTasksQuery',
    'ipv6NeighboursQuery',
    'requiredMountsQuery',
    'diskUuidsQuery',
  ],
  ...['rebootRequiredFileQuery', 'rebootRequiredPackagesQuery', 'fetchedRepositoriesQuery', 'configuredRepositoriesQuery'],
  ...['hasPendingNetworkConfigQuery', 'hasSdnConfigQuery', 'isWatchdogUnstoppableQuery'],
  ...['repositoryHostsQuery', 'fstabMountsQuery', 'nvmeSubsystemsQuery', 'rejectedSignaturesQuery'],
  // Every setting of vzdump.conf is optional.
  'temporaryFolderQuery',
  'excludedPathsQuery',
  // It reports a record that it cannot read as damaged.
  'rollbackPinRecordQuery',
]);

/** These queries accept any text, or only use the exit code. */
const mayBeAnything = new Set([
  'publishedPortsQuery',
  ...['sysctlConfKeysQuery', 'renamedSysctlConfKeysQuery'],
  'aptSettingsQuery',
  'keepsDownloadsQuery',
  'hasBrokenDependenciesQuery',
  'nameServersQuery',
  'journalWarningsQuery',
  'syslogTailQuery',
  'dpkgAuditQuery',
  'failedUnitsQuery',
  'heldPackagesQuery',
  'dmesgErrorsQuery',
  'kernelErrorsQuery',
  'kernelWarningsQuery',
  'dmesgWarningsQuery',
  'diskUuidsQuery',
  'requiredMountsQuery',
  'arpTableQuery',
  'answeringArpTableQuery',
  'answeringArpTableQuery',
  'ipv6NeighboursQuery',
  'hasPendingNetworkConfigQuery',
  'proxrollUnitsQuery',
  'rebootRequiredFileQuery',
  'rebootRequiredPackagesQuery',
  'hasSdnConfigQuery',
  'zpoolNamesQuery',
  'zpoolStatusQuery',
  'repositoryHostsQuery',
  'temporaryFolderQuery',
  'excludedPathsQuery',
  'rollbackPinRecordQuery',
]);

for (const { exported } of everyClient) {
  for (const [name, value] of Object.entries(exported)) {
    if (!name.endsWith('Query') || typeof value !== 'object') continue;
    const query = value as Query<unknown>;
    const command = query.command.argv.join(' ');
    if (!mayBeSilent.has(name))
      test(`${name} does not take silence for an answer`, () => assertUnparsable(() => parsed(query, ''), { command, field: /./ }));
    if (!mayBeAnything.has(name))
      test(`${name} does not take a greeting for an answer`, () =>
        assertUnparsable(() => parsed(query, 'Welcome to pve2\nlast login: never\n'), { command, field: /./ }));
  }
}

/** Member names are ignored, because they are only displayed and truncating the last one affects no decision. */
const votesQuery: Query<unknown> = {
  command: quorumQuery.command,
  parse: (answer, host) => {
    const { members, ...status } = quorumQuery.parse(answer, host);
    return { ...status, votes: members.map(({ nodeId, votes }) => [nodeId, votes]) };
  },
};

const cut: readonly (readonly [query: Query<unknown>, version: string, name: string])[] = [
  [clusterMembersQuery, 'pve-9.2', 'cat-members'],
  [clusterResourcesQuery, 'pve-9.2', 'stale-10s-resources'],
  [clusterTasksQuery, 'pve-9.2', 'midmig-cluster-tasks'],
  [haManagerStatusQuery, 'pve-9.2', 'ha-maint-t30-manager_status'],
  [votesQuery, 'pve-9.2', 'corosync-quorumtool-s-3nodes'],
  [upgradeSimulationQuery, 'debian-12', 'apt-get-s-dist-upgrade-whole'],
];
for (const [query, version, name] of cut)
  test(`${name}, cut short wherever, is refused and never read as less`, () => {
    const whole = readRecording(version, name).stdout.trimEnd();
    const expected = query.parse({ exitCode: 0, stdout: whole, stderr: '', tookMs: 0 }, 'pve2');
    // Cutting at every position would be slow for large outputs. These steps hit every line and most fields.
    for (let end = 0; end < whole.length; end += Math.max(1, Math.floor(whole.length / 300))) {
      let read: unknown;
      try {
        read = parsed(query, whole.slice(0, end));
      } catch (error) {
        assert.ok(error instanceof UnparsableOutputError, String(error));
        continue;
      }
      assert.deepEqual(read, expected, `read something else when cut at ${end}`);
    }
  });
