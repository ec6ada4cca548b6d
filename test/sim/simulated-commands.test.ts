import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { listCommandRows, simulatedCommandsPageUrl, renderSimulatedCommandsPage } from './simulated-commands.ts';
import { simulatedPrograms } from '../../sim/commands/index.ts';

test('simulated-commands.md is up to date (run: node --import tsx test/sim/simulated-commands.ts)', async () => {
  assert.equal(readFileSync(simulatedCommandsPageUrl, 'utf8'), await renderSimulatedCommandsPage());
});

test('lists every simulated program, including those without a recording', async () => {
  const rows = await listCommandRows();
  const listed = new Set(rows.map(({ form }) => form.split(' ')[0]));
  assert.deepEqual(
    Object.keys(simulatedPrograms).filter((program) => !listed.has(program)),
    [],
  );
  assert.ok(rows.some(({ recordings }) => recordings.length === 0));
});
