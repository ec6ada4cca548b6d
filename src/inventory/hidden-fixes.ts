/** Finds the security fixes that a simulated upgrade does not show: those that are installed already, and those that it leaves out. */
import { securityOffersQuery } from '../clients/apt/offered-versions.ts';
import { pastUpgradesQuery } from '../clients/apt/past-upgrades.ts';
import { pinnedFixesQuery } from '../clients/apt/pinned-fixes.ts';
import type { HostShell } from '../clients/core/command.ts';
import { optionalQuery, runQueries, tryQuery } from '../clients/core/query.ts';
import { hostTimeQuery, uptimeQuery } from '../clients/linux/host.ts';
import { loadedFilesQuery } from '../clients/linux/loaded-code.ts';
import type { SecurityFix } from '../model/cves/security-fixes.ts';
import type { PackageVersionChange } from '../model/cves/source-updates.ts';
import type { KeptBackFix } from '../model/inventory/inventory.ts';
import type { PackageManagerName } from '../model/packages/package-manager.ts';
import { isProxmoxKernelPackage, stripArchitecture, type PackageSet } from '../model/packages/package-set.ts';
import { compareVersions } from '../model/packages/version.ts';
import { combineQueryResults, knownValue, mapQueryResult, type QueryResult } from '../model/query-result.ts';
import { formatShortList } from '../model/text/format.ts';
import { apkPinnedUpdatesQuery } from '../stages/os-patching/package-managers/apk/clients/pinned-updates.ts';
import { dnfSecurityAdvisoriesQuery } from '../stages/os-patching/package-managers/dnf/clients/advisories.ts';
import { rpmInstalledQuery } from '../stages/os-patching/package-managers/dnf/clients/rpm.ts';
import { readKeptBackChanges } from './kept-back.ts';
import { runningKernelQuery } from '../clients/linux/kernel/kernel.ts';
import { apkInstalledQuery } from '../stages/os-patching/package-managers/apk/clients/apk.ts';

export interface HiddenFixes {
  /** The fixes that anybody has installed lately. */
  readonly installed: readonly SecurityFix[];
  readonly keptBack: readonly KeptBackFix[];
  /** With apk, the system's files that processes still use after they were replaced. */
  readonly replacedFiles?: QueryResult<readonly string[]>;
}

export const noHiddenFixes: HiddenFixes = { installed: [], keptBack: [] };

/** @param isThorough - If false, apt is asked only about the upgrades of the last day. */
export function readHiddenFixes(
  hostShell: HostShell,
  manager: PackageManagerName,
  available: PackageSet,
  isThorough: boolean,
): Promise<QueryResult<HiddenFixes>> {
  if (manager === 'apt') return readAptFixes(hostShell, available, isThorough);
  return manager === 'dnf' ? readDnfFixes(hostShell, available) : readApkFixes(hostShell, available);
}

/** The security repository is asked too, because minimal systems install no changelogs. */
async function readAptFixes(hostShell: HostShell, available: PackageSet, isThorough: boolean): Promise<QueryResult<HiddenFixes>> {
  const { upgrades, pinned } = await runQueries(hostShell, {
    upgrades: optionalQuery(pastUpgradesQuery(isThorough)),
    pinned: optionalQuery(pinnedFixesQuery),
  });
  if (!upgrades.known) return upgrades;
  if (!pinned.known) return pinned;
  const keptBack = await readKeptBackChanges(hostShell, available.keptBack);
  const names = [...new Set([...upgrades.value.filter(({ namesFix }) => !namesFix), ...keptBack].map(({ name }) => name))];
  const offers = names.length === 0 ? knownValue([]) : await tryQuery(hostShell, securityOffersQuery(names));
  return mapQueryResult(offers, (fixes) => {
    const bringsFix = ({ name, to, from = to }: PackageVersionChange): boolean =>
      isProxmoxKernelPackage(name) ||
      fixes.some(
        (fix) => fix.name === stripArchitecture(name) && compareVersions(fix.version, from) > 0 && compareVersions(fix.version, to) <= 0,
      );
    return {
      installed: upgrades.value.filter((upgrade) => upgrade.namesFix || bringsFix(upgrade)).map(({ name, to }) => ({ name, version: to })),
      keptBack: [...keptBack.filter(bringsFix), ...pinned.value],
    };
  });
}

