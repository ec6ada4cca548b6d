/** Changelogs of the packages of a plan, fetched within a minute; a missing one is reported and delays nothing. */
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
/** For all of them together; one may take a third of it. */
const totalTimeoutMs = 60_000;

/** Only for packages of nodes: the own node's package lists know those versions. @param at the own node */
export async function fetchPlanChangelogs(at: HostShell, plan: Plan, clock: Clock): Promise<readonly PackageChangeWithChangelog[]> {
  const nodes = new Set(plan.tracks.map(({ node }) => node));
  const until = clock.elapsed() + totalTimeoutMs;
  const places = createSemaphore(maxConcurrentFetches);
  const fetched = async (change: PlannedPackageChange): Promise<PackageChangeWithChangelog> => {
    if (!change.nodes.some((name) => nodes.has(name)))
      return { ...change, changelog: unknownValue('it is fetched for packages of nodes only') };
    const leave = await places.acquire();
    return { ...change, changelog: await fetchChangelog(at, change, clock, until).finally(leave) };
  };
  return Promise.all(listPlannedPackageChanges(plan).map(fetched));
}

async function fetchChangelog(
  at: HostShell,
  { name, from, to }: PlannedPackageChange,
  clock: Clock,
  until: number,
): Promise<QueryResult<string>> {
  if (clock.elapsed() >= until) return unknownValue('there was no time left to fetch it');
  try {
    return knownValue(await runQuery(at, changelogQuery(name, to, from)));
  } catch (error) {
    if (error instanceof CommandFailedError) return unknownValue(extractAptError(error.answer.stderr));
    if (error instanceof ShellError) return unknownValue(error.message);
    throw error;
  }
}

/** apt's own reason, without the address that it tried. */
function extractAptError(stderr: string): string {
  const line = stderr.split('\n').find((each) => each.startsWith('E: ')) ?? 'apt-get changelog failed';
  return /Changelog unavailable for \S+(?: \((.*)\))?/.exec(line)?.[1] ?? line.replace(/^E: /, '').replace(/^Failed to fetch \S+\s+/, '');
}
