/** Finds the security fixes that a simulated upgrade does not show: those that are installed already, and those that it leaves out. */
import { securityOffersQuery } from '../clients/apt/offered-versions.ts';
import { pastUpgradesQuery, type PastUpgrade } from '../clients/apt/past-upgrades.ts';
import { pinnedFixesQuery } from '../clients/apt/pinned-fixes.ts';
import type { HostShell } from '../clients/core/command.ts';
import { optionalQuery, runQueries, tryQuery } from '../clients/core/query.ts';
import { hostTimeQuery, uptimeQuery } from '../clients/linux/host.ts';
import { loadedFilesQuery, type LoadedFiles } from '../clients/linux/loaded-code.ts';
import type { SecurityFix } from '../model/cves/security-fixes.ts';
import type { PackageVersionChange } from '../model/cves/source-updates.ts';
import type { KeptBackFix } from '../model/inventory/inventory.ts';
import type { PackageManagerName } from '../model/packages/package-manager.ts';
import { isProxmoxKernelPackage, stripArchitecture, type PackageSet } from '../model/packages/package-set.ts';
import { compareVersions } from '../model/packages/version.ts';
import { combineQueryResults, knownValue, mapQueryResult, type QueryResult } from '../model/query-result.ts';
import { apkPinnedUpdatesQuery } from '../stages/os-patching/package-managers/apk/clients/pinned-updates.ts';
import { dnfSecurityAdvisoriesQuery } from '../stages/os-patching/package-managers/dnf/clients/advisories.ts';
import { rpmInstalledQuery } from '../stages/os-patching/package-managers/dnf/clients/rpm.ts';
import { readKeptBackChanges } from './kept-back.ts';
import { runningKernelQuery } from '../clients/linux/kernel/kernel.ts';
import { apkInstalledQuery } from '../stages/os-patching/package-managers/apk/clients/apk.ts';
import { apkChangeTimesQuery, type ApkChangeTimes } from '../stages/os-patching/package-managers/apk/clients/change-times.ts';
import { dnfStreamBuildsQuery } from '../stages/os-patching/package-managers/dnf/clients/module-streams.ts';
import { isModularBuild, selectDnfFixes } from '../model/packages/dnf-fixes.ts';
import { listPackagesNewerThanInterpreter } from '../model/cves/interpreters.ts';
import type { UntracedUpgrade } from '../model/inventory/possible-fixes.ts';
import type { PinnedUpdate } from '../model/packages/apt-policy.ts';

