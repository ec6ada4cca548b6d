import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  clearFailuresOfRunningGuests,
  isKernelRunning,
  listFailedReturns,
  listFailuresAgainst,
} from '../../../src/gates/canaries/guest-failures.ts';
import type { FailedGuest, FailedReturn } from '../../../src/model/kernels/canary-record.ts';
import type { KernelRecord } from '../../../src/model/kernels/update-trials.ts';
import { emptyPackageSet } from '../../../src/model/packages/package-set.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { guest, node } from '../../builders/cluster.ts';

const vm: FailedGuest = { vmid: 107, kind: 'qemu' };
const suspects = ['pve-qemu-kvm', 'swtpm'].map((name) => ({ name, version: '2' }));
const record: FailedReturn = { ...vm, node: 'pve2', package: 'swtpm', version: '2', failure: 'down', suspects, returnedInRun: 'first' };

const pve2 = node('pve2');
assert.ok(pve2.host.answered && pve2.host.facts.kernel.known);
const { running } = pve2.host.facts.kernel.value;

const failedKernel = (kernel: string, guests: readonly FailedGuest[] | undefined): KernelRecord => ({
  node: 'pve2',
  kernel,
  run: 'first',
  stage: 'rebooting',
  bootId: '',
  companions: [],
  failure: { cause: 'unhealthy', detail: 'down', guests },
});

for (const [title, change, held] of [
  ['a guest that runs on its node clears all suspects', {}, []],
  ['a guest that runs elsewhere clears nothing', { on: 'pve1' }, ['kernel', 'packages']],
  ['the status from an offline node clears nothing', { online: false }, ['kernel', 'packages']],
  ['the status of an unresponsive guest clears nothing', { isUnresponsive: true }, ['kernel', 'packages']],
  ['a guest that runs on another kernel clears only the packages', { kernel: '9.9.9-1-pve' }, ['kernel']],
  ['a kernel stays held until all its guests run', { guests: [vm, { vmid: 121, kind: 'lxc' }] }, ['kernel']],
  ['a kernel that has failed for another reason stays held', { guests: undefined }, ['kernel']],
] as const)
  test(title, () => {
    const { on, online, kernel, isUnresponsive, ...rest } = {
      on: 'pve2',
      online: true,
      kernel: running,
      isUnresponsive: undefined,
      ...change,
    };
    const { guests } = { guests: [{ ...vm, isUnresponsive }], ...rest };
    const { kernels, canaries } = clearFailuresOfRunningGuests(
      { kernels: [failedKernel(kernel, guests)], canaries: [{ ...record, isUnresponsive }] },
      { nodes: [node('pve1'), { ...pve2, online }], guests: knownValue([guest(107, { node: on })]) },
    );
    assert.deepEqual([...(kernels[0]?.failure === undefined ? [] : ['kernel']), ...canaries.map(() => 'packages')], held);
  });

for (const [title, pending, run, count] of [
  ['a suspect is held together with the others', { swtpm: '2', 'pve-qemu-kvm': '2' }, 'later', 1],
  ['a suspect is held after another was taken back', { swtpm: '2' }, 'later', 1],
  ['a later version of another suspect releases it', { swtpm: '2', 'pve-qemu-kvm': '3' }, 'later', 0],
  ['a later version of an unrelated package does not', { swtpm: '2', libc6: '3' }, 'later', 1],
  ['other updates are not held', { libc6: '2' }, 'later', 0],
  ['a run is not blocked by its own failure', { swtpm: '2' }, 'first', 0],
] as const)
  test(title, () => {
    const set = { ...emptyPackageSet, changes: Object.entries(pending).map(([name, to]) => ({ name, from: '1', to, origin: 'Debian' })) };
    assert.equal(listFailuresAgainst(set, { updateTrials: knownValue({ kernels: [], canaries: [record] }) }, run).length, count);
  });

for (const [title, others, expected] of [
  ['runs it', [pve2], true],
  ['has left the cluster', [], false],
  ['does not answer', [node('pve2', { host: { answered: false, code: 'unreachable', why: 'no route' } })], false],
  ['cannot name its kernel', [node('pve2', { facts: { kernel: unknownValue('timeout') } })], false],
] as const)
  test(`a kernel ${expected ? 'counts' : 'does not count'} as running if its node ${title}`, () =>
    assert.equal(isKernelRunning(failedKernel(running, [vm]), { nodes: [node('pve1'), ...others] }), expected));

test('a cleared kernel keeps the rest of its record, and a kernel without a failure is left alone', () => {
  const healthy = { ...failedKernel(running, [vm]), failure: undefined };
  const cluster = { nodes: [pve2], guests: knownValue([guest(107, { node: 'pve2' })]) };
  const { kernels } = clearFailuresOfRunningGuests({ kernels: [failedKernel(running, [vm]), healthy], canaries: [] }, cluster);
  assert.deepEqual(kernels, [healthy, healthy]);
});

test('the failure of a canary is no failed return, and unreadable records have none', () => {
  const canaries = [{ ...record, returnedInRun: undefined }, record];
  assert.deepEqual(listFailedReturns({ updateTrials: knownValue({ kernels: [], canaries }) }), [record]);
  assert.deepEqual(listFailedReturns({ updateTrials: unknownValue('damaged') }), []);
  assert.deepEqual(listFailedReturns({}), []);
});
