import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CanaryStep, Step } from '../../../../../src/model/plan/step.ts';
import { knownValue } from '../../../../../src/model/query-result.ts';
import { PauseError } from '../../../../../src/model/run/pause.ts';
import { readRecordedTrials } from '../../../../../src/stages/pve/discovery/kernels/update-trials.ts';
import { canaryHandler } from '../../../../../src/stages/pve/steps/verify/canary.ts';
import { packageSet } from '../../../../builders/cluster.ts';
import { EngineHarness, type HarnessOptions } from '../../../../engine/harness.ts';
import { withPlainText } from '../../../../support/plain-text.ts';

const qemu = { name: 'pve-qemu-kvm', version: '10.1.2-4' };
const restarts = { needsRestart: true };
const hasRestarted = { needsRestart: false };
const guests = `
nodes: { pve2: { pending: [{ name: pve-qemu-kvm, from: 10.1.2-4, to: 10.2.1-1 }] } }
guests:
  120: { name: probe, on: pve2, config: { agent: '1' }, inside: { address: 10.99.7.20, services: [nginx.service] } }
  121: { kind: lxc, name: dns, on: pve2 }`;

/** The canary is vm 120 (probe), or ct 121 (dns). Both are on pve2. */
async function createTrial(vmid: 120 | 121 = 120, options: HarnessOptions = {}, yaml = '') {
  const harness = await EngineHarness.fromScenario(`${guests}\n${yaml}`, options);
  const canary =
    vmid === 120 ? ({ vmid, kind: 'qemu', title: 'vm 120 (probe)' } as const) : ({ vmid, kind: 'lxc', title: 'ct 121 (dns)' } as const);
  const updates = [qemu, { name: 'qemu-server', version: '99' }];
  const step: CanaryStep = { id: `pve/pve2/canary-${vmid}`, kind: 'canary', machine: 'pve2', why: '', canary, updates };
  const { context, world } = harness;
  const guest = world.guest(vmid);
  // A turn probes its canaries before its upgrade. `recordBaseline` supplies the result.
  context.perRun.probedVmids = new Set([vmid]);
  await harness.advance(600_000);
  const probe = (memo = restarts) => harness.drive(canaryHandler.probe(step, memo, context));
  const run = async (memo = restarts) => {
    await harness.startStep(step, memo);
    await harness.drive(canaryHandler.run(step, memo, context));
  };
  return {
    harness,
    step,
    guest,
    run,
    probe,
    stop: () => world.guests.halt(guest, 'shutdown'),
    remember: () => harness.drive(canaryHandler.remember?.(step, context) ?? assert.fail('it remembers nothing')),
    listDependencies: (memo = restarts) => harness.drive(canaryHandler.dependencies?.(step, memo, context) ?? assert.fail('it has none')),
    recordBaseline: (probes: readonly string[], turn = 'pve2', of: object = {}) =>
      harness.record({ type: 'guests.probed', turn, guests: [{ ...canary, probes, ...of }] }),
    probeLater: async () => {
      await harness.advance(300_000);
      return probe();
    },
  };
}

type Trial = Awaited<ReturnType<typeof createTrial>>;

const listCommands = ({ harness }: Trial) => harness.changingCommands.map((line) => line.replace(/systemd-run .*? -- /, ''));
const nodeStep = (kind: string, fields: object = {}) => ({ id: `pve/pve2/${kind}`, kind, machine: 'pve2', why: '', ...fields }) as Step;

/** Returns `CODE: EVIDENCE | REMEDY`, followed by the guests that the pause names as down. */
function formatPause({ code, reason: { evidence, advice, guestsDown = [] } }: Pick<PauseError, 'code' | 'reason'>): string {
  return `${code}: ${evidence} | ${String(advice).split(/[;,] then/)[0]} [${guestsDown.join()}]`;
}

function readPause(work: Promise<unknown>): Promise<string> {
  return work.then(
    (result) => assert.fail(`it did not pause: ${JSON.stringify(result)}`),
    (error: unknown) => (error instanceof PauseError ? formatPause(error) : assert.fail(String(error))),
  );
}

test('restarts the canary, and records only the updates that its node really has', async () => {
  const trial = await createTrial();
  const { harness } = trial;
  await trial.recordBaseline(['guest-agent']);
  await trial.recordBaseline(['tcp://:81'], 'pve1');
  await trial.recordBaseline(['tcp://:82'], 'pve2', { vmid: 102 });
  assert.deepEqual([await trial.remember(), await trial.listDependencies()], [restarts, []]);
  await trial.run();
  assert.deepEqual(listCommands(trial), ['pve2: qm reboot 120 --timeout 180']);
  assert.equal((await trial.probe()).yes, false);
  assert.deepEqual(await trial.probeLater(), { yes: true, detail: 'vm 120 (probe) passes guest-agent' });
  assert.deepEqual(
    (await harness.drive(readRecordedTrials(harness.runtime.ports.store))).updateTrials,
    knownValue({ kernels: [], canaries: [{ node: 'pve2', vmid: 120, kind: 'qemu', package: 'pve-qemu-kvm', version: '10.1.2-4' }] }),
  );
});

