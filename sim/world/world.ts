/**
 * The simulated cluster. Things take time here, not in the calls that ask for them: a migration goes on when the agent is
 * dead, and a node that was asked to reboot answers for a while. One engine for tests, `demo`, `rehearse` and the lab.
 */
import type { Argv } from '../../src/ports/shell.ts';
import { BootSimulator } from '../hosts/boot.ts';
import { SimCeph } from '../cluster/ceph.ts';
import type { CallReplayer } from '../runtime/replay-cache.ts';
import { simulatedPrograms } from '../commands/index.ts';
import { SimUnifiController } from '../services/unifi-controller.ts';
import { SimCorosync } from '../cluster/corosync.ts';
import { WorldLog } from './events.ts';
import { getGuestIpAddress, SimGuest } from '../guests/guest.ts';
import { SimGuests } from '../guests/lifecycle.ts';
import { SimHaManager } from '../cluster/ha/manager.ts';
import type { SimMigration } from '../guests/migration.ts';
import { SimMachines } from '../hosts/machines.ts';
import { createPlainHost, SimNode } from '../hosts/node.ts';
import { SimPmxcfs } from '../cluster/pmxcfs.ts';
import { SimProcess } from '../hosts/process.ts';
import type { SimCommandResult } from '../hosts/process-types.ts';
import type { SeededRandom } from '../runtime/random.ts';
import { startClientWork } from '../services/client-work.ts';
import { setUpTlsOnHost } from '../services/tls/web-server.ts';
import { defaultLatencies } from './spec.ts';
import type { GuestSpec, SimLatencies, WorldSpec } from './spec.ts';
import { SimStorages } from '../cluster/storages.ts';
import { hangForever } from '../runtime/store.ts';
import { SimTasks } from '../cluster/tasks.ts';
import type { SimTimers } from '../runtime/timers.ts';

/** Programs that a system does not have. */
const missingPrograms: Readonly<Record<SimNode['system'], RegExp>> = {
  debian: /^(apk|dnf|netstat|pacman|rpm|zypper)$/,
  fedora: /^(apk|apt-.*|dpkg.*|netstat|pacman|zypper)$/,
  alpine: /^(apt-.*|dnf|dpkg.*|journalctl|pacman|rpm|ss|systemctl|systemd-run|zypper)$/,
  arch: /^(apk|apt-.*|dnf|dpkg.*|netstat|rpm|zypper)$/,
  suse: /^(apk|apt-.*|dnf|dpkg.*|netstat|pacman)$/,
};

/** What a Debian has only as a node of Proxmox VE. */
const proxmoxOnlyPrograms = /^(ceph|corosync-.*|ha-manager|pct|proxmox-.*|pve.*|qm|zpool)$/;

/** Tools of a backup server; a node may be one too. */
function isBackupServerTool({ serving }: SimNode, program: string): boolean {
  return serving.product === 'pbs' && program.startsWith('proxmox-backup-');
}

function lacksProduct(node: SimNode, program: string): boolean {
  if (program === 'omv-rpc') return node.serving.product !== 'omv';
  return program === 'smbstatus' && !node.enabledServices.includes('smbd.service');
}

export class World {
  readonly name: string;
  readonly clustered: boolean;
  /** `crs` of datacenter.cfg. */
  crs: string | undefined;
  readonly latencies: SimLatencies;
  readonly nodes: readonly SimNode[];
  readonly log: WorldLog;
  readonly tasks: SimTasks;
  readonly storages: SimStorages;
  readonly corosync: SimCorosync;
  readonly pmxcfs: SimPmxcfs;
  readonly guests: SimGuests;
  readonly ceph: SimCeph;
  readonly ha: SimHaManager;
  readonly boot: BootSimulator;
  readonly machines: SimMachines;
  readonly controllers: readonly SimUnifiController[];
  /** Nothing that a clock drives has happened before. */
  readonly beganMs: number;
  readonly migrations = new Set<SimMigration>();
  /** Told the name of a node in the moment it goes dark, or answers again. */
  readonly onNodeDown = new Set<(node: string) => void>();
  readonly onNodeUp = new Set<(node: string) => void>();
  /** Set while this world goes the way of others. */
  beginning: CallReplayer | undefined;
  readonly #byName: ReadonlyMap<string, SimNode>;

