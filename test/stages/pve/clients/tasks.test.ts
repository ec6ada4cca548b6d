import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  pmxcfsVersionQuery,
  activeTasksQuery,
  guestPowerTasksQuery,
  readClusterTasks,
  taskLogQuery,
} from '../../../../src/stages/pve/clients/tasks.ts';
import type { Shell } from '../../../../src/ports/shell.ts';
import { createSimShell } from '../../../../sim/runtime/shell.ts';
import { threeNodeWorld } from '../../../../sim/world/presets.ts';
import { readRecordings, readRecording, toCommandResult } from '../../../support/recorded.ts';
import { createTestWorld } from '../../../sim/test-world.ts';
import { parsed, assertUnparsable } from '../../../clients/command-results.ts';
import { clusterTasksQuery, filterRunningTasks } from '../../../../src/clients/proxmox/tasks.ts';
import { findFailureCauseInLog } from '../../../../src/clients/core/failure-cause.ts';
import { classifyGuestCommandFailure, type GuestCommandFailureKind } from '../../../../src/clients/proxmox/guests/qm-pct.ts';

const recorded = readRecording('pve-9.2', 'pmxcfs-version').stdout;
const before = parsed(pmxcfsVersionQuery, recorded);

for (const [what, from, to, moved] of [
  ['a guest that has moved', '"vmlist": 15', '"vmlist": 16', ['files']],
  ['a word of the HA manager', '"ha/manager_status": 1', '"ha/manager_status": 2', ['files']],
  ['a task', '"tasklist": 53', '"tasklist": 54', ['tasks']],
  ['a node that has left', '"clinfo": 9', '"clinfo": 10', ['files', 'tasks']],
  ['pmxcfs that has started anew', '"starttime": 1797606970', '"starttime": 1797608000', ['files', 'tasks']],
  ['what a node tells of its network', '"kv/network": 46', '"kv/network": 47', []],
] as const)
  test(`${what} changes the counters of ${moved.length === 0 ? 'nothing' : moved.join(' and ')}`, () => {
    const after = parsed(pmxcfsVersionQuery, recorded.replace(from, to));
    assert.deepEqual(
      (['files', 'tasks'] as const).filter((key) => after[key] !== before[key]),
      moved,
    );
  });

test('refetches tasks only if a node has published new ones or that is unknown', async () => {
  const { world, clock } = createTestWorld(threeNodeWorld);
  const inner = createSimShell(world, { ownNode: 'pve1' });
  let asked = 0;
  let isBroken = false;
  const shell: Shell = {
    ...inner,
    run: async (host, command) => {
      if (command.argv[0] === 'pvesh') asked++;
      const answer = await inner.run(host, command);
      return isBroken && command.argv[0] === 'cat' ? { ...answer, stdout: 'nonsense' } : answer;
    },
  };
  const own = { shell, host: { name: 'pve1', own: true } };
  const readTasks = () => clock.drive(readClusterTasks(own));
  assert.deepEqual(await readTasks(), []);
  await readTasks();
  assert.equal(asked, 1);
  world.tasks.start(world.node('pve2'), 'vzdump', '101');
  assert.deepEqual(
    (await readTasks()).map(({ type }) => type),
    ['vzdump'],
  );
  isBroken = true;
  await readTasks();
  await readTasks();
  assert.equal(asked, 4);
});

const moving = 'UPID:pve2:00000466:0004B0DB:6B016B61:qmigrate:100:root@pam:';

test('lists the unfinished tasks of a node', () => {
  const text = `${moving} 0\nUPID:pve2:00000434:0004A4D9:6B016B43:qmstart:100:root@pam: 1 6B016B43 OK\nUPID:pve2:00000435:0004A4DA:6B016B44:vzdump::root@pam: 0 6B016B50\nUPID:pve2:00000436:0004A4DB:6B016B45:qmstop:100:root@pam: 1 6B016B46 got timeout\n`;
  assert.deepEqual(parsed(activeTasksQuery, text), [
    { upid: moving, node: 'pve2', type: 'qmigrate', id: '100', user: 'root@pam', startedAtS: 1_795_255_137 },
  ]);
});

