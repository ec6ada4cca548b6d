/** The state of one simulated host: power, kernels, packages and processes. Other modules change this state. */
import { SimAptState } from '../packages/apt-state.ts';
import { setUpExporterPackage } from '../services/exporters.ts';
import { exporterNames, getExporterPackageName } from '../../src/model/packages/exporter.ts';
import type { RunningProcess, SimUnit } from './process-types.ts';
import { productMarkerFiles, SimServerState } from '../services/server-state.ts';
import { GiB, defaultLatencies } from '../world/spec.ts';
import type {
  CertificateAuthoritySpec,
  FileSystemSpec,
  OsSpec,
  SimLatencies,
  NodeSpec,
  PveMajor,
  RepositorySpec,
  OsName,
  UpdateCommandSpec,
} from '../world/spec.ts';
import type { SimTlsServer } from '../services/tls/certificates.ts';
import { SimStartHistory } from './start-history.ts';

/** A host that is `stopping` has been told to shut down, but still accepts SSH while its guests stop. */
export type PowerState = 'up' | 'stopping' | 'off';

/** The memory that a host uses without any guests. */
export const defaultHostMemoryBytes = 2 * GiB;

/** These services run on every Debian system. */
export const defaultDebianServices = ['cron.service', 'dbus.service', 'ssh.service'] as const;

export class SimNode {
  /** True for a guest or standalone machine that does not run Proxmox VE. */
  isPlain = false;
  /** The operating system. Nodes always run Debian. */
  system: OsName = 'debian';
  /** The running Docker containers, or `undefined` if Docker is not installed. */
  containers: readonly string[] | undefined;
  /** The containers that crash at once, so that Docker keeps restarting them. */
  crashingContainers: readonly string[] = [];
  /** The containers and services that do not start at boot. */
  startedByHand: readonly string[] = [];
  ephemeral: readonly string[] = [];
  /** False while its network card has no address, although the machine runs. */
  hasAddress = true;
  /** The containers that exist, whether or not they run. */
  createdContainers: readonly string[] = [];
  readonly starts = new SimStartHistory();
  /** The timer or socket unit that starts a service, by the name of that service. */
  readonly serviceTriggers = new Map<string, string>();
  /** The state of the backup server or file server on this host. */
  readonly serving = new SimServerState();
  /** The TLS server on this host. `authority` is its certificate authority. */
  tls: SimTlsServer | undefined;
  authority: CertificateAuthoritySpec | undefined;
  /** Names that the host's openssl adds to every signing request. */
  extraCsrNames: readonly string[] = [];
  readonly jobs = new Map<string, { log: string; exitCode?: number }>();
  updateCommand: UpdateCommandSpec = {};
  applications: NonNullable<OsSpec['applications']> = {};
  /** The unit names of the running services. */
  services: readonly string[] = defaultDebianServices;
  /** The services that start at boot, whether or not they are running now. */
  enabledServices: readonly string[] = defaultDebianServices;
  readonly address: string;
  readonly votes: number;
  /** The release of the installed packages. It changes if the administrator upgrades the node. */
  pve: PveMajor;
  readonly memoryBytes: number;
  readonly otherMemoryBytes: number;
  readonly cpus: number;
  readonly cpuModel: string;
  readonly repositories: RepositorySpec[];
  readonly fileSystems: Record<string, FileSystemSpec>;
  readonly osds: readonly number[];
  /** The network interfaces and bridges. `downLinks` has those that did not come up in this boot. */
  links: readonly string[];
  readonly downLinks = new Set<string>();
  /** The number of corosync links. `deadCorosyncLinks` has those that reach no peer. */
  readonly corosyncLinks: number;
  readonly deadCorosyncLinks = new Set<number>();
  readonly loader: 'systemd-boot' | 'grub';
  /** The device that holds `/boot/grub`. */
  readonly grubOn: string;
  readonly apt: SimAptState;
  readonly bootMs: number;
  readonly shutdownMs: number;

