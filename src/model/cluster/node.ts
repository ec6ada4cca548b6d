/** What is known of one node. Optional fields are missing if there was no need to ask, and in snapshots of older releases. */
import type { BackupAttempt, VmidChange } from '../guests/backup.ts';
import type { BlockDevice, DkmsFacts } from './boot.ts';
import type { PackageSet } from '../packages/package-set.ts';
import type { QueryResult } from '../query-result.ts';

export interface NodeFacts {
  readonly name: string;
  /** The address pmxcfs broadcasts for it. Missing if it was off since the local pmxcfs started. */
  readonly address?: string;
  /** corosync's node id; 0 on a lone node. */
  readonly nodeId: number;
  readonly votes: number;
  /** Member of the cluster as corosync on the own node sees it. */
  readonly online: boolean;
  /** Threads of its processors, which is what Proxmox VE counts. */
  readonly processors?: number;
  readonly host: HostQueryResult;
}

export type HostQueryResult =
  | { readonly answered: true; readonly facts: HostFacts }
  | { readonly answered: false; readonly code: HostFailureCode; readonly why: string };

/** `unreachable`: no connection. `host-key`: it answered with a key the cluster does not know. `login`: it refused us. `no-answer`: it stopped answering. */
export type HostFailureCode = 'unreachable' | 'host-key' | 'login' | 'no-answer';

export interface HostFacts {
  readonly bootId: QueryResult<string>;
  readonly uptimeS: QueryResult<number>;
  readonly pveVersion: QueryResult<string>;
  /** Debian's code name, from `/etc/os-release`. */
  readonly codename: QueryResult<string>;
  readonly kernel: QueryResult<KernelFacts>;
  readonly bootOnce?: QueryResult<BootOnceSupport>;
  /** Missing if dkms is not installed. */
  readonly dkms?: QueryResult<DkmsFacts>;
  /** Asked only where the config allows another than a normal reboot. */
  readonly fastRestarts?: FastRestartFacts;
  /** Names below `/run/reboot-required.pkgs`, or `(unnamed)`. An empty list does not prove that no reboot is due. */
  readonly rebootRequired: QueryResult<readonly string[]>;
  /** Packages installed since the last boot that take effect with the next one, sorted. */
  readonly changedSinceBoot?: QueryResult<readonly string[]>;
  /** What needrestart says, if it is installed. */
  readonly restarts?: QueryResult<NeedrestartFacts>;
  readonly tasks?: QueryResult<readonly TaskFacts[]>;
  /** unattended-upgrades works on it. Missing if it is not installed. */
  readonly unattended?: QueryResult<boolean>;
  /** What this node has backed up, or tried to. */
  readonly backups?: QueryResult<readonly BackupAttempt[]>;
  /** Missing if there are none, or if the task list is unreadable, which makes `backups` unknown. */
  readonly vmidChanges?: readonly VmidChange[];
  /** Running tasks of a backup server on this node. */
  readonly serverTasks?: QueryResult<readonly BackupServerTask[]>;
  /** Processes whose program was replaced on disk. */
  readonly staleProcesses?: QueryResult<readonly { readonly pid: number; readonly program: string }[]>;
  /** The process of every VM here, by vmid. */
  readonly vmProcesses?: QueryResult<Readonly<Record<string, number>>>;
  /** The node's clock minus ours. Its error is at most the round trip, which is part of the reading. */
  readonly clockOffsetMs: QueryResult<number>;
  readonly clockSynchronised: QueryResult<boolean>;
  readonly memory: QueryResult<MemoryFacts>;
  readonly cpuModel: QueryResult<string>;
  /** Text of `dpkg --audit`; empty means no problem. */
  readonly dpkgAudit: QueryResult<string>;
  readonly aptHolds: QueryResult<readonly string[]>;
  readonly pending: QueryResult<PackageSet>;
  /** Bytes that `pending` still has to download. Asked only if there is little room. */
  readonly fetchBytes?: QueryResult<number>;
  readonly repositories: QueryResult<readonly RepositoryFacts[]>;
  /** Whether a subscription key is installed (`/etc/subscription`). */
  readonly subscribed: QueryResult<boolean>;
  readonly fileSystems: QueryResult<readonly FileSystemFacts[]>;
  readonly zfs: QueryResult<ZfsHealth>;
  readonly failedUnits: QueryResult<readonly string[]>;
  /** `systemctl is-active` of the units that a node cannot do without. */
  readonly services: QueryResult<Readonly<Record<string, string>>>;
  /** Interfaces and bridges that are up, except those of guests. */
  readonly links: QueryResult<readonly string[]>;
  readonly configuredLinks?: QueryResult<readonly string[]>;
  /** What the node's own name resolves to on it. */
  readonly addressesOfName?: QueryResult<readonly string[]>;
  /** File systems without which it does not boot, and the UUIDs of all that are there. */
  readonly neededDisks?: QueryResult<readonly { readonly place: string; readonly uuid: string }[]>;
  readonly diskUuids?: QueryResult<readonly string[]>;
  /** Addresses of interfaces that are up. Asked only if datacenter.cfg names a migration network. */
  readonly addresses?: QueryResult<readonly string[]>;
  /** Paths on the node that guests name in their configuration. */
  readonly files?: NodeFiles;
  readonly corosyncConfig?: QueryResult<CorosyncConfigFacts>;
  /** Connected links of corosync to other members; unknown on a lone node. */
  readonly corosyncLinks: QueryResult<readonly string[]>;
  /** Kernel errors since the boot, each once, with `#` for numbers. */
  readonly kernelErrors: QueryResult<readonly string[]>;
  /** Transient units of proxroll, by name: `proxroll-…`. */
  readonly ourUnits: QueryResult<readonly string[]>;
  readonly hold: QueryResult<HoldFacts | 'none'>;
  /** Whether ProxLB runs here, which moves guests by itself. */
  readonly proxlb: QueryResult<boolean>;
  /** Installed versions of the packages that decide compatibility, by package name. */
  readonly versions: QueryResult<Readonly<Record<string, string>>>;
}