  constructor(
    readonly spec: WorldSpec,
    readonly timers: SimTimers,
    readonly random: SeededRandom,
  ) {
    this.name = spec.name ?? 'testclu';
    this.beganMs = timers.now();
    this.latencies = { ...defaultLatencies, ...spec.latencies };
    this.nodes = Object.entries(spec.nodes).map(([name, node], at) => new SimNode(name, at + 1, node, this.latencies));
    this.#byName = new Map(this.nodes.map((node) => [node.name, node]));
    this.clustered = spec.clustered ?? this.nodes.length > 1;
    this.crs = spec.crs;
    this.log = new WorldLog(timers);
    this.tasks = new SimTasks(timers);
    this.storages = new SimStorages(spec.storages ?? {});
    this.pmxcfs = new SimPmxcfs(this);
    this.guests = new SimGuests(
      this,
      Object.entries(spec.guests ?? {}).map(([vmid, guest]) => this.#guest(Number(vmid), guest)),
    );
    this.storages.isUp = (vmid) => this.guests.find(vmid)?.up === true;
    for (const node of this.nodes) {
      this.#settle(node);
      setUpTlsOnHost(this, node, node.spec);
    }
    this.corosync = new SimCorosync(this);
    this.corosync.followItsMachine();
    this.ceph = new SimCeph(this);
    this.ha = new SimHaManager(this);
    this.boot = new BootSimulator(this);
    this.machines = new SimMachines(this, spec.machines ?? {});
    this.controllers = Object.entries(spec.controllers ?? {}).map(([host, controller]) => new SimUnifiController(this, host, controller));
    if (this.nodes.some(({ spec: { off } }) => off === true)) this.ha.kick();
  }

  /** What happened so far, and a way to hear of more. */
  get facts(): WorldLog {
    return this.log;
  }

  /** Somebody wrote `crs` of datacenter.cfg. */
  setCrs(crs: string): void {
    if (this.crs === crs) return;
    this.crs = crs;
    this.log.record({ type: 'crs', crs });
  }

  findNode(name: string): SimNode | undefined {
    return this.#byName.get(name);
  }

  /** Or the system inside of a guest. @throws when there is none */
  node(name: string): SimNode {
    const node = this.#byName.get(name) ?? this.machineCalled(name);
    if (node === undefined) throw new Error(`this world has no node ${name}; it has ${[...this.#byName.keys()].join(', ')}`);
    return node;
  }

  /** The system inside of a guest, or of a machine outside of the cluster, as reports call it. */
  machineCalled(name: string): SimNode | undefined {
    return this.allMachines.find((machine) => machine.name === name);
  }

  /** All of them. */
  get allMachines(): readonly SimNode[] {
    return [...this.guests.all.flatMap(({ inside }) => inside ?? []), ...this.machines.all];
  }

  /** @throws when there is no such guest */
  guest(vmid: number): SimGuest {
    const guest = this.guests.find(vmid);
    if (guest === undefined) throw new Error(`this world has no guest ${vmid}`);
    return guest;
  }

  /**
   * A guest appears, as if somebody had just made it. It runs where that is possible: once a node has its order to go down, systemd refuses
   * the scope of a VM and the service of a container.
   */
  addGuest(vmid: number, spec: GuestSpec): SimGuest {
    const { power, alive } = this.node(spec.on);
    const guest = this.#guest(vmid, power === 'up' && alive ? spec : { ...spec, status: 'stopped' });
    this.guests.add(guest);
    return guest;
  }

  /** Whether a program on `from` can open an ssh connection to `to`. */
  reaches(from: SimNode, to: SimNode): boolean {
    return to.alive && (from === to || (!from.cut && !to.cut));
  }

  /**
   * Runs one command on a host. @param started is given the process before it does anything
   * @returns never, when the host is or goes dark first
   */
  execute(node: SimNode, argv: Argv, stdin = '', started?: (process: SimProcess) => void): Promise<SimCommandResult> {
    return Promise.resolve(this.start(node, argv, stdin, started));
  }

  /** The same, but a program that takes no time has its result at once: most of them only look. */
  start(node: SimNode, argv: Argv, stdin = '', started?: (process: SimProcess) => void): SimCommandResult | Promise<SimCommandResult> {
    if (!node.alive) return hangForever();
    const process = new SimProcess(this, node, argv, stdin);
    started?.(process);
    const { boots } = node;
    // From its first moment on: what it does there may take the node's power.
    node.processes.add(process);
    const isMissing =
      (node.isPlain && !isBackupServerTool(node, argv[0]) && proxmoxOnlyPrograms.test(argv[0])) ||
      missingPrograms[node.system].test(argv[0]) ||
      lacksProduct(node, argv[0]);
    const hasNoDocker = argv[0] === 'docker' && node.containers === undefined;
    const program = isMissing || hasNoDocker ? undefined : simulatedPrograms[argv[0]];
    const exitCode = program === undefined ? process.fail(127, `sh: 1: ${argv[0]}: not found`) : program(process);
    if (typeof exitCode === 'number') {
      node.processes.delete(process);
      return { exitCode, stdout: process.stdout, stderr: process.stderr };
    }
    return exitCode.then((code) => {
      node.processes.delete(process);
      if (node.power === 'off' || node.boots !== boots) return hangForever();
      return { exitCode: code, stdout: process.stdout, stderr: process.stderr };
    });
  }

  /** The host is dark: called by the lab, where hosts are real; the world's own reboots call it themselves. */
  nodeWentDown(name: string, how: 'reboot' | 'power' = 'reboot'): void {
    this.boot.wentDown(this.node(name), how);
  }

  /** The host answers again. */
  nodeCameUp(name: string, options: { readonly bootId?: string } = {}): void {
    const node = this.node(name);
    if (node.power === 'off') this.boot.cameUp(node, options.bootId);
  }

  /** Every file below `/etc/pve` as a node sees it, by path relative to it. */
  pmxcfsFiles(from: string = this.nodes[0]?.name ?? ''): Map<string, string> {
    return this.pmxcfs.files(this.node(from));
  }

  /** Cuts the node's link, or mends it. */
  cut(name: string, cut: boolean): void {
    const node = this.node(name);
    if (node.cut === cut) return;
    node.cut = cut;
    this.log.record({ type: 'node.cut', node: name, cut });
    for (const migration of this.migrations) migration.linkChanged(name);
    if (cut) this.corosync.leave(node, this.latencies.silentMs);
    else this.#back(node);
    this.corosync.changed();
  }

  /** Freezes the node, or thaws it: it takes connections, and answers nothing meanwhile. */
  hang(name: string, hung: boolean): void {
    const node = this.node(name);
    if (node.power === 'off' || node.hung === hung) return;
    node.hung = hung;
    if (hung) this.corosync.leave(node, this.latencies.silentMs);
    else {
      this.#back(node);
      for (const begin of node.heldBack.splice(0)) begin();
    }
    this.corosync.changed();
  }

  /** corosync restarts with its package: the node is away for a moment. */
  restartCorosync(node: SimNode): void {
    if (!this.clustered || !node.joined) return;
    this.corosync.leave(node, 0);
    this.corosync.join(node, 2_000);
  }

  /** A duration near `nominalMs`, from the named stream. */
  around(stream: string, nominalMs: number): number {
    return this.random.stream(stream).around(nominalMs);
  }

  /** `2026-11-21 09:55:05`: how task logs are stamped. */
  dateTime(ms: number): string {
    return new Date(ms).toISOString().slice(0, 19).replace('T', ' ');
  }

  /** `Sat Nov 21 10:06:35 2026`: how status commands print a time. */
  longTime(ms: number): string {
    const [day, date, month, year, time] = new Date(ms).toUTCString().replace(',', '').split(' ');
    return `${day ?? ''} ${month ?? ''} ${(date ?? '').replace(/^0/, ' ')} ${time ?? ''} ${year ?? ''}`;
  }

  #back(node: SimNode): void {
    if (this.corosync.stay(node)) node.lostAtMs = undefined;
    else this.corosync.join(node, 3_000);
  }

