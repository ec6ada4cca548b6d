/**
 * Refreshes the inventory: inspects every enrolled machine and merges the results with what was stored.
 *
 *     ClusterState -> InventoryTarget[] -> InventoryRow[] -> inventory.json -> assessment -> updates, status, web UI, metrics
 *
 * A machine that cannot be read keeps its last reading beside the error. Its status is not stored, because that depends on the age of the
 * data: every view calls `assessInventory`.
 */
import { mapMachines } from '../engine/context/each-machine.ts';
import { openFreshLists } from '../engine/package-lists/fresh-lists.ts';
import { runQueryList } from '../clients/core/query.ts';
import { distroInfoQuery } from '../clients/linux/support-dates.ts';
import { findMachineConfigByVmid } from '../config/machine-settings.ts';
import { readInventory } from '../engine/inventory/inventory-file.ts';
import { readHistoryWithRecentRuns } from '../engine/stored-runs/metrics-history.ts';
import type { RunState } from '../engine/journal/run-state.ts';
import type { Runtime } from '../engine/context/runtime.ts';
import { runOrReturnSkipReason } from '../engine/errors/failures.ts';
import { getClusterName, type ClusterState } from '../model/cluster/cluster-state.ts';
import type { SupportEndDates } from '../model/inventory/end-of-support.ts';
import { getInventoryRowId, type Inventory, type InventoryRow, type PackageListRefreshAttempt } from '../model/inventory/inventory.ts';
import { addTodayToHistory, addUnreadableTime, findContinuedRow, mergeInventoryRow } from '../model/inventory/merge.ts';
import { followReinstalls } from '../model/inventory/reinstalls.ts';
import type { MachinePatchStatus } from '../model/metrics.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import { hasStepRole } from '../model/plan/step.ts';
import { valueOrDefault } from '../model/query-result.ts';
import { inspectTarget, type InspectionContext } from './inspect-target.ts';
import { listUpgradingSchedules } from '../engine/schedules/schedule-scope.ts';
import { listInventoryTargets, type InventoryTarget, getTargetNode } from './targets.ts';
import { addDrainToRow, findDrainRun, findNodeInMaintenance } from './drained-node.ts';
import { addWorseningToRow } from './worsened-nodes.ts';
import { readPatchHistory } from '../stages/os-patching/inspection/withhold-updates.ts';
import { listNodeVerdicts } from '../gates/node-health/open-damage.ts';
import { findMachineRecord } from '../model/records/machine-record.ts';
import { findPlannedTurn } from '../model/plan/plan.ts';

export interface InventoryRefreshOptions {
  /** If true, package lists are refreshed first. Otherwise nothing is changed on any machine, and no repository is contacted. */
  readonly fetchLists: boolean;
  /** The machines whose lists stay as they are all the same. */
  readonly keptLists?: readonly string[];
  /** If it is given, the other machines keep their stored rows. */
  readonly only?: readonly string[];
  /** If true, a machine outside `only` is not inspected even if it has no stored row. */
  readonly skipsOthers?: true;
}

export interface CollectedInventory {
  readonly inventory: Inventory;
  /** The summaries for the metrics of the guests and machines that could be inspected. */
  readonly patchStatuses: readonly MachinePatchStatus[];
}

/** How many recent runs are read to update the inventory. A few are enough, because the inventory is refreshed after every run. */
const maxRunsSinceRefresh = 3;

