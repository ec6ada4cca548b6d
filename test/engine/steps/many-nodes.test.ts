import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulateFinishedRun } from '../../../bench/simulated-run.ts';

test('causes no listener warning in a run of more than ten nodes', async () => {
  const warnings: string[] = [];
  const onWarning = ({ name }: Error) => void warnings.push(name);
  process.on('warning', onWarning);
  const names = Array.from({ length: 12 }, (_, at) => `pve${at + 1}`);
  await simulateFinishedRun({ nodes: Object.fromEntries(names.map((name) => [name, {}])) }, 0);
  await new Promise((resolve) => setImmediate(resolve));
  process.off('warning', onWarning);
  assert.deepEqual(warnings, []);
});
