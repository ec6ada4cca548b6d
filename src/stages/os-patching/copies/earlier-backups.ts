/** Deletes a guest's surplus backups during its turn, so that the next backup has their space and their place among the protected ones. */
import { readRecordBeforeRun } from '../../../engine/records/record-store.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { createPauseOnTimeoutHandler } from '../../../engine/context/step-handler.ts';
import { findProtectionShortage } from '../../../gates/backups/backup-before-update.ts';
import { findCopyPileUp } from './retention-policy.ts';
import type { BackupVolume } from '../../../model/guests/backup.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import type { MachineStep, StepId } from '../../../model/plan/step.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { CopyTracker } from './copy-tracker.ts';
import { deleteOwnBackup } from './own-backups.ts';
import { pruneCopies } from './prune-copies.ts';
import { findOwningRun } from '../clients/vzdump.ts';
import { defineMachineStep, getShellOnNodeHostingGuest } from '../machine/define-step.ts';
import { listGuestBackups, type CopyPurpose, type GuestOnNode } from './backup-facts.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';
import type { SpareBackup } from './backup-room.ts';
import { givesWayToNextBackup } from '../../../model/copies/decide-copies.ts';

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    finishedBackupCleanUps?: Set<StepId>;
  }
}

export const deleteEarlierBackupsHandler = defineMachineStep(
  { deadlineKeys: ['rejoin'], attempts: 'other', usuallyS: 5, work: 'cleaning up', awaited: 'its earlier backup to be deleted' },
  {
    run: async (step, _memo, context) => {
      await deleteEarlierBackups(step, context);
      (context.perRun.finishedBackupCleanUps ??= new Set()).add(step.id);
    },
    probe: ({ id }, _memo, { perRun }) =>
      Promise.resolve(
        perRun.finishedBackupCleanUps?.has(id) === true ? { yes: true } : { yes: false, evidence: 'it was interrupted', again: true },
      ),
    onTimeout: createPauseOnTimeoutHandler(
      'clean-up.failed',
      (node, inTime) => `the earlier backup of ${node} was not deleted${inTime}`,
      "check the guest's task log in Proxmox VE",
    ),
  },
);

/** A backup that no update has followed goes as soon as there is a new one, because this run may pause or skip the guest again. */
export async function deleteUnusedBackups(step: MachineStep, existing: readonly BackupVolume[], context: RunContext): Promise<void> {
  const lastTurnMs = (await readRecordBeforeRun(step.machine, context))?.lastTurn?.atMs ?? 0;
  const unused = existing.filter((backup) => findOwningRun(backup) !== undefined && backup.atMs > lastTurnMs);
  if (unused.length > 1) await deleteEarlierBackups(step, context);
}

async function deleteEarlierBackups(step: MachineStep, context: RunContext): Promise<void> {
  const guest = valueOrDefault(context.getClusterState().guests, []).find(({ vmid }) => vmid === step.guest?.vmid);
  if (guest !== undefined) await pruneCopies(await CopyTracker.open(step.machine, context), guest, 'backups');
}

/**
 * Returns why the guest cannot get another backup. If the storage allows no further protected one, proxroll's last backup gives way to
 * that of an update, if `decideCopies` allows that.
 */
export async function makeRoomForBackup(
  step: MachineStep,
  { storage, purpose }: { readonly storage: string; readonly purpose: CopyPurpose },
  { guest, storages }: GuestOnNode,
  context: RunContext,
): Promise<SkipReason | undefined> {
  const row = storages.find((other) => other.node === guest.node && other.storage === storage);
  const tracker = await CopyTracker.open(step.machine, context);
  // A save prevents a loss, so it is made even if it cannot be deleted.
  const findPileUp = (): SkipReason | undefined => (purpose === 'update' ? findCopyPileUp(tracker.list(), storage) : undefined);
  if (row?.maxProtectedBackups === undefined && findPileUp() === undefined) return undefined;
  await pruneCopies(tracker, guest, 'backups');
  const pileUp = findPileUp();
  if (pileUp !== undefined || row === undefined) return pileUp;
  const volumes = await listGuestBackups(step, storage, context);
  const shortage = findProtectionShortage(row, guest.kind, volumes);
  const isListed = (name: string | undefined): boolean =>
    volumes.some((other) => other.volume === name && findOwningRun(other) !== undefined);
  const candidates = tracker
    .decide()
    .filter(givesWayToNextBackup)
    .map(({ copy }) => copy)
    .filter((copy) => copy.state === 'kept' && tracker.isHistoryComplete(copy) && isListed(copy.name));
  const corrupt = candidates.find(({ name }) => volumes.some(({ volume, isCorrupt }) => volume === name && isCorrupt === true));
  const spare = corrupt ?? candidates.at(-1);
  if (shortage === undefined || spare === undefined || purpose !== 'update') return shortage;
  if (
    findProtectionShortage(
      row,
      guest.kind,
      volumes.filter(({ volume }) => volume !== spare.name),
    ) !== undefined
  )
    return shortage;
  await deleteOwnBackup(tracker, spare, { hostShell: getShellOnNodeHostingGuest(step, context).hostShell, storage, volumes });
  return findProtectionShortage(row, guest.kind, await listGuestBackups(step, storage, context));
}

/** Returns why the next backup does not fit after all. */
export async function deleteSpareBackups(spare: readonly SpareBackup[], context: RunContext): Promise<SkipReason | undefined> {
  for (const { title, guest, copy } of spare) {
    const tracker = await CopyTracker.open(title, context);
    await pruneCopies(tracker, guest, [copy]);
    if (tracker.list().some(({ name }) => name === copy.name))
      return {
        blocker: 'backup-space',
        why: `storage ${copy.backup?.storage ?? ''} is short of space, and proxroll's backup of ${title} could not be deleted`,
        remedy: rich`delete it with the command from ${cmd`proxroll changes`}`,
      };
  }
  return undefined;
}
