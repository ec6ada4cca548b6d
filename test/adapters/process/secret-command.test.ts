import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSecretFromCommand } from '../../../src/adapters/process/secret-command.ts';

const shell = (script: string) => ['sh', '-c', script];

test('returns the output unchanged', async () => {
  assert.equal(await readSecretFromCommand(['printf', ' tk_1\\n']), ' tk_1\n');
});

test('passes on the environment, in which the command finds its keys', async (t) => {
  process.env['PROXROLL_TEST_KEY_FILE'] = '/root/age.txt';
  t.after(() => delete process.env['PROXROLL_TEST_KEY_FILE']);
  assert.equal(await readSecretFromCommand(shell('echo "$PROXROLL_TEST_KEY_FILE $LC_ALL"')), '/root/age.txt C\n');
});

test('kills a command that ignores SIGTERM', { timeout: 30_000 }, async () => {
  await assert.rejects(readSecretFromCommand(shell("trap '' TERM; exec sleep 40"), 1000), { message: 'no answer within 1 s' });
});

test('does not use the partial output of a command that exits with 0 on SIGTERM', async () => {
  const script = "trap 'exit 0' TERM; echo Waiting for unlock; while :; do sleep 0.1; done";
  await assert.rejects(readSecretFromCommand(shell(script), 1000), { message: 'no answer within 1 s' });
});

const failures: readonly [script: string, message: string][] = [
  ['echo tk_1; echo "the vault is sealed" >&2; exit 2', 'the vault is sealed'],
  ['echo tk_1; kill -KILL $$', 'killed by SIGKILL'],
  ['yes tk_1', 'printed more than 4 MiB'],
];
for (const [script, message] of failures)
  test(`reports "${message}" without the output of the command`, async () => {
    await assert.rejects(readSecretFromCommand(shell(script)), (error: Error) => {
      assert.equal(error.message, message);
      assert.equal(error.cause, undefined);
      return true;
    });
  });
