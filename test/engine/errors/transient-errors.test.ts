import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommandFailedError, UnparsableOutputError } from '../../../src/clients/core/command.ts';
import { WebServiceError } from '../../../src/clients/core/web-service.ts';
import {
  catchTransientError,
  isTransientError,
  StepNotStartedError,
  UnreadableStateError,
  unwrapQueryResultOrThrow,
  wrapQueryErrorAsStepNotStarted,
} from '../../../src/engine/errors/transient-errors.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { ShellError } from '../../../src/ports/shell.ts';
import { DiskFullError } from '../../../src/ports/store.ts';

const unreachable = new ShellError('unreachable', 'pve2', ['true'], 'no route');

const cases: readonly [what: string, error: unknown, isTransient: boolean][] = [
  ['an unreachable host', unreachable, true],
  ['a change in a dry run', new ShellError('dry-run', 'pve2', ['reboot'], 'not run'), false],
  ['unparsable output', new UnparsableOutputError('pve2', 'uname', 'the kernel', 'nothing'), true],
  ['a failed command', new CommandFailedError('pve2', ['false'], { exitCode: 1, stdout: '', stderr: '', tookMs: 1 }), true],
  ['a silent web service', new WebServiceError('silent', 'no answer', ''), true],
  ['a refused request', new WebServiceError('refused', 'wrong password', ''), false],
  ['unreadable state', new UnreadableStateError('no quorum'), true],
  ['a full disk', new DiskFullError('no space'), false],
  ['a bug', new TypeError('x is undefined'), false],
];
for (const [what, error, isTransient] of cases)
  test(`${isTransient ? 'retries' : 'does not retry'} after ${what}`, () => assert.equal(isTransientError(error), isTransient));

test('unwraps a known value, and throws the reason for an unknown one', () => {
  assert.equal(unwrapQueryResultOrThrow(knownValue(3)), 3);
  assert.throws(() => unwrapQueryResultOrThrow(unknownValue('no quorum')), { name: 'UnreadableStateError', message: 'no quorum' });
});

test('marks a step as not started only if its query fails with a transient error', async () => {
  assert.equal(await wrapQueryErrorAsStepNotStarted(Promise.resolve(3)), 3);
  const wrapped = wrapQueryErrorAsStepNotStarted(Promise.reject(unreachable));
  await assert.rejects(wrapped, StepNotStartedError);
  await assert.rejects(wrapped, { message: 'cannot reach pve2: no route', cause: unreachable });
  await assert.rejects(wrapQueryErrorAsStepNotStarted(Promise.reject(new TypeError('a bug'))), TypeError);
});

test('returns no error after work that succeeds', async () => {
  let runs = 0;
  const error = await catchTransientError(() => Promise.resolve(void runs++));
  assert.deepEqual([error, runs], [undefined, 1]);
});

test('returns a transient error to the caller, but does not swallow any other', async () => {
  assert.equal(await catchTransientError(() => Promise.reject(unreachable)), unreachable);
  await assert.rejects(
    catchTransientError(() => Promise.reject(new DiskFullError('no space'))),
    DiskFullError,
  );
});
