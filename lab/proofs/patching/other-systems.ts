/**
 * The `systems` proof patches a VM in QEMU through Debian's guest agent, which that upgrade replaces, and a container that uses
 * the real `dnf`.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MiB } from '../../../sim/world/spec.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { installProxroll } from '../../operator/install.ts';
import { getFirstNodeAddress, runAsOperator, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { printHeading, printSection, formatSeconds, formatVerdicts } from '../../verification/report.ts';
import { runServiceToEnd } from '../../operator/service.ts';
import { prepareTools } from '../../tools.ts';
import { createVerdict } from '../../verification/verdict.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { runThroughGuestAgent } from './agents.ts';
import { EmulatedVm, prepareEmulatedVmDisk, publishNewerGuestAgent } from './emulated.ts';
import { prepareFedoraLikeFileSystem, expectedRpmPackages, publishRpmUpgradeScript } from './fedora.ts';
import { routeGuestExecCommands, mirrorGuestPowerState, buildMachineLayers, createGuestSystem } from './systems.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import type { Suite } from '../../suite.ts';
import type { Verdict } from '../../verification/verdict.ts';
import type { GuestOperatingSystem } from './operating-system.ts';

export async function proveSystems(labRun: LabRun, deb: string, suite: Suite): Promise<readonly Verdict[]> {
  printHeading(`a VM behind its real agent, and a guest with dnf, ${suite}`);
  const tools = await prepareTools();
  const disk = await prepareEmulatedVmDisk(suite, tools);
  const fedoraBase = await prepareFedoraLikeFileSystem(suite, tools);
  const cluster = await LabCluster.make({ suite, nodes: 1, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  const world = await attachSimulatedCluster(cluster, {
    180: { on: 'pve1', name: 'vm', memoryBytes: 512 * MiB, config: { agent: 'enabled=1,fstrim_cloned_disks=1' } },
    190: { on: 'pve1', name: 'cloud', kind: 'lxc', memoryBytes: 512 * MiB },
  });
  const socket = join(cluster.agents, 'pve1/180.qga');
  const system = new EmulatedVm(world.guest(180), join(labRun.folder, 'emulated'), socket, disk, suite);
  await system.prepare(cluster.repository.sources);
  const version = await publishNewerGuestAgent(disk, labRun.folder, cluster.repository);
  const fedora = await createGuestSystem(world.guest(190), await buildMachineLayers(fedoraBase, cluster, labRun), cluster, labRun);
  const systems = new Map<number, GuestOperatingSystem>([
    [180, system],
    [190, fedora],
  ]);
  mirrorGuestPowerState(world, systems);
  routeGuestExecCommands(cluster, world, systems);
  await installProxroll(cluster, { deb });
  const config = `guests:\n  patch:\n    180: { name: vm, snapshot: false }\n    190: { name: cloud, snapshot: false }\n`;
  await writeFile(join(cluster.node('pve1').host.root, 'etc/proxroll/config.yaml'), config);
  const startedMs = Date.now();
  // The boot is not awaited yet, so that `proxroll guests` runs while the agent is still down.
  const booting = Promise.all([system.switchOn(), fedora.switchOn()]);
  await runAsOperator(cluster, 'proxroll guests');
  await booting;
  const bootedMs = Date.now() - startedMs;
  const runInVm = async (script: string) => {
    const ended = await runThroughGuestAgent(system, ['/bin/sh', '-c', script], { stdin: '', killed: new AbortController().signal });
    return `${ended?.stdout.toString() ?? ''}`.trim();
  };
  const before = await runInVm('systemctl show --property=MainPID --value qemu-guest-agent; uname -r');
  await runInVm('touch /run/reboot-required; echo libc6 >/run/reboot-required.pkgs');
  await cluster.ssh.run(fedora.address, publishRpmUpgradeScript);
  await runAsOperatorOrThrow(cluster, 'proxroll guests');
  const ended = await runServiceToEnd(cluster);
  const rpmPackages = (await cluster.ssh.run(fedora.address, `rpm -q ${Object.keys(expectedRpmPackages).join(' ')}`)).trim();
  const verdicts = [
    createVerdict('the run finished', ended.phase === 'finished' ? [] : [`it is ${ended.phase}`]),
    createVerdict(
      'the guest agent was upgraded',
      (await runInVm("dpkg-query -W -f='${Version}' qemu-guest-agent")) === version ? [] : [before],
    ),
    createVerdict(
      "the guest's packages are fully installed",
      (await runInVm('dpkg --audit; apt-get -s dist-upgrade | grep ^Inst')).split('\n').filter((line) => line !== ''),
    ),
    createVerdict(
      'dnf installed its updates, and kept to a version lock and a priority',
      rpmPackages === Object.values(expectedRpmPackages).join('\n') ? [] : [rpmPackages],
    ),
    createVerdict(
      'its container was restarted once, for its C library',
      fedora.boots === 2 ? [] : [`it was switched on ${fedora.boots} times`],
    ),
    createVerdict('the VM was restarted once', system.boots === 2 ? [] : [`it was switched on ${system.boots} times`]),
  ];
  const journal = 'journalctl -u proxroll --no-pager --output=short';
  printSection('journalctl -u proxroll', await cluster.ssh.run(getFirstNodeAddress(cluster), journal));
  printSection('figures', `  from its power to an answer of its agent: ${formatSeconds(bootedMs)}`);
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}
