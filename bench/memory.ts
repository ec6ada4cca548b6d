/** Compares the peak resident memory of a whole run with that of an empty Node process. Both use the service's memory settings. */
import { builtProgram, serviceThrift } from './built.ts';
import { withPeak } from './child.ts';
import { atMost, mebibytesText, medianOf, type Bench, type Figure } from './figure.ts';
import { labMemory } from './lab-figures.ts';

export const memory: Bench = {
  name: 'memory',
  about: 'peak resident memory of a whole run; pass a lab figures file to include the real service',
  measure: async ([figuresFile], size) => {
    const rounds = size === 'tiny' ? 1 : 5;
    const { flags, env } = size === 'tiny' ? { flags: [], env: {} } : serviceThrift();
    const peak = async (args: readonly string[]) => {
      const peaks = [];
      for (let round = 0; round < rounds; round++) peaks.push((await withPeak([...flags, ...args], env)).peakBytes);
      return medianOf(peaks);
    };
    const empty = await peak(['-e', '0']);
    // This process also holds the simulated cluster. The real service saves that memory but needs some for its connections.
    const run = await peak([...builtProgram(size), 'demo', '--speed', '0']);
    const figures: Figure[] = [
      { what: 'an empty Node process', measured: mebibytesText(empty) },
      {
        what: 'a whole run of five nodes, simulated cluster included',
        measured: `${mebibytesText(run)}, ${(run / empty).toFixed(2)} times`,
        budget: atMost(run, 80 * 1024 ** 2, '80 MiB'),
      },
    ];
    return figuresFile === undefined ? figures : [...figures, ...(await labMemory(figuresFile))];
  },
};
