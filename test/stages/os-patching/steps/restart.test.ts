import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StepNotStartedError } from '../../../../src/engine/errors/transient-errors.ts';
import { createMachineStep } from '../../../../src/engine/context/step-handler.ts';
import type { MachineStep } from '../../../../src/model/plan/step.ts';
import type { StepCrashRecoveryData } from '../../../../src/model/run/event.ts';
import { ShellError } from '../../../../src/ports/shell.ts';
import { restartMachineHandler } from '../../../../src/stages/os-patching/steps/restart.ts';
import { EngineHarness } from '../../../engine/harness.ts';
import { GuestTurn, type GuestTurnOptions } from '../guest-turn.ts';

const broken = { kind: 'exits', exitCode: 1, stdout: '', stderr: 'it failed' } as const;
const notRestarted = { yes: false, evidence: 'the machine has not restarted yet', timeoutCode: 'reboot.refused' };

function remember(harness: EngineHarness, step: MachineStep): Promise<StepCrashRecoveryData> {
  return harness.drive(restartMachineHandler.remember?.(step, harness.context) ?? assert.fail('nothing is remembered'));
}

async function beginGuest(options?: GuestTurnOptions) {
  const turn = await GuestTurn.create(options);
  return { turn, memo: await remember(turn.harness, turn.buildStep('restart')) };
}

test('lets the node restart a guest, and does not restart it a second time', async () => {
  const { turn, memo } = await beginGuest();
  assert.deepEqual(await turn.probe('restart', memo), { ...notRestarted, again: true });
  await turn.run('restart', memo);
  assert.deepEqual(await turn.probeLater('restart', memo), { yes: true, detail: 'by pve2' });
  await turn.run('restart', memo);
  assert.equal(turn.harness.countCommands(/^pve2: .*qm reboot 120/), 1);
});

test('uses up no attempt if the guest does not answer before its restart', async () => {
  const { turn, memo } = await beginGuest();
  turn.guest.hangs = true;
  await assert.rejects(turn.run('restart', memo), StepNotStartedError);
});

for (const [isStillDue, restarts] of [
  [false, 0],
  [true, 1],
] as const)
  test(`${isStillDue ? 'restarts' : 'does not restart'} a guest that has booted since its turn began and ${isStillDue ? 'still needs' : 'needs no'} restart`, async () => {
    const { turn, memo: before } = await beginGuest();
    await turn.harness.finishStep(turn.buildStep('look'), undefined, { start: [String(before['start'])] });
    await turn.harness.runByHand('pve2', 'qm', 'reboot', '120');
    await turn.harness.advance(60_000);
    if (isStillDue) turn.guest.inside?.rebootRequired.push('libc6');
    await turn.run('restart', await remember(turn.harness, turn.buildStep('restart')));
    assert.equal(turn.harness.countCommands(/qm reboot/), restarts);
  });

test('pauses without allowing a rollback if the guest is locked at the last attempt', async () => {
  const { turn, memo } = await beginGuest({ guestYaml: 'lock: backup', attempts: 1 });
  await turn.run('restart', memo);
  await assert.rejects(turn.probeLater('restart', memo), { code: 'reboot.refused', message: /could not be restarted/ });
});

test('allows a rollback if a container does not start again', async () => {
  const { turn, memo } = await beginGuest({ kind: 'lxc' });
  turn.guest.failsToStart = true;
  await turn.run('restart', memo);
  await turn.probeLater('restart', memo);
  await assert.rejects(turn.probeLater('restart', memo), { code: 'reboot.deadline', message: /failed to start again/ });
});

const silences: readonly [
  when: string,
  minutes: number,
  prepare: (turn: GuestTurn) => unknown,
  options: GuestTurnOptions,
  givesUp: boolean,
][] = [
  ['six minutes before its snapshot is too old', 24, () => undefined, {}, true],
  ['while there is more time', 23, () => undefined, {}, false],
  ['that is not going to be rolled back', 24, () => undefined, { snapshot: 'keep' }, false],
  [
    'that has had 19 minutes to boot',
    24,
    ({ guest, harness }) => (guest.startedAtMs = harness.world.timers.now() - 19 * 60_000),
    {},
    false,
  ],
  [
    'whose node is the one that does not answer',
    24,
    ({ harness }) => harness.beforeCommand(/^vm 120/, () => harness.world.cut('pve2', true)),
    {},
    false,
  ],
];
for (const [when, minutes, prepare, options, givesUp] of silences)
  test(`${givesUp ? 'gives up on' : 'keeps waiting for'} a silent guest ${when}`, async () => {
    const { turn, memo } = await beginGuest(options);
    await turn.takeSnapshot();
    await turn.harness.advance(minutes * 60_000);
    turn.guest.hangs = true;
    prepare(turn);
    await assert.rejects(turn.probe('restart', memo), givesUp ? { code: 'reboot.deadline' } : { name: /^(Shell|CommandFailed)Error$/ });
  });

test('asks what depends on the guest', async () => {
  const { turn, memo } = await beginGuest({ yaml: 'storages: { nas: { type: nfs, served-by: 120 } }' });
  const { harness } = turn;
  const dependencies = await harness.drive(
    Promise.resolve(restartMachineHandler.dependencies?.(turn.buildStep('restart'), memo, harness.context)),
  );
  assert.deepEqual(dependencies, [{ known: true, value: { kind: 'storage', consumers: ['vm 121 (vm121)'] } }]);
});

