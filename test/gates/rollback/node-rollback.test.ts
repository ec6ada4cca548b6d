/** Asks the preflight checks whether a rollback may reboot pve2, because they are where the assessment takes effect. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assessRepair, isRepairedOutsideCluster, lacksOnlyOsdsOfOtherNodes } from '../../../src/gates/rollback/node-rollback.ts';
import type { PresentCephFacts } from '../../../src/model/cluster/ceph.ts';
import type { ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import type { NodeFacts, ZfsPoolFacts } from '../../../src/model/cluster/node.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { isBlockingFinding, type Finding } from '../../../src/model/run/finding.ts';
import type { Rollback } from '../../../src/model/run/rollback.ts';
import { runPreflightChecks } from '../../../src/stages/pve/preflight-checks/preflight.ts';
import { deferRebootBlockers } from '../../../src/stages/pve/preflight-checks/rollback-checks.ts';
import { cluster, clusterState, config, guest, node, quorum, standaloneNodeState } from '../../builders/cluster.ts';
import { forRollback } from '../../builders/run-spec.ts';

const rollback: Rollback = { kind: 'kernel', node: 'pve2', from: '2-pve', to: '1-pve', rejects: [] };
const ofPackage: Rollback = { kind: 'package', node: 'pve2', name: 'a', from: '2', to: '1', chosen: ['a=1'], rejects: [] };
const names = ['pve1', 'pve2', 'pve3'];
const silent: NodeFacts['host'] = { answered: false, code: 'unreachable', why: 'no route to host' };

function check(state: ClusterState, what: Rollback = rollback): readonly Finding[] {
  const scope = { when: 'before-node', node: 'pve2', run: 'run', temporaryChanges: [], reboots: true } as const;
  const findings = runPreflightChecks(state, { ...config(), ...forRollback(what) }, scope).filter(({ check: name }) => name !== 'lock');
  assert.doesNotMatch(
    findings.flatMap(({ subject, advice }) => (subject === 'pve2' ? [advice] : [])).join(),
    /osd out|zpool replace|delnode/,
  );
  return findings;
}

const listBlockers = (state: ClusterState, what?: Rollback): readonly string[] =>
  check(state, what).flatMap((finding) => (isBlockingFinding(finding) ? [finding.headline] : []));

/** Each node has a monitor and two OSDs: pve2 has osd.2 and osd.3. */
function withCeph(down: readonly number[], facts: Partial<PresentCephFacts> = {}, out: readonly number[] = []): ClusterState {
  const ids = [0, 1, 2, 3, 4, 5];
  const ceph: PresentCephFacts = {
    kind: 'present',
    health: 'HEALTH_WARN',
    checks: ['OSD_DOWN', 'PG_DEGRADED'],
    osds: 6,
    osdsUp: 6 - down.length,
    unsettledPgs: 64,
    osdsByHost: { pve1: [0, 1], pve2: [2, 3], pve3: [4, 5] },
    osdStates: ids.map((id) => ({ id, isUp: !down.includes(id), isIn: !out.includes(id) })),
    nooutHosts: [],
    daemons: [
      ...names.map((host) => ({ type: 'mon' as const, id: host, host })),
      ...ids.map((id) => ({ type: 'osd' as const, id: String(id), host: `pve${Math.floor(id / 2) + 1}` })),
    ],
    monitors: { inQuorum: names, configured: 3 },
    managers: { active: 'pve1', standbys: ['pve3'] },
    ...facts,
  };
  return clusterState({ ceph: knownValue(ceph) });
}

const monitorsUp = (...inQuorum: readonly string[]) => ({
  monitors: { inQuorum, configured: 3 },
  checks: ['MON_DOWN', 'OSD_DOWN', 'PG_DEGRADED'],
});
const warning = 'Ceph has a health warning that may make a reboot unsafe';
const stalled = { checks: ['OSD_DOWN', 'PG_AVAILABILITY'] };

