import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getNodeSettings } from '../../../src/config/node-settings.ts';
import { applyRunSpec } from '../../../src/engine/run-spec/set-up-run.ts';
import type { Runtime } from '../../../src/engine/context/runtime.ts';
import { toStoredPurpose } from '../../../src/model/run/purpose.ts';
import type { Rollback } from '../../../src/model/run/rollback.ts';
import { specifyIntervention, specifyRequestedRun, specifyStoredRun, type RunSpec } from '../../../src/model/run/run-spec.ts';
import { config } from '../../builders/cluster.ts';

const base = {
  config: config({ windows: ['sun 01:00-09:00'], nodes: { pve2: { reboot: 'never' } } }),
  stages: { nodes: { name: 'pve' }, later: [{ name: 'guests' }, { name: 'machines' }] },
} as unknown as Runtime;
const rollback: Rollback = { kind: 'kernel', node: 'pve2', from: '6.17.4-2-pve', to: '6.14.11-4-pve', rejects: [] };

function describeSettings(spec: RunSpec): string {
  const applied = applyRunSpec(base, spec).config;
  const { upgrade, reboot } = getNodeSettings(applied, 'pve2');
  return `${upgrade}, ${reboot}, ${applied.windows.length === 0 ? 'at any time' : 'in windows'}`;
}

for (const [title, spec, stored, settings] of [
  ['a patch run', specifyRequestedRun({ only: ['pve2'] }), {}, 'full, never, in windows'],
  ['a schedule', specifyRequestedRun({ schedule: { name: 'boot', upgrade: 'none' } }), { rebootOnly: 'due' }, 'none, never, in windows'],
  ['a reboot of all nodes', specifyRequestedRun({ rebootOnly: true }), { rebootOnly: 'all' }, 'none, never, in windows'],
  ['a reboot of one node', specifyRequestedRun({ rebootOnly: true, only: ['pve2'] }), { rebootOnly: 'all' }, 'none, always, in windows'],
  ['a drain', specifyRequestedRun({ drain: 'pve2' }), { manualNode: 'pve2' }, 'none, always, at any time'],
  ['a rollback', specifyIntervention({ kind: 'node-rollback', rollback }), { rollback }, 'none, when-needed, at any time'],
] as const)
  test(`${title} has its own settings, and the same specification when it resumes`, () => {
    assert.equal(describeSettings(spec), settings);
    assert.deepEqual(toStoredPurpose(spec.purpose, applyRunSpec(base, spec).config), stored);
    assert.deepEqual(specifyStoredRun({ ...stored, ...spec.scope, schedule: spec.schedule }), spec);
  });

const targets = { requested: ['nas'], nodes: [], machines: [{ stage: 'machines', name: 'nas' }], unpatchedGuests: [] };
for (const [title, began, stages] of [
  ['no limit', {}, ['guests', 'machines']],
  ['stages', { stages: ['guests'] }, ['guests']],
  ['a schedule for the nodes', { schedule: { name: 'weekly', stages: ['nodes'] } }, []],
  ['targets', { targets }, ['machines']],
] as const)
  test(`selects the later stages of a run with ${title}`, () => {
    const { later } = applyRunSpec(base, specifyStoredRun({ only: [], ...began })).stages;
    assert.deepEqual(
      later.map(({ name }) => name),
      stages,
    );
  });
