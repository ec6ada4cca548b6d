/**
 * Defines the data that is collected about one node. An optional field is undefined if it was not queried.
 */
import type { BackupServerTask, TaskFacts } from './task.ts';
import type { BackupAttempt, GuestCreationOrRemoval } from '../guests/backup.ts';
import type { BlockDevice, DkmsFacts } from '../kernels/boot.ts';
import type { ProxpatchFacts } from './proxpatch.ts';
import type { RedundantStorageFacts } from '../storage/storage-redundancy.ts';
import type { PackageSet } from '../packages/package-set.ts';
import type { QueryResult } from '../query-result.ts';
import type { Age } from '../time/age.ts';
import type { MdArray, UnlockedItem } from '../storage/volume-state.ts';

export interface NodeFacts {
  readonly name: string;
  /** The address that pmxcfs broadcasts for the node. It is missing if the node has been down since the local pmxcfs started. */
  readonly address?: string;
  /** The corosync node id, or 0 on a standalone node. */
  readonly nodeId: number;
  readonly votes: number;
  /** True if corosync on the local node sees this node as a member. */
  readonly online: boolean;
  /** The number of CPU threads, which is what Proxmox VE counts as CPUs. */
  readonly processors?: number;
  readonly host: HostQueryResult;
}

export type HostQueryResult =
  | { readonly answered: true; readonly facts: HostFacts }
  /** `isSudoRefusal` is set with the code `login` if the login itself works. */
  | { readonly answered: false; readonly code: HostFailureCode; readonly why: string; readonly isSudoRefusal?: true };

/**
 * Explains why a node could not be queried.
 *
 * - `unreachable`: no connection could be made.
 * - `host-key`: the node presented an SSH key that the cluster does not know.
 * - `login`: the node refused the login.
 * - `no-answer`: the node stopped responding.
 */
export type HostFailureCode = 'unreachable' | 'host-key' | 'login' | 'no-answer';

