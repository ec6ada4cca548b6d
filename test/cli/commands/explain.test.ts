import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getProblemExplanationsByCode } from '../../../src/cli/commands/explain.ts';
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import { pauseCodes } from '../../../src/model/run/pause.ts';
import { preflightChecks } from '../../../src/stages/pve/preflight-checks/preflight.ts';
import { releaseCheckExplanations } from '../../../src/stages/pve/release-upgrade/explanations.ts';
import { runFakeCli } from '../fake-environment.ts';

test('explains every check, pause and exit code, each with a single meaning', async () => {
  // `approval` is not a preflight check, because the timer requires it before the checks run. `rollback` is the refusal of that command.
  const codes = [
    'approval',
    'exposure',
    'rollback',
    'schedule',
    'skipped-work',
    ...preflightChecks.map(([word]) => word),
    ...Object.keys(releaseCheckExplanations),
    ...pauseCodes,
    ...Object.values(Exit).map(String),
  ];
  assert.deepEqual([...getProblemExplanationsByCode().keys()].sort(), codes.sort());
});

test('explain describes a code and how to fix it', async () => {
  const { exit, out } = await runFakeCli(['explain', 'root-space']);
  assert.equal(exit, 0);
  assert.match(out, /^Usage of the root file system exceeds limits\.root_used_percent\.[^]*\n\nfix: Free up space/);
});

test('explain lists all codes when none is given', async () => {
  const { out } = await runFakeCli(['explain']);
  for (const code of getProblemExplanationsByCode().keys()) assert.match(out, new RegExp(`^${code} `, 'm'));
});

test('explain suggests the closest code', async () => {
  const { exit, err } = await runFakeCli(['explain', 'rootspace']);
  assert.equal(exit, Exit.usage);
  assert.match(err, /there is no code rootspace\n +next: did you mean:\n +proxroll explain root-space\n/);
});
