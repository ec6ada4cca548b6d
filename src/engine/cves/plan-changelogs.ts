/** Fetches the changelogs of a plan's packages. A changelog that is unavailable is reported as such and does not delay the others. */
import { Semaphore } from 'async-mutex';
import type { HostShell } from '../../clients/core/command.ts';
import { getPackageChangeKey, groupChangesBySource, indexByPackageChange } from '../../model/cves/source-updates.ts';
import type { Plan } from '../../model/plan/plan.ts';
import { listPlannedPackageChanges, type PackageChangeWithChangelog } from '../../model/plan/package-changes.ts';
import { unknownValue } from '../../model/query-result.ts';
import type { Clock } from '../../ports/clock.ts';
import { fetchSourceChangelog, readSourceFacts } from './fetch-changelog.ts';

const maxConcurrentFetches = 4;
/** The time limit for fetching all changelogs of a plan. No further download starts once it has passed. */
const totalTimeoutMs = 60_000;

/**
 * Fetches changelogs only for packages on nodes, because the local package lists do not know the versions of other machines.
 *
 * @param shell - The shell of the local node.
 */
export async function fetchPlanChangelogs(shell: HostShell, plan: Plan, clock: Clock): Promise<readonly PackageChangeWithChangelog[]> {
  const nodes = new Set(plan.nodePlans.map(({ node }) => node));
  const changes = listPlannedPackageChanges(plan);
  const onNodes = changes.filter((change) => change.nodes.some((name) => nodes.has(name)));
  const notOnNodes = unknownValue('changelogs are fetched only for packages on nodes');
  const facts = onNodes.length === 0 ? notOnNodes : await readSourceFacts(shell, onNodes);
  if (!facts.known) return changes.map((change) => ({ ...change, changelog: onNodes.includes(change) ? facts : notOnNodes }));
  const until = clock.elapsed() + totalTimeoutMs;
  const semaphore = new Semaphore(maxConcurrentFetches);
  // The kernel that runs on this node is not used as the starting point for changelogs, because other nodes may run an older kernel.
  const updates = await Promise.all(
    groupChangesBySource(onNodes, { ...facts.value, runningKernel: undefined }).map(async (update) => {
      const [, release] = await semaphore.acquire();
      return {
        ...update,
        ...(await fetchSourceChangelog(shell, update, facts.value.available, () => clock.elapsed() >= until).finally(release)),
      };
    }),
  );
  const index = indexByPackageChange(updates);
  return changes.map((change) => ({ ...change, changelog: index.get(getPackageChangeKey(change))?.entries ?? notOnNodes }));
}
