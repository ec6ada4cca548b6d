/** Exports metrics for monitoring while a run progresses, after it has ended, and on demand. */
import { debPublishTimesQuery, findOldestSecurityFixPublishedAtMs } from '../clients/apt/downloaded-archives.ts';
import type { HostShell } from '../clients/core/command.ts';
import { runQuery, tryQuery } from '../clients/core/query.ts';
import { isProxrollTimerActiveQuery } from '../clients/linux/systemd/proxroll-units.ts';
import { isGuestConfiguredForPatching } from '../config/machine-settings.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import type { RunEvent } from '../model/run/event.ts';
import { formatGuestTitle } from '../model/guests/guest.ts';
import type { ClusterMetrics, MachinePatchStatus } from '../model/metrics.ts';
import type { ClusterState } from '../model/cluster/cluster-state.ts';
import { getStepKindWithoutStage } from '../model/plan/step.ts';
import { finishesWithinTimeout } from '../ports/clock.ts';
import type { StateStore } from '../ports/store.ts';
import { addDeadlinesToMetrics } from './deadlines.ts';
import { formatPrometheusMetrics } from './prometheus-format.ts';
import { readStepProgress } from '../engine/stored-runs/progress.ts';
import { readClusterHold } from '../engine/turn-permission/cluster-hold.ts';
import { readMachinePatchStatuses } from '../engine/planning/query-stages.ts';
import {
  addSchedulesToMetricsHistory,
  areAllNodesScheduled,
  forecastNextRun,
  buildMetrics,
  listRemovedMachines,
  recordSecurityFixPublicationTime,
  addClusterStateToMetricsHistory,
  buildRunMetrics,
  type NextRunForecast,
} from './collect.ts';
import { listRuns, readLatestAndUnfinishedRuns, readRun } from '../engine/stored-runs/stored-runs.ts';
import type { Runtime } from '../engine/context/runtime.ts';
import { type RunState, isRunOver } from '../engine/journal/run-state.ts';
import { listGuestUpdateStatuses } from '../stages/guests/list-guests.ts';
import { discoverCluster } from '../stages/pve/discovery/discover.ts';
import type { RunListener } from '../notifications/run-listener.ts';
import {
  addRunToMetricsHistory,
  readHistoryWithRecentRuns,
  readMetricsHistory,
  writeMetricsHistory,
  type MetricsHistory,
} from '../engine/stored-runs/metrics-history.ts';
import { readInventory } from '../engine/inventory/inventory-file.ts';
import { collectInventory, type CollectedInventory } from '../inventory/refresh.ts';
import { saveRefreshedInventory } from '../inventory/save.ts';
import type { Inventory } from '../model/inventory/inventory.ts';
import { knownValue, valueOrDefault, type QueryResult } from '../model/query-result.ts';
import { addInventoryToMetrics, omitOutdatedAllClear } from './inventory-metrics.ts';
import { findDrainedNode } from '../engine/journal/drained-node.ts';
import { hasNamedSchedules } from '../config/schedules.ts';
import { readScheduleStatuses } from '../engine/schedules/schedule-statuses.ts';
import { deferInventoryRefresh, isInventoryDeferred, listAffectedMachines } from '../inventory/deferred-refresh.ts';
import { reviewOpenProblems } from '../inventory/problems/review-problems.ts';
import { readDismissals } from '../engine/inventory/dismissal-file.ts';
import { readReceiverProblems } from '../engine/records/receiver-file.ts';
import { readMachineRecords } from '../engine/records/record-store.ts';
import { applyRunToRecords } from '../engine/records/apply-run.ts';
import type { MachineRecord } from '../model/records/machine-record.ts';
import { getRunOutcome } from '../engine/outcome/outcome.ts';
import { readExposureVerdicts } from '../engine/inventory/exposure-file.ts';
import { updateExposureVerdicts } from '../inventory/judge-exposure.ts';
import { readAttentionMetrics } from './attention-metrics.ts';
import { getInspectionTimeoutMs, listTargetedMachines } from '../inventory/run-listener.ts';

export interface MetricsWriter {
  /**
   * Writes the text to the place where monitoring reads it.
   *
   * @returns Whether any metrics output is configured.
   */
  readonly write: (text: string) => Promise<boolean>;
  /** Reports a failed export. The run continues regardless. */
  readonly onError: (error: unknown) => void;
}

/** The metrics are written again after each of these events. */
const updatingEvents: readonly RunEvent['type'][] = [
  'run.began',
  'run.resumed',
  'plan.made',
  'node.done',
  'ceph.done',
  'run.paused',
  'run.finished',
  'run.abandoned',
];
const shutdownTimeoutMs = 5_000;
/** The interval at which apt's progress is exported. Prometheus rarely scrapes node_exporter more often than this. */
const progressIntervalMs = 15_000;

