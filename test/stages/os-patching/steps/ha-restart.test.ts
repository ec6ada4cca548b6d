import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StepProbeResult } from '../../../../src/engine/context/step-handler.ts';
import { StepNotStartedError } from '../../../../src/engine/errors/transient-errors.ts';
import { PauseError } from '../../../../src/model/run/pause.ts';
import { isHaContainer, releaseContainerFromHa, withHaHandBack } from '../../../../src/stages/os-patching/steps/ha-restart.ts';
import { GuestTurn, handlers } from '../guest-turn.ts';

const stopped = { kind: 'guest-stopped', vmid: 120, guest: 'lxc', title: 'ct 120 (shop)', home: 'pve2' } as const;

async function beginRestart(): Promise<GuestTurn> {
  const turn = await GuestTurn.create({ kind: 'lxc', guestYaml: 'ha: {}' });
  await turn.harness.startStep(turn.buildStep('restart'));
  return turn;
}

const release = (turn: GuestTurn): Promise<void> =>
  turn.harness.drive(releaseContainerFromHa(turn.buildStep('restart'), turn.harness.context));
const readRequestedState = ({ harness }: GuestTurn): string | undefined => harness.world.ha.services.find('ct:120')?.requested;
const isUnderHa = (turn: GuestTurn): boolean => isHaContainer(turn.buildStep('restart'), turn.harness.context);

test('recognises an HA container by the cluster, or by how its restart began', async () => {
  assert.deepEqual([isUnderHa(await beginRestart()), isUnderHa(await GuestTurn.create({ guestYaml: 'ha: {}' }))], [true, false]);
  const turn = await GuestTurn.create({ kind: 'lxc' });
  const step = turn.buildStep('restart');
  await turn.harness.startStep(step);
  assert.equal(isUnderHa(turn), false);
  await turn.harness.record({ type: 'step.started', step: step.id, why: '', remembered: {}, isPreparing: true });
  assert.equal(isUnderHa(turn), true);
  await turn.harness.record({ type: 'step.acting', step: step.id });
  assert.equal(isUnderHa(turn), true);
});

test('waits until the manager has dropped the container, but not again once that is stopped', async () => {
  const turn = await beginRestart();
  const { harness } = turn;
  await harness.recordChanges(stopped);
  await release(turn);
  assert.deepEqual([readRequestedState(turn), harness.elapsedMs > 20_000], ['ignored', true]);
  harness.commands.length = 0;
  await release(turn);
  assert.deepEqual(harness.commands, []);
});

test('obeys a pause that arrives at the end of the wait', async () => {
  const turn = await beginRestart();
  await release(turn);
  turn.harness.after(15_000, () => turn.harness.request('pause'));
  await assert.rejects(release(turn), { code: 'asked' });
});

test('tries again if the request is lost, and refuses a container in the state error', async () => {
  const turn = await beginRestart();
  turn.harness.faults.arm({ command: 'ha-manager set', does: { kind: 'exits', exitCode: 0, stdout: '', stderr: '' } });
  await assert.rejects(release(turn), StepNotStartedError);
  Object.assign(turn.harness.world.ha.services.find('ct:120') ?? {}, { state: 'error' });
  await assert.rejects(release(turn), { code: 'reboot.refused', message: /its HA state is error/ });
});

const refusal = new PauseError('reboot.refused', { headline: '', evidence: '', advice: '' });
const probes: readonly (readonly [string, StepProbeResult | Error, string, 'is down'?])[] = [
  ['a completed restart', { yes: true }, 'started'],
  ['a failed attempt', { yes: false, evidence: '', again: true }, 'started'],
  ['a restart in progress', { yes: false, evidence: '' }, 'ignored'],
  ['a refusal', refusal, 'started'],
  ['a failed start', refusal, 'ignored', 'is down'],
  ['an unreadable state', new Error('no answer'), 'ignored'],
];
for (const [what, result, expected, isDown] of probes)
  test(`the HA state after ${what} is ${expected}`, async () => {
    const turn = await beginRestart();
    const { harness } = turn;
    const handler = withHaHandBack({
      ...handlers.start,
      probe: () => (result instanceof Error ? Promise.reject(result) : Promise.resolve(result)),
    });
    const probe = () => harness.drive(handler.probe(turn.buildStep('restart'), {}, harness.context).catch((error: unknown) => error));
    assert.equal(await probe(), result);
    await release(turn);
    if (isDown !== undefined) await harness.recordChanges(stopped);
    assert.deepEqual([await probe(), readRequestedState(turn)], [result, expected]);
  });