  power: PowerState = 'up';
  /** True if the host is frozen: it accepts connections but never responds. */
  hung = false;
  /** True if, since its last boot, the node has seen all members or has met a node that had (corosync's `wait_for_all`). */
  hasSeenAllNodes = true;
  /** Timers that fell due while the host was frozen. They run when it continues. */
  readonly deferredTimers: (() => void)[] = [];
  /** True if a program holds a logind shutdown inhibitor. */
  rebootBlocked = false;
  /** True if the network link is down, which breaks both SSH and corosync. */
  cut = false;
  login: 'works' | 'host-key' | 'refused' | 'no-sudo';
  /** The boot ID. The simulator appends `+N` after the Nth soft reboot, but the simulated kernel does not show that suffix. */
  bootId = '';
  /** The time at which user space started. */
  bootedAtMs = 0;
  /** The time from the last reset to the kernel's start, as UEFI reports it. */
  firmwareMs = 0;
  /** The time at which the kernel started, if there has been a soft reboot since. */
  kernelAtMs: number | undefined;
  /** The kernel that `kexec --load` has loaded. */
  loadedKernel: string | undefined;
  /** True if the running kernel was started with kexec rather than by the boot loader. */
  cameByKexec = false;
  /** Programs that survive a soft reboot (`SurviveFinalKillSignal`). */
  readonly survivors = new Set<string>();
  /** When `mount` last mounted each share, by its mount point. */
  readonly mountedAtMs = new Map<string, number>();
  /** The ID of the boot in which pve-guests has already started the `onboot` guests. */
  onBootStartedInBootId = '';
  startsGuests = true;
  /** VMs that started before this time run an older QEMU than the installed one. */
  qemuSinceMs = 0;
  /** pve-guests is still starting guests until this time. */
  guestsIssuedAtMs = 0;
  /** The errors that the kernel has logged in this boot. */
  kernelErrors: string[];
  /** True if the node's OSDs fail to start. */
  osdsDown = false;
  /** The time at which the LRM stopped reporting, although its unit is still active. */
  lrmSilentAtMs: number | undefined;
  /** The number of boots during the simulation. */
  boots = 0;
  runningKernel: string;
  kernels: string[];
  /** The kernel pinned with proxmox-boot-tool. `defaultKernel` is the boot loader's default. `undefined` means the newest kernel. */
  pinnedKernel: string | undefined;
  /** When the pin was set. It is undefined for a pin that is older than the simulation. */
  pinnedAtMs: number | undefined;
  defaultKernel: string | undefined;
  /** The boot loader entry that is selected for the next boot only. */
  onceEntry: string | undefined;
  /** Kernels that hang during boot. */
  readonly badKernels = new Set<string>();
  /** What the running kernel has broken. Each function breaks it again, because no repair lasts before the next boot. */
  kernelDamage: readonly (() => void)[] = [];
  /** By port, the HTTP status or DNS response code that a server gives now, if that is not its usual one. */
  readonly wrongReplies = new Map<number, () => number | 'nothing' | undefined>();
  /** True if corosync is running and the node is in the cluster's main partition. */
  joined = true;
  /** True once pmxcfs has connected to corosync. Until then, its member list looks like that of a standalone node. */
  hasReachedCorosync = true;
  /** The time of pvestatd's first broadcast. Until then, the node's rows have no metrics. */
  metricsFromMs = 0;
  /** The time at which the cluster last heard from the node. It is set only while the node is offline. */
  lostAtMs: number | undefined;
  clockOffsetMs: number;
  /** The earlier values of `clockOffsetMs`, oldest first. */
  readonly #pastClockOffsets: { readonly untilMs: number; readonly offsetMs: number }[] = [];
  clockSynchronised: boolean;
  subscribed: boolean;
  zfs: 'absent' | 'healthy' | 'degraded';
  proxlb: 'active' | 'inactive' | undefined;
  rebootRequired: string[];
  failedUnits: string[];
  /** How long each slow service needs after a boot. The others run as soon as the machine answers. */
  readonly serviceStartMs = new Map<string, number>();
  /** The services that have a start job. The boot is complete once there are none. */
  startingServices: readonly string[] = [];
  /** The state of each Proxmox VE unit that is not active. */
  readonly sickUnits = new Map<string, string>();
  /** Storages that this node cannot reach. */
  readonly missingStorages = new Set<string>();
  /** Files outside `/etc/pve` that commands read. */
  readonly files = new Map<string, string>();
  readonly units = new Map<string, SimUnit>();
  /** The running tasks of a backup server that is installed on this host. */
  backupTasks: readonly SimBackupTask[] = [];
  /** The journal lines of each unit. They survive restarts of the unit and reboots of the host. */
  readonly unitJournals = new Map<string, string[]>();
  /** The journal of pve-ha-lrm, which proxroll reads by time. The times are those of the node's own clock. */
  readonly lrmJournal: { readonly wallMs: number; readonly text: string }[] = [];
  readonly processes = new Set<RunningProcess>();
  /** The faults that affect the next boot. That boot clears them. */
  nextBoot: NextBootFaults = {};
  pids = 1000;

