/** Describes the restore of a guest under its own VMID. `stages/os-patching/rollback/restore-step.ts` says how it works. */
import { posixQuote } from '../text/posix-quote.ts';
import { cmd, rich, type RichText } from '../text/rich-text.ts';
import { getGuestCliTool, type GuestFacts, type GuestVolume } from './guest.ts';

export type RestoredGuest = Pick<GuestFacts, 'kind' | 'vmid' | 'node'>;

/** The parts of a guest's configuration that decide about a restore. */
export interface RestoreConfig {
  readonly volumes: readonly GuestVolume[];
  readonly snapshots: readonly string[];
  readonly isProtected: boolean;
  readonly hasPendingVolumes: boolean;
  readonly macs: readonly string[];
  /** The lines that attach no volume. `args` and `lxc.mount.entry` can still have the path of one. */
  readonly otherSettings: readonly string[];
}

/** A volume that the backup holds. The restore makes a new one for the same key, on the same storage. */
export interface ReplacedVolume {
  readonly key: string;
  readonly storage: string;
  readonly volume: string;
}

/** What a restore uses besides the guest itself. The web UI derives an account's required rights from it. */
export interface RestoredResources {
  /** The storage of the backup, and those of the restored volumes. */
  readonly storages: readonly string[];
  readonly bridges: readonly string[];
  /** The keys of the backup's configuration that reach into the node, such as a bind mount, a device or a hook script. */
  readonly hostKeys: readonly string[];
  readonly isPrivileged: boolean;
}

/** What any later process needs to end a restore that has begun. */
export interface UnfinishedRestore {
  readonly unit: string;
  readonly replaced: readonly ReplacedVolume[];
  /** The storages on which the restore makes volumes. */
  readonly storages: readonly string[];
  /** The volumes that the VMID had on them before. They decide the names of the new ones. */
  readonly earlierVolumes: readonly string[];
}

/** The volume ID of a linked clone has its base before a slash. */
export function getVolumeFileName(volume: string): string {
  return volume.split(/[:/]/).at(-1) ?? '';
}

function findDiskNumber(volume: string): number | undefined {
  const digits = /^(?:vm|base|subvol|basevol)-\d+-disk-(\d+)/.exec(getVolumeFileName(volume))?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/**
 * Returns true for a name that the restore gives to one of its new volumes. A killed job leaves no list of them, but the names are fixed
 * before it begins: each volume gets the lowest free number on its storage. Source: `get_next_vm_diskname` in PVE::Storage::Plugin.
 */
export function isNewVolumeName(volume: string, { replaced, earlierVolumes }: UnfinishedRestore): boolean {
  const [[storage], number] = [volume.split(':'), findDiskNumber(volume)];
  if (earlierVolumes.includes(volume)) return false;
  if (number === undefined) return /^vm-\d+-cloudinit(\.\w+)?$/.test(getVolumeFileName(volume));
  const taken = new Set(earlierVolumes.flatMap((one) => (one.startsWith(`${storage}:`) ? (findDiskNumber(one) ?? []) : [])));
  const freeBelow = number - [...taken].filter((other) => other < number).length;
  return !taken.has(number) && freeBelow < replaced.filter((one) => one.storage === storage).length;
}

export interface RestorePaths {
  readonly config: string;
  readonly firewall: string;
  /** The complete configuration that the guest gets when the restore ends. */
  readonly nextConfig: string;
  /** The guest's firewall rules. The file is empty if it has none. */
  readonly nextFirewall: string;
}

/** The two copies are in `priv`, because a configuration may hold a password. */
export function getRestorePaths({ kind, vmid, node }: RestoredGuest): RestorePaths {
  return {
    config: `/etc/pve/nodes/${node}/${kind === 'qemu' ? 'qemu-server' : 'lxc'}/${vmid}.conf`,
    firewall: `/etc/pve/firewall/${vmid}.fw`,
    nextConfig: `/etc/pve/priv/proxroll-restore-${vmid}.conf`,
    nextFirewall: `/etc/pve/priv/proxroll-restore-${vmid}.fw`,
  };
}

/** Returns the commands with which an administrator ends a restore. They work at any point of it, and delete no volume. */
export function formatRestoreCompletion(guest: RestoredGuest, { unit }: UnfinishedRestore): RichText {
  const { config, firewall, nextConfig, nextFirewall } = getRestorePaths(guest);
  const tool = getGuestCliTool(guest.kind);
  const stop = cmd`systemctl stop ${posixQuote(unit)}`;
  const moveFirewall = cmd`mv ${posixQuote(nextFirewall)} ${posixQuote(firewall)}`;
  const moveConfig = cmd`mv ${posixQuote(nextConfig)} ${posixQuote(config)}`;
  const start = cmd`${tool} start ${guest.vmid}`;
  const rescan = cmd`${tool} rescan --vmid ${guest.vmid}`;
  return rich`on ${guest.node}, where the first three may find nothing left to do: ${stop}; ${moveFirewall}; ${moveConfig}; ${start}; to see the volumes that are left over as its unused disks: ${rescan}`;
}
