/**
 * This file boots guests that look like Arch Linux and openSUSE, and one that has only BusyBox. They are Debian systems with Debian's
 * builds of the real pacman and zypper, a signed repository of their own, and another os-release file.
 */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { MiB, type GuestSpec } from '../../../sim/world/spec.ts';
import type { World } from '../../../sim/world/world.ts';
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { switchAddress } from '../../hosts/network.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import {
  buildMachineLayers,
  createGuestSystem,
  mirrorGuestPowerState,
  routeGuestExecCommands,
  type BootedGuestSystem,
} from '../patching/systems.ts';
import { prepareBaseFileSystem } from '../../rootfs.ts';
import { prepareTools } from '../../tools.ts';
import type { GuestOperatingSystem } from '../patching/operating-system.ts';

export const distributionPackages = [
  'pacman-package-manager',
  'makepkg',
  'libarchive-tools',
  'zypper',
  'rpm',
  'createrepo-c',
  'gpg',
  'gpg-agent',
  'busybox',
];
const scriptsFolder = '/opt/distributions';

const distributions = [
  { vmid: 110, name: 'arch', tool: 'pacman', id: 'arch', recipe: 'arch' },
  { vmid: 120, name: 'tumbleweed', tool: 'zypper', id: 'opensuse-tumbleweed', recipe: 'opensuse' },
  { vmid: 130, name: 'leap', tool: 'zypper', id: 'opensuse-leap', recipe: 'opensuse' },
] as const;
const busyBoxVmid = 140;

export interface DistributionGuest {
  readonly name: (typeof distributions)[number]['name'];
  readonly recipe: string;
  readonly repositoryUrl: string;
  readonly system: BootedGuestSystem;
  /** Runs one of the commands that `site.sh` lists, and returns its output. */
  readonly control: (command: string) => Promise<string>;
}

interface DistributionGuests {
  readonly world: World;
  readonly guests: readonly DistributionGuest[];
  readonly busyBox: BootedGuestSystem;
}

export async function bootDistributionGuests(cluster: LabCluster, labRun: LabRun): Promise<DistributionGuests> {
  const specs = [...distributions, { vmid: busyBoxVmid, name: 'tiny' }].map(({ vmid, name }): [number, GuestSpec] => [
    vmid,
    { on: 'pve1', name, kind: 'lxc', memoryBytes: 512 * MiB },
  ]);
  const world = await attachSimulatedCluster(cluster, Object.fromEntries(specs));
  const base = await prepareBaseFileSystem(cluster.plan.suite, await prepareTools(), distributionPackages);
  const layers = await buildMachineLayers(base, cluster, labRun);
  const boot = async (vmid: number): Promise<BootedGuestSystem> => {
    const repository = join(cluster.repository.folder, `${vmid}`);
    await mkdir(repository);
    const binds = [
      [fileURLToPath(new URL('.', import.meta.url)), scriptsFolder],
      [repository, '/srv/repository'],
    ] as const;
    const system = await createGuestSystem(world.guest(vmid), layers, cluster, labRun, { binds });
    await system.switchOn();
    return system;
  };

  const guests = await Promise.all(
    distributions.map(async ({ vmid, name, tool, id, recipe }): Promise<DistributionGuest> => {
      const system = await boot(vmid);
      const control = (command: string): Promise<string> => cluster.ssh.run(system.address, `${scriptsFolder}/${tool}.sh ${command}`);
      const repositoryUrl = `http://${switchAddress}/${vmid}`;
      await control(`set_up ${repositoryUrl} ${id}`);
      return { name, recipe, repositoryUrl, system, control };
    }),
  );
  const busyBox = await boot(busyBoxVmid);
  await cluster.ssh.run(busyBox.address, `${scriptsFolder}/busybox.sh`);

  const systems = new Map([...guests.map(({ system }) => system), confineToBusyBox(busyBox)].map((system) => [system.guest.vmid, system]));
  mirrorGuestPowerState(world, systems);
  routeGuestExecCommands(cluster, world, systems);
  return { world, guests, busyBox };
}

/** The lab needs systemd and sshd to boot and reach a guest, so it hides them from proxroll with `chroot`. */
function confineToBusyBox(system: BootedGuestSystem): GuestOperatingSystem {
  return {
    guest: system.guest,
    get boots() {
      return system.boots;
    },
    switchOn: () => system.switchOn(),
    switchOff: () => system.switchOff(),
    run: (argv, caller) => system.run(['chroot', '/srv/tiny', ...argv], caller),
  };
}
