import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HaRule, HaServiceFacts } from '../../../src/model/cluster/cluster-state.ts';
import type { NodeFacts } from '../../../src/model/cluster/node.ts';
import {
  findReleaseObstacles,
  formatHaIgnoreCommands,
  isOnNewerRelease,
  listForbiddenHaFailbacks,
  listHaTargetsOnWrongRelease,
} from '../../../src/model/migration/release-obstacles.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { clusterState, guest, ha, node, service } from '../../builders/cluster.ts';

const on8 = (name: string) => node(name, { facts: { pveVersion: knownValue('8.4.14') } });
const unknown = (name: string) => node(name, { facts: { pveVersion: unknownValue('dpkg failed') } });
const booted = (name: string, running: string, expected = '6.17.4-2-pve', changed: readonly string[] = ['libc6']) =>
  node(name, { facts: { kernel: knownValue({ running, expected, pinned: false, installed: [] }), changedSinceBoot: knownValue(changed) } });
const downgrade = 'it runs Proxmox VE 8, and guests cannot migrate there from release 9';
const notRebooted = 'it has not rebooted since its upgrade to Proxmox VE 9';

const moves: readonly (readonly [title: string, source: NodeFacts, target: NodeFacts, obstacles: readonly string[]])[] = [
  ['allows 8 to 8', on8('a'), on8('b'), []],
  ['allows 8 to 9', on8('a'), node('b'), []],
  ['allows 9 to 9', node('a'), node('b'), []],
  ['refuses 9 to 8', node('a'), on8('b'), [downgrade]],
  ['counts a source that has not rebooted as upgraded', booted('a', '6.8.12-13-pve'), on8('b'), [downgrade]],
  ['refuses a target that has not rebooted', on8('a'), booted('b', '6.8.12-13-pve'), [notRebooted]],
  ['recognises a backported kernel of release 8', on8('a'), booted('b', '6.14.11-4-bpo12-pve'), [notRebooted]],
  ['allows a target that only awaits a newer kernel of release 9', on8('a'), booted('b', '6.14.8-2-pve'), []],
  ['allows a target whose old kernel is pinned', on8('a'), booted('b', '6.8.12-13-pve', '6.8.12-13-pve'), []],
  ['allows a target that has booted its old kernel since the upgrade', on8('a'), booted('b', '6.8.12-13-pve', '6.17.4-2-pve', []), []],
  ['refuses an unknown source', unknown('a'), node('b'), ['the Proxmox VE release of a is unknown (dpkg failed)']],
  ['refuses an unknown target', on8('a'), unknown('b'), ['its Proxmox VE release is unknown (dpkg failed)']],
  [
    'refuses a version that is not a number',
    on8('a'),
    node('b', { facts: { pveVersion: knownValue('next') } }),
    ['its Proxmox VE release is unknown (unrecognised version: next)'],
  ],
];
for (const [title, source, target, obstacles] of moves)
  test(title, () => assert.deepEqual(findReleaseObstacles(source, target), obstacles));

test('a node is on a newer release only if both releases are known', () => {
  const cluster = { nodes: [node('new'), on8('old'), unknown('odd')] };
  const pairs = ['new old', 'old new', 'new new', 'new odd', 'odd old', 'new gone'];
  assert.deepEqual(
    pairs.filter((pair) => isOnNewerRelease(pair.slice(0, 3), pair.slice(4), cluster)),
    ['new old'],
  );
});

const managed = (on: string) => guest(101, { node: on, ha: { requested: 'started', crmState: 'started' } });
const group = (priorities: Readonly<Record<string, number>>, strict = false): readonly HaRule[] => [
  { kind: 'node-affinity', id: 'group', services: ['vm:101'], nodes: Object.keys(priorities), priorities, strict },
];

const targets: readonly (readonly [title: string, nodes: readonly NodeFacts[], rules: readonly HaRule[], wrong: readonly string[]])[] = [
  ['may pick a node on 8', [node('pve1'), node('pve2'), on8('pve3')], [], ['pve3']],
  ['does not pick a node of a lower priority', [node('pve1'), node('pve2'), on8('pve3')], group({ pve1: 0, pve2: 0 }), []],
  ['may pick any node for a guest on 8', [on8('pve1'), node('pve2'), on8('pve3')], [], []],
  ['may pick a node of an unknown release while releases differ', [on8('pve1'), node('pve2'), unknown('pve3')], [], ['pve3']],
  ['is not restricted while all known releases agree', [node('pve1'), node('pve2'), unknown('pve3')], [], []],
];
for (const [title, nodes, rules, wrong] of targets)
  test(`the HA manager ${title}`, () => {
    const cluster = clusterState({ nodes, ha: knownValue({ ...ha([service('vm:101', 'pve1')]), rules: knownValue(rules) }) });
    assert.deepEqual(listHaTargetsOnWrongRelease(managed('pve1'), cluster), wrong);
  });

