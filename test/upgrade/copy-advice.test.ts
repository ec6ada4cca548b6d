import assert from 'node:assert/strict';
import { test } from 'node:test';
import { distrustOldCopyAdvice } from '../../src/upgrade/records/copy-advice.ts';

function isOffered(command: string, name = 'proxroll-1'): boolean {
  return distrustOldCopyAdvice([{ text: 'run', command }], 110, name)[0]?.command === command;
}

test('keeps the commands that old releases wrote for a copy', () => {
  for (const command of [
    'pct rollback 110 proxroll-1',
    'pct start 110',
    'qm delsnapshot 110 proxroll-1 --force',
    'ha-manager set ct:110 --state ignored',
    'zfs rollback -r rpool/data/subvol-110-disk-0@proxroll-1',
    'pct set NEW_VMID --onboot 0',
  ])
    assert.equal(isOffered(command), true, command);
  const backup = 'pbs:backup/ct/110/2026-03-01T04:00:00Z';
  assert.equal(isOffered(`pct restore NEW_VMID ${backup} --storage thin --rootfs thin:8 --mp0 tank:4,mp=/srv`, backup), true);
  assert.equal(isOffered(`qmrestore ${backup} NEW_VMID`, backup), true);
});

test('offers no other command, and none for another guest or copy', () => {
  for (const command of [
    'pct destroy 110',
    'pct rollback 111 proxroll-1',
    'pct rollback 110 other',
    'pct start 110 && reboot',
    'pct delsnapshot 110 yearly',
    'zfs rollback -r rpool/ROOT@proxroll-1',
    'pct restore NEW_VMID proxroll-1 --storage $(reboot)',
  ])
    assert.deepEqual(distrustOldCopyAdvice([{ text: 'run', command }], 110, 'proxroll-1'), [{ text: `run: ${command}` }]);
});
