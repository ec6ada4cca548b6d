/**
 * The initial state of a simulated world, as plain data that can be saved, compared and varied. Sizes are in bytes and
 * durations in milliseconds. Every omitted field has a healthy default, so a spec lists only what is special.
 */

export interface WorldSpec {
  /** The cluster's name. */
  readonly name?: string;
  /** The default is true with two or more nodes. A standalone node has no quorum and no membership. */
  readonly clustered?: boolean;
  readonly nodes: Readonly<Record<string, NodeSpec>>;
  readonly guests?: Readonly<Record<number, GuestSpec>>;
  readonly storages?: Readonly<Record<string, StorageSpec>>;
  /** Machines outside the cluster, by IP address. */
  readonly machines?: Readonly<Record<string, MachineSpec>>;
  /** UniFi controllers, by IP address. */
  readonly controllers?: Readonly<Record<string, UnifiControllerSpec>>;
  /** The Prometheus server that scrapes the exporters. */
  readonly prometheus?: PrometheusSpec;
  /** The address of an Alertmanager, such as `192.0.2.9:9093`. */
  readonly alertmanager?: string;
  readonly quorum?: QuorumSpec;
  /** The routes that lead through a guest or a physical router. */
  readonly routes?: readonly RouteSpec[];
  /** The address of each host name that the nodes can resolve, besides those in their `/etc/hosts`. */
  readonly hostNames?: readonly { readonly name: string; readonly address: string }[];
  /** The addresses of hosts outside the cluster that are always up and answer on every port, such as a NAS or a name server. */
  readonly otherHosts?: readonly string[];
  /** The files that earlier runs have left in proxroll's state folder, by relative path. */
  readonly stateFiles?: Readonly<Record<string, string>>;
  readonly ha?: HaSpec;
  readonly ceph?: CephSpec;
  readonly latencies?: Partial<SimLatencies>;
  /** Resource mappings, by name. `path` is the folder of a directory mapping, by default `/srv/share`. */
  readonly mappings?: Readonly<
    Record<
      string,
      { readonly kind: 'pci' | 'usb' | 'dir'; readonly nodes: readonly string[]; readonly live?: boolean; readonly path?: string }
    >
  >;
  /** SDN networks that exist on only some nodes, by name. */
  readonly networks?: Readonly<Record<string, readonly string[]>>;
  readonly backupJobs?: readonly BackupJobSpec[];
  /** The versions that were rejected before the simulation began. */
  readonly rejections?: readonly RejectionSpec[] | 'damaged';
  /** The `crs` option of datacenter.cfg. */
  readonly crs?: string;
  /** The network in the `migration` option of datacenter.cfg. */
  readonly migrationNetwork?: string;
  /** The speed of the link that each node's migrations share, in Mbit/s. The default is 10,000. */
  readonly linkMbit?: number;
  /** Makes the nodes log the harmless kernel errors of real ones. */
  readonly kernelNoise?: boolean;
  /** The `max_workers` option of datacenter.cfg. */
  readonly maxWorkers?: number;
}

export type PveMajor = 8 | 9;

