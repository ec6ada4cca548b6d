/** Compares the guests, nodes and storages read from the cluster's files with what the Proxmox VE API reports. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pvestatdStatusQuery } from '../../../../src/clients/proxmox/cluster/status-broadcast.ts';
import { clusterConfigQuery } from '../../../../src/clients/proxmox/cluster/cluster-config.ts';
import { clusterResourcesQuery, type ClusterResources } from '../../../../src/clients/proxmox/cluster/cluster-resources.ts';
import { runQuery, runQueries, type Query } from '../../../../src/clients/core/query.ts';
import {
  readClusterResources,
  guestPoolsQuery,
  clusterResourceFileQueries,
  buildClusterResourcesFromFiles,
} from '../../../../src/clients/proxmox/cluster/resource-files.ts';
import { knownValue, unknownValue, valueOrDefault } from '../../../../src/model/query-result.ts';
import { createSimShell } from '../../../../sim/runtime/shell.ts';
import { GiB } from '../../../../sim/world/spec.ts';
import { fiveNodeWorld, threeNodeWorld, presetWorlds } from '../../../../sim/world/presets.ts';
import { toCommandResult, createReplayShell, readRecording, readRecordings } from '../../../support/recorded.ts';
import { createTestWorld } from '../../../sim/test-world.ts';
import { parsed } from '../../command-results.ts';

const grepped = (path: string, text: string) =>
  text
    .trimEnd()
    .split('\n')
    .map((line) => `/etc/pve/${path}:${line}\n`)
    .join('');

for (const version of ['pve-8-files', 'pve-9-files'])
  test(`derives the same resources from the files of ${version} as Proxmox VE did`, async () => {
    // The pools were recorded with -s, which changes nothing when the file can be read, and the configuration without backup jobs.
    const recordings = readRecordings(version).map((one) => ({
      ...one,
      command: one.command
        .replace('grep -s ^pool:', 'grep ^pool:')
        .replace(/vnets\.cfg \S+storage\.cfg$/, '$& /etc/pve/jobs.cfg /etc/pve/vzdump.cron'),
    }));
    const own = { shell: createReplayShell(recordings), host: { name: 'pve1', own: true } };
    const ofPvesh = await runQuery(own, clusterResourcesQuery);
    // In the release 9 recording, guest 106 has no status row, so only its config shows that it is a template.
    const guests = ofPvesh.guests.map((row) => (row.vmid === 106 ? { ...row, template: true } : row));
    assert.deepEqual(buildClusterResourcesFromFiles(await runQueries(own, clusterResourceFileQueries)), { ...ofPvesh, guests });
  });

test('reads the broadcasts of three real nodes with their timestamps', () => {
  const { guests, nodes, storages } = pvestatdStatusQuery.parse(
    toCommandResult(readRecording('pve-9.2', 'pmxcfs-rrd-three-nodes')),
    'pve1',
  );
  assert.deepEqual([...guests.keys()].sort(), [100, 101, 102, 103]);
  assert.deepEqual(guests.get(101), {
    writtenAtS: 1_797_607_463,
    name: 'db',
    status: 'running',
    template: false,
    maxMemoryBytes: 134_217_728,
    memoryBytes: 247_234_560,
    hostMemoryBytes: 247_234_560,
  });
  assert.deepEqual(nodes.get('pve3'), {
    writtenAtS: 1_797_607_462,
    uptimeS: 593,
    processors: 2,
    memoryBytes: 5_847_461_888,
    maxMemoryBytes: 25_275_895_808,
  });
  assert.deepEqual(storages.get('pve1/shared'), { writtenAtS: 1_797_607_454, totalBytes: 270_553_174_016, usedBytes: 31_754_129_408 });
  assert.equal(storages.size, 6);
});

/** Reads one simulated moment twice, from the files and through pvesh. */
async function bothOf(
  at: ReturnType<typeof createTestWorld>,
  node: string,
): Promise<readonly [ClusterResources | undefined, ClusterResources]> {
  const own = { shell: createSimShell(at.world, { ownNode: node }), host: { name: node, own: true } };
  const files = await at.clock.drive(runQueries(own, clusterResourceFileQueries));
  const answer = await at.run(node, clusterResourcesQuery.command.argv);
  return [buildClusterResourcesFromFiles(files), clusterResourcesQuery.parse({ ...answer, tookMs: 0 }, node)];
}

for (const [name, spec] of Object.entries({ ...presetWorlds, fiveNodes: fiveNodeWorld }).filter(
  ([, { nodes }]) => Object.keys(nodes).length > 0,
))
  test(`files and pvesh always agree in the simulated ${name}, in any node state`, async () => {
    const at = createTestWorld(spec);
    const names = at.world.nodes.map((node) => node.name);
    const [first = '', last = ''] = [names[0], names.at(-1)];
    for (const passMs of [0, 7_000, 30_000, 200_000, 200_000, 60_000]) {
      await at.clock.pass(passMs);
      if (passMs === 7_000 && names.length > 1) at.world.boot.cutPower(at.world.node(last), 'power', false);
      if (passMs === 60_000 && names.length > 1) at.world.nodeCameUp(last);
      const [files, api] = await bothOf(at, first);
      assert.deepEqual(files, api);
    }
  });

