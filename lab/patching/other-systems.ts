/**
 * The proof `systems`: a VM in QEMU behind the agent that Debian ships, whose upgrade replaces that agent, through which it was begun; and a
 * container that the real `dnf` looks after.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MiB } from '../../sim/world/spec.ts';
import { LabCluster } from '../cluster.ts';
import { install } from '../install.ts';
import { first, tell, tellMust } from '../operator.ts';
import { heading, section, seconds, verdictsText } from '../proof-text.ts';
import { serviceRun } from '../service.ts';
import { prepareTools } from '../tools.ts';
import { verdict } from '../verdict.ts';
import { giveWorld } from '../world.ts';
import { heardByAgent } from './agents.ts';
import { EmulatedSystem, emulatedDisk, laterAgent } from './emulated.ts';
import { fedoraLike, installedAfter, offerAfter } from './fedora.ts';
import { enter, followPower, layersOn, systemOf, type System } from './systems.ts';
import type { LabRun } from '../lab-run.ts';
import type { Suite } from '../suite.ts';
import type { Verdict } from '../verdict.ts';

/** @returns every obligation with whether it held */
export async function proveSystems(labRun: LabRun, deb: string, suite: Suite): Promise<readonly Verdict[]> {
  heading(`a VM behind its real agent, and a guest with dnf, ${suite}`);
  const tools = await prepareTools();
  const disk = await emulatedDisk(suite, tools);
  const fedoraBase = await fedoraLike(suite, tools);
  const cluster = await LabCluster.make({ suite, nodes: 1, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  const world = await giveWorld(cluster, {
    180: { on: 'pve1', name: 'vm', memoryBytes: 512 * MiB, config: { agent: 'enabled=1,fstrim_cloned_disks=1' } },
    190: { on: 'pve1', name: 'cloud', kind: 'lxc', memoryBytes: 512 * MiB },
  });
  const socket = join(cluster.agents, 'pve1/180.qga');
  const system = new EmulatedSystem(world.guest(180), join(labRun.folder, 'emulated'), socket, disk, suite);
  await system.prepare(cluster.repository.sources);
  const version = await laterAgent(disk, labRun.folder, cluster.repository);
  const fedora = await systemOf(world.guest(190), await layersOn(fedoraBase, cluster, labRun), cluster, labRun);
  const systems = new Map<number, System>([
    [180, system],
    [190, fedora],
  ]);
  followPower(world, systems);
  enter(cluster, world, systems);
  await install(cluster, { deb });
  const config = `guests:\n  patch:\n    180: vm\n    190: cloud\n`;
  await writeFile(join(cluster.node('pve1').host.root, 'etc/proxroll/config.yaml'), config);
  const startedMs = Date.now();
  // Nobody waits for it here: who asks too early is told that its agent does not run yet.
  const on = Promise.all([system.switchOn(), fedora.switchOn()]);
  await tell(cluster, 'proxroll guests');
  await on;
  const bootedMs = Date.now() - startedMs;
  const inside = async (script: string) => {
    const ended = await heardByAgent(system, ['/bin/sh', '-c', script], { stdin: '', killed: new AbortController().signal });
    return `${ended?.stdout.toString() ?? ''}`.trim();
  };
  const before = await inside('systemctl show --property=MainPID --value qemu-guest-agent; uname -r');
  await inside('touch /run/reboot-required; echo libc6 >/run/reboot-required.pkgs');
  await cluster.ssh.run(fedora.address, offerAfter);
  await tellMust(cluster, 'proxroll guests');
  const ended = await serviceRun(cluster);
  const verdicts = [
    verdict('the run finished', ended.phase === 'finished' ? [] : [`it is ${ended.phase}`]),
    verdict('its agent is the new one', (await inside("dpkg-query -W -f='${Version}' qemu-guest-agent")) === version ? [] : [before]),
    verdict(
      'its packages are whole',
      (await inside('dpkg --audit; apt-get -s dist-upgrade | grep ^Inst')).split('\n').filter((line) => line !== ''),
    ),
    verdict(
      'dnf has installed what its repository has',
      (await cluster.ssh.run(fedora.address, 'rpm -q glibc tiny-tool')).trim() === installedAfter.join('\n') ? [] : ['it has not'],
    ),
    verdict('its container was restarted once, for its C library', fedora.boots === 2 ? [] : [`it was switched on ${fedora.boots} times`]),
    verdict('the VM was restarted once', system.boots === 2 ? [] : [`it was switched on ${system.boots} times`]),
  ];
  const journal = 'journalctl -u proxroll --no-pager --output=short';
  section('journalctl -u proxroll', await cluster.ssh.run(first(cluster), journal));
  section('figures', `  from its power to an answer of its agent: ${seconds(bootedMs)}`);
  section('obligations', verdictsText(verdicts));
  return verdicts;
}
