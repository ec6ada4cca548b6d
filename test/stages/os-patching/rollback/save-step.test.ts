import assert from 'node:assert/strict';
import { test } from 'node:test';
import { poolFaults } from '../../../../sim/faults/pool.ts';
import type { MachineStepHandler, StepProbeResult } from '../../../../src/engine/context/step-handler.ts';
import type { RollbackSave } from '../../../../src/model/plan/rollback-save.ts';
import type { MachineStep } from '../../../../src/model/plan/step.ts';
import type { StepCrashRecoveryData } from '../../../../src/model/run/event.ts';
import {
  assertSavedStateCurrent,
  getSaveLockWaitMs,
  saveStateHandler,
  withSaveDecision,
} from '../../../../src/stages/os-patching/rollback/save-step.ts';
import { handlers, snapshotName, type GuestTurn } from '../guest-turn.ts';
import { createStoredGuest, injectFault, type StoredGuestOptions } from '../saved-state/stored-guest.ts';

const savedName = `${snapshotName}-saved`;
const inSnapshot = { kind: 'snapshot' } as const;
const inBackup = { kind: 'backup', storage: 'usb', leftOut: [] } as const;
const startedAgain = /it has been started again, and what it has written since is not saved/;
const { remember: _remember, ...plainHandler } = handlers.restart;

async function decide(turn: GuestTurn, saving: Partial<MachineStep> | 'unplanned' = {}, handler: MachineStepHandler = plainHandler) {
  const { harness } = turn;
  await turn.takeSnapshot();
  await harness.advance(600_000);
  if (saving !== 'unplanned')
    await harness.record({ type: 'steps.planned', wave: 'turn:ct 120 (shop)', steps: [{ ...turn.buildStep('save-state'), ...saving }] });
  return harness.drive(withSaveDecision(handler).remember?.(turn.buildStep('shut-down'), harness.context) ?? assert.fail());
}

for (const snapshot of ['if-possible', true] as const) {
  test(`journals how a guest with snapshot: ${snapshot} is saved`, async () => {
    const handler = { ...plainHandler, remember: () => Promise.resolve({ boot: 'b1' }) };
    assert.deepEqual(await decide(await createStoredGuest({ snapshot }), {}, handler), { boot: 'b1', kind: 'snapshot' });
  });

  test(`refuses before the shutdown if a guest with snapshot: ${snapshot} cannot be saved`, async () => {
    await assert.rejects(decide(await createStoredGuest({ snapshot, kind: 'qemu', disk: 'iscsi' })), {
      code: 'check.blocked',
      message: /its present state cannot be saved, because storage iscsi .* has no backup setting/,
    });
  });
}

test('decides nothing if a person has confirmed the save', async () => {
  assert.deepEqual(await decide(await createStoredGuest(), { save: inSnapshot }), {});
});

for (const [title, saving, message] of [
  ['no save', 'unplanned', /nothing has saved its present state/],
  ['a save that is impossible', { save: { kind: 'none', why: 'usb is full' } }, /cannot be saved, because usb is full/],
  ['an incomplete save', { save: { ...inBackup, leftOut: ['mp0'] } }, /its backup would lack mp0/],
] as const)
  test(`refuses before the shutdown if an older release has planned ${title}`, async () => {
    await assert.rejects(decide(await createStoredGuest(), saving), { code: 'check.blocked', message });
  });

/** The step `save-state` of a guest that has its snapshot. */
class SaveStep {
  /** @param decision - What `shut-down` has journaled, or the save that a person has confirmed. */
  static async begin(
    decision: StepCrashRecoveryData | { readonly confirmed: RollbackSave },
    options: StoredGuestOptions = {},
    prepare: (turn: GuestTurn) => unknown = () => undefined,
  ): Promise<SaveStep> {
    const turn = await createStoredGuest({ guestYaml: 'status: stopped', ...options });
    const { harness } = turn;
    await turn.takeSnapshot();
    await prepare(turn);
    const save = 'confirmed' in decision ? (decision.confirmed as RollbackSave) : undefined;
    if (save === undefined) await harness.finishStep(turn.buildStep('shut-down'), undefined, decision as StepCrashRecoveryData);
    const step = { ...turn.buildStep('save-state'), ...(save && { save }) };
    await harness.startStep(step, await harness.drive(saveStateHandler.remember?.(step, harness.context) ?? assert.fail()));
    return new SaveStep(turn, step);
  }

