import assert from 'node:assert/strict';
import { test } from 'node:test';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import { confirmStepAllowed, confirmStepNotHalted } from '../../../src/engine/disruptions/step-permission.ts';
import { buildTestNodePlan, buildTestPlan } from '../../builders/plans.ts';
import { again, busyBackupServer, done, notYet, ScriptedStep, type Call, type Script } from '../scripted-step.ts';
import { EngineHarness } from '../harness.ts';
import { executeStep } from '../../../src/engine/steps/execute-step.ts';

const server = '192.0.2.9:9093';
const hookProgram = '/usr/local/sbin/prepare';
const world = {
  ...threeNodeWorld,
  alertmanager: server,
  nodes: { ...threeNodeWorld.nodes, pve1: { ...threeNodeWorld.nodes['pve1'], files: { [hookProgram]: '#!/bin/sh\nsleep 120' } } },
};
const alerts = { alertmanager: { server, wait_for: ['DiskFull'] } };
const hooks = { hooks: { prepare: { for: 'nodes', before: hookProgram } } };
/** The harness starts on Sunday at 04:00. */
const closedWindow = { windows: ['sat 04:00-08:00'], time_zone: 'UTC' };
const closingWindow = { windows: ['sun 03:00-04:01'], time_zone: 'UTC' };

const busyUntil = (untilS: number) => (call: Call) => (call.atS < untilS ? busyBackupServer : []);
const planReboot = (script: Script = {}) => ScriptedStep.plan({ kind: 'reboot', world, dependencies: () => [], ...script });

function fireAlert({ harness }: ScriptedStep, fromS: number, untilS: number): void {
  const setFiring = (isFiring: boolean) => harness.world.alertmanager?.setFiring('DiskFull', 'nas', isFiring);
  if (fromS === 0) setFiring(true);
  else harness.after(fromS * 1000, () => setFiring(true));
  harness.after(untilS * 1000, () => setFiring(false));
}

async function assertNeverActs(subject: ScriptedStep, outcome: string, beforeS: number): Promise<void> {
  const [actual, atS] = await subject.execute();
  assert.deepEqual([actual, subject.listTimesS('run'), subject.harness.listEvents('step.started')], [outcome, [], []]);
  assert.ok(atS < beforeS, `it ended after ${atS} s`);
}

test('asks everything only once if nothing stands in the way', async () => {
  const subject = await planReboot({ remember: () => ({}), verify: () => undefined });
  await subject.execute();
  assert.deepEqual(
    subject.calls.map(({ method }) => method),
    ['remember', 'dependencies', 'run', 'probe'],
  );
});

const waits: Readonly<Record<string, (script: Script) => Promise<ScriptedStep>>> = {
  'the gate': (script) => planReboot({ ...script, dependencies: busyUntil(120) }),
  'a hook': (script) => planReboot({ ...script, config: { ...script.config, ...hooks } }),
  'an alert': async (script) => {
    const subject = await planReboot({ ...script, config: { ...script.config, ...alerts } });
    fireAlert(subject, 0, 120);
    return subject;
  },
};
for (const [cause, planWait] of Object.entries(waits)) {
  test(`checks, reads and asks the gate again after a wait for ${cause}`, async () => {
    const subject = await planWait({ remember: ({ atS }) => ({ isFresh: atS >= 120 }), verify: () => undefined });
    await subject.execute();
    assert.deepEqual(
      subject.calls.slice(-5).map(({ method, atS }) => (atS >= 120 ? method : 'too early')),
      ['verify', 'remember', 'dependencies', 'run', 'probe'],
    );
    assert.deepEqual(subject.harness.listEvents('step.started')[0]?.remembered, { isFresh: true });
  });

  for (const [request, outcome] of [
    ['pause', 'asked'],
    ['cancel', 'CancelRequestedError'],
  ] as const)
    test(`neither acts nor rechecks after a ${request} during the wait for ${cause}`, async () => {
      const subject = await planWait({ verify: () => undefined });
      subject.harness.after(20_000, () => subject.harness.request(request));
      await assertNeverActs(subject, outcome, cause === 'a hook' ? 130 : 27);
      assert.deepEqual(subject.listTimesS('verify'), []);
    });

  test(`neither acts nor rechecks if the window closes during the wait for ${cause}`, async () => {
    const subject = await planWait({ config: closingWindow, verify: () => undefined });
    await assertNeverActs(subject, 'window.closed', cause === 'a hook' ? 130 : 66);
    assert.deepEqual(subject.listTimesS('verify'), []);
  });
}

