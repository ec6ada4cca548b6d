import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mayBeDamaged } from '../../../src/gates/node-health/node-damage.ts';
import type { ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import type { HostFacts } from '../../../src/model/cluster/node.ts';
import type { KernelRecord, UpdateTrials } from '../../../src/model/kernels/update-trials.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { clusterState, config, node, storage } from '../../builders/cluster.ts';

const { host } = node('pve2');
assert.ok(host.answered && host.facts.kernel.known);
const { running } = host.facts.kernel.value;

const withFacts = (facts: Partial<HostFacts>) => ({ nodes: [node('pve1'), node('pve2', { facts }), node('pve3')] });
const withTrials = (trials: Partial<UpdateTrials>) => ({ updateTrials: knownValue({ kernels: [], canaries: [], ...trials }) });
const withRecord = (fields: Partial<KernelRecord>) =>
  withTrials({ kernels: [{ node: 'pve2', kernel: running, run: 'first', stage: 'verified', bootId: 'a', companions: [], ...fields }] });
const withLostStorage = (on: string, content = 'images') => ({
  storages: knownValue([{ node: on, storage: 'tank', plugin: 'nfs', shared: true, available: false, content: [content] }]),
});
const withFailedCanary = (on: string) =>
  withTrials({ canaries: [{ node: on, vmid: 100, kind: 'qemu', package: 'qemu', version: '2', failure: 'no start', suspects: [] }] });
const failure = { cause: 'errors', detail: 'a timeout' } as const;
const withBridge = { bootId: 'a', failedUnits: [], activeServices: [], storages: [], links: ['vmbr7'] };
const degradedPool = {
  name: 'tank',
  state: 'DEGRADED',
  condition: 'sick',
  status: '',
  action: '',
  evidence: 'sdb UNAVAIL',
  faults: ['sdb UNAVAIL'],
} as const;
const crashed = { bootFindings: { pve2: { unexplained: [{ bootId: 'a', endedAtMs: 0 }] } } };

const rows: readonly (readonly [title: string, change: Partial<ClusterState>, isDamaged: boolean])[] = [
  ['nothing is wrong', {}, false],
  ['its kernel has a clean record', withRecord({}), false],
  ['another kernel has failed', withRecord({ kernel: '5.15.0-1-pve', failure }), false],
  ['another node has lost a storage', withLostStorage('pve3'), false],
  ['its backup storage sleeps', withLostStorage('pve2', 'backup'), false],
  [
    'its own backup disk is unplugged',
    { storages: knownValue([storage('pve2', 'usb', { available: false, shared: false, content: ['backup'] })]) },
    false,
  ],
  ['a unit has failed that only causes a warning', withFacts({ failedUnits: knownValue(['logrotate.service']) }), false],
  ['a canary has failed on another node', withFailedCanary('pve3'), false],
  ['its canary has passed', withTrials({ canaries: [{ node: 'pve2', vmid: 100, kind: 'qemu', package: 'qemu', version: '2' }] }), false],
  ['it lacks what only another node had', withRecord({ node: 'pve3', baseline: withBridge }), false],
  ['it lacks what it had before its kernel', withRecord({ baseline: withBridge }), true],
  ['it has left the cluster', { nodes: [node('pve1')] }, true],
  ['it answers from outside the cluster', { nodes: [node('pve1'), node('pve2', { online: false }), node('pve3')] }, true],
  ['its pool is degraded', withFacts({ zfs: knownValue({ kind: 'unhealthy', text: '', pools: [degradedPool] }) }), true],
  ['one of its storages is lost', { storages: knownValue([storage('pve2', 'local'), storage('pve2', 'nfs', { available: false })]) }, true],
  ['its kernel is unknown', withFacts({ kernel: unknownValue('timeout') }), true],
  ['its kernel has failed on another node', withRecord({ node: 'pve3', failure }), true],
  ['it has crashed once', { ...withRecord({}), ...crashed }, true],
  ['it has lost a storage', withLostStorage('pve2'), true],
  ['it has lost the storage of its containers', withLostStorage('pve2', 'rootdir'), true],
  ['its canary has failed', withFailedCanary('pve2'), true],
  ['a service has failed', withFacts({ services: knownValue({ pveproxy: 'failed' }) }), true],
  ['its services are unknown', withFacts({ services: unknownValue('timeout') }), true],
  ['the records cannot be read', { updateTrials: unknownValue('damaged') }, true],
];

for (const [title, change, isDamaged] of rows)
  test(`a node ${isDamaged ? 'may be' : 'is not'} damaged if ${title}`, () => {
    assert.equal(mayBeDamaged({ ...clusterState(withFacts({})), ...change }, 'pve2', config()), isDamaged);
  });
