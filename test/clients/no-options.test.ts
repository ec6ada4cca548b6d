import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as aptSimulation from '../../src/clients/apt/simulation.ts';
import * as apt from '../../src/clients/apt/apt-get.ts';
import { setGuestAgentOption } from '../../src/stages/os-patching/clients/guest-agent.ts';
import * as arrays from '../../src/stages/machines/clients/disks.ts';
import type { HostShell } from '../../src/clients/core/command.ts';
import * as ceph from '../../src/clients/proxmox/ceph.ts';
import { changelogQuery } from '../../src/clients/apt/changelog.ts';
import { autostartContainersQuery } from '../../src/stages/os-patching/clients/autostart.ts';
import { setHaSchedulerOptions } from '../../src/stages/pve/clients/ha-scheduler.ts';
import * as datastores from '../../src/stages/machines/clients/pbs.ts';
import { dnfUpgradeArgv } from '../../src/stages/os-patching/clients/package-managers.ts';
import { packageInstallTimesQuery, owningPackagesQuery } from '../../src/clients/apt/dpkg.ts';
import * as exporters from '../../src/stages/exporters/clients/exporter-service.ts';
import * as guard from '../../src/stages/pve/clients/reboot-guard.ts';
import * as snapshots from '../../src/stages/os-patching/clients/guest-snapshots.ts';
import * as ha from '../../src/clients/proxmox/ha-manager.ts';
import { statPathsQuery } from '../../src/stages/pve/clients/host-paths.ts';
import { diskSpaceQuery, holdFilesQuery } from '../../src/clients/linux/host.ts';
import { predictedInterfaceNamesQuery } from '../../src/clients/linux/network.ts';
import * as quickBoot from '../../src/stages/pve/clients/boot/kexec.ts';
import { armKernelTrial } from '../../src/stages/pve/clients/boot/kernel-trial.ts';
import { omvApplyModulesArgv } from '../../src/stages/machines/clients/openmediavault.ts';
import * as guestTool from '../../src/clients/proxmox/guests/qm-pct.ts';
import * as plainJob from '../../src/stages/os-patching/clients/detached-job.ts';
import { migrationPreconditionsQuery } from '../../src/stages/pve/clients/migration-preconditions.ts';
import { pveshGetCommand } from '../../src/clients/proxmox/pvesh.ts';
import { proxrollServiceLogQuery } from '../../src/clients/linux/proxroll-units.ts';
import { smartHealthQuery } from '../../src/stages/machines/clients/disks.ts';
import * as systemd from '../../src/clients/linux/systemd.ts';
import { storedBackupsQuery } from '../../src/stages/pve/clients/stored-backups.ts';
import { taskLogQuery } from '../../src/stages/pve/clients/tasks.ts';
import type { Argv, ShellCommand } from '../../src/ports/shell.ts';
import { everyClient } from './every-client.ts';

type Built = Argv | ShellCommand | { readonly command: ShellCommand } | Promise<unknown>;

const guest = { kind: 'lxc', vmid: 101 } as const;
const asked: Argv[] = [];
/** Keeps what it is asked, and answers nothing. */
const at: HostShell = {
  host: { name: 'pve1', own: true },
  shell: {
    run: (_host, { argv }) => (asked.push(argv), Promise.resolve({ exitCode: 0, stdout: '', stderr: '', tookMs: 0 })),
    runAll: () => Promise.reject(new Error('nothing is asked at once')),
    disconnect: () => Promise.resolve(),
  },
};

