/**
 * What a simulated world starts as: plain data that can be written down, compared and varied. Sizes are bytes, durations
 * milliseconds. Everything left out has a settled, healthy default, so that a spec says only what is special about it.
 */

export interface WorldSpec {
  /** The cluster's name. */
  readonly name?: string;
  /** Defaults to true with two nodes or more; a single node without a cluster has no quorum and no membership. */
  readonly clustered?: boolean;
  readonly nodes: Readonly<Record<string, NodeSpec>>;
  readonly guests?: Readonly<Record<number, GuestSpec>>;
  readonly storages?: Readonly<Record<string, StorageSpec>>;
  /** Machines outside of the cluster, by their address. */
  readonly machines?: Readonly<Record<string, MachineSpec>>;
  /** Controllers of networks, by their address. */
  readonly controllers?: Readonly<Record<string, UnifiControllerSpec>>;
  /** Who asks exporters. */
  readonly prometheus?: PrometheusSpec;
  readonly quorum?: QuorumSpec;
  readonly ha?: HaSpec;
  readonly ceph?: CephSpec;
  readonly latencies?: Partial<SimLatencies>;
  /** Resource mappings, by name. */
  readonly mappings?: Readonly<
    Record<string, { readonly kind: 'pci' | 'usb' | 'dir'; readonly nodes: readonly string[]; readonly live?: boolean }>
  >;
  /** SDN networks that only some nodes have, by name. */
  readonly networks?: Readonly<Record<string, readonly string[]>>;
  /** Backups of guests that are planned: to which storage, and how long after the world has begun. */
  readonly backupJobs?: readonly { readonly storage: string; readonly afterMs: number }[];
  /** `crs` of datacenter.cfg. */
  readonly crs?: string;
  /** The network of `migration` in datacenter.cfg. */
  readonly migrationNetwork?: string;
  /** `max_workers` of datacenter.cfg. */
  readonly maxWorkers?: number;
}

export type PveMajor = 8 | 9;

export interface NodeSpec {
  readonly address?: string;
  /** Further addresses, in other networks. */
  readonly addresses?: readonly string[];
  /** Of its second link of corosync. */
  readonly secondAddress?: string;
  readonly votes?: number;
  readonly pve?: PveMajor;
  readonly memoryBytes?: number;
  /** Memory in use besides what its guests take; 2 GiB when missing. */
  readonly otherMemoryBytes?: number;
  /** What ZFS keeps in memory of its pools as long as nobody else wants it; nothing is known of ZFS's cache when missing. */
  readonly arcBytes?: number;
  readonly cpus?: number;
  readonly cpuModel?: string;
  /** What apt would install, in its order. */
  readonly pending?: readonly PackageSpec[];
  /** Version of a kernel that waits among the pending packages, as `uname -r` will say: `6.17.4-1-pve`. */
  readonly newKernel?: string;
  /** The kernel that runs. */
  readonly kernel?: string;
  /** Further installed kernels; a newer one than the running makes a reboot due. */
  readonly kernels?: readonly string[];
  readonly pinnedKernel?: string;
  /** The kernel that somebody has chosen in `/etc/default/grub`, which proxmox-boot-tool knows nothing of. */
  readonly grubDefault?: string;
  /** Block devices besides the disk and the volume group of `/`, with their type in lsblk: `{ 'data-dump': 'lvm', md0: 'raid1' }`. */
  readonly blockDevices?: Readonly<Record<string, string>>;
  /** EFI partitions that proxmox-boot-tool manages, by UUID; plain GRUB when missing. With `staleEsp` all but the first keep only the running kernel. */
  readonly esps?: readonly string[];
  /** systemd-boot where there are EFI partitions, else GRUB. */
  readonly loader?: 'systemd-boot' | 'grub';
  /** Its firmware lets nobody write its variables. */
  readonly readOnlyFirmware?: boolean;
  /** What `/boot/grub` lies on: a logical volume of ext4, as Proxmox VE's installer makes it, or a plain partition such as `/dev/sda2`. */
  readonly grubOn?: string;
  readonly staleEsp?: boolean;
  /** Packages apt is told to keep back. */
  readonly held?: readonly string[];
  /** Packages that would be removed by a dist-upgrade. */
  readonly removals?: readonly string[];
  /** Installed packages that nobody needs any more: `apt-get autoremove` would remove them. */
  readonly unused?: readonly string[];
  /** Versions of installed packages that differ from the usual ones; an empty one for a package that is not installed. */
  readonly installed?: Readonly<Record<string, string>>;
  readonly repositories?: readonly RepositorySpec[];
  readonly subscribed?: boolean;
  /** Text of `dpkg --audit` when something was left half done. */
  readonly dpkgAudit?: string;
  readonly fileSystems?: Readonly<Record<string, FileSystemSpec>>;
  readonly zfs?: 'absent' | 'healthy' | 'degraded';
  /** Ids of the Ceph OSDs on it. */
  readonly osds?: readonly number[];
  readonly failedUnits?: readonly string[];
  /** Interfaces and bridges; `eno1` and `vmbr0` when missing. */
  readonly links?: readonly string[];
  /** How many links corosync has. */
  readonly corosyncLinks?: number;
  /** What its kernel complains of at every boot. */
  readonly kernelErrors?: readonly string[];
  /** Units of Proxmox VE that are not active, with what they are instead; a boot starts them. */
  readonly sickUnits?: Readonly<Record<string, string>>;
  /** Storages that it cannot reach until its next boot. */
  readonly missingStorages?: readonly string[];
  /** How large and how full its own storages are, where that differs from other nodes. */
  readonly storageRoom?: Readonly<Record<string, FileSystemSpec>>;
  readonly rebootRequired?: readonly string[];
  /** Packages that were installed after the last boot. */
  readonly installedAfterBoot?: readonly string[];
  /** What proxroll remembers of its earlier boots. */
  readonly quickBoots?: 'earned' | 'lost';
  /** How long ago a backup of its guests ended before it began, because the storage was away. */
  readonly backupJobFailedMs?: number;
  /** Text of `/etc/proxroll/hold`. */
  readonly hold?: string;
  /** Further files outside of `/etc/pve` that commands read: text by path. */
  readonly files?: Readonly<Record<string, string>>;
  readonly proxlb?: boolean;
  /** Whether its clock is synchronised, and how far it is off. */
  readonly clock?: { readonly synchronised?: boolean; readonly offsetMs?: number };
  /** What ssh to it meets. */
  readonly login?: 'works' | 'host-key' | 'refused';
  readonly off?: boolean;
  /** Its web interface, or who signs there. */
  readonly authority?: CertificateAuthoritySpec;
  readonly tls?: TlsServerSpec;
  /** Nominal time from power to ssh. */
  readonly bootMs?: number;
  /** Nominal time from the last guest's stop to darkness. */
  readonly shutdownMs?: number;
}

