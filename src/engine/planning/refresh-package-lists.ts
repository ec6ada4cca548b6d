/** Refreshes package lists before a plan is shown. This changes no running software, so it needs neither a run nor its locks. */
import { classifyAptFailure } from '../../clients/apt/apt-get.ts';
import { mutatingCommand, commandTimeoutsMs } from '../../clients/core/command.ts';
import { findFailureCauseInLog } from '../../clients/core/failure-cause.ts';
import { tryQuery, type Query } from '../../clients/core/query.ts';
import type { Finding } from '../../model/run/finding.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Argv } from '../../ports/shell.ts';
import { getStageResultsOrEmpty, queryAllNonNodeStages } from '../lifecycle/run-stages.ts';
import { isLimitedToNodes, type Runtime, type PackageListRefresh } from '../runtime.ts';
import type { CompletedListRefresh } from '../../model/run/list-refresh.ts';

export interface ListRefreshResult {
  /** A finding for each machine whose lists could not be refreshed. */
  readonly findings: readonly Finding[];
  readonly refreshed: readonly CompletedListRefresh[];
}

/**
 * Refreshes all machines concurrently.
 *
 * @param only - The selected nodes. An empty list means all.
 * @param recent - The refreshes that need not be repeated. They are part of the result.
 */
export async function refreshPackageLists(
  runtime: Runtime,
  cluster: ClusterState,
  only: readonly string[],
  onBegin: (machines: number) => void,
  recent: readonly CompletedListRefresh[] = [],
): Promise<ListRefreshResult> {
  const noWaiting = AbortSignal.abort();
  const others = isLimitedToNodes(runtime, only)
    ? []
    : await queryAllNonNodeStages(runtime, async (stage) => (await stage.refresh?.(runtime, cluster, noWaiting)) ?? []);
  const nodes = runtime.stages.nodes.listRefreshes(cluster, runtime.config, only);
  // A failed refresh blocks the run if it happens on a node. On any other machine it is only a warning, because the run can skip that
  // machine.
  const targets = [
    ...nodes.map((target) => ({ target, machine: target.on.name, severity: 'blocker' as const })),
    ...others.flatMap(getStageResultsOrEmpty).map((target) => ({ target, machine: target.step.node, severity: 'warning' as const })),
  ].filter(({ machine }) => !recent.some((refresh) => refresh.machine === machine));
  if (targets.length > 0) onBegin(targets.length);
  const atMs = runtime.ports.clock.now();
  const results = await Promise.all(
    targets.map(async ({ target, machine, severity }) => ({ machine, failures: await refreshOneMachine(target, severity, runtime) })),
  );
  return {
    findings: results.flatMap(({ failures }) => failures),
    refreshed: [...recent, ...results.flatMap(({ machine, failures }) => (failures.length === 0 ? { machine, atMs } : []))],
  };
}

/**
 * Refreshes one machine's package lists. A permanent failure is reported with the given `severity`, and a transient failure as a warning.
 */
async function refreshOneMachine(
  { on, refresh }: PackageListRefresh,
  severity: Finding['severity'],
  { ports }: Runtime,
): Promise<readonly Finding[]> {
  const result = await tryQuery({ shell: ports.shell, host: on }, packageListRefreshQuery(refresh));
  const failure = result.known ? result.value : { evidence: result.why, passes: true };
  if (failure === undefined) return [];
  return [
    {
      check: 'packages',
      severity: failure.passes ? 'warning' : severity,
      subject: on.name,
      headline: `the package lists of ${on.name} could not be refreshed, so more updates may be pending than are shown`,
      evidence: failure.evidence,
      advice: `to see the error, run this on ${on.name}: ${refresh.join(' ')}`,
    },
  ];
}

/** Runs the command that refreshes a machine's package lists. Its result describes the failure, and is `undefined` on success. */
export function packageListRefreshQuery(argv: Argv): Query<{ readonly evidence: string; readonly passes: boolean } | undefined> {
  return {
    command: mutatingCommand(commandTimeoutsMs.listsRefresh, ...argv),
    parse: (answer) =>
      answer.exitCode === 0
        ? undefined
        : { evidence: findFailureCauseInLog(`${answer.stdout}\n${answer.stderr}`), passes: classifyAptFailure(answer).kind === 'locked' },
  };
}