async function beginMachine() {
  const harness = await EngineHarness.fromScenario(`
machines: { 10.99.0.50: { name: lamp } }
config: { machines: { lamp: { kind: linux, ssh: 10.99.0.50 } } }`);
  const step = createMachineStep('machines', 'lamp', 'restart', restartMachineHandler, '');
  const memo = await remember(harness, step);
  return {
    harness,
    run: () => harness.drive(restartMachineHandler.run(step, memo, harness.context)),
    probe: () => harness.drive(restartMachineHandler.probe(step, memo, harness.context)),
  };
}

test('lets another machine reboot itself, and asks for that only once', async () => {
  const { harness, run, probe } = await beginMachine();
  assert.deepEqual(await probe(), { ...notRestarted, again: true, afterMs: 10_000 });
  await run();
  assert.deepEqual(await probe(), notRestarted);
  await harness.advance(180_000);
  assert.deepEqual(await probe(), { yes: true, detail: 'rebooted' });
});

for (const [when, command, does] of [
  ['it is shutting down', 'is-system-running', { ...broken, stdout: 'stopping\n' }],
  ['its state is unknown', 'is-system-running', broken],
  ['the state of the timer is unknown', 'proxroll-reboot-20260301-0400-0a84.timer', broken],
] as const)
  test(`does not ask a machine again if ${when}`, async () => {
    const { harness, probe } = await beginMachine();
    harness.faults.arm({ command, does });
    assert.deepEqual(await probe(), notRestarted);
  });

test('expects the machine to be silent, for as long as a reboot may take', () => {
  const { silent, deadlineKeys, attempts } = restartMachineHandler.traits;
  const { code, reason } = restartMachineHandler.onTimeout(
    createMachineStep('machines', 'lamp', 'restart', restartMachineHandler, ''),
    'no answer',
  );
  assert.deepEqual([silent, deadlineKeys, attempts, code, reason.evidence], [true, ['reboot'], 'other', 'reboot.deadline', 'no answer']);
});

test('repeats a restart that a lock has refused, without using up an attempt', async () => {
  const { turn, memo } = await beginGuest({ guestYaml: 'lock: backup' });
  await turn.run('restart', memo);
  const result = await turn.probeLater('restart', memo);
  assert.deepEqual('again' in result && [result.again, result.hadNoEffect], [true, true]);
});

test('starts a guest that was locked after its shutdown once the lock is gone, and extends the deadline by that wait', async () => {
  const { turn, memo } = await beginGuest({ kind: 'lxc' });
  turn.guest.failsToStart = true;
  await turn.run('restart', memo);
  turn.harness.beforeCommand(/pct start/, () => Object.assign(turn.guest, { failsToStart: false, lock: 'backup' }));
  await turn.probeLater('restart', memo);
  turn.harness.after(180_000, () => (turn.guest.lock = undefined));
  const result = await turn.probeLater('restart', memo);
  assert.equal('alsoMs' in result && Math.round((result.alsoMs ?? 0) / 60_000), 2);
  await turn.harness.advance(60_000);
  assert.equal(turn.guest.up, true);
});

for (const [minutes, error] of [
  [2, { name: 'ShellError' }],
  [3, { code: 'reboot.refused' }],
] as const)
  test(`${minutes < 3 ? 'does not ask' : 'asks'} after ${minutes} minutes of silence whether HA has given up on the guest`, async () => {
    const { turn, memo } = await beginGuest({ guestYaml: 'ha: { state: started }' });
    await turn.harness.startStep(turn.buildStep('restart'), memo);
    await turn.harness.advance(minutes * 60_000);
    turn.guest.hangs = true;
    Object.assign(turn.harness.world.ha.services.find('vm:120') ?? {}, { state: 'error' });
    await assert.rejects(turn.probe('restart', memo), error);
  });

test('fails a request to reboot that was lost, but not one whose answer was lost', async () => {
  const { harness, run, probe } = await beginMachine();
  harness.faults.arm({ command: 'systemd-run', does: { kind: 'fails', as: 'no-answer', when: 'before' } });
  await assert.rejects(run(), { name: 'ShellError' });
  harness.faults.arm({ command: 'systemd-run', does: { kind: 'fails', as: 'no-answer', when: 'after' } });
  await run();
  await harness.advance(180_000);
  assert.deepEqual(await probe(), { yes: true, detail: 'rebooted' });
});

test('does not blame the guest if its node misses one query at the last chance for a rollback', async () => {
  const { turn, memo } = await beginGuest();
  await turn.takeSnapshot();
  await turn.harness.advance(24 * 60_000);
  turn.harness.beforeCommand(/^vm 120/, () => {
    throw new ShellError('unreachable', 'pve2', ['qm'], 'no route');
  });
  await assert.rejects(turn.probe('restart', memo), { name: 'ShellError' });
});

test('takes a container out of HA before it restarts it', async () => {
  const { turn, memo } = await beginGuest({ kind: 'lxc', guestYaml: 'ha: {}' });
  await turn.run('restart', memo);
  assert.match(turn.harness.changingCommands.join(), /ha-manager set ct:120 --state ignored,pve2: systemd-run --unit=proxroll-guest-120-/);
  assert.equal(turn.harness.listEvents('step.acting').length, 1);
});
