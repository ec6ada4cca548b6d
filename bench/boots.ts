/** Compares the kinds of reboot by the simulated duration of a whole run. */
import { fiveNodeWorld } from '../sim/world/presets.ts';
import { defaultLatencies, type WorldSpec } from '../sim/world/spec.ts';
import { computeMedian, formatSeconds, type Benchmark, type Measurement } from './measurement.ts';
import { getRunDurationMs, simulateFinishedRun } from './simulated-run.ts';

export const bootBenchmark: Benchmark = {
  name: 'boots',
  about: 'duration of a run on servers with slow firmware, with reboot_by: normal and auto',
  measure: (_args, size) => measureSlowFirmwareRuns(size === 'tiny'),
};

const fiveNodeConfig = { guests: { policy: { '111': 'shutdown' } } };

/** Times whole runs on servers whose firmware takes five minutes to boot, for a month of updates with and without a new kernel. */
async function measureSlowFirmwareRuns(isTiny: boolean): Promise<readonly Measurement[]> {
  const seeds = isTiny ? [0] : [0, 1, 2, 3, 4, 5, 6];
  const figures: Measurement[] = [];
  for (const newKernel of isTiny ? [undefined] : ['6.17.4-2-pve', undefined])
    for (const reboot_by of isTiny ? ['auto'] : ['normal', 'auto']) {
      const times: number[] = [];
      for (const seed of seeds) {
        const { journal } = await simulateFinishedRun(buildSlowFirmwareWorld(newKernel), seed, { ...fiveNodeConfig, reboot_by });
        times.push(getRunDurationMs(journal));
      }
      const title = `5 nodes, 5 min of firmware, ${newKernel === undefined ? 'no new kernel' : 'a new kernel'}`;
      figures.push({ what: `${title}: whole run with reboot_by: ${reboot_by}`, measured: formatSeconds(computeMedian(times)) });
    }
  return figures;
}

function buildSlowFirmwareWorld(newKernel: string | undefined): WorldSpec {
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
