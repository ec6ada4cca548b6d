/** Runs the `ExecStopPost=` line of `proxroll.service` and its script with a real shell. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { nextStartMarkerPath } from '../../src/engine/schedules/queue.ts';
import { inventoryDueMarkerPath } from '../../src/inventory/deferred-refresh.ts';

const unit = readFileSync(new URL('../../systemd/proxroll.service', import.meta.url), 'utf8');
const readScript = (name: string): string => readFileSync(new URL(`../../share/${name}`, import.meta.url), 'utf8');
const [, stopCommand = ''] = /^ExecStopPost=(.*)$/m.exec(unit) ?? [];
const resumed = 'systemctl start --no-block proxroll-resume.service';

/**
 * Builds a folder that stands in for the node, with programs that only log their calls.
 *
 * @param proxroll The script that stands in for proxroll. By default it cannot record a kill.
 */
function createNode(t: TestContext, proxroll = 'exit 1', line = stopCommand) {
  const root = mkdtempSync(join(tmpdir(), 'proxroll-kill-'));
  t.after(() => rmSync(root, { recursive: true }));
  for (const folder of ['bin', 'run', 'state']) mkdirSync(join(root, folder));
  const programs = {
    proxroll,
    systemctl: `case "$*" in list-jobs*) echo "$JOB";; *is-active*) [ -e "${root}/run/$3" ];; *) echo systemctl "$@";; esac`,
    'systemd-run': 'echo systemd-run "$@"',
    journalctl: '[ "$1" = --sync ] || echo "unknown key rebot"',
    sendmail: 'echo "mail to $1"; cat',
    ...Object.fromEntries(
      ['after-service', 'arm-wake-timer', 'report-failure'].map((name) => [
        name,
        readScript(name).replaceAll('=/run/', `=${root}/run/`).replaceAll('/var/lib/proxroll', join(root, 'state')),
      ]),
    ),
  };
  for (const [name, body] of Object.entries(programs)) writeFileSync(join(root, 'bin', name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
  const command = line.replaceAll('/usr/bin/', '').replaceAll('/usr/share/proxroll/', '');
  const end = (EXIT_CODE?: string, EXIT_STATUS?: string, JOB = '') => {
    const SERVICE_RESULT = EXIT_STATUS === undefined || EXIT_STATUS === '0' ? 'success' : 'exit-code';
    const env = { SERVICE_RESULT, PATH: `${root}/bin:/usr/bin:/bin`, PROXROLL_ARGS: '-c /etc/a.yaml', EXIT_CODE, EXIT_STATUS, JOB };
    return spawnSync('/bin/sh', ['-c', command], { env, encoding: 'utf8' });
  };
  return {
    root,
    end,
    beginRun: (run: string) => writeFileSync(join(root, 'state/unfinished'), `${run}\n`),
    kill: () => end('killed', 'KILL'),
  };
}

test('resumes the run of a service that was killed or hung, but not of one that exited or is being stopped', (t) => {
  const { end } = createNode(t, 'echo proxroll "$@"');
  const record = 'proxroll run -c /etc/a.yaml --killed-by';
  assert.equal(end('killed', 'KILL').stdout, `${record} KILL\n${resumed}\n`);
  assert.equal(end('dumped', 'ABRT').stdout, `${record} ABRT\n${resumed}\n`);
  assert.equal(end('killed', 'HUP').stdout, `${record} HUP\n${resumed}\n`);
  for (const { status, stdout, stderr } of [end('exited', '0'), end('exited', '4'), end('killed', 'TERM'), end()])
    assert.deepEqual([status, stdout, stderr], [0, '', '']);
  assert.equal(end('killed', 'KILL', '47 proxroll.service start running').stdout, `${record} KILL\n${resumed}\n`);
  assert.equal(end('killed', 'KILL', '47 proxroll.service stop running').stdout, `${record} stop\n`);
});

for (const [marker, requestedUnit] of [
  [nextStartMarkerPath, 'proxroll-queue.timer'],
  [inventoryDueMarkerPath, 'proxroll-inventory.service'],
] as const)
  test(`starts ${requestedUnit} once for each request`, (t) => {
    const { root, end } = createNode(t);
    writeFileSync(join(root, 'state', marker), '');
    assert.deepEqual([end('exited', '0').stdout, end('exited', '0').stdout], [`systemctl restart --no-block ${requestedUnit}\n`, '']);
  });

const firstLine = ({ stdout }: { readonly stdout: string }) => stdout.split('\n')[0];

test('a run resumes after three unrecorded kills, and root gets mail at the fourth', (t) => {
  const { beginRun, kill } = createNode(t);
  beginRun('first');
  assert.deepEqual([kill(), kill(), kill()].map(firstLine), [resumed, resumed, resumed]);
  const { stdout, stderr } = kill();
  assert.match(stdout, /^mail to root\nSubject: proxroll was killed on \S+\n\n.*SIGKILL.*is not restarted.*proxroll status\n$/);
  assert.match(stderr, /^<3>proxroll.service was killed by SIGKILL/);
  assert.equal(firstLine(kill()), resumed, 'the count starts again once somebody has resumed the run');
});

test('the unrecorded kills of an earlier run do not count', (t) => {
  const { beginRun, kill } = createNode(t);
  beginRun('first');
  for (let kills = 0; kills < 3; kills++) kill();
  beginRun('second');
  assert.equal(firstLine(kill()), resumed);
});

test('root gets mail at once if there is no run to resume', (t) => {
  assert.equal(firstLine(createNode(t).kill()), 'mail to root');
});

test('root gets mail at once if the kill cannot be counted', (t) => {
  const { root, beginRun, kill } = createNode(t);
  beginRun('first');
  rmSync(join(root, 'run'), { recursive: true });
  assert.equal(firstLine(kill()), 'mail to root');
});

test('root gets mail about a service that fails by itself, weekly while that lasts, and each lost start is recorded', (t) => {
  const { root, end } = createNode(t);
  assert.match(end('exited', '2').stdout, /^mail to root\nSubject: proxroll.service has failed on \S+\n\nunknown key rebot\n/);
  assert.equal(end('exited', '2').stdout, '');
  assert.match(readFileSync(join(root, 'state/failed-starts'), 'utf8'), /^\s*(\d+ unknown key rebot\n){2}$/);
  utimesSync(join(root, 'state/mailed-run'), 0, Date.now() / 1000 - 7 * 86_400);
  assert.equal(firstLine(end('exited', '2')), 'mail to root');
  end('exited', '0');
  assert.equal(firstLine(end('exited', '203')), 'mail to root');
});

test('root gets mail weekly about a failing refresh that nothing else reports', (t) => {
  const refreshUnit = readFileSync(new URL('../../systemd/proxroll-updates.service', import.meta.url), 'utf8');
  const { root, end } = createNode(t, 'exit 1', /^ExecStopPost=\+(.*)$/m.exec(refreshUnit)?.[1] ?? '');
  const age = (name: string, days: number): void => utimesSync(join(root, 'state', name), 0, Date.now() / 1000 - days * 86_400);
  assert.equal(end('exited', '0').stdout, '');
  for (const [name, days] of [
    ['exposure-alerts.json', 3],
    ['mailed-run', 8],
    ['mailed-config', 8],
  ] as const) {
    writeFileSync(join(root, 'state', name), '');
    assert.equal(end('exited', '2').stdout, '');
    age(name, days);
  }
  assert.match(end('exited', '2').stdout, /^mail to root\nSubject: proxroll cannot check for security fixes on \S+\n\nunknown key rebot\n/);
  assert.equal(end('exited', '2').stdout, '');
  age('mailed-refresh', 7);
  assert.equal(firstLine(end('exited', '2')), 'mail to root');
});

test('sets the wake timer only for a time in the future, and only while the timer is on', (t) => {
  const { root, end } = createNode(t);
  writeFileSync(join(root, 'state/wake-at'), '4102444800\n');
  assert.equal(end('exited', '4').stdout, '');
  writeFileSync(join(root, 'run/proxroll.timer'), '');
  assert.match(end('exited', '4').stdout, /^systemd-run .* --on-calendar=2100-01-01 00:00:00 UTC /);
  writeFileSync(join(root, 'state/wake-at'), '0\n');
  writeFileSync(join(root, 'run/proxroll-wake.timer'), '');
  assert.equal(end('exited', '4').stdout, 'systemctl stop proxroll-wake.timer\n');
});

test('the hourly check has the service started once for a lost start', (t) => {
  const { root } = createNode(t);
  for (const file of ['run/proxroll.timer', 'state/wake-at', 'state/lost-start']) writeFileSync(join(root, file), '');
  const env = { PATH: `${root}/bin:/usr/bin:/bin` };
  const check = (): string => spawnSync('arm-wake-timer', ['--if-lost'], { env, encoding: 'utf8' }).stdout;
  assert.deepEqual([check(), check()], ['systemctl restart --no-block proxroll-queue.timer\n', '']);
});
