import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  assertRollbackAllowed,
  createRollbackRefusal,
  decideGuestRollback,
  describeDiscardedWrites,
  describeKeptGuestSnapshot,
  getRollbackTimeLeftMs,
  isLastChanceForRollback,
} from '../../../../src/stages/os-patching/rollback/rollback-facts.ts';
import { refreshMachineConnectionTarget } from '../../../../src/stages/os-patching/machine/define-step.ts';
import { createMachineStep } from '../../../../src/engine/context/step-handler.ts';
import { EngineHarness } from '../../../engine/harness.ts';
import { buildTestMachinePlan, buildTestPlan } from '../../../builders/plans.ts';
import { GuestTurn, handlers, snapshotName, type GuestTurnOptions } from '../guest-turn.ts';
import { formatCause } from '../../../../src/model/run/cause.ts';
import type { MachineStepName } from '../../../../src/model/plan/machine-steps.ts';

const minuteMs = 60_000;
const earlierSnapshot = 'proxroll-20260222-0400-1111';
const stopped = { kind: 'guest-stopped', guest: 'qemu', vmid: 120, title: 'vm 120 (shop)', home: 'pve2' } as const;

async function createWithSnapshot(options?: GuestTurnOptions, name = snapshotName): Promise<GuestTurn> {
  const turn = await GuestTurn.create(options);
  await turn.harness.finishStep(turn.buildStep('snapshot'), name);
  return turn;
}

function decide(turn: GuestTurn, isCausedByUpgrade = true): string {
  const decision = decideGuestRollback(turn.buildStep('prove'), turn.harness.context, { isCausedByUpgrade });
  return decision.allowed ? 'allowed' : decision.reason;
}

async function describeSnapshot(turn: GuestTurn, failed: MachineStepName = 'prove'): Promise<string> {
  const [step, { context }] = [turn.buildStep(failed), turn.harness];
  await turn.harness.drive(refreshMachineConnectionTarget(step, context));
  return describeKeptGuestSnapshot(step, context).map(formatCause).join('\n');
}

for (const [what, isCommandOnly, answers, expected] of [
  ['a command-only guest whose checks never passed', true, [], 'no-checks'],
  ['a command-only guest whose checks were never run', true, undefined, 'no-checks'],
  ['a command-only guest whose passing check has been removed', true, ['tcp://:22'], 'no-checks'],
  ['a command-only guest with one check that passed', true, ['tcp://:80'], 'allowed'],
  ['another guest whose checks never passed', false, [], 'allowed'],
] as const)
  test(`${expected === 'allowed' ? 'allows' : 'refuses'} the rollback of ${what}`, async () => {
    const turn = await createWithSnapshot({ settingsYaml: "checks: ['tcp://:80', 'tcp://:443']" });
    const steps = [{ ...turn.buildStep('update-app'), ...(isCommandOnly && { isCommandOnly }) }];
    const machines = [buildTestMachinePlan(), buildTestMachinePlan({ machine: 'vm 120 (shop)', steps })];
    await turn.harness.record({ type: 'plan.made', plan: buildTestPlan({ machines }) });
    await turn.harness.finishStep(turn.buildStep('look'), undefined, answers && { answers });
    assert.equal(decide(turn), expected);
  });

test("allows a rollback only to this run's snapshot, for damage by the upgrade, and if the configuration asks for it", async () => {
  const turn = await createWithSnapshot();
  await turn.harness.record({ type: 'plan.made', plan: buildTestPlan() });
  assert.deepEqual([decide(turn), decide(turn, false)], ['allowed', 'other-cause']);
  assert.equal(decide(await createWithSnapshot({}, earlierSnapshot)), 'foreign-snapshot');
  assert.equal(decide(await createWithSnapshot({ snapshot: 'keep' })), 'not-enabled');
});