test('begins no step once the process is stopped, unless the step restores service', async () => {
  const [reboot, restoring] = [await planReboot(), await planReboot({ kind: 'maintenance-off' })];
  for (const { harness } of [reboot, restoring]) harness.stop();
  await assertNeverActs(reboot, 'ProcessStoppedError', 1);
  assert.deepEqual(await restoring.execute(), ['done', 0]);
});

test('does not act if the gate agrees at the poll that a stopped process makes', async () => {
  const subject = await planReboot({ dependencies: busyUntil(6) });
  subject.harness.after(7000, () => subject.harness.stop());
  await assertNeverActs(subject, 'ProcessStoppedError', 8);
});

test('makes no further attempt once the process is stopped', async () => {
  const subject = await planReboot({ probe: () => ({ ...again, afterMs: 10_000 }) });
  subject.harness.after(2000, () => subject.harness.stop());
  assert.deepEqual([await subject.execute(), subject.listTimesS('run')], [['ProcessStoppedError', 2], [0]]);
});

for (const method of ['remember', 'dependencies'] as const)
  test(`obeys a cancel that arrives while the handler's ${method} is running`, async () => {
    const cancel = ({ subject }: Call) => subject.harness.request('cancel').then(() => (method === 'remember' ? {} : []));
    await assertNeverActs(await planReboot({ [method]: cancel }), 'CancelRequestedError', 1);
  });

test('waits for an alert that began during the wait for the gate, and then asks the gate again', async () => {
  const subject = await planReboot({
    config: alerts,
    dependencies: ({ atS }) => (atS < 20 || (atS > 40 && atS < 88) ? busyBackupServer : []),
  });
  fireAlert(subject, 12, 60);
  await subject.execute();
  const [atS = 0] = subject.listTimesS('run');
  assert.ok(atS >= 88 && atS < 95, `it acted after ${atS} s`);
});

test('waits for an alert that began while a hook was running', async () => {
  const subject = await planReboot({ config: { ...alerts, ...hooks } });
  fireAlert(subject, 60, 200);
  await subject.execute();
  const [atS = 0] = subject.listTimesS('run');
  assert.ok(atS >= 200 && atS < 210, `it acted after ${atS} s`);
});

test('runs no hook while an alert fires', async () => {
  const subject = await planReboot({ config: { ...alerts, ...hooks, deadlines: { drain: 1 } } });
  fireAlert(subject, 0, 600);
  await assertNeverActs(subject, 'check.blocked', 62);
  assert.deepEqual(
    subject.harness.commands.filter((command) => command.includes(hookProgram)),
    [],
  );
});

test('does not stop a guest that the approved plan does not name, but follows a reboot that is under way', async () => {
  const script = { began: { approved: 'e1ff2239af0f' }, config: { guests: { policy: { 102: 'shutdown' } } } };
  const [waiting, started] = [await planReboot(script), await planReboot({ ...script, probe: ({ runs }) => (runs === 0 ? notYet : done) })];
  for (const { harness } of [waiting, started])
    await harness.record({ type: 'plan.made', plan: buildTestPlan({ nodePlans: [buildTestNodePlan()] }) });
  await assertNeverActs(waiting, 'plan.moved', 1);
  await started.markStarted();
  assert.deepEqual(await started.execute(), ['done', 0]);
});

test('does not hand a node over for manual maintenance while something depends on it', async () => {
  await assertNeverActs(await planReboot({ kind: 'manual', dependencies: busyUntil(Infinity) }), 'reboot.unsafe', 601);
});

test('does not ask the gate for a step that takes nothing down', async () => {
  const subject = await planReboot({ kind: 'upgrade', dependencies: busyUntil(Infinity) });
  assert.deepEqual([await subject.execute(), subject.listTimesS('dependencies')], [['done', 0], []]);
});

test('restores service after a cancel, outside a window and during an alert, but only when the gate agrees', async () => {
  const subject = await planReboot({ kind: 'maintenance-off', config: { ...closedWindow, ...alerts }, dependencies: busyUntil(10) });
  fireAlert(subject, 0, 600);
  await subject.harness.drive(subject.harness.request('cancel'));
  assert.deepEqual(await subject.execute(), ['done', 10]);
});

