/** Runs a script of the manual with a real shell. Its `ssh` and `sleep` are functions that ask the test for their result. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import type { SimulatedProgram } from '../cli/simulated-program.ts';

export interface ScriptResult {
  readonly exit: number;
  readonly out: string;
}

const standIns = `
ask() { echo "$*" >&3; read -r answer; cat answer.out; return "$answer"; }
ssh() { ask ssh "$@"; }
sleep() { ask sleep "$@"; }
`;

export async function runRemoteScript(script: string, program: SimulatedProgram, ownNode: string): Promise<ScriptResult> {
  const cwd = await mkdtemp(join(tmpdir(), 'proxroll-script-'));
  const shell = spawn('sh', ['-c', `${standIns}${script}`], { cwd, stdio: ['pipe', 'pipe', 'inherit', 'pipe'] });
  try {
    let out = '';
    shell.stdout?.on('data', (chunk) => (out += String(chunk)));
    const closed = once(shell, 'close');
    for await (const line of createInterface(shell.stdio[3] as Readable)) {
      const answer = await simulate(line, program, ownNode);
      await writeFile(join(cwd, 'answer.out'), answer.out);
      shell.stdin?.write(`${answer.exit}\n`);
    }
    const [exit] = (await closed) as [number];
    return { exit, out };
  } finally {
    shell.kill();
    await rm(cwd, { recursive: true });
  }
}

async function simulate(line: string, program: SimulatedProgram, ownNode: string): Promise<ScriptResult> {
  const { clock, world } = program;
  const [, seconds] = /^sleep (\d+)$/.exec(line) ?? [];
  if (seconds !== undefined) return clock.drive(clock.sleep(Number(seconds) * 1000)).then(() => ({ exit: 0, out: '' }));
  const [, command] = new RegExp(`^ssh (?:-o \\S+ )*root@${ownNode} proxroll (.+)$`).exec(line) ?? [];
  const node = world.node(ownNode);
  const { bootId } = node;
  const lost = { exit: 255, out: '' };
  if (!node.alive) return lost;
  const result = await program.calls((command ?? assert.fail(`no stand-in for: ${line}`)).split(' '));
  return node.alive && node.bootId === bootId ? result : lost;
}
