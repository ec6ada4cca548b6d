/** Compares the memory migrated during a run on random clusters with the theoretical minimum, and with migrating without a plan. */
import { findMemoryShortage, computeMinMigratedMemoryBytes, simulateGreedyMoves } from '../src/stages/pve/placement/solver/bounds.ts';
import type { PlacementProblem } from '../src/stages/pve/placement/solver/problem.ts';
import { solvePlacementWithHeuristics, solvePlacement } from '../src/stages/pve/placement/solver/solve.ts';
import { SeededRandom, type RandomStream } from '../sim/runtime/random.ts';
import { buildMaxBudget, computeMedian, type Benchmark, type Measurement } from './measurement.ts';
import { generatePlacementProblem, generateSmallPlacementProblem } from './random-cluster.ts';

const sizes = [3, 5, 8, 16, 32];
const memoryFillRatios = [0.5, 0.65, 0.75];

export const migrationVolumeBenchmark: Benchmark = {
  name: 'moves',
  about: 'memory migrated in a run relative to the lower bound, on random clusters by node count and memory usage',
  measure: (_args, size) => {
    const figures = (size === 'tiny' ? [3] : sizes).flatMap((nodes) =>
      memoryFillRatios.flatMap((filled) => measureClusterSize(nodes, filled, size === 'tiny' ? 5 : 200)),
    );
    return Promise.resolve([...figures, ...measureExhaustiveSearch(size === 'tiny' ? 20 : 4_000)]);
  },
};

/** Counts what the exhaustive search solves where the heuristics fail, to show whether it is worth its code and its second of CPU time. */
function measureExhaustiveSearch(clusters: number): readonly Measurement[] {
  const found = { planned: 0, impossible: 0, 'not-found': 0 };
  let candidates = 0;
  for (let seed = 1; seed <= clusters; seed++) {
    const problem = generateSmallPlacementProblem(new SeededRandom(seed).stream('small clusters'));
    if (findMemoryShortage(problem) !== undefined) continue;
    candidates += 1;
    if (solvePlacementWithHeuristics(problem, computeMinMigratedMemoryBytes(problem)).kind !== 'planned')
      found[solvePlacement(problem).kind] += 1;
  }
  return [
    {
      what: `2 to 5 nodes with up to 14 guests: clusters that the heuristics could not plan, out of ${candidates.toLocaleString('en')}`,
      measured: `exhaustive search solved ${found.planned}, proved ${found.impossible} impossible and left ${found['not-found']} undecided`,
    },
  ];
}

interface PlacementTally {
  readonly ours: number[];
  /** The ratios to a simpler bound that is not always reachable: all guest memory, plus that of the emptiest node a second time. */
  readonly plannedToSimpleBound: number[];
  readonly naive: number[];
  impossible: number;
  notFound: number;
  naiveStrands: number;
  /** How many of the clusters in `naiveStrands` the planner could solve. */
  naiveAvoidableStrands: number;
}

function measureClusterSize(nodeCount: number, filled: number, clusters: number): readonly Measurement[] {
  const tally: PlacementTally = {
    ours: [],
    plannedToSimpleBound: [],
    naive: [],
    impossible: 0,
    notFound: 0,
    naiveStrands: 0,
    naiveAvoidableStrands: 0,
  };
  const before = process.cpuUsage();
  for (let seed = 1; seed <= clusters; seed++) {
    const draw = new SeededRandom(seed).stream(`${nodeCount} nodes, ${filled}`);
    tallyCluster(generatePlacementProblem(nodeCount, filled, draw), draw, tally);
  }
  const used = process.cpuUsage(before);
  const title = `${nodeCount} nodes, ${(filled * 100).toFixed(0)} %`;
  const { ours, naive } = tally;
  const cpu = `${((used.user + used.system) / 1000 / clusters).toFixed(1)} ms of CPU each`;
  return [
    {
      what: `${title}: planned`,
      measured: `${ours.length} of ${clusters}, ${tally.impossible} impossible, ${tally.notFound} not found; ${cpu}`,
      budget: buildMaxBudget(tally.notFound, 0, '0 not found'),
    },
    ...(ours.length === 0
      ? []
      : [
          {
            what: `${title}: memory migrated, median`,
            measured: formatRatio(computeMedian(ours)),
            budget: buildMaxBudget(computeMedian(ours), 1.03, '1.03 times the bound'),
          },
          {
            what: `${title}: memory migrated, worst`,
            measured: formatRatio(Math.max(...ours)),
            budget: buildMaxBudget(Math.max(...ours), 1.1, '1.10 times the bound'),
          },
        ]),
    {
      what: `${title}: without a plan`,
      measured: `strands guests in ${tally.naiveStrands}, needlessly in ${tally.naiveAvoidableStrands}; otherwise ${naive.length === 0 ? 'nothing to compare' : `${formatRatio(computeMedian(naive))} median, ${formatRatio(Math.max(...naive))} worst`}`,
    },
  ];
}

function tallyCluster(cluster: PlacementProblem, draw: RandomStream, tally: PlacementTally): void {
  const plan = solvePlacement(cluster);
  if (plan.kind === 'planned') {
    tally.ours.push(plan.movedBytes / plan.boundBytes);
    tally.plannedToSimpleBound.push(plan.movedBytes / computeSimpleBound(cluster));
  } else if (plan.kind === 'impossible') tally.impossible += 1;
  else tally.notFound += 1;
  const shuffled = <T>(list: readonly T[]): readonly T[] =>
    list
      .map((item) => ({ item, at: draw.next() }))
      .sort((a, b) => a.at - b.at)
      .map(({ item }) => item);
  const naive = simulateGreedyMoves(cluster, shuffled(cluster.turns), shuffled);
  if (naive.stranded.length === 0) tally.naive.push(naive.movedBytes / computeMinMigratedMemoryBytes(cluster));
  else {
    tally.naiveStrands += 1;
    if (plan.kind === 'planned') tally.naiveAvoidableStrands += 1;
  }
}

function computeSimpleBound({ nodes, guests }: PlacementProblem): number {
  const loads = nodes.map((_, node) => guests.reduce((sum, guest) => sum + (guest.node === node ? guest.bytes : 0), 0));
  return loads.reduce((sum, load) => sum + load, 0) + Math.min(...loads);
}

function formatRatio(ratio: number): string {
  return ratio.toFixed(3);
}
