import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDestructiveCommand } from '../../../src/model/text/destructive-commands.ts';

test('recognises commands that discard data, also inside a longer command line', () => {
  for (const command of [
    'pct rollback 202 proxroll-1 && pct start 202',
    'qm unlock 100; qm delsnapshot 100 proxroll-1 --force',
    "ssh root@pve2 'pvesm free nas:backup/vzdump-lxc-201.tar.zst'",
    'qmrestore nas:backup/vzdump-qemu-100.vma.zst 100 --force',
    'pvecm delnode pve3',
    'proxmox-boot-tool format /dev/sda2',
    'rm -r /etc/pve/nodes/pve3',
  ])
    assert.equal(isDestructiveCommand(command), true, command);
});

test('does not count commands that only read, create or can be undone', () => {
  for (const command of [
    'pct listsnapshot 202',
    'pct restore NEW_VMID nas:backup/vzdump-lxc-201.tar.zst --storage local-lvm',
    'proxroll rollback pve1',
    'systemctl start pve-ha-lrm',
    'rm -f /run/proxroll-guard-1',
  ])
    assert.equal(isDestructiveCommand(command), false, command);
});
