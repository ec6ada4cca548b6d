/** Measures the CPU time of a sample of sweep runs and seeds, and extrapolates it to all of them. */
import { runSeed } from '../test/seed-runs.ts';
import { placesOf, readSwept, sampleOf, strikeAt, sweptNames } from '../test/swept.ts';
import { runProxrollAgent } from '../test/sim/scenario-agent.ts';
import type { Bench, Figure } from './figure.ts';

export const sweep: Bench = {
  name: 'sweep',
  about: 'CPU time of the sweep of every scenario and of seeds, from a sample of each',
  measure: async (_args, size) => {
    const [names, perName, seeds] = size === 'tiny' ? [['settled-lone-node'], 1, 1] : [sweptNames(), 3, 200];
    let places = 0;
    const sampled = [];
    const known = new Set<string>();
    for (const name of names) {
      const all = await placesOf(readSwept(name), known);
      places += all.length;
      sampled.push(...sampleOf(all, perName, 1).map((place) => ({ place, weight: all.length / Math.min(perName, all.length) })));
    }
    // Scenarios differ in run length and in their number of injection points, so each sample is weighted by the points it represents.
    let wholeMs = 0;
    for (const { place, weight } of sampled) wholeMs += (await cpuMs(() => strikeAt(place))) * weight;
    let seedsMs = 0;
    for (let seed = 1; seed <= seeds; seed++) seedsMs += await cpuMs(() => runSeed(seed, runProxrollAgent));
    const figures: Figure[] = [
      { what: 'injection points in the whole sweep', measured: places.toLocaleString('en') },
      { what: 'one injection point, on average', measured: `${(wholeMs / places).toFixed(1)} ms of CPU` },
      { what: 'all of them', measured: `${(wholeMs / 60_000).toFixed(1)} min of CPU` },
      { what: 'one seed', measured: `${(seedsMs / seeds).toFixed(1)} ms of CPU` },
      { what: '10,000 seeds', measured: `${((seedsMs / seeds) * (10_000 / 60_000)).toFixed(1)} min of CPU` },
    ];
    return figures;
  },
};

async function cpuMs(work: () => Promise<unknown>): Promise<number> {
  const before = process.cpuUsage();
  await work();
  const used = process.cpuUsage(before);
  return (used.user + used.system) / 1000;
}
