/**
 * This file backs simulated guests with real Debian systems. Each is a booted host that is on while the simulated guest runs,
 * and that executes the commands of `lxc-attach`, `pct exec` and `qm guest exec`.
 */
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { posixQuoteAll } from '../../../src/model/text/posix-quote.ts';
import { explainGuestUnreachable } from '../../../sim/runtime/shell.ts';
import { LabHost, type HostEvent, type LabHostOptions } from '../../hosts/lab-host.ts';
import { authorizeLabSshKey } from '../../hosts/keys.ts';
import { buildOverlayLayer, maskedUnits } from '../../hosts/overlay-layer.ts';
import { getHostAddress } from '../../hosts/network.ts';
import { prepareBaseFileSystem } from '../../rootfs.ts';
import { prepareTools } from '../../tools.ts';
import { runThroughGuestAgent, serveGuestAgentSockets, formatQmGuestExecOutput } from './agents.ts';
import { listGuestPackages } from './packages.ts';
import type { SimGuest } from '../../../sim/guests/guest.ts';
import type { World } from '../../../sim/world/world.ts';
import type { CommandCaller } from '../../cluster/command-socket.ts';
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import type { DebianPackage } from '../../packages/proxmox-packages.ts';
import type { GuestOperatingSystem } from './operating-system.ts';

/** Lower host numbers are reserved for the nodes. */
const firstIndex = 21;

export class BootedGuestSystem implements GuestOperatingSystem {
  readonly address: string;
  boots = 0;
  #ready = false;
  #goesBackTo: string | undefined;
  /** Power operations are chained on this promise, so that they run one at a time. */
  #power: Promise<void> = Promise.resolve();

  constructor(
    readonly guest: SimGuest,
    readonly host: LabHost,
    private readonly cluster: LabCluster,
  ) {
    this.address = getHostAddress(host.plan.index);
  }

  /** Whether the guest has finished booting. */
  get isReady(): boolean {
    return this.#ready;
  }