test('pauses before a step that restores service, but not between its attempts', async () => {
  const [waiting, started] = [
    await planReboot({ kind: 'rejoin' }),
    await planReboot({ kind: 'rejoin', probe: ({ runs }) => (runs ? done : again) }),
  ];
  await started.markStarted();
  for (const { harness } of [waiting, started]) await harness.drive(harness.request('pause'));
  await assertNeverActs(waiting, 'asked', 1);
  assert.deepEqual(await started.execute(), ['done', 0]);
});

test('follows a reboot that is under way after a cancel and outside a window', async () => {
  const subject = await planReboot({ config: closedWindow, probe: ({ runs }) => (runs === 0 ? notYet : done) });
  await subject.markStarted();
  await subject.harness.drive(subject.harness.request('cancel'));
  assert.deepEqual(await subject.execute(), ['done', 0]);
});

test("finishes a machine's turn outside the window only if its upgrade has begun", async () => {
  const subject = await ScriptedStep.plan({ name: 'restart', config: closedWindow, dependencies: () => [] });
  const upgrade = await subject.harness.planStep({ name: 'upgrade' });
  await assertNeverActs(subject, 'window.closed', 1);
  await subject.harness.record({ type: 'step.started', step: upgrade.id, why: upgrade.why, remembered: {} });
  assert.deepEqual(await subject.execute(), ['done', 0]);
});

test('tells the disruption gate whether the earlier attempt had no effect', async () => {
  const seen: unknown[] = [];
  const subject = await planReboot({
    dependencies: ({ hadNoEffect }) => (seen.push(hadNoEffect), []),
    probe: ({ runs }) => (runs === 1 ? { yes: false, evidence: 'nothing has changed', again: true, hadNoEffect: true } : { yes: true }),
  });
  await subject.execute();
  assert.deepEqual(seen, [false, true]);
});

test('lets a handler confirm the conditions with the journaled values, without waiting', async () => {
  const subject = await planReboot({ dependencies: ({ memo, atS }) => (memo?.['bootId'] === 'b7' && atS === 0 ? [] : busyBackupServer) });
  const { harness, step } = subject;
  const confirm = () => harness.drive(confirmStepAllowed(step, harness.context));
  await subject.markStarted({ bootId: 'b7' });
  await confirm();
  await harness.clock.pass(1000);
  await assert.rejects(confirm(), /pve2 cannot be taken offline safely/);
  await harness.drive(harness.request('cancel'));
  await assert.rejects(confirm(), { name: 'CancelRequestedError' });
  assert.equal(subject.nowS, 1);
});

const confirmNotHalted = ({ harness, step }: ScriptedStep, id = step.id) => harness.drive(confirmStepNotHalted(id, harness.context));

for (const [cause, halt, error] of [
  ['a pause', ({ harness }: ScriptedStep) => harness.drive(harness.request('pause')), { code: 'asked' }],
  ['a cancel', ({ harness }: ScriptedStep) => harness.drive(harness.request('cancel')), { name: 'CancelRequestedError' }],
  ['a stop of the process', ({ harness }: ScriptedStep) => Promise.resolve(harness.stop()), { name: 'ProcessStoppedError' }],
  ['the end of the window', ({ harness }: ScriptedStep) => harness.clock.pass(60_000), { code: 'window.closed' }],
] as const)
  test(`keeps a handler from acting after ${cause} during its slow queries`, async () => {
    const subject = await planReboot({ config: closingWindow });
    await subject.markStarted();
    await confirmNotHalted(subject);
    await halt(subject);
    await assert.rejects(confirmNotHalted(subject), error);
  });

test('asks neither the gate nor the alerts when a handler only confirms that its step is not halted', async () => {
  const subject = await planReboot({ config: alerts, dependencies: busyUntil(Infinity) });
  await subject.markStarted();
  fireAlert(subject, 0, 600);
  await confirmNotHalted(subject);
  assert.deepEqual([subject.calls, subject.harness.commands, subject.nowS], [[], [], 0]);
});

test('halts neither a started step that restores service nor work that is not a step of the run', async () => {
  const subject = await planReboot({ kind: 'maintenance-off', config: closedWindow });
  await subject.markStarted();
  await subject.harness.drive(subject.harness.request('pause'));
  await assert.doesNotReject(confirmNotHalted(subject));
  await assert.doesNotReject(confirmNotHalted(subject, 'pve/pve3/upgrade'));
});