test("parses a task from the cluster's task list", () => {
  const running = filterRunningTasks(parsed(clusterTasksQuery, readRecording('pve-9.2', 'midmig-cluster-tasks').stdout));
  assert.ok(running.length > 0);
  assert.deepEqual(parsed(activeTasksQuery, running.map(({ upid }) => `${upid} 0\n`).join('')), running);
});

test('does not treat a malformed line as an empty task list', () => {
  const command = 'cat /var/log/pve/tasks/active';
  assertUnparsable(() => parsed(activeTasksQuery, 'UPID:pve2:soon\n'), { command, field: /task/ });
});

const query = taskLogQuery({ node: 'pve1', upid: 'UPID:pve1:000007AE:0004CAF5:6B016BA4:qmigrate:100:root@pam:' });

test('requests the whole task log, because the error is at its end', () => {
  const asked =
    'pvesh get /nodes/pve1/tasks/UPID:pve1:000007AE:0004CAF5:6B016BA4:qmigrate:100:root@pam:/log --output-format json --limit 0';
  assert.equal(query.command.argv.join(' '), asked);
});

test('reads a recorded task log to its end', () => {
  const log = query.parse(toCommandResult(readRecording('pve-9.2-unread', 'pvesh-task-log-qmigrate')), 'pve1');
  assert.match(log, /^2026-11-21 09:55:05 conntrack .*\n[^]*\nTASK OK$/);
});

const refusals: readonly [name: string, refusal: GuestCommandFailureKind, cause: string][] = [
  ['q-noquorum-qm-migrate', 'no-quorum', 'cluster not ready - no quorum?'],
  ['q-pve3linkdown-qm-migrate', 'unreachable', 'ssh: connect to host 10.99.0.13 port 22: No route to host'],
  ['qm-migrate-hostkey-missing', 'unreachable', 'Host key verification failed.'],
  ['qm-migrate-102-stopped', 'other', "can't migrate VM which uses local devices: hostpci0"],
  ['qm-migrate-101-stopped', 'other', "can't migrate local disk 'local:iso/local.iso': local cdrom image"],
  ['qm-migrate-109-storage-missing-stopped', 'other', "storage 'onlypve12' is not available on node 'pve3'"],
  ['qm-start-105-locked', 'other', 'VM is locked (backup)'],
  ['qm-migrate-samenode', 'other', 'target: target is local node.'],
];
for (const [name, refusal, cause] of refusals)
  test(`reports the cause of the failure in the recording ${name}`, () => {
    const { stdout, stderr } = readRecording('pve-9.2-unread', name);
    assert.deepEqual([classifyGuestCommandFailure(stdout + stderr), findFailureCauseInLog(stdout + stderr)], [refusal, cause]);
  });

test('never reports a recorded migration failure without a specific cause', () => {
  const failed = readRecordings('pve-9.2-unread').filter(({ command, exitCode }) => / migrate /.test(command) && exitCode !== 0);
  assert.ok(failed.length > 10);
  for (const { name, stdout, stderr } of failed) {
    const cause = findFailureCauseInLog(stdout + stderr);
    assert.doesNotMatch(cause, /migration (aborted|problems|finished)|check log|^\d{4}-|ERROR/, name);
  }
});

test('reads the starts and stops of guests in the order in which they began', () => {
  const text = [
    'UPID:pve1:000003EA:00000BBA:00000020:vzstop:110:root@pam: 00000021 OK',
    'UPID:pve1:000003E9:00000BB9:00000010:qmstart:111:ops@pve!token: 00000022 start failed: QEMU exited with code 1',
    'UPID:pve1:000003EB:00000BBB:00000030:qmshutdown:111:root@pam: 00000031 OK',
  ].join('\n');
  assert.deepEqual(parsed(guestPowerTasksQuery, text), [
    { vmid: 111, request: 'start', startedAtS: 16 },
    { vmid: 110, request: 'stop', startedAtS: 32 },
    { vmid: 111, request: 'stop', startedAtS: 48 },
  ]);
});