  /** Boots the guest and resolves when it answers ssh. */
  switchOn(): Promise<void> {
    return this.#next(async () => {
      this.boots++;
      if (this.#goesBackTo !== undefined) await this.host.goBackTo(this.#goesBackTo);
      this.#goesBackTo = undefined;
      this.host.powerOn();
      await this.cluster.ssh.booted(this.guest.title, this.address);
      this.#ready = true;
    });
  }

  /** Shuts the guest down and resolves when it is off. */
  switchOff(): Promise<void> {
    this.#ready = false;
    return this.#next(async () => {
      await this.cluster.ssh.try(this.address, '/usr/bin/systemctl poweroff');
      await this.host.off();
    });
  }

  /** Takes a snapshot of the disk. Returns a function that makes the next boot restore it. */
  keep(): () => void {
    const kept = this.host.keepDisk();
    return () => void (this.#goesBackTo = kept);
  }

  async run(argv: readonly string[], caller: CommandCaller): Promise<number | undefined> {
    // A container accepts commands as soon as it has started, but a VM only once its agent is running.
    if (!this.#ready && this.guest.kind === 'qemu') return undefined;
    if (!this.#ready) await this.#power;
    return this.cluster.ssh.hand(this.address, posixQuoteAll(argv), caller);
  }

  #next(work: () => Promise<void>): Promise<void> {
    this.#power = this.#power.then(work);
    return this.#power;
  }
}

/**
 * Boots a Debian system for each guest and routes the guest's commands to it.
 *
 * @param disks The disk sizes in MiB of the guests that need a small disk, by vmid.
 */
export async function bootGuestSystems(
  cluster: LabCluster,
  world: World,
  labRun: LabRun,
  disks: Readonly<Record<number, number>> = {},
): Promise<ReadonlyMap<number, BootedGuestSystem>> {
  const layers = await buildMachineLayers(await prepareBaseFileSystem(cluster.plan.suite, await prepareTools()), cluster, labRun);
  const systems = new Map<number, BootedGuestSystem>();
  for (const guest of world.guests.all)
    systems.set(guest.vmid, await createGuestSystem(guest, layers, cluster, labRun, toDiskOption(disks[guest.vmid])));
  await Promise.all([...systems.values()].map((system) => system.switchOn()));
  mirrorGuestPowerState(world, systems);
  routeGuestExecCommands(cluster, world, systems);
  await serveGuestAgentSockets(cluster, world, systems);
  return systems;
}

function toDiskOption(diskMiB: number | undefined): { readonly diskMiB?: number } {
  return diskMiB === undefined ? {} : { diskMiB };
}

/** The software that a machine has in addition to its base system. */
export interface InstalledSoftware {
  readonly name: string;
  readonly packages: readonly DebianPackage[];
  readonly enabled: readonly string[];
}

const shopSoftware: InstalledSoftware = { name: 'shop', packages: listGuestPackages('v1'), enabled: ['shop'] };

/** Returns the overlay layers of a machine that has this software and an ssh server. */
export async function buildMachineLayers(
  base: string,
  cluster: LabCluster,
  labRun: LabRun,
  { name, packages, enabled }: InstalledSoftware = shopSoftware,
): Promise<readonly string[]> {
  const archives = await cluster.repository.add(packages);
  const plan = { name, archives, chosen: name, masked: [...maskedUnits, 'corosync.service'], enabled: ['ssh', ...enabled], standIns: [] };
  return [await buildOverlayLayer(labRun, base, cluster.repository, plan), base];
}

/** Creates a powered-off host outside the cluster that the lab can log in to. */
export async function createStandaloneHost(
  plan: LabHostOptions,
  labRun: LabRun,
  onEvent: (event: HostEvent) => void = () => undefined,
): Promise<LabHost> {
  const host = new LabHost(plan, labRun, await prepareTools(), onEvent, 1_000);
  await host.prepare();
  await writeFile(join(host.root, 'etc/hostname'), `${plan.name}\n`);
  await writeFile(join(host.root, 'etc/machine-id'), `${randomBytes(16).toString('hex')}\n`);
  await authorizeLabSshKey({ name: plan.name, address: getHostAddress(plan.index), root: host.root }, labRun.folder);
  return host;
}

/** Creates the powered-off system of a guest. */
export async function createGuestSystem(
  guest: SimGuest,
  layers: readonly string[],
  cluster: LabCluster,
  labRun: LabRun,
  { diskMiB, binds = [] }: Partial<Pick<LabHostOptions, 'diskMiB' | 'binds'>> = {},
): Promise<BootedGuestSystem> {
  // Guests use the same switch as the nodes, with higher host numbers.
  const index = firstIndex + Math.floor((guest.vmid - 100) / 10);
  const host = await createStandaloneHost(
    { name: guest.name, index, layers, binds, ...(diskMiB === undefined ? {} : { diskMiB }) },
    labRun,
  );
  const system = new BootedGuestSystem(guest, host, cluster);
  guest.keepSystem = () => system.keep();
  return system;
}

export function mirrorGuestPowerState(world: World, systems: ReadonlyMap<number, GuestOperatingSystem>): void {
  world.log.listen(({ event }) => {
    const work =
      event.type === 'guest.stopped'
        ? systems.get(event.vmid)?.switchOff()
        : event.type === 'guest.runs' && event.how === 'started'
          ? systems.get(event.vmid)?.switchOn()
          : undefined;
    work?.catch((error: unknown) => console.error('lab: a guest could not be switched:', error));
  });
}

/** Routes commands that run inside a guest to its real system. All other commands go to the previous handler. */
export function routeGuestExecCommands(cluster: LabCluster, world: World, systems: ReadonlyMap<number, GuestOperatingSystem>): void {
  const { asked } = cluster;
  cluster.asked = async (node, argv, caller) => {
    const words = argv.join(' ');
    const vmid = Number(/^(?:lxc-attach -n|pct exec|qm guest exec) (\d+) /.exec(words)?.[1]);
    const system = systems.get(vmid);
    if (system === undefined) return asked(node, argv, caller);
    const { kind } = system.guest;
    const failed = (exitCode: number, why: string) => ({ exitCode, stdout: '', stderr: `${why}\n` });
    const unreachableReason = explainGuestUnreachable(world, node, { kind, vmid });
    if (unreachableReason !== undefined && argv[0] === 'lxc-attach')
      return failed(1, `lxc-attach: ${vmid}: ../src/lxc/attach.c: get_attach_context: 406 Connection refused - Failed to get init pid`);
    if (unreachableReason !== undefined) return failed(255, unreachableReason);
    const program = argv.slice(argv.indexOf('--') + 1);
    if (kind === 'lxc') return { exitCode: (await system.run(program, caller)) ?? 255, stdout: '', stderr: '' };
    const ended = await runThroughGuestAgent(system, program, caller);
    return ended === undefined
      ? failed(255, 'QEMU guest agent is not running')
      : { exitCode: 0, stdout: formatQmGuestExecOutput(ended), stderr: '' };
  };
}