export interface HiddenFixes {
  /** The fixes that anybody has installed lately. */
  readonly installed: readonly SecurityFix[];
  readonly keptBack: readonly KeptBackFix[];
  /** The updates that apt keeps back, whether or not they are fixes. */
  readonly held?: readonly PackageVersionChange[];
  /** The updates behind a pin that no repository or advisory classifies. */
  readonly pinned?: readonly PinnedUpdate[];
  readonly untraced?: readonly UntracedUpgrade[];
  /** With apk, the names of the files and packages whose old version may still run. */
  readonly oldCode?: readonly string[];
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

export function buildAptFixQueries(isThorough: boolean) {
  return { upgrades: optionalQuery(pastUpgradesQuery(isThorough)), pinned: optionalQuery(pinnedFixesQuery) };
}

/** The security repository is asked too, because minimal systems install no changelogs. */
async function readAptFixes(hostShell: HostShell, available: PackageSet, isThorough: boolean): Promise<QueryResult<HiddenFixes>> {
  const { upgrades, pinned } = await runQueries(hostShell, buildAptFixQueries(isThorough));
  if (!upgrades.known) return upgrades;
  if (!pinned.known) return pinned;
  const keptBack = await readKeptBackChanges(hostShell, available.keptBack);
  const names = [...new Set([...upgrades.value.filter(({ namesFix }) => !namesFix), ...keptBack].map(({ name }) => name))];
  const offers = names.length === 0 ? knownValue([]) : await tryQuery(hostShell, securityOffersQuery(names));
  return mapQueryResult(offers, (fixes) => {
    const bringsFix = ({ name, to, from }: PackageVersionChange): boolean =>
      isProxmoxKernelPackage(name) ||
      fixes.some(
        ({ name: fixed, version }) =>
          fixed === stripArchitecture(name) &&
          (from === undefined ? version === to : compareVersions(version, from) > 0 && compareVersions(version, to) <= 0),
      );
    const isFix = (upgrade: PastUpgrade): boolean => upgrade.namesFix || bringsFix(upgrade);
    return {
      installed: upgrades.value.filter(isFix).map(({ name, to }) => ({ name, version: to })),
      keptBack: [...keptBack.filter(bringsFix), ...pinned.value.filter(({ unclassifiedAfter }) => unclassifiedAfter === undefined)],
      held: keptBack,
      pinned: pinned.value.filter(({ unclassifiedAfter }) => unclassifiedAfter !== undefined),
      untraced: upgrades.value
        .filter((one) => !isFix(one))
        .flatMap(({ name, unloggedAtMs: atMs }) => (atMs === undefined ? [] : { name, atMs })),
    };
  });
}

async function readApkFixes(hostShell: HostShell, { changes, withheld = [] }: PackageSet): Promise<QueryResult<HiddenFixes>> {
  const { loaded, ...results } = await runQueries(hostShell, {
    pinned: optionalQuery(apkPinnedUpdatesQuery),
    loaded: optionalQuery(loadedFilesQuery),
    kernel: optionalQuery(runningKernelQuery),
    packages: optionalQuery(apkInstalledQuery),
    times: optionalQuery(apkChangeTimesQuery),
    nowMs: hostTimeQuery,
    uptimeS: uptimeQuery,
  });
  // A constraint such as `nginx~1.28` allows some updates.
  const offered = new Set([...changes, ...withheld].map(({ name }) => name));
  return mapQueryResult(combineQueryResults(results), ({ pinned, kernel, packages, times, nowMs, uptimeS }) => {
    // If the processes cannot be read, only a boot after apk's last change rules out old code.
    const inMemory = loaded.known ? listOldApkCode(loaded.value, times) : times.databaseAtS > nowMs / 1000 - uptimeS ? ['software'] : [];
    return {
      installed: [],
      keptBack: pinned.filter(({ name }) => !offered.has(name)),
      oldCode: [...new Set([...listReplacedKernel(kernel, packages), ...inMemory])],
    };
  });
}

function listOldApkCode({ replaced, files }: LoadedFiles, { scripts }: ApkChangeTimes): readonly string[] {
  const fileNames = replaced.filter((path) => !/^\/(opt|usr\/local)\//.test(path)).map((path) => path.slice(path.lastIndexOf('/') + 1));
  return [
    ...fileNames.map((name) => name.slice(0, 80).replaceAll(/[^\w.+-]/g, '?')),
    ...scripts.flatMap(({ name, language, atS }) => (listPackagesNewerThanInterpreter({ [language]: atS }, files).length > 0 ? name : [])),
  ];
}

/** The release `6.12.8-0-lts` comes from version `6.12.8-r0` of `linux-lts`, and an upgrade overwrites its image. */
function listReplacedKernel(release: string, packages: readonly { readonly name: string; readonly version: string }[]): readonly string[] {
  const [, upstream, build, flavour] = /^([\d.]+)-(\d+)-(\w+)$/.exec(release) ?? [];
  const installed = packages.find(({ name }) => name === `linux-${flavour}`)?.version;
  return installed !== undefined && compareVersions(installed, `${upstream}-r${build}`) > 0 ? [`linux-${flavour}`] : [];
}

async function readDnfFixes(hostShell: HostShell, { changes, withheld = [] }: PackageSet): Promise<QueryResult<HiddenFixes>> {
  const queries = { fixes: dnfSecurityAdvisoriesQuery, packages: rpmInstalledQuery, nowMs: hostTimeQuery, uptimeS: uptimeQuery };
  const results = combineQueryResults(await runQueries(hostShell, queries));
  if (!results.known) return results;
  const { fixes, packages, nowMs, uptimeS } = results.value;
  const builds = packages.some(isModularBuild) ? await tryQuery(hostShell, dnfStreamBuildsQuery) : knownValue([]);
  const offered = new Set([...changes, ...withheld].map(({ name }) => name));
  return mapQueryResult(builds, (streamBuilds) =>
    selectDnfFixes({ fixes, packages, streamBuilds, offered, bootedAtS: nowMs / 1000 - uptimeS }),
  );
}