/** A file that is not there is missing; a node without a cluster has neither. */
export interface CorosyncConfigFacts {
  /** `/etc/pve/corosync.conf`, one file for the whole cluster. */
  readonly cluster?: CorosyncFile;
  /** `/etc/corosync/corosync.conf`, the copy that corosync reads when it starts. */
  readonly local?: CorosyncFile;
}

export interface CorosyncFile {
  /** `config_version`; it grows with every change. */
  readonly version: number;
  readonly clusterName: string;
  /** Sorted by name. */
  readonly nodes: readonly { readonly name: string; readonly nodeId: number }[];
}

export interface NeedrestartFacts {
  /** Services and containers that still run with replaced libraries. */
  readonly services: readonly string[];
  readonly microcode: 'current' | 'pending' | 'unknown';
}

export interface TaskFacts {
  readonly upid: string;
  readonly node: string;
  readonly type: string;
  readonly id: string;
  readonly user: string;
  readonly startedAtS: number;
}

/** A running task of Proxmox Backup Server. `type` and `id` in its own words: `backup`, `tank:vm/105`. */
export type BackupServerTask = Omit<TaskFacts, 'upid' | 'node'>;

export interface HoldFacts {
  readonly path: string;
  readonly text: string;
}

export interface MemoryFacts {
  readonly totalBytes: number;
  /** What guests can have: the kernel's own estimate (MemAvailable), which includes the page cache, and what ZFS's cache gives back. */
  readonly availableBytes: number;
  /** The part of it that ZFS's cache holds. Nodes broadcast it as used. */
  readonly cachedBytes?: number;
}

/** The last backup of one guest, or a job that failed before it came to its guests. */
export interface KernelFacts {
  readonly running: string;
  /** The kernel of the next boot: next-boot pin, else pin, else what was chosen in GRUB, else the newest with an initrd. */
  readonly expected: string;
  /** Somebody has chosen it, with proxmox-boot-tool or in `/etc/default/grub`. */
  readonly pinned: boolean;
  readonly installed: readonly string[];
  readonly loader?: BootLoader;
}

/**
 * `grub` reads `/boot`; partitions that proxmox-boot-tool manages hold kernels of their own. `grub: true` if GRUB starts them too, as after a boot by
 * BIOS; else it is systemd-boot.
 */
export type BootLoader =
  | { readonly kind: 'grub' }
  | { readonly kind: 'managed'; readonly partitions: readonly BootPartition[]; readonly grub?: true };

