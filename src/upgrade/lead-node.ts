/** Moves what releases 0.5.0 and 0.6.0 stored about the lead node, in a file of its own, into the kernel records. */
import { z } from 'zod';
import { getKernelBootId } from '../clients/linux/host.ts';
import { readJsonFile } from '../engine/state-files/json-file.ts';
import { adoptKernel, listSoakedRecords } from '../gates/kernels/kernel-soak.ts';
import { emptyBaseline, withoutKernelErrors } from '../gates/node-health/watched-nodes.ts';
import { isKernelFault } from '../model/kernels/kernel-faults.ts';
import type { KernelRecord } from '../model/kernels/update-trials.ts';
import type { NodeHealthBaseline } from '../model/plan/step.ts';
import type { StateStore } from '../ports/store.ts';
import { baselineSchema, nameSchema, soakSchema } from '../stages/pve/discovery/kernels/update-trials.ts';

/** Those releases also stored harmless lines. */
const faultsSchema = z.array(z.string()).transform((lines) => lines.filter(isKernelFault));

const fileSchema = soakSchema.extend({
  kernel: nameSchema,
  newErrors: faultsSchema,
  earlierErrors: faultsSchema.default([]),
  cleanRuns: z.array(z.object({ kernel: nameSchema, days: z.number() })),
  reference: z.object({ baseline: baselineSchema, acceptedIds: z.array(z.string()).optional() }).optional(),
  /** Release 0.5.0 stored only this part of a baseline. */
  knownErrors: z.array(z.string()).default([]),
});

/** The file is removed only once the stored records have its content. */
export async function migrateLeadNodeFile(
  node: string,
  stored: readonly KernelRecord[],
  store: StateStore,
  present: NodeHealthBaseline = emptyBaseline,
): Promise<readonly KernelRecord[]> {
  const path = `lead-nodes/${node}.json`;
  const file = await readJsonFile(store, path, fileSchema);
  if (file === undefined) return stored;
  if (listSoakedRecords(stored, node).length > 0) return store.remove(path).then(() => stored);
  const { startUptimeMs, hasRebooted, newErrors, reference = { baseline: { ...present, kernelErrors: file.knownErrors } } } = file;
  const bootId = getKernelBootId(file.bootId);
  const kernels = [file.kernel, ...file.cleanRuns.map(({ kernel }) => kernel)];
  const records = kernels.reduce((all, kernel) => adoptKernel(all, { node, kernel, bootId, ...reference }), stored);
  return records.map((record) => {
    if (record.node !== node) return record;
    const cleanDays = file.cleanRuns.find(({ kernel }) => kernel === record.kernel)?.days;
    return {
      ...record,
      baseline: record.baseline && withoutKernelErrors(record.baseline, [...file.earlierErrors, ...newErrors]),
      soak: kernels.includes(record.kernel) ? { bootId, startUptimeMs, hasRebooted, cleanDays } : undefined,
      faults: record.kernel === file.kernel ? newErrors : undefined,
    };
  });
}
