/** These functions inject faults into a real host. They also inform the simulated cluster if it cannot detect the fault by itself. */
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { World } from '../../sim/world/world.ts';
import type { LabNode } from './lab-cluster.ts';

/** Cuts or restores the node's network link at the switch. A cut link stays cut across reboots. */
export async function setLinkCut({ name, host }: LabNode, cut: boolean, world?: World): Promise<void> {
  await host.link(!cut);
  world?.cut(name, cut);
}

/** Freezes or thaws the node. A frozen node still answers ping and accepts TCP connections, but does nothing else. */
export async function setNodeFrozen({ name, host }: LabNode, hung: boolean, world?: World): Promise<void> {
  await host.freeze(hung);
  world?.hang(name, hung);
}

/** Turns the node off immediately. It stays off until `restoreNodePower` is called. */
export async function cutNodePower({ host }: LabNode): Promise<void> {
  await host.pullPlug();
}

export function restoreNodePower({ host }: LabNode): void {
  host.powerOn();
}

/** Sets how long the node stays off during its next reboot. */
export function setRebootDelay({ host }: LabNode, ms: number): void {
  host.returns = { kind: 'after', ms };
}

/** Makes the node stay off after its next reboot, until `restoreNodePower` is called. */
export function stayOffAfterReboot({ host }: LabNode): void {
  host.returns = { kind: 'never' };
}

/**
 * Keeps apt on the node from exiting after it has installed its packages.
 *
 * @returns A function that lets apt exit.
 */
export async function holdBackEndOfUpgrade({ host }: LabNode): Promise<() => Promise<void>> {
  const hook = '/etc/apt/apt.conf.d/99proxroll-lab-hold';
  const path = join(host.root, hook);
  await writeFile(path, `DPkg::Post-Invoke { "while [ -e ${hook} ]; do sleep 1; done"; };\n`);
  return () => rm(path);
}
