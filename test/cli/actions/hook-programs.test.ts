import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createSystemClock } from '../../../src/adapters/process/system-clock.ts';
import { createLocalShell } from '../../../src/adapters/shell/local-shell.ts';
import { parseConfigText } from '../../../src/config/load.ts';
import { runFakeCli } from '../fake-environment.ts';

test('config check names each hook program that cannot be run, with its line', async () => {
  const text = 'hooks:\n  good: { for: run, before: /bin/true }\n  bad:\n    for: run\n    before: /etc/passwd\n    after: /usr/no/such\n';
  const { exit, out } = await runFakeCli(['config', 'check'], {
    environment: {
      readConfig: () => Promise.resolve(parseConfigText(text, '/etc/proxroll/config.yaml')),
      openLocalShell: () => Promise.resolve(createLocalShell({ clock: createSystemClock() })),
    },
    columns: 200,
  });
  assert.equal(exit, 2);
  assert.deepEqual(out.trim().split('\n'), [
    '/etc/proxroll/config.yaml:5:5: hooks.bad.before: /etc/passwd is not executable; run: chmod u+x /etc/passwd',
    '/etc/proxroll/config.yaml:6:5: hooks.bad.after: /usr/no/such cannot be found (No such file or directory); create it, or correct the path in the configuration',
  ]);
});
