import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addKernelEvidence } from '../../../src/gates/kernels/kernel-evidence.ts';
import { listWatchedNodes } from '../../../src/gates/node-health/watched-nodes.ts';
import type { ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import type { HostFacts } from '../../../src/model/cluster/node.ts';
import type { KernelRecord } from '../../../src/model/kernels/update-trials.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { clusterState, config, node } from '../../builders/cluster.ts';
import { isBootClean, omitEverydayFaults } from '../../../src/gates/kernels/proven-kernels.ts';
import type { NodeProblem } from '../../../src/model/cluster/node-health.ts';

const [old, current] = ['6.14.11-4-pve', '6.17.4-2-pve'];
const baseline = { bootId: 'a', failedUnits: [], activeServices: [], storages: [], degradedPools: [], kernelErrors: [] };
const stored: KernelRecord = { node: 'pve3', kernel: current, run: 'first', stage: 'verified', bootId: 'b', companions: [], baseline };
const kernel = (running: string): HostFacts['kernel'] => knownValue({ running, expected: running, pinned: false, installed: [running] });
const degraded = (faults = ['sdb UNAVAIL']): Partial<HostFacts> => ({
  zfs: knownValue({
    kind: 'unhealthy',
    text: '',
    pools: [{ name: 'tank', state: 'DEGRADED', condition: 'sick', status: '', action: '', evidence: faults.join(', '), faults }],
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
  ['two lost disks', {}, { pve3: degraded(['sdb UNAVAIL', 'sdc UNAVAIL']) }, 'holds: pool'],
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
  assert.equal(judge([stored, { ...stored, node: 'pve1', kernel: old }]), 'warns: boot');
  assert.equal(judge([stored, { ...stored, node: 'pve1', stage: 'rebooting' }]), 'warns: boot');
});

test('a node proves its kernel only by its own health, against a baseline, and while another node waits for it', () => {
  const listProofs = (cluster: ClusterState) => addKernelEvidence(cluster, config(), false).map(({ provenBootId }) => provenBootId);
  const { baseline: _baseline, ...withoutBaseline } = stored;
  assert.deepEqual(listProofs(build({ pve2: degraded() }, [{ ...stored, node: 'pve2' }, stored])), [undefined, 'b']);
  assert.deepEqual(listProofs(build({}, [withoutBaseline])), [undefined]);
  const cluster = build({}, [stored]);
  assert.deepEqual(listProofs({ ...cluster, nodes: cluster.nodes.slice(1) }), [undefined]);
});

const logged = { area: 'kernel-log' } as NodeProblem;
const lost = { area: 'pool', headline: '', key: { kind: 'degraded-pool', names: ['tank', 'sdb'] } } as NodeProblem;

test('a warning from the kernel log neither prevents the proof nor ends with it', () => {
  const verdict = { problems: [], warnings: [logged], accepted: [] };
  assert.equal(isBootClean(verdict), true);
  assert.deepEqual(omitEverydayFaults({ ...verdict, warnings: [logged, lost] }, { ...stored, provenBootId: 'b' }, []), verdict);
});

test('a lost disk is not excused beside a second one, beside a silent node, or on the lead node', () => {
  const count = (problems: readonly NodeProblem[], record: object = {}, nodes: ClusterState['nodes'] = []): number =>
    omitEverydayFaults({ problems, warnings: [], accepted: [] }, { ...stored, provenBootId: 'b', ...record }, nodes).problems.length;
  const silent = node('pve2', { host: { answered: false, code: 'unreachable', why: 'no route' } });
  assert.deepEqual([count([lost]), count([lost, lost]), count([lost], {}, [silent]), count([lost], { soak: {} })], [0, 2, 1, 1]);
});

test('a lost disk on a node with the old kernel says nothing about the new one', () => {
  const cluster = build(lostDisk, [{ ...stored, provenBootId: 'b' }]);
  const pve1 = node('pve1', { facts: { kernel: kernel(old), ...degraded() } });
  assert.equal(summarize({ ...cluster, nodes: [pve1, ...cluster.nodes.slice(1)] }), '');
});
