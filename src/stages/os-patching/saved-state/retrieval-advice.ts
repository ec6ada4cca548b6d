/** Says how to read what a rollback has saved. The commands work on a further copy, and never touch the guest or the saved state. */
import { tryQuery } from '../../../clients/core/query.ts';
import { getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import type { RunState } from '../../../engine/journal/run-state.ts';
import { isInBackup } from '../../../model/guests/backup.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { describeCopy, isSavedState, type CopyCheck } from '../../../model/records/guest-copy.ts';
import type { Cause } from '../../../model/run/cause.ts';
import { getThinSnapshotVolume } from '../../../model/storage/thin-pool.ts';
import { formatShortList } from '../../../model/text/format.ts';
import { posixQuote } from '../../../model/text/posix-quote.ts';
import { cmd, joinText, rich, type RichText } from '../../../model/text/rich-text.ts';
import { formatContainerRestore } from '../backup/restore-advice.ts';
import { vmConnectionKeysQuery } from '../clients/vm-connections.ts';
import { describeCopyRoom } from '../storage/copy-room.ts';
import { findGuest, getVolumeName, listGuestStorages, readPoolName } from '../storage/read-pools.ts';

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

export async function listSavedStateNotes(step: MachineStep, context: RunContext): Promise<readonly Cause[]> {
  const [saved, known] = [findSavedState(step.node, context.state()), findGuest(context.getClusterState(), step.guest?.vmid)];
  if (saved?.name === undefined || known === undefined) return [];
  const { name, backup } = saved;
  const guest = { ...known, node: backup?.node ?? context.hosts.get(step.node).through?.node.name ?? known.node };
  const {
    purpose,
    isThin,
    commands,
    cleanUp,
    cleanUpReason = '',
  } = await (guest.kind === 'qemu' ? planVmRetrieval : planContainerRetrieval)(guest, name, backup !== undefined, context);
  const lacks = backup === undefined || backup.leftOut.length === 0 ? '' : `, without ${formatShortList(backup.leftOut)}`;
  const room = isThin === true ? '' : `${describeCopyRoom(guest, context.getClusterState())}; `;
  const note = { code: 'copy.kept', copy: name } as const;
  return [
    {
      ...note,
      headline: `${describeCopy(saved)} keeps its state from before the rollback for a week${lacks}`,
      advice: rich`${room}${purpose}, run on ${guest.node}: ${joinText(commands, '; ')}`,
    },
    { ...note, headline: '', advice: rich`when you have what you need${cleanUpReason}: ${joinText(cleanUp, '; ')}` },
  ];
}

/** A VM's disks can hold anything, so only the VM itself can be relied on to read them. */
async function planVmRetrieval(guest: GuestFacts, name: string, isBackup: boolean, context: RunContext): Promise<Retrieval> {
  const [{ vmid, node }, storages] = [guest, listGuestStorages(guest, context.getClusterState(), context.runtime.ports.shell)];
  // Ceph has linked clones too, but they would keep the snapshot from being deleted. Source: `clone_image` of both plugins in pve-storage.
  const isThin = !isBackup && storages.length > 0 && storages.every(({ row }) => row?.plugin === 'lvmthin');
  const keys = await tryQuery(getLocalShell(context), vmConnectionKeysQuery(node, vmid));
  const removal = keys.known && keys.value.length > 0 ? ` --delete ${keys.value.join()}` : '';
  const purpose = keys.known
    ? 'to get it as a new VM without a network, which is safe to start'
    : 'to get it as a new VM, whose network devices you must remove before you start it';
  // If a disk in /etc/fstab is missing, systemd stops in emergency mode, which offers no shell while root has no password.
  const lacksDisk = isBackup && guest.config.known && guest.config.value.volumes.some((volume) => !isInBackup('qemu', volume));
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

async function planContainerRetrieval(guest: GuestFacts, name: string, isBackup: boolean, context: RunContext): Promise<Retrieval> {
  const thin = isBackup ? undefined : await planThinRetrieval(guest, name, context);
  if (thin !== undefined) return thin;
  const creation = isBackup
    ? await formatContainerRestore(name, guest, getLocalShell(context))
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

/** Unlike a full clone, a thin one takes no space. It is writable, so that ext4 and a database can replay their journals. */
async function planThinRetrieval(guest: GuestFacts, snapshot: string, context: RunContext): Promise<Retrieval | undefined> {
  const folder = `/mnt/saved-${guest.vmid}`;
  const [commands, cleanUp]: [RichText[], RichText[]] = [[], []];
  for (const storage of listGuestStorages(guest, context.getClusterState(), context.runtime.ports.shell)) {
    const pool = await readPoolName(storage, 'thinPools');
    if (!pool.known) return undefined;
    const [group = ''] = pool.value.split('/');
    for (const volume of storage.volumes) {
      const { snapshotPath } = getThinSnapshotVolume(`${group}/${getVolumeName(volume)}`, snapshot);
      const [clone, target] = [`saved-${guest.vmid}-${volume.key}`, posixQuote(`${folder}/${volume.key}`)];
      commands.push(
        cmd`lvcreate -kn -prw -n ${posixQuote(clone)} -s ${posixQuote(snapshotPath)}`,
        cmd`mount --mkdir -o nosuid,nodev,nosymfollow ${posixQuote(`/dev/${group}/${clone}`)} ${target}`,
      );
      cleanUp.push(cmd`umount ${target}`, cmd`lvremove -y ${posixQuote(`${group}/${clone}`)}`);
    }
  }
  return commands.length === 0 ? undefined : { purpose: `to read its files in ${folder}`, isThin: true, commands, cleanUp };
}
