import assert from 'node:assert/strict';
import { test } from 'node:test';
import { executeStep } from '../../../src/engine/steps/execute-step.ts';
import type { MachineStepHandler } from '../../../src/engine/context/step-handler.ts';
import { StepNotAllowedError, StepNotStartedError } from '../../../src/engine/errors/transient-errors.ts';
import { EngineHarness } from '../harness.ts';
import { again, busyBackupServer, done, failToConnect, notYet, ScriptedStep, type Call, type Script } from '../scripted-step.ts';

const fail = (error: Error): never => {
  throw error;
};
const sendCancel = ({ subject }: Call): Promise<void> => subject.harness.request('cancel');
const listDone = ({ harness }: ScriptedStep) => harness.listEvents('step.done').map(({ how, tookMs }) => [how, Math.round(tookMs / 1000)]);

test('journals the start with what it remembered before it acts, and the end with what the probe found', async () => {
  const seen: unknown[] = [];
  const subject = await ScriptedStep.plan({
    remember: () => ({ bootId: 'b7' }),
    run: ({ memo, subject: { harness } }) => seen.push(memo, harness.events.at(-1)),
    probe: ({ atS, memo }) => (atS < 3 ? notYet : { yes: true, detail: `after ${String(memo?.['bootId'])}` }),
  });
  assert.deepEqual(await subject.execute(), ['done', 3]);
  assert.deepEqual(seen, [
    { bootId: 'b7' },
    { type: 'step.started', step: 'test/lamp/work', why: 'the test needs it', remembered: { bootId: 'b7' } },
  ]);
  assert.deepEqual(listDone(subject), [['ran', 3]]);
  assert.equal(subject.harness.listEvents('step.done')[0]?.detail, 'after b7');
});

test('never repeats a step that is done', async () => {
  const subject = await ScriptedStep.plan();
  await subject.execute();
  assert.deepEqual(await subject.execute(), ['done', 0]);
  assert.deepEqual(subject.listTimesS('run'), [0]);
});

test('does not act on a step that is missing from the journal', async () => {
  const subject = await ScriptedStep.plan();
  subject.step = { ...subject.step, id: 'test/lamp/unplanned' };
  assert.deepEqual(await subject.execute(), ['Error', 0]);
  assert.deepEqual(subject.calls, []);
});

test('does not repeat an interrupted step that has taken effect', async () => {
  const subject = await ScriptedStep.plan({ probe: ({ memo }) => (memo?.['bootId'] === 'b7' ? done : again) });
  await subject.markStarted({ bootId: 'b7' });
  await subject.execute();
  assert.deepEqual([subject.listTimesS('run'), listDone(subject)], [[], [['found-done', 0]]]);
});

test('repeats an interrupted step that had no effect, with the values from the journal', async () => {
  const memos: unknown[] = [];
  const subject = await ScriptedStep.plan({
    name: 'restart',
    remember: () => ({ bootId: 'new' }),
    dependencies: ({ memo }) => (memos.push(memo), []),
    verify: () => undefined,
    run: ({ memo }) => memos.push(memo),
    probe: ({ runs }) => (runs === 0 ? again : done),
  });
  await subject.markStarted({ bootId: 'b7' });
  await subject.execute();
  assert.deepEqual(memos, [{ bootId: 'b7' }, { bootId: 'b7' }]);
  assert.deepEqual([listDone(subject), subject.listTimesS('verify')], [[['ran', 0]], []]);
});

test('does not repeat a command that took effect although its connection broke', async () => {
  const subject = await ScriptedStep.plan({ run: () => failToConnect() });
  assert.deepEqual(await subject.execute(), ['done', 0]);
  assert.deepEqual(subject.listTimesS('run'), [0]);
});

for (const method of ['remember', 'run'] as const)
  test(`does not retry after a bug in ${method}`, async () => {
    const subject = await ScriptedStep.plan({ [method]: () => fail(new RangeError()) });
    assert.deepEqual(await subject.execute(), ['RangeError', 0]);
    await subject.harness.clock.pass(60_000);
    assert.deepEqual(subject.harness.listEvents('warned'), []);
  });

