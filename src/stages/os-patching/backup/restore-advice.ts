/** Says how to get a failed guest's old state back. */
import { tryQuery } from '../../../clients/core/query.ts';
import { type RunContext } from '../../../engine/context/run-context.ts';
import { readRecordBeforeRun } from '../../../engine/records/record-store.ts';
import { findCopyOfTurn } from '../../../engine/records/run-copies.ts';
import { judgeTurn } from '../../../engine/outcome/turn-result.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { formatShortList } from '../../../model/text/format.ts';
import { formatZonedDateTime } from '../../../model/time/time-zone.ts';
import { getGuestCliTool, type GuestFacts } from '../../../model/guests/guest.ts';
import { guestBackupsQuery } from '../../pve/clients/stored-backups.ts';
import { buildRestoreOptions, mountOptionsQuery } from '../clients/container-mounts.ts';
import { describeCopyRoom } from '../storage/copy-room.ts';
import { describeCopy, type GuestCopy } from '../../../model/records/guest-copy.ts';
import { posixQuote, posixQuoteAll } from '../../../model/text/posix-quote.ts';
import { listHeldCopies } from '../../../model/copies/held-copies.ts';
import { applyRunToRecord } from '../../../engine/records/apply-run.ts';
import { listUnpassedTurns } from '../../../model/records/machine-record.ts';
import type { Cause } from '../../../model/run/cause.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { formatGuestRollbackCommand } from '../../../model/run/guest-rollback.ts';
import { assessRestore } from '../restore/assess-restore.ts';
import { findGuest } from '../storage/read-pools.ts';
import type { Shell } from '../../../ports/shell.ts';
import { buildNodeConnectionTarget, type HostShell } from '../../../clients/core/command.ts';

export async function describeKeptGuestBackup(step: MachineStep, context: RunContext): Promise<readonly Cause[]> {
  const result = judgeTurn(step.machine, context.state());
  if (result === undefined || result === 'skipped' || result === 'failed-unchanged') return [];
  return describeRestores(step, context, findCopyOfTurn(step.machine, context.state()));
}

/**
 * Describes the current turn's backup and the one from before the guest's first open failure, as far as their storage still lists them.
 */
async function describeRestores(
  { machine: title, guest: ref }: MachineStep,
  context: RunContext,
  current?: GuestCopy,
): Promise<readonly Cause[]> {
  if (ref === undefined) return [];
  const { guests } = context.getClusterState();
  const guest = valueOrDefault(guests, []).find(({ vmid }) => vmid === ref.vmid);
  const record = (await readRecordBeforeRun(title, context)) ?? { title };
  // This turn's copy replaces that of a repaired failure, and after damage also that of a harmless one.
  const isDamaged = listUnpassedTurns(applyRunToRecord(record, context.state())).some(({ verdict }) => verdict !== 'unknown');
  const beforeFailure = listHeldCopies({ ...record, unverified: listUnpassedTurns(record), ...(isDamaged ? { unfinished: [] } : {}) }).at(
    -1,
  );
  const held = beforeFailure ?? record.copies?.find(({ name }) => name === record.copyBeforeRestart);
  const notes: Cause[] = [];
  const snapshots = guest?.config.known === true ? (guest.config.value.snapshots ?? []) : [];
  if (beforeFailure?.name !== undefined && snapshots.some((name) => name === beforeFailure.name))
    notes.push({
      code: 'copy.kept',
      copy: beforeFailure.name,
      headline: `${describeCopy(beforeFailure)} from before its first failure stays too`,
    });
  for (const copy of (current?.name === held?.name ? [held] : [current, held]).flatMap((one) => one ?? [])) {
    const subject = copy.run === context.state().run ? 'its backup' : `its backup from before run ${copy.run}`;
    notes.push(...(await describeRestore(copy, subject, ref, context)));
  }
  return notes;
}

