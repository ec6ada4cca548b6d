import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  judgeNodeByRecord,
  listWatchedNodes,
  toUnchangedNode,
  withoutKernelErrors,
  observeNodeInCluster,
} from '../../../src/gates/node-health/watched-nodes.ts';
import type { ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import type { HostFacts, NodeFacts } from '../../../src/model/cluster/node.ts';
import type { KernelRecord } from '../../../src/model/kernels/update-trials.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { runPreflightChecks } from '../../../src/stages/pve/preflight-checks/preflight.ts';
import { clusterState, config, emptyPackageSet, node, standaloneNodeState, storage } from '../../builders/cluster.ts';

const [old, current, later] = ['6.14.11-4-pve', '6.17.4-2-pve', '6.17.9-1-pve'];
const baseline = { bootId: 'a', failedUnits: [], activeServices: ['pveproxy'], storages: [] };
const stored: KernelRecord = { node: 'pve3', kernel: current, run: 'first', stage: 'verified', bootId: 'b', companions: [], baseline };
const kernel = (running: string, expected = running) => knownValue({ running, expected, pinned: false, installed: [running, expected] });
const silent = { answered: false, code: 'unreachable', why: 'no route' } as const;
const crash = { bootId: 'b', endedAtMs: 0 };

interface Situation {
  readonly record?: Partial<KernelRecord>;
  readonly facts?: Partial<HostFacts>;
  readonly pve3?: Partial<NodeFacts>;
  readonly pve1?: HostFacts['kernel'];
  readonly state?: Partial<ClusterState>;
  readonly keys?: object;
  readonly run?: string;
}

/** By default, pveproxy has failed on pve3, and pve1 runs the old kernel. */
function build({ record, facts, pve3, pve1 = kernel(old), state }: Situation): ClusterState {
  const pending = knownValue(emptyPackageSet);
  const worse = { pending, kernel: kernel(current), uptimeS: knownValue(300), services: knownValue({ pveproxy: 'failed' }), ...facts };
  const nodes = [node('pve1', { facts: { pending, kernel: pve1 } }), node('pve3', { facts: worse, ...pve3 })];
  return { ...clusterState({ nodes }), updateTrials: knownValue({ kernels: [{ ...stored, ...record }], canaries: [] }), ...state };
}

const healthy = { services: knownValue({ pveproxy: 'active' }) };
const withKernelError = {
  record: { baseline: { ...baseline, kernelErrors: [] } },
  facts: { ...healthy, kernelErrors: knownValue(['Oops']) },
};
const lock = knownValue({ node: 'pve1', run: 'first', bootId: 'a', sinceMs: 0 });

const table: readonly (readonly [string, Situation, (readonly string[])?])[] = [
  ['a node that got worse', {}, ['service']],
  ['a healthy node', { facts: healthy }, []],
  ['a kernel that every node runs', { pve1: kernel(current) }],
  ['a kernel that the others have left behind', { pve1: kernel(later) }],
  ['a kernel that another node may lack', { pve1: unknownValue('timeout') }, ['service']],
  ['a kernel that only an excluded node lacks', { keys: { nodes: { pve1: { patch: false } } } }],
  ['a node that was rolled back', { facts: { kernel: kernel(old) } }],
  ['a node with a later kernel', { facts: { kernel: kernel(later) } }],
  ['a node that has left the cluster', { record: { node: 'pve9' } }],
  ['a node that does not answer', { pve3: { host: silent } }, ['unknown membership']],
  ['a silent node that never booted the kernel', { pve3: { host: silent }, record: { stage: 'planned' } }],
  ['a kernel that a person has booted', { record: { stage: 'planned' } }, ['service']],
  ['the node whose turn it is', { record: { stage: 'rebooting' }, run: 'first' }],
  ['the node that another process is patching', { record: { stage: 'rebooting' }, state: { lock } }],
  ['an earlier node of a run in another process', { state: { lock } }, ['service']],
  ['a node that has just booted', { facts: { uptimeS: knownValue(299) } }, ['unknown service']],
  ['a node that is shutting down', { facts: { isShuttingDown: knownValue(true) } }, ['unknown service']],
  ['a problem that its run has accepted', { record: { acceptedIds: ['pve3/unit/pveproxy.service'] } }, []],
  ['a stopped service in a later run', { facts: { services: knownValue({ pveproxy: 'inactive' }) }, run: 'second' }, []],
  ['a stopped service in the same run', { facts: { services: knownValue({ pveproxy: 'inactive' }) }, run: 'first' }, ['service']],
  ['a node that an earlier run has left unverified', { record: { stage: 'rebooting', run: 'earlier' }, state: { lock } }, ['service']],
  ['a node that is offline in the cluster', { facts: healthy, pve3: { online: false } }, ['membership']],
  ['a kernel that only its own silent node may lack', { pve1: kernel(current), pve3: { host: silent } }],
  ['kernel errors right after a boot', { ...withKernelError, facts: { ...withKernelError.facts, uptimeS: knownValue(9) } }, ['kernel-log']],
  ['a silent node with a record of 0.5.0', { record: { baseline: undefined }, pve3: { host: silent } }, ['unknown membership']],
  [
    'a lost time server in the same run',
    {
      record: { baseline: { ...baseline, clockSynchronised: true } },
      facts: { ...healthy, clockSynchronised: knownValue(false) },
      run: 'first',
    },
    [],
  ],
  ['a record of 0.5.0', { record: { baseline: undefined }, facts: { zfs: unknownValue('timeout') } }, []],
  [
    'crashes with a record of 0.5.0, right after the last one',
    {
      record: { baseline: undefined },
      facts: { uptimeS: knownValue(9) },
      state: { bootFindings: { pve3: { unexplained: [crash, crash] } } },
    },
    ['boot'],
  ],
];

for (const [description, situation, expected] of table)
  test(`${expected === undefined ? 'does not watch' : 'judges'} ${description}`, () =>
    assert.deepEqual(
      listWatchedNodes(build(situation), config(situation.keys), situation.run).map(({ verdict }) =>
        verdict.problems.map(({ area, isUnknown }) => (isUnknown === true ? `unknown ${area}` : area)),
      ),
      expected === undefined ? [] : [expected],
    ));

const due = kernel(old, current);
const suspect = 'suspect: kernel 6.17.4-2-pve';

const findings: readonly (readonly [string, Situation, readonly string[]])[] = [
  ['says nothing about a healthy node', { facts: healthy, pve1: due }, []],
  [
    'warns if no node is about to get the kernel',
    {},
    [`node-health warning: pve3 got worse on kernel 6.17.4-2-pve | pveproxy on pve3 is failed; ${suspect}`],
  ],
  [
    'blocks, and does not warn as well, if another node would boot the kernel',
    { pve1: due },
    [
      `failed-kernel blocker: kernel 6.17.4-2-pve has failed on pve3, and pve1 would boot it | pve3: pveproxy on pve3 is failed; ${suspect}`,
    ],
  ],
  [
    'blocks if the node cannot be checked',
    { pve1: due, pve3: { host: silent } },
    [`failed-kernel blocker: kernel 6.17.4-2-pve may have failed on pve3, and pve1 would boot it | pve3: no route; ${suspect}`],
  ],
  [
    'only warns about an excluded node that is off',
    { pve1: due, pve3: { host: silent, online: false }, keys: { nodes: { pve3: { patch: false } } } },
    [`node-health warning: pve3 may have got worse on kernel 6.17.4-2-pve | no route; ${suspect}`],
  ],
  [
    'only warns about one crash',
    { pve1: due, facts: healthy, state: { bootFindings: { pve3: { unexplained: [crash] } } } },
    [
      `node-health warning: pve3 may have got worse on kernel 6.17.4-2-pve | it has gone down once without a shutdown, last in boot b; ${suspect}`,
    ],
  ],
];

for (const [title, situation, expected] of findings)
  test(`the checks: ${title}`, () =>
    assert.deepEqual(
      runPreflightChecks(build(situation), config(situation.keys), { when: 'start' })
        .filter(({ check }) => check === 'node-health' || check === 'failed-kernel')
        .map(({ check, severity, headline, evidence }) => `${check} ${severity}: ${headline} | ${evidence}`),
      expected,
    ));

const judge = (situation: Situation) => listWatchedNodes(build(situation), config())[0]?.verdict;

test('says that a node may still be rebooting', () =>
  assert.equal(
    judge({ facts: { uptimeS: knownValue(9) } })?.problems[0]?.headline,
    'pveproxy on pve3 is failed (pve3 may still be rebooting)',
  ));

test('a record of 0.5.0 warns of a crash, but not of a unit that may have failed before', () => {
  const state = { bootFindings: { pve3: { unexplained: [crash] } } };
  assert.deepEqual(judge({ record: { baseline: undefined }, facts: { failedUnits: knownValue(['old.service']) }, state }), {
    problems: [],
    warnings: [{ area: 'boot', headline: 'it has gone down once without a shutdown, last in boot b' }],
    accepted: [],
  });
});

test('a record without a run is judged as in a later run', () => {
  const stopped = node('pve3', { facts: { services: knownValue({ pveproxy: 'inactive' }) } });
  assert.deepEqual(judgeNodeByRecord(stopped, { kernel: current, baseline }, clusterState(), config()).problems, []);
});

for (const [title, pve1, isExcused] of [
  ['an online node with the old kernel', node('pve1', { facts: { kernel: kernel(old) } }), true],
  ['an offline node', node('pve1', { facts: { kernel: kernel(old) }, online: false }), false],
  ['a node with the same kernel', node('pve1', { facts: { kernel: kernel(current) } }), false],
  ['a node whose kernel is unknown', node('pve1', { facts: { kernel: unknownValue('timeout') } }), false],
] as const)
  test(`a storage that ${title} has lost too ${isExcused ? 'does not count' : 'is a problem'}`, () => {
    const pve3 = node('pve3', { facts: { ...healthy, kernel: kernel(current) } });
    const cluster = clusterState({
      nodes: [pve1, pve3],
      storages: ['pve1', 'pve3'].map((name) => storage(name, 'nfs', { available: false })),
    });
    const { problems, warnings } = judgeNodeByRecord(pve3, { ...stored, baseline: { ...baseline, storages: ['nfs'] } }, cluster, config());
    assert.deepEqual([problems.length, warnings.length], isExcused ? [0, 0] : [1, 0]);
  });

test('tells a member of the cluster from an offline and a standalone node', () => {
  assert.equal(observeNodeInCluster(node('pve1'), clusterState()).membership, 'member');
  assert.equal(observeNodeInCluster(node('pve1', { online: false }), clusterState()).membership, 'offline');
  assert.equal(observeNodeInCluster(node('pve1'), standaloneNodeState()).membership, 'standalone');
});

test('takes only the given errors out of a baseline', () => {
  assert.deepEqual(withoutKernelErrors({ ...baseline, kernelErrors: ['Oops: 1', 'ACPI Error'] }, ['Oops: 2']).kernelErrors, ['ACPI Error']);
  assert.deepEqual(withoutKernelErrors(baseline, ['Oops']).kernelErrors, []);
  assert.equal(withoutKernelErrors(baseline, []).kernelErrors, undefined);
});

test('an unchanged node contributes only what could be read', () => {
  const facts = { corosyncLinks: knownValue(['link 0 to node 2']), kernelErrors: unknownValue('timeout') };
  assert.deepEqual(toUnchangedNode(node('pve1', { facts })), { name: 'pve1', corosyncLinks: ['link 0 to node 2'], kernelErrors: [] });
  assert.deepEqual(toUnchangedNode(node('pve1', { host: silent })), { name: 'pve1' });
});

test('an empty kernel log causes no warning', () => {
  const cluster = build({ ...withKernelError, facts: { ...healthy, kernelErrors: knownValue([]) } });
  assert.deepEqual(listWatchedNodes(cluster, config())[0]?.verdict, { problems: [], warnings: [], accepted: [] });
});

test('does not suspect the kernel for a backup storage that all nodes lack while a node is dead', () => {
  const storages = ['pve1', 'pve3'].map((name) => storage(name, 'nas', { shared: true, available: false, content: ['backup'] }));
  const listHeadlines = (online: boolean): readonly string[] => {
    const [pve1, pve3] = [node('pve1', { online, host: silent }), node('pve3', { facts: { ...healthy, kernel: kernel(current) } })];
    const record = { ...stored, baseline: { ...baseline, storages: ['nas'] } };
    const { problems, warnings } = judgeNodeByRecord(pve3, record, clusterState({ nodes: [pve1, pve3], storages }), config());
    return [...problems, ...warnings].map(({ headline }) => headline);
  };
  assert.deepEqual(listHeadlines(true), ['storage nas is not available on any node']);
  assert.deepEqual(listHeadlines(false), []);
});