const cephCases: readonly (readonly [title: string, state: ClusterState, blockers: readonly string[]])[] = [
  ['all of its OSDs are down', withCeph([2, 3]), []],
  ['one of its OSDs is down', withCeph([2]), []],
  ['Ceph has marked all of its OSDs as out', withCeph([2, 3], {}, [2, 3]), []],
  ['its OSDs and its monitor are down', withCeph([2, 3], monitorsUp('pve1', 'pve3')), []],
  ['all of its OSDs and another one are down', withCeph([2, 3, 4]), []],
  ['one of its OSDs and another one are down', withCeph([2, 4]), ['1 OSD of Ceph is down', 'Ceph is not clean']],
  ['only an OSD of another node is down', withCeph([4]), ['1 OSD of Ceph is down', 'Ceph is not clean']],
  ['Ceph is not clean, and it only lacks a retired OSD', withCeph([2], {}, [2]), [warning, 'Ceph is not clean']],
  ['another monitor is down', withCeph([2, 3], monitorsUp('pve1', 'pve2')), [warning, 'Ceph would lose monitor quorum without pve2']],
  ['I/O stalls and it has guests to move', withCeph([2, 3], { ...monitorsUp('pve1', 'pve3'), ...stalled }), [warning]],
  [
    'I/O stalls and it has nothing left to stop',
    { ...withCeph([2, 3], { ...monitorsUp('pve1', 'pve3'), ...stalled }), guests: knownValue([]) },
    [],
  ],
];
for (const [title, state, blockers] of cephCases)
  test(`a rollback ${blockers.length === 0 ? 'may' : 'may not'} reboot a node if ${title}`, () =>
    assert.deepEqual(listBlockers(state), blockers));

test('reports the Ceph daemons that the node has lost', () => {
  const finding = check(withCeph([2, 3], monitorsUp('pve1', 'pve3'))).find(
    ({ check: name, subject }) => name === 'ceph' && subject === 'pve2',
  );
  assert.deepEqual([finding?.severity, finding?.evidence], ['warning', 'mon.pve2, osd.2 and osd.3']);
});

function withPools(...states: readonly (readonly [string, ZfsPoolFacts['condition']])[]): ClusterState {
  const action = "Replace the device using 'zpool replace'.";
  const pools = states.map(([state, condition], index) => ({
    name: `tank${index}`,
    faults: [],
    state,
    condition,
    status: '',
    action,
    evidence: 'sdb',
  }));
  const zfs = knownValue({ kind: 'unhealthy', text: '', pools } as const);
  return clusterState({ nodes: [node('pve1'), node('pve2', { facts: { zfs } }), node('pve3')] });
}

test('a degraded pool is only a warning, but a suspended or resilvering one forbids the reboot', () => {
  const degraded = check(withPools(['DEGRADED', 'sick'])).filter(({ check: name }) => name === 'zfs');
  assert.deepEqual(
    degraded.map(({ severity, headline }) => [severity, headline]),
    [['warning', 'pool tank0 of pve2 is DEGRADED']],
  );
  assert.deepEqual(listBlockers(withPools(['DEGRADED', 'sick'], ['SUSPENDED', 'sick'])), ['pool tank1 of pve2 is SUSPENDED']);
  assert.deepEqual(listBlockers(withPools(['DEGRADED', 'healing'])), ['pool tank0 of pve2 is being resilvered']);
});

function withNodes(
  changes: Readonly<Record<string, Partial<NodeFacts>>>,
  overrides: Parameters<typeof clusterState>[0] = {},
): ClusterState {
  return clusterState({ nodes: names.map((name) => node(name, changes[name])), guests: [], ...overrides });
}

const outside = { pve2: { online: false } };

test('a node outside the cluster may reboot unless guests run on it, and only for a kernel', () => {
  const stopped = guest(102, { node: 'pve2', status: knownValue({ kind: 'stopped' }) });
  assert.deepEqual(listBlockers(withNodes(outside, { guests: [stopped] })), []);
  assert.deepEqual(listBlockers(withNodes(outside, { guests: [guest(102, { node: 'pve2', name: 'db' })] })), [
    'vm 102 (db) cannot leave pve2, which is outside the cluster',
  ]);
  assert.deepEqual(listBlockers(withNodes(outside), ofPackage), ['pve2 is offline']);
  assert.deepEqual(
    [rollback, ofPackage, { ...rollback, node: 'pve3' }, undefined].map((what) =>
      isRepairedOutsideCluster(withNodes(outside), 'pve2', what),
    ),
    [true, false, false, false],
  );
});

