/** Reads whether the repositories of a machine can show which security fixes it lacks. */
import { configuredRepositoriesQuery, fetchedRepositoriesQuery } from '../clients/apt/apt-get.ts';
import { installedPackagesQuery } from '../clients/apt/dpkg.ts';
import { releaseDatesQuery } from '../clients/apt/release-dates.ts';
import type { HostShell } from '../clients/core/command.ts';
import { runQueries } from '../clients/core/query.ts';
import { osVersionQuery } from '../clients/linux/support-dates.ts';
import type { SecurityFix } from '../model/cves/security-fixes.ts';
import { findCommunitySupportEnd, type SupportEnd } from '../model/inventory/end-of-support.ts';
import { findMissingApkSource, findMissingAptSource, findMissingDnfSource, type AptSources } from '../model/inventory/fix-source.ts';
import type { MissingFixSource } from '../model/inventory/inventory.ts';
import type { PackageManagerName } from '../model/packages/package-manager.ts';
import { combineQueryResults, knownValue, mapQueryResult, type QueryResult } from '../model/query-result.ts';
import { lacksBaseAdvisories } from '../stages/os-patching/inspection/unmarked-updates.ts';
import { apkIndexesQuery, apkRepositoriesQuery } from '../stages/os-patching/package-managers/apk/clients/repositories.ts';
import { dnfAdvisoriesQuery, dnfRepositoriesQuery } from '../stages/os-patching/package-managers/dnf/clients/advisories.ts';

export interface FixSourceFacts {
  readonly missing: MissingFixSource | undefined;
  /** True if any update may be a security fix. */
  readonly marksNoFixes?: true | undefined;
  /** With dnf, the versions that an advisory of any type describes. */
  readonly advised?: readonly SecurityFix[];
  /** With apk, the end of the `community` repository, if an installed package is from there. */
  readonly communityEnd?: SupportEnd | undefined;
}

interface Subject extends Pick<AptSources, 'kind' | 'isBackupServer'> {
  /** The machine's name in advice. */
  readonly name: string;
  readonly manager: PackageManagerName;
}

export const aptSourceQueries = {
  os: osVersionQuery,
  repositories: fetchedRepositoriesQuery,
  configured: configuredRepositoriesQuery,
  dates: releaseDatesQuery,
  installed: installedPackagesQuery,
};

export async function readFixSources(hostShell: HostShell, subject: Subject, nowMs: number): Promise<FixSourceFacts> {
  const facts = await queryFixSources(hostShell, subject, nowMs);
  const read = facts.known ? facts.value : { missing: { why: `its repositories cannot be listed: ${facts.why}` } };
  return subject.manager === 'apk' ? { ...read, marksNoFixes: true } : read;
}

async function queryFixSources(
  hostShell: HostShell,
  { name, manager, ...machine }: Subject,
  nowMs: number,
): Promise<QueryResult<FixSourceFacts>> {
  const os = osVersionQuery;
  if (manager === 'apt') {
    const results = await runQueries(hostShell, aptSourceQueries);
    return mapQueryResult(combineQueryResults(results), (read) => ({
      missing: findMissingAptSource({ ...read, ...machine }, name, nowMs),
    }));
  }
  if (manager === 'dnf') {
    const read = combineQueryResults(await runQueries(hostShell, { os, repositories: dnfRepositoriesQuery, advised: dnfAdvisoriesQuery }));
    if (!read.known) return read;
    const { repositories, advised } = read.value;
    return knownValue({
      missing: findMissingDnfSource(read.value.os, repositories, name, nowMs),
      advised,
      marksNoFixes: advised.length === 0 || (await lacksBaseAdvisories(hostShell, repositories)) || undefined,
    });
  }
  const results = await runQueries(hostShell, { os, repositories: apkRepositoriesQuery, indexes: apkIndexesQuery });
  return mapQueryResult(combineQueryResults(results), (read) => ({
    missing: findMissingApkSource(read, name, nowMs),
    communityEnd: findCommunitySupportEnd(read.repositories.flatMap((one) => (one.name === 'community' ? (one.branch ?? []) : []))),
  }));
}