export interface PackageSpec {
  readonly name: string;
  /** Missing when it is not installed yet. */
  readonly from?: string;
  readonly to: string;
  readonly origin?: string;
  readonly bytes?: number;
}

export interface RepositorySpec {
  readonly uri: string;
  readonly suite: string;
  readonly component: string;
  /** False for one whose signature apt could not check, and that it takes all the same. */
  readonly trusted?: boolean;
  /** Who made it, as its release file says; Debian or Proxmox at their own addresses, else nobody. */
  readonly origin?: string;
}

export interface FileSystemSpec {
  readonly totalBytes: number;
  readonly freeBytes: number;
}

export const osNames = ['debian', 'fedora', 'alpine', 'arch', 'suse'] as const;
export type OsName = (typeof osNames)[number];

export interface OsSpec extends Pick<
  NodeSpec,
  | 'pending'
  | 'held'
  | 'installed'
  | 'unused'
  | 'kernel'
  | 'kernels'
  | 'failedUnits'
  | 'fileSystems'
  | 'files'
  | 'rebootRequired'
  | 'address'
> {
  /** Debian when missing. */
  readonly system?: OsName;
  /** Services that run, without those of every Debian. */
  readonly services?: readonly string[];
  /** Containers of Docker that run in it; a new `containerd.io` leaves them stopped. */
  readonly containers?: readonly string[];
  /** Those of them without a restart policy: they end with the guest. */
  readonly startedByHand?: readonly string[];
  /** Packages whose post-installation script fails. */
  readonly failing?: readonly string[];
  /** Those whose script never ends. */
  readonly hanging?: readonly string[];
  /** Those of them that do not come up with a restart. */
  readonly losesServices?: readonly string[];
  /** How long after its start nobody gets in yet. */
  readonly answersAfterMs?: number;
  /** Its kernel hangs at the first start after something was installed. */
  readonly hangsOnceUpgraded?: boolean;
  /** Proxmox Backup Server or OpenMediaVault. */
  readonly product?: 'pbs' | 'omv';
  /** Its datastores, with the maintenance mode that they are in; empty for one that is open. */
  readonly stores?: Readonly<Record<string, string>>;
  /** Who is at work there. */
  readonly work?: readonly ClientWorkSpec[];
  /** Parts of OpenMediaVault with settings that a person has changed and not applied, and those that an upgrade changes. */
  readonly settings?: readonly string[];
  readonly changesSettings?: readonly string[];
  /** Its Samba is older than 4.17. */
  readonly oldSamba?: boolean;
  /** Its interface gets another name once something was installed. */
  readonly renamesLinks?: boolean;
  /** Further addresses that it has, or says that it has. */
  readonly alsoAt?: readonly string[];
  readonly authority?: CertificateAuthoritySpec;
  readonly tls?: TlsServerSpec;
  readonly manager?: ProxyManagerSpec;
}

