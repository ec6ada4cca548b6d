/** Fresh package lists before a person decides on a plan. This changes nothing that runs, so it needs neither a run nor its locks. */
import { classifyAptFailure } from '../../clients/apt/apt-get.ts';
import { mutatingCommand, commandTimeoutsMs } from '../../clients/core/command.ts';
import { findFailureCause } from '../../clients/core/failure-cause.ts';
import { tryQuery, type Query } from '../../clients/core/query.ts';
import type { Finding } from '../../model/run/finding.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Argv } from '../../ports/shell.ts';
import { dropIfSkipped, queryLaterStages } from '../lifecycle/run-stages.ts';
import type { Runtime, PackageListRefresh } from '../runtime.ts';

/**
 * Refreshes all machines at once.
 * @param only the nodes a person asked for; later stages are left out then
 * @returns a finding for each machine whose lists could not be refreshed
 */
export async function refreshPackageLists(
  site: Runtime,
  seen: ClusterState,
  only: readonly string[],
  onBegin: (machines: number) => void,
): Promise<readonly Finding[]> {
  const noWaiting = AbortSignal.abort();
  const others = only.length > 0 ? [] : await queryLaterStages(site, async (stage) => (await stage.refresh?.(site, seen, noWaiting)) ?? []);
  const nodes = site.stages.nodes.listRefreshes(seen, site.config, only);
  const machines = others.flatMap(dropIfSkipped);
  if (nodes.length + machines.length > 0) onBegin(nodes.length + machines.length);
  // A run would pause at a node whose lists stay old, and leave out any other machine.
  const refreshing = [
    ...nodes.map((one) => refreshOneMachine(one, 'blocker', site)),
    ...machines.map((one) => refreshOneMachine(one, 'warning', site)),
  ];
  return (await Promise.all(refreshing)).flat();
}

/** @param severity of a failure that does not pass by itself */
async function refreshOneMachine(
  { on, refresh }: PackageListRefresh,
  severity: Finding['severity'],
  { ports }: Runtime,
): Promise<readonly Finding[]> {
  const ended = await tryQuery({ shell: ports.shell, host: on }, refreshQuery(refresh));
  const failure = ended.known ? ended.value : { seen: ended.why, passes: true };
  if (failure === undefined) return [];
  return [
    {
      check: 'packages',
      severity: failure.passes ? 'warning' : severity,
      subject: on.name,
      what: `the package lists of ${on.name} could not be refreshed, so more may be pending than is shown`,
      seen: failure.seen,
      next: `see what it says, on ${on.name}: ${refresh.join(' ')}`,
    },
  ];
}

function refreshQuery(argv: Argv): Query<{ readonly seen: string; readonly passes: boolean } | undefined> {
  return {
    command: mutatingCommand(commandTimeoutsMs.listsRefresh, ...argv),
    parse: (answer) =>
      answer.exitCode === 0
        ? undefined
        : { seen: findFailureCause(`${answer.stdout}\n${answer.stderr}`), passes: classifyAptFailure(answer).kind === 'locked' },
  };
}
