/** Finds out which of a guest's backups are proxroll's own, protects those that stay, and deletes the others. */
import { runCommandOrThrow, type HostShell } from '../../../clients/core/command.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { readMachineRecords } from '../../../engine/records/record-store.ts';
import { catchTransientError } from '../../../engine/errors/transient-errors.ts';
import { createGuestCreationLookup } from '../../../gates/backups/recent-backup.ts';
import { isSaveBackup, type BackupVolume } from '../../../model/guests/backup.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { isSavedState, type GuestCopy } from '../../../model/records/guest-copy.ts';
import { toSingleLine } from '../../../model/text/untrusted-text.ts';
import { guestBackupsQuery } from '../../pve/clients/stored-backups.ts';
import {
  deleteBackupCommand,
  findOwningRun,
  formatBackupRemoval,
  protectBackupCommand,
  unprotectBackupCommand,
} from '../clients/vzdump.ts';
import type { CopyTracker } from './copy-tracker.ts';
import { posixQuote } from '../../../model/text/posix-quote.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

/** A guest's backups on one storage, as one node lists them. */
export interface ListedBackups {
  readonly hostShell: HostShell;
  readonly storage: string;
  readonly volumes: readonly BackupVolume[];
}

/**
 * Notes can be copied, and another cluster may share the storage, so a backup is proxroll's own only if the record confirms its notes.
 *
 * @param expected - The recorded copies that this list should have.
 */
export async function identifyBackups(
  tracker: CopyTracker,
  guest: GuestFacts,
  { hostShell, storage, volumes }: ListedBackups,
  expected: readonly GuestCopy[],
): Promise<void> {
  const { context } = tracker;
  const [{ run: currentRun }, { name: node }] = [context.state(), hostShell.host];
  const createdAtMs = createGuestCreationLookup(context.getClusterState().nodes)(guest);
  for (const listed of volumes.filter(({ kind }) => kind === guest.kind)) {
    const { volume: name, atMs } = listed;
    const run = findOwningRun(listed);
    const known = expected.find((copy) => copy.name === name);
    if (run === undefined) {
      if (known !== undefined && known.state !== 'held-foreign') await tracker.record(known, 'foreign');
      continue;
    }
    // The journal of its run still names a corrupt backup that the record lacks.
    const dropped = known === undefined && listed.isCorrupt === true ? await tracker.readCopyOfRun(run) : undefined;
    const proof = expected.concat(dropped ?? []).find((copy) => copy.run === run && ((copy.name ?? name) === name || run === currentRun));
    const backup = { leftOut: [], ...proof?.backup, storage, node };
    const copy: GuestCopy = { run, name, atMs, state: 'unchecked', backup };
    // Only a person deletes a save, so a gap in the guest's history does not matter.
    if (proof !== undefined && proof.state !== 'unconfirmed' && isSaveBackup(listed)) {
      if (known?.problem === undefined) await tracker.record({ ...copy, retention: { reason: 'saved-state' } }, 'kept');
    } else if (proof !== undefined && proof.state !== 'unconfirmed' && atMs >= createdAtMs && tracker.isHistoryComplete(copy)) {
      if (known?.problem === undefined) await tracker.record(copy, 'kept');
    } else if (known !== undefined || (atMs >= createdAtMs && !(await isOfDestroyedGuest(name, tracker))))
      await tracker.recordUnconfirmed(copy, rich`edit its notes to keep it, or delete it on ${node}: ${formatBackupRemoval(node, name)}`);
  }
  // This run's vzdump may still be at work.
  for (const copy of expected.filter(({ name, run }) => name !== undefined || run !== currentRun))
    if (volumes.every(({ volume }) => volume !== copy.name)) await tracker.record(copy, 'gone');
}

async function isOfDestroyedGuest(volume: string, { context }: CopyTracker): Promise<boolean> {
  const records = await readMachineRecords(context.runtime.ports.store, context.getClusterState());
  return records.some(({ isGone, copies = [] }) => isGone === true && copies.some(({ name }) => name === volume));
}

/** `pvesm free` exits with 0 even if its task fails, so only the storage's list shows the result. */
export async function deleteOwnBackup(
  tracker: CopyTracker,
  copy: GuestCopy,
  { hostShell, storage, volumes }: ListedBackups,
): Promise<void> {
  const listed = volumes.find(({ volume }) => volume === copy.name);
  if (listed === undefined) return;
  const [{ volume, vmid, isProtected }, { shell, host }] = [listed, hostShell];
  await tracker.record(copy, 'deleting');
  let refusal: string | undefined;
  const error = await catchTransientError(async () => {
    if (isProtected) await runCommandOrThrow(hostShell, unprotectBackupCommand(host.name, volume));
    const { stdout, stderr } = await shell.run(host, deleteBackupCommand(volume));
    const remaining = await runQuery(hostShell, guestBackupsQuery(host.name, storage, vmid));
    if (remaining.some((other) => other.volume === volume)) refusal = stderr.trim() || stdout.trim() || 'the storage still lists it';
  });
  const why = error?.message ?? refusal;
  if (why === undefined) return tracker.record(copy, 'gone');
  await tracker.record(copy, 'undeletable', {
    what: `could not be deleted: ${toSingleLine(why, 300)}`,
    remedy: `let ${host.name} delete backups on storage ${storage} (a backup server needs Datastore.Prune), or delete that backup on the storage itself`,
  });
}

export async function protectOwnBackups(tracker: CopyTracker, { hostShell, storage, volumes }: ListedBackups): Promise<void> {
  for (const copy of tracker.list().filter(({ state }) => state === 'kept' || state === 'unprotected')) {
    const listed = volumes.find(({ volume }) => volume === copy.name);
    if (listed === undefined) continue;
    const error = await catchTransientError(async () => {
      if (!listed.isProtected)
        await runCommandOrThrow(
          hostShell,
          protectBackupCommand(hostShell.host.name, listed.volume, copy.run, isSavedState(copy) ? 'saved-state' : 'update'),
        );
    });
    if (error === undefined) await tracker.record(copy, 'kept');
    else
      await tracker.record(copy, 'unprotected', {
        what: `could not be protected, so it counts in your retention: ${toSingleLine(error.message, 300)}`,
        remedy: rich`check max-protected-backups of storage ${storage}, or delete it on ${hostShell.host.name}: ${cmd`pvesm free ${posixQuote(listed.volume)}`}`,
      });
  }
}
