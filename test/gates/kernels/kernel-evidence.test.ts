import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addKernelEvidence } from '../../../src/gates/kernels/kernel-evidence.ts';
import type { ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import type { HostFacts, NodeFacts } from '../../../src/model/cluster/node.ts';
import type { KernelRecord } from '../../../src/model/kernels/update-trials.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { clusterState, config, node } from '../../builders/cluster.ts';

const [old, current, later] = ['6.14.11-4-pve', '6.17.4-2-pve', '6.17.9-1-pve'];
const baseline = { bootId: 'a', failedUnits: [], activeServices: ['pveproxy'], storages: [], kernelErrors: [] };
const stored: KernelRecord = { node: 'pve3', kernel: current, run: 'first', stage: 'verified', bootId: 'b', companions: [], baseline };
const boots = (running: string, expected = current) => ({
  kernel: knownValue({ running, expected, pinned: expected === old, installed: [old, current] }),
});

interface Situation {
  readonly record?: Partial<KernelRecord>;
  readonly facts?: Partial<HostFacts>;
  readonly pve1?: Partial<NodeFacts>;
  readonly state?: Partial<ClusterState>;
  readonly keys?: object;
  readonly isInRun?: boolean;
}

const crash = { bootId: 'b', endedAtMs: 0 };
const crashed = { bootFindings: { pve3: { unexplained: [crash, crash] } } };
const logged = { kernelErrors: knownValue(['Unit Hang']) };
const silent = { host: { answered: false, code: 'unreachable', why: 'no route' } } as const;
const holder = { node: 'pve1', run: 'first', bootId: 'a', sinceMs: 0 };
const lock = knownValue(holder);
const rejection = { package: 'proxmox-kernel-6.17', version: '6.17.4-2', reason: 'bad', by: 'root@pam', atMs: 0 };
const rejected = { rejections: knownValue([rejection]) };
const failed = (cause: 'errors' | 'unhealthy' | 'went-down') => ({ failure: { cause, detail: 'seen' } });

const table: readonly (readonly [string, Situation, string])[] = [
  ['a healthy node', {}, 'verified'],
  ['damage that can be repaired', { facts: { services: knownValue({ pveproxy: 'failed' }) } }, 'verified'],
  ['one crash', { state: { bootFindings: { pve3: { unexplained: [crash] } } } }, 'verified'],
  ['two crashes', { state: crashed }, 'verified went-down'],
  ['two crashes while a node that could excuse them is silent', { state: crashed, pve1: silent }, 'verified'],
  ['kernel errors', { facts: logged }, 'verified errors'],
  ['kernel errors with kernel_errors: warn', { facts: logged, keys: { kernel_errors: 'warn' } }, 'verified'],
  ['an unreadable kernel log', { facts: { kernelErrors: unknownValue('timeout') } }, 'verified'],
  ['kernel errors that the run itself reports', { facts: logged, state: { lock }, isInRun: true }, 'verified'],
  ['kernel errors while that run is paused', { facts: logged, state: { lock } }, 'verified errors'],
  ['kernel errors during a later run', { facts: logged, state: { lock }, record: { run: 'earlier' }, isInRun: true }, 'verified errors'],
  ['kernel errors of a drained node', { facts: logged, state: { lock: knownValue({ ...holder, manualNode: 'pve3' }) } }, 'verified'],
  ['a boot of the old kernel', { facts: boots(old) }, 'verified fell-back'],
  ['a boot of the old kernel during the run', { facts: boots(old), state: { lock }, isInRun: true }, 'verified fell-back'],
  ['a boot of the old kernel after errors', { facts: boots(old), record: failed('errors') }, 'verified fell-back'],
  ['a boot of the old kernel after damage', { facts: boots(old), record: failed('unhealthy') }, 'verified fell-back'],
  ['a boot of the old kernel after crashes', { facts: boots(old), record: failed('went-down') }, 'verified went-down'],
  ['a boot of a later kernel', { facts: boots(later, later) }, 'verified'],
  ['a pin that has not been booted', { facts: boots(current, old) }, 'verified'],
  ['a rollback', { facts: boots(old, old), state: rejected }, 'planned'],
  ['a rollback before its reboot', { facts: boots(current, old), state: rejected }, 'planned'],
  ['a rollback after crashes', { facts: boots(old, old), state: rejected, record: failed('went-down') }, 'planned went-down'],
  [
    'a rejection for that node alone',
    { facts: boots(old), state: { rejections: knownValue([{ ...rejection, machine: 'pve3' }]) } },
    'verified fell-back',
  ],
  ['what may be a rollback', { facts: boots(old, old), state: { rejections: unknownValue('damaged') } }, 'verified'],
  ['the silence of its node', { state: { nodes: [node('pve1'), node('pve3', silent)] } }, 'verified'],
  ['the removal of its node', { state: { nodes: [node('pve1')] } }, 'verified'],
  ['an unreadable kernel version', { facts: { ...logged, kernel: unknownValue('timeout') } }, 'verified'],
  ['kernel errors while the rejections are damaged', { facts: logged, state: { rejections: unknownValue('damaged') } }, 'verified errors'],
  ['a rejection of the kernel that the node keeps', { state: rejected }, 'verified'],
  ['a run that ended during the reboot', { record: { stage: 'rebooting' } }, 'rebooting'],
  ['kernel errors of a kernel that every node runs', { facts: logged, pve1: node('pve1', { facts: boots(current) }) }, 'verified'],
  ['a kernel that is only installed', { facts: boots(old), record: { stage: 'planned' } }, 'planned'],
  ['a kernel that a person has booted', { record: { stage: 'planned' } }, 'verified'],
  ['the node whose turn it is', { facts: boots(old), record: { stage: 'rebooting' }, state: { lock } }, 'rebooting'],
];

const healthy = { ...boots(current), kernelErrors: knownValue([]), services: knownValue({ pveproxy: 'active' }) };

function addEvidence({ record, facts, pve1, state, keys, isInRun = false }: Situation): readonly KernelRecord[] {
  const nodes = [node('pve1', { facts: boots(old), ...pve1 }), node('pve3', { facts: { ...healthy, ...facts } })];
  const updateTrials = knownValue({ kernels: [{ ...stored, ...record }], canaries: [] });
  return addKernelEvidence({ ...clusterState({ nodes }), updateTrials, ...state }, config(keys), isInRun);
}

for (const [description, situation, expected] of table)
  test(`records "${expected}" after ${description}`, () =>
    assert.deepEqual(
      addEvidence(situation).map(({ stage, failure }) => `${stage} ${failure?.cause ?? ''}`.trim()),
      [expected],
    ));

test('a lasting failure keeps the evidence of the one that it replaces', () => {
  const [record] = addEvidence({ facts: logged, record: failed('unhealthy') });
  assert.equal(record?.failure?.cause, 'errors');
  assert.equal(record.failure.detail, 'new kernel errors on pve3: Unit Hang; earlier: seen');
});

test('the same kernel errors are not recorded twice', () =>
  assert.deepEqual(addEvidence({ facts: logged, record: failed('errors') })[0]?.failure, { cause: 'errors', detail: 'seen' }));

test('a record that gains nothing is returned as it is, so that nothing is written', () => {
  const record: KernelRecord = { ...stored, stage: 'planned' };
  const state = { ...rejected, updateTrials: knownValue({ kernels: [record], canaries: [] }) };
  assert.equal(addEvidence({ facts: boots(old, old), state })[0], record);
});

test("one node's kernel errors are not recorded for another", () => {
  const updateTrials = knownValue({ kernels: [{ ...stored, node: 'pve1' }, stored], canaries: [] });
  const nodes = [node('pve1', { facts: healthy }), node('pve2', { facts: boots(old) }), node('pve3', { facts: { ...healthy, ...logged } })];
  const records = addEvidence({ state: { nodes, updateTrials } });
  assert.deepEqual(
    records.map(({ failure }) => failure?.cause),
    [undefined, 'errors'],
  );
});

test('clears a silence only if the journal shows a shutdown', () => {
  const record = { failure: { cause: 'went-down', detail: 'silent', silentAtMs: 1 } } as const;
  const state = { bootFindings: { pve3: { unexplained: [], wasShutDown: true } } } as const;
  assert.equal(addEvidence({ record, state })[0]?.failure, undefined);
  assert.equal(addEvidence({ record, state: { bootFindings: {} } })[0]?.failure?.cause, 'went-down');
});
