/**
 * Protects the administrator's backup while it is a damaged guest's way back. Their job goes on backing up the damaged guest, and its
 * retention would soon remove the last good backup. proxroll removes only a protection that it has set itself.
 */
import { runCommandOrThrow } from '../../../clients/core/command.ts';
import { catchTransientError } from '../../../engine/errors/transient-errors.ts';
import { describeCopy, isSameCopy, type GuestCopy } from '../../../model/records/guest-copy.ts';
import { toSingleLine } from '../../../model/text/untrusted-text.ts';
import { protectForeignBackupCommand, unprotectBackupCommand } from '../clients/vzdump.ts';
import type { CopyTracker } from './copy-tracker.ts';
import type { ListedBackups } from './own-backups.ts';

/** Lists the administrator's backups whose protection is to be set or removed. */
export function listForeignBackupsToUpdate(tracker: CopyTracker): readonly GuestCopy[] {
  const held = tracker.listHeldForDamage();
  return tracker
    .list()
    .filter((copy) => copy.backup !== undefined && copy.state === (held.some((one) => isSameCopy(one, copy)) ? 'foreign' : 'held-foreign'));
}

export async function updateForeignBackups(tracker: CopyTracker, { hostShell, volumes }: ListedBackups): Promise<void> {
  for (const copy of listForeignBackupsToUpdate(tracker)) {
    const listed = volumes.find(({ volume }) => volume === copy.name);
    const isHeld = copy.state === 'foreign';
    if (listed === undefined || (isHeld && listed.isProtected)) continue;
    const command = (isHeld ? protectForeignBackupCommand : unprotectBackupCommand)(hostShell.host.name, listed.volume);
    const error = await catchTransientError(async () => void (await runCommandOrThrow(hostShell, command)));
    if (error === undefined) await tracker.record(copy, isHeld ? 'held-foreign' : 'foreign');
    // Later runs try again, and the guest's open problem says if the backup is gone.
    else if (copy.run === tracker.context.state().run)
      await tracker.warn(
        `your ${describeCopy(copy)} is its way back, but could not be protected: ${toSingleLine(error.message, 300)}`,
        'protect that backup in Proxmox VE, so that your retention keeps it',
      );
  }
}
