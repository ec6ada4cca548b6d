/** Refreshes package lists before a plan is shown. This changes no running software, so it needs neither a run nor its locks. */
import { classifyAptFailure } from '../../clients/apt/apt-get.ts';
import { mutatingCommand, commandTimeoutsMs, type HostShell } from '../../clients/core/command.ts';
import { findFailureCauseInLog } from '../../clients/core/failure-cause.ts';
import { tryQuery, type Query } from '../../clients/core/query.ts';
import type { Finding } from '../../model/run/finding.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Argv } from '../../ports/shell.ts';
import { getStageResultsOrEmpty, queryAllNonNodeStages } from '../planning/query-stages.ts';
import { isLimitedToNodes, type Runtime, type PackageListRefresh } from '../context/runtime.ts';
import type { CompletedListRefresh } from '../../model/run/list-refresh.ts';
import { recordBrokenRepositories } from '../records/repository-problem.ts';
import { readMachineRecords } from '../records/record-store.ts';
import { findBrokenRepositories, type BrokenRepositories } from '../../clients/apt/broken-repositories.ts';
import { knownValue, type QueryResult } from '../../model/query-result.ts';
import { findMachineRecord, type MachineRecord } from '../../model/records/machine-record.ts';
import { mapMachines } from '../context/each-machine.ts';
import { openFreshLists, type FreshLists } from './fresh-lists.ts';
import { canNodeDoWithout } from './node-repositories.ts';
import { isRepositoryOutage } from '../../clients/apt/outages.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

export interface ListRefreshResult {
  /** A finding for each machine whose lists could not be refreshed. */
  readonly findings: readonly Finding[];
  readonly refreshed: readonly CompletedListRefresh[];
}

export interface ListRefreshOptions {
  /** The refreshes that need not be repeated. They are part of the result. */
  readonly recent?: readonly CompletedListRefresh[];
  /** Called with the number of machines, unless there is none to refresh. */
  readonly onRefresh?: ((machines: number) => void) | undefined;
  /** If this is given, lists of the last hour are kept. It is called with their refreshes, unless there are none. */
  readonly onReuse?: ((reused: readonly CompletedListRefresh[]) => void) | undefined;
}

/** @param only - The selected nodes. An empty list means all. */
export async function refreshPackageLists(
  runtime: Runtime,
  cluster: ClusterState,
  only: readonly string[],
  { recent = [], onRefresh, onReuse }: ListRefreshOptions,
): Promise<ListRefreshResult> {
  const noWaiting = AbortSignal.abort();
  const others = isLimitedToNodes(runtime, only)
    ? []
    : await queryAllNonNodeStages(runtime, async (stage) => (await stage.refresh?.(runtime, cluster, noWaiting)) ?? []);
  const nodes = runtime.stages.nodes.listRefreshes(cluster, runtime.config, only);
  // A failed refresh blocks the run if it happens on a node. On any other machine it is only a warning, because the run can skip that
  // machine.
  const due = [
    ...nodes.map((target) => ({ target, machine: target.on.name, severity: 'blocker' as const })),
    ...others.flatMap(getStageResultsOrEmpty).map((target) => ({ target, machine: target.step.machine, severity: 'warning' as const })),
  ].filter(({ machine }) => !recent.some((refresh) => refresh.machine === machine));
  const { shell, clock, store } = runtime.ports;
  const freshLists = await openFreshLists(runtime.ports);
  const findFresh = async ({ target, machine }: (typeof due)[number]): Promise<readonly CompletedListRefresh[]> => {
    const atMs = await freshLists.find({ shell, host: target.on });
    return atMs === undefined ? [] : [{ machine, atMs }];
  };
  const reused = onReuse === undefined ? [] : (await Promise.all(due.map(findFresh))).flat();
  if (reused.length > 0) onReuse?.(reused);
  const targets = due.filter(({ machine }) => !reused.some((refresh) => refresh.machine === machine));
  if (targets.length > 0) onRefresh?.(targets.length);
  const known = { records: await readMachineRecords(store, cluster), cluster, freshLists };
  const results = await mapMachines(
    targets,
    { done: 'refreshed', getNode: ({ target }) => target.on.through?.node.name },
    runtime,
    async ({ target, machine, severity }) => {
      const atMs = clock.now();
      const result = await refreshHostLists({ shell, host: target.on }, target.refresh, runtime.ports, known);
      return { machine, atMs, failures: describeRefreshFailure(target, severity, result) };
    },
  );
  await freshLists.save();
  return {
    findings: results.flatMap(({ failures }) => failures),
    refreshed: [
      ...recent,
      ...reused,
      ...results.flatMap(({ machine, atMs, failures }) => (failures.length === 0 ? { machine, atMs } : [])),
    ],
  };
}