export interface NodeSpec {
  readonly address?: string;
  /** Additional addresses in other networks. */
  readonly addresses?: readonly string[];
  /** The address of the second corosync link. */
  readonly secondAddress?: string;
  readonly votes?: number;
  readonly pve?: PveMajor;
  /** The ID of the current boot. By default it is random. */
  readonly bootId?: string;
  /** The IDs of earlier boots of the running kernel that ended without a shutdown, oldest first. */
  readonly crashedBoots?: readonly string[];
  /** The node's uptime at the start of the simulation. The default is about a month. */
  readonly upForMs?: number;
  readonly memoryBytes?: number;
  /** The memory that the host uses apart from its guests. The default is 2 GiB. */
  readonly otherMemoryBytes?: number;
  /** The size that the ZFS ARC grows to while memory is free. If omitted, the node reports no ARC. */
  readonly arcBytes?: number;
  readonly cpus?: number;
  readonly cpuModel?: string;
  /** The packages that apt would install, in apt's order. */
  readonly pending?: readonly PackageSpec[];
  /** The release of a kernel among the pending packages, as `uname -r` will print it: `6.17.4-1-pve`. */
  readonly newKernel?: string;
  /** A kernel of a later series, which comes with a new version of `proxmox-default-kernel`. */
  readonly newSeries?: string;
  /** The running kernel. */
  readonly kernel?: string;
  /** Other installed kernels. If one is newer than the running kernel, a reboot is due. */
  readonly kernels?: readonly string[];
  readonly pinnedKernel?: string;
  /** The age of that pin at the start of the simulation. */
  readonly pinnedForMs?: number;
  /** The default kernel set in `/etc/default/grub`, which proxmox-boot-tool does not know about. */
  readonly grubDefault?: string;
  /** Block devices other than the root disk and its volume group, with their lsblk type: `{ 'data-dump': 'lvm', md0: 'raid1' }`. */
  readonly blockDevices?: Readonly<Record<string, string>>;
  /**
   * The UUIDs of the EFI partitions that proxmox-boot-tool manages. If omitted, the node uses plain GRUB. With `staleEsp`, all
   * but the first contain only the running kernel.
   */
  readonly esps?: readonly string[];
  /** The default is systemd-boot if the node has EFI partitions, and GRUB otherwise. */
  readonly loader?: 'systemd-boot' | 'grub';
  /** The firmware rejects writes to EFI variables. */
  readonly readOnlyFirmware?: boolean;
  /**
   * The device that holds `/boot/grub`: an ext4 logical volume, as the Proxmox VE installer creates, or a plain partition such
   * as `/dev/sda2`.
   */
  readonly grubOn?: string;
  readonly staleEsp?: boolean;
  /** The free space on each of the `esps` (700 by default), and the size of a kernel with its initrd (100). */
  readonly espFreeMib?: number;
  readonly kernelMib?: number;
  /** Packages that are on hold in apt, locked to their version in dnf, or held by a constraint in apk's world. */
  readonly held?: readonly string[];
  /** A command whose line contains one of these texts never ends, as if it touched a share whose server is gone. */
  readonly blockedCommands?: readonly string[];
  /** Packages that a dist-upgrade would remove. */
  readonly removals?: readonly string[];
  /** Packages that `apt-get autoremove` would remove. */
  readonly unused?: readonly string[];
  /** Overrides for the default package versions. An empty version means that the package is not installed. */
  readonly installed?: Readonly<Record<string, string>>;
  readonly repositories?: readonly RepositorySpec[];
  readonly subscribed?: boolean;
  /** The output of `dpkg --audit` if packages were left half-installed. */
  readonly dpkgAudit?: string;
  readonly fileSystems?: Readonly<Record<string, FileSystemSpec>>;
  /** The size in bytes of each package in apt's cache, by `name=version`. `fileSystems` already counts them as used. */
  readonly downloaded?: Readonly<Record<string, number>>;
  readonly zfs?: 'absent' | 'healthy' | 'degraded';
  /** The node's ZFS pools. The default is `rpool`. */
  readonly zfsPools?: readonly string[];
  /** These ZFS pools were imported by hand, so they are missing after a boot. */
  readonly zfsPoolsLostAtBoot?: readonly string[];
  /** The ZFS pools that are being resilvered. */
  readonly resilvering?: readonly string[];
  /** What a person has unlocked, such as `zfs tank/safe`, `luks data` or `secret-store vault`. */
  readonly unlocked?: readonly string[];
  /** The storage systems that the node uses. A storage of type `drbd` implies DRBD. */
  readonly redundantStorage?: readonly ('drbd' | 'multipath' | 'glusterfs' | 'nvme')[];
  /** How long after a boot the node's DRBD copy or GlusterFS brick is out of date, or its second path is missing. */
  readonly resyncMs?: number;
  /** True if the node's DRBD disk, GlusterFS brick or second path has failed for good. */
  readonly redundancyFailed?: boolean;
  /** The IDs of the node's Ceph OSDs. */
  readonly osds?: readonly number[];
  readonly failedUnits?: readonly string[];
  /** Network interfaces and bridges. The default is `eno1` and `vmbr0`. */
  readonly links?: readonly string[];
  /** The number of corosync links. */
  readonly corosyncLinks?: number;
  /** Errors that the kernel logs at every boot. */
  readonly kernelErrors?: readonly string[];
  /** The state of each Proxmox VE unit that is not active. A reboot starts these units again. */
  readonly sickUnits?: Readonly<Record<string, string>>;
  /** Storages that the node cannot reach until its next boot. */
  readonly missingStorages?: readonly string[];
  /** The size and usage of local storages, where they differ from other nodes. */
  readonly storageRoom?: Readonly<Record<string, FileSystemSpec>>;
  /** How full the metadata of each LVM-thin storage is. */
  readonly thinMetadataPercent?: Readonly<Record<string, number>>;
  /** The size of the metadata of each LVM-thin storage. The default is 1024. */
  readonly thinMetadataMib?: Readonly<Record<string, number>>;
  /** `thin_pool_autoextend_threshold` in lvm.conf. The default is 100. */
  readonly thinThreshold?: number;
  /** The same setting in the profile of an LVM-thin storage's pool, which overrides lvm.conf. */
  readonly thinProfileThreshold?: Readonly<Record<string, number>>;
  readonly rebootRequired?: readonly string[];
  /** Packages that were installed after the last boot. */
  readonly installedAfterBoot?: readonly string[];
  /** The result of earlier kexec reboots, as recorded in proxroll's state folder. */
  readonly quickBoots?: 'earned' | 'lost';
  /** How long ago a backup job on this node failed to start because its storage was unavailable. */
  readonly backupJobFailedMs?: number;
  /** The content of `/etc/proxroll/hold`. */
  readonly hold?: string;
  /** The contents of additional files outside `/etc/pve`, by path. */
  readonly files?: Readonly<Record<string, string>>;
  readonly proxlb?: boolean;
  /** The state of ProxPatch's service, if it is installed. `enabled` means stopped but enabled. The simulated service never patches. */
  readonly proxpatch?: 'active' | 'enabled' | 'off';
  /** Whether the clock is synchronised, and its offset from the real time. */
  readonly clock?: { readonly synchronised?: boolean; readonly offsetMs?: number };
  /** The only port on which sshd listens. If omitted, the node answers on whichever port is configured. */
  readonly sshPort?: number;
  /** The outcome of an SSH login. */
  readonly login?: 'works' | 'host-key' | 'refused';
  readonly off?: boolean;
  /** The certificate authority on this node. `tls` describes its web interface. */
  readonly authority?: CertificateAuthoritySpec;
  readonly tls?: TlsServerSpec;
  /** The nominal time from power-on until SSH responds. */
  readonly bootMs?: number;
  /** The nominal time from the last guest's shutdown until the node is off. */
  readonly shutdownMs?: number;
}

