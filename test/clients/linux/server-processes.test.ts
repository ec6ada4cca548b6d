/** Runs the scripts that look for servers and their databases with Debian's tools and with BusyBox, which Alpine has. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { runningProgramNamesQuery, runningProgramNamesScript } from '../../../src/clients/linux/server-processes.ts';
import { skipUnlessInstalled } from '../../support/required-programs.ts';
import { parsed } from '../command-results.ts';

type Tools = 'Debian' | 'BusyBox';

function createMachine(t: TestContext, tools: Tools, files: Readonly<Record<string, string>>) {
  const root = mkdtempSync(join(tmpdir(), 'proxroll-servers-'));
  t.after(() => rmSync(root, { recursive: true }));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  mkdirSync(join(root, 'bin'));
  if (tools === 'BusyBox') execFileSync('busybox', ['--install', '-s', join(root, 'bin')]);
  const env = { PATH: tools === 'BusyBox' ? join(root, 'bin') : '/usr/bin:/bin' };
  return { root, run: ([program = '', ...args]: readonly string[]): string => execFileSync(program, args, { encoding: 'utf8', env }) };
}

for (const tools of ['Debian', 'BusyBox'] as const) {
  const options = { skip: tools === 'BusyBox' && skipUnlessInstalled('busybox') };

  test(`${tools} names every program, but a secret store's only if it is the server`, options, (t) => {
    const { root, run } = createMachine(t, tools, {
      'proc/1/comm': 'init\n',
      'proc/20/comm': 'postgres\n',
      'proc/21/comm': 'postgres\n',
      'proc/30/comm': 'vault\n',
      'proc/30/cmdline': 'vault\0agent\0',
      'proc/40/comm': 'bao\n',
      'proc/40/cmdline': 'bao\0server\0-config=/openbao/config\0',
    });
    const text = run(['sh', '-c', runningProgramNamesScript, 'programs', root]);
    assert.deepEqual(parsed(runningProgramNamesQuery, text), ['init', 'postgres', 'bao']);
  });

  test(`${tools} finds its own shell among the real processes`, options, (t) => {
    const text = createMachine(t, tools, {}).run(runningProgramNamesQuery.command.argv);
    assert.ok(parsed(runningProgramNamesQuery, text).includes('sh'));
  });
}

test('a list of programs that is cut short is no answer', () => {
  assert.throws(() => parsed(runningProgramNamesQuery, 'init\nsshd\n'), { name: 'UnparsableOutputError' });
});
