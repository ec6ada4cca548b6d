/** A snapshot or backup from before one of a guest's updates. */
import { z } from 'zod';
import { adviceSchema } from './turn-facts.ts';
import { richTextSchema } from '../text/command-ranges.ts';
import { zfsSaveSchema } from '../guests/zfs-save.ts';

/**
 * - `unchecked`: a turn has made or used it, and it has not been looked up since.
 * - `kept`: it is proxroll's own.
 * - `unprotected`: it is proxroll's own backup, but the storage's retention counts it.
 * - `undeletable`: it is proxroll's own, and its deletion has failed.
 * - `unconfirmed`: it looks like proxroll's own, but nothing proves that it may be deleted.
 * - `foreign`: the administrator has made it, or has taken it over.
 * - `held-foreign`: it is the administrator's backup, which still has proxroll's protection. The next refresh ends that.
 */
const copyStates = ['unchecked', 'kept', 'unprotected', 'undeletable', 'unconfirmed', 'foreign', 'held-foreign'] as const;

/**
 * - `verified-update`: the snapshot from before an update that has passed. It gives way to whatever it would obstruct.
 * - `saved-state`: what a rollback has discarded. It has no date, because only a person deletes it, and it is never a way back to before an
 *   update.
 */
const retentionSchema = z.discriminatedUnion('reason', [
  z.object({ reason: z.literal('verified-update'), untilMs: z.number() }),
  z.object({ reason: z.literal('saved-state') }),
]);
export type CopyRetention = Readonly<z.infer<typeof retentionSchema>>;

export const guestCopySchema = z.object({
  run: z.string(),
  atMs: z.number(),
  /** The snapshot's name or the backup's volume ID. It is missing if the run did not see the end of its backup. */
  name: z.string().optional(),
  /** It is missing for a snapshot. */
  backup: z.object({ storage: z.string(), node: z.string(), leftOut: z.array(z.string()).readonly() }).optional(),
  /** Set for a save on ZFS, which is neither. */
  zfs: zfsSaveSchema.optional(),
  state: z.enum(copyStates),
  /** Set if it stays for a fixed time, or is a save. */
  retention: retentionSchema.optional(),
  /** How to go back to it. */
  advice: adviceSchema.optional(),
  /** True if the last refresh found no intact backup of this name. */
  isMissing: z.literal(true).optional(),
  problemSinceMs: z.number().optional(),
  /** True if it is not worth keeping even as the newest copy. */
  isObsolete: z.literal(true).optional(),
  /** True if its own turn has left the guest healthy, so that not even `snapshot: keep` spares it. */
  isReleased: z.literal(true).optional(),
  /** True for a backup after which its turn has changed the guest's software. */
  precedesUpdate: z.literal(true).optional(),
  /** True for a snapshot if the last refresh has found `snapshot: keep` for its guest. */
  hasKeepSetting: z.literal(true).optional(),
  problem: z.object({ summary: z.string(), nextStep: richTextSchema }).optional(),
});

export type GuestCopy = Readonly<z.infer<typeof guestCopySchema>>;

/** What a run has found out about a copy, or is about to do with it. */
export interface CopyCheck extends Pick<GuestCopy, 'run' | 'atMs' | 'name' | 'backup' | 'zfs' | 'problem' | 'retention'> {
  readonly state: GuestCopy['state'] | 'deleting' | 'gone';
}

export function isSameCopy(a: CopyCheck, b: CopyCheck): boolean {
  return (a.name ?? a.run) === (b.name ?? b.run);
}

export function isSnapshotCopy({ backup, zfs }: CopyCheck): boolean {
  return backup === undefined && zfs === undefined;
}

export function isOwnCopy({ state }: GuestCopy): boolean {
  return state === 'kept' || state === 'unprotected' || state === 'undeletable';
}

export function isSavedState({ retention }: CopyCheck): boolean {
  return retention?.reason === 'saved-state';
}

/** Returns the date that ends the snapshot of a verified update. */
export function findExpiryMs({ retention }: CopyCheck): number | undefined {
  return retention?.reason === 'verified-update' ? retention.untilMs : undefined;
}

/** Returns true for a backup that proxroll may have made or protected, and that no retention may ever remove. */
export function isRemainingBackup({ name, backup, state }: GuestCopy): boolean {
  return backup !== undefined && name !== undefined && state !== 'foreign';
}

/** A save on ZFS cannot be read without the guest's snapshot, but its files stay until a person deletes them. */
export function outlivesGuest(copy: GuestCopy): boolean {
  return isRemainingBackup(copy) || (copy.zfs !== undefined && copy.isMissing !== true);
}

export function describeCopy({ run, name = `from run ${run}`, backup, zfs }: CopyCheck): string {
  if (zfs !== undefined) return `ZFS dataset ${name}`;
  return `${backup === undefined ? 'snapshot' : 'backup'} ${name}`;
}

export function isSavedSnapshotName(name: string): boolean {
  return name.startsWith('proxroll-') && name.endsWith('-saved');
}