export interface PackageSpec {
  readonly name: string;
  /** The installed version. It is omitted for a package that is not installed yet. */
  readonly from?: string;
  readonly to: string;
  readonly origin?: string;
  readonly bytes?: number;
  /** The source package. By default it has the package's name, or the name of the series for a kernel. */
  readonly source?: string;
  /** The CVE ids that the new changelog entry names, or what is wrong with the changelog. By default the entry names none. */
  readonly changelog?: readonly string[] | 'unreachable' | 'missing' | 'malformed' | 'huge';
  /** True if its post-installation script creates `/run/reboot-required`. The script of dbus always does. */
  readonly requestsReboot?: boolean;
  /** True if its installation stops the running containers, and leaves them stopped. */
  readonly stopsContainers?: boolean;
  /** Older versions that the repository offers too. The name of a kernel image changes with its version. */
  readonly older?: readonly string[];
  /** The packages whose pending version this one depends on. */
  readonly needs?: readonly string[];
  /** The packages that apt removes for this one, unless they get their pending version too. */
  readonly breaks?: readonly string[];
}

export interface RejectionSpec {
  readonly package: string;
  readonly version: string;
  readonly reason?: string;
  /** A VMID, or the name of a node or another machine. */
  readonly machine?: string;
}

export interface RepositorySpec {
  readonly uri: string;
  readonly suite: string;
  readonly component: string;
  /** False if apt uses the repository although it could not verify the signature. */
  readonly trusted?: boolean;
  /** The `Origin` field of the release file. The default is Debian or Proxmox for their official addresses, and none otherwise. */
  readonly origin?: string;
}