/** What builds a command out of words, each time with one of them in question. */
const built: Readonly<Record<string, readonly ((word: string) => Built)[]>> = {
  chosenFetchBytesQuery: [(word) => aptSimulation.partialDownloadSizeQuery([word])],
  chosenSimulationQuery: [(word) => aptSimulation.partialUpgradeSimulationQuery([word])],
  removalQuery: [(word) => aptSimulation.removalSimulationQuery(['bash', word])],
  unusedQuery: [(word) => aptSimulation.unusedPackagesQuery([word])],
  ownersOf: [(word) => owningPackagesQuery([word])],
  toldArgv: [],
  // It wraps a command that was built elsewhere.
  outsideSandbox: [],
  storedBackupsQuery: [(word) => storedBackupsQuery(word, 'local'), (word) => storedBackupsQuery('pve1', word)],
  distUpgradeArgv: [(word) => apt.distUpgradeArgv('everything', [word]), (word) => apt.distUpgradeArgv('everything', undefined, [word])],
  installArgv: [(word) => apt.aptInstallArgv(word)],
  removeArgv: [(word) => apt.aptRemoveArgv([word])],
  deviceErrorsQuery: [arrays.btrfsDeviceErrorsQuery],
  missingDevicesQuery: [arrays.btrfsMissingBytesQuery],
  scrubQuery: [arrays.btrfsScrubRunningQuery],
  setNoout: [(word) => ceph.setCephNoout(at, word, 'set')],
  restartedContainersQuery: [(word) => autostartContainersQuery('docker', [word])],
  changelogQuery: [(word) => changelogQuery(word, '1', undefined)],
  // It looks for the kernel's name in a file.
  commandLineFor: [],
  loadCommand: [(word) => quickBoot.buildKexecLoadCommand(word, 'root=x', '0')],
  setCrs: [(word) => setHaSchedulerOptions(at, word)],
  activeOperationsQuery: [datastores.datastoreOperationsQuery],
  closeStoreCommand: [
    (word) => datastores.takeDatastoreOfflineCommand(word, 'x'),
    (word) => datastores.takeDatastoreOfflineCommand('x', word),
  ],
  openStoreCommand: [datastores.bringDatastoreOnlineCommand],
  dnfUpgradeArgv: [(word) => dnfUpgradeArgv([{ name: word, to: '1' }])],
  fileSystemsOf: [(word) => diskSpaceQuery(['/', word])],
  installTimesOf: [(word) => packageInstallTimesQuery([word])],
  fileQuery: [exporters.fileContentQuery],
  removeFileCommand: [exporters.removeFileCommand],
  writeFile: [(word) => exporters.replaceFileOnHost(at, word, '')],
  metricsQuery: [(word) => exporters.exporterMetricsQuery('node', word, 9100)],
  leaveMessages: [(word) => guard.writeGuardNotifications(at, word, '')],
  takeMessages: [(word) => guard.removeGuardNotifications(at, word)],
  startGuard: ['run', 'node'].map(
    (key) => (word) => guard.startRebootGuard(at, { run: 'x', node: 'x', afterS: 1, haMaintenance: true, noout: true, [key]: word }),
  ),
  setAgent: [(word) => setGuestAgentOption(at, 120, word)],
  dropSnapshotArgv: [(word) => snapshots.deleteSnapshotArgv(guest, word)],
  afterCutArgv: [(word) => snapshots.repairSnapshotArgv(guest, word, 'roll-back')],
  rollBackArgv: [(word) => snapshots.rollBackSnapshotArgv(guest, word)],
  snapshotArgv: [(word) => snapshots.takeSnapshotArgv(guest, word)],
  requestMaintenance: [(word) => ha.requestHaMaintenance(at, word, 'enable')],
  requestHaMove: [(word) => ha.requestHaMove(at, word, 'x'), (word) => ha.requestHaMove(at, 'x', word)],
  requestHaState: [(word) => ha.requestHaState(at, word, 'started')],
  pathsQuery: [(word) => statPathsQuery([word])],
  holdQuery: [(word) => holdFilesQuery([word])],
  interfaceNamesQuery: [predictedInterfaceNamesQuery],
  setTrial: [
    (word) => armKernelTrial(at, { by: 'systemd-boot', kernel: 'x', before: word }),
    (word) => armKernelTrial(at, { by: 'systemd-boot', kernel: word, before: 'x' }),
  ],
  applySettingsArgv: [(word) => omvApplyModulesArgv([word])],
  restartMigrationArgv: [(word) => guestTool.restartMigrationArgv(101, word, 1)],
  offlineMigrationArgv: [(word) => guestTool.offlineMigrationArgv(guest, word)],
  forgetPlainJob: [plainJob.removeDetachedJobCommand],
  plainJobLog: [plainJob.detachedJobLogQuery],
  plainJobQuery: [plainJob.detachedJobStateQuery],
  startPlainJob: [(word) => plainJob.startDetachedJobCommand(word, ['true'])],
  preconditionsQuery: [(word) => migrationPreconditionsQuery(word, 'qemu', 101)],
  pveshGet: [pveshGetCommand],
  liveMigrationArgv: [(word) => guestTool.liveMigrationArgv(101, word, true)],
  serviceLogQuery: [proxrollServiceLogQuery],
  smartHealthQuery: [smartHealthQuery],
  dropUnit: [(word) => systemd.removeSucceededUnit(at, word)],
  forgetUnit: [(word) => systemd.resetFailedUnit(at, word)],
  stopUnit: [(word) => systemd.stopUnit(at, word)],
  reboot: [(word) => systemd.scheduleReboot(at, word)],
  rebootCommand: [systemd.rebootCommand],
  startUnit: [(word) => systemd.startTransientUnit(at, { unit: word, environment: {}, argv: ['true'] })],
  startUnitCommand: [(word) => systemd.startUnitCommand({ unit: word, environment: { X: word }, argv: ['true'] })],
  unitEndQuery: [systemd.waitForUnitQuery],
  unitLogQuery: [(word) => systemd.unitLogQuery(word, 1)],
  unitLogPartQuery: [(word) => systemd.newUnitLogLinesQuery(word, 1)],
  unitStateQuery: [systemd.unitStateQuery],
  taskLogQuery: [(word) => taskLogQuery({ node: word, upid: 'x' }), (word) => taskLogQuery({ node: 'x', upid: word })],
};

