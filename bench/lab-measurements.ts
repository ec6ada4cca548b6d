/** Reads the measurements that a lab run writes with `--figures FILE`. Several such files may be concatenated. */
import { readFile } from 'node:fs/promises';
import { z } from 'zod';
import { buildMaxBudget, formatPercentOver, formatSeconds, type Measurement } from './measurement.ts';

/** The lab writes one line of JSON in this format for each run. */
const labRunMetricsSchema = z.object({
  /** For example, `trixie, 3 nodes`. */
  title: z.string(),
  tookMs: z.number(),
  /** The part of `tookMs` that was spent in apt, migrations, reboots or the HA manager. */
  workMs: z.number(),
  memoryMib: z.number(),
  pveshPerPlan: z.number(),
  pveshPerRun: z.number(),
});

export type LabRunMetrics = z.infer<typeof labRunMetricsSchema>;

/** @throws Error if a line of the file is not a valid record. */
export async function readLabRunMetrics(file: string): Promise<readonly LabRunMetrics[]> {
  const lines = (await readFile(file, 'utf8')).split('\n').filter((line) => line !== '');
  return lines.map((line) => labRunMetricsSchema.parse(JSON.parse(line)));
}

export async function readLabOverheadMeasurements(file: string): Promise<readonly Measurement[]> {
  return (await readLabRunMetrics(file)).flatMap(({ title, tookMs, workMs }) => {
    const perNodeMs = (tookMs - workMs) / parseNodeCount(title);
    return [
      { what: `${title}: whole run`, measured: formatSeconds(tookMs) },
      { what: `${title}: time in apt, migrations, reboots and the HA manager`, measured: formatSeconds(workMs) },
      { what: `${title}: overhead`, measured: formatPercentOver(tookMs, workMs), budget: buildMaxBudget(tookMs / workMs, 1.03, '+3 %') },
      {
        what: `${title}: proxroll's own time per node`,
        measured: formatSeconds(perNodeMs),
        budget: buildMaxBudget(perNodeMs, 5_000, '5 s'),
      },
    ];
  });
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

/** The title of a standalone node's run contains no node count. */
function parseNodeCount(title: string): number {
  return Number(/(\d+) nodes/.exec(title)?.[1] ?? 1);
}
