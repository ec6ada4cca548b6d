/**
 * Decides which of a machine's security fixes are installed but not in use. A package manager forgets that an update was a security fix
 * once it is installed, so each fix is tracked from the time at which it is first seen.
 */
import { isProxmoxKernelPackage, isSecurityUpdate, stripArchitecture, type PackageChange } from '../packages/package-set.ts';
import { compareVersions } from '../packages/version.ts';
import { knownValue, mapQueryResult, type QueryResult } from '../query-result.ts';
import { isInstalledVersionInUse, type PackagesInUseFacts } from './fix-state.ts';
import { getKernelImageRelease, type PackageVersionChange } from './source-updates.ts';

/** The version of a binary package that brings a security fix. */
export interface SecurityFix {
  readonly name: string;
  readonly version: string;
  /** True once this version, or a later one, was seen in use. A later update that fixes nothing then needs no restart. */
  readonly wasInUse?: true;
}

/** Limits what a machine with implausible package lists can make proxroll store. */
const maxTrackedFixes = 5000;

/** A package that is installed for the first time is left out, because it replaces no vulnerable code. */
export function listSecurityFixes(changes: readonly PackageChange[]): readonly SecurityFix[] {
  return changes.flatMap((change) =>
    change.from !== undefined && isSecurityUpdate(change) && compareVersions(change.to, change.from) > 0
      ? [{ name: stripArchitecture(change.name), version: change.to }]
      : [],
  );
}

/** Replaces a lost record of fixes: any package that has changed since the boot may have brought one. */
export function listPossibleFixes({ installed, changedSinceBoot }: PackagesInUseFacts): QueryResult<readonly SecurityFix[]> {
  return mapQueryResult(changedSinceBoot, (names) =>
    names.flatMap((name) => {
      const version = installed.get(name)?.version;
      return version === undefined ? [] : [{ name, version }];
    }),
  );
}

/** Adds the fixes that are not tracked yet. Kernels are left out, because a new kernel needs a restart whether or not it fixes anything. */
export function addSecurityFixes(tracked: readonly SecurityFix[], found: readonly SecurityFix[]): readonly SecurityFix[] {
  const byName = groupByName(tracked);
  for (const { name, version } of found) {
    if (isProxmoxKernelPackage(name) || getKernelImageRelease(name) !== undefined) continue;
    const others = byName.get(name) ?? [];
    const isCovered = others.some((other) => other.version === version || (other.wasInUse && compareVersions(other.version, version) > 0));
    if (!isCovered) byName.set(name, [...others, { name, version }]);
  }
  return [...byName.values()].flat().slice(-maxTrackedFixes);
}

/**
 * Separates the fixes that may be installed and unused from those for which the machine need not be asked. A fix that is pending again,
 * for example because the machine was restored from a backup, no longer counts as having been in use.
 */
export function selectFixesToCheck(
  tracked: readonly SecurityFix[],
  pending: readonly PackageVersionChange[],
): { readonly settled: readonly SecurityFix[]; readonly toCheck: readonly SecurityFix[] } {
  const installedVersions = new Map(pending.map(({ name, from }) => [stripArchitecture(name), from]));
  const settled: SecurityFix[] = [];
  const toCheck: SecurityFix[] = [];
  for (const fix of tracked) {
    const installed = installedVersions.get(fix.name);
    if (installed !== undefined && compareVersions(installed, fix.version) < 0) settled.push({ name: fix.name, version: fix.version });
    else (fix.wasInUse ? settled : toCheck).push(fix);
  }
  return { settled, toCheck };
}

export interface SecurityFixVerdict {
  /** The fixes that stay tracked. */
  readonly fixes: readonly SecurityFix[];
  /** The sorted names of the packages whose fix is installed but not in use. */
  readonly unused: QueryResult<readonly string[]>;
}

export function judgeSecurityFixes(toCheck: readonly SecurityFix[], facts: PackagesInUseFacts): SecurityFixVerdict {
  const unused = new Set<string>();
  const fixes = toCheck.flatMap((fix): readonly SecurityFix[] => {
    const installed = facts.installed.get(fix.name)?.version;
    if (installed === undefined) return [];
    if (compareVersions(installed, fix.version) < 0) return [fix];
    if (isInstalledVersionInUse(fix.name, facts)) return [{ ...fix, wasInUse: true }];
    unused.add(fix.name);
    return [fix];
  });
  // Without the install times, no restart could ever be seen to have helped, and every run would restart the machine.
  return { fixes, unused: unused.size > 0 && !facts.changedSinceBoot.known ? facts.changedSinceBoot : knownValue([...unused].sort()) };
}

/** Keeps of each package the newest fix that was in use and the later ones, in a stable order. */
export function omitSupersededFixes(fixes: readonly SecurityFix[]): readonly SecurityFix[] {
  return [...groupByName(fixes)]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([, versions]) => {
      const sorted = [...versions].sort((a, b) => compareVersions(a.version, b.version));
      return sorted.slice(Math.max(0, sorted.map(({ wasInUse }) => wasInUse).lastIndexOf(true)));
    });
}

function groupByName(fixes: readonly SecurityFix[]): Map<string, readonly SecurityFix[]> {
  const byName = new Map<string, readonly SecurityFix[]>();
  for (const fix of fixes) byName.set(fix.name, [...(byName.get(fix.name) ?? []), fix]);
  return byName;
}
