import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withNodeLimits } from '../../../../src/config/node-settings.ts';
import type { ClusterState } from '../../../../src/model/cluster/cluster-state.ts';
import { knownValue } from '../../../../src/model/query-result.ts';
import type { Finding } from '../../../../src/model/run/finding.ts';
import type { NodeLimit } from '../../../../src/model/run/node-limit.ts';
import {
  decideNodeLimits,
  findLimitOfNode,
  findRemainingObstacle,
  listAffectedNodes,
  summarizeBlockers,
} from '../../../../src/stages/pve/preflight-checks/node-limits.ts';
import { clusterState, config, guest, node, packageSet, volume } from '../../../builders/cluster.ts';

const plain = config();
const withGuests = config({ guests: { patch: { web: true } } });
const due = { pending: knownValue(packageSet('nano')), rebootRequired: knownValue(['libc6']) };
const [pve1, pve2, pve3] = [node('pve1', { facts: due }), node('pve2', { facts: due }), node('pve3', { facts: due })];
const localDisk = guest(102, { node: 'pve2', configFacts: { volumes: [volume('scsi0', 'local-lvm')] } });
const web = guest(101, { name: 'web' });
const healthy = clusterState({ nodes: [pve1, pve2, pve3], guests: [web, guest(102, { node: 'pve2' }), guest(103, { node: 'pve3' })] });
const immovable = clusterState({ nodes: [pve1, pve2, pve3], guests: [web, localDisk] });
const halfInstalled = clusterState({
  nodes: [pve1, pve2, node('pve3', { facts: { ...due, dpkgAudit: knownValue('nano is half-installed') } })],
  guests: [web, localDisk],
});

function block(check: string, subject = 'pve2', more: Partial<Finding> = {}): Finding {
  return { check, severity: 'blocker', subject, headline: check, evidence: '', advice: 'fix it', ...more };
}

function decide(
  cluster: ClusterState,
  failures?: readonly Finding[],
  settings = withGuests,
  only: readonly string[] = [],
): readonly string[] {
  return decideNodeLimits(cluster, settings, { only, refreshed: true }, failures).map(
    ({ skips, nodes, checks }) => `${skips} ${nodes.join()}: ${checks?.join()}`,
  );
}

test('skips no more than its blockers require', () => {
  assert.deepEqual(decide(healthy), []);
  assert.deepEqual(decide(immovable), ['reboot pve2: guest-moves']);
  assert.deepEqual(decide(immovable, [block('repositories', 'pve3')], plain), ['reboot pve2: guest-moves', 'node pve3: repositories']);
  assert.deepEqual(decide(healthy, [block('memory')]), ['node pve2: memory']);
});

test('a damaged node stops all node work, if there are guests to patch', () => {
  assert.deepEqual([decide(halfInstalled), decide(halfInstalled, [], plain)], [['all pve1,pve2,pve3: dpkg'], []]);
});

test('sets no limit that does not help, or that leaves nothing to patch', () => {
  assert.deepEqual(decide(healthy, [block('packages', 'cluster')]), []);
  assert.deepEqual(decide(halfInstalled, [], config({ nodes: { pve3: { patch: false } } }), ['pve3']), []);
  assert.deepEqual(decide(healthy, [block('repositories')], plain, ['pve2']), []);
  assert.deepEqual(decide(immovable, [], plain, ['pve2']), ['reboot pve2: guest-moves']);
});

for (const [skips, isLasting, checks] of [
  ['reboot', true, 'quorum storage-servers guest-policy'],
  ['reboot', undefined, 'backup-server zfs guest-state guest-locks memory'],
  ['node', true, 'new-kernel'],
  [
    'node',
    undefined,
    'tasks boot-facts boot-loader next-boot root-space boot-space archive-space repositories subscription packages backups',
  ],
  [undefined, undefined, 'dpkg ha'],
] as const)
  test(`skips ${skips ?? 'more than one node'} ${isLasting ? 'until a regular start' : 'for now'} for ${checks}`, () => {
    for (const check of checks.split(' ')) {
      const limit = findLimitOfNode('pve2', [block(check), block('tasks', 'pve3')], healthy, plain);
      assert.deepEqual([limit?.skips, limit?.isLasting], [skips, isLasting], check);
    }
  });

test('the strictest blocker decides, and a skipped node has no stricter limit', () => {
  const blockers = [block('quorum'), block('tasks')];
  const limit: NodeLimit = {
    nodes: ['pve2'],
    skips: 'node',
    headline: 'quorum; tasks',
    headlines: ['quorum', 'tasks'],
    evidence: '',
    advice: 'fix it',
    checks: ['quorum', 'tasks'],
  };
  assert.deepEqual(findLimitOfNode('pve2', blockers, healthy, plain), limit);
  assert.equal(findLimitOfNode('pve2', blockers, healthy, withNodeLimits(plain, [limit])), undefined);
  assert.equal(summarizeBlockers([block('a'), block('b', 'pve2', { evidence: 'full' })]).evidence, 'full');
});

