import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pollUntilAnswered, pollUntilSettled } from '../../../src/engine/steps/probe-step.ts';
import { createStepExecution } from '../../../src/engine/steps/step-execution.ts';
import { UnreadableStateError } from '../../../src/engine/errors/transient-errors.ts';
import type { Step } from '../../../src/model/plan/step.ts';
import { patchRunStages } from '../../../src/stages/index.ts';
import { buildNodeStep } from '../../builders/plans.ts';
import { EngineHarness } from '../harness.ts';
import { again, done, failToConnect, notYet, ScriptedStep, type Script } from '../scripted-step.ts';

const guest = { guest: { kind: 'qemu', vmid: 102 } } as const;

test('probes until the goal is reached, without acting again', async () => {
  const subject = await ScriptedStep.plan({ probe: ({ count }) => (count < 3 ? { ...notYet, afterMs: 7000 } : done) });
  assert.deepEqual(await subject.execute(), ['done', 14]);
  assert.deepEqual(subject.listTimesS('run'), [0]);
});

test('acts again if the probe asks for it', async () => {
  const subject = await ScriptedStep.plan({ probe: ({ runs }) => (runs < 2 ? again : done) });
  await subject.execute();
  assert.deepEqual(subject.listTimesS('run'), [0, 1]);
});

test('takes the first answer to decide whether an interrupted attempt took effect', async () => {
  const subject = await ScriptedStep.plan({ probe: ({ count }) => (count < 3 ? failToConnect() : notYet) });
  const { clock, context } = subject.harness;
  const answer = await subject.harness.drive(pollUntilAnswered(createStepExecution(subject.step, context), {}, clock.elapsed()));
  assert.deepEqual([answer, subject.nowS], [notYet, 2]);
});

test('does not retry a probe that has a bug', async () => {
  const subject = await ScriptedStep.plan({ probe: () => Promise.reject(new RangeError()) });
  assert.deepEqual(await subject.execute(), ['RangeError', 0]);
});

for (const [title, traits, expected] of [
  ['follows a change to its end after a cancel', {}, ['done', 20]],
  ['ends a step that only waits as soon as the run is cancelled', { onlyWaits: true }, ['CancelRequestedError', 5]],
] as const)
  test(title, async () => {
    const subject = await ScriptedStep.plan({ traits, pollMs: 20_000, probe: ({ atS }) => (atS < 20 ? notYet : done) });
    subject.harness.after(2000, () => subject.harness.request('cancel'));
    assert.deepEqual(await subject.execute(), expected);
  });

// The step's own timeout is two minutes, and it is probed every 30 s.
const healing = { ...notYet, alsoMs: 300_000 };
const extensions: readonly (readonly [title: string, Script['probe'] & {}, timeoutS: number])[] = [
  ['times out if the probe asks for no more time', () => notYet, 120],
  ['extends the timeout once, however often the probe asks', () => healing, 420],
  ['gives another problem only the usual time after the slow operation has ended', ({ atS }) => (atS <= 90 ? healing : notYet), 210],
  ['keeps the extension while the machine does not answer', ({ atS }) => (atS <= 90 ? healing : failToConnect()), 210],
];
for (const [title, probe, timeoutS] of extensions)
  test(title, async () => {
    const subject = await ScriptedStep.plan({ config: { deadlines: { maintenance: 2 } }, pollMs: 30_000, probe });
    assert.deepEqual(await subject.execute(), ['upgrade.deadline', timeoutS]);
  });

test('reports the last error if the step times out while its machine does not answer', async () => {
  const subject = await ScriptedStep.plan({ pollMs: 300_000, probe: () => failToConnect() });
  assert.deepEqual([await subject.execute(), subject.pause?.reason.evidence], [['upgrade.deadline', 600], 'cannot reach lamp: no route']);
});

test('pauses when a node has not answered for deadlines.rejoin, counted from its last answer', async () => {
  const subject = await ScriptedStep.plan({
    kind: 'upgrade',
    config: { deadlines: { rejoin: 2 } },
    pollMs: 30_000,
    probe: ({ atS }) => (atS <= 60 ? notYet : failToConnect('pve2')),
  });
  assert.deepEqual(await subject.execute(), ['host.silent', 180]);
  assert.match(subject.pause?.reason.headline ?? '', /^pve2 does not answer any more, in the middle of the step/);
  assert.deepEqual(
    subject.harness.listEvents('warned').map(({ advice }) => advice),
    ['check the console of pve2; the run will wait up to 1 min 30 s more, then it pauses'],
  );
});

