import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeStorageRole } from '../../../src/gates/storage/storage-role.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { guest, volume } from '../../builders/cluster.ts';

const cluster = { guests: knownValue([]), storageServers: { own: '192.0.2.30', spare: '192.0.2.30', remote: '198.51.100.5' } };
const nas = { name: 'nas', vmid: 130, addresses: ['192.0.2.30'] };
const router = { name: 'gate', vmid: 131, addresses: [] };
const onOwn = guest(101, { name: 'web', configFacts: { volumes: [volume('scsi0', 'own')] } });
const onRemote = guest(102, { name: 'db', configFacts: { volumes: [volume('scsi0', 'remote')] } });
const unread = guest(103, { name: 'mail', config: unknownValue('unreadable') });

for (const [machine, consumers, expected] of [
  [nas, [onOwn], 'stores the disks of vm 101 (web)'],
  [router, [onRemote], 'is the router to the storage of vm 102 (db)'],
  [nas, [onRemote, onOwn], 'stores the disks of vm 101 (web) and is the router to the storage of vm 102 (db)'],
  [nas, [unread], 'stores the disks of vm 103 (mail)'],
  [router, [unread], 'is the router to the storage of vm 103 (mail)'],
] as const)
  test(`says that ${machine.name} ${expected}`, () => {
    assert.equal(describeStorageRole(machine, consumers, cluster), expected);
  });
