import assert from 'node:assert/strict';
import { test } from 'node:test';
import { identifyPlannedMachine } from '../../../src/engine/context/planned-settings.ts';
import type { MachineStep } from '../../../src/model/plan/step.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';

const node = 'ct 120 (wiki)';
const hostStep: MachineStep = { id: `guests/${node}/roll-back`, kind: 'guests:roll-back', machine: node, why: '', awaited: '' };
const rollBack: MachineStep = { ...hostStep, guest: { kind: 'lxc', vmid: 120 } };
const planned = { vmid: 120, kind: 'lxc', name: 'wiki', tags: ['web'], pool: 'prod' } as const;
const retagged = { ...planned, tags: ['db'] };
const planWith = (...steps: readonly MachineStep[]) => ({
  machines: steps.map((step) => ({ stage: 'guests', machine: step.machine, steps: [step], plannedWork: [] })),
});

test('a step that was added after planning gets the guest as it was planned', () => {
  const other = { ...hostStep, machine: 'ct 119 (shop)', plannedGuest: { ...planned, vmid: 119, name: 'shop' } };
  const plan = planWith(other, { ...rollBack, plannedGuest: planned });
  assert.deepEqual(identifyPlannedMachine(rollBack, plan, knownValue([retagged])), { kind: 'guest', machine: node, guest: planned });
});

test('a guest in a plan of 0.4.0 is taken as it is now', () => {
  assert.deepEqual(identifyPlannedMachine(rollBack, planWith(rollBack), knownValue([retagged])), {
    kind: 'guest',
    machine: node,
    guest: retagged,
  });
});

test('the tags and pool of a guest that is described nowhere are unknown, not empty', () => {
  assert.deepEqual(identifyPlannedMachine(rollBack, planWith(rollBack), unknownValue('no quorum')), {
    kind: 'guest',
    machine: node,
    guest: { vmid: 120, kind: 'lxc', name: '', tags: [], unknownGroups: ['tag', 'pool'] },
  });
});

test('another machine is identified by its name', () => {
  assert.deepEqual(identifyPlannedMachine({ ...hostStep, machine: 'nas' }, undefined, knownValue([planned])), {
    kind: 'host',
    machine: 'nas',
  });
});