  private constructor(
    readonly turn: GuestTurn,
    readonly step: MachineStep,
  ) {}

  run(): Promise<void> {
    return this.turn.harness.drive(saveStateHandler.run(this.step, {}, this.turn.harness.context));
  }

  async probe(afterMs = 0): Promise<StepProbeResult> {
    await this.turn.harness.advance(afterMs);
    return this.turn.harness.drive(saveStateHandler.probe(this.step, {}, this.turn.harness.context));
  }

  async finish(): Promise<StepProbeResult> {
    await this.run();
    return this.probe(120_000);
  }

  assertCurrent(): Promise<void> {
    return this.turn.harness.drive(assertSavedStateCurrent(this.turn.buildStep('roll-back'), this.turn.harness.context));
  }
}

/** Adds a finished or running task to the cluster's list. */
async function addTask({ harness }: GuestTurn, type: string, vmid: number, outcome?: string): Promise<void> {
  const task = harness.world.tasks.start(harness.world.node('pve2'), type, `${vmid}`);
  if (outcome !== undefined) harness.world.tasks.end(task, outcome);
  await harness.advance(20_000);
}

test('takes a second snapshot, and records it as saved state', async () => {
  const save = await SaveStep.begin(inSnapshot);
  const { harness, guest } = save.turn;
  assert.deepEqual(await save.probe(), { yes: false, evidence: 'the snapshot does not exist yet', again: true });
  await save.run();
  await save.run();
  assert.deepEqual(await save.probe(60_000), { yes: true, detail: savedName });
  assert.deepEqual([guest.snapshots, harness.countCommands(/systemd-run.* snapshot 120/)], [[snapshotName, savedName], 1]);
  const { name, state, backup, retention } = harness.listEvents('copy.checked')[0]?.copy ?? assert.fail();
  assert.deepEqual([name, state, backup, retention?.reason], [savedName, 'kept', undefined, 'saved-state']);
});

test('makes a backup, and records where it is', async () => {
  const save = await SaveStep.begin(inBackup, { disk: 'zfs' });
  const { harness, guest } = save.turn;
  await save.run();
  assert.deepEqual(await save.probe(), { yes: false, evidence: 'vzdump is still running on pve2', alsoMs: 600_000 });
  assert.equal((await save.probe(120_000)).yes, true);
  const { name = '', backup } = harness.listEvents('copy.checked')[0]?.copy ?? assert.fail();
  assert.match(name, /^usb:backup\/vzdump-lxc-120-/);
  assert.deepEqual([backup, guest.snapshots], [{ storage: 'usb', node: 'pve2', leftOut: [] }, [snapshotName]]);
});

for (const [decision, message] of [
  [{ kind: 'none', why: 'it has no backup setting', isRequired: false }, /cannot be saved, because it has no backup setting/],
  [{ ...inBackup, leftOut: ['mp0'], isRequired: false }, /its backup would lack mp0/],
] as const)
  test(`refuses to go on with the decision ${JSON.stringify(decision)} of release 0.10.0`, async () => {
    const save = await SaveStep.begin(decision, { guestYaml: '' });
    await assert.rejects(save.run(), { code: 'check.blocked', message });
    await assert.rejects(save.assertCurrent(), /nothing has saved its present state/);
    assert.deepEqual(save.turn.harness.changingCommands, []);
  });

for (const decision of [
  {},
  { kind: 'none' },
  { kind: 'backup', storage: 'usb' },
  { kind: 'backup', leftOut: [] },
  { storage: 'usb', leftOut: [], why: 'x' },
])
  test(`does not guess the save from the incomplete decision ${JSON.stringify(decision)}`, async () => {
    await assert.rejects(SaveStep.begin(decision), /nothing has decided how ct 120 \(shop\) is saved/);
  });

const failBackup = ({ guest }: GuestTurn) => guest.backupFaults.push('vanishes');

for (const [title, decision] of [
  ['is automatic', inBackup],
  ['release 0.10.0 did not require', { ...inBackup, isRequired: false }],
  ['a person has confirmed', { confirmed: inBackup }],
] as const)
  test(`refuses the rollback after the failure of a save that ${title}`, async () => {
    const save = await SaveStep.begin(decision, {}, failBackup);
    await assert.rejects(save.finish(), { code: 'check.blocked', message: /its present state was not saved, because storage usb/ });
  });

