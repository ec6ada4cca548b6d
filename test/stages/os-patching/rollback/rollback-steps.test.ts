import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getStepKindWithoutStage } from '../../../../src/model/plan/step.ts';
import type { PauseCode } from '../../../../src/model/run/pause.ts';
import { planGuestRollback } from '../../../../src/stages/os-patching/rollback/rollback-steps.ts';
import { buildPackageSet, buildTestMachinePlan, buildTestPlan } from '../../../builders/plans.ts';
import { GuestTurn, handlers, snapshotName, type GuestTurnOptions } from '../guest-turn.ts';
import type { MachineStepName } from '../../../../src/model/plan/machine-steps.ts';

const rollbackCommand = /qm rollback 120/;
const fullRollback = ['shut-down', 'save-state', 'roll-back', 'start', 'prove', 'drop-snapshot'];

async function createWithSnapshot(options?: GuestTurnOptions): Promise<GuestTurn> {
  const turn = await GuestTurn.create(options);
  await turn.takeSnapshot();
  return turn;
}

/** The guest is stopped, and the journal has its save. */
async function createSaved(options?: GuestTurnOptions): Promise<GuestTurn> {
  const turn = await createWithSnapshot({ guestYaml: 'status: stopped', ...options });
  await turn.recordSave();
  return turn;
}

function plan(turn: GuestTurn, failed: MachineStepName, code: PauseCode): ReturnType<typeof planGuestRollback> {
  return planGuestRollback(
    turn.buildStep(failed),
    { code, reason: { headline: '', evidence: '', advice: 'try again' } },
    turn.harness.context,
    handlers,
  );
}

const failures: readonly [
  done: readonly MachineStepName[],
  failed: MachineStepName,
  code: PauseCode,
  steps: readonly string[] | undefined,
][] = [
  ...(['upgrade', 'dnf-upgrade', 'apk-upgrade', 'update-app'] as const).flatMap((name): typeof failures => [
    [[], name, 'upgrade.failed', fullRollback],
    [[], name, 'plan.moved', ['drop-snapshot']],
  ]),
  [[], 'upgrade', 'check.blocked', ['drop-snapshot']],
  [['upgrade'], 'update-app', 'check.blocked', undefined],
  [['upgrade'], 'restart', 'reboot.deadline', fullRollback],
  [['upgrade'], 'restart', 'reboot.refused', undefined],
  [[], 'restart', 'reboot.deadline', undefined],
  [[], 'restart', 'check.blocked', undefined],
  [['upgrade', 'prove'], 'drop-snapshot', 'rejoin.deadline', undefined],
];
for (const [done, failed, code, steps] of failures)
  test(`plans ${steps?.join(', ') ?? 'nothing'} if ${[...done, failed].join(', then ')} fails with ${code}`, async () => {
    const turn = await createWithSnapshot();
    for (const name of done) await turn.harness.finishStep(turn.buildStep(name));
    await turn.harness.startStep(turn.buildStep(failed));
    assert.deepEqual(
      plan(turn, failed, code)?.steps.map(({ kind }) => getStepKindWithoutStage(kind)),
      steps,
    );
  });

test('only drops the snapshot if the upgrade was refused before it started, and does nothing without a snapshot', async () => {
  const turn = await GuestTurn.create();
  assert.equal(plan(turn, 'upgrade', 'plan.moved'), undefined);
  await turn.takeSnapshot();
  assert.deepEqual(
    plan(turn, 'upgrade', 'plan.moved')?.steps.map(({ id, guest }) => [id, guest]),
    [['guests/vm 120 (shop)/drop-snapshot', { kind: 'qemu', vmid: 120 }]],
  );
});

for (const [failed, log] of [
  ['upgrade', /journal-/],
  ['update-app', /update-/],
] as const)
  test(`points to the right log after ${failed} has failed`, async () => {
    const turn = await createWithSnapshot();
    await turn.harness.startStep(turn.buildStep(failed));
    assert.match(String(plan(turn, failed, 'upgrade.failed')?.undone.advice ?? ''), log);
  });

test('saves the log, shuts the guest down, rolls it back and starts it', async () => {
  const turn = await createWithSnapshot();
  const { harness } = turn;
  const set = buildPackageSet({ changes: [{ name: 'nginx', from: '1', to: '2', origin: 'Debian' }] as never });
  await harness.record({ type: 'plan.made', plan: buildTestPlan({ machines: [buildTestMachinePlan({ machine: 'vm 120 (shop)', set })] }) });
  harness.faults.arm({ command: 'journalctl', does: { kind: 'exits', exitCode: 0, stdout: 'nginx has failed\n', stderr: '' } });
  await turn.run('shut-down');
  assert.deepEqual([await turn.probeLater('shut-down'), turn.guest.status], [{ yes: true }, 'stopped']);
  assert.match(await readSavedLog(turn), /^nginx has failed/);
  assert.deepEqual(harness.listEvents('warned'), [], 'nothing is rejected before the result is known');

  await harness.startStep(turn.buildStep('roll-back'));
  assert.deepEqual(await turn.probe('roll-back'), { yes: false, evidence: 'the rollback has not started', again: true });
  await assert.rejects(turn.run('roll-back'), /nothing has saved its present state/);
  await turn.recordSave();
  await turn.run('roll-back');
  assert.equal(turn.unfinishedRollback, snapshotName);
  assert.deepEqual(await turn.probeLater('roll-back'), { yes: true, detail: snapshotName });
  assert.deepEqual([turn.guest.rolledBackTo, turn.unfinishedRollback], [snapshotName, undefined]);

  await turn.run('start');
  assert.deepEqual([await turn.probeLater('start'), harness.context.state().temporaryChanges], [{ yes: true, detail: 'on pve2' }, []]);
});

