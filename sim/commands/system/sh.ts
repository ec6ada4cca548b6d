/**
 * Simulates `sh -c` for proxroll's own scripts: the reboot guard on a peer, container restarts, key file handling, waiting for
 * a unit and reading its log, apt with a progress file, changelogs, replaced libraries, and background jobs on systems without systemd.
 */
import { aptStatusWrapperScript } from '../../../src/stages/debian/clients/apt-status.ts';
import { cephBaseArgv } from '../../../src/stages/pve/clients/ceph/command.ts';
import { rebootAlertTimerScript } from '../../../src/stages/pve/clients/reboot-guard.ts';
import { startDetachedJobScript, detachedJobStateScript } from '../../../src/stages/os-patching/clients/detached-job.ts';
import { bootIdScript, uptimeScript } from '../../../src/clients/linux/host.ts';
import { waitForUnitScript, newUnitLogLinesScript, unitLogScript } from '../../../src/clients/linux/systemd/systemd.ts';
import { rebootTimeoutAlertUnitName } from '../../../src/clients/linux/systemd/unit-names.ts';
import { containerRestartScript } from '../../../src/clients/proxmox/guests/qm-pct.ts';
import { snapshotRepairScripts } from '../../../src/stages/os-patching/clients/guest-snapshots.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { simulateAptGet } from '../packages/apt-get.ts';
import { simulateCat } from '../files/cat.ts';
import { simulateCephCommand } from '../storage/ceph.ts';
import { simulateHaManagerCommand } from '../cluster/ha-manager.ts';
import { simulateJournalctl } from './journalctl.ts';
import { simulatedKeyScripts } from '../services/openssl.ts';
import { simulatedUpdateJobScripts } from '../services/update-job.ts';
import { simulatePct } from '../guests/pct.ts';
import { simulateRestoreScript } from '../guests/restore.ts';
import { restoreScript } from '../../../src/stages/os-patching/clients/guest-restore.ts';
import { simulateQm } from '../guests/qm.ts';
import { simulateSystemctl } from './systemctl.ts';
import { changelogScript } from '../../../src/clients/apt/changelog.ts';
import { loadedFilesScript, serviceFilesScript } from '../../../src/clients/linux/loaded-code.ts';
import { printLoadedFiles, printServiceFiles } from './loaded-code.ts';
import { printChangelog, printPastUpgrades } from '../packages/changelog.ts';
import { aptTrialScript } from '../../../src/stages/pve/clients/release-upgrade/apt-trial.ts';
import { releaseSurveyScript } from '../../../src/stages/guests/clients/release-survey.ts';
import { printReleaseSurvey, simulateAptTrial } from '../packages/release-upgrade.ts';
import { printHookFiles, simulateHookSupervisor } from './hook.ts';
import { hookSupervisorScript, readHookFilesScript } from '../../../src/clients/linux/systemd/hook-unit.ts';
import { escapeDollarSignsForSystemd } from '../../../src/clients/linux/systemd/sandbox.ts';
import { aptPinsWrapperScript } from '../../../src/clients/apt/pins.ts';
import { simulatedRejectionScripts } from '../cluster/rejections.ts';
import { restartingUnitsScript } from '../../../src/stages/pve/clients/restarting-units.ts';
import { printRestartingUnits } from './unit-facts.ts';
import { bootPartitionSpaceScript } from '../../../src/stages/pve/clients/boot/partition-space.ts';
import { printBootPartitionSpace } from '../boot/proxmox-boot-tool.ts';
import { deviceRolesScript } from '../../../src/stages/pve/clients/boot/kernel-devices.ts';
import { printDeviceRoles } from './dmesg.ts';
import { printUnlockedItems } from '../storage/unlocked.ts';
import { ephemeralCandidatesScript } from '../../../src/clients/linux/ephemeral-workloads.ts';
import { printEphemeralCandidates } from './ephemeral.ts';
import { printProgramNames } from './programs.ts';
import { runningProgramNamesScript } from '../../../src/clients/linux/server-processes.ts';
import { unlockedItemsScript } from '../../../src/clients/linux/unlocked.ts';
import { aptPolicyScript } from '../../../src/clients/apt/pinned-fixes.ts';
import { apkPinnedUpdatesScript } from '../../../src/stages/os-patching/package-managers/apk/clients/pinned-updates.ts';
import { printChangeTimes, printIndexDates, printPackageRepositories, printPinnedUpdates } from '../packages/apk.ts';
import { printReleaseDates } from '../packages/apt-get.ts';
import { releaseDatesScript } from '../../../src/clients/apt/release-dates.ts';
import { apkIndexesScript, apkRepositoriesScript } from '../../../src/stages/os-patching/package-managers/apk/clients/repositories.ts';
import { pastUpgradesScript } from '../../../src/clients/apt/past-upgrades.ts';
import { apkChangeTimesScript } from '../../../src/stages/os-patching/package-managers/apk/clients/change-times.ts';
import { simulatedZfsSaveScripts } from '../storage/zfs-save.ts';
import { encryptedVolumesScript } from '../../../src/stages/os-patching/clients/encrypted-volumes.ts';
import { restrictArchiveScript, writeArchiveHookScript } from '../../../src/stages/os-patching/clients/private-archive.ts';
import { printEncryptedVolumes } from '../storage/encrypted-volumes.ts';

