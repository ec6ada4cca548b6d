import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getBootedKernel, getGuestNotMovedReason, wasNodeSkippedAfterFailedDrain } from '../../../src/compat/event-fields.ts';

const kernels: readonly [step: string, detail: string | undefined, kernel: string | undefined][] = [
  ['pve/pve2/reboot', 'kernel 6.17.4-2-pve', '6.17.4-2-pve'],
  ['pve/pve2/reboot', 'kernel 6.14.11-4-pve, which somebody has pinned since; 6.17.4-2-pve is not in use', '6.14.11-4-pve'],
  ['pve/pve2/reboot', undefined, undefined],
  ['pve/pve2/upgrade', 'kernel modules', undefined],
];
for (const [step, detail, kernel] of kernels)
  test(`reads the kernel from a journal of 0.1.0 after ${step}: ${detail ?? 'nothing'}`, () =>
    assert.equal(getBootedKernel({ type: 'step.done', step, how: 'ran', tookMs: 1, ...(detail === undefined ? {} : { detail }) }), kernel));

const warnings: readonly [what: string, stays: string | undefined][] = [
  ['stays on pve3: pve1: it is on hold', 'pve1: it is on hold'],
  ['stays stopped on pve1: it is locked (backup)', 'it is locked (backup)'],
  ['stays away from pve1: the HA manager keeps it', 'the HA manager keeps it'],
  ['3 configuration files kept as they were', undefined],
];
for (const [headline, stays] of warnings)
  test(`reads why a guest stays from a journal of 0.1.0: ${headline}`, () =>
    assert.equal(getGuestNotMovedReason({ type: 'warned', subject: 'vm 101 (web)', headline, advice: '' }), stays));

test('reads which nodes were given up from a journal of 0.1.0', () => {
  const done = { type: 'node.done', node: 'pve2', packages: 0, rebooted: false } as const;
  assert.equal(wasNodeSkippedAfterFailedDrain({ ...done, left: ['given up: vm 101 cannot leave'] }), true);
  assert.equal(wasNodeSkippedAfterFailedDrain({ ...done, left: ['a reboot is due'] }), false);
});
