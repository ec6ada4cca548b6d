/** Says how to read what a rollback has saved. The commands work on a further copy, and never touch the guest or the saved state. */
import { tryQuery } from '../../../clients/core/query.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { RunState } from '../../../engine/journal/run-state.ts';
import { isInBackup } from '../../../model/guests/backup.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { describeCopy, isSavedState, type CopyCheck } from '../../../model/records/guest-copy.ts';
import type { Cause } from '../../../model/run/cause.ts';
import { formatShortList } from '../../../model/text/format.ts';
import { posixQuote } from '../../../model/text/posix-quote.ts';
import { cmd, joinText, rich, type RichText } from '../../../model/text/rich-text.ts';
import { formatContainerRestore } from '../backup/restore-advice.ts';
import { vmConnectionKeysQuery } from '../clients/vm-connections.ts';
import { describeCopyRoom } from '../storage/copy-room.ts';
import { findGuest, listGuestStorages, type GuestStorage } from '../storage/read-pools.ts';
import type { HostShell } from '../../../clients/core/command.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { getSaveKind } from '../../../model/copies/saves.ts';
import type { Shell } from '../../../ports/shell.ts';
import { getZfsSaveBase } from '../../../model/guests/zfs-save.ts';
import { planThinRetrieval } from './thin-retrieval.ts';
import { planZfsContainerRetrieval, planZfsVmRetrieval } from './zfs-retrieval.ts';

export function findSavedState(title: string, { run, copyChecks = [] }: RunState): CopyCheck | undefined {
  return copyChecks.find(({ subject, copy }) => subject === title && copy.run === run && isSavedState(copy))?.copy;
}

interface Retrieval {
  readonly purpose: string;
  /** True if the copy shares the blocks of the saved state, and so takes no room. */
  readonly isThin?: boolean;
  readonly commands: readonly RichText[];
  readonly cleanUp: readonly RichText[];
  readonly cleanUpReason?: string;
}

/** What the commands are derived from. No journal is needed, so they can be printed as long as the save exists. */
export interface RetrievalSite {
  readonly cluster: ClusterState;
  readonly shell: Shell;
}

/** `facts` is missing once the guest has been destroyed. */
export interface SavedGuest extends Pick<GuestFacts, 'kind' | 'vmid' | 'node'> {
  readonly facts: GuestFacts | undefined;
}

export async function listSavedStateNotes(step: MachineStep, context: RunContext): Promise<readonly Cause[]> {
  const cluster = context.getClusterState();
  const [saved, known] = [findSavedState(step.machine, context.state()), findGuest(cluster, step.guest?.vmid)];
  if (saved?.name === undefined || known === undefined) return [];
  const { name, backup } = saved;
  const facts = { ...known, node: backup?.node ?? context.hosts.get(step.machine).through?.node.name ?? known.node };
  const site = { cluster, shell: context.runtime.ports.shell };
  const { retrieval, cleanUp } = await adviseOnRetrieval({ ...saved, name }, { ...facts, facts }, site);
  const lacks = backup === undefined || backup.leftOut.length === 0 ? '' : `, without ${formatShortList(backup.leftOut)}`;
  const base = saved.zfs === undefined ? '' : `, and needs snapshot ${getZfsSaveBase(saved.zfs)}`;
  const note = { code: 'copy.kept', copy: name } as const;
  return [
    {
      ...note,
      headline: `${describeCopy(saved)} keeps its state from before the rollback until you delete it${lacks}${base}`,
      advice: retrieval,
    },
    { ...note, headline: '', advice: cleanUp },
  ];
}

/** `cleanUp` removes what `retrieval` has made, and leaves the save. */
export async function adviseOnRetrieval(
  save: NamedSave,
  guest: SavedGuest,
  site: RetrievalSite,
): Promise<{ readonly retrieval: RichText; readonly cleanUp: RichText }> {
  const { purpose, isThin, commands, cleanUp, cleanUpReason = '' } = await planRetrieval(save, guest, site);
  const room = isThin === true ? '' : `${describeCopyRoom(guest.facts, site.cluster)}; `;
  return {
    retrieval: rich`${room}${purpose}, run on ${save.backup?.node ?? guest.node}: ${joinText(commands, '; ')}`,
    cleanUp: rich`when you have what you need${cleanUpReason}: ${joinText(cleanUp, '; ')}`,
  };
}

type NamedSave = CopyCheck & { readonly name: string };

function planRetrieval(save: NamedSave, guest: SavedGuest, site: RetrievalSite): Promise<Retrieval> {
  const planCopy = guest.kind === 'qemu' ? planVmRetrieval : planContainerRetrieval;
  switch (getSaveKind(save)) {
    case 'snapshot':
      return planCopy(guest, save.name, false, site);
    case 'backup':
      return planCopy(guest, save.name, true, site);
    case 'zfs':
      return Promise.resolve(planZfsRetrieval(save, guest));
  }
}

