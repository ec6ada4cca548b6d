/** This file builds a cluster of booted hosts on one switch, including its apt repository, keys, /etc/pve and corosync. */
import { mkdir, writeFile } from 'node:fs/promises';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { serveCommandSocket } from './command-socket.ts';
import { formatCorosyncConf } from './corosync.ts';
import { LabHost } from '../hosts/lab-host.ts';
import { generateCorosyncKey, installClusterSshKeys } from '../hosts/keys.ts';
import { buildNodeLayer } from '../hosts/overlay-layer.ts';
import { getHostAddress, createSecondSwitch, createSwitch, getSecondLinkAddress } from '../hosts/network.ts';
import { Pmxcfs } from './pmxcfs.ts';
import { LabEventLog } from './event-log.ts';
import { listProxmoxPackages, type DebianPackage } from '../packages/proxmox-packages.ts';
import { LabAptRepository } from '../packages/repository.ts';
import { prepareBaseFileSystem } from '../rootfs.ts';
import { LabSsh, pollUntil } from '../hosts/ssh.ts';
import { prepareTools } from '../tools.ts';
import type { CommandReply, CommandCaller } from './command-socket.ts';
import type { LabRun } from '../isolation/lab-run.ts';
import type { Suite } from '../suite.ts';

export interface LabClusterOptions {
  readonly suite: Suite;
  readonly nodes: number;
  /** The simulated firmware time, for which a rebooting host stays off. */
  readonly firmwareMs: number;
  /** Whether corosync has a second link over a separate switch. */
  readonly secondLink?: true;
  /** The address of the quorum device of a two-node cluster. */
  readonly qdeviceAddress?: string;
  /** The Debian packages that the nodes have in addition to the base system. */
  readonly extraPackages?: readonly string[];
  /** The stub Proxmox packages that are preinstalled. The default is release `v1`. */
  readonly proxmoxPackages?: readonly DebianPackage[];
}

export const labClusterName = 'lab';

/** Handles the call of a Proxmox program on a host. */
export type ProxmoxCommandHandler = (host: string, argv: readonly [string, ...string[]], caller: CommandCaller) => Promise<CommandReply>;

/** One call of a Proxmox program. */
export interface ProxmoxCommandCall {
  readonly host: string;
  readonly argv: readonly string[];
  readonly atMs: number;
  /** The end time is `undefined` while the program is still running. */
  endMs: number | undefined;
}

export interface LabNode {
  readonly name: string;
  readonly index: number;
  readonly address: string;
  readonly host: LabHost;
}

export class LabCluster {
  readonly record = new LabEventLog();
  /** Every call of a Proxmox program so far. */
  readonly calls: ProxmoxCommandCall[] = [];
  /** The handler for `pvesh`, `qm` and the other Proxmox programs. `attachSimulatedCluster` replaces it. */
  asked: ProxmoxCommandHandler = (_host, [program]) =>
    Promise.resolve({ exitCode: 111, stdout: '', stderr: `${program}: no simulated cluster in this lab\n` });

  private constructor(
    readonly plan: LabClusterOptions,
    readonly folder: string,
    readonly nodes: readonly LabNode[],
    readonly pmxcfs: Pmxcfs,
    readonly repository: LabAptRepository,
    readonly ssh: LabSsh,
  ) {}

  /** Creates the hosts without powering them on. Call this once, inside the lab's namespaces. */
  static async make(plan: LabClusterOptions, labRun: LabRun): Promise<LabCluster> {
    const tools = await prepareTools();
    const base = await prepareBaseFileSystem(plan.suite, tools, plan.extraPackages);
    const repository = new LabAptRepository(plan.suite, join(labRun.folder, 'repository'), tools);
    const archives = await repository.add(plan.proxmoxPackages ?? listProxmoxPackages(plan.suite, 'v1'));
    const layer = await buildNodeLayer(labRun, base, repository, archives);
    await createSwitch();
    if (plan.secondLink === true) await createSecondSwitch();
    await repository.serve();
    return LabCluster.#createHosts(plan, labRun, repository, [layer, base], 1);
  }

  /** Creates a powered-off node that belongs to no cluster, and shares only the switch and the repository with this one. */
  async makeSeparateNode(index: number, labRun: LabRun): Promise<LabCluster> {
    const ownRun = { ...labRun, folder: join(labRun.folder, `pve${index}`) };
    return LabCluster.#createHosts({ ...this.plan, nodes: 1 }, ownRun, this.repository, this.node('pve1').host.plan.layers, index);
  }

