/** Implements the CLI actions that read and refresh the inventory. */
import { readInventory } from '../../engine/inventory/inventory-file.ts';
import { JournalDamagedError } from '../../engine/journal/journal.ts';
import { listUnfinishedRuns } from '../../engine/stored-runs/stored-runs.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { collectInventory } from '../../inventory/refresh.ts';
import { expireMachineFiles } from '../../engine/cves/expire-files.ts';
import { saveRefreshedInventory } from '../../inventory/save.ts';
import type { Inventory } from '../../model/inventory/inventory.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { RunListener } from '../../notifications/run-listener.ts';
import { ignoreDiskFullError, type StateStore } from '../../ports/store.ts';
import { discoverCluster } from '../../stages/pve/discovery/discover.ts';
import type { CliActions } from '../interfaces.ts';
import { omitDeletedCopies } from '../../inventory/problems/existing-copies.ts';
import { storeOutsideRollbacks } from '../../stages/os-patching/rollback/outside-rollbacks.ts';
import { reviewOpenProblems } from '../../inventory/problems/review-problems.ts';
import { updateReceiverHealth } from '../../engine/records/receiver-file.ts';
import { applyDeliveryAttempt, type ReceiverTest } from '../../model/notifications/receiver-health.ts';
import { readMachineRecords, readOpenProblems, updateMachineRecords } from '../../engine/records/record-store.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import { recheckUpdatedMachines } from '../../inventory/problems/late-failures.ts';
import { acceptMachine } from '../../model/records/machine-record.ts';
import { markAsPassed } from '../../engine/start-and-resume/other-runs.ts';
import { canBePassed } from '../../engine/paused-runs/reservations.ts';
import { hasWave } from '../../engine/journal/turn-waves.ts';
import { expireCopiesBetweenRuns, expireCopiesIfDue } from '../../inventory/expire-copies.ts';
import { updateExposureVerdicts } from '../../inventory/judge-exposure.ts';
import { listStartedGuests } from '../../inventory/started-guests.ts';
import { updateEnrolment } from '../../inventory/enrolment.ts';
import { tryRead } from '../../stages/pve/discovery/try-read.ts';
import { isRecent } from '../../model/inventory/status.ts';
import { deleteSaves } from '../../inventory/saves/delete-saves.ts';
import { listExistingSaves } from '../../inventory/saves/list-saves.ts';
import { reviewSaves } from '../../inventory/saves/review-saves.ts';
import { upgradeEarlierBackups } from '../../upgrade/earlier-backups.ts';
import { listDiscoveredMachines, listMeanings } from '../../engine/targets/machine-names.ts';
import { listPlannedMachines } from '../../model/plan/plan.ts';
import { endExpiredDismissals, applyHoldDates } from '../../model/inventory/expiry.ts';

/** After a boot, the refresh that was missed has this long to catch up. */
const bootGraceMs = 2 * 3_600_000;

/** @param onRefreshed - Called after a refreshed inventory has been stored. */
export function createInventoryActions(
  runtime: Runtime,
  listener: RunListener,
  isServiceActive: () => Promise<boolean>,
  onRefreshed: () => Promise<void>,
): Pick<
  CliActions,
  | 'readInventory'
  | 'readMachineRecords'
  | 'omitDeletedCopies'
  | 'listSaves'
  | 'deleteSaves'
  | 'readOpenProblems'
  | 'reviewReceivers'
  | 'refreshInventory'
  | 'updateEnrolment'
  | 'acceptMachine'
  | 'expireCopies'
  | 'watchExposure'
