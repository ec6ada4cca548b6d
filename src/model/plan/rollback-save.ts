/** How a guest's present state is saved before a rollback discards it. */
import { formatDuration, formatList } from '../text/format.ts';
import type { RichText } from '../text/rich-text.ts';

export type RollbackSave =
  | { readonly kind: 'snapshot' }
  /** See `model/guests/zfs-save.ts`. `usuallyS` is missing while there is no snapshot to measure from. */
  | { readonly kind: 'zfs'; readonly usuallyS?: number }
  | {
      readonly kind: 'backup';
      readonly storage: string;
      /** What the rollback resets and the backup lacks, such as `mp0 (no backup=1)`. Any such entry prevents the rollback. */
      readonly leftOut: readonly string[];
      /** The least time that it takes. It is missing if the amount of the guest's data is unknown. */
      readonly usuallyS?: number;
      /** If that amount is not known exactly, this is the time for the most that it can be. */
      readonly roughlyS?: number;
    }
  | { readonly kind: 'none'; readonly why: string; readonly isDeclined?: true };

/** One of the kind `none` may say what would make a save possible. That is not stored. */
export type AssessedSave = RollbackSave & { readonly remedy?: RichText };

export const declinedSave: RollbackSave = { kind: 'none', why: 'you have chosen --no-save', isDeclined: true };

export function toMissingSave({ why, remedy }: { readonly why: string; readonly remedy?: RichText | undefined }): AssessedSave {
  return { kind: 'none', why, ...(remedy === undefined ? {} : { remedy }) };
}

export function describeRollbackSave(save: RollbackSave): string {
  if (save.kind === 'none') return `its present state ${save.isDeclined === true ? 'is not' : 'cannot be'} saved, because ${save.why}`;
  if (save.kind === 'snapshot') return 'its present state is saved in a second snapshot first, which stays until you delete it';
  if (save.kind === 'zfs')
    return 'what it has written since is saved on its ZFS storage first, and stays there with that snapshot until you delete it';
  return `its present state is backed up to ${save.storage} while it is stopped, and stays there until you delete it`;
}

/** A save that takes seconds has no duration worth saying. */
export function describeSaveDuration(save: RollbackSave, limitMs: number): readonly string[] {
  if (save.kind === 'zfs' && (save.usuallyS ?? 0) >= 60)
    return [`is down for that save, which takes at least ${formatDuration((save.usuallyS ?? 0) * 1000)}`];
  if (save.kind !== 'backup') return [];
  const { usuallyS, roughlyS } = save;
  const times = [
    ...(usuallyS === undefined ? [] : [`takes at least ${formatDuration(usuallyS * 1000)}`]),
    ...(roughlyS === undefined || roughlyS < (usuallyS ?? 0) + 60
      ? []
      : [`may take ${formatDuration(roughlyS * 1000)} on a quick storage`]),
    `is given up after ${formatDuration(limitMs)}`,
  ];
  return [`is down for that whole backup, which ${formatList(times)}`];
}