/** A permanent failure is reported with the given `severity`, and a transient failure as a warning. */
function describeRefreshFailure(
  { on, refresh }: PackageListRefresh,
  severity: Finding['severity'],
  result: QueryResult<RefreshFailure | undefined>,
): readonly Finding[] {
  const failure = result.known ? result.value : { evidence: result.why, passes: true, isTolerated: false, isOutage: false };
  if (failure === undefined) return [];
  return [
    {
      check: 'packages',
      severity: failure.passes || failure.isTolerated === true ? 'warning' : severity,
      subject: on.name,
      ...(failure.isOutage ? { passes: true } : {}),
      headline: `the package lists of ${on.name} could not be refreshed, so more updates may be pending than are shown`,
      evidence: failure.evidence,
      advice: rich`to see the error, run this on ${on.name}: ${cmd`${refresh.join(' ')}`}`,
    },
  ];
}

export interface KnownMachines {
  readonly records: readonly MachineRecord[];
  readonly cluster: ClusterState;
  readonly freshLists: FreshLists;
}

interface RefreshFailure {
  readonly evidence: string;
  /** True if another process holds the lock. */
  readonly passes: boolean;
  readonly isOutage: boolean;
  readonly broken: BrokenRepositories | undefined;
  /** True if the machine can be patched without its broken repositories. */
  readonly isTolerated?: boolean;
}

/**
 * Refreshes a host's package lists outside a run. The result describes the failure, and is `undefined` on success.
 * The host's record keeps the broken repositories that it can do without.
 */
export async function refreshHostLists(
  hostShell: HostShell,
  argv: Argv,
  ports: Runtime['ports'],
  known: KnownMachines,
): Promise<QueryResult<RefreshFailure | undefined>> {
  const result = await tryQuery(hostShell, packageListRefreshQuery(argv));
  await known.freshLists.noteRefresh(hostShell, result.known && result.value === undefined);
  if (!result.known) return result;
  const { name } = hostShell.host;
  const failure = result.value?.broken && { ...result.value.broken, cause: result.value.evidence, isOutage: result.value.isOutage };
  const isNode = known.cluster.nodes.some((node) => node.name === name);
  const isTolerated = failure !== undefined && (!isNode || (await canNodeDoWithout(failure, hostShell, known.cluster)));
  if (result.value === undefined || isTolerated)
    await recordBrokenRepositories(hostShell, findMachineRecord(known.records, name), failure, ports, known.cluster);
  return knownValue(result.value && { ...result.value, isTolerated });
}

function packageListRefreshQuery(argv: Argv): Query<RefreshFailure | undefined> {
  return {
    command: mutatingCommand(commandTimeoutsMs.listsRefresh, ...argv),
    parse: (answer) => {
      if (answer.exitCode === 0) return undefined;
      const log = `${answer.stdout}\n${answer.stderr}`;
      return {
        evidence: findFailureCauseInLog(log),
        passes: classifyAptFailure(answer).kind === 'locked',
        isOutage: isRepositoryOutage(log),
        broken: findBrokenRepositories(log),
      };
    },
  };
}
