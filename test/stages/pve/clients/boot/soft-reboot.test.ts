import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommandFailedError } from '../../../../../src/clients/core/command.ts';
import {
  hasPendingNetworkConfigQuery,
  softRebootUnsafeUnitsQuery,
  runningProgramsQuery,
  isWatchdogUnstoppableQuery,
} from '../../../../../src/stages/pve/clients/boot/soft-reboot.ts';
import { assertUnparsable, parsed } from '../../../../clients/command-results.ts';

const missing = { exitCode: 1, stderr: 'cat: /sys/class/watchdog/watchdog0/nowayout: No such file or directory' };

test('assumes that a watchdog stays on unless the kernel says that it can be disabled', () => {
  assert.equal(parsed(isWatchdogUnstoppableQuery, '247:0\n0\n'), false);
  assert.equal(parsed(isWatchdogUnstoppableQuery, '247:0\n1\n'), true);
  assert.equal(parsed(isWatchdogUnstoppableQuery, '247:0\n', missing), true, 'the kernel does not tell');
  assert.equal(parsed(isWatchdogUnstoppableQuery, '', missing), false, 'there is none');
  assert.throws(() => parsed(isWatchdogUnstoppableQuery, '', { exitCode: 127 }), CommandFailedError);
});

test('detects pending network settings from their file', () => {
  assert.equal(parsed(hasPendingNetworkConfigQuery, '/etc/network/interfaces.new\n'), true);
  const stderr = "stat: cannot statx '/etc/network/interfaces.new': No such file or directory";
  assert.equal(parsed(hasPendingNetworkConfigQuery, '', { exitCode: 1, stderr }), false);
});

test('lists the active services that a soft reboot would not restart', () => {
  const units = 'Id=zfs-mount.service\nConflicts=\nActiveState=active\n\nId=ovs-vswitchd.service\nConflicts=\nActiveState=inactive\n';
  assert.deepEqual(parsed(softRebootUnsafeUnitsQuery, units), ['zfs-mount.service']);
  assert.deepEqual(parsed(softRebootUnsafeUnitsQuery, units.replace('Conflicts=', 'Conflicts=umount.target')), []);
});

test('does not count PID 1 or kernel threads as surviving processes', () => {
  const rows =
    '      1       0  864000 systemd\n      2       0  864000 kthreadd\n     17       2  864000 kworker/0:1-events\n    812       1      12 pve-ha-lrm\n';
  assert.deepEqual(parsed(runningProgramsQuery, rows), [{ name: 'pve-ha-lrm', forS: 12 }]);
  assertUnparsable(() => parsed(runningProgramsQuery, 'odd\n'), { command: 'ps -e -o pid=,ppid=,etimes=,comm=', field: /^a process$/ });
});
