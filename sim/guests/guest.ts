/** One simulated VM or container: its location, its run state and its configuration file. */
import type { BackupOwner, GuestCommand } from '../world/events.ts';
import type { SimNode } from '../hosts/node.ts';
import { GiB, MiB } from '../world/spec.ts';
import type { GuestSpec, HaResourceSpec } from '../world/spec.ts';
import type { GuestStopCause } from './stop-causes.ts';
import { SimSnapshotTree } from './snapshot-tree.ts';
import type { SimVolume } from './volume.ts';

/** `io-error` means that QEMU has paused the VM because a write failed. */
export type GuestRunState = 'running' | 'stopped' | 'paused' | 'io-error';

export interface GuestInterruption {
  readonly cause: GuestStopCause;
  readonly atMs: number;
  readonly why: string;
}

export interface SimGuestDisk {
  readonly key: string;
  readonly storage: string;
  readonly volume: string;
  readonly bytes: number;
  /** Set if the disk is excluded from replication (`replicate=0`). */
  readonly replicated?: false;
}

export interface SimReplica {
  /** The simulated time of the last sync, or `undefined` if there was none. */
  readonly syncedAtMs?: number;
  readonly error?: string;
  readonly disabled?: boolean;
  /** The number of requested syncs that have failed since the last one that succeeded. */
  readonly failedAttempts?: number;
  /** When the scheduler retries a job that has failed because its target was down. */
  readonly retryAtMs?: number;
}

export const snapshotLocks = ['snapshot', 'snapshot-delete', 'rollback'] as const;
export type SnapshotLock = (typeof snapshotLocks)[number];

export const backupFaultKinds = ['fails', 'hangs', 'is-killed', 'vanishes'] as const;
export type BackupFaultKind = (typeof backupFaultKinds)[number];

export const restoreFaultKinds = ['is-truncated', 'hangs', 'is-killed', 'refuses-owners'] as const;
export type RestoreFaultKind = (typeof restoreFaultKinds)[number];

/** A volume that a restore has made. */
export interface RestoredVolume {
  writtenBytes: number;
  isComplete: boolean;
  /** True once an unlocked configuration has named it. */
  isInUse: boolean;
  onAttached: (() => void) | undefined;
}

export const restartDamageKinds = ['resolver', 'service', 'storages'] as const;
export type RestartDamageKind = (typeof restartDamageKinds)[number];