/** The command also explains an obstacle that the owner can remove, so only a guest that it can never restore gets the other way. */
async function describeRestore(
  copy: GuestCopy,
  subject: string,
  ref: Pick<GuestFacts, 'kind' | 'vmid'>,
  context: RunContext,
): Promise<readonly Cause[]> {
  const [cluster, { runtime }, { name }] = [context.getClusterState(), context, copy];
  const guest = findGuest(cluster, ref.vmid);
  if (name === undefined || copy.backup === undefined) return [];
  const assessment = guest && (await assessRestore(guest, name, cluster, runtime));
  if (assessment === undefined || assessment.kind === 'unknown' || (assessment.kind === 'refused' && assessment.remedy === undefined))
    return describeRestoreAsNewGuest(copy, subject, ref, cluster, runtime.ports.shell);
  const time = assessment.kind === 'possible' ? ` to ${formatZonedDateTime(assessment.atMs)}` : '';
  const command = formatGuestRollbackCommand({ guest: `${ref.vmid}`, snapshot: name });
  const advice = rich`to save the guest and restore it${time}: ${command}`;
  return [{ code: 'copy.kept', copy: name, headline: `${subject} was kept`, advice }];
}

/**
 * Proxmox VE's own restore over the guest would first destroy its volumes, including those that the backup lacks.
 *
 * @param subject - What the notes call the backup.
 */
export async function describeRestoreAsNewGuest(
  { name: volume, backup }: GuestCopy,
  subject: string,
  ref: Pick<GuestFacts, 'kind' | 'vmid'>,
  { guests, nodes, ownNode, storages }: ClusterState,
  shell: Shell,
): Promise<readonly Cause[]> {
  const holder = nodes.find(({ name }) => name === backup?.node);
  if (backup === undefined || volume === undefined || holder === undefined) return [];
  const { storage, node, leftOut } = backup;
  const listed = await tryQuery({ shell, host: buildNodeConnectionTarget(holder, ownNode) }, guestBackupsQuery(node, storage, ref.vmid));
  const unusable = { code: 'copy.unusable', copy: volume } as const;
  if (!listed.known)
    return [{ ...unusable, headline: `${subject} is ${volume}, but storage ${storage} on ${node} cannot be read: ${listed.why}` }];
  const found = listed.value.find((other) => other.volume === volume);
  if (found === undefined)
    return [
      { code: 'copy.unusable', headline: `${subject} is no longer on storage ${storage}, and a newer one may have the same problem` },
    ];
  if (found.isCorrupt === true)
    return [{ ...unusable, headline: `${subject} is ${volume}, but it has failed the backup server's verification` }];
  const guest = valueOrDefault(guests, []).find(({ vmid }) => vmid === ref.vmid);
  const local = { shell, host: { name: ownNode, own: true } };
  // Without `--storage`, each disk of a VM returns to its own storage.
  const restore = ref.kind === 'lxc' ? await formatContainerRestore(volume, guest, local) : cmd`qmrestore ${posixQuote(volume)} NEW_VMID`;
  const lacks = leftOut.length === 0 ? '' : `, and the backup lacks ${formatShortList(leftOut)}`;
  const kept = { code: 'copy.kept', copy: volume } as const;
  return [
    {
      ...kept,
      headline: `${subject} was kept`,
      advice: rich`${describeCopyRoom(guest, { storages })}; to restore it as a new guest, run on ${node}: ${restore}`,
    },
    { ...kept, headline: `that backup holds nothing that was written after ${formatZonedDateTime(found.atMs)}` },
    { ...kept, headline: `that copy has the same network address, so never run both at once${lacks}` },
    {
      ...kept,
      headline: '',
      advice: rich`to keep the copy from starting with its node (if it replaces the guest, do this for ${ref.vmid} instead): ${cmd`${getGuestCliTool(ref.kind)} set NEW_VMID --onboot 0`}`,
    },
  ];
}

export async function formatContainerRestore(volume: string, guest: GuestFacts | undefined, local: HostShell): Promise<RichText> {
  const restoreTo = (...targets: readonly string[]): RichText =>
    cmd`pct restore NEW_VMID ${posixQuote(volume)} --storage ${posixQuoteAll(targets)}`;
  if (guest?.config.known !== true) return restoreTo('STORAGE');
  const volumes = guest.config.value.volumes.filter(({ key }) => !key.startsWith('unused'));
  const rootStorage = volumes.find(({ key }) => key === 'rootfs')?.storage ?? 'STORAGE';
  if (volumes.every(({ storage = rootStorage }) => storage === rootStorage)) return restoreTo(rootStorage);
  const options = await tryQuery(local, mountOptionsQuery(guest.node, guest.vmid));
  const words = options.known ? buildRestoreOptions(volumes, options.value) : undefined;
  return words === undefined
    ? rich`${restoreTo(rootStorage)}; that puts all of its volumes on this storage`
    : restoreTo(rootStorage, ...words);
}
