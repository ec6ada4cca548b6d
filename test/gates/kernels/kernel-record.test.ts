import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  advanceKernelRecord,
  findFailureCause,
  isLasting,
  retireKernelRecord,
  toKernelFailure,
} from '../../../src/gates/kernels/kernel-record.ts';
import type { NodeProblem } from '../../../src/model/cluster/node-health.ts';
import type { KernelFailure, KernelRecord } from '../../../src/model/kernels/update-trials.ts';

const record: KernelRecord = { node: 'pve3', kernel: '6.17.4-2-pve', run: 'first', stage: 'verified', bootId: 'a', companions: [] };

for (const [first, second, cause, detail] of [
  ['unhealthy', 'unhealthy', 'unhealthy', 'second'],
  ['unhealthy', 'errors', 'errors', 'second; earlier: first'],
  ['errors', 'unhealthy', 'errors', 'first'],
  ['errors', 'errors', 'errors', 'first'],
  ['errors', 'went-down', 'went-down', 'second; earlier: first'],
  ['no-return', 'fell-back', 'fell-back', 'second'],
  ['no-return', 'unhealthy', 'no-return', 'first'],
  ['went-down', 'fell-back', 'went-down', 'first'],
] as const)
  test(`records ${cause} after ${first} and then ${second}`, () => {
    const failed: KernelRecord = { ...record, failure: { cause: first, detail: 'first' } };
    assert.deepEqual(advanceKernelRecord(failed, { type: 'judged', failure: { cause: second, detail: 'second' } }).failure, {
      cause,
      detail,
    });
  });

test('ends only a failure that can be repaired when the node passes its turn', () => {
  const verify = (cause: KernelFailure['cause']): KernelRecord =>
    advanceKernelRecord({ ...record, stage: 'rebooting', failure: { cause, detail: 'x' } }, { type: 'verified', bootId: 'b' });
  assert.deepEqual(verify('unhealthy'), { ...record, bootId: 'b', failure: undefined });
  assert.equal(verify('errors').failure?.cause, 'errors');
});

test('follows a kernel that a person boots, and one that is rolled back', () => {
  const stages = ['planned', 'rebooting', 'verified'] as const;
  const advance = (type: 'running' | 'rolled-back'): readonly string[] =>
    stages.map((stage) => advanceKernelRecord({ ...record, stage }, { type }).stage);
  assert.deepEqual(advance('running'), ['verified', 'rebooting', 'verified']);
  assert.deepEqual(advance('rolled-back'), ['planned', 'planned', 'planned']);
});

test('keeps the accepted baseline until another kernel follows', () => {
  const baseline = { bootId: 'a', failedUnits: [], activeServices: [], storages: ['nas'] };
  const accepted = advanceKernelRecord(record, { type: 'accepted', baseline, acceptedIds: ['pve3/storage/nas'] });
  assert.deepEqual(accepted, { ...record, baseline, acceptedIds: ['pve3/storage/nas'] });
  assert.deepEqual(advanceKernelRecord(accepted, { type: 'superseded' }), { ...accepted, baseline: undefined, openAreas: undefined });
});

test('names the most lasting problem as the cause', () => {
  const problems: readonly NodeProblem[] = [
    { area: 'running-kernel', headline: 'a', isUnknown: true },
    { area: 'kernel-log', headline: 'b', kernelErrors: ['b'] },
    { area: 'running-kernel', headline: 'c' },
    { area: 'boot', headline: 'd' },
  ];
  const causes = [0, 1, 2, 3, 4].map((count) => toKernelFailure(problems.slice(0, count))?.cause);
  assert.deepEqual(causes, [undefined, 'unhealthy', 'errors', 'fell-back', 'went-down']);
  assert.equal(toKernelFailure(problems)?.detail, 'a; b; c; d');
});

test('only a problem that a repair cannot end is lasting', () =>
  assert.deepEqual([isLasting({ area: 'boot', headline: '' }), isLasting({ area: 'pool', headline: '' })], [true, false]));

for (const [cause, codes] of [
  ['no-return', ['reboot.deadline']],
  ['fell-back', ['reboot.old-kernel']],
  ['errors', ['rejoin.kernel-error']],
  ['unhealthy', ['rejoin.deadline', 'return.failed', 'canary.failed', 'guest.lost', 'guest.unresponsive']],
  [undefined, ['window.closed', 'reboot.refused']],
] as const)
  for (const code of codes) test(`the pause ${code} means ${cause ?? 'no failure'}`, () => assert.equal(findFailureCause(code), cause));

test('keeps damage open until the kernel is accepted', () => {
  const open = advanceKernelRecord({ ...record, faults: ['Oops'] }, { type: 'overtaken', areas: ['pool'] });
  assert.deepEqual(advanceKernelRecord(open, { type: 'overtaken', areas: [] }).openAreas, ['pool']);
  assert.deepEqual(advanceKernelRecord(open, { type: 'released' }), { ...record, openAreas: undefined, faults: undefined });
});

test('a record outlives its kernel only with a failure or a soak', () => {
  const soak = { bootId: 'a', startUptimeMs: 0, hasRebooted: false };
  const records: readonly KernelRecord[] = [record, { ...record, soak }, { ...record, failure: { cause: 'errors', detail: '' } }];
  assert.deepEqual(
    records.map((one) => retireKernelRecord(one).length),
    [0, 1, 1],
  );
});

test('a baseline that moves gains no error by itself', () => {
  const present = { bootId: 'b', failedUnits: [], activeServices: [], storages: [] };
  const { bootId, baseline } = advanceKernelRecord({ ...record, run: 'none', baseline: present }, { type: 'settled', present });
  assert.deepEqual([bootId, baseline?.kernelErrors], ['b', []]);
});

test('a shutdown explains a silence, but not what came before it', () => {
  const failure = { cause: 'went-down', detail: 'silent', silentAtMs: 1 } as const;
  const explain = (earlier?: KernelFailure) =>
    advanceKernelRecord(advanceKernelRecord({ ...record, failure: earlier }, { type: 'judged', failure }), { type: 'shut-down' }).failure;
  assert.equal(explain(), undefined);
  assert.equal(explain({ cause: 'errors', detail: 'Oops' })?.detail, 'silent; earlier: Oops');
  assert.equal(advanceKernelRecord(record, { type: 'shut-down' }), record);
});

test('a late return ends the failure of a node that was only slow, and no other failure', () => {
  const returnLate = (cause: KernelFailure['cause'], wasOnlySlow: boolean): KernelFailure | undefined =>
    advanceKernelRecord({ ...record, failure: { cause, detail: 'x' } }, { type: 'returned-late', wasOnlySlow }).failure;
  assert.equal(returnLate('no-return', true), undefined);
  assert.deepEqual(returnLate('no-return', false), {
    cause: 'no-return',
    detail: 'it came back late from its reboot, possibly after a power cycle',
  });
  assert.deepEqual(returnLate('errors', true), { cause: 'errors', detail: 'x' });
  assert.deepEqual(advanceKernelRecord(record, { type: 'returned-late', wasOnlySlow: false }), record);
});

test('remembers the last boot that has proven the kernel', () =>
  assert.equal(advanceKernelRecord({ ...record, provenBootId: 'a' }, { type: 'proven', bootId: 'b' }).provenBootId, 'b'));
