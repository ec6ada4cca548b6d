import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  formatPackageRollbackAdvice,
  formatPackageVersions,
  listAwaitedUpdates,
  listCanaries,
  listCanaryTrials,
} from '../../../src/gates/canaries/canaries.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { clusterState, config, guest, node, packageSet } from '../../builders/cluster.ts';
import { forRollback } from '../../builders/run-spec.ts';

const qemu = packageSet('pve-qemu-kvm');
const newQemu = { name: 'pve-qemu-kvm', version: '1.1' };

const canaries = { 102: 'db' };
const db = guest(102, { name: 'db', node: 'pve2' });

for (const [guests, expected] of [
  [[guest(101), db], { state: 'running', guest: db }],
  [[guest(101)], { state: 'unusable', vmid: 102, why: 'guest 102 does not exist' }],
  [[{ ...db, name: 'shop' }], { state: 'unusable', vmid: 102, why: 'guest 102 is named "shop", not "db"' }],
  [
    [{ ...db, status: knownValue({ kind: 'stopped' } as const) }],
    { state: 'unusable', vmid: 102, kind: 'qemu', why: 'vm 102 (db) is not running' },
  ],
  [[{ ...db, status: unknownValue('timeout') }], { state: 'unusable', vmid: 102, kind: 'qemu', why: 'vm 102 (db) is not running' }],
  [unknownValue('no quorum'), { state: 'unusable', vmid: 102, why: 'the guests cannot be listed: no quorum' }],
] as const)
  test(`looks up a canary: ${'why' in expected ? expected.why : 'it runs'}`, () =>
    assert.deepEqual(listCanaries(clusterState({ guests }), config({ guests: { canaries } })), [expected]));

const staying = { return_guests: false, guests: { canaries } };
for (const [title, turn, keys, isTried] of [
  ['its own node', {}, { guests: { canaries } }, true],
  ['another node', { node: 'pve3' }, { guests: { canaries } }, false],
  ['an update of LXC', { set: packageSet('lxc-pve') }, { guests: { canaries } }, false],
  ['a wrong name', {}, { guests: { canaries: { 102: 'shop' } } }, false],
  ['a drained node to which it does not return', {}, staying, false],
  ['a node that it does not leave', { drainScope: 'none' }, staying, true],
  ['a node with which it is shut down', {}, { ...staying, guests: { canaries, policy: { all: 'shutdown' } } }, true],
] as const)
  test(`${isTried ? 'uses' : 'does not use'} a canary for ${title}`, () =>
    assert.deepEqual(
      listCanaryTrials({ node: 'pve2', set: qemu, drainScope: 'all', awaited: [], ...turn }, clusterState({ guests: [db] }), config(keys)),
      isTried ? [{ guest: db, updates: [{ name: 'pve-qemu-kvm', version: '1.1' }] }] : [],
    ));

for (const [title, installed, set, updates] of [
  ['has it', '1.1', packageSet(), [newQemu]],
  ['has it and gets another update', '1.1', packageSet('qemu-server'), [{ name: 'qemu-server', version: '1.1' }, newQemu]],
  ['gets it too', '1.0', qemu, [newQemu]],
  ['has an older version', '1.0', packageSet(), []],
  [
    'replaces it',
    '1.1',
    { ...qemu, changes: [{ name: 'pve-qemu-kvm', from: '1.1', to: '1.2', origin: '' }] },
    [{ ...newQemu, version: '1.2' }],
  ],
] as const)
  test(`decides whether a canary tries the update of another node if its own node ${title}`, () => {
    const nodes = [node('pve1'), node('pve2', { facts: { versions: knownValue({ 'pve-qemu-kvm': installed }) } })];
    const turn = { node: 'pve2', set, drainScope: 'none' as const, awaited: [newQemu] };
    const trials = listCanaryTrials(turn, clusterState({ nodes, guests: [db] }), config({ guests: { canaries } }));
    assert.deepEqual(
      trials.flatMap((trial) => trial.updates),
      updates,
    );
  });

test('no node waits for a canary on the node that runs proxroll', () => {
  const turns = [
    { node: 'pve2', set: packageSet('lxcfs') },
    { node: 'pve3', set: qemu },
  ];
  assert.deepEqual(listAwaitedUpdates('pve2', turns, { ownNode: 'pve1' }), [newQemu]);
  assert.deepEqual(listAwaitedUpdates('pve2', turns, { ownNode: 'pve2' }), []);
});

test('names the suspect packages and the way back', () => {
  const updates = ['pve-qemu-kvm', 'qemu-server', 'swtpm'].map((name) => ({ name, version: '1.1' }));
  assert.equal(formatPackageVersions(updates), 'pve-qemu-kvm 1.1, qemu-server 1.1, swtpm 1.1');
  assert.equal(
    String(formatPackageRollbackAdvice('pve2', updates.slice(0, 1))),
    'to go back: proxroll rollback pve2 --package pve-qemu-kvm',
  );
  assert.equal(
    String(formatPackageRollbackAdvice('pve2', updates)),
    'to go back: proxroll rollback pve2 --package pve-qemu-kvm (or qemu-server, swtpm)',
  );
});

test('offers a rollback only for the suspects that a run has installed', () => {
  const byHand = ['swtpm', 'lxcfs'].map((name) => ({ name, version: '0.8', isInstalledByHand: true as const }));
  assert.equal(
    String(formatPackageRollbackAdvice('pve2', [...byHand, newQemu])),
    'to go back: proxroll rollback pve2 --package pve-qemu-kvm',
  );
  assert.equal(
    String(formatPackageRollbackAdvice('pve2', byHand)),
    'to go back, install the previous swtpm (or lxcfs) on pve2 with apt, and keep the new one out: proxroll reject swtpm 0.8',
  );
});

test('a rollback tries no canary', () => {
  const rollback = { kind: 'kernel', node: 'pve2', to: '6.14.8-2-pve', from: '6.17.2-1-pve', rejects: [] } as const;
  const turn = { node: 'pve2', set: qemu, drainScope: 'all', awaited: [] } as const;
  assert.deepEqual(
    listCanaryTrials(turn, clusterState({ guests: [db] }), { ...config({ guests: { canaries } }), ...forRollback(rollback) }),
    [],
  );
});
