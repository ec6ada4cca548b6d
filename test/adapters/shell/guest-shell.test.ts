/** The scripts run in real shells, with an environment as minimal as a guest's. The behaviour of `pct` and `qm` follows the recordings. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { createGuestShell } from '../../../src/adapters/shell/guest-shell.ts';
import { createLocalShell } from '../../../src/adapters/shell/local-shell.ts';
import { createSystemClock, createSystemRandom } from '../../../src/adapters/process/system-clock.ts';
import { upgradeSimulationQuery } from '../../../src/clients/apt/simulation.ts';
import { heldPackagesQuery } from '../../../src/clients/apt/apt-get.ts';
import { dpkgAuditQuery } from '../../../src/clients/apt/dpkg.ts';
import { osCodenameQuery } from '../../../src/clients/linux/host.ts';
import { runCommandOrThrow } from '../../../src/clients/core/command.ts';
import { runQueries, runQuery } from '../../../src/clients/core/query.ts';
import { startUpdateJobCommand, updateJobStateQuery } from '../../../src/stages/os-patching/clients/update-job.ts';
import { ShellError, type CommandResult, type Argv, type Shell, type ShellCommand, type Host } from '../../../src/ports/shell.ts';
import { startGuestAgentServer } from '../../servers/guest-agent-server.ts';
import { toCommandResult, readRecording } from '../../support/recorded.ts';
import { generousTimeoutMs } from '../manual-clock.ts';

const node: Host = { name: 'pve2', own: false };
const container: Host = { name: 'ct 110 (dns1)', own: false, through: { node, kind: 'lxc', vmid: 110 } };
const vm: Host = { name: 'vm 105 (web)', own: false, through: { node, kind: 'qemu', vmid: 105 } };
const reads = (...argv: Argv): ShellCommand => ({ argv, deadlineMs: generousTimeoutMs, effect: 'reads' });
const local = createLocalShell({ clock: createSystemClock() });

const clock = createSystemClock();
const folder = mkdtempSync(join(tmpdir(), 'proxroll-guests-'));
let agentAnswers = true;
let leftByAgent = '';
let isCutByAgent = false;
let agent: Server | undefined;
before(async () => {
  const run = async ([program = '', ...rest]: readonly string[], stdin?: string) => {
    const command = { ...reads(program, ...rest), maxOutputBytes: 10_000_000, ...(stdin === undefined ? {} : { stdin }) };
    return { ...(await local.run({ name: 'in it', own: true }, command)), isCut: isCutByAgent };
  };
  agent = await startGuestAgentServer(join(folder, '105.qga'), { run, answers: () => agentAnswers, left: () => leftByAgent });
});
after(() => {
  agent?.close();
  rmSync(folder, { recursive: true });
});

/**
 * This folder holds a fake `lxc-attach` that runs its arguments locally. For container 111 it hangs, and makes the `timeout` around it
 * expire at once.
 */
const programs = join(folder, 'programs');
mkdirSync(programs);
const attach = `#!/bin/sh
[ "$2" = 111 ] && echo asked >>${folder}/frozen && kill -ALRM $PPID && exec sleep 300
[ "$1 $2 $3" = "-n 110 --" ] || exit 1
shift 3
exec "$@"
`;
writeFileSync(join(programs, 'lxc-attach'), attach, { mode: 0o755 });

type Tool = (host: Host, command: ShellCommand) => Promise<CommandResult>;

/** Simulates a node on which `lxc-attach` and the agent socket work. */
const short: Tool = (host, { argv, ...command }) => {
  assert.equal(host, node);
  // An agent that answers may take its time on a busy machine, and there is no need to wait long for one that never will.
  const alarm = `alarm ${agentAnswers ? generousTimeoutMs / 1000 : 1};`;
  const words = argv.map((word) => word.replace('/var/run/qemu-server', folder).replaceAll('alarm 5;', alarm));
  const found = argv[0] === 'sh' ? ['env', `PATH=${programs}:/usr/bin:/bin`, ...words] : words;
  return local.run({ name: 'here', own: true }, { ...command, argv: found as unknown as Argv });
};

