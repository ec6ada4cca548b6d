import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rebootAlertTimerScript, startRebootAlertTimer } from '../../../../src/stages/pve/clients/reboot-guard.ts';
import { ShellError, type ShellCommand, type Shell } from '../../../../src/ports/shell.ts';

const guard = { run: '20261122-0400-3fa9', node: 'pve1', afterS: 60, haMaintenance: true, noout: false };

/** This fake node's sudo rules allow only the guard script of 0.2.0. */
function oldSudo(): { readonly shell: Shell; readonly started: ShellCommand[] } {
  const started: ShellCommand[] = [];
  const run: Shell['run'] = ({ name }, command) => {
    if (command.argv.includes(rebootAlertTimerScript))
      return Promise.reject(new ShellError('login', name, command.argv, 'sudo does not let ops run it'));
    started.push(command);
    return Promise.resolve({ exitCode: 0, stdout: '', stderr: '', tookMs: 1 });
  };
  return { shell: { run, runAll: () => assert.fail('no batch here'), disconnect: () => Promise.resolve() }, started };
}

test('falls back to the guard of 0.2.0 if sudo allows only that one', async () => {
  const { shell, started } = oldSudo();
  await startRebootAlertTimer({ shell, host: { name: 'pve2', own: false } }, guard);
  assert.equal(started.length, 1);
  const words: readonly string[] = started[0]?.argv ?? [];
  assert.ok(words.includes('--unit=proxroll-guard-20261122-0400-3fa9'));
  assert.deepEqual(words.slice(-5), ['proxroll-guard', 'pve1', guard.run, 'ha', '-']);
  assert.match(words.at(-6) ?? '', /then curl --config "\/run\/proxroll-guard-\$2" \|\|/);
});
