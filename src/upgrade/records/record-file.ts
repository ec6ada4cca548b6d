/** Converts the file of the machine records. Releases up to 0.6.0 had none, and 0.7.0 stored no version. */
import { z } from 'zod';
import { addMachines, applyRunToRecord } from '../../engine/records/apply-run.ts';
import { recordsFormat } from '../../engine/records/record-store.ts';
import { findRollbackLeftByRun } from '../../engine/records/unfinished-rollback.ts';
import { parseJsonText, readJsonFile } from '../../engine/state-files/json-file.ts';
import { readRun } from '../../engine/stored-runs/stored-runs.ts';
import { machineRecordSchema, patchDatesSchema, type MachineRecord } from '../../model/records/machine-record.ts';
import type { StateStore } from '../../ports/store.ts';
import { distrustOldCopies } from './copy-advice.ts';
import { oldRecordSchema } from './migrate-record.ts';
import { distrustOldAdvice } from './record-advice.ts';
import { findRunOfPossibleRollback, reviveRecord } from './unfinished-rollbacks.ts';
import { parseGuestTitle } from '../guest-title.ts';
import type { UnfinishedWork } from '../../model/records/turn-facts.ts';
import { findOldSkipBlocker } from '../skip-blockers.ts';

const fileSchema = z.object({
  format: z.never().optional(),
  version: z.literal(2).optional(),
  /** Releases up to 0.8.0 found the commands of their advice by parsing it. */
  hasMarkedAdvice: z.literal(true).optional(),
  lastRunCounter: z.number().optional(),
  namedGuests: z.unknown().optional(),
  machines: z.array(z.union([oldRecordSchema, machineRecordSchema.strict()]).transform(distrustOldAdvice)).readonly(),
});

/** Releases up to 0.7.0 kept the dates in the history of the metrics. */
const metricsSchema = z.object({ machines: z.record(z.string(), patchDatesSchema.loose()) });

export async function convertRecords(text: string | undefined, store: StateStore): Promise<object | undefined> {
  if (text?.startsWith('{"format":') === true) return undefined;
  const file = parseJsonText(text ?? '{"machines":[]}', fileSchema);
  if (file === undefined) return undefined;
  const { version, hasMarkedAdvice, lastRunCounter, namedGuests } = file;
  const dated = version === undefined ? await addPatchDates(store, file.machines) : file.machines;
  if (text === undefined && dated.length === 0) return undefined;
  const machines = await addUnfinishedRollbacks(store, hasMarkedAdvice === true ? dated : dated.map(distrustOldCopies));
  return { format: recordsFormat, lastRunCounter, namedGuests, machines: machines.map(markHook).map(addBlockers) };
}

function addBlockers({ unfinished, ...record }: MachineRecord): MachineRecord {
  const add = (work: UnfinishedWork): UnfinishedWork =>
    work.code === 'turn.skipped' ? { ...work, blocker: findOldSkipBlocker(work.cause) } : work;
  return { ...record, ...(unfinished && { unfinished: unfinished.map(add) }) };
}

function markHook(record: MachineRecord): MachineRecord {
  return record.title.startsWith('hook ') ? { ...record, isHook: true } : record;
}

async function addPatchDates(store: StateStore, stored: readonly MachineRecord[]): Promise<readonly MachineRecord[]> {
  const dates = new Map(Object.entries((await readJsonFile(store, 'metrics.json', metricsSchema))?.machines ?? {}));
  const records = stored.length === 0 ? addMachines([], [...dates.keys()], parseGuestTitle) : stored;
  return records.map((record) => ({ patchDates: dates.get(record.title), ...record }));
}

async function addUnfinishedRollbacks(store: StateStore, stored: readonly MachineRecord[]): Promise<readonly MachineRecord[]> {
  let records = stored;
  for (const record of stored) {
    const run = findRunOfPossibleRollback(record, stored);
    const read = run === undefined ? undefined : await readRun(store, run);
    const unfinishedRollback = read?.readable === true ? findRollbackLeftByRun(read.state, record.guest?.vmid) : undefined;
    if (read?.readable !== true || unfinishedRollback === undefined) continue;
    const { isGone, ...present } = record;
    const updated = isGone === true ? applyRunToRecord(present, read.state) : { ...record, unfinishedRollback };
    records = reviveRecord(record, updated, records);
  }
  return records;
}