export function createMetricsListener(runtime: Runtime, { write, onError: onTrouble }: MetricsWriter): RunListener {
  const { store, clock, shell } = runtime.ports;
  let clusterState: ClusterState | undefined;
  let machines: readonly MachinePatchStatus[] = [];
  let inventory: QueryResult<Inventory> | undefined;
  let forecast: NextRunForecast | undefined;
  let lastRun: RunState | undefined;
  /** Reading the schedules opens several journals, so it is repeated only after an event that can change them. */
  let schedules: ScheduleMetrics | undefined;
  /** The machines that the run has left without inspecting them again. */
  let uninspected: readonly string[] = [];
  let records: readonly MachineRecord[] | undefined;
  /** The run that an error has ended in this process. */
  let failedRun: string | undefined;
  /** The verdict is left out while the run works, because it would read the runs and the timer at each event. */
  let isFlushing = false;
  let isPollingApt = false;
  let queue: Promise<void> = Promise.resolve();

  /** Updates run one after another, so that no change to the stored history is lost. */
  const enqueueUpdate = (update: (history: MetricsHistory) => MetricsHistory | Promise<MetricsHistory>): void => {
    queue = queue
      .then(async () => {
        const before = await readMetricsHistory(store);
        const after = addSchedulesToMetricsHistory(await update(before), runtime.config, clock.now());
        if (JSON.stringify(after) !== JSON.stringify(before)) await writeMetricsHistory(store, after).catch(onTrouble);
        records = addEndedTurns(records ?? (await readMachineRecords(store)), lastRun);
        const removed = listRemovedMachines(records, runtime, clusterState);
        const common = {
          version: runtime.version,
          web: runtime.config.web_address,
          machines,
          records,
          verdicts: await readExposureVerdicts(store),
          dismissals: await readDismissals(store),
          receiverProblems: await readReceiverProblems(store),
          removed,
          isExecuting: failedRun === undefined || failedRun !== lastRun?.run,
        };
        const run = lastRun === undefined ? {} : { lastRun: { ...lastRun, doing: await readStepProgress(store, lastRun.run) } };
        schedules ??= await readScheduleMetrics(runtime, true, lastRun);
        const metrics = {
          ...buildMetrics(after, { ...common, ...omitUndefined({ cluster: clusterState, nextRun: forecast }), ...run }),
          ...omitUndefined({
            ...schedules,
            areNodesScheduled: clusterState && areAllNodesScheduled(runtime.config, clusterState),
          }),
        };
        inventory ??= await readInventory(store);
        const complete = inventory.known ? addInventoryToMetrics(metrics, inventory.value, runtime.config, clock.now()) : metrics;
        await write(
          await formatPrometheusMetrics({
            ...addDeadlinesToMetrics(omitOutdatedAllClear(complete, uninspected), runtime.config, clusterState, common.verdicts),
            ...(isFlushing ? await readAttentionMetrics(runtime, complete, valueOrDefault(inventory, undefined), false) : {}),
          }),
        );
      })
      .catch(onTrouble);
  };
  /** The journal has no events for apt's progress, so it is polled while an upgrade runs. */
  const pollAptProgress = async (): Promise<void> => {
    if (isPollingApt) return;
    isPollingApt = true;
    while (isUpgradeRunning(lastRun)) {
      await clock.sleep(progressIntervalMs);
      enqueueUpdate((history) => history);
    }
    isPollingApt = false;
  };

  /** Records when the node's oldest pending security fix was published. This needs the downloaded packages, and runs in the background. */
  const recordOldestFix = (node: string, state: RunState): void => {
    const set = state.plan?.nodePlans.find((nodePlan) => nodePlan.node === node)?.set;
    const facts = clusterState?.nodes.find(({ name }) => name === node);
    if (set === undefined || facts === undefined) return;
    enqueueUpdate(async (history) => {
      const archives = await runQuery(
        { shell, host: { name: node, own: node === state.node, ...omitUndefined({ address: facts.address }) } },
        debPublishTimesQuery,
      );
      const oldestMs = findOldestSecurityFixPublishedAtMs(set, archives);
      return oldestMs === undefined ? history : recordSecurityFixPublicationTime(history, node, oldestMs);
    });
  };

  return {
    onClusterState: (current) => {
      clusterState = current;
      enqueueUpdate((history) => addClusterStateToMetricsHistory(history, current));
    },
    onEvent: ({ event }, state) => {
      lastRun = state;
      const step = event.type === 'step.done' ? state.steps.get(event.step)?.step : undefined;
      if (step?.kind === 'fetch') recordOldestFix(step.machine, state);
      if (event.type === 'step.started') void pollAptProgress();
      if (!updatingEvents.includes(event.type)) return;
      enqueueUpdate((history) => {
        if (event.type !== 'node.done' && event.type !== 'ceph.done') schedules = undefined;
        if (isRunOver(state)) records = undefined;
        return addRunToMetricsHistory(history, state);
      });
    },
    onEnd: ({ kind }) => {
      if (kind !== 'blocked' && kind !== 'busy') return;
      enqueueUpdate((history) => {
        schedules = undefined;
        return { ...history, refusedAtMs: clock.now() };
      });
    },
    onUpcomingRun: () => undefined,
    // Nothing needs to be done here, because the exported metrics already show that the run is paused.
    onOperatorNeeded: () => undefined,
    onOrphanedDrain: () => undefined,
    onKilled: () => undefined,
    onError: () => {
      failedRun = lastRun?.run;
      if (failedRun !== undefined) enqueueUpdate((history) => history);
    },
    waitForPending: () => Promise.resolve(),
    flush: async (isUrgent) => {
      const run = lastRun;
      isFlushing = !isUrgent;
      if (run !== undefined && isInventoryDeferred(run))
        enqueueUpdate(async (history) => {
          uninspected = listAffectedMachines(run);
          await deferInventoryRefresh(runtime.ports, run, isUrgent).catch(onTrouble);
          inventory = await readInventory(store);
          if (!isUrgent && clusterState !== undefined) forecast = await readNextRunForecast(runtime, clusterState, run);
          return history;
        });
      else if (!isUrgent && run !== undefined)
        enqueueUpdate(async (history) => {
          clusterState = await discoverCluster(runtime);
          await reviewOpenProblems(runtime, clusterState).catch(onTrouble);
          records = undefined;
          const conditions = await readMachineConditions(runtime, clusterState, listTargetedMachines(run));
          machines = conditions.patchStatuses;
          inventory = knownValue(conditions.inventory);
          await saveRefreshedInventory(runtime.ports, conditions.inventory).then((saved) => (inventory = knownValue(saved)), onTrouble);
          await updateExposureVerdicts(runtime).catch(onTrouble);
          forecast = await readNextRunForecast(runtime, clusterState, lastRun);
          return addClusterStateToMetricsHistory(history, clusterState);
        });
      await finishesWithinTimeout(clock, isUrgent ? shutdownTimeoutMs : getInspectionTimeoutMs(run), queue);
    },
  };
}

