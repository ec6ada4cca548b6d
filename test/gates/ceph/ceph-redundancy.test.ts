import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listCephRedundancyProblems } from '../../../src/gates/ceph/ceph-redundancy.ts';
import type { CephDaemon, PresentCephFacts } from '../../../src/model/cluster/ceph.ts';
import { withPlainText } from '../../support/plain-text.ts';

const minimal: PresentCephFacts = {
  kind: 'present',
  ...{ health: 'HEALTH_OK', checks: [], osds: 3, osdsUp: 3, unsettledPgs: 0, osdsByHost: {}, nooutHosts: [] },
};
const list = (facts: Partial<PresentCephFacts>, guests: readonly string[] = []) =>
  listCephRedundancyProblems({ name: 'pve2', work: ['stop-osds', 'reboot'] }, { ...minimal, ...facts }, guests);
const pool = (size: number, minSize: number, isErasureCoded = false) => ({ name: 'vms', size, minSize, isErasureCoded });
const quorum = (configured: number, ...inQuorum: readonly string[]) => ({ monitors: { inQuorum, configured } });
/** Each file system is given as its servers, such as `pve2 active`. */
const cephFs = (standbys: readonly string[], ...fileSystems: readonly (readonly string[])[]) => ({
  cephFs: {
    standbys,
    fileSystems: fileSystems.map((servers, index) => ({
      name: `fs${index}`,
      ranks: 1,
      servers: servers.map((server) => ({ name: server.split(' ')[0] ?? '', state: server.split(' ')[1] ?? '' })),
    })),
  },
});
const daemons: readonly CephDaemon[] = [
  { type: 'mon', id: 'a', host: 'pve1' },
  { type: 'mon', id: 'b', host: 'pve2' },
  { type: 'mgr', id: 'a', host: 'pve2' },
  { type: 'mgr', id: 'b', host: 'pve3' },
  { type: 'mgr', id: 'c', host: 'pve2' },
  { type: 'mds', id: 'x', host: 'pve2' },
  { type: 'mds', id: 'y', host: 'pve2' },
];

const stalls = 'a Ceph pool would stop serving I/O without the OSDs of pve2';
const oneCopy = 'some Ceph data has only one copy while the OSDs of pve2 are down';
const noQuorum = 'Ceph would lose monitor quorum without pve2';
const noManager = 'Ceph would have no manager without pve2';
const noCephFs = 'CephFS would be unavailable without pve2';

