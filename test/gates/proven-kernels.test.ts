import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addKernelEvidence } from '../../src/gates/kernel-evidence.ts';
import { listWatchedNodes } from '../../src/gates/watched-nodes.ts';
import type { ClusterState } from '../../src/model/cluster/cluster-state.ts';
import type { HostFacts } from '../../src/model/cluster/node.ts';
import type { KernelRecord } from '../../src/model/cluster/update-trials.ts';
import { knownValue, unknownValue } from '../../src/model/query-result.ts';
import { clusterState, config, node } from '../builders/cluster.ts';

const [old, current] = ['6.14.11-4-pve', '6.17.4-2-pve'];
const baseline = { bootId: 'a', failedUnits: [], activeServices: [], storages: [], degradedPools: [], kernelErrors: [] };
const stored: KernelRecord = { node: 'pve3', kernel: current, run: 'first', stage: 'verified', bootId: 'b', companions: [], baseline };
const kernel = (running: string): HostFacts['kernel'] => knownValue({ running, expected: running, pinned: false, installed: [running] });
const degraded = (evidence = 'sdb UNAVAIL'): Partial<HostFacts> => ({
  zfs: knownValue({
    kind: 'unhealthy',
    text: '',
    pools: [{ name: 'tank', state: 'DEGRADED', condition: 'sick', status: '', action: '', evidence }],
  }),
});

interface Day {
  readonly pve2?: Partial<HostFacts>;
  readonly pve3?: Partial<HostFacts>;
  readonly crashes?: number;
}

/** By default, pve3 has run the kernel for five days, and only pve1 lacks it. */
function build({ pve2, pve3, crashes = 0 }: Day, kernels: readonly KernelRecord[]): ClusterState {
  const nodes = [
    node('pve1', { facts: { kernel: kernel(old) } }),
    node('pve2', { facts: { kernel: kernel(current), ...pve2 } }),
    node('pve3', { facts: { kernel: kernel(current), bootId: knownValue('b'), uptimeS: knownValue(432_000), ...pve3 } }),
  ];
  const unexplained = Array.from({ length: crashes }, () => ({ bootId: 'b', endedAtMs: 0 }));
  return { ...clusterState({ nodes }), updateTrials: knownValue({ kernels, canaries: [] }), bootFindings: { pve3: { unexplained } } };
}

function summarize(cluster: ClusterState): string {
  const { problems = [], warnings = [] } = listWatchedNodes(cluster, config())[0]?.verdict ?? {};
  return [...problems.map(({ area }) => `holds: ${area}`), ...warnings.map(({ area }) => `warns: ${area}`)].join(', ');
}

const tooEarly: Day = { pve3: { uptimeS: knownValue(431_999) } };
const lostDisk: Day = { pve3: degraded() };
const failedUnit: Day = { pve3: { failedUnits: knownValue(['logrotate.service']) } };

const table: readonly (readonly [title: string, earlier: Day, now: Day, expected: string])[] = [
  ['a disk that fails after five good days', {}, lostDisk, ''],
  ['a disk that fails sooner', tooEarly, lostDisk, 'holds: pool'],
  ['a disk that has been lost all along', lostDisk, lostDisk, 'holds: pool'],
  ['a disk that was never seen to work', { pve3: { zfs: unknownValue('timeout') } }, lostDisk, 'holds: pool'],
  ['a disk that is missing after a reboot', {}, { pve3: { ...degraded(), bootId: knownValue('c') } }, 'holds: pool'],
  ['two lost disks', {}, { pve3: degraded('sdb UNAVAIL, sdc UNAVAIL') }, 'holds: pool'],
  ['a lost disk on each of two nodes', {}, { ...lostDisk, pve2: degraded() }, 'holds: pool'],
  [
    'a lost disk with a kernel fault',
    {},
    { pve3: { ...degraded(), kernelErrors: knownValue(['Oops']) } },
    'holds: pool, holds: kernel-log',
  ],
  ['a power cut after five good days', {}, { crashes: 1 }, ''],
  ['a power cut five days ago', { crashes: 1 }, { crashes: 1 }, ''],
  ['an early crash', tooEarly, { crashes: 1 }, 'warns: boot'],
  ['two late crashes', {}, { crashes: 2 }, 'holds: boot'],
  ['a unit that fails late', {}, failedUnit, ''],
  ['a unit that has failed all along', failedUnit, failedUnit, 'warns: unit'],
];

for (const [title, earlier, now, expected] of table)
  test(`judges ${title}`, () =>
    assert.equal(summarize(build(now, addKernelEvidence(build(earlier, [stored]), config(), false))), expected));

test('a node that is off reopens no suspicion if it has had the kernel', () => {
  const judge = (kernels: readonly KernelRecord[]): string => {
    const cluster = build({ crashes: 1 }, kernels);
    const off = node('pve1', { online: false, host: { answered: false, code: 'unreachable', why: 'no route' } });
    return summarize({ ...cluster, nodes: [off, ...cluster.nodes.slice(1)] });
  };
  assert.equal(judge([stored, { ...stored, node: 'pve1' }]), '');
  assert.equal(judge([stored]), 'warns: boot');
});
