/**
 * The simulated cluster, shared by the tests, `demo`, `rehearse` and the lab. Operations run in the world rather than in the
 * calls that start them: a migration continues after the agent dies, and a rebooting node keeps responding for a while.
 */
import { findRoute } from '../cluster/routes.ts';
import type { Argv } from '../../src/ports/shell.ts';
import { SimBootJournals } from '../hosts/boot-journal.ts';
import { SimDamageLog } from '../hosts/damage-log.ts';
import { BootSimulator } from '../hosts/boot.ts';
import { SimBackups } from '../cluster/backups.ts';
import { SimCeph } from '../cluster/ceph.ts';
import type { CallReplayer } from '../runtime/replay-cache.ts';
import { simulatedPrograms } from '../commands/index.ts';
import { SimUnifiController } from '../services/unifi-controller.ts';
import { SimCorosync } from '../cluster/corosync.ts';
import { WorldLog } from './events.ts';
import { SimGuest } from '../guests/guest.ts';
import { assignGuestUidsOnWrite } from '../guests/uid.ts';
import { SimGuests } from '../guests/lifecycle.ts';
import { SimVolumeContents } from '../guests/volume-contents.ts';
import { SimHaManager } from '../cluster/ha/manager.ts';
import type { SimMigration } from '../guests/migration.ts';
import { SimMachines } from '../hosts/machines.ts';
import { createPlainHost, markInstalledAfterBoot, SimNode } from '../hosts/node.ts';
import { SimPmxcfs } from '../cluster/pmxcfs.ts';
import { SimProcess } from '../hosts/process.ts';
import type { SimCommandResult } from '../hosts/process-types.ts';
import type { SeededRandom } from '../runtime/random.ts';
import { startClientWork } from '../services/client-work.ts';
import { setUpTlsOnHost } from '../services/tls/web-server.ts';
import { defaultLatencies } from './spec.ts';
import type { GuestSpec, SimLatencies, WorldSpec } from './spec.ts';
import { SimLinks } from '../cluster/links.ts';
import { SimStorages } from '../cluster/storages.ts';
import { hangForever } from '../runtime/store.ts';
import { SimTasks } from '../cluster/tasks.ts';
import type { SimTimers } from '../runtime/timers.ts';
import { SimAlertmanager } from '../services/alertmanager.ts';
import { storeSimRejections } from '../cluster/rejections.ts';
import { setRunningMachine, trackRunningMachines } from '../guests/version-refusals.ts';
import { SimBackupJobs } from '../cluster/backup-jobs.ts';

/** The programs that each operating system lacks. */
const missingPrograms: Readonly<Record<SimNode['system'], RegExp>> = {
  debian: /^(apk|dnf|netstat|pacman|rpm|zypper)$/,
  fedora: /^(apk|apt-.*|dpkg.*|netstat|pacman|zypper)$/,
  alpine: /^(apt-.*|dnf|dpkg.*|journalctl|pacman|rpm|ss|systemctl|systemd-run|zypper)$/,
  arch: /^(apk|apt-.*|dnf|dpkg.*|netstat|rpm|zypper)$/,
  haos: /^(apk|apt-.*|dnf|dpkg.*|pacman|rpm|ss|zypper)$/,
  suse: /^(apk|apt-.*|dnf|dpkg.*|netstat|pacman)$/,
};

/** These programs exist only on Proxmox VE nodes, not on plain Debian. */
const proxmoxOnlyPrograms = /^(ceph|corosync-.*|ha-manager|pct|proxmox-.*|pve.*|qm|vzdump)$/;

