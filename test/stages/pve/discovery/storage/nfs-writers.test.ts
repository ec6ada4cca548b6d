import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readNfsWriters } from '../../../../../src/stages/pve/discovery/storage/nfs-writers.ts';
import { EngineHarness } from '../../../../engine/harness.ts';
import { createAnsweringHost } from '../../../../support/answering-host.ts';

const connect = (...clients: readonly string[]): string => clients.map((client) => `0 0 192.0.2.5:2049 ${client}:890\n`).join('');
const nobody = { clients: [], isMeasured: true };

for (const [what, established] of [
  ['no client', ''],
  ['unreadable connections', 1],
] as const)
  test(`does not measure a server with ${what}`, async () => {
    const harness = await EngineHarness.create();
    const host = createAnsweringHost('nas', { established, nfsd: 'io 0 0\n' });
    assert.deepEqual([await harness.drive(readNfsWriters(host, harness.context)), harness.elapsedMs], [nobody, 0]);
  });

test('names all clients at once if the server has no counter', async () => {
  const harness = await EngineHarness.create();
  const host = createAnsweringHost('nas', { established: connect('192.0.2.7') });
  const writers = await harness.drive(readNfsWriters(host, harness.context));
  assert.deepEqual([writers, harness.elapsedMs], [{ clients: ['192.0.2.7'], isMeasured: false }, 0]);
});

test('does not take what was written since an old reading for a running transfer', async () => {
  const harness = await EngineHarness.create();
  const read = (bytes: number) =>
    harness.drive(
      readNfsWriters(createAnsweringHost('nas', { established: connect('192.0.2.7'), nfsd: `io 0 ${bytes}\n` }), harness.context),
    );
  await read(0);
  await harness.advance(60_000);
  assert.deepEqual(await read(5000), nobody);
});

for (const [title, namesNode] of [
  ['vm 120 (nas)', false],
  ['vm 121 (files)', true],
] as const)
  test(`a node is ${namesNode ? 'a client of a guest that serves no' : 'no client of a guest that serves a'} storage`, async () => {
    const harness = await EngineHarness.fromScenario(`
storages: { tank: { type: nfs, served-by: 120 } }
guests: { 120: { name: nas, on: pve2, inside: {}, config: { agent: '1' } }, 121: { name: files, on: pve2, storage: tank } }`);
    const address = harness.context.getClusterState().nodes[0]?.address ?? assert.fail('pve1 has no address');
    const { clients } = await harness.drive(
      readNfsWriters(createAnsweringHost(title, { established: connect(address, '192.0.2.7') }), harness.context),
    );
    assert.deepEqual([clients.includes(address), clients.includes('192.0.2.7')], [namesNode, true]);
  });
