import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  formatKernelRollbackAdvice,
  formatSuspectPackages,
  getSuspectKernelKey,
  listSuspectKernels,
  type KernelSituation,
} from '../../../src/gates/kernels/failed-kernels.ts';
import type { NodeProblem } from '../../../src/model/cluster/node-health.ts';
import type { HostFacts } from '../../../src/model/cluster/node.ts';
import type { KernelRecord } from '../../../src/model/kernels/update-trials.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { node } from '../../builders/cluster.ts';

const [old, current, newer] = ['6.14.11-4-pve', '6.17.4-2-pve', '6.17.9-1-pve'];
const record: KernelRecord = {
  node: 'pve3',
  kernel: current,
  run: 'first',
  stage: 'verified',
  bootId: 'a',
  companions: ['pve-firmware 3.17-2'],
};

function pve3(running: string, bootId: string, pin?: string, more: Partial<HostFacts> = {}) {
  const kernel = knownValue({ running, expected: pin ?? running, pinned: pin !== undefined, installed: [old, current] });
  return node('pve3', { facts: { kernel, bootId: knownValue(bootId), ...more } });
}

const silent = node('pve3', { host: { answered: false, code: 'unreachable', why: 'no route to host' } });
const rebooting = { stage: 'rebooting' } as const;
const errors = { failure: { cause: 'errors', detail: 'Unit Hang' } } as const;
const warn = { config: { kernel_errors: 'warn' } } as const;
const unread = unknownValue('timeout');
const pinnedBack = 'pinned-back: it was pinned to kernel 6.14.11-4-pve';

const cases: readonly (readonly [string, Partial<KernelRecord>, ReturnType<typeof node>, Partial<KernelSituation>, string?])[] = [
  ['a healthy node', {}, pve3(current, 'a'), { run: 'first' }],
  ['a recorded failure', errors, pve3(current, 'a'), {}, 'errors: Unit Hang'],
  ['a recorded failure of the node in turn', errors, pve3(current, 'a'), { run: 'first', nodeInTurn: 'pve3' }, 'errors: Unit Hang'],
  ['a recorded failure of a node that has left the cluster', errors, node('pve2'), {}, 'errors: Unit Hang'],
  ['a healthy node that has left the cluster', rebooting, node('pve2'), {}],
  ['errors with kernel_errors: warn', errors, pve3(current, 'a'), warn],
  ['a hang with kernel_errors: warn', { failure: { cause: 'no-return', detail: 'gone' } }, pve3(current, 'a'), warn, 'no-return: gone'],
  ['silence after a reboot', rebooting, silent, {}, 'no-return: it has not come back from its reboot'],
  ['silence of the node in turn', rebooting, silent, { run: 'first', nodeInTurn: 'pve3' }],
  [
    'silence of the node in turn since an earlier run',
    rebooting,
    silent,
    { run: 'second', nodeInTurn: 'pve3' },
    'no-return: it has not come back from its reboot',
  ],
  ['silence before a reboot', { stage: 'planned' }, silent, { run: 'first' }],
  ['silence later in the run', {}, silent, { run: 'first', nodeInTurn: 'pve2' }, 'went-down: it has stopped answering'],
  ['silence in a later run', {}, silent, { run: 'second' }],
  ['a restart that the verdict does not hold against it', {}, pve3(current, 'b'), { run: 'first' }],
  ['an unreadable boot id', {}, pve3(current, 'b', undefined, { bootId: unread }), { run: 'first' }],
  ['an unreadable kernel', rebooting, pve3(old, 'b', undefined, { kernel: unread }), {}],
  ['a reboot that has not happened', rebooting, pve3(old, 'a'), {}],
  ['a return on the old kernel', rebooting, pve3(old, 'b'), {}, 'fell-back: it came back on kernel 6.14.11-4-pve'],
  ['a return on the new kernel', rebooting, pve3(current, 'b'), {}],
  ['a return on a later kernel', rebooting, pve3(newer, 'b'), {}],
  ['a later boot of the old kernel', {}, pve3(old, 'b'), {}, 'fell-back: it has gone back to kernel 6.14.11-4-pve'],
  ['a later boot of a later kernel', {}, pve3(newer, 'b'), {}],
  ['a boot before the upgrade', { stage: 'planned' }, pve3(old, 'b'), {}],
  ['a pin before the next boot', {}, pve3(current, 'a', old), {}, pinnedBack],
  ['a pin and a reboot after the run', {}, pve3(old, 'b', old), { run: 'first' }, pinnedBack],
  ['a pin on the new kernel', {}, pve3(current, 'a', current), {}],
  ['a pin below a running kernel that no run has installed', { node: 'pve2' }, pve3(current, 'a', old), {}, pinnedBack],
  ['a pin below a running kernel that is not the recorded one', { kernel: old }, pve3(current, 'a', old), {}, pinnedBack],
  ['a standing pin on the running kernel', { node: 'pve2' }, pve3(old, 'a', old), {}],
];

