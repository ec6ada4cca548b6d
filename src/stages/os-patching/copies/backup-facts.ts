/** Reads what the storage says about a guest's backup, and words the messages about it. */
import { tryQuery } from '../../../clients/core/query.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { waitUntil } from '../../../engine/waiting/wait.ts';
import type { BackupVolume } from '../../../model/guests/backup.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import type { MachineStep, PlannedBackup } from '../../../model/plan/step.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { guestBackupsQuery } from '../../pve/clients/stored-backups.ts';
import { getShellOnNodeHostingGuest } from '../machine/define-step.ts';
import { rich } from '../../../model/text/rich-text.ts';

export function getPlannedBackup({ id, backup }: MachineStep): PlannedBackup {
  if (backup === undefined) throw new Error(`step ${id} has no backup`);
  return backup;
}

export function createBackupFailure({ node }: MachineStep, what: string, { why, remedy }: SkipReason): PauseError {
  return new PauseError('protect.failed', {
    headline: `the backup of ${node} ${what}, so the guest was not patched`,
    evidence: why,
    advice: (retry) => (remedy === undefined ? retry : rich`${remedy}; then: ${retry}`),
  });
}

/** A storage needs a moment after the run has restarted its server. */
const storageTimeoutMs = 3 * 60_000;

/** @throws PauseError if the storage stays unreadable. */
export function listGuestBackups(step: MachineStep, context: RunContext): Promise<readonly BackupVolume[]> {
  const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
  const [{ storage }, { name: node }] = [getPlannedBackup(step), hostShell.host];
  const poll = async () => {
    const listed = await tryQuery(hostShell, guestBackupsQuery(node, storage, guest.vmid));
    if (listed.known) return { value: listed.value };
    const reason = { why: `storage ${storage} cannot be read: ${listed.why}`, remedy: `make storage ${storage} available on ${node}` };
    const onTimeout = (): never => {
      throw createBackupFailure(step, 'cannot be confirmed', reason);
    };
    return { waitingFor: `storage ${storage}`, onTimeout };
  };
  return waitUntil({ purpose: 'completion', timeoutMs: storageTimeoutMs, pollMs: 20_000, poll }, context);
}