test('retries after the delay that the probe asks for, and pauses with its advice when no attempt is left', async () => {
  const subject = await ScriptedStep.plan({ probe: () => ({ ...again, afterMs: 20_000, advice: 'change the bulb' }) });
  assert.deepEqual(await subject.execute(), ['upgrade.deadline', 40]);
  assert.deepEqual(subject.listTimesS('run'), [0, 20, 40]);
  assert.deepEqual(subject.pause?.reason, { headline: 'lamp timed out', evidence: 'it is dark (3 attempts)', advice: 'change the bulb' });
  const retried = { type: 'step.retried', step: 'test/lamp/work', detail: 'it is dark' };
  assert.deepEqual(subject.harness.listEvents('step.retried'), [retried, retried]);
});

test("retries a failed command at once, and reports its error under the probe's pause code", async () => {
  const subject = await ScriptedStep.plan({
    run: () => failToConnect(),
    probe: () => ({ ...notYet, afterMs: 20_000, timeoutCode: 'reboot.refused', advice: 'wait' }),
  });
  assert.deepEqual(await subject.execute(), ['reboot.refused', 2]);
  assert.match(subject.pause?.message ?? '', /no route.* \(3 attempts\)\. Next: check it$/);
});

test('makes only one attempt if the configuration says so', async () => {
  const subject = await ScriptedStep.plan({ config: { attempts: { other: 1 } }, probe: () => again });
  await subject.execute();
  assert.equal(subject.pause?.reason.evidence, 'it is dark (one attempt)');
});

test('does not count an attempt that failed before it changed anything', async () => {
  const subject = await ScriptedStep.plan({
    config: { deadlines: { maintenance: 1 } },
    pollMs: 15_000,
    run: () => fail(new StepNotStartedError('no quorum')),
    probe: () => notYet,
  });
  assert.deepEqual(await subject.execute(), ['upgrade.deadline', 60]);
  assert.deepEqual([subject.listTimesS('run'), subject.pause?.reason.evidence], [[0, 15, 30, 45, 60], 'no quorum']);
});

test('asks the gate and the caller again before a retry, and waits for the gate', async () => {
  const subject = await ScriptedStep.plan({
    name: 'restart',
    dependencies: ({ runs, atS }) => (runs > 0 && atS < 10 ? busyBackupServer : []),
    verify: () => undefined,
    probe: ({ runs }) => (runs < 2 ? again : done),
  });
  await subject.execute();
  assert.deepEqual(subject.listTimesS('dependencies'), [0, 1, 6, 11, 11]);
  assert.deepEqual(subject.listTimesS('verify'), [1, 11]);
  assert.deepEqual(subject.listTimesS('run'), [0, 11]);
});

test("does not charge the waits for the gate to the step's timeout", async () => {
  const subject = await ScriptedStep.plan({
    name: 'restart',
    config: { deadlines: { maintenance: 1 } },
    dependencies: ({ runs, atS }) => (atS < (runs === 0 ? 70 : 140) ? busyBackupServer : []),
    probe: ({ runs }) => (runs < 2 ? { ...again, afterMs: 10_000 } : notYet),
  });
  assert.deepEqual(await subject.execute(), ['upgrade.deadline', 190]);
  assert.deepEqual(subject.listTimesS('run'), [70, 140]);
});

for (const [waitS, handler, expected] of [
  [55, {}, []],
  [65, {}, [65]],
  [25, { needsRecheck: false }, []],
  [35, { needsRecheck: true }, [35]],
] as const)
  test(`lets the handler repeat its checks ${expected.length} times after a wait of ${waitS} s`, async () => {
    const subject = await ScriptedStep.plan({
      name: 'restart',
      dependencies: ({ atS }) => (atS < 100 + waitS ? busyBackupServer : []),
      recheck: () => undefined,
      ...handler,
      verify: () => undefined,
    });
    await subject.harness.clock.pass(100_000);
    await subject.execute();
    const listDelaysS = (method: 'recheck' | 'verify') => subject.listTimesS(method).map((atS) => atS - 100);
    assert.deepEqual([listDelaysS('recheck'), listDelaysS('verify')], [expected, [waitS]]);
  });