function addEndedTurns(records: readonly MachineRecord[], run: RunState | undefined): readonly MachineRecord[] {
  return run === undefined || isRunOver(run) ? records : applyRunToRecords(records, run);
}

function isUpgradeRunning(state: RunState | undefined): boolean {
  if (state?.phase !== 'running') return false;
  return [...state.steps.values()].some(({ step, status }) => status === 'in-flight' && getStepKindWithoutStage(step.kind) === 'upgrade');
}

/**
 * Collects the current metrics from the cluster and the journals. It is meant for processes that are not executing a run themselves.
 *
 * @param only - If it is given, the other machines of the inventory are not inspected again.
 */
export async function collectCurrentMetrics(
  runtime: Runtime,
  serviceActivity: QueryResult<boolean>,
  only?: readonly string[],
): Promise<ClusterMetrics> {
  const { store } = runtime.ports;
  const isRunActive = serviceActivity.known && serviceActivity.value;
  const { history: before, lastRun } = await readHistoryWithRecentRuns(store);
  const clusterState = await discoverCluster(runtime);
  const withSchedules = addSchedulesToMetricsHistory(before, runtime.config, runtime.ports.clock.now());
  const history = addClusterStateToMetricsHistory(withSchedules, clusterState);
  // While a run may be active, only the process that executes the run may write the metrics history and the inventory.
  const mayWrite = serviceActivity.known && !isRunActive;
  if (mayWrite) await writeMetricsHistory(store, history);
  if (mayWrite) await reviewOpenProblems(runtime, clusterState);
  const { inventory: refreshed, patchStatuses: machines } = await readMachineConditions(runtime, clusterState, only);
  const inventory = mayWrite ? await saveRefreshedInventory(runtime.ports, refreshed) : refreshed;
  const verdicts = await (mayWrite ? updateExposureVerdicts(runtime) : readExposureVerdicts(store));
  const forecast = await readNextRunForecast(runtime, clusterState, lastRun);
  const common = { version: runtime.version, web: runtime.config.web_address, machines, cluster: clusterState, isExecuting: isRunActive };
  const records = addEndedTurns(await readMachineRecords(store), lastRun);
  const removed = listRemovedMachines(records, runtime, clusterState);
  const stored = { receiverProblems: await readReceiverProblems(store), dismissals: await readDismissals(store) };
  const metrics = {
    ...buildMetrics(history, { ...common, records, verdicts, ...stored, removed, ...omitUndefined({ lastRun, nextRun: forecast }) }),
    ...omitUndefined({
      ...(await readScheduleMetrics(runtime, isRunActive, lastRun)),
      areNodesScheduled: areAllNodesScheduled(runtime.config, clusterState),
    }),
  };
  const attention = await readAttentionMetrics(runtime, metrics, inventory, isRunActive);
  return addDeadlinesToMetrics(
    addInventoryToMetrics({ ...metrics, ...attention }, inventory, runtime.config, inventory.refreshedAtMs),
    runtime.config,
    clusterState,
    verdicts,
  );
}