const away = { maintenanceNode: 'pve1' };
const failbacks: readonly (readonly [title: string, home: NodeFacts, HaServiceFacts, rules: readonly HaRule[], from: readonly string[]])[] =
  [
    ['forbids a return from 9 to 8', on8('pve1'), service('vm:101', 'pve2', away), [], ['pve2']],
    ['counts a guest that is migrating to 9', on8('pve1'), service('vm:101', 'pve1', { ...away, target: 'pve2' }), [], ['pve2']],
    ['forbids a move that a priority causes', on8('pve1'), service('vm:101', 'pve2'), group({ pve1: 2, pve2: 1 }), ['pve2']],
    ['forbids a return before the reboot', booted('pve1', '6.8.12-13-pve'), service('vm:101', 'pve3', away), [], ['pve3']],
    ['forbids a return to an unknown release', unknown('pve1'), service('vm:101', 'pve2', away), [], ['pve2']],
    ['allows a return to an upgraded node', node('pve1'), service('vm:101', 'pve2', away), [], []],
    ['allows a return from 8', on8('pve1'), service('vm:101', 'pve3', away), [], []],
    ['ignores a guest that lives on 9', on8('pve1'), service('vm:101', 'pve2'), [], []],
    ['ignores a guest without failback', on8('pve1'), service('vm:101', 'pve2', { ...away, failback: false }), [], []],
    ['ignores a guest whose HA is suspended', on8('pve1'), service('vm:101', 'pve2', { ...away, requested: 'ignored' }), [], []],
    ['ignores a guest whose group prefers its new node', on8('pve1'), service('vm:101', 'pve2', away), group({ pve2: 0 }), []],
  ];
for (const [title, home, haService, rules, from] of failbacks)
  test(`HA failback: ${title}`, () => {
    const state = { ...ha([haService], { pve1: { state: 'maintenance' }, pve2: {}, pve3: {} }), rules: knownValue(rules) };
    const cluster = clusterState({ nodes: [home, node('pve2'), on8('pve3')], guests: [managed(haService.node)], ha: knownValue(state) });
    assert.deepEqual(
      listForbiddenHaFailbacks({ node: 'pve1' }, cluster).map((failback) => failback.from),
      from,
    );
  });

test('HA failback: counts a guest that may still leave while the maintenance is requested', () => {
  const list = (maintenanceRequested: boolean, isRequestQueued: boolean) => {
    const state = ha([service('vm:101', 'pve1')], { pve1: { maintenanceRequested }, pve2: {}, pve3: {} });
    const cluster = clusterState({ nodes: [on8('pve1'), on8('pve2'), node('pve3')], guests: [managed('pve1')], ha: knownValue(state) });
    return listForbiddenHaFailbacks({ node: 'pve1', isRequestQueued }, cluster).map(({ from }) => from);
  };
  assert.deepEqual([list(true, false), list(false, true), list(false, false)], [['pve3'], ['pve3'], []]);
});

test('HA failback: goes by the last known release of a node that cannot be queried', () => {
  const state = ha([service('vm:101', 'pve2', away)], { pve1: { state: 'maintenance' }, pve2: {} });
  const cluster = clusterState({ nodes: [unknown('pve1'), node('pve2')], guests: [managed('pve2')], ha: knownValue(state) });
  const count = (lastKnownRelease: number) => listForbiddenHaFailbacks({ node: 'pve1', lastKnownRelease }, cluster).length;
  assert.deepEqual([count(8), count(9)], [1, 0]);
});

test('HA failback: during a manual drain, a node that cannot be queried may be on release 9', () => {
  const state = ha([service('vm:101', 'pve2', away)], { pve1: { state: 'maintenance' }, pve2: {} });
  const count = (home: NodeFacts, isManual: boolean) => {
    const cluster = clusterState({ nodes: [home, unknown('pve2')], guests: [managed('pve2')], ha: knownValue(state) });
    return listForbiddenHaFailbacks({ node: 'pve1', isManual }, cluster).length;
  };
  assert.deepEqual([count(on8('pve1'), true), count(on8('pve1'), false), count(node('pve1'), true)], [1, 0, 0]);
});

test('suspends HA for one or several guests with one command line', () => {
  assert.equal(String(formatHaIgnoreCommands([guest(101)])), 'ha-manager set vm:101 --state ignored');
  assert.equal(
    String(formatHaIgnoreCommands([guest(101), guest(200, { kind: 'lxc' })])),
    'for sid in vm:101 ct:200; do ha-manager set $sid --state ignored; done',
  );
});
