import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  describeUnidentifiedStorage,
  listStoragesPossiblyServed,
  suggestNamingStorageServer,
} from '../../../src/gates/storage/unidentified-storages.ts';
import type { GuestFacts } from '../../../src/model/guests/guest.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { clusterState, config, guest, storage, volume } from '../../builders/cluster.ts';

const onTank = { configFacts: { volumes: [volume('scsi0', 'tank')] } };
const [consumer, other, unread] = [guest(101, onTank), guest(110), guest(111, { config: unknownValue('damaged') })];
const settings = config({ guests: { policy: { 102: 'leave' } } });

function list(machine: { vmid?: number; node?: string }, guests: readonly GuestFacts[], shared = true): readonly number[] {
  const cluster = { ...clusterState({ guests, storages: [storage('pve1', 'tank', { shared })] }), unknownStorageTypes: { tank: 'vendor' } };
  return listStoragesPossiblyServed([machine], cluster, settings).flatMap(({ consumers }) => consumers.map(({ vmid }) => vmid));
}

for (const [title, machine, guests, expected] of [
  ['a guest without disks on the storage may serve it', { vmid: 110 }, [consumer, other], [101]],
  ['a machine outside the cluster may serve it', {}, [consumer], [101]],
  ['a guest with disks on the storage does not serve it', { vmid: 101 }, [consumer, guest(103, onTank)], []],
  ['a node does not count as its server', { node: 'pve1' }, [consumer], []],
  [
    'a stopped guest does not need the storage',
    { vmid: 110 },
    [guest(101, { ...onTank, status: knownValue({ kind: 'stopped' }) }), other],
    [],
  ],
  ['the policy leave accepts that a guest hangs', { vmid: 110 }, [guest(102, onTank), other], []],
  ['a guest with an unreadable configuration may need the storage', { vmid: 110 }, [other, unread], [111]],
  ['a guest with an unreadable configuration may serve the storage', { vmid: 111 }, [consumer, unread], [101, 111]],
  ['a guest with an unreadable configuration does not depend on itself', { vmid: 111 }, [unread], []],
] as const)
  test(title, () => assert.deepEqual(list(machine, guests), expected));

test('a storage that is not shared has no server', () => assert.deepEqual(list({ vmid: 110 }, [consumer, other], false), []));

const withTank = (shared: boolean, ...guests: readonly GuestFacts[]) => ({
  ...clusterState({ guests, storages: [storage('pve1', 'nfs'), storage('pve1', 'tank', { shared })] }),
  unknownStorageTypes: { tank: 'vendor' },
});
const tank = { storage: 'tank', type: 'vendor', consumers: [consumer] };

test('lists a storage that is shared itself, has consumers, and that any one of the machines may serve', () => {
  const machines = [{ node: 'pve1' }, { vmid: 110 }];
  assert.deepEqual(listStoragesPossiblyServed(machines, withTank(true, consumer), settings), [tank]);
  assert.deepEqual(listStoragesPossiblyServed(machines, withTank(false, consumer), settings), []);
  assert.deepEqual(listStoragesPossiblyServed(machines, withTank(true, other), settings), []);
});

test('names the consumers, and the setting that identifies the server', () => {
  assert.equal(describeUnidentifiedStorage(tank), 'storage tank of the unknown type vendor, which has the disks of vm 101');
  assert.match(suggestNamingStorageServer(tank), /^name its server with storage_servers: \{ tank: ADDRESS \}/);
});
