import type { NodeFacts } from '../../../../../src/model/cluster/node.ts';
import type { KernelRecord } from '../../../../../src/model/kernels/update-trials.ts';
import { knownValue } from '../../../../../src/model/query-result.ts';
import { clusterState, config, node } from '../../../../builders/cluster.ts';
import { beforeNodeScope, type CheckInput } from '../check-table.ts';
import { testFindings } from '../finding-table.ts';
import { forDrain, forRollback } from '../../../../builders/run-spec.ts';

const [old, current] = ['6.14.11-4-pve', '6.17.4-2-pve'];
const kernel = (running: string, expected = running) => knownValue({ running, expected, pinned: false, installed: [running, expected] });
const baseline = { bootId: 'a', failedUnits: [], activeServices: ['pveproxy'], storages: [] };
const record: KernelRecord = { node: 'pve3', kernel: current, run: 'first', stage: 'verified', bootId: 'b', companions: [], baseline };

/** pveproxy has failed on pve3, which alone runs the new kernel. */
function build(pve3: Partial<NodeFacts> = {}, pve1 = kernel(old), ...records: readonly KernelRecord[]): CheckInput {
  const nodes = [
    node('pve1', { facts: { kernel: pve1 } }),
    node('pve2', { facts: { kernel: kernel(old) } }),
    node('pve3', { facts: { kernel: kernel(current), services: knownValue({ pveproxy: 'failed' }) }, ...pve3 }),
  ];
  return { cluster: { ...clusterState({ nodes }), updateTrials: knownValue({ kernels: [record, ...records], canaries: [] }) } };
}

const warning = /^warning pve3: pve3 got worse on kernel 6\.17\.4-2-pve \| pveproxy on pve3 is failed; .* \| .*proxroll rollback pve3$/;
const rollback = { kind: 'kernel', node: 'pve3', from: current, to: old, rejects: [] } as const;
const other = '6.14.11-5-pve';
const failedOnPve2: KernelRecord = { ...record, node: 'pve2', kernel: other, failure: { cause: 'errors', detail: 'it logged errors' } };

testFindings('node-health', [
  ['warns at the start about a node that got worse', build(), warning],
  ['does not repeat the warning before each node', { ...build(), scope: beforeNodeScope('pve1') }],
  ['does not advise a rollback during one', { ...build(), config: { ...config(), ...forRollback(rollback) } }],
  ['leaves an offline node to the check online', build({ online: false, host: { answered: false, code: 'unreachable', why: 'no route' } })],
  ['warns although another kernel has failed on another node', build({}, kernel(old, other), failedOnPve2), warning],
]);

const damaged = (...damagedNodes: readonly string[]): CheckInput => ({
  cluster: { ...clusterState({ nodes: [node('pve1'), node('pve2'), node('pve3')] }), damagedNodes },
});
const unverified = /^warning pve2: pve2 has not passed its checks since its update \| .* \| .*proxroll updates pve2 --accept$/;

testFindings('node-health', [
  ['warns about a damaged node', damaged('pve2'), unverified],
  ['does not warn about a damaged node in a run of only that node', { ...damaged('pve2'), scope: { when: 'start', only: ['pve2'] } }],
  ['does not warn about a damaged node before a drain', { ...damaged('pve2'), config: { ...config(), ...forDrain('pve1') } }],
  [
    'names a damaged node only once if it also got worse',
    { cluster: { ...build().cluster, damagedNodes: ['pve2', 'pve3'] } },
    warning,
    unverified,
  ],
]);