export class SimGuest {
  readonly kind: 'qemu' | 'lxc';
  readonly name: string;
  /** The entries for these names still apply. The latest comes first. */
  readonly formerNames: string[] = [];
  readonly shutdownRequests: { readonly atMs: number; readonly timesOut: boolean }[] = [];
  readonly memoryBytes: number;
  /** The node memory that the guest uses while it runs. */
  readonly usedMemoryBytes: number;
  readonly cores: number;
  readonly template: boolean;
  readonly tags: readonly string[];
  readonly pool: string | undefined;
  onBoot: boolean;
  readonly startMs: number | undefined;
  readonly ha: HaResourceSpec | undefined;
  disks: readonly SimGuestDisk[];
  /** What the storages know about its disks, by volume ID. `listGuestVolumes` fills this. */
  readonly volumes = new Map<string, SimVolume>();
  /** The volumes of this VMID that its configuration does not name. */
  detachedDisks: readonly SimGuestDisk[] = [];
  readonly deletedVolumes = new Set<string>();
  readonly restoredVolumes = new Map<string, RestoredVolume>();
  /** The owner, mode and ACL of each volume's root folder, by volume ID. Without an entry, they are those of a new volume. */
  readonly volumeRoots = new Map<string, string>();
  /** How the next restores go wrong, in order. */
  readonly restoreFaults: RestoreFaultKind[] = [];
  /** The node's boot during which a restore has mounted its new volumes, until they are unmounted. */
  mountedInBoot: string | undefined;
  shutdownMs: number | 'never' | undefined;
  /** Called whenever the configuration file is written or moved. */
  onConfigWrite: (() => void) | undefined;
  /** False once the guest has been deleted. */
  exists = true;
  status: GuestRunState;
  /** The previous status, which the cluster keeps showing until the next broadcast. */
  statusBefore: GuestRunState;
  changedAtMs = 0;
  startedAtMs = 0;
  /** The machine type with which a VM was last started, such as `pc-i440fx-10.1+pve0`. */
  runningMachine: string | undefined;
  /** True once the agent has probed one of its ports, which puts it into the neighbour table. */
  wasQueried = false;
  pid = 0;
  /** Every occasion on which the guest was stopped from outside. */
  readonly interruptions: GuestInterruption[] = [];
  /** The target node while a migration is in progress. */
  movingTo: string | undefined;
  /** The time at which the current replication job ends. */
  replicatesUntilMs = 0;
  /** A shutdown command holds the configuration lock until this time, which blocks other operations. */
  heldUntilMs = 0;
  /** The number of times the guest has been started. */
  starts = 0;
  /** If set, every migration of this guest fails immediately with this message. */
  refusal: string | undefined;
  /** The replicas of the guest's volumes, by node. Replication reverses direction when the guest moves to one of these nodes. */
  replicas: ReadonlyMap<string, SimReplica>;
  #snapshots: readonly string[];
  readonly #snapshotTree = new SimSnapshotTree();
  /** The snapshots that only ZFS knows, each with those of Proxmox VE that are older. */
  externalSnapshots: readonly { readonly name: string; readonly newerThan: readonly string[] }[];
  /** When a rollback last removed the snapshots of replication. No snapshot can be deleted until each job has run again. */
  replicationBaseLostAtMs: number | undefined;
  /** The snapshots whose last deletion was refused because of a lock or of replication. */
  readonly refusedDeletions = new Set<string>();
  /** Snapshots whose creation or deletion was interrupted. They cannot be rolled back to. */
  readonly incomplete = new Map<string, 'prepare' | 'delete'>();
  /** How many of the next snapshot operations fail halfway, by the lock that they take and then leave. */
  readonly failingSnapshotOperations = new Map<SnapshotLock, number>();
  /** The snapshot whose operation has set the current lock. */
  lockedForSnapshot: string | undefined;
  /** Who has started the vzdump that has set the current lock. */
  lockedForBackupOf: BackupOwner | undefined;
  /** Called once when the guest no longer has any lock of a backup. */
  onBackupUnlock: (() => void) | undefined;
  /** True while vzdump has frozen the container. */
  isFrozen = false;
  /** How the next backups go wrong, in order. */
  readonly backupFaults: BackupFaultKind[] = [];
  /** The snapshot of the guest's last rollback. */
  rolledBackTo: string | undefined;
  /** True from a rollback until the guest's next start. */
  isFreshlyRolledBack = false;
  /** The creation time of each snapshot. Snapshots from before the simulation have no entry. */
  readonly snapshotTakenAtMs = new Map<string, number>();
  /** For each snapshot, a function that restores the guest's operating system to it. */
  readonly saved = new Map<string, () => void>();
  /** Saves the state of a real operating system, as the lab uses, and returns a function that restores it. */
  keepSystem: (() => () => void) | undefined;
  /** True if the guest's storage does not support snapshots. */
  readonly withoutSnapshots: boolean;
  /** Storages that the migration check reports as unavailable, by node, although the node broadcasts them as available. */
  readonly unavailable: Readonly<Record<string, readonly string[]>>;
  /** The guest's operating system, if commands can run in it. */
  inside: SimNode | undefined;
  /** Services that fail to start when the guest restarts after an upgrade. */
  readonly losesServices: readonly string[];
  readonly hangsOnceUpgraded: boolean;
  /** True if the guest's kernel hangs, so that it accepts no connections and ignores shutdown requests. */
  hangs = false;
  /** The node that the guest was on at the start of the simulation. */
  readonly home: string;
  /** True if the guest must be running after the run, because it ran initially or an operator has started it. */
  meantToRun: boolean;
  /** If true, the next migration "finishes with problems": a VM is not resumed on the target, and a container is not started. */
  stallsAfterMigration = false;
  /** If true, the guest fails to start on every node. */
  failsToStart = false;
  /** A node on which the guest fails to start, for example because a bridge or device is missing. */
  failsToStartOn: string | undefined;
  /** Returns true if a bad version on the node, or in the guest, keeps the guest from starting there. */
  isStartBrokenOn: ((node: SimNode) => boolean) | undefined;
  /** What the guest has lost since a restart, when it did, and the position of the stop in the world's log. */
  restartDamage:
    | { readonly kind: RestartDamageKind; readonly atMs: number; readonly isDelayed: boolean; readonly stopIndex: number }
    | undefined;
  #extra: Readonly<Record<string, string>>;
  /** Pending configuration changes that take effect at the next start. */
  #pendingConfig: Readonly<Record<string, string>> = {};
  /** The comments of a file that was written as a whole. Such a guest has no generated lines. */
  #writtenComments: string | undefined;
  readonly #damaged: boolean;
  #lock: string | undefined;
  #node: string;
  #text: string | undefined;
  #path: { readonly node: string; readonly path: string } | undefined;

