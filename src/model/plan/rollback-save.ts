/** How a guest's present state is saved before a rollback discards it. */
import { formatDuration, formatList, formatShortList } from '../text/format.ts';

export type RollbackSave =
  | { readonly kind: 'snapshot' }
  | {
      readonly kind: 'backup';
      readonly storage: string;
      /** What the rollback resets and the backup lacks, such as `mp0 (no backup=1)`. */
      readonly leftOut: readonly string[];
      /** The least time that it takes. It is missing if the amount of the guest's data is unknown. */
      readonly usuallyS?: number;
      /** If that amount is not known exactly, this is the time for the most that it can be. */
      readonly roughlyS?: number;
    }
  | { readonly kind: 'none'; readonly why: string; readonly isDeclined?: true };

export const declinedSave: RollbackSave = { kind: 'none', why: 'you have chosen --no-save', isDeclined: true };

export function isCompleteSave(save: RollbackSave): boolean {
  return save.kind === 'snapshot' || (save.kind === 'backup' && save.leftOut.length === 0);
}

export function describeRollbackSave(save: RollbackSave): string {
  if (save.kind === 'none') return `its present state ${save.isDeclined === true ? 'is not' : 'cannot be'} saved, because ${save.why}`;
  if (save.kind === 'snapshot') return 'its present state is saved in a second snapshot first, which stays for a week';
  const lacks = save.leftOut.length === 0 ? '' : `, but that backup lacks ${formatShortList(save.leftOut)}`;
  return `its present state is backed up to ${save.storage} while it is stopped, and stays there for a week${lacks}`;
}

/** A second snapshot takes seconds, so only a backup has a duration worth saying. */
export function describeSaveDuration(save: RollbackSave, limitMs: number): readonly string[] {
  if (save.kind !== 'backup') return [];
  const { usuallyS, roughlyS } = save;
  const times = [
    ...(usuallyS === undefined ? [] : [`takes at least ${formatDuration(usuallyS * 1000)}`]),
    ...(roughlyS === undefined ? [] : [`may take ${formatDuration(roughlyS * 1000)} on a quick storage`]),
    `is given up after ${formatDuration(limitMs)}`,
  ];
  return [`is down for that whole backup, which ${formatList(times)}`];
}
