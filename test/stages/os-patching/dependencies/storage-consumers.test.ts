import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findStorageConsumerObstacle } from '../../../../src/stages/os-patching/dependencies/storage-consumers.ts';
import { clusterState, config, guest, volume } from '../../../builders/cluster.ts';

const machine = { name: 'nas', addresses: ['192.0.2.30'] };
const configFacts = { volumes: [volume('scsi0', 'nfs')] };
const [stoppable, migrating] = [guest(101, { configFacts }), guest(102, { configFacts })];
const managed = guest(103, { configFacts, ha: { requested: 'started', crmState: 'started' } });
const settings = config({ guests: { policy: { 101: 'shutdown', 103: 'shutdown' } } });
const move = 'move its configuration entry from guests.patch to machines';
const allow = 'allow the shutdown with guests: { policy: { 102: shutdown } }';
const mustRun = (title: string): string => `this machine stores the disks of ${title}, which must keep running`;

for (const [title, guests, canStopGuests, expected] of [
  ['lets a machine be patched whose consumers may be shut down', [stoppable], true, undefined],
  [
    'names only the consumers that must keep running',
    [stoppable, migrating],
    true,
    { blocker: 'dependency', why: mustRun('vm 102'), remedy: `${allow}, or patch the machine by hand` },
  ],
  [
    'advises no policy for an HA guest',
    [managed],
    true,
    { blocker: 'dependency', why: mustRun('vm 103'), remedy: 'shut down vm 103 before the run, or patch the machine by hand' },
  ],
  [
    'advises both changes for an entry under guests.patch',
    [migrating],
    false,
    { blocker: 'dependency', why: mustRun('vm 102'), remedy: `${move}, and ${allow}` },
  ],
  [
    'does not ask for a policy that is already set',
    [stoppable],
    false,
    {
      blocker: 'dependency',
      why: 'this machine stores the disks of vm 101, and guests are shut down only for an entry under machines',
      remedy: move,
    },
  ],
] as const)
  test(title, () => {
    const cluster = { ...clusterState({ guests }), storageServers: { nfs: '192.0.2.30' } };
    assert.deepEqual(findStorageConsumerObstacle({ machine, guests, canStopGuests }, cluster, settings), expected);
  });