/** Builds the current inventory without storing it. A machine that fails gets a row with the reason. A damaged inventory is replaced. */
export async function collectInventory(
  runtime: Runtime,
  cluster: ClusterState,
  { fetchLists, keptLists = [], only, skipsOthers }: InventoryRefreshOptions,
): Promise<CollectedInventory> {
  const { store, clock } = runtime.ports;
  const previous = valueOrDefault(await readInventory(store), undefined);
  const { history, lastRun } = await readHistoryWithRecentRuns(store, previous && maxRunsSinceRefresh);
  const previousRows = new Map(previous?.rows.map((row) => [getInventoryRowId(row), row]));
  const listRefreshes = listPackageListRefreshes(lastRun);
  const drain = await findDrainRun(store, lastRun);
  const drainedNode = findNodeInMaintenance(cluster, drain);
  const context: InspectionContext = {
    runtime,
    cluster,
    fetchLists,
    fetchChangelogs: fetchLists,
    history: await readPatchHistory(runtime.ports, cluster),
    distroInfo: await readDistroInfo(runtime, cluster),
    freshLists: await openFreshLists(runtime.ports),
  };
  const findStored = ({ row }: InventoryTarget): InventoryRow | undefined => previousRows.get(getInventoryRowId(row));
  const isWanted = (target: InventoryTarget): boolean =>
    (findStored(target) ?? skipsOthers) === undefined || only?.includes(target.row.title) !== false;

  const buildRow = async (target: InventoryTarget): Promise<InventoryRow> => {
    const previousRow = findContinuedRow(target.row, findStored(target));
    const { kind, title } = target.row;
    const dates = kind === 'node' ? history.nodes[title] : findMachineRecord(context.history.records, title)?.patchDates;
    const listed = addRunRecords(target.row, previousRow, dates?.patchedAtMs, listRefreshes);
    // The administrator may be upgrading a drained node, so nothing must take apt's locks there.
    const isDrained = target.kind === 'node' && target.row.name === drainedNode;
    const limits = isDrained || keptLists.includes(title) ? { fetchLists: false, fetchChangelogs: false } : {};
    // Only guests and other machines are asked now. What is known about the others dates from the discovery of the cluster.
    const checkedAtMs = target.kind === 'machine' ? clock.now() : cluster.takenAtMs;
    const result = await runOrReturnSkipReason(listed.title, runtime, () =>
      inspectTarget({ ...target, row: listed }, { ...context, ...limits, previous: previousRow }),
    );
    const inspected = 'why' in result ? { ...listed, readError: result.why } : result;
    const reinstalls = previousRow && lastRun && findReinstalls(previousRow, lastRun, clock.now());
    const merged = mergeInventoryRow({ ...inspected, checkedAtMs, ...omitUndefined({ reinstalls }) }, previousRow);
    return addDrainToRow(addUnreadableTime(merged, previousRow, clock.now()), drain);
  };
  const targets = listInventoryTargets(cluster, runtime.config);
  const built = new Map(
    await mapMachines(
      targets.filter(isWanted),
      { done: 'inspected', getNode: getTargetNode },
      runtime,
      async (target) => [target, await buildRow(target)] as const,
    ),
  );
  await context.freshLists.save();
  const inspected = targets.map((target) => built.get(target) ?? findStored(target) ?? target.row);

  const guestListError = cluster.guests.known ? undefined : `cannot list the guests of the cluster: ${cluster.guests.why}`;
  const unlistedGuests =
    guestListError === undefined
      ? []
      : [...previousRows.values()].flatMap((row) => (row.kind === 'guest' ? { ...row, readError: guestListError } : []));
  const watched = listNodeVerdicts(cluster, runtime.config);
  const schedules = listUpgradingSchedules(runtime.config, cluster);
  const rows = [...inspected.map((row) => addSchedules(addWorseningToRow(row, watched), schedules, runtime)), ...unlistedGuests];
  const nowMs = clock.now();
  return {
    inventory: {
      refreshedAtMs: nowMs,
      listedAtMs: cluster.takenAtMs,
      cluster: getClusterName(cluster),
      rows,
      ...omitUndefined({ guestListError }),
      history: addTodayToHistory(previous?.history ?? [], rows, nowMs),
    },
    patchStatuses: inspected.flatMap((row) =>
      row.patchStatus === undefined ? [] : { ...row.patchStatus, machine: row.title, stage: getInventoryRowStage(row, runtime) },
    ),
  };
}

