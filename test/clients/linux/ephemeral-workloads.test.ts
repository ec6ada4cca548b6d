import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { ephemeralCandidatesScript, ephemeralWorkloadsQuery } from '../../../src/clients/linux/ephemeral-workloads.ts';
import { assertProperty } from '../../support/property.ts';
import { parsed } from '../command-results.ts';

type Files = Readonly<Record<string, string>>;

const nowS = 100_000;
const session = '/user.slice/user-0.slice/session-4.scope';

function buildProcess(pid: number | 'self', cgroup: string, command: string, { ageS = 3600, parent = 1 } = {}): Files {
  const comm = (command.split(' ')[0]?.split('/').at(-1) ?? '').slice(0, 15);
  return {
    [`proc/${pid}/stat`]: `7 (${comm}) x) S ${parent} ${'0 '.repeat(17)}${(nowS - ageS) * 100} 0\n`,
    [`proc/${pid}/cgroup`]: `0::${cgroup}\n`,
    [`proc/${pid}/comm`]: `${comm}\n`,
    [`proc/${pid}/cmdline`]: `${command.replaceAll(' ', '\0')}\0`,
  };
}

/** Runs the script on a root folder with these files. Its `ss` and `docker` print the files `sockets` and `containers`. */
function runScript(files: Files): string {
  const root = mkdtempSync(join(tmpdir(), 'ephemeral-'));
  const programs = { 'bin/ss': '#!/bin/sh\ncat sockets', 'bin/docker': '#!/bin/sh\ncat containers', 'bin/podman': '#!/bin/sh\nexit 127' };
  try {
    for (const [path, text] of Object.entries({ ...programs, ...buildProcess('self', '/.lxc', 'sh', { ageS: 0 }), ...files })) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text, { mode: 0o755 });
    }
    const options = { encoding: 'utf8', stdio: 'pipe', env: { PATH: `${root}/bin:/usr/bin:/bin` } } as const;
    return execFileSync('sh', ['-c', ephemeralCandidatesScript, 'ephemeral', root], options);
  } finally {
    rmSync(root, { recursive: true });
  }
}

const listenOn = (address: string): Files => ({ sockets: `LISTEN 0 128 ${address}:5201 0.0.0.0:* users:(("x",pid=7,fd=3))\n` });
const transient = (name: string): Files => ({ [`run/systemd/transient/${name}`]: '' });
const container = (removes: boolean, name = 'game'): Files => ({
  ...buildProcess(6, '/system.slice/containerd.service', '/usr/bin/containerd-shim-runc-v2'),
  ...buildProcess(7, '/system.slice/docker-0123.scope', '/server'),
  containers: `${removes} 7 /${name}\n`,
});
const client = (cgroup: string, ageS: number): Files => buildProcess(8, cgroup, '/usr/bin/docker run --rm game', { ageS });
const pm2 = { ...buildProcess(6, session, 'PM2 v6.0.8: God Daemon'), ...buildProcess(7, session, 'node /opt/app.js', { parent: 6 }) };

const cases: readonly (readonly [title: string, files: Files, expected?: string])[] = [
  ['an ordinary machine', buildProcess(7, '/system.slice/wiki.service', 'node /opt/wiki.js')],
  ['a login shell', buildProcess(7, session, '-bash')],
  ['tmux with an editor', { ...buildProcess(6, session, 'tmux new'), ...buildProcess(7, session, 'vim bot.py', { parent: 6 }) }],
  ["an editor's remote helper", buildProcess(7, session, '/root/.vscode-server/node /root/.vscode-server/server-main.js')],
  ['the SSH server', { ...buildProcess(7, '/system.slice/ssh.service', 'sshd: /usr/sbin/sshd -D'), ...listenOn('0.0.0.0') }],
  ["a desktop's applet", buildProcess(7, session, '/usr/bin/python3 /usr/share/system-config-printer/applet.py')],
  ['a cron job', buildProcess(7, '/system.slice/cron.service', 'python3 /opt/report.py')],
  [
    'a cron job in a session',
    { ...buildProcess(6, session, '/usr/sbin/CROND -n'), ...buildProcess(7, session, './report', { parent: 6 }) },
  ],
  ['a script that has just begun', buildProcess(7, session, 'python3 bot.py', { ageS: 20 })],
  ['a worker in a session', buildProcess(7, session, '/usr/bin/python3 -u /opt/bot.py --token x'), 'program python3 bot.py'],
  ['a worker from pct enter', buildProcess(7, '/.lxc', './bot'), 'program bot'],
  [
    'a server from the console',
    buildProcess(7, '/system.slice/system-container\\x2dgetty.slice/container-getty@1.service', 'java -Xmx2G -jar server.jar'),
    'program java server.jar',
  ],
  ['a program that listens', { ...buildProcess(7, session, 'iperf3 -s'), ...listenOn('*') }, 'program iperf3'],
  ['a forwarded port', { ...buildProcess(7, session, 'ssh -L 5201:a:1 b'), ...listenOn('127.0.0.1') }],
  ['pm2 without a unit', pm2, 'program node app.js'],
  ['pm2 with its unit', { ...pm2, 'etc/systemd/system/multi-user.target.wants/pm2-root.service': '' }],
  [
    'a transient unit',
    { ...transient('sync.service'), ...buildProcess(7, '/system.slice/sync.service', 'sleep 9') },
    'service sync.service',
  ],
  [
    'the job of a transient timer',
    { ...transient('a.service'), ...transient('a.timer'), ...buildProcess(7, '/system.slice/a.service', 'x') },
  ],
  ['a shell in a transient unit', { ...transient('run-u7.service'), ...buildProcess(7, '/system.slice/run-u7.service', '/bin/bash') }],
  ["proxroll's own job", { ...transient('proxroll-a.service'), ...buildProcess(7, '/system.slice/proxroll-a.service', 'apt-get') }],
  ['a container that stays', container(false)],
  ['a container with --rm', container(true), 'container game'],
  ['one that a unit runs', { ...container(true), ...client('/system.slice/game.service', 3610) }],
  ['one that a cron job runs', { ...container(true), ...client('/system.slice/cron.service', 3600) }],
  ['one beside an older client', { ...container(true), ...client('/system.slice/web.service', 9000) }, 'container game'],
  ['one that a login runs', { ...container(true), ...client('/system.slice/ssh.service', 3600) }, 'container game'],
  ["a CI runner's job", container(true, 'GITEA-ACTIONS-TASK-7')],
];

for (const [title, files, expected = ''] of cases)
  test(`${title}: ${expected || 'nothing is lost'}`, () => {
    const found = parsed(ephemeralWorkloadsQuery, runScript(files));
    assert.equal(found.map(({ kind, name }) => `${kind} ${name}`).join(), expected);
  });

test('any command line can be parsed, and its arguments are not printed', () =>
  assertProperty(
    fc.property(fc.string({ unit: 'binary', maxLength: 30 }), (title) => {
      const printed = runScript({ ...buildProcess(7, session, 'x'), 'proc/7/cmdline': `a${title}\0--password\0hunter2\0` });
      assert.ok(parsed(ephemeralWorkloadsQuery, printed).length <= 1);
      assert.doesNotMatch(printed, /hunter2/);
    }),
    25,
  ));