function planZfsRetrieval({ name, zfs }: NamedSave, guest: SavedGuest): Retrieval {
  if (zfs === undefined) throw new Error(`${name} is no save on ZFS`);
  const folder = getMountFolder(guest);
  return guest.kind === 'qemu'
    ? { purpose: 'to get it as a new VM without a network, which is safe to start', isThin: true, ...planZfsVmRetrieval(name, zfs, guest) }
    : { purpose: `to read its files in ${folder}`, isThin: true, ...planZfsContainerRetrieval(name, zfs, guest, folder) };
}

function getMountFolder({ vmid }: SavedGuest): string {
  return `/mnt/saved-${vmid}`;
}

function getOwnShell({ cluster, shell }: RetrievalSite): HostShell {
  return { shell, host: { name: cluster.ownNode, own: true } };
}

function listStorages({ facts }: SavedGuest, { cluster, shell }: RetrievalSite): readonly GuestStorage[] {
  return facts === undefined ? [] : listGuestStorages(facts, cluster, shell);
}

/** A VM's disks can hold anything, so only the VM itself can be relied on to read them. */
async function planVmRetrieval(guest: SavedGuest, name: string, isBackup: boolean, site: RetrievalSite): Promise<Retrieval> {
  const [{ vmid, facts }, storages] = [guest, listStorages(guest, site)];
  // Ceph has linked clones too, but they would keep the snapshot from being deleted. Source: `clone_image` of both plugins in pve-storage.
  const isThin = !isBackup && storages.length > 0 && storages.every(({ row }) => row?.plugin === 'lvmthin');
  const keys = facts && (await tryQuery(getOwnShell(site), vmConnectionKeysQuery(facts.node, vmid)));
  const removal = keys?.known === true && keys.value.length > 0 ? ` --delete ${keys.value.join()}` : '';
  const purpose =
    keys?.known === true
      ? 'to get it as a new VM without a network, which is safe to start'
      : 'to get it as a new VM, whose network devices you must remove before you start it';
  // If a disk in /etc/fstab is missing, systemd stops in emergency mode, which offers no shell while root has no password.
  const lacksDisk = isBackup && facts?.config.known === true && facts.config.value.volumes.some((volume) => !isInBackup('qemu', volume));
  return {
    isThin,
    purpose: lacksDisk ? `${purpose} (if Linux waits for a disk that the backup lacks, add the kernel options "fstab=no rw")` : purpose,
    commands: [
      isBackup
        ? cmd`qmrestore ${posixQuote(name)} NEW_VMID`
        : cmd`qm clone ${vmid} NEW_VMID --snapname ${posixQuote(name)} --full ${isThin ? 0 : 1}`,
      cmd`qm set NEW_VMID --name saved-${vmid} --onboot 0 --protection 0${removal}`,
    ],
    cleanUp: [cmd`qm stop NEW_VMID`, cmd`qm destroy NEW_VMID`],
  };
}

const copyFolder = '/var/lib/lxc/NEW_VMID/rootfs';

/**
 * On the node, a container's absolute link leads to the node's own files, which `tar` or `pct push` would then copy into the guest.
 * `pct mount` takes no options, so this changes each mount below the folder afterwards. With `bind`, that affects no other mount of theirs.
 */
export function formatLinkProtection(folder: string): RichText {
  return cmd`findmnt -Rlno TARGET ${posixQuote(folder)} | xargs -d '\\n' -n1 mount -o remount,bind,nosymfollow`;
}

async function planContainerRetrieval(guest: SavedGuest, name: string, isBackup: boolean, site: RetrievalSite): Promise<Retrieval> {
  const folder = getMountFolder(guest);
  const thin = isBackup ? undefined : await planThinRetrieval(name, guest.vmid, listStorages(guest, site), folder);
  if (thin !== undefined) return { purpose: `to read its files in ${folder}`, isThin: true, ...thin };
  const creation = isBackup
    ? await formatContainerRestore(name, guest.facts, getOwnShell(site))
    : cmd`pct clone ${guest.vmid} NEW_VMID --snapname ${posixQuote(name)} --full 1`;
  return {
    purpose: `to read its files in ${copyFolder}`,
    commands: [
      creation,
      cmd`pct set NEW_VMID --hostname saved-${guest.vmid} --onboot 0 --protection 0`,
      cmd`pct mount NEW_VMID`,
      formatLinkProtection(copyFolder),
    ],
    cleanUpReason: ', and before a backup job meets that mounted copy',
    cleanUp: [cmd`pct unmount NEW_VMID`, cmd`pct destroy NEW_VMID`],
  };
}