// Each attempt sends a cancel. Only an attempt that may still be taking effect is followed up.
const cancelledAttempts: readonly (readonly [title: string, error: Error | undefined, Script['probe'] & {}, runs: number])[] = [
  ['had no effect', undefined, () => again, 1],
  ['failed before it changed anything', new StepNotStartedError('no quorum'), () => notYet, 1],
  ['has operations in progress', undefined, ({ runs }) => (runs < 2 ? { ...again, underWay: true } : done), 2],
];
for (const [title, error, probe, runs] of cancelledAttempts)
  test(`${runs === 1 ? 'does not repeat' : 'finishes'} an attempt that ${title} after a cancel`, async () => {
    const subject = await ScriptedStep.plan({ probe, run: (call) => sendCancel(call).then(() => error && fail(error)) });
    const [outcome] = await subject.execute();
    assert.deepEqual([outcome, subject.listTimesS('run').length], [runs === 1 ? 'CancelRequestedError' : 'done', runs]);
  });

for (const [title, error, expected] of [
  ['keeps following a step that is under way after a cancel, although a query fails', new StepNotStartedError('no quorum'), 'done'],
  ['obeys a cancel once a step that was under way finds that it may not go on', new StepNotAllowedError('alert'), 'CancelRequestedError'],
] as const)
  test(title, async () => {
    const subject = await ScriptedStep.plan({
      run: ({ runs }) => runs === 1 && fail(error),
      probe: ({ runs }) => (runs < 2 ? notYet : done),
    });
    await subject.markStarted();
    await subject.harness.drive(subject.harness.request('cancel'));
    assert.deepEqual(await subject.execute(), [expected, 1]);
  });

test('does not repeat an interrupted step after a pause was requested', async () => {
  const subject = await ScriptedStep.plan({ probe: () => again });
  await subject.markStarted();
  await subject.harness.drive(subject.harness.request('pause'));
  assert.deepEqual([await subject.execute(), subject.listTimesS('run')], [['asked', 0], []]);
});

test('checks and reads everything again after the machine was unreachable, and withdraws the warning', async () => {
  const subject = await ScriptedStep.plan({
    pollMs: 20_000,
    remember: ({ atS, count }) => (atS < 70 ? failToConnect() : { count }),
    verify: () => undefined,
  });
  assert.deepEqual(await subject.execute(), ['done', 80]);
  assert.deepEqual(subject.calls.map(({ method }) => method).slice(4), ['remember', 'verify', 'remember', 'run', 'probe']);
  assert.deepEqual(subject.harness.listEvents('step.started')[0]?.remembered, { count: 6 });
  assert.match(subject.harness.listEvents('warned')[0]?.headline ?? '', /no route/);
  assert.deepEqual(subject.harness.context.state().warnings, []);
});

test('pauses before the step if the machine stays unreachable', async () => {
  const subject = await ScriptedStep.plan({ traits: { mustStayReachable: true }, pollMs: 300_000, remember: () => failToConnect() });
  assert.deepEqual(await subject.execute(), ['host.silent', 600]);
  assert.match(subject.pause?.reason.headline ?? '', /^lamp does not answer any more, before the step/);
  assert.deepEqual(subject.harness.listEvents('step.started'), []);
});

for (const [title, traits, expected] of [
  ['stops waiting for an unreachable machine after a cancel', {}, ['CancelRequestedError', 5]],
  ['keeps waiting for an unreachable machine after a cancel if the step restores service', { restoresNode: true }, ['done', 20]],
] as const)
  test(title, async () => {
    const subject = await ScriptedStep.plan({ traits, pollMs: 20_000, remember: ({ atS }) => (atS < 20 ? failToConnect() : {}) });
    subject.harness.after(2000, () => subject.harness.request('cancel'));
    assert.deepEqual(await subject.execute(), expected);
  });

