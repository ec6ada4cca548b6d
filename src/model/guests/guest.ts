/** Types and functions for a single guest, which is a VM (`qemu`) or a container (`lxc`). */
import type { BackupServerTask } from '../cluster/task.ts';
import { mapQueryResult, type QueryResult } from '../query-result.ts';
import { posixQuote } from '../text/posix-quote.ts';
import { cmd, rich, type RichText } from '../text/rich-text.ts';

export type GuestKind = 'qemu' | 'lxc';

/** Identifies a guest in journals and reports. */
export interface GuestIdentity {
  readonly vmid: number;
  readonly kind: GuestKind;
  /** The display name, such as `vm 101 (db)`. */
  readonly title: string;
}

export interface GuestFacts {
  readonly vmid: number;
  readonly kind: GuestKind;
  readonly name: string;
  /** The node that the guest is on. It is read from `/etc/pve/.vmlist`, so it is current even when the guest's metrics are stale. */
  readonly node: string;
  /** The guest's status as last reported by its node. It can be up to 300 s old if that node is down. */
  readonly status: QueryResult<GuestStatus>;
  /** The guest's configured memory. The value is unknown right after its node boots, and an unknown value must never be treated as 0. */
  readonly memoryBytes: QueryResult<number>;
  /** The current memory usage, as broadcast by the guest's node. */
  readonly usedBytes?: number;
  /** Set by `vm_memory: used`. The guest's current memory usage is then used as its size, as it always is for a container. */
  readonly isSizedByUsage?: true;
  readonly template: boolean;
  readonly tags: readonly string[];
  /** The lock in the guest's configuration, such as `backup` or `migrate`. */
  readonly lock?: string;
  /** Present only for guests that the HA manager controls. */
  readonly ha?: GuestHaState;
  readonly config: QueryResult<GuestConfig>;
  readonly pool?: string;
  /** The name in the guest's config. It is set only while `name` is empty, because the guest's node has not reported it. */
  readonly configuredName?: string;
  /** The guest's earlier names that proxroll's configuration still uses. */
  readonly formerNames?: readonly string[];
  /** What could not be read, because the cluster's resource list lacks the guest. */
  readonly unknownGroups?: readonly ('tag' | 'pool')[];
  readonly replicas?: QueryResult<readonly ReplicaFacts[]>;
  /**
   * The running tasks of a Proxmox Backup Server inside the guest. They are queried only if the guest will be shut down for its node's
   * reboot.
   */
  readonly serverTasks?: QueryResult<readonly BackupServerTask[]>;
}

export interface ReplicaFacts {
  /** The ID of the replication job, such as `101-0`. */
  readonly job?: string;
  readonly target: string;
  /** The time of the last sync in seconds since the epoch, or 0 if it has never synced. */
  readonly lastSyncS: QueryResult<number>;
  /** True if the replication job is disabled. */
  readonly switchedOff?: true;
  /** True if the job's last attempt failed, which also happens whenever its target reboots. */
  readonly isFailing?: true;
}

/** The run state of a guest. `odd` stands for any other QEMU state, such as `io-error` or `prelaunch`; such a guest is never migrated. */
export type GuestStatus =
  | { readonly kind: 'running' }
  | { readonly kind: 'paused' }
  | { readonly kind: 'stopped' }
  | { readonly kind: 'odd'; readonly word: string };

/** The `crmState` of an HA guest while only HA's configuration can be read. */
export const unreadableHaState = 'unreadable';

export interface GuestHaState {
  /** The state that the administrator requested, such as `started`, `stopped` or `ignored`. */
  readonly requested: string;
  /** The HA manager's current state for the guest, such as `started`, `migrate`, `freeze` or `error`. */
  readonly crmState: string;
  readonly comment?: string;
}

