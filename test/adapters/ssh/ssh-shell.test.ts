import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { getSshKeyFingerprint } from '../../../src/adapters/ssh/host-keys.ts';
import type { SshShell, SshShellOptions } from '../../../src/adapters/ssh/ssh-shell.ts';
import { ShellError } from '../../../src/ports/shell.ts';
import type { Argv, ShellCommand, ShellErrorKind } from '../../../src/ports/shell.ts';
import { generousTimeoutMs, ManualClock, waitUntil } from '../manual-clock.ts';
import { descendants, freePort, ofProcess, Sshd, withoutSshd } from './sshd.ts';

const reads = (...argv: Argv): ShellCommand => ({ argv, deadlineMs: generousTimeoutMs, effect: 'reads' });
const connectionId = reads('sh', '-c', 'echo $SSH_CONNECTION');

/** Asserts that the call fails with this kind of error, and returns the error. */
async function failure(kind: ShellErrorKind, call: Promise<unknown>): Promise<ShellError> {
  const error = await call.then(
    (answer) => assert.fail(`answered ${JSON.stringify(answer)?.slice(0, 200)}`),
    (caught: unknown) => caught,
  );
  assert.ok(error instanceof ShellError, String(error));
  assert.equal(error.kind, kind, error.message);
  return error;
}

/** Builds a command that runs until it is released, or the server is removed, and then prints its name. */
function buildBlockedCommand(server: Sshd, name: string, deadlineMs = generousTimeoutMs) {
  const marker = server.path(name);
  const script = server.write(`${name}.sh`, `: >${marker}; while [ -e ${marker} ]; do sleep 0.1; done; echo ${name}`);
  return {
    command: { ...reads('sh', script), deadlineMs },
    started: () => waitUntil(() => existsSync(marker)),
    release: () => rmSync(marker),
  };
}

/** Waits until a command has written its process id into this file of the server, and returns it. */
async function waitForPid(server: Sshd, name: string): Promise<number> {
  await waitUntil(() => existsSync(server.path(name)) && server.read(name).endsWith('\n'));
  return Number(server.read(name));
}