/** Returns whether the program belongs to a Proxmox Backup Server installed on this host, which may also be a node. */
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
  /** The `crs` option of datacenter.cfg. */
  crs: string | undefined;
  readonly latencies: SimLatencies;
  nodes: readonly SimNode[];
  readonly log: WorldLog;
  readonly tasks: SimTasks;
  readonly storages: SimStorages;
  readonly backups: SimBackups;
  readonly contents: SimVolumeContents;
  readonly backupJobs: SimBackupJobs;
  readonly links: SimLinks;
  readonly corosync: SimCorosync;
  readonly pmxcfs: SimPmxcfs;
  readonly guests: SimGuests;
  readonly ceph: SimCeph;
  readonly ha: SimHaManager;
  readonly boot: BootSimulator;
  readonly bootJournals: SimBootJournals;
  readonly damage: SimDamageLog;
  readonly machines: SimMachines;
  readonly controllers: readonly SimUnifiController[];
  readonly alertmanager: SimAlertmanager | undefined;
  /** The time at which the simulation started. No scheduled event happens earlier. */
  readonly beganMs: number;
  readonly migrations = new Set<SimMigration>();
  /** These listeners receive a node's name at the moment it goes down or comes up. */
  readonly onNodeDown = new Set<(node: string) => void>();
  readonly onNodeUp = new Set<(node: string) => void>();
  /** Replays cached command results while this world still matches an earlier rehearsal. */
  replayer: CallReplayer | undefined;
  readonly #guestsCreated = new Map<number, number>();
  readonly #byName: ReadonlyMap<string, SimNode>;

  constructor(
    readonly spec: WorldSpec,
    readonly timers: SimTimers,
    readonly random: SeededRandom,
  ) {
    this.name = spec.name ?? 'testclu';
    this.beganMs = timers.now();
    this.latencies = { ...defaultLatencies, ...spec.latencies };
    this.nodes = Object.entries(spec.nodes).map(([name, node], index) => new SimNode(name, index + 1, node, this.latencies));
    this.#byName = new Map(this.nodes.map((node) => [node.name, node]));
    this.clustered = spec.clustered ?? this.nodes.length > 1;
    this.crs = spec.crs;
    this.log = new WorldLog(timers);
    this.tasks = new SimTasks(timers);
    this.storages = new SimStorages(spec, timers);
    this.contents = new SimVolumeContents(this);
    this.backups = new SimBackups(this);
    this.backupJobs = new SimBackupJobs(this);
    this.links = new SimLinks(spec, timers);
    this.pmxcfs = new SimPmxcfs(this);
    if (spec.rejections !== undefined) storeSimRejections(this, spec.rejections);
    this.guests = new SimGuests(
      this,
      Object.entries(spec.guests ?? {}).map(([vmid, guest]) => this.#createGuest(Number(vmid), guest)),
    );
    assignGuestUidsOnWrite(this);
    trackRunningMachines(this);
    this.storages.isUp = (vmid) => this.guests.find(vmid)?.up === true;
    this.storages.findRouter = (node, address) => findRoute(this, node.name, address)?.through;
    for (const node of this.nodes) {
      this.#initializeNode(node);
      setUpTlsOnHost(this, node, node.spec);
    }
    this.corosync = new SimCorosync(this);
    this.corosync.trackQdeviceHost();
    this.ceph = new SimCeph(this);
    this.ha = new SimHaManager(this);
    this.boot = new BootSimulator(this);
    this.bootJournals = new SimBootJournals(this.nodes, this.log);
    this.damage = new SimDamageLog(this);
    this.damage.sample();
    this.machines = new SimMachines(this, spec.machines ?? {});
    this.controllers = Object.entries(spec.controllers ?? {}).map(([host, controller]) => new SimUnifiController(this, host, controller));
    this.alertmanager = spec.alertmanager === undefined ? undefined : new SimAlertmanager(this, spec.alertmanager);
    this.onNodeDown.add((node) => this.alertmanager?.setNodeDown(node, true));
    this.onNodeUp.add((node) => this.alertmanager?.setNodeDown(node, false));
    if (this.nodes.some(({ spec: { off } }) => off === true)) this.ha.scheduleRound();
  }

  /** The log of all events so far, which also accepts listeners. */
  get facts(): WorldLog {
    return this.log;
  }

  /** Changes the `crs` option of datacenter.cfg. */
  setCrs(crs: string): void {
    if (this.crs === crs) return;
    this.crs = crs;
    this.log.record({ type: 'crs', crs });
  }

  /** Removes a dead node from the cluster as `pvecm delnode` does, or lets it join again. */
  setMembership(node: SimNode, isMember: boolean): void {
    this.nodes = [...this.#byName.values()].filter((other) => (other === node ? isMember : this.nodes.includes(other)));
    this.ha.node(node.name).known = isMember;
    this.corosync.changed();
  }

  findNode(name: string): SimNode | undefined {
    return this.#byName.get(name);
  }

  /**
   * Returns the node, guest system or standalone machine with this name.
   *
   * @throws If there is none.
   */
  node(name: string): SimNode {
    const node = this.#byName.get(name) ?? this.findMachine(name);
    if (node === undefined) throw new Error(`this world has no node ${name}; it has ${[...this.#byName.keys()].join(', ')}`);
    return node;
  }

  /** Finds a guest's operating system or a standalone machine by the name that reports use for it. */
  findMachine(name: string): SimNode | undefined {
    return this.allMachines.find((machine) => machine.name === name);
  }

  /** The operating systems of all guests, and all machines outside the cluster. */
  get allMachines(): readonly SimNode[] {
    return [...this.guests.all.flatMap(({ inside }) => inside ?? []), ...this.machines.all];
  }

  /**
   * Returns the guest with this VMID.
   *
   * @throws If there is no such guest.
   */
  guest(vmid: number): SimGuest {
    const guest = this.guests.find(vmid);
    if (guest === undefined) throw new Error(`this world has no guest ${vmid}`);
    return guest;
  }

  /**
   * Adds a guest as if somebody had just created it. It stays stopped on a node that is shutting down, because systemd then
   * refuses to start a VM's scope or a container's service.
   */
  addGuest(vmid: number, spec: GuestSpec): SimGuest {
    const { power, alive } = this.node(spec.on);
    const guest = this.#createGuest(vmid, power === 'up' && alive ? spec : { ...spec, status: 'stopped' });
    if (guest.runningMachine === undefined) setRunningMachine(this, guest);
    this.guests.add(guest);
    return guest;
  }

  /** Returns whether a program on `from` can open an SSH connection to `to`. */
  reaches(from: SimNode, to: SimNode): boolean {
    return to.alive && (from === to || (!from.cut && !to.cut));
  }

  /**
   * Runs one command on a host. The promise never settles if the host is down or goes down first.
   *
   * @param started Receives the process before it does anything.
   */
  execute(node: SimNode, argv: Argv, stdin = '', started?: (process: SimProcess) => void): Promise<SimCommandResult> {
    return Promise.resolve(this.start(node, argv, stdin, started));
  }

  /** Like `execute`, but returns the result synchronously if the program takes no time, as most read-only programs do. */
  start(node: SimNode, argv: Argv, stdin = '', started?: (process: SimProcess) => void): SimCommandResult | Promise<SimCommandResult> {
    if (!node.alive || node.spec.blockedCommands?.some((text) => argv.join(' ').includes(text)) === true) return hangForever();
    const process = new SimProcess(this, node, argv, stdin);
    started?.(process);
    const { boots } = node;
    // The process is registered before it runs, because its first action may already power off the node.
    node.processes.add(process);
    const isMissing =
      (node.isPlain && !isBackupServerTool(node, argv[0]) && proxmoxOnlyPrograms.test(argv[0])) ||
      missingPrograms[node.system].test(argv[0]) ||
      lacksProduct(node, argv[0]);
    const hasNoDocker = argv[0] === 'docker' && node.containers === undefined;
    const program = isMissing || hasNoDocker ? undefined : simulatedPrograms[argv[0]];
    const exitCode =
      program === undefined
        ? process.fail(127, `sh: 1: ${argv[0]}: not found`)
        : this.contents.change(process.isByOperator, () => program(process));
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

  /** Marks a node as down. The lab calls this when one of its real hosts goes down. */
  nodeWentDown(name: string, how: 'reboot' | 'power' = 'reboot'): void {
    this.boot.wentDown(this.node(name), how);
  }

  /** Marks a node as up again. */
  nodeCameUp(name: string, options: { readonly bootId?: string } = {}): void {
    const node = this.node(name);
    if (node.power === 'off') this.boot.cameUp(node, options.bootId);
  }

  /** Returns every file under `/etc/pve` as one node sees it, by relative path. */
  pmxcfsFiles(from: string = this.nodes[0]?.name ?? ''): Map<string, string> {
    return this.pmxcfs.files(this.node(from));
  }

  /** Disconnects or reconnects the node's network link. */
  cut(name: string, cut: boolean): void {
    const node = this.node(name);
    if (node.cut === cut) return;
    node.cut = cut;
    this.log.record({ type: 'node.cut', node: name, cut });
    for (const migration of this.migrations) migration.linkChanged(name);
    if (cut) this.corosync.leave(node, this.latencies.silentMs);
    else this.#rejoinCluster(node);
    this.corosync.changed();
  }

  /** Freezes or unfreezes the node. A frozen node accepts connections but never responds. */
  hang(name: string, hung: boolean): void {
    const node = this.node(name);
    if (node.power === 'off' || node.hung === hung) return;
    node.hung = hung;
    if (hung) this.corosync.leave(node, this.latencies.silentMs);
    else {
      this.#rejoinCluster(node);
      for (const begin of node.deferredTimers.splice(0)) begin();
    }
    this.corosync.changed();
  }

  /** Restarts corosync as its package upgrade does, so the node briefly leaves the cluster. */
  restartCorosync(node: SimNode): void {
    if (!this.clustered || !node.joined) return;
    this.corosync.leave(node, 0);
    this.corosync.join(node, 2_000);
  }

  /** Returns a random duration near `nominalMs`, drawn from the named stream. */
  around(stream: string, nominalMs: number): number {
    return this.random.stream(stream).around(nominalMs);
  }

  /** Formats a time as task logs do: `2026-11-21 09:55:05`. */
  dateTime(ms: number): string {
    return new Date(ms).toISOString().slice(0, 19).replace('T', ' ');
  }

  /** Formats a time as status commands do: `Sat Nov 21 10:06:35 2026`. */
  longTime(ms: number): string {
    const [day, date, month, year, time] = new Date(ms).toUTCString().replace(',', '').split(' ');
    return `${day ?? ''} ${month ?? ''} ${(date ?? '').replace(/^0/, ' ')} ${time ?? ''} ${year ?? ''}`;
  }

  #rejoinCluster(node: SimNode): void {
    if (this.corosync.cancelLeave(node)) node.lostAtMs = undefined;
    else this.corosync.join(node, 3_000);
  }

  #createGuest(vmid: number, spec: GuestSpec): SimGuest {
    const guest = new SimGuest(vmid, spec, this.#guestsCreated.get(vmid), this.storages.find(spec.storage ?? '')?.type);
    this.#guestsCreated.set(vmid, guest.generation + 1);
    if (spec.inside !== undefined) {
      guest.inside = createPlainHost(`${guest.title} (${guest.name})`, { address: guest.addresses[0], ...spec.inside }, this.latencies);
      guest.inside.bootId = this.random.stream('guests-inside').uuid();
      guest.inside.bootedAtMs = this.timers.now() - 86_400_000;
      markInstalledAfterBoot(guest.inside, this.timers.now());
      startClientWork(this, guest.inside, spec.inside.work ?? []);
      setUpTlsOnHost(this, guest.inside, spec.inside);
    }
    if (!this.#byName.has(spec.on)) throw new Error(`guest ${vmid} is on ${spec.on}, and this world has no such node`);
    guest.initializeTimes(this.timers.now());
    this.backups.addInitial(guest);
    guest.runningMachine = spec.runningMachine;
    if (guest.up) {
      guest.startedAtMs = this.timers.now() - (spec.upForMs ?? 86_400_000);
      guest.pid = this.node(spec.on).nextPid();
    }
    return guest;
  }

  /** Sets a node's initial state. Unless the spec says otherwise, it has been up for a month. */
  #initializeNode(node: SimNode): void {
    node.bootId = node.spec.bootId ?? this.random.stream('boot-ids').uuid();
    node.onBootStartedInBootId = node.bootId;
    for (const { kind, inside } of this.guests.on(node.name)) if (kind === 'lxc' && inside !== undefined) inside.bootId = node.bootId;
    node.bootedAtMs = this.timers.now() - (node.spec.upForMs ?? 30 * 86_400_000 + node.id * 3_600_000);
    markInstalledAfterBoot(node, this.timers.now());
    if (this.clustered && node.sickUnits.has('corosync')) {
      node.joined = false;
      node.hasReachedCorosync = false;
    }
    if (node.spec.off !== true) return;
    node.power = 'off';
    node.joined = false;
    node.lostAtMs = this.timers.now() - 3_600_000;
    for (const guest of this.guests.on(node.name)) guest.status = 'stopped';
  }
}
