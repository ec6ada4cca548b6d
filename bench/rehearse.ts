/** Measures the CPU time of `proxroll rehearse` from discovery to report, and its memory on a large cluster. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { configSchema } from '../src/config/schema.ts';
import { formatRehearsalReport } from '../src/report/rehearsal/rehearsal.ts';
import { planSimulatedCluster } from '../sim/rehearsal/compare-plans.ts';
import { runRehearsal, prepareClusterRehearsal } from '../sim/rehearsal/rehearse.ts';
import { GiB } from '../sim/world/spec.ts';
import type { GuestSpec, WorldSpec } from '../sim/world/spec.ts';
import { serializeWorldSpec } from '../sim/scenario/yaml/serialize-world.ts';
import { threeNodeWorld } from '../sim/world/presets.ts';
import { getBuiltProgramArgs } from './build-outputs.ts';
import { measureNodeProcess } from './measure-process.ts';
import { buildMaxBudget, formatMebibytes, computeMedian, formatSeconds, type Benchmark, type Measurement } from './measurement.ts';

export const rehearsalBenchmark: Benchmark = {
  name: 'rehearse',
  about: 'CPU time of rehearsing every single fault on 5 nodes with 100 guests, and CPU time and memory with 32 nodes and 1,000 guests',
  measure: async (_args, size) => {
    const [rounds, world] = size === 'tiny' ? [1, buildWorld(1, 0)] : [3, buildWorld(5, 100)];
    const config = configSchema.parse({});
    const plainMs: number[] = [];
    const faultsMs: number[] = [];
    let rehearsals = 0;
    for (let round = 0; round < rounds; round++)
      for (const [everySingleFault, into] of [
        [false, plainMs],
        [true, faultsMs],
      ] as const) {
        const before = process.cpuUsage();
        const prepared = await prepareClusterRehearsal(await planSimulatedCluster({ world, ownNode: 'pve1' }, config), config, 0);
        const report = await runRehearsal(prepared, { version: 'bench', fail: [], everySingleFault, save: false });
        formatRehearsalReport(report, { width: 100, colour: false });
        const used = process.cpuUsage(before);
        into.push((used.user + used.system) / 1000);
        rehearsals = report.singleFaults?.outcomes.length ?? 0;
      }
    const median = computeMedian(faultsMs);
    const figures: Measurement[] = [
      await measureCommand(world, size, rounds),
      { what: 'median of the rounds', measured: formatSeconds(median) },
      { what: 'rehearsals with one fault each', measured: `${rehearsals}` },
      { what: 'a rehearsal of the whole run without faults', measured: formatSeconds(computeMedian(plainMs)) },
    ];
    return [...figures, ...(await measureLargeCluster(size))];
  },
};

/** Measures what an operator waits for: the built program in a new process, before any JIT compilation. */
async function measureCommand(world: WorldSpec, size: 'whole' | 'tiny', rounds: number): Promise<Measurement> {
  const usedMs: number[] = [];
  await withScenario(world, async (file) => {
    const args = [...getBuiltProgramArgs(size), 'rehearse', '--scenario', file, '--every-single-fault'];
    for (let round = 0; round < rounds; round++) usedMs.push((await measureNodeProcess(args)).cpuMs);
  });
  const median = computeMedian(usedMs);
  return { what: 'the whole command in a new process', measured: formatSeconds(median) };
}

async function measureLargeCluster(size: 'whole' | 'tiny'): Promise<readonly Measurement[]> {
  return withScenario(buildWorld(32, 1000), async (file) => {
    const rehearsal = [...getBuiltProgramArgs(size), 'rehearse', '--scenario', file];
    const whole = await measureNodeProcess(rehearsal);
    const faults = await measureNodeProcess([...rehearsal, '--every-single-fault']);
    return [
      { what: '32 nodes, 1,000 guests', measured: formatSeconds(whole.cpuMs) },
      {
        what: 'its peak memory',
        measured: formatMebibytes(whole.peakBytes),
        budget: buildMaxBudget(whole.peakBytes, 300 * 1024 ** 2, '300 MiB'),
      },
      { what: '32 nodes, 1,000 guests, with every single fault', measured: formatSeconds(faults.cpuMs) },
      {
        what: 'its peak memory',
        measured: formatMebibytes(faults.peakBytes),
        budget: buildMaxBudget(faults.peakBytes, 300 * 1024 ** 2, '300 MiB'),
      },
    ];
  });
}

/** @param use Receives the path of a temporary scenario file that describes this world and expects the run to finish. */
async function withScenario<T>(world: WorldSpec, use: (file: string) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), 'proxroll-bench-'));
  try {
    const file = join(folder, 'scenario.yaml');
    await writeFile(
      file,
      stringify({ intent: 'It must finish', world: 'empty', ...serializeWorldSpec(world), expect: { run: 'finished' } }),
    );
    return await use(file);
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** Every node has updates. The guests come in four sizes, a quarter are containers, and HA manages a fifth of the VMs. */
function buildWorld(nodes: number, guests: number): WorldSpec {
  const one = threeNodeWorld.nodes['pve1'] ?? {};
  const names = Array.from({ length: nodes }, (_, index) => `pve${index + 1}`);
  const guest = (index: number): GuestSpec => ({
    on: names[index % nodes] ?? 'pve1',
    kind: index % 4 === 3 ? 'lxc' : 'qemu',
    memoryBytes: [1, 2, 4, 8][Math.floor(index / nodes) % 4]! * GiB,
    ...(index % 5 === 0 && index % 4 !== 3 ? { ha: {} } : {}),
  });
  return {
    ...threeNodeWorld,
    nodes: Object.fromEntries(names.map((name) => [name, { ...one, memoryBytes: 256 * GiB }])),
    guests: Object.fromEntries(Array.from({ length: guests }, (_, index) => [100 + index, guest(index)])),
  };
}
