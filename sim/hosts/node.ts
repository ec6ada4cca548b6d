/** One simulated host: its power, its kernels, its packages and what runs on it. The parts beside this file change it. */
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
} from '../world/spec.ts';
import type { SimTlsServer } from '../services/tls/certificates.ts';

/** `stopping`: asked to go down, still answering ssh while its guests shut down. */
export type PowerState = 'up' | 'stopping' | 'off';

/** What a host takes without guests. */
export const defaultHostMemoryBytes = 2 * GiB;

/** Of every Debian. */
export const defaultDebianServices = ['cron.service', 'dbus.service', 'ssh.service'] as const;

export class SimNode {
  /** A Debian without Proxmox VE, inside a guest. */
  isPlain = false;
  /** What runs on it, inside a guest. */
  system: OsName = 'debian';
  /** Containers of Docker that run; missing where there is no Docker. */
  containers: readonly string[] | undefined;
  /** Those that their engine does not start again. */
  startedByHand: readonly string[] = [];
  /** Long work of ours where there is no systemd, by its folder. */
  readonly serving = new SimServerState();
  /** Services that show certificates, and those that sign them. */
  tls: SimTlsServer | undefined;
  authority: CertificateAuthoritySpec | undefined;
  /** Names that its openssl puts into every request beside those that it is told. */
  requestsAlso: readonly string[] = [];
  readonly jobs = new Map<string, { log: string; exitCode?: number }>();
  /** Its services that run, by unit. */
  services: readonly string[] = defaultDebianServices;
  /** Those that are started with it, whether they run or not. */
  enabledServices: readonly string[] = defaultDebianServices;
  readonly address: string;
  readonly votes: number;
  readonly pve: PveMajor;
  readonly memoryBytes: number;
  readonly otherMemoryBytes: number;
  readonly cpus: number;
  readonly cpuModel: string;
  readonly repositories: RepositorySpec[];
  readonly fileSystems: Record<string, FileSystemSpec>;
  readonly osds: readonly number[];
  /** Interfaces and bridges that it has, and those that did not come up with this boot. */
  links: readonly string[];
  readonly downLinks = new Set<string>();
  /** How many links corosync has, and those of them that reach nobody. */
  readonly corosyncLinks: number;
  readonly deadCorosyncLinks = new Set<number>();
  readonly loader: 'systemd-boot' | 'grub';
  /** What `/boot/grub` lies on. */
  readonly grubOn: string;
  readonly apt: SimAptState;
  readonly bootMs: number;
  readonly shutdownMs: number;

  power: PowerState = 'up';
  /** Frozen: it takes connections and answers nothing. */
  hung = false;
  /** Since its last boot it has been in a cluster that was whole, or with somebody who had (`wait_for_all`). */
  metAll = true;
  /** What its own timers were to begin while it hung, and begin when it goes on. */
  readonly heldBack: (() => void)[] = [];
  /** A program has asked logind not to let it shut down. */
  rebootBlocked = false;
  /** Its link is cut: no ssh, no corosync. */
  cut = false;
  login: 'works' | 'host-key' | 'refused';
  /** With `+1` after the first soft reboot of a boot, which the kernel does not tell. */
  bootId = '';
  /** When its programs started. */
  bootedAtMs = 0;
  /** When its kernel did, if its programs were started anew since. */
  kernelAtMs: number | undefined;
  /** Loaded by `kexec --load`. */
  loadedKernel: string | undefined;
  /** Its kernel was started by another one, and not by a boot loader. */
  cameByKexec = false;
  /** Programs that its soft reboots leave running (`SurviveFinalKillSignal`). */
  readonly survivors = new Set<string>();
  /** The boot for which pve-guests has started what is marked to start. */
  onBootDoneFor = '';
  startsGuests = true;
  /** VMs that began before run an older QEMU than is installed. */
  qemuSinceMs = 0;
  /** Until then its pve-guests is starting guests. */
  guestsIssuedAtMs = 0;
  /** What its kernel complains of in this boot. */
  kernelErrors: string[];
  /** Its OSDs do not start. */
  osdsDown = false;
  /** Since when its LRM has said nothing, though its unit is active. */
  lrmSilentAtMs: number | undefined;
  /** Boots since the world began. */
  boots = 0;
  runningKernel: string;
  kernels: string[];
  /** What proxmox-boot-tool keeps as pinned, and what its loader has as the default of that; nothing for the newest. */
  pinnedKernel: string | undefined;
  defaultKernel: string | undefined;
  /** What its loader takes at the next boot, as the entry is called there. */
  onceEntry: string | undefined;
  /** Kernels that hang as they boot. */
  readonly badKernels = new Set<string>();
  /** Whether corosync runs on it and is in the cluster's partition. */
  joined = true;
  /** Whether its pmxcfs has reached corosync since it started; before that its member list is that of a node without a cluster. */
  heardOfCluster = true;
  /** Since when pvestatd has been broadcasting; before that its rows have no metrics. */
  metricsFromMs = 0;
  /** When it was last heard of; only while it is away. */
  lostAtMs: number | undefined;
  clockOffsetMs: number;
  clockSynchronised: boolean;
  subscribed: boolean;
  zfs: 'absent' | 'healthy' | 'degraded';
  proxlb: 'active' | 'inactive' | undefined;
  rebootRequired: string[];
  failedUnits: string[];
  /** Units of PVE that are not active, by name. */
  readonly sickUnits = new Map<string, string>();
  /** Storages that this node cannot reach. */
  readonly missingStorages = new Set<string>();
  /** Files outside `/etc/pve` that commands read. */
  readonly files = new Map<string, string>();
  readonly units = new Map<string, SimUnit>();
  /** What a backup server that is installed here works on. */
  backupTasks: readonly SimBackupTask[] = [];
  /** What units have written, by name: a unit that is started again writes behind what it wrote before, and a reboot takes nothing away. */
  readonly unitJournals = new Map<string, string[]>();
  readonly processes = new Set<RunningProcess>();
  /** What its next boot does differently; taken and forgotten by that boot. */
  nextBoot: NextBootFaults = {};
  pids = 1000;