test('waits again, without using up an attempt, if a handler finds that its step is no longer allowed', async () => {
  const actTimesS: number[] = [];
  const subject = await planReboot({
    config: { attempts: { reboot: 1 } },
    dependencies: ({ atS }) => (atS > 0 && atS < 21 ? busyBackupServer : []),
    run: async ({ subject: { harness, step } }) => {
      await harness.clock.sleep(10_000);
      await confirmStepAllowed(step, harness.context);
      actTimesS.push(subject.nowS);
    },
    probe: () => (actTimesS.length === 0 ? notYet : done),
  });
  assert.deepEqual([await subject.execute(), actTimesS], [['done', 31], [31]]);
});

// `deadlines.drain` gives an alert 30 minutes here.
for (const [title, prepare, expectedS] of [
  ['waits for an alert as long as for a drain before a step begins', () => Promise.resolve(), 1800],
  ['waits only ten minutes for an alert in a step that has begun', (subject: ScriptedStep) => subject.markStarted(), 600],
  [
    'waits only ten minutes for an alert in a step that has begun, even if other steps have not',
    async (subject: ScriptedStep) => {
      await subject.harness.planStep();
      await subject.markStarted();
    },
    600,
  ],
  [
    "does not shorten the wait for an alert because of another machine's step",
    async ({ harness }: ScriptedStep) => {
      const other = await harness.planStep({ name: 'upgrade' });
      await harness.record({ type: 'step.started', step: other.id, why: other.why, remembered: {} });
    },
    1800,
  ],
] as const)
  test(title, async () => {
    const subject = await planReboot({ config: { ...alerts, deadlines: { drain: 30, reboot: 60 } }, probe: () => again });
    await prepare(subject);
    fireAlert(subject, 0, 7200);
    const [outcome, atS] = await subject.execute();
    assert.deepEqual([outcome, subject.listTimesS('run')], ['check.blocked', []]);
    assert.ok(atS >= expectedS && atS < expectedS + 20, `it paused after ${atS} s`);
  });

for (const wasBusy of [true, false])
  test(`${wasBusy ? 'checks again after' : 'does not check again without'} a wait for a busy machine`, async () => {
    const harness = await EngineHarness.create();
    const step = await harness.planStep({ waitUntilReady: () => Promise.resolve(wasBusy) });
    let checks = 0;
    await harness.drive(executeStep(step, harness.context, async () => void checks++));
    assert.equal(checks, wasBusy ? 1 : 0);
  });

for (const [earlier, isHeld] of [
  ['refresh', true],
  ['quiet', false],
] as const)
  test(`a hold that begins during a wait ${isHeld ? 'stops' : 'does not stop'} a machine after its ${earlier}`, async () => {
    const harness = await EngineHarness.create({ began: { trigger: 'timer' } });
    await harness.finishStep(await harness.planStep({ name: 'upgrade', step: { machine: 'other' } }));
    await harness.finishStep(await harness.planStep({ name: earlier }));
    const step = await harness.planStep({
      name: 'restart',
      dependencies: () => Promise.resolve([]),
      waitUntilReady: () => Promise.resolve(true),
    });
    harness.world.node('pve1').files.set('/etc/proxroll/maintenance', '');
    const work = harness.drive(executeStep(step, harness.context));
    await (isHeld ? assert.rejects(work, { code: 'cluster.held' }) : assert.doesNotReject(work));
  });

const planRebootWithUnprobedGuest = () =>
  planReboot({
    world: {
      ...world,
      guests: { 104: { kind: 'qemu', name: 'test', on: 'pve2', memoryBytes: 2 ** 30, config: { agent: '1' }, inside: {} } },
    },
    config: { guests: { policy: { 104: 'leave' } } },
    remember: () => ({}),
    verify: () => undefined,
  });
const listProbedVmids = ({ harness }: ScriptedStep) =>
  harness.listEvents('guests.probed').flatMap(({ guests }) => guests.map(({ vmid }) => vmid));

test('takes the baseline of a guest that has none, and asks the gate again afterwards', async () => {
  const subject = await planRebootWithUnprobedGuest();
  await subject.execute();
  assert.deepEqual([listProbedVmids(subject), subject.listTimesS('dependencies').length], [[104], 2]);
});

test('lets a started step act only after it has asked again, if it had to take a baseline', async () => {
  const subject = await planRebootWithUnprobedGuest();
  const confirm = () => subject.harness.drive(confirmStepAllowed(subject.step, subject.harness.context));
  await subject.markStarted();
  await assert.rejects(confirm(), /a guest has just been started on pve2/);
  await confirm();
  assert.deepEqual(listProbedVmids(subject), [104]);
});
