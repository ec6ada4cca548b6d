/** Fetches the changelogs of pending packages on the machine that would install them. Nothing here throws if a machine fails. */
import { changelogQuery, type ChangelogRequest, type ChangelogResult } from '../../clients/apt/changelog.ts';
import { availablePackagesQuery, installedSourceVersionsQuery } from '../../clients/apt/source-packages.ts';
import type { HostShell } from '../../clients/core/command.ts';
import { tryQuery } from '../../clients/core/query.ts';
import {
  findAvailablePackage,
  hasNewChangelogEntries,
  type AvailablePackage,
  type PackageVersionChange,
  type SourceFacts,
  type SourceUpdate,
} from '../../model/cves/source-updates.ts';
import { combineQueryResults, knownValue, unknownValue, type QueryResult } from '../../model/query-result.ts';

/** Reads which source packages the changes come from, and which source versions are installed. */
export async function readSourceFacts(
  hostShell: HostShell,
  changes: readonly PackageVersionChange[],
): Promise<QueryResult<Omit<SourceFacts, 'runningKernel'>>> {
  const installed = await tryQuery(hostShell, installedSourceVersionsQuery);
  if (!installed.known) return installed;
  const available = await tryQuery(hostShell, availablePackagesQuery(changes.map(({ name, to }) => `${name}=${to}`)));
  return combineQueryResults({ installed, available });
}

/**
 * A .deb file up to this size is downloaded before the changelog server is tried. Many repositories have no changelog server, and those
 * servers lag behind security updates.
 */
const smallArchiveBytes = 20_000_000;
const maxArchiveBytes = 250_000_000;
/** Several archives are tried, because a package's documentation folder may be only a link into another package of the same source. */
const maxSmallArchives = 3;

/** Lists the places to look for a changelog, cheapest first. */
function listChangelogRequests(
  { packages, sinceVersion }: SourceUpdate,
  available: readonly AvailablePackage[],
): readonly ChangelogRequest[] {
  const archives = packages
    .flatMap((change) => {
      const archiveBytes = findAvailablePackage(available, change)?.archiveBytes;
      return archiveBytes === undefined ? [] : [{ change, archiveBytes, sinceVersion }];
    })
    .sort((a, b) => a.archiveBytes - b.archiveBytes);
  return [
    ...archives.filter(({ archiveBytes }) => archiveBytes <= smallArchiveBytes).slice(0, maxSmallArchives),
    ...packages.slice(0, 1).map((change) => ({ change, sinceVersion })),
    ...archives.filter(({ archiveBytes }) => archiveBytes > smallArchiveBytes && archiveBytes <= maxArchiveBytes).slice(0, 1),
  ];
}

/**
 * Fetches the new changelog entries of one source package.
 *
 * @param isOutOfTime - Is called before each download. If it returns true, no further download starts.
 */
export async function fetchSourceChangelog(
  hostShell: HostShell,
  update: SourceUpdate,
  available: readonly AvailablePackage[],
  isOutOfTime: () => boolean,
): Promise<ChangelogResult> {
  if (!hasNewChangelogEntries(update)) return { entries: knownValue(''), isTransient: false };
  const timedOut = { entries: unknownValue('fetching the changelogs timed out'), isTransient: true };
  const archiveFailures: ChangelogResult[] = [];
  let serverFailure: ChangelogResult = timedOut;
  for (const request of listChangelogRequests(update, available)) {
    if (isOutOfTime()) return timedOut;
    const answer = await tryQuery(hostShell, changelogQuery(request));
    const result = answer.known ? answer.value : { entries: answer, isTransient: true };
    if (result.entries.known) return result;
    if (request.archiveBytes === undefined) serverFailure = result;
    else archiveFailures.push(result);
  }
  // A failed .deb download is reported in preference to a failure of the changelog server, which usually only means that the repository has
  // no such server.
  return archiveFailures.find(({ isTransient }) => isTransient) ?? archiveFailures[0] ?? serverFailure;
}
