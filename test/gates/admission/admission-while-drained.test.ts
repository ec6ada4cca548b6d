import assert from 'node:assert/strict';
import { test } from 'node:test';
import { admitRun, type RunTrigger, type UnfinishedRun } from '../../../src/gates/admission/admission.ts';

const config = { timer: 'any-plan', on_repository_change: 'continue', deadlines: { drain: 120 } } as const;
const drained: UnfinishedRun = {
  phase: 'paused',
  paused: { code: 'node.drained' },
  drainedNode: 'pve2',
  plan: { takenAtMs: 0, nodePlans: [], skippedMachines: [], manualNode: 'pve2' },
};

const cases: readonly (readonly [title: string, trigger: RunTrigger, run: Partial<UnfinishedRun>, verdict: string])[] = [
  ['admits an undrain of the drained node', { kind: 'operator', undrain: 'pve2' }, {}, 'admit'],
  ['refuses an undrain of another node', { kind: 'operator', undrain: 'pve3' }, {}, 'needs-operator'],
  ['refuses a plain resume', { kind: 'operator' }, {}, 'needs-operator'],
  ['refuses a second drain', { kind: 'operator', drain: 'pve2' }, {}, 'needs-operator'],
  ['refuses the timer', { kind: 'timer' }, {}, 'needs-operator'],
  [
    'refuses the timer even for a pause that it may otherwise end',
    { kind: 'timer' },
    { paused: { code: 'window.closed' } },
    'needs-operator',
  ],
  ['admits a cancellation', { kind: 'operator' }, { cancelling: {} }, 'admit'],
  ['admits a plain resume once the node is verified', { kind: 'operator' }, { drainedNode: undefined }, 'admit'],
];

for (const [title, trigger, run, verdict] of cases)
  test(title, () => assert.equal(admitRun({ trigger, config, run: { ...drained, ...run } }).kind, verdict));
