/** Decides when failures stop an update from reaching further machines, within a run and across runs. */
import { mayBeSecurityFix } from '../../model/rejected-versions/rejection-expiry.ts';
import type { PackageChange } from '../../model/packages/package-set.ts';
import { getVersionKey } from '../../model/packages/suspect-update.ts';
import type { Rejection } from '../../model/rejected-versions/rejection.ts';
import type { MachineRecord, TurnResult } from '../../model/records/machine-record.ts';
import { listFailedUpdates } from './failed-updates.ts';

/** An update that breaks every machine hits two of them. If it has worked somewhere, it may hit four. */
export function getFailureLimit(hasPassedSomewhere: boolean): number {
  return hasPassedSomewhere ? 4 : 2;
}

function isBroken(result: TurnResult | undefined): boolean {
  return result === 'rolled-back' || result === 'damaged';
}

function wasBrokenBefore(record: MachineRecord | undefined, updates: readonly PackageChange[]): boolean {
  return isBroken(record?.lastTurn?.result) || updates.some((update) => record?.harmfulUpdate?.versions.includes(getVersionKey(update)));
}

/** Returns true if the machine's last turn has failed, or if one of these updates has failed on it. */
export function hasFailedBefore(record: MachineRecord | undefined, updates: readonly PackageChange[]): boolean {
  const result = record?.lastTurn?.result;
  return result === 'failed' || result === 'failed-unchanged' || wasBrokenBefore(record, updates);
}

export interface FailedTurn {
  readonly result: TurnResult | undefined;
  readonly hasCommandFailed: boolean;
  readonly updates: readonly PackageChange[];
  /** The machine's record from before the run. */
  readonly record: MachineRecord | undefined;
}

/** A failure counts if it is news about the update. A machine that only used to fail, and is broken now, is such news. */
export function countsTowardsFailureLimit({ result, hasCommandFailed, updates, record }: FailedTurn): boolean {
  if (isBroken(result)) return !wasBrokenBefore(record, updates);
  return result === 'failed' && !hasCommandFailed && !hasFailedBefore(record, updates);
}

/** Returns true for an automatic rejection that was made for a destroyed guest, whose VMID may have a new owner. */
export function isRejectionOfGoneGuest({ automatic, machine, atMs }: Rejection, records: readonly MachineRecord[]): boolean {
  const owners = automatic === true ? records.filter(({ guest }) => String(guest?.vmid) === machine) : [];
  return owners.some(({ isGone, harmfulUpdate }) => isGone === true && harmfulUpdate !== undefined && atMs <= harmfulUpdate.atMs);
}

/** Finds the versions that have reached the failure limit, with the titles of the machines that they have broken. */
export function findVersionsAtFailureLimit(
  records: readonly MachineRecord[],
  rejections: readonly Rejection[],
): ReadonlyMap<string, readonly string[]> {
  const broken = new Map<string, readonly string[]>();
  for (const record of records.filter(({ harmfulUpdate }) => harmfulUpdate !== undefined))
    for (const version of new Set(listFailedUpdates(record, rejections).flatMap(({ versions }) => versions)))
      broken.set(version, [...(broken.get(version) ?? []), record.title]);
  const passed = new Set(records.flatMap(({ harmfulUpdate }) => harmfulUpdate?.passedElsewhere ?? []));
  return new Map([...broken].filter(([version, titles]) => titles.length >= getFailureLimit(passed.has(version))));
}

/**
 * Lists the security fixes at the failure limit that a further machine tries all the same. Two machines that stay broken make no retry
 * that could clear a fix. If they share another suspect, a third machine decides.
 *
 * @param updates - What that machine is offered.
 */
export function listFixesOnTrial(updates: readonly PackageChange[], records: readonly MachineRecord[]): readonly PackageChange[] {
  const atLimit = findVersionsAtFailureLimit(records, []);
  const fixes = updates.filter(mayBeSecurityFix);
  const keys = new Set(fixes.map(getVersionKey));
  const explained = new Set([...atLimit].flatMap(([version, titles]) => (keys.has(version) ? [] : titles.join())));
  return fixes.filter((fix) => explained.has(atLimit.get(getVersionKey(fix))?.join() ?? ''));
}
