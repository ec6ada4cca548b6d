import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KernelFacts } from '../../../../src/model/cluster/node.ts';
import { chooseKernelRollback, type KernelRollbackFacts } from '../../../../src/stages/pve/rollback/choose-kernel.ts';

const [oldest, older, newest] = ['6.14.8-2-pve', '6.14.11-4-pve', '6.17.4-2-pve'];
const rollbackPin = { kernel: older, badKernel: newest, atMs: 0 };
const damage = { failed: [older], ranBefore: [older, oldest], waysBack: [{ suspect: older, workedOn: oldest }] };

type Row = readonly [title: string, kernel: Partial<KernelFacts>, facts: Partial<KernelRollbackFacts>, expected: object | RegExp];

const rows: readonly Row[] = [
  ['returns to the next older kernel', {}, {}, { from: newest, to: older }],
  ['prefers the kernel that ran before', {}, { ranBefore: [newest, '6.8.12-1-pve', oldest] }, { from: newest, to: oldest }],
  ['skips a rejected kernel', {}, { ranBefore: [older], rejected: [older] }, { from: newest, to: oldest }],
  ['keeps a node on the kernel to which it fell back', { running: oldest }, {}, { from: newest, to: oldest }],
  ['leaves a rejected kernel although a newer one is installed', { running: older }, { rejected: [older] }, { from: older, to: oldest }],
  ['takes over the pin of a trial boot', { expected: older, pinned: true }, { isTrialPin: true }, { from: newest, to: older }],
  ["follows a person's pin", { expected: oldest, pinned: true }, {}, { from: newest, to: oldest, keepsPin: true }],
  ["refuses a person's pin on the bad kernel", { pinned: true }, {}, /someone has pinned a kernel on pve2/],
  ['completes a rollback before its reboot', { expected: older, pinned: true, rollbackPin }, {}, { from: newest, to: older }],
  ['refuses to repeat a rollback', { running: older, expected: older, pinned: true, rollbackPin }, {}, /already rolled back/],
  [
    'goes back further once the pinned kernel is rejected',
    { running: older, expected: older, pinned: true, rollbackPin },
    { rejected: [older, newest] },
    { from: older, to: oldest },
  ],
  ["never returns to Debian's kernel", { installed: [newest, '6.12.48+deb13-amd64'] }, {}, /no earlier kernel/],
  [
    'takes back the update to which a run has moved the pin',
    { running: older, expected: older, pinned: true, rollbackPin: { ...rollbackPin, isMoved: true } },
    {},
    { from: older, to: oldest },
  ],
  [
    'does not stay on a kernel that is no longer installed',
    { running: older, installed: [newest, oldest] },
    {},
    { from: older, to: oldest },
  ],
  [
    "follows a person's pin on the kernel to which the node fell back",
    { running: older, expected: older, pinned: true },
    {},
    { from: newest, to: older, keepsPin: true },
  ],
  [
    "refuses a person's pin on another kernel after a fallback",
    { running: older, expected: oldest, pinned: true },
    {},
    /someone has pinned/,
  ],
  [
    'lists the kernels if all earlier ones are rejected',
    { installed: [newest, older] },
    { rejected: [older] },
    /: 6\.17\.4-2-pve, 6\.14\.11-4-pve \(rejected\)$/,
  ],
  ['spares a later kernel if the running one is named', { running: older }, { named: older }, { from: older, to: oldest }],
  ['spares a later kernel if the running one has failed', { running: older }, { failed: [older] }, { from: older, to: oldest }],
  ['spares the kernel after one that did not boot', { running: oldest }, { failed: [older] }, { from: older, to: oldest }],
  ['spares the kernel after a rejected one', { running: oldest }, { rejected: [older] }, { from: older, to: oldest }],
  ['takes the later of two failed kernels first', { running: older }, { failed: [older, newest] }, { from: newest, to: older }],
  ['prefers the named kernel to a failed one', { running: older }, { named: newest, failed: [older] }, { from: newest, to: older }],
  [
    'leaves a rejected kernel if a later one is named',
    { running: older },
    { named: newest, rejected: [older] },
    { from: newest, to: oldest },
  ],
  ['refuses a named kernel that the node has left', {}, { named: older }, /pve2 has already left kernel 6\.14\.11-4-pve/],
  ['refuses a named kernel that is not installed', {}, { named: '7.0.2-4-pve' }, /kernel 7\.0\.2-4-pve is not installed on pve2/],
  [
    'refuses to repeat the rollback of a named kernel',
    { running: older, expected: older, pinned: true, rollbackPin },
    { named: newest },
    /already rolled back/,
  ],
  [
    'goes back further if the pinned kernel is named',
    { running: older, expected: older, pinned: true, rollbackPin },
    { named: older, rejected: [newest] },
    { from: older, to: oldest },
  ],
  ['returns to the kernel on which a damaged guest last worked', {}, damage, { from: newest, to: oldest }],
  ['does so if the suspect is named, although the node has left it', {}, { ...damage, named: older }, { from: newest, to: oldest }],
  ['takes back only a later kernel that is named', {}, { ...damage, named: newest }, { from: newest, to: older }],
  [
    'takes back only a later kernel that did not boot',
    { running: older },
    { ...damage, failed: [older, newest] },
    { from: newest, to: older },
  ],
  [
    "refuses if a damaged guest's kernel is gone",
    { installed: [newest, older] },
    damage,
    /cannot return to kernel 6\.14\.8-2-pve.*no longer installed/,
  ],
  [
    "refuses if a damaged guest's kernel is rejected",
    {},
    { ...damage, rejected: [oldest] },
    /cannot return to kernel 6\.14\.8-2-pve.*is rejected/,
  ],
  ['never returns to a debug kernel', { installed: [newest, '6.14.11-4-pve-dbg'] }, {}, /no earlier kernel/],
  ['refuses a running debug kernel', { running: '6.17.4-2-pve-dbg' }, {}, /does not run a kernel from Proxmox/],
  ['refuses a foreign kernel', { running: '6.12.48+deb13-amd64' }, {}, /does not run a kernel from Proxmox/],
];

for (const [title, kernel, facts, expected] of rows)
  test(title, () => {
    const choice = chooseKernelRollback({
      node: 'pve2',
      kernel: { running: newest, expected: newest, pinned: false, installed: [newest, older, oldest], ...kernel },
      ranBefore: [],
      rejected: [],
      failed: [],
      isTrialPin: false,
      ...facts,
    });
    if (expected instanceof RegExp) assert.match(choice.kind === 'refused' ? `${choice.headline} | ${choice.evidence}` : '', expected);
    else assert.deepEqual(choice, { kind: 'kernel', ...expected });
  });
