/**
 * This file sets up the machines of the `machines` proof: a backup server in a VM, a NAS with Debian's Samba on btrfs, and a
 * host that proxroll logs in to as a user other than root. Only the products' own commands are stubs.
 */
import { existsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../command.ts';
import { grantProxrollSshAccess } from '../../operator/grant-access.ts';
import { getHostAddress } from '../../hosts/network.ts';
import { buildMachineLayers, createStandaloneHost, type InstalledSoftware } from '../patching/systems.ts';
import { prepareBaseFileSystem } from '../../rootfs.ts';
import { prepareTools } from '../../tools.ts';
import { listOpenMediaVaultPackages, listMediaPlayerPackages, backupServerVersionFile } from './packages.ts';
import type { World } from '../../../sim/world/world.ts';
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import type { LabHost } from '../../hosts/lab-host.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import type { BootedGuestSystem } from '../patching/systems.ts';

/** The Debian packages for a file server and its client. */
export const fileServerPackages = ['samba', 'smbclient', 'btrfs-progs', 'smartmontools', 'udev'];

export const standaloneHostIndexes = { nas: 41, media: 42 } as const;
export const getStandaloneHostAddress = (name: keyof typeof standaloneHostIndexes): string => getHostAddress(standaloneHostIndexes[name]);

/** The Samba account of the client that writes to the NAS. */
export const sambaAccount = { name: 'alice', password: 'lab-secret' } as const;
export const sudoUserName = 'admin';

export class StandaloneHosts {
  /** The number of times that each host has been powered on. */
  readonly boots = { nas: 0, media: 0 };

  private constructor(private readonly cluster: LabCluster) {}

  /** Boots the hosts outside the cluster. proxroll has no access to them yet. */
  static async boot(cluster: LabCluster, labRun: LabRun): Promise<StandaloneHosts> {
    const hosts = new StandaloneHosts(cluster);
    const base = await prepareBaseFileSystem(cluster.plan.suite, await prepareTools(), fileServerPackages);
    const data = await createDataFolder(base, labRun);
    await hosts.#start('nas', { name: 'openmediavault', packages: listOpenMediaVaultPackages('v1'), enabled: ['smbd'] }, base, labRun, [
      [data, '/srv/data'],
    ]);
    await hosts.#start('media', { name: 'player', packages: listMediaPlayerPackages('v1'), enabled: [] }, base, labRun, []);
    const share = '[data]\npath = /srv/data\nread only = no\n';
    await hosts.on('nas', `chmod 777 /srv/data; printf '${share.replaceAll('\n', '\\n')}' >>/etc/samba/smb.conf; systemctl restart smbd`);
    const { name, password } = sambaAccount;
    await hosts.on('nas', `useradd ${name}; printf '${password}\\n${password}\\n' | smbpasswd -s -a ${name}`);
    await hosts.on('media', 'systemctl disable --now smbd nmbd samba-ad-dc 2>/dev/null; true');
    const rule = `${sudoUserName} ALL=(ALL) NOPASSWD: ALL`;
    await hosts.on('media', `useradd --create-home --shell /bin/bash ${sudoUserName}; echo '${rule}' >/etc/sudoers.d/${sudoUserName}`);
    return hosts;
  }

  on(name: keyof typeof standaloneHostIndexes, script: string, timeoutMs = 120_000): Promise<string> {
    return this.cluster.ssh.run(getStandaloneHostAddress(name), script, timeoutMs);
  }

  letIn(name: keyof typeof standaloneHostIndexes, user: string): Promise<void> {
    return grantProxrollSshAccess(this.cluster, { name, address: getStandaloneHostAddress(name) }, user);
  }

  async #start(
    name: keyof typeof standaloneHostIndexes,
    installed: InstalledSoftware,
    base: string,
    labRun: LabRun,
    binds: LabHost['plan']['binds'],
  ): Promise<void> {
    const layers = await buildMachineLayers(base, this.cluster, labRun, installed);
    const host = await createStandaloneHost({ name, index: standaloneHostIndexes[name], layers, binds }, labRun, ({ type }) => {
      if (type === 'powered-on') this.boots[name]++;
    });
    host.powerOn();
    await this.cluster.ssh.booted(name, getStandaloneHostAddress(name));
  }
}

/**
 * Mounts a btrfs file system on a loop device, or creates a plain folder if the kernel lacks either. The mount ends with the
 * lab's namespace.
 */
async function createDataFolder(base: string, { folder }: LabRun): Promise<string> {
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

/** Routes the backup server's commands to its simulation, after passing on the version that is really installed. */
export function routeBackupServerCommands(cluster: LabCluster, world: World, { guest, host }: BootedGuestSystem): void {
  const { asked } = cluster;
  cluster.asked = async (name, argv, caller) => {
    const inside = world.guest(guest.vmid).inside;
    if (name !== guest.name || inside === undefined) return asked(name, argv, caller);
    inside.apt.installed.set('proxmox-backup-server', (await readFile(join(host.root, backupServerVersionFile), 'utf8')).trim());
    return world.execute(inside, argv);
  };
}
