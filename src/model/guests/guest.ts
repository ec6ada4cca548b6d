/** What is known of one guest: a VM (`qemu`) or a container (`lxc`). */
import type { BackupServerTask } from '../cluster/node.ts';
import { mapQueryResult, type QueryResult } from '../query-result.ts';

export type GuestKind = 'qemu' | 'lxc';

/** A guest in journals and reports. */
export interface NamedGuest {
  readonly vmid: number;
  readonly kind: GuestKind;
  /** `vm 101 (db)`. */
  readonly title: string;
}

export interface GuestFacts {
  readonly vmid: number;
  readonly kind: GuestKind;
  readonly name: string;
  /** From `.vmlist`: current even when the metrics are not. */
  readonly node: string;
  /** As broadcast by its node, so up to 300 s old if that node is gone. */
  readonly status: QueryResult<GuestStatus>;
  /** Its maximum. Missing right after a boot: unknown, never 0. */
  readonly memoryBytes: QueryResult<number>;
  /** What it uses now, as broadcast by its node. */
  readonly usedBytes?: number;
  readonly template: boolean;
  readonly tags: readonly string[];
  /** The configuration's lock: `backup`, `migrate`, …. */
  readonly lock?: string;
  /** Only of guests that the HA manager runs. */
  readonly ha?: GuestHaState;
  readonly config: QueryResult<GuestConfig>;
  readonly pool?: string;
  readonly replicas?: QueryResult<readonly ReplicaFacts[]>;
  /** Running tasks of a backup server in it. Only asked if the guest is shut down for its node. */
  readonly serverTasks?: QueryResult<readonly BackupServerTask[]>;
}

export interface ReplicaFacts {
  readonly target: string;
  /** Seconds since the epoch; 0 if it never was synced. */
  readonly lastSyncS: QueryResult<number>;
  /** A failed job is not marked: its target was away, as in each reboot, and the migration replicates first. */
  readonly switchedOff?: true;
}

/** `odd` are other words of QEMU (`io-error`, `prelaunch`, …): such a guest is not moved. */
export type GuestStatus =
  | { readonly kind: 'running' }
  | { readonly kind: 'paused' }
  | { readonly kind: 'stopped' }
  | { readonly kind: 'odd'; readonly word: string };

export interface GuestHaState {
  /** What the administrator asked for: `started`, `stopped`, `ignored`, … */
  readonly requested: string;
  /** What the manager does with it now: `started`, `migrate`, `freeze`, `error`, …. */
  readonly crmState: string;
  readonly comment?: string;
}

/** The part of a guest's configuration that decides whether it can move. */
export interface GuestConfig {
  readonly volumes: readonly GuestVolume[];
  /** Keys of raw host devices that pin a VM to its node: `hostpci0`, `usb1`, `serial0`, … */
  readonly pinnedBy: readonly string[];
  readonly bridges: readonly string[];
  readonly cpuType: string;
  readonly onBoot: boolean;
  /** When a VM was created. Containers, and VMs from before Proxmox VE 7.1, do not record it. */
  readonly createdAtMs?: number;
  /** Those of `pinnedBy` that are resource mappings: a stopped VM can move to the nodes of the mapping. */
  readonly mapped?: readonly MappedDevice[];
  /** Names of its snapshots, oldest first. */
  readonly snapshots?: readonly string[];
  /** Images that only a snapshot or a pending change still names; they cannot be ejected. */
  readonly heldImages?: readonly GuestVolume[];
  /** A pinned machine version: `pc-i440fx-9.2`. */
  readonly machine?: string;
  /** Memory in pages that its node must have in one piece. */
  readonly hugepages?: string;
  /** What the balloon may shrink it to, in bytes; 0 if ballooning is off. */
  readonly balloonBytes?: number;
  /** `startup: order=N`. */
  readonly startOrder?: number;
  /** `startup: down=S`: how long it may take to shut down, in seconds. */
  readonly shutdownS?: number;
  /** `startup: up=S`: the pause before its node starts the next guest, in seconds. */
  readonly startDelayS?: number;
  readonly isWindows?: true;
  /** `agent` of a VM, as it is written: `1,fstrim_cloned_disks=1`. */
  readonly agent?: string;
  /** `clipboard=vnc`, which an older QEMU cannot move live. */
  readonly vncClipboard?: true;
  readonly needs?: readonly RequiredHostPath[];
  /** A VM's virtual processors including those that may be hotplugged; missing for one. No node starts a VM with more than it has itself. */
  readonly processors?: number;
  /** The lowest number of a processor that a VM is bound to (`affinity`): a node with fewer does not start it. */
  readonly boundFrom?: number;
}

/** A file, folder or device on the node that the guest's configuration names. */
export interface RequiredHostPath {
  /** `dev0`, `lxc.mount.entry`, `hookscript`. */
  readonly key: string;
  /** An absolute path, or a volume such as `local:snippets/mounts.sh`. */
  readonly path: string;
  /**
   * - `system`: part of every installation, or a device: every node has the same.
   * - `file`: copied there by somebody. `script`: the same, and it must be executable.
   * - `declared`: the administrator says that it is the same everywhere (`shared=1`).
   * - `data`: exists on this node alone, whatever others have under that name.
   */
  readonly kind: 'system' | 'file' | 'script' | 'declared' | 'data';
  readonly optional?: true;
  /** Needed for a start, not for a live migration. */
  readonly atStart?: true;
}

