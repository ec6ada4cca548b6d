/** Decides from a guest's earlier turns which of proxroll's backups may be deleted, and which lead back to before a failure. */

export interface TurnBackup {
  readonly storage: string;
  readonly node: string;
  readonly leftOut: readonly string[];
  /** It is missing if the run did not see the end of its backup. */
  readonly volume?: string;
}

/** What a run's journal says about the turn of one guest. */
export interface GuestTurn {
  readonly run: string;
  /** `work-left` is verified with a restart or other work remaining. `failed` includes a changed guest that was never verified. */
  readonly outcome: 'unchanged' | 'verified' | 'work-left' | 'failed';
  readonly backup?: TurnBackup;
}

export type EarlierBackupVerdict = { readonly kind: 'delete' } | { readonly kind: 'keep'; readonly why: string };

/**
 * Decides about a backup whose notes say that this run made it. Notes can be copied, and another cluster may share the storage, so the
 * run's journal must confirm them. A new backup may be of a broken guest, so the journals must also show that the guest has worked since.
 *
 * @param turns - The guest's turns from that run to the current one, or `undefined` if one of their journals cannot be read.
 * @param hasLostNothing - Returns whether all that worked before the first turn still worked before the second.
 */
export function judgeEarlierBackup<Turn extends GuestTurn>(
  volume: string,
  madeBy: string,
  turns: readonly Turn[] | undefined,
  hasLostNothing: (earlier: Turn, later: Turn) => boolean,
): EarlierBackupVerdict {
  const keep = (why: string) => ({ kind: 'keep', why }) as const;
  if (turns?.some(({ run, backup }) => run === madeBy && backup !== undefined && (backup.volume ?? volume) === volume) !== true)
    return keep('the journals on this node do not confirm that it is no longer needed');
  const failed = turns.find(({ outcome }) => outcome === 'failed');
  if (failed !== undefined) return keep(`the guest's update in run ${failed.run} did not succeed`);
  const [first, ...later] = turns.filter(({ outcome }) => outcome !== 'unchanged');
  if (first === undefined || later.length === 0) return keep('the guest was not verified between that backup and the new one');
  // Somebody else may have restarted the guest, and a later turn would take the damage for the guest's normal state.
  const isSettled = first.outcome === 'verified' || later.some((turn) => turn.outcome === 'verified' && hasLostNothing(first, turn));
  return isSettled ? { kind: 'delete' } : keep(`the work that run ${first.run} left for the guest has not been verified`);
}

/**
 * Lists the turns whose backups are worth restoring after the last of these turns has failed, newest first. The newest backup may already
 * hold the damage, so the first one since the guest was fully verified is listed too.
 */
export function listRestorableTurns<Turn extends GuestTurn>(turns: readonly Turn[]): readonly Turn[] {
  const unsettled = turns.slice(turns.map(({ outcome }) => outcome).lastIndexOf('verified') + 1);
  const [oldest, ...later] = unsettled.filter(({ outcome, backup }) => outcome !== 'unchanged' && backup?.volume !== undefined);
  if (oldest === undefined) return [];
  const newest = later.at(-1) ?? oldest;
  return oldest.backup?.volume === newest.backup?.volume ? [oldest] : [newest, oldest];
}
