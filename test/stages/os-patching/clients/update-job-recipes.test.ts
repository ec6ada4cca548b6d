/** Delivers a shipped recipe with a real shell. The recipe `community-scripts` runs the script that its argument names. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { createSystemClock } from '../../../../src/adapters/process/system-clock.ts';
import { createLocalShell } from '../../../../src/adapters/shell/local-shell.ts';
import { runCommandOrThrow } from '../../../../src/clients/core/command.ts';
import { runQuery } from '../../../../src/clients/core/query.ts';
import { startUpdateJobCommand, updateJobStateQuery } from '../../../../src/stages/os-patching/clients/update-job.ts';

const here = { shell: createLocalShell({ clock: createSystemClock() }), host: { name: 'here', own: true } };
const skip = existsSync('/run/systemd/system') && process.getuid?.() !== 0 ? 'only root may start a systemd unit' : false;
const root = mkdtempSync(join(tmpdir(), 'proxroll-recipes-'));
after(() => rmSync(root, { recursive: true }));

/** Returns how the job ended, the recipe that it had while it ran, and the files that it left. */
async function runRecipe(ending: string, timeoutS = 600) {
  const folder = mkdtempSync(join(root, 'case-'));
  const [run, parent] = [`recipe-${folder.slice(-6)}`, join(folder, 'jobs')];
  const script = join(folder, "it's $HOME; *");
  writeFileSync(script, `cp ${parent}/${run}/recipe ${folder}/delivered\n${ending}\n`);
  await runCommandOrThrow(here, startUpdateJobCommand({ run, command: `recipe:community-scripts "${script}"`, timeoutS }, parent));
  const read = () => runQuery(here, updateJobStateQuery(run, parent));
  while ((await read()).kind === 'working') await delay(200);
  return { end: await read(), delivered: readFileSync(join(folder, 'delivered'), 'utf8'), left: readdirSync(join(parent, run)) };
}

describe('the job of a recipe', { skip, concurrency: true }, () => {
  const shipped = readFileSync(new URL('../../../../share/update/community-scripts', import.meta.url), 'utf8');
  for (const [title, ending, timeoutS, expected] of [
    ['succeeds', 'echo ✔ Updated', 600, { kind: 'exited', exitCode: 0, output: ['✔ Updated', 'nothing was changed'] }],
    ['fails', 'echo ✖ No space; exit 114', 600, { kind: 'exited', exitCode: 114, output: ['✖ No space', 'summary:', 'No space'] }],
    ['exceeds its time limit', 'sleep 600', 2, { kind: 'timed-out', output: [] }],
  ] as const)
    test(`delivers the script, passes its argument as text, and removes both if it ${title}`, async () => {
      const { end, delivered, left } = await runRecipe(ending, timeoutS);
      // The shell may report the end of its children.
      assert.deepEqual('output' in end && { ...end, output: end.output.filter((line) => line !== 'Terminated') }, expected);
      assert.equal(delivered.trimEnd(), shipped.trimEnd());
      assert.equal(left.includes('recipe'), false);
      assert.equal(left.includes('command'), false);
    });
});