/** The simulated systemd passes on its arguments as they are. */
const escapedHookSupervisorScript = escapeDollarSignsForSystemd(hookSupervisorScript);

export async function simulateShellScript(process: SimProcess): Promise<number> {
  const [, flag, script, , awaited = '', run = '', ha, noout] = process.argv;
  const keyScript = simulatedKeyScripts.get(script ?? '');
  if (flag === '-c' && keyScript !== undefined) return keyScript(process);
  const updateJobScript = simulatedUpdateJobScripts.get(script ?? '');
  if (flag === '-c' && updateJobScript !== undefined) return updateJobScript(process);
  const rejectionScript = simulatedRejectionScripts.get(script ?? '');
  if (flag === '-c' && rejectionScript !== undefined) return rejectionScript(process);
  const zfsSaveScript = simulatedZfsSaveScripts.get(script ?? '');
  if (flag === '-c' && zfsSaveScript !== undefined) return zfsSaveScript(process);
  if (flag === '-c' && script === aptPinsWrapperScript) return runAptWithPins(process);
  if (flag === '-c' && script === containerRestartScript) return restartContainer(process);
  if (flag === '-c' && Object.values(snapshotRepairScripts).some((known) => known === script)) return runGuestCommandChain(process);
  if (flag === '-c' && script === restoreScript) return simulateRestoreScript(process);
  if (flag === '-c' && script === aptTrialScript) return simulateAptTrial(process);
  if (flag === '-c' && script === releaseSurveyScript) return printReleaseSurvey(process);
  if (flag === '-c' && script === bootPartitionSpaceScript) return printBootPartitionSpace(process);
  if (flag === '-c' && script === deviceRolesScript) return printDeviceRoles(process);
  if (flag === '-c' && script === encryptedVolumesScript) return printEncryptedVolumes(process);
  // A simulated archive has no mode.
  if (flag === '-c' && (script === writeArchiveHookScript || script === restrictArchiveScript)) return 0;
  if (flag === '-c' && script === unlockedItemsScript) return printUnlockedItems(process);
  if (flag === '-c' && script === ephemeralCandidatesScript) return printEphemeralCandidates(process);
  if (flag === '-c' && script === runningProgramNamesScript) return printProgramNames(process);
  if (flag === '-c' && script === changelogScript) return printChangelog(process);
  if (flag === '-c' && script === pastUpgradesScript) return printPastUpgrades(process);
  // A simulated machine has no apt preferences of its own.
  if (flag === '-c' && script === aptPolicyScript) return 0;
  if (flag === '-c' && script === apkPinnedUpdatesScript) return printPinnedUpdates(process);
  if (flag === '-c' && script === releaseDatesScript) return printReleaseDates(process);
  if (flag === '-c' && script === apkRepositoriesScript) return printPackageRepositories(process);
  if (flag === '-c' && script === apkIndexesScript) return printIndexDates(process);
  if (flag === '-c' && script === apkChangeTimesScript) return printChangeTimes(process);
  if (flag === '-c' && script === loadedFilesScript) return printLoadedFiles(process);
  if (flag === '-c' && script === serviceFilesScript) return printServiceFiles(process);
  if (flag === '-c' && script === escapedHookSupervisorScript) return simulateHookSupervisor(process);
  if (flag === '-c' && script === readHookFilesScript) return printHookFiles(process);
  if (flag === '-c' && script === waitForUnitScript) return waitForUnit(process);
  // The simulated journalctl finds its options among the script's arguments, and its output is always below the limit of
  // `tail`.
  if (flag === '-c' && script === unitLogScript) return simulateJournalctl(process);
  if (flag === '-c' && script === newUnitLogLinesScript) return printLogPart(process);
  if (flag === '-c' && script === aptStatusWrapperScript) return runAptWithStatusFile(process);
  if (flag === '-c' && script === restartingUnitsScript) return printRestartingUnits(process);
  if (flag === '-c' && script === bootIdScript) return printUnitStart(process, '/proc/sys/kernel/random/boot_id', 'SoftRebootsCount');
  if (flag === '-c' && script === uptimeScript)
    return printUnitStart(process, '/proc/uptime', 'SoftRebootsCount,UserspaceTimestampMonotonic');
  if (flag === '-c' && script === startDetachedJobScript) return startJob(process);
  if (flag === '-c' && script === detachedJobStateScript) return printJobStatus(process);
  if (flag !== '-c' || script !== rebootAlertTimerScript) return process.fail(2, 'sh: 0: this world knows other scripts only');
  const { world, node } = process;
  // The curl configuration has one URL for each receiver.
  const messages = `/run/${rebootTimeoutAlertUnitName(run)}`;
  const receivers = node.files.get(messages)?.match(/^url = /gm)?.length ?? 0;
  node.files.delete(messages);
  world.log.record({ type: 'guard.spoke', node: node.name, awaited, run, told: receivers });
  const inside = (...argv: readonly [string, ...string[]]): SimProcess => Object.assign(Object.create(process) as SimProcess, { argv });
  if (ha === 'ha') await simulateHaManagerCommand(inside('ha-manager', 'crm-command', 'node-maintenance', 'disable', awaited));
  if (noout === 'noout') simulateCephCommand(inside(...cephBaseArgv, 'osd', 'unset-group', 'noout', awaited));
  if (noout?.startsWith('osd.') === true) simulateCephCommand(inside(...cephBaseArgv, 'osd', 'unset-group', 'noout', ...noout.split(' ')));
  return 0;
}