  constructor(
    readonly name: string,
    /** The corosync node ID, counted from 1. */
    readonly id: number,
    readonly spec: NodeSpec,
    latencies: SimLatencies,
  ) {
    this.address = spec.address ?? `10.99.0.${10 + id}`;
    this.votes = spec.votes ?? 1;
    this.pve = spec.pve ?? 9;
    this.memoryBytes = spec.memoryBytes ?? 64 * GiB;
    this.otherMemoryBytes = spec.otherMemoryBytes ?? defaultHostMemoryBytes;
    this.cpus = spec.cpus ?? 16;
    this.cpuModel = spec.cpuModel ?? 'Intel(R) Xeon(R) Silver 4314 CPU @ 2.40GHz';
    this.runningKernel = spec.kernel ?? defaultKernelByPveMajor[this.pve];
    this.kernels = [this.runningKernel, ...(spec.kernels ?? [])];
    this.pinnedKernel = spec.pinnedKernel;
    this.defaultKernel = spec.pinnedKernel ?? spec.grubDefault;
    this.repositories = [...(spec.repositories ?? buildDefaultRepositories(this.pve))];
    this.fileSystems = { '/': { totalBytes: 100 * GiB, freeBytes: 70 * GiB }, ...spec.fileSystems };
    this.loader = spec.loader ?? (spec.esps === undefined ? 'grub' : 'systemd-boot');
    this.grubOn = spec.grubOn ?? '/dev/mapper/pve-root';
    this.osds = spec.osds ?? [];
    this.links = spec.links ?? ['eno1', 'vmbr0'];
    this.corosyncLinks = spec.corosyncLinks ?? (spec.secondAddress === undefined ? 1 : 2);
    this.kernelErrors = [...(spec.kernelErrors ?? [])];
    this.login = spec.login ?? 'works';
    this.clockOffsetMs = spec.clock?.offsetMs ?? 0;
    this.clockSynchronised = spec.clock?.synchronised ?? true;
    this.subscribed = spec.subscribed ?? false;
    this.zfs = spec.zfs ?? 'healthy';
    this.proxlb = spec.proxlb === true ? 'active' : undefined;
    this.rebootRequired = [...(spec.rebootRequired ?? [])];
    this.failedUnits = [...(spec.failedUnits ?? [])];
    for (const [unit, state] of Object.entries(spec.sickUnits ?? {})) this.sickUnits.set(unit, state);
    for (const storage of spec.missingStorages ?? []) this.missingStorages.add(storage);
    for (const [path, text] of Object.entries(spec.files ?? {})) this.files.set(path, text);
    if (spec.hold !== undefined) this.files.set('/etc/proxroll/hold', spec.hold);
    this.apt = new SimAptState(this.pve, spec, this.runningKernel);
    this.bootMs = spec.bootMs ?? latencies.bootMs ?? defaultLatencies.bootMs;
    this.shutdownMs = spec.shutdownMs ?? latencies.shutdownMs;
    for (const kind of exporterNames) if (this.apt.installed.has(getExporterPackageName(kind))) setUpExporterPackage(this, kind);
  }

