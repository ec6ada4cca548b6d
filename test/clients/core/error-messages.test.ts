import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommandFailedError, UnparsableOutputError } from '../../../src/clients/core/command.ts';
import { wrapToRunOutsideSandbox } from '../../../src/clients/linux/systemd/sandbox.ts';
import { abbreviateCommandLine, ShellError } from '../../../src/ports/shell.ts';

const argv = ['qm', 'start', '101'] as const;
const failedWith = (stderr: string) => new CommandFailedError('pve3', argv, { exitCode: 255, stdout: '', stderr, tookMs: 0 });

const cases: readonly (readonly [error: Error, message: string])[] = [
  [new ShellError('unreachable', 'pve3', argv, 'connection refused'), 'cannot reach pve3: connection refused'],
  [new ShellError('host-key', 'pve3', argv, 'its key is revoked'), 'cannot verify the identity of pve3: its key is revoked'],
  [new ShellError('login', 'pve3', argv, 'permission denied'), 'cannot run commands on pve3: permission denied'],
  [new ShellError('no-answer', 'pve3', argv, 'the command timed out'), 'pve3: the command timed out (while running `qm start 101`)'],
  [failedWith('VM is locked (backup)\n'), 'pve3: VM is locked (backup) (exit code 255 from `qm start 101`)'],
  [failedWith(''), 'pve3: a command failed without an error message (exit code 255 from `qm start 101`)'],
  [
    new UnparsableOutputError('pve3', 'cat /proc/uptime', 'uptime', 'hello'),
    'pve3: cannot parse uptime: found hello (in the output of `cat /proc/uptime`; `proxroll bundle` makes a bug report)',
  ],
];
for (const [error, message] of cases)
  test(`an error leads with the machine and the cause: ${message}`, () => assert.equal(error.message, message));

test('shortens a long command line without cutting an argument', () => {
  assert.equal(abbreviateCommandLine(['curl', '--user', 'x'.repeat(100), '--silent']), 'curl --user …');
});

test('names the program of a command that runs outside the sandbox', () => {
  assert.equal(abbreviateCommandLine(wrapToRunOutsideSandbox(['kexec', '--load', '/boot/vmlinuz'], 300)), 'systemd-run … kexec …');
});