  constructor(
    readonly vmid: number,
    readonly spec: GuestSpec,
    /** How many guests had this VMID before. Each gets its own MAC address. */
    readonly generation = 0,
    mainStorageType = 'dir',
  ) {
    this.kind = spec.kind ?? 'qemu';
    this.losesServices = spec.inside?.losesServices ?? [];
    this.hangsOnceUpgraded = spec.inside?.hangsOnceUpgraded === true;
    this.name = spec.name ?? `${this.kind === 'qemu' ? 'vm' : 'ct'}${vmid}`;
    this.memoryBytes = spec.memoryBytes ?? 2 * GiB;
    this.usedMemoryBytes = spec.takesBytes ?? this.memoryBytes;
    this.cores = spec.cores ?? 2;
    this.template = spec.template ?? false;
    this.tags = [...(spec.tags ?? [])].sort();
    this.pool = spec.pool;
    this.onBoot = spec.onBoot ?? true;
    this.status = spec.status ?? (this.template ? 'stopped' : 'running');
    this.statusBefore = this.status;
    this.meantToRun = this.status !== 'stopped';
    this.#node = spec.on;
    this.home = spec.on;
    this.ha = spec.ha;
    this.shutdownMs = spec.shutdownMs;
    this.startMs = spec.startMs;
    this.replicas = new Map(
      Object.entries(spec.replicas ?? {}).map(([target, { ageMs, ...rest }]) => [
        target,
        // `initializeTimes` adds the start time of the simulation later.
        { ...rest, ...(ageMs === undefined ? {} : { syncedAtMs: -ageMs }) },
      ]),
    );
    this.#snapshots = spec.snapshots ?? [];
    this.#snapshotTree.follow(this.#snapshots);
    this.externalSnapshots = (spec.zfsSnapshots ?? []).map((name) => ({ name, newerThan: [] }));
    this.withoutSnapshots = spec.withoutSnapshots === true;
    this.unavailable = spec.unavailable ?? {};
    this.#damaged = spec.damaged === true;
    this.#lock = spec.lock;
    this.#extra = spec.config ?? {};
    this.disks = [...buildMainDisks(this.kind, vmid, spec, mainStorageType), ...parseExtraDisks(this.#extra)];
  }

  /** Converts the ages of replicas from the spec into simulated times. */
  initializeTimes(nowMs: number): void {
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

  /** Proxmox VE makes a name up for a guest whose configuration has none, as during its restore. */
  get shownName(): string {
    if (this.#writtenComments === undefined || (this.#extra['name'] ?? this.#extra['hostname']) !== undefined) return this.name;
    return this.kind === 'qemu' ? `VM ${this.vmid}` : `CT${this.vmid}`;
  }

  /** The first address is the guest's main one. */
  get addresses(): readonly [string, ...string[]] {
    return listGuestAddresses(this.vmid, this.spec);
  }

  /** The MAC address of the first network interface, as a neighbour table shows it. */
  get macAddress(): string {
    return getGuestSpecMacAddress(this.vmid, this.spec, this.generation);
  }

  /** Describes the guest for the log of commands. */
  get commandTarget(): Pick<GuestCommand, 'machine' | 'vmid' | 'node' | 'wasUp'> {
    return { machine: `${this.title} (${this.name})`, vmid: this.vmid, node: this.node, wasUp: this.up };
  }

  get sid(): string {
    return `${this.kind === 'qemu' ? 'vm' : 'ct'}:${this.vmid}`;
  }

  /** The node that owns the guest's configuration. */
  get node(): string {
    return this.#node;
  }

  set node(node: string) {
    this.#node = node;
    this.onConfigWrite?.();
  }

  get snapshots(): readonly string[] {
    return this.#snapshots;
  }

  set snapshots(names: readonly string[]) {
    this.#snapshots = names;
    this.#snapshotTree.follow(names);
    this.#text = undefined;
  }

  addSnapshot(name: string, takenAtS: number, description: string | undefined): void {
    const isDisk = ([key, value]: readonly [string, string]): boolean =>
      !key.startsWith('unused') && !value.includes('media=cdrom') && this.disks.some((disk) => disk.key === key);
    this.#snapshotTree.add(name, takenAtS, description, Object.fromEntries(Object.entries(this.configLines).filter(isDisk)));
    this.snapshots = [...this.snapshots, name];
  }

  describeSnapshot(name: string, description: string): void {
    this.#snapshotTree.describe(name, description);
    this.#text = undefined;
  }

  setParentSnapshot(name: string): void {
    this.#snapshotTree.current = name;
    this.#text = undefined;
  }

  get lock(): string | undefined {
    return this.#lock;
  }

  set lock(lock: string | undefined) {
    this.#lock = lock;
    this.lockedForSnapshot = undefined;
    this.lockedForBackupOf = undefined;
    if (lock === undefined) {
      this.onBackupUnlock?.();
      this.onBackupUnlock = undefined;
    }
    this.#writeConfig();
  }

  /** True if the guest has a process, whether running or paused. */
  get up(): boolean {
    return this.status !== 'stopped';
  }

  /** The configuration keys of raw host devices, which tie a VM to its node. */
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

  /** The resource mappings that the guest uses, by configuration key. */
  get mapped(): ReadonlyMap<string, string> {
    return new Map(
      Object.entries(this.#extra).flatMap(([key, value]) => {
        const name =
          /(?:^|,)mapping=([^,]+)/.exec(value)?.[1] ?? (/^virtiofs\d+$/.test(key) ? /^(?:dirid=)?([^,]+)/.exec(value)?.[1] : undefined);
        return name !== undefined && /^(hostpci|usb|virtiofs)\d+$/.test(key) ? [[key, name] as const] : [];
      }),
    );
  }

  /** The configuration keys that prevent live migration. */
  get liveMigrationBlockers(): readonly string[] {
    return Object.keys(this.#extra).filter((key) => key === 'amd-sev' || key === 'intel-tdx');
  }

  /** The configuration keys of a container's bind mounts that are not marked as shared. */
  get bindMounts(): readonly string[] {
    if (this.kind !== 'lxc') return [];
    return Object.entries(this.#extra).flatMap(([key, value]) =>
      /^mp\d+$/.test(key) && value.startsWith('/') && !/shared=1/.test(value) ? [key] : [],
    );
  }

  /** Proxmox VE refuses a snapshot if any volume lacks the feature, and a bind mount always does (`has_feature` in PVE::LXC::Config). */
  get supportsSnapshots(): boolean {
    return !this.withoutSnapshots && !Object.entries(this.#extra).some(([key, value]) => /^mp\d+$/.test(key) && value.startsWith('/'));
  }

  /** A backup has a VM's disks unless they say `backup=0`, and a container's mount points only if they say `backup=1`. */
  get backedUpDisks(): readonly SimGuestDisk[] {
    return this.disks.filter(({ key }) => {
      const value = this.#extra[key] ?? '';
      if (key.startsWith('mp')) return value.includes('backup=1');
      return !key.startsWith('unused') && !/backup=0|media=cdrom/.test(value);
    });
  }

  /** The path of the configuration file, relative to `/etc/pve`. */
  get configPath(): string {
    if (this.#path?.node !== this.node)
      this.#path = { node: this.node, path: `nodes/${this.node}/${this.kind === 'qemu' ? 'qemu-server' : 'lxc'}/${this.vmid}.conf` };
    return this.#path.path;
  }

  /** Simulates `qm set`. A running VM ejects a CD and takes `onboot` at once, and applies other changes only after a full stop and start. */
  set(key: string, value: string): void {
    if (key === 'onboot') {
      this.onBoot = value === '1';
      this.#writeConfig();
      return;
    }
    if (value === 'none,media=cdrom' && this.#extra[key]?.includes('media=cdrom') === true) {
      this.#extra = { ...this.#extra, [key]: value };
      this.disks = this.disks.filter((disk) => disk.key !== key);
      this.#writeConfig();
      return;
    }
    this.#pendingConfig = { ...this.#pendingConfig, [key]: value };
    if (!this.up) this.applyPendingConfig();
  }

  /** @param known - The volumes that exist, for the size of an unused one. */
  replaceConfig(text: string, known: readonly SimGuestDisk[]): void {
    const { comments, values } = parseConfigText(text);
    const { lock, onboot, ...extra } = values;
    this.#extra = extra;
    this.#writtenComments = comments;
    this.#pendingConfig = {};
    this.onBoot = onboot === '1';
    this.#snapshots = [...text.matchAll(/^\[(.+)\]$/gm)].map(([, name = '']) => name);
    const isMain = ({ key }: SimGuestDisk): number => Number(key === 'rootfs' || key === 'scsi0');
    this.disks = parseExtraDisks(extra)
      .map((disk) => ({
        ...disk,
        bytes: known.find(({ volume, storage }) => volume === disk.volume && storage === disk.storage)?.bytes ?? disk.bytes,
      }))
      .sort((a, b) => isMain(b) - isMain(a));
    this.lock = lock;
    this.#text = text;
  }

  applyPendingConfig(): void {
    this.#extra = { ...this.#extra, ...this.#pendingConfig };
    this.#pendingConfig = {};
    this.#writeConfig();
  }

  /** The configuration as `qm config` prints it, including pending changes. */
  get configWithPending(): string {
    const changed = Object.entries(this.#pendingConfig);
    const kept = this.config.split('\n').filter((line) => !changed.some(([key]) => line.startsWith(`${key}: `)));
    return [...changed.map(([key, value]) => `${key}: ${value}`), ...kept].join('\n');
  }

  /** The content of the configuration file. */
  get config(): string {
    this.#text ??= (this.#writtenComments ?? (this.kind === 'qemu' ? secretLines : '')).concat(
      ...Object.entries(this.configLines).map(([key, value]) => `${key}: ${value}\n`),
      this.#damaged ? 'cores\u0000 2\n' : '',
      this.#snapshotTree.formatCurrent(),
      ...this.snapshots.map((name) =>
        this.#snapshotTree.formatSection(
          name,
          `cores: ${this.cores}\n${this.incomplete.has(name) ? `snapstate: ${this.incomplete.get(name) ?? ''}\n` : ''}`,
          this.configLines,
        ),
      ),
    );
    return this.#text;
  }

  setUidIfMissing(uid: string): void {
    if (/(^|,)uid=/.test(this.#extra['meta'] ?? '')) return;
    this.#extra = { uid, ...this.#extra };
    this.#writeConfig();
  }

  /** Returns a configuration value only if it was set explicitly. `configLines` also includes the generated ones. */
  given(key: string): string | undefined {
    return this.#extra[key];
  }

  /** All configuration values by key, in the order that `qm config` prints them. */
  get configLines(): Readonly<Record<string, string>> {
    const isGenerated = this.#writtenComments === undefined;
    const lines: Record<string, string> = isGenerated ? (this.kind === 'qemu' ? this.#qemuLines() : this.#lxcLines()) : {};
    if (this.onBoot) lines['onboot'] = '1';
    if (isGenerated && this.tags.length > 0) lines['tags'] = this.tags.join(';');
    if (this.template) lines['template'] = '1';
    if (this.#lock !== undefined) lines['lock'] = this.#lock;
    for (const { key, storage, volume, bytes } of this.disks) lines[key] ??= `${storage}:${volume},size=${Math.ceil(bytes / GiB)}G`;
    // A scenario gives the `uid` as a key of its own, but Proxmox VE stores it inside `meta`.
    const { uid, ...extra } = this.#extra;
    // Proxmox VE stores no size with a detached disk, so the one in the world's description is known only to the storage.
    for (const [key, value] of Object.entries(extra)) lines[key] = key.startsWith('unused') ? value.replace(/,size=\w+/, '') : value;
    if (uid !== undefined) lines['meta'] = [lines['meta'] ?? [], `uid=${uid}`].flat().join(',');
    return Object.fromEntries(Object.entries(lines).sort(([a], [b]) => (a < b ? -1 : 1)));
  }

  #writeConfig(): void {
    this.#text = undefined;
    this.onConfigWrite?.();
  }

  #qemuLines(): Record<string, string> {
    return {
      boot: 'order=scsi0',
      cores: `${this.cores}`,
      cpu: 'x86-64-v2-AES',
      memory: `${Math.round(this.memoryBytes / MiB)}`,
      name: this.name,
      net0: `virtio=${getGuestMacAddress(this.vmid, this.generation)},bridge=vmbr0`,
      scsihw: 'virtio-scsi-pci',
    };
  }

  #lxcLines(): Record<string, string> {
    return {
      arch: 'amd64',
      cores: `${this.cores}`,
      hostname: this.name,
      memory: `${Math.round(this.memoryBytes / MiB)}`,
      net0: `name=eth0,bridge=vmbr0,hwaddr=${getGuestMacAddress(this.vmid, this.generation)},ip=dhcp,type=veth`,
      ostype: 'debian',
      swap: '0',
      unprivileged: '1',
    };
  }
}

/** Every VM configuration contains these planted secrets, and an invariant checks that they never leak. */
const secretLines = '#root password%3A planted-note-7f3a\ncipassword: planted-cipassword-5e1d\n';

/** Parses the current section. The value of a key that is repeated has the further lines in it, as in a world's description. */
export function parseConfigText(text: string): { readonly comments: string; readonly values: Record<string, string> } {
  const [current = ''] = text.split(/^\[/m);
  const values: Record<string, string> = {};
  for (const [line, key = '', value = ''] of current.matchAll(/^([a-z][\w.-]*): ?(.*)$/gm))
    values[key] = values[key] === undefined ? value : `${values[key]}\n${line}`;
  return { comments: (current.match(/^#.*\n/gm) ?? []).join(''), values };
}

function buildMainDisks(kind: 'qemu' | 'lxc', vmid: number, spec: GuestSpec, storageType: string): SimGuestDisk[] {
  const bytes = spec.diskBytes ?? 8 * GiB;
  if (bytes === 0) return [];
  const storage = spec.storage ?? 'shared';
  const key = kind === 'qemu' ? 'scsi0' : 'rootfs';
  if (spec.config?.[key] !== undefined) return [];
  const name = `${kind === 'lxc' && storageType === 'zfspool' ? 'subvol' : 'vm'}-${vmid}-disk-0`;
  return [{ key, storage, volume: storageType === 'lvmthin' || storageType === 'zfspool' ? name : `${vmid}/${name}.raw`, bytes }];
}

/** Returns the disks defined in the additional configuration lines. */
function parseExtraDisks(extra: Readonly<Record<string, string>>): SimGuestDisk[] {
  return Object.entries(extra).flatMap(([key, value]) => {
    if (!/^((scsi|sata|ide|virtio|efidisk|tpmstate|unused|mp)\d+|rootfs)$/.test(key)) return [];
    const named = /^([a-zA-Z][\w.-]*):([^,]+)/.exec(value);
    if (named === null) return [];
    const gib = Number(/size=(\d+)G/.exec(value)?.[1] ?? (key.startsWith('unused') ? '8' : '0'));
    const left = /(?:^|,)replicate=0(?:,|$)/.test(value) ? { replicated: false as const } : {};
    return [{ key, storage: named[1] ?? '', volume: named[2] ?? '', bytes: gib * GiB, ...left }];
  });
}

export function getGuestMacAddress(vmid: number, generation = 0): string {
  const hex = (vmid + generation * 0x10000).toString(16).toUpperCase().padStart(6, '0');
  return `BC:24:11:${hex.slice(0, 2)}:${hex.slice(2, 4)}:${hex.slice(4, 6)}`;
}

export function getGuestSpecMacAddress(vmid: number, spec: GuestSpec | undefined, generation = 0): string {
  const configured = /(?:[\da-f]{2}:){5}[\da-f]{2}/i.exec(spec?.config?.['net0'] ?? '')?.[0];
  return (configured ?? getGuestMacAddress(vmid, generation)).toLowerCase();
}

export function listGuestAddresses(vmid: number, spec: GuestSpec | undefined): readonly [string, ...string[]] {
  const [main = getGuestIpAddress(vmid), ...others] = spec?.addresses ?? [];
  return [main, ...others];
}

/** Returns a guest's default IP address. Guests have their own subnet. */
export function getGuestIpAddress(vmid: number): string {
  return `10.98.${(vmid >> 8) & 255}.${vmid & 255}`;
}
