/**
 * This file runs the emulated node behind a simulated cluster of its own, and boots it again whenever it reboots. The node reaches the
 * repository and the simulator through the lab's switch, and sees `/etc/pve` as a 9p share.
 */
import { once } from 'node:events';
import { mkdir, mkdtemp, writeFile } from 'node:fs/promises';
import { connect, createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { serveCommandSocket } from '../../cluster/command-socket.ts';
import { LabEventLog } from '../../cluster/event-log.ts';
import { Pmxcfs } from '../../cluster/pmxcfs.ts';
import { attachSimulatedCluster, buildDefaultGuests, type SimulatedClusterHosts } from '../../cluster/simulated-cluster.ts';
import { run } from '../../command.ts';
import { getHostAddress, getMacAddress, switchAddress } from '../../hosts/network.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { VmHost } from '../../vm/host.ts';
import type { VmImage } from '../../vm/image.ts';
import type { World } from '../../../sim/world/world.ts';

export const nodeName = 'pve1';
export const tapDevice = 'emulated';
/** `proxroll-lab-cluster.service` connects to this port. */
const simulatorPort = 8006;

export class EmulatedNode {
  private constructor(
    readonly host: VmHost,
    readonly world: World,
    private readonly record: LabEventLog,
    private readonly relay: Server,
  ) {}

  /** Boots a fresh node with two VMs and a container. Only one node can exist at a time. */
  static async start(image: VmImage, labRun: LabRun): Promise<EmulatedNode> {
    const folder = await mkdtemp(join(labRun.folder, 'node-'));
    const root = join(folder, 'shared');
    const pmxcfs = await prepareSharedFolders(folder, root);
    const devices = [
      ...['-netdev', `tap,id=lab,ifname=${tapDevice},script=no,downscript=no`],
      ...['-device', `virtio-net-pci,netdev=lab,mac=${getMacAddress(1)},romfile=`],
      ...['-virtfs', `local,path=${join(root, 'etc/pve')},mount_tag=pve,security_model=passthrough`],
      ...['-virtfs', `local,path=${join(root, 'var/log/pve')},mount_tag=logs,security_model=passthrough`],
    ];
    const host = await VmHost.start({ image, folder, memoryMib: 2048, devices, hasHighPriority: true });
    const member = {
      name: nodeName,
      address: getHostAddress(1),
      host: {
        root,
        get isPlugged() {
          return host.isOn;
        },
      },
    };
    const cluster: SimulatedClusterHosts = {
      plan: { suite: 'trixie', nodes: 1 },
      nodes: [member],
      node: () => member,
      record: new LabEventLog(),
      pmxcfs,
      corosyncConf: '',
      asked: () => Promise.reject(new Error('the simulated cluster is not attached yet')),
    };
    await recordBoot(host, cluster.record);
    const world = await attachSimulatedCluster(cluster, buildDefaultGuests(1));
    await serveCommandSocket(folder, { announced: () => undefined, asked: cluster.asked });
    return new EmulatedNode(host, world, cluster.record, await relayToSocket(join(folder, 'cluster.sock')));
  }

  /**
   * Calls `poll` until it returns a value, and boots the node whenever it has rebooted. `poll` must cope with a node that goes down.
   *
   * @throws Error if the node goes down without a reboot.
   */
  pollAcrossReboots<T>(what: string, deadlineMs: number, poll: () => Promise<T | undefined>): Promise<T> {
    const pollOrBoot = async () => {
      if (this.host.isOn) return poll();
      const lastWords = (await this.host.readConsole()).slice(-3_000);
      if (!lastWords.includes('reboot: Restarting system')) throw new Error(`${nodeName} went down without a reboot:\n${lastWords}`);
      await this.#bootAfter('reboot');
      return undefined;
    };
    return pollUntil(what, deadlineMs, pollOrBoot, 5_000);
  }

  async powerCycle(): Promise<void> {
    await this.host.cutPower();
    await this.#bootAfter('cut-short');
  }

  async discard(): Promise<void> {
    await this.host.stop();
    this.relay.close();
  }

  async #bootAfter(how: 'reboot' | 'cut-short'): Promise<void> {
    this.record.add({ type: 'went-down', host: nodeName, how });
    await this.host.boot();
    await recordBoot(this.host, this.record);
  }
}

async function recordBoot(host: VmHost, record: LabEventLog): Promise<void> {
  const printed = await host.run(['cat', '/proc/sys/kernel/random/boot_id', '/proc/sys/kernel/osrelease']);
  const [bootId = '', kernel = ''] = printed.split('\n');
  record.add({ type: 'booted', host: nodeName, bootId, kernel });
}

/** Creates the files that the simulator reads and writes below `root`, at the paths that they have on the node. */
async function prepareSharedFolders(folder: string, root: string): Promise<Pmxcfs> {
  const pmxcfs = new Pmxcfs(join(folder, 'pve'), [nodeName]);
  await pmxcfs.prepare();
  for (const path of ['etc/pve', 'var/log/pve']) await mkdir(join(root, path), { recursive: true });
  for (const [outside, onHost] of pmxcfs.binds(nodeName)) await run(['mount', '--bind', outside, join(root, onHost)]);
  await writeFile(join(root, 'etc/debian_version'), '13.0\n');
  return pmxcfs;
}

async function relayToSocket(path: string): Promise<Server> {
  // An error means that the caller was killed or has lost power. The pipeline then closes the socket, which tells the simulator.
  const server = createServer((caller) => pipeline(caller, connect(path), caller, () => undefined)).listen(simulatorPort, switchAddress);
  await once(server, 'listening');
  return server;
}
