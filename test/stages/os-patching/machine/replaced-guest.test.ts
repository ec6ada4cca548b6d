import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestFacts } from '../../../../src/model/guests/guest.ts';
import type { MachineStep } from '../../../../src/model/plan/step.ts';
import { knownValue, mapQueryResult } from '../../../../src/model/query-result.ts';
import { explainReplacedGuest } from '../../../../src/stages/os-patching/machine/replaced-guest.ts';
import { guest } from '../../../builders/cluster.ts';

const planned = guest(201, { name: 'app' });
const step = { id: 'guests/vm 201 (app)/upgrade', machine: 'vm 201 (app)', guest: { kind: 'qemu', vmid: 201 } } as MachineStep;
const explain = (now: Partial<GuestFacts>, more: Partial<MachineStep> = {}) =>
  explainReplacedGuest({ ...step, ...more }, knownValue([{ ...planned, ...now }]));

test('recognises another guest by its name or its type', () => {
  assert.equal(explain({}), undefined);
  assert.equal(explain({ name: 'shop' }), 'its VMID now belongs to vm 201 (shop), which may be a different guest');
  assert.equal(explain({ kind: 'lxc' }), 'its VMID now belongs to ct 201 (app), which may be a different guest');
});

test("uses the name in the guest's configuration until its node has reported one", () => {
  assert.equal(explain({ name: '', configuredName: 'app' }), undefined);
  assert.equal(explain({ name: '', configuredName: 'shop' }), 'its VMID now belongs to vm 201 (shop), which may be a different guest');
});

test('accepts a new name if the uid is the same', () => {
  const renamed = { name: 'shop', config: mapQueryResult(planned.config, (config) => ({ ...config, uid: 'a1' })) };
  assert.equal(explain(renamed, { guestUid: 'a1' }), undefined);
  assert.equal(explain(renamed), 'its VMID now belongs to vm 201 (shop), which may be a different guest');
});
