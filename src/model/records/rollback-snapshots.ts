/** Selects the snapshots and backups to which `proxroll rollback` can return a guest. */
import { type GuestCopy, isOwnCopy, isSavedState } from './guest-copy.ts';
import type { MachineRecord } from './machine-record.ts';

export type RollbackSnapshot = GuestCopy & { readonly name: string };

/** A backup is named by its volume ID, and no snapshot has a colon in its name. */
export function isBackupName(name: string): boolean {
  return name.includes(':');
}

export function getCopyKind(name: string): 'snapshot' | 'backup' {
  return isBackupName(name) ? 'backup' : 'snapshot';
}

/** Matches the name of a snapshot, or the volume ID of a backup. */
export const copyNamePattern = /^[a-z](?:[\w-]{1,39}|[\w.-]{0,63}:backup\/[\w.:/-]{1,150})$/i;

/** The oldest comes first. */
export function listRollbackCopies(record: MachineRecord | undefined): readonly RollbackSnapshot[] {
  const snapshots: readonly GuestCopy[] = listRollbackSnapshots(record);
  return (record?.copies ?? []).filter(
    (copy): copy is RollbackSnapshot =>
      snapshots.includes(copy) || (copy.name !== undefined && copy.backup !== undefined && copy.isMissing !== true && !isSavedState(copy)),
  );
}

/** The oldest comes first. */
export function listRollbackSnapshots(record: MachineRecord | undefined): readonly RollbackSnapshot[] {
  return (record?.copies ?? []).filter(
    (copy): copy is RollbackSnapshot => copy.name !== undefined && copy.backup === undefined && isOwnCopy(copy) && !isSavedState(copy),
  );
}
