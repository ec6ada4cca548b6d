/**
 * Measures the CPU time and memory of all checks and the plan on generated clusters. They do no I/O, so elapsed time would add nothing.
 * Memory is measured in a separate, bundled process, because this one also compiles TypeScript and plans five times.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { inlineShippedRecipes } from '../src/model/recipes/shipped-recipes.mjs';
import { runPreflightChecks } from '../src/stages/pve/preflight-checks/preflight.ts';
import { buildClusterPlan } from '../src/stages/pve/plan/plan.ts';
import { config } from '../test/builders/cluster.ts';
import { measureNodeProcess } from './measure-process.ts';
import { buildMaxBudget, formatMebibytes, computeMedian, type Benchmark, type Measurement } from './measurement.ts';
import { buildLargeClusterState, type ClusterSize } from './large-cluster.ts';

const sizes: readonly ClusterSize[] = [
  { nodes: 32, guests: 1_000 },
  { nodes: 64, guests: 1_000 },
  { nodes: 64, guests: 10_000 },
];

export const planningBenchmark: Benchmark = {
  name: 'plan',
  about: 'CPU time of all checks and the plan for 1,000 and 10,000 guests, and how it grows',
  measure: async (_args, size) => {
    const measured = size === 'tiny' ? [{ nodes: 4, guests: 20 }] : sizes;
    const timings = measured.map((each) => ({ ...each, ...measurePlanningTime(each, size === 'tiny' ? 1 : 5) }));
    return [...timings.flatMap(({ figures }) => figures), ...compareWithLargest(timings), ...(await measurePlanningMemory(measured))];
  },
};

function compareWithLargest(timings: readonly (ClusterSize & PlanningTime)[]): readonly Measurement[] {
  const largest = timings.at(-1);
  if (largest === undefined) return [];
  return timings.slice(0, -1).map((smaller) => {
    const ratio = largest.cpuMs / smaller.cpuMs;
    const what = `${formatClusterSize(largest)} against ${formatClusterSize(smaller)}`;
    return { what, measured: `${ratio.toFixed(1)} times` };
  });
}

async function measurePlanningMemory(measured: readonly ClusterSize[]): Promise<readonly Measurement[]> {
  const folder = await mkdtemp(join(tmpdir(), 'proxroll-bench-'));
  try {
    const outfile = join(folder, 'plan-once.mjs');
    const source = fileURLToPath(new URL('plan-once.ts', import.meta.url));
    await build({
      entryPoints: [source],
      outfile,
      bundle: true,
      platform: 'node',
      format: 'esm',
      target: 'node18.19',
      plugins: [inlineShippedRecipes],
      logLevel: 'error',
    });
    const figures: Measurement[] = [];
    for (const { nodes, guests } of measured) {
      const { peakBytes } = await measureNodeProcess([outfile, `${nodes}`, `${guests}`]);
      const budget = buildMaxBudget(peakBytes, 200 * 1024 ** 2, '200 MiB');
      figures.push({ what: `${formatClusterSize({ nodes, guests })}: peak memory`, measured: formatMebibytes(peakBytes), budget });
    }
    return figures;
  } finally {
    await rm(folder, { recursive: true });
  }
}

function formatClusterSize({ nodes, guests }: ClusterSize): string {
  return `${nodes} nodes, ${guests.toLocaleString('en')} guests`;
}

interface PlanningTime {
  readonly cpuMs: number;
  readonly figures: readonly Measurement[];
}

function measurePlanningTime(size: ClusterSize, rounds: number): PlanningTime {
  const state = buildLargeClusterState(size);
  const policy = config();
  const title = formatClusterSize(size);
  const checkMs: number[] = [];
  const planMs: number[] = [];
  let found = '';
  for (let round = 0; round < rounds; round++) {
    // Each round gets a new object, because results are cached per cluster state.
    const stateCopy = { ...state };
    let findings: ReturnType<typeof runPreflightChecks> = [];
    let clusterPlan: ReturnType<typeof buildClusterPlan> | undefined;
    checkMs.push(measureCpuMs(() => (findings = runPreflightChecks(stateCopy, policy, { when: 'start', run: 'bench' }))));
    planMs.push(measureCpuMs(() => (clusterPlan = buildClusterPlan(stateCopy, policy, []))));
    found = `${clusterPlan?.nodePlans.length ?? 0} nodes planned, ${findings.length} findings`;
  }
  const both = computeMedian(checkMs) + computeMedian(planMs);
  const figures = [
    { what: `${title}: checks`, measured: `${computeMedian(checkMs).toFixed(0)} ms` },
    { what: `${title}: plan`, measured: `${computeMedian(planMs).toFixed(0)} ms` },
    { what: `${title}: both`, measured: `${both.toFixed(0)} ms of CPU` },
    { what: `${title}: first round, before JIT compilation`, measured: `${((checkMs[0] ?? 0) + (planMs[0] ?? 0)).toFixed(0)} ms` },
    { what: `${title}: outcome`, measured: found },
  ];
  return { cpuMs: both, figures };
}

function measureCpuMs(work: () => void): number {
  const before = process.cpuUsage();
  work();
  const used = process.cpuUsage(before);
  return (used.user + used.system) / 1000;
}