describe('over ssh', { skip: withoutSshd }, () => {
  let sshd: Sshd;
  const servers: Sshd[] = [];
  /** Starts a separate server that the test can stop, disconnect or reconfigure. */
  const start = async (...settings: readonly string[]): Promise<Sshd> => {
    const server = await Sshd.start(...settings);
    servers.push(server);
    return server;
  };
  const shell = (options: Partial<SshShellOptions> = {}): SshShell => sshd.shell(options);
  before(async () => (sshd = await start()));
  after(async () => {
    for (const server of servers) await server.remove();
  });

  describe('a single command', () => {
    for (const code of [0, 1, 127, 255])
      test(`exit code ${code} is an answer`, async () => {
        const answer = await shell().run(sshd.host, reads('sh', '-c', `echo out; echo err >&2; exit ${code}`));
        assert.deepEqual({ ...answer, tookMs: 0 }, { exitCode: code, stdout: 'out\n', stderr: 'err\n', tookMs: 0 });
      });
    test('a missing program exits 127', async () => {
      const answer = await shell().run(sshd.host, reads('proxroll-no-such-program', 'x'));
      assert.equal(answer.exitCode, 127);
      assert.match(answer.stderr, /proxroll-no-such-program.*not found/);
    });
    test('passes arguments unchanged, including shell metacharacters', async () => {
      const hostile = ['', ' a  b ', "it's", '"$HOME"', '`id`', '$(id)', '*', '-n', '\\', '\n', 'ü€𝄞', '!x', '# c', ';&|<>', 'a=b'];
      const answer = await shell().run(sshd.host, reads('printf', '%s\\0', ...hostile));
      assert.deepEqual(answer.stdout.split('\0').slice(0, -1), hostile);
    });
    test('runs a shell builtin name as a program', async () => {
      assert.equal((await shell().run(sshd.host, reads('exit', '5'))).exitCode, 127);
      assert.equal((await shell().run(sshd.host, reads('A=b', 'true'))).exitCode, 127);
    });
    test('stdin arrives whole', async () => {
      const stdin = 'secret ü\n'.repeat(100_000);
      const answer = await shell().run(sshd.host, { ...reads('cat'), stdin });
      assert.equal(answer.stdout, stdin);
    });
    test('stdin is empty unless given', async () => {
      assert.equal((await shell().run(sshd.host, reads('cat'))).stdout, '');
    });
    test('returns the result of a command that does not read stdin', async () => {
      assert.equal((await shell().run(sshd.host, { ...reads('true'), stdin: 'x'.repeat(4_000_000) })).exitCode, 0);
    });
    test('output of 1 MiB arrives whole, on stdout and on stderr', async () => {
      const answer = await shell().run(
        sshd.host,
        reads('sh', '-c', 'head -c 1048576 /dev/zero | tr "\\0" a; head -c 1048576 /dev/zero | tr "\\0" b >&2'),
      );
      assert.equal(answer.stdout, 'a'.repeat(1_048_576));
      assert.equal(answer.stderr, 'b'.repeat(1_048_576));
    });
    test('characters cut by the network are put together again, and bytes that are none are marked', async () => {
      const euros = await shell().run(
        sshd.host,
        reads('sh', '-c', 'for i in 1 2 3; do printf "\\342"; sleep 0.02; printf "\\202\\254"; done'),
      );
      assert.equal(euros.stdout, '€€€');
      assert.equal((await shell().run(sshd.host, reads('printf', 'a\\377b'))).stdout, 'a\ufffdb');
    });
    test('the language is C, there is no terminal, and system programs are found', async () => {
      const { stdout } = await shell().run(sshd.host, reads('sh', '-c', 'echo $LC_ALL $TERM $PATH; pwd; tty'));
      assert.equal(stdout, 'C dumb /usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin\n/\nnot a tty\n');
    });
    test('reports an error when the output exceeds the limit', async () => {
      const wild = await failure('no-answer', shell().run(sshd.host, { ...reads('yes'), maxOutputBytes: 100_000 }));
      assert.match(wild.message, /^pve2: the command printed more than 100000 bytes \(while running `yes`\)$/);
    });
    test('gives no result for a command killed by a signal', async () => {
      assert.match((await failure('no-answer', shell().run(sshd.host, reads('sh', '-c', 'kill -KILL $$')))).message, /SIGKILL/);
    });
    test('gives no result after a timeout and reconnects for the next command', async () => {
      const clock = new ManualClock();
      const one = shell({ clock });
      const first = (await one.run(sshd.host, connectionId)).stdout;
      const blocked = buildBlockedCommand(sshd, 'late');
      const late = failure('no-answer', one.run(sshd.host, blocked.command));
      await blocked.started();
      clock.advance(generousTimeoutMs);
      assert.match((await late).message, /^pve2: the command timed out \(while running `sh \S+late\.sh`\)$/);
      assert.notEqual((await one.run(sshd.host, connectionId)).stdout, first);
    });
    test('a timeout does not affect other commands on the connection', async () => {
      const clock = new ManualClock();
      const one = shell({ clock });
      const [patient, impatient] = [buildBlockedCommand(sshd, 'patient', 600_000), buildBlockedCommand(sshd, 'impatient', 300_000)];
      const [slow, late] = [one.run(sshd.host, patient.command), failure('no-answer', one.run(sshd.host, impatient.command))];
      await Promise.all([patient.started(), impatient.started()]);
      clock.advance(300_000);
      await late;
      patient.release();
      assert.equal((await slow).stdout, 'patient\n');
    });
  });

  describe('several commands at once', () => {
    test('twenty share one connection and all answer', async () => {
      const one = shell();
      const answers = await Promise.all(
        [...Array(20).keys()].map((n) => one.run(sshd.host, reads('sh', '-c', `echo ${n} $SSH_CONNECTION`))),
      );
      const words = answers.map(({ stdout }) => stdout.trim().split(' '));
      assert.deepEqual(
        words.map(([n]) => n),
        [...Array(20).keys()].map(String),
      );
      assert.equal(new Set(words.map((all) => all.slice(1).join(' '))).size, 1);
    });
  });

  describe('a batch', () => {
    test('answers in order, and a failing or missing command does not stop the others', async () => {
      const answers = await shell().runAll(sshd.host, [
        reads('echo', 'one'),
        reads('false'),
        reads('proxroll-no-such-program'),
        reads('sh', '-c', 'printf "a\\nb"; printf "no newline" >&2; exit 255'),
        reads('cat'),
        reads('exit'),
        reads('sh', '-c', 'kill -KILL $$'),
        reads('echo', 'last'),
      ]);
      assert.deepEqual(
        answers.map(({ exitCode, stdout }) => [exitCode, stdout]),
        [
          [0, 'one\n'],
          [1, ''],
          [127, ''],
          [255, 'a\nb'],
          [0, ''],
          [127, ''],
          [137, ''],
          [0, 'last\n'],
        ],
      );
      assert.match(answers[2]?.stderr ?? '', /not found/);
      assert.equal(answers[3]?.stderr, 'no newline');
    });
    test('handles output that is binary, large or resembles a frame', async () => {
      const answers = await shell().runAll(sshd.host, [
        reads('sh', '-c', 'printf "proxroll-0123456789abcdef 0 1 1\\n\\000\\377"'),
        reads('head', '-c', '1048577', '/dev/zero'),
        reads('echo', 'ü€𝄞'),
      ]);
      assert.equal(answers[0]?.stdout, 'proxroll-0123456789abcdef 0 1 1\n\0\ufffd');
      assert.equal(answers[1]?.stdout.length, 1_048_577);
      assert.equal(answers[2]?.stdout, 'ü€𝄞\n');
    });
    test('gives each command its own deadline and names the one that was late', async () => {
      const clock = new ManualClock();
      const steps = ['first', 'second', 'third', 'fourth'].map((name) => buildBlockedCommand(sshd, name, 300_000));
      const commands = steps.map(({ command }) => command);
      const late = failure('no-answer', shell({ clock }).runAll(sshd.host, commands));
      for (const [index, step] of steps.slice(0, 2).entries()) {
        await step.started();
        clock.advance(299_999);
        step.release();
        await Promise.race([late, waitUntil(() => clock.startedTimers === index + 2)]);
      }
      clock.advance(300_000);
      assert.deepEqual((await late).argv, ['sh', sshd.path('third.sh')]);
    });
    test('cleans up even when the caller does not wait for it to finish', async () => {
      const clock = new ManualClock();
      const one = shell({ clock });
      // The host measures this deadline in real time.
      const sleeper = (name: string) => ({ ...reads('sh', '-c', `echo $$ >${sshd.path(name)}; exec sleep 300`), deadlineMs: 5_000 });
      const calls = [one.run(sshd.host, sleeper('alone')), one.runAll(sshd.host, [reads('true'), sleeper('batch'), reads('true')])];
      const failures = Promise.all(calls.map((call) => failure('no-answer', call)));
      const pids = await Promise.all([waitForPid(sshd, 'alone'), waitForPid(sshd, 'batch')]);
      await waitUntil(() => clock.startedTimers >= 3);
      clock.advance(5_000);
      await failures;
      await waitUntil(() => pids.every((pid) => ofProcess(pid, 'cmdline') === ''));
    });
    test('stops a command with endless output without filling the host or affecting the others', async () => {
      const endless = reads('sh', '-c', `echo $$ $(readlink /proc/$$/fd/1) >${sshd.path('endless')}; exec yes`);
      const answers = await shell().runAll(sshd.host, [reads('echo', 'one'), endless, reads('echo', 'three')]);
      assert.deepEqual(
        answers.map(({ stdout, failure: why }) => [stdout, why]),
        [
          ['one\n', undefined],
          ['', 'the command printed more than 4194304 bytes'],
          ['three\n', undefined],
        ],
      );
      const [pid, output = ''] = sshd.read('endless').split(' ');
      assert.match(output, /^(pipe|socket):/);
      await waitUntil(() => ofProcess(Number(pid), 'cmdline') === '');
    });
    test('a command that changes something is refused', async () => {
      await assert.rejects(shell().runAll(sshd.host, [{ argv: ['reboot'], deadlineMs: 1, effect: 'changes' }]), TypeError);
    });
    test('returns no results for an empty batch', async () => {
      assert.deepEqual(await shell().runAll(sshd.host, []), []);
    });
  });

  describe('host keys', () => {
    const known = (...lines: readonly string[]): Partial<SshShellOptions> => {
      sshd.write('other_hosts', `${lines.join('\n')}\n`);
      return { hostKeyFiles: sshd.knownFrom('other_hosts') };
    };
    test('rejects an unknown host key, naming the key files and the fix', async () => {
      const refused = await failure('host-key', shell({ hostKeyFiles: sshd.knownFrom('nothing', 'empty') }).run(sshd.host, reads('true')));
      assert.match(
        refused.message,
        /no SSH host key is known for pve2 \(searched .*nodes\/pve2\/ssh_known_hosts, .*nothing, .*empty\); run `pvecm updatecerts` on pve2$/,
      );
    });
    test('the name of another node does not count', async () => {
      await failure('host-key', shell(known(`pve3,127.0.0.1 ${sshd.publicKey('host')}`)).run(sshd.host, reads('true')));
    });
    test('a host that shows another key is refused with both fingerprints', async () => {
      const refused = await failure('host-key', shell(known(`pve2 ${sshd.publicKey('host-new')}`)).run(sshd.host, reads('true')));
      const print = (name: string): string => getSshKeyFingerprint(Buffer.from(sshd.publicKey(name).split(' ')[1] ?? '', 'base64'));
      assert.ok(refused.message.includes(`its host key is ${print('host')}`), refused.message);
      assert.ok(refused.message.includes(`has ssh-rsa ${print('host-new')}`), refused.message);
      assert.match(refused.message, /pvecm updatecerts/);
    });
    test('a revoked key is refused', async () => {
      const line = `pve2 ${sshd.publicKey('host')}`;
      assert.match((await failure('host-key', shell(known(line, `@revoked ${line}`)).run(sshd.host, reads('true')))).message, /revoked/);
    });
    test('a certificate authority is not a host key', async () => {
      await failure('host-key', shell(known(`@cert-authority pve2 ${sshd.publicKey('host')}`)).run(sshd.host, reads('true')));
    });
    test('hashed names are found, and ed25519 keys too', async () => {
      assert.equal((await shell(known(`pve2 ${sshd.publicKey('host-ed25519')}`)).run(sshd.host, reads('true'))).exitCode, 0);
      known(`pve2 ${sshd.publicKey('host')}`);
      execFileSync('ssh-keygen', ['-q', '-H', '-f', sshd.path('other_hosts')], { stdio: 'ignore' });
      assert.equal((await shell({ hostKeyFiles: sshd.knownFrom('other_hosts') }).run(sshd.host, reads('true'))).exitCode, 0);
    });
    test('connects to the port of the node, and finds its key under the plain name or under name and port', async () => {
      const onPort = (name: string) =>
        shell({ ...known(`${name} ${sshd.publicKey('host')}`), port: 1, getNodePort: () => sshd.port }).run(sshd.host, reads('true'));
      assert.equal((await onPort('pve2')).exitCode, 0);
      assert.equal((await onPort(`[pve2]:${sshd.port}`)).exitCode, 0);
      await failure('host-key', onPort('[pve2]:2'));
    });
    test('uses only the key file of the node when it exists', async () => {
      mkdirSync(sshd.path('nodes/pve4'), { recursive: true });
      writeFileSync(sshd.path('nodes/pve4/ssh_known_hosts'), `pve4 ${sshd.publicKey('host-new')}\n`);
      sshd.write('four', `pve4 ${sshd.publicKey('host')}\n`);
      await failure('host-key', shell({ hostKeyFiles: sshd.knownFrom('four') }).run({ ...sshd.host, name: 'pve4' }, reads('true')));
      writeFileSync(sshd.path('nodes/pve4/ssh_known_hosts'), `pve4 ${sshd.publicKey('host')}\n`);
      assert.equal((await shell({ hostKeyFiles: sshd.knownFrom() }).run({ ...sshd.host, name: 'pve4' }, reads('true'))).exitCode, 0);
    });
    test('a host without a key of the known type is refused, not trusted by another key', async () => {
      const own = await start();
      await own.stop();
      await own.run(`HostKey ${own.path('host-ed25519')}`);
      const refused = await failure('host-key', own.shell().run(own.host, reads('true')));
      assert.match(refused.message, /none of the host key types that the server offers is in known_hosts \(.* lists ssh-rsa\)/);
    });
  });

  describe('login', () => {
    test('lists the searched paths when there is no key file', async () => {
      const refused = await failure('login', shell({ keyFiles: [sshd.path('none')] }).run(sshd.host, reads('true')));
      assert.match(refused.message, /no usable SSH private key: .*none \(missing\)$/);
    });
    test('names a file without a private key and gives the reason', async () => {
      const refused = await failure(
        'login',
        shell({ keyFiles: [sshd.path('user.pub'), sshd.path('sshd_config')] }).run(sshd.host, reads('true')),
      );
      assert.match(refused.message, /user\.pub \(not a private key\), .*sshd_config \(/);
    });
    test('a key that is not authorised is refused by name', async () => {
      const refused = await failure('login', shell({ keyFiles: [sshd.path('stranger')] }).run(sshd.host, reads('true')));
      assert.match(refused.message, /rejected the SSH login as root with .*stranger/);
    });
    test('the next key is tried when one is refused or missing', async () => {
      const keyFiles = [sshd.path('none'), sshd.path('stranger'), sshd.path('user-ed25519')];
      assert.equal((await shell({ keyFiles }).run(sshd.host, reads('true'))).exitCode, 0);
    });
    test('a user whose login shell starts no commands is refused', async () => {
      const own = await start('ForceCommand echo this account is not available; exit 1');
      const refused = await failure('login', own.shell().run(own.host, reads('true')));
      assert.match(refused.message, /login shell of root did not run the command: this account is not available/);
      await failure('login', own.shell().runAll(own.host, [reads('true')]));
    });
  });

  describe('connection failures', () => {
    test('reports a closed port as unreachable', async () => {
      const refused = await failure('unreachable', shell({ port: await freePort() }).run(sshd.host, reads('true')));
      assert.match(refused.message, /^cannot reach pve2: SSH connection to 127\.0\.0\.1:\d+ refused$/);
    });
    test('a name that does not resolve is unreachable', async () => {
      // No DNS query can hold such a long label, so the test does not wait for a name server.
      const host = { name: 'pve2', address: `${'x'.repeat(64)}.invalid`, own: false };
      assert.match((await failure('unreachable', shell().run(host, reads('true')))).message, /the host name cannot be resolved/);
    });
    test('fails every command on a dropped connection, and the next command works', async () => {
      const one = shell();
      const blocked = ['dropped1', 'dropped2'].map((name) => buildBlockedCommand(sshd, name));
      const failures = blocked.map(({ command }) => failure('no-answer', one.run(sshd.host, command)));
      await Promise.all(blocked.map(({ started }) => started()));
      const server = sshd.connections().filter((pid) => descendants(pid).some((child) => ofProcess(child, 'cmdline').includes('dropped1')));
      sshd.signal('SIGKILL', server);
      await Promise.all(failures);
      assert.equal((await one.run(sshd.host, reads('echo', 'again'))).stdout, 'again\n');
    });
    test('gives no result for an interrupted batch', async () => {
      const own = await start();
      const blocked = buildBlockedCommand(own, 'interrupted');
      const call = failure('no-answer', own.shell().runAll(own.host, [reads('true'), blocked.command]));
      await blocked.started();
      own.signal('SIGKILL', own.connections());
      await call;
    });
    test('silently replaces a cached connection that died while idle', async () => {
      const own = await start();
      const one = own.shell();
      await one.run(own.host, reads('true'));
      own.signal('SIGKILL', own.connections());
      assert.equal((await one.run(own.host, reads('true'))).exitCode, 0);
    });
    test('a hung sshd hits the deadline of the command on a kept connection, and the connect timeout on a new one', async () => {
      const own = await start();
      const clock = new ManualClock();
      const one = own.shell({ clock });
      const runIntoDeadline = async (kind: ShellErrorKind): Promise<string> => {
        const { startedTimers } = clock;
        const call = failure(kind, one.run(own.host, reads('true')));
        await waitUntil(() => clock.startedTimers > startedTimers);
        clock.advance(generousTimeoutMs);
        return (await call).message;
      };
      await one.run(own.host, reads('true'));
      own.signal('SIGSTOP');
      assert.match(await runIntoDeadline('no-answer'), /the command timed out/);
      assert.match(await runIntoDeadline('unreachable'), /the SSH connection timed out/);
      assert.match(
        (await failure('unreachable', own.shell({ connectTimeoutMs: 1_000 }).run(own.host, reads('true')))).message,
        /SSH connection to 127\.0\.0\.1:\d+ timed out after 1 s/,
      );
      own.signal('SIGCONT');
      assert.equal((await one.run(own.host, reads('true'))).exitCode, 0);
    });
    test('connects again after a failed attempt', async () => {
      const ports = [await freePort(), sshd.port];
      const one = shell({ getNodePort: () => ports.shift() ?? 0 });
      await failure('unreachable', one.run(sshd.host, reads('true')));
      assert.equal((await one.run(sshd.host, reads('true'))).exitCode, 0);
    });
    test('unanswered keepalives end a connection before a long deadline does', async (context) => {
      const own = await start();
      // Keepalives begin only once the server is stopped, because a busy one would miss them too.
      let isStopped = false;
      const realSetInterval = setInterval;
      context.mock.method(globalThis, 'setInterval', (send: () => void, ms: number) => realSetInterval(() => isStopped && send(), ms));
      const blocked = buildBlockedCommand(own, 'unanswered');
      const call = failure('no-answer', own.shell({ keepaliveMs: 50, keepaliveCount: 2 }).run(own.host, blocked.command));
      await blocked.started();
      own.signal('SIGSTOP');
      isStopped = true;
      assert.match((await call).message, /Keepalive timeout/);
    });
    test('aborts running commands on disconnect and reconnects for the next one', async () => {
      const one = shell();
      const blocked = buildBlockedCommand(sshd, 'aborted');
      const call = failure('no-answer', one.run(sshd.host, blocked.command));
      await blocked.started();
      await one.disconnect(sshd.host);
      assert.match((await call).message, /proxroll closed the connection/);
      assert.equal((await one.run(sshd.host, reads('true'))).exitCode, 0);
      await one.disconnect({ ...sshd.host, name: 'never-seen' });
    });
    test('login scripts that print do not reach the answers', async () => {
      const own = await start(`ForceCommand echo Welcome; echo careful >&2; eval "$SSH_ORIGINAL_COMMAND"`);
      const one = own.shell();
      const answer = await one.run(own.host, reads('sh', '-c', 'echo a; echo b >&2'));
      assert.deepEqual([answer.stdout, answer.stderr], ['a\n', 'b\n']);
      assert.equal((await one.runAll(own.host, [reads('echo', 'a')]))[0]?.stdout, 'a\n');
    });
  });

  for (const elevation of ['none', 'sudo'] as const)
    test(
      `an optional command that blocks fails alone (elevation: ${elevation})`,
      { skip: elevation === 'sudo' && !existsSync('/usr/bin/sudo') },
      async () => {
        const blocking: ShellCommand = { ...reads('sh', '-c', 'sleep 600 | cat'), deadlineMs: 1_000, isOptional: true };
        const [blocked, next] = await shell({ elevation }).runAll(sshd.host, [blocking, reads('echo', 'b')]);
        assert.deepEqual([blocked?.failure, next?.stdout], ['the command was killed by SIGKILL', 'b\n']);
      },
    );

  describe('through sudo', { skip: existsSync('/usr/bin/sudo') ? false : 'sudo is not installed' }, () => {
    test('reports a sudo denial as such, for a single command and a batch', async () => {
      const own = await start('ForceCommand exec sudo -n -u nobody /bin/sh -c "$SSH_ORIGINAL_COMMAND"');
      const one = own.shell({ elevation: 'sudo', user: 'root' });
      const refused = await failure('login', one.run(own.host, reads('stat', '/run/reboot-required')));
      assert.match(refused.message, /sudo does not allow root to run \S+ \(sudo: a password is required\)$/);
      assert.equal(refused.isSudoRefusal, true);
      assert.deepEqual((await failure('login', one.runAll(own.host, [reads('true'), reads('stat', '/')]))).argv, ['true']);
      assert.equal((await one.run(own.host, reads('proxroll-no-such-program'))).exitCode, 127);
      const [optional] = await one.runAll(own.host, [{ ...reads('true'), isOptional: true }]);
      assert.equal(optional?.failure, 'sudo: a password is required');
    });
    test('every command is run by sudo on its own', async () => {
      const one = shell({ elevation: 'sudo' });
      const answer = await one.run(sshd.host, { ...reads('sh', '-c', 'echo $SUDO_COMMAND $LC_ALL $TERM; cat; exit 3'), stdin: 'given' });
      assert.deepEqual([answer.exitCode, answer.stdout], [3, '/usr/bin/sh -c echo $SUDO_COMMAND $LC_ALL $TERM; cat; exit 3 C dumb\ngiven']);
      const answers = await one.runAll(sshd.host, [
        reads('id', '-u'),
        reads('false'),
        reads('proxroll-no-such-program'),
        reads('echo', '$x'),
      ]);
      assert.deepEqual(
        answers.map(({ exitCode, stdout }) => [exitCode, stdout]),
        [
          [0, '0\n'],
          [1, ''],
          [127, ''],
          [0, '$x\n'],
        ],
      );
    });
  });
});
