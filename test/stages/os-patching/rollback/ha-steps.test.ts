import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ShellError } from '../../../../src/ports/shell.ts';
import { assertGuestOutsideHa, assertHaHasNotGivenUp, withHaFailover } from '../../../../src/stages/os-patching/rollback/ha-steps.ts';
import { GuestTurn, handlers, snapshotName } from '../guest-turn.ts';
import { haFilesQuery } from '../../../../src/clients/proxmox/ha-manager.ts';

async function createHaTurn(service: { readonly state?: string; readonly requested?: string } = {}): Promise<GuestTurn> {
  const turn = await GuestTurn.create({ guestYaml: 'ha: { state: started }' });
  await turn.takeSnapshot();
  Object.assign(turn.harness.world.ha.services.find('vm:120') ?? {}, service);
  return turn;
}

for (const [service, message] of [
  [{ state: 'migrate' }, /is migrate/],
  [{ state: 'error' }, /not rolled back/],
  [{ requested: 'stopped' }, /not rolled back/],
] as const)
  test(`does not take a guest out of HA with ${JSON.stringify(service)}`, async () => {
    const turn = await createHaTurn(service);
    await assert.rejects(turn.run('ha-off'), { message });
    assert.equal(turn.harness.countCommands(/ha-manager set/), 0);
  });

for (const name of ['shut-down', 'roll-back'] as const)
  test(`refuses the step ${name} while HA manages the guest`, async () => {
    const turn = await createHaTurn();
    await assert.rejects(turn.run(name), { code: 'check.blocked' });
    assert.equal(turn.harness.countCommands(/qm (shutdown|rollback)/), 0);
  });

test('does not hand a guest to HA that its administrator had taken out', async () => {
  const turn = await createHaTurn({ requested: 'ignored' });
  await turn.run('ha-off');
  await turn.run('ha-on');
  assert.equal(turn.harness.countCommands(/ha-manager set/), 0);
});

const readRequestedState = ({ harness }: GuestTurn): string | undefined => harness.world.ha.services.find('vm:120')?.requested;

async function createIgnoredTurn(): Promise<GuestTurn> {
  const turn = await createHaTurn();
  await turn.run('ha-off');
  await turn.harness.advance(60_000);
  return turn;
}

/** Runs a step, and makes the next query see the manager's status from before it. The simulated manager reacts at once. */
async function runAheadOfManager(turn: GuestTurn, name: 'ha-off' | 'ha-on'): Promise<void> {
  const { harness } = turn;
  const readLines = async (isStatus: boolean): Promise<readonly string[]> => {
    const { stdout } = await harness.drive(harness.runtime.ports.shell.run(harness.context.hosts.get('pve1'), haFilesQuery.command));
    return stdout.split('\n').filter((line) => line.includes('/manager_status:') === isStatus);
  };
  const status = await readLines(true);
  await turn.run(name);
  const stdout = [...status, ...(await readLines(false))].join('\n');
  harness.faults.arm({ command: 'manager_status', does: { kind: 'exits', exitCode: 0, stdout, stderr: '' } });
}

function beginRollback({ harness }: GuestTurn): Promise<void> {
  return harness.recordChanges({
    kind: 'guest-stopped',
    guest: 'qemu',
    vmid: 120,
    title: 'vm 120 (shop)',
    home: 'pve2',
    rollbackTo: snapshotName,
  });
}

test('journals how to hand the guest back before it takes it out of HA', async () => {
  const turn = await createHaTurn();
  turn.harness.faults.arm({ command: 'ha-manager set', does: { kind: 'fails', as: 'no-answer', when: 'after' } });
  await assert.rejects(turn.run('ha-off'), { name: 'ShellError' });
  const [change] = turn.harness.context.state().temporaryChanges;
  assert.ok(change?.kind === 'ha-ignored');
  const { id, kind, guest } = change.back;
  assert.deepEqual([change.sid, id, kind, guest], ['vm:120', 'put-back/vm 120 (shop)/ha-on', 'guests:ha-on', { kind: 'qemu', vmid: 120 }]);
});

test('the guest is out of HA once the manager has dropped it and its node has had 20 seconds to notice', async () => {
  const turn = await createHaTurn();
  const { harness } = turn;
  assert.deepEqual(await turn.probe('ha-off'), { yes: false, evidence: 'HA still manages vm:120', again: true });
  await runAheadOfManager(turn, 'ha-off');
  assert.deepEqual(await turn.probe('ha-off'), { yes: false, evidence: 'the HA manager still lists vm:120' });
  await harness.advance(60_000);
  const beganMs = harness.elapsedMs;
  assert.deepEqual(await turn.probe('ha-off'), { yes: true });
  assert.ok(harness.elapsedMs - beganMs >= 20_000);
  harness.after(10_000, () => harness.stop());
  assert.deepEqual(await turn.probe('ha-off'), { yes: false, evidence: 'its node may not have seen the change yet' });
});

test('leaves the guest under HA if its snapshot has become too old', async () => {
  const turn = await createHaTurn();
  await turn.harness.advance(31 * 60_000);
  await assert.rejects(turn.run('ha-off'), { code: 'check.blocked' });
  assert.equal(readRequestedState(turn), 'started');
});

for (const [service, evidence] of [
  [{ state: 'error' }, 'its HA state is error'],
  [{ requested: 'stopped' }, 'its HA state is stopped'],
] as const)
  test(`explains the refusal with "${evidence}"`, async () => {
    const turn = await createHaTurn(service);
    const { harness } = turn;
    const { reason } = await harness.driveToPause(handlers['ha-off'].run(turn.buildStep('ha-off'), {}, harness.context));
    assert.equal(reason.evidence, evidence);
  });