test('counts the 30 minutes of a snapshot from its first attempt', async () => {
  const turn = await GuestTurn.create();
  const [step, { harness }] = [turn.buildStep('snapshot'), turn];
  const getMinutesLeft = (): number => Math.round(getRollbackTimeLeftMs(step, harness.context) / minuteMs);
  assert.equal(getMinutesLeft(), 30);
  await harness.startStep(step);
  await harness.advance(20 * minuteMs);
  assert.equal(getMinutesLeft(), 30);
  await harness.finishStep(step, snapshotName);
  assert.equal(getMinutesLeft(), 10);
  assert.doesNotThrow(() => assertRollbackAllowed(step, harness.context));
  await harness.advance(11 * minuteMs);
  assert.throws(() => assertRollbackAllowed(step, harness.context), { code: 'check.blocked', message: /not rolled back automatically/ });
});

for (const [minutes, isRollingBack, expected] of [
  [23, false, false],
  [25, false, true],
  [25, true, false],
  [31, false, false],
] as const)
  test(`minute ${minutes} is ${expected ? '' : 'not '}the last chance for a rollback${isRollingBack ? ' that has begun' : ''}`, async () => {
    const turn = await createWithSnapshot();
    if (isRollingBack) await turn.harness.startStep(turn.buildStep('roll-back'));
    await turn.harness.advance(minutes * minuteMs);
    assert.equal(isLastChanceForRollback(turn.buildStep('prove'), turn.harness.context), expected);
  });

test('warns about half-restored disks only if a rollback was interrupted', async () => {
  const turn = await createWithSnapshot();
  const refuse = (): string => {
    const { code, reason } = createRollbackRefusal(turn.buildStep('roll-back'), 'too late', turn.harness.context);
    return `${code}: ${reason.headline}: ${reason.evidence}`;
  };
  await turn.harness.recordChanges(stopped);
  assert.equal(refuse(), 'check.blocked: vm 120 (shop) was not rolled back automatically: too late');
  await turn.harness.recordChanges({ ...stopped, rollbackTo: snapshotName });
  assert.match(refuse(), /^check.blocked: the interrupted rollback .* only some of its disks .*: too late$/);
  assert.match(await describeSnapshot(turn), /^snapshot \S+ was kept; once the rollback is complete, delete it: qm delsnapshot 120 \S+$/);
});

test('gives the time of a kept snapshot, and the commands that restore and delete it', async () => {
  assert.equal(
    await describeSnapshot(await createWithSnapshot()),
    `snapshot ${snapshotName} was kept; to save its present state and go back to 2026-03-01 04:00 UTC: proxroll rollback 120 --snapshot ${snapshotName}
to delete the snapshot: qm delsnapshot 120 ${snapshotName}`,
  );
});

