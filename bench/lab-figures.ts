/** Reads the measurements that a lab run writes with `--figures FILE`. Several such files may be concatenated. */
import { readFile } from 'node:fs/promises';
import { z } from 'zod';
import { atMost, overText, secondsText, type Figure } from './figure.ts';

/** The lab writes one line of JSON in this format for each run. */
const labFigures = z.object({
  /** For example, `trixie, 3 nodes`. */
  title: z.string(),
  tookMs: z.number(),
  /** The part of `tookMs` that was spent in apt, migrations, reboots or the HA manager. */
  workMs: z.number(),
  memoryMib: z.number(),
  pveshPerPlan: z.number(),
  pveshPerRun: z.number(),
});

export type LabFigures = z.infer<typeof labFigures>;

/** @throws Error if a line of the file is not a valid record. */
export async function labFiguresIn(file: string): Promise<readonly LabFigures[]> {
  const lines = (await readFile(file, 'utf8')).split('\n').filter((line) => line !== '');
  return lines.map((line) => labFigures.parse(JSON.parse(line)));
}

export async function labOverhead(file: string): Promise<readonly Figure[]> {
  return (await labFiguresIn(file)).flatMap(({ title, tookMs, workMs }) => {
    const perNodeMs = (tookMs - workMs) / nodesOf(title);
    return [
      { what: `${title}: whole run`, measured: secondsText(tookMs) },
      { what: `${title}: time in apt, migrations, reboots and the HA manager`, measured: secondsText(workMs) },
      { what: `${title}: overhead`, measured: overText(tookMs, workMs), budget: atMost(tookMs / workMs, 1.03, '+3 %') },
      { what: `${title}: proxroll's own time per node`, measured: secondsText(perNodeMs), budget: atMost(perNodeMs, 5_000, '5 s') },
    ];
  });
}

export async function labMemory(file: string): Promise<readonly Figure[]> {
  return (await labFiguresIn(file)).map(({ title, memoryMib }) => ({
    what: `${title}: peak memory of the service`,
    measured: `${memoryMib} MiB`,
    budget: atMost(memoryMib, 80, '80 MiB'),
  }));
}

export async function labPvesh(file: string): Promise<readonly Figure[]> {
  return (await labFiguresIn(file)).flatMap(({ title, pveshPerPlan, pveshPerRun }) => [
    { what: `${title}: pvesh processes of one plan`, measured: `${pveshPerPlan}`, budget: atMost(pveshPerPlan, 10, '10') },
    { what: `${title}: pvesh processes of the whole run`, measured: `${pveshPerRun}` },
  ]);
}

/** The title of a standalone node's run contains no node count. */
function nodesOf(title: string): number {
  return Number(/(\d+) nodes/.exec(title)?.[1] ?? 1);
}
