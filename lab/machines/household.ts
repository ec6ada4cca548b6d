/**
 * The machines of the proof `machines`: a backup server in a VM, a NAS with Debian's own Samba on a file system of btrfs, and a host that is
 * entered by another user than root. Only commands that are a product's own have stand-ins.
 */
import { existsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../command.ts';
import { letIn } from '../let-in.ts';
import { hostAddress } from '../network.ts';
import { layersOn, plainHost, type Installed } from '../patching/systems.ts';
import { baseFileSystem } from '../rootfs.ts';
import { prepareTools } from '../tools.ts';
import { openMediaVault, player, versionFile } from './packages.ts';
import type { World } from '../../sim/world/world.ts';
import type { LabCluster } from '../cluster.ts';
import type { LabHost } from '../host.ts';
import type { LabRun } from '../lab-run.ts';
import type { GuestSystem } from '../patching/systems.ts';

/** Of Debian: what a file server is made of, and a client for it. */
export const fileServer = ['samba', 'smbclient', 'btrfs-progs', 'smartmontools', 'udev'];

export const hosts = { nas: 41, media: 42 } as const;
export const addressOf = (name: keyof typeof hosts): string => hostAddress(hosts[name]);

/** Who writes on the NAS, and who lets proxroll into the other host. */
export const client = { name: 'alice', password: 'lab-secret' } as const;
export const administrator = 'admin';

export class Household {
  /** How often each of its hosts was switched on. */
  readonly boots = { nas: 0, media: 0 };

  private constructor(private readonly cluster: LabCluster) {}

  /** Booted hosts outside of the cluster, which know nobody yet. */
  static async boot(cluster: LabCluster, labRun: LabRun): Promise<Household> {
    const household = new Household(cluster);
    const base = await baseFileSystem(cluster.plan.suite, await prepareTools(), fileServer);
    const data = await dataFolder(base, labRun);
    await household.#start('nas', { name: 'openmediavault', packages: openMediaVault('v1'), enabled: ['smbd'] }, base, labRun, [
      [data, '/srv/data'],
    ]);
    await household.#start('media', { name: 'player', packages: player('v1'), enabled: [] }, base, labRun, []);
    const share = '[data]\npath = /srv/data\nread only = no\n';
    await household.on(
      'nas',
      `chmod 777 /srv/data; printf '${share.replaceAll('\n', '\\n')}' >>/etc/samba/smb.conf; systemctl restart smbd`,
    );
    const { name, password } = client;
    await household.on('nas', `useradd ${name}; printf '${password}\\n${password}\\n' | smbpasswd -s -a ${name}`);
    await household.on('media', 'systemctl disable --now smbd nmbd samba-ad-dc 2>/dev/null; true');
    const rule = `${administrator} ALL=(ALL) NOPASSWD: ALL`;
    await household.on(
      'media',
      `useradd --create-home --shell /bin/bash ${administrator}; echo '${rule}' >/etc/sudoers.d/${administrator}`,
    );
    return household;
  }

  on(name: keyof typeof hosts, script: string, timeoutMs = 120_000): Promise<string> {
    return this.cluster.ssh.run(addressOf(name), script, timeoutMs);
  }

  letIn(name: keyof typeof hosts, user: string): Promise<void> {
    return letIn(this.cluster, { name, address: addressOf(name) }, user);
  }

  async #start(
    name: keyof typeof hosts,
    installed: Installed,
    base: string,
    labRun: LabRun,
    binds: LabHost['plan']['binds'],
  ): Promise<void> {
    const layers = await layersOn(base, this.cluster, labRun, installed);
    const host = await plainHost({ name, index: hosts[name], layers, binds }, labRun, ({ type }) => {
      if (type === 'powered-on') this.boots[name]++;
    });
    host.powerOn();
    await this.cluster.ssh.booted(name, addressOf(name));
  }
}

/** A file system of btrfs on a loop device, where the kernel has both; else a plain folder. It is gone with the lab's namespace. */
async function dataFolder(base: string, { folder }: LabRun): Promise<string> {
  const data = join(folder, 'data');
  await mkdir(data);
  if (!(await readFile('/proc/filesystems', 'utf8')).includes('btrfs') || !existsSync('/dev/loop-control')) {
    console.log('lab: this kernel has no btrfs or no loop devices, so the NAS has a plain folder');
    return data;
  }
  const disk = join(folder, 'data.img');
  const loader = join(base, 'lib64/ld-linux-x86-64.so.2');
  const libraries = join(base, 'usr/lib/x86_64-linux-gnu');
  await run(['truncate', '--size=256M', disk]);
  await run([loader, '--library-path', libraries, join(base, 'usr/sbin/mkfs.btrfs'), '--quiet', disk]);
  await run(['mount', '-o', 'loop', disk, data]);
  return data;
}

/** The commands of the backup server are answered by its half in the simulated cluster, which is told what is installed. */
export function answerBackupServer(cluster: LabCluster, world: World, { guest, host }: GuestSystem): void {
  const { asked } = cluster;
  cluster.asked = async (name, argv, caller) => {
    const inside = world.guest(guest.vmid).inside;
    if (name !== guest.name || inside === undefined) return asked(name, argv, caller);
    inside.apt.installed.set('proxmox-backup-server', (await readFile(join(host.root, versionFile), 'utf8')).trim());
    return world.execute(inside, argv);
  };
}