export interface FileSystemSpec {
  readonly totalBytes: number;
  readonly freeBytes: number;
}

export const osNames = ['debian', 'fedora', 'alpine', 'arch', 'suse', 'haos'] as const;
export type OsName = (typeof osNames)[number];

export interface OsSpec extends Pick<
  NodeSpec,
  | 'pending'
  | 'held'
  | 'blockedCommands'
  | 'unlocked'
  | 'resilvering'
  | 'installed'
  | 'unused'
  | 'kernel'
  | 'kernels'
  | 'failedUnits'
  | 'fileSystems'
  | 'downloaded'
  | 'files'
  | 'rebootRequired'
  | 'installedAfterBoot'
  | 'removals'
  | 'address'
> {
  /** The default is Debian. */
  readonly system?: OsName;
  /** Running services, in addition to those that every Debian system has. */
  readonly services?: readonly string[];
  /** Running Docker containers. */
  readonly containers?: readonly string[];
  /** Containers that have no restart policy and therefore stay stopped after a reboot. */
  readonly startedByHand?: readonly string[];
  /** What a boot ends for good, such as `container game` (with `--rm`), `service sync.service` (transient) or `program python bot.py`. */
  readonly ephemeral?: readonly string[];
  /** It has no effect, because every write is saved before a rollback. Released scenarios may still have the key. */
  readonly databaseFiles?: readonly { readonly path: string; readonly ageMs?: number }[];
  /** Packages whose post-installation script fails. */
  readonly failing?: readonly string[];
  /** Packages whose post-installation script never finishes. */
  readonly hanging?: readonly string[];
  /** Services and containers that fail to start when the system restarts after an upgrade. */
  readonly losesServices?: readonly string[];
  /** What the machine's `update` command does. By default it succeeds after a minute. */
  readonly updateCommand?: UpdateCommandSpec;
  /** The versions of its applications, by name. Without an entry, an application cannot say whether it has a new one. */
  readonly applications?: Readonly<Record<string, ApplicationSpec>>;
  /** The time from the start of the guest until it accepts connections. */
  readonly answersAfterMs?: number;
  /** The kernel hangs at the first boot after a package was installed. */
  readonly hangsOnceUpgraded?: boolean;
  /** The installed product: Proxmox Backup Server or OpenMediaVault. */
  readonly product?: 'pbs' | 'omv';
  /** The maintenance mode of each datastore. An empty string means that the datastore is online. */
  readonly stores?: Readonly<Record<string, string>>;
  /** The backup tasks and file writes of this machine's clients. */
  readonly work?: readonly ClientWorkSpec[];
  /** OpenMediaVault modules with unapplied changes. `changesSettings` lists the modules that an upgrade changes. */
  readonly settings?: readonly string[];
  readonly changesSettings?: readonly string[];
  /** Samba is older than 4.17. */
  readonly oldSamba?: boolean;
  /** The network interface gets a different name after a package was installed. */
  readonly renamesLinks?: boolean;
  /** Additional addresses that the machine has or claims to have. */
  readonly alsoAt?: readonly string[];
  readonly authority?: CertificateAuthoritySpec;
  readonly tls?: TlsServerSpec;
  readonly manager?: ProxyManagerSpec;
}

export interface ApplicationSpec {
  /** It creates the application if no tag, service or container does. */
  readonly kind?: 'community-script' | 'compose' | 'pihole';
  /** The version at the start of the simulation. The default is 1.0. */
  readonly installed?: string;
  readonly released?: string;
  /** Its script installs the release, but has no check that shows it. */
  readonly hasNoCheck?: boolean;
  /** The HTTP status with which its server refuses a check. */
  readonly checkStatus?: number;
  readonly folder?: string;
  readonly isInPortainer?: boolean;
  /** What its updater does with a new release, instead of the machine's `updateCommand`. */
  readonly update?: UpdateCommandSpec;
}