export interface HostFacts {
  readonly bootId: QueryResult<string>;
  readonly uptimeS: QueryResult<number>;
  readonly isShuttingDown?: QueryResult<boolean>;
  readonly isShutdownScheduled?: QueryResult<boolean>;
  readonly pveVersion: QueryResult<string>;
  /** Debian's code name, from `/etc/os-release`. */
  readonly codename: QueryResult<string>;
  readonly kernel: QueryResult<KernelFacts>;
  /** How long the kernel has been pinned. It is missing if there is no pin. */
  readonly kernelPinAge?: Age;
  readonly bootOnce?: QueryResult<BootOnceSupport>;
  /** Missing unless proxmox-boot-tool manages the node's partitions. */
  readonly bootSpace?: QueryResult<BootPartitionSpace>;
  readonly mdArrays?: QueryResult<readonly MdArray[]>;
  readonly unlockedDatasets?: QueryResult<readonly UnlockedItem[]>;
  readonly unlockedItems?: QueryResult<readonly UnlockedItem[]>;
  /** Missing if dkms is not installed. */
  readonly dkms?: QueryResult<DkmsFacts>;
  /** The packages whose kernel driver is loaded. */
  readonly loadedDrivers?: readonly string[];
  /** Data about support for soft reboots and kexec. It is collected only if the configuration allows one of these reboot methods. */
  readonly fastRestarts?: FastRebootFacts;
  /** The packages listed in `/run/reboot-required.pkgs`, or `(unnamed)`. An empty list does not prove that no reboot is due. */
  readonly rebootRequired: QueryResult<readonly string[]>;
  /** The sorted names of the packages that were installed since the last boot and need a reboot to take effect. */
  readonly changedSinceBoot?: QueryResult<readonly string[]>;
  /** The packages with a security fix that is installed but not in use. It is missing if there are none. */
  readonly unusedFixes?: QueryResult<readonly string[]>;
  /** The result of needrestart, if it is installed. */
  readonly restarts?: QueryResult<NeedrestartFacts>;
  readonly tasks?: QueryResult<readonly TaskFacts[]>;
  /** True if unattended-upgrades is active on the node. It is missing if the package is not installed. */
  readonly unattended?: QueryResult<boolean>;
  /** The backups that this node has made or attempted. */
  readonly backups?: QueryResult<readonly BackupAttempt[]>;
  /** The guests that were created or destroyed on this node. It is undefined if there are none or if the node's task list is unreadable. */
  readonly vmidChanges?: readonly GuestCreationOrRemoval[];
  /** The running tasks of a Proxmox Backup Server installed on this node. */
  readonly serverTasks?: QueryResult<readonly BackupServerTask[]>;
  /** Processes whose program was replaced on disk. */
  readonly staleProcesses?: QueryResult<readonly { readonly pid: number; readonly program: string }[]>;
  /** The process id of each VM on this node, keyed by VMID. */
  readonly vmProcesses?: QueryResult<Readonly<Record<string, number>>>;
  /** The node's clock minus the local clock. The error is at most one round trip. */
  readonly clockOffsetMs: QueryResult<number>;
  readonly clockSynchronised: QueryResult<boolean>;
  readonly memory: QueryResult<MemoryFacts>;
  readonly cpuModel: QueryResult<string>;
  /** The output of `dpkg --audit`, which is empty if there is no problem. */
  readonly dpkgAudit: QueryResult<string>;
  readonly aptHolds: QueryResult<readonly string[]>;
  readonly pending: QueryResult<PackageSet>;
  /** The download size of the pending packages, in bytes. It is queried only if disk space is low. */
  readonly fetchBytes?: QueryResult<number>;
  readonly repositories: QueryResult<readonly RepositoryFacts[]>;
  /** Whether a subscription key is installed (`/etc/subscription`). */
  readonly subscribed: QueryResult<boolean>;
  readonly fileSystems: QueryResult<readonly FileSystemFacts[]>;
  readonly zfs: QueryResult<ZfsHealth>;
  /** The names of the imported ZFS pools. */
  readonly zfsPools?: QueryResult<readonly string[]>;
  /** The state of DRBD, multipath and GlusterFS. It is missing if the node uses none of them. */
  readonly redundancy?: QueryResult<readonly RedundantStorageFacts[]>;
  readonly failedUnits: QueryResult<readonly string[]>;
  readonly restartingUnits?: QueryResult<readonly RestartingUnit[]>;
  /** The result of `systemctl is-active` for each of the node's essential units. */
  readonly services: QueryResult<Readonly<Record<string, string>>>;
  /** Interfaces and bridges that are up, except those of guests. */
  readonly links: QueryResult<readonly string[]>;
  readonly configuredLinks?: QueryResult<readonly string[]>;
  /** The addresses to which the node resolves its own host name. */
  readonly addressesOfName?: QueryResult<readonly string[]>;
  /** The file systems that the node needs in order to boot. `diskUuids` lists the file systems that are present. */
  readonly neededDisks?: QueryResult<readonly { readonly place: string; readonly uuid: string }[]>;
  readonly diskUuids?: QueryResult<readonly string[]>;
  /** The further file systems that it needs, which fstab names by a path or label instead of a UUID. */
  readonly neededDevices?: readonly { readonly place: string; readonly device: string; readonly isPresent: QueryResult<boolean> }[];
  /** The addresses of the interfaces that are up. They are queried only if datacenter.cfg sets a migration network. */
  readonly addresses?: QueryResult<readonly string[]>;
  /** The state of each path on this node that a guest's configuration refers to. */
  readonly files?: FileInfoByGuestConfigPath;
  readonly corosyncConfig?: QueryResult<CorosyncConfigFacts>;
  /** The corosync links to other cluster members that are connected. The value is unknown on a standalone node. */
  readonly corosyncLinks: QueryResult<readonly string[]>;
  /** The distinct kernel errors since boot, each as it was first logged. */
  readonly kernelErrors: QueryResult<readonly string[]>;
  /** The names of the transient `proxroll-…` units on the node. */
  readonly ourUnits: QueryResult<readonly string[]>;
  /** The units of `ourUnits` whose job has exited or failed. It is missing if there are none. */
  readonly finishedUnits?: readonly string[];
  readonly hold: QueryResult<HoldFileContents | 'none'>;
  /** True if ProxLB, a load balancer that migrates guests on its own, is running on the node. */
  readonly proxlb: QueryResult<boolean>;
  /** The state of ProxPatch, another patching tool. It is missing if the node has neither its service nor its configuration. */
  readonly proxpatch?: QueryResult<ProxpatchFacts>;
  /** False if the node cannot run any Ceph daemon, because all of them need the package `ceph-base`. It is undefined if that is unknown. */
  readonly hasCephServerPackages?: boolean;
  /** The installed versions of the packages that matter for compatibility between nodes, such as `pve-qemu-kvm`, keyed by package name. */
  readonly versions: QueryResult<Readonly<Record<string, string>>>;
}

