/**
 * The cluster file system below `/etc/pve`: what the world writes there itself, and the few files and folders that an agent
 * writes. Without quorum it can be read and not written; a lock folder belongs to the node that made it.
 */
import type { SimCeph } from './ceph.ts';
import { renderClusterFile, listClusterFiles, type ConfigFileWorld } from './config-files.ts';
import type { SimGuest } from '../guests/guest.ts';
import { formatRrdFile } from './resource-status.ts';
import type { SimNode } from '../hosts/node.ts';
import { getStorageFolder } from '../hosts/paths.ts';
import type { SimStorages } from './storages.ts';
import type { SimTasks } from './tasks.ts';

/** What stands in the files that every node has a copy of. */
interface PmxcfsWorld extends ConfigFileWorld {
  readonly name: string;
  readonly clustered: boolean;
  readonly ceph: SimCeph;
  readonly storages: SimStorages;
  readonly tasks: SimTasks;
}

/** How a change ended, in the words of the C library. */
export type ErrnoMessage =
  | 'ok'
  | 'Permission denied'
  | 'File exists'
  | 'No such file or directory'
  | 'Not a directory'
  | 'Is a directory'
  | 'Transport endpoint is not connected';

interface PmxcfsEntry {
  readonly kind: 'dir' | 'file';
  text: string;
  /** What whoever wrote it last said the time was. */
  mtimeS: number;
  /** When it was written last, by the world's clock: each node counts from then on whether a lock has expired. */
  writtenAtMs: number;
  readonly owner: string;
}

/** Files whose changes pmxcfs counts: those that change in this world, and all others (recorded: `pmxcfs-version`). */
const countedFiles = ['datacenter.cfg', 'ha/resources.cfg', 'ha/rules.cfg', 'ha/groups.cfg'];
const otherFiles = [
  ...['corosync.conf', 'corosync.conf.new', 'storage.cfg', 'user.cfg', 'domains.cfg', 'notifications.cfg', 'priv/notifications.cfg'],
  ...['priv/shadow.cfg', 'priv/acme/plugins.cfg', 'priv/tfa.cfg', 'priv/token.cfg', 'priv/wg-keys.cfg', 'vzdump.cron'],
  ...['vzdump.conf', 'jobs.cfg', 'ha/crm_commands', 'ha/fence.cfg', 'status.cfg', 'replication.cfg', 'ceph.conf'],
  ...['sdn/vnets.cfg', 'sdn/zones.cfg', 'sdn/controllers.cfg', 'sdn/subnets.cfg', 'sdn/ipams.cfg', 'sdn/mac-cache.json'],
  ...['sdn/pve-ipam-state.json', 'sdn/dns.cfg', 'sdn/fabrics.cfg', 'sdn/route-maps.cfg', 'sdn/prefix-lists.cfg', 'sdn/.running-config'],
  ...['virtual-guest/cpu-models.conf', 'virtual-guest/profiles.cfg', 'firewall/cluster.fw', 'mapping/directory.cfg'],
  ...['mapping/pci.cfg', 'mapping/usb.cfg'],
];
/** What nodes tell of themselves besides their tasks. */
const otherKeys = ['kv/static-info', 'kv/network', 'kv/version-info', 'kv/cpuflags-kvm', 'kv/cpuflags-tcg'];
/** What is asked each second is not put together anew each time. */
const otherCounts = otherFiles.map((path) => `"${path}": 1,\n`).join('');
const otherKeyCounts = otherKeys.map((key) => `"${key}": 1,\n`).join('');

/** Two messages through the cluster. */
const unlockMs = 20;

/** What the node's own clock says, as `touch` does. @param nowMs of the world */
export function getNodeClockSeconds(node: SimNode, nowMs: number): number {
  return Math.floor((nowMs + node.clockOffsetMs) / 1000);
}

export class SimPmxcfs {
  /** Files and folders that were made there, by path below `/etc/pve`. */
  readonly made = new Map<string, PmxcfsEntry>();
  readonly #world: PmxcfsWorld;
  #membersVersion = 9;
  #guestsVersion = 5;
  #vmlist: string | undefined;
  /** What each file held when its changes were counted last. */
  readonly #counted = new Map<string, { text: string; count: number }>();
  readonly #configs = new WeakMap<SimGuest, { text: string; count: number }>();

  constructor(world: PmxcfsWorld) {
    this.#world = world;
  }

  touchMembers(): void {
    this.#membersVersion++;
  }

  touchGuests(): void {
    this.#guestsVersion++;
    this.#vmlist = undefined;
  }

  /** Whether it is mounted on the node. */
  mounted(node: SimNode): boolean {
    return node.sickUnits.get('pve-cluster') === undefined;
  }

