/** This file boots one node with two Debian 12 containers, and a repository that offers them Debian 13's real packages. */
import { cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MiB } from '../../../sim/world/spec.ts';
import { AttachedGuest } from '../applications/attached-guest.ts';
import { locateLayer, prepareLayers } from '../applications/layers.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { switchAddress } from '../../hosts/network.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { downloadTrixiePackages } from '../maintenance/trixie-packages.ts';
import { listProxmoxPackages } from '../../packages/proxmox-packages.ts';
import { LabAptRepository } from '../../packages/repository.ts';
import { mirrorGuestPowerState, routeGuestExecCommands } from '../patching/systems.ts';
import type { Suite } from '../../suite.ts';
import { prepareTools, type LabTools } from '../../tools.ts';
import { applicationPackages, vendorPackage } from './applications.ts';

export interface Site {
  readonly cluster: LabCluster;
  readonly apps: AttachedGuest;
  readonly plain: AttachedGuest;
  /** The guests' mirror of Debian, which the node does not use. */
  readonly mirror: Readonly<Record<Suite, LabAptRepository>>;
}

export async function downloadGuestPackages(tools: LabTools): Promise<void> {
  await prepareLayers('bookworm', [applicationPackages]);
  await downloadTrixiePackages(tools, await locateLayer('bookworm', applicationPackages));
}

export async function createSite(labRun: LabRun, deb: string): Promise<Site> {
  const proxmoxPackages = listProxmoxPackages('trixie', 'v2');
  const cluster = await LabCluster.make({ suite: 'trixie', nodes: 1, firmwareMs: 2_000, proxmoxPackages }, labRun);
  const tools = await prepareTools();
  const layer = await locateLayer('bookworm', applicationPackages);
  const folder = join(cluster.repository.folder, 'mirror');
  const mirror = { bookworm: new LabAptRepository('bookworm', folder, tools), trixie: new LabAptRepository('trixie', folder, tools) };
  for (const repository of Object.values(mirror)) await repository.add([]);
  await mirror.trixie.addDebianPackages(await downloadTrixiePackages(tools, layer));
  await mirror.bookworm.addToVendor(vendorPackage);
  await cluster.start();

  const container = { on: 'pve1', kind: 'lxc', memoryBytes: 512 * MiB, config: { features: 'nesting=1' } } as const;
  const world = await attachSimulatedCluster(cluster, { 110: { ...container, name: 'apps' }, 111: { ...container, name: 'plain' } });
  const startGuest = async (vmid: number, layers: readonly string[]): Promise<AttachedGuest> => {
    const url = `http://${switchAddress}/mirror/debian`;
    const guest = await AttachedGuest.create(world.guest(vmid), layers, url, labRun);
    const sources = `deb [trusted=yes] ${url} bookworm main\ndeb [trusted=yes] ${url}-security bookworm-security main\n`;
    await writeFile(join(guest.host.root, 'etc/apt/sources.list'), sources);
    await writeFile(join(guest.host.root, 'etc/dpkg/dpkg.cfg.d/proxroll-lab'), 'force-unsafe-io\n');
    await guest.switchOn();
    await waitForBoot(guest);
    return guest;
  };
  const [apps, plain] = [await startGuest(110, [layer.files, layer.base]), await startGuest(111, [layer.base])];
  const systems = new Map([apps, plain].map((system) => [system.guest.vmid, system]));
  mirrorGuestPowerState(world, systems);
  routeGuestExecCommands(cluster, world, systems);

  const { host, address } = cluster.node('pve1');
  await cp(deb, join(host.root, 'root/proxroll.deb'));
  await cluster.ssh.run(address, 'dpkg --force-unsafe-io --install /root/proxroll.deb');
  await writeFile(
    join(host.root, 'etc/proxroll/config.yaml'),
    'guests: { policy: { all: shutdown }, patch: { all: { snapshot: true } } }\nkeep_snapshot_days: 0\n',
  );
  return { cluster, apps, plain, mirror };
}

export async function waitForBoot(guest: AttachedGuest): Promise<void> {
  await guest.power;
  const script = 'systemctl is-system-running --wait | grep -Ex "running|degraded"';
  await pollUntil(
    `the boot of ${guest.guest.title}`,
    60_000,
    async () => (await guest.tryScript(script)).exitCode === 0 || undefined,
    1_000,
  );
}