test('a node counts as outside the cluster only if it answers, and the local node only if the fault is its own', () => {
  const isOutside = (state: ClusterState, name = 'pve2') => assessRepair(state, name).isOutsideCluster;
  const own = { ownNode: 'pve2' };
  const corosyncFailed = node('pve2', { facts: { services: knownValue({ corosync: 'failed' }) } });
  assert.equal(isOutside(withNodes({})), false);
  assert.equal(isOutside(withNodes({}, own)), false);
  assert.equal(isOutside(withNodes({ pve2: { online: false, host: silent } })), false);
  assert.equal(isOutside(withNodes({ pve1: { online: false }, pve3: { online: false } }, own)), true);
  assert.equal(isOutside(withNodes({ pve1: { online: false }, pve3: { online: false, host: silent } }, own)), false);
  assert.equal(isOutside(withNodes({ pve2: corosyncFailed }, own)), true);
  assert.equal(isOutside(standaloneNodeState(), 'pve1'), false);
});

test('without quorum the rollback is refused, with the steps that bring the node back', () => {
  const nodes = [node('pve1'), node('pve2', { online: false })];
  const state = clusterState({ nodes, membership: cluster(quorum(nodes)), guests: [] });
  const findings = deferRebootBlockers(check(state), state, { ...config(), ...forRollback(rollback) });
  assert.deepEqual(
    findings.map(({ severity, advice }) => [severity, String(advice)]),
    [
      [
        'blocker',
        'on pve2: proxmox-boot-tool kernel pin 1-pve --next-boot && proxmox-boot-tool refresh; then reboot pve2 (this stops its guests); then: proxroll rollback pve2',
      ],
    ],
  );
});

test('a kernel is rejected and pinned despite what forbids only the reboot, but not if it may not boot', () => {
  const findings = ['ceph', 'quorum', 'next-boot', 'lock', 'dpkg'].map((name): Finding => ({
    check: name,
    severity: 'blocker',
    subject: 'pve2',
    headline: 'h',
    evidence: 'e',
    advice: 'a',
  }));
  const listRefusals = (what: Rollback) =>
    deferRebootBlockers(findings, clusterState(), { ...config(), ...forRollback(what) }).flatMap((it) =>
      isBlockingFinding(it) ? [it.check] : [],
    );
  assert.deepEqual(listRefusals(rollback), ['next-boot', 'lock', 'dpkg']);
  assert.deepEqual(listRefusals(ofPackage), ['ceph', 'quorum', 'next-boot', 'lock', 'dpkg']);
});

function getCeph({ ceph }: ClusterState): PresentCephFacts {
  assert.ok(ceph.known && ceph.value.kind === 'present');
  return ceph.value;
}

const getRemainingCeph = (state: ClusterState) => getCeph(assessRepair(state, 'pve2').remainder);

for (const [title, state, expected] of [
  ['only another node lacks an OSD', withCeph([4]), true],
  ['another node lacks an OSD, and its own monitor is down', withCeph([4], monitorsUp('pve1', 'pve3')), true],
  ['it lacks an OSD too', withCeph([2, 4]), false],
  ['all OSDs are up', withCeph([]), false],
  ['another node lacks only its monitor', withCeph([], monitorsUp('pve1', 'pve2')), false],
] as const)
  test(`a rollback ${expected ? 'does not wait' : 'waits'} for a clean Ceph if ${title}`, () =>
    assert.equal(lacksOnlyOsdsOfOtherNodes(getCeph(state), 'pve2'), expected));

test('no OSDs are lacking without Ceph', () => assert.equal(lacksOnlyOsdsOfOtherNodes({ kind: 'absent' }, 'pve2'), false));

const allCodes = ['MON_DOWN', 'OSD_DOWN', 'OSD_HOST_DOWN', 'PG_DEGRADED'];
const withoutOwnMonitor = { monitors: { inQuorum: ['pve1', 'pve3'], configured: 3 }, checks: allCodes };