test('says why a snapshot was too old', async () => {
  const turn = await createWithSnapshot();
  await turn.harness.advance(40 * minuteMs);
  assert.match(await describeSnapshot(turn), /was kept \(40[^,]* old, too old for an automatic rollback\)/);
  turn.harness.context.perRun.lastLockWaitByGuest = new Map([['vm 120 (shop)', { lock: 'backup', hasTimedOut: false }]]);
  assert.match(await describeSnapshot(turn), / old after waiting for the guest's backup lock, too old/);
});

test('does not advise a rollback once the guest is rolled back or verified', async () => {
  const turn = await createWithSnapshot();
  assert.match(
    await describeSnapshot(turn, 'drop-snapshot'),
    /^snapshot \S+ may remain; .*\n.*: qm unlock 120; qm delsnapshot 120 \S+ --force$/,
  );
  await turn.harness.finishStep(turn.buildStep('roll-back'), snapshotName);
  assert.match(await describeSnapshot(turn), /^snapshot \S+ was kept; when you no longer need it, delete it: qm delsnapshot 120 \S+$/);
});

test('offers the newest snapshot of an earlier run, but only after a restart', async () => {
  const turn = await GuestTurn.create();
  const { harness } = turn;
  for (const name of ['proxroll-20260208-0400-1111', 'proxroll-20260215-0400-1111', earlierSnapshot, 'zoe'])
    await harness.runByHand('pve2', 'qm', 'snapshot', '120', name);
  await harness.resume();
  assert.equal(await describeSnapshot(turn), '');
  await harness.startStep(turn.buildStep('restart'));
  const offer =
    /^snapshot proxroll-20260222-0400-1111 was kept \(from an earlier run\); .* go back to that snapshot: proxroll rollback 120 /;
  assert.match(await describeSnapshot(turn), offer);
  assert.match(await describeSnapshot(await createWithSnapshot({}, earlierSnapshot)), offer);
});

test('offers nothing for a guest without snapshots, or without a node', async () => {
  const bare = await GuestTurn.create();
  await bare.harness.startStep(bare.buildStep('restart'));
  assert.equal(await describeSnapshot(bare), '');
  const deleted = { ...bare.buildStep('prove'), guest: { kind: 'qemu', vmid: 999 } } as const;
  assert.deepEqual(describeKeptGuestSnapshot(deleted, bare.harness.context), []);
  assert.deepEqual(describeKeptGuestSnapshot(deleted, (await createWithSnapshot()).harness.context), []);
});

for (const [savingMinutes, expected] of [
  [4, 14],
  [15, 20],
] as const)
  test(`has ${expected} minutes left after 20, of which ${savingMinutes} went into saving the guest`, async () => {
    const turn = await createWithSnapshot();
    const [step, { harness }] = [turn.buildStep('save-state'), turn];
    await harness.startStep(step);
    await harness.advance(20 * minuteMs);
    await harness.record({ type: 'step.done', step: step.id, how: 'ran', tookMs: savingMinutes * minuteMs });
    assert.equal(Math.round(getRollbackTimeLeftMs(step, harness.context) / minuteMs), expected);
  });

test("allows a person's rollback to an old snapshot for four hours after the request", async () => {
  const guestRollback = {
    title: 'vm 120 (shop)',
    stage: 'guests',
    guest: { kind: 'qemu', vmid: 120 },
    snapshot: earlierSnapshot,
    snapshotAtMs: Date.parse('2026-02-22T04:00:00Z'),
    runs: ['20260222-0400-1111'],
    updates: [],
  } as const;
  const harness = await EngineHarness.create({ began: { guestRollback } });
  const step = createMachineStep('guests', 'vm 120 (shop)', 'roll-back', handlers.restart, '');
  assert.equal(
    describeDiscardedWrites(step, harness.context),
    'what was written between 2026-02-22 04:00 UTC and the rollback is no longer in the guest',
  );
  await harness.advance(239 * minuteMs);
  assert.doesNotThrow(() => assertRollbackAllowed(step, harness.context));
  await harness.advance(2 * minuteMs);
  assert.throws(() => assertRollbackAllowed(step, harness.context), {
    code: 'check.blocked',
    message: /^vm 120 \(shop\) was not rolled back(?! automatically)/,
  });
});

test('refuses the rollback of a guest that somebody would have to unlock', async () => {
  const turn = await createWithSnapshot();
  const machines = [buildTestMachinePlan({ machine: 'vm 120 (shop)', isRollbackLockedOut: true })];
  await turn.harness.record({ type: 'plan.made', plan: buildTestPlan({ machines }) });
  assert.equal(decide(turn), 'locked-out');
  const { reason } = await turn.harness.driveToPause(
    Promise.resolve().then(() => assertRollbackAllowed(turn.buildStep('roll-back'), turn.harness.context)),
  );
  assert.equal(reason.evidence, 'somebody would have to unlock the guest after a rollback, or start something in it by hand');
});

test('leaves the rollback of a database to its owner if only the entry for all guests allows it', async () => {
  const harness = await EngineHarness.fromScenario(`
guests: { 120: { kind: lxc, name: shop, on: pve2, inside: {} } }
config: { guests: { patch: { all: { snapshot: true } } } }`);
  const buildStep = (name: MachineStepName) => ({
    ...createMachineStep('guests', 'ct 120 (shop)', name, handlers.restart, ''),
    guest: { kind: 'lxc', vmid: 120 } as const,
  });
  await harness.finishStep(buildStep('look'), undefined, { programs: ['postgres'] });
  await harness.finishStep(buildStep('snapshot'), snapshotName);
  const decision = decideGuestRollback(buildStep('prove'), harness.context, { isCausedByUpgrade: true });
  assert.deepEqual(decision, { allowed: false, reason: 'left-to-owner' });
});

test('says that snapshot: keep is the reason for a kept snapshot', async () => {
  assert.match(
    await describeSnapshot(await createWithSnapshot({ snapshot: 'keep' })),
    /was kept \(snapshot: keep leaves the rollback to you\)/,
  );
});
