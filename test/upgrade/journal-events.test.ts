import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JournalUpgrade } from '../../src/upgrade/journals/events.ts';

function convert(stored: object, version = 1): Readonly<Record<string, unknown>> {
  return { ...new JournalUpgrade().convert(stored, version, JSON.stringify(stored), []).event };
}

const kernels: readonly [step: string, detail: string | undefined, kernel: string | undefined][] = [
  ['pve/pve2/reboot', 'kernel 6.17.4-2-pve', '6.17.4-2-pve'],
  ['pve/pve2/reboot', 'kernel 6.14.11-4-pve, which somebody has pinned since; 6.17.4-2-pve is not in use', '6.14.11-4-pve'],
  ['pve/pve2/reboot', undefined, undefined],
  ['pve/pve2/upgrade', 'kernel modules', undefined],
];
for (const [step, detail, kernel] of kernels)
  test(`reads the kernel from a journal of 0.1.0 after ${step}: ${detail ?? 'nothing'}`, () =>
    assert.equal(convert({ type: 'step.done', step, how: 'ran', tookMs: 1, detail })['kernel'], kernel));

const warnings: readonly [what: string, stays: string | undefined][] = [
  ['stays on pve3: pve1: it is on hold', 'pve1: it is on hold'],
  ['stays stopped on pve1: it is locked (backup)', 'it is locked (backup)'],
  ['stays away from pve1: the HA manager keeps it', 'the HA manager keeps it'],
  ['3 configuration files kept as they were', undefined],
];
for (const [what, stays] of warnings)
  test(`reads why a guest stays from a journal of 0.1.0: ${what}`, () =>
    assert.equal(convert({ type: 'warned', subject: 'vm 101 (web)', what, next: '' })['stays'], stays));

test('reads which nodes were given up from a journal of 0.1.0', () => {
  const done = { type: 'node.done', machine: 'pve2', packages: 0, rebooted: false };
  assert.equal(convert({ ...done, left: ['given up: vm 101 cannot leave'] })['givenUp'], true);
  assert.equal(convert({ ...done, left: ['a reboot is due'] })['givenUp'], undefined);
});

test('reads which guests the HA manager has placed from a journal of 0.3.0', () => {
  const guest = { vmid: 101, why: 'the HA manager has it there' };
  assert.deepEqual(convert({ type: 'run.finished', after: { elsewhere: [guest] } })['after'], {
    displacedGuests: [{ ...guest, placedByHa: true }],
  });
});

test('reads which guests a migration restarts from a plan of 0.1.0', () => {
  const guests = [{ way: 'restart-migration' }, { way: 'live-migration' }];
  const { plan } = convert({ type: 'plan.made', plan: { tracks: [{ guests }], left: [] } });
  assert.deepEqual(plan, {
    nodePlans: [{ guests: [{ method: 'restart-migration', restarts: true }, { method: 'live-migration' }] }],
    skippedMachines: [],
  });
});

test('only a run from before 0.10.0 cannot be resumed', () => {
  assert.deepEqual(
    [4, 5].map((version) => convert({ type: 'run.began' }, version)['isCancelOnly']),
    [true, undefined],
  );
});
