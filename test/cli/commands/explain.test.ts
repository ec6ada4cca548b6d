import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getProblemExplanationsByCode } from '../../../src/cli/commands/explain.ts';
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import { pauseCodes } from '../../../src/model/run/pause.ts';
import { preflightChecks } from '../../../src/stages/pve/preflight-checks/preflight.ts';
import { releaseCheckExplanations } from '../../../src/stages/pve/release-upgrade/explanations.ts';
import { runFakeCli } from '../fake-environment.ts';
import { formatShortKey, listKeyReferences } from '../../../src/config/key-reference.ts';

test('explains every check, pause and exit code, each with a single meaning', async () => {
  // `approval` is not a preflight check, because the timer requires it before the checks run. `rollback` is the refusal of that command.
  const codes = [
    'approval',
    'exposure',
    'hook-program',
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
  assert.match(err, /there is no setting or code rootspace\n +next: did you mean:\n +proxroll explain root-space\n/);
});

async function explain(word: string): Promise<string> {
  const { exit, out } = await runFakeCli(['explain', word]);
  assert.equal(exit, 0, word);
  return out.replaceAll(/\s+/g, ' ');
}

for (const [word, expected] of [
  ['keep_snapshot_days', /^The setting keep_snapshot_days How long a guest .* default: 3 values: whole number, 0 to 30 $/],
  ['hooks', /^The setting hooks Your own commands.* keys: for, only, before, after, timeout_minutes, retry_minutes /],
  ['guests.patch', /^The setting guests\.patch Guests to patch.* keys: name, ssh, start_if_stopped, checks,/],
  [
    'snapshot',
    /^The setting guests\.patch\.NAME\.snapshot and machines\.NAME\.snapshot Whether a guest .* values: true, false, keep, if-possible /,
  ],
  ['update', /^The setting guests\.patch\.NAME\.update and machines\.NAME\.update A shell command.* The setting deadlines\.update /],
  ['schedules.nightly.stages', /^The setting schedules\.NAME\.stages .* values: a list of nodes, guests, machines,/],
  ['receivers', / keys: \(discord\) kind, severity, about, url /],
  ['schedule', /^The setting schedules\.NAME\.schedule .* The code schedule A scheduled start began no run/],
] as const)
  test(`explain describes the setting ${word}`, async () => assert.match(await explain(word), expected));

test('explain prints every key and code without Markdown', async () => {
  for (const word of [...listKeyReferences().map(({ path }) => formatShortKey(path)), ...getProblemExplanationsByCode().keys()])
    assert.doesNotMatch(await explain(word), /`|\]\(|\*\*|undefined/, word);
  const { out } = await runFakeCli(['explain']);
  assert.doesNotMatch(out, /\]\(/);
  assert.match(out, /^Settings: accept_quorum_loss, /m);
});
