/** Fetches the changelogs of a plan's packages. A changelog that is unavailable is reported as such and does not delay the others. */
import { CommandFailedError, type HostShell } from '../../clients/core/command.ts';
import { changelogQuery } from '../../clients/apt/changelog.ts';
import { runQuery } from '../../clients/core/query.ts';
import type { Plan } from '../../model/plan/plan.ts';
import { listPlannedPackageChanges, type PackageChangeWithChangelog, type PlannedPackageChange } from '../../model/plan/package-changes.ts';
import { knownValue, unknownValue, type QueryResult } from '../../model/query-result.ts';
import type { Clock } from '../../ports/clock.ts';
import { ShellError } from '../../ports/shell.ts';
import { createSemaphore } from '../../ports/semaphore.ts';

const maxConcurrentFetches = 4;
/** The time limit for fetching all changelogs. Each single fetch times out after a third of this. */
const totalTimeoutMs = 60_000;

/**
 * Fetches changelogs only for packages on nodes, because the local package lists do not know the versions of other machines.
 *
 * @param shell - The shell of the local node.
 */
export async function fetchPlanChangelogs(shell: HostShell, plan: Plan, clock: Clock): Promise<readonly PackageChangeWithChangelog[]> {
  const nodes = new Set(plan.tracks.map(({ node }) => node));
  const until = clock.elapsed() + totalTimeoutMs;
  const semaphore = createSemaphore(maxConcurrentFetches);
  const addChangelog = async (change: PlannedPackageChange): Promise<PackageChangeWithChangelog> => {
    if (!change.nodes.some((name) => nodes.has(name)))
      return { ...change, changelog: unknownValue('changelogs are fetched only for packages on nodes') };
    const release = await semaphore.acquire();
    return { ...change, changelog: await fetchChangelog(shell, change, clock, until).finally(release) };
  };
  return Promise.all(listPlannedPackageChanges(plan).map(addChangelog));
}

async function fetchChangelog(
  shell: HostShell,
  { name, from, to }: PlannedPackageChange,
  clock: Clock,
  until: number,
): Promise<QueryResult<string>> {
  if (clock.elapsed() >= until) return unknownValue('fetching the changelogs timed out');
  try {
    return knownValue(await runQuery(shell, changelogQuery(name, to, from)));
  } catch (error) {
    if (error instanceof CommandFailedError) return unknownValue(extractAptError(error.answer.stderr));
    if (error instanceof ShellError) return unknownValue(error.message);
    throw error;
  }
}

/** Extracts apt's error message without the URL that it tried. */
function extractAptError(stderr: string): string {
  const line = stderr.split('\n').find((each) => each.startsWith('E: ')) ?? 'apt-get changelog failed';
  return /Changelog unavailable for \S+(?: \((.*)\))?/.exec(line)?.[1] ?? line.replace(/^E: /, '').replace(/^Failed to fetch \S+\s+/, '');
}
