import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addRejections, readRejections } from '../../../../src/clients/proxmox/cluster/rejections.ts';
import { executeStep } from '../../../../src/engine/steps/execute-step.ts';
import type { PinKernelStep, RejectStep, UnpinKernelStep } from '../../../../src/model/plan/step.ts';
import type { Rollback } from '../../../../src/model/run/rollback.ts';
import { assertKernelRolledBack, pinKernelHandler, rejectHandler, unpinKernelHandler } from '../../../../src/stages/pve/steps/rollback.ts';
import { EngineHarness, type HarnessOptions } from '../../../engine/harness.ts';
import { bad, buildBadKernelWorld, fixed, good, oldest } from '../rollback/bad-kernel.ts';
import { isRichText } from '../../../../src/model/text/rich-text.ts';

const versions = ['6.17.4-1', '6.17.4-2'].map((version) => ({ package: 'proxmox-kernel-6.17', version }));
const reject: RejectStep = { id: 'pve/pve2/reject', kind: 'reject', machine: 'pve2', why: '', versions, reason: 'it hangs' };
const pin: PinKernelStep = { id: 'pve/pve2/pin-kernel', kind: 'pin-kernel', machine: 'pve2', why: '', kernel: good, badKernel: bad };
const unpin: UnpinKernelStep = { id: 'pve/pve2/unpin-kernel', kind: 'unpin-kernel', machine: 'pve2', why: '' };
const recordPath = '/etc/kernel/proxroll-pin';
const update = '6.14.11-5-pve';

/** The node boots from EFI partitions, which follow a pin only after `proxmox-boot-tool refresh`. */
async function create(pve2: object = {}, began: HarnessOptions['began'] = {}) {
  const harness = await EngineHarness.create({ world: buildBadKernelWorld({ esps: ['AAAA-1111'], ...pve2 }), began });
  const { context, world, faults } = harness;
  const node = world.node('pve2');
  return {
    harness,
    context,
    node,
    runPin: (step = pin) => harness.drive(pinKernelHandler.run(step, {}, context)),
    probePin: (step = pin) => harness.drive(pinKernelHandler.probe(step, {}, context)),
    decideUnpin: () => harness.drive(unpinKernelHandler.remember?.(unpin, context) ?? assert.fail()),
    runUnpin: (decision: Decision) => harness.drive(unpinKernelHandler.run(unpin, decision, context)),
    probeUnpin: (decision: Decision) => harness.drive(unpinKernelHandler.probe(unpin, decision, context)),
    pinByHand: (kernel: string) => Object.assign(node, { pinnedKernel: kernel, defaultKernel: kernel, pinnedAtMs: 1_000 }),
    answerNext: (command: string, stdout: string, exitCode = 0) =>
      faults.arm({ command, does: { kind: 'exits', exitCode, stdout, stderr: '' } }),
    /** Returns the kernel of the next boot, the pinned kernel, and whether proxroll's record exists. */
    readBootState: () => [node.nextKernel, node.pinnedKernel, node.files.has(recordPath)],
  };
}
type Decision = Parameters<typeof unpinKernelHandler.run>[1];

/** Builds the output of `proxmox-boot-tool kernel list`, because the simulator has no pin for the next boot. */
const listPins = (pinned: string, once: string) =>
  `Automatically selected kernels:\n${good}\n\nPinned kernel:\n${pinned}\n\nKernel pinned on next-boot:\n${once}\n`;

test('rejects the versions in the name of whoever started the rollback, and is done only once all are rejected', async () => {
  const { harness, context } = await create({}, { by: 'anna' });
  const probe = () => harness.drive(rejectHandler.probe(reject, {}, context));
  await harness.drive(rejectHandler.run({ ...reject, versions: versions.slice(0, 1) }, {}, context));
  assert.deepEqual(await probe(), { yes: false, evidence: 'not rejected yet: proxmox-kernel-6.17 6.17.4-2', again: true });
  await harness.drive(rejectHandler.run(reject, {}, context));
  assert.deepEqual(await probe(), { yes: true });
  const stored = await harness.drive(readRejections(harness.runtime.ports.shell));
  assert.deepEqual(stored.known && stored.value.map(({ version, reason, by }) => `${version} ${reason} ${by}`), [
    '6.17.4-1 it hangs anna',
    '6.17.4-2 it hangs anna',
  ]);
});

test('pauses if the list of rejections is damaged, but leaves a lost answer to the retries', async () => {
  const { harness, context } = await create({}, {});
  harness.faults.arm({ command: 'proxroll-rejections', does: { kind: 'fails', as: 'no-answer', when: 'before' } });
  await assert.rejects(harness.drive(rejectHandler.run(reject, {}, context)), { name: 'ShellError' });
  const damaged = await EngineHarness.create({ world: buildBadKernelWorld({}, { rejections: 'damaged' }) });
  const { code, reason } = await damaged.driveToPause(rejectHandler.run(reject, {}, damaged.context));
  assert.deepEqual([code, reason.headline], ['rollback.failed', 'the bad version could not be rejected, so pve2 was not rolled back']);
});