function findReinstalls(previous: InventoryRow, { plan, beganAtMs }: RunState, nowMs: number): InventoryRow['reinstalls'] {
  const turn = findPlannedTurn(plan, previous.title);
  return followReinstalls(previous, { beganAtMs, changes: turn?.set?.changes ?? [] }, nowMs);
}

/** Returns the name of the stage that patches the machine. */
export function getInventoryRowStage({ kind, vmid }: InventoryRow, { config }: Pick<Runtime, 'config'>): string {
  if (kind === 'node') return 'pve';
  return vmid === undefined || findMachineConfigByVmid(config, vmid) !== undefined ? 'machines' : 'guests';
}

/** Adds the schedules that install the machine's updates. */
export function addSchedules(
  row: InventoryRow,
  schedules: ReturnType<typeof listUpgradingSchedules>,
  runtime: Pick<Runtime, 'config'>,
): InventoryRow {
  if (row.isReportOnly === true) return { ...row, schedules: [] };
  if (schedules === undefined || !row.enrolled) return row;
  const suitable = schedules.filter(
    ({ isSecurityOnly }) => !isSecurityOnly || (row.reading?.isCommandOnly ?? row.reading?.marksNoFixes) !== true,
  );
  const including = suitable.filter(({ nodes, includesMachine }) =>
    row.kind === 'node' ? nodes.includes(row.name) : includesMachine(getInventoryRowStage(row, runtime), row.title),
  );
  return { ...row, schedules: including.map(({ name }) => name) };
}

/** Adds when a run last patched the machine, and the latest attempt to refresh its package lists. */
function addRunRecords(
  row: InventoryRow,
  previous: InventoryRow | undefined,
  lastPatchedAtMs: number | undefined,
  listRefreshes: ReadonlyMap<string, PackageListRefreshAttempt>,
): InventoryRow {
  const byRun = listRefreshes.get(row.title);
  const stored = previous?.lastListRefresh;
  const lastListRefresh = (byRun?.atMs ?? 0) > (stored?.atMs ?? 0) ? byRun : stored;
  return { ...row, ...omitUndefined({ lastPatchedAtMs, lastListRefresh }) };
}

/**
 * Returns the run's attempts to refresh package lists, keyed by the machine's title. A failed attempt must be included, because it also
 * updates the time stamp by which the age of apt's lists is judged.
 */
export function listPackageListRefreshes(run: RunState | undefined): ReadonlyMap<string, PackageListRefreshAttempt> {
  const attempts = new Map<string, PackageListRefreshAttempt>();
  if (run === undefined) return attempts;
  for (const { machine, atMs } of run.refreshed ?? []) attempts.set(machine, { atMs });
  const error = `the refresh during run ${run.run} did not succeed`;
  for (const { id, kind, machine } of run.waves.flatMap(({ steps }) => steps)) {
    if (!hasStepRole({ kind }, 'refresh')) continue;
    const state = run.steps.get(id);
    // A refresh has a detail only if it went on without a repository.
    if (state?.status === 'done') attempts.set(machine, { atMs: state.endedAtMs, ...omitUndefined({ error: state.detail }) });
    else if (state?.status === 'in-flight') attempts.set(machine, { atMs: state.startedAtMs, error });
    // If the run has no record of the refresh step, the refresh failed: a machine's unfinished steps are removed when the machine fails.
    else if (state === undefined) attempts.set(machine, { atMs: run.lastAtMs, error });
  }
  return attempts;
}

/** Reads the end-of-support dates from `distro-info-data` on the local node. If a file is unreadable, the built-in dates apply instead. */
async function readDistroInfo({ ports }: Runtime, { ownNode }: ClusterState): Promise<SupportEndDates> {
  const localShell = { shell: ports.shell, host: { name: ownNode, own: true } };
  const tables = await runQueryList(localShell, [distroInfoQuery('debian'), distroInfoQuery('ubuntu')]);
  return new Map(tables.flatMap((table) => (table.known ? [...table.value] : [])));
}
