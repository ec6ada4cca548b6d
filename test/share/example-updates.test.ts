/** Runs the example `update` scripts of the package with a real shell. The programs that they call are stand-ins. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';

const root = mkdtempSync(join(tmpdir(), 'proxroll-example-updates-'));
after(() => rmSync(root, { recursive: true }));

/** Runs an example in a new folder with these programs, which log their arguments. */
async function runExample(name: string, args: readonly string[], programs: Readonly<Record<string, string>>) {
  const cwd = mkdtempSync(join(root, 'case-'));
  for (const [program, body] of Object.entries(programs))
    writeFileSync(join(cwd, program), `#!/bin/sh\necho "$*" >>calls\n${body}\n`, { mode: 0o755 });
  const example = fileURLToPath(new URL(`../../share/update/${name}`, import.meta.url));
  const { exitCode, stdout } = await execa(example, args, {
    cwd,
    env: { PATH: `${cwd}:/usr/bin:/bin`, HOME: cwd },
    extendEnv: false,
    reject: false,
  });
  return { exitCode, lastLine: stdout.split('\n').at(-1), calls: readFileSync(join(cwd, 'calls'), 'utf8').trim().split('\n') };
}

const [success, error] = ['  ✔️  Updated', '  ✖️  Refused'];
const exitError = '  ✖️  in line 231: exit code 1: while executing command exit';
const creationError = "  ✖️  You need to set 'CTID' variable.";
for (const [title, lines, code, expected] of [
  ['succeeds', [success, exitError], 0, 0],
  ['succeeds and then tries to create a container', [success, creationError, `${exitError} 203`], 203, 0],
  ['refuses the release', [error, creationError, `${exitError} 203`], 203, 75],
  ['finds no installation', [error, exitError], 0, 75],
  ['refuses and then cleans up', [error, success], 0, 75],
  ['cannot be downloaded', ['curl: (6) Could not resolve host'], 0, 75],
  ['reports an error before any change', [success, error], 0, 75],
  ['lacks disk space', [error], 114, 114],
  ['fails before any change', [success], 100, 75],
] as const)
  test(`community-scripts exits with ${expected} if the script ${title}`, async () => {
    const update = `clear\ncat >&2 <<'END'\n${lines.join('\n')}\nEND\nexit ${code}`;
    assert.equal((await runExample('community-scripts', ['./update'], { update })).exitCode, expected);
  });

for (const [title, programs] of [
  ['has no update script', {}],
  ['has an update program of its own', { update: 'exit 1' }],
] as const)
  test(`community-scripts runs nothing, and claims no update, in a guest that ${title}`, async () => {
    const cwd = mkdtempSync(join(root, 'case-'));
    for (const [name, text] of Object.entries(programs)) writeFileSync(join(cwd, name), text);
    const recipe = readFileSync(new URL('../../share/update/community-scripts', import.meta.url), 'utf8');
    const { exitCode, stdout } = await execa('sh', ['-c', recipe.replaceAll('/usr/bin/update', `${cwd}/update`)], { reject: false });
    assert.deepEqual(
      [exitCode, stdout],
      [0, 'no application was updated, because no community script has installed one here\nnothing was changed'],
    );
  });

test('community-scripts runs the update script that a community script has installed', async () => {
  const cwd = mkdtempSync(join(root, 'case-'));
  writeFileSync(join(cwd, 'update'), `: https://example.org/community-scripts/ProxmoxVE/main/ct/wiki.sh; echo '${success}'`);
  const recipe = readFileSync(new URL('../../share/update/community-scripts', import.meta.url), 'utf8');
  assert.equal(
    (await execa('sh', ['-c', recipe.replaceAll('/usr/bin/update', `${cwd}/update`)])).stdout,
    `${success}\nnothing was changed`,
  );
});

test('community-scripts declines if the script that its argument names is missing', async () => {
  assert.equal((await runExample('community-scripts', ['./missing'], { calls: '' })).exitCode, 75);
});