/** A node's two corosync configuration files. A field is undefined if its file does not exist, as on a standalone node. */
export interface CorosyncConfigFacts {
  /** The content of `/etc/pve/corosync.conf`, which the whole cluster shares. */
  readonly cluster?: CorosyncFile;
  /** The content of `/etc/corosync/corosync.conf`, the local copy that corosync reads at startup. */
  readonly local?: CorosyncFile;
}

export interface CorosyncFile {
  /** The `config_version`, which increases with every change. */
  readonly version: number;
  readonly clusterName: string;
  /** The nodes are sorted by name. */
  readonly nodes: readonly { readonly name: string; readonly nodeId: number }[];
}

export interface NeedrestartFacts {
  /** Services and containers that still run with replaced libraries. */
  readonly services: readonly string[];
  readonly microcode: 'current' | 'pending' | 'unknown';
}

export interface HoldFileContents {
  readonly path: string;
  readonly text: string;
}

export interface MemoryFacts {
  readonly totalBytes: number;
  /** The memory available to guests: the kernel's MemAvailable, which includes the page cache, plus what the ZFS cache can release. */
  readonly availableBytes: number;
  /** The part of `availableBytes` that is held by the ZFS cache. Proxmox VE reports this part as used memory. */
  readonly cachedBytes?: number;
}

export interface KernelFacts {
  readonly running: string;
  /**
   * The kernel of the next boot. In order of precedence it is the next-boot pin, the permanent pin, the GRUB default, or the newest kernel
   * with an initrd.
   */
  readonly expected: string;
  /** True if an administrator chose the kernel with proxmox-boot-tool or in `/etc/default/grub`. */
  readonly pinned: boolean;
  /** Set if the pin in force is the one that `proxroll rollback` has made. */
  readonly rollbackPin?: RollbackPin;
  readonly installed: readonly string[];
  readonly loader?: BootLoader;
}

export interface RollbackPin {
  readonly kernel: string;
  /** The kernel that was taken back. The pin is lifted for a later one. */
  readonly badKernel: string;
  /** True if a later run has moved the pin to an update of the kernel that the node returned to. */
  readonly isMoved?: true;
  /** When the pin was written, by the node's clock. */
  readonly atMs: number;
}

/**
 * Describes how a node boots. `grub` means that GRUB loads the kernel from `/boot`. `managed` means that proxmox-boot-tool copies the
 * kernels to separate partitions, which are booted by GRUB if the `grub` field is true (as on BIOS systems) and by systemd-boot otherwise.
 */
export type BootLoader =
  | { readonly kind: 'grub' }
  | { readonly kind: 'managed'; readonly partitions: readonly BootPartition[]; readonly grub?: true };

export interface BootPartitionSpace {
  readonly partitions: readonly { readonly uuid: string; readonly freeBytes: number }[];
  /** The size of the running kernel with its initrd. It is missing if they are no longer in `/boot`. */
  readonly kernelBytes?: number;
}

export interface BootPartition {
  readonly uuid: string;
  readonly versions: readonly string[];
  /** True if the partition is listed but no longer exists, usually because its disk was replaced. */
  readonly gone?: true;
}

/** These boot loaders clear a one-time boot entry before starting it, so a failed boot falls back to the default kernel. */
export type BootOnceLoader = 'systemd-boot' | 'grub';

