import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommandFailedError, UnparsableOutputError } from '../../../src/clients/core/command.ts';
import { WebServiceError } from '../../../src/clients/core/web-service.ts';
import { CancelRequestedError, ProcessStoppedError } from '../../../src/engine/requests/control-requests.ts';
import { convertErrorToPause, runOrReturnSkipReason, toMachineFailure } from '../../../src/engine/errors/failures.ts';
import { UnreadableStateError } from '../../../src/engine/errors/transient-errors.ts';
import type { Step } from '../../../src/model/plan/step.ts';
import { PauseError, type PauseCode } from '../../../src/model/run/pause.ts';
import { ShellError } from '../../../src/ports/shell.ts';
import { DiskFullError } from '../../../src/ports/store.ts';
import { buildNodeStep } from '../../builders/plans.ts';
import { EngineHarness } from '../harness.ts';

const unreachable = new ShellError('unreachable', 'pve2', ['true'], 'no route');
const createPause = (code: PauseCode): PauseError =>
  new PauseError(code, { headline: 'it failed', evidence: 'exit 1', advice: 'repair it' });
const nodeStep = (kind: string): Step => buildNodeStep(kind, { id: `pve/pve2/${kind}`, machine: 'pve2' });
const skip = (error: unknown) =>
  runOrReturnSkipReason('nas', {}, (): never => {
    throw error;
  });

test('keeps a pause as it is, and makes no pause of a bug', async () => {
  const { context } = await EngineHarness.create();
  const pause = createPause('upgrade.failed');
  assert.equal(convertErrorToPause(pause, context), pause);
  assert.equal(convertErrorToPause(new TypeError('a bug'), context), undefined);
});

const transientErrors: readonly [error: Error, code: PauseCode, what: string, next: RegExp][] = [
  [unreachable, 'host.silent', 'pve2 does not answer any more', /console of pve2/],
  [
    new CommandFailedError('pve3', ['false'], { exitCode: 1, stdout: '', stderr: '', tookMs: 1 }),
    'host.silent',
    'a command failed on pve3',
    /by hand on pve3/,
  ],
  [new UnreadableStateError('no quorum'), 'host.silent', 'pve1 returned an unexpected response', /^check pve1/],
  [
    new UnparsableOutputError('pve2', 'uname', 'the kernel', 'nothing'),
    'foreign.unparsable',
    'pve2 returned output that proxroll cannot parse',
    /then: proxroll resume$/,
  ],
];
for (const [error, code, headline, advice] of transientErrors)
  test(`pauses with ${code} and names the host after ${error.name}`, async () => {
    const pause = convertErrorToPause(error, (await EngineHarness.create()).context);
    assert.deepEqual([pause?.code, pause?.reason.headline, pause?.reason.evidence], [code, headline, error.message]);
    assert.match(String(pause?.reason.advice ?? ''), advice);
  });

test('does not blame a host for a query that the stop of the process aborted', async () => {
  const harness = await EngineHarness.create();
  harness.stop();
  assert.equal(convertErrorToPause(unreachable, harness.context)?.code, 'asked');
  assert.throws(() => toMachineFailure('nas', unreachable, harness.context), unreachable);
});

const interruptions: readonly [step: Step | undefined, seen: RegExp][] = [
  [undefined, /executing a hook; .* in the background$/],
  [nodeStep('upgrade'), /^pve\/pve2\/upgrade is still running and will continue in the background$/],
  [nodeStep('reboot'), /already requested, it will still happen$/],
  [nodeStep('drain'), /no new ones are started$/],
];
for (const [step, seen] of interruptions)
  test(`says what continues when the process is stopped during ${step?.kind ?? 'a hook'}`, async () => {
    const pause = convertErrorToPause(new ProcessStoppedError(step), (await EngineHarness.create()).context);
    assert.equal(pause?.code, 'asked');
    assert.match(pause.reason.evidence, seen);
  });

test('does not claim that a step continues if the process was stopped before it began', async () => {
  const harness = await EngineHarness.create();
  const step = await harness.planStep({ name: 'upgrade', traits: { runsDetached: true } });
  assert.equal(
    convertErrorToPause(new ProcessStoppedError(step), harness.context)?.reason.evidence,
    'test/lamp/upgrade has not been started',
  );
});

test('names the guests that stay down while the process is stopped', async () => {
  const harness = await EngineHarness.create();
  const guest = { guest: 'qemu', home: 'pve2' } as const;
  await harness.record(
    { type: 'change.made', change: { ...guest, kind: 'guest-stopped', vmid: 101, title: 'vm 101' } },
    { type: 'change.made', change: { ...guest, kind: 'guest-moved', vmid: 102, title: 'vm 102', to: 'pve3' } },
    { type: 'change.made', change: { ...guest, kind: 'guest-stopped', vmid: 103, title: 'vm 103' } },
  );
  const pause = convertErrorToPause(new ProcessStoppedError(nodeStep('drain')), harness.context);
  assert.match(pause?.reason.evidence ?? '', /; stopped until the run continues: vm 101, vm 103$/);
});

for (const error of [createPause('window.closed'), new ProcessStoppedError(), new CancelRequestedError(), new DiskFullError('no space')])
  test(`lets ${error.name} end the whole run instead of failing one machine`, async () => {
    const { context } = await EngineHarness.create();
    await assert.rejects(skip(error), error);
    assert.throws(() => toMachineFailure('nas', error, context), error);
  });

test('returns the result of work that succeeds', async () => assert.equal(await runOrReturnSkipReason('nas', {}, () => 3), 3));

const skipReasons: readonly [error: unknown, why: string, lift: RegExp][] = [
  [createPause('upgrade.failed'), 'it failed: exit 1', /^repair it$/],
  [new WebServiceError('refused', 'wrong password', 'set the password'), 'a request to nas failed: wrong password', /^set the password$/],
  [new WebServiceError('silent', 'no answer', ''), 'a request to nas failed: no answer', /^check nas$/],
  [unreachable, 'nas did not respond as expected: cannot reach pve2: no route', /^check nas$/],
  [new RangeError('bad date'), 'proxroll hit an internal error while working on nas: RangeError: bad date', /^report it/],
  ['a string', 'proxroll hit an internal error while working on nas: a string', /^report it/],
];
for (const [error, why, lift] of skipReasons)
  test(`skips a machine because ${why}`, async () => {
    const reason = await skip(error);
    assert.equal(reason.why, why);
    assert.match(String(reason.remedy), lift);
  });

test('cuts a message after 300 characters', async () => {
  assert.match((await skip(new UnreadableStateError('x'.repeat(300)))).why, /: x{300}$/);
  assert.match((await skip(new UnreadableStateError('x'.repeat(301)))).why, /: x{300}…$/);
});

test('fails only the machine after any other error, and reports only a bug as a bug', async () => {
  const { context, bugs } = await EngineHarness.create();
  const bug = new RangeError('bad date');
  const failures = [createPause('upgrade.failed'), unreachable, bug].map((error) => toMachineFailure('nas', error, context));
  assert.deepEqual(
    failures.map(({ code }) => code),
    ['upgrade.failed', 'host.silent', 'foreign.unparsable'],
  );
  assert.equal(failures[2]?.cause, bug);
  assert.deepEqual(bugs, [{ machine: 'nas', error: bug }]);
});