/** The part of a guest's configuration that decides whether it can move. */
export interface GuestConfig {
  readonly volumes: readonly GuestVolume[];
  /** The configuration keys of host devices that pin a VM to its node, such as `hostpci0`, `usb1` or `serial0`. */
  readonly pinnedBy: readonly string[];
  readonly bridges: readonly string[];
  readonly cpuType: string;
  readonly onBoot: boolean;
  /**
   * Identifies the guest even if its VMID is reused. A guest gets it when Proxmox VE 9.3 first writes its configuration, which may happen
   * during a run, so it must not be part of a plan's digest.
   */
  readonly uid?: string;
  /** The MAC addresses of its network interfaces, in lower case. The list is missing if it would be empty. */
  readonly macs?: readonly string[];
  /** When a VM was created. Containers, and VMs from before Proxmox VE 7.1, do not record it. */
  readonly createdAtMs?: number;
  /** The devices in `pinnedBy` that use resource mappings. A stopped VM can move to any node of the mapping. */
  readonly mapped?: readonly MappedDevice[];
  /** The names of the guest's snapshots, oldest first. */
  readonly snapshots?: readonly string[];
  /** ISO images that only a snapshot or a pending change still references, so they cannot be ejected. */
  readonly heldImages?: readonly GuestVolume[];
  /** The pinned QEMU machine version, such as `pc-i440fx-9.2`. */
  readonly machine?: string;
  /** The `hugepages` setting. The node must have this memory available in contiguous pages. */
  readonly hugepages?: string;
  /** The minimum that ballooning may shrink the VM's memory to, or 0 if ballooning is off. */
  readonly balloonBytes?: number;
  /** The value of `startup: order=N`. */
  readonly startOrder?: number;
  /** The shutdown timeout in seconds, from `startup: down=S`. */
  readonly shutdownS?: number;
  /** The delay in seconds before the node starts the next guest, from `startup: up=S`. */
  readonly startDelayS?: number;
  readonly isWindows?: true;
  /** True if the container starts an application instead of an init system, as one made from an OCI image does. */
  readonly hasOwnEntrypoint?: true;
  /** The VM's raw `agent` setting, such as `1,fstrim_cloned_disks=1`. */
  readonly agent?: string;
  /** True if the VM has `clipboard=vnc`, which prevents live migration on older QEMU versions. */
  readonly vncClipboard?: true;
  readonly needs?: readonly RequiredHostPath[];
  /**
   * The number of vCPUs, including hotpluggable ones; it is missing if there is only one. A node refuses to start a VM with more vCPUs than
   * it has CPUs.
   */
  readonly processors?: number;
  /** The lowest CPU number in the VM's `affinity` setting. A node without that CPU cannot start the VM. */
  readonly boundFrom?: number;
  /** The device numbers that a container's `lxc.cgroup2.devices.allow` lines allow, such as `195:*`. */
  readonly allowedDevices?: readonly string[];
}

/** A file, directory or device on the node that the guest's configuration refers to. */
export interface RequiredHostPath {
  /** The configuration key, such as `dev0`, `lxc.mount.entry` or `hookscript`. */
  readonly key: string;
  /** An absolute path, or a volume such as `local:snippets/mounts.sh`. */
  readonly path: string;
  /**
   * Describes how the path can be expected to exist on other nodes.
   *
   * - `system`: it is a device or part of every installation, so it is the same on all nodes.
   * - `file`: an administrator has to copy it to each node.
   * - `script`: it is like `file`, and must also be executable.
   * - `declared`: the administrator has declared it identical on all nodes (`shared=1`).
   * - `data`: its content exists only on this node, even if other nodes have the same path.
   */
  readonly kind: 'system' | 'file' | 'script' | 'declared' | 'data';
  readonly optional?: true;
  /** True if `lxc.mount.entry` mounts it with `ro`. */
  readonly isReadOnly?: true;
  /** True if the path is needed to start the guest, but not to migrate it live. */
  readonly atStart?: true;
}

export interface MappedDevice {
  /** The configuration key, such as `hostpci0`, `usb1` or `virtiofs0`. */
  readonly key: string;
  readonly kind: 'pci' | 'usb' | 'dir';
  readonly mapping: string;
}

