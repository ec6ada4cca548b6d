/** One simulated VM or container: where it lies, whether it runs, and the config file that says what it is. */
import type { SimNode } from '../hosts/node.ts';
import { GiB, MiB } from '../world/spec.ts';
import type { GuestSpec, HaResourceSpec } from '../world/spec.ts';

/** `io-error`: QEMU holds it at a write that failed. */
export type GuestRunState = 'running' | 'stopped' | 'paused' | 'io-error';

export interface GuestInterruption {
  readonly atMs: number;
  readonly why: string;
}

export interface SimGuestDisk {
  readonly key: string;
  readonly storage: string;
  readonly volume: string;
  readonly bytes: number;
  /** Left out by replication (`replicate=0`). */
  readonly replicated?: false;
}

export interface SimReplica {
  /** On the world's clock; missing when it never was synced. */
  readonly syncedAtMs?: number;
  readonly error?: string;
  readonly disabled?: boolean;
}

export class SimGuest {
  readonly kind: 'qemu' | 'lxc';
  readonly name: string;
  readonly memoryBytes: number;
  /** Of its node's memory while it runs. */
  readonly takesBytes: number;
  readonly cores: number;
  readonly template: boolean;
  readonly tags: readonly string[];
  readonly onBoot: boolean;
  readonly disks: readonly SimGuestDisk[];
  readonly startMs: number | undefined;
  readonly ha: HaResourceSpec | undefined;
  shutdownMs: number | 'never' | undefined;
  /** The node its config lies on. */
  node: string;
  /** Whether its config still exists. */
  exists = true;
  status: GuestRunState;
  /** What it was before its last change, which metrics still show until the next broadcast. */
  statusBefore: GuestRunState;
  changedAtMs = 0;
  startedAtMs = 0;
  pid = 0;
  /** Times it stopped running although nobody inside wanted it to. */
  readonly interruptions: GuestInterruption[] = [];
  /** Set while it is on its way: where to. */
  movingTo: string | undefined;
  /** Until when a replication of its disks runs. */
  replicatesUntilMs = 0;
  /** Until when a tool holds the lock of its config while it waits for a shutdown: nobody else begins anything with it. */
  heldUntilMs = 0;
  /** How often its system was started. */
  starts = 0;
  /** How a migration away ends at once, with this text; for guests that refuse. */
  refusal: string | undefined;
  /** Replicas of its volumes, by node; they change sides when it moves to one. */
  replicas: ReadonlyMap<string, SimReplica>;
  snapshots: readonly string[];
  /** Those of them that were cut off as they were made or removed: nobody goes back to one. */
  readonly incomplete = new Set<string>();
  /** The snapshot that it went back to last, as long as it has not run since. */
  liesAt: string | undefined;
  /** When each snapshot was taken. One that the world began with has no entry. */
  readonly snapshotTakenAtMs = new Map<string, number>();
  /** What puts the system inside back to each of them. */
  readonly saved = new Map<string, () => void>();
  /** Where the system in it is a real one: keeps it as it is. @returns what puts it back */
  keepSystem: (() => () => void) | undefined;
  /** Its disks lie where none can be made. */
  readonly withoutSnapshots: boolean;
  /** Storages that Proxmox VE itself finds unavailable for it, by node, although they are broadcast as available. */
  readonly unavailable: Readonly<Record<string, readonly string[]>>;
  /** The system inside it, for whoever gets in. */
  inside: SimNode | undefined;
  /** Services in it that do not come up with a start once something was installed. */
  readonly losesServices: readonly string[];
  readonly hangsOnceUpgraded: boolean;
  /** Its kernel hangs: nobody gets in, and it hears no shutdown. */
  hangs = false;
  /** Where it was when the world began. */
  readonly home: string;
  /** Whether it should run, for the end of a run to be judged: it did when the world began, or a person has started it since. */
  meantToRun: boolean;
  /** A VM is not told to go on on the target, a container is not started there, and the migration ends with problems. */
  standsStill = false;
  /** It has what it needs on no node, and every attempt to start it ends with an error. */
  failsToStart = false;
  /** A node that lacks something it needs, such as a bridge or a device. */
  failsToStartOn: string | undefined;
  #extra: Readonly<Record<string, string>>;
  /** Settings that its next start uses. */
  #next: Readonly<Record<string, string>> = {};
  readonly #damaged: boolean;
  #lock: string | undefined;
  #text: string | undefined;
  #path: { readonly node: string; readonly path: string } | undefined;

