import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { createSystemClock } from '../../../src/adapters/process/system-clock.ts';
import { createSystemdNotifier } from '../../../src/adapters/systemd/notify.ts';
import { createSystemdStatusReporter } from '../../../src/adapters/systemd/status.ts';
import { startWatchdogPings } from '../../../src/adapters/systemd/watchdog.ts';
import { descendants } from '../ssh/sshd.ts';

const clock = createSystemClock();
const folder = mkdtempSync(join(tmpdir(), 'proxroll-notify-'));
after(() => rmSync(folder, { recursive: true }));

test('sends nothing without a socket', () => {
  createSystemdStatusReporter({ socket: undefined, onFailure: (error) => assert.fail(error) })('x');
});

const skip = existsSync('/usr/bin/systemd-notify') ? false : 'systemd-notify is not installed';

/** Polls for a condition in another process, for which there is no promise to await. */
async function until(what: () => boolean): Promise<void> {
  const end = clock.elapsed() + 10_000;
  while (!what()) {
    assert.ok(clock.elapsed() < end, `never came true: ${what.toString()}`);
    await clock.sleep(5);
  }
}

test('reports only the first message that cannot be sent, and never throws', { skip }, async () => {
  const failures: Error[] = [];
  const notify = createSystemdNotifier({ socket: join(folder, 'nobody-listens'), onFailure: (error) => failures.push(error) });
  await notify('--status=one');
  assert.equal(failures.length, 1);
  await notify('--status=two');
  assert.equal(failures.length, 1);
});

/** Collects the messages that systemd would receive. It uses Perl, because Node.js has no Unix datagram sockets. */
async function listening(socket: string): Promise<{ readonly heard: () => string; readonly end: () => Promise<unknown> }> {
  const listener = `socket(S, PF_UNIX, SOCK_DGRAM, 0); bind(S, sockaddr_un($ARGV[0])) or die; $| = 1; while (1) { recv(S, $b, 4096, 0); print "$b\\n"; }`;
  const perl = spawn('perl', ['-MSocket', '-e', listener, socket], { stdio: ['ignore', 'pipe', 'inherit'] });
  let received = '';
  perl.stdout.on('data', (chunk: Buffer) => (received += chunk.toString()));
  await until(() => existsSync(socket));
  const end = (): Promise<unknown> => {
    const gone = once(perl, 'exit');
    perl.kill();
    // The listener must be gone before the next test counts processes.
    return gone;
  };
  return { heard: () => received, end };
}

test('sends repeated watchdog pings to systemd', { skip }, async () => {
  const socket = join(folder, 'watchdog');
  const before = descendants(process.pid).length;
  const { heard, end } = await listening(socket);
  const stop = startWatchdogPings({ socket, onFailure: (error) => assert.fail(error) }, 500);
  await until(() => heard().split('WATCHDOG=1\n').length > 3);
  stop();
  // A ping starts its process asynchronously, so wait until one more message has been delivered.
  await createSystemdNotifier({ socket, onFailure: (error) => assert.fail(error) })('WATCHDOG=1');
  await until(() => descendants(process.pid).length === before + 1);
  await end();
});

test('sends the status as one line, and always sends the last of a burst', { skip }, async () => {
  const socket = join(folder, 'notify');
  const before = descendants(process.pid).length;
  const { heard, end } = await listening(socket);
  const report = createSystemdStatusReporter({ socket, onFailure: (error) => assert.fail(error) });
  report('pve2: drain\nsecond line');
  for (let n = 0; n < 20; n += 1) report(`step ${n}`);
  await until(() => heard().includes('step 19'));
  // systemd-notify sends a second message that waits for the reader (sd_notify_barrier(3)), so the listener has to stay until it exits.
  await until(() => descendants(process.pid).length === before + 1);
  await end();
  assert.ok(heard().startsWith('STATUS=pve2: drain / second line\n'), heard());
  assert.ok(heard().split('STATUS=').length <= 4, heard());
});
