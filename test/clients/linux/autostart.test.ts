import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mountsExpectedAfterBootQuery, systemdServiceByProcessQuery } from '../../../src/clients/linux/autostart.ts';
import { dataFileSystemMountsQuery } from '../../../src/clients/linux/os-facts.ts';
import { parsed } from '../command-results.ts';
import { containerFactsQuery, getContainerServiceName } from '../../../src/clients/linux/containers.ts';

test('finds the service of a process in every cgroup format', () => {
  const lines = [
    '      1       0 0::/init.scope',
    '    612       1 0::/system.slice/ssh.service',
    '    700       1 12:pids:/system.slice/system-getty.slice/getty@tty1.service,1:name=systemd:/system.slice/system-getty.slice/getty@tty1.service',
    '    801     612 0::/user.slice/user-0.slice/session-3.scope',
    '    802       1 0::/user.slice/user-1000.slice/user@1000.service/app.slice/shop.service',
    '    803       2 -',
  ];
  const found = parsed(systemdServiceByProcessQuery, `${lines.join('\n')}\n`);
  assert.deepEqual(
    found.map(({ service }) => service),
    [undefined, 'ssh.service', 'getty@tty1.service', undefined, 'shop.service of user 1000', undefined],
  );
  assert.deepEqual(found[1], { pid: 612, parent: 1, service: 'ssh.service' });
});

test('counts only the fstab entries that are mounted at every boot', () => {
  const lines = [
    '# <file system> <mount point> <type> <options> <dump> <pass>',
    'UUID=1 / ext4 errors=remount-ro 0 1',
    'UUID=2 none swap sw 0 0',
    'UUID=3 /srv/disk ext4 defaults,nofail 0 2',
    'UUID=4 /mnt/usb ext4 noauto,user 0 0',
    'nas:/films /mnt/films nfs4 x-systemd.automount,_netdev 0 0',
    'nas:/photos /mnt/photos nfs4 nofail 0 0',
    '//nas/docs\t/mnt/docs\tcifs\tcredentials=/root/smb 0 0',
  ];
  assert.deepEqual(parsed(mountsExpectedAfterBootQuery, lines.join('\n')), ['/', '/srv/disk', '/mnt/docs']);
});

test('leaves out on-demand and per-login mounts', () => {
  const lines = [
    '/dev/sda1 / ext4 rw 0 0',
    'systemd-1 /mnt/films autofs rw 0 0',
    'nas:/films /mnt/films nfs4 rw 0 0',
    '/etc/auto.net /net autofs rw 0 0',
    'nas:/a /net/nas nfs4 rw 0 0',
    'portal /run/user/1000/doc fuse.portal rw 0 0',
  ];
  assert.deepEqual(parsed(dataFileSystemMountsQuery, lines.join('\n')), ['/']);
});

test('reads restart policies, restart counts and health as Docker and Podman print them', () => {
  const lines = [
    '/immich 3 running "2026-12-31T20:00:00.123456789Z" unless-stopped immich:v2 {"Status":"running","Health":{"Status":"unhealthy"}}',
    '/job 0 exited "2026-12-31T20:00:00Z" no busybox {"Status":"exited"}',
    'web 250 restarting "2026-12-31T21:00:00+01:00" always nginx {}',
    '/retry 0 running "2026-12-31T20:00:00Z" on-failure busybox {}',
    'odd 0 created "0001-01-01T00:00:00Z"  busybox {}',
  ];
  assert.deepEqual(
    parsed(containerFactsQuery('docker', ['immich']), lines.join('\n')).map((one) => [
      one.name,
      one.startMode,
      one.state,
      one.restarts,
      one.startedAtMs,
    ]),
    [
      ['immich', 'boot', 'unhealthy', 3, 1_798_747_200_123],
      ['job', 'manual', 'stopped', 0, 1_798_747_200_000],
      ['web', 'boot', 'restarting', 250, 1_798_747_200_000],
      ['retry', 'manual', 'running', 0, 1_798_747_200_000],
      ['odd', 'manual', 'stopped', 0, undefined],
    ],
  );
});

test('tells a removed container from an engine that does not answer', () => {
  const parse = (stderr: string) => containerFactsQuery('docker', ['web']).parse({ exitCode: 1, stdout: '\n', stderr, tookMs: 1 }, 'x');
  assert.deepEqual(parse('Error response from daemon: No such container: web\n'), []);
  assert.throws(() => parse('Cannot connect to the Docker daemon\n'), /Cannot connect/);
});

test('identifies a task by its service and any other container by its name', () => {
  assert.equal(getContainerServiceName('my.app.3.2onlllux6w6haprqyjpzyx2fz'), 'my.app');
  assert.equal(getContainerServiceName('agent.yp7v3m4o0l2c8k1q9w5z6x7a8.2onlllux6w6haprqyjpzyx2fz'), 'agent');
  assert.equal(getContainerServiceName('shop-0a1b2c3d-4e5f-6071-8293-a4b5c6d7e8f9'), 'shop');
  assert.equal(getContainerServiceName('immich_server.1'), 'immich_server.1');
});