test('pins the previous kernel, and is done only with its own pin for these two kernels', async () => {
  const { runPin, probePin, readBootState } = await create();
  assert.deepEqual(await probePin(), { yes: false, evidence: 'pve2 is not set to boot kernel 6.14.11-4-pve', again: true });
  await runPin();
  assert.deepEqual(readBootState(), [good, good, true]);
  assert.deepEqual(await probePin(), { yes: true });
  assert.deepEqual([(await probePin({ ...pin, kernel: oldest })).yes, (await probePin({ ...pin, badKernel: fixed })).yes], [false, false]);
});

test('does not overwrite a pin that someone has set since the plan', async () => {
  const { harness, context, pinByHand, readBootState } = await create();
  pinByHand(oldest);
  const { code, reason } = await harness.driveToPause(pinKernelHandler.run(pin, {}, context));
  assert.deepEqual([code, reason.evidence], ['rollback.failed', '6.14.8-2-pve is pinned']);
  assert.deepEqual(readBootState(), [oldest, oldest, false]);
});

test('leaves a pin of the same kernel to the person who has set it since the plan, so that no later run lifts it', async () => {
  const { harness, context, node, pinByHand, decideUnpin, readBootState } = await create();
  pinByHand(good);
  await harness.record({ type: 'steps.planned', wave: 'before:pve2', steps: [pin] });
  await harness.drive(executeStep(pin, context));
  assert.deepEqual([...readBootState(), node.pinnedAtMs], [good, good, false, 1_000]);
  node.kernels.push(fixed);
  assert.deepEqual(await decideUnpin(), { lifts: false });
});

test('takes a pin without a record for its own if the run has paused in this step', async () => {
  const { harness, context, pinByHand, readBootState } = await create();
  await harness.record({ type: 'steps.planned', wave: 'before:pve2', steps: [pin] });
  await harness.record({ type: 'step.started', step: pin.id, why: '', remembered: {} });
  pinByHand(good);
  await harness.record({ type: 'steps.planned', wave: 'before:pve2', steps: [pin] });
  await harness.drive(executeStep(pin, context));
  assert.deepEqual(readBootState(), [good, good, true]);
});

test('does not pin behind a pin for the next boot', async () => {
  const { harness, context, answerNext } = await create();
  answerNext('kernel list', listPins(good, bad));
  const { reason } = await harness.driveToPause(pinKernelHandler.run(pin, {}, context));
  assert.equal(reason.evidence, '6.17.4-2-pve is pinned');
});

test('completes a pin whose record was not written, and replaces its own earlier pin', async () => {
  const { runPin, pinByHand, readBootState } = await create();
  pinByHand(good);
  await runPin();
  assert.deepEqual(readBootState(), [good, good, true]);
  await runPin({ ...pin, kernel: oldest, badKernel: good });
  assert.deepEqual(readBootState(), [oldest, oldest, true]);
});

test('takes over the pin of a trial boot, and ends the trial', async () => {
  const { harness, context, node, runPin, probePin, readBootState } = await create();
  await runPin();
  await harness.record({
    type: 'change.made',
    change: { kind: 'kernel-trial', node: 'pve2', bootId: 'a', by: 'systemd-boot', kernel: bad, before: good },
  });
  assert.equal((await probePin()).yes, false);
  node.files.delete(recordPath);
  node.onceEntry = `proxmox-${bad}.conf`;
  await runPin({ ...pin, kernel: oldest });
  assert.deepEqual([...readBootState(), node.onceEntry, context.state().temporaryChanges], [oldest, oldest, true, undefined, []]);
});

test('lifts its pin for a later kernel, so that the node boots that', async () => {
  const { node, runPin, decideUnpin, runUnpin, probeUnpin, readBootState } = await create();
  await runPin();
  node.kernels.push(fixed);
  assert.deepEqual(await decideUnpin(), { lifts: true });
  assert.deepEqual(await probeUnpin({ lifts: true }), { yes: false, evidence: 'pve2 still has the pin of its rollback', again: true });
  await runUnpin({ lifts: true });
  assert.deepEqual(readBootState(), [fixed, undefined, false]);
  assert.deepEqual(await probeUnpin({ lifts: true }), { yes: true });
});

test('completes an unpinning that was interrupted before the EFI partitions were updated', async () => {
  const { node, runPin, runUnpin, probeUnpin, readBootState } = await create({ kernels: [good, fixed] });
  await runPin();
  node.pinnedKernel = undefined;
  node.files.set(recordPath, '{');
  assert.equal((await probeUnpin({ lifts: true })).yes, false);
  await runUnpin({ lifts: true });
  assert.deepEqual(readBootState(), [fixed, undefined, false]);
});

