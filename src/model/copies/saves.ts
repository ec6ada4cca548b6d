/**
 * Lists and words a guest's saves: the copies of what its rollbacks have discarded. A save is the only copy of somebody's writes, so only
 * a person deletes it.
 */
import { isSavedSnapshotName, isSavedState, type CopyCheck, type GuestCopy } from '../records/guest-copy.ts';
import type { MachineRecord } from '../records/machine-record.ts';
import { pluralize } from '../text/format.ts';
import { cmd, rich, type RichText } from '../text/rich-text.ts';
import { formatWeekdayDateTime } from '../time/time-zone.ts';
import { getZfsSaveBase } from '../guests/zfs-save.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';

export type Save = GuestCopy & { readonly name: string };

export const saveKinds = ['snapshot', 'backup', 'zfs'] as const;
export type SaveKind = (typeof saveKinds)[number];

export function getSaveKind({ backup, zfs }: CopyCheck): SaveKind {
  if (zfs !== undefined) return 'zfs';
  return backup === undefined ? 'snapshot' : 'backup';
}

/** The oldest comes first. A backup whose notes its owner has edited is theirs, and a destroyed guest has taken its snapshots with it. */
export function listSaves({ copies = [], isGone }: MachineRecord): readonly Save[] {
  return copies.filter(
    (copy): copy is Save =>
      isSavedState(copy) &&
      copy.name !== undefined &&
      copy.state !== 'foreign' &&
      copy.isMissing !== true &&
      (isGone !== true || getSaveKind(copy) !== 'snapshot'),
  );
}

/** Lists the guest's snapshots without which one of its saves cannot be read. */
export function listSaveBases({ copies = [] }: Pick<MachineRecord, 'copies'>): readonly string[] {
  return copies.flatMap(({ zfs, isMissing }) => (zfs === undefined || isMissing === true ? [] : getZfsSaveBase(zfs)));
}

/** Returns true for a snapshot that is a save, or that one needs. */
export function isSnapshotOfSave(vmid: number, name: string, { saveBases = [] }: Pick<ClusterState, 'saveBases'>): boolean {
  return isSavedSnapshotName(name) || saveBases.some((base) => base.vmid === vmid && base.name === name);
}

/** What every view says about one guest's saves. */
export interface SaveSummary {
  readonly machine: string;
  readonly vmid: number;
  readonly count: number;
  readonly newestAtMs: number;
  readonly isGuestDestroyed?: true;
}

export function summarizeSaves(records: readonly MachineRecord[]): readonly SaveSummary[] {
  return records.flatMap((record) => {
    const [{ title: machine, guest, isGone }, saves] = [record, listSaves(record)];
    if (guest === undefined || saves.length === 0) return [];
    const newestAtMs = Math.max(...saves.map(({ atMs }) => atMs));
    return { machine, vmid: guest.vmid, count: saves.length, newestAtMs, ...(isGone === true ? { isGuestDestroyed: true } : {}) };
  });
}

export function formatSaveDeletion(vmid: number): RichText {
  return cmd`proxroll saves ${vmid} --delete`;
}

export function describeSaves({ machine, count, newestAtMs, isGuestDestroyed }: SaveSummary): string {
  const time = formatWeekdayDateTime(newestAtMs);
  const origin = count === 1 ? `its rollback on ${time}` : `its rollbacks, the last on ${time}`;
  return `${isGuestDestroyed === true ? `The destroyed ${machine}` : machine} has ${pluralize(count, 'save')} from ${origin}`;
}

export function adviseOnSaves({ vmid, count }: Pick<SaveSummary, 'vmid' | 'count'>): RichText {
  return rich`When you no longer need ${count === 1 ? 'it' : 'them'}, run: ${formatSaveDeletion(vmid)}`;
}

/** Completes the remedy of a blocker that the guest's saves have a part in. */
export function adviseOnBlockingSaves(vmid: number): RichText {
  return rich`delete what its rollbacks have saved, if you need nothing from it: ${formatSaveDeletion(vmid)}`;
}