  /** A file as that node sees it. @param path below `/etc/pve` */
  read(node: SimNode, path: string): string | undefined {
    if (path === '.members') return this.#members(node);
    if (path === '.vmlist') return (this.#vmlist ??= this.#guestList());
    if (path === '.rrd') return formatRrdFile(this.#world, node);
    if (path === '.version') return this.#versions(node);
    if (path === 'corosync.conf') return this.corosyncConf();
    if (path === 'storage.cfg') return this.#storageCfg();
    if (path === 'ceph.conf') return this.#world.ceph.config;
    const cluster = renderClusterFile(this.#world, path);
    if (cluster !== undefined) return cluster;
    const made = this.made.get(path);
    if (made !== undefined) return made.kind === 'file' ? made.text : undefined;
    const guest = this.#world.guests.find(Number(/\/(\d+)\.conf$/.exec(path)?.[1]));
    return guest?.configPath === path ? guest.config : undefined;
  }

  /** Every guest's config by path below `/etc/pve`, in the order of nodes and ids. */
  configs(): ReadonlyMap<string, string> {
    return new Map(this.#world.guests.all.map((guest) => [guest.configPath, guest.config]));
  }

  /** Everything there as that node sees it, for hosts that keep real files. */
  files(node: SimNode): Map<string, string> {
    const files = new Map<string, string>();
    for (const path of [
      '.members',
      '.vmlist',
      '.rrd',
      '.version',
      'corosync.conf',
      'storage.cfg',
      'ceph.conf',
      ...listClusterFiles(this.#world),
    ]) {
      const text = this.read(node, path);
      if (text !== undefined) files.set(path, text);
    }
    for (const [path, text] of this.configs()) files.set(path, text);
    for (const [path, { kind, text }] of this.made) if (kind === 'file') files.set(path, text);
    return files;
  }

  mkdir(node: SimNode, path: string): ErrnoMessage {
    if (this.made.has(path)) return 'File exists';
    return this.#change(node, () => this.#make(node, path, 'dir', ''));
  }

  rmdir(node: SimNode, path: string): ErrnoMessage {
    const entry = this.made.get(path);
    if (entry === undefined) return 'No such file or directory';
    if (entry.kind === 'file') return 'Not a directory';
    return this.#change(node, () => this.#remove(path));
  }

  write(node: SimNode, path: string, text: string): ErrnoMessage {
    if (this.made.get(path)?.kind === 'dir') return 'Is a directory';
    return this.#change(node, () => this.#make(node, path, 'file', text));
  }

  remove(node: SimNode, path: string): ErrnoMessage {
    const entry = this.made.get(path);
    if (entry === undefined) return 'ok';
    return entry.kind === 'dir' ? 'Is a directory' : this.#change(node, () => this.#remove(path));
  }

  /**
   * Sets the time of what is there, and makes an empty file of what is not. A lock folder takes it only from the node that made it, and
   * never an older one than it has; the time 0 asks for a lock to be taken away that was not refreshed for its lifetime.
   */
  touch(node: SimNode, path: string, mtimeS: number): ErrnoMessage {
    const entry = this.made.get(path);
    if (entry === undefined) return this.#change(node, () => this.#make(node, path, 'file', ''));
    const isLock = entry.kind === 'dir' && path.startsWith('priv/lock/');
    if (isLock && mtimeS === 0) this.#change(node, () => this.#dropExpired(path, entry));
    if (isLock && (mtimeS < entry.mtimeS || entry.owner !== node.name)) return 'Permission denied';
    return this.#change(node, () => {
      entry.mtimeS = mtimeS;
      entry.writtenAtMs = this.#world.timers.now();
    });
  }

  /** The node that decides tells the others in a message of its own, so whoever asked has its answer before the folder is gone. */
  #dropExpired(path: string, entry: PmxcfsEntry): void {
    const { timers, latencies } = this.#world;
    const { writtenAtMs } = entry;
    if (timers.now() - writtenAtMs <= latencies.lockLifeMs) return;
    timers.after(unlockMs, () => {
      if (this.made.get(path) === entry && entry.writtenAtMs === writtenAtMs) this.#remove(path);
    });
  }

  #change(node: SimNode, change: () => void): ErrnoMessage {
    if (!this.mounted(node)) return 'Transport endpoint is not connected';
    if (!this.#world.corosync.quorate(node)) return 'Permission denied';
    change();
    return 'ok';
  }

  #make(node: SimNode, path: string, kind: PmxcfsEntry['kind'], text: string): void {
    const writtenAtMs = this.#world.timers.now();
    this.made.set(path, { kind, text, mtimeS: getNodeClockSeconds(node, writtenAtMs), writtenAtMs, owner: node.name });
  }

  #remove(path: string): void {
    this.made.delete(path);
  }

