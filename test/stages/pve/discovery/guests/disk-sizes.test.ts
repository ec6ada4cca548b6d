import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterState } from '../../../../../src/model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../../../src/model/guests/guest.ts';
import { valueOrDefault } from '../../../../../src/model/query-result.ts';
import type { Shell } from '../../../../../src/ports/shell.ts';
import { addMissingDiskSizes, copyKnownDiskSizes } from '../../../../../src/stages/pve/discovery/guests/disk-sizes.ts';
import { clusterState, config, guest, storage } from '../../../../builders/cluster.ts';

const withDetached = (vmid: number, volume: string, node = 'pve1') =>
  guest(vmid, {
    node,
    configFacts: { volumes: [{ key: 'unused0', storage: volume.split(':')[0] ?? '', volume, use: 'disk', declaredShared: false }] },
  });
const withGuests = (...guests: readonly GuestFacts[]) => clusterState({ guests });
const listSizes = ({ config: facts }: GuestFacts) =>
  facts.known ? facts.value.volumes.map(({ bytes, sizeUnknownBecause }) => bytes ?? sizeUnknownBecause) : [];
const table = 'Volid Format Type Size VMID\nlocal-lvm:vm-101-disk-3 raw images 4096 101\nlocal-lvm:vm-102-disk-1 raw images 512 102\n';
const home = withGuests(withDetached(101, 'local-lvm:vm-101-disk-3'));
const moved = withDetached(101, 'local-lvm:vm-101-disk-1', 'pve2');

/** Only the storages of pve1 can be listed. */
async function read(cluster: ClusterState, policy = 'migrate-with-disks', previous?: ClusterState) {
  const asked: string[] = [];
  const run: Shell['run'] = ({ name }, { argv }) => {
    asked.push(`${name}: ${argv.join(' ')}`);
    return Promise.resolve({ exitCode: name === 'pve1' ? 0 : 255, stdout: table, stderr: 'lvs failed', tookMs: 1 });
  };
  const reachable = ['pve1', 'pve2'].map((name) => ({ shell: { run } as Shell, host: { name, own: name === 'pve1' } }));
  const result = await addMissingDiskSizes(cluster, reachable, config({ guests: { policy: { all: policy } } }), previous);
  return { asked, result, sizes: valueOrDefault(result.guests, []).flatMap(listSizes) };
}

test('asks a storage once for all its detached disks, also under a policy that might be changed to copy them', async () => {
  const both = withGuests(withDetached(101, 'local-lvm:vm-101-disk-3'), withDetached(102, 'local-lvm:vm-102-disk-1'));
  const { asked, sizes } = await read(both, 'migrate');
  assert.deepEqual({ asked, sizes }, { asked: ['pve1: pvesm list local-lvm'], sizes: [4096, 512] });
});

test('asks nothing about a disk on shared storage, or a guest that stays on its node', async () => {
  assert.deepEqual((await read(withGuests(withDetached(101, 'nfs:101/vm-101-disk-3.raw')))).asked, []);
  assert.deepEqual((await read(home, 'shutdown')).asked, []);
});

test('says why a size stays unknown', async () => {
  const guests = [withDetached(103, 'local-lvm:vm-103-disk-0'), withDetached(104, 'local-lvm:vm-104-disk-0', 'pve3')];
  assert.deepEqual((await read(withGuests(...guests))).sizes, [
    'pvesm list local-lvm on pve1 shows no size for local-lvm:vm-103-disk-0',
    'pve3 is not responding',
  ]);
  assert.match(String((await read(withGuests(moved))).sizes), /lvs failed/);
  const { asked, sizes } = await read({
    ...home,
    storages: clusterState({ storages: [storage('pve1', 'local-lvm', { available: false })] }).storages,
  });
  assert.deepEqual({ asked, sizes }, { asked: [], sizes: ['storage local-lvm is not available on pve1'] });
});

test('reuses a size until the guest moves, and keeps it if the storage then fails to answer', async () => {
  const { result: previous } = await read(home);
  const again = await read(home, 'migrate-with-disks', previous);
  assert.deepEqual([again.asked, again.sizes], [[], [4096]]);
  const away = await read(withGuests(moved), 'migrate-with-disks', previous);
  assert.deepEqual([away.asked, away.sizes], [['pve2: pvesm list local-lvm'], [4096]]);
});

test('carries a size over a migration that renames the volume, but not to another storage or guest', async () => {
  const { result: previous } = await read(home);
  assert.deepEqual(listSizes(copyKnownDiskSizes(moved, previous)), [4096]);
  assert.deepEqual(listSizes(copyKnownDiskSizes(withDetached(101, 'local:101/vm-101-disk-3.raw'), previous)), [undefined]);
  assert.deepEqual(listSizes(copyKnownDiskSizes(withDetached(102, 'local-lvm:vm-102-disk-1'), previous)), [undefined]);
});