test('a local disk is a lasting obstacle, but a lock or an ISO image is not', () => {
  const withIso = guest(104, { node: 'pve2', lock: 'backup', configFacts: { volumes: [volume('ide2', 'local', { use: 'iso' })] } });
  const cluster = clusterState({ guests: [localDisk, withIso] });
  const isLasting = (...guests: readonly string[]) =>
    findLimitOfNode('pve2', [block('guest-moves', 'pve2', { guests })], cluster, plain)?.isLasting;
  assert.deepEqual([isLasting('vm 102'), isLasting('vm 102', 'vm 104')], [true, undefined]);
});

test("of HA's problems, only that of a single guest is limited to its node", () => {
  const guests = ['vm 102'];
  assert.equal(findLimitOfNode('pve2', [block('ha', 'vm:102', { guests })], healthy, plain)?.skips, 'node');
  assert.deepEqual(listAffectedNodes(block('ha', 'rule for vm:102', { guests }), healthy), []);
  assert.deepEqual(listAffectedNodes(block('guest-locks', 'vm 103'), healthy), ['pve3']);
});

test('an obstacle remains while its check still blocks that node or all nodes', () => {
  const find = (name: string, check: string, cluster: ClusterState) => findRemainingObstacle(name, [check], cluster, plain)?.checks;
  assert.deepEqual([find('pve2', 'guest-moves', halfInstalled), find('pve1', 'dpkg', halfInstalled)], [['guest-moves'], ['dpkg']]);
  assert.deepEqual([find('pve1', 'guest-moves', immovable), find('pve2', 'dpkg', immovable)], [undefined, undefined]);
});

test('skipping one node does not hide a blocker that concerns all nodes', () => {
  assert.deepEqual(decide(healthy, [block('ceph'), block('repositories')]), ['all pve1,pve2,pve3: ceph']);
});

const encrypted = node('pve2', { facts: { ...due, unlockedItems: knownValue([{ kind: 'luks', name: 'data' }]) } });
const locked = guest(103, { node: 'pve3', lock: 'migrate' });

for (const [what, guests, expected] of [
  ['nothing else is in the way', [web], [['pve2', true]]],
  [
    'a guest of another node is in the way',
    [web, locked],
    [
      ['pve2', true],
      ['pve3', undefined],
    ],
  ],
  ['one of its guests cannot move', [web, localDisk], [['pve2', undefined]]],
] as const)
  test(`a node that would need unlocking ${expected[0][1] ? 'may' : 'may not'} be drained if ${what}`, () => {
    const limits = decideNodeLimits(clusterState({ nodes: [pve1, encrypted, pve3], guests }), plain, { only: [], refreshed: true });
    assert.deepEqual(
      limits.map(({ nodes, allowsDrain }) => [nodes.join(), allowsDrain]),
      expected,
    );
  });

test('a missing driver skips only the reboot', () => {
  assert.equal(
    findLimitOfNode('pve2', [block('next-boot', 'pve2', { key: { kind: 'dkms', names: ['r8168'] } })], healthy, plain)?.skips,
    'reboot',
  );
});

test('a restart risk lasts only if it takes a setting to end it', () => {
  const isLasting = (more: Partial<Finding>) => findLimitOfNode('pve2', [block('restart-risk', 'pve2', more)], healthy, plain)?.isLasting;
  assert.deepEqual([isLasting({ fixes: [{ how: 'allow such restarts' }] }), isLasting({})], [true, undefined]);
});

test('does not advise skipping a node that is skipped anyway', () => {
  const hint = '; to patch the other nodes meanwhile, set nodes.pve2.patch: false';
  const blockers = [block('a', 'pve2', { advice: `free some space${hint}` }), block('b', 'pve2', { advice: '' }), block('c')];
  assert.equal(String(summarizeBlockers(blockers).advice), 'free some space; fix it');
});

test('a node whose pool is being resilvered is neither rebooted nor drained', () => {
  const pool = { name: 'tank', state: 'DEGRADED', condition: 'healing', status: '', action: '', evidence: '21% done', faults: [] } as const;
  const healing = node('pve2', { facts: { ...due, zfs: knownValue({ kind: 'unhealthy', text: '', pools: [pool] }) } });
  const limits = decideNodeLimits(clusterState({ nodes: [pve1, healing, pve3] }), plain, { only: [], refreshed: true });
  assert.deepEqual(
    limits.map(({ skips, checks, allowsDrain }) => [skips, checks, allowsDrain]),
    [['reboot', ['zfs'], undefined]],
  );
});
