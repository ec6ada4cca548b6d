/** Decides how a rollback saves what it discards, and whether it may go on without that. */
import type { Config } from '../../config/schema.ts';
import type { RollbackSave } from '../../model/plan/rollback-save.ts';
import { formatDuration, formatShortList, mib } from '../../model/text/format.ts';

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

/** Returns why the save must not begin, if it would only keep the guest stopped until its limit. */
export function findSaveOverrun(save: RollbackSave, limitMs: number): string | undefined {
  if (save.kind !== 'backup' || (save.usuallyS ?? 0) * 1000 <= limitMs) return undefined;
  return `its backup would take more than ${formatDuration(limitMs)}`;
}

/** The folder types hold qcow2 files. Source: `volume_rollback_is_possible` of each plugin in pve-storage. */
const pluginsWithBranches: readonly string[] = ['lvmthin', 'rbd', 'btrfs', 'dir', 'nfs', 'cifs', 'glusterfs'];

export function canRollBackPastSnapshot(plugin: string, hasVolumeChains: boolean): boolean {
  return pluginsWithBranches.includes(plugin) && !hasVolumeChains;
}

export type DatabaseActivity =
  /** The guest has written to a database since its snapshot, or cannot say. */
  | { readonly kind: 'written'; readonly evidence: string }
  /** It has not. It is still saved if it can be, because it may have written other files. */
  | { readonly kind: 'idle' };

export type SaveDecision =
  | { readonly allowed: true; readonly save: RollbackSave; readonly isRequired: boolean }
  | { readonly allowed: false; readonly why: string };

/**
 * A save that begins must succeed: `proxroll check` cannot foresee a slow or failing storage, so the owner relies on it.
 *
 * @param databases - Is `waived` if the guest's own entry asks for the rollback. It is still saved if it can be.
 */
export function decideAutomaticSave(possible: RollbackSave, databases: DatabaseActivity | 'waived'): SaveDecision {
  const overrun = findSaveOverrun(possible, maxAutomaticSaveMs);
  const save: RollbackSave = overrun === undefined ? possible : { kind: 'none', why: overrun };
  if (databases === 'waived') return { allowed: true, save, isRequired: false };
  if (databases.kind === 'idle') return { allowed: true, save, isRequired: save.kind !== 'none' };
  const gap = findSaveGap(save);
  return gap === undefined
    ? { allowed: true, save, isRequired: true }
    : { allowed: false, why: `${databases.evidence}, and that cannot be saved because ${gap}` };
}

/** Says why some of what a rollback discards would be lost for good. */
export function findSaveGap(save: RollbackSave): string | undefined {
  if (save.kind === 'none') return save.why;
  return save.kind === 'backup' && save.leftOut.length > 0 ? `its backup would lack ${formatShortList(save.leftOut)}` : undefined;
}