/** Simulates a node on which only `pct` and `qm` work. It runs the arguments after `--` locally and formats the result as they do. */
const long: Tool = async (host, { argv, ...command }) => {
  assert.equal(host, node);
  if (argv[0] !== 'pct' && argv[0] !== 'qm') return { exitCode: 127, stdout: '', stderr: `${argv[0]}: not found\n`, tookMs: 1 };
  const at = argv.indexOf('--');
  const tool = argv.slice(0, at).join(' ');
  const inner = await local.run({ name: 'here', own: true }, { ...command, argv: argv.slice(at + 1) as unknown as Argv });
  if (tool === 'pct exec 110') return inner;
  assert.match(tool, /^qm guest exec 105 --timeout \d+( --pass-stdin 1)?$/);
  assert.equal(tool.endsWith('--pass-stdin 1'), command.stdin !== undefined);
  const { exitCode, stdout, stderr } = inner;
  // qm treats each byte as a character, so every non-ASCII byte is encoded as two.
  const [out, err] = [stdout, stderr].map((text) => Buffer.from(text).toString('latin1'));
  const parts = { ...(stdout === '' ? {} : { 'out-data': out }), ...(stderr === '' ? {} : { 'err-data': err }) };
  return { ...inner, exitCode: 0, stderr: '', stdout: JSON.stringify({ exited: 1, exitcode: exitCode, ...parts }) };
};

const shell = createGuestShell(short, createSystemRandom(), clock);

for (const [guest, onNode, kind] of [
  [container, short, 'a container'],
  [vm, short, 'a VM'],
  [container, long, 'a container that only pct enters'],
  [vm, long, 'a VM that only qm reaches'],
] as const) {
  const shell = createGuestShell(onNode, createSystemRandom(), clock);

  test(`runs a command in ${kind} with only the proxroll environment, its input and its own result`, async () => {
    process.env['LEAKED'] = 'of the node';
    const script = 'echo "$LEAKED|$LC_ALL|$PATH"; cat; echo ö >&2; exit 3';
    const answer = await shell.run(guest, { ...reads('sh', '-c', script), stdin: "it's in\n" });
    assert.deepEqual(
      [answer.exitCode, answer.stdout, answer.stderr],
      [3, "|C|/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin\nit's in\n", 'ö\n'],
    );
  });

  test(`delivers a recipe to ${kind}`, { skip: existsSync('/run/systemd/system') && process.getuid?.() !== 0 }, async () => {
    const [target, parent] = [{ shell, host: guest }, mkdtempSync(join(folder, 'jobs-'))];
    const run = `recipe-${parent.slice(-6)}`;
    const command = `recipe:community-scripts "/no/it's $HOME"`;
    await runCommandOrThrow(target, startUpdateJobCommand({ run, command, timeoutS: 600 }, parent));
    const read = () => runQuery(target, updateJobStateQuery(run, parent));
    while ((await read()).kind === 'working') await delay(200);
    assert.deepEqual(await read(), { kind: 'exited', exitCode: 75, output: ["/no/it's $HOME does not exist"] });
  });

  test(`an optional command that blocks in ${kind} fails alone`, async () => {
    const blocking: ShellCommand = { ...reads('sh', '-c', 'sleep 600 | cat'), deadlineMs: 1_000, isOptional: true };
    const [before, blocked, after] = await shell.runAll(guest, [reads('echo', 'a'), blocking, reads('echo', 'b')]);
    assert.deepEqual([before?.stdout, blocked?.failure, after?.stdout], ['a\n', 'the command was killed by SIGKILL', 'b\n']);
    assert.equal((await shell.run(guest, reads('true'))).exitCode, 0);
  });

  test(`runs a batch in ${kind} as one call on the node, and continues after a missing command`, async () => {
    let calls = 0;
    const counted = createGuestShell((host, command) => (calls++, onNode(host, command)), createSystemRandom(), clock);
    // The working access method is detected only once.
    await counted.run(guest, reads('true'));
    calls = 0;
    const answers = await counted.runAll(guest, [
      reads('echo', '$HOME ö'),
      reads('no-such-program'),
      reads('sh', '-c', 'echo no >&2; exit 4'),
    ]);
    assert.deepEqual(
      answers.map(({ exitCode, stdout }) => [exitCode, stdout]),
      [
        [0, '$HOME ö\n'],
        [127, ''],
        [4, ''],
      ],
    );
    assert.equal(answers[2]?.stderr, 'no\n');
    assert.equal(calls, 1);
  });
}

