import assert from 'node:assert/strict';
import { test } from 'node:test';
import { computePlanDigest } from '../../../src/model/plan/plan-digest.ts';
import type { MachinePlan, NodePlan } from '../../../src/model/plan/plan.ts';
import type { MachineStep } from '../../../src/model/plan/step.ts';
import type { EvacuationMethod } from '../../../src/model/guest-policies/evacuation-method.ts';
import {
  chooseEarlyGuestPatchMode,
  markGuestsToPatchBeforeNodes,
  selectGuestsPatchedBeforeNodes,
} from '../../../src/engine/planning/before-nodes.ts';
import type { PlannedMachine } from '../../../src/engine/context/runtime.ts';
import type { MachineStepName } from '../../../src/model/plan/machine-steps.ts';

const restarting = 'look upgrade restart prove';
const underHa = 'look upgrade prove';

/** @param updates such as `libc6=2`. */
function container(vmid: number, updates: readonly string[], words = restarting, more: Partial<PlannedMachine> = {}): PlannedMachine {
  const node = `ct ${vmid}`;
  const step = (word: string): MachineStep => {
    return {
      id: `guests/${node}/${word}`,
      kind: `guests:${word as MachineStepName}`,
      machine: node,
      why: '',
      awaited: '',
      guest: { kind: 'lxc', vmid },
    };
  };
  const changes = updates.map((update) => {
    const [name = '', to = ''] = update.split('=');
    return { name, to, origin: 'Debian' };
  });
  const set = { changes, removals: [], keptBack: [] };
  return {
    stage: 'guests',
    machine: node,
    steps: words.split(' ').map(step),
    precheck: step('precheck'),
    plannedWork: [],
    restart: 'due',
    set,
    ...more,
  };
}

function schedule(machines: readonly PlannedMachine[], method: EvacuationMethod = 'shutdown'): readonly MachinePlan[] {
  const guests = [120, 121, 122].map((vmid) => ({ vmid, title: `ct ${vmid}`, method }));
  const set = { changes: [], removals: [], keptBack: [] };
  const nodePlan: NodePlan = { node: 'pve1', steps: [], set, rebootReasons: [], drained: true, guests };
  return markGuestsToPatchBeforeNodes(machines, { nodePlans: [nodePlan] });
}

const [first, second] = [container(120, ['libc6=2']), container(121, ['libc6=2'])];
const nothingYet = { verified: [], failed: [] };

test('patches a guest in one turn if another guest gets the same update', () => {
  assert.equal(chooseEarlyGuestPatchMode(first, [first, second], nothingYet), 'whole');
});

test('splits the turn once the update is verified', () => {
  assert.equal(chooseEarlyGuestPatchMode(second, [first, second], { verified: [first], failed: [] }), 'split');
});

test('patches the next guest in one turn if the first one failed', () => {
  assert.equal(chooseEarlyGuestPatchMode(second, [first, second], { verified: [], failed: [first] }), 'whole');
});

test('splits the turn of a guest whose update no other guest gets', () => {
  assert.equal(chooseEarlyGuestPatchMode(first, [first, container(121, ['libc6=3', 'dbus=2'])], nothingYet), 'split');
});

test('verifies a shared package that the first guest did not get', () => {
  const [one, other] = [container(121, ['libc6=2', 'containerd=2']), container(122, ['containerd=2'])];
  assert.equal(chooseEarlyGuestPatchMode(one, [first, one, other], { verified: [first], failed: [] }), 'whole');
});

test('splits the turn of an HA container that 0.7.0 planned, unless its update has only failed so far', () => {
  const ha = container(122, ['libc6=2'], underHa);
  const early = [first, second, ha];
  assert.equal(chooseEarlyGuestPatchMode(ha, early, nothingYet), 'split');
  assert.equal(chooseEarlyGuestPatchMode(ha, early, { verified: [], failed: [first] }), 'postponed');
  assert.equal(chooseEarlyGuestPatchMode(ha, early, { verified: [second], failed: [first] }), 'split');
});

test('puts HA containers after the guests that can verify their update', () => {
  const nodePlans = schedule([container(120, ['libc6=2'], underHa), second, container(130, ['libc6=2'])]);
  assert.deepEqual(
    selectGuestsPatchedBeforeNodes(nodePlans).map(({ machine }) => machine),
    ['ct 121', 'ct 120'],
  );
});

test('names the guest that restarts twice for the others', () => {
  assert.deepEqual(
    schedule([{ ...first, note: 'it gets the agent' }, second]).map(({ note }) => note),
    [
      'it gets the agent; restarts twice: first to test its update before other guests get it, and again when its node reboots',
      'patched before the nodes, because patching its node restarts it anyway',
    ],
  );
});

const withSnapshot = 'look snapshot upgrade restart prove';
const exceptions: readonly (readonly [because: string, machine: PlannedMachine, method: EvacuationMethod])[] = [
  ['other machines depend on it, so it is patched on its own', container(120, [], restarting, { alone: true }), 'shutdown'],
  [
    'an automatic rollback is only possible shortly after the snapshot',
    container(120, [], withSnapshot, { mayRollBack: true }),
    'shutdown',
  ],
  ['the snapshot taken for its upgrade could keep it from migrating off its node', container(120, [], withSnapshot), 'restart-migration'],
  [
    'it would otherwise be unavailable to clients from its upgrade until its node reboots',
    container(120, [], 'look close upgrade restart open prove'),
    'shutdown',
  ],
];
for (const [because, machine, method] of exceptions)
  test(`patches a guest after the nodes, and says so, when ${because}`, () => {
    const [track] = schedule([machine], method);
    assert.equal(track?.beforeNodes, undefined);
    assert.equal(track?.note, `restarts twice (when its node reboots and after its own upgrade), because ${because}`);
  });

test('splits the turn of a guest whose snapshot is only kept', () => {
  assert.equal(schedule([container(120, [], withSnapshot)])[0]?.beforeNodes, true);
});

test('leaves the plan digest as it is, whichever guests restart twice', () => {
  const digestOf = (machines: readonly MachinePlan[]) => computePlanDigest({ takenAtMs: 0, nodePlans: [], machines, skippedMachines: [] });
  const machines = [first, second, container(122, [], withSnapshot, { mayRollBack: true })];
  assert.equal(digestOf(schedule(machines)), digestOf(machines));
});