  constructor(
    readonly vmid: number,
    readonly spec: GuestSpec,
  ) {
    this.kind = spec.kind ?? 'qemu';
    this.losesServices = spec.inside?.losesServices ?? [];
    this.hangsOnceUpgraded = spec.inside?.hangsOnceUpgraded === true;
    this.name = spec.name ?? `${this.kind === 'qemu' ? 'vm' : 'ct'}${vmid}`;
    this.memoryBytes = spec.memoryBytes ?? 2 * GiB;
    this.takesBytes = spec.takesBytes ?? this.memoryBytes;
    this.cores = spec.cores ?? 2;
    this.template = spec.template ?? false;
    this.tags = [...(spec.tags ?? [])].sort();
    this.onBoot = spec.onBoot ?? true;
    this.status = spec.status ?? (this.template ? 'stopped' : 'running');
    this.statusBefore = this.status;
    this.meantToRun = this.status !== 'stopped';
    this.node = spec.on;
    this.home = spec.on;
    this.ha = spec.ha;
    this.shutdownMs = spec.shutdownMs;
    this.startMs = spec.startMs;
    this.replicas = new Map(
      Object.entries(spec.replicas ?? {}).map(([target, { ageMs, ...rest }]) => [
        target,
        // On the world's clock once it begins.
        { ...rest, ...(ageMs === undefined ? {} : { syncedAtMs: -ageMs }) },
      ]),
    );
    this.snapshots = spec.snapshots ?? [];
    this.withoutSnapshots = spec.withoutSnapshots === true;
    this.unavailable = spec.unavailable ?? {};
    this.#damaged = spec.damaged === true;
    this.#lock = spec.lock;
    this.#extra = spec.config ?? {};
    this.disks = [...buildMainDisks(this.kind, vmid, spec), ...parseExtraDisks(this.#extra)];
  }

  /** Ages become times. */
  worldBegins(nowMs: number): void {
    this.replicas = new Map(
      [...this.replicas].map(([node, { syncedAtMs, ...rest }]) => [
        node,
        { ...rest, ...(syncedAtMs === undefined ? {} : { syncedAtMs: nowMs + syncedAtMs }) },
      ]),
    );
  }

  get title(): string {
    return `${this.kind === 'qemu' ? 'vm' : 'ct'} ${this.vmid}`;
  }

  get sid(): string {
    return `${this.kind === 'qemu' ? 'vm' : 'ct'}:${this.vmid}`;
  }

  get lock(): string | undefined {
    return this.#lock;
  }

  set lock(lock: string | undefined) {
    this.#lock = lock;
    this.#text = undefined;
  }

  /** Has a process, running or paused. */
  get up(): boolean {
    return this.status !== 'stopped';
  }

  /** Keys of raw host devices, which pin a VM to its node. */
  get localDevices(): readonly string[] {
    return Object.entries(this.#extra)
      .filter(
        ([key, value]) =>
          (/^(hostpci|usb|parallel)\d+$/.test(key) && !/mapping=|spice/.test(value)) ||
          (/^serial\d+$/.test(key) && value !== 'socket') ||
          (key === 'ivshmem' && this.kind === 'qemu'),
      )
      .map(([key]) => key);
  }

  /** Resource mappings that it uses, by key. */
  get mapped(): ReadonlyMap<string, string> {
    return new Map(
      Object.entries(this.#extra).flatMap(([key, value]) => {
        const name =
          /(?:^|,)mapping=([^,]+)/.exec(value)?.[1] ?? (/^virtiofs\d+$/.test(key) ? /^(?:dirid=)?([^,]+)/.exec(value)?.[1] : undefined);
        return name !== undefined && /^(hostpci|usb|virtiofs)\d+$/.test(key) ? [[key, name] as const] : [];
      }),
    );
  }

  /** What a running VM cannot take along. */
  get heldWhileRunning(): readonly string[] {
    return Object.keys(this.#extra).filter((key) => key === 'amd-sev' || key === 'intel-tdx');
  }

  /** Paths of the host that a container mounts and that nobody calls shared. */
  get bindMounts(): readonly string[] {
    if (this.kind !== 'lxc') return [];
    return Object.entries(this.#extra).flatMap(([key, value]) =>
      /^mp\d+$/.test(key) && value.startsWith('/') && !/shared=1/.test(value) ? [key] : [],
    );
  }

  /** Path of its config below `/etc/pve`. */
  get configPath(): string {
    if (this.#path?.node !== this.node)
      this.#path = { node: this.node, path: `nodes/${this.node}/${this.kind === 'qemu' ? 'qemu-server' : 'lxc'}/${this.vmid}.conf` };
    return this.#path.path;
  }

  /** `qm set`: a running VM has to be shut down and started for it. */
  set(key: string, value: string): void {
    this.#next = { ...this.#next, [key]: value };
    if (!this.up) this.applyNext();
  }

  applyNext(): void {
    this.#extra = { ...this.#extra, ...this.#next };
    this.#next = {};
    this.#text = undefined;
  }

  /** As `qm config` prints it, with what is still to come. */
  get configToCome(): string {
    const changed = Object.entries(this.#next);
    const kept = this.config.split('\n').filter((line) => !changed.some(([key]) => line.startsWith(`${key}: `)));
    return [...changed.map(([key, value]) => `${key}: ${value}`), ...kept].join('\n');
  }

  /** The config file. */
  get config(): string {
    this.#text ??= (this.kind === 'qemu' ? secretLines : '').concat(
      ...Object.entries(this.configLines).map(([key, value]) => `${key}: ${value}\n`),
      this.#damaged ? 'cores\u0000 2\n' : '',
      ...this.snapshots.map((name) => `\n[${name}]\ncores: ${this.cores}\nsnaptime: 1767225600\n`),
    );
    return this.#text;
  }

  /** A line of the config that is there only where the world's description has it; `buildConfigLines` makes all of them. */
  given(key: string): string | undefined {
    return this.#extra[key];
  }

  /** The config by key, in the order in which `qm config` prints it. */
  get configLines(): Readonly<Record<string, string>> {
    const lines: Record<string, string> = { ...(this.kind === 'qemu' ? this.#qemuLines() : this.#lxcLines()) };
    if (this.onBoot) lines['onboot'] = '1';
    if (this.tags.length > 0) lines['tags'] = this.tags.join(';');
    if (this.template) lines['template'] = '1';
    if (this.#lock !== undefined) lines['lock'] = this.#lock;
    for (const { key, storage, volume, bytes } of this.disks) lines[key] ??= `${storage}:${volume},size=${Math.ceil(bytes / GiB)}G`;
    Object.assign(lines, this.#extra);
    return Object.fromEntries(Object.entries(lines).sort(([a], [b]) => (a < b ? -1 : 1)));
  }

  #qemuLines(): Record<string, string> {
    return {
      boot: 'order=scsi0',
      cores: `${this.cores}`,
      cpu: 'x86-64-v2-AES',
      memory: `${Math.round(this.memoryBytes / MiB)}`,
      name: this.name,
      net0: `virtio=${getGuestMacAddress(this.vmid)},bridge=vmbr0`,
      scsihw: 'virtio-scsi-pci',
    };
  }

  #lxcLines(): Record<string, string> {
    return {
      arch: 'amd64',
      cores: `${this.cores}`,
      hostname: this.name,
      memory: `${Math.round(this.memoryBytes / MiB)}`,
      net0: `name=eth0,bridge=vmbr0,hwaddr=${getGuestMacAddress(this.vmid)},ip=dhcp,type=veth`,
      ostype: 'debian',
      swap: '0',
      unprivileged: '1',
    };
  }
}

/** What people keep in configs, where it must not leave them: the invariants look for these. */
const secretLines = '#root password%3A planted-note-7f3a\ncipassword: planted-cipassword-5e1d\n';

function buildMainDisks(kind: 'qemu' | 'lxc', vmid: number, spec: GuestSpec): SimGuestDisk[] {
  const bytes = spec.diskBytes ?? 8 * GiB;
  if (bytes === 0) return [];
  const storage = spec.storage ?? 'shared';
  const key = kind === 'qemu' ? 'scsi0' : 'rootfs';
  if (spec.config?.[key] !== undefined) return [];
  return [{ key, storage, volume: `${vmid}/vm-${vmid}-disk-0.raw`, bytes }];
}

/** Disks that the further config lines name. */
function parseExtraDisks(extra: Readonly<Record<string, string>>): SimGuestDisk[] {
  return Object.entries(extra).flatMap(([key, value]) => {
    if (!/^((scsi|sata|ide|virtio|efidisk|tpmstate|unused|mp)\d+|rootfs)$/.test(key)) return [];
    const named = /^([a-zA-Z][\w.-]*):([^,]+)/.exec(value);
    if (named === null) return [];
    const gib = Number(/size=(\d+)G/.exec(value)?.[1] ?? '0');
    const left = /(?:^|,)replicate=0(?:,|$)/.test(value) ? { replicated: false as const } : {};
    return [{ key, storage: named[1] ?? '', volume: named[2] ?? '', bytes: gib * GiB, ...left }];
  });
}

export function getGuestMacAddress(vmid: number): string {
  const hex = vmid.toString(16).toUpperCase().padStart(6, '0');
  return `BC:24:11:${hex.slice(0, 2)}:${hex.slice(2, 4)}:${hex.slice(4, 6)}`;
}

/** Guests have a network of their own. */
export function getGuestIpAddress(vmid: number): string {
  return `10.98.${(vmid >> 8) & 255}.${vmid & 255}`;
}
