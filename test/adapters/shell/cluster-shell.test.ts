import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createClusterShell } from '../../../src/adapters/shell/cluster-shell.ts';
import { createLocalShell } from '../../../src/adapters/shell/local-shell.ts';
import { createSystemClock } from '../../../src/adapters/process/system-clock.ts';
import { ShellError, type CommandLogEntry } from '../../../src/ports/shell.ts';
import type { CommandResult, ShellCommand, Host, Shell } from '../../../src/ports/shell.ts';
import { generousTimeoutMs } from '../manual-clock.ts';

const clock = createSystemClock();
const own: Host = { name: 'pve1', own: true };
const other: Host = { name: 'pve2', own: false };
const answer: CommandResult = { exitCode: 7, stdout: 'output secret', stderr: 'error secret', tookMs: 3 };
const command: ShellCommand = { argv: ['tee', '/x'], stdin: 'stdin secret', deadlineMs: 1000, effect: 'changes' };

/** This fake remote shell answers with its own name, and fails for the host that is down. */
function remote(): Shell & { readonly ended: string[] } {
  const ended: string[] = [];
  const run = (host: Host, { argv }: ShellCommand): Promise<CommandResult> =>
    host.name === 'down' ? Promise.reject(new ShellError('unreachable', host.name, argv, 'no')) : Promise.resolve(answer);
  return {
    ended,
    run,
    runAll: (host, commands) => Promise.all(commands.map((one) => run(host, one))),
    disconnect(host) {
      ended.push(host.name);
      return Promise.resolve();
    },
  };
}

function shell(): { readonly cluster: Shell; readonly notes: CommandLogEntry[]; readonly ssh: ReturnType<typeof remote> } {
  const notes: CommandLogEntry[] = [];
  const ssh = remote();
  return {
    cluster: createClusterShell({ local: createLocalShell({ clock }), ssh, guests: ssh, clock, onCommand: (note) => notes.push(note) }),
    notes,
    ssh,
  };
}

test('the own node is reached without ssh, the others through it', async () => {
  const { cluster, ssh } = shell();
  assert.equal((await cluster.run(own, { argv: ['echo', 'here'], deadlineMs: generousTimeoutMs, effect: 'reads' })).stdout, 'here\n');
  assert.equal((await cluster.run(other, command)).exitCode, 7);
  await cluster.disconnect(own);
  await cluster.disconnect(other);
  assert.deepEqual(ssh.ended, ['pve2']);
});

test('every command is noted with host, argv, time and exit code, and with nothing that went in or came out', async () => {
  const { cluster, notes } = shell();
  await cluster.run(other, command);
  await cluster.runAll(other, [command, command]);
  const note: CommandLogEntry = { host: 'pve2', argv: ['tee', '/x'], tookMs: 3, outcome: { kind: 'answered', exitCode: 7 } };
  assert.deepEqual(notes, [note, note, note]);
  assert.ok(!JSON.stringify(notes).includes('secret'));
});

test('logs why a command gave no result and rethrows the error', async () => {
  const { cluster, notes } = shell();
  await assert.rejects(cluster.run({ ...other, name: 'down' }, command), ShellError);
  await assert.rejects(cluster.runAll({ ...other, name: 'down' }, [command]), ShellError);
  assert.deepEqual(
    notes.map(({ host, outcome }) => [host, outcome]),
    [
      ['down', { kind: 'failed', why: 'unreachable' }],
      ['down', { kind: 'failed', why: 'unreachable' }],
    ],
  );
});

test('runs one pvesh process at a time on the local node, and frees the slot of a failed one', async () => {
  const active = new Map([true, false].map((isOwn) => [isOwn, { now: 0, most: 0 }]));
  const counted: Shell = {
    run: async ({ own: isOwn }, { argv }) => {
      const count = active.get(isOwn) ?? { now: 0, most: 0 };
      if (argv[0] === 'pvesh') count.most = Math.max(count.most, ++count.now);
      await new Promise((resolve) => setImmediate(resolve));
      if (argv[0] === 'pvesh') count.now--;
      if (argv[1] === 'fails') throw new ShellError('no-answer', 'pve1', argv, 'no answer');
      return answer;
    },
    runAll: async (host, commands) => {
      const answers: CommandResult[] = [];
      for (const one of commands) answers.push(await counted.run(host, one));
      return answers;
    },
    disconnect: () => Promise.resolve(),
  };
  const cluster = createClusterShell({ local: counted, ssh: counted, guests: counted, clock, onCommand: () => undefined });
  const ask = (word: string): ShellCommand => ({ argv: ['pvesh', word], deadlineMs: 1000, effect: 'reads' });
  const asked = await Promise.allSettled([
    ...['get', 'fails', 'get', 'fails', 'get', 'set'].map((word) => cluster.run(own, ask(word))),
    cluster.runAll(own, [ask('get'), ask('get')]),
    ...['get', 'get', 'get', 'get'].map((word) => cluster.run(other, ask(word))),
  ]);
  assert.equal(asked.filter(({ status }) => status === 'fulfilled').length, 9);
  assert.deepEqual([active.get(true)?.most, active.get(false)?.most], [1, 4]);
});

test('never more than four guests of a node are asked at once, and no node waits for another', async () => {
  const active = new Map<string, number>();
  let most = 0;
  const counted: Shell = {
    run: async ({ through }) => {
      const node = through?.node.name ?? '';
      active.set(node, (active.get(node) ?? 0) + 1);
      assert.ok((active.get(node) ?? 0) <= 4);
      most = Math.max(
        most,
        [...active.values()].reduce((sum, count) => sum + count, 0),
      );
      await new Promise((resolve) => setImmediate(resolve));
      active.set(node, (active.get(node) ?? 0) - 1);
      return answer;
    },
    runAll: () => Promise.resolve([]),
    disconnect: () => Promise.resolve(),
  };
  const cluster = createClusterShell({ local: counted, ssh: counted, guests: counted, clock, onCommand: () => undefined });
  const guests = Array.from({ length: 20 }, (_, at): Host => {
    const node = { name: at % 2 === 0 ? 'pve1' : 'pve2', own: false };
    return { name: `ct ${200 + at}`, own: false, through: { node, kind: 'lxc', vmid: 200 + at } };
  });
  await Promise.all(guests.map((guest) => cluster.run(guest, { argv: ['true'], deadlineMs: 1000, effect: 'reads' })));
  assert.equal(most, 8);
});