for (const [title, state, codes] of [
  ['nothing is lost', withCeph([], { checks: allCodes }), allCodes],
  ['its OSDs and its monitor are down', withCeph([2, 3], withoutOwnMonitor), []],
  ['only its monitor is down', withCeph([], withoutOwnMonitor), ['OSD_DOWN', 'OSD_HOST_DOWN', 'PG_DEGRADED']],
  ['Ceph reports a code as an error', withCeph([2, 3], { ...withoutOwnMonitor, errors: ['PG_DEGRADED'] }), ['PG_DEGRADED']],
] as const)
  test(`keeps the health codes that the node does not explain if ${title}`, () => assert.deepEqual(getRemainingCeph(state).checks, codes));

test('treats a lost OSD as out, and keeps the others', () => {
  const { osdsByHost, osdStates = [] } = getRemainingCeph(withCeph([2]));
  assert.deepEqual(osdsByHost, { pve1: [0, 1], pve2: [3], pve3: [4, 5] });
  assert.deepEqual(osdStates[2], { id: 2, isUp: false, isIn: false });
});

test('a monitor named like an OSD is not taken for it', () => {
  const daemons = [
    { type: 'mon', id: '2', host: 'pve2' },
    { type: 'osd', id: '3', host: 'pve2' },
  ] as const;
  assert.deepEqual(getRemainingCeph(withCeph([], { daemons })).osdsByHost['pve2'], [2, 3]);
  assert.deepEqual(assessRepair(withCeph([2], { daemons }, [2]), 'pve2').lostCephDaemons, [daemons[0]]);
});

test('a retired OSD elsewhere does not hide a lost one', () =>
  assert.deepEqual(assessRepair(withCeph([2, 4], {}, [4]), 'pve2').lostCephDaemons, [{ type: 'osd', id: '2', host: 'pve2' }]));

test('copes with a Ceph that has reported neither its monitors nor its OSDs', () => {
  const { monitors: _monitors, osdStates: _osdStates, ...ceph } = getCeph(withCeph([], { checks: ['MON_DOWN'], osdsByHost: {} }));
  const { checks, osdStates, osdsByHost } = getRemainingCeph(clusterState({ ceph: knownValue(ceph) }));
  assert.deepEqual({ checks, osdStates, osdsByHost }, { checks: ['MON_DOWN'], osdStates: [], osdsByHost: { pve2: [] } });
});

test('leaves the cluster as it is if the node has lost nothing, or does not exist', () => {
  const state = clusterState({ ceph: unknownValue('timeout') });
  for (const name of ['pve2', 'pve9'])
    assert.deepEqual(assessRepair(state, name), { isOutsideCluster: false, lostCephDaemons: [], degradedPools: [], remainder: state });
});

test("leaves another node's ZFS problem alone", () => {
  const sick = node('pve3', { facts: { zfs: knownValue({ kind: 'unhealthy', text: 'odd' }) } });
  const state = withPools(['DEGRADED', 'sick']);
  assert.deepEqual(assessRepair({ ...state, nodes: [...state.nodes.slice(0, 2), sick] }, 'pve2').remainder.nodes[2], sick);
});

test('a local node without contact to the cluster is outside it, and cannot tell that of another node', () => {
  const state = withNodes(outside);
  const cutOff = { ...state, membership: { ...cluster(quorum(state.nodes)), noContactReason: 'pmxcfs is down' } };
  assert.deepEqual([assessRepair(cutOff, 'pve1').isOutsideCluster, assessRepair(cutOff, 'pve2').isOutsideCluster], [true, false]);
});

test('the only node is never outside the cluster', () => {
  const nodes = [node('pve1', { facts: { services: knownValue({ corosync: 'failed' }) } })];
  assert.equal(assessRepair(standaloneNodeState({ nodes }), 'pve1').isOutsideCluster, false);
  assert.equal(assessRepair(clusterState({ nodes: [node('pve1')] }), 'pve1').isOutsideCluster, false);
});
