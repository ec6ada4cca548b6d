import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clusterResourcesQuery, parseGuestStatus } from '../../../../src/clients/proxmox/cluster/cluster-resources.ts';
import { toCommandResult, readRecording } from '../../../support/recorded.ts';
import { assertUnparsable, parsed } from '../../command-results.ts';

const command = 'pvesh get /cluster/resources --output-format json';

function rowsOf(name: string): unknown[] {
  return JSON.parse(readRecording('pve-9.2', name).stdout) as unknown[];
}

test('separates and sorts guests, nodes and storages, and ignores other resources', () => {
  const { guests, nodes, storages } = clusterResourcesQuery.parse(toCommandResult(readRecording('pve-9.2', 'stale-10s-resources')), 'pve1');
  assert.deepEqual(
    guests.map((guest) => guest.vmid),
    [100, 101, 102, 103, 104, 105, 106],
  );
  assert.deepEqual(guests[0], {
    vmid: 100,
    kind: 'qemu',
    node: 'pve1',
    name: 'tiny100',
    status: 'running',
    maxMemoryBytes: 67108864,
    usedBytes: 82624512,
    template: false,
    tags: ['bar', 'foo'],
    lock: 'migrate',
  });
  assert.deepEqual(
    nodes.map((node) => [node.name, node.status, node.memoryBytes === undefined]),
    [
      ['pve1', 'online', false],
      ['pve2', 'online', false],
      ['pve3', 'offline', true],
    ],
  );
  assert.deepEqual(storages[1], {
    node: 'pve1',
    storage: 'shared',
    plugin: 'dir',
    shared: true,
    available: true,
    content: ['backup', 'images', 'iso', 'rootdir', 'snippets', 'vztmpl'],
    capacity: { totalBytes: 270553174016, freeBytes: 232531918848 },
  });
});

for (const name of ['stale-10s-resources', 'pvesh-cluster-resources', 'partition-majority-resources'])
  test(`the order of the rows of ${name} does not matter`, () => {
    const rows = rowsOf(name);
    const expected = parsed(clusterResourcesQuery, JSON.stringify(rows));
    assert.deepEqual(parsed(clusterResourcesQuery, JSON.stringify([...rows].reverse())), expected);
    const middle = Math.floor(rows.length / 2);
    assert.deepEqual(parsed(clusterResourcesQuery, JSON.stringify([...rows.slice(middle), ...rows.slice(0, middle)])), expected);
  });

test('uses the larger of the usage figures from a guest and its node, if there are any', () => {
  const { guests } = parsed(
    clusterResourcesQuery,
    '[{"type":"qemu","vmid":7,"node":"a","mem":10,"memhost":20},{"type":"lxc","vmid":8,"node":"a","mem":30},{"type":"qemu","vmid":9,"node":"a","mem":0,"memhost":0}]',
  );
  assert.deepEqual(
    guests.map(({ usedBytes }) => usedBytes),
    [20, 30, undefined],
  );
});

test('missing memory is unknown and not zero', () => {
  const { guests, nodes } = parsed(
    clusterResourcesQuery,
    '[{"type":"qemu","vmid":"7","node":"a"},{"type":"node","node":"a","maxmem":"10"}]',
  );
  assert.deepEqual(guests, [{ vmid: 7, kind: 'qemu', node: 'a', template: false, tags: [] }]);
  assert.deepEqual(nodes, [{ name: 'a', status: 'unknown', maxMemoryBytes: 10 }]);
});

for (const [written, template] of [
  ['1', true],
  ['"1"', true],
  ['true', true],
  ['0', false],
  ['"0"', false],
  ['""', false],
  ['false', false],
  ['null', false],
] as const)
  test(`a flag written as ${written} is ${template}`, () =>
    assert.equal(
      parsed(clusterResourcesQuery, `[{"type":"lxc","vmid":7,"node":"a","template":${written}}]`).guests[0]?.template,
      template,
    ));

test('accepts a type added by a later release', () =>
  assert.deepEqual(parsed(clusterResourcesQuery, '[{"type":"hologram","id":1}]'), { guests: [], nodes: [], storages: [] }));

test('rejects an invalid row and names its position and field', () => {
  assertUnparsable(() => parsed(clusterResourcesQuery, '[{"type":"node","node":"a"},{"type":"qemu","vmid":"many","node":"a"}]'), {
    command,
    field: /^\[1\]\.vmid$/,
  });
  assertUnparsable(() => parsed(clusterResourcesQuery, '[{"type":"qemu","vmid":1}]'), { command, field: /^\[0\]\.node$/ });
  for (const row of [{ type: 'node' }, { type: 'qemu', vmid: 1 }, { type: 'storage', storage: 'local' }])
    assertUnparsable(() => parsed(clusterResourcesQuery, JSON.stringify([{ ...row, node: 'a;id' }])), { command, field: /^\[0\]\.node$/ });
  assertUnparsable(() => parsed(clusterResourcesQuery, '[{"node":"a"}]'), { command, field: /^\[0\]\.type$/ });
  assertUnparsable(() => parsed(clusterResourcesQuery, '[{"type":"node","node":"a"'), { command, field: /^the JSON$/ });
});

test('ignores the status of a guest whose node does not respond', () => {
  assert.equal(parseGuestStatus('unknown').known, false);
  assert.equal(parseGuestStatus(undefined).known, false);
  assert.deepEqual(parseGuestStatus('paused'), { known: true, value: { kind: 'paused' } });
  assert.deepEqual(parseGuestStatus('io-error'), { known: true, value: { kind: 'odd', word: 'io-error' } });
});