/** Who signs certificates on a machine, with the files of a user. */
export interface CertificateAuthoritySpec {
  /** `ca` when missing. */
  readonly user?: string;
  /** From the home folder of that user on; `ca.crt` and `ca.key` when missing. */
  readonly certificate?: string;
  readonly key?: string;
  /** It is the one of smallstep. */
  readonly step?: boolean;
  /** It leaves all names out but the first, as openssl does unless told otherwise. */
  readonly dropsNames?: boolean;
  /** It signs for these as well, whatever it is asked for. */
  readonly addsNames?: readonly string[];
  /** How long it lives from the beginning of the world on; years when missing. */
  readonly leftMs?: number;
  /** Its key is another one than that which has signed the certificates in use. */
  readonly isNew?: boolean;
}

/** A server that reads its certificate from files when it is told to. */
export interface TlsServerSpec {
  readonly certificate: string;
  readonly key: string;
  /** Of the certificate that it has when the world begins; none when missing. */
  readonly names?: readonly string[];
  readonly leftMs?: number;
  /** How often it is told and goes on with what it had. */
  readonly ignoresReloads?: number;
  /** Names that its machine puts into every request beside those that it is told. */
  readonly requestsAlso?: readonly string[];
}

/** Nginx Proxy Manager: its certificates by their names, and which of them each host has. */
export interface ProxyManagerSpec {
  readonly certificates?: Readonly<
    Record<
      string,
      {
        readonly names?: readonly string[];
        readonly leftMs?: number;
        readonly provider?: string;
        /** Somebody has put another one into its folder, which lives as long. */
        readonly replacedLeftMs?: number;
      }
    >
  >;
  readonly hosts?: Readonly<Record<string, string>>;
  /** 404 hosts. */
  readonly deadHosts?: Readonly<Record<string, string>>;
  /** By the port on which they are served. */
  readonly streams?: Readonly<Record<string, string>>;
  /** Names of hosts whose configuration nginx does not accept. */
  readonly offline?: readonly string[];
  /** 2.15.1 when missing. */
  readonly version?: string;
  /** The port of its hosts; 443 when missing. */
  readonly sitesPort?: number;
  /** The account sees only what it has made itself, which is nothing. */
  readonly seesOwn?: boolean;
  readonly ignoresReloads?: number;
  readonly secondFactor?: boolean;
  readonly readOnly?: boolean;
}

/** Somebody at work on a machine, from some moment on and for some time. */
export interface ClientWorkSpec {
  /** A task of a backup server: `backup`, `verificationjob`. */
  readonly task?: string;
  /** A user who writes a file over SMB. */
  readonly writer?: string;
  /** `tank:vm/105`, or the path of the file. */
  readonly of: string;
  readonly afterMs?: number;
  readonly forMs: number;
}

/** A machine outside of the cluster, by its address. */
export interface MachineSpec extends OsSpec, Pick<NodeSpec, 'bootMs' | 'shutdownMs' | 'login' | 'off'> {
  readonly name?: string;
}

export interface PrometheusSpec {
  /** `192.0.2.9:9090` */
  readonly at: string;
  /** `192.0.2.5:9100` */
  readonly targets: readonly string[];
  /** How often it asks them. */
  readonly everyMs?: number;
}

export interface UnifiControllerSpec {
  /** By their hardware address. */
  readonly devices: Readonly<Record<string, UnifiDeviceSpec>>;
  /** On which device each link of a node hangs, by the node's name; of another machine by its address. `-`: on none of these. */
  readonly cables?: Readonly<Record<string, readonly string[]>>;
  /** So many links of each node are on its list of clients; it has dropped the others, whose ports are up. All when missing. */
  readonly listedLinks?: number;
  readonly site?: string;
  /** How often its devices report, and how long they fetch a firmware. */
  readonly reportsEveryMs?: number;
  readonly downloadMs?: number;
  /** How old its newest backup is when the world begins; an hour when missing. */
  readonly backupAgeMs?: number;
  /** Its account may only look. */
  readonly readOnly?: boolean;
  /** It is no console but the application alone, with an API of its own. */
  readonly classic?: boolean;
  /** Its account wants a second factor. */
  readonly secondFactor?: boolean;
}

