/**
 * Decides which versions are suspect: those of the update after which a machine broke or was taken back, whoever noticed it and whatever
 * happened next. What came after the first known damage is not suspect, and neither is the rest of a set whose culprit a person has named.
 *
 * `suspect-versions.ts` and `failure-limit.ts` decide what that means for other machines, and `rejection-expiry.ts` for the machine itself.
 */
import type { PackageChange } from '../../model/packages/package-set.ts';
import { getVersionKey } from '../../model/packages/suspect-update.ts';
import { automaticRejectionAuthor } from '../../model/rejected-versions/rejection-expiry.ts';
import { findRejection, listAutomaticRejections, type Rejection } from '../../model/rejected-versions/rejection.ts';
import { findDamagingTurn, listUnpassedTurns, type MachineRecord } from '../../model/records/machine-record.ts';

export interface FailedUpdate {
  /** The results of `getVersionKey`. */
  readonly versions: readonly string[];
  readonly atMs: number;
  readonly hasInstallationFailed?: boolean;
  /** True if a person has taken it back. The machine may have been healthy. */
  readonly isRequested?: boolean;
}

/** An update counts while the machine's damage is open, or while it is automatically rejected for the machine. */
export function listFailedUpdates(record: MachineRecord, rejections: readonly Rejection[]): readonly FailedUpdate[] {
  const { title, guest, harmfulUpdate, isGone } = record;
  if (isGone === true) return [];
  const scope = String(guest?.vmid ?? title);
  const own = listAutomaticRejections(scope, rejections).filter(({ by }) => by === automaticRejectionAuthor);
  const rejected = [...new Set(own.map(({ atMs }) => atMs))].map((atMs): FailedUpdate => {
    const set = own.filter((member) => member.atMs === atMs);
    const versions = set.map((member) => getVersionKey({ name: member.package, to: member.version }));
    const hasInstallationFailed = set.some(({ installFailure }) => installFailure !== undefined);
    return { versions, atMs, hasInstallationFailed, isRequested: set.some(({ isRequested }) => isRequested === true) };
  });
  const installed = harmfulUpdate?.isInstalled === true && findDamagingTurn(record) !== undefined ? [harmfulUpdate] : [];
  const manual = rejections.filter(({ automatic }) => automatic !== true);
  return [...rejected, ...installed].map((update) => {
    const culprits = update.versions.filter((key) => {
      const [name = '', version = ''] = key.split('=');
      return findRejection(manual, scope, name, version) !== undefined;
    });
    return culprits.length === 0 ? update : { ...update, versions: culprits };
  });
}

/** The update of a machine that is already damaged cannot have caused that. */
export function wasDamagedBefore(run: string, record: MachineRecord | undefined): boolean {
  return listUnpassedTurns(record).some((turn) => turn.verdict !== 'doubtful' && turn.run !== run);
}

export interface UndoneTurn {
  readonly run: string;
  readonly beganAtMs: number;
  readonly updates: readonly PackageChange[];
}

/**
 * Lists the suspects among the updates that a person takes back. Damage from before their copy excuses nothing, because it is not what
 * they go back for. Each version of a package is listed, so that the package manager cannot fall back to an earlier one.
 *
 * @param turns - The turns whose updates the guest still has, oldest first.
 * @param runs - All runs since the copy, including those that were undone before.
 */
export function listSuspectsOfRollback(
  turns: readonly UndoneTurn[],
  runs: readonly string[],
  record: MachineRecord | undefined,
): readonly PackageChange[] {
  const damage = listUnpassedTurns(record).find(({ run, verdict }) => verdict === 'broken' && runs.includes(run));
  // A refresh may find the damage only after a further turn, which then remains a suspect.
  const suspected = turns.filter(({ run, beganAtMs }) => damage === undefined || run === damage.run || beganAtMs < damage.sinceMs);
  return [...new Map(suspected.flatMap(({ updates }) => updates).map((update) => [getVersionKey(update), update])).values()];
}
