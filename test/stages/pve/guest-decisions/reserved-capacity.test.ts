import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Plan } from '../../../../src/model/plan/plan.ts';
import { guest } from '../../../builders.ts';
import { listPendingMovesToFreeCapacity } from '../../../../src/stages/pve/guest-decisions/reserved-capacity.ts';

const small = guest(111, { node: 'pve1' });
const plan = {
  tracks: [{ node: 'pve2', out: [{ vmid: 111, title: 'vm 111 (small)', from: 'pve1', to: 'pve3', bytes: 1 }] }],
} as unknown as Plan;

const asked = (...refused: readonly number[]) =>
  listPendingMovesToFreeCapacity('pve2', [small], { plan }, (vmid) => refused.includes(vmid)).map(({ guest: { vmid } }) => vmid);

test('lists a planned move that frees capacity', () => assert.deepEqual(asked(), [111]));

test('skips a guest whose move has failed', () => assert.deepEqual(asked(111), []));

test('skips a guest that is not where the plan expects it', () =>
  assert.deepEqual(
    listPendingMovesToFreeCapacity('pve2', [guest(111, { node: 'pve3' })], { plan }, () => false),
    [],
  ));