export interface UnifiDeviceSpec {
  readonly type: 'udm' | 'ugw' | 'usw' | 'uap';
  readonly name?: string;
  readonly model?: string;
  /** The device between it and the way out. */
  readonly uplink?: string;
  /** It reaches that by radio. */
  readonly mesh?: boolean;
  readonly version?: string;
  /** The firmware that its controller offers. */
  readonly newer?: string;
  /** As its controller calls it, whatever happens. */
  readonly state?: number;
  readonly bootMs?: number;
  readonly neverReturns?: boolean;
  /** Its agent hangs: nothing is heard of it until it starts anew. */
  readonly isDeaf?: boolean;
  /** Nobody gets in over ssh. */
  readonly withoutSsh?: boolean;
  /** How many of the first orders are accepted and not followed. */
  readonly ignoresOrders?: number;
  /** How many are never heard, and of how many that are followed the answer is lost. */
  readonly losesOrders?: number;
  readonly losesAnswers?: number;
}

export interface GuestSpec {
  /** The Debian inside it; nobody gets in where it is missing. */
  readonly inside?: OsSpec;
  readonly kind?: 'qemu' | 'lxc';
  readonly name?: string;
  /** Its node. */
  readonly on: string;
  readonly memoryBytes?: number;
  /** What it takes of its memory while it runs; all when missing. */
  readonly takesBytes?: number;
  readonly cores?: number;
  readonly status?: 'running' | 'stopped' | 'paused';
  readonly template?: boolean;
  readonly tags?: readonly string[];
  readonly lock?: string;
  readonly onBoot?: boolean;
  /** Storage of its disk; `shared` and `local` exist in every world. */
  readonly storage?: string;
  readonly diskBytes?: number;
  /** Further lines of its config, by key: `hostpci0`, `ide2`, `mp0`, … */
  readonly config?: Readonly<Record<string, string>>;
  readonly ha?: HaResourceSpec;
  /** How long it takes to shut down when asked; `never` for one that ignores ACPI. */
  readonly shutdownMs?: number | 'never';
  readonly startMs?: number;
  /** Its last backup; of the last night, and made, when missing. */
  readonly backup?:
    | 'none'
    | {
        readonly ageMs?: number;
        readonly failed?: boolean;
        readonly storage?: string;
        /** It was removed from its storage; its log is still there. */
        readonly deleted?: boolean;
        /** It was made of a guest of this kind that had the same VMID and has been destroyed since. */
        readonly ofDestroyed?: 'qemu' | 'lxc';
      };
  /** How long it has run when the world begins; a day when missing. */
  readonly upForMs?: number;
  /** Replicas of its volumes, by node. */
  readonly replicas?: Readonly<Record<string, ReplicaSpec>>;
  /** A line stands in its config file that belongs in none. */
  readonly damaged?: boolean;
  /** Storages that Proxmox VE itself finds unavailable for it, by node, although they are broadcast as available. */
  readonly unavailable?: Readonly<Record<string, readonly string[]>>;
  /** Names of snapshots, without memory. */
  readonly snapshots?: readonly string[];
  /** Its disks lie where no snapshots can be made. */
  readonly withoutSnapshots?: boolean;
}

export interface ReplicaSpec {
  /** How long ago it was synced when the world begins; missing for never. */
  readonly ageMs?: number;
  readonly error?: string;
  readonly disabled?: boolean;
}

export interface StorageSpec {
  readonly type?: string;
  readonly shared?: boolean;
  readonly content?: string;
  /** The nodes that may use it; all when missing. */
  readonly nodes?: readonly string[];
  readonly totalBytes?: number;
  readonly usedBytes?: number;
  /** The guest that serves it: nobody sees it while that does not run. */
  readonly servedBy?: number;
  /** The server that storage.cfg names for it. */
  readonly server?: string;
}

export interface QuorumSpec {
  readonly twoNode?: boolean;
  /** `on`: the guest that it runs in; a machine at 10.99.0.250 unless given. */
  readonly qdevice?: { readonly votes?: number; readonly connected?: boolean; readonly on?: number };
}

export interface HaSpec {
  /** Who is master at the start; the first node otherwise. */
  readonly master?: string;
  readonly rules?: readonly HaRuleSpec[];
}

/** A node-affinity rule (PVE 9), or a group that is restricted when `strict` (PVE 8); with `affinity` a rule between services, without nodes. */
export interface HaRuleSpec {
  readonly services: readonly string[];
  readonly nodes?: readonly string[];
  /** By node, 0 where missing: the manager takes those with the highest as long as one of them is there. */
  readonly priorities?: Readonly<Record<string, number>>;
  readonly strict?: boolean;
  readonly affinity?: 'positive' | 'negative';
}

