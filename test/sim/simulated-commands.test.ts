import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { listCommandRows, simulatedCommandsPageUrl, renderSimulatedCommandsPage } from './simulated-commands.ts';
import { simulatedPrograms } from '../../sim/commands/index.ts';

test('simulated-commands.md must be what runs and situations say (run: node --import tsx test/sim/simulated-commands.ts)', async () => {
  assert.equal(readFileSync(simulatedCommandsPageUrl, 'utf8'), await renderSimulatedCommandsPage());
});

test('every simulated program must be in that list, and what no recording vouches for as well', async () => {
  const rows = await listCommandRows();
  const listed = new Set(rows.map(({ form }) => form.split(' ')[0]));
  assert.deepEqual(
    Object.keys(simulatedPrograms).filter((program) => !listed.has(program)),
    [],
  );
  assert.ok(rows.some(({ recordings }) => recordings.length === 0));
});