/** The facts that decide whether a node can use a soft reboot or a quick boot (kexec). */
export interface FastRebootFacts {
  /** True if systemd keeps a count of soft reboots. Without that count, proxroll cannot confirm that a soft reboot has happened. */
  readonly isCounted: QueryResult<boolean>;
  /** True if the watchdog cannot be disabled. */
  readonly watchdogStays: QueryResult<boolean>;
  /** True if the node has network configuration changes that will be applied at the next boot. */
  readonly newNetwork: QueryResult<boolean>;
  /** True if the node uses software-defined networking. */
  readonly sdn: QueryResult<boolean>;
  /** Services that would be missing after a soft reboot. */
  readonly notStartedAgain: QueryResult<readonly string[]>;
  readonly blockDevices?: QueryResult<readonly BlockDevice[]>;
  readonly hasKexec: QueryResult<boolean>;
  /** True if the kernel is locked down by Secure Boot, so that only the firmware may start a kernel. */
  readonly isLockedDown: QueryResult<boolean>;
  readonly isKexecOff: QueryResult<boolean>;
  /** The loaded drivers whose devices need the hardware reset of a normal boot. */
  readonly unreadyDrivers: QueryResult<readonly string[]>;
  /**
   * Says whether the node may reboot with kexec, based on its boot history. `not yet` means that it has not qualified yet, `earned` that it
   * has, and `lost` that a kexec reboot has failed on it.
   */
  readonly quickBoots: 'not yet' | 'earned' | 'lost';
}

/**
 * A one-time trial boot of a new kernel. The old kernel remains the default, so a power cycle recovers the node if the new kernel fails.
 */
export interface KernelTrialBoot {
  readonly by: BootOnceLoader;
  readonly kernel: string;
  readonly before: string;
}

/** Says whether the node can boot a new kernel once as a trial. If it cannot, `lacks` may name a package that would add this ability. */
export type BootOnceSupport =
  | { readonly can: true; readonly by: BootOnceLoader }
  | { readonly can: false; readonly why: string; readonly lacks?: string };

export interface RepositoryFacts {
  readonly uri: string;
  /** The suite as configured, such as `trixie` or `trixie-security`. */
  readonly suite: string;
  readonly component: string;
  /** The code name from the release file if it differs from the suite, such as `trixie` for `stable`. */
  readonly codename?: string;
  /** Whether apt trusts the repository, either by its signature or through `Trusted: yes`. */
  readonly trusted?: boolean;
  /** The `Origin` field of the release file, such as `Debian` or `Proxmox`. Mirrors leave it unchanged. */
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

/** The type and permissions of a path on a node. `disk` stands for any block device. */
export interface FileTypeAndPermissions {
  readonly kind: 'missing' | 'file' | 'folder' | 'device' | 'disk';
  readonly executable: boolean;
}

/**
 * Describes the files on a node that guests refer to. Each key is a path or a volume (such as `local:snippets/mounts.sh`) as written in a
 * guest's configuration, and `path` is its resolved location on the node.
 */
export type FileInfoByGuestConfigPath = Readonly<Record<string, QueryResult<FileTypeAndPermissions & { readonly path: string }>>>;

/** A ZFS pool that `zpool status -x` reports. */
export interface ZfsPoolFacts {
  readonly name: string;
  /** The ZFS state, such as `ONLINE`, `DEGRADED` or `SUSPENDED`. */
  readonly state: string;
  /**
   * The pool's health. `whole` means that all data devices are online without errors, `repaired` that ZFS has corrected checksum errors
   * on them, and `healing` that a device is being resilvered. `sick` covers every other case.
   */
  readonly condition: 'whole' | 'repaired' | 'healing' | 'sick';
  /** The `status` and `action` texts from ZFS, each as one line. They may be empty. */
  readonly status: string;
  readonly action: string;
  /** The faulty devices, such as `sdb3 UNAVAIL`, or the progress of the resilver. */
  readonly evidence: string;
  /** The faulty devices without their error counts, which keep rising, and the clauses of ZFS's report of data errors. */
  readonly faults: readonly string[];
}

/** Returns whether the ZFS pool still works but has lost redundancy. That makes a reboot risky, but not an update without a reboot. */
export function lacksOnlyRedundancy({ state, condition }: ZfsPoolFacts): boolean {
  return state === 'DEGRADED' || condition === 'healing';
}

export function describeZfsPoolProblem(node: string, { name, state, condition }: ZfsPoolFacts): string {
  const pool = `pool ${name} of ${node}`;
  if (condition === 'healing') return `${pool} is being resilvered`;
  return state === 'ONLINE' ? `${pool} has errors` : `${pool} is ${state}`;
}

/** A service that systemd has restarted several times. */
export interface RestartingUnit {
  readonly name: string;
  /** How long it has run since the last time. */
  readonly upMs: number;
}
