/** Compares the duration of a run with the unavoidable work in it. The targets are at most 3 % overhead and 3 s per node. */
import { fiveNodeWorld, threeNodeWorld } from '../sim/world/presets.ts';
import { defaultLatencies, type WorldSpec } from '../sim/world/spec.ts';
import { atMost, medianOf, overText, secondsText, type Bench, type Figure } from './figure.ts';
import { coveredMs } from './intervals.ts';
import { labOverhead } from './lab-figures.ts';
import { clusterPace, realWork, timeByStep, wallOf } from './real-work.ts';
import { finishedRun } from './simulated-run.ts';

export const overhead: Bench = {
  name: 'overhead',
  about: 'duration of a run compared with the unavoidable work in it; pass a lab figures file to evaluate real runs',
  measure: async ([figuresFile], size) => {
    if (figuresFile !== undefined) return labOverhead(figuresFile);
    const seeds = size === 'tiny' ? [0] : [0, 1, 2, 3, 4, 5, 6];
    const three = await simulatedOverhead('3 nodes, no HA', threeNodeWorld, seeds);
    return size === 'tiny'
      ? three
      : [...three, ...(await simulatedOverhead('5 nodes, HA', fiveNodeWorld, seeds, fiveNodesKeys)), ...(await firmwareTimes(seeds))];
  },
};

const fiveNodesKeys = { guests: { by_vmid: { '111': 'shutdown' } } };

/** Times whole runs on servers whose firmware takes five minutes to boot, for a month of updates with and without a new kernel. */
async function firmwareTimes(seeds: readonly number[]): Promise<readonly Figure[]> {
  const figures: Figure[] = [];
  for (const newKernel of ['6.17.4-2-pve', undefined])
    for (const reboot_by of ['normal', 'auto']) {
      const times: number[] = [];
      for (const seed of seeds) {
        const { journal } = await finishedRun(withFirmware(newKernel), seed, { ...fiveNodesKeys, reboot_by });
        const { fromMs, toMs } = wallOf(journal);
        times.push(toMs - fromMs);
      }
      const title = `5 nodes, 5 min of firmware, ${newKernel === undefined ? 'no new kernel' : 'a new kernel'}`;
      figures.push({ what: `${title}: whole run with reboot_by: ${reboot_by}`, measured: secondsText(medianOf(times)) });
    }
  return figures;
}

function withFirmware(newKernel: string | undefined): WorldSpec {
  const pending =
    Object.values(fiveNodeWorld.nodes)[0]?.pending?.filter(({ name }) => newKernel !== undefined || !name.includes('kernel')) ?? [];
  const quick = { installed: { 'kexec-tools': '1:2.0.29' }, quickBoots: 'earned' } as const;
  const node = {
    pending,
    ...quick,
    zfs: 'absent' as const,
    bootMs: defaultLatencies.bootMs + 5 * 60_000,
    ...(newKernel === undefined ? {} : { newKernel }),
  };
  return {
    ...fiveNodeWorld,
    nodes: Object.fromEntries(
      Object.entries(fiveNodeWorld.nodes).map(([name, { memoryBytes }]) => [
        name,
        { ...node, ...(memoryBytes === undefined ? {} : { memoryBytes }) },
      ]),
    ),
  };
}

interface Measured {
  readonly wallMs: number;
  readonly workMs: number;
  /** The unavoidable work plus the waits that the cluster imposes. */
  readonly forcedMs: number;
  readonly nodes: number;
  readonly ours: ReturnType<typeof timeByStep>;
}

/** The time is simulated, so the result depends on how often proxroll polls and how it orders its work, not on this machine's speed. */
async function simulatedOverhead(title: string, spec: WorldSpec, seeds: readonly number[], keys: unknown = {}): Promise<readonly Figure[]> {
  const runs: Measured[] = [];
  for (const seed of seeds) {
    const run = await finishedRun(spec, seed, keys);
    const wall = wallOf(run.journal);
    const work = realWork(run.world);
    const pace = clusterPace(run);
    const nodes = run.journal.filter(({ event }) => event.type === 'node.done').length;
    runs.push({
      wallMs: wall.toMs - wall.fromMs,
      workMs: coveredMs(work),
      forcedMs: coveredMs([...work, ...pace]),
      nodes,
      ours: timeByStep(run.journal, [...work, ...pace]),
    });
  }
  const median = (read: (run: Measured) => number) => medianOf(runs.map(read));
  const strict = median(({ wallMs, workMs }) => wallMs / workMs);
  const lenient = median(({ wallMs, forcedMs }) => wallMs / forcedMs);
  const perNodeMs = median(({ wallMs, forcedMs, nodes }) => (wallMs - forcedMs) / nodes);
  const figures: Figure[] = [
    { what: `${title}: whole run, median of ${runs.length}`, measured: secondsText(median(({ wallMs }) => wallMs)) },
    { what: `${title}: time in apt, migrations and boots`, measured: secondsText(median(({ workMs }) => workMs)) },
    { what: `${title}: overhead beyond apt, migrations and boots`, measured: overText(strict, 1), budget: atMost(strict, 1.03, '+3 %') },
    {
      what: `${title}: waiting for the HA manager and status broadcasts`,
      measured: secondsText(median(({ forcedMs, workMs }) => forcedMs - workMs)),
    },
    { what: `${title}: overhead without those waits`, measured: overText(lenient, 1), budget: atMost(lenient, 1.03, '+3 %') },
    { what: `${title}: proxroll's own time per node`, measured: secondsText(perNodeMs), budget: atMost(perNodeMs, 3_000, '3 s') },
  ];
  const kinds = [...new Set(runs.flatMap(({ ours }) => ours.map(([kind]) => kind)))];
  const causes = kinds.map(
    (kind) => [kind, median(({ ours, nodes }) => (ours.find(([other]) => other === kind)?.[1] ?? 0) / nodes)] as const,
  );
  const largest = causes.filter(([, ms]) => ms >= 200).sort((a, b) => b[1] - a[1]);
  return [...figures, ...largest.map(([kind, ms]) => ({ what: `${title}:   of which ${kind}`, measured: secondsText(ms) }))];
}
