/** Compares the peak resident memory of a whole run with that of an empty Node process. Both use the service's memory settings. */
import { getBuiltProgramArgs, readServiceMemorySettings } from './build-outputs.ts';
import { measureNodeProcess } from './measure-process.ts';
import { buildMaxBudget, formatMebibytes, computeMedian, type Benchmark, type Measurement } from './measurement.ts';
import { readLabMemoryMeasurements } from './lab-measurements.ts';

export const memoryBenchmark: Benchmark = {
  name: 'memory',
  about: 'peak resident memory of a whole run; pass a lab figures file to include the real service',
  measure: async ([figuresFile], size) => {
    const rounds = size === 'tiny' ? 1 : 5;
    const { flags, env } = size === 'tiny' ? { flags: [], env: {} } : readServiceMemorySettings();
    const peak = async (args: readonly string[]) => {
      const peaks = [];
      for (let round = 0; round < rounds; round++) peaks.push((await measureNodeProcess([...flags, ...args], env)).peakBytes);
      return computeMedian(peaks);
    };
    const empty = await peak(['-e', '0']);
    // This process also holds the simulated cluster. The real service saves that memory but needs some for its connections.
    const run = await peak([...getBuiltProgramArgs(size), 'demo', '--speed', '0']);
    const figures: Measurement[] = [
      { what: 'an empty Node process', measured: formatMebibytes(empty) },
      {
        what: 'a whole run of five nodes, simulated cluster included',
        measured: `${formatMebibytes(run)}, ${(run / empty).toFixed(2)} times`,
        budget: buildMaxBudget(run, 80 * 1024 ** 2, '80 MiB'),
      },
    ];
    return figuresFile === undefined ? figures : [...figures, ...(await readLabMemoryMeasurements(figuresFile))];
  },
};
