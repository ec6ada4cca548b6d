/**
 * The gate of every rollback and restore of a guest: it opens once everything that will be reset is saved. It is asked about the planned
 * save before the guest is stopped, and about the finished one right before the reset. Only a person's `--no-save` waives it.
 */
import type { Config } from '../../config/schema.ts';
import type { AssessedSave } from '../../model/plan/rollback-save.ts';
import { formatDuration, formatShortList, mib } from '../../model/text/format.ts';
import type { RichText } from '../../model/text/rich-text.ts';

/** The guest is stopped while it is saved, and nobody has agreed to a longer outage. */
export const maxAutomaticSaveMs = 10 * 60_000;

/** A person is told the duration beforehand, so their save may take as long as any other backup. */
export function getRequestedSaveLimitMs({ deadlines }: Pick<Config, 'deadlines'>): number {
  return deadlines.drain * 60_000;
}

/** This speed is optimistic, so a backup is refused only if it cannot finish in time. A slower backup is stopped at the limit. */
const backupBytesPerS = 200 * mib;

export function estimateBackupS(dataBytes: number): number {
  return Math.ceil(dataBytes / backupBytesPerS);
}

/** The folder types hold qcow2 files. Source: `volume_rollback_is_possible` of each plugin in pve-storage. */
const pluginsWithBranches: readonly string[] = ['lvmthin', 'rbd', 'btrfs', 'dir', 'nfs', 'cifs', 'glusterfs'];

export function canRollBackPastSnapshot(plugin: string, hasVolumeChains: boolean): boolean {
  return pluginsWithBranches.includes(plugin) && !hasVolumeChains;
}

export type SaveProgress =
  /** The save has not begun. `limitMs` is the time for which it may keep the guest stopped. */
  | { readonly state: 'planned'; readonly save: AssessedSave; readonly limitMs: number }
  /** `leftOut` comes from the journal of the save. */
  | {
      readonly state: 'made';
      readonly leftOut: readonly string[];
      readonly hasGuestRunSince: boolean;
      /** The title of a guest that shares a volume with it, and has run since. */
      readonly startedSharer?: string;
    }
  | { readonly state: 'missing' };

/** What keeps the gate closed. */
export interface SaveGap {
  /** A clause that can follow "because". */
  readonly why: string;
  /** What the owner must do before they ask for the rollback. It is missing if asking is enough. */
  readonly remedy?: RichText;
  /** True if the data is another guest's, so that `--no-save` does not help. */
  readonly isBinding?: true;
}

/** Returns `undefined` if the rollback may go on. */
export function findSaveGap(progress: SaveProgress, { isWaived }: { readonly isWaived: boolean }): SaveGap | undefined {
  if (isWaived) return undefined;
  switch (progress.state) {
    case 'planned':
      return findPlannedGap(progress.save, progress.limitMs);
    case 'made':
      if (progress.hasGuestRunSince) return { why: 'it has been started again, and what it has written since is not saved' };
      if (progress.startedSharer !== undefined)
        return { why: `${progress.startedSharer} has been started meanwhile, and what it has written to their shared volume is not saved` };
      return findOmissions('lacks', progress.leftOut);
    case 'missing':
      return { why: 'nothing has saved its present state' };
  }
}

function findPlannedGap(save: AssessedSave, limitMs: number): SaveGap | undefined {
  if (save.kind === 'none') return { why: save.why, remedy: save.remedy ?? 'fix the cause' };
  if (save.kind === 'snapshot') return undefined;
  if (save.kind === 'zfs') return findOverrun('save', save.usuallyS ?? 0, limitMs);
  return findOmissions('would lack', save.leftOut) ?? findOverrun('backup', save.usuallyS ?? 0, limitMs);
}

function findOmissions(verb: string, leftOut: readonly string[]): SaveGap | undefined {
  if (leftOut.length === 0) return undefined;
  return {
    why: `its backup ${verb} ${formatShortList(leftOut)}`,
    remedy: `include ${leftOut.length === 1 ? 'that' : 'those'} in its backups`,
  };
}

/** A save that cannot end would only keep the guest stopped until its limit. */
function findOverrun(noun: string, usuallyS: number, limitMs: number): SaveGap | undefined {
  if (usuallyS * 1000 <= limitMs) return undefined;
  // The estimate is optimistic, so the advised limit is twice as long, in whole hours.
  const minutes = Math.ceil((2 * usuallyS) / 3600) * 60;
  return {
    why: `its ${noun} would take more than ${formatDuration(limitMs)}, and keep it down for at least ${formatDuration(usuallyS * 1000)}`,
    remedy: `to allow that, set deadlines.drain to at least ${minutes}`,
  };
}
