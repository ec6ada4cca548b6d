import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as aptSimulation from '../../src/clients/apt-simulation.ts';
import * as apt from '../../src/clients/apt.ts';
import { setAgent } from '../../src/stages/inside/tools/agent.ts';
import * as arrays from '../../src/stages/machines/tools/disks.ts';
import type { At } from '../../src/clients/at.ts';
import * as ceph from '../../src/clients/ceph.ts';
import { changelogQuery } from '../../src/clients/changelog.ts';
import { restartedContainersQuery } from '../../src/stages/inside/tools/comes-back.ts';
import { setCrs } from '../../src/stages/pve/tools/crs.ts';
import * as datastores from '../../src/stages/machines/tools/datastores.ts';
import { dnfUpgradeArgv } from '../../src/stages/inside/tools/other-packages.ts';
import { installTimesOf, ownersOf } from '../../src/clients/dpkg.ts';
import * as exporters from '../../src/stages/exporters/tools/exporters.ts';
import * as guard from '../../src/stages/pve/tools/guard.ts';
import * as snapshots from '../../src/stages/inside/tools/guest-snapshots.ts';
import * as ha from '../../src/clients/ha-manager.ts';
import { pathsQuery } from '../../src/stages/pve/tools/host-paths.ts';
import { fileSystemsOf, holdQuery } from '../../src/clients/host.ts';
import { interfaceNamesQuery } from '../../src/clients/network.ts';
import * as quickBoot from '../../src/stages/pve/tools/quick-boot.ts';
import { setTrial } from '../../src/stages/pve/tools/kernel-trial.ts';
import { applySettingsArgv } from '../../src/stages/machines/tools/openmediavault.ts';
import * as guestTool from '../../src/clients/guest-tool.ts';
import * as plainJob from '../../src/stages/inside/tools/plain-job.ts';
import { preconditionsQuery } from '../../src/stages/pve/tools/preconditions.ts';
import { pveshGet } from '../../src/clients/pvesh.ts';
import { serviceLogQuery } from '../../src/clients/service.ts';
import { smartHealthQuery } from '../../src/stages/machines/tools/disks.ts';
import * as systemd from '../../src/clients/systemd.ts';
import { storedBackupsQuery } from '../../src/stages/pve/tools/stored-backups.ts';
import { taskLogQuery } from '../../src/stages/pve/tools/tasks.ts';
import type { Argv, Command } from '../../src/ports/shell.ts';
import { everyClient } from './every-client.ts';

type Built = Argv | Command | { readonly command: Command } | Promise<unknown>;

const guest = { kind: 'lxc', vmid: 101 } as const;
const asked: Argv[] = [];
/** Keeps what it is asked, and answers nothing. */
const at: At = {
  host: { name: 'pve1', own: true },
  shell: {
    run: (_host, { argv }) => (asked.push(argv), Promise.resolve({ exitCode: 0, stdout: '', stderr: '', tookMs: 0 })),
    runAll: () => Promise.reject(new Error('nothing is asked at once')),
    disconnect: () => Promise.resolve(),
  },
};

