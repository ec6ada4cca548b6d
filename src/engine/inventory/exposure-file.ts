/** Stores the verdicts on the machines' exposures beside the inventory, where the web UI can read them. */
import { z } from 'zod';
import { exposureCauses, exposureLevels, type ExposureVerdict } from '../../model/inventory/exposure-verdict.ts';
import type { StateStore } from '../../ports/store.ts';
import { readJsonFile } from '../state-files/json-file.ts';

export const exposurePath = 'inventory/exposure.json';

const verdictSchema = z.object({
  machine: z.string(),
  vmid: z.number().optional(),
  name: z.string().optional(),
  level: z.enum(exposureLevels),
  cause: z.enum(exposureCauses),
  causeDetails: z.array(z.string()).readonly().optional(),
  sinceMs: z.number(),
  mayBeOrdinary: z.literal(true).optional(),
  runAtMs: z.number().optional(),
  waitsFor: z.string().optional(),
  summary: z.string(),
  steps: z.array(z.object({ text: z.string(), command: z.string().optional() })).readonly(),
});

const fileSchema = z.object({
  verdicts: z.array(verdictSchema).readonly(),
  excusedUntilMs: z.record(z.string(), z.number()),
  /** The recent approvals of each schedule, because a run deletes the one that it has used. */
  approvalsMs: z.record(z.string(), z.array(z.number())).optional(),
  timetable: z.string(),
  refreshFailure: z.object({ sinceMs: z.number(), why: z.string() }).optional(),
});
export type ExposureFile = Readonly<z.infer<typeof fileSchema>>;

/** Returns `undefined` if the file is missing or damaged. The next refresh replaces it. */
export function readExposureFile(store: StateStore): Promise<ExposureFile | undefined> {
  return readJsonFile(store, exposurePath, fileSchema);
}

/** The most serious verdict comes first. */
export async function readExposureVerdicts(store: StateStore): Promise<readonly ExposureVerdict[]> {
  return (await readExposureFile(store))?.verdicts ?? [];
}