function printLogPart(process: SimProcess): number {
  const [, , , , unit = '', from = '1'] = process.argv;
  process.out(...(process.node.unitJournals.get(`${unit.slice('--unit='.length)}.service`) ?? []).slice(Number(from) - 1));
  return 0;
}

function printUnitStart(process: SimProcess, file: string, properties: string): number {
  const exitCode = simulateCat(Object.assign(process, { argv: ['cat', file] as const }));
  if (exitCode !== 0 || process.node.system === 'alpine') return exitCode;
  return simulateSystemctl(Object.assign(process, { argv: ['systemctl', 'show', `--property=${properties}`] as const }));
}

/** The script uses `exec`, so apt replaces the shell process. */
function runAptWithStatusFile(process: SimProcess): number | Promise<number> {
  const [, , , , statusFile = '', ...argv] = process.argv;
  process.node.files.set(statusFile, '\n');
  return (argv[2] === aptPinsWrapperScript ? runAptWithPins : simulateAptGet)(Object.assign(process, { argv, statusFile }));
}

function runAptWithPins(process: SimProcess): number | Promise<number> {
  const [, , , , aptPreferences = '', ...argv] = process.argv;
  return simulateAptGet(Object.assign(process, { argv, aptPreferences }));
}

async function restartContainer(process: SimProcess): Promise<number> {
  const [, , , , vmid = '', timeout = ''] = process.argv;
  const inside = (...argv: readonly [string, ...string[]]): SimProcess => Object.assign(Object.create(process) as SimProcess, { argv });
  const exitCode = await simulatePct(inside('pct', 'shutdown', vmid, '--timeout', timeout));
  return exitCode === 0 ? simulatePct(inside('pct', 'start', vmid)) : exitCode;
}

/** Runs a script that joins `qm` or `pct` commands with `&&`. */
async function runGuestCommandChain(process: SimProcess): Promise<number> {
  const [, , script = '', , tool = ''] = process.argv;
  let exitCode = 0;
  for (const chain of script.split('; '))
    for (const command of chain.split(' && ')) {
      const argv = command
        .split(' ')
        .map((word) => word.replace(/^"\$(\d)"$/, (_all, position: string) => process.argv[3 + Number(position)] ?? ''));
      exitCode = await (tool === 'qm' ? simulateQm : simulatePct)(Object.assign(Object.create(process) as SimProcess, { argv }));
      if (exitCode !== 0) break;
    }
  return exitCode;
}

/** The script waits for up to a minute (`timeout`), and `tail` polls ten times per second from its start. */
async function waitForUnit(process: SimProcess): Promise<number> {
  const { node, argv, world } = process;
  const beganMs = world.timers.now();
  const unit = node.units.get(`${argv[4] ?? ''}.service`);
  if (unit?.process === undefined || unit.ended === undefined) return 1;
  const waited = await Promise.race([unit.ended.then(() => 'ended' as const), process.wait(Number(argv[5]) * 1000)]);
  if (waited !== 'ended') return waited ? 124 : 143;
  process.onKill?.('signal');
  await process.wait(100 - ((world.timers.now() - beganMs) % 100));
  return 0;
}

function startJob({ world, node, argv }: SimProcess): number {
  const [, , , , folder = '', program = 'true', ...rest] = argv;
  if (node.jobs.has(folder)) return 1;
  const job: { log: string; exitCode?: number } = { log: '' };
  node.jobs.set(folder, job);
  const work = world.execute(node, [program, ...rest], '', (process) => (process.onOutput = (text) => (job.log += text)));
  void work.then(({ exitCode }) => (job.exitCode = exitCode));
  return 0;
}

function printJobStatus(process: SimProcess): number {
  const job = process.node.jobs.get(process.argv[4] ?? '');
  process.out(job === undefined ? 'absent' : job.exitCode === undefined ? 'working' : `ended ${job.exitCode}`);
  return 0;
}