async function readSavedLog({ harness }: GuestTurn): Promise<string> {
  const { store } = harness.runtime.ports;
  const folder = 'runs/20260301-0400-0a84';
  const name = (await harness.drive(store.list(folder))).find((file) => /^journal-.*\.log$/.test(file));
  return (await harness.drive(store.read(`${folder}/${name}`))) ?? '';
}

test("saves a failed service's own lines, and keeps them if the step is repeated on the stopped guest", async () => {
  const turn = await createWithSnapshot();
  turn.guest.inside?.failedUnits.push('shop.service');
  turn.guest.inside?.unitJournals.set('shop.service', ['unknown option in /etc/shop.conf']);
  await turn.run('shut-down');
  await turn.probeLater('shut-down');
  await turn.run('shut-down');
  assert.match(await readSavedLog(turn), /^== shop.service\nunknown option in \/etc\/shop.conf/);
});

test('saves the reason if the log of the guest cannot be read', async () => {
  const turn = await createWithSnapshot();
  turn.guest.hangs = true;
  await turn.run('shut-down');
  assert.match(await readSavedLog(turn), /guest agent is not running/);
});

for (const name of ['shut-down', 'roll-back'] as const)
  test(`leaves the guest running if its snapshot has become too old by the step ${name}`, async () => {
    const turn = await createWithSnapshot();
    await turn.harness.advance(31 * 60_000);
    await assert.rejects(turn.run(name), { code: 'check.blocked', message: /was not rolled back automatically/ });
    assert.deepEqual([turn.harness.countCommands(/qm (shutdown|rollback)/), turn.harness.context.state().temporaryChanges], [0, []]);
  });

test('does not roll back again while the first attempt runs, or once it has succeeded', async () => {
  const turn = await createSaved();
  await turn.run('roll-back');
  await turn.run('roll-back');
  await turn.harness.advance(60_000);
  await turn.run('roll-back');
  assert.deepEqual([await turn.probe('roll-back'), turn.harness.countCommands(rollbackCommand)], [{ yes: true, detail: snapshotName }, 1]);
});

test('does not take the job of the shutdown for a rollback', async () => {
  const turn = await createSaved({ guestYaml: '' });
  await turn.run('shut-down');
  await turn.run('roll-back');
  assert.equal(turn.unfinishedRollback, undefined);
  await turn.harness.advance(60_000);
  await turn.run('roll-back');
  assert.equal(turn.harness.countCommands(rollbackCommand), 1);
});

test('repeats a rollback whose request was lost, but then does not trust the absence of a lock', async () => {
  const turn = await createSaved({ attempts: 1 });
  turn.harness.faults.arm({ command: 'qm rollback', does: { kind: 'fails', as: 'no-answer', when: 'before' } });
  await assert.rejects(turn.run('roll-back'), { name: 'ShellError' });
  await turn.harness.resume();
  turn.guest.lock = 'backup';
  await turn.run('roll-back');
  await assert.rejects(turn.probeLater('roll-back'), { message: /and stays stopped because/ });
});

test('does not roll back a guest that has been started since the step began', async () => {
  const turn = await createSaved();
  turn.harness.faults.arm({ command: 'qm rollback', does: { kind: 'fails', as: 'no-answer', when: 'before' } });
  await assert.rejects(turn.run('roll-back'));
  await turn.harness.advance(60_000);
  await turn.harness.runByHand('pve2', 'qm', 'start', '120');
  assert.deepEqual(
    [await turn.probeLater('roll-back'), turn.unfinishedRollback],
    [{ yes: true, detail: 'the guest has already been started again' }, undefined],
  );
});

test('reports a failed rollback even if the guest has been started since', async () => {
  const turn = await createSaved({ attempts: 1 });
  turn.guest.lock = 'backup';
  await turn.run('roll-back');
  await turn.harness.advance(60_000);
  turn.guest.lock = undefined;
  await turn.harness.runByHand('pve2', 'qm', 'start', '120');
  await assert.rejects(turn.probeLater('roll-back'), { message: /could not be rolled back/ });
  assert.equal(turn.unfinishedRollback, undefined);
});

test('pauses with the cause if the guest does not start after its rollback', async () => {
  const turn = await createWithSnapshot({ guestYaml: 'status: stopped' });
  turn.guest.failsToStart = true;
  await turn.run('start');
  await assert.rejects(turn.probeLater('start'), { code: 'rejoin.deadline', message: /vm 120 \(shop\) failed to start/ });
});

for (const name of ['shut-down', 'roll-back', 'start'] as const)
  test(`lets the step ${name} restore service, within the deadline of a guest, unless other guests depend on it`, async () => {
    const turn = await createWithSnapshot({ yaml: 'storages: { nas: { type: nfs, served-by: 120 } }' });
    const [handler, step] = [handlers[name], turn.buildStep(name)];
    const { restoresNode, deadlineKeys, attempts } = handler.traits;
    assert.deepEqual([restoresNode, deadlineKeys, attempts], [true, ['guest'], 'other']);
    const dependencies = await turn.harness.drive(Promise.resolve(handler.dependencies?.(step, {}, turn.harness.context)));
    assert.deepEqual(dependencies, [{ known: true, value: { kind: 'storage', consumers: ['vm 121 (vm121)'] } }]);
    const { code, reason } = handler.onTimeout(step, '');
    assert.deepEqual([code, reason.headline.includes('vm 120 (shop)')], ['rejoin.deadline', true]);
  });