  static async #createHosts(
    plan: LabClusterOptions,
    labRun: LabRun,
    repository: LabAptRepository,
    layers: readonly string[],
    firstIndex: number,
  ): Promise<LabCluster> {
    const tools = await prepareTools();
    const names = Array.from({ length: plan.nodes }, (_, position) => `pve${position + firstIndex}`);
    const pmxcfs = new Pmxcfs(join(labRun.folder, 'pve'), names);
    await pmxcfs.prepare();
    const answers = join(labRun.folder, 'answers');
    const nodes: LabNode[] = [];
    const cluster = new LabCluster(plan, labRun.folder, nodes, pmxcfs, repository, new LabSsh(labRun.folder));
    for (const [position, name] of names.entries()) {
      const index = position + firstIndex;
      const agents = join(cluster.agents, name);
      await mkdir(agents, { recursive: true });
      const binds = [...pmxcfs.binds(name), [answers, '/run/proxroll-lab'] as const, [agents, '/run/qemu-server'] as const];
      const more = plan.secondLink === true ? { secondLink: true as const } : {};
      const hostPlan = { name, index, layers, binds, ...more };
      const host = new LabHost(hostPlan, labRun, tools, (event) => cluster.record.add(event), plan.firmwareMs);
      await host.prepare();
      nodes.push({ name, index, address: getHostAddress(index), host });
    }
    await cluster.#settle(labRun);
    await serveCommandSocket(answers, {
      announced: (host, words) => cluster.#announced(host, words),
      asked: async (host, argv, caller) => {
        const call: ProxmoxCommandCall = { host, argv, atMs: Date.now(), endMs: undefined };
        cluster.calls.push(call);
        const answered = await cluster.asked(host, argv, caller);
        call.endMs = Date.now();
        return answered;
      },
    });
    return cluster;
  }

  /** Powers on all hosts and waits until they answer ssh and, if there is more than one, corosync has all votes on each of them. */
  async start(): Promise<void> {
    for (const node of this.nodes) node.host.powerOn();
    await Promise.all(this.nodes.map((node) => this.whole(node, 600_000)));
  }

  /** Waits until a node answers ssh and every node sees all nodes of the cluster. */
  async whole(node: LabNode, deadlineMs: number): Promise<void> {
    await pollUntil(`ssh to ${node.name}`, deadlineMs, async () =>
      (await this.ssh.try(node.address, 'true')).exitCode === 0 ? true : undefined,
    );
    const { length } = this.nodes;
    if (length === 1) return;
    await pollUntil(`${length} members as seen by every node`, deadlineMs, () => {
      const views = this.nodes.map(({ name }) => this.record.quorumOn(name));
      return Promise.resolve(views.every((view) => view?.quorate === true && view.members.length === length) ? true : undefined);
    });
  }

  /** This folder has a subfolder for each node, which the node sees as /run/qemu-server. The guest agent sockets are in there. */
  get agents(): string {
    return join(this.folder, 'agents');
  }

  /** The configuration that corosync has on every host. */
  get corosyncConf(): string {
    const members = this.nodes.map((node) => ({
      ...node,
      ...(this.plan.secondLink === true ? { second: getSecondLinkAddress(node.index) } : {}),
    }));
    return formatCorosyncConf(labClusterName, members, this.plan.qdeviceAddress);
  }

  node(name: string): LabNode {
    const node = this.nodes.find((each) => each.name === name);
    if (node === undefined) throw new Error(`the lab has no ${name}`);
    return node;
  }

  /** Writes each host's name, keys and corosync configuration before its first boot. */
  async #settle(labRun: LabRun): Promise<void> {
    const hosts = this.nodes.map(({ name, address, host }) => ({ name, address, root: host.root }));
    const names = this.nodes.map(({ name, address }) => `${address} ${name}.lab.test ${name}\n`);
    await installClusterSshKeys(hosts, this.pmxcfs.shared, labRun.folder);
    const key = generateCorosyncKey();
    const conf = this.corosyncConf;
    for (const { name, root } of hosts) {
      await writeFile(join(root, 'etc/hostname'), `${name}\n`);
      await writeFile(join(root, 'etc/hosts'), `127.0.0.1 localhost\n${names.join('')}`);
      await writeFile(join(root, 'etc/machine-id'), `${randomBytes(16).toString('hex')}\n`);
      if (this.nodes.length === 1) continue;
      await mkdir(join(root, 'etc/corosync'), { recursive: true });
      await writeFile(join(root, 'etc/corosync/corosync.conf'), conf);
      await writeFile(join(root, 'etc/corosync/authkey'), key, { mode: 0o400 });
    }
  }

  #announced(host: string, words: readonly string[]): void {
    const [what, first, ...rest] = words;
    if (what === 'booted') {
      // The start of a soft reboot is not visible from outside the host, so it is recorded now.
      if (first?.includes('+') === true) this.record.add({ type: 'went-down', host, how: 'reboot' });
      this.record.add({ type: 'booted', host, bootId: first ?? '', kernel: rest[0] ?? '' });
    } else if (what === 'quorum') {
      // corosync lists a quorum device as the member with the id 0.
      this.record.add({ type: 'quorum', host, quorate: first === 'Yes', members: rest.map(Number).filter((id) => id !== 0) });
    } else throw new Error(`${host} announces ${words.join(' ')}, which the lab does not know`);
  }
}