export interface BootPartition {
  readonly uuid: string;
  readonly versions: readonly string[];
  /** It is listed but does not exist: its disk was replaced. */
  readonly gone?: true;
}

/** The boot loaders that forget an entry for one boot before they start it. */
export type BootOnceLoader = 'systemd-boot' | 'grub';

/** What speaks for and against soft reboots and quick boots. */
export interface FastRestartFacts {
  /** systemd counts soft reboots, which is how one is noticed afterwards. */
  readonly isCounted: QueryResult<boolean>;
  /** The watchdog cannot be switched off. */
  readonly watchdogStays: QueryResult<boolean>;
  /** Network settings wait for the next boot. */
  readonly newNetwork: QueryResult<boolean>;
  /** Software-defined networks. */
  readonly sdn: QueryResult<boolean>;
  /** Services that would be missing after a soft reboot. */
  readonly notStartedAgain: QueryResult<readonly string[]>;
  readonly blockDevices?: QueryResult<readonly BlockDevice[]>;
  readonly hasKexec: QueryResult<boolean>;
  /** With Secure Boot only the firmware starts kernels. */
  readonly isLockedDown: QueryResult<boolean>;
  readonly isKexecOff: QueryResult<boolean>;
  /** Drivers whose devices need the reset of a normal boot. */
  readonly unreadyDrivers: QueryResult<readonly string[]>;
  /** What its boots so far say about quick ones. */
  readonly quickBoots: 'not yet' | 'earned' | 'lost';
}

/** A new kernel that boots once before it becomes the default, so that a power cycle brings back the old one. */
export interface KernelTrial {
  readonly by: BootOnceLoader;
  readonly kernel: string;
  readonly before: string;
}

/** Whether the node can try a new kernel once. `lacks`: the package that would enable it. */
export type BootOnceSupport =
  | { readonly can: true; readonly by: BootOnceLoader }
  | { readonly can: false; readonly why: string; readonly lacks?: string };

export interface RepositoryFacts {
  readonly uri: string;
  /** As configured: `trixie`, `trixie-security`, … */
  readonly suite: string;
  readonly component: string;
  /** In its release file, if that is another name: `trixie` for `stable`. */
  readonly codename?: string;
  /** Whether apt has checked its signature, or was told not to (`Trusted: yes`). */
  readonly trusted?: boolean;
  /** From its release file, which a mirror keeps: `Debian`, `Proxmox`. */
  readonly origin?: string;
}

export interface FileSystemFacts {
  readonly mountPoint: string;
  readonly totalBytes: number;
  readonly freeBytes: number;
}

export type ZfsHealth =
  | { readonly kind: 'absent' }
  | { readonly kind: 'healthy' }
  | { readonly kind: 'unhealthy'; readonly text: string; readonly pools?: readonly ZfsPoolFacts[] };

/** `disk` is any block device. */
export interface PathFacts {
  readonly kind: 'missing' | 'file' | 'folder' | 'device' | 'disk';
  readonly executable: boolean;
}

/** By the name in the guest's configuration, a path or a volume such as `local:snippets/mounts.sh`; `path` is where that is on the node. */
export type NodeFiles = Readonly<Record<string, QueryResult<PathFacts & { readonly path: string }>>>;

/** One ZFS pool of which `zpool status -x` has something to say. */
export interface ZfsPoolFacts {
  readonly name: string;
  /** In ZFS's words: `ONLINE`, `DEGRADED`, `SUSPENDED`, … */
  readonly state: string;
  /**
   * `whole`: all devices with data are online without errors, and ZFS only has a remark. `healing`: data is being copied to a new device or one that
   * was away. `sick`: anything else.
   */
  readonly condition: 'whole' | 'healing' | 'sick';
  /** What ZFS says and advises, a line each; may be empty. */
  readonly status: string;
  readonly action: string;
  /** Devices with a problem, as `sdb3 UNAVAIL`, or the progress of healing. */
  readonly seen: string;
}

export function describeZfsPoolProblem(node: string, { name, state, condition }: ZfsPoolFacts): string {
  const pool = `pool ${name} of ${node}`;
  if (condition === 'healing') return `${pool} is being resilvered`;
  return state === 'ONLINE' ? `${pool} has errors` : `${pool} is ${state}`;
}
