/** An unknown command or key is answered with the one whose description fits. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfigText } from '../../src/config/load.ts';
import { runFakeCli } from './fake-environment.ts';

for (const [line, expected] of [
  ['maintenance pve2', /Did you mean drain\?/],
  ['migrate', /Did you mean drain\?/],
  ['changelog', /Did you mean plan --changes\?/],
  ['spreadsheet', /Did you mean updates --csv\?/],
  ['reboot-timeout', /Did you mean explain deadlines\.reboot\?/],
  ['explain reboot_timeout', /did you mean:\s+proxroll explain deadlines\.reboot/],
] as const)
  test(`answers proxroll ${line}`, async () => assert.match((await runFakeCli(line.split(' '))).err, expected));

for (const [text, expected] of [
  ['reboot_timeout: 30m', 'unknown key reboot_timeout: did you mean deadlines.reboot? For details: proxroll explain deadlines.reboot'],
  ['rebootTimeout: 30m', 'unknown key rebootTimeout: did you mean deadlines.reboot? For details: proxroll explain deadlines.reboot'],
  ['coffee_timeout: 3', 'unknown key coffee_timeout: remove it, or look up the key with: proxroll explain'],
] as const)
  test(`answers ${text}`, () => {
    const loaded = parseConfigText(text, 'c');
    assert.deepEqual('problems' in loaded && loaded.problems.map(({ what }) => what), [expected]);
  });
