import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createNotRootError } from '../../../src/cli/errors/errors.ts';
import type { JsonError } from '../../../src/cli/json/error.ts';
import { parseConfigText } from '../../../src/config/load.ts';
import { ShellError } from '../../../src/ports/shell.ts';
import { createServiceWithPausedRun } from '../../builders/paused-service.ts';
import { runFakeCli } from '../fake-environment.ts';

const readError = (out: string) => (JSON.parse(out) as { readonly error: JsonError }).error;

for (const [line, message, command] of [
  ['status --json --bogus', "unknown option '--bogus'", 'proxroll status'],
  ['history node --json', "missing required argument 'node'", 'proxroll history node'],
  ['stauts --json', "unknown command 'stauts' (Did you mean status?)", 'proxroll'],
  ['explain --json', "unknown option '--json'", 'proxroll explain'],
  ['report --html --json', "option '--html' cannot be used with option '--json'", 'proxroll report'],
] as const)
  test(`prints a usage error as JSON: ${line}`, async () => {
    const { exit, out, err } = await runFakeCli(line.split(' '));
    assert.equal(exit, 2);
    const error = readError(out);
    assert.deepEqual([error.code, error.message, error.advice], ['usage', message, `see the usage: ${command} --help`]);
    assert.match(err, /^proxroll: /);
  });

test('prints the mistakes in the configuration with their positions', async () => {
  const readConfig = () => Promise.resolve(parseConfigText('\nkeep_runs: many\n', '/etc/proxroll/config.yaml'));
  const { exit, out } = await runFakeCli(['plan', '--json'], { environment: { readConfig } });
  const { code, message, problems = [] } = readError(out);
  assert.deepEqual([exit, code, message], [2, 'invalid-config', 'the configuration has 1 problem; nothing was changed']);
  assert.deepEqual(
    problems.map(({ file, line }) => [file, line]),
    [['/etc/proxroll/config.yaml', 2]],
  );
});

for (const [error, code, exitCode] of [
  [createNotRootError(), 'not-root', 2],
  [new ShellError('unreachable', 'pve2', ['true'], ''), 'ssh-failed', 3],
  [Object.assign(new Error('no space'), { code: 'ENOSPC', path: '/var/lib/proxroll/x' }), 'disk-unwritable', 3],
  [new TypeError('x is undefined'), 'bug', 1],
] as const)
  test(`prints the code ${code}, and keeps the exit code ${exitCode}`, async () => {
    const { exit, out } = await runFakeCli(['changes', '--json'], { environment: { connect: () => Promise.reject(error) } });
    assert.deepEqual([exit, readError(out).code], [exitCode, code]);
  });

test('adds the error to a result that was complete before the command failed', async () => {
  const service = await createServiceWithPausedRun();
  const refused = await service.calls(['run', '--yes', '--json']);
  assert.deepEqual(Object.keys(JSON.parse(refused.out) as object), ['outcome', 'findings', 'changed', 'error']);
  assert.deepEqual([refused.exit, readError(refused.out).code], [4, 'paused']);
  assert.match(readError(refused.out).message, /is paused, so nothing was started$/);
  const status = await service.calls(['status', '--json']);
  assert.equal(readError(status.out).message, 'the command ended with exit code 4 (paused)');
});

test('prints no JSON without --json', async () => {
  assert.equal((await runFakeCli(['status', '--bogus'])).out, '');
});
