/** Stores the dismissals beside the inventory, where the web UI can read them. Those that have ended are kept for audits. */
import { z } from 'zod';
import { dismissalRecordSchema, dismissalSchema, type Dismissal, type DismissalRecord } from '../../model/records/dismissal.ts';
import type { StateStore } from '../../ports/store.ts';
import { readJsonFile } from '../state-files/json-file.ts';

export const dismissalsPath = 'inventory/dismissals.json';
const fileSchema = z.object({ dismissals: z.array(dismissalSchema).readonly(), ended: z.array(dismissalRecordSchema).readonly() });
const maxEnded = 500;

/** A damaged file dismisses nothing. */
async function readFile(store: StateStore): Promise<z.infer<typeof fileSchema>> {
  return (await readJsonFile(store, dismissalsPath, fileSchema)) ?? { dismissals: [], ended: [] };
}

/** Readers need no clock, because the hourly check ends what has expired. */
export async function readDismissals(store: StateStore): Promise<readonly Dismissal[]> {
  return (await readFile(store)).dismissals;
}

export async function readDismissalRecords(store: StateStore): Promise<readonly DismissalRecord[]> {
  const { dismissals, ended } = await readFile(store);
  return [...ended, ...dismissals];
}

/** The caller must hold the lock of the dismissals. */
export async function writeDismissals(store: StateStore, dismissals: readonly Dismissal[], nowMs: number): Promise<void> {
  const before = await readFile(store);
  if (JSON.stringify(dismissals) === JSON.stringify(before.dismissals)) return;
  const getKey = ({ machine, causeId, note }: Dismissal): string => JSON.stringify([machine, causeId, note.atMs]);
  const kept = new Set(dismissals.map(getKey));
  const ended = before.dismissals
    .filter((dismissal) => !kept.has(getKey(dismissal)))
    .map(({ machine, vmid, summary, note }) => ({ machine, vmid, summary, note, endedAtMs: nowMs }));
  await store.write(dismissalsPath, `${JSON.stringify({ dismissals, ended: [...before.ended, ...ended].slice(-maxEnded) })}\n`);
}