test('cuts off endless output from a VM on its node, and runs the next command', async () => {
  let received = 0;
  const counted = createGuestShell(
    async (host, command) => {
      const answer = await short(host, command);
      received = Math.max(received, answer.stdout.length);
      return answer;
    },
    createSystemRandom(),
    clock,
  );
  const flood = counted.runAll(vm, [reads('sh', '-c', 'yes | head -c 9000000')]);
  const tooLong = { kind: 'no-answer', detail: 'the command printed more output than the QEMU guest agent can return' };
  await assert.rejects(flood, tooLong);
  try {
    // What the agent has truncated is useless, even if it is within proxroll's limit.
    isCutByAgent = true;
    await assert.rejects(counted.runAll(vm, [reads('seq', '10000')]), tooLong);
  } finally {
    isCutByAgent = false;
  }
  assert.ok(received < 1000, `${received} characters`);
  try {
    leftByAgent = 'x'.repeat(15_000_000);
    assert.equal((await counted.run(vm, reads('echo', 'here'))).stdout, 'here\n');
  } finally {
    leftByAgent = '';
  }
});

test('enters a container on the local node from a separate unit, outside the service sandbox', async () => {
  const asked: string[] = [];
  const own = createGuestShell(
    (_host, { argv }) => {
      asked.push(argv.join(' '));
      return Promise.resolve({ exitCode: 1, stdout: '', stderr: '', tookMs: 1 });
    },
    createSystemRandom(),
    clock,
  );
  const through = { node: { name: 'pve1', own: true }, kind: 'lxc', vmid: 110 } as const;
  await assert.rejects(own.run({ ...container, through }, reads('dpkg-query', '-f=${Package}')));
  // `pct exec` is tried if `lxc-attach` fails.
  assert.equal(asked.length, 2);
  for (const words of asked) {
    assert.match(
      words,
      /^systemd-run --pipe --wait --quiet --collect --description=proxroll --property=RuntimeMaxSec=\d+ -- (sh -c [^]* 110|pct exec 110 --) env -i \/bin\/sh -c /,
    );
    // With a single dollar sign, systemd would expand the variable and dpkg-query would print empty lines.
    assert.match(words, /-f=\$\$\{Package\}/);
  }
});

test('runs qm guest exec on the local node in a separate unit, with its input', async () => {
  const asked: ShellCommand[] = [];
  const own = createGuestShell(
    (_host, command) => {
      asked.push(command);
      return Promise.resolve({ exitCode: 1, stdout: '', stderr: '', tookMs: 1 });
    },
    createSystemRandom(),
    clock,
  );
  const through = { node: { name: 'pve1', own: true }, kind: 'qemu', vmid: 105 } as const;
  // A unit that was killed prints nothing, and the command in the guest may have run.
  await assert.rejects(own.run({ ...vm, through }, { ...reads('cat'), stdin: 'input' }), { kind: 'no-answer' });
  assert.match(
    asked[1]?.argv.join(' ') ?? '',
    /^systemd-run --pipe --wait --quiet --collect --description=proxroll --property=RuntimeMaxSec=\d+ -- qm guest exec 105 --timeout \d+ --pass-stdin 1 -- env /,
  );
  assert.match(asked[1]?.stdin ?? '', /input$/);
});

test('real apt and dpkg answer the package queries in a guest as they do on a node', async () => {
  const patient: Shell = {
    ...shell,
    runAll: (host, commands) =>
      shell.runAll(
        host,
        commands.map((command) => ({ ...command, deadlineMs: generousTimeoutMs })),
      ),
  };
  for (const host of [container, vm]) {
    const { pending, audit, release, held } = await runQueries(
      { shell: patient, host },
      { pending: upgradeSimulationQuery, audit: dpkgAuditQuery, release: osCodenameQuery, held: heldPackagesQuery },
    );
    assert.ok(pending.known, pending.known ? '' : pending.why);
    assert.ok(audit.known && held.known && release.known);
  }
});