export interface UpdateCommandSpec {
  /** The command waits for something instead of working. */
  readonly isIdle?: boolean;
  /** The services that the command stops, and does not start again. */
  readonly stops?: readonly string[];
  /** How long the command runs unless it is stopped. */
  readonly forMs?: number;
  readonly exitCode?: number;
  readonly prints?: readonly string[];
  /** Services that fail, and containers that keep crashing, with the new version of the application. */
  readonly breaks?: readonly string[];
  /** The command installs all pending packages, as many community scripts do. With `without-pins` it drops its environment first. */
  readonly upgrades?: 'all' | 'without-pins';
  /** The one `update` setting that updates the machine's application. Any other exits with 0 and changes nothing. */
  readonly updatedBy?: string;
  /** The application is up to date, and the command says so as the shipped recipes do. */
  readonly unchanged?: boolean;
  /** The command creates `/run/reboot-required`. */
  readonly requestsReboot?: boolean;
}

/** A certificate authority whose files belong to one user of the machine. */
export interface CertificateAuthoritySpec {
  /** The default is `ca`. */
  readonly user?: string;
  /** The paths are relative to the user's home folder. The defaults are `ca.crt` and `ca.key`. */
  readonly certificate?: string;
  readonly key?: string;
  /** The authority is a smallstep CA. */
  readonly step?: boolean;
  /** The authority drops every name but the first, as openssl does by default. */
  readonly dropsNames?: boolean;
  /** The authority adds these names to every certificate, whatever was requested. */
  readonly addsNames?: readonly string[];
  /** The remaining validity at the start of the simulation. The default is several years. */
  readonly leftMs?: number;
  /** The authority's key differs from the one that signed the certificates in use. */
  readonly isNew?: boolean;
}

/** A server that loads its certificate from files when it is reloaded. */
export interface TlsServerSpec {
  readonly certificate: string;
  readonly key: string;
  /** The names in the initial certificate. If omitted, the server starts without a certificate. */
  readonly names?: readonly string[];
  readonly leftMs?: number;
  /** The number of reloads after which the server still serves its old certificate. */
  readonly ignoresReloads?: number;
  /** Names that the machine adds to every signing request. */
  readonly requestsAlso?: readonly string[];
}

/** An Nginx Proxy Manager instance, with its certificates by name and the certificate that each host uses. */
export interface ProxyManagerSpec {
  readonly certificates?: Readonly<
    Record<
      string,
      {
        readonly names?: readonly string[];
        readonly leftMs?: number;
        readonly provider?: string;
        /** The remaining validity of a certificate that somebody has put into the folder by hand. */
        readonly replacedLeftMs?: number;
      }
    >
  >;
  readonly hosts?: Readonly<Record<string, string>>;
  /** The hosts that the manager calls "404 hosts". */
  readonly deadHosts?: Readonly<Record<string, string>>;
  /** The certificate of each stream, by port. */
  readonly streams?: Readonly<Record<string, string>>;
  /** The hosts whose configuration nginx rejects. */
  readonly offline?: readonly string[];
  /** The default is 2.15.1. */
  readonly version?: string;
  /** The port on which the hosts are served. The default is 443. */
  readonly sitesPort?: number;
  /** The account can see only the items that it created, and it has created none. */
  readonly seesOwn?: boolean;
  readonly ignoresReloads?: number;
  readonly secondFactor?: boolean;
  readonly readOnly?: boolean;
}

/** A client's backup task or file write, with its start time and duration. */
export interface ClientWorkSpec {
  /** The type of a backup server task, such as `backup` or `verificationjob`. */
  readonly task?: string;
  /** A user who writes a file over SMB. */
  readonly writer?: string;
  /** The target of the work: a backup ID such as `tank:vm/105`, or a file path. */
  readonly of: string;
  readonly afterMs?: number;
  readonly forMs: number;
}

/** A machine outside the cluster. */
export interface MachineSpec extends OsSpec, Pick<NodeSpec, 'bootMs' | 'shutdownMs' | 'login' | 'off'> {
  readonly name?: string;
}

export interface PrometheusSpec {
  /** The address of the server, such as `192.0.2.9:9090`. */
  readonly at: string;
  /** The scrape targets, such as `192.0.2.5:9100`. */
  readonly targets: readonly string[];
  /** The scrape interval. */
  readonly everyMs?: number;
}