async function readApkFixes(hostShell: HostShell, { changes, withheld = [] }: PackageSet): Promise<QueryResult<HiddenFixes>> {
  const { pinned, ...inUse } = await runQueries(hostShell, {
    pinned: optionalQuery(apkPinnedUpdatesQuery),
    loaded: optionalQuery(loadedFilesQuery),
    kernel: optionalQuery(runningKernelQuery),
    packages: optionalQuery(apkInstalledQuery),
  });
  // A constraint such as `nginx~1.28` allows some updates.
  const offered = new Set([...changes, ...withheld].map(({ name }) => name));
  return mapQueryResult(pinned, (updates) => ({
    installed: [],
    keptBack: updates.filter(({ name }) => !offered.has(name)),
    replacedFiles: mapQueryResult(combineQueryResults(inUse), ({ loaded, kernel, packages }) => [
      ...listReplacedKernel(kernel, packages),
      ...loaded.replaced.filter((path) => !/^\/(opt|usr\/local)\//.test(path)),
    ]),
  }));
}

/** The release `6.12.8-0-lts` comes from version `6.12.8-r0` of `linux-lts`, and an upgrade overwrites its image. */
function listReplacedKernel(release: string, packages: readonly { readonly name: string; readonly version: string }[]): readonly string[] {
  const [, upstream, build, flavour] = /^([\d.]+)-(\d+)-(\w+)$/.exec(release) ?? [];
  const installed = packages.find(({ name }) => name === `linux-${flavour}`)?.version;
  return installed !== undefined && compareVersions(installed, `${upstream}-r${build}`) > 0 ? [`/boot/vmlinuz-${flavour}`] : [];
}

/** Adds the old code that only the refresh looks for to the reasons that a run knows. */
export function addReplacedFiles(
  reasons: QueryResult<readonly string[]>,
  hidden: QueryResult<HiddenFixes>,
): QueryResult<readonly string[]> {
  const files = hidden.known ? hidden.value.replacedFiles : undefined;
  if (files?.known !== true || files.value.length === 0) return reasons;
  const names = new Set(
    files.value.map((path) =>
      path
        .slice(path.lastIndexOf('/') + 1)
        .slice(0, 80)
        .replaceAll(/[^\w.+-]/g, '?'),
    ),
  );
  return mapQueryResult(reasons, (known) => [...known, `running programs still use the old ${formatShortList([...names])}`]);
}

async function readDnfFixes(hostShell: HostShell, { changes, withheld = [] }: PackageSet): Promise<QueryResult<HiddenFixes>> {
  const queries = { fixes: dnfSecurityAdvisoriesQuery, packages: rpmInstalledQuery, nowMs: hostTimeQuery, uptimeS: uptimeQuery };
  return mapQueryResult(combineQueryResults(await runQueries(hostShell, queries)), ({ fixes, packages, nowMs, uptimeS }) => {
    const newest = new Map([...packages].sort((a, b) => compareVersions(a.version, b.version)).map((one) => [one.name, one]));
    const offered = new Set([...changes, ...withheld].map(({ name }) => name));
    const installed: SecurityFix[] = [];
    const keptBack = new Map<string, PackageVersionChange>();
    for (const { name, version } of [...fixes].sort((a, b) => compareVersions(a.version, b.version))) {
      const present = newest.get(name);
      if (present === undefined) continue;
      if (present.version === version && present.installedAtS > nowMs / 1000 - uptimeS) installed.push({ name, version });
      if (!offered.has(name) && isLaterBuild(version, present.version)) keptBack.set(name, { name, from: present.version, to: version });
    }
    return {
      installed,
      keptBack: [...keptBack.values()].map((fix) => ({ ...fix, pinnedIn: "dnf's version locks, excludes or priorities" })),
    };
  });
}

/** A version from a module stream or with another epoch may belong to a variant that the machine does not follow. */
function isLaterBuild(version: string, installed: string): boolean {
  return compareVersions(version, installed) > 0 && !version.includes('.module') && version.split(':')[0] === installed.split(':')[0];
}