/**
 * Replaces the run metrics within cached cluster metrics, so that the run's progress is current even if the nodes were queried a while ago.
 */
export async function refreshRunMetrics(
  { lastRun, ...metrics }: ClusterMetrics,
  store: StateStore,
  isRunActive: boolean,
): Promise<ClusterMetrics> {
  const run = isRunActive ? (await listRuns(store)).at(-1) : undefined;
  const read = run === undefined ? undefined : await readRun(store, run);
  if (read?.readable === true) return { ...metrics, lastRun: buildRunMetrics(read.state, true) };
  return lastRun === undefined ? metrics : { ...metrics, lastRun: { ...lastRun, apt: [] } };
}

type ScheduleMetrics = Pick<ClusterMetrics, 'schedules' | 'passedRunPausedAtMs'>;

/** If the state of the timer cannot be read, the next runs are unknown and have no series. */
async function readScheduleMetrics(runtime: Runtime, isServiceActive: boolean, lastRun: RunState | undefined): Promise<ScheduleMetrics> {
  const passed = (await readLatestAndUnfinishedRuns(runtime.ports.store)).flatMap((stored) =>
    stored.readable && getRunOutcome(stored.state) === 'paused' && stored.run !== lastRun?.run ? [stored.state] : [],
  );
  const paused = omitUndefined({ passedRunPausedAtMs: passed[0]?.paused?.atMs });
  if (!hasNamedSchedules(runtime.config)) return paused;
  const timer = await tryQuery({ shell: runtime.ports.shell, host: { name: 'this node', own: true } }, isProxrollTimerActiveQuery);
  const schedules = await readScheduleStatuses(runtime, { isTimerOn: timer.known && timer.value, isServiceActive });
  return { schedules, ...paused };
}

/** Returns `undefined` if the state of the timer cannot be read. */
async function readNextRunForecast(
  runtime: Runtime,
  clusterState: ClusterState,
  lastRun: RunState | undefined,
): Promise<NextRunForecast | undefined> {
  const localShell: HostShell = { shell: runtime.ports.shell, host: { name: clusterState.ownNode, own: true } };
  const [timer, hold] = await Promise.all([
    tryQuery(localShell, isProxrollTimerActiveQuery),
    readClusterHold(localShell, runtime.ports.clock),
  ]);
  const isSuspended = hold !== undefined || (lastRun !== undefined && findDrainedNode(lastRun) !== undefined);
  return timer.known ? forecastNextRun(runtime, clusterState, timer.value && !isSuspended) : undefined;
}

/**
 * Builds the inventory, and reads the patch status of all other machines and devices. Guests that are not configured for patching may belong to someone else, so they are
 * inspected only if `metrics.all_guests` is set.
 */
async function readMachineConditions(
  runtime: Runtime,
  clusterState: ClusterState,
  only: readonly string[] | undefined,
): Promise<CollectedInventory> {
  const { config } = runtime;
  const all = config.metrics.all_guests && clusterState.guests.known ? clusterState.guests.value : [];
  const others = all.filter((guest) => !guest.template && !isGuestConfiguredForPatching(config, guest)).map(({ vmid }) => vmid);
  const [enrolled, devices, listed] = await Promise.all([
    collectInventory(runtime, clusterState, { fetchLists: false, ...omitUndefined({ only }) }),
    readMachinePatchStatuses(runtime, clusterState),
    others.length === 0 ? [] : listGuestUpdateStatuses(runtime, clusterState, others),
  ]);
  const patchStatuses = [
    ...enrolled.patchStatuses,
    ...devices,
    ...listed.flatMap((guest): readonly MachinePatchStatus[] => {
      const { pending: packages, security, restartDue } = guest;
      if (packages === undefined) return [];
      return [
        { machine: formatGuestTitle(guest), stage: 'guests', packages, ...omitUndefined({ security, restartDue }), restartLeft: true },
      ];
    }),
  ];
  return { inventory: enrolled.inventory, patchStatuses };
}
