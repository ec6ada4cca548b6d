/**
 * The cluster file system under `/etc/pve`: files generated from the world's state, plus the few files and folders that
 * proxroll creates. It is read-only without quorum, and a lock folder belongs to the node that created it.
 */
import { getQdeviceAddress } from './routes.ts';
import type { SimCeph } from './ceph.ts';
import { renderClusterFile, listClusterFiles, type ConfigFileWorld } from './config-files.ts';
import { writeGuestConfig } from '../guests/guest-config.ts';
import { SimGuestList } from './guest-list.ts';
import { formatHaManagerState } from './ha/status.ts';
import { formatRrdFile } from './resource-status.ts';
import type { SimNode } from '../hosts/node.ts';
import { getStorageFolder } from '../hosts/paths.ts';
import type { SimStorages } from './storages.ts';
import type { SimTasks } from './tasks.ts';

/** The parts of the world from which the files are generated. */
interface PmxcfsWorld extends ConfigFileWorld {
  readonly name: string;
  readonly clustered: boolean;
  readonly ceph: SimCeph;
  readonly storages: SimStorages;
  readonly tasks: SimTasks;
}

/** The result of a file operation, worded as `strerror` words it. */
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
  /** The modification time according to the clock of the last writer. */
  mtimeS: number;
  /** The simulated time of the last write. Every node measures the expiry of a lock from this time. */
  writtenAtMs: number;
  readonly owner: string;
}

/**
 * pmxcfs counts the changes of these files, which can change in a simulation, and of `otherFiles`, which cannot (recording
 * `pmxcfs-version`).
 */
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
/** The keys that nodes broadcast in addition to their task list. */
const otherKeys = ['kv/static-info', 'kv/network', 'kv/version-info', 'kv/cpuflags-kvm', 'kv/cpuflags-tcg'];
/** These lines are built once because `.version` is polled every second. */
const otherCounts = otherFiles.map((path) => `"${path}": 1,\n`).join('');
const otherKeyCounts = otherKeys.map((key) => `"${key}": 1,\n`).join('');

/** Removing an expired lock takes two cluster messages. */
const unlockMs = 20;

/**
 * Returns the time in seconds by the node's own clock, which is what `touch` uses.
 *
 * @param nowMs The simulated time.
 */
export function getNodeClockSeconds(node: SimNode, nowMs: number): number {
  return Math.floor((nowMs + node.clockOffsetMs) / 1000);
}

export class SimPmxcfs {
  /** The files and folders that commands have created, by path relative to `/etc/pve`. */
  readonly made = new Map<string, PmxcfsEntry>();
  readonly guestList: SimGuestList;
  readonly #world: PmxcfsWorld;
  #membersVersion = 9;
  /** The content of each file at the time when its changes were last counted. */
  readonly #counted = new Map<string, { text: string; count: number }>();
  #countedGuests: { readonly writes: number; readonly files: readonly string[]; readonly count: number } | undefined;

  constructor(world: PmxcfsWorld) {
    this.#world = world;
    this.guestList = new SimGuestList(world);
  }

  touchMembers(): void {
    this.#membersVersion++;
  }

  /** Returns whether pmxcfs is mounted on the node. */
  mounted(node: SimNode): boolean {
    return node.sickUnits.get('pve-cluster') === undefined;
  }

