import assert from 'node:assert/strict';
import { test } from 'node:test';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import type { ClusterState, StorageFacts } from '../../../../../src/model/cluster/cluster-state.ts';
import type { Ports } from '../../../../../src/ports/ports.ts';
import type { Shell } from '../../../../../src/ports/shell.ts';
import { addStoredBackupsToClusterState } from '../../../../../src/stages/pve/discovery/backups/backup-listings.ts';
import { config, guest, node, clusterState, storage } from '../../../../builders/cluster.ts';

const nowS = Math.floor(clusterState().takenAtMs / 1000);
const everywhere = (name: string, differs: Partial<StorageFacts>) =>
  ['pve1', 'pve2'].map((on) => storage(on, name, { content: ['backup'], shared: true, ...differs }));
const state: ClusterState = clusterState({
  nodes: [node('pve1'), node('pve2')],
  guests: knownValue([guest(101)]),
  storages: knownValue([
    ...everywhere('local', { shared: false }),
    ...everywhere('asleep', { available: false }),
    ...everywhere('disks', { content: ['images'] }),
    ...everywhere('pbs', {}),
  ]),
});

/** @param ages The age in hours of VM 101's backups on each storage. Listing any other storage fails. */
async function list(newest: string, ages: Readonly<Record<string, readonly number[]>>, now = state, previous?: ClusterState) {
  const asked: string[] = [];
  const run: Shell['run'] = (host, { argv }) => {
    const name = argv[2]?.split('/')[4] ?? '';
    asked.push(`${host.name} ${name}`);
    const rows = ages[name]?.map((hours) => ({ volid: `${name}:backup/vm/101`, subtype: 'qemu', vmid: 101, ctime: nowS - hours * 3600 }));
    return Promise.resolve({ exitCode: rows === undefined ? 255 : 0, stdout: JSON.stringify(rows) ?? '', stderr: 'timeout', tookMs: 1 });
  };
  const result = await addStoredBackupsToClusterState(
    now,
    { ports: { shell: { run } } as Ports, config: config({ backups: { newest } }) },
    previous,
  );
  const found = result.backupListings?.map(({ backups }) =>
    backups.known ? backups.value.map(({ atMs }) => (nowS - atMs / 1000) / 3600) : backups.why,
  );
  return { asked, found, result };
}

const asleep = 'storage asleep is not available on pve1, pve2';

test('asks no storage when backups are not a condition', async () => {
  assert.deepEqual(await list('any', {}), { asked: [], found: undefined, result: state });
});

test('asks a shared storage once, skips an offline one, and stops when every guest has a backup', async () => {
  const { asked, found } = await list('2d', { pbs: [90, 3, 27] });
  assert.deepEqual({ asked, found }, { asked: ['pve1 pbs'], found: [asleep, [3]] });
});

test('asks each node for its local storage while a backup is missing', async () => {
  assert.deepEqual((await list('2d', { pbs: [90], local: [] })).asked, ['pve1 pbs', 'pve1 local', 'pve2 local']);
});

test('ignores a backup that is dated in the future', async () => {
  assert.deepEqual((await list('2d', { pbs: [-25, 3] })).found, [asleep, [3]]);
});

test('reports a storage that fails as unknown', async () => {
  assert.match(String((await list('2d', { local: [] })).found?.[1]), /^storage pbs cannot be read: pve1: timeout \(/);
  assert.deepEqual((await list('2d', {}, { ...state, storages: unknownValue('no metrics') })).found, ['no metrics']);
});

test('reuses listings within a run until a node logs another backup', async () => {
  const { result } = await list('2d', { pbs: [90], local: [] });
  assert.deepEqual((await list('2d', {}, state, result)).asked, []);
  const logged = node('pve2', { facts: { backups: knownValue([{ vmid: 101, atMs: nowS * 1000, made: true }]) } });
  assert.deepEqual((await list('2d', { pbs: [0] }, { ...state, nodes: [node('pve1'), logged] }, result)).asked, ['pve1 pbs']);
});
