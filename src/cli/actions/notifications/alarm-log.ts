/**
 * Remembers the alarms about a run that its journal does not show: reminders of its pause, and errors of the service. The process that ends
 * the run reads them, so that their receivers also learn of the end. It also stores the alerts, which outlast runs.
 */
import { z } from 'zod';
import { readJsonFile } from '../../../engine/state-files/json-file.ts';
import { notificationKinds, notificationSeverities, type Alarm } from '../../../model/notifications/message.ts';
import { markExcluded } from '../../../notifications/left-out-machines.ts';
import type { StateStore } from '../../../ports/store.ts';
import {
  alertStateSchema,
  compareAlerts,
  listMachineAlerts,
  type Alert,
  type AlertChanges,
  type AlertObservation,
} from '../../../notifications/news-and-reminders.ts';
import { readMachineRecords, readSiteProblems } from '../../../engine/records/record-store.ts';
import type { ExposureVerdict } from '../../../model/inventory/exposure-verdict.ts';
import { readInventory } from '../../../engine/inventory/inventory-file.ts';
import { addMissingFixes } from '../../../model/inventory/missing-fixes.ts';
import { withStoreLock } from '../../../engine/locks/store-lock.ts';
import type { MachineProblem } from '../../../model/records/open-problems.ts';
import type { Clock } from '../../../ports/clock.ts';
import type { ExposureOccasion } from '../../../notifications/run-listener.ts';
import { claimExplainedExposures, claimExposureReport, claimOwnExposures } from './exposure-log.ts';
import { listSnapshotsLeftToOwner, type LeftSnapshot } from '../../../model/copies/copy-text.ts';
import type { MachineRef } from '../../../model/guests/guest-identities.ts';

export interface MachineConditions {
  readonly leftSnapshots?: readonly LeftSnapshot[];
  readonly problems: readonly MachineProblem[];
  readonly verdicts?: readonly ExposureVerdict[];
  /** The guests whose last turn has ended with a rollback. */
  readonly rolledBack: readonly string[];
}

/** No method rejects, because a notification must not make a run fail. */
export interface AlarmLog {
  add(run: string, alarm: Alarm): Promise<void>;
  read(run: string): Promise<readonly Alarm[]>;
  readMachines(): Promise<MachineConditions>;
  /** Stores these alerts and those of the machines as known, and returns what has changed. If that fails, every alert is new. */
  claimAlerts(observation: AlertObservation, clock: Clock): Promise<AlertChanges>;
  readAlerts(): Promise<readonly Alert[]>;
  claimExposures(occasion: ExposureOccasion, clock: Clock): ReturnType<typeof claimExposureReport>;
  /** Returns the machines whose security fixes wait for what these alerts are about, or for a drained node. */
  claimWaitingMachines(topic: readonly Alert[] | 'drain', clock: Clock): Promise<readonly MachineRef[]>;
  /** Notes that the machines of these alerts have just been named, so that their missing fixes need no reminder yet. */
  noteNewProblems(alerts: readonly Alert[], clock: Clock): Promise<void>;
}

const alarmsSchema = z.array(z.object({ kind: z.enum(notificationKinds), severity: z.enum(notificationSeverities) }));

const alertsPath = 'alerts.json';

function getPath(run: string): string {
  return `runs/${run}/alarms.json`;
}

async function readMachineConditions(store: StateStore): Promise<MachineConditions> {
  const records = await readMachineRecords(store);
  return {
    ...(await readSiteProblems(store, records)),
    leftSnapshots: listSnapshotsLeftToOwner(records),
    rolledBack: records.flatMap(({ title, lastTurn }) => (lastTurn?.result === 'rolled-back' ? title : [])),
  };
}