test('rows of both releases in one cluster are read, and of a guest that has both the newer counts', () => {
  const old = 'pve2.3-vm/101:285:db:running:0:1797607400:1:0.05:134217728:1000:1073741824:0:1:2:3:4\n';
  const fresh = 'pve-vm-9.0/101:0:db:stopped:0:1797607463:1:U:134217728:U:1073741824:0:U:U:U:U:U:U:U:U:U:U:U\n';
  for (const text of [`${old}${fresh}`, `${fresh}${old}`]) {
    const row = parsed(pvestatdStatusQuery, text).guests.get(101);
    assert.deepEqual(row, { writtenAtS: 1_797_607_463, name: 'db', status: 'stopped', template: false, maxMemoryBytes: 134_217_728 });
  }
});

for (const name of ['VM 100', 'a:b', 'web:running:x', 'Grüße', '"', 'x'.repeat(250)])
  test(`reads the full name and running state of a guest called ${name.slice(0, 20)}`, () => {
    const row = parsed(pvestatdStatusQuery, `pve2.3-vm/100:5:${name}:running:0:1797607400:1:0.05:10:5:0:0:1:2:3:4\n`).guests.get(100);
    assert.deepEqual([row?.name, row?.status, row?.maxMemoryBytes], [name, 'running', 10]);
  });

const whole = {
  'a form that no release had yet': 'pve-vm-10.0/101:285:db:running:0:1797607463:1\n',
  'rows of something new': 'pve-gpu-9.0/pve1/0:1797607463:1\n',
  'a row that was cut short': 'pve-vm-9.0/101:285:db:running:0:1797607463:1:0.05:1342',
  'figures that are none': 'pve2-storage/pve1/local:1797607463:many:5\n',
};
for (const [what, text] of Object.entries(whole))
  test(`${what} is left to Proxmox VE`, () => assert.throws(() => parsed(pvestatdStatusQuery, text), /cannot parse/));

test('falls back to pvesh when the files are insufficient, and never omits a guest without a config', async () => {
  const at = createTestWorld({ ...threeNodeWorld, guests: { 101: { on: 'pve1', memoryBytes: GiB }, 102: { on: 'pve2' } } });
  const own = { shell: createSimShell(at.world, { ownNode: 'pve1' }), host: { name: 'pve1', own: true } };
  const files = await at.clock.drive(runQueries(own, clusterResourceFileQueries));
  assert.equal(buildClusterResourcesFromFiles({ ...files, broadcast: unknownValue('torn') }), undefined);
  assert.equal(buildClusterResourcesFromFiles({ ...files, configs: knownValue(new Map()) }), undefined);
  const asked: string[] = [];
  const twisted = {
    ...own.shell,
    run: (host: typeof own.host, command: Query<unknown>['command']) => {
      asked.push(command.argv.join(' '));
      return own.shell.run(host, command);
    },
    runAll: async (host: typeof own.host, commands: readonly Query<unknown>['command'][]) => {
      const answers = await own.shell.runAll(host, commands);
      return answers.map((answer, index) =>
        commands[index]?.argv.includes('/etc/pve/.rrd') === true ? { ...answer, stdout: 'pve-vm-11/1:2\n' } : answer,
      );
    },
  };
  const reported = await at.clock.drive(readClusterResources({ ...own, shell: twisted }));
  assert.deepEqual(
    valueOrDefault(reported, undefined)?.guests.map(({ vmid, status }) => [vmid, status]),
    [
      [101, 'running'],
      [102, 'running'],
    ],
  );
  assert.deepEqual(asked, ['pvesh get /cluster/resources --output-format json']);
});

test('defaults the content of a storage by its type, and includes local on every node', () => {
  const config = (text: string) => parsed(clusterConfigQuery, `${grepped('.vmlist', '{')}${grepped('storage.cfg', text)}`).storages;
  const local = { storage: 'local', plugin: 'dir', shared: false, enabled: true };
  const everything = ['backup', 'images', 'iso', 'rootdir', 'snippets', 'vztmpl'];
  assert.deepEqual(config('nfs: nas\n\tserver 192.0.2.5\n\tnodes pve1\n\tdisable'), [
    { ...local, content: everything },
    { storage: 'nas', plugin: 'nfs', shared: true, enabled: false, content: ['images'], nodes: ['pve1'] },
  ]);
  assert.deepEqual(config('dir: local\n\tpath /var/lib/vz\n\tcontent iso\n\tnodes pve1'), [{ ...local, content: ['iso'] }]);
  assert.deepEqual(config('zfspool: local\n\tpool tank\n\tcontent images'), [{ ...local, content: everything }]);
  for (const type of ['purestorage', 'glusterfs']) assert.equal(config(`${type}: flash\n\tcontent images`), undefined);
});

test('a missing user.cfg means no pools, but an unreadable one does not', () => {
  const read = (why: string) => parsed(guestPoolsQuery, '', { exitCode: 2, stderr: `grep: /etc/pve/user.cfg: ${why}\n` });
  assert.equal(read('No such file or directory').size, 0);
  assert.throws(() => read('Input/output error'));
});

test('pools are those that the rights name', () =>
  assert.deepEqual(
    [...parsed(guestPoolsQuery, 'pool:tank:for the web:100,101:local:\npool:tank/inner::102::\n')],
    [
      [100, 'tank'],
      [101, 'tank'],
      [102, 'tank/inner'],
    ],
  ));
