import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultMachineSettings } from '../../../../src/config/guest-patching.ts';
import type { ClusterState } from '../../../../src/model/cluster/cluster-state.ts';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import { findUnmetBackupRequirement, skipGuestsWithoutBackup } from '../../../../src/stages/os-patching/backup/required-backup.ts';
import type { MachineToPatch } from '../../../../src/stages/os-patching/machine/machine.ts';
import { clusterState, config, guest, takenAtMs } from '../../../builders/cluster.ts';

const required = config({ backups: { newest: '2d' } });
const withListing = (backups: NonNullable<ClusterState['backupListings']>[number]['backups']): ClusterState => ({
  ...clusterState(),
  backupListings: [{ storage: 'nas', backups }],
});
const cluster = withListing(knownValue([{ vmid: 101, kind: 'qemu', atMs: takenAtMs - 3_600_000 }]));

const host: MachineToPatch = { title: 'nas', name: 'nas', settings: defaultMachineSettings };
const vm = (vmid: number): MachineToPatch => ({ ...host, title: `vm ${vmid}`, guest: guest(vmid) });
const backedUpByRun = { ...vm(103), settings: { ...defaultMachineSettings, backup: 'nas' } };
const off = { subject: 'printer', why: 'it is off' };
const selection = { machines: [host, vm(101), vm(102), backedUpByRun, vm(104)], skippedMachines: [off] };
const noBackup = 'the guest has no backup from the last 2 d: none was found';

test('skips the guests that have no recent backup and cannot get one', () => {
  const { machines, skippedMachines } = skipGuestsWithoutBackup(selection, required, cluster);
  assert.deepEqual(
    machines.map(({ title }) => title),
    ['nas', 'vm 101', 'vm 103'],
  );
  assert.deepEqual(
    skippedMachines.map(({ subject, why }) => `${subject}: ${why}`),
    ['printer: it is off', `vm 102: ${noBackup}`, `vm 104: ${noBackup}`],
  );
});

test('skips nothing without backups.newest', () => {
  assert.deepEqual(skipGuestsWithoutBackup(selection, config(), cluster), selection);
});

test('checks a guest with the setting backup once its plan has no backup, and no guest twice', () => {
  assert.equal(findUnmetBackupRequirement(backedUpByRun, required, cluster)?.why, noBackup);
  assert.equal(findUnmetBackupRequirement(vm(102), required, cluster), undefined);
});

test('does not take an unreadable storage for a recent backup', () => {
  const reason = findUnmetBackupRequirement(backedUpByRun, required, withListing(unknownValue('timeout')));
  assert.match(reason?.why ?? '', /^cannot tell whether the guest has a recent backup: /);
});