  constructor(
    readonly name: string,
    /** corosync's node id, from 1. */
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

  get softReboots(): number {
    return Number(this.bootId.split('+')[1] ?? 0);
  }

  /** Runs programs: not off, not frozen. */
  get alive(): boolean {
    return this.power !== 'off' && !this.hung;
  }

  get codename(): 'bookworm' | 'trixie' {
    return this.pve === 8 ? 'bookworm' : 'trixie';
  }

  /** The kernel the next boot takes. */
  get nextKernel(): string {
    return this.defaultKernel ?? getNewestKernel(this);
  }

  nextPid(): number {
    return ++this.pids;
  }
}

/** Packages that only a node of Proxmox VE has. */
const proxmoxPackages = /^(ceph-|corosync|libpve-|lxc-pve|proxmox-|pve-|qemu-server|zfsutils)/;

/** The Debian inside a guest: it runs programs as a node does, and knows nothing of Proxmox VE. */
export function createPlainHost(
  name: string,
  {
    system = 'debian',
    containers,
    startedByHand = [],
    services = [],
    failing = [],
    hanging = [],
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
  const machine = new SimNode(name, 0, { zfs: 'absent', ...spec }, latencies);
  machine.isPlain = true;
  machine.system = system;
  machine.containers = containers;
  machine.startedByHand = startedByHand;
  const serving = { product, settings, changedByUpgrade: changesSettings, renamesLinks, alsoAt, oldSamba };
  Object.assign(machine.serving, serving);
  if (product !== undefined) machine.files.set(productMarkerFiles[product], '');
  for (const [store, mode] of Object.entries(stores)) machine.serving.stores.set(store, mode);
  for (const broken of failing) machine.apt.failing.add(broken);
  for (const name of hanging) machine.apt.hanging.add(name);
  machine.services = [...machine.services, ...services];
  machine.enabledServices = machine.services;
  for (const installed of machine.apt.installed.keys())
    if (proxmoxPackages.test(installed) && product !== 'pbs') machine.apt.installed.delete(installed);
  if (spec.kernel !== undefined) for (const kernel of machine.kernels) machine.apt.installed.set(`linux-image-${kernel}`, kernel);
  return machine;
}

/** One task of Proxmox Backup Server. `id` as it stands in its list: `tank:vm/105`. */
export interface SimBackupTask {
  readonly pid: number;
  readonly startedAtS: number;
  readonly type: string;
  readonly id: string;
}

export interface NextBootFaults {
  /** How long it stays away, instead of its usual boot time; `Infinity` for a node that never returns. */
  readonly afterMs?: number;
  /** What began as a soft reboot or a quick boot hangs, and somebody presses the button; or the quick one panics, and resets itself. */
  readonly normally?: boolean;
  /** Boots the kernel it ran before. */
  readonly oldKernel?: boolean;
  /** A person chooses this kernel from the menu. */
  readonly fromMenu?: string;
  /** Comes up with corosync dead, so it never rejoins. */
  readonly withoutCluster?: boolean;
  /** Comes up without these storages. */
  readonly withoutStorages?: readonly string[];
  /** Comes up with these PVE units failed. */
  readonly failedUnits?: readonly string[];
  /** Interfaces or bridges that do not come up. */
  readonly withoutLinks?: readonly string[];
  /** A link of corosync that reaches nobody; the others do. */
  readonly withoutCorosyncLink?: number;
  /** Its kernel complains of this. */
  readonly kernelError?: string;
  readonly withoutOsds?: boolean;
  readonly silentLrm?: boolean;
  readonly degradedPool?: boolean;
  readonly unsynchronisedClock?: boolean;
  /** pve-guests ends and has started nobody. */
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

/** What it boots where nobody has chosen anything. */
export function getNewestKernel({ kernels, runningKernel }: Pick<SimNode, 'kernels' | 'runningKernel'>): string {
  return [...kernels].sort(compareKernelsNaturally).at(-1) ?? runningKernel;
}

/** Versions in the order of `sort -V`, well enough for kernels. */
export function compareKernelsNaturally(a: string, b: string): number {
  const left = a.split(/[.-]/);
  const right = b.split(/[.-]/);
  for (let at = 0; at < Math.max(left.length, right.length); at++) {
    const one = left[at] ?? '';
    const other = right[at] ?? '';
    const difference = Number(one) - Number(other);
    if (Number.isFinite(difference) && difference !== 0) return difference;
    if (!Number.isFinite(difference) && one !== other) return one < other ? -1 : 1;
  }
  return 0;
}
