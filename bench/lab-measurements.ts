/** Reads the measurements that a lab run writes with `--figures FILE`. Several such files may be concatenated. */
import { readFile } from 'node:fs/promises';
import { z } from 'zod';
import { buildMaxBudget, type Measurement } from './measurement.ts';

/** The lab writes one line of JSON with these fields for each run. */
const labRunMetricsSchema = z.object({
  /** For example, `trixie, 3 nodes`. */
  title: z.string(),
  memoryMib: z.number(),
  pveshPerPlan: z.number(),
  pveshPerRun: z.number(),
});

type LabRunMetrics = z.infer<typeof labRunMetricsSchema>;

/** @throws Error if a line of the file is not a valid record. */
async function readLabRunMetrics(file: string): Promise<readonly LabRunMetrics[]> {
  const lines = (await readFile(file, 'utf8')).split('\n').filter((line) => line !== '');
  return lines.map((line) => labRunMetricsSchema.parse(JSON.parse(line)));
}

export async function readLabMemoryMeasurements(file: string): Promise<readonly Measurement[]> {
  return (await readLabRunMetrics(file)).map(({ title, memoryMib }) => ({
    what: `${title}: peak memory of the service`,
    measured: `${memoryMib} MiB`,
    budget: buildMaxBudget(memoryMib, 80, '80 MiB'),
  }));
}

export async function readLabPveshMeasurements(file: string): Promise<readonly Measurement[]> {
  return (await readLabRunMetrics(file)).flatMap(({ title, pveshPerPlan, pveshPerRun }) => [
    { what: `${title}: pvesh processes of one plan`, measured: `${pveshPerPlan}`, budget: buildMaxBudget(pveshPerPlan, 10, '10') },
    { what: `${title}: pvesh processes of the whole run`, measured: `${pveshPerRun}` },
  ]);
}