export interface HaResourceSpec {
  readonly state?: 'started' | 'stopped' | 'ignored' | 'disabled';
  readonly failback?: boolean;
  readonly comment?: string;
}

export interface CephSpec {
  /** Health checks that are raised from the start, by code. */
  readonly checks?: Readonly<Record<string, { readonly severity?: string; readonly message?: string }>>;
  readonly nooutHosts?: readonly string[];
  /** Set for the whole cluster: `noout`, `norebalance`, … */
  readonly flags?: readonly string[];
  /** Nodes with a monitor, and with a manager, the active one first; all with OSDs when missing. */
  readonly monitors?: readonly string[];
  readonly managers?: readonly string[];
  /** How many hosts may be down before data cannot be reached. */
  readonly spareHosts?: number;
  /** How long it takes to copy what a host has missed; 20 s when missing. */
  readonly healingMs?: number;
}

/** Nominal durations, as measured on real hosts where somebody has. */
export interface SimLatencies {
  readonly sshMs: number;
  readonly localMs: number;
  /** An ssh connection to a host that is off: `No route to host`. */
  readonly unreachableMs: number;
  readonly pveshMs: number;
  readonly qmMs: number;
  /** `qm migrate`, `start`, `stop` of a guest that the HA manager has in hand. */
  readonly haRequestMs: number;
  readonly aptUpdateMs: number;
  readonly aptSimulateMs: number;
  readonly downloadBytesPerS: number;
  /** Unpack and set up one package. */
  readonly packageMs: number;
  readonly kernelPackageMs: number;
  readonly migrationBytesPerS: number;
  readonly diskCopyBytesPerS: number;
  /** A live migration before its first byte: target process, tunnel. */
  readonly migrationStartMs: number;
  readonly migrationEndMs: number;
  readonly bootMs: number;
  /** The same without firmware and boot loader. */
  readonly kexecMs: number;
  /** From the end of a soft reboot's shutdown to ssh. */
  readonly programsMs: number;
  readonly shutdownMs: number;
  /** From ssh to membership, after a boot. */
  readonly rejoinMs: number;
  readonly leaveMs: number;
  /** Until corosync gives up a node that went silent. */
  readonly silentMs: number;
  /** pvestatd's first broadcast after the membership. */
  readonly firstMetricsMs: number;
  readonly metricsMs: number;
  readonly staleMs: number;
  readonly guestStartMs: number;
  readonly guestShutdownMs: number;
  readonly snapshotMs: number;
  readonly haTickMs: number;
  readonly haAcceptMs: number;
  readonly haLrmModeMs: number;
  readonly haNodeStatusMs: number;
  readonly haUnknownMs: number;
  readonly haFenceMs: number;
  readonly haRecoverMs: number;
  readonly haMasterLostMs: number;
  readonly watchdogMs: number;
  /** pmxcfs takes away a lock folder that was not refreshed for so long. */
  readonly lockLifeMs: number;
}

export const defaultLatencies: SimLatencies = {
  sshMs: 60,
  localMs: 10,
  unreachableMs: 3_000,
  pveshMs: 800,
  qmMs: 650,
  haRequestMs: 2_700,
  aptUpdateMs: 6_000,
  aptSimulateMs: 700,
  downloadBytesPerS: 20_000_000,
  packageMs: 1_500,
  kernelPackageMs: 20_000,
  migrationBytesPerS: 600_000_000,
  diskCopyBytesPerS: 100_000_000,
  migrationStartMs: 4_000,
  migrationEndMs: 3_000,
  bootMs: 90_000,
  kexecMs: 40_000,
  programsMs: 6_000,
  shutdownMs: 12_000,
  rejoinMs: 6_000,
  leaveMs: 500,
  silentMs: 8_000,
  firstMetricsMs: 8_000,
  metricsMs: 10_000,
  staleMs: 300_000,
  guestStartMs: 1_000,
  guestShutdownMs: 8_000,
  snapshotMs: 3_000,
  haTickMs: 5_000,
  haAcceptMs: 5_000,
  haLrmModeMs: 11_000,
  haNodeStatusMs: 30_000,
  haUnknownMs: 50_000,
  haFenceMs: 80_000,
  haRecoverMs: 130_000,
  haMasterLostMs: 120_000,
  watchdogMs: 60_000,
  lockLifeMs: 120_000,
};

export const KiB = 1024;
export const MiB = 1024 * KiB;
export const GiB = 1024 * MiB;