export interface GuestVolume {
  /** The configuration key, such as `scsi0`, `rootfs` or `mp1`. */
  readonly key: string;
  /** Missing if the volume is a path on the host. */
  readonly storage?: string;
  readonly volume: string;
  /** `qm` copies a `cloud-init` volume automatically, whereas an `iso` on local storage prevents migration. */
  readonly use: 'disk' | 'iso' | 'cloud-init' | 'bind-mount' | 'state';
  /** True if the administrator has declared the path identical on all nodes (`shared=1`). */
  readonly declaredShared: boolean;
  /** It comes from the configuration, or else from the storage if the guest may migrate. */
  readonly bytes?: number;
  /** Says why the storage could not tell the size either. */
  readonly sizeUnknownBecause?: string;
  /** False if the volume is excluded from replication (`replicate=0`). */
  readonly replicated?: false;
  /** The option `backup`, if it is set. Its default is true for a VM's disk, and false for a container's mount point. */
  readonly backup?: boolean;
  /** True for a bind mount with `ro=1`. */
  readonly isReadOnly?: true;
  /** The template's base image, if the volume is a linked clone. */
  readonly cloneOf?: string;
}

export interface SshTarget {
  readonly user: string;
  readonly address: string;
  /** The port defaults to 22. */
  readonly port?: number;
  readonly device?: NetworkDeviceSshLogin;
}

/** The SSH login of a network device. Such a device has a single account, which has root privileges whatever its name is. */
export interface NetworkDeviceSshLogin {
  /** The configuration key under which the password is stored. If it is undefined, proxroll logs in with its own SSH key. */
  readonly password?: string;
  /** The MD5 or SHA256 fingerprint of the device's host key, as reported by its controller. */
  readonly hostKey?: string;
}

export function getGuestCliTool(kind: GuestKind): 'qm' | 'pct' {
  return kind === 'qemu' ? 'qm' : 'pct';
}

/** Returns a command such as `qm unlock 101`, which is safe to run once no task is working on the guest. The lock of `pct mount` goes with its mounts. */
export function formatUnlockCommand({
  kind,
  vmid,
  lock,
}: {
  readonly kind: GuestKind;
  readonly vmid: number;
  readonly lock?: string | undefined;
}): RichText {
  return cmd`${getGuestCliTool(kind)} ${lock === 'mounted' ? 'unmount' : 'unlock'} ${vmid}`;
}

export function formatGuestTitle(guest: Pick<GuestFacts, 'kind' | 'vmid' | 'name' | 'configuredName'>): string {
  const kind = guest.kind === 'qemu' ? 'vm' : 'ct';
  // Records and plans find a guest by its title, so that must not change while its node reports no name.
  const name = guest.name === '' ? (guest.configuredName ?? '') : guest.name;
  return name === '' ? `${kind} ${guest.vmid}` : `${kind} ${guest.vmid} (${name})`;
}

export function getHaServiceId(guest: Pick<GuestFacts, 'kind' | 'vmid'>): string {
  return `${guest.kind === 'qemu' ? 'vm' : 'ct'}:${guest.vmid}`;
}

/**
 * Returns the commands that clear an HA service's error state. The service must be set to `disabled` first, which also stops a running
 * guest (see `man ha-manager`).
 */
export function formatClearHaErrorHint(sid: string): RichText {
  return rich`${cmd`ha-manager set ${posixQuote(sid)} --state disabled`} (this stops the guest), and once the error has cleared: ${cmd`ha-manager set ${posixQuote(sid)} --state started`}`;
}

/** Returns the commands that start a stopped guest. Proxmox VE refuses a plain start while the guest's HA service is in the error state. */
export function formatGuestStartCommands(
  guest: Pick<GuestFacts, 'kind' | 'vmid'> & { readonly ha?: Pick<GuestHaState, 'crmState'> },
): RichText {
  return guest.ha?.crmState === 'error'
    ? formatClearHaErrorHint(getHaServiceId(guest))
    : cmd`${getGuestCliTool(guest.kind)} start ${guest.vmid}`;
}

/** Returns true if the guest's status is known and it is not stopped. A paused guest counts as running. */
export function isKnownToBeRunning({ status }: GuestFacts): boolean {
  return status.known && status.value.kind !== 'stopped';
}

/** Returns true if the guest may be running, so it has to be handled before its node goes down. An unknown state counts as running. */
export function mayGuestBeRunning(guest: GuestFacts): boolean {
  return !guest.template && !(guest.status.known && guest.status.value.kind === 'stopped');
}

