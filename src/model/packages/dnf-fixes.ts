/** Compares dnf's advisories with the installed packages. */
import type { FixVersion, KeptBackFix } from '../inventory/inventory.ts';
import type { UntracedUpgrade } from '../inventory/possible-fixes.ts';
import { compareVersions } from './version.ts';

/** A version of a package in the module stream from which that package was installed. */
export interface StreamBuild extends FixVersion {
  readonly stream: string;
  /** dnf shows neither the updates nor the advisories of a stream that is not active. */
  readonly isActive: boolean;
}

interface DnfFacts {
  readonly fixes: readonly FixVersion[];
  readonly packages: readonly (FixVersion & { readonly installedAtS: number })[];
  readonly streamBuilds: readonly StreamBuild[];
  /** The packages for which dnf offers an update. */
  readonly offered: ReadonlySet<string>;
  readonly bootedAtS: number;
}

interface DnfFixes {
  readonly installed: FixVersion[];
  readonly untraced: UntracedUpgrade[];
  readonly keptBack: KeptBackFix[];
  readonly pinned: KeptBackFix[];
}

export function selectDnfFixes({ fixes, packages, streamBuilds, offered, bootedAtS }: DnfFacts): DnfFixes {
  const found: DnfFixes = { installed: [], untraced: [], keptBack: [], pinned: [] };
  const [fixesByName, buildsByName] = [groupNewestFirst(fixes), groupNewestFirst(streamBuilds)];
  for (const present of [...groupNewestFirst(packages).values()].flatMap((versions) => versions.slice(0, 1))) {
    const { name, version: from, installedAtS } = present;
    const [own, builds] = [fixesByName.get(name) ?? [], buildsByName.get(name) ?? []];
    const included = installedAtS > bootedAtS ? own.find(({ version }) => compareVersions(version, from) <= 0) : undefined;
    if (included?.version === from) found.installed.push(included);
    else if (included !== undefined) found.untraced.push({ name, atMs: installedAtS * 1000 });
    if (offered.has(name)) continue;
    const fix = own.find((one) => isLaterBuild(one, present) && isSameVariant(one, present, builds));
    const unreachable = builds.some(({ isActive }) => isActive) ? undefined : builds.find((one) => isLaterBuild(one, present));
    const pinnedIn = unreachable
      ? `dnf's module settings, where ${unreachable.stream} is not enabled`
      : "dnf's version locks, excludes or priorities";
    if (fix !== undefined) found.keptBack.push({ name, from, to: fix.version, pinnedIn });
    else if (unreachable !== undefined) found.pinned.push({ name, from, to: unreachable.version, pinnedIn });
  }
  return found;
}

export function isModularBuild({ version }: FixVersion): boolean {
  return version.includes('.module');
}

/** A stream builds one release several times, for example for each version of Perl, so the module's suffix does not count. */
function isLaterBuild(a: FixVersion, b: FixVersion): boolean {
  const stripSuffix = ({ version }: FixVersion): string => version.replace(/\.module[+_].*\+[\da-f]+/, '');
  return compareVersions(stripSuffix(a), stripSuffix(b)) > 0;
}

/** dnf also lists advisories for what the machine does not follow: other streams, and older builds that only their epoch puts ahead. */
function isSameVariant(fix: FixVersion, present: FixVersion, builds: readonly StreamBuild[]): boolean {
  if (isModularBuild(fix) || isModularBuild(present)) return builds.some(({ version }) => version === fix.version);
  return compareVersions(fix.version.replace(/^\d+:/, ''), present.version.replace(/^\d+:/, '')) > 0;
}

function groupNewestFirst<T extends FixVersion>(versions: readonly T[]): ReadonlyMap<string, readonly T[]> {
  const groups = new Map(versions.map(({ name }): [string, T[]] => [name, []]));
  for (const one of versions) groups.get(one.name)?.push(one);
  for (const group of groups.values()) group.sort((a, b) => compareVersions(b.version, a.version));
  return groups;
}
