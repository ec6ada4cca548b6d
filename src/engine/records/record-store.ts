/**
 * Stores the records of all machines in one file, together with the last run that they include. Every reader adds the turns that have ended
 * since. A crash therefore loses nothing, and a file that is missing or damaged is rebuilt from the journals.
 */
import { z } from 'zod';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { findMachineRecord, machineRecordSchema, type MachineRecord } from '../../model/records/machine-record.ts';
import type { Ports } from '../../ports/ports.ts';
import { ignoreDiskFullError, type StateStore } from '../../ports/store.ts';
import { listRunFolders } from '../stored-runs/counter.ts';
import { isRunOver } from '../journal/run-state.ts';
import { readRun } from '../stored-runs/stored-runs.ts';
import { readJsonFile } from '../state-files/json-file.ts';
import type { RunContext } from '../context/run-context.ts';
import { withStoreLock } from '../locks/store-lock.ts';
import { applyRunToRecords, applyDamagedRun } from './apply-run.ts';
import { matchRecordsToCluster } from './match-cluster.ts';
import { readReceiverProblems } from './receiver-file.ts';
import { listOpenProblems, type MachineProblem } from '../../model/records/open-problems.ts';
import { addLateDamage, readLateDamage } from './late-damage.ts';
import { namedGuestSchema } from '../../model/records/named-guests.ts';
import { addCommandRanges } from '../../model/text/command-ranges.ts';
import { applyDismissals, listShownProblems, type SiteProblems } from '../../model/inventory/dismissals.ts';
import { readDismissals } from '../inventory/dismissal-file.ts';
import { readExposureVerdicts } from '../inventory/exposure-file.ts';

/** The web UI may read this folder. */
export const machineRecordsPath = 'inventory/machines.json';
export const recordsFormat = 6;
const fileSchema = z.object({
  format: z.literal(recordsFormat).optional(),
  lastRunCounter: z.number().optional(),
  namedGuests: z.array(namedGuestSchema).readonly().optional(),
  machines: z.array(machineRecordSchema.strict()).readonly(),
});
type RecordFile = z.infer<typeof fileSchema>;
type GuestList = Pick<ClusterState, 'guests' | 'namedGuests'>;

const summarySchema = fileSchema.pick({ namedGuests: true }).extend({
  machines: z.array(
    machineRecordSchema.pick({
      title: true,
      guest: true,
      brokenRepositories: true,
      unverified: true,
      ignoredShutdown: true,
      isGone: true,
      harmfulUpdate: true,
      versionsAwaitingRestart: true,
    }),
  ),
});
export type RecordSummary = z.infer<typeof summarySchema>;

/** Reads the facts that each discovery of the cluster needs. It reads no journal. */
export async function readRecordSummary(store: StateStore): Promise<RecordSummary> {
  return (await readJsonFile(store, machineRecordsPath, summarySchema)) ?? { machines: [] };
}

/** @param cluster - Without it, the records describe the guests as the last run or refresh saw them. */
export async function readMachineRecords(store: StateStore, cluster?: GuestList): Promise<readonly MachineRecord[]> {
  const { machines } = await addEndedRuns(store, await readJsonFile(store, machineRecordsPath, fileSchema));
  return cluster === undefined ? machines : matchRecordsToCluster(machines, cluster);
}

/** Unlike the records that a run works with, this includes the ended turns of the run that is in progress. */
export async function readOpenProblems(store: StateStore): Promise<readonly MachineProblem[]> {
  return listShownProblems(await readSiteProblems(store));
}

/** Reads the problems and exposures, each with its dismissal. Whatever reports them must read them here. */
export async function readSiteProblems(store: StateStore, records?: readonly MachineRecord[]): Promise<SiteProblems> {
  const machines = records ?? (await addEndedRuns(store, await readJsonFile(store, machineRecordsPath, fileSchema), true)).machines;
  const problems = [...listOpenProblems(machines), ...(await readReceiverProblems(store))];
  return applyDismissals({ problems, verdicts: await readExposureVerdicts(store) }, await readDismissals(store));
}

declare module '../context/per-run-state.ts' {
  interface PerRunState {
    machineRecords?: Promise<readonly MachineRecord[]>;
  }
}

/** Returns a machine's record, which includes its turn in the current run only if that has ended before a pause. */
export async function readRecordBeforeRun(title: string, context: RunContext): Promise<MachineRecord | undefined> {
  return findMachineRecord(await readRecordsBeforeRun(context), title);
}

export function readRecordsBeforeRun(context: RunContext): Promise<readonly MachineRecord[]> {
  return (context.perRun.machineRecords ??= readMachineRecords(context.runtime.ports.store, context.getClusterState()));
}

/**
 * Brings the stored records up to date, and adds what no journal shows.
 *
 * @returns False if nothing was stored, because the disk is full or another process keeps the file locked.
 */
export async function updateMachineRecords(
  ports: Pick<Ports, 'store' | 'clock'>,
  update: (records: readonly MachineRecord[]) => readonly MachineRecord[],
  cluster?: GuestList,
): Promise<boolean> {
  const { store } = ports;
  let isStored = false;
  const save = async (): Promise<void> => {
    const stored = await readJsonFile(store, machineRecordsPath, fileSchema);
    const { lastRunCounter, machines } = await addEndedRuns(store, stored);
    const updated = update(cluster === undefined ? machines : matchRecordsToCluster(machines, cluster));
    const namedGuests = cluster?.guests.known === true ? (cluster.namedGuests ?? []) : stored?.namedGuests;
    const text = JSON.stringify(addCommandRanges({ format: recordsFormat, lastRunCounter, namedGuests, machines: updated }));
    // Until a run has ended, the file holds nothing that the next process could not read again.
    if (text !== JSON.stringify(addCommandRanges(stored ?? {})))
      await store.write(machineRecordsPath, `${text}\n`, lastRunCounter === undefined ? 'passing' : undefined);
    isStored = true;
  };
  await ignoreDiskFullError(withStoreLock(ports, 'machines', save, () => undefined));
  return isStored;
}

async function addEndedRuns(store: StateStore, stored: RecordFile | undefined, includesRunning = false): Promise<RecordFile> {
  let file = stored ?? { machines: [] };
  let hasGap = false;
  for (const { run, counter } of await listRunFolders(store)) {
    if (counter <= (stored?.lastRunCounter ?? -1)) continue;
    const read = await readRun(store, run);
    if (!read.readable || !isRunOver(read.state)) {
      hasGap ||= !read.readable;
      if (!read.readable && read.before !== undefined) file = { ...file, machines: applyDamagedRun(file.machines, read.before) };
      if (read.readable && (includesRunning || read.state.phase === 'paused'))
        file = { ...file, machines: applyRunToRecords(file.machines, read.state) };
      continue;
    }
    const { state } = read;
    const machines = hasGap ? file.machines.map((record) => ({ ...record, gapAtMs: state.beganAtMs })) : file.machines;
    const late = new Map(stored === undefined ? (await readLateDamage(store, run)).map((turn) => [turn.title, turn]) : []);
    file = {
      lastRunCounter: counter,
      machines: applyRunToRecords(machines, state).map((record) => addLateDamage(record, late.get(record.title), state)),
    };
    hasGap = false;
  }
  return file;
}
