/** Builds command results and hosts by hand, for cases that no recording covers. */
import assert from 'node:assert/strict';
import { UnparsableOutputError, type HostShell } from '../../src/clients/core/command.ts';
import type { Query, CommandOutputOrigin } from '../../src/clients/core/query.ts';
import type { CommandResult, ShellCommand } from '../../src/ports/shell.ts';

export const source: CommandOutputOrigin = { host: 'pve2', command: 'the command' };

/** Builds a command result, which is successful by default. */
export function said(stdout: string, more: { readonly exitCode?: number; readonly stderr?: string } = {}): CommandResult {
  return { exitCode: more.exitCode ?? 0, stdout, stderr: more.stderr ?? '', tookMs: 0 };
}

/** Parses the output as if pve2 had returned it. */
export function parsed<T>(query: Query<T>, stdout: string, more: { readonly exitCode?: number; readonly stderr?: string } = {}): T {
  return query.parse(said(stdout, more), 'pve2');
}

/** Asserts an `UnparsableOutputError` that names the host, the command and the field. */
export function assertUnparsable(act: () => unknown, expected: { readonly command: string; readonly field: RegExp }): void {
  assert.throws(act, (error: unknown) => {
    assert.ok(error instanceof UnparsableOutputError, String(error));
    assert.equal(error.host, 'pve2');
    assert.equal(error.command, expected.command);
    assert.match(error.field, expected.field);
    assert.ok(error.message.includes('pve2') && error.message.includes(expected.command) && error.message.includes(error.field));
    return true;
  });
}

/** Returns the commands that `act` runs on pve1, where every command succeeds and prints nothing. */
export async function commandsOf(act: (at: HostShell) => Promise<unknown>): Promise<readonly ShellCommand[]> {
  const commands: ShellCommand[] = [];
  const run = (_host: unknown, command: ShellCommand) => (commands.push(command), Promise.resolve(said('')));
  await act({
    host: { name: 'pve1', own: true },
    shell: { run, runAll: () => assert.fail('no batch here'), disconnect: async () => undefined },
  });
  return commands;
}
