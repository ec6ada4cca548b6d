/** `npm run agreement -- COUNT --property faithful-copy` tries more clusters. With `ALL_WORLDS=1`, this file copies the worlds of all scenarios. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getTrackedFixesPath } from '../../src/engine/cves/unused-fixes.ts';
import { readSite } from '../sites/sites.ts';
import { generateRandomCluster, openCluster, type TestCluster } from './clusters.ts';
import { compareRehearsalWithRun } from './faithful-copy/property.ts';
import { withRealValues } from './faithful-copy/real-values.ts';
import { listUndeclaredDifferences, listScenarioNames, readScenarioCluster, compareWithCopy } from './faithful-copy/scenario-worlds.ts';
import { selectTestCases } from '../runner/test-sampling.ts';

const checks: readonly (readonly [TestCluster, targets: readonly string[]])[] = [
  [withRealValues(readSite('two-nodes'), 1), []],
  [withRealValues(readSite('home-cluster'), 1), []],
  [readSite('single-node'), ['pve1']],
  [readSite('office'), ['pve5', 'tag:db']],
  [withRealValues(generateRandomCluster(23), 23), []],
  [generateRandomCluster(22), []],
];

for (const [cluster, targets] of selectTestCases(checks))
  test(`a rehearsal agrees with the plan and the run on ${[cluster.name, ...targets].join(', ')}`, async () => {
    assert.deepEqual(await compareRehearsalWithRun(cluster, () => targets), []);
  });

/** Each of these worlds has a fact that a copy once lost. */
const unusualWorlds = [
  'backup-outlasts-the-window-after-a-pause',
  'ceph-rebalances-at-a-manual-start',
  'certificates-of-proxy-managers-of-all-kinds',
  'clean-up-keeps-chosen-kernels',
  'exporter-does-not-take-its-new-settings',
  'guests-without-a-backup-are-named',
  'network-devices-get-their-firmware',
  'network-devices-that-only-ssh-restarts',
  'rejected-versions-stay-off-the-nodes',
];

for (const name of unusualWorlds)
  test(`the world of ${name} and its copy have the same findings and plan`, async () => {
    const { disagreements, declared } = await compareWithCopy(readScenarioCluster(name));
    assert.deepEqual([...disagreements, ...declared], []);
  });

test('the copies of a sample of the scenario worlds agree with them, or say that they differ', async () => {
  for (const name of listScenarioNames().filter((_name, index) => process.env['ALL_WORLDS'] === '1' || index % 40 === 0))
    assert.deepEqual(listUndeclaredDifferences(await compareWithCopy(readScenarioCluster(name))), [], name);
});

test('a copy has the reboot that an unused security fix causes', async () => {
  const pve2 = { installed: { 'openssh-server': '2' }, installedAfterBoot: ['openssh-server'] };
  const stateFiles = { [getTrackedFixesPath('pve2')]: '[{ "name": "openssh-server", "version": "2" }]' };
  const world = { name: 'prod', nodes: { pve1: {}, pve2, pve3: {} }, stateFiles };
  const cluster = { name: 'unused fix', world, ownNode: 'pve1', config: 'restart_for_fixes: all' };
  const program = await openCluster(cluster);
  for (const [path, text] of Object.entries(stateFiles)) program.disk.files.set(path, text);
  assert.match((await program.calls(['plan'])).out, /reboot: the security fix for openssh-server is not in use/);
  const { disagreements, declared } = await compareWithCopy(cluster);
  assert.deepEqual([...disagreements, ...declared], []);
});

test('a copy installs the dependencies of a package that only upgrade_also selects', async () => {
  const pending = [
    { name: 'pve-manager', to: '9.3.1', needs: ['nvme-cli'] },
    { name: 'nvme-cli', to: '2.13-2' },
  ];
  const world = { name: 'prod', nodes: { pve1: {}, pve2: { pending }, pve3: {} } };
  const config = 'upgrade: security\nupgrade_also: [pve-*]';
  const { disagreements, declared } = await compareWithCopy({ name: 'upgrade_also', world, ownNode: 'pve1', config });
  assert.deepEqual([...disagreements, ...declared], []);
});