export interface MappedDevice {
  /** `hostpci0`, `usb1`, `virtiofs0`. */
  readonly key: string;
  readonly kind: 'pci' | 'usb' | 'dir';
  readonly mapping: string;
}

export interface GuestVolume {
  /** `scsi0`, `rootfs`, `mp1`. */
  readonly key: string;
  /** Missing for a path on the host. */
  readonly storage?: string;
  readonly volume: string;
  /** `cloud-init` is copied by qm itself; a local `iso` prevents a migration. */
  readonly use: 'disk' | 'iso' | 'cloud-init' | 'bind-mount' | 'state';
  /** The administrator says that the path is the same everywhere (`shared=1`). */
  readonly declaredShared: boolean;
  readonly bytes?: number;
  /** False if replication leaves it out (`replicate=0`). */
  readonly replicated?: false;
  /** The image of a template that it is a linked clone of. */
  readonly cloneOf?: string;
}

export interface SshTarget {
  readonly user: string;
  readonly address: string;
  /** 22 if missing. */
  readonly port?: number;
  readonly device?: DeviceLogin;
}

/** For a network device. Its one user is root under any name. */
export interface DeviceLogin {
  /** Where the password is among the logins of the configuration; without one proxroll's own key opens it. */
  readonly password?: string;
  /** The MD5 or SHA256 fingerprint of its host key, as its controller knows it. */
  readonly hostKey?: string;
}

export function getGuestCliTool(kind: GuestKind): 'qm' | 'pct' {
  return kind === 'qemu' ? 'qm' : 'pct';
}

/** `qm unlock 101`: safe once nothing works on the guest. */
export function formatUnlockCommand({ kind, vmid }: { readonly kind: GuestKind; readonly vmid: number }): string {
  return `${getGuestCliTool(kind)} unlock ${vmid}`;
}

export function formatGuestTitle(guest: Pick<GuestFacts, 'kind' | 'vmid' | 'name'>): string {
  const kind = guest.kind === 'qemu' ? 'vm' : 'ct';
  return guest.name === '' ? `${kind} ${guest.vmid}` : `${kind} ${guest.vmid} (${guest.name})`;
}

export function getHaServiceId(guest: Pick<GuestFacts, 'kind' | 'vmid'>): string {
  return `${guest.kind === 'qemu' ? 'vm' : 'ct'}:${guest.vmid}`;
}

/** The manager forgets the error of a service only in state `disabled`, in which it stops a running guest (`man ha-manager`). */
export function formatClearHaErrorHint(sid: string): string {
  return `ha-manager set ${sid} --state disabled (stops it if it runs), and once its error is gone: ha-manager set ${sid} --state started`;
}

/** Whether it is known to run, also if it is paused. */
export function isKnownToBeRunning({ status }: GuestFacts): boolean {
  return status.known && status.value.kind !== 'stopped';
}

/** Whether it has to move before its node goes down; also if its state is unknown. */
export function needsEvacuation(guest: GuestFacts): boolean {
  return !guest.template && !(guest.status.known && guest.status.value.kind === 'stopped');
}

/** It may grow while it moves, and soon after. */
const memoryGrowthFactor = 1.25;

/**
 * The memory that a node must have for it: its maximum, which a VM comes to use in time. But the limit of a container reserves nothing, and many
 * nodes have promised containers more than they have; a VM with a lower `balloon` gives memory back. For them the present use counts.
 */
export function getRequiredMemoryBytes({ kind, memoryBytes, usedBytes, config }: GuestFacts): QueryResult<number> {
  const least = kind === 'lxc' ? 0 : config.known ? config.value.balloonBytes : undefined;
  // With `balloon: 0` a VM gives nothing back.
  if (usedBytes === undefined || least === undefined || (kind === 'qemu' && least === 0)) return memoryBytes;
  return mapQueryResult(memoryBytes, (most) => Math.min(most, Math.max(least, Math.ceil(usedBytes * memoryGrowthFactor))));
}

/**
 * Keeps the highest use seen of each guest: a container uses little right after a restart on another node, which would be filled with more guests.
 * @param before the same guests at an earlier look
 */
export function withPeakMemoryUsage(guests: readonly GuestFacts[], before: QueryResult<readonly GuestFacts[]>): readonly GuestFacts[] {
  const most = new Map(before.known ? before.value.map(({ vmid, usedBytes = 0 }) => [vmid, usedBytes]) : []);
  return guests.map((guest) => {
    const usedBefore = most.get(guest.vmid) ?? 0;
    return usedBefore > (guest.usedBytes ?? 0) ? { ...guest, usedBytes: usedBefore } : guest;
  });
}

/** What `proxroll guests` lists. */
export interface ListedGuest extends Pick<GuestFacts, 'vmid' | 'kind' | 'name' | 'node'> {
  /** Whether `guests.patch` names it. */
  readonly named: boolean;
  /** `Debian GNU/Linux 13 (trixie)`; like the next ones missing if it is unknown. */
  readonly system?: string;
  readonly pending?: number;
  readonly security?: number;
  readonly restartDue?: boolean;
  readonly patchedAtMs?: number;
  /** Why it would not be patched, and how to change that. */
  readonly why?: string;
  readonly lift?: string;
}
