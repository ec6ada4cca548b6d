import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decideTrialState, filterUpdatesToTry, hasVersionAfterUpgrade, listUpdates } from '../../../src/gates/canaries/canary-results.ts';
import type { CanaryFailure, CanaryRecord } from '../../../src/model/kernels/canary-record.ts';
import type { NodeFacts } from '../../../src/model/cluster/node.ts';
import { guestKinds } from '../../../src/model/packages/guest-runtime.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { node, packageSet } from '../../builders/cluster.ts';

for (const [name, kinds] of [
  ['pve-qemu-kvm', ['qemu']],
  ['pve-qemu-kvm:amd64', ['qemu']],
  ['pve-edk2-firmware', ['qemu']],
  ['pve-edk2-firmware-ovmf', ['qemu']],
  ['qemu-server', ['qemu']],
  ['swtpm', ['qemu']],
  ['swtpm-libs', ['qemu']],
  ['lxc-pve', ['lxc']],
  ['lxcfs', ['lxc']],
  ['pve-container', ['lxc']],
  ['libpve-common-perl', ['qemu', 'lxc']],
  ['pve-qemu-kvm-dbgsym', []],
  ['lxc-pve-dev', []],
  ['my-qemu-server', []],
  ['my-lxcfs', []],
] as const)
  test(`tries ${name} on: ${kinds.join(', ') || 'no guest'}`, () =>
    assert.deepEqual(
      guestKinds.filter((kind) => filterUpdatesToTry(kind, listUpdates(packageSet(name)), { nodes: [] }).length > 0),
      kinds,
    ));

test('does not try a downgrade', () => assert.deepEqual(listUpdates({ ...packageSet('pve-qemu-kvm'), isDowngrade: true }), []));

const qemu = { name: 'pve-qemu-kvm', version: '1.1' };
const server = { name: 'qemu-server', version: '1.1' };
const passed = { node: 'pve2', vmid: 102, kind: 'qemu', package: 'qemu-server', version: '1.1' } as const;
const failed: CanaryFailure = { ...passed, failure: 'it does not start', suspects: [qemu, server] };

/** The pending packages go to version 1.1. */
function buildNode(name: string, qemuVersion: string, serverVersion: string, ...pending: readonly string[]): NodeFacts {
  const versions = knownValue({ 'pve-qemu-kvm': qemuVersion, 'qemu-server': serverVersion });
  return node(name, { facts: { versions, pending: knownValue(packageSet(...pending)) } });
}

const upgraded = buildNode('pve2', '1.1', '1.1');
const rolledBack = buildNode('pve2', '1.0', '1.1');
const waiting = buildNode('pve3', '1.0', '1.0', 'qemu-server');
const silent = (name: string) => node(name, { host: { answered: false, code: 'unreachable', why: 'no route' } });

const cases: readonly (readonly [title: string, records: readonly CanaryRecord[], nodes: readonly NodeFacts[], state: string])[] = [
  ['no canary has been restarted', [], [upgraded], 'untried'],
  ['a canary has passed', [passed], [upgraded], 'passed'],
  ['a canary of the other kind has passed', [{ ...passed, kind: 'lxc' }], [upgraded], 'untried'],
  ['only the return of another guest has failed', [{ ...failed, returnedInRun: '20260301-0400-0a84' }], [upgraded], 'untried'],
  [
    'another node would get all suspects among other updates',
    [failed],
    [rolledBack, buildNode('pve3', '1.1', '1.0', 'curl', 'qemu-server')],
    'failed',
  ],
  ['another version has failed', [{ ...failed, version: '1.0' }], [upgraded], 'untried'],
  ['another package has failed', [{ ...failed, package: 'pve-qemu-kvm' }], [upgraded], 'untried'],
  ['the node of the canary still has all suspects', [failed], [upgraded, waiting], 'failed'],
  ['one canary has failed and a later one has passed', [failed, { ...passed, vmid: 103 }], [upgraded], 'failed'],
  ['the other suspect is rolled back', [failed], [rolledBack, waiting], 'suspected'],
  ['the other suspect is replaced by a later version', [failed], [buildNode('pve2', '1.2', '1.1'), waiting], 'suspected'],
  ['the other suspect is rolled back, but not rejected', [failed], [buildNode('pve2', '1.0', '1.1', 'pve-qemu-kvm')], 'failed'],
  ['another node would get all suspects', [failed], [rolledBack, buildNode('pve3', '1.1', '1.0', 'qemu-server')], 'failed'],
  ['another node has all suspects and gets none', [failed], [rolledBack, buildNode('pve3', '1.1', '1.1', 'curl')], 'suspected'],
  ['the node of the canary does not answer', [failed], [silent('pve2'), waiting], 'failed'],
  ['its packages cannot be read', [failed], [node('pve2', { facts: { versions: unknownValue('locked') } })], 'failed'],
  ['its updates cannot be read', [failed], [node('pve2', { facts: { pending: unknownValue('locked') } })], 'failed'],
  ['another node does not answer', [failed], [rolledBack, silent('pve3')], 'suspected'],
  ['a canary had passed before the failure that was rolled back', [{ ...passed, vmid: 103 }, failed], [rolledBack], 'suspected'],
  ['a canary has passed since the rollback', [failed, { ...passed, vmid: 103 }], [rolledBack], 'passed'],
];

for (const [title, canaries, nodes, state] of cases)
  test(`counts an update as ${state} if ${title}`, () => {
    const cluster = { nodes, updateTrials: knownValue({ kernels: [], canaries }) };
    assert.equal(decideTrialState('qemu', server, cluster).state, state);
    assert.deepEqual(filterUpdatesToTry('qemu', [server, server], cluster), state === 'untried' || state === 'suspected' ? [server] : []);
  });

test('counts an update as untried if the records are damaged', () =>
  assert.deepEqual(decideTrialState('qemu', server, { nodes: [upgraded], updateTrials: unknownValue('damaged') }), { state: 'untried' }));

for (const [title, facts, set, expected] of [
  ['gets it', waiting, packageSet('qemu-server'), true],
  ['gets another version', upgraded, { ...packageSet(), changes: [{ name: 'qemu-server', to: '1.2', origin: '' }] }, false],
  ['has it', upgraded, packageSet(), true],
  ['does not answer', silent('pve2'), packageSet(), false],
  ['cannot list its packages', node('pve2', { facts: { versions: unknownValue('locked') } }), packageSet(), false],
  ['has left the cluster', undefined, packageSet(), false],
] as const)
  test(`a node that ${title} ${expected ? 'has' : 'is not known to have'} a version after its upgrade`, () =>
    assert.equal(hasVersionAfterUpgrade(facts, set, server), expected));