  #members(node: SimNode): string {
    const { corosync, nodes, name } = this.#world;
    if (!this.#world.clustered || !node.heardOfCluster) return `{\n"nodename": "${node.name}",\n"version": ${this.#membersVersion}\n}\n`;
    const lines = nodes.map((other) => {
      // With its corosync stopped a node goes on showing everybody (recorded: corostop-pve2-own-cluster-status).
      const online = corosync.view(node) === undefined || corosync.sees(node, other) ? 1 : 0;
      return `  "${other.name}": { "id": ${other.id}, "online": ${online}, "ip": "${other.address}"}`;
    });
    const quorate = corosync.quorate(node) ? 1 : 0;
    const cluster = `"cluster": { "name": "${name}", "version": ${nodes.length}, "nodes": ${nodes.length}, "quorate": ${quorate} }`;
    return `{\n"nodename": "${node.name}",\n"version": ${this.#membersVersion},\n${cluster},\n"nodelist": {\n${lines.join(',\n')}\n  }\n}\n`;
  }

  /** Counted when somebody asks: what was changed and changed back in between is not missed by anybody. */
  #versions(node: SimNode): string {
    const { guests, nodes, timers, latencies, tasks, beganMs, corosync } = this.#world;
    const vmlist = guests.all.map((guest) => `${guest.configPath} ${this.#configVersion(guest)}`);
    const counts = {
      starttime: Math.floor(Math.max(node.bootedAtMs, beganMs - 86_400_000) / 1000),
      clinfo: this.#membersVersion,
      vmlist: this.#count('vmlist', vmlist.join()),
      ...Object.fromEntries(countedFiles.map((path) => [path, this.#count(path, renderClusterFile(this.#world, path) ?? '')])),
      'ha/manager_status': this.#count('ha/manager_status', this.#managerWrites()),
    };
    const kvstore = nodes
      .filter((other) => other === node || corosync.sees(node, other) || other.lostAtMs !== undefined)
      .map((other) => {
        const own = tasks.all.filter((task) => task.node === other.name);
        const told = Math.floor(((other.lostAtMs ?? timers.now()) - beganMs) / latencies.metricsMs);
        const tasklist = own.length + own.filter(({ status }) => status !== undefined).length + told;
        return `"${other.name}": {\n${otherKeyCounts}"tasklist": ${tasklist}}\n`;
      });
    const lines = Object.entries(counts).map(([key, count]) => `"${key}": ${count},\n`);
    return `{\n${lines.join('')}${otherCounts}"kvstore": {\n${kvstore.join(',\n')}}\n}\n`;
  }

  #configVersion(guest: SimGuest): number {
    const { config } = guest;
    const last = this.#configs.get(guest);
    if (last?.text === config) return last.count;
    const count = (last?.count ?? 0) + 1;
    this.#configs.set(guest, { text: config, count });
    return count;
  }

  /** The manager writes its file anew in each of its rounds, whether anything has changed but the time. */
  #managerWrites(): string {
    const { timers, beganMs, latencies } = this.#world;
    const text = renderClusterFile(this.#world, 'ha/manager_status')?.replace(/"timestamp":\d+/, '');
    return text === undefined ? '' : `${Math.floor((timers.now() - beganMs) / latencies.haTickMs)} ${text}`;
  }

  #count(path: string, text: string): number {
    const last = this.#counted.get(path);
    if (last?.text === text) return last.count;
    const count = (last?.count ?? 0) + 1;
    this.#counted.set(path, { text, count });
    return count;
  }

  #guestList(): string {
    const lines = this.#world.guests.all.map(({ vmid, node, kind }) => `"${vmid}": { "node": "${node}", "type": "${kind}", "version": 3 }`);
    return `{\n"version": ${this.#guestsVersion},\n"ids": {\n${lines.join(',\n')}}\n\n}\n`;
  }

  /** The cluster's file, of which every node keeps a copy; a node without a cluster has none. */
  corosyncConf(): string | undefined {
    if (!this.#world.clustered) return undefined;
    const nodes = this.#world.nodes.map(
      ({ name, id, votes, address, spec: { secondAddress } }) =>
        `  node {\n    name: ${name}\n    nodeid: ${id}\n    quorum_votes: ${votes}\n    ring0_addr: ${address}\n${secondAddress === undefined ? '' : `    ring1_addr: ${secondAddress}\n`}  }\n`,
    );
    const two = this.#world.spec.quorum?.twoNode === true ? '  two_node: 1\n' : '';
    return `nodelist {\n${nodes.join('')}}\n\nquorum {\n  provider: corosync_votequorum\n${two}}\n\ntotem {\n  cluster_name: ${this.#world.name}\n  config_version: ${nodes.length}\n  version: 2\n}\n`;
  }

  #storageCfg(): string {
    return this.#world.storages.all
      .map(({ id, type, content, shared, server, nodes }) => {
        const named = server === undefined ? '' : `\tserver ${server}\n`;
        const path = type === 'dir' ? `\tpath ${getStorageFolder(id)}\n` : '';
        const where = nodes === undefined ? '' : nodes.length === 0 ? '\tdisable 1\n' : `\tnodes ${nodes.join(',')}\n`;
        return `${type}: ${id}\n${path}${named}\tcontent ${content}\n${shared ? '\tshared 1\n' : ''}${where}\n`;
      })
      .join('');
  }
}