/** Returns the warnings of a step whose machine answers again after `silentS`. It is probed every 20 s. */
async function listWarnings(silentS: number, script: Script): Promise<readonly string[]> {
  const subject = await ScriptedStep.plan({ pollMs: 20_000, probe: ({ atS }) => (atS < silentS ? failToConnect() : done), ...script });
  assert.deepEqual(await subject.execute(), ['done', silentS]);
  assert.deepEqual(subject.harness.context.state().warnings, []);
  return subject.harness
    .listEvents('warned')
    .map(({ headline, advice, takesBack }) => (takesBack === undefined ? advice : headline))
    .map(String);
}

// Writing the start of the step to the journal takes 5 ms of its ten minutes.
test('warns once about a machine that does not answer, and withdraws the warning', async () => {
  assert.deepEqual(await listWarnings(100, {}), [
    'check the console of lamp; the run will wait up to 9 min 19 s more, then it goes on without it',
    'it answers again',
  ]);
});

test('does not warn while a reboot is expected to keep the machine offline', async () => {
  assert.deepEqual(await listWarnings(100, { traits: { silent: true } }), []);
});

test('gives a guest three minutes to boot before it warns', async () => {
  assert.deepEqual(await listWarnings(180, { step: guest }), []);
  assert.match((await listWarnings(200, { step: guest }))[0] ?? '', /up to 6 min 59 s more/);
});

test('ends the wait for a long recovery at the next probe after a cancel', async () => {
  const subject = await ScriptedStep.plan({ pollMs: 20_000, probe: () => ({ ...notYet, isInterruptible: true }) });
  subject.harness.after(2000, () => subject.harness.request('cancel'));
  assert.deepEqual(await subject.execute(), ['CancelRequestedError', 20]);
});

test('follows a change that is not interruptible to its end after a pause request', async () => {
  const subject = await ScriptedStep.plan({ pollMs: 20_000, probe: ({ atS }) => (atS < 60 ? notYet : done) });
  subject.harness.after(2000, () => subject.harness.request('pause'));
  assert.deepEqual(await subject.execute(), ['done', 60]);
});

const failToRead = (): never => {
  throw new UnreadableStateError('pve2: no HA status');
};

test('warns after five minutes about an error that persists on a node, and says when it has cleared', async () => {
  const listFor = (failingS: number) =>
    listWarnings(failingS, { kind: 'upgrade', probe: ({ atS }) => (atS < failingS ? failToRead() : done) });
  assert.deepEqual(await listFor(280), []);
  const [warning = '', ...rest] = await listFor(400);
  assert.match(warning, /^investigate the error; the run will pause if the error persists for another /);
  assert.deepEqual(rest, ['the problem has cleared, and the run continues']);
});

test('withdraws a warning in the words of the failure that caused it', async () => {
  const probe: Script['probe'] = ({ atS }) => (atS < 60 ? failToConnect('pve2') : atS < 100 ? failToRead() : done);
  assert.equal((await listWarnings(100, { kind: 'upgrade', probe })).at(-1), 'it answers again');
});

test("watches the guests that the run holds at each probe of a machine's step, but not of a node's", async () => {
  const calls: string[] = [];
  const probe = async () => (calls.push('probe') < 3 ? notYet : done);
  const { steps } = patchRunStages.nodes;
  const harness = await EngineHarness.create({
    nodes: { watchHeldConsumers: async () => void calls.push('watch'), steps: { ...steps, rejoin: { ...steps.rejoin, probe } } },
  });
  const poll = (step: Step) => harness.drive(pollUntilSettled(createStepExecution(step, harness.context), {}));
  await poll(await harness.planStep({ probe }));
  await poll(buildNodeStep('rejoin', { machine: 'pve2' }));
  assert.deepEqual(calls, ['watch', 'probe', 'watch', 'probe', 'probe']);
});
