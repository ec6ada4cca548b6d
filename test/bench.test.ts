import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { formatMeasurements } from '../bench/measurement.ts';
import { allBenchmarks } from '../bench/index.ts';
import { sumCoveredTimeMs, findIntervalGaps } from '../bench/intervals.ts';
import { readLabRunMetrics } from '../bench/lab-measurements.ts';
import { overheadBenchmark } from '../bench/overhead.ts';

for (const bench of allBenchmarks)
  test(`runs the ${bench.name} benchmark`, async () => {
    const figures = await bench.measure([], 'tiny');
    assert.ok(figures.length > 0);
    for (const { what, measured } of figures) assert.doesNotMatch(`${what} ${measured}`, /NaN|undefined|Infinity/);
  });

test('counts overlapping intervals once and finds the gaps between them', () => {
  const work = [
    { fromMs: 10, toMs: 30 },
    { fromMs: 20, toMs: 40 },
    { fromMs: 60, toMs: 70 },
  ];
  assert.equal(sumCoveredTimeMs(work), 40);
  assert.deepEqual(findIntervalGaps(work, { fromMs: 0, toMs: 80 }), [
    { fromMs: 0, toMs: 10 },
    { fromMs: 40, toMs: 60 },
    { fromMs: 70, toMs: 80 },
  ]);
});

const lab = [
  { title: 'trixie, 3 nodes', tookMs: 103_000, workMs: 100_000, memoryMib: 71, pveshPerPlan: 6, pveshPerRun: 200 },
  { title: 'trixie, a lone node', tookMs: 50_000, workMs: 40_000, memoryMib: 70, pveshPerPlan: 4, pveshPerRun: 40 },
];

test('marks only the measurements that miss their budget', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'proxroll-bench-'));
  t.after(() => rm(folder, { recursive: true }));
  const file = join(folder, 'figures.json');
  await writeFile(file, lab.map((run) => `${JSON.stringify(run)}\n`).join(''));
  assert.deepEqual(await readLabRunMetrics(file), lab);
  const text = formatMeasurements(await overheadBenchmark.measure([file], 'whole'));
  assert.match(text, /trixie, 3 nodes: overhead +\+3\.0 % {2}at most \+3 %\n/);
  assert.match(text, /a lone node: overhead +\+25\.0 % {2}at most \+3 %: MISSED/);
});