export interface UnifiControllerSpec {
  /** The devices, by MAC address. */
  readonly devices: Readonly<Record<string, UnifiDeviceSpec>>;
  /** The device that each link of a host is plugged into, by node name or machine address. `-` means a device of another network. */
  readonly cables?: Readonly<Record<string, readonly string[]>>;
  /**
   * How many links of each node appear in the client list. The others are missing although their ports are up. The default is
   * all links.
   */
  readonly listedLinks?: number;
  readonly site?: string;
  /** The interval at which devices report. `downloadMs` is the duration of a firmware download. */
  readonly reportsEveryMs?: number;
  readonly downloadMs?: number;
  /** The age of the newest controller backup at the start of the simulation. The default is one hour. */
  readonly backupAgeMs?: number;
  /** The account has read-only access. */
  readonly readOnly?: boolean;
  /** The controller is the standalone Network application, whose API differs from that of a UniFi OS console. */
  readonly classic?: boolean;
  /** The account requires two-factor authentication. */
  readonly secondFactor?: boolean;
}

export interface UnifiDeviceSpec {
  readonly type: 'udm' | 'ugw' | 'usw' | 'uap';
  readonly name?: string;
  readonly model?: string;
  /** The upstream device. */
  readonly uplink?: string;
  /** The uplink is wireless. */
  readonly mesh?: boolean;
  readonly version?: string;
  /** The firmware version that the controller offers. */
  readonly newer?: string;
  /** A fixed state code that the controller always reports for this device. */
  readonly state?: number;
  readonly bootMs?: number;
  readonly neverReturns?: boolean;
  /** The device's agent hangs, so it does not report until it restarts. */
  readonly isDeaf?: boolean;
  /** The device refuses SSH logins. */
  readonly withoutSsh?: boolean;
  /** The number of upgrade commands that are accepted but ignored. */
  readonly ignoresOrders?: number;
  /** The number of upgrade commands that never arrive. `losesAnswers` counts those that are executed but whose response is lost. */
  readonly losesOrders?: number;
  readonly losesAnswers?: number;
}

export interface GuestSpec {
  /** The guest's operating system. If omitted, proxroll cannot run commands in the guest. */
  readonly inside?: OsSpec;
  readonly kind?: 'qemu' | 'lxc';
  readonly name?: string;
  /** The node that the guest is on. */
  readonly on: string;
  /** The guest's IP addresses. By default it has one in 10.98.0.0/16. Its MAC address is that of `net0` in `config`, or else derived from its VMID. */
  readonly addresses?: readonly string[];
  readonly memoryBytes?: number;
  /** The memory that the guest really uses while it runs. The default is all of its memory. */
  readonly takesBytes?: number;
  readonly cores?: number;
  readonly status?: 'running' | 'stopped' | 'paused';
  readonly template?: boolean;
  readonly tags?: readonly string[];
  /** The resource pool that the guest belongs to. */
  readonly pool?: string;
  readonly lock?: string;
  readonly onBoot?: boolean;
  /** The storage of the main disk. `shared` and `local` exist in every world. */
  readonly storage?: string;
  readonly diskBytes?: number;
  /** Additional lines of the guest's configuration, by key, such as `hostpci0`, `ide2` or `mp0`. */
  readonly config?: Readonly<Record<string, string>>;
  readonly ha?: HaResourceSpec;
  /** The duration of a shutdown. `never` means that the guest ignores ACPI requests. */
  readonly shutdownMs?: number | 'never';
  readonly startMs?: number;
  /** The guest's last backup. The default is a successful backup from the previous night. */
  readonly backup?:
    | 'none'
    | (StoredBackupSpec & {
        readonly failed?: boolean;
        /** The backup was removed from its storage, but its log still exists. */
        readonly deleted?: boolean;
        /** The backup belongs to a destroyed guest of this kind that had the same VMID. */
        readonly ofDestroyed?: 'qemu' | 'lxc';
      });
  /** Further backups of the guest. */
  readonly otherBackups?: readonly StoredBackupSpec[];
  /** The size of a new compressed backup. The default is an eighth of the disks in it. */
  readonly archiveBytes?: number;
  /** The time that writing a backup takes. The default is 40 seconds. */
  readonly backupMs?: number;
  /** The machine type with which a VM was started. The default is its pinned one, or else the newest that its node has. */
  readonly runningMachine?: string;
  /** The guest's uptime at the start of the simulation. The default is one day. */
  readonly upForMs?: number;
  /** The replicas of the guest's volumes, by node. */
  readonly replicas?: Readonly<Record<string, ReplicaSpec>>;
  /** The guest's configuration file contains an invalid line. */
  readonly damaged?: boolean;
  /** Storages that the migration check reports as unavailable, by node, although the node broadcasts them as available. */
  readonly unavailable?: Readonly<Record<string, readonly string[]>>;
  /** The names of existing snapshots, which do not include memory. */
  readonly snapshots?: readonly string[];
  /** The guest's storage does not support snapshots. */
  readonly withoutSnapshots?: boolean;
  /** The snapshots that another tool has taken of its ZFS volumes. */
  readonly zfsSnapshots?: readonly string[];
  /** Makes its largest zvol thick, with this much data. */
  readonly thickDataBytes?: number;
}