/** What builds a command out of words, each time with one of them in question. */
const built: Readonly<Record<string, readonly ((word: string) => Built)[]>> = {
  chosenFetchBytesQuery: [(word) => aptSimulation.chosenFetchBytesQuery([word])],
  chosenSimulationQuery: [(word) => aptSimulation.chosenSimulationQuery([word])],
  removalQuery: [(word) => aptSimulation.removalQuery(['bash', word])],
  unusedQuery: [(word) => aptSimulation.unusedQuery([word])],
  ownersOf: [(word) => ownersOf([word])],
  toldArgv: [],
  // It wraps a command that was built elsewhere.
  outsideSandbox: [],
  storedBackupsQuery: [(word) => storedBackupsQuery(word, 'local'), (word) => storedBackupsQuery('pve1', word)],
  distUpgradeArgv: [(word) => apt.distUpgradeArgv('everything', [word]), (word) => apt.distUpgradeArgv('everything', undefined, [word])],
  installArgv: [(word) => apt.installArgv(word)],
  removeArgv: [(word) => apt.removeArgv([word])],
  deviceErrorsQuery: [arrays.deviceErrorsQuery],
  missingDevicesQuery: [arrays.missingDevicesQuery],
  scrubQuery: [arrays.scrubQuery],
  setNoout: [(word) => ceph.setNoout(at, word, 'set')],
  restartedContainersQuery: [(word) => restartedContainersQuery('docker', [word])],
  changelogQuery: [(word) => changelogQuery(word, '1', undefined)],
  // It looks for the kernel's name in a file.
  commandLineFor: [],
  loadCommand: [(word) => quickBoot.loadCommand(word, 'root=x', '0')],
  setCrs: [(word) => setCrs(at, word)],
  activeOperationsQuery: [datastores.activeOperationsQuery],
  closeStoreCommand: [(word) => datastores.closeStoreCommand(word, 'x'), (word) => datastores.closeStoreCommand('x', word)],
  openStoreCommand: [datastores.openStoreCommand],
  dnfUpgradeArgv: [(word) => dnfUpgradeArgv([{ name: word, to: '1' }])],
  fileSystemsOf: [(word) => fileSystemsOf(['/', word])],
  installTimesOf: [(word) => installTimesOf([word])],
  fileQuery: [exporters.fileQuery],
  removeFileCommand: [exporters.removeFileCommand],
  writeFile: [(word) => exporters.writeFile(at, word, '')],
  metricsQuery: [(word) => exporters.metricsQuery('node', word, 9100)],
  leaveMessages: [(word) => guard.leaveMessages(at, word, '')],
  takeMessages: [(word) => guard.takeMessages(at, word)],
  startGuard: ['run', 'node'].map(
    (key) => (word) => guard.startGuard(at, { run: 'x', node: 'x', afterS: 1, haMaintenance: true, noout: true, [key]: word }),
  ),
  setAgent: [(word) => setAgent(at, 120, word)],
  dropSnapshotArgv: [(word) => snapshots.dropSnapshotArgv(guest, word)],
  afterCutArgv: [(word) => snapshots.afterCutArgv(guest, word, 'roll-back')],
  rollBackArgv: [(word) => snapshots.rollBackArgv(guest, word)],
  snapshotArgv: [(word) => snapshots.snapshotArgv(guest, word)],
  requestMaintenance: [(word) => ha.requestMaintenance(at, word, 'enable')],
  requestHaMove: [(word) => ha.requestHaMove(at, word, 'x'), (word) => ha.requestHaMove(at, 'x', word)],
  requestHaState: [(word) => ha.requestHaState(at, word, 'started')],
  pathsQuery: [(word) => pathsQuery([word])],
  holdQuery: [(word) => holdQuery([word])],
  interfaceNamesQuery: [interfaceNamesQuery],
  setTrial: [
    (word) => setTrial(at, { by: 'systemd-boot', kernel: 'x', before: word }),
    (word) => setTrial(at, { by: 'systemd-boot', kernel: word, before: 'x' }),
  ],
  applySettingsArgv: [(word) => applySettingsArgv([word])],
  restartMigrationArgv: [(word) => guestTool.restartMigrationArgv(101, word, 1)],
  offlineMigrationArgv: [(word) => guestTool.offlineMigrationArgv(guest, word)],
  forgetPlainJob: [plainJob.forgetPlainJob],
  plainJobLog: [plainJob.plainJobLog],
  plainJobQuery: [plainJob.plainJobQuery],
  startPlainJob: [(word) => plainJob.startPlainJob(word, ['true'])],
  preconditionsQuery: [(word) => preconditionsQuery(word, 'qemu', 101)],
  pveshGet: [pveshGet],
  liveMigrationArgv: [(word) => guestTool.liveMigrationArgv(101, word, true)],
  serviceLogQuery: [serviceLogQuery],
  smartHealthQuery: [smartHealthQuery],
  dropUnit: [(word) => systemd.dropUnit(at, word)],
  forgetUnit: [(word) => systemd.forgetUnit(at, word)],
  stopUnit: [(word) => systemd.stopUnit(at, word)],
  reboot: [(word) => systemd.reboot(at, word)],
  rebootCommand: [systemd.rebootCommand],
  startUnit: [(word) => systemd.startUnit(at, { unit: word, environment: {}, argv: ['true'] })],
  startUnitCommand: [(word) => systemd.startUnitCommand({ unit: word, environment: { X: word }, argv: ['true'] })],
  unitEndQuery: [systemd.unitEndQuery],
  unitLogQuery: [(word) => systemd.unitLogQuery(word, 1)],
  unitLogPartQuery: [(word) => systemd.unitLogPartQuery(word, 1)],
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
    return [('command' in made ? (made.command as Command) : (made as Command)).argv];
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