for (const [title, decision, minutes] of [
  ['an automatic save', inBackup, [6, 0]],
  ['a confirmed save', { confirmed: inBackup }, [116, 106]],
] as const)
  test(`waits for a lock only for the rest of the time of ${title}`, async () => {
    const { turn, step } = await SaveStep.begin(decision);
    const readAfter = async (ms: number): Promise<number> => {
      await turn.harness.advance(ms);
      return Math.round(getSaveLockWaitMs(step, turn.harness.context) / 60_000);
    };
    assert.deepEqual([await readAfter(240_000), await readAfter(600_000)], minutes);
  });

test('stops a guest that has not shut down before it saves it', async () => {
  const save = await SaveStep.begin(inSnapshot, { guestYaml: '' });
  let wasUp: boolean | undefined;
  save.turn.harness.beforeCommand(/ snapshot 120/, () => (wasUp = save.turn.guest.up));
  assert.deepEqual([await save.finish(), wasUp], [{ yes: true, detail: savedName }, false]);
});

test('does not stop a guest that is stopped', async () => {
  const save = await SaveStep.begin(inSnapshot);
  await save.run();
  assert.equal(save.turn.harness.countCommands(/pct stop/), 0);
});

test('refuses to save a guest that keeps running', async () => {
  const save = await SaveStep.begin(inSnapshot, { guestYaml: '' });
  save.turn.harness.faults.arm({ command: 'pct stop', does: { kind: 'exits', exitCode: 0, stdout: '', stderr: '' } });
  await assert.rejects(save.run(), /it could not be stopped/);
});

test('leaves a locked guest alone', async () => {
  const save = await SaveStep.begin(inSnapshot, { guestYaml: '' }, ({ guest }) => (guest.lock = 'backup'));
  await save.run();
  assert.deepEqual(save.turn.harness.changingCommands, []);
});

const refusals: readonly (readonly [string, string, (turn: GuestTurn) => unknown, RegExp])[] = [
  ['the HA manager controls it', 'ha: { state: started }', () => undefined, /HA/],
  ['its snapshot has become too old', '', ({ harness }) => harness.advance(31 * 60_000), /would go back more than 30/],
  ['its pool has filled', '', (turn) => injectFault(turn, poolFaults.isUsedTo('thin', 'pve2', 100)), /thin/],
  ['somebody has started it during the step', '', (turn) => addTask(turn, 'vzstart', 120, 'OK'), startedAgain],
];
for (const [title, guestYaml, disturb, message] of refusals)
  test(`neither stops nor saves a guest if ${title}`, async () => {
    const save = await SaveStep.begin(inSnapshot, { guestYaml });
    await disturb(save.turn);
    await assert.rejects(save.run(), { message });
    assert.deepEqual(save.turn.harness.changingCommands, []);
  });

for (const [type, vmid, outcome, isStart] of [
  ['vzstart', 120, 'OK', true],
  ['qmstart', 120, 'WARNINGS: 1', true],
  ['vzstart', 120, undefined, true],
  ['vzstart', 120, 'CT is locked, which is not OK', false],
  ['vzstart', 121, 'OK', false],
  ['vzmount', 120, 'OK', false],
] as const)
  test(`${isStart ? 'refuses' : 'allows'} the rollback after a task ${type} of ${vmid} with the result ${outcome ?? 'still open'}`, async () => {
    const save = await SaveStep.begin(inSnapshot, {}, (turn) => addTask(turn, 'vzstart', 120, 'OK'));
    await save.finish();
    await addTask(save.turn, type, vmid, outcome);
    await (isStart ? assert.rejects(save.assertCurrent(), startedAgain) : save.assertCurrent());
  });

test('refuses the rollback of a saved guest that runs, although no task shows its start', async () => {
  const save = await SaveStep.begin(inSnapshot);
  await save.finish();
  save.turn.harness.faults.arm({ command: 'tasks', does: { kind: 'repeats' } });
  await save.turn.harness.runByHand('pve2', 'pct', 'start', '120');
  await assert.rejects(save.assertCurrent(), startedAgain);
});

test('pauses with protect.failed if the save takes too long', async () => {
  const { step } = await SaveStep.begin(inSnapshot);
  const { code, reason } = saveStateHandler.onTimeout(step, 'vzdump is still running');
  assert.equal(code, 'protect.failed');
  assert.match(reason.headline, /^ct 120 \(shop\) was not rolled back, because its present state was not saved/);
});