/** Only these problems have kept a snapshot, so the end of another is no occasion to mention it. */
function addLeftSnapshot(ended: Alert, snapshots: readonly LeftSnapshot[]): Alert {
  const leftSnapshot = snapshots.find(({ machine }) => machine === ended.subject);
  const hasHeldCopy = ['damage', 'doubt', 'failure'].some((kind) => ended.key.endsWith(`/${kind}`));
  return leftSnapshot !== undefined && hasHeldCopy ? { ...ended, leftSnapshot } : ended;
}

export function createAlarmLog(store: StateStore, onError: (error: unknown) => void, readMachines = readMachineConditions): AlarmLog {
  const read = async (run: string): Promise<readonly Alarm[]> => (await readJsonFile(store, getPath(run), alarmsSchema)) ?? [];
  const add = async (run: string, { kind, severity }: Alarm): Promise<void> => {
    const known = await read(run);
    if (known.some((alarm) => alarm.kind === kind && alarm.severity === severity)) return;
    await store.write(getPath(run), `${JSON.stringify([...known, { kind, severity }])}\n`);
  };
  const readAlerts = async (): Promise<readonly Alert[]> => (await readJsonFile(store, alertsPath, alertStateSchema))?.alerts ?? [];
  const fallBackTo =
    <T>(fallback: T) =>
    (error: unknown): T => {
      onError(error);
      return fallback;
    };
  const withLock = <T>(clock: Clock, work: () => Promise<T>, fallback: T): Promise<T> =>
    withStoreLock({ store, clock }, 'alerts', work, () => fallback).catch(fallBackTo(fallback));
  const readConditions = (): Promise<MachineConditions> => readMachines(store).catch(fallBackTo({ problems: [], rolledBack: [] }));
  const readOthers = async () => ({ ...(await readConditions()), alerts: await readAlerts(), includesDrain: true });
  return {
    readAlerts: () => readAlerts().catch(fallBackTo([])),
    claimExposures: (occasion, clock) => withLock(clock, () => claimExposureReport(store, readOthers, occasion, clock.now()), undefined),
    claimWaitingMachines: (topic, clock) => {
      const reported = { alerts: topic === 'drain' ? [] : topic, includesDrain: topic === 'drain' };
      return withLock(clock, async () => claimExplainedExposures(store, { ...(await readConditions()), ...reported }, clock.now()), []);
    },
    noteNewProblems: (alerts, clock) =>
      withLock(clock, async () => claimOwnExposures(store, { ...(await readConditions()), alerts }, clock.now()), undefined),
    add: (run, alarm) => add(run, alarm).catch(onError),
    read: (run) => read(run).catch(fallBackTo([])),
    readMachines: readConditions,
    claimAlerts: async (observation, clock) => {
      const { current, covers, defersEnds = false } = observation;
      let changes: AlertChanges = { begun: current, ended: [], unwatched: [], reminders: [] };
      const claim = async (): Promise<void> => {
        const { problems, verdicts = [], leftSnapshots = [] } = await readMachines(store);
        const all = [...current, ...listMachineAlerts(addMissingFixes(problems, verdicts))];
        changes = { ...changes, begun: all.filter(({ isUnwatched, problem }) => (isUnwatched ?? problem?.dismissal) === undefined) };
        const before = (await readJsonFile(store, alertsPath, alertStateSchema)) ?? { alerts: [] };
        const { state, ...found } = compareAlerts(
          before,
          { ...observation, current: all, covers: (alert) => (alert.source === 'machine' ? !defersEnds : covers(alert)) },
          clock.now(),
        );
        const inventory = found.ended.length === 0 ? undefined : await readInventory(store).catch(fallBackTo(undefined));
        const ended = found.ended.map((alert) => addLeftSnapshot(alert, leftSnapshots));
        changes = { ...found, ended: markExcluded(ended, inventory?.known === true ? inventory.value.rows : []) };
        // Losing this write only repeats a message.
        if (before.alerts.length + state.alerts.length > 0) await store.write(alertsPath, `${JSON.stringify(state)}\n`, 'passing');
      };
      await withLock(clock, claim, undefined);
      return changes;
    },
  };
}