test('keeps its pin if the later kernel was rejected after the plan', async () => {
  const { harness, runPin, decideUnpin, runUnpin, probeUnpin, readBootState } = await create({ kernels: [good, fixed] });
  await runPin();
  await harness.drive(addRejections(harness.runtime.ports.shell, [{ package: 'proxmox-kernel-6.17', version: '*', reason: '', atMs: 0 }]));
  assert.deepEqual(await decideUnpin(), { lifts: false });
  await runUnpin({ lifts: false });
  assert.deepEqual(readBootState(), [good, good, true]);
  assert.equal((await probeUnpin({ lifts: false })).yes, true);
});

const move = { lifts: true, kernel: update, badKernel: bad };

test('moves its pin to an update of the old series', async () => {
  const { node, runPin, decideUnpin, runUnpin, probeUnpin, readBootState } = await create({ kernels: [good, update] });
  await runPin();
  assert.deepEqual(await decideUnpin(), move);
  assert.equal((await probeUnpin(move)).yes, false);
  await runUnpin(move);
  assert.deepEqual(readBootState(), [update, update, true]);
  assert.match(node.files.get(recordPath) ?? '', /"badKernel":"6\.17\.4-2-pve","isMoved":true/);
  assert.deepEqual(await probeUnpin(move), { yes: true });
});

test('completes a move whose record was not written', async () => {
  const { runPin, pinByHand, runUnpin, readBootState } = await create({ kernels: [good, update] });
  await runPin();
  pinByHand(update);
  await runUnpin(move);
  assert.deepEqual(readBootState(), [update, update, true]);
});

for (const [title, decision] of [
  ['lifting', { lifts: true }],
  ['moving', move],
] as const)
  test(`only forgets its pin instead of ${title} it, if someone has pinned a kernel meanwhile`, async () => {
    const { runPin, pinByHand, runUnpin, readBootState } = await create({ kernels: [good, update, oldest] });
    await runPin();
    pinByHand(oldest);
    await runUnpin(decision);
    assert.deepEqual(readBootState(), [oldest, oldest, false]);
  });

test('does not move its pin behind a pin for the next boot', async () => {
  const { runPin, answerNext, runUnpin, readBootState } = await create({ kernels: [good, update] });
  await runPin();
  answerNext('kernel list', listPins(update, bad));
  await runUnpin(move);
  assert.deepEqual(readBootState(), [good, good, false]);
});

for (const [handler, timeout, headline] of [
  ['reject', rejectHandler.onTimeout(reject, 'late'), 'the bad version could not be rejected, so pve2 was not rolled back'],
  ['pin-kernel', pinKernelHandler.onTimeout(pin, 'late'), 'the previous kernel could not be pinned on pve2'],
  ['unpin-kernel', unpinKernelHandler.onTimeout(unpin, 'late'), 'the kernel pin of an earlier rollback could not be lifted on pve2'],
] as const)
  test(`the step ${handler} pauses the run at its timeout`, () => {
    const { advice } = timeout.reason;
    assert.deepEqual([timeout.code, timeout.reason.headline], ['rollback.failed', headline]);
    assert.match(String(isRichText(advice) ? advice : advice('proxroll resume')), /; then: proxroll resume$/);
  });

const ofKernel: Rollback = { kind: 'kernel', node: 'pve2', from: bad, to: good, rejects: [] };
const ofPackage: Rollback = { kind: 'package', node: 'pve2', name: 'a', from: '2', to: '1', chosen: ['a=1'], rejects: [] };

for (const [title, pve2, began] of [
  ['a node that runs and will boot the previous kernel', { kernel: good, kernels: [bad], 'pinned-kernel': good }, { rollback: ofKernel }],
  ['any kernel after the rollback of a package', {}, { rollback: ofPackage }],
  ['any kernel in another run', {}, {}],
] as const)
  test(`accepts ${title}`, async () => {
    const { harness, context } = await create(pve2, began);
    await assert.doesNotReject(harness.drive(assertKernelRolledBack('pve2', context)));
  });

for (const [pve2, evidence, advice] of [
  [
    { 'pinned-kernel': good },
    'it runs 6.17.4-2-pve, and will boot 6.14.11-4-pve; this rollback was planned without a reboot',
    /^to plan its reboot: proxroll rollback pve2;/,
  ],
  [
    { kernel: good, kernels: [bad] },
    'it runs 6.14.11-4-pve, and will boot 6.17.4-2-pve',
    /kernel list; to try again: proxroll rollback pve2;/,
  ],
] as const)
  test(`a node is not rolled back if ${evidence}`, async () => {
    const { harness, context } = await create(pve2, { rollback: ofKernel });
    const { code, reason } = await harness.driveToPause(assertKernelRolledBack('pve2', context));
    assert.deepEqual([code, reason.evidence], ['rollback.failed', evidence]);
    assert.match(String(reason.advice), advice);
  });

test('is not done with the pin until every EFI partition has the kernel', async () => {
  const { runPin, probePin } = await create({ esps: ['AAAA-1111', 'BBBB-2222'], 'stale-esp': true });
  await runPin();
  assert.deepEqual(await probePin(), {
    yes: false,
    evidence: 'kernel 6.14.11-4-pve is missing on 1 of 2 EFI partitions: BBBB-2222 has 6.17.4-2-pve',
    again: true,
  });
});
