/** A name from a machine is one argument of an advised command, whatever it contains. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clusterMembersQuery } from '../../src/clients/proxmox/cluster/pmxcfs.ts';
import { formatClearHaErrorHint } from '../../src/model/guests/guest.ts';
import { formatBackupRemoval } from '../../src/stages/os-patching/clients/vzdump.ts';
import { formatDeleteSnapshotCommand } from '../../src/stages/os-patching/snapshots/snapshot-steps.ts';
import { parsed } from '../clients/command-results.ts';

test('quotes the name of a snapshot', () => {
  assert.equal(String(formatDeleteSnapshotCommand({ kind: 'lxc', vmid: 110 }, 'old; reboot')), "pct delsnapshot 110 'old; reboot'");
});

test('quotes the volume of a backup', () => {
  assert.match(String(formatBackupRemoval('pve1', 'nas:backup/a $(reboot).tar')), /; pvesm free 'nas:backup\/a \$\(reboot\)\.tar'$/);
});

test('quotes the ID of an HA resource', () => {
  assert.match(String(formatClearHaErrorHint('vm:100;reboot')), /^ha-manager set 'vm:100;reboot' --state disabled/);
});

test('refuses a member whose name is not a host name', () => {
  const nodelist = { pve1: { id: 1, online: 1 }, 'pve2;reboot': { id: 2, online: 1 } };
  const members = { nodename: 'pve1', cluster: { name: 'prod', version: 7, quorate: 1 }, nodelist };
  assert.throws(() => parsed(clusterMembersQuery, JSON.stringify(members)), /nodelist/);
  assert.throws(() => parsed(clusterMembersQuery, '{"nodename":"pve1;reboot"}'), /nodename/);
});