const problems: Readonly<Record<string, readonly [Partial<PresentCephFacts>, ...string[]]>> = {
  'no optional facts': [{}],
  'pools with two spare copies': [{ pools: [pool(3, 2), pool(4, 3, true)] }],
  'a pool without a spare copy': [{ pools: [pool(3, 2), pool(2, 2)] }, stalls],
  'such a pool, confirmed during a recovery': [{ pools: [pool(1, 1)], indispensableHosts: ['pve2'], unsettledPgs: 1 }, stalls],
  'such a pool on other hosts only': [{ pools: [pool(2, 2)], indispensableHosts: ['pve3'] }],
  'a refusal of ok-to-stop in a clean cluster': [{ pools: [pool(6, 5, true)], indispensableHosts: ['pve2'] }, stalls],
  'a refusal of ok-to-stop during a recovery': [{ pools: [pool(6, 5, true)], indispensableHosts: ['pve2'], unsettledPgs: 1 }],
  'two copies': [{ pools: [pool(2, 1)] }, oneCopy],
  'one coding chunk': [{ pools: [pool(3, 2, true)] }, oneCopy],
  'three monitors': [quorum(3, 'pve1', 'pve2', 'pve3')],
  'two of three monitors on other nodes': [quorum(3, 'pve1', 'pve3')],
  'three of four monitors': [quorum(4, 'pve1', 'pve2', 'pve3'), noQuorum],
  'a monitor that is not named after its node': [{ ...quorum(3, 'a', 'b'), daemons }, noQuorum],
  'a standby manager on another node': [{ managers: { active: 'a', standbys: ['b', 'c'] }, daemons }],
  'a standby manager on the same node': [{ managers: { active: 'a', standbys: ['c'] }, daemons }, noManager],
  'the only manager on another node': [{ managers: { active: 'pve1', standbys: [] }, daemons }],
  'a standby metadata server': [cephFs(['pve3'], ['pve2 active'])],
  'the only metadata server on another node': [cephFs([], ['pve1 active'])],
  'a standby metadata server on the same node': [{ ...cephFs(['y'], ['x active']), daemons }, noCephFs],
  'a standby-replay server on another node': [cephFs([], ['pve2 active', 'pve3 standby-replay'])],
  'only the standby-replay server on this node': [cephFs([], ['pve1 active', 'pve2 standby-replay'])],
  'no server but the standby-replay one': [cephFs([], ['pve2 standby-replay'])],
  'a standby-replay server on the same node': [{ ...cephFs([], ['x active', 'y standby-replay']), daemons }, noCephFs],
  'two ranks without a standby': [cephFs([], ['pve2 active', 'pve3 active']), noCephFs],
  'one standby for two file systems': [{ ...cephFs(['pve3'], ['x active'], ['y active']), daemons }, noCephFs],
};
for (const [what, [facts, ...expected]] of Object.entries(problems))
  test(`judges ${what}`, () =>
    assert.deepEqual(
      list(facts).map((problem) => problem.headline),
      expected,
    ));

test('ignores pools if the OSDs keep running', () =>
  assert.deepEqual(listCephRedundancyProblems({ name: 'pve2', work: ['reboot'] }, { ...minimal, pools: [pool(2, 2)] }, []), []));

test('ignores CephFS if the node does not reboot', () =>
  assert.deepEqual(
    listCephRedundancyProblems({ name: 'pve2', work: ['stop-osds'] }, { ...minimal, ...cephFs([], ['pve2 active']) }, []),
    [],
  ));

const poolAdvice =
  'make sure that each pool has a size above its min_size and keeps its copies on different hosts (see ceph osd pool ls detail); or set "reboot: never" to install updates only';
const mdsAdvice = 'add a metadata server on another node: pveceph mds create';

test('gives the evidence, the advice and the endangered work', () => {
  const all = [
    ...list({ pools: [pool(3, 2), pool(2, 2)] }),
    ...list({ indispensableHosts: ['pve2'] }),
    ...list({ pools: [pool(3, 2), pool(2, 1)] }),
    ...list(quorum(3, 'pve1', 'pve2')),
    ...list({ managers: { active: 'pve2', standbys: [] } }),
    ...list({ ...cephFs([], ['x active', 'y active']), daemons }),
    ...list(cephFs([], ['pve2 active']), ['ct 110 (files)']),
  ];
  assert.deepEqual(withPlainText(all.map(({ evidence, advice, endangers }) => [evidence, advice, ...endangers])), [
    ['pool vms (size 2, min_size 2)', poolAdvice, 'stop-osds'],
    ['"ceph osd ok-to-stop" reports that stopping them is unsafe, although all placement groups are clean', poolAdvice, 'stop-osds'],
    [
      'pool vms (size 2, min_size 1)',
      'a disk failure during that time would lose data; make sure that backups are current, or add redundancy to the pool',
    ],
    [
      '2 of 3 are in quorum, and 2 are needed',
      'start the monitors that are down (see ceph mon stat), or add a monitor on another node',
      'reboot',
    ],
    ['this node runs the active Ceph manager, and there is no standby', 'add a manager on another node: pveceph mgr create', 'reboot'],
    ['no standby on another node can take over fs0; clients that mount it would hang until the node is back', mdsAdvice],
    ['no standby on another node can take over fs0; it is used by ct 110 (files)', mdsAdvice, 'reboot'],
  ]);
});
