/** Collects what the release check needs to know from inside a guest. It changes nothing there. */
import {
  configuredRepositoriesQuery,
  fetchedRepositoriesQuery,
  heldPackagesQuery,
  mergeConfiguredAndFetchedRepositories,
} from '../../../clients/apt/apt-get.ts';
import { dpkgAuditQuery, installedPackagesQuery, type InstalledVersions } from '../../../clients/apt/dpkg.ts';
import { upgradeSimulationQuery } from '../../../clients/apt/simulation.ts';
import type { HostShell } from '../../../clients/core/command.ts';
import { runQuery, tryQuery } from '../../../clients/core/query.ts';
import { osReleaseQuery, packageDiskSpaceQuery } from '../../../clients/linux/os-facts.ts';
import { applianceDetectionFilesQuery, detectVendorApplianceName } from '../../../clients/linux/appliance-detection.ts';
import { osVersionQuery } from '../../../clients/linux/support-dates.ts';
import { unitStateQuery, type SystemdUnitState } from '../../../clients/linux/systemd/systemd.ts';
import type { FileSystemFacts } from '../../../model/cluster/node.ts';
import { newRelease, oldRelease, releaseUpgradeUnit } from '../../../model/cluster/supported-upgrade.ts';
import type { GuestKind } from '../../../model/guests/guest.ts';
import type { PackageSet } from '../../../model/packages/package-set.ts';
import { compareVersions } from '../../../model/packages/version.ts';
import { combineQueryResults, knownValue, type QueryResult } from '../../../model/query-result.ts';
import { aptSourceFilesQuery } from '../../pve/clients/release-upgrade/apt-sources.ts';
import { nextBootInterfaceNameQuery, physicalInterfaceNamesQuery } from '../../pve/clients/release-upgrade/interface-names.ts';
import { renamedSysctlConfKeysQuery, sysctlConfKeysQuery } from '../../pve/clients/release-upgrade/sysctl.ts';
import { tryQueries, tryRead } from '../../pve/discovery/try-read.ts';
import { tryNewSources, type SourceTrial } from '../../pve/release-upgrade/source-trial.ts';
import { areSourcesSwitched, translateSources } from '../../pve/release-upgrade/source-translation.ts';
import { isThirdPartyRepository } from '../../../model/packages/repository-origin.ts';
import { manualPackagesQuery, releaseSurveyQuery, type ReleaseSurvey } from '../clients/release-survey.ts';

export interface GuestPackageState {
  readonly installed: InstalledVersions;
  readonly dpkgAudit: string;
  readonly upgradeUnit: SystemdUnitState;
}

export interface GuestBeforeUpgrade extends GuestPackageState, SourceTrial {
  readonly phase: 'not-started';
  /** True if all of Debian's repositories name the old release, so that an ordinary upgrade stays within it. */
  readonly hasOnlyOldSources: boolean;
  readonly manual: readonly string[];
  readonly held: readonly string[];
  readonly fileSystems: readonly FileSystemFacts[];
  readonly sysctlKeys: QueryResult<readonly string[]>;
  readonly survey: QueryResult<ReleaseSurvey>;
}

export interface GuestAfterUpgrade extends GuestPackageState {
  readonly phase: 'done';
  readonly renamedSysctlKeys: QueryResult<readonly string[]>;
  readonly renamedInterfaces: QueryResult<readonly InterfaceRename[]>;
  readonly survey: QueryResult<ReleaseSurvey>;
}

interface InterfaceRename {
  readonly name: string;
  readonly nextName: string;
}

export type GuestReleaseFacts =
  | { readonly phase: 'unknown'; readonly why: string }
  | { readonly phase: 'unsupported'; readonly system: string }
  | GuestBeforeUpgrade
  | (GuestPackageState & { readonly phase: 'upgrading' })
  | GuestAfterUpgrade;

export async function inspectGuestRelease(target: HostShell, kind: GuestKind): Promise<GuestReleaseFacts> {
  const system = combineQueryResults(
    await tryQueries(target, { os: osReleaseQuery, version: osVersionQuery, marks: applianceDetectionFilesQuery }),
  );
  if (!system.known) return { phase: 'unknown', why: system.why };
  const { os, version, marks } = system.value;
  const appliance = detectVendorApplianceName(os, marks);
  const major = os.id === 'debian' && appliance === undefined ? Number(version.versionId) : undefined;
  if (major !== oldRelease.debianMajor && major !== newRelease.debianMajor) return { phase: 'unsupported', system: appliance ?? os.name };

  const { sysctlKeys, renamedSysctlKeys, pending, ...required } = await tryQueries(target, {
    installed: installedPackagesQuery,
    dpkgAudit: dpkgAuditQuery,
    upgradeUnit: unitStateQuery(releaseUpgradeUnit),
    files: aptSourceFilesQuery,
    configured: configuredRepositoriesQuery,
    fetched: fetchedRepositoriesQuery,
    manual: manualPackagesQuery,
    held: heldPackagesQuery,
    fileSystems: packageDiskSpaceQuery,
    pending: upgradeSimulationQuery,
    sysctlKeys: sysctlConfKeysQuery,
    renamedSysctlKeys: renamedSysctlConfKeysQuery,
  });
  const read = combineQueryResults(required);
  if (!read.known) return { phase: 'unknown', why: read.why };
  const { files, configured, fetched, ...state } = read.value;
  const repositories = mergeConfiguredAndFetchedRepositories(configured, fetched);
  const phase = determinePhase(major, state, areSourcesSwitched(translateSources(files, repositories)), pending);
  if (phase === 'upgrading') return { ...state, phase };
  const survey = await tryQuery(target, releaseSurveyQuery);
  if (phase === 'done') {
    const renamedInterfaces = kind === 'qemu' ? await tryRead(() => readInterfaceRenames(target)) : knownValue([]);
    return { ...state, phase, survey, renamedSysctlKeys, renamedInterfaces };
  }
  const hasOnlyOldSources = repositories.every((row) => isThirdPartyRepository(row) || row.suite.startsWith(oldRelease.codename));
  return { ...state, phase, survey, sysctlKeys, hasOnlyOldSources, ...(await tryNewSources(target, files, repositories, 'with-sizes')) };
}

/** `/etc/os-release` and libc6 are among the first things that the upgrade replaces, so neither shows that it has finished. */
function determinePhase(
  major: number,
  { installed, dpkgAudit, upgradeUnit }: GuestPackageState,
  hasNewSources: boolean,
  pending: QueryResult<PackageSet>,
): 'not-started' | 'upgrading' | 'done' {
  if (upgradeUnit.kind === 'working') return 'upgrading';
  const hasNewLibc = compareVersions(installed['libc6'] ?? '0', '2.41') >= 0;
  if (major === oldRelease.debianMajor) return hasNewSources && hasNewLibc ? 'upgrading' : 'not-started';
  const hasOldPackages =
    !pending.known || pending.value.changes.some(({ from = '', to }) => from.includes('deb12') && !to.includes('deb12'));
  return hasOldPackages || dpkgAudit !== '' ? 'upgrading' : 'done';
}

/** Only a name such as `ens18` comes from systemd's naming scheme. Any other was chosen by a rule, which stays. */
async function readInterfaceRenames(target: HostShell): Promise<readonly InterfaceRename[]> {
  const renames: InterfaceRename[] = [];
  for (const name of await runQuery(target, physicalInterfaceNamesQuery)) {
    const nextName = name.startsWith('en') ? await runQuery(target, nextBootInterfaceNameQuery(name)) : undefined;
    if (nextName !== undefined && nextName !== name) renames.push({ name, nextName });
  }
  return renames;
}