test('does not touch a canary that the turn has restarted already', async () => {
  const trial = await createTrial(121);
  trial.guest.lock = 'backup';
  await trial.run(hasRestarted);
  assert.deepEqual([await trial.listDependencies(hasRestarted), listCommands(trial)], [[], []]);
  assert.deepEqual(await trial.probe(hasRestarted), { yes: true, detail: 'ct 121 (dns) has started; it has no working check' });
});

test('does not touch or ask a canary whose absence was accepted', async () => {
  const accepted = [{ id: 'pve2/canary/120', subject: 'pve2', headline: '', atMs: 0 }];
  const trial = await createTrial(120, { began: { accepted } });
  trial.guest.lock = 'backup';
  await trial.run();
  assert.deepEqual([await trial.remember(), await trial.listDependencies(), listCommands(trial)], [hasRestarted, [], []]);
  assert.deepEqual(await trial.probe(), { yes: true, detail: 'accepted without a working vm 120 (probe)' });
});

for (const [what, vmid, before, after, needsRestart] of [
  ['a container that has started since the upgrade', 121, ['upgrade'], [], false],
  ['a container that has started since a drain without an upgrade', 121, ['drain'], [], false],
  ['a container that started before the upgrade', 121, ['drain'], ['upgrade'], true],
  ['a container in a turn without either step', 121, [], [], true],
  ['a VM, which has come back live', 120, ['upgrade'], [], true],
] as const)
  test(`${needsRestart ? 'restarts' : 'does not restart'} ${what}`, async () => {
    const { harness, guest, stop, remember } = await createTrial(vmid);
    for (const kind of before) await harness.finishStep(nodeStep(kind));
    await harness.advance(60_000);
    stop();
    await harness.drive(harness.world.guests.start(guest, harness.world.node('pve2')));
    await harness.advance(60_000);
    for (const kind of after) await harness.finishStep(nodeStep(kind));
    assert.deepEqual(await remember(), { needsRestart });
  });

test('does not start a canary that somebody has stopped', async () => {
  const { stop, remember } = await createTrial();
  stop();
  assert.equal(await readPause(remember()), 'canary.not-tried: it has stopped since the plan was made | on pve2: qm start 120 [120]');
});

test('shows the error if the run has failed to start the canary', async () => {
  const { harness, step, stop, remember } = await createTrial();
  const { vmid, kind, title } = step.canary;
  stop();
  await harness.record({ type: 'guest.leaving', vmid, kind, title, from: 'pve2', to: 'pve2', how: 'start' });
  await harness.record({ type: 'guest.stays', vmid, title, on: 'pve2', detail: 'no device', isTargetSuspect: true });
  assert.equal(
    await readPause(remember()),
    'canary.not-tried: the run could not start it: no device | fix the cause; on pve2: qm start 120 [120]',
  );
});

test('does not try a canary that has left its node or is gone', async () => {
  const { harness, guest, remember, probe } = await createTrial();
  harness.world.guests.place(guest, 'pve3');
  assert.equal(await readPause(remember()), 'canary.not-tried: it is on pve3 | bring it back to pve2 []');
  harness.world.guests.delete(guest);
  assert.equal(await readPause(probe()), 'canary.not-tried: it no longer exists | bring it back to pve2 []');
});

test('makes the restart depend on the lock of the canary', async () => {
  const { guest, listDependencies } = await createTrial();
  guest.lock = 'backup';
  const fix = 'make sure that no task is using vm 120 (probe), then on pve2: qm unlock 120';
  assert.deepEqual(withPlainText(await listDependencies()), [
    knownValue({ kind: 'lock', lock: 'backup', fix, provider: 'vm 120 (probe)' }),
  ]);
});

test('does not restart the canary after a request to pause', async () => {
  const trial = await createTrial();
  await trial.harness.drive(trial.harness.request('pause'));
  await assert.rejects(trial.run());
  assert.deepEqual(listCommands(trial), []);
});

test('repeats a restart that a lock has refused, and removes its unit', async () => {
  const trial = await createTrial();
  trial.harness.beforeCommand(/systemd-run/, () => (trial.guest.lock = 'backup'));
  await trial.run();
  const { evidence, ...result } = { evidence: '', ...(await trial.probeLater()) };
  assert.deepEqual(result, { yes: false, again: true, afterMs: 30_000 });
  assert.match(evidence, /locked/);
  assert.match(listCommands(trial).at(-1) ?? '', /^pve2: systemctl reset-failed proxroll-guest-120-/);
});

test('does not blame the updates for a canary that ignores its shutdown', async () => {
  const trial = await createTrial();
  trial.guest.shutdownMs = 'never';
  await trial.run();
  assert.match(JSON.stringify(await trial.probeLater()), /"yes":false.*"advice":"shut vm 120 \(probe\) down from inside the guest"/);
});

test('blames the updates for a canary that is stopped after its restart', async () => {
  const trial = await createTrial();
  await trial.run();
  await trial.harness.advance(300_000);
  trial.stop();
  assert.deepEqual(withPlainText(await trial.probe()), { yes: false, evidence: 'it is stopped', timeoutCode: 'canary.failed' });
});