const refused = async (guest: Host, answer: CommandResult): Promise<ShellError> => {
  const silent = createGuestShell(() => Promise.resolve(answer), createSystemRandom(), clock);
  for (const ask of [() => silent.run(guest, reads('true')), () => silent.runAll(guest, [reads('true')])]) {
    const error = await ask().then(
      () => assert.fail('it answered'),
      (reason: unknown) => reason,
    );
    if (ask.toString().includes('runAll')) return error as ShellError;
    assert.ok(error instanceof ShellError);
  }
  return assert.fail();
};

test('reports an inaccessible guest as unreachable, with its name and the error from the node', async () => {
  const { kind, message } = await refused(vm, toCommandResult(readRecording('pve-9.2-guests', 'qm-guest-exec-agent-stopped')));
  assert.deepEqual([kind, message], ['unreachable', 'cannot reach vm 105 (web): QEMU guest agent is not running']);
  const down = { exitCode: 255, stdout: '', stderr: "container '110' not running!\n", tookMs: 1 };
  assert.match((await refused(container, down)).message, /^cannot reach ct 110 \(dns1\): container '110' not running!$/);
});

test('quotes only a short, plain excerpt of garbage output from a guest', async () => {
  const noise = { exitCode: 0, stdout: '\u001b[2J\u0007 noise\n'.repeat(300_000), stderr: '', tookMs: 1 };
  const { detail } = await refused(container, noise);
  assert.ok(detail.length <= 400, `${detail.length} characters`);
  assert.match(detail, /^the shell did not start in the guest; the output was: \[2J +noise [^\p{Cc}]*…$/u);
});

test('gives no result for a program that times out, because it may have completed its work', async () => {
  assert.equal((await refused(vm, toCommandResult(readRecording('pve-9.2-guests', 'qm-guest-exec-timeout')))).kind, 'no-answer');
});

const failureOf = (call: Promise<unknown>): Promise<ShellError> =>
  call.then(
    () => assert.fail('it answered'),
    (error: unknown) => {
      assert.ok(error instanceof ShellError, String(error));
      return error;
    },
  );

test('gives up on a hung container well before the deadline and does not keep retrying', async () => {
  const frozen: Host = { ...container, name: 'ct 111 (frozen)', through: { node, kind: 'lxc', vmid: 111 } };
  for (let time = 0; time < 3; time++) {
    const { kind, message } = await failureOf(shell.runAll(frozen, [reads('true'), reads('true')]));
    assert.equal(kind, 'no-answer');
    assert.match(message, time === 0 ? /did not start a shell within 20 s/ : /timed out less than a minute ago/);
  }
  assert.equal(readFileSync(join(folder, 'frozen'), 'utf8'), 'asked\n');
});

test('reports an unresponsive agent without sending it work or calling qm', async () => {
  agentAnswers = false;
  const { kind, message } = await failureOf(shell.run(vm, reads('true')));
  agentAnswers = true;
  assert.deepEqual([kind, message], ['unreachable', 'cannot reach vm 105 (web): QEMU guest agent is not running']);
});

test('keeps the other results when one command prints too much', async () => {
  for (const guest of [container, vm]) {
    const answers = await shell.runAll(guest, [
      reads('echo', 'before'),
      reads('head', '-c', '5000000', '/dev/zero'),
      reads('echo', 'after'),
    ]);
    assert.deepEqual(
      answers.map(({ stdout }) => stdout),
      ['before\n', '', 'after\n'],
    );
    assert.match(answers[1]?.failure ?? '', /printed more than 4194304 bytes/);
  }
});

test('falls back to the Proxmox VE tools when sudo denies direct access', async () => {
  const strict: Tool = (host, command) =>
    command.argv[0] === 'qm' || command.argv[0] === 'pct'
      ? long(host, command)
      : Promise.reject(new ShellError('login', host.name, command.argv, 'sudo does not let ops run it'));
  const asked = createGuestShell(strict, createSystemRandom(), clock);
  for (const guest of [container, vm]) assert.equal((await asked.run(guest, reads('echo', 'in'))).stdout, 'in\n');
});