/** A guest's memory usage may grow by this factor during and shortly after its migration. */
const memoryGrowthFactor = 1.25;

/**
 * Returns the memory that a target node must have free for the guest. For most VMs that is the configured maximum, which they eventually
 * use.
 *
 * Containers and ballooning VMs are sized by their current usage instead: a container's limit reserves nothing and is often overcommitted,
 * and a ballooning VM gives memory back.
 */
export function getRequiredMemoryBytes({ kind, memoryBytes, usedBytes, config, isSizedByUsage }: GuestFacts): QueryResult<number> {
  const isElastic = kind === 'lxc' || isSizedByUsage === true;
  const minBytes = isElastic ? 0 : config.known ? config.value.balloonBytes : undefined;
  // `balloon: 0` disables ballooning, so the VM never gives memory back.
  if (usedBytes === undefined || minBytes === undefined || (!isElastic && minBytes === 0)) return memoryBytes;
  return mapQueryResult(memoryBytes, (maxBytes) => Math.min(maxBytes, Math.max(minBytes, Math.ceil(usedBytes * memoryGrowthFactor))));
}

/** Applies the setting `vm_memory` to the guests. */
export function withVmMemorySetting(guests: readonly GuestFacts[], setting: 'configured' | 'used'): readonly GuestFacts[] {
  return setting === 'configured' ? guests : guests.map((guest) => ({ ...guest, isSizedByUsage: true }));
}

/**
 * Returns the guests with their memory usage raised to the highest value seen so far. A container uses little memory right after a restart
 * migration, so its current usage would make its new node look emptier than it will be.
 *
 * @param before - The same guests from an earlier cluster state.
 */
export function withPeakMemoryUsage(guests: readonly GuestFacts[], before: QueryResult<readonly GuestFacts[]>): readonly GuestFacts[] {
  const maxBytes = new Map(before.known ? before.value.map(({ vmid, usedBytes = 0 }) => [vmid, usedBytes]) : []);
  return guests.map((guest) => {
    const usedBefore = maxBytes.get(guest.vmid) ?? 0;
    return usedBefore > (guest.usedBytes ?? 0) ? { ...guest, usedBytes: usedBefore } : guest;
  });
}

/** One row in the output of `proxroll guests`. */
export interface GuestListRow extends Pick<GuestFacts, 'vmid' | 'kind' | 'name' | 'node'> {
  /** True if the guest is selected by `guests.patch`. */
  readonly named: boolean;
  /** The operating system, such as `Debian GNU/Linux 13 (trixie)`. This and the following fields are missing if unknown. */
  readonly system?: string;
  readonly pending?: number;
  readonly security?: number;
  readonly restartDue?: boolean;
  /** Why the guest's package lists may hide updates. If it is set, the counts are lower bounds and are missing instead of 0. */
  readonly stale?: string;
  readonly patchedAtMs?: number;
  /** Why the guest would not be patched. The `remedy` field below tells the user how to get it patched. */
  readonly why?: string;
  readonly remedy?: RichText;
}

export function getGuestUid({ config }: Pick<GuestFacts, 'config'>): string | undefined {
  return config.known ? config.value.uid : undefined;
}

/** Returns whether a VMID now belongs to another guest than the one that had the `uid`. Without both uids, this cannot be seen. */
export function isVmidReused(uid: string | undefined, current: Pick<GuestFacts, 'config'>): boolean {
  return uid !== undefined && (getGuestUid(current) ?? uid) !== uid;
}

/** Such a guest shows as stopped, but the HA manager treats it as running, and it may already be. */
export function isBeingStartedByHa(guest: GuestFacts): boolean {
  return guest.ha?.requested === 'started' && guest.ha.crmState === 'started' && !mayGuestBeRunning(guest);
}

/** The hint advises no restart, because a node is fenced if its LRM dies while it holds the watchdog. */
export function formatFrozenHaServiceHint(node: string): RichText {
  return rich`HA services stay frozen until pve-ha-lrm is back; on ${node}: ${cmd`systemctl status pve-ha-lrm`}; start it if it has stopped, but never kill it`;
}