  /**
   * Returns a file's content as the node sees it.
   *
   * @param path The path relative to `/etc/pve`.
   */
  read(node: SimNode, path: string): string | undefined {
    if (path === '.members') return this.#members(node);
    if (path === '.vmlist') return this.guestList.read(node);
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

  /** Returns every guest configuration by its path relative to `/etc/pve`, ordered by VMID. */
  configs(): ReadonlyMap<string, string> {
    return new Map(this.#world.guests.all.map((guest) => [guest.configPath, guest.config]));
  }

  /** Returns all files as the node sees them. The lab writes them to its real hosts. */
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
    const guest = this.#world.guests.findIncludingDeleted(Number(/\/(\d+)\.conf$/.exec(path)?.[1]));
    return this.#changeFile(node, path, () =>
      guest?.configPath === path ? writeGuestConfig(this.#world, guest, text) : this.#make(node, path, 'file', text),
    );
  }

  remove(node: SimNode, path: string): ErrnoMessage {
    const entry = this.made.get(path);
    if (entry === undefined) return 'ok';
    return entry.kind === 'dir' ? 'Is a directory' : this.#changeFile(node, path, () => this.#remove(path));
  }

  /**
   * Sets the modification time of an entry, or creates an empty file. Only the owning node can refresh a lock folder, and never
   * with an older time. The time 0 requests the removal of an expired lock.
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

  /** The deciding node announces the removal in a separate message, so the caller gets its result before the folder disappears. */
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

  /** The event makes each such change a place of its own in a sweep. */
  #changeFile(node: SimNode, path: string, change: () => void): ErrnoMessage {
    const errno = this.#change(node, change);
    if (errno === 'ok' && /\d\.(conf|fw)(\.tmp)?$/.test(path)) this.#world.log.record({ type: 'guest.file', node: node.name, path });
    return errno;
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
    if (!this.#world.clustered || !node.hasReachedCorosync)
      return `{\n"nodename": "${node.name}",\n"version": ${this.#membersVersion}\n}\n`;
    const lines = nodes.map((other) => {
      // A node whose corosync is stopped keeps listing every node as online (recording `corostop-pve2-own-cluster-status`).
      const online = corosync.view(node) === undefined || corosync.sees(node, other) ? 1 : 0;
      return `  "${other.name}": { "id": ${other.id}, "online": ${online}, "ip": "${other.address}"}`;
    });
    const quorate = corosync.quorate(node) ? 1 : 0;
    const cluster = `"cluster": { "name": "${name}", "version": ${nodes.length}, "nodes": ${nodes.length}, "quorate": ${quorate} }`;
    return `{\n"nodename": "${node.name}",\n"version": ${this.#membersVersion},\n${cluster},\n"nodelist": {\n${lines.join(',\n')}\n  }\n}\n`;
  }

  /** Returns `.version`. Changes are counted only when it is read, because a change that was reverted in between matters to no reader. */
  #versions(node: SimNode): string {
    const { nodes, timers, latencies, tasks, beganMs, corosync } = this.#world;
    const counts = {
      starttime: Math.floor(Math.max(this.guestList.getStartedAtMs(node), beganMs - 86_400_000) / 1000),
      clinfo: this.#membersVersion,
      vmlist: this.#countGuestChanges(),
      ...Object.fromEntries(countedFiles.map((path) => [path, this.#count(path, renderClusterFile(this.#world, path) ?? '')])),
      'ha/manager_status': this.#count('ha/manager_status', this.#managerWrites()),
    };
    const kvstore = nodes
      .filter((other) => other === node || corosync.sees(node, other) || other.lostAtMs !== undefined)
      .map((other) => {
        const broadcasts = Math.floor(((other.lostAtMs ?? timers.now()) - beganMs) / latencies.metricsMs);
        const tasklist = tasks.countChanges(other.name) + broadcasts;
        return `"${other.name}": {\n${otherKeyCounts}"tasklist": ${tasklist}}\n`;
      });
    const lines = Object.entries(counts).map(([key, count]) => `"${key}": ${count},\n`);
    return `{\n${lines.join('')}${otherCounts}"kvstore": {\n${kvstore.join(',\n')}}\n}\n`;
  }

  #countGuestChanges(): number {
    const { writes } = this.guestList;
    if (this.#countedGuests?.writes !== writes) {
      const { all } = this.#world.guests;
      const files = [...all.map(({ configPath }) => configPath), ...all.map(({ config }) => config)];
      const last = this.#countedGuests;
      const isSame = last?.files.length === files.length && files.every((text, index) => text === last.files[index]);
      this.#countedGuests = { writes, files, count: (last?.count ?? 0) + (isSame ? 0 : 1) };
    }
    return this.#countedGuests.count;
  }

  /** The HA manager rewrites its status file in every round, even if only the timestamp has changed. */
  #managerWrites(): string {
    const { ha, timers, beganMs, latencies } = this.#world;
    return ha.used ? `${Math.floor((timers.now() - beganMs) / latencies.haTickMs)} ${formatHaManagerState(this.#world)}` : '';
  }

  #count(path: string, text: string): number {
    const last = this.#counted.get(path);
    if (last?.text === text) return last.count;
    const count = (last?.count ?? 0) + 1;
    this.#counted.set(path, { text, count });
    return count;
  }

  /** Returns corosync.conf, or `undefined` for a standalone node. */
  corosyncConf(): string | undefined {
    if (!this.#world.clustered) return undefined;
    const nodes = this.#world.nodes.map(
      ({ name, id, votes, address, spec: { secondAddress } }) =>
        `  node {\n    name: ${name}\n    nodeid: ${id}\n    quorum_votes: ${votes}\n    ring0_addr: ${address}\n${secondAddress === undefined ? '' : `    ring1_addr: ${secondAddress}\n`}  }\n`,
    );
    const two = this.#world.spec.quorum?.twoNode === true ? '  two_node: 1\n' : '';
    const net = `    model: net\n    net {\n      host: ${getQdeviceAddress(this.#world.spec)}\n    }\n`;
    const device = this.#world.spec.quorum?.qdevice === undefined ? '' : `  device {\n${net}  }\n`;
    return `nodelist {\n${nodes.join('')}}\n\nquorum {\n${device}  provider: corosync_votequorum\n${two}}\n\ntotem {\n  cluster_name: ${this.#world.name}\n  config_version: ${nodes.length}\n  version: 2\n}\n`;
  }

  #storageCfg(): string {
    return this.#world.storages.all
      .map(({ id, type, pool: place, content, shared, configuredServer: server, nodes, maxProtectedBackups }) => {
        const named = server === undefined ? '' : formatServerOption(type, server);
        const path = type === 'dir' ? `\tpath ${getStorageFolder(place)}\n` : '';
        const pool = type === 'lvmthin' ? `\tthinpool ${id}\n\tvgname pve\n` : type === 'zfspool' ? `\tpool ${place}\n` : '';
        const where = nodes === undefined ? '' : nodes.length === 0 ? '\tdisable 1\n' : `\tnodes ${nodes.join(',')}\n`;
        const limit = maxProtectedBackups === undefined ? '' : `\tmax-protected-backups ${maxProtectedBackups}\n`;
        return `${type}: ${id}\n${path}${pool}${named}\tcontent ${content}\n${shared ? '\tshared 1\n' : ''}${where}${limit}\n`;
      })
      .join('');
  }
}

/** The type `custom` stands for a plugin whose options proxroll does not know. */
function formatServerOption(type: string, server: string): string {
  const host = server.includes(':') ? `[${server}]` : server;
  if (type === 'nvmeof') return `\tportals ${host}:4420\n`;
  if (type === 'truenasplugin') return `\ttn_discovery_portal ${host}:3260\n`;
  return `\t${type === 'custom' ? 'appliance' : 'server'} ${server}\n`;
}
