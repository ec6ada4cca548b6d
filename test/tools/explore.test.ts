import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { runScenario } from '../../sim/scenario/runner.ts';
import { parseScenario } from '../../sim/scenario/scenario.ts';
import { withReplacedStepHandlers } from '../planted-bugs/bug-runner.ts';
import { scheduleUncheckedReboot } from '../planted-bugs/bugs.ts';
import { runProxrollAgent } from '../sim/scenario-agent.ts';
import { exploreSeed } from './explore.ts';
import { formatFindings } from './findings.ts';

test('an exploration saves a failure as a scenario that shows it again', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'proxroll-explore-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const { problems } = await withReplacedStepHandlers(
    (real) => ({
      drain: { ...real.drain, run: () => Promise.resolve(), probe: () => Promise.resolve({ yes: true }) },
      reboot: { ...real.reboot, run: ({ machine: node }, _remembered, context) => scheduleUncheckedReboot(node, context) },
    }),
    async () => {
      await exploreSeed(1, folder);
      return runScenario(parseScenario(readFileSync(join(folder, 'seed-1.yaml'), 'utf8'), 'seed-1.yaml'), runProxrollAgent);
    },
  );
  assert.match(problems.join('\n'), /^invariant 2 /m);
});

test('sorts findings by their worst problem, and takes an unknown invariant for harm', () => {
  const lines = formatFindings([
    { file: 'report', problems: ['invariant 55 (a): b'] },
    { file: 'stuck', problems: ['the end is stuck'] },
    { file: 'quorum', problems: ['invariant 55 (a): b', 'invariant 1 (c): d'] },
    { file: 'unknown', problems: ['invariant 999 (e): f'] },
  ]);
  assert.deepEqual(
    lines.filter((line) => !line.startsWith('    ')).map((line) => line.split(/[,.]/)[0]),
    ['May lose data', '  quorum', '  unknown', 'Stops patching', '  stuck', 'Makes a report imprecise', '  report'],
  );
});