  #guest(vmid: number, spec: GuestSpec): SimGuest {
    const guest = new SimGuest(vmid, spec);
    if (spec.inside !== undefined) {
      guest.inside = createPlainHost(
        `${guest.title} (${guest.name})`,
        { address: getGuestIpAddress(vmid), ...spec.inside },
        this.latencies,
      );
      guest.inside.bootId = this.random.stream('guests-inside').uuid();
      guest.inside.bootedAtMs = this.timers.now() - 86_400_000;
      startClientWork(this, guest.inside, spec.inside.work ?? []);
      setUpTlsOnHost(this, guest.inside, spec.inside);
    }
    if (!this.#byName.has(spec.on)) throw new Error(`guest ${vmid} is on ${spec.on}, and this world has no such node`);
    guest.worldBegins(this.timers.now());
    if (guest.up) {
      guest.startedAtMs = this.timers.now() - (spec.upForMs ?? 86_400_000);
      guest.pid = this.node(spec.on).nextPid();
    }
    return guest;
  }

  /** Every node has been up for days, but those that are off. */
  #settle(node: SimNode): void {
    node.bootId = this.random.stream('boot-ids').uuid();
    node.onBootDoneFor = node.bootId;
    for (const { kind, inside } of this.guests.on(node.name)) if (kind === 'lxc' && inside !== undefined) inside.bootId = node.bootId;
    node.bootedAtMs = this.timers.now() - 30 * 86_400_000 - node.id * 3_600_000;
    for (const name of node.spec.installedAfterBoot ?? []) node.apt.installedAtMs.set(name, this.timers.now());
    if (this.clustered && node.sickUnits.has('corosync')) {
      node.joined = false;
      node.heardOfCluster = false;
    }
    if (node.spec.off !== true) return;
    node.power = 'off';
    node.joined = false;
    node.lostAtMs = this.timers.now() - 3_600_000;
    for (const guest of this.guests.on(node.name)) guest.status = 'stopped';
  }
}
