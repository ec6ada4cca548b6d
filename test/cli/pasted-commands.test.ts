/** Copies the commands that proxroll prints on a narrow terminal, and runs the command of a hook in a real shell. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { FakeTerminal } from '../report/fake-terminal.ts';
import { SimulatedProgram } from './simulated-program.ts';

const pending = [{ name: 'tzdata', from: '1', to: '2' }];

/** Returns the trimmed lines that a command prints on a terminal of 40 columns. */
async function printNarrow(program: SimulatedProgram, ...argv: readonly string[]): Promise<readonly string[]> {
  const terminal = new FakeTerminal({ columns: 40, isTerminal: false });
  await program.calls(argv, { out: terminal, err: terminal });
  return terminal.written.split('\n').map((line) => line.trim());
}

async function pauseAtHook(after: readonly string[]): Promise<SimulatedProgram> {
  const program = await SimulatedProgram.make({
    world: { name: 'prod', nodes: { pve1: { files: { [after[0] ?? '']: '#!/bin/sh\nexit 1' } }, pve2: { pending }, pve3: {} } },
    ownNode: 'pve1',
    config: JSON.stringify({ hooks: { 'load balancer': { for: 'nodes', after } } }),
    mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() },
  });
  assert.equal(await program.runs(), 4, program.log);
  return program;
}

test('the pasted command of a hook runs with its variables', async (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'proxroll-paste-'));
  context.after(() => rmSync(folder, { recursive: true }));
  const script = join(folder, 'join-pool(1)');
  writeFileSync(script, '#!/bin/sh\nenv | grep ^PROXROLL_ | sort', { mode: 0o755 });
  const program = await pauseAtHook(['/usr/local/sbin/join-pool(1)']);
  for (const command of ['changes', 'status --verbose', 'report --verbose']) {
    const printed = await printNarrow(program, ...command.split(' '));
    assert.equal(printed.includes('proxroll resume'), command !== 'changes', command);
    const lines = printed.filter((line) => line.includes('PROXROLL_'));
    assert.notEqual(lines.length, 0, command);
    for (const line of lines) {
      const input = `${line.replace('/usr/local/sbin', folder)}\n`;
      const { stdout, stderr } = spawnSync('sh', { input, encoding: 'utf8', env: { PATH: process.env['PATH'] } });
      assert.deepEqual(`${stdout}${stderr}`.trimEnd().split('\n'), [
        'PROXROLL_HOOK=load balancer',
        'PROXROLL_KIND=node',
        'PROXROLL_NAME=pve2',
        'PROXROLL_NODE=pve2',
        'PROXROLL_OUTCOME=success',
        'PROXROLL_PHASE=after',
        'PROXROLL_RUN=20260301-0400-a601',
      ]);
    }
  }
});

test('a hook with arguments is named instead of printed, so no line runs it without them', async () => {
  const program = await pauseAtHook(['/usr/local/sbin/pool', 'add', 'kq7Zr2mw']);
  for (const command of ['changes', 'status --verbose', 'report --verbose']) {
    const printed = await printNarrow(program, ...command.split(' '));
    assert.match(printed.join(' '), /run the after command of hook load balancer, with the variables PROXROLL_/, command);
    assert.doesNotMatch(printed.join('\n'), /kq7Zr2mw|^PROXROLL_.* \/usr\/local\/sbin\/pool/m, command);
  }
});

test('JSON has the commands of a pause and of a temporary change beside their text', async () => {
  const program = await pauseAtHook(['/bin/false']);
  type Item = { readonly undoInstructions?: string; readonly commands: readonly string[] };
  const { paused, temporaryChanges } = JSON.parse((await program.calls(['status', '--json'])).out) as {
    paused: Item;
    temporaryChanges: readonly Item[];
  };
  assert.deepEqual(paused.commands, ['proxroll resume']);
  assert.match(temporaryChanges[0]?.commands.join('\n') ?? '', /^PROXROLL_HOOK='load balancer' .* \/bin\/false$/);
  assert.equal(temporaryChanges[0]?.undoInstructions, `on pve1: ${temporaryChanges[0]?.commands[0]}`);
});

test('findings and errors have their commands on lines of their own', async () => {
  const program = await SimulatedProgram.make({
    world: { name: 'prod', nodes: { pve1: {}, pve2: { pending }, pve3: {} } },
    ownNode: 'pve1',
    config: '{}',
  });
  await program.calls(['hold', 'pve2', '--reason', 'new disk']);
  await program.runs();
  for (const command of ['check', 'plan', 'why-not', 'report'])
    assert.ok((await printNarrow(program, command)).includes('proxroll unhold pve2'), command);
  assert.ok((await printNarrow(program, 'report', 'nothing')).includes('proxroll history'));
  assert.ok((await printNarrow(program, 'explain', 'refresh.failed')).includes('apt-get update --allow-releaseinfo-change'));
});
