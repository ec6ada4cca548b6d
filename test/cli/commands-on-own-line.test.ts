/** Notes about a hold, a drain or a skipped machine print their commands on lines of their own. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeTerminal } from '../report/fake-terminal.ts';
import { createDrainedProgram, createUndrainedProgram, runCommand } from './drained-program.ts';
import type { SimulatedProgram } from './simulated-program.ts';

async function assertPrintsLine(program: SimulatedProgram, command: string, expected: string): Promise<void> {
  const terminal = new FakeTerminal({ columns: 80, isTerminal: false });
  await program.calls(command.split(' '), { out: terminal, err: terminal });
  const lines = terminal.written.split('\n').map((line) => line.trim());
  assert.ok(lines.includes(expected), `${command} printed:\n${terminal.written}`);
}

for (const command of ['pause', 'updates', 'updates pve2'])
  test(`${command} prints the command that ends a drain on its own line`, async () => {
    const program = await createDrainedProgram();
    // proxroll-inventory.service does this after a drain.
    await runCommand(program, 'updates --after-run');
    await assertPrintsLine(program, command, 'proxroll undrain pve2');
  });

test('status prints the command that releases a hold on its own line, but not one that the reason quotes', async () => {
  const program = await createUndrainedProgram();
  await program.calls(['hold', 'pve2', '--reason', 'next: proxroll cancel']);
  await assertPrintsLine(program, 'status', 'proxroll unhold pve2');
  assert.doesNotMatch((await program.calls(['status'])).out, /^ *proxroll cancel/m);
});

test('updates prints the fix for a skipped guest on its own line', async () => {
  const program = await createUndrainedProgram();
  await runCommand(program, 'updates --refresh');
  await assertPrintsLine(program, 'updates db', 'qm set 101 --agent 1');
});