export interface StoredBackupSpec {
  readonly ageMs?: number;
  readonly storage?: string;
  /** The node that has made the backup. The default is the guest's. */
  readonly node?: string;
  readonly archiveBytes?: number;
  readonly notes?: string;
  readonly protected?: boolean;
  /** An earlier run has made the backup. Any other backup is the user's, whatever its notes say. */
  readonly byProxroll?: boolean;
}

export interface ReplicaSpec {
  /** The time since the last sync, at the start of the simulation. If omitted, the replica was never synced. */
  readonly ageMs?: number;
  readonly error?: string;
  readonly disabled?: boolean;
}

export interface StorageSpec {
  readonly type?: string;
  readonly shared?: boolean;
  readonly content?: string;
  /** The nodes that may use the storage. The default is all nodes. */
  readonly nodes?: readonly string[];
  readonly totalBytes?: number;
  readonly usedBytes?: number;
  /** The guest that serves the storage. The storage is unavailable while that guest is down. */
  readonly servedBy?: number;
  /** The `server` option in storage.cfg. */
  readonly server?: string;
  /** The retention of backups, such as `keep-last=2`. By default all are kept. */
  readonly pruneBackups?: string;
  /** The number of protected backups that each guest may have. By default there is no limit. */
  readonly maxProtectedBackups?: number;
  /** Backups cannot be deleted from a node, as with a backup server's token that may not prune. */
  readonly refusesDeletion?: boolean;
  /** Another storage with the same ZFS pool or folder. Each of them lists, and can delete, the volumes of both. */
  readonly aliasOf?: string;
}

export interface QuorumSpec {
  readonly twoNode?: boolean;
  /** `on` is the guest that runs the QDevice. Without one, it runs on a machine at `address`, by default 10.99.0.250. */
  readonly qdevice?: { readonly votes?: number; readonly connected?: boolean; readonly on?: number; readonly address?: string };
}

export interface RouteSpec {
  /** The guest that forwards the traffic. If omitted, only a physical router does. */
  readonly through?: number;
  /** `qdevice`, the name of a node, or the address of a storage server. */
  readonly to: string;
  /** The nodes that use the route. The default is all. */
  readonly from?: readonly string[];
  /** The guest lies behind a physical router, so the nodes cannot see it. */
  readonly hidden?: boolean;
}

export interface HaSpec {
  /** The initial HA master. The default is the first node. */
  readonly master?: string;
  readonly rules?: readonly HaRuleSpec[];
}

/**
 * A node affinity rule (PVE 9) or an HA group (PVE 8), which is restricted if `strict` is set. With `affinity: negative` its
 * nodes are the ones to avoid. Without `nodes` it is a resource affinity rule.
 */
export interface HaRuleSpec {
  readonly services: readonly string[];
  readonly nodes?: readonly string[];
  /** The priority of each node, 0 by default. The HA manager uses the available nodes with the highest priority. */
  readonly priorities?: Readonly<Record<string, number>>;
  readonly strict?: boolean;
  readonly affinity?: 'positive' | 'negative';
  /** Further keys of the rule's section, which the simulated HA manager ignores. */
  readonly options?: Readonly<Record<string, string>>;
}

export interface HaResourceSpec {
  readonly state?: 'started' | 'stopped' | 'ignored' | 'disabled';
  readonly failback?: boolean;
  readonly comment?: string;
}