test('a guest that is no HA resource is outside HA, whether or not other guests are', async () => {
  const plain = await GuestTurn.create();
  await assert.doesNotReject(plain.harness.drive(assertGuestOutsideHa(plain.buildStep('roll-back'), plain.harness.context)));
  const { harness } = await createHaTurn();
  const other = { ...plain.buildStep('roll-back'), guest: { kind: 'qemu', vmid: 121 } } as const;
  await assert.doesNotReject(harness.drive(assertGuestOutsideHa(other, harness.context)));
});

test('keeps the temporary change until the HA manager has adopted the guest again', async () => {
  const turn = await createIgnoredTurn();
  assert.deepEqual(await turn.probe('ha-on'), { yes: false, evidence: 'HA still ignores vm:120', again: true });
  await runAheadOfManager(turn, 'ha-on');
  assert.deepEqual(await turn.probe('ha-on'), { yes: false, evidence: 'the HA manager does not list vm:120 yet' });
  assert.equal(turn.harness.context.state().temporaryChanges.length, 1);
  assert.deepEqual([await turn.probeLater('ha-on'), turn.harness.context.state().temporaryChanges], [{ yes: true }, []]);
  assert.deepEqual([await turn.probe('ha-on'), turn.harness.listEvents('change.reverted').length], [{ yes: true }, 1]);
});

test('keeps an HA state that the administrator has set in the meantime', async () => {
  const turn = await createIgnoredTurn();
  await turn.harness.runByHand('pve1', 'ha-manager', 'set', 'vm:120', '--state', 'stopped');
  await turn.run('ha-on');
  assert.deepEqual([await turn.probe('ha-on'), readRequestedState(turn)], [{ yes: true }, 'stopped']);
});

test("does not take another guest's change, or another kind of change, for its own", async () => {
  const turn = await createHaTurn({ requested: 'ignored' });
  await turn.harness.recordChanges(
    { kind: 'ha-ignored', machine: 'vm 121', sid: 'vm:121', back: turn.buildStep('ha-on') },
    { kind: 'noout', node: 'vm 120 (shop)' },
  );
  await turn.run('ha-on');
  assert.equal(turn.harness.countCommands(/ha-manager set/), 0);
});

test('does not let HA start a guest whose rollback is unfinished', async () => {
  const turn = await createIgnoredTurn();
  await beginRollback(turn);
  await assert.rejects(turn.run('ha-on'), { code: 'check.blocked', message: /stays outside HA/ });
  const change = turn.harness.context.state().temporaryChanges.find(({ kind }) => kind === 'ha-ignored');
  assert.deepEqual([readRequestedState(turn), change?.kind === 'ha-ignored' && change.precondition], ['ignored', 'complete its rollback']);
});

test('pauses without a rollback if HA has given up on the guest, and asks HA only about its own guests', async () => {
  const check = (turn: GuestTurn): Promise<void> =>
    turn.harness.drive(assertHaHasNotGivenUp(turn.buildStep('restart'), turn.harness.context));
  await assert.rejects(check(await createHaTurn({ state: 'error' })), { code: 'reboot.refused', message: /failed to start again/ });
  await assert.doesNotReject(check(await createHaTurn()));
  const plain = await GuestTurn.create();
  await check(plain);
  assert.deepEqual(plain.harness.commands, []);
});

for (const [name, code] of [
  ['ha-off', 'check.blocked'],
  ['ha-on', 'rejoin.deadline'],
] as const)
  test(`lets the step ${name} restore service, and pauses with ${code} at the deadline for HA`, async () => {
    const { restoresNode, deadlineKeys, attempts } = handlers[name].traits;
    assert.deepEqual([restoresNode, deadlineKeys, attempts], [true, ['maintenance'], 'other']);
    const pause = handlers[name].onTimeout((await GuestTurn.create()).buildStep(name), '');
    assert.deepEqual([pause.code, pause.reason.headline.includes('vm 120 (shop)')], [code, true]);
  });

type Answer = 'silence' | 'answer' | 'bug';
const failovers: readonly (readonly [when: string, eachMinute: readonly Answer[], isRollingBack: boolean, requested: string])[] = [
  ['two minutes of silence', ['silence', 'silence', 'silence'], false, 'started'],
  ['one minute of silence', ['silence', 'silence'], false, 'ignored'],
  ['two silences with an answer between them', ['silence', 'answer', 'silence'], false, 'ignored'],
  ['errors that are no silence', ['bug', 'bug', 'bug'], false, 'ignored'],
  ['two minutes of silence in mid-rollback', ['silence', 'silence', 'silence'], true, 'ignored'],
];
for (const [when, eachMinute, isRollingBack, requested] of failovers)
  test(`the guest's HA state is ${requested} after ${when}`, async () => {
    const turn = await createIgnoredTurn();
    const { harness } = turn;
    if (isRollingBack) await beginRollback(turn);
    const silence = new ShellError('no-answer', 'pve2', ['qm'], 'it is down');
    for (const answer of eachMinute) {
      const error = answer === 'bug' ? new Error('a bug') : silence;
      const handler = withHaFailover({
        ...handlers.start,
        probe: () => (answer === 'answer' ? Promise.resolve({ yes: true }) : Promise.reject(error)),
      });
      const result = await harness.drive(handler.probe(turn.buildStep('start'), {}, harness.context).catch((thrown: unknown) => thrown));
      assert.deepEqual(result, answer === 'answer' ? { yes: true } : error);
      await harness.advance(60_000);
    }
    assert.equal(readRequestedState(turn), requested);
  });