/** They take no words: numbers, kinds that the code names itself, or what goes to stdin. */
const wordless = new Set([
  'fileSystemsOf',
  'agentSettingQuery',
  ...['grubVariableQuery', 'readDkms', 'readKernels'],
  ...['okToStopQuery', 'writeHolder', 'writeHold', 'removeHold', 'requestQuery', 'inspectRequest', 'commandLineQuery', 'snapshotsQuery'],
  ...['exporterServiceCommand', 'exporterServiceQuery', 'packageQuery', 'endPin', 'forgetOnce', 'isSet'],
  ...['restartArgv', 'shutdownArgv', 'startArgv', 'guestStatusQuery', 'guestStateQuery', 'agentPingQuery', 'unlockCommand'],
  ...['askTasks', 'askHa', 'askHaOfApi', 'askPackages', 'askResources', 'resourcesOr'],
]);

/** Paths and names that an administrator has written into the configuration; no machine says any of them. */
const configured = new Set([
  ...[
    'signed',
    'rootOf',
    'certificateQuery',
    'dropOthers',
    'keepBefore',
    'keepNext',
    'keyQuery',
    'nextPublicKeyQuery',
    'othersLeftQuery',
    'requestFor',
    'useBefore',
    'useNext',
  ],
]);

/** They are handed whole commands, or write some down for a person. */
const makers = new Set([
  ...[
    'reads',
    'changes',
    'mustRun',
    'ask',
    'askAll',
    'askNamed',
    'attempt',
    'answerQuery',
    'textQuery',
    'jsonQuery',
    'guestStateQuery',
    'repairCommands',
  ],
]);

const builders = new Set<string>();
for (const { exported } of everyClient) {
  for (const [name, value] of Object.entries(exported)) {
    if (typeof value !== 'function') continue;
    const [, isAsync, words = ''] = /^(async )?function \w+\((.*?)\) ?\{/s.exec(String(value)) ?? [];
    const asks = isAsync !== undefined && /^(at|on|own|node)\b/.test(words);
    const builds = /(Query|Command|Commands|Argv)$/.test(name) || /\b(reads|changes)\(/.test(String(value));
    if ((asks || builds) && !/^(at|on|own|node)?$/.test(words)) builders.add(name);
  }
}

test('whatever builds a command out of words is asked here', () => {
  const known = new Set([...Object.keys(built), ...wordless, ...configured, ...makers]);
  assert.deepEqual(
    [...builders].filter((name) => !known.has(name)),
    [],
  );
  assert.ok(builders.size > 80, `${builders.size}`);
});

/** Behind these stands a value, whatever it looks like. */
const takesNext = new Set(['-name', '--maintenance-mode']);

function isOption(argv: Argv, word: string): boolean {
  const end = argv.indexOf('--');
  return argv.some((one, index) => one.startsWith(word) && !takesNext.has(argv[index - 1] ?? '') && (end === -1 || index < end));
}

/** Every command that comes of it; none where it is refused. */
async function commandsOf(way: (word: string) => Built, word: string): Promise<readonly Argv[]> {
  asked.length = 0;
  try {
    const made = await way(word);
    if (Array.isArray(made)) return [made as unknown as Argv];
    if (typeof made !== 'object' || made === null) return [...asked];
    return [('command' in made ? (made.command as ShellCommand) : (made as ShellCommand)).argv];
  } catch {
    // What was asked before it makes no sense of an empty answer counts all the same.
    return [...asked];
  }
}

for (const [name, ways] of Object.entries(built))
  test(`no word becomes an option of ${name}`, async () => {
    for (const way of ways) {
      const usual = await commandsOf(way, 'usual');
      assert.ok(
        usual.some((argv) => argv.some((one) => one.includes('usual'))),
        'the word is in no command',
      );
      for (const word of ['-oDir::Bin::dpkg=/FILE', '--config=/x', '-x'])
        for (const argv of await commandsOf(way, word)) assert.ok(!isOption(argv, word), argv.join(' '));
    }
  });
