/** Measures how many simulated three-node runs one core completes per second, which determines the speed of sweeps and seeds. */
import { threeNodeWorld } from '../sim/world/presets.ts';
import { timeNodeProcess } from './measure-process.ts';
import { buildMinBudget, computeMedian, type Benchmark, type Measurement } from './measurement.ts';
import { simulateFinishedRun } from './simulated-run.ts';

export const simulatorSpeedBenchmark: Benchmark = {
  name: 'sim',
  about: 'simulated three-node runs per second on one core',
  measure: async (_args, size) => {
    const [warmUp, rounds, runs] = size === 'tiny' ? [0, 1, 1] : [100, 5, 40];
    let seed = 0;
    for (let run = 0; run < warmUp; run++) await simulateFinishedRun(threeNodeWorld, seed++);
    const perSecond: number[] = [];
    let calls = 0;
    let virtualMs = 0;
    let cpuMs = 0;
    for (let round = 0; round < rounds; round++) {
      // CPU time is measured instead of elapsed time, because the machine may be shared and simulated runs never wait.
      const before = process.cpuUsage();
      for (let run = 0; run < runs; run++) {
        const result = await simulateFinishedRun(threeNodeWorld, seed++);
        calls += result.calls.length;
        virtualMs += (result.journal.at(-1)?.at ?? 0) - (result.journal[0]?.at ?? 0);
      }
      const used = process.cpuUsage(before);
      const roundMs = (used.user + used.system) / 1000;
      cpuMs += roundMs;
      perSecond.push((runs * 1000) / roundMs);
    }
    const median = computeMedian(perSecond);
    const totalRuns = rounds * runs;
    const empty: number[] = [];
    for (let round = 0; round < rounds; round++) empty.push(await timeNodeProcess(['-e', '0']));
    const figures: Measurement[] = [
      { what: 'runs per CPU second, median of the rounds', measured: median.toFixed(0), budget: buildMinBudget(median, 100, '100') },
      {
        what: 'the slowest and the fastest round',
        measured: `${Math.min(...perSecond).toFixed(0)} to ${Math.max(...perSecond).toFixed(0)}`,
      },
      // This ratio distinguishes a slow simulator from a slow machine.
      { what: 'one run relative to starting an empty Node process', measured: (1000 / median / computeMedian(empty)).toFixed(2) },
      { what: 'shell calls per run', measured: (calls / totalRuns).toFixed(0) },
      { what: 'CPU time per call, including its effects', measured: `${((cpuMs * 1000) / calls).toFixed(0)} µs` },
      { what: 'virtual time of one run', measured: `${(virtualMs / totalRuns / 60_000).toFixed(1)} min` },
    ];
    return figures;
  },
};
