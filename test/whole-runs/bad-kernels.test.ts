/** Runs a sample of the table of bad kernels. `npm run bad-kernels` runs all of it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatBadKernelCase, listBadKernelCases, runBadKernelCase } from './bad-kernel-table.ts';
import { selectTestCases } from '../runner/test-sampling.ts';

const rows = listBadKernelCases();
const symptoms = [...new Set(rows.map(({ symptom }) => symptom))];

// Each symptom gets one kind of cluster, and the kinds take turns. Ceph doubles the cost, so only the symptoms that need it have it.
for (const [index, symptom] of selectTestCases([...symptoms.entries()])) {
  const all = rows.filter((row) => row.symptom === symptom);
  const candidates = all.every(({ hasCeph }) => hasCeph) ? all : all.filter(({ hasCeph }) => !hasCeph);
  const row = candidates[index % candidates.length];
  assert.ok(row !== undefined);
  test(`following the advice removes a bad kernel: ${formatBadKernelCase(row)}`, async () => {
    assert.deepEqual((await runBadKernelCase(row)).problems, []);
  });
}

test('the table has the symptoms of bad drivers and of bad boots', () => {
  for (const symptom of ['hangs-at-boot', 'osds-do-not-start', 'stays-outside-the-cluster', 'guests-do-not-start'])
    assert.ok(symptoms.includes(symptom), symptom);
});
