import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rebootRequiringPackageInstallTimesQuery, unmergedConffilesQuery } from '../../../src/clients/apt/dpkg.ts';
import { packageNeedsReboot } from '../../../src/model/reboot-packages/reboot-packages.ts';
import { runningExecutablesQuery, replacedExecutableProcessesQuery, vmProcessesQuery } from '../../../src/clients/linux/processes.ts';
import { knownValue } from '../../../src/model/query-result.ts';
import { node, clusterState } from '../../builders/cluster.ts';
import { runCheck } from '../../stages/pve/preflight-checks/check-table.ts';
import { assertUnparsable, parsed } from '../command-results.ts';

const stale =
  '/proc/1234 /usr/bin/qemu-system-x86_64 (deleted)\n/proc/77 /usr/bin/ceph-osd (deleted)\n/proc/78 /usr/bin/ceph-osd (deleted)\n';

test('lists processes running replaced binaries, even if another process exits meanwhile', () => {
  const rows = [
    { pid: 1234, program: '/usr/bin/qemu-system-x86_64' },
    { pid: 77, program: '/usr/bin/ceph-osd' },
    { pid: 78, program: '/usr/bin/ceph-osd' },
  ];
  assert.deepEqual(parsed(replacedExecutableProcessesQuery, stale), rows);
  const ended = { exitCode: 1, stdout: stale, stderr: "find: '/proc/99': No such file or directory\n", tookMs: 1 };
  assert.deepEqual(replacedExecutableProcessesQuery.parse(ended, 'pve1'), rows);
  assertUnparsable(() => parsed(replacedExecutableProcessesQuery, 'hello\n'), {
    command: replacedExecutableProcessesQuery.command.argv.join(' '),
    field: /process/,
  });
});

test('lists each running program once, including replaced ones, and skips kernel threads', () => {
  const stdout = '/usr/bin/node\n/usr/sbin/cron\n/usr/bin/node (deleted)\n';
  const stderr = "find: '/proc/2/exe': No such file or directory\n";
  assert.deepEqual(runningExecutablesQuery.parse({ exitCode: 1, stdout, stderr, tookMs: 1 }, 'web'), ['/usr/bin/node', '/usr/sbin/cron']);
  assert.throws(() => runningExecutablesQuery.parse({ exitCode: 1, stdout: '', stderr, tookMs: 1 }, 'web'));
});

test('finds the process of each VM by its pid file, and none if no VM ever ran', () => {
  assert.deepEqual(parsed(vmProcessesQuery, '/run/qemu-server/101.pid:1234\n/run/qemu-server/102.pid:4321\n'), {
    '101': 1234,
    '102': 4321,
  });
  const none = { exitCode: 2, stdout: '', stderr: 'grep: /run/qemu-server: No such file or directory\n', tookMs: 1 };
  assert.deepEqual(vmProcessesQuery.parse(none, 'pve1'), {});
});

test('ignores other files next to the pid file of a VM', () => {
  const beside = [
    '/run/qemu-server/101.swtpm.pid:1200',
    '/run/qemu-server/qsd-101.pid:1201',
    '/run/qemu-server/qsd-vm-102-efi-enroll.pid:1202',
    '/run/qemu-server/virtiofsd/vm101-fs0.pid:1203',
    '/run/qemu-server/vzdumptmp4711/102.pid:1204',
  ];
  assert.deepEqual(parsed(vmProcessesQuery, [...beside, '/run/qemu-server/101.pid:1234', ''].join('\n')), { '101': 1234 });
  assert.deepEqual(parsed(vmProcessesQuery, [...beside, ''].join('\n')), {});
  for (const line of ['/run/qemu-server/101.pid:none', '/run/qemu-server/101.pid:', '/run/qemu-server: 1234'])
    assertUnparsable(() => parsed(vmProcessesQuery, `${line}\n`), { command: vmProcessesQuery.command.argv.join(' '), field: /pid file/ });
});

test('reports VMs on an old QEMU and daemons on old binaries as separate findings', () => {
  const facts = {
    staleProcesses: knownValue(parsed(replacedExecutableProcessesQuery, stale)),
    vmProcesses: knownValue(parsed(vmProcessesQuery, '/run/qemu-server/101.pid:1234\n/run/qemu-server/102.pid:4321\n')),
  };
  const found = runCheck('replaced-programs', { cluster: clusterState({ nodes: [node('pve1'), node('pve2', { facts }), node('pve3')] }) });
  assert.deepEqual(
    found.map(({ severity, headline, evidence }) => [severity, headline, evidence]),
    [
      ['info', '1 VM on pve2 runs an older QEMU version than the one installed', 'vm 101; migrate a VM to use the new version'],
      [
        'info',
        '2 processes on pve2 run from binaries that an upgrade has replaced',
        'ceph-osd (2); restart them or reboot the node to use the new versions',
      ],
    ],
  );
});

test('does not advise migrating a VM when there is no other node', () => {
  const facts = { staleProcesses: knownValue(parsed(replacedExecutableProcessesQuery, stale)), vmProcesses: knownValue({ '101': 1234 }) };
  const lone = { kind: 'lone' } as const;
  const [qemu] = runCheck('replaced-programs', { cluster: clusterState({ membership: lone, nodes: [node('pve1', { facts })] }) });
  assert.equal(qemu?.evidence, 'vm 101; stop and start a VM to use the new version');
});

test('lists installation times without the architecture suffix', () => {
  assert.deepEqual(
    parsed(rebootRequiringPackageInstallTimesQuery, 'libc6:amd64.md5sums 1763735000.1230000000\nsystemd.md5sums 1763000000.0\n'),
    {
      libc6: 1763735000.123,
      systemd: 1763000000,
    },
  );
  assertUnparsable(() => parsed(rebootRequiringPackageInstallTimesQuery, 'hello\n'), {
    command: rebootRequiringPackageInstallTimesQuery.command.argv.join(' '),
    field: /list of files/,
  });
});
test('microcode, firmware, libc and systemd take a boot to be in use, a shell does not', () =>
  assert.deepEqual(
    ['intel-microcode', 'firmware-linux-free', 'libc6', 'systemd', 'bash', 'libc6-dev', 'systemd-timesyncd'].map((name) =>
      packageNeedsReboot(name),
    ),
    [...[true, true, true, true], ...[false, false, false]],
  ));

test('lists set-aside configuration files with their modification times', () => {
  const text = '/etc/ssh/sshd_config.ucf-dist 1763735000.1230000000\n/etc/default/pve firewall.dpkg-dist 1763735001.0\n';
  assert.equal(parsed(unmergedConffilesQuery, text).length, 2);
  assertUnparsable(() => parsed(unmergedConffilesQuery, 'hello\n'), {
    command: unmergedConffilesQuery.command.argv.join(' '),
    field: /file/,
  });
});