test("reports the machine's last error if the step times out before it has started", async () => {
  const subject = await ScriptedStep.plan({ pollMs: 300_000, remember: () => failToConnect() });
  assert.deepEqual([await subject.execute(), subject.pause?.reason.evidence], [['upgrade.deadline', 600], 'cannot reach lamp: no route']);
});

test('pauses before a step that restores service', async () => {
  const subject = await ScriptedStep.plan({ traits: { restoresNode: true } });
  await subject.harness.drive(subject.harness.request('pause'));
  assert.deepEqual([await subject.execute(), subject.calls], [['asked', 0], []]);
});

const failOnce = ({ runs }: Call) => runs === 1 && fail(new StepNotStartedError('no quorum'));
const retriedUpgrades: readonly (readonly [what: string, Script, outcome: string])[] = [
  ['has changed something', { probe: ({ runs }) => (runs < 2 ? again : done) }, 'done'],
  ['had no effect', { probe: ({ runs }) => (runs < 2 ? { ...again, hadNoEffect: true } : done) }, 'window.closed'],
  ['failed before it changed anything', { run: failOnce, probe: ({ runs }) => (runs < 2 ? notYet : done) }, 'window.closed'],
];
for (const [what, script, outcome] of retriedUpgrades)
  test(`${outcome === 'done' ? 'repeats' : 'does not repeat'} an upgrade that ${what} after the window has closed`, async () => {
    const config = { windows: ['sun 03:00-04:01'], time_zone: 'UTC' };
    const subject = await ScriptedStep.plan({ name: 'upgrade', config, pollMs: 90_000, ...script });
    assert.deepEqual(await subject.execute(), [outcome, 90]);
  });

for (const [what, result, code] of [
  ['is over', again, 'reboot.refused'],
  ['may still take effect', { ...again, underWay: true }, 'upgrade.deadline'],
] as const)
  test(`pauses with ${code} if the last attempt ${what}`, async () => {
    const harness = await EngineHarness.create();
    const step = await harness.planStep({
      probe: async () => result,
      onAttemptsExhausted: (_step, evidence) => ({ code: 'reboot.refused', reason: { headline: '', evidence, advice: '' } }),
    });
    const pause = await harness.driveToPause(executeStep(step, harness.context));
    assert.deepEqual([pause.code, pause.reason.evidence], [code, 'it is dark (3 attempts)']);
  });

test('journals that a step which begins with its last checks has not acted yet', async () => {
  const harness = await EngineHarness.create();
  await harness.drive(executeStep(await harness.planStep({ preparesFirst: () => true }), harness.context));
  assert.equal(harness.listEvents('step.started')[0]?.isPreparing, true);
});

test('does not act after a wait until the repeated checks have been answered', async () => {
  const subject = await ScriptedStep.plan({
    name: 'restart',
    dependencies: ({ atS }) => (atS < 5 ? busyBackupServer : []),
    verify: ({ count }) => count < 3 && failToConnect(),
  });
  await subject.execute();
  assert.deepEqual([subject.listTimesS('verify'), subject.listTimesS('run')], [[5, 6, 7], [7]]);
});

test('tells the handler that the step has run out of attempts, not of time', async () => {
  const harness = await EngineHarness.create();
  const limits: unknown[] = [];
  const onTimeout: MachineStepHandler['onTimeout'] = (_step, evidence, _advice, limit) => {
    limits.push(limit);
    return { code: 'upgrade.deadline', reason: { headline: '', evidence, advice: '' } };
  };
  await harness.driveToPause(executeStep(await harness.planStep({ probe: async () => again, onTimeout }), harness.context));
  assert.deepEqual(limits, ['attempts']);
});