for (const [title, changes, facts, situation, expected] of cases)
  test(`${expected === undefined ? 'does not suspect' : 'suspects'} the kernel after ${title}`, () => {
    const suspects = listSuspectKernels({
      records: [{ ...record, ...changes }],
      nodes: [facts],
      config: { kernel_errors: 'pause' },
      ...situation,
    });
    assert.deepEqual(
      suspects.map((one) => `${one.node} ${one.kernel} ${one.cause}: ${one.detail}`),
      expected === undefined ? [] : [`pve3 6.17.4-2-pve ${expected}`],
    );
  });

const crash: NodeProblem = { area: 'boot', headline: 'it has crashed' };
const lostStorage: NodeProblem = { area: 'storage', headline: 'no storage' };
const logged: NodeProblem = { area: 'kernel-log', headline: 'new errors', kernelErrors: ['Unit Hang'] };
const unreadable: NodeProblem = { area: 'pool', headline: 'timeout', isUnknown: true };

for (const [run, problems, expected] of [
  ['first', [lostStorage, crash], 'went-down: it has crashed'],
  ['first', [lostStorage, logged], undefined],
  ['second', [logged, crash], 'went-down: new errors; it has crashed'],
  ['second', [lostStorage, logged], 'errors: no storage; new errors'],
  ['second', [lostStorage, unreadable], 'unhealthy: no storage; timeout'],
  ['second', [unreadable], 'perhaps unhealthy: timeout'],
] as const)
  test(`concludes ${expected ?? 'nothing'} from a verdict in the ${run} run`, () => {
    const watched = [{ record, verdict: { problems, warnings: [], accepted: [] } }];
    const suspects = listSuspectKernels({
      records: [record],
      nodes: [pve3(current, 'a')],
      watched,
      config: { kernel_errors: 'pause' },
      run,
    });
    assert.deepEqual(
      suspects.map(({ cause, detail, isUnknown }) => `${isUnknown === true ? 'perhaps ' : ''}${cause}: ${detail}`),
      expected === undefined ? [] : [expected],
    );
  });

test('names the suspect packages, the way back and the key', () => {
  assert.equal(formatSuspectPackages(record), 'suspect: kernel 6.17.4-2-pve, pve-firmware 3.17-2');
  assert.equal(String(formatKernelRollbackAdvice(record)), 'to keep that kernel off all nodes: proxroll rollback pve3');
  assert.deepEqual(getSuspectKernelKey(record), { kind: 'failed-kernel', names: ['6.17.4-2-pve'] });
});

test('names the kernel in its advice only if the node has a later one', () => {
  const advise = (...installed: readonly string[]) => {
    const kernel = knownValue({ running: current, expected: current, pinned: false, installed });
    return formatKernelRollbackAdvice(record, [node('pve3', { facts: { kernel } })]);
  };
  assert.equal(String(advise(current, old, '6.18.1+deb13-amd64')), 'to keep that kernel off all nodes: proxroll rollback pve3');
  assert.equal(
    String(advise(newer, current)),
    'to keep that kernel off all nodes: proxroll rollback pve3 --package proxmox-kernel-6.17.4-2-pve',
  );
});
