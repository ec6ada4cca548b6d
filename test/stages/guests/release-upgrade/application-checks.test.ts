/** Runs the survey and the printed repair of a virtual environment in a real shell, with stand-ins for Python and pip. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { releaseSurveyQuery, releaseSurveyScript } from '../../../../src/stages/guests/clients/release-survey.ts';
import { checkApplications } from '../../../../src/stages/guests/release-upgrade/application-checks.ts';
import { parsed } from '../../../clients/command-results.ts';
import { listCommands } from '../../../../src/model/text/rich-text.ts';

/** Like the real `venv --upgrade`, it rewrites the configuration first, and then fails on a dangling link. */
const python = String.raw`[ "$2" = venv ] || exit 0
printf 'home = /usr/bin\nversion = 3.13.5\n' >pyvenv.cfg
case "$*" in *--system-site-packages*) echo 'include-system-site-packages = true' >>pyvenv.cfg; esac
[ -L bin/python3 ] || ln -s "$0" bin/python3
[ -e bin/python3 ]`;

const programs = {
  'tools/python3.13': python,
  'tools/dpkg': 'echo amd64',
  'tools/pg_lsclusters': '',
  'tools/find': '[ "$1" != / ] || echo "$VENV"',
  'my app/bin/pip': '[ "$1" != "$FAILING" ]',
};

test('lists an environment of python3.11 until its repair has succeeded', (context) => {
  const root = mkdtempSync(join(tmpdir(), 'proxroll-venv-'));
  context.after(() => rmSync(root, { recursive: true }));
  const venv = join(root, 'my app');
  for (const folder of ['tools', 'my app/bin', 'my app/lib/python3.11/site-packages']) mkdirSync(join(root, folder), { recursive: true });
  for (const [path, text] of Object.entries(programs)) writeFileSync(join(root, path), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  symlinkSync('python3.13', join(root, 'tools/python3'));
  symlinkSync(join(root, 'tools/python3.11'), join(venv, 'bin/python3.11'));
  symlinkSync('python3.11', join(venv, 'bin/python3'));
  writeFileSync(join(venv, 'pyvenv.cfg'), 'home = /usr/bin\ninclude-system-site-packages = true\nversion = 3.11.2\n');
  const run = (script: string, failing = '') =>
    spawnSync('sh', ['-c', script], { encoding: 'utf8', env: { PATH: `${root}/tools:/usr/bin:/bin`, VENV: venv, FAILING: failing } });
  const listRepairs = (): readonly string[] =>
    checkApplications(parsed(releaseSurveyQuery, run(releaseSurveyScript).stdout), {}, [])
      .filter(({ headline }) => headline.includes(venv))
      .flatMap(({ advice }) => listCommands(advice));

  const [repair = ''] = listRepairs();
  for (const failing of ['freeze', 'install']) {
    assert.equal(run(repair, failing).status, 1);
    assert.deepEqual(listRepairs(), [repair]);
  }
  assert.equal(run(repair).status, 0);
  assert.deepEqual(listRepairs(), []);
  assert.equal(run('cd "$VENV" && bin/python3.11 && grep -q "packages = true" pyvenv.cfg').status, 0);
});