const [current, outdated] = ['Everything is up to date!', 'Pi-hole Core: update available'];
const [check, install] = ['-up --check-only', '-up'];
for (const [title, outputs, exitCode, calls] of [
  ['is up to date', [current], 0, [check, '-v']],
  ['is updated', [outdated, 'Update Complete!', current], 0, [check, install, check, '-v']],
  ['cannot check for updates', ['Error: Unable to update local repository.'], 75, [check]],
  [
    'still has an update afterwards',
    [outdated, 'Error: a package could not be installed', outdated],
    1,
    [check, install, check, 'updatechecker'],
  ],
  ['fails in its installer', [outdated, 'Unable to complete update', current], 1, [check, install, 'updatechecker']],
] as const)
  for (const ownCode of [0, 1])
    test(`pihole exits with ${exitCode} if Pi-hole ${title} and exits with ${ownCode}`, async () => {
      const pihole = `[ "$1" = -up ] || exit 0\nsed -n "$(wc -l <calls)p" <<'END'\n${outputs.join('\n')}\nEND\nexit ${ownCode}`;
      const result = await runExample('pihole', [], { pihole });
      assert.deepEqual([result.exitCode, result.calls], [exitCode, calls]);
      assert.equal(result.lastLine === 'nothing was changed', title === 'is up to date');
    });

for (const [title, outputs, exitCode, calls] of [
  ['is up to date', [current], 0, [install]],
  ['is updated', [outdated, current], 0, [install, check]],
  ['cannot check for updates', ['Error: Unable to update local repository.'], 75, [install]],
  ['still has an update afterwards', [outdated, outdated], 1, [install, check]],
  ['fails in its installer', [`${outdated} Unable to complete update`, current], 1, [install]],
] as const)
  test(`community-scripts exits with ${exitCode} if Pi-hole ${title} and the script reports success`, async () => {
    const pihole = `sed -n "$(grep -c . calls)p" <<'END'\n${outputs.join('\n')}\nEND`;
    const result = await runExample('community-scripts', ['./update'], { update: `pihole -up\necho '${success}'`, pihole });
    assert.deepEqual([result.exitCode, result.calls], [exitCode, calls]);
    assert.equal(result.lastLine === 'nothing was changed', title === 'is up to date');
  });

const noUpdate = '  ✔️  No update available: Wiki (2.5)';
for (const [title, script, lastLine] of [
  ['only reports a success', `echo '${success}'`, 'nothing was changed'],
  ['writes a new version file', `echo 2.6 >~/.wiki; echo '${success}'`, success],
] as const)
  test(`community-scripts ends with "${lastLine.trim()}" if the script ${title}`, async () =>
    assert.equal((await runExample('community-scripts', ['./update'], { update: script })).lastLine, lastLine));

for (const [title, end, exitCode] of [
  ['exits with an error', 'exit 100', 100],
  ['exits with the code of a refusal', 'exit 75', 1],
  ['exits with 0', 'exit 0', 1],
] as const)
  test(`community-scripts fails, quotes the first error and restores the version file if a build fails and ${title}`, async () => {
    const cwd = mkdtempSync(join(root, 'case-'));
    writeFileSync(join(cwd, '.wiki'), '2.5\n');
    writeFileSync(join(cwd, 'update'), `echo 2.6 >~/.wiki; echo '${success}\n${error}\n  ✖️  in line 9'; ${end}`);
    const recipe = fileURLToPath(new URL('../../share/update/community-scripts', import.meta.url));
    const result = await execa(recipe, ['./update'], { cwd, env: { HOME: cwd }, reject: false });
    assert.deepEqual(
      [result.exitCode, result.stdout.split('\n').slice(-2), readFileSync(join(cwd, '.wiki'), 'utf8')],
      [exitCode, ['summary:', 'Refused'], '2.5\n'],
    );
  });

test('community-scripts counts packages that a script has upgraded silently as a change', async () => {
  const cwd = mkdtempSync(join(root, 'case-'));
  writeFileSync(join(cwd, 'update'), `echo new >status; echo '${noUpdate}'`);
  const recipe = readFileSync(new URL('../../share/update/community-scripts', import.meta.url), 'utf8');
  assert.equal(
    (await execa('sh', ['-c', recipe.replace('dpkg-query --show', 'cat status'), 'recipe', './update'], { cwd })).stdout,
    noUpdate,
  );
});