  setClockOffset(offsetMs: number, nowMs: number): void {
    this.#pastClockOffsets.push({ untilMs: nowMs, offsetMs: this.clockOffsetMs });
    this.clockOffsetMs = offsetMs;
  }

  /** Returns what the node's clock showed at a simulated time. */
  getWallTimeMs(atMs: number): number {
    return atMs + (this.#pastClockOffsets.find(({ untilMs }) => atMs < untilMs)?.offsetMs ?? this.clockOffsetMs);
  }

  get softReboots(): number {
    return Number(this.bootId.split('+')[1] ?? 0);
  }

  /** True if the host can run programs, which means that it is neither off nor frozen. */
  get alive(): boolean {
    return this.power !== 'off' && !this.hung;
  }

  get codename(): 'bookworm' | 'trixie' {
    return this.pve === 8 ? 'bookworm' : 'trixie';
  }

  /** The default kernel for the next boot. */
  get nextKernel(): string {
    return this.defaultKernel ?? getNewestKernel(this);
  }

  nextPid(): number {
    return ++this.pids;
  }
}

export function markInstalledAfterBoot({ spec, apt }: SimNode, nowMs: number): void {
  for (const name of spec.installedAfterBoot ?? []) apt.installedAtMs.set(name, nowMs);
}

/** These packages exist only on Proxmox VE nodes. */
const proxmoxPackages = /^(ceph-|corosync|libpve-|lxc-pve|proxmox-|pve-|qemu-server|zfsutils)/;

/** Creates a host without Proxmox VE, for a guest or a standalone machine. It runs commands in the same way as a node. */
export function createPlainHost(
  name: string,
  {
    system = 'debian',
    containers,
    startedByHand = [],
    ephemeral = [],
    services = [],
    failing = [],
    hanging = [],
    updateCommand = {},
    applications = {},
    losesServices: _,
    hangsOnceUpgraded: __,
    answersAfterMs: ___,
    product,
    stores = {},
    work: ____,
    settings = [],
    changesSettings = [],
    renamesLinks = false,
    alsoAt = [],
    oldSamba = false,
    authority: _____,
    tls: ______,
    manager: _______,
    ...spec
  }: OsSpec,
  latencies: SimLatencies,
): SimNode {
  // A package without an origin would come from Proxmox, as on a node.
  const pending = (spec.pending ?? []).map((item) => (item.name.startsWith('proxmox-') ? item : { origin: 'Debian:stable', ...item }));
  const repositories = adaptRepositories(buildDefaultRepositories(9), spec.files?.['/etc/os-release'], product);
  const machine = new SimNode(name, 0, { zfs: 'absent', ...spec, pending, repositories }, latencies);
  machine.isPlain = true;
  machine.system = system;
  machine.containers = containers;
  machine.createdContainers = containers ?? [];
  machine.startedByHand = startedByHand;
  machine.ephemeral = ephemeral;
  machine.updateCommand = updateCommand;
  machine.applications = applications;
  const serving = { product, settings, changedByUpgrade: changesSettings, renamesLinks, alsoAt, oldSamba };
  Object.assign(machine.serving, serving);
  if (product !== undefined) machine.files.set(productMarkerFiles[product], '');
  for (const [store, mode] of Object.entries(stores)) machine.serving.stores.set(store, mode);
  for (const broken of failing) machine.apt.failing.add(broken);
  for (const name of hanging) machine.apt.hanging.add(name);
  machine.services = [...machine.services, ...services];
  machine.enabledServices = machine.services.filter((service) => !startedByHand.includes(service));
  for (const installed of machine.apt.installed.keys())
    if (proxmoxPackages.test(installed) && product !== 'pbs') machine.apt.installed.delete(installed);
  if (spec.kernel !== undefined) for (const kernel of machine.kernels) machine.apt.installed.set(`linux-image-${kernel}`, kernel);
  return machine;
}

/** A task of Proxmox Backup Server. `id` has the format of the task list: `tank:vm/105`. */
export interface SimBackupTask {
  readonly pid: number;
  readonly startedAtS: number;
  readonly type: string;
  readonly id: string;
}

export interface NextBootFaults {
  /** Overrides the normal boot time. `Infinity` means that the node never returns. */
  readonly afterMs?: number;
  /** A soft reboot or kexec turns into a normal reboot, because it hangs and somebody resets the node, or because the kernel panics. */
  readonly normally?: boolean;
  /** The node boots the kernel that it ran before. */
  readonly oldKernel?: boolean;
  /** An operator selects this kernel in the boot menu. */
  readonly fromMenu?: string;
  /** corosync fails to start, so the node never rejoins the cluster. */
  readonly withoutCluster?: boolean;
  /** These storages are unavailable after the boot. */
  readonly withoutStorages?: readonly string[];
  /** These Proxmox VE units fail to start. */
  readonly failedUnits?: readonly string[];
  /** These interfaces or bridges do not come up. */
  readonly withoutLinks?: readonly string[];
  /** This corosync link reaches no peer, while the other links work. */
  readonly withoutCorosyncLink?: number;
  /** The kernel logs this error. */
  readonly kernelError?: string;
  readonly withoutOsds?: boolean;
  readonly silentLrm?: boolean;
  readonly degradedPool?: boolean;
  readonly unsynchronisedClock?: boolean;
  /** pve-guests finishes without starting any guest. */
  readonly withoutGuests?: boolean;
}

export const defaultKernelByPveMajor: Readonly<Record<PveMajor, string>> = { 8: '6.8.12-13-pve', 9: '6.14.11-4-pve' };

function buildDefaultRepositories(pve: PveMajor): RepositorySpec[] {
  const release = pve === 8 ? 'bookworm' : 'trixie';
  return [
    { uri: 'http://deb.debian.org/debian/', suite: release, component: 'main' },
    { uri: 'http://deb.debian.org/debian/', suite: `${release}-updates`, component: 'main' },
    { uri: 'http://security.debian.org/debian-security/', suite: `${release}-security`, component: 'main' },
    { uri: 'http://download.proxmox.com/debian/pve/', suite: release, component: 'pve-no-subscription' },
  ];
}

/** Gives a machine the repositories of the release that its own os-release file names, and those of its product. */
function adaptRepositories(defaults: readonly RepositorySpec[], osRelease = '', product?: string): readonly RepositorySpec[] {
  const [, codename] = /^VERSION_CODENAME=(\w+)$/m.exec(osRelease) ?? [];
  if (codename !== undefined && /^ID=ubuntu$/m.test(osRelease))
    return ['', '-updates', '-security'].map((pocket) => ({
      uri: 'http://archive.ubuntu.com/ubuntu/',
      suite: `${codename}${pocket}`,
      component: 'main',
      origin: 'Ubuntu',
    }));
  const adapt = (text: string): string => (product === 'pbs' ? text.replace('pve', 'pbs') : text);
  return defaults.map(({ uri, suite, component }) => ({
    uri: adapt(uri),
    suite: codename === undefined ? suite : suite.replace(/^\w+/, codename),
    component: adapt(component),
  }));
}

/** Returns the newest installed kernel, which boots unless another one is selected. */
export function getNewestKernel({ kernels, runningKernel }: Pick<SimNode, 'kernels' | 'runningKernel'>): string {
  return [...kernels].sort(compareKernelsNaturally).at(-1) ?? runningKernel;
}

/** Compares versions roughly as `sort -V` does, which is enough for kernel releases. */
export function compareKernelsNaturally(a: string, b: string): number {
  const left = a.split(/[.-]/);
  const right = b.split(/[.-]/);
  for (let index = 0; index < Math.max(left.length, right.length); index++) {
    const part = left[index] ?? '';
    const other = right[index] ?? '';
    const difference = Number(part) - Number(other);
    if (Number.isFinite(difference) && difference !== 0) return difference;
    if (!Number.isFinite(difference) && part !== other) return part < other ? -1 : 1;
  }
  return 0;
}
