/**
 * Lists and words a guest's saves: the copies of what its rollbacks have discarded. A save is the only copy of somebody's writes, so only
 * a person deletes it.
 */
import { isSavedState, type CopyCheck, type GuestCopy } from '../records/guest-copy.ts';
import type { MachineRecord } from '../records/machine-record.ts';
import { pluralize } from '../text/format.ts';
import { cmd, rich, type RichText } from '../text/rich-text.ts';
import { formatZonedDateTime } from '../time/time-zone.ts';

export type Save = GuestCopy & { readonly name: string };

export const saveKinds = ['snapshot', 'backup'] as const;
export type SaveKind = (typeof saveKinds)[number];

export function getSaveKind({ backup }: CopyCheck): SaveKind {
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
  const time = formatZonedDateTime(newestAtMs);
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
