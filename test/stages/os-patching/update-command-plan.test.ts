import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listChangedSettings } from '../../../src/config/format.ts';
import { configSchema } from '../../../src/config/schema.ts';
import { chooseEarlyGuestPatchMode } from '../../../src/engine/planning/before-nodes.ts';
import { emptyPackageSet } from '../../../src/model/packages/package-set.ts';
import { computePlanDigest } from '../../../src/model/plan/plan-digest.ts';
import { planMachinePatching, type MachinePlanInput } from '../../../src/stages/os-patching/plan/plan-machine.ts';
import { createOsPatchingHandlers } from '../../../src/stages/os-patching/steps/index.ts';
import { packageSet } from '../../builders/cluster.ts';
import { listUnapprovedWork } from '../../../src/gates/approval/approval-coverage.ts';

function planMachine(update: string, input: Partial<MachinePlanInput> = {}, name = 'wiki') {
  const machine = { title: name, name, settings: { snapshot: true, checks: [], update } };
  const facts = { tool: 'apt', pending: emptyPackageSet, restart: [], kernels: [], snapshot: true, needed: [], wave: undefined } as const;
  const plan = planMachinePatching('guests', machine, { ...facts, ...input }, createOsPatchingHandlers());
  assert.ok(plan);
  return plan;
}

const listSteps = (input: Partial<MachinePlanInput>) => planMachine('update', input).steps.map(({ kind }) => kind.replace('guests:', ''));
const toPlan = (update: string) => ({ takenAtMs: 0, nodePlans: [], skippedMachines: [], machines: [planMachine(update)] });

test('plans the update command between the snapshot and the verification, also without pending packages', () => {
  assert.equal(listSteps({}).join(' '), 'look snapshot update-app prove drop-snapshot');
  assert.equal(listSteps({ pending: packageSet('libc6') }).join(' '), 'look fetch snapshot upgrade update-app restart prove drop-snapshot');
});

test('shows only the program and the hash of the command, and says that its effect is unknown', () => {
  const plan = planMachine('cd /opt/wiki\nTOKEN=abc123 ./update\n');
  assert.deepEqual(plan.plannedWork, ['update command (cd … sha256:e763986f)']);
  assert.equal(plan.note, 'the plan cannot show what the configured update command will change');
  assert.doesNotMatch(JSON.stringify(plan), /abc123/);
});

test('needs a new approval if any part of the command changes, even one that is not shown', () => {
  const [one, other] = [toPlan(`${'x'.repeat(200)} 1`), toPlan(`${'x'.repeat(200)} 2`)];
  assert.notEqual(computePlanDigest(one), computePlanDigest(other));
  assert.match(listUnapprovedWork(one, other, { on_repository_change: 'continue' }).join(), /^wiki: runs the update command x/);
});

test('restarts and verifies the first of several guests with the same command before the others get it', () => {
  const plan = (name: string, update: string) => planMachine(update, { restart: ['required by dbus'] }, name);
  const [first, second, other] = [plan('a', 'pihole -up'), plan('b', 'pihole -up'), plan('c', 'update')];
  assert.equal(chooseEarlyGuestPatchMode(first, [first, second], { verified: [], failed: [] }), 'whole');
  assert.equal(chooseEarlyGuestPatchMode(second, [first, second], { verified: [first], failed: [] }), 'split');
  assert.equal(chooseEarlyGuestPatchMode(first, [first, other], { verified: [], failed: [] }), 'split');
});

test('keeps a secret in the command out of the changed settings', () => {
  const config = configSchema.parse({ guests: { patch: { 110: { name: 'a', update: 'TOKEN=abc up' } } } });
  assert.deepEqual(listChangedSettings(config), ['guests.patch: {"110": {name: a, update: up … sha256:ffd57341}}']);
});

test('accepts only a command of printable text', () => {
  const isValid = (update: unknown) => configSchema.safeParse({ machines: { pi: { kind: 'linux', host: '192.0.2.5', update } } }).success;
  assert.deepEqual(['pihole -up', 'cd /opt\n\t./update\n'].map(isValid), [true, true]);
  assert.deepEqual([true, ['pihole', '-up'], ' ', 'a\u0000b', 'x'.repeat(4001)].map(isValid), [false, false, false, false, false]);
});
