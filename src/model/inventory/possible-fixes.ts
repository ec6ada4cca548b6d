/**
 * Follows the updates that are not in use and cannot be classified. They make a machine exposed, but stay out of its fix history, so they
 * cause no restart, are not counted as security updates, and vanish once they prove to be ordinary.
 */
import { getPackageChangeKey, indexByPackageChange, type PackageVersionChange, type SourceUpdateCves } from '../cves/source-updates.ts';
import { omitUndefined } from '../omit-undefined.ts';
import type { PinnedUpdate } from '../packages/apt-policy.ts';
import { compareVersions } from '../packages/version.ts';
import { knownValue } from '../query-result.ts';
import { formatShortList } from '../text/format.ts';
import type { RichText } from '../text/rich-text.ts';
import type { FixHistory, KeptBackFix, OpenFix, PossibleFix, UpdateReading } from './inventory.ts';
import { getFixName } from './offered-fixes.ts';

const maxPossibleFixes = 200;

/** A package that has changed since the boot from an unknown version, and so may have brought the fix of an earlier one. */
export interface UntracedUpgrade {
  readonly name: string;
  readonly atMs: number;
}

/** While the machine is read daily, that earlier fix is seen by itself. */
export function wasUnobserved({ atMs }: UntracedUpgrade, { sinceMs, gaps = [] }: FixHistory): boolean {
  return atMs <= sinceMs || gaps.some((gap) => gap.sinceMs <= atMs && atMs <= gap.untilMs);
}

export function getBlockedChange({ name, from, to, unclassifiedAfter = from }: PinnedUpdate): PackageVersionChange {
  return { name, to, ...omitUndefined({ from: unclassifiedAfter }) };
}

/** A fix that is already open needs no changelog, for example after it has moved into a point release. */
export function classifyBlockedUpdates(
  updates: readonly PinnedUpdate[],
  changelogs: readonly SourceUpdateCves[],
  open: readonly OpenFix[],
): Readonly<Record<'fixes' | 'unknown', readonly KeptBackFix[]>> {
  const index = indexByPackageChange(changelogs);
  const fixes: KeptBackFix[] = [];
  const unknown: KeptBackFix[] = [];
  for (const blocked of updates) {
    const { unclassifiedAfter: _, ...update } = blocked;
    const change = getBlockedChange(blocked);
    const { name, to, from = to } = change;
    const cves = index.get(getPackageChangeKey(change))?.cves;
    const isOpen = open.some(
      (fix) => fix.name === getFixName(name) && compareVersions(fix.version, from) > 0 && compareVersions(fix.version, to) <= 0,
    );
    if (isOpen || (cves?.known === true && cves.value.length > 0)) fixes.push(update);
    else if (cves?.known !== true) unknown.push(update);
  }
  return { fixes, unknown };
}

export interface PossibleFixFacts {
  readonly held: readonly Pick<KeptBackFix, 'name' | 'pinnedIn'>[];
  readonly oldCode: readonly string[];
  readonly restartAdvice: RichText;
}

export function addPossibleFixes(
  reading: UpdateReading,
  { held, oldCode, restartAdvice }: PossibleFixFacts,
  earlier: readonly PossibleFix[],
): UpdateReading {
  if (held.length + oldCode.length === 0) return reading;
  const { readAtMs, restartReasons, keptBack } = reading;
  const findDate = (name: string, state: PossibleFix['state']): PossibleFix => {
    const seen = earlier.find((fix) => fix.name === name && fix.state === state);
    return { name, state, firstSeenAtMs: Math.min(seen?.firstSeenAtMs ?? readAtMs, readAtMs) };
  };
  const possibleFixes = [
    ...held.map(({ name, pinnedIn }) => ({ ...findDate(name, 'held'), ...omitUndefined({ pinnedIn }) })),
    ...oldCode.map((name) => findDate(name, 'needs-restart')),
  ];
  const offered = new Set(reading.updates.map(({ name }) => name));
  const isOnlyReason = oldCode.length > 0 && restartReasons.known && restartReasons.value.length === 0;
  return {
    ...reading,
    possibleFixes: possibleFixes.sort((a, b) => a.firstSeenAtMs - b.firstSeenAtMs).slice(0, maxPossibleFixes),
    keptBack: [...new Set([...keptBack, ...held.flatMap(({ name }) => (offered.has(name) ? [] : name))])],
    ...(isOnlyReason && {
      restartReasons: knownValue([`running programs may still use the old ${formatShortList(oldCode)}`]),
      manualRestartAdvice: restartAdvice,
    }),
  };
}
