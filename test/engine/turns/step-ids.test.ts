import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildMachineStepId, getSiblingStepId } from '../../../src/engine/turns/step-ids.ts';

test('builds the id under which journals store the step of a machine', () =>
  assert.equal(buildMachineStepId('guests', 'ct 201 (dns)', 'upgrade'), 'guests/ct 201 (dns)/upgrade'));

test('finds another step of the same machine and stage', () =>
  assert.equal(getSiblingStepId({ kind: 'machines:upgrade', machine: 'nas' }, 'restart'), 'machines/nas/restart'));