for (const [what, breakStart, pause] of [
  ['the updates', ({ guest }: Trial) => (guest.failsToStart = true), /^canary.failed: .* \| repair it \[\]$/s],
  [
    'the node',
    ({ guest }: Trial) => {
      guest.set('hookscript', 'local:snippets/missing.sh');
      guest.applyPendingConfig();
    },
    /^canary.not-tried: pve2 cannot start it: .* \| fix the cause \[120\]$/s,
  ],
] as const)
  test(`blames ${what} if the canary does not start again`, async () => {
    const trial = await createTrial();
    await trial.run();
    breakStart(trial);
    assert.deepEqual(await trial.probeLater(), { yes: false, evidence: 'the guest was slow to shut down and is now being started again' });
    assert.match(await readPause(trial.probeLater()), pause);
  });

test('waits for a probe that passed before, and for a canary that has stopped again', async () => {
  const { probe, stop } = await createTrial(121);
  const waiting = { yes: false, isInterruptible: true, timeoutCode: 'canary.failed' };
  stop();
  assert.deepEqual(withPlainText(await probe(hasRestarted)), { ...waiting, evidence: 'it has stopped' });
  const trial = await createTrial();
  await trial.recordBaseline(['guest-agent']);
  trial.stop();
  const { evidence, ...result } = { evidence: '', ...(await trial.probe(hasRestarted)) };
  assert.deepEqual(withPlainText(result), waiting);
  assert.match(evidence, /agent/);
});

for (const [what, upgraded, wave, detail] of [
  ['had one of the updates', ['pve-qemu-kvm', 'vim'], 'before:pve2', 'passes guest-agent'],
  ['had the updates that another node gets now', ['pve-qemu-kvm', 'qemu-server'], 'before:pve1', 'passes guest-agent'],
  ['had none of the updates', ['pve-qemu-kvm', 'qemu-server', 'vim'], 'before:pve2', 'has started; it has no working check'],
] as const)
  test(`a canary whose agent was silent when its node ${what} ${detail}`, async () => {
    const { harness, step, probe, recordBaseline } = await createTrial();
    const changes = packageSet(...upgraded).changes.map((change) => ({
      ...change,
      to: step.updates.find(({ name }) => name === change.name)?.version ?? change.to,
    }));
    await harness.record({
      type: 'steps.planned',
      wave,
      steps: [nodeStep('drain'), nodeStep('upgrade', { set: { ...packageSet(), changes } })],
    });
    await recordBaseline([]);
    assert.deepEqual(await probe(hasRestarted), { yes: true, detail: `vm 120 (probe) ${detail}` });
  });

test('neither passes nor blames a canary whose agent is still silent', async () => {
  const { harness, probe, recordBaseline } = await createTrial();
  await recordBaseline([]);
  harness.faults.arm({ command: 'agent', does: { kind: 'never' } });
  const { evidence, ...result } = { evidence: '', ...(await probe(hasRestarted)) };
  assert.deepEqual(result, { yes: false, isInterruptible: true });
  assert.match(evidence, /, as before its restart$/);
});

test('a timeout blames the updates only if a probe has seen the canary fail', async () => {
  const { step } = await createTrial();
  assert.deepEqual(
    [
      canaryHandler.onTimeout(step, 'e', undefined, 'deadline', 'canary.failed'),
      canaryHandler.onTimeout(step, 'e', 'wait'),
      canaryHandler.onTimeout(step, 'e'),
    ].map((pause) => formatPause(pause as PauseError)),
    ['canary.failed: e | repair it []', 'canary.not-tried: e | wait []', 'canary.not-tried: e | fix the cause []'],
  );
});

test('makes the restart depend on the quorum if the canary is the QDevice', async () => {
  const { listDependencies } = await createTrial(120, {}, 'quorum: { qdevice: { on: 120 } }');
  assert.match(JSON.stringify(await listDependencies()), /"kind":"quorum/);
});

test('does not pass a canary that was never restarted', async () => {
  const { probe } = await createTrial();
  assert.equal((await probe()).yes, false);
});

test('recognises the restart by the start of the step, whatever was journaled since', async () => {
  const { harness, run, probe, recordBaseline } = await createTrial();
  await run();
  await harness.advance(600_000);
  await recordBaseline(['guest-agent', 'tcp://:80'], 'pve2', { address: '10.99.7.20' });
  assert.deepEqual(await probe(), { yes: true, detail: 'vm 120 (probe) passes guest-agent, tcp://:80' });
});

test('restarts and verifies a canary that the cached list of guests lacks', async () => {
  const { harness, remember, listDependencies, probe, recordBaseline } = await createTrial();
  const cached = harness.context.getClusterState();
  Object.assign(harness.context, { getClusterState: () => ({ ...cached, guests: knownValue([]) }) });
  await harness.finishStep(nodeStep('upgrade', { set: packageSet() }));
  await recordBaseline([]);
  assert.deepEqual([await remember(), await listDependencies(), (await probe(hasRestarted)).yes], [restarts, [], true]);
});