export interface CephSpec {
  /** Health checks that are active from the start, by code. */
  readonly checks?: Readonly<Record<string, { readonly severity?: string; readonly message?: string }>>;
  readonly nooutHosts?: readonly string[];
  /** Cluster-wide OSD flags, such as `noout` or `norebalance`. */
  readonly flags?: readonly string[];
  /** The nodes with a monitor. In `managers` the active manager comes first. Both default to all nodes with OSDs. */
  readonly monitors?: readonly string[];
  readonly managers?: readonly string[];
  /** The nodes with a metadata server, the active one first. If there are any, they serve one file system named `cephfs`. */
  readonly mds?: readonly string[];
  /** The nodes, or single daemons such as `osd.3`, whose processes run code that an earlier upgrade has replaced. */
  readonly outdated?: readonly string[];
  /** OSDs with a dead disk. They are down and out, and their data has all its copies elsewhere. */
  readonly outOsds?: readonly number[];
  /** The CRUSH bucket names that differ from their node's name, by node. */
  readonly crushNames?: Readonly<Record<string, string>>;
  /** Flags such as `nodown`, by CRUSH bucket or OSD (`osd.3`). Use `nooutHosts` for noout. */
  readonly groupFlags?: Readonly<Record<string, readonly string[]>>;
  /** The health codes that an administrator has muted. */
  readonly muted?: readonly string[];
  /** The pools by name. By default there is one that tolerates the loss of `spareHosts` hosts. */
  readonly pools?: Readonly<Record<string, { readonly size: number; readonly minSize: number; readonly erasureCoded?: boolean }>>;
  /** The balancer moves a placement group for this long after the start. */
  readonly rebalancingMs?: number;
  /** The number of hosts that can be down before data becomes unavailable. */
  readonly spareHosts?: number;
  /** The duration of recovery after a host returns. The default is 20 seconds. */
  readonly healingMs?: number;
}

/** Nominal durations, measured on real hosts where measurements exist. */
export interface SimLatencies {
  readonly sshMs: number;
  readonly localMs: number;
  /** The time until SSH to a powered-off host fails with `No route to host`. */
  readonly unreachableMs: number;
  readonly pveshMs: number;
  readonly qmMs: number;
  /** The time to enter a guest. By default it is as slow as `pct exec`, while `lxc-attach` takes about a tenth of a second. */
  readonly guestEntryMs?: number;
  /** The duration of `qm migrate`, `start` or `stop` for a guest that HA manages. */
  readonly haRequestMs: number;
  readonly aptUpdateMs: number;
  readonly aptSimulateMs: number;
  readonly downloadBytesPerS: number;
  /** The time to unpack and configure one package. */
  readonly packageMs: number;
  readonly kernelPackageMs: number;
  /** The speeds of one migration's memory and disks on a link that is fast enough. */
  readonly migrationBytesPerS: number;
  readonly diskCopyBytesPerS: number;
  /** The setup time of a live migration, which starts the target process and opens the tunnel. */
  readonly migrationStartMs: number;
  readonly migrationEndMs: number;
  readonly bootMs: number;
  /** The boot time with kexec, which skips the firmware and the boot loader. */
  readonly kexecMs: number;
  /** The time from the end of a soft reboot's shutdown until SSH responds. */
  readonly programsMs: number;
  readonly shutdownMs: number;
  /** The time after a boot from SSH responding until the node has joined the cluster. */
  readonly rejoinMs: number;
  readonly leaveMs: number;
  /** The time until corosync drops a node that has stopped responding. */
  readonly silentMs: number;
  /** The time from joining the cluster until pvestatd's first broadcast. */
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
  /** pmxcfs removes a lock folder that has not been refreshed for this long. */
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

export interface BackupJobSpec {
  readonly excludesPaths?: true;
  readonly storage: string;
  /** The first start, relative to the start of the simulation. */
  readonly afterMs: number;
  /** The default is a day. */
  readonly everyMs?: number;
  /** The text that Proxmox VE shows. It has no effect on the times. */
  readonly schedule?: string;
  readonly node?: string;
  /** By default, the job selects all guests but those in `exclude`. */
  readonly vmids?: readonly number[];
  readonly exclude?: readonly number[];
}