> {
  const { store, clock } = runtime.ports;
  const { redact = String } = runtime;
  const collect = async (
    cluster: ClusterState,
    scope?: { readonly only: readonly string[] },
  ): Promise<{ inventory: Inventory; reason: string | undefined; paused: readonly RunState[] }> => {
    const reason = await findReasonToKeepPackageLists(store, cluster);
    const paused = reason === undefined ? await listUnfinishedRuns(store) : [];
    for (const state of paused) await ignoreDiskFullError(markAsPassed(store, state));
    const keptLists = paused.flatMap(listMachinesWithPlannedLists);
    const { inventory } = await collectInventory(runtime, cluster, { fetchLists: reason === undefined, keptLists, ...scope });
    return { inventory, reason, paused };
  };
  /** A cluster that cannot be read is left to the daily refresh, which reports that. */
  const inspectStartedGuests = async (): Promise<void> => {
    const only = await listStartedGuests(runtime);
    if (only.length === 0) return;
    const cluster = await tryRead(() => discoverCluster(runtime));
    if (cluster.known && !(await isServiceActive()))
      await saveRefreshedInventory(runtime.ports, (await collect(cluster.value, { only })).inventory);
  };
  const reviewReceivers = async (tests: readonly ReceiverTest[] = []): Promise<void> => {
    const attempts = tests.map((test) => ({ ...test, messageAtMs: clock.now(), isTest: true }) as const);
    await updateReceiverHealth(runtime.ports, (before) =>
      attempts
        .reduce((health, attempt) => applyDeliveryAttempt(health, attempt, clock.now()), before)
        .filter(({ receiver }) => Object.hasOwn(runtime.config.receivers, receiver)),
    );
  };
  const refresh = async (name: string | undefined): Promise<string | undefined> => {
    await reviewReceivers();
    const cluster = await discoverCluster(runtime);
    const meanings = name === undefined ? undefined : listMeanings(name, listDiscoveredMachines(runtime.config, cluster).machines);
    const only = meanings?.map(({ title }) => title);
    const { inventory, reason, paused } = await collect(cluster, only && { only });
    await storeOutsideRollbacks(runtime.ports, cluster);
    await recheckUpdatedMachines(runtime, cluster, inventory, only);
    await reviewOpenProblems(runtime, cluster, reason === undefined ? inventory : undefined);
    await expireCopiesBetweenRuns(runtime, cluster, isServiceActive);
    await reviewSaves(runtime, cluster);
    await upgradeEarlierBackups(runtime, cluster);
    const previous = await readInventory(store);
    // The messages read the inventory, but must also go out if a full disk keeps it from being saved.
    const saved = await saveRefreshedInventory(runtime.ports, inventory).finally(() => {
      listener.onProblemsReviewed?.(cluster);
      return listener.waitForPending();
    });
    // An unfinished run knows its machines by the names in its plan.
    if (previous.known && reason === undefined && paused.length === 0) await expireMachineFiles(store, previous.value, saved);
    return reason && `the package lists were not refreshed, because ${reason}`;
  };
  const reportExposure = async (attempt?: { readonly error?: string }): Promise<void> => {
    await updateExposureVerdicts(runtime, attempt);
    listener.onExposureJudged?.(attempt === undefined ? 'hourly' : 'refresh');
    await listener.waitForPending();
  };
  /** A run may be installing the missing fixes, but one that never ends must not hide them. */
  const reportBesideRun = async (): Promise<void> => {
    const stored = await readInventory(store);
    if (stored.known && !isRecent(stored.value.refreshedAtMs, clock.now())) await reportExposure({ error: 'a run is still in progress' });
  };
  return {
    readInventory: async () => {
      const stored = await readInventory(store);
      return stored.known ? { ...stored, value: applyHoldDates(stored.value, clock.now()) } : stored;
    },
    readMachineRecords: () => readMachineRecords(store),
    omitDeletedCopies: (records) => omitDeletedCopies(records, runtime),
    listSaves: (vmid) => listExistingSaves(runtime, vmid),
    deleteSaves: (vmid, names) => deleteSaves(runtime, vmid, names, isServiceActive),
    readOpenProblems: async () => endExpiredDismissals(await readOpenProblems(store), clock.now()),
    reviewReceivers,
    acceptMachine: async (title) =>
      !(await isServiceActive()) &&
      updateMachineRecords(runtime.ports, (records) => records.map((record) => (record.title === title ? acceptMachine(record) : record))),
    expireCopies: () => expireCopiesIfDue(runtime, isServiceActive),
    watchExposure: async () => {
      await reviewReceivers();
      if ((clock.uptime?.()?.uptimeMs ?? Infinity) < bootGraceMs || (await isServiceActive())) return;
      await ignoreDiskFullError(inspectStartedGuests()).finally(() => reportExposure());
    },
    updateEnrolment: async () => {
      // A cluster that cannot be read is left to the daily refresh, which reports that.
      if (!(await isServiceActive())) await tryRead(() => updateEnrolment(runtime));
    },
    refreshInventory: async (name) => {
      if (await isServiceActive()) {
        await reportBesideRun();
        return 'nothing was refreshed, because a run is in progress; the run refreshes the inventory when it ends';
      }
      const limitation = await refresh(name).catch(async (error: unknown) => {
        await reportExposure({ error: redact(error instanceof Error ? error.message : String(error)) });
        throw error;
      });
      // The refresh of one machine does not show that the daily one works.
      await reportExposure(name === undefined ? {} : undefined);
      await onRefreshed();
      return limitation;
    },
  };
}

/**
 * Returns the reason why the package lists must not be refreshed now, if there is any. Refreshing them while a run is in progress would
 * change what the run installs. An approved plan does not prevent a refresh, because the scheduled run refreshes the lists anyway before it
 * compares its own plan with the approved plan.
 */
async function findReasonToKeepPackageLists(store: StateStore, { lock }: ClusterState): Promise<string | undefined> {
  // A drain run installs nothing, and may keep the lock for days.
  if (lock.known && lock.value !== 'free' && lock.value.manualNode === undefined) return 'a run on another node holds the cluster lock';
  try {
    if ((await listUnfinishedRuns(store)).every((state) => state.manualNode !== undefined || canBePassed(state))) return undefined;
    return 'an earlier run has not finished yet; see: proxroll status';
  } catch (error) {
    if (!(error instanceof JournalDamagedError)) throw error;
    return 'the journal of an earlier run is damaged, so that run may not have finished; see: proxroll status';
  }
}

/** Lists the machines whose planned packages a paused run still needs. It plans the others again when it continues. */
function listMachinesWithPlannedLists({ plan, paused, approved, trigger, nodesDone, waves }: RunState): readonly string[] {
  const isConfirmed = approved !== undefined && trigger !== 'timer';
  const nodes = isConfirmed || paused?.code !== 'window.closed' ? (plan?.nodePlans ?? []) : [];
  const machines = (plan?.machines ?? []).filter(({ machine }) => isConfirmed || hasWave({ waves }, 'turn', machine));
  return listPlannedMachines({ nodePlans: nodes, machines }).filter((machine) => !nodesDone.some((done) => done.machine === machine));
}
